//! [`NodeView`]: read-only access to the state of a process, whether kraftsim models it or it is "external" (runs real Kafka).

use determinism::{Digest, Time};
use image::MetadataImage;
use listener::{LeaderAndEpoch, RaftClient as _};
use quorum_controller::{Activation, Controller, ProcessedRequest};
use raft::message::ApiKey;
use raft::{Role, VoterSet};
use records::feature::Capability;
use records::{NodeId, OffsetAndEpoch, ReplicaKey, Uuid};
use releases::Rules;

use crate::external::{ExternalNode, Fault};
use crate::{
    Broker, Callback, ExitReason, HandledRequest, Lifecycle, Listener, Node, NodeConfig, Payload,
    RegistrationState, Thread,
};

/// A read-only view of a process, modelled or running real Kafka classes. [`Self::model`] exposes the model's internals.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum NodeView<'a> {
    Model(&'a Node),
    External(&'a ExternalNode),
}

/// A read-only view of a process's metadata loader.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct LoaderView<'a> {
    pub image: &'a MetadataImage,
    /// The last offset in the image.
    pub offset: i64,
    pub is_catching_up: bool,
    /// The leader in the loader's last leader change event.
    pub leader: LeaderAndEpoch,
    /// False if the loader has skipped a record, or if an external process could not report all of its image.
    pub is_complete: bool,
}

/// This many consecutive idle polls indicate a busy loop. A correct thread polls once or twice without waiting when a timer expires.
const SPIN_THRESHOLD_POLLS: i64 = 3;

