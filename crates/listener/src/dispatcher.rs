use std::collections::VecDeque;

use raft_log::batch::Batch;
use raft_log::checkpoint::BOOTSTRAP_SNAPSHOT_ID;
use records::NodeId;
use releases::listener::ZeroCheckpointCallback;

use crate::{
    CommitSource, CommittedBatches, Contract, ContractViolation, Event, LeaderAndEpoch,
    SnapshotReader,
};

/// The position of one listener, and the events that it has not received yet.
///
/// Raft queues snapshots, commits and leader changes. The listener receives events with
/// [`Dispatcher::poll`], and acknowledges a commit with [`Dispatcher::close_reader`].
///
/// Source: `ListenerContext` in `4.4:raft/…/KafkaRaftClient.java`.
#[derive(Clone, Debug)]
pub struct Dispatcher {
    next_offset: i64,
    /// Commits that were queued but not acknowledged, oldest first.
    outstanding: VecDeque<PendingCommit>,
    /// Whether the newest commit in `outstanding` is unacknowledged and no snapshot was queued after it.
    awaits_last_commit: bool,
    last_announced: LeaderAndEpoch,
    queue: VecDeque<Event>,
    read_mode: ReadMode,
    contract: Contract,
}

/// Whether a listener reads its events synchronously or asynchronously.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadMode {
    /// The listener reads asynchronously, and then calls [`Dispatcher::close_reader`].
    Later,
    /// The listener reads synchronously, so each commit is acknowledged as soon as it is queued.
    AtOnce,
}

#[derive(Clone, Copy, Debug)]
struct PendingCommit {
    last_offset: i64,
    source: CommitSource,
}

impl Dispatcher {
    const STARTING_NEXT_OFFSET: i64 = -1;

    /// A listener of the replica `local` that has not received any event.
    pub fn new(local: NodeId) -> Self {
        Dispatcher {
            next_offset: Self::STARTING_NEXT_OFFSET,
            outstanding: VecDeque::new(),
            awaits_last_commit: false,
            last_announced: LeaderAndEpoch::UNKNOWN,
            queue: VecDeque::new(),
            read_mode: ReadMode::Later,
            contract: Contract::new(local),
        }
    }

    /// Sets whether the listener reads synchronously. By default it reads asynchronously ([`ReadMode::Later`]).
    #[must_use]
    pub fn with_read_mode(mut self, read_mode: ReadMode) -> Self {
        self.read_mode = read_mode;
        self
    }

    pub fn read_mode(&self) -> ReadMode {
        self.read_mode
    }

    /// The offset of the next records for the listener; `None` while a commit from the log awaits its acknowledgement.
    pub fn next_expected_offset(&self) -> Option<i64> {
        if !self.awaits_last_commit {
            return Some(self.next_offset);
        }
        let last = self.outstanding.back()?;
        (last.source == CommitSource::Memory).then_some(last.last_offset + 1)
    }

    /// Whether the listener has no position yet.
    pub fn is_new(&self) -> bool {
        self.next_expected_offset() == Some(Self::STARTING_NEXT_OFFSET)
    }

    /// Queues a snapshot; the listener then continues at its end offset. `rule` selects the event for the bootstrap snapshot (offset 0).
    pub fn load(&mut self, rule: ZeroCheckpointCallback, reader: SnapshotReader) {
        self.next_offset = reader.snapshot_id.offset;
        self.awaits_last_commit = false;
        let is_bootstrap = reader.snapshot_id == BOOTSTRAP_SNAPSHOT_ID;
        let event = match rule {
            ZeroCheckpointCallback::LoadBootstrap if is_bootstrap => Event::LoadBootstrap(reader),
            _ => Event::LoadSnapshot(reader),
        };
        self.queue.push_back(event);
    }

    /// Positions a new listener at offset 0. Used if the log has no snapshot.
    pub fn begin_at_smallest_offset(&mut self) {
        self.next_offset = 0;
    }

