use std::fmt;

use determinism::Time;
use records::NodeId;

use super::breach::Breach;
use super::compat::standard_wording;

/// The violation of an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub id: &'static str,
    pub at: Time,
    /// The node on which the violation was observed, if there is a single one.
    pub node: Option<NodeId>,
    /// What was observed.
    pub breach: Breach,
    /// The text of `breach`. Run hashes cover it, so it is frozen; `Display` uses the standard wording.
    pub what: String,
    /// The rule in one sentence.
    pub sentence: &'static str,
    /// Where Kafka or its documents state the rule.
    pub source: &'static str,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} violated", self.id)?;
        if let Some(node) = self.node {
            write!(f, " on node {node}")?;
        }
        match &self.breach {
            Breach::RecordDiffers { difference, .. } => {
                write!(f, ": {}: {difference}", standard_wording(&self.what))
            }
            Breach::Own { .. } => write!(f, ": {}", self.what),
            _ => write!(f, ": {}", standard_wording(&self.what)),
        }
    }
}
