//! [`Cell`]: the answer for one combination.

use crate::command::observe::Group;
use crate::command::run::report::RunReport;
use crate::printing::{joined, without_empty};
use crate::verdict::{BatchDocument, headline};
use engine::judge::{Batch, Conclusion};
use output::{Summary, Tone};
use scenario::axis::Combination;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// How long a line has waited.
#[derive(serde::Serialize)]
pub(crate) struct Wait {
    pub(crate) line: usize,
    pub(crate) command: String,
    /// `None` if the wait has failed in half of the runs.
    pub(crate) median_us: Option<u64>,
}

/// The answer for one combination.
#[derive(Default)]
pub(crate) struct Cell {
    pub(crate) combination: Combination,
    /// False if Kafka refuses the configuration or the format, so that nothing could run.
    pub(crate) is_set_up: bool,
    pub(crate) batch: Batch,
    /// What has gone wrong, in a few words.
    pub(crate) cause: String,
    /// In how many of several runs, such as `17 of 50 seeds`; empty for a single run.
    pub(crate) share: String,
    /// The description of `cause`.
    pub(crate) problem: Option<Summary>,
    pub(crate) waits: Vec<Wait>,
    pub(crate) observed: Vec<Group>,
    /// The injected changes that have had no effect here, and leave no verdict unless they have one elsewhere.
    pub(crate) unused: BTreeSet<engine::judge::Doubt>,
    /// The same for the changes that the lines name, which differ between the combinations.
    pub(crate) effects: search::ChangeEffects,
    pub(crate) repeat_command: String,
    /// The run for the HTML report.
    pub(crate) run: Option<RunReport>,
}

impl Cell {
    pub(super) fn has_failed(&self) -> bool {
        self.is_set_up && self.batch.conclusion() != Conclusion::Success
    }

    pub(super) fn verdict(&self) -> Summary {
        let text = match &self.share[..] {
            "" => self.cause.clone(),
            share => format!("{}, in {share}", self.cause),
        };
        if self.is_set_up {
            headline(&self.batch, text)
        } else {
            Summary::new(Tone::Faint, "cannot be set up", text)
        }
    }

    pub(super) fn document(&self) -> Value {
        let values: BTreeMap<_, _> = self.combination.values.iter().cloned().collect();
        let details = json!({
            "cause": self.cause,
            "waits": self.waits,
            "observed": self.observed,
            "again": self.repeat_command,
        });
        joined([
            json!({ "values": values, "set_up": self.is_set_up }),
            json!(BatchDocument::of(&self.batch)),
            without_empty(details, &["observed"]),
        ])
    }

    pub(super) fn time(&self, line: usize) -> Option<u64> {
        self.waits.iter().find(|wait| wait.line == line)?.median_us
    }
}
