//! Reads the metadata log in one directory.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use disk::path;
use invariants::is_no_op;
use invariants::logs::batch_hash;
use itertools::Itertools as _;
use node::NodeConfig;
use raft_log::batch::{BATCH_OVERHEAD, Batch};
use raft_log::checkpoint::parse_name;
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::{FileKind, leader_epochs, legacy, quorum_state};
use records::control::ControlRecord;
use records::{NodeId, OffsetAndEpoch};
use world::SimDisk;

use super::relation::Cache;
use super::salvage::{DamageKind, FileDamage, batches_and_gaps};
use crate::stored::{epochs_in, has_files, meta_property_in, quorum_state_in, snapshot_id};

/// The metadata log in a log directory, with its snapshots and bootstrap files.
#[derive(Clone, Debug, Default)]
pub(crate) struct StoredLog {
    pub(crate) node: NodeId,
    /// The directory above `__cluster_metadata-0`.
    pub(crate) dir: String,
    /// The name of the log's folder: `__cluster_metadata-0`, unless it was renamed.
    pub(crate) name: String,
    /// Whether the node opens this log, because it is `__cluster_metadata-0` in `metadata.log.dir`.
    pub(crate) is_configured: bool,
    pub(crate) is_controller: bool,
    pub(crate) cluster_id: Option<String>,
    /// The contiguous offset ranges of the valid batches, each with its leader epoch.
    pub(super) epochs: Vec<(Range<i64>, i32)>,
    /// The valid batches other than no-ops, by base offset.
    pub(crate) batches: BTreeMap<i64, Batch>,
    /// The base offset and the checksum of each no-op batch.
    pub(super) no_ops: Vec<(i64, u32)>,
    /// The offset that the log is known to have reached, although its last records may be unreadable.
    pub(crate) end: i64,
    /// Whether an index, a snapshot or an empty segment suggests that records followed the last batch. A crash can cause that too.
    pub(super) may_lack_last_segment: bool,
    /// The offset after the last batch, if only zeros follow it. The log may have reached beyond that.
    pub(super) zeros_from: Option<i64>,
    /// The epoch in `quorum-state`, if that file records another node as the leader.
    pub(super) followed_epoch: Option<i32>,
    pub(super) last_append_ms: i64,
    /// The times of the first and the last batch of each epoch.
    pub(super) epoch_times: BTreeMap<i32, (i64, i64)>,
    pub(super) snapshots: Vec<(OffsetAndEpoch, Snapshot)>,
    /// `bootstrap.checkpoint`, and the snapshot file at offset 0, which also holds bootstrap records.
    pub(super) bootstrap: Vec<Snapshot>,
    pub(crate) damage: Vec<FileDamage>,
    /// The paths of the renamed segments and snapshots that may have records which this log lacks.
    pub(super) unloaded_copies: Vec<String>,
    pub(super) cache: Arc<Cache>,
}

/// The valid batches of a snapshot or bootstrap file.
#[derive(Clone, Debug)]
pub(super) struct Snapshot {
    pub(super) file: String,
    pub(super) batches: Vec<Batch>,
    pub(super) is_intact: bool,
    pub(super) bytes: Bytes,
}

/// The offset, path and content of each file in `folder` that is named by an offset and `suffix`, in ascending order.
pub(super) fn files_by_offset(
    disk: &SimDisk,
    folder: &str,
    suffix: &str,
) -> Vec<(i64, String, Bytes)> {
    let files = disk.files_in(folder).filter_map(|file| {
        let offset = file.name.strip_suffix(suffix)?.parse().ok()?;
        Some((offset, path::join(folder, file.name), file.content()))
    });
    let mut files: Vec<_> = files.collect();
    files.sort_by_key(|(offset, ..)| *offset);
    files
}

