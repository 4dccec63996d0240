use std::fmt;

use determinism::Time;
use records::NodeId;

use super::breach::Breach;
use super::invariant::Check;

/// The violation of an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub id: &'static str,
    pub at: Time,
    /// The node on which the violation was observed, if there is a single one.
    pub node: Option<NodeId>,
    /// The kind of violation, with the observed values.
    pub breach: Breach,
    /// The first record, key or topic that differs, if `breach` does not name it.
    pub difference: Option<String>,
    /// A clause that names the further records which are lost or wrong.
    pub others: Option<String>,
    /// The rule in one sentence.
    pub statement: &'static str,
    /// Where Kafka or its documents state the rule.
    pub source: &'static str,
}

impl Violation {
    pub(crate) fn new(at: Time, node: Option<NodeId>, check: Check, breach: Breach) -> Self {
        let (breach, others) = match breach {
            Breach::WithOthers { breach, others } => (*breach, Some(others)),
            breach => (breach, None),
        };
        let (breach, difference) = match breach {
            Breach::Detailed { breach, difference } => (*breach, Some(difference)),
            breach => (breach, None),
        };
        Violation {
            id: check.id,
            at,
            node,
            breach,
            difference,
            others,
            statement: check.statement,
            source: check.source,
        }
    }

    /// The description of the violation for users.
    pub fn message(&self) -> String {
        match &self.others {
            Some(others) => format!("{}; {others}", self.short_message()),
            None => self.short_message(),
        }
    }

    /// The description in a transcript, which names only the first record.
    pub fn short_message(&self) -> String {
        match &self.difference {
            Some(difference) => format!("{}: {difference}", self.breach),
            None => self.breach.to_string(),
        }
    }

    /// What is wrong, without the offsets and times that change while it stays wrong.
    pub fn matter(&self) -> String {
        let mut text = self.breach.to_string();
        text.retain(|c| !c.is_ascii_digit());
        let subject = match &self.breach {
            Breach::WrongResponse {
                request: subject, ..
            }
            | Breach::WrongResult { request: subject }
            | Breach::OtherResponse {
                request: subject, ..
            }
            | Breach::OtherEffect {
                request: subject, ..
            }
            | Breach::ReplayDiffers {
                difference: subject,
                ..
            }
            | Breach::SnapshotDiffers {
                difference: subject,
                ..
            }
            | Breach::PartitionState {
                partition: subject, ..
            } => Some(subject.as_str()),
            breach => breach.subject(),
        };
        let records = [subject, self.difference.as_deref(), self.others.as_deref()];
        text.extend(records.into_iter().flatten());
        text
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let (Breach::PermittedExit { description, .. }, Some(node)) = (&self.breach, self.node) {
            return write!(f, "unexpected exit of node {node}: {description}");
        }
        write!(f, "{} violated", self.id)?;
        if let Some(node) = self.node {
            write!(f, " on node {node}")?;
        }
        write!(f, ": {}", self.message())
    }
}
