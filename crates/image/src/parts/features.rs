//! Finalized features (`4.4:metadata/…/image/FeaturesImage.java`, `FeaturesDelta.java`).

use std::collections::BTreeMap;

use determinism::java::{HashTable, hash_string};
use imbl::OrdMap;
use records::feature::{
    ELIGIBLE_LEADER_REPLICAS_VERSION, FeatureTable, KRAFT_VERSION, METADATA_VERSION,
    MetadataVersion,
};
use records::metadata::{FeatureLevelRecord, VersionedRecord, ZkMigrationStateRecord};
use releases::controller::{KRaftVersionFeatureRecord, ZkMigration};
use releases::mutant;

use crate::{ApplyError, Dialect, entry_hash};

pub use records::metadata::feature_record;

/// The finalized level of every feature, and before Kafka 4.0 the state of the migration from `ZooKeeper`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FeaturesImage {
    pub(crate) metadata_version: Option<MetadataVersion>,
    pub(crate) levels: OrdMap<String, i16>,
    pub(crate) zk_migration_state: i8,
}

impl FeaturesImage {
    /// The finalized metadata.version; `None` until a record sets it.
    pub fn metadata_version(&self) -> Option<MetadataVersion> {
        self.metadata_version
    }

    /// The finalized level of a feature other than metadata.version; 0 if it is not finalized.
    pub fn level(&self, name: &str) -> i16 {
        self.levels.get(name).copied().unwrap_or(0)
    }

    /// All finalized features except metadata.version, ordered by name.
    pub fn levels(&self) -> impl Iterator<Item = (&str, i16)> {
        self.levels
            .iter()
            .map(|(name, level)| (name.as_str(), *level))
    }

    /// All levels by name, with `version` as the level of metadata.version.
    pub fn levels_with(&self, version: Option<MetadataVersion>) -> BTreeMap<String, i16> {
        let version = version.map(|version| (METADATA_VERSION, version.0));
        let levels = self.levels().chain(version);
        levels
            .map(|(name, level)| (name.to_owned(), level))
            .collect()
    }

    /// The state of the migration from `ZooKeeper`. 0: none; 1: migration; 2: pre-migration; 3: post-migration; 4: `ZooKeeper` mode.
    pub fn zk_migration_state(&self) -> i8 {
        self.zk_migration_state
    }

    pub fn is_elr_enabled(&self) -> bool {
        self.level(ELIGIBLE_LEADER_REPLICAS_VERSION) >= 1
    }

    /// A copy with only the metadata.version and the migration state, whose entries are added to `hash`.
    pub(crate) fn without_levels(&self, hash: &mut u64) -> Self {
        let version = self.metadata_version.map(|version| version.0);
        rehash(hash, METADATA_VERSION, None, version);
        rehash(
            hash,
            ZK_STATE_HASH_KEY,
            None,
            nonzero_state(self.zk_migration_state),
        );
        FeaturesImage {
            levels: OrdMap::new(),
            ..*self
        }
    }

    pub fn is_empty(&self) -> bool {
        self.metadata_version.is_none() && self.levels.is_empty() && self.zk_migration_state == 0
    }

    pub(crate) fn apply(
        &mut self,
        record: &FeatureLevelRecord,
        dialect: &Dialect,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        if record.name == METADATA_VERSION {
            let version = known_version(dialect.features, record.feature_level)?;
            let old = self.metadata_version.replace(version).map(|v| v.0);
            rehash(hash, METADATA_VERSION, old, Some(version.0));
            return Ok(());
        }
        match (record.name.as_str(), dialect.kraft_version_record) {
            (KRAFT_VERSION, KRaftVersionFeatureRecord::Skipped) => {}
            _ if record.feature_level == 0 && mutant!(dialect.mutants, DisabledFeatureStays) => {}
            _ if record.feature_level == 0 => {
                let old = self.levels.remove(&record.name);
                rehash(hash, &record.name, old, None);
            }
            _ => {
                let old = self
                    .levels
                    .insert(record.name.clone(), record.feature_level);
                rehash(hash, &record.name, old, Some(record.feature_level));
            }
        }
        Ok(())
    }

    pub(crate) fn apply_zk_state(
        &mut self,
        record: &ZkMigrationStateRecord,
        dialect: &Dialect,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        match dialect.zk_migration {
            // Migration support was removed. 4.0:metadata/…/controller/QuorumController.java accepts the record only to read old logs.
            ZkMigration::Gone => Ok(()),
            ZkMigration::Supported => {
                let state = record.zk_migration_state;
                if !(0..=4).contains(&state) {
                    return Err(ApplyError::UnknownValue {
                        record: "ZkMigrationStateRecord",
                        field: "zkMigrationState",
                        value: i64::from(state),
                    });
                }
                let old = nonzero_state(self.zk_migration_state);
                rehash(hash, ZK_STATE_HASH_KEY, old, nonzero_state(state));
                self.zk_migration_state = state;
                Ok(())
            }
        }
    }

    /// Appends the feature records of a snapshot. metadata.version comes first, because it determines how later records are read.
    pub(crate) fn write(&self, version: MetadataVersion, out: &mut Vec<VersionedRecord>) {
        out.push(feature_record(METADATA_VERSION, version.0));
        // Kafka copies the levels from one Java hash map into another, so the record order depends on both maps.
        let mut levels: Vec<_> = self.levels.iter().collect();
        HashTable::new().sort(&mut levels, |(name, _)| hash_string(name));
        HashTable::with_capacity(1).sort(&mut levels, |(name, _)| hash_string(name));
        for (name, level) in levels {
            out.push(feature_record(name, *level));
        }
    }
}

/// The metadata.version with this level; an error if it is not in the release's `features`.
pub fn known_version(features: &FeatureTable, level: i16) -> Result<MetadataVersion, ApplyError> {
    let version = MetadataVersion(level);
    if features.metadata_version(version).is_some() {
        return Ok(version);
    }
    Err(ApplyError::UnknownMetadataVersion {
        level,
        lowest: features.minimum_supported.0,
        highest: features.latest_testing.0,
    })
}

/// The name under which the state of the migration is hashed. No feature has this name.
const ZK_STATE_HASH_KEY: &str = "zookeeper migration state";

fn nonzero_state(state: i8) -> Option<i16> {
    (state != 0).then_some(i16::from(state))
}

/// Updates the image's `hash` for a feature whose level changes from `old` to `new`. `None` means that it is not finalized.
fn rehash(hash: &mut u64, name: &str, old: Option<i16>, new: Option<i16>) {
    let level_hash =
        |level: i16| entry_hash::hash_fields("feature", &[name.as_bytes(), &level.to_be_bytes()]);
    if let Some(old) = old {
        *hash = hash.wrapping_sub(level_hash(old));
    }
    if let Some(new) = new {
        *hash = hash.wrapping_add(level_hash(new));
    }
}
