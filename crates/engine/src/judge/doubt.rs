//! [`Doubt`]: why there is no verdict.

use std::fmt;

use invariants::Skip;
use serde::{Deserialize, Serialize};

/// Why runs in which nothing has failed give no verdict.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Doubt {
    /// A written scenario has stopped the safety check of this skip.
    StoppedCheck(String),
    /// This injected bug or changed rule has changed no run.
    NoEffect(String),
    /// No controller became active on this build of Kafka, so little of it has run.
    NeverActive(String),
    /// A question about a real cluster is open. The text says which, and how to settle it.
    Open(String),
    /// Something that was asked for was not checked. The command's own text says what.
    Unchecked,
}

impl From<Skip> for Doubt {
    fn from(skip: Skip) -> Self {
        Doubt::StoppedCheck(skip.name().to_owned())
    }
}

impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Doubt::StoppedCheck(skip) => write!(
                f,
                "a safety check stopped. If the scenario intends that, add the line `accept {skip}` at its top"
            ),
            Doubt::NoEffect(id) => write!(
                f,
                "{id} changed no run, so nothing was learned about it. Choose runs that reach it"
            ),
            Doubt::NeverActive(build) => write!(
                f,
                "no controller became active on {build}, so nothing was learned about it. Fix what keeps it from starting, or choose runs in which it leads"
            ),
            Doubt::Open(question) => f.write_str(question),
            Doubt::Unchecked => f.write_str("not all that was asked for was checked"),
        }
    }
}
