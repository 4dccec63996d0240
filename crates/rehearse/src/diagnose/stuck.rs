//! Findings about a leader that makes no progress or does not last, and about timeouts that prevent its election.

use std::collections::BTreeSet;

use engine::describe::nodes;
use engine::run::fetch_hold_ms;
use records::NodeId;
use world::{Machine, World};

use super::cause::Cause;
use super::facts::NodeFacts;
use super::finding::Finding;
use super::quorum::Quorum;
use super::shared_procedures::{missing_version_procedures, set_property};
use crate::facts::processes;
use crate::lists::non_empty;
use crate::plan::{Edit, Plan};
use crate::timeouts::{MAX_EXTRA_WAIT, QUORUM_TIMEOUTS};

/// What a fetch can take beyond the time for which the leader holds it.
const FETCH_MARGIN_MS: i32 = 100;
/// What a vote can take: a round trip, and a sync of the voter's disk.
const VOTE_MS: i32 = 100;

/// Reports the timeouts that are too short for a vote, or too long to wait for. This matters only if nothing else explains why no
/// controller is active.
pub(crate) fn timeouts_without_leader(world: &World) -> Vec<Finding> {
    let mut findings = Vec::new();
    for node in processes(world).filter(|node| node.has_controller()) {
        let (id, settings) = (node.id(), &node.config().server().quorum);
        for timeout in &QUORUM_TIMEOUTS {
            let (key, ms) = (timeout.key, (timeout.value_ms)(settings));
            let effect = if timeout.limits_vote && ms < VOTE_MS {
                "which can expire before a vote is answered"
            } else if timeout.extra_wait(settings) > MAX_EXTRA_WAIT {
                "so an election can take longer than a rehearsal waits"
            } else {
                continue;
            };
            let finding = Finding::for_node(
                Cause::Configuration,
                id,
                &format!("has {key}={ms}, {effect}"),
            );
            let procedure = set_property(id, key, &timeout.default_ms.to_string());
            findings.push(finding.with_tag(key).with_procedures([procedure]));
        }
    }
    findings
}

/// Warns of a timeout that only fast links and disks can meet. The simulated ones may elect a leader where real ones do not.
pub(crate) fn short_vote_timeout(plan: &Plan) -> Option<Finding> {
    let controllers = || plan.controller_configs();
    // A sole voter asks nobody for a vote.
    let first = controllers().next()?.node_id();
    controllers().find(|config| config.node_id() != first)?;
    let mut timeouts = QUORUM_TIMEOUTS.iter().filter(|timeout| timeout.limits_vote);
    timeouts.find_map(|timeout| {
        let too_short =
            controllers().filter(|config| (timeout.value_ms)(&config.server().quorum) < VOTE_MS);
        let ids: BTreeSet<NodeId> = too_short.map(node::NodeConfig::node_id).collect();
        let (key, named) = (timeout.key, nodes(&non_empty(ids)?));
        let headline = format!("{key} of {named} is below {VOTE_MS} ms");
        let description = format!(
            "{headline}, so it can expire before a vote is answered: set it to its default, {}",
            timeout.default_ms
        );
        Some(Finding::new(Cause::Configuration, description).with_headline(headline))
    })
}

/// Reports the voters whose fetch or request timeout can expire while an idle leader holds their fetch. This matters only if the cluster
/// does not settle.
pub(crate) fn short_fetch_timeout(world: &World) -> Option<Finding> {
    let hold_ms = processes(world)
        .map(|node| fetch_hold_ms(node, node))
        .max()?;
    QUORUM_TIMEOUTS.iter().rev().find_map(|timeout| {
        let (key, default, effect) = (timeout.key, timeout.default_ms, timeout.during_fetch?);
        let too_short = processes(world).filter(|node| {
            node.voters().len() > 1
                && node.voters().voter(node.id()).is_some()
                && (timeout.value_ms)(&node.config().server().quorum) < hold_ms + FETCH_MARGIN_MS
        });
        let ids = non_empty(too_short.map(node::NodeView::id))?;
        let named = nodes(&ids);
        let description = format!(
            "{key} of {named} is too short: an idle leader holds a fetch for {hold_ms} ms, so the timeout expires and {effect}"
        );
        let title = format!("set {key}={default} in the configuration of {named}");
        let edits = ids.iter().map(|id| Edit::set(*id, key, Some(default.to_string())));
        let finding = Finding::new(Cause::Configuration, description);
        Some(finding.with_tag(key).with_edits(title, edits))
    })
}

/// Reports an active controller whose log has metadata but no metadata.version (KAFKA-20839).
pub(super) fn missing_version_finding(world: &World) -> Option<Finding> {
    let leads_without_version = |machine: &&Machine| {
        let node = machine.process();
        node.is_some_and(|node| {
            node.is_active() && node.image().features().metadata_version().is_none()
        })
    };
    let leader = world.machines().find(leads_without_version)?;
    let facts = NodeFacts::of(leader);
    if !facts.lacks_metadata_version() {
        return None;
    }
    let description = format!(
        "node {} leads, but its log holds metadata and no metadata.version: tools and newer brokers are refused (KAFKA-20839)",
        leader.id()
    );
    let quorum = Quorum::of(world);
    let procedures = missing_version_procedures(&quorum, leader.rules().release);
    let finding = Finding::new(Cause::NoMetadataVersion, description);
    let finding = finding.with_evidence(facts.log_location());
    Some(finding.with_procedures(procedures))
}

/// Reports a controller that resigned because it split a large write into batches, and the last one was empty (KAFKA-21129).
/// This matters only if the cluster has not recovered.
pub(crate) fn resignation_finding(world: &World) -> Option<Finding> {
    // Only a simulated controller (`model`) records this. A node that runs real Kafka reports faults as warnings instead.
    let mut controllers = world
        .machines()
        .filter_map(|machine| machine.last_process()?.model()?.controller());
    let description = "the controller resigns when a write has an exact multiple of 10,000 records, as for the partitions of one broker \
        (kraftsim explain ten-thousand-records). The simulation repeats this, but the loop is not confirmed on real Kafka, \
        which resigned once; if it does repeat, change that broker's number of partitions";
    controllers
        .any(quorum_controller::Controller::has_failed_empty_append)
        .then(|| Finding::new(Cause::Unclassified, description))
}
