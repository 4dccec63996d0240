//! The bootstrap records of a new cluster. [`choose`] selects their source, and [`BootstrapMetadata`] holds and validates them
//! (`4.4:metadata/…/metadata/bootstrap/BootstrapMetadata.java`, `4.3:…/BootstrapDirectory.java`).

mod choice;

use std::sync::Arc;

use image::{ApplyError, feature_record, known_version};
use records::feature::{FeatureTable, METADATA_VERSION, MetadataVersion};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::Rules;
use releases::bootstrap::{DefaultSource, LegacyFileLevel};

pub(crate) use self::choice::{Callback, Handling, handling};
pub use self::choice::{Choice, LegacyFile, ZeroCheckpoint, choose};

/// The source of the bootstrap records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BootstrapSource {
    /// `bootstrap.checkpoint` at this path.
    LegacyFile(String),
    /// The zero checkpoint (the snapshot at offset 0 and epoch 0), which Raft passed to the controller.
    ZeroCheckpoint,
    /// No file exists. The records contain the newest production metadata.version of the release.
    Default,
    /// No file exists. The records contain this metadata.version, taken from `inter.broker.protocol.version` (Kafka 3.9).
    Configured(String),
    /// No file exists, and the configured version is too old. The records contain this version, the oldest allowed (Kafka 3.9).
    Minimum(String),
}

impl BootstrapSource {
    pub fn description(&self) -> String {
        match self {
            BootstrapSource::LegacyFile(path) => {
                format!("the legacy file {path}")
            }
            BootstrapSource::ZeroCheckpoint => "the zero checkpoint".to_owned(),
            BootstrapSource::Default => "the release's default".to_owned(),
            BootstrapSource::Configured(name) => {
                format!("the configured metadata.version {name}")
            }
            BootstrapSource::Minimum(name) => {
                format!("the oldest metadata.version that may be, {name}")
            }
        }
    }

    /// Whether these records, which a controller has from its start, show that it has a legacy file.
    pub(crate) fn legacy_file(&self) -> LegacyFile {
        match self {
            BootstrapSource::LegacyFile(_) => LegacyFile::Present,
            BootstrapSource::ZeroCheckpoint
            | BootstrapSource::Default
            | BootstrapSource::Configured(_)
            | BootstrapSource::Minimum(_) => LegacyFile::Absent,
        }
    }

    /// A short identifier of the source: `legacy-file`, `zero-checkpoint`, `default`, `configured`.
    pub fn kind(&self) -> &'static str {
        match self {
            BootstrapSource::LegacyFile(_) => "legacy-file",
            BootstrapSource::ZeroCheckpoint => "zero-checkpoint",
            BootstrapSource::Default => "default",
            BootstrapSource::Configured(_) | BootstrapSource::Minimum(_) => "configured",
        }
    }
}

/// The content of the legacy bootstrap file, `bootstrap.checkpoint`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LegacyBootstrap {
    /// Path of the file, for messages.
    pub path: String,
    /// The metadata records in the file, in order.
    pub records: Vec<VersionedRecord>,
}

/// The bootstrap records that a controller would write into an empty log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BootstrapMetadata {
    records: Arc<[VersionedRecord]>,
    source: BootstrapSource,
}

/// Why the bootstrap records of a node are not valid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BootstrapError {
    /// No record contains a metadata.version.
    #[error("no metadata.version record among the {records} bootstrap records of {source_name}")]
    NoMetadataVersion {
        source_name: String,
        /// The number of bootstrap records.
        records: usize,
    },
    /// This Kafka release does not know the metadata.version level of the records.
    #[error("the bootstrap records of {source_name} are for another release: {reason}")]
    UnknownLevel {
        source_name: String,
        /// The level, and the levels that the release knows.
        reason: ApplyError,
    },
    /// The metadata.version is too old for a new cluster.
    #[error(
        "the bootstrap records of {source_name} name metadata.version {found}, which is below the minimum {minimum}"
    )]
    BelowMinimum {
        source_name: String,
        /// Name of the metadata.version in the records.
        found: String,
        /// Name of the oldest allowed metadata.version.
        minimum: String,
    },
    #[error("`inter.broker.protocol.version` is {0}, which this release does not know")]
    UnknownConfigured(String),
    /// Both the zero checkpoint and the `bootstrap.checkpoint` at this path hold bootstrap records, which the release forbids (KIP-1170).
    #[error("both the zero checkpoint and {0} hold bootstrap records")]
    BothFiles(String),
    /// No bootstrap file exists, and the release does not fall back to default records.
    #[error("neither the metadata log nor a bootstrap file holds bootstrap records")]
    MissingFile,
}

