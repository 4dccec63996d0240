/// The progress of an upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Stage {
    /// Some nodes run the new release.
    PartialRoll,
    /// All nodes run the new release.
    Roll,
    /// Individual features were upgraded on the new release.
    FeatureUpgrade,
    /// The upgrade was finalized: `upgrade --release-version`, or before 4.0 `upgrade --metadata`.
    Finalization,
    /// Levels that the first release does not support were finalized, and downgraded again.
    FeatureDowngrade,
}

impl Stage {
    /// Every stage, in the order of an upgrade.
    pub const ALL: &[Stage] = &[
        Stage::PartialRoll,
        Stage::Roll,
        Stage::FeatureUpgrade,
        Stage::Finalization,
        Stage::FeatureDowngrade,
    ];

    /// The name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Stage::PartialRoll => "partial-roll",
            Stage::Roll => "roll",
            Stage::FeatureUpgrade => "feature-upgrade",
            Stage::Finalization => "finalization",
            Stage::FeatureDowngrade => "feature-downgrade",
        }
    }
}
