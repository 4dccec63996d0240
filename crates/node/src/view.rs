use std::sync::LazyLock;

use determinism::Digest;
use image::{Loader, MetadataImage};
use listener::LeaderAndEpoch;
use quorum_controller::{Activation, Controller};
use raft::Replica;
use records::NodeId;
use releases::{Rules, mutant}; // `mutant!` is true if a test has injected that bug.

use crate::registrar::Registrar;
use crate::{Broker, FinalizedFeatures, Lifecycle, Node, NodeConfig, RegistrationState};

static EMPTY_IMAGE: LazyLock<MetadataImage> = LazyLock::new(MetadataImage::empty);

impl Node {
    pub fn id(&self) -> NodeId {
        self.config.node_id()
    }

    /// Whether this process has deleted `bootstrap.checkpoint`. No published Kafka release does so.
    pub fn has_deleted_legacy_file(&self) -> bool {
        self.listeners
            .metadata
            .as_ref()
            .is_some_and(|metadata| metadata.deletion == crate::legacy_file::DeletionState::Done)
    }

    pub fn config(&self) -> &NodeConfig {
        &self.config
    }

    /// The behaviour of the process's Kafka release.
    pub fn rules(&self) -> &Rules {
        &self.rules
    }

    pub fn lifecycle(&self) -> Lifecycle {
        self.lifecycle
    }

    pub fn replica(&self) -> &Replica {
        &self.replica
    }

    pub fn controller(&self) -> Option<&Controller> {
        self.listeners.controller.as_ref()
    }

    pub fn loader(&self) -> Option<&Loader> {
        let metadata = self.listeners.metadata.as_ref();
        metadata.map(|metadata| &metadata.loader)
    }

    /// The metadata loader's image; the empty image if the process has no loader.
    pub fn image(&self) -> &MetadataImage {
        self.loader().map_or(&EMPTY_IMAGE, Loader::image)
    }

    /// The finalized features epoch that Kafka sends to clients: the last offset of the image in which the features last changed.
    pub fn features_epoch(&self) -> Option<i64> {
        self.listeners.metadata.as_ref()?.features.epoch
    }

    /// The finalized features that this node reports to clients.
    pub fn finalized_features(&self) -> FinalizedFeatures {
        let Some(metadata) = &self.listeners.metadata else {
            return FinalizedFeatures::default();
        };
        let active = self
            .controller()
            .filter(|controller| controller.is_active());
        match active {
            // Injected bug: the active controller reports feature levels before they are committed.
            Some(controller) if mutant!(self.rules, FeaturesToldEarly) => metadata
                .features
                .uncommitted_features(controller.image().features()),
            _ => metadata.features.for_clients(&self.rules),
        }
    }

    /// The number of messages in raft's inbound queue.
    pub fn inbox_length(&self) -> usize {
        self.inbound.len()
    }

    /// The first violation of the `RaftClient.Listener` contract in this process.
    pub fn contract_violation(&self) -> Option<listener::ContractViolation> {
        self.violation
    }

    pub fn is_active(&self) -> bool {
        self.controller().is_some_and(Controller::is_active)
    }

    /// The leader and the epoch that raft knows.
    pub fn leader_and_epoch(&self) -> LeaderAndEpoch {
        self.replica.leader_and_epoch()
    }

    pub fn epoch(&self) -> i32 {
        self.leader_and_epoch().epoch
    }

    /// The activations of this process's controller, oldest first.
    pub fn activations(&self) -> &[Activation] {
        self.controller().map_or(&[], Controller::activations)
    }

    /// The number of snapshots (checkpoint files) that the process has written, and the error of each failed attempt.
    pub fn checkpoints(&self) -> (u64, &[String]) {
        let metadata = self.listeners.metadata.as_ref();
        metadata.map_or((0, &[]), |metadata| {
            let snapshots = &metadata.snapshots;
            (snapshots.written_count, &snapshots.faults[..])
        })
    }

    pub fn registration_state(&self) -> RegistrationState {
        if self.replica.voters().is_empty() {
            // Without known voters, there is no controller to register with.
            return RegistrationState::Settled;
        }
        self.registrar_state()
    }

    fn registrar_state(&self) -> RegistrationState {
        let metadata = self.listeners.metadata.as_ref();
        let registrar = metadata.and_then(|metadata| metadata.registrar.as_ref());
        registrar.map_or(RegistrationState::Settled, Registrar::state)
    }

    pub fn broker(&self) -> Option<&Broker> {
        self.listeners.metadata.as_ref()?.broker.as_deref()
    }

    /// Hashes the state of the process, to detect diverging runs. It is cheap enough to call after every event.
    pub fn digest(&self, digest: &mut Digest) {
        self.digest_stable_state(digest);
        digest.write_i64(self.replica.log_end_offset());
        digest.write_i64(self.replica.high_watermark().unwrap_or(-1));
    }

    /// Hashes the part of the state that no-op records, fetches and timers do not change.
    pub fn digest_stable_state(&self, digest: &mut Digest) {
        let LeaderAndEpoch { leader, epoch } = self.leader_and_epoch();
        digest.write_i64(i64::from(epoch) << 32 | i64::from(leader.map_or(-1, |leader| leader.0)));
        digest.write_i64(i64::from(self.is_active()) << 8 | self.registrar_state() as i64);
        digest.write_u64(self.image().hash());
        let controller = self.controller();
        digest.write_u64(controller.map_or(0, |controller| controller.image().hash()));
        if let Some(broker) = self.broker() {
            digest.write_u64(broker.state() as u64);
        }
    }
}
