//! Describes each problem in a few words.

use std::collections::BTreeSet;

use engine::describe::{counted, nodes};
use itertools::join;
use records::NodeId;

use super::inputs::EarlyExit;
use super::problem::{Problem, ProblemKind};
use super::{brokers, text};
use crate::config_override::{self, ConfigOverride};
use crate::lists::agreeing;
use crate::{DamageKind, FileDamage, MessageLoss, PhaseOutcome, RunResults};

fn loss_headline(results: &RunResults) -> String {
    let count =
        |loses: fn(&PhaseOutcome) -> bool| results.count_where(|run| run.phases.iter().any(loses));
    let loss = match count(PhaseOutcome::loses_more_than_misplaced_folders) {
        0 => "LOSS of messages whose folder a node does not load",
        _ => "LOSS",
    };
    let frequency = text::frequency(count(PhaseOutcome::loses_metadata), results);
    format!("{loss}{frequency}")
}

fn message_loss_headline(losses: &BTreeSet<MessageLoss>) -> String {
    let is_certain = losses.iter().any(|loss| loss.certain);
    let selected = losses.iter().filter(|loss| loss.certain == is_certain);
    let names: BTreeSet<&str> = selected.map(|loss| loss.partition.as_str()).collect();
    let prefix = if is_certain {
        "LOSS of messages"
    } else {
        "messages are possibly lost"
    };
    format!("{prefix} in {}", counted(names.len() as u64, "partition"))
}

/// `step` is the 1-based number of the step that replaces the container, or 0 if there is none.
fn no_volume_headline(node: NodeId, step: usize) -> String {
    match step {
        0 => format!("node {node} keeps its data only as long as its container"),
        _ => {
            format!("LOSS: step {step} replaces the container of node {node}, and its data with it")
        }
    }
}

fn damage_headline(FileDamage { kind, node, .. }: &FileDamage) -> String {
    match kind {
        DamageKind::TornTail => format!("the log of node {node} ends in an incomplete batch"),
        DamageKind::Corrupt => format!("DAMAGE in the files of node {node}"),
    }
}

fn majority_behind_headline(ids: &[NodeId]) -> String {
    let nodes = nodes(ids);
    format!("loss is possible: {nodes} can elect a leader without another node's records")
}

fn all_logs_torn_headline(ids: &[NodeId]) -> String {
    let nodes = nodes(ids);
    format!("a loss cannot be ruled out: the logs of {nodes} all end in an incomplete batch")
}

fn missing_log_end_headline(node: NodeId, folder: &str) -> String {
    let name = disk::path::file_name(folder);
    format!(
        "a loss cannot be ruled out: {name} of node {node} shows newer metadata than any log has"
    )
}

fn override_headline(overrides: &[ConfigOverride], step: usize) -> String {
    let change = config_override::worst_change(overrides);
    format!("step {step} {}", change.unwrap_or_default())
}

fn offline_now_headline(count: usize) -> String {
    let partitions = counted(count as u64, "partition");
    format!("the metadata shows {partitions} offline")
}

fn interruption_headline(results: &RunResults) -> String {
    let (count, unit) = (results.count(), text::run_noun(results));
    format!("interrupted after {count} of the {unit}")
}

fn early_exit_headline(node: NodeId, exit: &EarlyExit) -> String {
    let launcher = if exit.is_container {
        "container"
    } else {
        "start script"
    };
    format!("the {launcher} of node {node} exits before Kafka starts")
}

fn not_serving_headline(brokers: &[(NodeId, String)]) -> String {
    let ids: Vec<NodeId> = brokers.iter().map(|(id, _)| *id).collect();
    format!("no client is served by {}", brokers::named_brokers(&ids))
}

fn nodes_down_headline(ids: &[NodeId]) -> String {
    let verb = agreeing(ids.len(), "is", "are");
    format!("{} {verb} down or without a leader", nodes(ids))
}

impl Problem {
    /// The nodes at which a roll has stopped in the step of this problem.
    pub(super) fn stopped_roll_at(&self, results: &RunResults) -> BTreeSet<NodeId> {
        let runs = results.examples();
        let ids = runs.filter_map(|run| run.phases.get(self.step?)?.stopped_after);
        ids.collect()
    }