/// The damage that the files of the metadata log in `folder` show together, such as a segment that is missing or was emptied.
#[doc(hidden)]
pub fn log_damage(disk: &SimDisk, folder: &str) -> Vec<FileDamage> {
    let id = meta_property_in(disk, path::parent(folder), "node.id");
    let log = StoredLog {
        node: NodeId(id.and_then(|id| id.trim().parse().ok()).unwrap_or(-1)),
        is_configured: true,
        ..StoredLog::default()
    };
    log.with_files(disk, folder).damage
}

impl StoredLog {
    /// Reads the log `name` in `dir`. Returns `None` if it has no files and is not the configured log.
    pub(crate) fn read(config: &NodeConfig, disk: &SimDisk, dir: &str, name: &str) -> Option<Self> {
        let folder = path::join(dir, name);
        let is_configured =
            name == METADATA_LOG_DIR_NAME && dir == path::clean(&config.server().metadata_log_dir);
        if !is_configured && !has_files(disk, &folder) {
            return None;
        }
        let log = StoredLog {
            node: config.node_id(),
            dir: dir.to_owned(),
            name: name.to_owned(),
            is_configured,
            is_controller: config.server().has_role(config::ProcessRole::Controller),
            cluster_id: meta_property_in(disk, dir, "cluster.id"),
            ..StoredLog::default()
        };
        Some(log.with_files(disk, &folder))
    }

    fn with_files(mut self, disk: &SimDisk, folder: &str) -> Self {
        let segments = files_by_offset(disk, folder, ".log");
        for (index, (base, file, bytes)) in segments.iter().enumerate() {
            self.read_segment(*base, file, bytes, index + 1 == segments.len());
        }
        let log_end = self.end;
        self.read_snapshots(disk, folder);
        self.read_renamed_segments(disk, folder, log_end);
        let files = disk.files_in(folder);
        let copies = files.filter(|file| self.may_lack_content_of(file.name, || file.content()));
        self.unloaded_copies = copies.map(|file| path::join(folder, file.name)).collect();
        self.check_offset_range(disk, folder, segments.first().map(|(base, ..)| *base));
        if let Some((base, _, bytes)) = segments.last() {
            let last_index = files_by_offset(disk, folder, ".index").pop();
            self.may_lack_last_segment = last_index.is_some_and(|(offset, ..)| offset > *base)
                || self.snapshot_end() > log_end.max(*base)
                || bytes.is_empty() && self.snapshot_end() < *base;
        }
        self
    }

    pub(crate) fn folder(&self) -> String {
        path::join(&self.dir, &self.name)
    }

    pub(crate) fn is_corrupt(&self) -> bool {
        self.damage
            .iter()
            .any(|damage| damage.kind == DamageKind::Corrupt)
    }

    /// The last epoch and the end offset, by which an election compares logs.
    pub(crate) fn position(&self) -> (i32, i64) {
        let last = self.known_epochs().max_by_key(|(offsets, _)| offsets.end);
        (last.map_or(0, |(_, epoch)| epoch), self.end)
    }

    /// The log start offset. Only snapshots have the earlier records.
    pub(crate) fn start(&self) -> i64 {
        let first = self
            .epochs
            .first()
            .map_or(self.end, |(offsets, _)| offsets.start);
        self.snapshots
            .last()
            .map_or(0, |(id, _)| id.offset.min(first))
    }

    /// Whether a valid batch has this offset.
    pub(super) fn has(&self, offset: i64) -> bool {
        self.epochs
            .iter()
            .any(|(offsets, _)| offsets.contains(&offset))
    }

    pub(crate) fn epoch_at(&self, offset: i64) -> Option<i32> {
        let mut epochs = self.known_epochs();
        epochs.find_map(|(offsets, epoch)| offsets.contains(&offset).then_some(epoch))
    }

    /// The end offset of the latest intact snapshot, or 0. All records below it are committed.
    pub(crate) fn snapshot_end(&self) -> i64 {
        self.latest_snapshot().map_or(0, |(id, _)| id.offset)
    }

