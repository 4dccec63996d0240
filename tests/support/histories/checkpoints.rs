//! Compares the checkpoints (snapshots) on the simulated disks with those recorded from real Kafka.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use raft_log::batch::read_batches;
use records::NodeId;
use serde_json::{Value, json};
use world::World;

use super::id_placeholders::IdPlaceholders;
use super::log::{Log, PARTITION, normalize, shared_placeholders, simulated_batch};
use super::recording::Recording;
use super::snapshot_model;
use crate::recorded::Record;
use crate::recorded::histories::Placeholders;

/// All checkpoints that were ever on the simulated disks, by node and name.
#[derive(Clone, Debug, Default)]
pub(super) struct Checkpoints {
    files: BTreeMap<(NodeId, String), Bytes>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct CheckpointsVerdict {
    /// Number of recorded checkpoints that the simulation wrote with the same offset and content.
    pub equal_count: usize,
    /// Number of recorded checkpoints that were due by log size, but that the simulation did not write at the same offset.
    pub shifted_count: usize,
    /// The equal checkpoints, by node and offset.
    pub matched: BTreeSet<(NodeId, i64)>,
    pub differences: Vec<String>,
}

/// The records of each checkpoint, by node, offset, and 1-based position of its epoch among the epochs of the log.
type CheckpointRecords = BTreeMap<(NodeId, i64, usize), Vec<Value>>;

impl Checkpoints {
    /// Records the checkpoints that are currently on the disks of `controllers`.
    pub(super) fn observe(&mut self, world: &World, controllers: &[NodeId]) {
        for id in controllers {
            let Some(machine) = world.machine(*id) else {
                continue;
            };
            for file in machine.disk().files_in(PARTITION) {
                if file.name.ends_with(".checkpoint") {
                    // After a wipe, a name can be reused. Keep the latest file, as the recording does.
                    let key = (*id, file.name.to_owned());
                    self.files.insert(key, file.content());
                }
            }
        }
    }

    /// Compares the checkpoints with the recorded ones. In the messages, "there" is real Kafka and "here" is the simulation.
    pub(super) fn compare(
        &self,
        recording: &Recording,
        id_placeholders: &IdPlaceholders,
        recorded: &Log,
        simulated: &Log,
    ) -> CheckpointsVerdict {
        let expected = recorded_checkpoints(recording, recorded);
        let actual = self.simulated_records(id_placeholders, simulated);
        let mut verdict = CheckpointsVerdict::default();
        let mut previous_offsets: BTreeMap<NodeId, i64> = BTreeMap::new();
        for (key, records) in &expected {
            let (node, offset, _) = key;
            let start = previous_offsets.insert(*node, *offset).unwrap_or(0);
            match actual.get(key) {
                Some(simulated) if simulated == records => {
                    verdict.equal_count += 1;
                    verdict.matched.insert((*node, *offset));
                }
                Some(simulated) => verdict.differences.push(format!(
                    "node {node}: the checkpoint of offset {offset} holds something else: {}",
                    first_mismatch(records, simulated)
                )),
                // Snapshot offsets can differ, because Kafka's metadata loader may publish several batches at once.
                None if snapshot_model::is_snapshot_due(recording, start, *offset) => {
                    verdict.shifted_count += 1;
                }
                None => verdict.differences.push(format!(
                    "node {node}: a checkpoint of offset {offset} there, which was not due"
                )),
            }
        }
        let mut previous_offsets: BTreeMap<NodeId, i64> = BTreeMap::new();
        for key in actual.keys() {
            let (node, offset, _) = key;
            let start = previous_offsets.insert(*node, *offset).unwrap_or(0);
            if !expected.contains_key(key)
                && !snapshot_model::is_snapshot_due(recording, start, *offset)
            {
                verdict.differences.push(format!(
                    "node {node}: a checkpoint of offset {offset} here, which was not due"
                ));
            }
        }
        verdict.differences.extend(content_differences(recording));
        verdict
    }

