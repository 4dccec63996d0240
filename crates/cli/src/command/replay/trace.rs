//! The events and messages of a run.

use determinism::Time;
use scenario::secrets::is_same_output;
use serde::{Deserialize, Serialize};

/// The parts of a run that are compared. The field names match the output of `kraftsim run --trace --json`.
#[derive(Debug, Deserialize)]
pub(super) struct RunTrace {
    /// A digest of the commands of the scenario.
    pub(super) scenario: String,
    /// Whether only the events can be compared, because the recording has an older format.
    #[serde(skip)]
    pub(super) is_old: bool,
    pub(super) hash: String,
    pub(super) trace: Vec<TraceEvent>,
    pub(super) warnings: Vec<LineMessage>,
    pub(super) failures: Vec<LineMessage>,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct TraceEvent {
    pub(super) at_us: u64,
    pub(super) node: Option<i32>,
    #[serde(rename = "what")]
    pub(super) message: String,
    #[serde(default)]
    pub(super) kind: String,
    #[serde(default)]
    pub(super) release: Option<String>,
}

/// A message about a scenario line: a command had no effect, or an expectation failed.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct LineMessage {
    pub(super) line: usize,
    pub(super) message: String,
}

impl TraceEvent {
    /// Whether the events are equal, ignoring the release on which a process starts. That is reported separately.
    pub(super) fn matches(&self, other: &TraceEvent) -> bool {
        (self.at_us, self.node) == (other.at_us, other.node)
            && (is_same_output(&self.message, &other.message)
                || self.release.is_some() && other.release.is_some())
    }

    pub(super) fn describe_difference(&self, other: &TraceEvent) -> &'static str {
        if (self.node, &self.message) == (other.node, &other.message) {
            "differs in its time"
        } else if (self.at_us, self.node) == (other.at_us, other.node) {
            "differs in its text"
        } else {
            "is another one"
        }
    }

    pub(super) fn with_time(&self) -> String {
        format!("at {}: {}", Time::from_micros(self.at_us), self.message)
    }
}
