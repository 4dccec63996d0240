//! Which requirements each kind of problem breaks.

use super::claim::Claim;
use super::{
    Inputs, Instability, Problem, ProblemKind as Kind, QuorumOutage, Requirement, Status, Verdict,
};
use crate::diagnose::Cause;
use crate::{MessageState, Rehearsal, Step};

const NO_ACTIVE_CONTROLLER: &[Requirement] = &[
    Requirement::Active,
    Requirement::Available,
    Requirement::Quorum,
];
const NO_LEADER: &[Requirement] = &[
    Requirement::Active,
    Requirement::Available,
    Requirement::Quorum,
    Requirement::Rollback,
];
const NO_SERVICE: &[Requirement] = &[Requirement::Available, Requirement::Quorum];
/// What no run can show if the real cluster may not start as the simulated one does.
const ANY_OUTCOME: &[Requirement] = &[
    Requirement::Active,
    Requirement::Rollback,
    Requirement::Available,
    Requirement::Messages,
    Requirement::Metadata,
    Requirement::Quorum,
];

impl Kind {
    /// Whether the problem breaks a requirement by itself. [`Claim`] decides those about data, from all problems and the runs.
    fn breaks(&self, requirement: Requirement) -> bool {
        let by_kind = match self {
            Kind::Unmet(..)
            | Kind::Interrupted
            | Kind::UnusedChange(_)
            | Kind::NothingToCheck(_)
            | Kind::UnknownVersion(_) => return false,
            Kind::Violation(_) | Kind::KnownBug(..) => &[Requirement::NoKnownBug],
            Kind::Assumption(_) if self.prevents_verdict() => return false,
            Kind::Fault(finding) => match finding.cause {
                Cause::OtherAddress | Cause::DamagedFile => ANY_OUTCOME,
                Cause::Configuration => NO_SERVICE,
                _ => &[],
            },
            Kind::NoController => NO_LEADER,
            Kind::RollStopped | Kind::QuorumOutage(QuorumOutage::PausedAtEnd) => {
                NO_ACTIVE_CONTROLLER
            }
            Kind::NotCompared
            | Kind::Degraded(Cause::Configuration)
            | Kind::Unstable(Instability::LeaderChanges) => NO_SERVICE,
            Kind::Partitions(_) | Kind::OfflineNow(_) | Kind::Stranded(_) | Kind::NoBroker => {
                &[Requirement::Available]
            }
            Kind::Outage(_) | Kind::QuorumOutage(_) | Kind::Downtime | Kind::NoMetadataVersion => {
                &[Requirement::Quorum]
            }
            Kind::NoRollback(_) => &[Requirement::Rollback],
            // These concern data.
            Kind::Loss { .. }
            | Kind::Messages(_)
            | Kind::NoVolume { .. }
            | Kind::Damage(_)
            | Kind::AllLogsTorn(_)
            | Kind::MissingLogEnd(..)
            | Kind::MajorityBehind(_)
            | Kind::UnknownLogs(_)
            | Kind::UnknownReplicas(_)
            | Kind::PossibleLoss(_)
            // If these cost a partition or the quorum, another problem says so.
            | Kind::NodesDown(_)
            | Kind::HarmfulStart(_)
            | Kind::BrokersDown(_)
            | Kind::FencedBrokers { .. }
            | Kind::EntryPoint(..)
            | Kind::Degraded(_)
            | Kind::Unstable(_)
            | Kind::Irregularity(_)
            | Kind::Assumption(_)
            // These take nothing down.
            | Kind::Refused
            | Kind::FailedLine(_)
            | Kind::NoEffect(_)
            | Kind::Leftover(_)
            | Kind::OldBrokers { .. }
            | Kind::BrokerWarnings(_)
            | Kind::IgnoredProperty(_)
            | Kind::DynamicQuorum { .. }
            | Kind::RemovedConfigs(_)
            | Kind::OverriddenConfigs { .. } => &[],
        };
        by_kind.contains(&requirement)
            || requirement == Requirement::Passed && self.status() > Status::Passed
            || requirement == Requirement::NoKnownBug
                && self.known_bug().is_some()
                && self.status() >= Status::Unhealthy
    }

