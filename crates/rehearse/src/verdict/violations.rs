//! Turns the violations of the runs into problems, and finds the known bugs that cause them.

use std::collections::{BTreeMap, BTreeSet};

use engine::judge::{Acceptance, KnownBugsHit, RunResult};
use invariants::known_failures::{KNOWN_FAILURES, KnownFailure};
use invariants::{Explanation, LIVENESS_PROPERTIES, Violation};
use releases::{KnownBug, Release};

use super::problem::{Problem, ProblemKind};
use super::{Accepted, Inputs};
use crate::{Plan, Rehearsal, RunResults, rehearse_against};

/// What the violations of all runs show.
#[derive(Clone, Debug, Default)]
pub(crate) struct Attribution {
    pub(super) result: RunResult,
    pub(super) known_bugs: KnownBugsHit,
    /// One for each violated invariant, and one more for each set of accepted bugs that violates it.
    pub(super) problems: Vec<Problem>,
}

impl Attribution {
    pub(super) fn of(inputs: &Inputs, plan: &Plan, results: &RunResults) -> Self {
        let (mut attribution, mut problems) = (Attribution::default(), BTreeMap::new());
        let rerun = |plan: &Plan| rehearse_against(plan, &inputs.inventory);
        for group in results.groups() {
            let (run, mut counted) = (&group.example, BTreeSet::new());
            for violation in &run.violations {
                let causes = Causes::of(&inputs.accepted, (plan, &rerun), run, violation);
                attribution.add(&causes);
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

    /// Adds a violation with these causes.
    fn add(&mut self, causes: &Causes) {
        let result = if causes.are_known() {
            RunResult::KnownBug
        } else {
            RunResult::Failed
        };
        self.result = self.result.max(result);
        for (name, acceptance) in &causes.0 {
            self.known_bugs.insert(name, *acceptance);
        }
    }
}

/// The plan of a run, and the function that runs a variant of it in the same way.
type Rerun<'a> = (&'a Plan, &'a dyn Fn(&Plan) -> Rehearsal);

/// The known bugs that cause one violation.
pub(crate) struct Causes(Vec<(&'static str, Acceptance)>);

impl Causes {
    pub(crate) fn of(
        accepted: &Accepted,
        (plan, rerun): Rerun<'_>,
        run: &Rehearsal,
        violation: &Violation,
    ) -> Self {
        let causes = causes((plan, rerun), run, violation).into_iter();
        Causes(
            causes
                .map(|cause| (cause, accepted.acceptance(plan, cause)))
                .collect(),
        )
    }

    pub(crate) fn names(&self) -> Vec<&'static str> {
        self.0.iter().map(|(name, _)| *name).collect()
    }

    /// Whether there is a cause, and none is injected, so that the user can accept the violation.
    pub(crate) fn are_known(&self) -> bool {
        !self.0.is_empty() && self.0.iter().all(|(_, it)| *it != Acceptance::Injected)
    }

    pub(crate) fn are_accepted(&self) -> bool {
        !self.0.is_empty() && self.0.iter().all(|(_, it)| it.is_accepted())
    }
}

/// The known bugs whose mechanism the run shows or whose fix removes the violation, or else the finding that was observed.
fn causes((plan, rerun): Rerun<'_>, run: &Rehearsal, violation: &Violation) -> Vec<&'static str> {
    // An injected bug can imitate the mechanism of another one, or a finding.
    let is_stock = plan.bug_overrides().with.is_empty();
    if let Some(Explanation::Complete(causes)) = run.check_summary.explanation(violation)
        && is_stock
    {
        return causes.clone();
    }
    let nodes = run.phases.iter().flat_map(|phase| phase.nodes.values());
    let releases: BTreeSet<Release> = nodes.map(|node| node.release).collect();
    // No bug can be removed from jars, and a similar symptom confirms no cause.
    if releases.iter().any(|release| release.runs_on_jars()) {
        return Vec::new();
    }
    let (symptom, exit) = (violation.breach.symptom(), violation.breach.exit_reason());
    // A run reports every symptom of a safety property, but a failed wait has only one, which can hide another.
    let is_wait = LIVENESS_PROPERTIES.iter().any(|it| it.id == violation.id);
    let is_same = |other: &Violation| {
        other.id == violation.id && (is_wait || other.breach.symptom() == symptom)
    };
    let is_cause = |bug: &&KnownBug| {
        // A fix that changes most runs could remove the violation by chance.
        !bug.changes_most_runs() && plan.bug_overrides().has_bug(bug, releases.iter().copied()) && {
            let mut fixed = plan.clone();
            (fixed.seed, fixed.crash) = (run.seed, run.crash);
            fixed.bug_overrides_mut().without.push(bug.id.to_owned());
            !rerun(&fixed).violations.iter().any(is_same)
        }
    };
    let rows = KNOWN_FAILURES.iter();
    let rows = rows.filter(|row| row.matches(symptom, exit));
    let bugs = rows.filter_map(|row| row.bug).filter(is_cause);
    let bugs: Vec<_> = bugs.map(|bug| bug.id).collect();
    if !bugs.is_empty() || !is_stock {
        return bugs;
    }
    let held = run.check_summary.preconditions_at(violation.at, exit);
    let observed = KnownFailure::observed(symptom, exit, &held);
    Vec::from_iter(observed.and_then(|row| Some(row.finding?.0)))
}
