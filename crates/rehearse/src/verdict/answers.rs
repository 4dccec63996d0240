//! The three answers with which a diagnosis begins: what the metadata records, what the simulation predicts, and which copies agree.

use std::cmp::Reverse;

use serde::Serialize;

use super::after_start::AfterStart;
use super::observations::{Compared, Now};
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

#[derive(Clone, Debug, Serialize)]
struct WithFacts<T> {
    #[serde(flatten)]
    answer: Answer,
    #[serde(flatten)]
    facts: T,
}

/// The value of the key `answers` in `--json`.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct AnswersReport {
    now: WithFacts<Now>,
    after_start: WithFacts<AfterStart>,
    compared: WithFacts<Compared>,
}

impl AnswersReport {
    /// The answers, the worst first.
    pub(crate) fn into_lines(self) -> [Answer; 3] {
        let mut answers = [
            self.now.answer,
            self.after_start.answer,
            self.compared.answer,
        ];
        answers.sort_by_key(|answer| Reverse(answer.status));
        answers
    }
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

    pub(crate) fn answers_with(&self, prediction: String) -> AnswersReport {
        let [recorded, compared] = self.observations();
        AnswersReport {
            now: WithFacts {
                answer: recorded,
                facts: self.recorded.clone(),
            },
            after_start: WithFacts {
                answer: Answer {
                    label: "After a start",
                    status: self.status(),
                    text: prediction,
                },
                facts: self.after_start.clone(),
            },
            compared: WithFacts {
                answer: compared,
                facts: self.compared.clone(),
            },
        }
    }
}
