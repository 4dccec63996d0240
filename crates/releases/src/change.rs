//! [`RuleChange`]: an override of a rule, which is a Kafka behaviour that varies by release.

use std::fmt;

/// A rule and the behaviour to give it, displayed like `bootstrap.both_files=LegacyFile`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub struct RuleChange {
    /// The component that the rule belongs to, such as `controller`.
    pub room: &'static str,
    pub name: &'static str,
    pub behaviour: &'static str,
}

impl RuleChange {
    /// The displayed text of the change, which [`crate::Rules::with`] and [`crate::Rules::without`] accept like the id of a known bug.
    pub fn id(self) -> &'static str {
        static IDS: crate::interner::Interner<String> = crate::interner::Interner::new();
        IDS.intern(self.to_string())
    }

    /// Whether the change overrides `field`, a rule name of the form `component.name`.
    pub(crate) fn targets(self, field: &str) -> bool {
        field.split_once('.') == Some((self.room, self.name))
    }

    pub(crate) fn targets_same_rule(self, other: RuleChange) -> bool {
        (self.room, self.name) == (other.room, other.name)
    }
}

impl fmt::Display for RuleChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}={}", self.room, self.name, self.behaviour)
    }
}
