//! Compares the checkpoints on the disks.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use raft_log::batch::read_batches;
use records::NodeId;
use serde_json::{Value, json};
use simulator::World;

use super::fold;
use super::log::{Log, PARTITION, normalize, shared, simulated_batch};
use super::names::Names;
use super::recording::Recording;
use crate::recorded::Record;
use crate::recorded::lived::Volatile;

/// All checkpoints that were ever on the simulated disks, by node and name.
#[derive(Clone, Debug, Default)]
pub(super) struct Checkpoints {
    seen: BTreeMap<(NodeId, String), Bytes>,
}

/// The result of comparing the checkpoints of both sides.
#[derive(Clone, Debug, Default)]
pub(super) struct CheckpointsVerdict {
    /// Number of recorded checkpoints that also exist here, with the same offset and the same content.
    pub same: usize,
    /// Number of recorded checkpoints that were made at another offset here.
    pub elsewhere: usize,
    /// The equal checkpoints, by node and offset.
    pub matched: BTreeSet<(NodeId, i64)>,
    /// Descriptions of the differences.
    pub differences: Vec<String>,
}

/// The records of each checkpoint, by node, offset, and rank of the epoch in the log.
type CheckpointRecords = BTreeMap<(NodeId, i64, usize), Vec<Value>>;

impl Checkpoints {
    /// Reads the checkpoints that are on the disks now.
    pub(super) fn observe(&mut self, world: &World, controllers: &[NodeId]) {
        for id in controllers {
            let Some(machine) = world.machine(*id) else {
                continue;
            };
            for file in machine.disk().files_in(PARTITION) {
                if file.name.ends_with(".checkpoint") {
                    // A new disk may contain another checkpoint with the same name. As in the recording, the last one
                    // counts.
                    let place = (*id, file.name.to_owned());
                    self.seen.insert(place, file.content());
                }
            }
        }
    }

    /// Compares the checkpoints with the recorded ones.
    pub(super) fn compare(
        &self,
        recording: &Recording,
        names: &Names,
        theirs: &Log,
        ours: &Log,
    ) -> CheckpointsVerdict {
        let (expected, found) = (recorded(recording, theirs), self.found(names, ours));
        let mut verdict = CheckpointsVerdict::default();
        let mut before: BTreeMap<NodeId, i64> = BTreeMap::new();
        for (key, records) in &expected {
            let (node, offset, _) = key;
            let since = before.insert(*node, *offset).unwrap_or(0);
            match found.get(key) {
                Some(ours) if ours == records => {
                    verdict.same += 1;
                    verdict.matched.insert((*node, *offset));
                }
                Some(ours) => verdict.differences.push(format!(
                    "node {node}: the checkpoint of offset {offset} holds something else: {}",
                    first_mismatch(records, ours)
                )),
                // Offsets can differ: Kafka counts bytes from its first publication, and publishes several batches at
                // once.
                None if fold::is_due(recording, since, *offset) => verdict.elsewhere += 1,
                None => verdict.differences.push(format!(
                    "node {node}: a checkpoint of offset {offset} there, which was not due"
                )),
            }
        }
        let mut before: BTreeMap<NodeId, i64> = BTreeMap::new();
        for key in found.keys() {
            let (node, offset, _) = key;
            let since = before.insert(*node, *offset).unwrap_or(0);
            if !expected.contains_key(key) && !fold::is_due(recording, since, *offset) {
                verdict.differences.push(format!(
                    "node {node}: a checkpoint of offset {offset} here, which was not due"
                ));
            }
        }
        verdict.differences.extend(content_differences(recording));
        verdict
    }

    fn found(&self, names: &Names, ours: &Log) -> CheckpointRecords {
        let checkpoints = self.seen.iter().filter_map(|((node, name), bytes)| {
            let (offset, epoch) = id_of(name)?;
            let rank = ours.rank(epoch).unwrap_or(0);
            let offset = ours.normalized_offset(offset);
            let batches = read_batches(name, bytes, 0).map_while(Result::ok);
            let found = batches.flat_map(|batch| simulated_batch(names, &batch).records);
            Some(((*node, offset, rank), records(found)))
        });
        checkpoints.collect()
    }
}

