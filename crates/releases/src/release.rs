//! The releases that can be simulated, and the rule set of each.

use std::fmt;

use records::feature::ReleaseLine;

mod custom;
mod jars;
mod runner;
mod unknown;

pub use custom::CustomRelease;
pub use unknown::{UnknownRelease, nearest};

/// The behaviour that the patch releases of one minor version (a release line) share. Known bugs and [patches](crate::known_bugs::PATCHES)
/// describe the differences between them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RuleSet {
    V3_7,
    /// Kafka 3.8.x, the last line without dynamic quorums (KIP-853).
    V3_8,
    /// Kafka 3.9.x, the last line with `ZooKeeper`.
    V3_9,
    V4_0,
    V4_1,
    V4_2,
    V4_3,
    V4_4,
    /// The first drafts of KIP-1170 (bootstrap records in the snapshot at offset 0). Whatever they do not specify follows 4.4.
    Kip1170,
}

impl RuleSet {
    /// All rule sets, oldest first. KIP-1170 comes last.
    pub const ALL: [RuleSet; 9] = [
        RuleSet::V3_7,
        RuleSet::V3_8,
        RuleSet::V3_9,
        RuleSet::V4_0,
        RuleSet::V4_1,
        RuleSet::V4_2,
        RuleSet::V4_3,
        RuleSet::V4_4,
        RuleSet::Kip1170,
    ];

    /// The release line with the schemas and feature levels of this rule set. For KIP-1170, the line is 4.4.
    pub fn line(self) -> ReleaseLine {
        match self {
            RuleSet::V3_7 => ReleaseLine::V3_7,
            RuleSet::V3_8 => ReleaseLine::V3_8,
            RuleSet::V3_9 => ReleaseLine::V3_9,
            RuleSet::V4_0 => ReleaseLine::V4_0,
            RuleSet::V4_1 => ReleaseLine::V4_1,
            RuleSet::V4_2 => ReleaseLine::V4_2,
            RuleSet::V4_3 => ReleaseLine::V4_3,
            RuleSet::V4_4 | RuleSet::Kip1170 => ReleaseLine::V4_4,
        }
    }

    /// The name of the rule set, such as `3.9` or `kip-1170`.
    pub fn name(self) -> &'static str {
        match self {
            RuleSet::Kip1170 => "kip-1170",
            published => published.line().name(),
        }
    }
}

impl fmt::Display for RuleSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Declares [`Release`] from the variant, name and rule set of each release, oldest first.
macro_rules! releases {
    ($($(#[$doc:meta])* $variant:ident = $name:literal in $rule_set:ident,)+) => {
        /// A Kafka release, the drafts of KIP-1170, or a custom variant of either.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum Release {
            $($(#[$doc])* $variant,)+
            /// A release with overridden rules ([`Release::with_rules`]), or one that runs real Kafka jars instead of the model.
            Custom(&'static CustomRelease),
        }

        impl Release {
            /// All releases, oldest first. KIP-1170 comes last.
            pub const ALL: [Release; [$($name),+].len()] = [$(Release::$variant),+];

            /// The name of the release, such as `3.9.1` or `kip-1170`.
            pub fn name(self) -> &'static str {
                match self {
                    $(Release::$variant => $name,)+
                    Release::Custom(custom) => &custom.name,
                }
            }

            pub fn rule_set(self) -> RuleSet {
                [$(RuleSet::$rule_set),+][self.index()]
            }

            /// The position in [`Self::ALL`] of this release or, if it is custom, of the release on which it is based.
            pub(crate) const fn index(self) -> usize {
                enum Index { $($variant),+ }
                match self {
                    $(Release::$variant => Index::$variant as usize,)+
                    Release::Custom(custom) => custom.base.index(),
                }
            }
        }
    };
}

releases! {
    V3_7_2 = "3.7.2" in V3_7,
    V3_8_1 = "3.8.1" in V3_8,
    V3_9_0 = "3.9.0" in V3_9,
    V3_9_1 = "3.9.1" in V3_9,
    V3_9_2 = "3.9.2" in V3_9,
    V4_0_0 = "4.0.0" in V4_0,
    V4_0_1 = "4.0.1" in V4_0,
    V4_0_2 = "4.0.2" in V4_0,
    V4_1_0 = "4.1.0" in V4_1,
    V4_1_1 = "4.1.1" in V4_1,
    V4_1_2 = "4.1.2" in V4_1,
    V4_2_0 = "4.2.0" in V4_2,
    V4_2_1 = "4.2.1" in V4_2,
    V4_2_2 = "4.2.2" in V4_2,
    V4_3_0 = "4.3.0" in V4_3,
    V4_3_1 = "4.3.1" in V4_3,
    V4_3_2 = "4.3.2" in V4_3,
    V4_4_0 = "4.4.0" in V4_4,
    /// KIP-1170 as first drafted; never released.
    Kip1170 = "kip-1170" in Kip1170,
}

impl Release {
    /// The release in [`Self::ALL`] with exactly this name, if any.
    pub(crate) fn built_in(name: &str) -> Option<Release> {
        Self::ALL.into_iter().find(|release| release.name() == name)
    }

    /// The name for use in a sentence, such as `Kafka 4.4.0`.
    pub fn title(self) -> String {
        match self {
            Release::Kip1170 => {
                "kip-1170: KIP-1170 as first drafted, over 4.4 in what the drafts leave open"
                    .to_owned()
            }
            Release::Custom(_) if self.runs_on_jars() => format!("{self}: Kafka's own classes"),
            Release::Custom(custom) => format!(
                "{self}: {} with other rules; no release of Kafka",
                custom.base
            ),
            _ => format!("Kafka {self}"),
        }
    }

    /// The published Kafka release that this one is based on: 4.4.0 for KIP-1170, and `self` if it is published.
    #[must_use]
    pub fn published(self) -> Release {
        match self.base() {
            Release::Kip1170 => Release::V4_4_0,
            published => published,
        }
    }
}

/// The releases in `first..=last`.
pub(crate) const fn between(first: Release, last: Release) -> &'static [Release] {
    let all: &[Release] = &Release::ALL;
    all.split_at(last.index() + 1).0.split_at(first.index()).1
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_round_trips() {
        for release in Release::ALL {
            assert_eq!(release.name().parse(), Ok(release));
            assert_eq!(Release::ALL[release.index()], release);
        }
    }

    #[test]
    fn an_unknown_name_suggests_the_nearest_release() {
        let nearest = |text: &str| text.parse::<Release>().unwrap_err().nearest;
        assert_eq!(nearest("4.1.7"), Release::V4_1_2);
        assert_eq!(nearest("4.4"), Release::V4_4_0);
        assert_eq!(nearest("kip1170"), Release::Kip1170);
        assert_eq!(nearest("3.9.3"), Release::V3_9_2);
    }
}
