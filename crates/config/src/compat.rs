//! Deprecated names and frozen error messages, kept for compatibility with earlier kraftsim releases.

use crate::ConfigError;

/// The message prefixes that are followed by "contains" in current messages, but by "holds" in stored scenario transcripts.
const LIST_PREFIXES: [&str; 5] = [
    "advertised.listeners",
    "controller.listener.names",
    "controller.quorum.voters",
    "process.roles=controller, but listeners",
    "process.roles=broker, but listeners",
];

impl ConfigError {
    /// The message as part of an exit reason. Run hashes and scenario transcripts contain it, so its wording cannot change.
    pub fn frozen_text(&self) -> String {
        match self {
            Self::DuplicateRole { found } => {
                format!("process.roles holds `{found}` twice: name each role once")
            }
            Self::Listener {
                key,
                found,
                expected,
            } => format!("{key} holds `{found}`: {expected}"),
            // `Inconsistent` and `TooMuch` store preformatted text, so the old wording is restored by editing that text.
            Self::Inconsistent { problem, remedy } => match problem.split_once(" contains ") {
                Some((list, entry)) if LIST_PREFIXES.contains(&list) => {
                    format!("{list} holds {entry}: {remedy}")
                }
                _ => self.to_string(),
            },
            Self::TooMuch {
                what: input,
                most: limit,
            } => match input.split_once(" contains ") {
                Some((key, items)) => format!("{key} holds {items}, and at most {limit} are read"),
                None => self.to_string(),
            },
            _ => self.to_string(),
        }
    }
}

#[test]
fn the_frozen_text_keeps_the_wording_of_transcripts() {
    let error = ConfigError::Inconsistent {
        problem: "advertised.listeners contains A".to_owned(),
        remedy: "x".to_owned(),
    };
    assert_eq!(error.frozen_text(), "advertised.listeners holds A: x");
}
