//! What stood in a log and does not any more.

use std::collections::BTreeMap;

use raft_log::batch::Batch;
use records::NodeId;
use records::control::ControlRecord;
use records::metadata::{MetadataRecord, VersionedRecord};

use crate::invariants::is_no_op;
use crate::invariants::logs::{ReplicaLog, identity};
use crate::invariants::records;
use crate::run::Run;

/// Records that some log held before a phase, and that the cluster does not have after it.
///
/// No-op records and leader changes are no loss: every start writes them, and nothing follows from them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Loss {
    /// Whose logs held them, ascending.
    pub held_by: Vec<NodeId>,
    /// The first offset and the last.
    pub offsets: (i64, i64),
    /// The epoch of the first record.
    pub epoch: i32,
    /// What the nodes have that go on.
    pub cause: LossCause,
}

/// What became of lost records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LossCause {
    /// This node leads, and its log does not hold them: every other log will follow it.
    NotOnLeader(NodeId),
    /// Nobody leads, and the logs that held them were cut.
    Cut,
}

/// The logs of all nodes at one moment.
pub(super) type LogsHeld = BTreeMap<NodeId, Vec<Batch>>;

/// The losses since `before`.
pub(super) fn losses(before: &LogsHeld, run: &Run, leader: Option<NodeId>) -> Vec<Loss> {
    let logs = run.observer().invariants().logs();
    let mut losses: Vec<Loss> = Vec::new();
    for (node, batches) in before {
        let (judge, cause) = match leader {
            Some(leader) => (leader, LossCause::NotOnLeader(leader)),
            None => (*node, LossCause::Cut),
        };
        let Some(offsets) = logs
            .of(judge)
            .and_then(|log| gone(batches, log, logs.forgotten_before()))
        else {
            continue;
        };
        let epoch = batches
            .iter()
            .find(|batch| batch.last_offset() >= offsets.0);
        let epoch = epoch.map_or(0, Batch::leader_epoch);
        let same = |loss: &&mut Loss| (loss.offsets, loss.epoch) == (offsets, epoch);
        match losses.iter_mut().find(same) {
            Some(known) => known.held_by.push(*node),
            None => losses.push(Loss {
                held_by: vec![*node],
                offsets,
                epoch,
                cause,
            }),
        }
    }
    losses
}

/// From the first offset that `log` does not hold to the end, where something that matters is among them.
fn gone(batches: &[Batch], log: &ReplicaLog, forgotten_before: i64) -> Option<(i64, i64)> {
    let is_there = |batch: &Batch| {
        // A checkpoint stands for what lies before the log.
        let held = log.batch_at(batch.base_offset());
        batch.last_offset() < log.start_offset()
            || held.is_some_and(|held| identity(&held.batch) == identity(batch))
    };
    let (old, new) =
        batches.split_at(batches.partition_point(|batch| batch.last_offset() < forgotten_before));
    let first = old
        .iter()
        .position(|batch| !is_there(batch) && !is_no_op(batch));
    // Where a batch is there, everything before it is.
    let first = first.unwrap_or_else(|| old.len() + new.partition_point(is_there));
    let rest = &batches[first..];
    let last = rest.iter().rfind(|batch| !is_no_op(batch))?;
    rest.iter()
        .any(matters)
        .then(|| (rest[0].base_offset(), last.last_offset()))
}

/// Whether anything follows from a batch that the next start does not write again.
pub(super) fn matters(batch: &Batch) -> bool {
    if batch.is_control() {
        let records = batch.control_records().unwrap_or_default();
        let mut records = records.iter();
        return records.any(|record| !matches!(record, ControlRecord::LeaderChange(_)));
    }
    let again = |record: &VersionedRecord| {
        matches!(
            record.record,
            MetadataRecord::NoOp(_) | MetadataRecord::RegisterController(_)
        )
    };
    !records(batch).iter().all(again)
}
