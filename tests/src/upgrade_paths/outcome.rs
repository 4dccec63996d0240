use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;
use serde::Deserialize;
use simulator::SimDisk;
use simulator::rehearse::{PhaseOutcome, Rehearsal, level_name};

use crate::lived::Recording;
use crate::lived::log::{Log, batches_on, shared, simulated_batch};
use crate::lived::names::Names;
use crate::lived::tools::field;
use crate::recorded::lived::{Operation, RecordedAction};

/// The outcome of a path, without its random parts: the leader, epochs, no-ops, registrations of controllers.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct PathOutcome {
    /// After the first start, and after each step.
    pub phases: Vec<String>,
    /// The nodes on which a process exited.
    pub ended: BTreeSet<NodeId>,
    /// The finalized levels above 0 at the end, as the quorum reports them. kraft.version is read from the log instead.
    pub features: BTreeMap<String, String>,
    /// The final voters, in ascending order.
    pub voters: Vec<NodeId>,
    /// The records that the last leader's log holds, or the longest log if there is no leader.
    pub log: Vec<String>,
}

/// A voter in what `kafka-metadata-quorum describe --status` prints.
#[derive(Deserialize)]
struct Voter {
    id: i32,
}

impl PathOutcome {
    /// The recorded outcome. `phases` has the actions of each step, followed by the final queries.
    pub fn recorded(recording: &Recording, phases: &[&[RecordedAction]]) -> Self {
        let (steps, queries) = phases.split_at(phases.len().saturating_sub(1));
        let last_of_each = steps.iter().filter_map(|phase| phase.last());
        let mut output = queries
            .iter()
            .copied()
            .flatten()
            .flat_map(|done| &done.said);
        let levels = output.clone().filter_map(|line| {
            let level = field(line, "FinalizedVersionLevel:")?;
            Some((field(line, "Feature:")?.to_owned(), level.to_owned()))
        });
        let voters = output.find_map(|line| line.strip_prefix("CurrentVoters:"));
        let voters: Vec<Voter> = voters
            .and_then(|text| serde_json::from_str(text.trim()).ok())
            .unwrap_or_default();
        let servers = recording.outcome.servers.iter();
        let ended = servers.filter(|server| server.ended_by == "itself");
        let (shared, mut log) = (shared(recording), Log::default());
        for batch in recording.actions().iter().flat_map(|done| &done.records) {
            log.push(&shared.batch(batch));
        }
        PathOutcome {
            phases: last_of_each.map(recorded_phase).collect(),
            ended: ended.map(|server| NodeId(server.node)).collect(),
            features: without_random_parts(levels),
            voters: sorted(voters.iter().map(|voter| NodeId(voter.id))),
            log: records(&log),
        }
    }

    /// What a rehearsal did; `names` stand for the first directory ids.
    pub fn rehearsed(rehearsal: &Rehearsal, names: &Names) -> Self {
        let phases = &rehearsal.phases;
        let mut names = names.clone();
        for (id, node) in phases.iter().flat_map(|phase| &phase.nodes) {
            names.directory_on(*id, &node.disk);
        }
        let nodes = phases.iter().flat_map(|phase| &phase.nodes);
        let ended = nodes.filter(|(_, node)| node.refusal.is_some());
        let last = phases.last();
        let facts = last.and_then(|phase| phase.facts.as_ref());
        let version = facts.and_then(|facts| facts.metadata_version);
        let version = version.map(|level| ("metadata.version".to_owned(), level));
        let levels = facts.into_iter().flat_map(|facts| facts.features.clone());
        let levels = version.into_iter().chain(levels).map(|(name, level)| {
            let level = level_name(&name, level);
            (name, level)
        });
        let mut log = Log::default();
        for batch in last
            .and_then(reference_disk)
            .map(batches_on)
            .into_iter()
            .flatten()
        {
            log.push(&simulated_batch(&names, &batch));
        }
        PathOutcome {
            phases: phases.iter().map(rehearsed_phase).collect(),
            ended: ended.map(|(id, _)| *id).collect(),
            features: without_random_parts(levels),
            voters: facts.map(|facts| facts.voters.clone()).unwrap_or_default(),
            log: records(&log),
        }
    }

