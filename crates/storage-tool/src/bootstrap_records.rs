//! Builds the feature level records with which a new cluster is bootstrapped.

use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use records::metadata::{VersionedRecord, feature_record};

use crate::levels::Levels;

/// Returns the records: `metadata.version` first, then every other feature with a level above 0, sorted by name. `kraft.version` is
/// omitted, because it is stored in a Raft control record instead.
pub(crate) fn from_levels(levels: &Levels) -> Vec<VersionedRecord> {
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
            from_levels(&levels),
            [
                feature_record("metadata.version", 21),
                feature_record("group.version", 1)
            ]
        );
    }
}
