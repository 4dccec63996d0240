//! Findings about running nodes that have no leader.

use std::collections::BTreeMap;

use engine::describe::nodes;
use itertools::Itertools as _;
use node::NodeView;
use raft::VoterNode;
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::quorum_state;
use records::feature::KRAFT_VERSION;
use records::{NodeId, Uuid};
use releases::Release;
use releases::raft::KRaftVersionUpgrade;
use scenario::action::{Format, Nodes};
use world::{Machine, World};

use super::addresses::{set_static_voters, unreachable_voters, voter_addresses};
use super::cause::Cause;
use super::created_node::CreatedNode;
use super::directories::{VOTERS, format_action, reformat, replace_voter, resync, start_last};
use super::finding::{Finding, RecoveryProcedure};
use super::logs::{copy_log, remove_quorum_state_files};
use super::quorum::Quorum;
use super::shared_procedures::{published_releases, raise_and_restart, write_meta_properties};
use crate::facts::{has_leader, has_running_leader, processes, replica_key};
use crate::lists::{agreeing, grouped, non_empty};
use crate::plan::Edit;
use crate::stored::directory_id_in;

pub(super) fn findings(quorum: &Quorum<'_>) -> Vec<Finding> {
    let leaderless = quorum
        .running
        .iter()
        .filter(|node| !has_running_leader(quorum.world, **node));
    leaderless
        .flat_map(|node| node_findings(quorum, *node))
        .collect()
}

/// Reports nodes that are only observers, because the voter set lists their node id with another directory id.
pub(super) fn replaced_voters(world: &World) -> Vec<Finding> {
    let voters = processes(world)
        .filter(|node| node.is_active())
        .flat_map(|leader| leader.voters().iter());
    let is_replaced = |voter: &&VoterNode| {
        processes(world)
            .any(|node| node.id() == voter.voter_key.id && !voter.is_voter(replica_key(node)))
    };
    let findings = voters.filter(is_replaced).map(|voter| {
        let id = voter.voter_key.id;
        let fact = "is no longer a voter: the voters contain its old directory id. Remove that voter, and add the node";
        Finding::for_node(Cause::OtherDirectoryId, id, fact).with_procedures([replace_voter(id)])
    });
    findings.collect()
}

fn node_findings(quorum: &Quorum<'_>, node: NodeView<'_>) -> Vec<Finding> {
    let mut findings: Vec<Finding> = cluster_id_mismatch(quorum, node).into_iter().collect();
    let voters = node.voters();
    // Without a leader, a broker just waits for one.
    if !node.has_controller() && !has_leader(quorum.world) {
        return findings;
    }
    if voters.is_empty() {
        findings.push(no_known_voter_finding(quorum, node));
        return findings;
    }
    findings.extend(unreachable_voters(quorum, node));
    for voter in voters.iter() {
        findings.extend(directory_id_mismatch(quorum, voter));
    }
    findings.extend(too_few_voters(quorum, node));
    findings
}

/// Reports a node whose cluster id differs from a peer's. The peer rejects its requests with `INCONSISTENT_CLUSTER_ID`.
fn cluster_id_mismatch(quorum: &Quorum<'_>, node: NodeView<'_>) -> Option<Finding> {
    let (id, cluster_id) = (node.id(), node.cluster_id());
    let others = quorum.running.iter();
    let others = others.filter(|process| process.cluster_id() != cluster_id);
    let others = non_empty(others.map(|process| process.id()))?;
    let description = format!(
        "node {id} has no leader, because its cluster id differs from that of {}",
        nodes(&others)
    );
    let finding = Finding::new(Cause::OtherClusterId, description).about(id);
    let finding = finding.with_evidence(quorum.facts[&id].meta_properties_location());
    let is_in_minority = quorum.cluster_id() != Some(cluster_id);
    let machine = quorum.world.machine(id)?;
    let rewrite = rewrite_cluster_id(machine, quorum.cluster_id()).filter(|_| is_in_minority);
    let procedures = rewrite.map(|rewrite| [rewrite.clone(), rewrite.and(&resync(machine))]);
    Some(finding.with_procedures(procedures.into_iter().flatten()))
}

fn rewrite_cluster_id(machine: &Machine, cluster: Option<&str>) -> Option<RecoveryProcedure> {
    let dirs = machine.config().server().all_directories();
    let procedures = dirs.iter().filter_map(|dir| {
        let directory = directory_id_in(machine.disk(), dir)?;
        Some(write_meta_properties(
            machine.id(),
            dir,
            cluster,
            Some(directory),
        ))
    });
    procedures.reduce(|all, next| all.and(&next))
}

