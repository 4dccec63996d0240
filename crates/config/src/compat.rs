//! Names and wordings of earlier releases.

use crate::ConfigError;

#[deprecated = "use `MAX_ITEMS`"]
pub const MOST_ITEMS: usize = crate::MAX_ITEMS;
#[deprecated = "use `MAX_PROVIDED_BYTES`"]
pub const MOST_PROVIDED_BYTES: usize = crate::providers::MAX_PROVIDED_BYTES;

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
            Self::Entry {
                list,
                entry,
                remedy,
            } => format!("{list} holds {entry}: {remedy}"),
            // Callers match on this released variant, whose only description is text.
            Self::TooMuch { what, most } => match what.split_once(" contains ") {
                Some((key, items)) => format!("{key} holds {items}, and at most {most} are read"),
                None => self.to_string(),
            },
            _ => self.to_string(),
        }
    }
}

#[test]
fn the_frozen_text_keeps_the_wording_of_transcripts() {
    let error = ConfigError::Entry {
        list: "listeners",
        entry: "A".to_owned(),
        remedy: "x",
    };
    assert_eq!(error.to_string(), "listeners contains A: x");
    assert_eq!(error.frozen_text(), "listeners holds A: x");
}
