//! Turns the violations of the runs into problems, and finds the known bugs that cause them.

use std::collections::{BTreeMap, BTreeSet};

use engine::judge::{Acceptance, KnownBugsHit, RunResult};
use invariants::known_failures::{KNOWN_FAILURES, KnownFailure};
use invariants::{Explanation, Violation};
use releases::{KnownBug, Release, Rules};

use super::problem::{Problem, ProblemKind};
use super::stranded::StrandedPartitions;
use crate::compat::verdicts::accepted_bug;
use crate::{Inventory, Plan, Rehearsal, RunResults, rehearse_against};

/// What the violations of all runs show.
#[derive(Clone, Debug, Default)]
pub(crate) struct Attribution {
    pub(super) result: RunResult,
    pub(super) known_bugs: KnownBugsHit,
}

impl Attribution {
    pub(super) fn of(inventory: &Inventory, plan: &Plan, results: &RunResults) -> Self {
        let mut attribution = Attribution::default();
        for run in results.groups().iter().map(|group| &group.example) {
            // Only strict runs have the invariant that this bug violates.
            let phases = 0..run.phases.len();
            let stranded = phases.flat_map(|index| StrandedPartitions::of(&run.phases, index));
            for bug in stranded.filter_map(|partitions| partitions.bug()) {
                attribution.add(&[(bug, Acceptance::ByDefault)]);
            }
            for violation in run.all_violations() {
                if let Some(bug) = accepted_bug(&run.check_summary, violation) {
                    attribution.add(&[(bug.id, Acceptance::ByDefault)]);
                    continue;
                }
                let causes = causes(inventory, plan, run, violation).into_iter();
                let causes: Vec<_> = causes
                    .map(|cause| (cause, acceptance(plan, cause)))
                    .collect();
                attribution.add(&causes);
            }
        }
        attribution
    }

    /// Adds a violation with these causes.
    fn add(&mut self, causes: &[(&str, Acceptance)]) {
        let is_injected = causes.iter().any(|cause| cause.1 == Acceptance::Injected);
        let result = if causes.is_empty() || is_injected {
            RunResult::Failed
        } else {
            RunResult::KnownBug
        };
        self.result = self.result.max(result);
        for (name, acceptance) in causes {
            self.known_bugs.insert(name, *acceptance);
        }
    }
}

fn acceptance(plan: &Plan, cause: &str) -> Acceptance {
    let mut injected = plan.bug_overrides().with.iter();
    if injected.any(|name| Rules::known_bug(name) == Ok(cause)) {
        Acceptance::Injected
    } else {
        Acceptance::NotAccepted
    }
}

/// The known bugs whose mechanism the run shows or whose fix removes the violation, or else the finding that was observed.
fn causes(
    inventory: &Inventory,
    plan: &Plan,
    run: &Rehearsal,
    violation: &Violation,
) -> Vec<&'static str> {
    if let Some(Explanation::Complete(causes)) = run.check_summary.explanation(violation) {
        return causes.clone();
    }
    let nodes = run.phases.iter().flat_map(|phase| phase.nodes.values());
    let releases: BTreeSet<Release> = nodes.map(|node| node.release).collect();
    // No bug can be removed from jars, and a similar symptom confirms no cause.
    if releases.iter().any(|release| release.runs_on_jars()) {
        return Vec::new();
    }
    let is_cause = |bug: &&KnownBug| {
        // A fix that changes most runs could remove the violation by chance.
        !bug.changes_most_runs() && plan.bug_overrides().has_bug(bug, releases.iter().copied()) && {
            let mut fixed = plan.clone();
            (fixed.seed, fixed.crash) = (run.seed, run.crash);
            fixed.bug_overrides_mut().without.push(bug.id.to_owned());
            let rerun = rehearse_against(&fixed, inventory);
            rerun
                .all_violations()
                .iter()
                .all(|other| other.id != violation.id)
        }
    };
    let exit = violation.breach.exit_reason();
    let rows = KNOWN_FAILURES
        .iter()
        .filter(|row| row.matches(violation.breach.symptom(), exit));
    let bugs = rows.filter_map(|row| row.bug).filter(is_cause);
    let bugs: Vec<_> = bugs.map(|bug| bug.id).collect();
    // An injected bug can imitate a finding.
    if !bugs.is_empty() || !plan.bug_overrides().with.is_empty() {
        return bugs;
    }
    let held = run.check_summary.preconditions_at(violation.at, exit);
    let observed = KnownFailure::observed(violation.breach.symptom(), exit, &held);
    Vec::from_iter(observed.and_then(|row| Some(row.finding?.0)))
}

/// One problem for each violated invariant, and one more for each of its bugs that is accepted by default.
pub(crate) fn problems(results: &RunResults) -> Vec<Problem> {
    let mut problems = BTreeMap::new();
    for group in results.groups() {
        let (run, mut counted) = (&group.example, BTreeSet::new());
        for violation in run.all_violations() {
            let bug = accepted_bug(&run.check_summary, violation);
            let key = (violation.id, bug.map(|bug| bug.id));
            let problem = problems.entry(key).or_insert_with(|| {
                Problem::from(match bug {
                    Some(bug) => ProblemKind::KnownBug(bug, violation.clone()),
                    None => ProblemKind::Violation(violation.clone()),
                })
            });
            if counted.insert(key) {
                *problem.runs.get_or_insert(0) += group.runs.len();
            }
        }
    }
    problems.into_values().collect()
}
