//! Extracts a comparable outcome of an upgrade path from a recording of real Kafka ("there") or from a rehearsal (a simulation, "here").

use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;
use rehearse::{PhaseOutcome, Rehearsal, level_name};
use serde::Deserialize;
use world::SimDisk;

use crate::histories::Recording;
use crate::histories::id_placeholders::IdPlaceholders;
use crate::histories::log::{Log, batches_on, shared_placeholders, simulated_batch};
use crate::histories::tools::field;
use crate::recorded::histories::{Operation, RecordedAction};

/// The outcome of an upgrade path, without the timing-dependent parts: leader ids, epochs, no-ops and controller registrations.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct PathOutcome {
    /// A summary of the cluster state after the first start and after each step.
    pub phases: Vec<String>,
    /// The nodes on which a process exited.
    pub exited_nodes: BTreeSet<NodeId>,
    /// The finalized feature levels above 0 at the end, as the quorum reports them. kraft.version is read from the log instead.
    pub features: BTreeMap<String, String>,
    /// The final voters, in ascending order.
    pub voters: Vec<NodeId>,
    /// The records in the log of the final leader, or in the most up-to-date log if there is no leader.
    pub log: Vec<String>,
}

/// A voter in the output of `kafka-metadata-quorum describe --status`.
#[derive(Deserialize)]
struct Voter {
    id: i32,
}

impl PathOutcome {
    /// The recorded outcome. `phases` has the actions of the first start, of each step, and of the final queries.
    pub fn from_recording(recording: &Recording, phases: &[&[RecordedAction]]) -> Self {
        let (steps, queries) = phases.split_at(phases.len().saturating_sub(1));
        let last_actions = steps.iter().filter_map(|phase| phase.last());
        let mut output = queries
            .iter()
            .copied()
            .flatten()
            .flat_map(|entry| &entry.output);
        let levels = output.clone().filter_map(|line| {
            let level = field(line, "FinalizedVersionLevel:")?;
            Some((field(line, "Feature:")?.to_owned(), level.to_owned()))
        });
        let voters = output.find_map(|line| line.strip_prefix("CurrentVoters:"));
        let mut voters: Vec<Voter> = voters
            .and_then(|text| serde_json::from_str(text.trim()).ok())
            .unwrap_or_default();
        voters.sort_by_key(|voter| voter.id);
        let servers = recording.outcome.servers.iter();
        let exited_nodes = servers.filter(|server| server.ended_by == "itself");
        let (placeholders, mut log) = (shared_placeholders(recording), Log::default());
        for batch in recording.actions().iter().flat_map(|entry| &entry.records) {
            log.push(&placeholders.resolve_batch(batch));
        }
        PathOutcome {
            phases: last_actions.map(recorded_summary).collect(),
            exited_nodes: exited_nodes.map(|server| NodeId(server.node)).collect(),
            features: comparable_levels(levels),
            voters: voters.iter().map(|voter| NodeId(voter.id)).collect(),
            log: comparable_records(&log),
        }
    }

    /// The simulated outcome. `id_placeholders` has the placeholders of the initial directory ids.
    pub fn from_rehearsal(rehearsal: &Rehearsal, id_placeholders: &IdPlaceholders) -> Self {
        let phases = &rehearsal.phases;
        let mut id_placeholders = id_placeholders.clone();
        for (id, node) in phases.iter().flat_map(|phase| &phase.nodes) {
            id_placeholders.add_disk(*id, &node.disk);
        }
        let nodes = phases.iter().flat_map(|phase| &phase.nodes);
        // `refusal` is the error with which a process exited.
        let exited_nodes = nodes.filter(|(_, node)| node.refusal.is_some());
        let last_phase = phases.last();
        // `facts` holds the final voters and feature levels.
        let quorum = last_phase.and_then(|phase| phase.facts.as_ref());
        let version = quorum.and_then(|state| state.metadata_version);
        let version = version.map(|level| ("metadata.version".to_owned(), level));
        let levels = quorum.into_iter().flat_map(|state| state.features.clone());
        let levels = version.into_iter().chain(levels).map(|(name, level)| {
            let level = level_name(&name, level);
            (name, level)
        });
        let mut log = Log::default();
        let disk = last_phase.and_then(reference_disk);
        for batch in disk.into_iter().flat_map(batches_on) {
            log.push(&simulated_batch(&id_placeholders, &batch));
        }
        PathOutcome {
            phases: phases.iter().map(simulated_summary).collect(),
            exited_nodes: exited_nodes.map(|(id, _)| *id).collect(),
            features: comparable_levels(levels),
            voters: quorum.map_or_default(|state| state.voters.clone()),
            log: comparable_records(&log),
        }
    }

