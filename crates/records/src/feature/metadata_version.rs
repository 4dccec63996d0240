//! The levels of `metadata.version`, and their descriptions in each release line (a minor release with its patches).

use std::fmt;

/// A level of the feature `metadata.version`. A number has the same meaning in every release line, except for the
/// levels that are still unstable in Kafka 3.9 and older (see [`FeatureTable`](super::FeatureTable)). Each release line defines
/// which levels exist, and their names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MetadataVersion(pub i16);

impl fmt::Display for MetadataVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

/// The description of a level of `metadata.version` in one release line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MetadataVersionInfo {
    pub version: MetadataVersion,
    /// The name, such as `3.9-IV0`.
    pub name: &'static str,
    /// Whether this level changed the format of the metadata. A downgrade across such a level may lose metadata.
    pub changes_metadata: MetadataChange,
    /// Version of the fetch request that brokers send to each other.
    pub replica_fetch_version: i16,
    /// Version of the list-offsets request that brokers send to each other.
    pub list_offsets_version: i16,
}

/// Whether a level of `metadata.version` changed the format of metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetadataChange {
    /// A downgrade to the previous level is lossless.
    None,
    /// A downgrade to the previous level may lose metadata.
    Changed,
}

impl MetadataVersionInfo {
    /// The release for which the level was made: `3.9` for `3.9-IV0`.
    pub fn release(&self) -> &'static str {
        self.name
            .split_once('-')
            .map_or(self.name, |(release, _)| release)
    }
}