    /// The problem in a few words.
    pub fn headline(&self, results: &RunResults) -> String {
        use ProblemKind as Kind;
        let in_runs = self
            .runs
            .map_or_default(|runs| text::frequency(runs, results));
        let step = self.step.map_or(0, |index| index + 1);
        let when = if step == results.active.len() {
            format!("at the end{in_runs}")
        } else {
            format!("after step {step}{in_runs}")
        };
        match &self.kind {
            Kind::Loss { .. } => loss_headline(results),
            Kind::Messages(losses) => format!("{}{in_runs}", message_loss_headline(losses)),
            Kind::NoVolume { node, .. } => no_volume_headline(*node, step),
            Kind::Fault(finding) | Kind::Irregularity(finding) => finding.headline().to_owned(),
            Kind::Assumption(assumption) => format!("it is assumed that {assumption}"),
            Kind::Damage(damage) => damage_headline(damage),
            Kind::UnknownLogs(ids) => text::unknown_logs(ids),
            Kind::UnknownReplicas(replicas) => text::unknown_replicas(replicas),
            Kind::UnknownVersion(lines) => text::unknown_version(lines),
            Kind::PossibleLoss(reason) => format!("a loss cannot be ruled out: {reason}"),
            Kind::UnusedChange(id) => format!("{id} changed no run"),
            Kind::FailedLine(line) => format!("`{}` fails in step {step}{in_runs}", line.line),
            Kind::NothingToCheck(requirement) => requirement.nothing_to_check(),
            Kind::AllLogsTorn(ids) => all_logs_torn_headline(ids),
            Kind::MissingLogEnd(node, folder) => missing_log_end_headline(*node, folder),
            Kind::EntryPoint(id, exit) => early_exit_headline(*id, exit),
            Kind::IgnoredProperty(property) => {
                format!("Kafka ignores {} since {}", property.key, property.since)
            }
            Kind::KnownBug(ids, _) => format!("the known bug {} occurs{in_runs}", ids.join(", ")),
            Kind::Violation(_) => format!("an invariant does not hold{in_runs}"),
            Kind::Unmet(requirement, _) => requirement.unmet_headline(),
            Kind::HarmfulStart(start) => format!("{start}{in_runs}"),
            Kind::NoController => format!("no controller is active {when}"),
            Kind::NoBroker => format!("no broker serves clients {when}"),
            Kind::NoMetadataVersion => {
                format!("the leader knows no metadata.version {when}")
            }
            Kind::MajorityBehind(ids) => majority_behind_headline(ids),
            Kind::RollStopped => {
                let ids = join(self.stopped_roll_at(results), " or ");
                format!("a rolling restart stops at node {ids}{in_runs}")
            }
            Kind::NodesDown(ids) => format!("{} {when}", nodes_down_headline(ids)),
            Kind::NotCompared => {
                format!("the active controller has not loaded its metadata {when}")
            }
            Kind::FencedBrokers {
                brokers, offline, ..
            } => brokers::fenced_headline(brokers, *offline),
            Kind::OfflineNow(count) => offline_now_headline(*count),
            Kind::Leftover(leftover) => leftover.headline(step),
            Kind::DynamicQuorum { .. } => {
                format!("step {step} makes the quorum dynamic, which cannot be undone")
            }
            Kind::RemovedConfigs(_) => format!("step {step} removes settings of brokers"),
            Kind::OverriddenConfigs { overrides, .. } => override_headline(overrides, step),
            Kind::NoEffect(effect) => format!("step {step} lacks its effect{in_runs}: {effect}"),
            Kind::Refused => format!("the request is refused{in_runs}"),
            Kind::Degraded(cause) => {
                let cause = cause.description();
                format!("the quorum is degraded {when}: {cause}")
            }
            Kind::Unstable(why) => why.headline(&when),
            Kind::Interrupted => interruption_headline(results),
            Kind::BrokersDown(all) => format!("{} {when}", not_serving_headline(all)),
            Kind::BrokerWarnings(_) => format!("a broker logs an error in step {step}"),
            Kind::Stranded(partitions) => partitions.headline(),
            Kind::Partitions(unavailable) => unavailable.headline(step),
            Kind::OldBrokers { .. } => format!("step {step} needs upgraded brokers"),
            Kind::Outage(_) | Kind::QuorumOutage(_) | Kind::Downtime => {
                format!("the quorum is unavailable during step {step}")
            }
            Kind::NoRollback(release) => {
                format!("there is no rollback to {release} after step {step}")
            }
        }
    }
}
