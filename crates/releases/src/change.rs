//! [`RuleChange`]: another behaviour for one rule, chosen by name.

use std::fmt;
use std::str::FromStr;

use crate::{Release, RuleRow, Rules, nearest};

/// A rule with one of its behaviours. Its text is `bootstrap.both_files=LegacyFile`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub struct RuleChange {
    /// The component, as in [`RuleRow::room`].
    pub room: &'static str,
    pub name: &'static str,
    pub behaviour: &'static str,
}

/// Why some rules cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RuleError {
    #[error(
        "`{0}` is not RULE=BEHAVIOUR, as in both_files=LegacyFile; `kraftsim explain activation` lists the rules of activation"
    )]
    Syntax(String),
    /// `choices` are some rules of the component that has the most similar one, which is the first.
    #[error("there is no rule `{given}`: did you mean {}? Among the rules of its component are {}; `kraftsim explain` lists all rules", choices[0], choices.join(", "))]
    UnknownRule { given: String, choices: Vec<String> },
    #[error("several rules are named `{given}`: choose one of {}", choices.join(", "))]
    AmbiguousRule { given: String, choices: Vec<String> },
    #[error("{rule} has no behaviour `{given}`: choose one of {}", choices.join(", "))]
    UnknownBehaviour {
        rule: String,
        given: String,
        choices: Vec<&'static str>,
    },
    #[error("{0} and {1} contradict each other: keep one of them")]
    Twice(RuleChange, RuleChange),
    /// One of `choices` must be in force too.
    #[error(
        "{change} cannot run on {base}, because {reason}: {}",
        alternatives(choices)
    )]
    Conflict {
        change: RuleChange,
        base: Release,
        reason: &'static str,
        choices: Vec<String>,
    },
}

fn alternatives(choices: &[String]) -> String {
    format!("choose {}", choices.join(" or "))
}

/// Names match in any case, and with `-`, `_` or nothing between their words.
fn is_same(typed: &str, name: &str) -> bool {
    let letters = |text: &str| text.trim().replace(['-', '_'], "").to_ascii_lowercase();
    letters(typed) == letters(name)
}

impl RuleRow {
    /// The name with its component, such as `controller.empty_log_test`.
    pub fn full_name(&self) -> String {
        format!("{}.{}", self.room, self.name)
    }

    /// The rule with the behaviour that applies.
    pub fn as_change(&self) -> RuleChange {
        RuleChange {
            room: self.room,
            name: self.name,
            behaviour: self.behaviour.name,
        }
    }
}

impl RuleChange {
    /// The component may be left out of `rule` if only one has such a rule.
    pub fn named(rule: &str, behaviour: &str) -> Result<Self, RuleError> {
        let (rows, given) = (Release::V4_4_0.rules().rows(), rule.to_owned());
        let is_meant = |row: &&RuleRow| is_same(rule, row.name) || is_same(rule, &row.full_name());
        let row = match rows.iter().filter(is_meant).collect::<Vec<_>>()[..] {
            [row] => row,
            [] => {
                let near = nearest(
                    rule.rsplit('.').next().unwrap_or(rule),
                    rows.iter().map(|row| row.name),
                );
                let room = rows.iter().find(|row| row.name == near).map(|row| row.room);
                let mut choices: Vec<&RuleRow> =
                    rows.iter().filter(|row| Some(row.room) == room).collect();
                choices.sort_by_key(|row| row.name != near);
                let choices = choices
                    .into_iter()
                    .take(8)
                    .map(RuleRow::full_name)
                    .collect();
                return Err(RuleError::UnknownRule { given, choices });
            }
            ref several => {
                let choices = several.iter().map(|row| row.full_name()).collect();
                return Err(RuleError::AmbiguousRule { given, choices });
            }
        };
        let names = || row.behaviours.iter().map(|one| one.name);
        let found = names().find(|name| is_same(behaviour, name));
        let behaviour = found.ok_or_else(|| RuleError::UnknownBehaviour {
            rule: row.full_name(),
            given: behaviour.to_owned(),
            choices: names().collect(),
        })?;
        Ok(RuleChange {
            behaviour,
            ..row.as_change()
        })
    }

    /// Its text, which [`Rules::with`] and [`Rules::without`] accept like the id of a known bug.
    pub fn id(self) -> &'static str {
        static IDS: crate::interned::Interned<String> = crate::interned::Interned::new();
        IDS.get(self.to_string())
    }

    /// Whether it is about this `room.name`.
    pub(crate) fn is_of(self, field: &str) -> bool {
        field.split_once('.') == Some((self.room, self.name))
    }

    pub(crate) fn is_of_same_rule(self, other: RuleChange) -> bool {
        (self.room, self.name) == (other.room, other.name)
    }

    pub(crate) fn is_in_force(self, rules: &Rules) -> bool {
        rules.rows().iter().any(|row| row.as_change() == self)
    }
}

impl fmt::Display for RuleChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}={}", self.room, self.name, self.behaviour)
    }
}

impl FromStr for RuleChange {
    type Err = RuleError;

    fn from_str(text: &str) -> Result<Self, RuleError> {
        let (rule, behaviour) = text
            .split_once('=')
            .ok_or_else(|| RuleError::Syntax(text.to_owned()))?;
        RuleChange::named(rule, behaviour)
    }
}
