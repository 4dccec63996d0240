//! Parses release names and rule changes. A rule is a Kafka behaviour that varies by release, and a rule change overrides one.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;
use std::sync::LazyLock;

use crate::{Release, RuleChange, RuleRow, Rules, UnknownRelease, nearest};

/// An invalid rule change. The `given` fields hold the user's input.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RuleError {
    #[error(
        "`{0}` is not RULE=BEHAVIOUR, as in both_files=LegacyFile; `kraftsim explain activation` lists the rules of activation"
    )]
    Syntax(String),
    /// `choices` are suggestions: the rule with the most similar name, followed by other rules of its component.
    #[error("there is no rule `{given}`: did you mean {}? Among the rules of its component are {}; \
         `kraftsim explain` lists all rules", choices[0], choices.join(", "))]
    UnknownRule { given: String, choices: Vec<String> },
    #[error("several rules are named `{given}`: choose one of {}", choices.join(", "))]
    AmbiguousRule { given: String, choices: Vec<String> },
    #[error("{rule} has no behaviour `{given}`: choose one of {}", choices.join(", "))]
    UnknownBehaviour {
        rule: String,
        given: String,
        choices: Vec<&'static str>,
    },
    /// Two changes set the same rule to different behaviours.
    #[error("{0} and {1} contradict each other: keep one of them")]
    Twice(RuleChange, RuleChange),
    /// The change is incompatible with the rules of `base`, unless one of `choices` is applied too.
    #[error(
        "{change} cannot run on {base}, because {reason}: choose {}", choices.join(" or ")
    )]
    Conflict {
        change: RuleChange,
        base: Release,
        reason: &'static str,
        choices: Vec<String>,
    },
}

fn normalized(name: &str) -> String {
    name.trim().replace(['-', '_'], "").to_ascii_lowercase()
}

/// The rules by their normalized names, with and without the component. Cached, because scenarios repeat release names.
static RULES_BY_NAME: LazyLock<BTreeMap<String, Vec<RuleRow>>> = LazyLock::new(|| {
    let mut rules = BTreeMap::<_, Vec<_>>::new();
    for row in Release::V4_4_0.rules().rows() {
        for name in [row.name, &row.full_name()] {
            rules.entry(normalized(name)).or_default().push(row);
        }
    }
    rules
});

impl RuleRow {
    /// The name prefixed with its component, such as `controller.empty_log_test`.
    pub fn full_name(&self) -> String {
        format!("{}.{}", self.component, self.name)
    }

    /// The change that sets this rule to its current behaviour.
    pub fn as_change(&self) -> RuleChange {
        RuleChange {
            component: self.component,
            name: self.name,
            behaviour: self.behaviour.name,
        }
    }
}

impl RuleChange {
    /// Looks up a rule and a behaviour. The `component.` prefix of `rule` is optional if the name is unique.
    pub fn named(rule: &str, behaviour: &str) -> Result<Self, RuleError> {
        let given = rule.to_owned();
        let row = match RULES_BY_NAME.get(&normalized(rule)).map(Vec::as_slice) {
            Some([row]) => row,
            None => {
                let mut rows = Release::V4_4_0.rules().rows();
                let short_name = rule.rsplit('.').next().unwrap_or(rule);
                let closest = nearest(short_name, rows.iter().map(|row| row.name));
                rows.sort_by_key(|row| row.name != closest);
                let component = rows[0].component;
                let same_component = rows.iter().filter(|row| row.component == component);
                let choices = same_component.take(8).map(RuleRow::full_name).collect();
                return Err(RuleError::UnknownRule { given, choices });
            }
            Some(candidates) => {
                let choices = candidates.iter().map(RuleRow::full_name).collect();
                return Err(RuleError::AmbiguousRule { given, choices });
            }
        };
        let names = || row.behaviours.iter().map(|behaviour| behaviour.name);
        let normalized_name = normalized(behaviour);
        let matching_name = names().find(|name| name.eq_ignore_ascii_case(&normalized_name));
        let behaviour = matching_name.ok_or_else(|| RuleError::UnknownBehaviour {
            rule: row.full_name(),
            given: behaviour.to_owned(),
            choices: names().collect(),
        })?;
        Ok(RuleChange {
            behaviour,
            ..row.as_change()
        })
    }

