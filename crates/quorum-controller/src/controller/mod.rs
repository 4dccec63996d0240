//! The single-threaded event loop of the quorum controller (`4.4:metadata/…/controller/QuorumController.java`).

mod cached_replay;
mod event;
mod listener_events;
mod periodic;
mod processed_request;
mod replay;
mod write_path;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use determinism::{Rng, Time};
pub use event::EventKind;
use image::{Dialect, FaultPolicy, MetadataImage, ReplayCache};
use listener::{Event, RaftClient};
use records::feature::MetadataVersion;
use releases::Rules;
use releases::replication::SessionTracking;

use self::event::ControllerEvent;
use self::processed_request::LastRequest;
pub use self::processed_request::ProcessedRequest;
use crate::acl_control::ClusterNames;
use crate::activation::Activation;
use crate::bootstrap::{self, BootstrapMetadata, Callback, Handling};
use crate::config::ControllerConfig;
use crate::control_state::ControlState;
use crate::deferred_events::DeferredEvents;
use crate::event_queue::{EventQueue, Rejected};
use crate::fault::{FatalFault, NonFatalFault};
use crate::heartbeats::Heartbeats;
use crate::offset_control::OffsetControl;
use crate::periodic_task::{PeriodicTask, TaskSchedule};
use crate::request::{ControllerRequest, ControllerResponse, Reply, RequestError, RequestId};
use crate::result::{RequestResult, WriteFailure};
use crate::rng::ControllerRng;
use crate::sessions::BrokerIdAndEpoch;
use crate::view::View;

/// The quorum controller of one node.
///
/// * `handle_listener_event` and `handle_request` only add events to the queue, like Kafka's raft thread.
/// * `poll_event` runs one event of the queue. `next_event_at` returns the time of the next event. After a fatal fault,
///   no further event runs, unless [`ControllerConfig::fatal_faults`] is set to only log such faults.
/// * `poll_reply` returns the replies, and `activations` describes each activation.
#[derive(Clone, Debug)]
pub struct Controller {
    config: ControllerConfig,
    rules: Arc<Rules>,
    dialect: Dialect, // The release-specific rules for applying records to the image.
    bootstrap: BootstrapMetadata,
    cluster_names: ClusterNames,
    queue: EventQueue<PeriodicTask, ControllerEvent>,
    offsets: OffsetControl<ControlState>, // Also owns the current state and its earlier versions.
    /// `None` while this controller is not active.
    heartbeats: Option<Heartbeats>,
    rng: ControllerRng,
    preferred_election_schedule: TaskSchedule,
    unclean_election_schedule: TaskSchedule,
    /// Writes that await their commit, each with its reply; `None` for a write that no request caused.
    deferred: DeferredEvents<Option<(RequestId, RequestResult)>>,
    claim_epoch: Option<i32>,
    /// Whether this process has replayed any metadata record, committed or not. It never becomes false again: see
    /// [`EmptyLogTest::NoRecordEverReplayed`].
    has_ever_replayed: bool,
    has_failed_empty_append: bool,
    replies: VecDeque<Reply>,
    activations: Vec<Activation>,
    faults: Vec<NonFatalFault>,
    survived_faults: Vec<FatalFault>,
    warnings: Vec<String>,
    next_request_id: u64,
    last_request: LastRequest,
    halted: bool,
    cache: ReplayCache,
}

impl Controller {
    /// A new controller, which knows only its bootstrap records.
    pub fn new(
        config: ControllerConfig,
        rules: impl Into<Arc<Rules>>,
        bootstrap: BootstrapMetadata,
    ) -> Self {
        let rules = rules.into();
        Controller {
            dialect: Dialect::from_rules(&rules),
            bootstrap,
            cluster_names: ClusterNames::OnlyKafkaCluster,
            queue: EventQueue::default(),
            offsets: OffsetControl::new(
                ControlState::empty(rules.replication.partition_hash),
                rules.controller.transaction_after_leadership,
            ),
            heartbeats: None,
            rng: ControllerRng::from_rng(&Rng::from_seed(config.node_id.0.unsigned_abs().into())),
            preferred_election_schedule: TaskSchedule::RunAfterInterval,
            unclean_election_schedule: TaskSchedule::RunAfterInterval,
            deferred: DeferredEvents::default(),
            claim_epoch: None,
            has_ever_replayed: false,
            has_failed_empty_append: false,
            replies: VecDeque::new(),
            activations: Vec::new(),
            faults: Vec::new(),
            survived_faults: Vec::new(),
            warnings: Vec::new(),
            next_request_id: 0,
            last_request: LastRequest::default(),
            halted: false,
            cache: ReplayCache::default(),
            config,
            rules,
        }
    }

    /// Replaces the random number generator.
    #[must_use]
    pub fn with_rng(mut self, rng: ControllerRng) -> Self {
        self.rng = rng;
        self
    }

    /// Lets an ACL give the cluster any name, as Kafka's controller does if it is called without a server.
    #[doc(hidden)]
    #[must_use]
    pub fn with_any_cluster_name(mut self) -> Self {
        self.cluster_names = ClusterNames::Any;
        self
    }

