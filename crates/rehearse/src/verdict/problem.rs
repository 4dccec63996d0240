//! The problems that a rehearsal can find.

use std::collections::BTreeSet;

use config::preflight::RemovedProperty;
use engine::describe::{counted, nodes};
use invariants::Violation;
use records::NodeId;
use releases::{KnownBug, Release};

use super::brokers::{self, OutagePeriod, Unavailable, describe_old_brokers};
use super::inputs::EarlyExit;
use super::status::{Requirement, Status};
use super::text::{self, LostRange};
use crate::diagnose::{Assumption, Cause, Finding};
use crate::effect::MissingEffect;
use crate::leftover::LeftoverRegistration;
use crate::quiet::Instability;
use crate::{DamageKind, Entity, FileDamage, MessageLoss, OldBroker, RunResults, entity_list};

const DYNAMIC_QUORUM_WARNING: &str = "the static quorum becomes dynamic, and this cannot be undone: controller.quorum.voters no longer \
    decides who votes, and a voter with a new disk must be removed and added again";
const STATIC_QUORUM_ADVICE: &str = "--release-version also raises kraft.version (KAFKA-21426); to keep a static quorum, raise the other \
    features by name, with kafka-features.sh upgrade --feature";

/// Something that is wrong in the input, or in some of the runs.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Problem {
    pub kind: ProblemKind,
    /// The index of the step, where 0 is the first start (printed as step 1); `None` for a problem of the input or of whole runs.
    pub step: Option<usize>,
    /// The number of runs in which it occurs, or `None` if it does not depend on the runs.
    pub runs: Option<usize>,
}

/// The category of a [`Problem`], with its details.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum ProblemKind {
    Loss {
        missing: BTreeSet<Entity>,
        ranges: Vec<LostRange>,
    },
    /// Topic messages are lost, or may be.
    Messages(BTreeSet<MessageLoss>),
    /// A log directory is inside a container, and not on a volume.
    NoVolume {
        node: NodeId,
        dir: String,
        /// Whether a step replaces the container, and with it the input data.
        is_replaced: bool,
    },
    Damage(FileDamage),
    /// The logs of all these nodes end in an incomplete batch. A single crash cannot explain that, so the copies may be truncated.
    AllLogsTorn(Vec<NodeId>),
    /// A node and the path of a folder on it that refers to newer metadata records than any log has.
    MissingLogEnd(NodeId, String),
    /// A fault in the input files or configurations, which is reported even if no run shows its effect.
    Fault(Finding),
    /// A warning: a finding that is harmful only if a run shows its effect.
    Irregularity(Finding),
    Assumption(Assumption),
    /// The container entry point or start script exits before Kafka runs. The simulation still starts the node.
    EntryPoint(NodeId, EarlyExit),
    Violation(Violation),
    /// An unmet requirement, with the headline of the problem that violates it.
    Unmet(Requirement, String),
    NoController,
    /// These voters lack records and form a majority, so they can elect a leader that loses the records.
    MajorityBehind(Vec<NodeId>),
    NoMetadataVersion,
    RollStopped,
    NodesDown(Vec<NodeId>),
    /// The metadata was not compared with the input, because the active controller had not loaded it.
    NotCompared,
    /// The admin request of a step is rejected.
    Refused,
    /// Every node follows the leader, but there is a finding with this cause.
    Degraded(Cause),
    Interrupted,
    /// The registrations of these brokers do not support the requested level of `feature`.
    OldBrokers {
        feature: String,
        brokers: Vec<OldBroker>,
    },
    BrokersDown(Vec<(NodeId, String)>),
    BrokerWarnings(Vec<(NodeId, String)>),
    Partitions(Unavailable),
    /// The quorum has no majority while any one of these nodes is down.
    Outage(Vec<NodeId>),
    IgnoredProperty(RemovedProperty),
    /// A step that stops all nodes, as the user requested.
    Downtime,
    NoRollback(Release),
    /// A step makes a static quorum dynamic, which cannot be undone.
    DynamicQuorum {
        /// Whether the step requests kraft.version explicitly. `--release-version` raises it as a side effect (KAFKA-21426).
        is_requested: bool,
    },
    /// The registration of a stopped or absent node blocks a feature upgrade, or remains after the last step.
    Leftover(LeftoverRegistration),
    /// Enabling eligible leader replicas removes these per-broker configs.
    RemovedConfigs(BTreeSet<Entity>),
    /// Nothing fails in a step, but the cluster does not reach the requested state.
    NoEffect(MissingEffect),
    /// The input cannot prove that the leader has every change in the logs of these nodes.
    UnknownLogs(Vec<NodeId>),
    /// Every node runs and knows a leader, but the cluster does not settle.
    Unstable(Instability),
    /// A known bug of the release breaks a promise. If that loses data or availability, another problem says so.
    KnownBug(&'static KnownBug, Violation),
}

