//! Chooses the initial metadata.version of a cluster.

use config::ServerConfig;
use itertools::Itertools as _;
use records::feature::{
    FeatureTable, MetadataVersion, MetadataVersionInfo, UnstableFeatureVersions,
};
use releases::Rules;
use releases::storage::{DefaultReleaseVersion, UnknownReleaseVersion};

use crate::ValidationError;

/// The name of a metadata.version, such as `4.0-IV3`; `unknown` if `table` does not have it.
pub(crate) fn name_of(table: &'static FeatureTable, version: MetadataVersion) -> &'static str {
    table
        .metadata_version(version)
        .map_or("unknown", |info| info.name)
}

/// A metadata.version that was requested by name, as `(requesting option or config key, version)`.
pub(crate) type NamedVersion = (&'static str, &'static MetadataVersionInfo);

/// The version that `--release-version` or `inter.broker.protocol.version` requests; `None` if neither does.
pub(crate) fn requested(
    rules: &Rules,
    config: &ServerConfig,
    release_version: Option<&str>,
) -> Result<Option<NamedVersion>, ValidationError> {
    let configured = match rules.storage.default_release_version {
        DefaultReleaseVersion::InterBrokerProtocolOrNewest
        | DefaultReleaseVersion::InterBrokerProtocolOrProduction => {
            config.inter_broker_protocol_version.as_deref()
        }
        DefaultReleaseVersion::Newest => None,
    };
    let requested = release_version
        .map(|name| ("--release-version", name))
        .or(configured.map(|name| ("inter.broker.protocol.version", name)));
    let Some((option, name)) = requested else {
        return Ok(None);
    };
    let version = parse(rules, option, name, config.unstable_feature_versions)?;
    Ok(Some((option, version)))
}

/// The version that was requested by name or as a feature level, or the default.
pub(crate) fn choose(
    rules: &Rules,
    config: &ServerConfig,
    named_version: Option<NamedVersion>,
    feature_level: Option<i16>,
) -> Result<&'static MetadataVersionInfo, ValidationError> {
    let table = rules.features;
    let unstable = config.unstable_feature_versions;
    // With the legacy defaults, `--feature` overrides a named version, and the default is never an unstable version.
    let uses_legacy_defaults = rules.storage.default_release_version
        == DefaultReleaseVersion::InterBrokerProtocolOrProduction;
    let named_version = named_version.filter(|_| !uses_legacy_defaults || feature_level.is_none());
    let version_info = match (named_version, feature_level) {
        (Some((other, _)), Some(_)) => return Err(ValidationError::ConflictingVersions { other }),
        (Some((_, version)), None) => version,
        (None, Some(level)) => table
            .metadata_version(MetadataVersion(level))
            .ok_or_else(|| {
                let found = format!("level {level} (--feature metadata.version={level})");
                ValidationError::UnknownVersion {
                    found,
                    expected: describe_supported(table, unstable),
                }
            })?,
        (None, None) if uses_legacy_defaults => newest(table, UnstableFeatureVersions::Disabled),
        (None, None) => newest(table, unstable),
    };
    if unstable == UnstableFeatureVersions::Disabled && !table.is_production(version_info.version) {
        return Err(ValidationError::UnstableVersion {
            found: version_info.name,
            newest: name_of(table, table.latest_production),
        });
    }
    Ok(version_info)
}

/// Checks that a new cluster can be bootstrapped at `version`, which must not be too old.
pub(crate) fn check_bootstrap(
    rules: &Rules,
    version: &'static MetadataVersionInfo,
) -> Result<(), ValidationError> {
    let table = rules.features;
    if version.version < table.minimum_bootstrap {
        return Err(ValidationError::VersionTooOld {
            found: version.name,
            minimum: name_of(table, table.minimum_bootstrap),
        });
    }
    Ok(())
}

fn parse(
    rules: &Rules,
    option: &str,
    name: &str,
    unstable: UnstableFeatureVersions,
) -> Result<&'static MetadataVersionInfo, ValidationError> {
    let table = rules.features;
    let version = table.metadata_version_named(name);
    let unknown_version = |expected| ValidationError::UnknownVersion {
        found: format!("{name} ({option})"),
        expected,
    };
    match rules.storage.unknown_release_version {
        // These releases fail with an exception for an unknown name, and do not check stability at this point.
        UnknownReleaseVersion::Unexpected => {
            version.ok_or_else(|| unknown_version(describe_supported(table, unstable)))
        }
        UnknownReleaseVersion::RefusedWithList => {
            let is_usable = |info: &&MetadataVersionInfo| {
                unstable == UnstableFeatureVersions::Enabled || table.is_production(info.version)
            };
            let usable = table.metadata_versions.iter().filter(is_usable);
            let mut names = usable.map(|info| info.name);
            version
                .filter(is_usable)
                .ok_or_else(|| unknown_version(format!("one of {}", names.join(", "))))
        }
    }
}

fn newest(
    table: &'static FeatureTable,
    unstable: UnstableFeatureVersions,
) -> &'static MetadataVersionInfo {
    let version = match unstable {
        UnstableFeatureVersions::Disabled => table.latest_production,
        UnstableFeatureVersions::Enabled => table.latest_testing,
    };
    table
        .metadata_version(version)
        .expect("a line knows its newest versions")
}

fn describe_supported(table: &'static FeatureTable, unstable: UnstableFeatureVersions) -> String {
    let (first, last) = (table.minimum_supported, newest(table, unstable).version);
    let [first_name, last_name] = [first, last].map(|version| name_of(table, version));
    format!("{first_name} to {last_name}, or a level from {first} to {last}")
}
