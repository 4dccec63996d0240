//! Delivers snapshots, commits and leader changes to the registered listeners.

use listener::{ContractViolation, Event, ListenerId, ReadMode, SnapshotReader};
use raft_log::batch::{Batch, MAX_BATCH_SIZE_BYTES};
use raft_log::checkpoint::Checkpoint;
use releases::listener::{CommittedReadLimit, LeaderPromise, NewListener};
use releases::{Safeguard, mutant}; // `mutant!` is true if a test has injected that bug.

use super::Replica;
use super::shared::{Cx, Shared};
use crate::RaftFault;
use crate::role::{EpochState, Leader, State};

/// Maximum number of bytes in one commit event, in releases that limit it.
const MAX_COMMIT_EVENT_BYTES: u64 = 8 * 1024 * 1024;

/// The largest buffer through which a listener reads a segment (`4.4:raft/…/internals/RecordsIterator.java`).
const READ_BUFFER_BYTES: u64 = MAX_BATCH_SIZE_BYTES as u64;

/// How many of the batches a reader gets that fills its buffer until it has read `wanted` bytes. Each buffer begins with a batch.
fn count_in_whole_buffers(batches: &[Batch], wanted: u64) -> usize {
    let (mut buffer_end, mut position) = (READ_BUFFER_BYTES, 0);
    let fits = |batch: &&Batch| {
        let end = position + batch.size() as u64;
        if end > buffer_end && buffer_end < wanted {
            buffer_end = position + READ_BUFFER_BYTES;
        }
        position = end;
        end <= buffer_end
    };
    batches.iter().take_while(fits).count()
}

impl Replica {
    /// Adds a listener, which starts to receive events at the end of the next poll.
    pub fn register(&mut self, read_mode: ReadMode) -> ListenerId {
        let dispatcher =
            listener::Dispatcher::new(self.shared.config.node_id).with_read_mode(read_mode);
        self.shared.listeners.push(dispatcher);
        self.shared.wakeup();
        ListenerId(self.shared.listeners.len() - 1)
    }

    /// The next event for `listener`; `None` if there is none.
    pub fn poll_listener(&mut self, listener: ListenerId) -> Option<Event> {
        self.shared.listeners.get_mut(listener.0)?.poll()
    }

    /// Removes and returns a recorded violation of the listener contract (the guarantees that raft gives its listeners), if any.
    pub fn take_violation(&mut self) -> Option<ContractViolation> {
        self.shared
            .listeners
            .iter_mut()
            .find_map(listener::Dispatcher::take_violation)
    }

    /// The checker of the listener contract, to which the caller reports the controller's state; `None` for an unknown `listener`.
    pub fn contract_mut(&mut self, listener: ListenerId) -> Option<&mut listener::Contract> {
        self.shared
            .listeners
            .get_mut(listener.0)
            .map(listener::Dispatcher::contract_mut)
    }

    pub(super) fn poll_listeners(&mut self, cx: &mut Cx<'_>) -> Result<(), RaftFault> {
        let shared = &mut self.shared;
        shared.active_listener_count = shared.listeners.len();
        if let Some(high_watermark) = self.role.high_watermark() {
            if matches!(self.role, State::Leader(_)) && mutant!(shared.rules, CheckpointAgain) {
                shared.redeliver_snapshot(cx)?;
            }
            shared.update_listeners_progress(cx, high_watermark)?;
        }
        self.announce_resigned_leader();
        let shared = &mut self.shared;
        let safeguards = &shared.rules.safeguards;
        let notifies_late_listeners = safeguards.late_listener_is_told.is_present();
        match &self.role {
            State::Leader(leader) => leader.maybe_notify_listeners(shared),
            // A resigned replica is still the leader of its epoch, but it cannot append.
            State::Resigned(_) if safeguards.resigned_leader_is_silent.is_present() => {}
            _ if notifies_late_listeners => self.announce_leader(),
            _ => {}
        }
        Ok(())
    }

    /// Before 3.9, a resigned replica announces itself as the leader, even to listeners that have not caught up (KAFKA-17333).
    pub(super) fn announce_resigned_leader(&mut self) {
        let rules = &self.shared.rules;
        if matches!(self.role, State::Resigned(_))
            && rules.listener.leader_promise == LeaderPromise::UnlessResigned
            && !rules.safeguards.resigned_leader_is_silent.is_present()
        {
            let leader = self.role.leader_and_epoch();
            for dispatcher in self.shared.active_listeners() {
                dispatcher.resigned_leader_changed(leader);
            }
        }
    }

    pub(super) fn announce_leader(&mut self) {
        let leader = self.role.leader_and_epoch();
        for dispatcher in self.shared.active_listeners() {
            dispatcher.leader_changed(leader);
        }
    }
}

impl Leader {
    /// Notifies each listener that this replica leads, once the listener has read far enough to reach this epoch.
    pub(super) fn maybe_notify_listeners(&self, shared: &mut Shared) {
        let epoch_start = self.start.epoch_start_offset;
        let min_offset = match shared.rules.safeguards.leads_after_epoch_start {
            _ if mutant!(shared.rules, LeaderToldEarly) => 0,
            Safeguard::Present => epoch_start + 1,
            Safeguard::Missing => epoch_start,
        };
        for dispatcher in shared.active_listeners() {
            dispatcher.local_leader_changed(self.leader_and_epoch(), epoch_start, min_offset);
        }
    }
}