fn no_known_voter_finding(quorum: &Quorum<'_>, node: NodeView<'_>) -> Finding {
    let id = node.id();
    let log = quorum.facts[&id].log_location();
    let has_no_initial_voter = quorum.facts.values().all(|facts| {
        facts.log_end() == 0 && facts.voters.is_none() && facts.configured_voters.is_empty()
    });
    if has_no_initial_voter
        && node.config().server().quorum_bootstrap_servers.len() <= quorum.controllers().len()
    {
        let description = "no controller was formatted as an initial voter, with --standalone or --initial-controllers, so none can lead; \
            all logs are empty";
        return Finding::new(Cause::NoVoterKnown, description).with_procedures(reformat(quorum));
    }
    if node.log_end_offset() == 0 {
        let state = if quorum.facts[&id].log_end() == 0 {
            "its log is empty"
        } else {
            "it has truncated its whole log"
        };
        let fact =
            &format!("knows no voter: {state}, and no controller that it can reach reported one");
        let start_later = (quorum.facts.len() > 1).then(|| start_last(id));
        let finding = Finding::for_node(Cause::NoVoterKnown, id, fact).with_evidence(log);
        return finding.with_procedures(start_later.into_iter().chain(reformat(quorum)));
    }
    let fact = format!(
        "knows no voter: kraft.version is {}, and {VOTERS} is not set",
        node.log_kraft_version()
    );
    // Take the voters from the last leader change record. In a long epoch, retention may have deleted it.
    let mut voters = quorum.facts[&id].led_voters.clone();
    if voters.is_empty()
        && node.config().server().quorum_bootstrap_servers.len() == quorum.controllers().len()
    {
        voters = quorum.controllers();
    }
    let restore_voters = set_static_voters(quorum, &voter_addresses(node), &voters);
    let procedures = restore_voters
        .map(|restore| [restore.clone(), upgrade_to_dynamic_quorum(quorum, &restore)]);
    let finding = Finding::for_node(Cause::NoVoterKnown, id, &fact).with_evidence(log);
    finding.with_procedures(procedures.into_iter().flatten())
}

/// Extends `restore_voters`: raises kraft.version so that the log stores the voters, and then removes the static voter list again.
fn upgrade_to_dynamic_quorum(
    quorum: &Quorum<'_>,
    restore_voters: &RecoveryProcedure,
) -> RecoveryProcedure {
    // Before 4.1, the upgrade succeeds but has no effect.
    let can_upgrade = |release: &Release| {
        release.rules().raft.kraft_version_upgrade == KRaftVersionUpgrade::Online
    };
    let current = quorum.releases().into_values().max();
    let mut later = published_releases().skip_while(|release| Some(*release) != current);
    let newer_release = later
        .find(can_upgrade)
        .filter(|release| Some(*release) != current);
    let start =
        newer_release.map_or_default(|release| format!(" and start all nodes on {release}"));
    let title = format!(
        "{}{start}, raise {KRAFT_VERSION} to 1, and restart the nodes without \
         the list: from then on controller.quorum.bootstrap.servers is enough",
        restore_voters.title
    );
    let mut procedure = RecoveryProcedure::new(title, restore_voters.edits.clone());
    procedure.first = newer_release;
    procedure.then(raise_and_restart(quorum, KRAFT_VERSION, 1, BTreeMap::new()))
}

fn directory_id_mismatch(quorum: &Quorum<'_>, voter: &VoterNode) -> Option<Finding> {
    let id = voter.voter_key.id;
    let actual = quorum.running.iter().find(|process| process.id() == id)?;
    let actual = replica_key(*actual);
    if voter.is_voter(actual) {
        return None;
    }
    let description = format!(
        "voter {id} is known under another directory id, {}, than node {id} has now, {}",
        display_id(voter.voter_key.directory_id),
        display_id(actual.directory_id)
    );
    let facts = &quorum.facts[&id];
    let finding = Finding::new(Cause::OtherDirectoryId, description).about(id);
    let finding = finding.with_evidence(facts.meta_properties_location());
    let (cluster, directory) = (facts.cluster_id.as_deref(), voter.voter_key.directory_id?);
    let mut procedure = write_meta_properties(id, &facts.metadata_dir, cluster, Some(directory));
    if facts.log_end() == 0 && quorum.running.iter().any(|node| node.voters().len() > 1) {
        // Copy a log first, or two voters with empty logs could elect a leader without metadata.
        if let Some(source) = quorum.newest_log().filter(|source| source.log_end() > 0) {
            procedure = procedure.and(&copy_log(source.node, &[id]));
        }
        procedure = procedure.only_if(format!(
            "no disk that is not given holds newer metadata, since the log of node {id} is gone"
        ));
    }
    Some(finding.with_procedures([procedure]))
}