impl From<ProblemKind> for Problem {
    fn from(kind: ProblemKind) -> Self {
        Problem {
            kind,
            step: None,
            runs: None,
        }
    }
}

impl ProblemKind {
    /// Whether the start script of a node, such as its container's entry point, exits before Kafka runs.
    pub fn is_start_script_exit(&self) -> bool {
        matches!(self, Self::EntryPoint(..))
    }

    /// The name in JSON, the status, and the sort order among problems with this status (lowest first).
    fn attributes(&self) -> (&'static str, Status, u8) {
        match self {
            Self::Loss { .. } => ("loss", Status::Failed, 0),
            Self::Messages(losses) if losses.iter().any(|loss| loss.certain) => {
                ("messages-lost", Status::Failed, 0)
            }
            Self::Messages(_) => ("messages-possibly-lost", Status::Unhealthy, 0),
            Self::NoVolume {
                is_replaced: true, ..
            } => ("no-volume", Status::Failed, 0),
            Self::NoVolume { .. } => ("no-volume", Status::Warning, 3),
            Self::Fault(_) => ("fault", Status::Unhealthy, 4),
            Self::Irregularity(_) => ("irregularity", Status::Warning, 0),
            Self::Assumption(_) => ("assumption", Status::Warning, 4),
            Self::Damage(damage) if damage.kind == DamageKind::TornTail => {
                ("torn-tail", Status::Warning, 0)
            }
            Self::Damage(_) => ("damage", Status::Failed, 1),
            Self::EntryPoint(..) => ("entry-point-exits", Status::Failed, 1),
            Self::Violation(_) => ("violation", Status::Failed, 2),
            Self::Unmet(..) => ("unmet-requirement", Status::Failed, 3),
            Self::NoController => ("no-controller", Status::Unhealthy, 0),
            Self::MajorityBehind(_) => ("majority-behind", Status::Unhealthy, 0),
            Self::AllLogsTorn(_) => ("all-logs-torn", Status::Unhealthy, 0),
            Self::MissingLogEnd(..) => ("missing-log-end", Status::Unhealthy, 0),
            Self::NoMetadataVersion => ("no-metadata-version", Status::Unhealthy, 1),
            Self::RollStopped => ("roll-stopped", Status::Unhealthy, 2),
            Self::NodesDown(_) => ("nodes-down", Status::Unhealthy, 3),
            Self::BrokersDown(_) => ("brokers-down", Status::Unhealthy, 3),
            Self::Partitions(unavailable) if unavailable.period == OutagePeriod::Downtime => {
                ("partitions-unavailable", Status::Passed, 0)
            }
            Self::Partitions(_) => ("partitions-unavailable", Status::Warning, 2),
            Self::BrokerWarnings(_) => ("broker-error", Status::Warning, 3),
            Self::NotCompared => ("not-compared", Status::Unhealthy, 4),
            Self::Leftover(leftover) => match leftover.blocks {
                _ if leftover.is_absent_voter() => ("voter-not-given", Status::Unhealthy, 4),
                Some(_) => ("leftover-registration", Status::Unhealthy, 4),
                None => ("leftover-registration", Status::Warning, 0),
            },
            Self::DynamicQuorum { is_requested: true } => ("dynamic-quorum", Status::Passed, 0),
            Self::DynamicQuorum { .. } => ("dynamic-quorum", Status::Warning, 4),
            Self::RemovedConfigs(_) => ("removed-configs", Status::Warning, 1),
            Self::NoEffect(_) => ("no-effect", Status::Unhealthy, 5),
            Self::UnknownLogs(_) => ("unknown-logs", Status::Warning, 0),
            Self::Refused => ("refused", Status::Unhealthy, 5),
            Self::Degraded(_) => ("degraded", Status::Unhealthy, 6),
            Self::Unstable(_) => ("unstable", Status::Unhealthy, 6),
            Self::Interrupted => ("interrupted", Status::Incomplete, 0),
            Self::OldBrokers { .. } => ("old-brokers", Status::Warning, 1),
            Self::Outage(_) => ("quorum-unavailable", Status::Warning, 2),
            Self::IgnoredProperty(_) => ("ignored-property", Status::Warning, 3),
            Self::KnownBug(..) => ("known-bug", Status::Passed, 1),
            Self::Downtime => ("downtime", Status::Passed, 0),
            Self::NoRollback(_) => ("no-rollback", Status::Passed, 1),
        }
    }

