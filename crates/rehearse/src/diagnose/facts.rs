//! Reads facts from a node's disk without starting a process on it.

use config::meta_properties::{self, MetaProperties};
use disk::{Disk, path};
use engine::observer::LogBatches;
use invariants::records;
use itertools::Itertools as _;
use node::NodeConfig;
use raft_log::batch::{Batch, read_batches};
use raft_log::checkpoint::{parse_name, snapshot_file_name};
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::quorum_state::{self, QuorumStateFile};
use raft_log::{Corrupt, legacy};
use records::control::{ControlRecord, Voter};
use records::{NodeId, OffsetAndEpoch, ReplicaKey, Uuid};
use world::{Machine, SimDisk};

use crate::plan::PlannedNode;
use crate::stored::meta_property_in;

/// The ids, voters, log range and damage that the files of one node record.
#[derive(Clone, Debug, Default)]
pub struct NodeFacts {
    pub node: NodeId,
    /// The directory that contains `meta.properties` and the metadata log.
    pub metadata_dir: String,
    pub cluster_id: Option<String>,
    pub directory_id: Option<Uuid>,
    /// The last kraft.version in the log, or else in the newest snapshot.
    pub kraft_version: i16,
    /// The last voters record and its location, or `None` if there is none.
    pub voters: Option<(FileLocation, Vec<Voter>)>,
    /// The ids in `controller.quorum.voters`.
    pub configured_voters: Vec<NodeId>,
    /// The voters in the last leader change record.
    pub led_voters: Vec<NodeId>,
    /// The log start offset and the log end offset.
    pub log: (i64, i64),
    pub last_epoch: Option<i32>,
    /// The candidate and the epoch of the node's last vote.
    pub vote: Option<(ReplicaKey, i32)>,
    /// Each location that sets metadata.version, in order of precedence: the log, snapshots, `bootstrap.checkpoint`.
    pub metadata_versions: Vec<(FileLocation, i16)>,
    /// Whether the log segments contain any record other than Raft control records.
    pub holds_metadata: bool,
    /// Files that a controller cannot use, with the reason.
    pub damage: Vec<(FileLocation, String)>,
    pub(super) batches: LogBatches,
}

/// A location on a disk.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FileLocation {
    pub file: String,
    pub at: Position,
}

/// A location in a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Position {
    #[default]
    Whole,
    Byte(u64),
    /// A Kafka record offset.
    Offset(i64),
}

impl FileLocation {
    pub(super) fn whole_file(file: String) -> Self {
        let at = Position::Whole;
        FileLocation { file, at }
    }
}

impl std::fmt::Display for FileLocation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.file)?;
        match self.at {
            Position::Whole => Ok(()),
            Position::Byte(byte) => write!(f, ", byte {byte}"),
            Position::Offset(offset) => write!(f, ", offset {offset}"),
        }
    }
}

impl NodeFacts {
    /// Reads a machine's disk.
    pub fn of(machine: &Machine) -> Self {
        Self::read(machine.config(), machine.disk())
    }

    /// Reads the disk of a node before its start.
    pub fn of_planned(node: &PlannedNode) -> Self {
        Self::read(&node.config, &node.disk)
    }

    /// The voters that the node uses at startup: those in the log from kraft.version 1 on, or else those in the configuration.
    pub fn voter_ids(&self) -> Vec<NodeId> {
        match self.dynamic_voters() {
            Some(voters) => voters.iter().map(|voter| NodeId(voter.voter_id)).collect(),
            None => self.configured_voters.clone(),
        }
    }

    /// The voters in the log, from kraft.version 1 on.
    pub(super) fn dynamic_voters(&self) -> Option<&[Voter]> {
        let (_, voters) = self.voters.as_ref()?;
        (self.kraft_version > 0).then_some(voters)
    }

    /// The voters in the last voters record, whatever the kraft.version.
    pub(crate) fn stored_voters(&self) -> impl Iterator<Item = &Voter> {
        self.voters.iter().flat_map(|(_, voters)| voters)
    }

    pub(crate) fn stored_voter(&self, id: NodeId) -> Option<&Voter> {
        self.stored_voters().find(|voter| voter.voter_id == id.0)
    }

    pub(super) fn voters_location(&self) -> Option<FileLocation> {
        self.voters.as_ref().map(|(location, _)| location.clone())
    }

    /// The last epoch and the end offset, by which an election compares logs.
    pub(crate) fn position(&self) -> (Option<i32>, i64) {
        (self.last_epoch, self.log_end())
    }