    /// Queues committed batches from the log, beginning at `base_offset`.
    pub fn commit_from_log(&mut self, base_offset: i64, batches: Vec<Batch>) {
        self.queue_commit(CommittedBatches {
            base_offset,
            batches,
            source: CommitSource::Log,
        });
    }

    /// Queues a committed batch that the local leader still has in memory.
    pub fn commit_from_memory(&mut self, batch: Batch) {
        let committed = CommittedBatches {
            base_offset: batch.base_offset(),
            batches: vec![batch],
            source: CommitSource::Memory,
        };
        self.queue_commit(committed);
    }

    fn queue_commit(&mut self, committed: CommittedBatches) {
        self.outstanding.push_back(PendingCommit {
            last_offset: committed.last_offset(),
            source: committed.source,
        });
        self.awaits_last_commit = true;
        let next_offset = committed.next_offset();
        self.queue.push_back(Event::Commit(committed));
        if self.read_mode == ReadMode::AtOnce {
            self.close_reader(next_offset);
        }
    }

    /// Reports a leader that is not the local replica, if the listener does not know it yet.
    pub fn leader_changed(&mut self, leader: LeaderAndEpoch) {
        if self.is_new_leader_or_epoch(leader) {
            self.announce(leader, None);
        }
    }

    /// Announces the local replica as the leader, once the listener has reached `min_position`. Normally `min_position` is
    /// `epoch_start_offset + 1`, so that the listener has read all records of earlier epochs before it writes.
    pub fn local_leader_changed(
        &mut self,
        leader: LeaderAndEpoch,
        epoch_start_offset: i64,
        min_position: i64,
    ) {
        if self.is_new_leader_or_epoch(leader) && self.next_offset >= min_position {
            self.announce(leader, Some(epoch_start_offset));
        }
    }

    /// Reports the local replica as the leader although it has resigned, as some Kafka releases do.
    pub fn resigned_leader_changed(&mut self, leader: LeaderAndEpoch) {
        if self.is_new_leader_or_epoch(leader) {
            self.last_announced = leader;
            self.queue.push_back(Event::LeaderChange(leader));
        }
    }

    fn is_new_leader_or_epoch(&self, leader: LeaderAndEpoch) -> bool {
        leader != self.last_announced
            && (leader.epoch > self.last_announced.epoch
                || leader.leader.is_some() && self.last_announced.leader.is_none())
    }

    fn announce(&mut self, leader: LeaderAndEpoch, epoch_start_offset: Option<i64>) {
        self.last_announced = leader;
        self.contract
            .on_leader_announced(leader, epoch_start_offset, self.next_offset);
        self.queue.push_back(Event::LeaderChange(leader));
    }

    pub fn poll(&mut self) -> Option<Event> {
        let event = self.queue.pop_front()?;
        self.contract.observe(&event);
        Some(event)
    }

    /// Acknowledges the records before `next_offset`. Returns true if raft should immediately check for more records.
    pub fn close_reader(&mut self, next_offset: i64) -> bool {
        let pending_count = self.outstanding.len();
        let is_read = |commit: &mut PendingCommit| commit.last_offset < next_offset;
        while self.outstanding.pop_front_if(is_read).is_some() {}
        if self.outstanding.len() == pending_count {
            // The listener closed the commit before its end. It will receive the remaining records again.
            self.outstanding.pop_front();
        }
        self.next_offset = next_offset;
        let is_fully_acknowledged = self.awaits_last_commit && self.outstanding.is_empty();
        if is_fully_acknowledged {
            self.awaits_last_commit = false;
        }
        is_fully_acknowledged
    }

    pub fn take_violation(&mut self) -> Option<ContractViolation> {
        self.contract.take_violation()
    }

    /// The contract checker, for [`Contract::observe_leadership`].
    pub fn contract_mut(&mut self) -> &mut Contract {
        &mut self.contract
    }
}
