//! The mechanisms that leave a node with wrong metadata. Each one is replayed on the committed log, and predicts the wrong records.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::OnceLock;

use image::loader::BatchLoader;
use image::{Dialect, MetadataImage, Provenance};
use node::{Callback, Listener};
use records::NodeId;
use records::metadata::{RemoveUserScramCredentialRecord, VersionedRecord};
use releases::{KnownBug, Release, Rules, SupportedConfigs};

use super::checked::Checked;
use crate::committed_history::ImageReplay;
use crate::content::{CommittedBatch, batches_from, is_topic_or_credential_deletion};
use crate::entries::Key;
use crate::explanation::Explanation;
use crate::logs::Logs;
use crate::record_difference::{DifferingRecord, differing_records};

/// Limits the memory of a long run. The violation that a later trigger causes is attributed by reruns.
const MAX_TRIGGERS: usize = 256;

/// What raft has delivered to the listeners, as far as it can trigger a bug.
#[derive(Clone, Default)]
pub(super) struct Deliveries {
    processes: BTreeMap<NodeId, Process>,
    deltas: Vec<RiskyDelta>,
    /// The end offsets of the snapshots that any process has loaded.
    loaded_snapshots: BTreeSet<i64>,
}

#[derive(Clone, Default)]
struct Process {
    /// The offset after the last record that the loader has received.
    loader_end: i64,
    /// The same for the controller.
    controller_end: i64,
    /// The end offset of the last snapshot that a listener has received.
    snapshot_end: i64,
    /// The same for the controller alone.
    controller_snapshot_end: Option<i64>,
    is_leader: bool,
    /// The value of `controller_end` when the controller first resigned after that snapshot.
    resigned_at: Option<i64>,
}

/// Records that a loader has applied as one delta, and among which is a deletion.
#[derive(Clone)]
struct RiskyDelta {
    /// `None` once the process has ended. Its damage then lives on only in snapshots.
    node: Option<NodeId>,
    release: Release,
    offsets: Range<i64>,
    /// Whether a snapshot stood for the records.
    is_snapshot: bool,
    /// Finding it replays the log, and committed records do not change.
    damage: OnceLock<Vec<Damage>>,
}

impl Deliveries {
    pub(super) fn on_start(&mut self, node: NodeId) {
        self.processes.remove(&node);
        for delta in &mut self.deltas {
            delta.node.take_if(|owner| *owner == node);
        }
    }

    pub(super) fn on_callback(
        &mut self,
        logs: &Logs,
        node: NodeId,
        release: Release,
        listener: Listener,
        callback: Callback,
    ) {
        let process = self.processes.entry(node).or_default();
        let (offsets, is_snapshot) = match callback {
            Callback::Commit(first, last) => (first..last.saturating_add(1), false),
            Callback::LoadSnapshot(id) => (process.loader_end..id.offset, true),
            Callback::LeaderChange(change) if listener == Listener::Controller => {
                if std::mem::replace(&mut process.is_leader, change.is_leader(node)) {
                    process.resigned_at.get_or_insert(process.controller_end);
                }
                return;
            }
            _ => return,
        };
        if is_snapshot {
            process.snapshot_end = offsets.end;
            if self.loaded_snapshots.len() < MAX_TRIGGERS {
                self.loaded_snapshots.insert(offsets.end);
            }
        }
        match listener {
            Listener::Controller => {
                process.controller_end = offsets.end;
                if is_snapshot {
                    process.controller_snapshot_end = Some(offsets.end);
                    process.resigned_at = None;
                }
            }
            Listener::Loader => {
                process.loader_end = offsets.end;
                let is_risky = if is_snapshot {
                    offsets.start > 0
                } else {
                    offsets.end - offsets.start > 1
                };
                if is_risky
                    && self.deltas.len() < MAX_TRIGGERS
                    && records_in(logs, &offsets)
                        .any(|(_, record)| is_topic_or_credential_deletion(record))
                {
                    self.deltas.push(RiskyDelta {
                        node: Some(node),
                        release,
                        offsets,
                        is_snapshot,
                        damage: OnceLock::new(),
                    });
                }
            }
            Listener::Recorder => {}
        }
    }