    /// Whether the log has metadata, but no metadata.version (KAFKA-20839).
    pub(super) fn lacks_metadata_version(&self) -> bool {
        self.holds_metadata && self.finalized_metadata_version().is_none()
    }

    fn read(config: &NodeConfig, disk: &SimDisk) -> Self {
        let metadata_dir = config.server().metadata_log_dir.clone();
        let partition = path::join(&metadata_dir, METADATA_LOG_DIR_NAME);
        let voters = &config.server().quorum_voters;
        let mut facts = NodeFacts {
            node: config.node_id(),
            configured_voters: voters.iter().map(|(id, _)| *id).collect(),
            ..NodeFacts::default()
        };
        facts.read_meta_properties(disk, &path::join(&metadata_dir, meta_properties::FILE_NAME));
        facts.read_snapshots(disk, &partition);
        facts.read_segments(disk, &partition);
        facts.read_quorum_state(disk, &path::join(&partition, quorum_state::FILE_NAME));
        // The location that was written last takes precedence, and `bootstrap.checkpoint` has the lowest precedence.
        facts.metadata_versions.reverse();
        let bootstrap = path::join(&metadata_dir, legacy::FILE_NAME);
        if let Some(bytes) = disk.peek(&bootstrap) {
            facts.read_checkpoint(disk, &bootstrap, &bytes);
        }
        facts.metadata_dir = metadata_dir;
        facts
    }

    pub(crate) fn log_start(&self) -> i64 {
        self.log.0
    }

    pub(crate) fn log_end(&self) -> i64 {
        self.log.1
    }

    pub(super) fn meta_properties_location(&self) -> FileLocation {
        FileLocation::whole_file(path::join(&self.metadata_dir, meta_properties::FILE_NAME))
    }

    pub(super) fn log_location(&self) -> FileLocation {
        FileLocation::whole_file(path::join(&self.metadata_dir, METADATA_LOG_DIR_NAME))
    }

    /// The location and level in effect. Ignores `bootstrap.checkpoint` and, once the log has metadata, the snapshot at offset 0.
    pub fn finalized_metadata_version(&self) -> Option<&(FileLocation, i16)> {
        let zero_checkpoint = snapshot_file_name(OffsetAndEpoch::new(0, 0));
        let is_effective = |location: &FileLocation| {
            let is_zero_checkpoint = location.file.ends_with(&zero_checkpoint);
            !is_in_bootstrap_file(location) && (!is_zero_checkpoint || !self.holds_metadata)
        };
        let mut versions = self.metadata_versions.iter();
        versions.find(|(location, _)| is_effective(location))
    }

    fn add_corruption(&mut self, file: &str, corrupt: &Corrupt) {
        let why = format!("expected {}, found {}", corrupt.expected, corrupt.found);
        self.add_damage(file, Position::Byte(corrupt.position), why);
    }

    fn add_damage(&mut self, file: &str, at: Position, why: impl Into<String>) {
        let file = file.to_owned();
        self.damage.push((FileLocation { file, at }, why.into()));
    }

    fn read_meta_properties(&mut self, disk: &SimDisk, file: &str) {
        let Some(bytes) = disk.peek(file) else {
            return self.add_damage(file, Position::Whole, "no such file");
        };
        match MetaProperties::parse(file, &bytes) {
            Ok(meta) => {
                self.cluster_id = meta.cluster_id;
                self.directory_id = meta.directory_id;
            }
            Err(corrupt) => {
                // The rest of the file may still contain the cluster id.
                self.cluster_id = meta_property_in(disk, path::parent(file), "cluster.id");
                self.add_corruption(&corrupt.file, &corrupt);
            }
        }
    }

    fn read_quorum_state(&mut self, disk: &SimDisk, file: &str) {
        let Some(bytes) = disk.peek(file) else {
            return;
        };
        match QuorumStateFile::parse(file, &bytes) {
            Ok(state) => self.vote = state.voted_key().map(|key| (key, state.leader_epoch)),
            Err(corrupt) => self.add_corruption(&corrupt.file, &corrupt),
        }
    }

