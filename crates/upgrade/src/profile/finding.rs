use std::collections::BTreeMap;

use determinism::Time;
use invariants::known_failures::{KNOWN_FAILURES, KnownFailure};
use invariants::{Symptom, Violation};
use search::Failure;

use rehearse::Rehearsal;

/// A behavior of Kafka that contradicts its documentation, and that the simulator cannot switch off. `docs/findings/NAME.md` describes
/// it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Finding {
    pub name: &'static str,
    /// The description: what goes wrong, and under which conditions.
    pub sentence: &'static str,
}

/// The findings that have a page in `docs/findings`.
pub const FINDINGS: &[Finding] = DOCUMENTED.0.split_at(DOCUMENTED.1).0;

/// An array that begins with [`FINDINGS`], and their number. A constant cannot filter a slice in another way.
const DOCUMENTED: ([Finding; KNOWN_FAILURES.len()], usize) = {
    let mut all = [Finding {
        name: "",
        sentence: "",
    }; KNOWN_FAILURES.len()];
    let (mut rows, mut count) = (KNOWN_FAILURES, 0);
    while let [row, rest @ ..] = rows {
        if let (Some((name, sentence)), true) = (row.finding, row.has_page) {
            all[count] = Finding { name, sentence };
            count += 1;
        }
        rows = rest;
    }
    (all, count)
};

pub(super) fn timed(violation: &Violation) -> (Failure, Time) {
    (Failure::of(violation), violation.at)
}

/// The violations of a rehearsal, and the distinct exits of all its phases.
pub(super) fn failures_of(rehearsal: &Rehearsal) -> Vec<(Failure, Time)> {
    let mut failures: Vec<_> = rehearsal.violations.iter().map(timed).collect();
    let nodes = rehearsal
        .phases
        .iter()
        .flat_map(|phase| phase.nodes.values());
    for reason in nodes.filter_map(|node| node.exit) {
        let failure = Failure::unlabelled("exit", Symptom::ProcessExits, Some(reason));
        if failures.iter().any(|(existing, _)| *existing == failure) {
            continue;
        }
        // Exits under different preconditions can have different known causes, so keep the first exit for each set of preconditions.
        let mut times = BTreeMap::new();
        for exit in &rehearsal.check_summary.process_exits {
            if exit.violation.breach.exit_reason() == Some(reason) {
                times
                    .entry(&exit.preconditions)
                    .or_insert(exit.violation.at);
            }
        }
        let fallback_time = times.is_empty().then_some(Time::ZERO);
        for at in times.into_values().chain(fallback_time) {
            failures.push((failure.clone(), at));
        }
    }
    failures
}

impl Finding {
    /// Whether a rehearsal shows this finding's symptom. [`Outcome::causes`](super::Outcome::causes) also checks its preconditions.
    pub fn matches(&self, rehearsal: &Rehearsal) -> bool {
        let failures = failures_of(rehearsal);
        let row = KnownFailure::named(self.name);
        row.is_some_and(|row| {
            failures
                .iter()
                .any(|(failure, _)| row.matches(failure.symptom, failure.exit))
        })
    }
}