/// Defines getters. Each entry is `name -> Type { node => value for a modelled node, value for an external node }`.
macro_rules! getters {
    ($($(#[$doc:meta])* $name:ident -> $result:ty { $node:ident => $model:expr, $external:expr })*) => {
        impl<'a> NodeView<'a> {
            $(
                $(#[$doc])*
                #[inline]
                pub fn $name(self) -> $result {
                    match self {
                        NodeView::Model($node) => $model,
                        NodeView::External($node) => $external,
                    }
                }
            )*
        }
    };
}

getters! {
    /// The configuration with which the process started.
    config -> &'a NodeConfig { node => node.config(), &node.config }
    /// The behaviour of the process's Kafka release. An external process is only expected to follow these rules.
    rules -> &'a Rules { node => node.rules(), &node.rules }
    lifecycle -> Lifecycle { node => node.lifecycle(), node.lifecycle }
    role -> Role { node => node.replica().role(), node.reported.state.role }
    /// The leader and the epoch that raft knows.
    leader_and_epoch -> LeaderAndEpoch { node => node.leader_and_epoch(), node.reported.state.leader }
    /// The replica that this node voted for in the current epoch, if its raft state stores a vote.
    voted_key -> Option<ReplicaKey> { node => node.replica().voted_key(), node.reported.state.voted }
    directory_id -> Uuid { node => node.replica().config().directory_id, node.reported.state.directory_id }
    /// The cluster id in `meta.properties` at startup.
    cluster_id -> &'a str { node => &node.replica().config().cluster_id, &node.bridge.cluster_id }
    /// The id of the newest snapshot of the log.
    latest_snapshot -> Option<OffsetAndEpoch> { node => node.replica().log().latest_snapshot_id(), node.reported.state.snapshot }
    high_watermark -> Option<i64> { node => node.replica().high_watermark(), node.reported.state.high_watermark }
    log_start_offset -> i64 { node => node.replica().log().start_offset(), node.reported.state.log_start }
    log_end_offset -> i64 { node => node.replica().log_end_offset(), node.reported.state.log_end }
    /// Whether the raft thread is in a busy loop: it keeps polling without waiting.
    is_spinning -> bool { node => node.replica().is_spinning(), node.reported.state.idle_polls >= SPIN_THRESHOLD_POLLS }
    /// Whether the fetch purgatory holds a request.
    has_waiting_fetch -> bool { node => node.replica().has_waiting_fetch(), node.reported.state.waiting_fetches > 0 }
    /// The newest voter set, committed or not.
    voters -> &'a VoterSet { node => node.replica().voters(), &node.reported.voters }
    /// The offset of the newest voter set; `None` for static voters.
    voters_offset -> Option<i64> { node => node.replica().voters_offset(), node.reported.state.voters_offset }
    /// The kraft.version, including an upgrade that the leader has accepted but not yet written.
    kraft_version -> i16 { node => node.replica().kraft_version(), node.reported.state.kraft_version }
    /// The newest kraft.version of the log, committed or not.
    log_kraft_version -> i16 { node => node.replica().log_kraft_version(), node.reported.state.log_kraft_version }
    /// The last snapshot that the process has fetched from a leader.
    fetched_snapshot -> Option<OffsetAndEpoch> { node => node.replica().fetched_snapshot(), node.reported.fetched_snapshot }
    /// The metadata loader's image; the empty image if the process has no loader.
    image -> &'a MetadataImage { node => node.image(), &node.reported.image }
    /// The epoch in which the controller became active (Kafka's `curClaimEpoch`); `None` on a standby.
    claim_epoch -> Option<i32> { node => node.controller()?.claim_epoch(), node.reported.state.claim_epoch }
    /// The offset of the next record of an active controller.
    next_write_offset -> Option<i64> { node => node.controller()?.offsets().next_write_offset(), node.reported.state.next_write_offset }
    /// The offset of the last metadata change by a periodic task, such as broker fencing. Always `None` for a modelled process.
    last_periodic_change -> Option<i64> { _node => None, _node.reported.state.last_periodic_change }
    /// The activations of this process's controller, oldest first.
    activations -> &'a [Activation] { node => node.activations(), &node.reported.activations }
    /// The warnings that the controller has logged; for an external process, every fault.
    warnings -> &'a [String] { node => node.controller().map_or(&[], Controller::warnings), &node.reported.warnings }
    /// The first fault of each kind that a fault handler has only logged. Always empty for a modelled process.
    logged_faults -> &'a [Fault] { _node => &[], &_node.reported.logged_faults }
    /// The controller's last non-fatal fault.
    controller_fault -> Option<&'a str> {
        node => Some(&node.controller()?.faults().last()?.text), node.reported.controller_fault.as_deref()
    }
    /// The listener callbacks made during the last event, in order.
    callbacks -> &'a [(Listener, Callback)] { node => &node.callbacks, &node.reported.callbacks }
    /// The request that raft handled during the last event.
    handled_request -> Option<&'a HandledRequest> { node => Some(&node.handled.0.as_ref()?.1), node.bridge.handled.as_ref() }
    /// The distinct APIs and versions of the raft requests received.
    request_versions -> &'a [(ApiKey, i16)] { node => &node.request_versions, &node.bridge.request_versions }
    /// The category of the first fatal fault; `None` if there was none.
    exit_reason -> Option<ExitReason> { node => node.exit_reason(), Some(node.reported.exit?.0) }
    /// The simple class name of the root cause of the first fatal fault, if it is known.
    exit_exception -> Option<&'static str> { node => node.exit_exception(), node.reported.exit?.1 }
}

impl<'a> From<&'a Node> for NodeView<'a> {
    fn from(node: &'a Node) -> Self {
        NodeView::Model(node)
    }
}

impl<'a> NodeView<'a> {
    /// Whether the process is in its own voter set, with other endpoints than it has now.
    #[doc(hidden)]
    pub fn has_outdated_voter_entry(self) -> bool {
        let key = ReplicaKey::new(self.id(), self.directory_id());
        let is_outdated = |entry: &raft::VoterNode| {
            entry.is_voter(key) && entry.listeners != *self.config().endpoints()
        };
        self.voters().voter(key.id).is_some_and(is_outdated)
    }

    /// An external controller's last stable offset (committed, and outside any open transaction), with the metadata at that offset.
    #[doc(hidden)]
    pub fn reported_stable_state(self) -> Option<(i64, &'a MetadataImage)> {
        self.external()?.stable.state_if(false)
    }

    /// Replaces [`Self::reported_stable_state`] while the offset is the end of a loaded snapshot, so that the state lacks its record.
    #[doc(hidden)]
    pub fn reported_state_at_snapshot_end(self) -> Option<(i64, &'a MetadataImage)> {
        self.external()?.stable.state_if(true)
    }

    /// The request that a modelled, active controller processed in the last event, with its sender and the sender's number for it.
    #[doc(hidden)]
    #[inline]
    pub fn processed_request(self) -> Option<(&'a ProcessedRequest, (NodeId, u32))> {
        let node = self.model()?;
        let origin = node.handled.1?.origin()?;
        Some((node.controller()?.processed_request()?, origin))
    }

    /// The requests that an external controller has yet to answer, oldest first, each with its token and its sender.
    #[doc(hidden)]
    pub fn open_controller_requests(self) -> impl Iterator<Item = (u64, NodeId, &'a Payload)> {
        self.external()
            .into_iter()
            .flat_map(|node| node.bridge.open_controller_requests())
    }

    fn external(self) -> Option<&'a ExternalNode> {
        match self {
            NodeView::Model(_) => None,
            NodeView::External(node) => Some(node),
        }
    }

    /// Whether the metadata loader has caught up. Just after the controller becomes active, it is still behind.
    #[doc(hidden)]
    pub fn has_loaded(self) -> bool {
        self.loader().is_some_and(|loader| !loader.is_catching_up)
    }

    /// The modelled process; `None` if it is external.
    #[inline]
    pub fn model(self) -> Option<&'a Node> {
        match self {
            NodeView::Model(node) => Some(node),
            NodeView::External(_) => None,
        }
    }

    #[inline]
    pub fn id(self) -> NodeId {
        self.config().node_id()
    }

    #[inline]
    pub fn epoch(self) -> i32 {
        self.leader_and_epoch().epoch
    }

    #[inline]
    pub fn leader(self) -> Option<NodeId> {
        self.leader_and_epoch().leader
    }

    /// Whether the controller has claimed the leadership. Its activation may still be pending.
    #[inline]
    pub fn is_active(self) -> bool {
        self.claim_epoch().is_some()
    }

    pub fn has_controller(self) -> bool {
        self.model().is_none_or(|node| node.controller().is_some())
    }

    /// The broker, if the process has one. Brokers are always modelled.
    #[inline]
    pub fn broker(self) -> Option<&'a Broker> {
        self.model()?.broker()
    }

    /// The next time at which `thread` has work; `Time::MAX` means never.
    #[inline]
    pub fn next_at(self, thread: Thread) -> Time {
        match self {
            NodeView::Model(node) => node.next_at(thread),
            NodeView::External(node) => node.next_at(thread),
        }
    }

    #[inline]
    pub fn loader(self) -> Option<LoaderView<'a>> {
        Some(match self {
            NodeView::Model(node) => {
                let loader = node.loader()?;
                LoaderView {
                    image: loader.image(),
                    offset: loader.provenance().last_contained_offset,
                    is_catching_up: loader.is_catching_up(),
                    leader: loader.leader_and_epoch(),
                    is_complete: loader.faults().is_empty(),
                }
            }
            NodeView::External(node) => LoaderView {
                image: &node.reported.image,
                offset: node.reported.state.loaded_offset,
                is_catching_up: node.reported.state.is_catching_up,
                leader: node.reported.state.loader_leader,
                is_complete: node.reported.is_image_complete,
            },
        })
    }

    /// The image of the controller if it is modelled, or else the image of the loader.
    pub fn newest_image(self) -> &'a MetadataImage {
        let controller = self.model().and_then(Node::controller);
        controller.map_or(self.image(), Controller::image)
    }

    /// The image of an active controller, including uncommitted records. `None` for a standby, and for an external controller
    /// whose loader has not caught up with its changes.
    pub fn active_image(self) -> Option<&'a MetadataImage> {
        self.claim_epoch()?;
        match self {
            NodeView::Model(node) => node.controller().map(Controller::image),
            NodeView::External(node) => {
                let reported = &node.reported;
                (reported.is_image_complete
                    && reported.state.loaded_offset >= reported.state.last_change)
                    .then_some(&reported.image)
            }
        }
    }

    /// The epoch of an offset according to the leader epoch cache; `None` if the cache does not cover the offset.
    pub fn cached_epoch_at(self, offset: i64) -> Option<i32> {
        match self {
            NodeView::Model(node) => node.replica().log().epochs().epoch_at(offset),
            NodeView::External(node) => {
                let mut epochs = node.reported.epochs.iter();
                epochs
                    .rfind(|(_, start)| *start <= offset)
                    .map(|(epoch, _)| *epoch)
            }
        }
    }

    /// The log end offset and the last epoch. If that epoch is unknown, a modelled node returns `None`, and an external one epoch 0.
    pub fn log_end(self) -> Option<OffsetAndEpoch> {
        match self {
            NodeView::Model(node) => node.replica().log().end().ok(),
            NodeView::External(node) => {
                let state = &node.reported.state;
                let epoch = self.cached_epoch_at(state.log_end - 1);
                let epoch = epoch.or(state.snapshot.map(|id| id.epoch));
                Some(OffsetAndEpoch::new(state.log_end, epoch.unwrap_or(0)))
            }
        }
    }

    pub fn registration_state(self) -> RegistrationState {
        match self {
            NodeView::Model(node) => node.registration_state(),
            NodeView::External(node) => {
                let (version, features) = (
                    self.image().features().metadata_version(),
                    self.rules().features,
                );
                let is_unsupported = version.is_some_and(|version| {
                    !features.supports(version, Capability::ControllerRegistration)
                });
                if node.reported.state.is_registered || is_unsupported || self.voters().is_empty() {
                    RegistrationState::Settled
                } else {
                    RegistrationState::Pending
                }
            }
        }
    }

    /// Whether the node is an observer that will add itself to the voters (auto-join).
    pub fn waits_to_join(self) -> bool {
        self.config().server().quorum.auto_join == config::AutoJoin::Enabled
            && self.rules().raft.auto_join == releases::raft::AutoJoin::Configurable
            && !self
                .voters()
                .is_voter(ReplicaKey::new(self.id(), self.directory_id()))
    }

    /// Hashes the part of the state that no-op records, fetches and timers do not change.
    pub fn digest_stable_state(self, digest: &mut Digest) {
        match self {
            NodeView::Model(node) => node.digest_stable_state(digest),
            NodeView::External(node) => {
                let leader = self.leader().map_or(-1, |leader| leader.0);
                let is_registered = node.reported.state.is_registered;
                for value in [
                    self.epoch(),
                    leader,
                    self.is_active().into(),
                    is_registered.into(),
                ] {
                    digest.write_i64(value.into());
                }
                digest.write_u64(self.image().hash());
            }
        }
    }

    /// Adds the state of the process to a digest. The digest is used to detect diverging runs.
    #[inline]
    pub fn digest(self, digest: &mut Digest) {
        match self {
            NodeView::Model(node) => node.digest(digest),
            NodeView::External(node) => {
                let state = &node.reported.state;
                let (epoch, high_watermark) =
                    (self.epoch().into(), state.high_watermark.unwrap_or(-1));
                for value in [
                    epoch,
                    state.role as i64,
                    state.log_end,
                    high_watermark,
                    state.loaded_offset,
                ] {
                    digest.write_i64(value);
                }
                digest.write_u64(self.image().hash());
            }
        }
    }
}