    pub(super) fn endangers_messages(&self) -> bool {
        matches!(self, Kind::Irregularity(finding) if finding.endangers_messages())
    }
}

impl Verdict<'_> {
    fn stops_roll_at_a_broker(&self, problem: &Problem) -> bool {
        let (ids, mut controllers) = (
            problem.stopped_roll_at(self.results()),
            self.plan.controller_configs(),
        );
        problem.kind == Kind::RollStopped
            && !controllers.any(|config| ids.contains(&config.node_id()))
    }

    /// Adds a problem if the requirement is not met. Only [`Requirement::Passed`] overlooks accepted problems.
    pub fn require(&mut self, requirement: Requirement) {
        if [Requirement::Healthy, Requirement::NoLoss].contains(&requirement)
            || self.has(|kind| matches!(kind, Kind::Unmet(unmet, _) if *unmet == requirement))
        {
            return;
        }
        // An interruption and an early exit of a start script have their own exit statuses, and do not count as a detected loss.
        let problems = self.problems.iter().filter(|problem| {
            requirement == Requirement::Metadata
                || !(problem.kind == Kind::Interrupted || problem.kind.is_start_script_exit())
        });
        let claim = Claim::of(&self.obligations, &self.messages, problems);
        let claim_failure = claim.unmet_reason(requirement);
        // A problem about data only supplies the message.
        let is_reason = |problem: &&Problem| {
            let kind = &problem.kind;
            let spares_quorum =
                requirement == Requirement::Quorum && self.stops_roll_at_a_broker(problem);
            kind.breaks(requirement)
                && !spares_quorum
                && !(problem.is_accepted && requirement == Requirement::Passed)
                || claim_failure.is_some()
                    && (kind.is_loss() || kind.endangers_messages() || self.may_hide_loss(problem))
        };
        let unmet = self.problems.iter().find(is_reason).map(|problem| {
            let why = problem.headline(self.results());
            Kind::Unmet(requirement, why).at(problem.step, problem.runs)
        });
        self.add(unmet.or(claim_failure.map(|why| Kind::Unmet(requirement, why).into())));
    }

    /// Like [`Self::require`], but leaves no verdict if there is nothing to check. `first` is the run that has tried the rollbacks.
    pub(crate) fn require_checked(
        &mut self,
        requirement: Requirement,
        inputs: &Inputs,
        first: &Rehearsal,
    ) {
        let is_new = inputs.inventory.is_new_cluster() && !inputs.formatted_in_memory().is_empty();
        let is_empty = match requirement {
            Requirement::Available => !self.has_partitions_during_steps(),
            Requirement::Rollback => first.phases.iter().all(|phase| phase.rollbacks.is_empty()),
            Requirement::Messages => {
                self.messages.state() == MessageState::Kept && !self.messages.has_checked_partition
            }
            Requirement::Metadata => is_new && self.is_lossless(),
            _ => false,
        };
        // No metadata is ever shown to be kept in a new cluster, which is no failure.
        if !(is_empty && requirement == Requirement::Metadata) {
            self.require(requirement);
        }
        let is_reported = self.has(|kind| {
            matches!(kind, Kind::Unmet(other, _) | Kind::NothingToCheck(other) if *other == requirement)
        });
        self.add((is_empty && !is_reported).then(|| Kind::NothingToCheck(requirement).into()));
    }

    /// Whether the cluster has partitions before the last step that stops a node, or at the end if none does.
    fn has_partitions_during_steps(&self) -> bool {
        let steps = &self.plan.steps;
        let phase = steps.iter().rposition(Step::stops_nodes);
        let mut outcomes = self.results().phase_outcomes(phase.unwrap_or(steps.len()));
        outcomes.any(|phase| phase.audit.brokers.has_partitions)
    }
}
