//! Describes controller activations (becoming the active controller), and reads bootstrap records and snapshots from a machine's disk.

use bytes::Bytes;
use disk::{Disk, path};
use invariants::observation::SnapshotContent;
use invariants::{SourceKind, sets_metadata_version};
use quorum_controller::{Activation, Atomicity, BootstrapSource, LogContent};
use raft_log::batch::read_batches;
use raft_log::checkpoint::{self, Checkpoint};
use raft_log::legacy::{self, LegacyFile};
use records::build::Schemas;
use records::control::{ControlRecord, VotersRecord};
use records::metadata::VersionedRecord;
use records::{NodeId, OffsetAndEpoch};
use releases::Release;
use world::Machine;

use super::event_data::ActivationDecision;

/// A summary of one controller activation, for the activation table of a report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActivationRow {
    pub node: NodeId,
    pub release: Release,
    pub epoch: i32,
    /// A sentence that describes how this release decides whether the log is empty.
    pub log_rule: &'static str,
    pub source: SourceKind,
    pub bootstrap_records: usize,
    /// The controller's [`ActivationDecision`], as text.
    pub text: String,
}

/// The source of the bootstrap records.
pub fn source(activation: &Activation) -> SourceKind {
    match &activation.source {
        None => SourceKind::None,
        Some(BootstrapSource::LegacyFile(_)) => SourceKind::LegacyFile,
        Some(BootstrapSource::ZeroCheckpoint) => SourceKind::ZeroCheckpoint,
        Some(BootstrapSource::Default) => SourceKind::Default,
        Some(BootstrapSource::Configured(_) | BootstrapSource::Minimum(_)) => {
            SourceKind::Configured
        }
    }
}

pub(super) fn decision(activation: &Activation) -> ActivationDecision {
    ActivationDecision {
        log_is_empty: activation.log == LogContent::Empty,
        aborted_transaction: activation.aborted_transaction,
        source: source(activation),
        bootstrap_records: activation.bootstrap_records,
        records: activation.records.len(),
        in_transaction: activation.atomicity == Atomicity::MayBeSplit,
        metadata_version: activation.metadata_version.clone(),
    }
}

pub(super) fn legacy_path(machine: &Machine) -> String {
    path::join(machine.metadata_dir(), legacy::FILE_NAME)
}

/// The records of `bootstrap.checkpoint`; empty if the file is missing or unreadable.
pub fn legacy_records(machine: &Machine) -> Vec<VersionedRecord> {
    let file = machine.disk().peek(&legacy_path(machine));
    let parsed = file.and_then(|file| LegacyFile::parse(legacy::FILE_NAME, &file).ok());
    parsed.map_or_else(Vec::new, |file| file.records().cloned().collect())
}

/// Whether `bootstrap.checkpoint` exists, and has no readable record.
pub(super) fn has_empty_legacy_file(machine: &Machine) -> bool {
    machine.disk().file(&legacy_path(machine)).is_some() && legacy_records(machine).is_empty()
}

/// The zero checkpoint and `bootstrap.checkpoint`. A missing file is empty.
pub(super) fn bootstrap_files(machine: &Machine) -> [Bytes; 2] {
    [
        snapshot_file(machine, checkpoint::BOOTSTRAP_SNAPSHOT_ID),
        machine
            .disk()
            .peek(&legacy_path(machine))
            .unwrap_or_default(),
    ]
}

/// The voter set, if any, and the metadata records of a snapshot on disk.
pub fn checkpoint_content(
    machine: &Machine,
    id: OffsetAndEpoch,
) -> (Option<VotersRecord>, Vec<VersionedRecord>) {
    let records = data_records(&snapshot_file(machine, id)).collect();
    (snapshot_voters(machine, id), records)
}

pub(super) fn snapshot_voters(machine: &Machine, id: OffsetAndEpoch) -> Option<VotersRecord> {
    let file = snapshot_file(machine, id);
    let parse = || {
        Checkpoint::new("", id, file.clone())
            .control_records()
            .unwrap_or_default()
    };
    let control = machine.disk().shared_files().cached(&file, (), parse);
    control.iter().find_map(|record| match record {
        ControlRecord::KRaftVoters(voters) => Some(voters.clone()),
        _ => None,
    })
}

/// Whether a snapshot on disk sets metadata.version, and whether it has any metadata records.
pub(super) fn classify_snapshot(machine: &Machine, id: OffsetAndEpoch) -> (SnapshotContent, bool) {
    let file = snapshot_file(machine, id);
    *machine.disk().shared_files().cached(&file, (), || {
        if data_records(&file).any(|record| sets_metadata_version(&record)) {
            (SnapshotContent::WithMetadataVersion, true)
        } else {
            (
                SnapshotContent::WithoutMetadataVersion,
                data_records(&file).next().is_some(),
            )
        }
    })
}

pub(super) fn snapshot_file(machine: &Machine, id: OffsetAndEpoch) -> Bytes {
    let path = path::join(machine.partition_dir(), &checkpoint::snapshot_file_name(id));
    machine.disk().peek(&path).unwrap_or_default()
}

/// The metadata records of a snapshot file, up to the first error.
pub(crate) fn data_records(file: &Bytes) -> impl Iterator<Item = VersionedRecord> + use<> {
    data_values(file).filter_map(|value| Schemas::Declared.decode(&value).ok())
}

/// Like [`data_records`], but without decoding the records.
pub(super) fn data_values(file: &Bytes) -> impl Iterator<Item = Bytes> + use<> {
    let batches = read_batches("", file, 0).map_while(Result::ok);
    let data = batches.filter(|batch| !batch.is_control());
    data.flat_map(|batch| batch.records().map_while(Result::ok))
        .filter_map(|record| record.value)
}
