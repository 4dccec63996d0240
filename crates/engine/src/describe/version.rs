use records::build::Build;
use records::feature::{FeatureTable, MetadataVersion, ReleaseLine};

/// The name of a metadata.version, such as `4.4-IV2`, from the newest release line that defines the level. If a custom
/// Kafka build adds the level or promotes it to production, the name comes from that build.
pub fn version_name(version: MetadataVersion) -> String {
    let from_release = |line: &ReleaseLine| FeatureTable::for_line(*line).metadata_version(version);
    let from_custom_build = |build: &Build| build.features.metadata_version(version);
    let is_promoted = |build: &&Build| {
        build.features.is_production(version)
            && !FeatureTable::for_line(build.features.line).is_production(version)
    };
    let info = Build::all()
        .filter(is_promoted)
        .find_map(from_custom_build)
        .or_else(|| ReleaseLine::ALL.iter().rev().find_map(from_release))
        .or_else(|| Build::all().find_map(from_custom_build));
    info.map_or_else(
        || format!("level {}", version.0),
        |info| info.name.to_owned(),
    )
}
