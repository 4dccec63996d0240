//! Decides whether the violations in the runs of a procedure rule it out.

use std::collections::BTreeSet;

use invariants::{Breach, Symptom, Violation};
use itertools::Itertools as _;

use super::execution::run_once;
use super::rejection::Rejection;
use super::schedule::Schedule;
use super::step::ProcedureStep;
use crate::diagnose::Trial;
use crate::verdict::{Causes, Inputs, ProblemKind, Verdict};
use crate::{Loss, Plan, PlannedNode, RunResults};

/// The invariant that an unexpected exit violates.
const EXIT: &str = "EXIT-1";

/// What can go wrong when a broker registers again. That follows from the given records, and no edit of a file brings it about.
const SYMPTOMS_OF_A_RETURN: [Symptom; 5] = [
    Symptom::ReplacedBrokerStays,
    Symptom::ElrMemberDropped,
    Symptom::ElrMemberNotAdded,
    Symptom::FencedLeaderElected,
    Symptom::DeadSessionBlocks,
];

/// What a start of the given files without any repair says about known bugs.
#[derive(Default)]
pub(super) struct PlainStart {
    /// The bugs that it hits, or that the files predict.
    bugs: BTreeSet<String>,
    /// Whether it cannot hit those of every returning broker: a controller or a node does not work in it, or a node runs already.
    lacks_a_return: bool,
}

impl PlainStart {
    pub(super) fn of(inputs: &Inputs, verdict: &Verdict<'_>, baseline: &Trial) -> Self {
        // Where the given logs differ, that of an absent node can win the election. The runs then do not stand for any start.
        let inventory = &inputs.inventory;
        if !inventory.absent_nodes().is_empty() && !inventory.differences().is_empty() {
            return PlainStart::default();
        }
        let hit = verdict.known_bugs();
        let mut bugs: BTreeSet<_> = hit.iter().map(|(name, _)| name.to_owned()).collect();
        bugs.extend(
            verdict
                .kinds()
                .filter_map(ProblemKind::known_bug)
                .map(str::to_owned),
        );
        PlainStart {
            bugs,
            lacks_a_return: !baseline.always_has_leader()
                || !baseline.unhealthy_nodes.is_empty()
                || !inputs.plans[0].running_nodes().is_empty(),
        }
    }

    /// Whether any start of the files can hit these bugs. `occurs_without_requests` says whether the procedure's edits and starts
    /// alone have the symptom.
    fn shares(
        &self,
        symptom: Symptom,
        bugs: &[&str],
        occurs_without_requests: impl FnOnce() -> bool,
    ) -> bool {
        bugs.iter().all(|bug| self.bugs.contains(*bug))
            || self.lacks_a_return
                && SYMPTOMS_OF_A_RETURN.contains(&symptom)
                && occurs_without_requests()
    }
}

/// The violations of a procedure that known bugs cause, each with the names of these bugs.
#[derive(Clone, Debug, Default)]
pub(super) struct KnownViolations {
    pub(super) all: Vec<(Vec<&'static str>, Violation)>,
    /// The bugs that any start of the files can hit, and that the user has not accepted. Withholding the procedure would not avoid them.
    pub(super) risks: BTreeSet<&'static str>,
    /// The id of a violated invariant whose bugs the procedure brings in, and the user has not accepted.
    unaccepted: Option<&'static str>,
    brought_in: BTreeSet<&'static str>,
}

impl KnownViolations {
    /// Why the procedure is not offered, unless the user accepts every bug.
    pub(super) fn rejection(&self) -> Option<Rejection> {
        let id = self.unaccepted?;
        let all = self.all.iter().flat_map(|(bugs, _)| bugs.clone());
        let bugs = all.filter(|bug| self.brought_in.contains(bug) || !self.risks.contains(bug));
        Some(Rejection::KnownBugs(id, bugs.sorted().dedup().collect()))
    }

