//! An environment that runs a controller on a fake Raft client.

use determinism::Time;
use image::{FeaturesImage, feature_record};
use listener::{Event, LeaderAndEpoch, ListenerId, SnapshotReader};
use quorum_controller::{
    ActivationError, BootstrapMetadata, Controller, ControllerConfig, ControllerRequest,
    ControllerResponse, EventKind, FatalFault, LegacyBootstrap, RequestError, RequestId,
};
use records::metadata::VersionedRecord;
use records::{NodeId, OffsetAndEpoch};
use releases::{Release, Rules};

use crate::fake_raft::{FakeRaft, NODE, snapshot, version};

pub(crate) const BOOTSTRAP_PATH: &str = "data/bootstrap.checkpoint";

pub(crate) type Outcome = Result<ControllerResponse, RequestError>;

#[derive(Clone, Debug)]
pub(crate) struct TestEnv {
    pub controller: Controller,
    pub raft: FakeRaft,
    pub now: Time,
}

pub(crate) fn config() -> ControllerConfig {
    // Disables the periodic `NoOpRecord`s.
    ControllerConfig {
        max_idle_interval: None,
        ..ControllerConfig::new(NODE, ListenerId(1), vec![NODE])
    }
}

pub(crate) fn legacy_file(records: Vec<VersionedRecord>) -> LegacyBootstrap {
    LegacyBootstrap {
        path: BOOTSTRAP_PATH.to_owned(),
        records,
    }
}

pub(crate) fn elr_feature_record() -> VersionedRecord {
    feature_record("eligible.leader.replicas.version", 1)
}

/// The record names of a minimal bootstrap transaction.
pub(crate) const BOOTSTRAP_TXN: [&str; 3] = [
    "BeginTransactionRecord",
    "FeatureLevelRecord",
    "EndTransactionRecord",
];

/// A standby whose `bootstrap.checkpoint` has only this metadata.version level.
pub(crate) fn standby(release: Release, level: i16) -> TestEnv {
    TestEnv::new(release, vec![version(level)])
}

/// An active controller whose bootstrap at this metadata.version level is committed.
pub(crate) fn active_env(release: Release, level: i16) -> TestEnv {
    standby(release, level).activated().committed()
}

pub(crate) fn activation_error(env: &mut TestEnv) -> ActivationError {
    match env.try_become_leader(1).unwrap_err() {
        FatalFault::Activation(error) => error,
        other => panic!("{other}"),
    }
}

impl TestEnv {
    /// A controller whose `bootstrap.checkpoint` (the legacy file) contains `records`.
    pub(crate) fn new(release: Release, records: Vec<VersionedRecord>) -> Self {
        Self::with_config(&release.rules(), config(), records)
    }

    pub(crate) fn with_config(
        rules: &Rules,
        config: ControllerConfig,
        records: Vec<VersionedRecord>,
    ) -> Self {
        let bootstrap =
            BootstrapMetadata::at_start(rules, Some(legacy_file(records)), None).unwrap();
        let controller = Controller::new(config, rules.clone(), bootstrap);
        TestEnv {
            controller,
            raft: FakeRaft::new(),
            now: Time::ZERO,
        }
    }

    /// The controller after its activation in epoch 1, whose records are not committed yet.
    #[track_caller]
    pub(crate) fn activated(mut self) -> Self {
        self.become_leader(1);
        self
    }

    #[track_caller]
    pub(crate) fn committed(mut self) -> Self {
        self.commit_all();
        self
    }

    pub(crate) fn submit(&mut self, request: ControllerRequest) -> RequestId {
        let result = self.controller.handle_request(self.now, request);
        result.expect("only heartbeats are refused before they are queued")
    }

    /// Submits a request and processes the due events, without committing anything.
    pub(crate) fn process(&mut self, request: ControllerRequest) -> RequestId {
        let id = self.submit(request);
        self.run().unwrap();
        id
    }

    /// Submits a request, commits its records, and returns its outcome.
    pub(crate) fn complete(&mut self, request: ControllerRequest) -> Outcome {
        self.process(request);
        self.commit_all();
        self.outcome()
    }

    /// The outcome of the next reply.
    #[track_caller]
    pub(crate) fn outcome(&mut self) -> Outcome {
        self.controller.poll_reply().unwrap().outcome
    }

    /// Tells the controller the leader and the epoch of its Raft client.
    pub(crate) fn announce_leader(&mut self) {
        self.deliver(Event::LeaderChange(self.raft.leader_and_epoch));
    }

    pub(crate) fn deliver(&mut self, event: Event) {
        self.controller.handle_listener_event(self.now, event);
    }

    /// Processes the controller's due events, and returns their kinds.
    pub(crate) fn run(&mut self) -> Result<Vec<EventKind>, FatalFault> {
        let mut events = Vec::new();
        while let Some(kind) = self.controller.poll_event(self.now, &mut self.raft)? {
            events.push(kind);
        }
        Ok(events)
    }

    pub(crate) fn commit(&mut self, batch_count: usize) -> Result<(), FatalFault> {
        if let Some(event) = self.raft.commit(batch_count) {
            self.deliver(event);
        }
        self.run().map(|_| ())
    }

    #[track_caller]
    pub(crate) fn commit_all(&mut self) {
        self.commit(usize::MAX).unwrap();
    }

    /// Becomes the leader of an epoch: appends the control batch, commits it, reports the leadership and activates.
    pub(crate) fn try_become_leader(&mut self, epoch: i32) -> Result<(), FatalFault> {
        self.raft.become_leader(epoch);
        self.commit(usize::MAX)?;
        self.announce_leader();
        self.run().map(drop)
    }

    #[track_caller]
    pub(crate) fn become_leader(&mut self, epoch: i32) {
        self.try_become_leader(epoch).unwrap();
    }

    pub(crate) fn become_follower(&mut self, epoch: i32) {
        self.raft.leader_and_epoch = LeaderAndEpoch::new(Some(NodeId(2)), epoch);
        self.announce_leader();
        self.run().unwrap();
    }

    pub(crate) fn features(&self) -> &FeaturesImage {
        self.controller.image().features()
    }

    pub(crate) fn metadata_level(&self) -> Option<i16> {
        self.controller.metadata_version().map(|version| version.0)
    }

    pub(crate) fn activation_message(&self) -> &str {
        &self
            .controller
            .activations()
            .last()
            .expect("there was an activation")
            .message
    }
}

pub(crate) fn zero_checkpoint(records: &[VersionedRecord]) -> SnapshotReader {
    snapshot(OffsetAndEpoch::new(0, 0), records)
}
