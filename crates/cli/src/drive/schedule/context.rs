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
    pub(super) fn supported_features(&self) -> Vec<(String, VersionRange)> {
        let mut supported = self.rules.features.supported_features(self.unstable);
        supported.sort_by_key(|(name, _)| *name);
        let to_owned = |(name, range): (&str, _)| (name.to_owned(), range);
        supported.into_iter().map(to_owned).collect()
    }
}