    pub fn name(&self) -> &'static str {
        self.attributes().0
    }

    pub fn status(&self) -> Status {
        self.attributes().1
    }

    pub(super) fn rank(&self) -> u8 {
        self.attributes().2
    }

    /// Whether data is lost, or may be.
    pub fn is_loss(&self) -> bool {
        match self {
            Self::Loss { .. } | Self::Messages(_) => true,
            Self::NoVolume { is_replaced, .. } => *is_replaced,
            _ => false,
        }
    }

    /// Whether its details are printed below the headline instead of with a step.
    pub fn is_top_level(&self) -> bool {
        !matches!(
            self,
            Self::OldBrokers { .. }
                | Self::Outage(_)
                | Self::Downtime
                | Self::DynamicQuorum { .. }
                | Self::RemovedConfigs(_)
                | Self::BrokersDown(_)
                | Self::BrokerWarnings(_)
                | Self::Partitions(_)
        )
    }

    /// The lines that explain the problem, unless the findings and responses of its step already do.
    pub fn details(&self) -> Vec<String> {
        match self {
            Self::Loss { missing, ranges } => {
                let entities =
                    (!missing.is_empty()).then(|| format!("lost: {}", entity_list(missing)));
                let ranges = ranges.iter().map(ToString::to_string);
                entities.into_iter().chain(ranges).collect()
            }
            Self::Messages(losses) => text::message_losses(losses),
            Self::NoVolume { node, dir, .. } => vec![format!(
                "node {node}: {dir} is not on a volume, and another image or environment means a new container: mount a volume there, and copy the data into it first"
            )],
            Self::Fault(finding) | Self::Irregularity(finding) => {
                vec![finding.to_string()]
            }
            Self::Assumption(assumption) => vec![text::describe_assumption(assumption)],
            Self::Damage(damage) => vec![damage.to_string()],
            Self::EntryPoint(id, exit) => vec![
                format!("node {id}: {}", exit.text),
                format!("the rest shows what Kafka would do if node {id} got that far"),
            ],
            Self::IgnoredProperty(property) => vec![property.to_string()],
            Self::Violation(violation) => vec![violation.to_string()],
            Self::KnownBug(bug, violation) => vec![format!("known bug {bug}: {violation}")],
            Self::Unmet(requirement, why) => {
                vec![format!("{}: {why}", unmet_headline(*requirement))]
            }
            Self::Interrupted => {
                vec!["the result is partial: the runs that were not made may end worse".to_owned()]
            }
            Self::OldBrokers { feature, brokers } => {
                let groups = brokers.chunk_by(|a, b| a.max_level == b.max_level);
                let lines = groups.map(|group| describe_old_brokers(feature, group));
                lines.collect()
            }
            Self::Outage(ids) => {
                let prefix = if ids.len() == 1 { "" } else { "any one of " };
                vec![format!(
                    "there is no quorum while {prefix}{} is down: no majority of the voters is left",
                    nodes(ids)
                )]
            }
            Self::BrokersDown(all) | Self::BrokerWarnings(all) => brokers::group_by_message(all),
            Self::Partitions(unavailable) => unavailable.details(),
            Self::Downtime => vec!["there is no quorum while all nodes are down".to_owned()],
            Self::DynamicQuorum { .. } => vec![DYNAMIC_QUORUM_WARNING.to_owned()],
            Self::Leftover(leftover) => vec![leftover.explanation()],
            Self::RemovedConfigs(configs) => vec![format!(
                "with eligible leader replicas, Kafka removes {}",
                entity_list(configs)
            )],
            _ => Vec::new(),
        }
    }

    /// What the operator can do about the problem, if that needs no recovery procedure.
    pub fn remedy(&self) -> Option<String> {
        match self {
            Self::Leftover(leftover) => Some(leftover.remedy()),
            Self::NoEffect(effect) => effect.remedy(),
            Self::DynamicQuorum {
                is_requested: false,
            } => Some(STATIC_QUORUM_ADVICE.to_owned()),
            Self::RemovedConfigs(_) => {
                Some("set min.insync.replicas for the cluster or for topics first".to_owned())
            }
            _ => None,
        }
    }
}

fn unmet_headline(requirement: Requirement) -> String {
    let name = match requirement {
        Requirement::Rollback => "rollback",
        _ => requirement.name(),
    };
    format!("--require {name} is not met")
}