    /// Compares the records in which the `checked` metadata are wrong with those that the observed mechanisms make wrong.
    pub(super) fn explain(
        &self,
        logs: &Logs,
        node: NodeId,
        release: Release,
        checked: &Checked<'_>,
    ) -> Option<Explanation> {
        let replay = Replay::new(logs, &release.rules())?;
        let (offset, actual) = match checked {
            Checked::Image(view) | Checked::Stable(view) => (view.offset, view.image.clone()),
            Checked::Snapshot(end, records) => (end - 1, replay.load(*end, records, end - 1)),
            _ => return None,
        };
        let expected = replay.image_at(offset);
        let difference = |image: &MetadataImage| replay.difference(&expected, image);
        let process = self.processes.get(&node).cloned().unwrap_or_default();
        let wrong = difference(&actual);
        let mut damage = Vec::new();
        for delta in &self.deltas {
            let has_reached_node = match checked {
                Checked::Snapshot(..) => true,
                Checked::Image(..) if delta.node == Some(node) => true,
                _ => process.snapshot_end >= delta.offsets.end,
            };
            if has_reached_node && delta.offsets.end <= offset + 1 {
                damage.extend(delta.damage(logs).iter().cloned());
            }
        }
        if let (Checked::Stable(..), Some(lost)) = (checked, process.reverted_record(logs)) {
            let image = replay.continued(lost + 1, replay.image_at(lost - 1), offset);
            damage.push((KnownBug::RECORD_AFTER_CHECKPOINT, difference(&image)));
        }
        let last_snapshot = match checked {
            Checked::Snapshot(end, _) => *end,
            _ => process.snapshot_end,
        };
        let earlier = self.loaded_snapshots.range(..last_snapshot).copied();
        let is_partition = |record: &DifferingRecord| matches!(record.key, Key::Partition(..));
        if wrong.iter().any(is_partition) {
            for image in replay.through_snapshots(earlier.chain([last_snapshot]), offset) {
                let mut records = difference(&image);
                records.retain(is_partition);
                damage.push((KnownBug::ELR_NOT_IN_SNAPSHOT, records));
            }
        }
        damage.retain(|(_, records)| records.iter().any(|record| wrong.contains(record)));
        let causes: BTreeSet<_> = damage.iter().map(|(bug, _)| bug.id).collect();
        let is_predicted = |record| damage.iter().any(|(_, records)| records.contains(record));
        if causes.is_empty() {
            None
        } else if wrong.iter().all(is_predicted) {
            Some(Explanation::Complete(causes.into_iter().collect()))
        } else {
            release.runs_on_jars().then_some(Explanation::Partial)
        }
    }
}

impl Process {
    /// The offset of the only metadata record that the controller had after its snapshot when it resigned, which reverts that record.
    fn reverted_record(&self, logs: &Logs) -> Option<i64> {
        let end = self.controller_snapshot_end?;
        // A controller whose append fails resigns before raft tells it of the leader change.
        let resigned_at = self.is_leader.then_some(self.controller_end);
        let offsets = end..self.resigned_at.or(resigned_at)?;
        let records = records_in(logs, &offsets).map(|(offset, _)| offset);
        records.eq([end]).then_some(end)
    }
}

type Damage = (&'static KnownBug, Vec<DifferingRecord>);

impl RiskyDelta {
    /// For each bug of deltas, the records in which the model's loader differs from one without the bug.
    fn damage(&self, logs: &Logs) -> &[Damage] {
        let find = || self.find_damage(logs).unwrap_or_default();
        self.damage.get_or_init(find)
    }

    fn find_damage(&self, logs: &Logs) -> Option<Vec<Damage>> {
        let rules = self.release.rules();
        let replay = Replay::new(logs, &rules)?;
        let base = replay.image_at(self.offsets.start - 1);
        let batches = batches_in(logs, &self.offsets);
        let batches: Vec<_> = if self.is_snapshot {
            let changes = credential_changes(&base, &replay.image_at(self.offsets.end - 1));
            batches.take(1).map(|any| (any, changes.clone())).collect()
        } else {
            batches
                .map(|batch| (batch, batch.metadata().to_vec()))
                .collect()
        };
        let load = |rules: &Rules| {
            let mut loader = BatchLoader::new(rules);
            loader.reset_to(base.clone(), &Provenance::EMPTY);
            let (on_fault, publish) = (&mut |_| Ok(()), &mut |_: &BatchLoader, _| Ok(()));
            for (batch, records) in &batches {
                loader
                    .load_batch(batch, records, &replay.dialect, on_fault, publish)
                    .ok()?;
            }
            loader.maybe_flush(publish).ok()?;
            Some(loader.image().clone())
        };
        let released = load(&rules)?;
        let bugs = [
            KnownBug::CONFIG_OF_A_DELETED_TOPIC,
            KnownBug::LOST_SCRAM_USERS,
        ];
        let damage = bugs.into_iter().map(|bug| {
            let fixed = load(&rules.without(bug.id).ok()?)?;
            Some((bug, replay.difference(&fixed, &released)))
        });
        damage.collect()
    }
}

/// The changes as which Kafka loads the credentials of a snapshot: it writes all of them, and deletes the other ones of `base`.
fn credential_changes(base: &MetadataImage, snapshot: &MetadataImage) -> Vec<VersionedRecord> {
    let old = base.scram().iter();
    let removed = old.filter(|user| !snapshot.scram().has(user.mechanism, &user.name));
    let removals = removed.map(|user| {
        let removal = RemoveUserScramCredentialRecord {
            name: user.name.clone(),
            mechanism: user.mechanism,
            ..Default::default()
        };
        VersionedRecord::new(0, removal)
    });
    let users = snapshot.scram().iter();
    let writes = users.map(|user| VersionedRecord::new(0, user.clone()));
    writes.chain(removals).collect()
}

fn batches_in<'a>(
    logs: &'a Logs,
    offsets: &Range<i64>,
) -> impl Iterator<Item = &'a CommittedBatch> + use<'a> {
    let end = offsets.end;
    let batches = batches_from(logs.committed(), offsets.start).iter();
    batches.take_while(move |batch| batch.base_offset() < end)
}