    /// Whether the last metadata record has this offset, and is no no-op. Control records may follow it.
    pub(crate) fn has_last_record_at(&self, offset: i64) -> bool {
        let last = self.batches.values().rfind(|batch| !batch.is_control());
        last.is_some_and(|batch| batch.next_offset() == offset + 1)
            && self.no_ops.iter().all(|(base, _)| *base < offset)
    }

    /// The batches of the latest intact snapshot, and those that follow it.
    pub(crate) fn replayed_batches(&self) -> impl Iterator<Item = &Batch> {
        let snapshot = self.latest_snapshot().into_iter();
        let stored = snapshot.flat_map(|(_, snapshot)| &snapshot.batches);
        let later = self.batches.range(self.snapshot_end()..);
        stored.chain(later.map(|(_, batch)| batch))
    }

    pub(super) fn latest_snapshot(&self) -> Option<&(OffsetAndEpoch, Snapshot)> {
        self.intact_snapshots().max_by_key(|(id, _)| id.offset)
    }

    pub(super) fn intact_snapshots(&self) -> impl Iterator<Item = &(OffsetAndEpoch, Snapshot)> {
        self.snapshots
            .iter()
            .filter(|(_, snapshot)| snapshot.is_intact)
    }

    pub(crate) fn known_epochs(&self) -> impl Iterator<Item = (Range<i64>, i32)> {
        let snapshots = self.snapshots.iter();
        let ends = snapshots.map(|(id, _)| (id.offset - 1..id.offset, id.epoch));
        self.epochs.iter().cloned().chain(ends)
    }

    /// Records damage, unless the file already has an entry.
    fn add_damage(&mut self, file: &str, kind: DamageKind, reason: String) {
        if self.damage.iter().all(|known| known.file != file) {
            let (node, file) = (self.node, file.to_owned());
            self.damage.push(FileDamage {
                node,
                file,
                kind,
                reason,
            });
        }
    }

    fn read_segment(&mut self, base: i64, file: &str, bytes: &Bytes, is_last: bool) {
        if !self.epochs.is_empty() && self.damage.is_empty() && base != self.end {
            let reason = format!(
                "it begins at offset {base}, and the log before it ends at {}",
                self.end
            );
            self.add_damage(file, DamageKind::Corrupt, reason);
        }
        let (mut next, mut after_gap) = (base, false);
        let mut no_op = Bytes::new();
        let mut entries = batches_and_gaps(file, bytes).peekable();
        while let Some(entry) = entries.next() {
            let batch = match entry {
                Ok(batch) => batch,
                // A backup of a running node usually ends like this, and no start reads it.
                Err(gap) if gap.is_torn_tail && is_last && !self.is_configured => return,
                Err(gap) if gap.is_torn_tail && is_last => {
                    return self.add_damage(file, DamageKind::TornTail, gap.reason);
                }
                // The zeros may stand for lost batches, or for none.
                Err(gap) if gap.is_zeroed_tail && is_last => {
                    self.zeros_from = Some(next);
                    return self.add_damage(file, DamageKind::Corrupt, gap.reason);
                }
                Err(gap) => {
                    self.add_damage(file, DamageKind::Corrupt, gap.reason);
                    (self.end, after_gap) = (self.end.max(next.saturating_add(1)), true);
                    continue;
                }
            };
            // The CRC covers neither the base offset nor the epoch.
            let (offset, epoch) = (batch.base_offset(), batch.leader_epoch());
            if offset < next || (offset > next && !after_gap) {
                let reason = format!("expected a batch at offset {next}, found one at {offset}");
                self.add_damage(file, DamageKind::Corrupt, reason);
                let following = entries.peek().and_then(|entry| entry.as_ref().ok());
                let continues = following.map(Batch::base_offset) == Some(batch.next_offset());
                if offset < next || !continues {
                    let is_repeated =
                        self.batches.get(&offset).map(batch_hash) == Some(batch_hash(&batch));
                    self.end = self.end.max(next.saturating_add(i64::from(!is_repeated)));
                    after_gap = true;
                    continue;
                }
            }
            if let Some((_, last)) = self.epochs.last().filter(|(_, last)| *last > epoch) {
                let reason = format!("epoch {epoch} at offset {offset} follows epoch {last}");
                self.add_damage(file, DamageKind::Corrupt, reason);
            }
            (next, after_gap) = (batch.next_offset(), false);
            self.add_batch(batch, &mut no_op);
        }
    }

