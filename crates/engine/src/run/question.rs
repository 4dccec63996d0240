//! What `--observe` asks about the end of a run.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use scenario::{Condition, Problem, parse_command_with_any_names};

use super::{Run, Truth};
use crate::observer::BootstrapOutcome;

/// Something by which runs are grouped.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Question {
    Holds(Condition),
    /// The finalized levels on the active controller.
    Features,
    /// The voter set of the active controller.
    Voters,
    Bootstrap,
}

/// The answer of one run to a [`Question`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Answer {
    Holds(bool),
    /// A feature at level 0 is missing, except for kraft.version.
    Features(BTreeMap<String, i16>),
    Voters(Vec<NodeId>),
    Bootstrap(BootstrapOutcome),
    /// The run does not show it, for this reason.
    Unknown(&'static str),
}

impl FromStr for Question {
    type Err = Problem;

    fn from_str(text: &str) -> Result<Self, Problem> {
        let condition = match text.trim() {
            "features" => return Ok(Question::Features),
            "voters" => return Ok(Question::Voters),
            "bootstrap" => return Ok(Question::Bootstrap),
            text => parse_command_with_any_names(&format!("expect {text}"))?
                .condition()
                .cloned(),
        };
        let error = || Problem::new(0..0, "this is not a condition");
        condition.map(Question::Holds).ok_or_else(error)
    }
}

impl fmt::Display for Question {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Question::Holds(condition) => condition.without_secrets().fmt(f),
            Question::Features => f.write_str("features"),
            Question::Voters => f.write_str("voters"),
            Question::Bootstrap => f.write_str("bootstrap"),
        }
    }
}

impl Run {
    /// The answers at this moment.
    pub fn answers(&self, questions: &[Question]) -> Vec<Answer> {
        let answer = |question: &Question| match (question, self.active_process()) {
            (Question::Holds(condition), _) => match self.evaluate(condition) {
                Truth::Unknown(reason) => Answer::Unknown(reason),
                truth => Answer::Holds(truth == Truth::True),
            },
            (Question::Bootstrap, _) => {
                Answer::Bootstrap(self.observer().bootstrap_outcome().clone())
            }
            (_, None) => Answer::Unknown("no controller is active"),
            (Question::Voters, Some(node)) => Answer::Voters(node.voters().voter_ids().collect()),
            (Question::Features, Some(node)) => {
                let features = node.image().features();
                let mut levels: Vec<_> =
                    features.levels().filter(|(_, level)| *level > 0).collect();
                let version = features.metadata_version();
                levels.extend(version.map(|version| (METADATA_VERSION, version.0)));
                levels.push((KRAFT_VERSION, node.kraft_version()));
                let owned = |(name, level): (&str, i16)| (name.to_owned(), level);
                Answer::Features(levels.into_iter().map(owned).collect())
            }
        };
        questions.iter().map(answer).collect()
    }
}
