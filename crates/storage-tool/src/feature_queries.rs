//! The `kafka-storage` commands `version-mapping` and `feature-dependencies`, which query the feature table of a Kafka release.

use itertools::Itertools as _;
use records::feature::{METADATA_VERSION, MetadataVersion};
use releases::Rules;
use releases::storage::ToolCommands;

use crate::{levels, version};

/// Why a query fails.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FeatureQueryError {
    #[error("kafka-storage of {release} has no {command}: it came with 4.0")]
    NoSuchCommand {
        release: String,
        command: &'static str,
    },
    #[error("unknown release version {found}: expected one of {expected}")]
    UnknownVersion { found: String, expected: String },
    #[error("{found}: expected NAME=LEVEL with a number of 16 bits, such as group.version=1")]
    Syntax { found: String },
    /// The release does not know this level of metadata.version.
    #[error("metadata.version={found}: the levels of this release are {lowest} to {highest}")]
    UnknownLevel {
        found: i16,
        lowest: MetadataVersion,
        highest: MetadataVersion,
    },
    #[error("unknown feature {found}: this release has {expected}")]
    UnknownFeature { found: String, expected: String },
    #[error("{name}={found}: the levels of this feature are {lowest} to {highest}")]
    UnknownFeatureLevel {
        name: &'static str,
        found: i16,
        lowest: i16,
        highest: i16,
    },
}

/// The default feature levels for a metadata.version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VersionMapping {
    /// The requested release version.
    pub release_version: String,
    pub metadata_version: MetadataVersion,
    /// The default level of every feature except metadata.version, in the order of the release's feature table.
    pub features: Vec<(&'static str, i16)>,
}

/// The default levels at `release_version`, or at the newest production version if it is `None`.
pub fn version_mapping(
    rules: &Rules,
    release_version: Option<&str>,
) -> Result<VersionMapping, FeatureQueryError> {
    require_command(rules, "version-mapping")?;
    let table = rules.features;
    let newest = version::name_of(table, table.latest_production);
    let requested = release_version.unwrap_or(newest);
    let Some(info) = table.metadata_version_named(requested) else {
        let mut names = table.metadata_versions.iter().map(|info| info.name);
        return Err(FeatureQueryError::UnknownVersion {
            found: requested.to_owned(),
            expected: names.join(", "),
        });
    };
    Ok(VersionMapping {
        release_version: requested.to_owned(),
        metadata_version: info.version,
        features: table.default_levels(info.version).collect(),
    })
}

/// The dependencies of one feature level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FeatureDependencies {
    pub name: String,
    pub level: i16,
    /// Name of the level, if the feature is metadata.version.
    pub metadata_version: Option<&'static str>,
    /// The required features, as (name, minimum level, version name). Only metadata.version has a version name.
    pub dependencies: Vec<(&'static str, i16, Option<&'static str>)>,
}

/// The dependencies of `feature`, which has the form `NAME=LEVEL`.
pub fn feature_dependencies(
    rules: &Rules,
    feature: &str,
) -> Result<FeatureDependencies, FeatureQueryError> {
    require_command(rules, "feature-dependencies")?;
    let syntax_error = || FeatureQueryError::Syntax {
        found: feature.to_owned(),
    };
    let (name, level) = feature.split_once('=').ok_or_else(syntax_error)?;
    let name = name.trim();
    let level = level.trim().parse().map_err(|_| syntax_error())?;
    let table = rules.features;
    if name == METADATA_VERSION {
        let Some(info) = table.metadata_version(MetadataVersion(level)) else {
            return Err(FeatureQueryError::UnknownLevel {
                found: level,
                lowest: table.minimum_supported,
                highest: table.latest_testing,
            });
        };
        return Ok(FeatureDependencies {
            name: name.to_owned(),
            level,
            metadata_version: Some(info.name),
            dependencies: Vec::new(),
        });
    }
    let Some(definition) = table.feature(name) else {
        let names = table.features.iter().map(|feature| feature.name);
        return Err(FeatureQueryError::UnknownFeature {
            found: name.to_owned(),
            expected: names.chain([METADATA_VERSION]).sorted().join(", "),
        });
    };
    let Some(level_info) = definition.level(level) else {
        return Err(FeatureQueryError::UnknownFeatureLevel {
            name: definition.name,
            found: level,
            lowest: definition.minimum(),
            highest: definition.latest_testing(),
        });
    };
    let dependencies = levels::dependencies(rules, definition, level_info)
        .into_iter()
        .map(|(dependency, min_level)| {
            let version_name = (dependency == METADATA_VERSION)
                .then(|| version::name_of(table, MetadataVersion(min_level)));
            (dependency, min_level, version_name)
        });
    Ok(FeatureDependencies {
        name: name.to_owned(),
        level,
        metadata_version: None,
        dependencies: dependencies.collect(),
    })
}

fn require_command(rules: &Rules, command: &'static str) -> Result<(), FeatureQueryError> {
    match rules.storage.commands {
        ToolCommands::WithFeatureTables => Ok(()),
        ToolCommands::Basic => Err(FeatureQueryError::NoSuchCommand {
            release: rules.release.to_string(),
            command,
        }),
    }
}

#[cfg(test)]
mod tests {
    use releases::Release;

    use super::*;

    #[test]
    fn version_mapping_matches_kafka_storage() {
        let rules = Release::V4_0_2.rules();
        let mapping = version_mapping(&rules, None).unwrap();
        assert_eq!(
            (mapping.release_version.as_str(), mapping.metadata_version),
            ("4.0-IV3", MetadataVersion(25))
        );
        let defaults: Vec<i16> = mapping.features.iter().map(|(_, level)| *level).collect();
        assert_eq!(
            defaults,
            [1, 2, 1, 0],
            "kraft, transaction, group, eligible.leader.replicas"
        );
        let older = version_mapping(&rules, Some("3.9.0")).unwrap();
        assert_eq!(
            (older.release_version.as_str(), older.metadata_version),
            ("3.9.0", MetadataVersion(21))
        );
    }

    #[test]
    fn kraft_version_1_depends_on_metadata_version_before_4_0_2() {
        let dependencies = |release: Release, feature| {
            let result = feature_dependencies(&release.rules(), feature);
            result.unwrap().dependencies
        };
        let kraft = dependencies(Release::V4_0_1, "kraft.version=1");
        assert_eq!(kraft, [(METADATA_VERSION, 21, Some("3.9-IV0"))]);
        assert_eq!(dependencies(Release::V4_0_2, "kraft.version=1"), []);
        let elr = dependencies(Release::V4_4_0, "eligible.leader.replicas.version=1");
        assert_eq!(elr, [(METADATA_VERSION, 23, Some("4.0-IV1"))]);
    }

    #[test]
    fn unknown_names_are_reported() {
        let rules = Release::V4_1_2.rules();
        let error = |feature: &str| {
            feature_dependencies(&rules, feature)
                .unwrap_err()
                .to_string()
        };
        assert!(error("foo=1").contains("unknown feature foo"));
        assert!(error("foo").contains("NAME=LEVEL"));
        assert!(error("group.version=9").contains("0 to 1"));
        assert!(error("metadata.version=99").contains("7 to 29"));
        let error = |rules: &Rules, name| version_mapping(rules, name).unwrap_err().to_string();
        assert!(error(&rules, Some("nonsense")).contains("3.3-IV3"));
        assert!(error(&Release::V3_9_2.rules(), None).contains("3.9.2 has no version-mapping"));
    }
}