    /// Reads files such as `….log.bak`, which Kafka ignores, if they have batches beyond the log and the snapshots.
    fn read_renamed_segments(&mut self, disk: &SimDisk, folder: &str, mut log_end: i64) {
        for file in disk
            .files_in(folder)
            .filter(|file| FileKind::original_segment_name(file.name).is_some())
        {
            let (name, bytes) = (path::join(folder, file.name), file.content());
            let new_batches = || {
                batches_and_gaps(&name, &bytes)
                    .flatten()
                    .filter(|batch| batch.base_offset() >= log_end)
            };
            let Some(last) = new_batches()
                .last()
                .map(|batch| batch.last_offset())
                .filter(|last| *last >= self.end)
            else {
                continue;
            };
            let mut no_op = Bytes::new();
            for batch in new_batches() {
                self.add_batch(batch, &mut no_op);
            }
            log_end = last + 1;
            let reason = format!(
                "Kafka does not read a file of this name, and only this one has the log up to offset {last}"
            );
            self.add_damage(&name, DamageKind::Corrupt, reason);
        }
    }

    /// Whether a file of the log's folder is a renamed segment or snapshot, and nothing shows that the log has its records.
    fn may_lack_content_of(&self, name: &str, content: impl FnOnce() -> Bytes) -> bool {
        let Some(offset) = name.get(..20).and_then(|digits| digits.parse::<i64>().ok()) else {
            return false;
        };
        if FileKind::from_name(name) != FileKind::Unknown
            || name.contains("index")
            || name.contains(".snapshot")
        {
            return false;
        }
        if let Some((stem, _)) = name.split_once(".checkpoint") {
            let original = parse_name(&format!("{stem}.checkpoint")).ok().flatten();
            let epoch = original.map(|snapshot| snapshot.id.epoch);
            let own = self.epoch_at(offset - 1);
            return offset > self.end || own.is_some() && own != epoch;
        }
        let is_in_log = |batch: Batch| {
            let own = self.batches.get(&batch.base_offset()).map(batch_hash);
            own == Some(batch_hash(&batch))
                || is_no_op(&batch)
                || batch.next_offset() <= self.start()
        };
        FileKind::original_segment_name(name).is_none()
            || !batches_and_gaps(name, &content()).all(|batch| batch.is_ok_and(is_in_log))
    }

    /// `no_op` caches the records of the last no-op batch, so that identical batches need no decoding.
    fn add_batch(&mut self, batch: Batch, no_op: &mut Bytes) {
        let (offset, next) = (batch.base_offset(), batch.next_offset());
        match self.epochs.last_mut() {
            Some((offsets, epoch)) if (offsets.end, *epoch) == (offset, batch.leader_epoch()) => {
                offsets.end = next;
            }
            _ => self.epochs.push((offset..next, batch.leader_epoch())),
        }
        self.end = self.end.max(next);
        self.last_append_ms = batch.max_timestamp();
        let times = self.epoch_times.entry(batch.leader_epoch());
        times.or_insert((self.last_append_ms, 0)).1 = self.last_append_ms;
        if batch.bytes()[BATCH_OVERHEAD..] == no_op[..] {
            self.no_ops.push((offset, batch.stored_checksum()));
        } else if is_no_op(&batch) {
            self.no_ops.push((offset, batch.stored_checksum()));
            *no_op = batch.bytes().slice(BATCH_OVERHEAD..);
        } else {
            self.batches.insert(offset, batch);
        }
    }

