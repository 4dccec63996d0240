//! Error messages in the wording of earlier kraftsim releases, which the expected outputs (transcripts) in scenario files contain.

use crate::dynamic_voters::DynamicVotersError::{DuplicateId, InvalidNumber};
use crate::error::{
    DYNAMIC_QUORUM_HINT, FormatError, STATIC_QUORUM_HINT, ValidationError, no_quorum_flag_message,
};

impl FormatError {
    /// The error message in its original wording, which must not change because stored transcripts contain it.
    pub fn frozen_text(&self) -> String {
        match self {
            Self::Refused(ValidationError::NoQuorumFlag) => no_quorum_flag_message("be told of"),
            Self::Refused(ValidationError::DynamicQuorumVersionMismatch) => {
                format!("kraft.version 0 was asked for, but {DYNAMIC_QUORUM_HINT}")
            }
            Self::Refused(ValidationError::StaticQuorumVersionMismatch { level }) => {
                format!("kraft.version {level} was asked for, but {STATIC_QUORUM_HINT}")
            }
            Self::Refused(ValidationError::InitialControllers(DuplicateId { id })) => format!(
                "--initial-controllers: node {id} stands twice among the voters: give each id once"
            ),
            Self::Refused(ValidationError::InitialControllers(InvalidNumber {
                input,
                field,
                value,
            })) => format!(
                "--initial-controllers: voter `{input}`: `{value}` is no {field}; expected ID@HOST:PORT:DIRECTORY-ID"
            ),
            _ => self.to_string(),
        }
    }
}

#[test]
fn the_frozen_text_keeps_the_wording_of_transcripts() {
    let error = FormatError::from(ValidationError::DynamicQuorumVersionMismatch);
    assert!(error.to_string().contains("0 was requested, but"));
    assert!(error.frozen_text().contains("0 was asked for, but"));
    let frozen = FormatError::from(ValidationError::NoQuorumFlag).frozen_text();
    assert!(frozen.contains("must be told of its first voters"));
}
