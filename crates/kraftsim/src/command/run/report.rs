//! A scenario with its result.

use std::collections::BTreeMap;

use simulator::observer::JournalEntry;
use simulator::scenario::Scenario;
use simulator::scenario::run::{Files, Options, ScenarioOutcome, Verdict};

use super::scenarios::ScenarioText;
use crate::runs_hash::RunsHash;

/// A scenario that was run.
pub(crate) struct RunReport {
    pub(crate) source: ScenarioText,
    pub(crate) scenario: Scenario,
    pub(crate) outcome: ScenarioOutcome,
    pub(crate) options: Options,
    /// The files that its `load` commands found, by path.
    pub(crate) loaded: BTreeMap<String, Files>,
    /// The events that led to the first violation that the scenario does not expect.
    pub(crate) cause: Vec<JournalEntry>,
}

impl RunReport {
    /// The text of the scenario with the printed output.
    pub(crate) fn blessed(&self) -> String {
        self.scenario
            .bless(&self.source.text, &self.outcome.printed)
    }

    /// The cause as text: one line for each event, with its simulated time.
    pub(crate) fn cause_lines(&self) -> Vec<String> {
        let line = |entry: &JournalEntry| format!("{:>12}  {entry}", entry.at.to_string());
        self.cause.iter().map(line).collect()
    }

    pub(crate) fn held(&self) -> bool {
        self.outcome.verdict() == Verdict::Held
    }
}

/// The hash of one or several scenarios.
pub(crate) fn hash(reports: &[RunReport]) -> u64 {
    let mut hash = RunsHash::default();
    for report in reports {
        hash.take(report.outcome.hash);
    }
    hash.value()
}
