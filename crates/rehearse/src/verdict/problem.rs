//! The problems that a rehearsal can find.

use releases::with_commands;
use std::collections::BTreeSet;

use config::preflight::RemovedProperty;
use engine::describe::nodes;
use invariants::Violation;
use records::NodeId;
use releases::Release;

use super::brokers::{self, OutagePeriod, Unavailable, describe_old_brokers};
use super::inputs::EarlyExit;
use super::status::{Requirement, Status};
use super::stranded::StrandedPartitions;
use super::text::{self, LostRange};
use crate::config_override::{self, ConfigOverride};
use crate::diagnose::{Assumption, Cause, Finding};
use crate::effect::MissingEffect;
use crate::expectations::FailedLine;
use crate::leftover::LeftoverRegistration;
use crate::quiet::Instability;
use crate::quorum_outage::QuorumOutage;
use crate::running::HarmfulStart;
use crate::{DamageKind, Entity, FileDamage, MessageLoss, OldBroker, UnknownReplica, entity_list};

const DYNAMIC_QUORUM_WARNING: &str = "the static quorum becomes dynamic, and this cannot be undone: controller.quorum.voters no longer \
    decides who votes, and a voter with a new disk must be removed and added again";
const STATIC_QUORUM_ADVICE: &str = with_commands!(
    "--release-version also raises kraft.version (KAFKA-21426); to keep a static quorum, raise the other features by \
    name, with `{}`",
    RaiseFeaturesByName
);
const SETTLE_LOSS: &str = "copy the directories of these nodes before any start, and examine what is not checked; if the cluster \
    lacks nothing that you need, accept this";
const ADD_VERSION: &str = "add the line `version 2`; for a file of kraftsim 0.1, run `kraftsim migrate FILE`, which keeps its meaning";

/// Something that is wrong in the input, or in some of the runs.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Problem {
    pub kind: ProblemKind,
    /// The index of the step, where 0 is the first start (printed as step 1); `None` for a problem of the input or of whole runs.
    pub step: Option<usize>,
    /// The number of runs in which it occurs, or `None` if it does not depend on the runs.
    pub runs: Option<usize>,
    /// Whether the user has accepted it, by [its name](ProblemKind::accept_name) or that of its known bug.
    pub is_accepted: bool,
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
    /// A finding that does not keep the cluster from working. It is a warning, unless it endangers data.
    Irregularity(Finding),
    Assumption(Assumption),
    /// The container entry point or start script exits before Kafka runs. The simulation still starts the node.
    EntryPoint(NodeId, EarlyExit),
    Violation(Violation),
    /// An unmet requirement, with the headline of the problem that violates it.
    Unmet(Requirement, String),
    NoController,
    /// The steps leave the cluster without a running broker.
    NoBroker,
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
    /// The input cannot prove that the cluster has every record in the logs of these nodes, and in the copies near them.
    UnknownLogs(Vec<NodeId>),
    /// Every node runs and knows a leader, but the cluster does not settle.
    Unstable(Instability),
    /// The known bugs with these names violate an invariant, and are accepted. If that loses data or availability, another problem says so.
    KnownBug(Vec<&'static str>, Violation),
    /// These brokers are fenced and not given, so they stay down.
    FencedBrokers {
        brokers: Vec<NodeId>,
        /// The number of partitions that are offline after a start of all other nodes.
        offline: usize,
        /// Whether the cluster was running without these partitions.
        is_outage: bool,
    },
    /// The metadata of a running cluster records this many partitions without a leader.
    OfflineNow(usize),
    /// A cluster-wide config overrides that of brokers: the controller writes it unasked, or a step changes their files without effect.
    #[non_exhaustive]
    OverriddenConfigs {
        overrides: Vec<ConfigOverride>,
        /// Whether the records are a part of the bootstrap at the first start.
        is_first_start: bool,
    },
    /// Running nodes exit after the start of the others.
    HarmfulStart(HarmfulStart),
    Stranded(StrandedPartitions),
    /// A loss cannot be ruled out for this reason, which no other problem reports.
    PossibleLoss(String),
    /// The injected bug or rule with this id has changed no run.
    UnusedChange(String),
    /// A line of the path has not done or found what it says.
    FailedLine(FailedLine),
    /// The cluster or the path has nothing that this requirement is about.
    NothingToCheck(Requirement),
    /// A fault or a crash inside a step takes the quorum out of service.
    QuorumOutage(QuorumOutage),
    /// A path file has no version, and the lines at these locations give other steps in each version.
    UnknownVersion(Vec<String>),
    /// The files suggest that these partitions had records that their leaders lack, and cannot settle it.
    UnknownReplicas(Vec<UnknownReplica>),
}

impl From<ProblemKind> for Problem {
    fn from(kind: ProblemKind) -> Self {
        kind.at(None, None)
    }
}

