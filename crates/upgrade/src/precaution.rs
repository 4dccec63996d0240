//! [`Precaution`]: what the operator of a path does to follow the checklist of an upgrade.

use releases::KnownBug;

/// The workaround of some hazards, as the operator of a path takes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Precaution {
    /// Before a node changes its release, every node writes a snapshot.
    SnapshotBeforeRoll,
    /// Before a node changes its release, the topic configs that another release refuses are deleted.
    DeleteConfigs,
    /// Features are raised by name instead of with `--release-version`, while that would include kraft.version.
    FeaturesByName,
    /// A minute passes before kraft.version is raised.
    WaitBeforeDynamicQuorum,
    /// A retired controller registers once on the new release.
    RenewRetiredControllers,
    /// An upgrade is only sent if its dry run succeeds.
    DryRunFirst,
    /// An upgrade is only sent if every voter runs a release with that level.
    CheckVoters,
    /// ELR is enabled or disabled only while every partition has a leader and no ELR. Otherwise the path ends.
    CheckPartitions,
}

impl Precaution {
    /// The ticket that reports how `--release-version` makes a static quorum dynamic.
    pub const MADE_DYNAMIC: &str = "KAFKA-21426";

    /// Each precaution, with the hazards that it avoids.
    pub const ALL: [(Precaution, &[&str]); 8] = [
        (
            Self::SnapshotBeforeRoll,
            &["first-level-too-old", "lowered-level-in-the-log"],
        ),
        (
            Self::DeleteConfigs,
            &["stored-config-rejected", KnownBug::KAFKA_19851.id],
        ),
        (
            Self::FeaturesByName,
            &[
                KnownBug::KAFKA_18979.id,
                "kraft-version-only-pretends",
                Self::MADE_DYNAMIC,
            ],
        ),
        (
            Self::WaitBeforeDynamicQuorum,
            &["voter-of-a-lost-directory"],
        ),
        (
            Self::RenewRetiredControllers,
            &["retired-controller-blocks-upgrade"],
        ),
        (Self::DryRunFirst, &[KnownBug::REFUSED_UPGRADE.id]),
        (
            Self::CheckVoters,
            &["unregistered-voter-of-a-dynamic-quorum"],
        ),
        (
            Self::CheckPartitions,
            &[
                "elr-enabled-while-offline",
                "elr-disabled-while-in-use",
                KnownBug::ELR_NOT_IN_SNAPSHOT.id,
            ],
        ),
    ];

    /// `None` if no path can take the workaround of this hazard.
    pub fn against(hazard: &str) -> Option<Self> {
        let row = Self::ALL.iter().find(|(_, names)| names.contains(&hazard));
        row.map(|(precaution, _)| *precaution)
    }
}
