use records::feature::{UnstableFeatureVersions, VersionRange};
use releases::Rules;

/// The release rules and settings that are needed to parse commands and to format responses.
#[derive(Clone, Debug)]
pub(super) struct ScheduleContext {
    pub rules: Rules,
    pub unstable: UnstableFeatureVersions,
}

impl ScheduleContext {
    /// All features that a server of this release supports, sorted by name.
    pub(super) fn supported_features(&self) -> Vec<(&'static str, VersionRange)> {
        let mut supported = Vec::from_iter(self.rules.features.supported_features(self.unstable));
        supported.sort_by_key(|(name, _)| *name);
        supported
    }
}