fn records_in<'a>(
    logs: &'a Logs,
    offsets: &'a Range<i64>,
) -> impl Iterator<Item = (i64, &'a VersionedRecord)> {
    let records = batches_in(logs, offsets).flat_map(CommittedBatch::with_offsets);
    records.filter(|(offset, _)| offsets.contains(offset))
}

/// The committed log, as one release applies it.
pub(crate) struct Replay<'a> {
    committed: &'a [CommittedBatch],
    dialect: Dialect,
    start: ImageReplay,
}

impl<'a> Replay<'a> {
    /// `None` unless all committed records are known.
    pub(crate) fn new(logs: &'a Logs, rules: &Rules) -> Option<Self> {
        let dialect = Dialect::from_rules(rules);
        let (end, records) = logs.replays.initial_records()?;
        logs.has_all_batches().then(|| Replay {
            committed: logs.committed(),
            start: ImageReplay::from_snapshot(end, records, &dialect),
            dialect,
        })
    }

    pub(crate) fn image_at(&self, offset: i64) -> MetadataImage {
        self.start
            .image_at(offset, self.committed, &[], &self.dialect)
    }

    /// The result of applying the records from `first` to `last` to `image`.
    fn continued(&self, first: i64, image: MetadataImage, last: i64) -> MetadataImage {
        ImageReplay::starting_at(first, image).image_at(last, self.committed, &[], &self.dialect)
    }

    /// The result of loading a snapshot, and the records after it up to `last`.
    fn load(&self, end: i64, records: &[VersionedRecord], last: i64) -> MetadataImage {
        let replay = ImageReplay::from_snapshot(end, records, &self.dialect);
        replay.image_at(last, self.committed, &[], &self.dialect)
    }

    /// Like [`Self::load`], for each snapshot that the release writes of the right image, and that loses something. The `ends` ascend.
    fn through_snapshots(
        &self,
        ends: impl Iterator<Item = i64>,
        last: i64,
    ) -> impl Iterator<Item = MetadataImage> {
        let (mut next, mut image) = (self.start.first_offset, self.start.initial_image.clone());
        ends.filter(|end| *end > 0).filter_map(move |end| {
            image = self.continued(next, image.clone(), end - 1);
            next = next.max(end);
            let version = image.features().metadata_version()?;
            let records = image.snapshot_records(version, &self.dialect).ok()?;
            let loaded = self.load(end, &records, end - 1);
            (loaded.hash() != image.hash()).then(|| self.continued(end, loaded, last))
        })
    }

    /// The differing records, except those that the log does not determine for every release and every part of a node.
    fn difference(&self, expected: &MetadataImage, actual: &MetadataImage) -> Vec<DifferingRecord> {
        let mut records = differing_records(expected, actual, &self.dialect);
        records.retain(|record| match &record.key {
            Key::Config(kind, _, name) => SupportedConfigs::in_every_release(*kind, name),
            key => *key != Key::Tokens,
        });
        records
    }
}