    /// The random number generator, exposed so that a caller can inspect the values generated so far.
    pub fn rng_mut(&mut self) -> &mut ControllerRng {
        &mut self.rng
    }

    /// Handles a Raft listener event. The event is queued, with two exceptions: `BeginShutdown` takes effect at once, and
    /// `LoadBootstrap` is dropped in releases that ignore the bootstrap snapshot.
    pub fn handle_listener_event(&mut self, now: Time, event: Event) {
        match event {
            Event::BeginShutdown => self.queue.begin_shutdown(),
            Event::LoadBootstrap(_)
                if bootstrap::handling(&self.rules.bootstrap, Callback::LoadBootstrap)
                    == Handling::Discard => {}
            event => {
                // Events that arrive after the beginning of the shutdown are ignored.
                let _ = self.queue.append(now, ControllerEvent::Raft(event));
            }
        }
    }

    /// Adds a request to the queue. `poll_reply` returns its reply.
    ///
    /// # Errors
    ///
    /// Returns `NotController` for a heartbeat on a standby, in releases that track heartbeats on arrival. The request
    /// is then not queued.
    pub fn handle_request(
        &mut self,
        now: Time,
        request: ControllerRequest,
    ) -> Result<RequestId, RequestError> {
        if let (SessionTracking::HeartbeatTimes, ControllerRequest::BrokerHeartbeat(_), None) = (
            self.rules.replication.session_tracking,
            &request,
            &self.heartbeats,
        ) {
            return Err(RequestError::NotController { active: None });
        }
        let id = RequestId(self.next_request_id);
        self.next_request_id += 1;
        self.track_heartbeat(now, &request);
        if let Err(Rejected) = self
            .queue
            .append(now, ControllerEvent::Request(id, request))
        {
            self.reply(id, Err(RequestError::TimedOut));
        }
        Ok(id)
    }

    /// Since Kafka 4.0, a heartbeat renews the broker's session on arrival, before the controller's thread handles it.
    fn track_heartbeat(&mut self, now: Time, request: &ControllerRequest) {
        if let (Some(heartbeats), ControllerRequest::BrokerHeartbeat(heartbeat)) =
            (&mut self.heartbeats, request)
        {
            let broker = BrokerIdAndEpoch {
                id: heartbeat.broker_id,
                epoch: heartbeat.broker_epoch,
            };
            heartbeats.update_contact_time(now, broker);
        }
    }

    /// The time at which `poll_event` can run the next event; `None` if there is none or the controller has halted.
    pub fn next_event_at(&self) -> Option<Time> {
        if self.halted {
            None
        } else {
            self.queue.next_at()
        }
    }

    /// Runs one event and returns its kind; `None` if no event is due or the controller has halted.
    pub fn poll_event(
        &mut self,
        now: Time,
        raft: &mut impl RaftClient,
    ) -> Result<Option<EventKind>, FatalFault> {
        if self.halted {
            return Ok(None);
        }
        let Some(event) = self.begin_event(now) else {
            return Ok(None);
        };
        let kind = event.kind();
        match (self.run_event(now, event, raft), self.config.fatal_faults) {
            (Ok(()), _) => Ok(kind),
            (Err(fault), FaultPolicy::Fatal) => {
                tracing::error!("meets a fatal fault: {fault}");
                self.halted = true;
                Err(fault)
            }
            (Err(fault), FaultPolicy::Logged) => {
                self.record_fault_and_renounce(fault, raft);
                Ok(kind)
            }
        }
    }

    /// Records a fatal fault and renounces leadership, as Kafka does if its fault handler does not exit the process.
    fn record_fault_and_renounce(&mut self, fault: FatalFault, raft: &mut impl RaftClient) {
        tracing::error!("outlives a fatal fault: {fault}");
        self.survived_faults.push(fault);
        if self.is_active()
            && let Err(fault) = self.renounce(raft)
        {
            self.survived_faults.push(fault);
        }
    }

    pub fn poll_reply(&mut self) -> Option<Reply> {
        self.replies.pop_front()
    }

    /// All activations in this process, in order.
    pub fn activations(&self) -> &[Activation] {
        &self.activations
    }

    pub fn faults(&self) -> &[NonFatalFault] {
        &self.faults
    }

    /// Whether a write has failed because raft refused its last batch, which was empty (KAFKA-21129).
    pub fn has_failed_empty_append(&self) -> bool {
        self.has_failed_empty_append
    }

    /// Fatal faults that did not end the process: see [`ControllerConfig::fatal_faults`].
    pub fn survived_faults(&self) -> &[FatalFault] {
        &self.survived_faults
    }

    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Whether this controller has claimed leadership.
    pub fn is_active(&self) -> bool {
        self.claim_epoch.is_some()
    }

    /// The epoch in which this controller claimed leadership; `None` on a standby.
    pub fn claim_epoch(&self) -> Option<i32> {
        self.claim_epoch
    }

