use std::fmt;

use determinism::Time;
use records::NodeId;

use super::breach::Breach;

/// The id of an invariant, its rule and its source.
pub(crate) type Definition = (&'static str, &'static str, &'static str);

/// The violation of an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub id: &'static str,
    pub at: Time,
    /// The node on which the violation was observed, if there is a single one.
    pub node: Option<NodeId>,
    /// The kind of violation, with the observed values.
    pub breach: Breach,
    /// The description of `breach` in frozen wording, because it is hashed and stored. [`Self::message`] has the text for users.
    pub what: String,
    /// The rule in one sentence.
    pub sentence: &'static str,
    /// Where Kafka or its documents state the rule.
    pub source: &'static str,
    /// The first record, key or topic that differs, if `breach` does not name it.
    pub difference: Option<Difference>,
}

/// What differs between a node and the log, beyond the released fields of a [`Breach`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Difference {
    pub description: String,
    /// The part of the description that does not depend on the seed; it can be empty.
    pub(crate) subject: String,
}

impl Violation {
    /// The rule that was violated, in one sentence.
    pub fn statement(&self) -> &'static str {
        self.sentence
    }

    pub(crate) fn new(
        at: Time,
        node: Option<NodeId>,
        (id, sentence, source): Definition,
        breach: Breach,
    ) -> Self {
        // Callers match on `breach`, so it must be the released variant.
        let (breach, difference) = match breach {
            Breach::Detailed {
                breach,
                subject,
                difference: description,
            } => (
                *breach,
                Some(Difference {
                    description,
                    subject,
                }),
            ),
            breach => (breach, None),
        };
        Violation {
            id,
            at,
            node,
            what: breach.to_string(),
            breach,
            sentence,
            source,
            difference,
        }
    }

    /// The description of the violation for users.
    pub fn message(&self) -> String {
        match &self.difference {
            Some(difference) => format!("{:#}: {}", self.breach, difference.description),
            None => format!("{:#}", self.breach),
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let (Breach::PermittedExit { description, .. }, Some(node)) = (&self.breach, self.node) {
            let description = crate::standard_wording(description);
            return write!(f, "unexpected exit of node {node}: {description}");
        }
        write!(f, "{} violated", self.id)?;
        if let Some(node) = self.node {
            write!(f, " on node {node}")?;
        }
        write!(f, ": {}", self.message())
    }
}
