//! Summarizes a node's metadata log as one row of the debugger's log view.

use engine::observer::batches;
use raft_log::batch::Batch;
use raft_log::checkpoint::{SnapshotState, parse_name};
use raft_log::leader_epochs::{EpochEntry, LeaderEpochs};
use records::{NodeId, OffsetAndEpoch};
use world::Machine;

pub(super) struct LogRow {
    pub(super) node: NodeId,
    pub(super) start: i64,
    pub(super) end: i64,
    /// `None` if the node is down or does not know its high watermark.
    pub(super) high_watermark: Option<i64>,
    /// The ids of the snapshots on disk, oldest first.
    pub(super) snapshots: Vec<OffsetAndEpoch>,
    epochs: LeaderEpochs,
}

impl LogRow {
    pub(super) fn new(machine: &Machine) -> Self {
        let mut snapshots: Vec<OffsetAndEpoch> = machine
            .disk()
            .files_in(machine.partition_dir())
            .filter_map(|file| parse_name(file.name).ok().flatten())
            .filter(|name| name.state == SnapshotState::Frozen) // Completely written.
            .map(|name| name.id)
            .collect();
        snapshots.sort_unstable();
        let node = machine.id();
        if let Some(process) = machine.process()
            && let Some(modelled_node) = process.model()
        {
            let (replica, log) = (modelled_node.replica(), modelled_node.replica().log());
            return LogRow {
                node,
                start: log.start_offset(),
                end: log.end_offset(),
                high_watermark: replica.high_watermark(),
                snapshots,
                epochs: log.epochs().clone(),
            };
        }
        // The node is down or runs real Kafka, so read the log from its disk.
        let batches = batches(machine);
        let epochs = batches.iter().map(|batch| EpochEntry {
            epoch: batch.leader_epoch(),
            start_offset: batch.base_offset(),
        });
        LogRow {
            node,
            start: batches.first().map_or(0, Batch::base_offset),
            end: batches.last().map_or(0, Batch::next_offset),
            high_watermark: None,
            snapshots,
            epochs: LeaderEpochs::from_entries(epochs),
        }
    }

    /// The epoch of an offset; `None` if the log does not contain it.
    pub(super) fn epoch(&self, offset: i64) -> Option<i32> {
        let is_inside = (self.start..self.end).contains(&offset);
        self.epochs.epoch_at(offset).filter(|_| is_inside)
    }

    /// The symbol after `offset`: `|` at the high watermark, `:` at the end of a snapshot, and otherwise a space.
    pub(super) fn marker(&self, offset: i64) -> &'static str {
        if self.high_watermark == Some(offset + 1) {
            "|"
        } else if self.snapshots.iter().any(|id| id.offset == offset + 1) {
            ":"
        } else {
            " "
        }
    }
}
