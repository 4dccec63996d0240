use std::cell::Cell;

use determinism::Time;
use listener::{
    AppendError, LeaderAndEpoch, ListenerId, RaftClient, ResignError, UpgradeError, UpgradeMode,
};
use quorum_controller::{Controller, EventKind};
use records::metadata::VersionedRecord;
use records::{NodeId, OffsetAndEpoch};

use super::call::Call;
use super::driver_node::fault_call;

/// Drains the event queue of a paused controller whose process has crashed, and returns the resulting faults.
///
/// The Java harness, which runs real Kafka classes, resumes the controller's thread after a crash. The thread handles its queued
/// events, but its calls to the replica throw exceptions, which are recorded as faults.
pub(super) fn collect_faults(controller: &mut Controller, now: Time) -> Vec<Call> {
    let mut faults = Vec::new();
    let mut claim_failed = false;
    while controller.next_event_at().is_some_and(|at| at <= now) {
        let replica = &mut CrashedReplica::default();
        let faults_before = controller.faults().len();
        let fatal_faults_before = controller.survived_faults().len(); // Fatal faults that were only logged.
        let handled_event = controller.poll_event(now, replica);
        if controller.survived_faults().len() > fatal_faults_before {
            faults.push(fault_call(&"crashed", true));
            faults.push(non_fatal_fault());
            continue;
        }
        match handled_event {
            // The preceding attempt to claim leadership has already produced a fault, so the activation adds none.
            Ok(Some(EventKind::CompleteActivation)) if claim_failed => claim_failed = false,
            Ok(handled_event) => {
                claim_failed |= handled_event == Some(EventKind::HandleLeaderChange)
                    && replica.has_thrown.get();
                let new_fault_count = controller.faults().len() - faults_before;
                let count = new_fault_count.max(usize::from(replica.has_thrown.get()));
                faults.extend((0..count).map(|_| non_fatal_fault()));
            }
            // Not expected: the driver configures controllers to log fatal faults instead of returning them.
            Err(_) => break,
        }
    }
    faults
}

fn non_fatal_fault() -> Call {
    Call::Fault {
        fatal: false,
        message: "the controller of a process that is gone".to_owned(),
        cause: "java.lang.IllegalStateException: crashed".to_owned(),
    }
}

/// A stub for the replica of a crashed process. Instead of throwing as in Java, it sets `has_thrown` and returns a dummy value.
#[derive(Default)]
struct CrashedReplica {
    has_thrown: Cell<bool>,
}

impl CrashedReplica {
    fn mark_thrown<T>(&self, result: T) -> T {
        self.has_thrown.set(true);
        result
    }
}

impl RaftClient for CrashedReplica {
    fn node_id(&self) -> NodeId {
        NodeId(-1)
    }

    fn leader_and_epoch(&self) -> LeaderAndEpoch {
        self.mark_thrown(LeaderAndEpoch::UNKNOWN)
    }

    fn prepare_append(
        &mut self,
        _now: Time,
        _epoch: i32,
        _records: &[VersionedRecord],
    ) -> Result<i64, AppendError> {
        Err(AppendError::Unwritable {
            index: 0,
            reason: "the process is gone".to_owned(),
        })
    }

    fn schedule_prepared_append(&mut self, _now: Time) -> Result<(), AppendError> {
        Ok(())
    }

    fn resign(&mut self, _epoch: i32) -> Result<(), ResignError> {
        Ok(())
    }

    fn log_end_offset(&self) -> i64 {
        self.mark_thrown(i64::MAX)
    }

    fn high_watermark(&self) -> Option<i64> {
        self.mark_thrown(None)
    }

    fn latest_snapshot_id(&self) -> Option<OffsetAndEpoch> {
        self.mark_thrown(None)
    }

    fn kraft_version(&self) -> i16 {
        self.mark_thrown(0)
    }

    fn upgrade_kraft_version(
        &mut self,
        _now: Time,
        epoch: i32,
        _version: i16,
        _mode: UpgradeMode,
    ) -> Result<(), UpgradeError> {
        self.mark_thrown(Err(UpgradeError::NotLeader { epoch }))
    }

    fn voter_ids(&self) -> Vec<NodeId> {
        self.mark_thrown(Vec::new())
    }

    fn close_reader(&mut self, _listener: ListenerId, _next_offset: i64) {}
}