fn loss_frequency(results: &RunResults) -> String {
    let count =
        results.count_where(|run| run.phases.iter().any(crate::PhaseOutcome::loses_metadata));
    text::frequency(count, results)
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

fn majority_behind_headline(ids: &[NodeId]) -> String {
    let nodes = nodes(ids);
    format!("loss is possible: {nodes} can elect a leader without another node's records")
}

fn missing_log_end_headline(node: NodeId, folder: &str) -> String {
    let name = disk::path::file_name(folder);
    format!(
        "a loss cannot be ruled out: {name} of node {node} shows newer metadata than any log has"
    )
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

impl Problem {
    /// The problem in a few words.
    pub fn headline(&self, results: &RunResults) -> String {
        use ProblemKind as Kind;
        let in_runs = self.runs.map(|runs| text::frequency(runs, results));
        let in_runs = in_runs.unwrap_or_default();
        let step = self.step.map_or(0, |index| index + 1);
        let when = if step == results.active.len() {
            "at the end".to_owned()
        } else {
            format!("after step {step}")
        };
        match &self.kind {
            Kind::Loss { .. } => format!("LOSS{}", loss_frequency(results)),
            Kind::Messages(losses) => format!("{}{in_runs}", message_loss_headline(losses)),
            Kind::NoVolume { node, .. } => no_volume_headline(*node, step),
            Kind::Fault(finding) | Kind::Irregularity(finding) => finding.headline().to_owned(),
            Kind::Assumption(assumption) => format!("it is assumed that {assumption}"),
            Kind::Damage(FileDamage { kind, node, .. }) => match kind {
                DamageKind::TornTail => {
                    format!("the log of node {node} ends in an incomplete batch")
                }
                DamageKind::Corrupt => format!("DAMAGE in the files of node {node}"),
            },
            Kind::UnknownLogs(ids) => text::unknown_logs(ids),
            Kind::AllLogsTorn(ids) => format!(
                "a loss cannot be ruled out: the logs of {} all end in an incomplete batch",
                nodes(ids)
            ),
            Kind::MissingLogEnd(node, folder) => missing_log_end_headline(*node, folder),
            Kind::EntryPoint(id, exit) => early_exit_headline(*id, exit),
            Kind::IgnoredProperty(property) => {
                format!("Kafka ignores {} since {}", property.key, property.since)
            }
            Kind::KnownBug(bug, _) => format!("{bug} occurs{in_runs}"),
            Kind::Violation(_) => format!("an invariant does not hold{in_runs}"),
            Kind::Unmet(requirement, _) => unmet_headline(*requirement),
            Kind::NoController => format!("no controller is active {when}{in_runs}"),
            Kind::NoMetadataVersion => {
                format!("the leader knows no metadata.version {when}{in_runs}")
            }
            Kind::MajorityBehind(ids) => majority_behind_headline(ids),
            Kind::RollStopped => format!("a rolling restart stops halfway{in_runs}"),
            Kind::NodesDown(ids) => {
                let verb = if ids.len() == 1 { "is" } else { "are" };
                let nodes = nodes(ids);
                format!("{nodes} {verb} down or without a leader {when}{in_runs}")
            }
            Kind::NotCompared => {
                format!("the active controller has not loaded its metadata {when}{in_runs}")
            }
            Kind::Leftover(leftover) => leftover.headline(step),
            Kind::DynamicQuorum { .. } => {
                format!("step {step} makes the quorum dynamic, which cannot be undone")
            }
            Kind::RemovedConfigs(_) => format!("step {step} removes settings of brokers"),
            Kind::NoEffect(effect) => format!("step {step} lacks its effect{in_runs}: {effect}"),
            Kind::Refused => format!("the request is refused{in_runs}"),
            Kind::Degraded(cause) => {
                let cause = cause.description();
                format!("the quorum is degraded {when}{in_runs}: {cause}")
            }
            Kind::Unstable(why) => why.headline(&format!("{when}{in_runs}")),
            Kind::Interrupted => interruption_headline(results),
            Kind::BrokersDown(all) => format!(
                "no client is served by {} {when}{in_runs}",
                brokers::named_brokers(&all.iter().map(|(id, _)| *id).collect::<Vec<_>>())
            ),
            Kind::BrokerWarnings(_) => format!("a broker logs an error in step {step}"),
            Kind::Partitions(unavailable) => unavailable.headline(step),
            Kind::OldBrokers { .. } => format!("step {step} needs upgraded brokers"),
            Kind::Outage(_) | Kind::Downtime => {
                format!("the quorum is unavailable during step {step}")
            }
            Kind::NoRollback(release) => {
                format!("there is no rollback to {release} after step {step}")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Requirement, unmet_headline};

    #[test]
    fn an_unmet_requirement_has_its_standard_name() {
        assert_eq!(
            unmet_headline(Requirement::Rollback),
            "--require rollback is not met"
        );
        assert_eq!(Requirement::Rollback.name(), "way-back");
    }
}