    fn simulated_records(
        &self,
        id_placeholders: &IdPlaceholders,
        simulated: &Log,
    ) -> CheckpointRecords {
        let checkpoints = self.files.iter().filter_map(|((node, name), bytes)| {
            let (offset, epoch) = parse_snapshot_id(name)?;
            let epoch_rank = simulated.epoch_rank(epoch).unwrap_or(0);
            let offset = simulated.normalized_offset(offset);
            let batches = read_batches(name, bytes, 0).map_while(Result::ok);
            let batch_records =
                batches.flat_map(|batch| simulated_batch(id_placeholders, &batch).records);
            Some(((*node, offset, epoch_rank), normalize_all(batch_records)))
        });
        checkpoints.collect()
    }
}

/// Checks that each recorded checkpoint equals the image that results from replaying the recorded log up to its offset.
fn content_differences(recording: &Recording) -> Vec<String> {
    let mut differences = Vec::new();
    let mut replayed_by_offset: BTreeMap<i64, Option<Vec<Value>>> = BTreeMap::new();
    for checkpoint in &recording.outcome.checkpoints_seen {
        let name = &checkpoint.name;
        let Some((offset, _)) = parse_snapshot_id(name).filter(|(offset, _)| *offset > 0) else {
            continue;
        };
        let recorded = decoded_records(
            recording,
            &checkpoint.content_key,
            &recording.outcome.placeholders,
        );
        let replayed = replayed_by_offset.entry(offset).or_insert_with(|| {
            Some(normalize_all(
                snapshot_model::checkpoint_records(recording, offset)?.into_iter(),
            ))
        });
        match replayed {
            Some(replayed) if *replayed == recorded => {}
            Some(replayed) => differences.push(format!(
                "{name} of node {} does not hold the log up to there: {}",
                checkpoint.node,
                first_mismatch(&recorded, replayed)
            )),
            None => differences.push(format!("{name}: the log up to there cannot be folded")),
        }
    }
    differences
}

fn decoded_records(recording: &Recording, key: &str, placeholders: &Placeholders) -> Vec<Value> {
    let decoded = recording.outcome.checkpoints.get(key).into_iter();
    let batches = decoded.flat_map(|decoded| &decoded.batches);
    normalize_all(batches.flat_map(|batch| placeholders.resolve_batch(batch).records))
}

fn first_mismatch(expected: &[Value], actual: &[Value]) -> String {
    let mut pairs = expected.iter().zip(actual);
    match pairs.find(|(expected, actual)| expected != actual) {
        Some((expected, actual)) => format!("{expected} there, {actual} here"),
        None => format!("{} records there, {} here", expected.len(), actual.len()),
    }
}

fn recorded_checkpoints(recording: &Recording, recorded: &Log) -> CheckpointRecords {
    let placeholders = shared_placeholders(recording);
    let mut checkpoints = CheckpointRecords::new();
    for checkpoint in &recording.outcome.checkpoints_seen {
        if let Some((offset, epoch)) = parse_snapshot_id(&checkpoint.name) {
            let epoch_rank = recorded.epoch_rank(epoch).unwrap_or(0);
            let offset = recorded.normalized_offset(offset);
            let records = decoded_records(recording, &checkpoint.content_key, &placeholders);
            checkpoints.insert((NodeId(checkpoint.node), offset, epoch_rank), records);
        }
    }
    checkpoints
}

/// The records of a checkpoint in a comparable form. Incarnation ids are random, so they are removed. Kafka
/// iterates over maps whose order depends on identity hashes, so metadata records are sorted.
fn normalize_all(all: impl Iterator<Item = Record>) -> Vec<Value> {
    let records = all.map(|mut record| {
        if record.is_controller_registration() {
            record.data.shift_remove("incarnationId");
        }
        record
    });
    let is_control =
        |record: &Record| record.kind.starts_with("Snapshot") || record.kind.starts_with("KRaft");
    let mut records: Vec<_> = records
        .map(|record| (is_control(&record), normalize(&json!(record))))
        .collect();
    // The sort is stable, so the control records come first, in their original order.
    records.sort_by_cached_key(|(is_control, record)| (!is_control).then(|| record.to_string()));
    records.into_iter().map(|(_, record)| record).collect()
}

/// Parses (offset, epoch) from a checkpoint's file name. Returns `None` for any other name.
pub(super) fn parse_snapshot_id(name: &str) -> Option<(i64, i64)> {
    let (offset, epoch) = name.strip_suffix(".checkpoint")?.split_once('-')?;
    Some((offset.parse().ok()?, epoch.parse().ok()?))
}