/// Checks the content of the recorded checkpoints, whatever their offsets are. It must be the same as in our image of
/// the recorded log up to this offset.
fn content_differences(recording: &Recording) -> Vec<String> {
    let mut differences = Vec::new();
    let mut known: BTreeMap<i64, Option<Vec<Value>>> = BTreeMap::new();
    for seen in &recording.outcome.checkpoints_seen {
        let name = &seen.name;
        let Some((offset, _)) = id_of(name).filter(|(offset, _)| *offset > 0) else {
            continue;
        };
        let theirs = decoded(recording, &seen.decoded, &recording.outcome.volatile);
        let ours = known
            .entry(offset)
            .or_insert_with(|| Some(records(fold::checkpoint_of(recording, offset)?.into_iter())));
        match ours {
            Some(ours) if *ours == theirs => {}
            Some(ours) => differences.push(format!(
                "{name} of node {} does not hold the log up to there: {}",
                seen.node,
                first_mismatch(&theirs, ours)
            )),
            None => differences.push(format!("{name}: the log up to there cannot be folded")),
        }
    }
    differences
}

/// The records of a decoded checkpoint.
fn decoded(recording: &Recording, label: &str, volatile: &Volatile) -> Vec<Value> {
    let decoded = recording.outcome.checkpoints.get(label).into_iter();
    let batches = decoded.flat_map(|decoded| &decoded.batches);
    records(batches.flat_map(|batch| volatile.batch(batch).records))
}

fn first_mismatch(expected: &[Value], found: &[Value]) -> String {
    let pairs = expected.iter().zip(found);
    match pairs
        .into_iter()
        .find(|(recorded, other)| recorded != other)
    {
        Some((expected, found)) => format!("{expected} there, {found} here"),
        None => format!("{} records there, {} here", expected.len(), found.len()),
    }
}

fn recorded(recording: &Recording, theirs: &Log) -> CheckpointRecords {
    let shared = shared(recording);
    let checkpoints = recording
        .outcome
        .checkpoints_seen
        .iter()
        .filter_map(|seen| {
            let (offset, epoch) = id_of(&seen.name)?;
            let rank = theirs.rank(epoch).unwrap_or(0);
            let key = (seen.node(), theirs.normalized_offset(offset), rank);
            Some((key, decoded(recording, &seen.decoded, &shared)))
        });
    checkpoints.collect()
}

/// The records of a checkpoint in a comparable form. Incarnation ids are random, so only their presence counts. Kafka
/// iterates over maps whose order depends on identity hashes, so metadata records are sorted.
fn records(all: impl Iterator<Item = Record>) -> Vec<Value> {
    let records = all.map(|mut record| {
        if record.is_registration() {
            record.data.shift_remove("incarnationId");
        }
        record
    });
    let is_control =
        |record: &Record| record.kind.starts_with("Snapshot") || record.kind.starts_with("KRaft");
    let (kept, metadata): (Vec<Record>, Vec<Record>) = records.partition(is_control);
    let comparable =
        |records: Vec<Record>| records.into_iter().map(|record| normalize(&json!(record)));
    let mut kept: Vec<Value> = comparable(kept).collect();
    let mut metadata: Vec<Value> = comparable(metadata).collect();
    metadata.sort_by_key(Value::to_string);
    kept.extend(metadata);
    kept
}

/// Offset and epoch in the name of a checkpoint.
pub(super) fn id_of(name: &str) -> Option<(i64, i64)> {
    let (offset, epoch) = name.strip_suffix(".checkpoint")?.split_once('-')?;
    Some((offset.parse().ok()?, epoch.parse().ok()?))
}
