//! A release with some other rules. Its name lists them, so every file that names it carries them.

use std::cmp::Ordering;

use super::Release;
use crate::interned::Interned;
use crate::{RuleChange, RuleError};

/// The content of [`Release::Custom`].
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CustomRelease {
    pub(super) base: Release,
    /// Sorted, with each rule at most once.
    changes: Vec<RuleChange>,
    pub(super) name: String,
}

impl Release {
    /// This release with other behaviours for some rules. They replace earlier changes of the same rules.
    ///
    /// ```
    /// use releases::Release;
    ///
    /// let own = Release::V4_4_0.with_rules(&["both_files=LegacyFile".parse()?])?;
    /// assert_eq!(own.name(), "4.4.0+bootstrap.both_files=LegacyFile");
    /// assert_eq!(own.name().parse(), Ok(own));
    /// # Ok::<(), releases::RuleError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// If a rule gets two behaviours, or if the model cannot run the combination.
    pub fn with_rules(self, changes: &[RuleChange]) -> Result<Release, RuleError> {
        for (at, one) in changes.iter().enumerate() {
            let contradicts = |other: &&RuleChange| other.is_of_same_rule(*one) && *other != one;
            if let Some(other) = changes[..at].iter().find(contradicts) {
                return Err(RuleError::Twice(*other, *one));
            }
        }
        let release = changes.iter().copied().fold(self, Release::with_rule);
        release.rules().check().map(|()| release)
    }

    pub(crate) fn with_rule(self, change: RuleChange) -> Release {
        static ALL: Interned<CustomRelease> = Interned::new();
        let (base, mut changes) = (self.base(), self.changes().to_vec());
        changes.retain(|other| !other.is_of_same_rule(change));
        changes.push(change);
        changes.sort_unstable();
        let name = changes
            .iter()
            .fold(base.to_string(), |name, one| format!("{name}+{one}"));
        Release::Custom(ALL.get(CustomRelease {
            base,
            changes,
            name,
        }))
    }

    /// The one of [`Release::ALL`] that it is, or whose rules it changes.
    #[must_use]
    pub const fn base(self) -> Release {
        match self {
            Release::Custom(custom) => custom.base,
            other => other,
        }
    }

    /// The rules in which it differs from its [base](Self::base).
    pub fn changes(self) -> &'static [RuleChange] {
        match self {
            Release::Custom(custom) => &custom.changes,
            _ => &[],
        }
    }
}

/// Reads `BASE+RULE=BEHAVIOUR+…`. `None` if the text does not begin with a release and a `+`.
pub(super) fn parse(text: &str) -> Option<Result<Release, RuleError>> {
    let (base, changes) = text.split_once('+')?;
    let base = Release::ALL.into_iter().find(|one| one.name() == base)?;
    let changes: Result<Vec<RuleChange>, _> = changes.split('+').map(str::parse).collect();
    Some(changes.and_then(|changes| base.with_rules(&changes)))
}

/// A custom release comes after its base, and before the next release.
impl Ord for Release {
    fn cmp(&self, other: &Self) -> Ordering {
        (self.index(), self.changes()).cmp(&(other.index(), other.changes()))
    }
}

impl PartialOrd for Release {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::BootstrapFile;

    fn error(text: &str) -> RuleError {
        parse(text).unwrap().unwrap_err()
    }

    #[test]
    fn every_behaviour_can_be_chosen_or_is_refused_and_changes_only_its_rule() {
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
                    let Ok(own) = base.with_rules(&[change]) else {
                        assert_ne!(behaviour, row.behaviour, "{base} {change}");
                        continue;
                    };
                    assert_eq!(own.name().parse(), Ok(own));
                    let rules = own.rules();
                    assert!(change.is_in_force(&rules), "{own}");
                    let others = rules
                        .rows()
                        .into_iter()
                        .filter(|new| !before.contains(new) && new.as_change() != change);
                    let coupled = ["legacy_file_deletion", "bootstrap_file"];
                    assert!(
                        others
                            .into_iter()
                            .all(|new| coupled.contains(&new.name) && coupled.contains(&row.name)),
                        "{own}"
                    );
                    assert_eq!(rules.without(change.id()).unwrap().rows(), before, "{own}");
                    assert_eq!(
                        base.rules().with(change.id()).unwrap().rows(),
                        rules.rows(),
                        "{own}"
                    );
                }
            }
        }
    }

    #[test]
    fn a_rule_replaces_the_known_bug_of_its_base_and_yields_to_an_injected_one() {
        let own: Release = "3.9.2+empty-log-test=metadata-version-unknown"
            .parse()
            .unwrap();
        assert!(own.rules().quirks().all(|bug| bug.id != "KAFKA-20839"));
        assert_eq!(
            own.rules().with("KAFKA-20839").unwrap().rows(),
            Release::V3_9_2.rules().rows()
        );
        assert!(Release::V3_9_2 < own && own < Release::V4_0_0);
    }

    #[test]
    fn the_formatter_deletes_the_legacy_file_if_the_rule_names_it() {
        let file = |name: &str| {
            name.parse::<Release>()
                .unwrap()
                .rules()
                .storage
                .bootstrap_file
        };
        assert_eq!(
            file("4.4.0+legacy_file_deletion=Formatter"),
            BootstrapFile::ZeroCheckpointAndLegacyDeleted
        );
        assert_eq!(
            file("kip-1170+legacy_file_deletion=Nobody"),
            BootstrapFile::ZeroCheckpoint
        );
        assert_eq!(
            file("kip-1170+legacy_file_deletion=AfterCommit"),
            BootstrapFile::ZeroCheckpointAndLegacyDeleted
        );
    }

    #[test]
    fn mistakes_come_with_the_valid_choices() {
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