    /// The names of the events in the queue, in the order in which they run. Scheduled events are not among them.
    pub fn queued_events(&self) -> impl Iterator<Item = &'static str> {
        self.queue.waiting().map(ControllerEvent::name)
    }

    /// The offsets that must be committed before the controller replies to the requests that wrote them.
    pub fn awaited_offsets(&self) -> impl Iterator<Item = i64> {
        self.deferred.pending_offsets()
    }

    /// The current metadata in memory, including the controller's own uncommitted records.
    pub fn image(&self) -> &MetadataImage {
        self.offsets.state().image()
    }

    /// The committed, stable and next write offsets.
    pub fn offsets(&self) -> &OffsetControl<ControlState> {
        &self.offsets
    }

    /// The bootstrap records that the controller would write now.
    pub fn bootstrap(&self) -> &BootstrapMetadata {
        &self.bootstrap
    }

    /// The finalized metadata.version, or else the version that the release assumes; `None` if the release assumes none.
    pub fn metadata_version(&self) -> Option<MetadataVersion> {
        self.view().metadata_version()
    }

    /// Borrows the read-only [`View`] together with the mutable heartbeats and random numbers. Fails on a standby.
    fn active_state(
        &mut self,
    ) -> Result<(View<'_>, &mut Heartbeats, &mut ControllerRng), WriteFailure> {
        let Some(heartbeats) = &mut self.heartbeats else {
            let text = "the active controller keeps no heartbeats".to_owned();
            return Err(WriteFailure::Unexpected(text));
        };
        let view = View {
            config: &self.config,
            rules: &self.rules,
            state: self.offsets.state(),
        };
        Ok((view, heartbeats, &mut self.rng))
    }

    fn view(&self) -> View<'_> {
        View {
            config: &self.config,
            rules: &self.rules,
            state: self.offsets.state(),
        }
    }

    /// All finalized features at an offset. `None` if the state at this offset is not available, or has no metadata.version.
    pub fn finalized_at(&self, offset: i64) -> Option<BTreeMap<String, i16>> {
        let features = self.offsets.timeline().state_at(offset)?.image().features();
        let version = features
            .metadata_version()
            .or_else(|| self.view().assumed_metadata_version())?;
        Some(features.levels_with(Some(version)))
    }

    fn run_event(
        &mut self,
        now: Time,
        event: ControllerEvent,
        raft: &mut impl RaftClient,
    ) -> Result<(), FatalFault> {
        match event {
            ControllerEvent::Raft(Event::Commit(commit)) => self.handle_commit(now, &commit, raft),
            ControllerEvent::Raft(Event::LoadSnapshot(reader)) => {
                self.handle_load_snapshot(now, &reader)
            }
            ControllerEvent::Raft(Event::LoadBootstrap(reader)) => self.load_bootstrap(&reader),
            ControllerEvent::Raft(Event::LeaderChange(new_leader)) => {
                self.handle_leader_change(now, new_leader, raft)
            }
            ControllerEvent::Raft(Event::BeginShutdown) => Ok(()),
            ControllerEvent::CompleteActivation
            | ControllerEvent::Request(..)
            | ControllerEvent::Task(_) => self.run_write(now, &event, raft),
        }
    }

    fn reply(&mut self, id: RequestId, outcome: Result<ControllerResponse, RequestError>) {
        self.replies.push_back(Reply { id, outcome });
    }

    fn record_activation(&mut self, activation: Activation) {
        tracing::info!(
            epoch = activation.epoch,
            log = ?activation.log,
            bootstrap_records = activation.bootstrap_records,
            metadata_version = activation.metadata_version,
            "activates: {}",
            activation.message
        );
        self.activations.push(activation);
    }

    fn record_non_fatal_fault(&mut self, event: &str, text: String) {
        tracing::warn!(event, "counts a fault: {text}");
        self.faults.push(NonFatalFault {
            event: event.to_owned(),
            text,
        });
    }
}

impl Controller {
    /// The request that the last [`Self::poll_event`] processed; `None` for any other event, and on a standby.
    pub fn processed_request(&self) -> Option<&ProcessedRequest> {
        self.last_request.0.as_deref()
    }

    /// Takes the next event that is due, and notes the state before it if it is a request.
    fn begin_event(&mut self, now: Time) -> Option<ControllerEvent> {
        self.last_request.0 = None;
        // Deferred events that are due come first, so for a request this is the time of its arrival.
        let queued_at = self.queue.next_at()?;
        let event = self.queue.pop(now)?;
        if let (ControllerEvent::Request(id, request), Some(epoch), Some(next_offset_before)) =
            (&event, self.claim_epoch, self.offsets.next_write_offset())
        {
            self.last_request.0 = Some(Box::new(ProcessedRequest {
                id: *id,
                request: request.clone(),
                outcome: Err(RequestError::TimedOut), // A fatal fault leaves the request unanswered.
                epoch,
                queued_at,
                at: now,
                image_before: self.image().clone(),
                next_offset_before,
            }));
        }
        Some(event)
    }
}
