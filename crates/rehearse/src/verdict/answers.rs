//! The three answers with which a diagnosis begins: what the metadata records, what the simulation predicts, and which copies agree.

use serde::Serialize;

use super::{ProblemKind, Status, Verdict};

/// One of the three lines that sum up a verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Answer {
    /// `Now`, `After a start` or `Compared`.
    #[serde(skip)]
    pub label: &'static str,
    pub status: Status,
    pub text: String,
}

impl Verdict<'_> {
    /// The two answers that need no simulation: what the given metadata records, and which copies agree.
    pub fn observations(&self) -> [Answer; 2] {
        let answer = |label, is_warning: bool, text| Answer {
            label,
            status: if is_warning {
                Status::Warning
            } else {
                Status::Passed
            },
            text,
        };
        let (now, compared) = (&self.recorded, &self.compared);
        let mut recorded = answer("Now", now.is_unexpected, now.text());
        if self.has(ProblemKind::is_broker_outage) {
            recorded.status = Status::Unhealthy;
        }
        [
            recorded,
            answer("Compared", compared.has_difference(), compared.text()),
        ]
    }

    /// The observations, with the `prediction` about a start between them.
    pub(crate) fn answers_with(&self, prediction: String) -> [Answer; 3] {
        let [recorded, compared] = self.observations();
        let after_start = Answer {
            label: "After a start",
            status: self.status(),
            text: prediction,
        };
        [recorded, after_start, compared]
    }
}