fn too_few_voters(quorum: &Quorum<'_>, node: NodeView<'_>) -> Option<Finding> {
    let voters = node.voters();
    let ids = |is_running| {
        let selected = voters
            .iter()
            .filter(|voter| quorum.is_running(voter) == is_running);
        selected.map(|voter| voter.voter_key.id).collect_vec()
    };
    let (running_ids, missing) = (ids(true), ids(false));
    let (running, all, needed) = (running_ids.len(), voters.len(), voters.len() / 2 + 1);
    if running >= needed {
        return None;
    }
    let verb = |count| agreeing(count, "is", "are");
    let state = |id: &NodeId| match quorum.world.machine(*id) {
        None => "missing",
        Some(machine) if machine.process().is_none() => "given, but not running",
        Some(_) => "running under another directory id",
    };
    let states: BTreeMap<_, Vec<_>> = grouped(missing.iter().map(|id| (state(id), *id)));
    let mut states = states
        .iter()
        .map(|(label, ids)| format!("{} {} {label}", nodes(ids), verb(ids.len())));
    let description = format!(
        "{running} of {all} voters {} given and running, and {needed} are needed: {}",
        verb(running),
        states.join("; ")
    );
    let finding = Finding::new(Cause::TooFewVoters, description);
    if !quorum.is_static(node.id()) {
        return Some(finding.with_procedures(recreate_voters(quorum, node, &missing)));
    }
    let procedure = set_static_voters(quorum, &voter_addresses(node), &running_ids);
    let procedure = procedure.map(|procedure| {
        procedure.only_if(
            "the other voters never start with their present directories and configurations again",
        )
    });
    Some(finding.with_procedures(procedure))
}

fn display_id(id: Option<Uuid>) -> String {
    id.map_or_else(|| "none".to_owned(), |id| id.to_string())
}

/// A procedure that recreates the voters that are not in the input, with new disks, their old ids and the most up-to-date log.
fn recreate_voters(
    quorum: &Quorum<'_>,
    node: NodeView<'_>,
    missing: &[NodeId],
) -> Option<RecoveryProcedure> {
    let source = quorum.newest_log()?;
    let mut lost = missing.to_vec();
    lost.retain(|id| quorum.world.machine(*id).is_none());
    let voters = node.voters();
    let created = lost.iter().map(|id| {
        let voter = voters.iter().find(|voter| voter.voter_key.id == *id)?;
        let listener = node.config().controller_listener();
        Some(CreatedNode {
            node: *id,
            directory: voter.voter_key.directory_id?,
            cluster_id: source.cluster_id.clone()?,
            address: voter.listeners.address(&listener)?.to_string(),
            like: node.id(),
        })
    });
    let created: Vec<CreatedNode> = created.collect::<Option<_>>()?;
    let first = created.first()?;
    let mut ids = created.iter().map(|node| {
        format!(
            "node.id={} and directory.id={} at {}",
            node.node, node.directory, node.address
        )
    });
    let title = format!(
        "recreate {} with the old ids, each with a meta.properties of version=1 and cluster.id={} ({}), and with a copy of \
         {METADATA_LOG_DIR_NAME} of node {}; before any of them starts, move {} of all nodes aside",
        nodes(&lost),
        first.cluster_id,
        ids.join("; "),
        source.node,
        quorum_state::FILE_NAME
    );
    // Make all nodes forget the last leader: if it is recreated without its `quorum-state`, it exits when a peer names it as leader.
    let copies = copy_log(source.node, &lost).edits.into_iter();
    let mut procedure =
        RecoveryProcedure::new(title, copies.chain(remove_quorum_state_files(quorum)));
    if node.config().server().all_directories().len() > 1 {
        procedure.edits.push(Edit::Format(Format {
            nodes: Nodes::from_ids(lost.iter().copied()),
            ..format_action(quorum, quorum.world.machine(node.id())?)
        }));
    }
    procedure.created = created;
    Some(procedure.only_if(format!("the disks of {} are gone for good", nodes(&lost))))
}
