//! Determines the `ZooKeeper` migration state when a Kafka 3.9 controller becomes active
//! (`3.9:metadata/…/controller/ActivationRecordsGenerator.java`).

use config::ZookeeperMigration;
use records::feature::{Capability, FeatureTable, MetadataVersion};
use records::metadata::{VersionedRecord, ZkMigrationStateRecord};

use crate::bootstrap::version_name;

/// The cluster never used `ZooKeeper`, or its state is not decided yet.
const NONE: i8 = 0;
/// The controller waits for the metadata to be copied from `ZooKeeper`. This state precedes `MIGRATION`, despite its higher code
/// (`3.9:metadata/…/migration/ZkMigrationState.java`).
pub(crate) const PRE_MIGRATION: i8 = 2;
/// Dual-write mode: metadata goes to both `ZooKeeper` and the log.
const MIGRATION: i8 = 1;
const POST_MIGRATION: i8 = 3;

/// Whether the migration has begun and is not complete.
pub(crate) fn is_in_progress(state: i8) -> bool {
    matches!(state, PRE_MIGRATION | MIGRATION)
}

/// The initial state of a new cluster, and the message to log.
pub(crate) fn initial_state(config: ZookeeperMigration) -> ZkStep {
    let (state, text) = match config {
        ZookeeperMigration::Disabled => (
            NONE,
            "the ZooKeeper migration state NONE is written, as for any new cluster",
        ),
        ZookeeperMigration::Enabled => (
            PRE_MIGRATION,
            "pre-migration mode: until ZooKeeper's metadata has been taken over, nothing else may be written",
        ),
    };
    ZkStep {
        record: Some(state_record(state)),
        messages: vec![text.to_owned()],
    }
}

/// What an activation writes and logs about the migration from `ZooKeeper`.
#[derive(Default)]
pub(crate) struct ZkStep {
    pub(crate) record: Option<VersionedRecord>,
    pub(crate) messages: Vec<String>,
}

/// Returns the state record to write, if any, and the log messages for an activation on a non-empty log. An error is fatal.
pub(crate) fn continue_migration(
    config: ZookeeperMigration,
    features: &FeatureTable,
    version: MetadataVersion,
    state: i8,
) -> Result<ZkStep, String> {
    let name = version_name(features, version);
    let mut messages = Vec::new();
    if version == features.minimum_supported {
        messages.push(format!(
            "the log names no metadata.version and is read as {name}"
        ));
    }
    let is_enabled = config == ZookeeperMigration::Enabled;
    if !features.supports(version, Capability::ZkMigration) {
        return if is_enabled {
            Err(format!(
                "the cluster is at metadata.version {name}, which does not support it"
            ))
        } else {
            Ok(ZkStep {
                record: None,
                messages,
            })
        };
    }
    messages.push(format!(
        "the ZooKeeper migration state is {}",
        state_name(state)
    ));
    let mut record = None;
    match state {
        NONE if is_enabled => return Err("the cluster was created without ZooKeeper".to_owned()),
        PRE_MIGRATION => {
            if !features.supports(version, Capability::MetadataTransactions) {
                messages.push(
                    "the log is not empty before the migration: part of one may stand in it"
                        .to_owned(),
                );
            }
        }
        MIGRATION if is_enabled => messages.push(
            "the migration goes on, since zookeeper.metadata.migration.enable is true".to_owned(),
        ),
        MIGRATION => {
            messages.push(
                "the migration is completed, since zookeeper.metadata.migration.enable is false"
                    .to_owned(),
            );
            record = Some(state_record(POST_MIGRATION));
        }
        POST_MIGRATION if is_enabled => messages.push(
            "zookeeper.metadata.migration.enable has no effect, since the migration is completed"
                .to_owned(),
        ),
        NONE | POST_MIGRATION => {}
        other => {
            return Err(format!(
                "the migration is in state {other}, which activation does not know"
            ));
        }
    }
    Ok(ZkStep { record, messages })
}

fn state_name(state: i8) -> &'static str {
    match state {
        NONE => "NONE",
        PRE_MIGRATION => "PRE_MIGRATION",
        MIGRATION => "MIGRATION",
        POST_MIGRATION => "POST_MIGRATION",
        _ => "ZK",
    }
}

fn state_record(zk_migration_state: i8) -> VersionedRecord {
    let record = ZkMigrationStateRecord {
        zk_migration_state,
        ..Default::default()
    };
    VersionedRecord::new(0, record)
}
