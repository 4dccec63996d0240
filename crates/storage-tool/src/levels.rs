//! Determines and validates the initial level of each feature.

use std::collections::BTreeMap;

use config::{ServerConfig, parse_java_integer};
use itertools::Itertools as _;
use records::feature::{
    Feature, FeatureLevel, KRAFT_VERSION, METADATA_VERSION, MetadataVersionInfo,
    UnstableFeatureVersions,
};
use records::metadata::{VersionedRecord, feature_record};
use releases::Rules;
use releases::storage::{FormatKRaftVersion, FormatOptions};

use crate::{QuorumFlag, ValidationError};

const METADATA_VERSION_3_9_IV0: i16 = 21;

/// Levels by feature name, including `metadata.version` and `kraft.version`.
pub(crate) type Levels = BTreeMap<String, i16>;

/// Reads the `--feature NAME=LEVEL` options. If a name appears several times, the last one applies.
pub(crate) fn parse_requested(features: &[String]) -> Result<Levels, ValidationError> {
    let mut levels = Levels::new();
    for feature in features {
        let parsed = feature
            .split_once('=')
            .and_then(|(name, level)| Some((name.trim(), parse_java_integer(level.trim())?)));
        let (name, level) = parsed.ok_or_else(|| ValidationError::FeatureSyntax {
            found: feature.clone(),
        })?;
        levels.insert(name.to_owned(), level);
    }
    Ok(levels)
}

/// The initial levels of a cluster at `version`: the requested ones, and the defaults for all others.
pub(crate) fn effective_levels(
    rules: &Rules,
    config: &ServerConfig,
    quorum: &QuorumFlag,
    version: &MetadataVersionInfo,
    requested: &Levels,
) -> Result<Levels, ValidationError> {
    let table = rules.features;
    let version_level = (METADATA_VERSION.to_owned(), version.version.0);
    if rules.storage.format_options != FormatOptions::FeaturesAndQuorum {
        return Ok(Levels::from([version_level]));
    }
    let is_unknown = |name: &&String| *name != METADATA_VERSION && table.feature(name).is_none();
    if let Some(name) = requested.keys().find(is_unknown).cloned() {
        let names = table.features.iter().map(|feature| feature.name);
        let known = names.sorted().join(", ");
        return Err(ValidationError::UnknownFeature { name, known });
    }
    let mut levels = requested.clone();
    levels.extend([version_level]);
    for feature in table.features {
        let level = requested.get(feature.name).copied();
        let level = if feature.name == KRAFT_VERSION {
            kraft_version(rules, config, quorum, level)?
        } else {
            level.unwrap_or_else(|| feature.default_level(version.version))
        };
        levels.insert(feature.name.to_owned(), level);
    }
    for feature in table.features {
        check_level(rules, feature, config.unstable_feature_versions, &levels)?;
    }
    Ok(levels)
}

fn kraft_version(
    rules: &Rules,
    config: &ServerConfig,
    quorum: &QuorumFlag,
    requested: Option<i16>,
) -> Result<i16, ValidationError> {
    let is_dynamic = match rules.storage.kraft_version {
        FormatKRaftVersion::WithoutStaticVoters => config.quorum_voters.is_empty(),
        FormatKRaftVersion::WithQuorumFlag => *quorum != QuorumFlag::None,
        FormatKRaftVersion::WithInitialVoters => matches!(
            quorum,
            QuorumFlag::Standalone | QuorumFlag::InitialControllers(_)
        ),
    };
    match (requested, is_dynamic) {
        (Some(0), true) => Err(ValidationError::DynamicQuorumVersionMismatch),
        (Some(level), false) if level != 0 => {
            Err(ValidationError::StaticQuorumVersionMismatch { level })
        }
        (Some(level), _) => Ok(level),
        (None, _) => Ok(i16::from(is_dynamic)),
    }
}

/// Checks that the level of `feature` in `levels` exists, is stable (unless unstable ones are enabled), and has its dependencies met.
fn check_level(
    rules: &Rules,
    feature: &'static Feature,
    unstable: UnstableFeatureVersions,
    levels: &Levels,
) -> Result<(), ValidationError> {
    let chosen_level = levels[feature.name];
    let is_usable = |level: &&FeatureLevel| {
        unstable == UnstableFeatureVersions::Enabled || level.level <= feature.latest_production
    };
    let Some(level) = feature.level(chosen_level).filter(is_usable) else {
        let numbers = feature
            .levels
            .iter()
            .filter(is_usable)
            .map(|level| level.level);
        let mut expected = format!("one of the levels {}", numbers.format(", "));
        if feature.level(chosen_level).is_some() {
            expected += ", or unstable.feature.versions.enable=true";
        }
        return Err(ValidationError::FeatureLevel {
            name: feature.name.to_owned(),
            found: chosen_level,
            expected,
        });
    };
    let mut requirements = dependencies(rules, feature, level);
    if chosen_level > 0 {
        requirements.push((METADATA_VERSION, rules.features.minimum_bootstrap.0));
    }
    for (dependency, min_level) in requirements {
        let actual = levels.get(dependency).copied().unwrap_or(0);
        if actual < min_level {
            let name = feature.name.to_owned();
            return Err(ValidationError::Dependency {
                name,
                level: chosen_level,
                dependency,
                min_level,
                found: actual,
            });
        }
    }
    Ok(())
}

/// The dependencies of a feature level, as `(feature name, minimum level)`.
pub(crate) fn dependencies(
    rules: &Rules,
    feature: &Feature,
    level: &FeatureLevel,
) -> Vec<(&'static str, i16)> {
    let mut requirements = level.dependencies.to_vec();
    // In releases that derive kraft.version from a command-line flag, level 1 requires metadata.version 3.9-IV0.
    let needs_metadata_version =
        rules.storage.kraft_version != FormatKRaftVersion::WithoutStaticVoters;
    if needs_metadata_version && feature.name == KRAFT_VERSION && level.level == 1 {
        requirements.push((METADATA_VERSION, METADATA_VERSION_3_9_IV0));
    }
    requirements
}

/// The records of the levels: `metadata.version` first, then every other feature with a level above 0, sorted by name. `kraft.version` is
/// omitted, because it is stored in a Raft control record instead.
pub(crate) fn bootstrap_records(levels: &Levels) -> Vec<VersionedRecord> {
    let others = levels
        .iter()
        .filter(|(name, level)| *name != METADATA_VERSION && *name != KRAFT_VERSION && **level > 0);
    let version = levels.get_key_value(METADATA_VERSION);
    version
        .into_iter()
        .chain(others)
        .map(|(name, level)| feature_record(name, *level))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metadata_version_is_first_and_kraft_version_is_omitted() {
        let levels = [
            ("kraft.version", 1),
            ("metadata.version", 21),
            ("group.version", 1),
            ("share.version", 0),
        ];
        let levels = Levels::from(levels.map(|(name, level)| (name.to_owned(), level)));
        assert_eq!(
            bootstrap_records(&levels),
            [
                feature_record("metadata.version", 21),
                feature_record("group.version", 1)
            ]
        );
    }
}