    pub fn differences_from(&self, predicted: &PathOutcome) -> Vec<String> {
        let mut differences = Vec::new();
        let mut compare = |label: &str, recorded: String, simulated: String| {
            if recorded != simulated {
                differences.push(format!("{label}: {recorded} there, {simulated} here"));
            }
        };
        for (number, (real, simulated)) in (1..).zip(self.phases.iter().zip(&predicted.phases)) {
            compare(&format!("phase {number}"), real.clone(), simulated.clone());
        }
        let mut predicted = predicted.clone();
        if self.voters.is_empty() {
            // The tools got no response: there is no leader, or metadata.version is below 3.7-IV0. The log still shows features and voters.
            predicted.features.clear();
            predicted.voters.clear();
        }
        let mut compare_field = |label: &str, field: fn(&Self) -> String| {
            compare(label, field(self), field(&predicted));
        };
        compare_field("ended by themselves", |side| {
            format!("{:?}", side.exited_nodes)
        });
        compare_field("features", |side| format!("{:?}", side.features));
        compare_field("voters", |side| format!("{:?}", side.voters));
        let pairs = self.log.iter().zip(&predicted.log);
        let common_len = pairs
            .take_while(|(recorded, simulated)| recorded == simulated)
            .count();
        let next = |log: &[String]| {
            log.get(common_len)
                .cloned()
                .unwrap_or("nothing more".to_owned())
        };
        let position = format!("record {} of the log", common_len + 1);
        compare(&position, next(&self.log), next(&predicted.log));
        differences
    }
}

fn recorded_summary(action: &RecordedAction) -> String {
    let is_request = matches!(&action.action.operation, Operation::Tool(_));
    phase_summary(action.leader.is_some(), is_request.then_some(action.ok))
}

fn simulated_summary(outcome: &PhaseOutcome) -> String {
    let last_admin_response = outcome.answers.last();
    phase_summary(
        outcome.leader.is_some(),
        last_admin_response.map(|(_, error_code)| error_code == "NONE"),
    )
}

/// `succeeded` is whether the phase's admin request succeeded; `None` if there was no request.
fn phase_summary(has_leader: bool, succeeded: Option<bool>) -> String {
    let text = match (has_leader, succeeded) {
        (true, Some(false)) => "active, refused",
        (true, Some(true)) => "active, granted",
        (true, None) => "active",
        (false, Some(true)) => "granted, nobody active",
        (false, _) => "nobody active",
    };
    text.to_owned()
}

/// The disk whose log is compared: the leader's, or else the one with the longest log of the newest epoch.
fn reference_disk(last_phase: &PhaseOutcome) -> Option<&SimDisk> {
    if let Some(leader) = last_phase.leader {
        return last_phase.nodes.get(&leader).map(|node| &node.disk);
    }
    let disks = last_phase.nodes.values().map(|node| &node.disk);
    disks.max_by_key(|disk| {
        let end = batches_on(disk).pop();
        end.map(|batch| (batch.leader_epoch(), batch.next_offset()))
    })
}

fn comparable_levels(levels: impl Iterator<Item = (String, String)>) -> BTreeMap<String, String> {
    levels
        .filter(|(name, level)| name != "kraft.version" && level != "0")
        .collect()
}

fn comparable_records(log: &Log) -> Vec<String> {
    let timing_dependent = ["LeaderChange", "NO_OP_RECORD"];
    let entries = log.entries.iter().filter(|entry| {
        let kind = entry.record["type"].as_str();
        !kind.is_some_and(|kind| timing_dependent.contains(&kind))
    });
    entries.map(|entry| entry.record.to_string()).collect()
}
