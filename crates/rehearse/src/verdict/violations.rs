//! Turns the violations of the runs into problems, and finds the known bugs that cause them.

use std::collections::{BTreeMap, BTreeSet};

use engine::judge::{Acceptance, KnownBugsHit, RunResult};
use invariants::Violation;
use releases::Release;
use search::{ModelRun, Rerun};

use super::problem::{Problem, ProblemKind};
use super::{Accepted, Inputs};
use crate::{Plan, Rehearsal, RollbackCheck, RunResults, rehearse_against};

/// What the violations of all runs show.
#[derive(Clone, Debug, Default)]
pub(super) struct Attribution {
    pub(super) result: RunResult,
    pub(super) known_bugs: KnownBugsHit,
    /// One for each violated invariant, and one more for each set of accepted bugs that violates it.
    pub(super) problems: Vec<Problem>,
}

impl Attribution {
    pub(super) fn of(inputs: &Inputs, plan: &Plan, results: &RunResults) -> Self {
        let (mut attribution, mut problems) = (Attribution::default(), BTreeMap::new());
        let rerun = |plan: &Plan| rehearse_against(plan, &inputs.inventory);
        for group in &results.groups {
            let (run, mut counted) = (&group.example, BTreeSet::new());
            let all = Causes::of_each(&inputs.accepted, plan, rerun, run, &run.violations);
            for (violation, causes) in run.violations.iter().zip(all) {
                let result = if causes.are_known() {
                    RunResult::KnownBug
                } else {
                    RunResult::Failed
                };
                attribution.result = attribution.result.max(result);
                for (name, acceptance) in &causes.0 {
                    attribution.known_bugs.insert(name, *acceptance);
                }
                let accepted = causes.are_accepted().then(|| causes.names());
                let key = (violation.id, accepted.clone());
                let problem = problems.entry(key.clone()).or_insert_with(|| {
                    Problem::from(match accepted {
                        Some(bugs) => ProblemKind::KnownBug(bugs, violation.clone()),
                        None => ProblemKind::Violation(violation.clone()),
                    })
                });
                if counted.insert(key) {
                    *problem.runs.get_or_insert(0) += group.runs.len();
                }
            }
        }
        attribution.problems = problems.into_values().collect();
        attribution
    }
}

/// The known bugs that cause one violation.
pub(crate) struct Causes(Vec<(&'static str, Acceptance)>);

impl Causes {
    /// The causes of each of these violations of a run of `plan`. `rehearse` runs a variant of the plan in the same way.
    pub(crate) fn of_each(
        accepted: &Accepted,
        plan: &Plan,
        rehearse: impl Fn(&Plan) -> Rehearsal,
        run: &Rehearsal,
        violations: &[Violation],
    ) -> Vec<Self> {
        let nodes = run.phases.iter().flat_map(|phase| phase.nodes.values());
        let releases: BTreeSet<Release> = nodes.map(|node| node.release).collect();
        let rerun = |without: &[&str], schedule: Option<u64>| {
            // No bug can be removed from jars, and a similar symptom confirms no cause.
            if releases.iter().any(|release| release.runs_on_jars()) {
                return None;
            }
            let mut fixed = plan.with_seed(run.seed.wrapping_add(schedule.unwrap_or(0)));
            fixed.crash = run.crash;
            let ids = without.iter().map(|id| (*id).to_owned());
            fixed.bug_overrides.without.extend(ids);
            let other = rehearse(&fixed);
            Some(Rerun::completed(
                &other.violations,
                other.events_hash,
                &other.check_summary,
            ))
        };
        let model = ModelRun {
            summary: &run.check_summary,
            releases: &releases,
            bugs: &plan.bug_overrides,
            rerun: &rerun,
        };
        let judge = |cause| (cause, accepted.acceptance(plan, cause));
        let causes = model.causes(violations, run.events_hash).into_iter();
        causes
            .map(|names| Causes(names.into_iter().map(judge).collect()))
            .collect()
    }

    /// The causes in one run, if a bug is accepted. The verdict examines one run of each outcome, whose accepted bug must not stand
    /// for another cause of the same symptom in another run.
    pub(crate) fn if_any_accepted(
        inputs: &Inputs,
        plan: &Plan,
        run: &Rehearsal,
    ) -> BTreeSet<Vec<&'static str>> {
        if run.violations.is_empty() || !inputs.accepted.has_bugs() {
            return BTreeSet::new();
        }
        let plan = Plan {
            rollback_check: RollbackCheck::NotTried,
            ..plan.clone()
        };
        let rerun = |plan: &Plan| rehearse_against(plan, &inputs.inventory);
        let all = Self::of_each(&inputs.accepted, &plan, rerun, run, &run.violations);
        all.iter().map(Self::names).collect()
    }

    pub(crate) fn names(&self) -> Vec<&'static str> {
        self.0.iter().map(|(name, _)| *name).collect()
    }

    /// Whether there is a cause, and none is injected, so that the user can accept the violation.
    pub(crate) fn are_known(&self) -> bool {
        self.are_all(|acceptance| acceptance != Acceptance::Injected)
    }

    pub(crate) fn are_accepted(&self) -> bool {
        self.are_all(Acceptance::is_accepted)
    }

    fn are_all(&self, holds: fn(Acceptance) -> bool) -> bool {
        !self.0.is_empty() && self.0.iter().all(|(_, acceptance)| holds(*acceptance))
    }
}
