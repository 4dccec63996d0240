//! Error messages in the wording of earlier kraftsim releases, which stored scenario transcripts depend on.

use crate::dynamic_voters::DynamicVotersError::{Number, Twice};
use crate::refusal::{
    DYNAMIC_QUORUM_HINT, FormatError, Refusal, STATIC_QUORUM_HINT, no_quorum_flag_message,
};

impl FormatError {
    /// The message as a scenario prints it.
    pub fn frozen_text(&self) -> String {
        match self {
            Self::Refused(Refusal::NoQuorumFlag) => no_quorum_flag_message("be told of"),
            Self::Refused(Refusal::KRaftVersionOfDynamicQuorum) => {
                format!("kraft.version 0 was asked for, but {DYNAMIC_QUORUM_HINT}")
            }
            Self::Refused(Refusal::KRaftVersionOfStaticQuorum { level }) => {
                format!("kraft.version {level} was asked for, but {STATIC_QUORUM_HINT}")
            }
            Self::Refused(Refusal::InitialControllers(Twice { id })) => format!(
                "--initial-controllers: node {id} stands twice among the voters: give each id once"
            ),
            Self::Refused(Refusal::InitialControllers(Number {
                found,
                field,
                value,
            })) => format!(
                "--initial-controllers: voter `{found}`: `{value}` is no {field}; expected ID@HOST:PORT:DIRECTORY-ID"
            ),
            _ => self.to_string(),
        }
    }
}

#[test]
fn the_frozen_text_keeps_the_wording_of_transcripts() {
    let refusal = FormatError::from(Refusal::KRaftVersionOfDynamicQuorum);
    assert!(refusal.to_string().contains("0 was requested, but"));
    assert!(refusal.frozen_text().contains("0 was asked for, but"));
    let frozen = FormatError::from(Refusal::NoQuorumFlag).frozen_text();
    assert!(frozen.contains("must be told of its first voters"));
}
