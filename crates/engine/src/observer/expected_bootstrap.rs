//! Derives what an activation must write to an empty log from the disk, the configuration and the release.
//!
//! This reimplements `4.4:metadata/…/controller/ActivationRecordsGenerator.java` on purpose: it shares no code with the controller.

use disk::path;
use image::feature_record;
use image::parts::configs::BROKER;
use invariants::{ExpectedBootstrap, ObservedActivation, SourceKind};
use quorum_controller::Activation;
use raft_log::checkpoint::{BOOTSTRAP_SNAPSHOT_ID, SnapshotState, parse_name};
use raft_log::legacy;
use records::OffsetAndEpoch;
use records::feature::{
    Capability, ELIGIBLE_LEADER_REPLICAS_VERSION, METADATA_VERSION, MetadataVersion,
};
use records::metadata::{ConfigRecord, MetadataRecord, VersionedRecord, ZkMigrationStateRecord};
use releases::Rules;
use releases::bootstrap::{BothFiles, DefaultSource, ZeroCheckpointUse};
use releases::controller::{ElrConfigRecord, ZkStateRecord};
use world::Machine;

use super::activation::{checkpoint_content, legacy_records, source};

/// The initial ZooKeeper migration states (`3.9:metadata/…/migration/ZkMigrationState.java`).
const ZK_NONE: i8 = 0;
const ZK_PRE_MIGRATION: i8 = 2;

/// The complete snapshots on disk, which Kafka calls frozen.
pub(super) fn snapshots(machine: &Machine) -> impl Iterator<Item = OffsetAndEpoch> {
    let files = machine.disk().files_in(machine.partition_dir());
    let snapshots = files.filter_map(|file| parse_name(file.name).ok().flatten());
    snapshots
        .filter(|snapshot| snapshot.state == SnapshotState::Frozen)
        .map(|snapshot| snapshot.id)
}

pub(super) fn latest_snapshot(machine: &Machine) -> Option<OffsetAndEpoch> {
    snapshots(machine).max()
}

/// The records of the zero checkpoint (the snapshot at offset 0), or else of the legacy `bootstrap.checkpoint`.
/// `None` if the node has run before.
pub(super) fn formatted_records(machine: &Machine) -> Option<Vec<VersionedRecord>> {
    let mut files = machine.disk().files_in(machine.partition_dir());
    let has_log = files.any(|file| {
        file.size() > 0 && raft_log::FileKind::from_name(file.name) == raft_log::FileKind::Segment
    });
    if has_log || latest_snapshot(machine) > Some(BOOTSTRAP_SNAPSHOT_ID) {
        return None;
    }
    let zero_checkpoint_records = checkpoint_content(machine, BOOTSTRAP_SNAPSHOT_ID).1;
    Some(if zero_checkpoint_records.is_empty() {
        legacy_records(machine)
    } else {
        zero_checkpoint_records
    })
}

/// Combines an activation with its expected records, for the invariants.
pub(super) fn observed_activation(
    activation: &Activation,
    machine: &Machine,
    end_offset: i64,
) -> ObservedActivation {
    let source = source(activation);
    let formatted = match source {
        SourceKind::LegacyFile => legacy_records(machine),
        SourceKind::ZeroCheckpoint => checkpoint_content(machine, BOOTSTRAP_SNAPSHOT_ID).1,
        SourceKind::Default | SourceKind::Configured | SourceKind::None => Vec::new(),
    };
    ObservedActivation {
        epoch: activation.epoch,
        source,
        expected: if source == SourceKind::None {
            Vec::new()
        } else {
            allowed_bootstraps(machine)
        },
        formatted,
        written: activation.records.clone(),
        end_offset,
    }
}

