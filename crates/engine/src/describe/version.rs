use records::feature::{FeatureTable, Line, MetadataVersion};

/// The name of a metadata.version, such as `4.4-IV2`, from the newest line that knows the level.
pub fn version_name(version: MetadataVersion) -> String {
    let known = |line: &Line| FeatureTable::of(*line).metadata_version(version);
    let info = Line::ALL.iter().rev().find_map(known);
    info.map_or_else(
        || format!("level {}", version.0),
        |info| info.name.to_owned(),
    )
}