    /// The differences from the predicted outcome.
    pub fn differences_from(&self, predicted: &PathOutcome) -> Vec<String> {
        let mut predicted = predicted.clone();
        let mut differences = Vec::new();
        for (number, (recorded, simulated)) in self.phases.iter().zip(&predicted.phases).enumerate()
        {
            if recorded != simulated {
                differences.push(format!(
                    "phase {}: {recorded} there, {simulated} here",
                    number + 1
                ));
            }
        }
        let mut differ = |what: &str, recorded: String, simulated: String| {
            if recorded != simulated {
                differences.push(format!("{what}: {recorded} there, {simulated} here"));
            }
        };
        differ(
            "ended by themselves",
            format!("{:?}", self.ended),
            format!("{:?}", predicted.ended),
        );
        if self.voters.is_empty() {
            // The tools got no response: there is no leader, or metadata.version is below 3.7-IV0. The log has the same facts.
            predicted.features = BTreeMap::new();
            predicted.voters = Vec::new();
        }
        differ(
            "features",
            format!("{:?}", self.features),
            format!("{:?}", predicted.features),
        );
        differ(
            "voters",
            format!("{:?}", self.voters),
            format!("{:?}", predicted.voters),
        );
        let same = self.log.iter().zip(&predicted.log);
        let same = same
            .take_while(|(recorded, simulated)| recorded == simulated)
            .count();
        let next = |log: &[String]| log.get(same).cloned().unwrap_or("nothing more".to_owned());
        let place = format!("record {} of the log", same + 1);
        differ(&place, next(&self.log), next(&predicted.log));
        differences
    }
}

fn recorded_phase(last: &RecordedAction) -> String {
    let is_request = matches!(&last.action.operation, Operation::Tool(_));
    phase(last.leader.is_some(), is_request.then_some(last.ok))
}

fn rehearsed_phase(outcome: &PhaseOutcome) -> String {
    let granted = outcome.answers.last();
    phase(
        outcome.leader.is_some(),
        granted.map(|(_, answer)| answer == "NONE"),
    )
}

/// Without an active controller, no request can be refused.
fn phase(is_active: bool, granted: Option<bool>) -> String {
    let text = match (is_active, granted) {
        (true, Some(false)) => "active, refused",
        (true, Some(true)) => "active, granted",
        (true, None) => "active",
        (false, Some(true)) => "granted, nobody active",
        (false, _) => "nobody active",
    };
    text.to_owned()
}

/// The disk whose log counts: the leader's, else the one with the longest log of the newest epoch.
fn reference_disk(last: &PhaseOutcome) -> Option<&SimDisk> {
    if let Some(leader) = last.leader {
        return last.nodes.get(&leader).map(|node| &node.disk);
    }
    let disks = last.nodes.values().map(|node| &node.disk);
    disks.max_by_key(|disk| {
        let end = batches_on(disk).pop();
        end.map(|batch| (batch.leader_epoch(), batch.next_offset()))
    })
}

fn without_random_parts(
    levels: impl Iterator<Item = (String, String)>,
) -> BTreeMap<String, String> {
    levels
        .filter(|(name, level)| name != "kraft.version" && level != "0")
        .collect()
}

fn sorted(ids: impl Iterator<Item = NodeId>) -> Vec<NodeId> {
    let mut ids: Vec<NodeId> = ids.collect();
    ids.sort_unstable();
    ids
}

fn records(log: &Log) -> Vec<String> {
    let timing_dependent = ["LeaderChange", "NO_OP_RECORD"];
    let kept = log.entries.iter().filter(|entry| {
        let kind = entry.record["type"].as_str();
        !kind.is_some_and(|kind| timing_dependent.contains(&kind))
    });
    kept.map(|entry| entry.record.to_string()).collect()
}
