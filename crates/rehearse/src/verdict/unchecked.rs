//! The parts of an input that a verdict does not cover.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use engine::describe::{counted, nodes};
use invariants::Skip;
use records::NodeId;

use super::inputs::Inputs;
use crate::config_override;
use crate::inventory::{LogStatus, Obligation, ObligationScope, Uncertainty};
use crate::lists::{agreeing, find_or_push, non_empty};
use crate::messages::{BrokerStart, Placement};
use crate::text::partition_list;
use crate::{Messages, RunResults, Step, UnknownReason, entity_list};

const MAX_NAMED_BROKERS: usize = 6;
const GENERAL: &str = "environment";

/// A part of the real cluster that can fail although the simulation passes.
#[derive(Clone, Debug)]
pub struct Unchecked {
    name: &'static str,
    description: String,
    /// The affected nodes; empty if the whole cluster is affected.
    nodes: BTreeSet<NodeId>,
}

impl fmt::Display for Unchecked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.description)?;
        match non_empty(self.nodes.clone()) {
            None => Ok(()),
            Some(ids) => write!(f, " ({})", nodes(&ids)),
        }
    }
}

impl Unchecked {
    /// Its kind in `--json`.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// Whether no rehearsal checks this, whatever its input.
    pub fn is_general(&self) -> bool {
        self.name == GENERAL
    }
}

#[derive(Default)]
struct Parts(Vec<Unchecked>);

impl Parts {
    /// Adds a part of the whole cluster, or of a node. Equal descriptions become one part.
    fn add(
        &mut self,
        name: &'static str,
        description: impl Into<String>,
        node: impl Into<Option<NodeId>>,
    ) {
        let new = Unchecked {
            name,
            description: description.into(),
            nodes: BTreeSet::new(),
        };
        let part = find_or_push(&mut self.0, new, |part, new| {
            part.description == new.description
        });
        part.nodes.extend(node.into());
    }
}

/// Lists what the runs do not check. `obligations` are the parts of the metadata that must survive, each with its status.
pub(super) fn collect(
    inputs: &Inputs,
    results: &RunResults,
    obligations: &[Obligation],
    messages: &Messages,
) -> Vec<Unchecked> {
    let mut all = Parts::default();
    for config in inputs.plans[0].all_configs() {
        let parts = config::preflight::not_checked(config.server()).into_iter();
        // `BrokerHalf` is the broker role of a combined node. A rehearsal simulates it, so it is checked.
        for part in parts.filter(|part| *part != config::preflight::NotChecked::BrokerHalf) {
            all.add(part.name(), part.to_string(), config.node_id());
        }
    }
    for (id, node) in &inputs.nodes {
        for (name, description) in &node.not_checked {
            all.add(name, description, *id);
        }
    }
    for obligation in obligations {
        if let ObligationScope::UnloadedCopy { node, path } = &obligation.scope {
            let description = format!("{path}, which may hold records that Kafka does not read");
            all.add("unloaded-copy", description, *node);
        }
        match &obligation.status {
            LogStatus::Unknown(Uncertainty::VoterNotGiven, _) => {
                let description = "voters that are not given, whose logs may hold more";
                all.add("voters-not-given", description, obligation.node());
            }
            LogStatus::Unknown(Uncertainty::Gap, entities) => {
                let changed = entities
                    .first()
                    .map_or("anything".into(), |_| entity_list(entities));
                let description = format!(
                    "whether records that no given log has any more have changed {changed}, or the logs have forked"
                );
                all.add("gap-between-logs", description, obligation.node());
            }
            _ => {}
        }
    }
    for id in &inputs.next_restart.unchecked {
        let description = "whether a restart is safe after the recent deletions, because the log cannot be replayed";
        all.add("restart", description, *id);
    }
    add_brokers(inputs, &mut all);
    add_messages(inputs, messages, &mut all);
    if inputs.inventory.is_new_cluster() {
        let description = "directories that are not given: no given log has content, so this counts as a new cluster";
        all.add("other-directories", description, None);
    }
    let description = "message contents and indexes, tuning properties, clients, start scripts (see --cluster-id), DNS, firewalls, file permissions and the Java version";
    all.add(GENERAL, description, None);
    if let Some(description) =
        config_override::describe_unchecked(&results.effects_of_elr().of_other_brokers)
    {
        all.add(config_override::KIND, description, None);
    }
    if results
        .examples()
        .any(|run| run.check_summary.skipped.contains(&Skip::RealNode))
    {
        let reason = Skip::RealNode.reason().trim_end_matches('.');
        let description =
            format!("the broker classes of the jars, because brokers are modelled. {reason}");
        all.add("real-nodes", description, None);
    }
    all.0
}

