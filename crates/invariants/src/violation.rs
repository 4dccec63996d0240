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
    /// The description of `breach` in frozen wording, because it is stored, followed by the [`difference`](Self::difference), if there
    /// is one. [`Self::message`] has the text for users.
    pub what: String,
    /// The rule in one sentence.
    pub sentence: &'static str,
    /// Where Kafka or its documents state the rule.
    pub source: &'static str,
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
        // Callers match on `breach` and build this struct, so it keeps the released variant and the released fields.
        let (what, breach) = match breach {
            Breach::Detailed { breach, difference } => (format!("{breach}: {difference}"), *breach),
            breach => (breach.to_string(), breach),
        };
        Violation {
            id,
            at,
            node,
            breach,
            what,
            sentence,
            source,
        }
    }

    /// The first record, key or topic that differs, if `breach` does not name it.
    pub fn difference(&self) -> Option<&str> {
        self.what
            .strip_prefix(&self.breach.to_string())?
            .strip_prefix(": ")
    }

    /// [`Self::what`] without the difference: the part that run hashes cover.
    #[doc(hidden)]
    pub fn frozen_description(&self) -> &str {
        let difference = self.difference().map_or(0, |text| ": ".len() + text.len());
        &self.what[..self.what.len() - difference]
    }

    /// The description of the violation for users.
    pub fn message(&self) -> String {
        match self.difference() {
            Some(difference) => format!("{:#}: {difference}", self.breach),
            None => format!("{:#}", self.breach),
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let (Breach::PermittedExit { description, .. }, Some(node)) = (&self.breach, self.node) {
            let description = crate::compat::wording::standard_wording(description);
            return write!(f, "unexpected exit of node {node}: {description}");
        }
        write!(f, "{} violated", self.id)?;
        if let Some(node) = self.node {
            write!(f, " on node {node}")?;
        }
        write!(f, ": {}", self.message())
    }
}