    /// Adds the violations of `results`, or fails for one that no known bug explains. `plan` and `running` are the
    /// arguments of those runs.
    pub(super) fn add(
        &mut self,
        (inputs, plain_start): (&Inputs, &PlainStart),
        schedule: &Schedule,
        plan: &Plan,
        running: &[records::NodeId],
        results: &RunResults,
    ) -> Result<(), Rejection> {
        let rerun = |plan: &Plan| run_once(&inputs.inventory, schedule, plan, running);
        for run in results.examples() {
            let losses: Vec<_> = run.phases.iter().flat_map(|phase| &phase.losses).collect();
            // A controller must become active on such a log before a procedure can give it a metadata.version.
            let mut violations = run.violations.clone();
            let is_damage =
                |violation: &Violation| is_given_damage(inputs, &losses, &violation.breach);
            let lacks_version = violations.iter().any(is_damage);
            violations.retain(|violation| {
                !(is_expected(inputs, schedule, violation)
                    || is_announced_loss(&losses, &violation.breach)
                    || is_damage(violation)
                    || lacks_version && violation.breach.symptom() == Symptom::ActiveWithoutVersion)
            });
            let all = Causes::of_each(&inputs.accepted, plan, rerun, run, &violations);
            for (violation, causes) in violations.iter().zip(all) {
                if !causes.are_known() {
                    return Err(Rejection::Violation(violation.id));
                }
                let (bugs, mut listed) = (causes.names(), self.all.iter());
                let symptom = violation.breach.symptom();
                let without_requests = || {
                    let mut starts = schedule.clone();
                    starts.steps.retain(|step| {
                        !matches!(step, ProcedureStep::Request(_) | ProcedureStep::Elect(_))
                    });
                    starts.steps.len() == schedule.steps.len() || {
                        let other = run_once(
                            &inputs.inventory,
                            &starts,
                            &plan.with_seed(run.seed),
                            running,
                        );
                        other
                            .violations
                            .iter()
                            .any(|other| other.breach.symptom() == symptom)
                    }
                };
                let is_settled =
                    causes.are_accepted() || bugs.iter().all(|bug| self.risks.contains(bug));
                if !is_settled && plain_start.shares(symptom, &bugs, without_requests) {
                    self.risks.extend(&bugs);
                } else if !is_settled {
                    self.unaccepted.get_or_insert(violation.id);
                    self.brought_in.extend(&bugs);
                }
                if !listed.any(|(others, other)| *others == bugs && other.id == violation.id) {
                    self.all.push((bugs, violation.clone()));
                }
            }
        }
        Ok(())
    }
}

/// Whether the procedure announces the violation as a first start that exits, or only its simulation has it.
fn is_expected(inputs: &Inputs, schedule: &Schedule, violation: &Violation) -> bool {
    let exits_once = |id| {
        let mut twice = schedule.started_twice.iter();
        twice.any(|node| schedule.plan.renumbered(*node) == id)
    };
    // The runs begin after the stop of the running nodes, and so lack the controlled shutdowns that fence their brokers. Only
    // an active controller grants those, and it has fenced the killed brokers already.
    let is_leader = |node: &PlannedNode| node.running_state().is_some_and(|state| state.is_leader);
    let are_fenced = !schedule.stopped.is_empty() && inputs.plans[0].nodes.iter().any(is_leader);
    violation.id == EXIT && violation.node.is_some_and(exits_once)
        || are_fenced && violation.breach.symptom() == Symptom::ReplacedBrokerStays
}

/// Whether the violation concerns only given records whose loss the procedure reports. A record that the run has committed can have
/// the same offset, but its epoch is later.
fn is_announced_loss(losses: &[&Loss], breach: &Breach) -> bool {
    let (Breach::CommittedReplaced { offset, epoch, .. }
    | Breach::LeaderIncomplete {
        offset,
        committed_in: epoch,
        ..
    }
    | Breach::LogsDiffer { offset, epoch, .. }) = *breach
    else {
        return false;
    };
    losses
        .iter()
        .any(|loss| covers(loss, offset) && loss.epoch == epoch)
}

/// Whether the violation is that a given record precedes every metadata.version. No procedure that keeps the record can change that.
fn is_given_damage(inputs: &Inputs, losses: &[&Loss], breach: &Breach) -> bool {
    let Breach::RecordBeforeVersion { offset, .. } = *breach else {
        return false;
    };
    !losses.iter().any(|loss| covers(loss, offset)) && inputs.inventory.has_record_at(offset)
}

fn covers(loss: &Loss, offset: i64) -> bool {
    (loss.offsets.0..=loss.offsets.1).contains(&offset)
}

#[cfg(test)]
mod tests {
    use records::NodeId;

    use super::*;
    use crate::LossCause;

    #[test]
    fn a_bug_that_a_procedure_brings_in_is_no_risk_of_any_start() {
        use Symptom::{ImageDiffers, ReplacedBrokerStays};
        for (bug, symptom, lacks_a_return, without_requests, is_shared) in [
            ("of-the-start", ImageDiffers, false, false, true),
            ("other", ReplacedBrokerStays, true, true, true),
            ("other", ReplacedBrokerStays, false, true, false),
            ("other", ReplacedBrokerStays, true, false, false),
            ("other", ImageDiffers, true, true, false),
        ] {
            let bugs = BTreeSet::from(["of-the-start".to_owned()]);
            let start = PlainStart {
                bugs,
                lacks_a_return,
            };
            assert_eq!(
                start.shares(symptom, &[bug], || without_requests),
                is_shared
            );
        }
    }

    #[test]
    fn a_reported_loss_excuses_only_its_own_records() {
        let loss = Loss {
            held_by: vec![NodeId(1)],
            offsets: (10, 20),
            epoch: 2,
            cause: LossCause::NotOnLeader(NodeId(2)),
        };
        for (offset, epoch, is_announced) in [(15, 2, true), (21, 2, false), (15, 3, false)] {
            let found = 4;
            let breach = Breach::CommittedReplaced {
                offset,
                epoch,
                found,
            };
            assert_eq!(is_announced_loss(&[&loss], &breach), is_announced);
        }
        let other = Breach::HighWatermarkDecreased { from: 15, to: 12 };
        assert!(!is_announced_loss(&[&loss], &other));
    }
}
