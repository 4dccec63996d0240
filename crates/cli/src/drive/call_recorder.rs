use listener::{Event, UpgradeMode};
use node::{Listener, RaftCall, RaftObserver};
use quorum_controller::EventKind;
use releases::Rules;
use releases::bootstrap::ZeroCheckpointUse;
use releases::listener::SnapshotBatches;

use super::call::{Call, ReadBatch};

/// Records the calls between a replica and its listener during one iteration of the Raft thread or the controller thread.
#[derive(Debug)]
pub(super) struct CallRecorder {
    /// How the release uses the bootstrap checkpoint at offset 0.
    zero_checkpoint: ZeroCheckpointUse,
    snapshot_batches: SnapshotBatches,
    /// The callbacks from the replica to its listener, each with how the listener handled it.
    pub callbacks: Vec<(Call, Handling)>,
    /// The calls from the controller to the replica.
    pub calls: Vec<Call>,
    pub handled_event: Option<EventKind>,
}

#[derive(Debug)]
pub(super) enum Handling {
    /// The listener has handled the event and read these batches.
    Handled(Vec<ReadBatch>),
    /// The controller has queued the event, and will read these batches when it handles the event.
    Queued(Vec<ReadBatch>),
    Discarded,
}

impl CallRecorder {
    /// Creates an empty recorder. The rules determine how the listener receives a snapshot.
    pub(crate) fn new(rules: &Rules) -> Self {
        CallRecorder {
            zero_checkpoint: rules.bootstrap.zero_checkpoint,
            snapshot_batches: rules.listener.snapshot_batches,
            callbacks: Vec::new(),
            calls: Vec::new(),
            handled_event: None,
        }
    }
}

impl RaftObserver for CallRecorder {
    fn on_listener_event(&mut self, listener: Listener, event: &Event) {
        let (call, mut batches) = Call::from_event(event);
        // Some releases pass a listener only the snapshot batches that contain metadata records.
        if matches!(event, Event::LoadSnapshot(_))
            && self.snapshot_batches == SnapshotBatches::WithRecords
        {
            batches.retain(|batch| !batch.types.is_empty());
        }
        let handling = match (listener, event) {
            (Listener::Recorder | Listener::Loader, _) => Handling::Handled(batches),
            (Listener::Controller, Event::BeginShutdown) => Handling::Discarded,
            (Listener::Controller, Event::LoadBootstrap(_))
                if self.zero_checkpoint == ZeroCheckpointUse::Discarded =>
            {
                Handling::Discarded
            }
            (Listener::Controller, _) => Handling::Queued(batches),
        };
        self.callbacks.push((call, handling));
    }

    fn on_raft_call(&mut self, call: RaftCall<'_>) {
        self.calls.push(match call {
            RaftCall::PrepareAppend {
                epoch,
                records,
                outcome,
            } => Call::PrepareAppend {
                epoch,
                records: records.to_vec(),
                last_offset: outcome.as_ref().ok().copied(),
                error: outcome.as_ref().err().map(ToString::to_string),
            },
            RaftCall::SchedulePreparedAppend => Call::SchedulePreparedAppend,
            RaftCall::Resign { epoch } => Call::Resign {
                args: epoch.to_string(),
            },
            RaftCall::UpgradeKRaftVersion {
                epoch,
                version,
                mode,
            } => {
                let validate_only = mode == UpgradeMode::ValidateOnly;
                let args = format!("{epoch} KRAFT_VERSION_{version} {validate_only}");
                Call::UpgradeKRaftVersion { args }
            }
        });
    }

    fn on_controller_event(&mut self, event: EventKind) {
        self.handled_event = Some(event);
    }
}