/// The bootstrap sources that the activation may use, with their records, in order of precedence.
fn allowed_bootstraps(machine: &Machine) -> Vec<ExpectedBootstrap> {
    let rules = machine.started_rules();
    let zero_checkpoint_records = checkpoint_content(machine, BOOTSTRAP_SNAPSHOT_ID).1;
    let legacy_file = path::join(machine.metadata_dir(), legacy::FILE_NAME);
    let has_legacy = machine.disk().peek(&legacy_file).is_some();
    let zero_checkpoint_has_precedence =
        !has_legacy || rules.bootstrap.both_files != BothFiles::LegacyFile;
    // Without a legacy file, expect the zero checkpoint if the unmodified release reads it, even if a rule override turns that off.
    let uses_zero_checkpoint = !zero_checkpoint_records.is_empty()
        && zero_checkpoint_has_precedence
        && (reads_zero_checkpoint(rules)
            || !has_legacy && reads_zero_checkpoint(&rules.release.rules()));
    let mut sources = Vec::new();
    if uses_zero_checkpoint {
        sources.push((SourceKind::ZeroCheckpoint, zero_checkpoint_records));
    }
    // A listener receives only the latest snapshot, so the controller may never receive a superseded zero checkpoint.
    if !uses_zero_checkpoint || latest_snapshot(machine) != Some(BOOTSTRAP_SNAPSHOT_ID) {
        sources.push(if has_legacy {
            (SourceKind::LegacyFile, legacy_records(machine))
        } else {
            default_bootstrap(machine)
        });
    }
    let with_extra_records = |(source, mut records): (SourceKind, Vec<VersionedRecord>)| {
        records.extend(extra_records(machine, &records));
        ExpectedBootstrap::new(source, records)
    };
    sources.into_iter().map(with_extra_records).collect()
}

fn reads_zero_checkpoint(rules: &Rules) -> bool {
    matches!(
        rules.bootstrap.zero_checkpoint,
        ZeroCheckpointUse::ReplacesSource | ZeroCheckpointUse::IsBootstrap
    )
}

fn default_bootstrap(machine: &Machine) -> (SourceKind, Vec<VersionedRecord>) {
    let features = machine.started_rules().features;
    let (source, version) = match machine.started_rules().bootstrap.default_source {
        DefaultSource::NewestProduction => (SourceKind::Default, features.latest_production),
        DefaultSource::Configured => {
            let name = machine
                .started_config()
                .server()
                .lines // The raw properties.
                .get("inter.broker.protocol.version");
            let configured = name.and_then(|name| features.metadata_version_named(name.trim()));
            let version = configured.map_or(features.latest_production, |info| info.version);
            (
                SourceKind::Configured,
                version.max(features.minimum_bootstrap),
            )
        }
    };
    (source, vec![feature_record(METADATA_VERSION, version.0)])
}

/// The records that an activation writes after the bootstrap records.
fn extra_records(machine: &Machine, records: &[VersionedRecord]) -> Vec<VersionedRecord> {
    let level = |name: &str| {
        let last_level = records
            .iter()
            .rev()
            .find_map(|record| match &record.record {
                MetadataRecord::FeatureLevel(feature) if feature.name == name => {
                    Some(feature.feature_level)
                }
                _ => None,
            });
        last_level.unwrap_or(0)
    };
    let rules = machine.started_rules();
    let config = machine.started_config().server();
    let version = MetadataVersion(level(METADATA_VERSION));
    let mut extra_records = Vec::new();
    if rules.controller.zk_state_record == ZkStateRecord::InTransaction
        && rules
            .features
            .supports(version, Capability::MetadataTransactions)
    {
        let zk_migration_state = match config.zookeeper_migration {
            config::ZookeeperMigration::Disabled => ZK_NONE,
            config::ZookeeperMigration::Enabled => ZK_PRE_MIGRATION,
        };
        let record = ZkMigrationStateRecord {
            zk_migration_state,
            ..Default::default()
        };
        extra_records.push(VersionedRecord::new(0, record));
    }
    if rules.controller.elr_config_record == ElrConfigRecord::WhenElrEnabled
        && level(ELIGIBLE_LEADER_REPLICAS_VERSION) > 0
    {
        let record = ConfigRecord {
            resource_type: BROKER,
            name: "min.insync.replicas".to_owned(),
            value: Some(config.min_insync_replicas.to_string()),
            ..Default::default()
        };
        extra_records.push(VersionedRecord::new(0, record));
    }
    extra_records
}
