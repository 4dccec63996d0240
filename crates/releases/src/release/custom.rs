//! A release that overrides rules (Kafka behaviours that vary by release) or runs real Kafka jars. Its name lists the overrides.

use std::cmp::Ordering;

use super::Release;
use super::runner::Jars;
use crate::RuleChange;
use crate::interner::Interner;

/// The interned payload of [`Release::Custom`].
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CustomRelease {
    pub(super) base: Release,
    /// Sorted, with each rule at most once.
    changes: Vec<RuleChange>,
    pub(super) name: String,
    /// The real Kafka jars that the controllers run; `None` if they run the simulator's model.
    pub(super) jars: Option<Jars>,
}

impl CustomRelease {
    pub(super) fn intern(
        base: Release,
        changes: Vec<RuleChange>,
        name: String,
        jars: Option<Jars>,
    ) -> Release {
        static ALL: Interner<CustomRelease> = Interner::new();
        Release::Custom(ALL.intern(CustomRelease {
            base,
            changes,
            name,
            jars,
        }))
    }
}

impl Release {
    pub(crate) fn with_rule(self, change: RuleChange) -> Release {
        let (base, mut changes) = (self.base(), self.changes().to_vec());
        changes.retain(|other| !other.targets_same_rule(change));
        changes.push(change);
        changes.sort_unstable();
        let name = changes
            .iter()
            .fold(base.to_string(), |name, change| format!("{name}+{change}"));
        CustomRelease::intern(base, changes, name, None)
    }

    /// The release of [`Release::ALL`] on which this one is based; `self` unless it is custom.
    #[must_use]
    pub const fn base(self) -> Release {
        match self {
            Release::Custom(custom) => custom.base,
            other => other,
        }
    }

    /// The rule overrides by which this release differs from its [base](Self::base).
    pub fn changes(self) -> &'static [RuleChange] {
        match self {
            Release::Custom(custom) => &custom.changes,
            _ => &[],
        }
    }
}

/// A custom release comes after its base, and before the next release.
impl Ord for Release {
    fn cmp(&self, other: &Self) -> Ordering {
        let key = |release: Release| {
            (
                release.index(),
                release.changes(),
                release.jars().map(|jars| (release.name(), jars)),
            )
        };
        key(*self).cmp(&key(*other))
    }
}

impl PartialOrd for Release {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