impl ProblemKind {
    pub(super) fn at(self, step: Option<usize>, runs: Option<usize>) -> Problem {
        Problem {
            kind: self,
            step,
            runs,
            is_accepted: false,
        }
    }

    /// Whether the start script of a node, such as its container's entry point, exits before Kafka runs.
    pub fn is_start_script_exit(&self) -> bool {
        matches!(self, Self::EntryPoint(..))
    }

    /// Whether the cluster was running with partitions offline, because brokers are fenced.
    pub fn is_broker_outage(&self) -> bool {
        matches!(self, Self::FencedBrokers { is_outage, .. } if *is_outage)
    }

    /// The name in JSON, the status, and the sort order among problems with this status (lowest first).
    #[rustfmt::skip]
    fn attributes(&self) -> (&'static str, Status, u8) {
        match self {
            Self::Loss { .. } => ("loss", Status::Failed, 0),
            Self::Messages(losses) if losses.iter().any(|loss| loss.certain) => ("messages-lost", Status::Failed, 0),
            Self::Messages(_) => ("messages-possibly-lost", Status::Unhealthy, 0),
            Self::NoVolume { is_replaced: true, .. } => ("no-volume", Status::Failed, 0),
            Self::NoVolume { .. } => ("no-volume", Status::Warning, 3),
            Self::Fault(_) => ("fault", Status::Unhealthy, 4),
            Self::Irregularity(it) if it.harm().is_some() => ("irregularity", Status::Unhealthy, 7),
            Self::Irregularity(_) => ("irregularity", Status::Warning, 0),
            Self::Assumption(_) => ("assumption", Status::Warning, 4),
            Self::Damage(damage) if damage.kind == DamageKind::TornTail => ("torn-tail", Status::Warning, 0),
            Self::Damage(_) => ("damage", Status::Failed, 1),
            Self::EntryPoint(..) => ("entry-point-exits", Status::Failed, 1),
            Self::HarmfulStart(_) => ("harmful-start", Status::Failed, 1),
            Self::Violation(_) => ("violation", Status::Failed, 2),
            Self::Unmet(..) => ("unmet-requirement", Status::Failed, 3),
            Self::NoController => ("no-controller", Status::Unhealthy, 0),
            Self::NoBroker => ("no-broker", Status::Unhealthy, 9),
            Self::MajorityBehind(_) => ("majority-behind", Status::Unhealthy, 0),
            Self::AllLogsTorn(_) => ("all-logs-torn", Status::Unhealthy, 0),
            Self::MissingLogEnd(..) => ("missing-log-end", Status::Unhealthy, 0),
            Self::NoMetadataVersion => ("no-metadata-version", Status::Unhealthy, 1),
            Self::RollStopped => ("roll-stopped", Status::Unhealthy, 2),
            Self::NodesDown(_) => ("nodes-down", Status::Unhealthy, 3),
            Self::BrokersDown(_) => ("brokers-down", Status::Unhealthy, 3),
            Self::Partitions(unavailable) if unavailable.period == OutagePeriod::Downtime => ("partitions-unavailable", Status::Passed, 0),
            Self::Partitions(it) if it.period == OutagePeriod::Final => ("partitions-unavailable", Status::Unhealthy, 8),
            Self::Partitions(_) => ("partitions-unavailable", Status::Warning, 2),
            Self::BrokerWarnings(_) => ("broker-error", Status::Warning, 3),
            Self::NotCompared => ("not-compared", Status::Unhealthy, 4),
            Self::Leftover(leftover) => match leftover.blocks {
                _ if leftover.is_absent_voter() => ("voter-not-given", Status::Unhealthy, 4),
                Some(_) => ("leftover-registration", Status::Unhealthy, 4),
                // It can only block a later upgrade, so an outage comes first.
                None => ("leftover-registration", Status::Warning, 3),
            },
            Self::DynamicQuorum { is_requested: true } => ("dynamic-quorum", Status::Passed, 0),
            Self::DynamicQuorum { .. } => ("dynamic-quorum", Status::Warning, 4),
            Self::RemovedConfigs(_) => ("removed-configs", Status::Warning, 1),
            Self::OverriddenConfigs { overrides, .. } if overrides.iter().any(ConfigOverride::weakens_durability) => (config_override::KIND, Status::Unhealthy, 7),
            Self::OverriddenConfigs { .. } => (config_override::KIND, Status::Warning, 0),
            Self::NoEffect(_) => ("no-effect", Status::Unhealthy, 5),
            Self::UnknownLogs(_) => ("unknown-logs", Status::Warning, 0),
            Self::UnknownReplicas(_) => ("unknown-replicas", Status::Warning, 0),
            Self::UnknownVersion(_) => ("unknown-version", Status::Warning, 0),
            Self::Refused => ("refused", Status::Unhealthy, 5),
            Self::Degraded(_) => ("degraded", Status::Unhealthy, 6),
            Self::Unstable(_) => ("unstable", Status::Unhealthy, 6),
            Self::Interrupted => ("interrupted", Status::Incomplete, 0),
            Self::OldBrokers { .. } => ("old-brokers", Status::Warning, 1),
            Self::Outage(_) | Self::QuorumOutage(_) => ("quorum-unavailable", Status::Warning, 2),
            Self::IgnoredProperty(_) => ("ignored-property", Status::Warning, 3),
            Self::KnownBug(..) => ("known-bug", Status::Passed, 1),
            Self::FencedBrokers { is_outage: true, .. } => ("fenced-brokers", Status::Unhealthy, 3),
            Self::FencedBrokers { offline: 1.., .. } => ("fenced-brokers", Status::Warning, 0),
            Self::FencedBrokers { .. } => ("fenced-brokers", Status::Warning, 5),
            Self::Stranded(_) => ("stranded-partitions", Status::Unhealthy, 7),
            Self::PossibleLoss(_) => ("possible-loss", Status::Unhealthy, 7),
            Self::UnusedChange(_) => ("unused-change", Status::Warning, 0),
            Self::FailedLine(_) => ("failed-line", Status::Failed, 2),
            Self::NothingToCheck(_) => ("nothing-to-check", Status::Warning, 0),
            Self::OfflineNow(_) => ("offline-now", Status::Warning, 2),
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

    /// Whether an invariant is violated, accepted or not.
    pub fn is_violation(&self) -> bool {
        matches!(self, Self::Violation(_) | Self::KnownBug(..))
    }

    /// Whether data is lost, or may be.
    pub fn is_loss(&self) -> bool {
        match self {
            Self::Loss { .. } | Self::Messages(_) => true,
            Self::NoVolume { is_replaced, .. } => *is_replaced,
            _ => false,
        }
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
            Self::FailedLine(line) => vec![line.why.clone()],
            Self::Damage(damage) => vec![damage.to_string()],
            Self::EntryPoint(id, exit) => vec![
                format!("node {id}: {}", exit.text),
                format!("the rest shows what Kafka would do if node {id} got that far"),
            ],
            Self::IgnoredProperty(property) => vec![property.to_string()],
            Self::Violation(violation) => vec![violation.to_string()],
            Self::KnownBug(bugs, it) => vec![format!("known bug {}: {it}", bugs.join(", "))],
            Self::Unmet(requirement, why) => {
                vec![format!("{}: {why}", requirement.unmet_headline())]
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
            Self::QuorumOutage(outage) => vec![outage.to_string()],
            Self::Downtime => vec!["there is no quorum while all nodes are down".to_owned()],
            Self::DynamicQuorum { .. } => vec![DYNAMIC_QUORUM_WARNING.to_owned()],
            Self::FencedBrokers { brokers, .. } => vec![format!(
                "fenced and not given: {}; such a broker stays down until a step rolls the brokers, so give it too if it can start",
                brokers::named_brokers(brokers)
            )],
            Self::Leftover(leftover) => vec![leftover.explanation()],
            Self::Stranded(partitions) => vec![partitions.explanation()],
            Self::RemovedConfigs(configs) => vec![format!(
                "with eligible leader replicas, Kafka removes {}",
                entity_list(configs)
            )],
            Self::OverriddenConfigs { overrides, .. } => {
                overrides.iter().map(ToString::to_string).collect()
            }
            _ => Vec::new(),
        }
    }

    /// What the operator can do about the problem, if that needs no recovery procedure.
    pub fn remedy(&self) -> Option<String> {
        match self {
            Self::Irregularity(finding) if finding.harm() == Some(Finding::RESTORED_DISKS) => Some(
                "look for newer copies of these disks before any start; if nothing was restored, accept this".to_owned(),
            ),
            Self::NothingToCheck(requirement) => Some(requirement.remedy_for_nothing_to_check().to_owned()),
            Self::UnknownLogs(_) | Self::UnknownReplicas(_) => Some(SETTLE_LOSS.to_owned()),
            Self::UnknownVersion(_) => Some(ADD_VERSION.to_owned()),
            Self::NoBroker => Some("add a step that starts the brokers again".to_owned()),
            Self::Leftover(leftover) => Some(leftover.remedy()),
            Self::Stranded(partitions) => Some(partitions.remedy()),
            Self::NoEffect(effect) => effect.remedy(),
            Self::DynamicQuorum {
                is_requested: false,
            } => Some(STATIC_QUORUM_ADVICE.to_owned()),
            Self::RemovedConfigs(_) => {
                Some("set min.insync.replicas for the cluster or for topics first".to_owned())
            }
            Self::OverriddenConfigs {
                overrides,
                is_first_start,
            } => config_override::remedy(overrides, *is_first_start),
            _ => None,
        }
    }
}