fn add_messages(inputs: &Inputs, messages: &Messages, all: &mut Parts) {
    if messages.unchecked > 0 && messages.unknown.is_empty() {
        let partitions = counted(messages.unchecked as u64, "partition");
        let description = format!("the messages of {partitions}: no broker is given");
        all.add("messages", description, None);
    }
    let mut by_reason = BTreeMap::<_, (Vec<String>, BTreeSet<NodeId>)>::new();
    // A missing leader is worth naming only if the partition could otherwise have been checked.
    let (leaderless, others): (Vec<_>, Vec<_>) = messages
        .unknown
        .iter()
        .partition(|replica| replica.reason == UnknownReason::NoLeader);
    let explained: BTreeSet<_> = others.iter().map(|replica| &replica.partition).collect();
    let leaderless = leaderless
        .into_iter()
        .filter(|replica| !explained.contains(&replica.partition));
    for replica in leaderless.chain(others.iter().copied()) {
        let (names, ids) = by_reason.entry(replica.reason).or_default();
        names.push(replica.partition.clone());
        ids.insert(replica.node);
    }
    for (reason, (mut names, ids)) in by_reason {
        names.dedup();
        let mut description = format!("the messages of {}: {reason}", partition_list(&names));
        if reason == UnknownReason::NoCleanShutdown && inputs.is_live {
            description += "; only `kraftsim collect` records that it was running";
        }
        let kind = match reason {
            UnknownReason::RestoredDisks => "restored-disks",
            UnknownReason::NoCleanShutdown => "no-clean-shutdown",
            _ => "messages",
        };
        for id in ids {
            all.add(kind, &description, id);
        }
    }
    let (plan, partitions) = (&inputs.plans[0], &inputs.inventory.partitions);
    let deleted = |start: &BrokerStart| {
        let losses = start.deleted(|_| true).into_iter();
        losses.map(|loss| loss.partition).collect::<BTreeSet<_>>()
    };
    let today = BrokerStart::of(partitions, &Placement::of(plan), Some(plan.clock_ms));
    let later = Vec::from_iter(&deleted(&today) - &deleted(&inputs.check.start));
    if !later.is_empty() && !inputs.is_live {
        let description = format!(
            "a start today instead of after the last record, at which retention deletes messages of {} (see --now)",
            partition_list(&later)
        );
        all.add("retention", description, None);
    }
    for id in inputs.inventory.nodes_with_strays() {
        let description = "the messages in folders named -stray, which a broker has given up because the metadata did not know them";
        all.add("stray-partitions", description, id);
    }
}

fn describe_brokers(brokers: &[NodeId]) -> Option<String> {
    let (plural, names) = match brokers.len() {
        0 => return None,
        count @ ..=MAX_NAMED_BROKERS => (agreeing(count, "", "s"), super::named_brokers(brokers)),
        count => ("s", format!("{count} brokers")),
    };
    Some(format!(
        "the release{plural}, configuration{plural} and disks of {names}"
    ))
}

/// The nodes whose `controller.quorum.voters` has an entry that no controller lists. If that address is wrong, a run may still succeed,
/// because a simulated listener without a host name accepts any address with its port.
fn nodes_with_unlisted_voters(inputs: &Inputs) -> impl Iterator<Item = NodeId> {
    let plan = &inputs.plans[0];
    let is_listed = move |voter| {
        plan.controllers()
            .any(|node| node.server().quorum_voters.contains(voter))
    };
    let unlisted = plan
        .servers()
        .filter(move |server| !server.quorum_voters.iter().all(is_listed));
    unlisted.map(|server| server.node_id)
}

fn add_brokers(inputs: &Inputs, all: &mut Parts) {
    let mut brokers = inputs.inventory.brokers();
    brokers.retain(|id| !inputs.has_node(*id));
    if let Some(description) = describe_brokers(&brokers) {
        all.add("brokers", description, None);
    }
    let inventory = &inputs.inventory;
    for id in inventory.brokers() {
        if inventory.partitions.not_copied.contains(&id) && inventory.lacks_partitions(id) {
            let description = "the partitions of brokers whose given directories have none: if the real ones are empty too, their messages are gone";
            all.add("no-partitions", description, id);
        }
    }
    let has_step = |is_kind: fn(&Step) -> bool| inputs.plans[0].steps.iter().any(is_kind);
    let is_broker_only = |id| !inputs.plans[0].has_controller(id);
    if has_step(|step| matches!(step, Step::Roll(..)))
        && !has_step(|step| step.broker_release().is_some())
        && inputs.inventory.brokers().into_iter().any(is_broker_only)
    {
        let description = "a rolling restart of all brokers (see --roll-brokers)";
        all.add("broker-roll", description, None);
    }
    for id in nodes_with_unlisted_voters(inputs) {
        let description = "whether brokers reach the voters at addresses that no controller lists";
        all.add("voter-addresses", description, id);
    }
}