    fn read_snapshots(&mut self, disk: &SimDisk, folder: &str) {
        let file = path::join(&self.dir, legacy::FILE_NAME);
        if let Some(bytes) = disk.peek(&file) {
            let snapshot = self.read_snapshot(file, &bytes);
            self.bootstrap.push(snapshot);
        }
        for file in disk.files_in(folder) {
            let Some(id) = snapshot_id(file.name) else {
                continue;
            };
            let snapshot = self.read_snapshot(path::join(folder, file.name), &file.content());
            if id.offset > 0 {
                self.end = self.end.max(id.offset);
                self.snapshots.push((id, snapshot));
            } else {
                self.bootstrap.push(snapshot);
            }
        }
    }

    fn read_snapshot(&mut self, file: String, bytes: &Bytes) -> Snapshot {
        let (batches, gaps): (Vec<_>, Vec<_>) = batches_and_gaps(&file, bytes).partition_result();
        let mut first_error = gaps.into_iter().next().map(|gap| gap.reason);
        let has_footer = batches.last().is_some_and(|last| {
            last.is_control()
                && matches!(
                    last.control_records().as_deref(),
                    Ok([.., ControlRecord::SnapshotFooter(_)])
                )
        });
        // Older releases wrote bootstrap.checkpoint without header and footer.
        let is_unframed = path::file_name(&file) == legacy::FILE_NAME
            && batches.first().is_some_and(|first| !first.is_control());
        if !has_footer && !is_unframed {
            first_error = first_error.or(Some("it ends before its snapshot footer".to_owned()));
        }
        let is_intact = first_error.is_none();
        if let Some(reason) = first_error {
            self.add_damage(&file, DamageKind::Corrupt, reason);
        }
        Snapshot {
            file,
            batches,
            is_intact,
            bytes: bytes.clone(),
        }
    }

    /// Detects deleted segments and snapshots from the offsets in producer snapshot names and in the leader epoch checkpoint.
    fn check_offset_range(&mut self, disk: &SimDisk, folder: &str, first_segment: Option<i64>) {
        let producer_snapshot = files_by_offset(disk, folder, ".snapshot").pop();
        let file = path::join(folder, leader_epochs::FILE_NAME);
        // A leader writes the entry of its epoch before the first batch, so a crash can leave an entry at the end of the log. In an
        // empty log, such an entry looks the same as a truncated segment, and counts as a lost record.
        let epoch_start =
            epochs_in(disk, folder).and_then(|epochs| Some(epochs.last()?.start_offset));
        let epoch_start = epoch_start
            .map(|start| start.saturating_add(i64::from(first_segment.is_none() || self.end == 0)));
        let hint = producer_snapshot.map(|(offset, file, _)| (offset, file));
        let state_file = path::join(folder, quorum_state::FILE_NAME);
        let state = self.is_configured.then(|| quorum_state_in(disk, folder));
        let leader = state
            .flatten()
            .and_then(|state| Some((state.leader_id?, state.leader_epoch)));
        let was_leader = leader.is_some_and(|(id, _)| id == self.node);
        self.followed_epoch = leader.filter(|_| !was_leader).map(|(_, epoch)| epoch);
        // A new leader appends a record immediately, so a former leader's log must have reached offset 1.
        let as_leader = was_leader.then_some((1, state_file));
        let reached = hint.max(as_leader).max(epoch_start.map(|at| (at, file)));
        if let Some((offset, file)) = reached.filter(|(offset, _)| *offset > self.end) {
            let (name, end) = (path::file_name(&file), self.end);
            if !self.is_corrupt() {
                let reason = format!(
                    "the log ends at offset {end}, but {name} shows that it reached {offset}"
                );
                self.add_damage(folder, DamageKind::Corrupt, reason);
            }
            self.end = offset;
        }
        let snapshot_end = self.snapshots.last().map_or(0, |(id, _)| id.offset);
        if let Some(start) = first_segment.filter(|start| *start > snapshot_end) {
            let reason = format!(
                "the log begins at offset {start}, and no snapshot holds the records before it"
            );
            self.add_damage(folder, DamageKind::Corrupt, reason);
            self.end = self.end.max(start);
        }
    }
}