impl Shared {
    fn active_listeners(&mut self) -> &mut [listener::Dispatcher] {
        &mut self.listeners[..self.active_listener_count]
    }

    pub(super) fn close_listener_reader(&mut self, listener: ListenerId, next_offset: i64) {
        let dispatcher = self.listeners.get_mut(listener.0);
        if dispatcher.is_some_and(|dispatcher| dispatcher.close_reader(next_offset)) {
            self.wakeup();
        }
    }

    /// Sends each listener its next event, up to the high watermark.
    ///
    /// Source: `updateListenersProgress` in `4.4:raft/…/KafkaRaftClient.java`.
    pub(super) fn update_listeners_progress(
        &mut self,
        cx: &mut Cx<'_>,
        high_watermark: i64,
    ) -> Result<(), RaftFault> {
        for index in 0..self.active_listener_count {
            self.maybe_load_snapshot(cx, index, high_watermark)?;
            if let Some(next_offset) = self.listeners[index].next_expected_offset()
                && next_offset < high_watermark
            {
                self.log.check_readable(cx.disk, next_offset)?;
                let batches = self.read_committed(next_offset)?;
                self.listeners[index].commit_from_log(next_offset, batches);
                self.wakeup_if_reader_closed(index);
            }
        }
        Ok(())
    }

    fn maybe_load_snapshot(
        &mut self,
        cx: &mut Cx<'_>,
        index: usize,
        high_watermark: i64,
    ) -> Result<(), RaftFault> {
        let begins_at_zero = self.rules.listener.new_listener == NewListener::AtZero;
        if begins_at_zero && self.listeners[index].is_new() {
            self.listeners[index].begin_at_smallest_offset();
        }
        let Some(next_offset) = self.listeners[index].next_expected_offset() else {
            return Ok(());
        };
        if begins_at_zero && next_offset >= high_watermark {
            return Ok(());
        }
        let is_new = self.listeners[index].is_new();
        let is_below_log_start = next_offset.max(0) < self.log.start_offset();
        let is_at_beginning = is_new || (begins_at_zero && next_offset == 0);
        if !is_at_beginning && !is_below_log_start {
            return Ok(());
        }
        let prefers_snapshot = self.rules.safeguards.snapshot_for_new_listener.is_present();
        let snapshot = if next_offset < high_watermark && (is_below_log_start || prefers_snapshot) {
            self.log.latest_snapshot(cx.disk)?
        } else {
            None
        };
        if let Some(snapshot) = snapshot {
            self.deliver_snapshot(index, &snapshot);
        } else if is_new {
            self.listeners[index].begin_at_smallest_offset();
        } else if is_below_log_start {
            return Err(RaftFault::illegal(format!(
                "a listener at offset {next_offset} needs a checkpoint: the log starts at {}, the high watermark is \
                 {high_watermark}",
                self.log.start_offset()
            )));
        }
        Ok(())
    }

    fn deliver_snapshot(&mut self, index: usize, snapshot: &Checkpoint) {
        let reader = SnapshotReader {
            snapshot_id: snapshot.id(),
            file: snapshot.name().into(),
            bytes: snapshot.bytes().clone(),
        };
        let rule = self.rules.listener.zero_checkpoint;
        self.listeners[index].load(rule, reader);
    }

    /// Only for an injected bug: sends the latest snapshot to listeners that are already at its end offset.
    fn redeliver_snapshot(&mut self, cx: &mut Cx<'_>) -> Result<(), RaftFault> {
        for index in 0..self.active_listener_count {
            let next_offset = self.listeners[index].next_expected_offset();
            let latest = self.log.latest_snapshot_id();
            let Some(id) = latest.filter(|id| id.offset > 0 && Some(id.offset) == next_offset)
            else {
                continue;
            };
            if let Some(snapshot) = self.log.read_snapshot(cx.disk, id)? {
                self.deliver_snapshot(index, &snapshot);
            }
        }
        Ok(())
    }

    fn read_committed(&self, from: i64) -> Result<Vec<Batch>, RaftFault> {
        let max_bytes = match self.rules.listener.committed_read_limit {
            CommittedReadLimit::EightMebibytes => MAX_COMMIT_EVENT_BYTES,
            CommittedReadLimit::WholeSegment => i32::MAX as u64,
        };
        let batches = self.log.read_committed(from, max_bytes)?;
        let bytes = batches.iter().map(|batch| batch.size() as u64).sum();
        let safeguard = self.rules.safeguards.large_read_ends_at_high_watermark;
        if bytes <= READ_BUFFER_BYTES || safeguard.is_present() {
            return Ok(batches);
        }
        let mut batches = self.log.read(from, bytes + READ_BUFFER_BYTES)?;
        batches.truncate(count_in_whole_buffers(&batches, bytes));
        Ok(batches)
    }

    /// Delivers a committed batch of the leader from memory to the listeners that wait for exactly this batch.
    pub(super) fn commit_from_memory(&mut self, batch: &Batch) {
        for index in 0..self.active_listener_count {
            let dispatcher = &mut self.listeners[index];
            if dispatcher.next_expected_offset() == Some(batch.base_offset()) {
                dispatcher.commit_from_memory(batch.clone());
                self.wakeup_if_reader_closed(index);
            }
        }
    }

    /// A `ReadMode::AtOnce` listener closes its batch reader inside the callback, which makes the next poll due immediately.
    fn wakeup_if_reader_closed(&mut self, index: usize) {
        if self.listeners[index].read_mode() == ReadMode::AtOnce {
            self.wakeup();
        }
    }
}
