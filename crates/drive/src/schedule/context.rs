use records::feature::{UnstableFeatureVersions, VersionRange};
use releases::Rules;

/// The facts about the release that are needed to read commands and to write responses.
#[derive(Clone, Debug)]
pub(super) struct ScheduleContext {
    pub rules: Rules,
    pub unstable: UnstableFeatureVersions,
}

impl ScheduleContext {
    /// All features that a server of this release supports, sorted by name.
    pub(super) fn supported_features(&self) -> Vec<(&'static str, VersionRange)> {
        let mut supported: Vec<_> = self
            .rules
            .features
            .supported_features(self.unstable)
            .into_iter()
            .collect();
        supported.sort_by_key(|(name, _)| *name);
        supported
    }
}
