use strum::{IntoStaticStr, VariantArray};

/// The progress of an upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Stage {
    /// A rolling restart (roll) has moved some nodes to the new release.
    PartialRoll,
    /// All nodes run the new release.
    Roll,
    /// Individual features were upgraded on the new release.
    FeatureUpgrade,
    /// The upgrade was finalized: `upgrade --release-version`, or `upgrade --metadata` before Kafka 4.0.
    Finalization,
    /// Levels that the initial release does not support were finalized, and downgraded again.
    FeatureDowngrade,
}

impl Stage {
    /// Every stage, in the order of an upgrade.
    pub const ALL: &[Stage] = Self::VARIANTS;

    /// The name in JSON.
    pub fn name(self) -> &'static str {
        self.into()
    }
}
