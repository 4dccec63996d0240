//! Limits the routine events of a run that is recorded for a report.
//!
//! The journal keeps every event until it is long. After that, it keeps messages, disk operations and the progress of the logs only
//! shortly before a failure. The times of the failures are known from a first run.

use std::ops::RangeInclusive;

use determinism::Time;
use scenario::Scenario;

use super::outcome::ScenarioOutcome;
use crate::run::Run;

/// The length of the journal from which on routine events are left out. The times before failures may add as many.
pub const MAX_DETAILED_EVENTS: usize = 130_000;
/// How much time before a failure is recorded in full.
const LEAD_UP: Time = Time::from_secs(15);

#[derive(Clone, Debug, Default)]
pub(super) struct Abridgement {
    windows: Vec<RangeInclusive<Time>>,
}

impl Abridgement {
    /// Keeps what has led to each failure of an abridged run. `began` has the time at which each statement began. `None` if nothing failed.
    pub(super) fn around_failures(
        scenario: &Scenario,
        outcome: &ScenarioOutcome,
        began: &[Time],
    ) -> Option<Self> {
        let ends = began.iter().skip(1).chain([&outcome.simulated]);
        let failed = scenario.statements().zip(ends).filter(|(statement, _)| {
            let mut failures = outcome.failures.iter();
            failures.any(|failure| statement.command.span.contains(&failure.span.start))
        });
        let times = outcome
            .violations
            .iter()
            .map(|violation| violation.at)
            .chain(failed.map(|(_, end)| *end));
        let windows: Vec<_> = times.map(|at| at.since(LEAD_UP.min(at))..=at).collect();
        (!windows.is_empty()).then_some(Abridgement { windows })
    }

    pub(super) fn omits_now(&self, run: &Run) -> bool {
        let length = run.observer().journal().len();
        let precedes_failure = || {
            self.windows
                .iter()
                .any(|window| window.contains(&run.now()))
        };
        length >= MAX_DETAILED_EVENTS && (length >= 2 * MAX_DETAILED_EVENTS || !precedes_failure())
    }
}