impl BootstrapMetadata {
    /// The bootstrap records of a node at its start: read from the legacy file, or else a default. `ibp_version` is the
    /// value of `inter.broker.protocol.version`, in releases that still have this setting.
    pub fn at_start(
        rules: &Rules,
        legacy: Option<LegacyBootstrap>,
        ibp_version: Option<&str>,
    ) -> Result<Self, BootstrapError> {
        match legacy {
            Some(file) => {
                let bootstrap =
                    Self::from_records(file.records, BootstrapSource::LegacyFile(file.path))?;
                match rules.bootstrap.legacy_file_level {
                    LegacyFileLevel::CheckedAtStart => {
                        bootstrap.check_minimum_version(rules.features)?;
                    }
                    LegacyFileLevel::CheckedAtActivation => {}
                }
                Ok(bootstrap)
            }
            None => Self::without_file(rules, ibp_version),
        }
    }

    fn without_file(rules: &Rules, ibp_version: Option<&str>) -> Result<Self, BootstrapError> {
        let features = rules.features;
        let latest = features.latest_production;
        match rules.bootstrap.default_source {
            DefaultSource::NewestProduction => {
                Ok(Self::from_version(latest, BootstrapSource::Default))
            }
            DefaultSource::Configured => {
                // An unset `inter.broker.protocol.version` defaults to the latest production version (`3.9:core/…/KafkaConfig.scala`).
                let version = match ibp_version {
                    None => latest,
                    Some(name) => {
                        features
                            .metadata_version_named(name)
                            .ok_or_else(|| BootstrapError::UnknownConfigured(name.to_owned()))?
                            .version
                    }
                };
                let minimum = features.minimum_bootstrap;
                if version < minimum {
                    let source = BootstrapSource::Minimum(version_name(features, minimum));
                    return Ok(Self::from_version(minimum, source));
                }
                Ok(Self::from_version(
                    version,
                    BootstrapSource::Configured(version_name(features, version)),
                ))
            }
        }
    }

    fn from_version(version: MetadataVersion, source: BootstrapSource) -> Self {
        let records = Arc::from([feature_record(METADATA_VERSION, version.0)]);
        BootstrapMetadata { records, source }
    }

    /// Creates the bootstrap metadata. Fails unless `records` contain a metadata.version; if there are several, the last one applies.
    pub fn from_records(
        records: Vec<VersionedRecord>,
        source: BootstrapSource,
    ) -> Result<Self, BootstrapError> {
        if last_feature_level(&records, METADATA_VERSION).is_none() {
            return Err(BootstrapError::NoMetadataVersion {
                source_name: source.description(),
                records: records.len(),
            });
        }
        Ok(BootstrapMetadata {
            records: records.into(),
            source,
        })
    }

    /// Fails if no file has supplied these records, and the release does not bootstrap without one.
    pub(crate) fn check_source(&self, rules: &Rules) -> Result<(), BootstrapError> {
        let is_from_file = matches!(
            self.source,
            BootstrapSource::LegacyFile(_) | BootstrapSource::ZeroCheckpoint
        );
        let without_files = choose(&rules.bootstrap, LegacyFile::Absent, ZeroCheckpoint::Absent);
        if is_from_file || without_files == Choice::Default {
            Ok(())
        } else {
            Err(BootstrapError::MissingFile)
        }
    }

    fn check_minimum_version(&self, features: &FeatureTable) -> Result<(), BootstrapError> {
        let version = self.metadata_version(features)?;
        let minimum = features.minimum_bootstrap;
        if version < minimum {
            return Err(BootstrapError::BelowMinimum {
                source_name: self.source.description(),
                found: version_name(features, version),
                minimum: version_name(features, minimum),
            });
        }
        Ok(())
    }

    /// The metadata.version of the records. Fails if the release does not know its level.
    pub fn metadata_version(
        &self,
        features: &FeatureTable,
    ) -> Result<MetadataVersion, BootstrapError> {
        known_version(features, self.feature_level(METADATA_VERSION)).map_err(|reason| {
            BootstrapError::UnknownLevel {
                source_name: self.source.description(),
                reason,
            }
        })
    }

    pub fn records(&self) -> &[VersionedRecord] {
        &self.records
    }

    pub fn source(&self) -> &BootstrapSource {
        &self.source
    }

    /// The level of a feature; 0 if no record contains it.
    pub fn feature_level(&self, name: &str) -> i16 {
        last_feature_level(&self.records, name).unwrap_or(0)
    }
}

fn last_feature_level(records: &[VersionedRecord], name: &str) -> Option<i16> {
    records
        .iter()
        .rev()
        .find_map(|record| match &record.record {
            MetadataRecord::FeatureLevel(feature) if feature.name == name => {
                Some(feature.feature_level)
            }
            _ => None,
        })
}

/// The name of a metadata.version, or its number if the release has no name for it.
pub(crate) fn version_name(features: &FeatureTable, version: MetadataVersion) -> String {
    features
        .metadata_version(version)
        .map_or_else(|| version.to_string(), |info| info.name.to_owned())
}
