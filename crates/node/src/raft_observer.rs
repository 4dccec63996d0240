//! [`RaftObserver`]: observes the calls between raft and its listeners.

use determinism::Time;
use listener::{
    AppendError, Event, LeaderAndEpoch, ListenerId, RaftClient, ResignError, UpgradeError,
    UpgradeMode,
};
use quorum_controller::EventKind;
use raft::Replica;
use records::metadata::VersionedRecord;
use records::{NodeId, OffsetAndEpoch};

use crate::Listener;

/// Observes the calls between raft and its listeners while a thread runs. `()` ignores all of them.
pub trait RaftObserver {
    /// Called when raft has dispatched an event to a listener. The listener's thread handles the event later.
    fn on_listener_event(&mut self, _listener: Listener, _event: &Event) {}

    /// Called when the controller calls raft to append, resign or upgrade kraft.version.
    fn on_raft_call(&mut self, _call: RaftCall<'_>) {}

    /// Called after the controller has run an event from its queue.
    fn on_controller_event(&mut self, _event: EventKind) {}
}

impl RaftObserver for () {}

/// A call from the controller to raft.
#[derive(Clone, Copy, Debug)]
pub enum RaftCall<'a> {
    PrepareAppend {
        epoch: i32,
        records: &'a [VersionedRecord],
        /// The offset of the last record, or the error.
        outcome: &'a Result<i64, AppendError>,
    },
    SchedulePreparedAppend,
    Resign {
        epoch: i32,
    },
    UpgradeKRaftVersion {
        epoch: i32,
        version: i16,
        mode: UpgradeMode,
    },
}

/// A [`RaftClient`] that reports the controller's writes to an observer.
pub(crate) struct ObservedClient<'a, O> {
    pub(crate) replica: &'a mut Replica,
    pub(crate) observer: &'a mut O,
}

impl<O: RaftObserver> RaftClient for ObservedClient<'_, O> {
    fn node_id(&self) -> NodeId {
        self.replica.node_id()
    }

    fn leader_and_epoch(&self) -> LeaderAndEpoch {
        Replica::leader_and_epoch(self.replica)
    }

    fn prepare_append(
        &mut self,
        now: Time,
        epoch: i32,
        records: &[VersionedRecord],
    ) -> Result<i64, AppendError> {
        let outcome = self.replica.prepare_append(now, epoch, records);
        self.observer.on_raft_call(RaftCall::PrepareAppend {
            epoch,
            records,
            outcome: &outcome,
        });
        outcome
    }

    fn prepare_append_at(
        &mut self,
        now: Time,
        epoch: i32,
        base_offset: i64,
        records: &[VersionedRecord],
    ) -> Result<i64, AppendError> {
        let outcome = self
            .replica
            .prepare_append_at(now, epoch, base_offset, records);
        self.observer.on_raft_call(RaftCall::PrepareAppend {
            epoch,
            records,
            outcome: &outcome,
        });
        outcome
    }

    fn schedule_prepared_append(&mut self, now: Time) -> Result<(), AppendError> {
        self.observer.on_raft_call(RaftCall::SchedulePreparedAppend);
        self.replica.schedule_prepared_append(now)
    }

    fn resign(&mut self, epoch: i32) -> Result<(), ResignError> {
        self.observer.on_raft_call(RaftCall::Resign { epoch });
        self.replica.resign(epoch)
    }

    fn log_end_offset(&self) -> i64 {
        Replica::log_end_offset(self.replica)
    }

    fn high_watermark(&self) -> Option<i64> {
        Replica::high_watermark(self.replica)
    }

    fn latest_snapshot_id(&self) -> Option<OffsetAndEpoch> {
        self.replica.latest_snapshot_id()
    }

    fn kraft_version(&self) -> i16 {
        self.replica.kraft_version()
    }

    fn upgrade_kraft_version(
        &mut self,
        now: Time,
        epoch: i32,
        version: i16,
        mode: UpgradeMode,
    ) -> Result<(), UpgradeError> {
        self.observer.on_raft_call(RaftCall::UpgradeKRaftVersion {
            epoch,
            version,
            mode,
        });
        self.replica
            .upgrade_kraft_version(now, epoch, version, mode)
    }

    fn voter_ids(&self) -> Vec<NodeId> {
        self.replica.voter_ids()
    }

    fn close_reader(&mut self, listener: ListenerId, next_offset: i64) {
        self.replica.close_reader(listener, next_offset);
    }
}
