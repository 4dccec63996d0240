//! [`FeatureTable`]: the features that a release line (a minor release with its patches) supports.

use determinism::java::{HashTable, hash_string};

use super::{Capability, METADATA_VERSION, MetadataVersion, MetadataVersionInfo, ReleaseLine};

/// The features of one release line. All patch releases of a line share this table.
///
/// The unstable `metadata.version` levels of Kafka 3.7 to 3.9 were each redefined by the next minor release.
#[derive(Debug, PartialEq, Eq)]
pub struct FeatureTable {
    pub line: ReleaseLine,
    /// Levels of `metadata.version` in ascending order, without gaps.
    pub metadata_versions: &'static [MetadataVersionInfo],
    /// Highest level that can be finalized while unstable feature versions are disabled.
    pub latest_production: MetadataVersion,
    /// Highest level that can be finalized at all.
    pub latest_testing: MetadataVersion,
    /// Lowest level at which the software runs.
    pub minimum_supported: MetadataVersion,
    /// Lowest level that bootstrap records may contain.
    pub minimum_bootstrap: MetadataVersion,
    /// All features except `metadata.version`, in the order in which Kafka declares them.
    pub features: &'static [Feature],
}

/// One feature other than `metadata.version`.
#[derive(Debug, PartialEq, Eq)]
pub struct Feature {
    /// The name, such as `transaction.version`.
    pub name: &'static str,
    /// Levels in ascending order from 0, without gaps.
    pub levels: &'static [FeatureLevel],
    /// Highest level that is not unstable.
    pub latest_production: i16,
}

/// A feature level, and the levels of other features that it requires.
#[derive(Debug, PartialEq, Eq)]
pub struct FeatureLevel {
    pub level: i16,
    /// Kafka's name of the level, such as `TV_2`.
    pub name: &'static str,
    /// From this metadata.version on, the level is the default.
    pub bootstrap_metadata_version: MetadataVersion,
    /// The features that this level requires, as `(name, minimum level)`.
    pub dependencies: &'static [(&'static str, i16)],
}

/// The setting `unstable.feature.versions.enable`: it decides whether a process supports unstable levels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnstableFeatureVersions {
    /// The process supports only production levels.
    Disabled,
    Enabled,
}

/// The lowest and highest level of a feature that a process supports, both inclusive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VersionRange {
    pub min: i16,
    pub max: i16,
}

impl VersionRange {
    /// Whether `level` is in the range, ends included.
    pub fn contains(self, level: i16) -> bool {
        (self.min..=self.max).contains(&level)
    }
}

impl Feature {
    /// The highest level, including unstable ones.
    pub fn latest_testing(&self) -> i16 {
        self.levels.last().map_or(0, |level| level.level)
    }

    pub fn minimum(&self) -> i16 {
        self.levels.first().map_or(0, |level| level.level)
    }

    /// The level with this number.
    pub fn level(&self, level: i16) -> Option<&FeatureLevel> {
        self.levels
            .iter()
            .find(|candidate| candidate.level == level)
    }

    /// The level in a cluster that is formatted at `metadata_version` if no level is requested.
    pub fn default_level(&self, metadata_version: MetadataVersion) -> i16 {
        let mut levels = self.levels.iter().rev();
        let default = levels.find(|level| level.bootstrap_metadata_version <= metadata_version);
        default.map_or(0, |level| level.level)
    }
}

impl FeatureTable {
    /// The description of a level of `metadata.version`; `None` if this release line does not have it.
    pub fn metadata_version(
        &self,
        version: MetadataVersion,
    ) -> Option<&'static MetadataVersionInfo> {
        self.metadata_versions
            .iter()
            .find(|info| info.version == version)
    }

    /// Resolves a user-supplied version; `None` if it is unknown. `text` is the name of a level, such as `3.9-IV0`, or a release, such
    /// as `3.9` or `3.9.1`. A release means its newest production level. The name may be that of an unstable level.
    ///
    /// Source: `4.4:server-common/src/main/java/org/apache/kafka/server/common/MetadataVersion.java`,
    /// `fromVersionString`, which is the same on all branches. 3.9 also accepts names of releases before `KRaft`;
    /// they have no level here.
    pub fn metadata_version_named(&self, text: &str) -> Option<&'static MetadataVersionInfo> {
        let mut segments = text.trim_end_matches('.').splitn(3, '.');
        let name = match (segments.next(), segments.next(), segments.next()) {
            (Some(first), Some(second), Some(_)) => &text[..=first.len() + second.len()],
            _ => text,
        };
        let mut newest_first = self.metadata_versions.iter().rev();
        newest_first.find(|info| {
            info.name == name || (info.release() == name && self.is_production(info.version))
        })
    }

    /// Whether a level of `metadata.version` is production-ready rather than unstable.
    pub fn is_production(&self, version: MetadataVersion) -> bool {
        version <= self.latest_production
    }

    /// Whether this release line supports `capability` at the given metadata.version.
    pub fn supports(&self, version: MetadataVersion, capability: Capability) -> bool {
        capability
            .since(self.line)
            .is_some_and(|since| version >= since)
    }

    /// A feature other than `metadata.version`.
    pub fn feature(&self, name: &str) -> Option<&'static Feature> {
        self.features.iter().find(|feature| feature.name == name)
    }

    /// The name and the default level at `version` of each of [`Self::features`], which include `kraft.version`.
    pub fn default_levels(
        &self,
        version: MetadataVersion,
    ) -> impl Iterator<Item = (&'static str, i16)> {
        self.features
            .iter()
            .map(move |feature| (feature.name, feature.default_level(version)))
    }

    /// The features that a controller of this release line advertises when it registers: each feature with a supported level of at
    /// least 1. They are in the iteration order of a Java `HashMap` with an initial capacity of 1.
    ///
    /// Source: `4.4:metadata/src/main/java/org/apache/kafka/controller/QuorumFeatures.java`, which is the same on all
    /// branches.
    pub fn supported_features(
        &self,
        unstable: UnstableFeatureVersions,
    ) -> Vec<(&'static str, VersionRange)> {
        let metadata_range = VersionRange {
            min: self.minimum_supported.0,
            max: match unstable {
                UnstableFeatureVersions::Disabled => self.latest_production.0,
                UnstableFeatureVersions::Enabled => self.latest_testing.0,
            },
        };
        let others = self.features.iter().map(|feature| {
            let max = match unstable {
                UnstableFeatureVersions::Disabled => feature.latest_production,
                UnstableFeatureVersions::Enabled => feature.latest_testing(),
            };
            (
                feature.name,
                VersionRange {
                    min: feature.minimum(),
                    max,
                },
            )
        });
        let mut supported = vec![(METADATA_VERSION, metadata_range)];
        supported.extend(others.filter(|(_, range)| range.max > 0));
        HashTable::with_capacity(1).sort(&mut supported, |(name, _)| hash_string(name));
        supported
    }
}