    /// Reads the snapshots in order of name, which is also the order of their offsets.
    fn read_snapshots(&mut self, disk: &SimDisk, partition: &str) {
        for entry in disk.files_in(partition) {
            let (name, file) = (entry.name, path::join(partition, entry.name));
            if name.rsplit('.').next() == Some("swap") {
                let why =
                    "a log that was compacted leaves such a file, and a start uses it as a segment";
                self.add_damage(&file, Position::Whole, why);
            }
            if name.rsplit('.').next() != Some("checkpoint") {
                continue;
            }
            match parse_name(name) {
                Ok(Some(parsed)) if snapshot_file_name(parsed.id) == name => {
                    self.read_checkpoint(disk, &file, &entry.content());
                }
                Ok(_) => self.add_damage(&file, Position::Whole, "its name is not a snapshot's, but begins like one, and a start treats it as one"),
                Err(error) => self.add_damage(&file, Position::Whole, error.to_string()),
            }
        }
    }

    fn read_segments(&mut self, disk: &SimDisk, partition: &str) {
        let segments = disk.files_in(partition).filter_map(|file| {
            let base: i64 = file.name.strip_suffix(".log")?.parse().ok()?;
            Some((base, path::join(partition, file.name)))
        });
        let segments = segments.sorted().collect_vec();
        if let Some((first, _)) = segments.first() {
            self.log = (*first, *first);
        }
        for (base, file) in segments {
            if base != self.log_end() {
                let why = format!(
                    "it begins at offset {base}, and the log before it ends at {}",
                    self.log_end()
                );
                self.add_damage(&file, Position::Whole, why);
                continue;
            }
            self.read_segment(disk, &file);
        }
    }

    fn read_segment(&mut self, disk: &SimDisk, file: &str) {
        let mut batches = LogBatches::default();
        if let Some(corrupt) = disk.file(file).and_then(|file| batches.push_segment(&file)) {
            self.add_corruption(file, &corrupt);
        }
        if let Some(last) = batches.last() {
            self.log.1 = last.next_offset();
            self.last_epoch = Some(last.leader_epoch());
        }
        self.holds_metadata |= batches
            .scan()
            .any(|batch| !batch.is_control() && !records(&batch).is_empty());
        let mut changes = QuorumChanges::default();
        batches
            .quorum_changes()
            .for_each(|batch| changes.add(batch));
        self.apply(file, &changes);
        self.batches.append(batches);
    }

    fn read_checkpoint(&mut self, disk: &SimDisk, file: &str, bytes: &bytes::Bytes) {
        let parsed = disk.shared_files().cached(bytes, (), || {
            let mut changes = QuorumChanges::default();
            let damage = read_batches("", bytes, 0)
                .try_for_each(|batch| batch.map(|batch| changes.add(&batch)))
                .err();
            (changes, damage)
        });
        let (changes, damage) = &*parsed;
        self.apply(file, changes);
        if let Some(corrupt) = damage {
            self.add_corruption(file, corrupt);
        }
    }

    fn apply(&mut self, file: &str, changes: &QuorumChanges) {
        let location = |offset: i64| FileLocation {
            file: file.to_owned(),
            at: Position::Offset(offset),
        };
        for (offset, record) in &changes.control {
            match record {
                ControlRecord::LeaderChange(change) => {
                    let voters = change.voters.iter();
                    self.led_voters = voters.map(|voter| NodeId(voter.voter_id)).collect();
                }
                ControlRecord::KRaftVersion(version) => self.kraft_version = version.kraft_version,
                ControlRecord::KRaftVoters(voters) => {
                    self.voters = Some((location(*offset), voters.voters.clone()));
                }
                _ => {}
            }
        }
        let versions = changes.metadata_versions.iter();
        self.metadata_versions
            .extend(versions.map(|(offset, level)| (location(*offset), *level)));
    }
}

/// Whether a location is in `bootstrap.checkpoint` (`legacy::FILE_NAME`), which is used only for an empty log.
pub(super) fn is_in_bootstrap_file(location: &FileLocation) -> bool {
    path::file_name(&location.file) == legacy::FILE_NAME
}

/// The control records and `metadata.version` changes of one file.
#[derive(Default)]
struct QuorumChanges {
    /// The control records, each with the base offset of its batch.
    control: Vec<(i64, ControlRecord)>,
    metadata_versions: Vec<(i64, i16)>,
}

impl QuorumChanges {
    fn add(&mut self, batch: &Batch) {
        if batch.is_control() {
            let records = batch.control_records().unwrap_or_default().into_iter();
            return self
                .control
                .extend(records.map(|record| (batch.base_offset(), record)));
        }
        for (offset, record) in (batch.base_offset()..).zip(records(batch)) {
            if let Some(version) = record.record.metadata_version() {
                self.metadata_versions.push((offset, version.0));
            }
        }
    }
}
