//! [`RuleChange`]: an override of a rule, which is a Kafka behaviour that varies by release.

use std::fmt;

/// A rule and the behaviour to give it, displayed like `bootstrap.both_files=LegacyFile`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub struct RuleChange {
    /// The component that the rule belongs to, such as `controller`.
    pub component: &'static str,
    pub name: &'static str,
    pub behaviour: &'static str,
}

impl RuleChange {
    /// The `Display` text as an interned string. [`crate::Rules::with`] and [`crate::Rules::without`] accept it in place of a bug id.
    pub fn id(self) -> &'static str {
        static IDS: crate::interner::Interner<String> = crate::interner::Interner::new();
        IDS.intern(self.to_string())
    }

    /// Whether the change overrides the rule `full_name`, given as `component.name`.
    pub(crate) fn targets(self, full_name: &str) -> bool {
        full_name.split_once('.') == Some((self.component, self.name))
    }

    pub(crate) fn targets_same_rule(self, other: RuleChange) -> bool {
        (self.component, self.name) == (other.component, other.name)
    }
}

impl fmt::Display for RuleChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}={}", self.component, self.name, self.behaviour)
    }
}