    pub(crate) fn is_active_in(self, rules: &Rules) -> bool {
        rules.rows().iter().any(|row| row.as_change() == self)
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

impl Release {
    /// Returns a custom release with `changes` applied. They replace any earlier changes to the same rules.
    ///
    /// ```
    /// use releases::Release;
    ///
    /// let custom = Release::V4_4_0.with_rules(&["both_files=LegacyFile".parse()?])?;
    /// assert_eq!(custom.name(), "4.4.0+bootstrap.both_files=LegacyFile");
    /// assert_eq!(custom.name().parse(), Ok(custom));
    /// # Ok::<(), releases::RuleError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// If a rule gets two behaviours, or if the resulting rules are incompatible with each other.
    pub fn with_rules(self, changes: &[RuleChange]) -> Result<Release, RuleError> {
        for (index, change) in changes.iter().enumerate() {
            let contradicts =
                |other: &&RuleChange| other.targets_same_rule(*change) && *other != change;
            if let Some(other) = changes[..index].iter().find(contradicts) {
                return Err(RuleError::Twice(*other, *change));
            }
        }
        let release = changes.iter().copied().fold(self, Release::with_rule);
        release.rules().check().map(|()| release)
    }
}

/// Parses `BASE+RULE=BEHAVIOUR+…`. `None` if the text does not begin with a release and a `+`.
fn parse_custom_release(text: &str) -> Option<Result<Release, RuleError>> {
    let (base, changes) = text.split_once('+')?;
    let base = Release::built_in(base)?;
    let changes: Result<Vec<RuleChange>, _> = changes.split('+').map(str::parse).collect();
    Some(changes.and_then(|changes| base.with_rules(&changes)))
}

impl FromStr for Release {
    type Err = UnknownRelease;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Release::built_in(text)
            .or_else(|| parse_custom_release(text)?.ok())
            .ok_or_else(|| UnknownRelease::new(text))
    }
}

impl UnknownRelease {
    /// The error in the rule changes, if the name has the form `RELEASE+…` with a known release.
    pub fn rule_error(&self) -> Option<RuleError> {
        parse_custom_release(&self.given)?.err()
    }
}

impl fmt::Display for UnknownRelease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(error) = self.rule_error() {
            return error.fmt(f);
        }
        match self.not_modelled() {
            Some(reason) => write!(f, "{reason}.")?,
            None => write!(
                f,
                "unknown release `{}`: did you mean {}?",
                self.given, self.nearest
            )?,
        }
        write!(
            f,
            " Supported releases are {}",
            Release::ALL.map(Release::name).join(", ")
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::BootstrapFile;

    fn error(text: &str) -> RuleError {
        parse_custom_release(text).unwrap().unwrap_err()
    }

    #[test]
    fn an_accepted_change_affects_only_its_rule() {
        for base in [
            Release::V3_7_2,
            Release::V4_0_0,
            Release::V4_4_0,
            Release::Kip1170,
        ] {
            let before = base.rules().rows();
            for row in &before {
                for behaviour in row.behaviours {
                    let change = RuleChange::named(&row.full_name(), behaviour.name).unwrap();
                    let Ok(custom) = base.with_rules(&[change]) else {
                        assert_ne!(behaviour, row.behaviour, "{base} {change}");
                        continue;
                    };
                    assert_eq!(custom.name().parse(), Ok(custom));
                    let rules = custom.rules();
                    assert!(change.is_active_in(&rules), "{custom}");
                    let mut others = rules
                        .rows()
                        .into_iter()
                        .filter(|after| !before.contains(after) && after.as_change() != change);
                    let coupled = ["legacy_file_deletion", "bootstrap_file"];
                    assert!(
                        others
                            .all(|other| coupled.contains(&other.name)
                                && coupled.contains(&row.name)),
                        "{custom}"
                    );
                    assert_eq!(
                        rules.without(change.id()).unwrap().rows(),
                        before,
                        "{custom}"
                    );
                    assert_eq!(
                        base.rules().with(change.id()).unwrap().rows(),
                        rules.rows(),
                        "{custom}"
                    );
                }
            }
        }
    }

    #[test]
    fn a_rule_change_overrides_built_in_bugs_but_not_injected_bugs() {
        let custom: Release = "3.9.2+empty-log-test=metadata-version-unknown"
            .parse()
            .unwrap();
        assert!(
            custom
                .rules()
                .active_bugs()
                .all(|bug| bug.id != "KAFKA-20839")
        );
        assert_eq!(
            custom.rules().with("KAFKA-20839").unwrap().rows(),
            Release::V3_9_2.rules().rows()
        );
        assert!(Release::V3_9_2 < custom && custom < Release::V4_0_0);
    }

    #[test]
    fn the_deletion_rule_also_updates_the_bootstrap_file_rule() {
        let bootstrap_file = |name: &str| {
            let release: Release = name.parse().unwrap();
            release.rules().storage.bootstrap_file
        };
        assert_eq!(
            bootstrap_file("4.4.0+legacy_file_deletion=Formatter"),
            BootstrapFile::ZeroCheckpointAndLegacyDeleted
        );
        assert_eq!(
            bootstrap_file("kip-1170+legacy_file_deletion=Nobody"),
            BootstrapFile::ZeroCheckpoint
        );
        assert_eq!(
            bootstrap_file("kip-1170+legacy_file_deletion=AfterCommit"),
            BootstrapFile::ZeroCheckpointAndLegacyDeleted
        );
    }

    #[test]
    fn errors_list_the_valid_choices() {
        assert!(matches!(error("4.4.0+both"), RuleError::Syntax(_)));
        assert!(
            matches!(error("4.4.0+both_file=x"), RuleError::UnknownRule { choices, .. } if choices[0] == "bootstrap.both_files")
        );
        assert!(
            matches!(error("4.4.0+zero_checkpoint=x"), RuleError::AmbiguousRule { choices, .. } if choices.len() == 3)
        );
        assert!(
            matches!(error("4.4.0+both_files=x"), RuleError::UnknownBehaviour { choices, .. } if choices.len() == 3)
        );
        assert!(matches!(
            error("4.4.0+both_files=LegacyFile+both_files=Refused"),
            RuleError::Twice(..)
        ));
        assert!(matches!(
            error("4.3.1+legacy_file_deletion=Formatter"),
            RuleError::Conflict { .. }
        ));
    }
}
