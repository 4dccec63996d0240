//! Collects the simulated times of the seeds of `run --seeds`.

use std::collections::BTreeMap;

use determinism::Time;
use engine::Measurements;

use super::distribution::Distribution;
use crate::printing::line_at;

/// The measurements of all seeds. They do not depend on the order in which the seeds are added.
#[derive(Debug, Default)]
pub(super) struct SeedMeasurements {
    /// By the start and the end of the command in the scenario text.
    pub(super) waits: BTreeMap<(usize, usize), Distribution>,
    pub(super) elections: Distribution,
    pub(super) undecided_elections: Distribution,
    pub(super) first_writable: Distribution,
    pub(super) unwritable: Distribution,
    pub(super) longest_outage: Distribution,
    /// The number of seeds in which `unwritable` has a value, although the scenario ended during an outage.
    pub(super) open_outages: u64,
}

impl SeedMeasurements {
    pub(super) fn add(&mut self, run: &Measurements) {
        for (span, time) in &run.waits {
            let waits = self.waits.entry((span.start, span.end)).or_default();
            waits.add(time.map(Time::as_micros));
        }
        let elections = run.won_elections + run.undecided_elections;
        self.elections.add(Some(elections));
        self.undecided_elections.add(Some(run.undecided_elections));
        let first_writable = run.first_writable.map(Time::as_micros);
        self.first_writable.add(first_writable);
        // If a failed wait has ended the run during an outage, the outage would show as no longer than that wait's limit.
        let has_failed_wait = run.waits.iter().any(|(_, time)| time.is_none());
        let is_known = first_writable.is_some() && (run.ends_writable || !has_failed_wait);
        self.unwritable
            .add(is_known.then(|| run.unwritable.as_micros()));
        self.longest_outage
            .add(is_known.then(|| run.longest_outage.as_micros()));
        self.open_outages += u64::from(is_known && !run.ends_writable);
    }

    /// Each waiting line of `text` with its number and its command.
    pub(super) fn lines<'a>(
        &self,
        text: &'a str,
    ) -> impl Iterator<Item = (usize, &'a str, &Distribution)> {
        self.waits
            .iter()
            .map(move |((start, end), times)| (line_at(text, *start), &text[*start..*end], times))
    }
}
