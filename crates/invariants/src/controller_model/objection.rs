//! [`Objection`]: the outcome of a comparison that did not succeed.

use crate::{Breach, Skip};

/// Why an exchange does not count as correct.
#[derive(Clone, Debug)]
pub(crate) enum Objection {
    Unchecked(Skip),
    OtherResponse { found: String, expected: String },
    OtherEffect(String),
}

impl Objection {
    /// The violation, in which `command` identifies the request, or else the reason why the request was not checked.
    pub(crate) fn into_breach(self, command: &str) -> Result<Breach, Skip> {
        let request = command.to_owned();
        match self {
            Objection::Unchecked(reason) => Err(reason),
            Objection::OtherResponse { found, expected } => Ok(Breach::OtherResponse {
                request,
                found,
                expected,
            }),
            Objection::OtherEffect(difference) => Ok(Breach::OtherEffect {
                request,
                difference,
            }),
        }
    }
}
