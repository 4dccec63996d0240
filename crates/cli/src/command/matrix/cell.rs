//! Computes one cell of the matrix: starts a controller on a prepared disk, and records how it bootstraps.

use invariants::SourceKind;
use raft_log::FileKind;
use raft_log::batch::read_batches;
use records::feature::{FeatureTable, MetadataVersion, ReleaseLine};
use records::metadata::{MetadataRecord, VersionedRecord};
use rehearse::{PhaseVerdict, Plan, PlannedNode, rehearse};
use releases::Release;
use scenario::action::QuorumKind;
use world::SimDisk;

use super::fixture::{DirectoryState, Fixture, PARTITION_DIR};

/// A row of the matrix.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Disk {
    FormattedBy(Release),
    InState(DirectoryState),
}

impl Disk {
    pub(super) fn formatter(self) -> Option<Release> {
        match self {
            Disk::FormattedBy(release) => Some(release),
            Disk::InState(_) => None,
        }
    }

    pub(super) fn label(self) -> String {
        match self {
            Disk::FormattedBy(release) => format!("formatted by {release}"),
            Disk::InState(state) => format!("state {}", state.number()),
        }
    }
}

/// The result of starting release `server` on a disk.
pub(super) struct Cell {
    pub disk: Disk,
    pub quorum: QuorumKind,
    pub server: Release,
    pub outcome: CellOutcome,
}

/// How a controller bootstraps, or why it does not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CellOutcome {
    /// Whether the controller became active, but ignored the bootstrap records that `format` wrote.
    pub loses_formatted_records: bool,
    /// Whether the controller deleted `bootstrap.checkpoint`.
    pub deletes_legacy_file: bool,
    /// Whether the controller became active, found no leader, or exited.
    pub verdict: PhaseVerdict,
    pub source: SourceKind,
    pub record_count: usize,
    pub write: Option<WriteMode>,
    pub metadata_version: Option<&'static str>,
    pub exit_reason: Option<String>,
}

/// How the controller wrote the bootstrap records to the metadata log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WriteMode {
    Transaction,
    AtomicBatch,
}

impl WriteMode {
    pub(super) fn name(self) -> &'static str {
        match self {
            WriteMode::Transaction => "transaction",
            WriteMode::AtomicBatch => "atomic-batch",
        }
    }
}

impl CellOutcome {
    /// Starts `server` on a copy of a prepared disk.
    pub(super) fn compute(fixture: &Fixture, server: Release) -> Self {
        let node = PlannedNode {
            config: fixture.config.clone(),
            disk: fixture.disk.clone(),
            release: server,
        };
        let id = fixture.config.node_id();
        let mut run = rehearse(&Plan::new(vec![node]));
        let mut phase = run.phases.pop().expect("a rehearsal has a phase");
        let node = phase.nodes.remove(&id).expect("the node was started");
        let activation = node.deciding_activation();
        let records = activation.map_or_default(|activation| activation.records.clone());
        let source = activation.map_or(SourceKind::None, |activation| activation.source);
        let write = if has_transaction(&node.disk) {
            WriteMode::Transaction
        } else {
            WriteMode::AtomicBatch
        };
        CellOutcome {
            loses_formatted_records: phase.verdict == PhaseVerdict::Active
                && fixture
                    .expected_source
                    .is_some_and(|expected| expected != source),
            deletes_legacy_file: fixture.is_legacy_file_deleted_on(&node.disk),
            verdict: phase.verdict,
            source,
            record_count: records.len(),
            write: (!records.is_empty()).then_some(write),
            metadata_version: records
                .iter()
                .rev()
                .find_map(|record| metadata_version_name(record, server)),
            exit_reason: node.refusal,
        }
    }

    /// The cell's label: the source of the bootstrap records, or the reason why none were written.
    pub(super) fn label(&self) -> &'static str {
        match (self.verdict, self.source) {
            (PhaseVerdict::Exited, _) => "exits",
            (PhaseVerdict::NoLeader, _) => "no leader",
            (PhaseVerdict::Active, SourceKind::None) => "writes nothing",
            (PhaseVerdict::Active, SourceKind::LegacyFile) => "legacy file",
            (PhaseVerdict::Active, SourceKind::ZeroCheckpoint) => "zero checkpoint",
            (PhaseVerdict::Active, SourceKind::Default) => "default",
            (PhaseVerdict::Active, SourceKind::Configured) => "configuration",
        }
    }
}

fn has_transaction(disk: &SimDisk) -> bool {
    let files = disk.files_in(PARTITION_DIR);
    let mut segments = files.filter(|file| FileKind::from_name(file.name) == FileKind::Segment);
    segments.any(|segment| {
        let content = segment.content();
        let batches = read_batches(segment.name, &content, 0).map_while(Result::ok);
        batches.filter(|batch| !batch.is_control()).any(|batch| {
            let data = batch.records().filter_map(Result::ok);
            data.filter_map(|view| VersionedRecord::decode(view.value.as_deref()?).ok())
                .any(|entry| matches!(entry.record, MetadataRecord::BeginTransaction(_)))
        })
    })
}

fn metadata_version_name(record: &VersionedRecord, server: Release) -> Option<&'static str> {
    let MetadataRecord::FeatureLevel(feature) = &record.record else {
        return None;
    };
    let level = MetadataVersion(feature.feature_level);
    let lookup = |line: &ReleaseLine| FeatureTable::for_line(*line).metadata_version(level);
    let info = ReleaseLine::ALL
        .iter()
        .rev()
        .find_map(lookup)
        .or_else(|| server.rules().features.metadata_version(level))
        .filter(|_| feature.name == "metadata.version")?;
    Some(info.name)
}
