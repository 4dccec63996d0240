use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use determinism::Time;
use disk::Disk;
use quorum_controller::{Controller, ControllerRng};
use raft::message::{ApiKey, Inbound, Outbound};
use raft::wire::apply_server_rewrites;
use raft::{MessageQueue, RaftFault, Replica, Role};
use records::NodeId;
use releases::Rules;

use crate::components::{Components, Listeners};
use crate::exit_reason::Exit;
use crate::handled_request::{HandledRequest, LastHandledRequest};
use crate::metadata::Metadata;
use crate::raft_observer::{ObservedClient, RaftObserver};
use crate::registrar::Registrar;
use crate::requester::{ControllerRequester, RaftRequester};
use crate::{
    Broker, BrokerFault, Callback, Destination, ExitReason, IsrExpansions, Listener, NodeConfig,
    Payload, Termination, Thread, exception,
};

/// How long a stopping leader waits until another leader is known (`4.4:raft/…/KafkaRaftClientDriver.java`).
const SHUTDOWN_TIMEOUT_MS: i64 = 5_000;

/// Whether a process is running or stopping.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lifecycle {
    Running,
    /// The process was asked to stop, and raft is shutting down.
    Stopping,
    /// Raft has shut down, and the process can exit.
    Stopped,
}

/// One server process: raft with its disk, and the [`Components`] around it.
///
/// * *Inputs*: [`Self::deliver`], [`Self::request_failed`], [`Self::begin_stop`]. They only add work to queues.
/// * *Running*: [`Self::next_at`] returns the time at which a thread has work, and [`Self::run`] runs one event of
///   the thread. The caller interleaves the threads, and drops the node after an error.
/// * *Acting as another component*: [`Self::as_listener`], [`Self::controller_rng_mut`].
/// * *Outputs*: [`Self::poll_send`]. Call it after every other call, until it returns `None`.
/// * *Inspection*: the getters.
#[derive(Clone, Debug)]
pub struct Node {
    pub(crate) config: Arc<NodeConfig>,
    pub(crate) rules: Arc<Rules>,
    pub(crate) replica: Replica,
    components: Components,
    pub(crate) listeners: Listeners,
    pub(crate) lifecycle: Lifecycle,
    pub(crate) inbound: VecDeque<(Time, Inbound)>,
    pub(crate) outbox: VecDeque<(Destination, Payload)>,
    /// In-flight outbound raft requests by correlation id, each with its destination and API.
    pub(crate) in_flight: BTreeMap<i32, (raft::message::Node, ApiKey)>,
    /// Received requests that wait for a response from raft, by token.
    pub(crate) raft_requesters: BTreeMap<u64, RaftRequester>,
    pub(crate) next_token: u64,
    /// Received requests that wait for a response from the controller.
    pub(crate) controller_requesters: BTreeMap<quorum_controller::RequestId, ControllerRequester>,
    /// The listener callbacks made during the last [`Self::run`].
    pub(crate) callbacks: Vec<(Listener, Callback)>,
    pub(crate) handled: LastHandledRequest,
    pub(crate) request_versions: Vec<(ApiKey, i16)>,
    pub(crate) violation: Option<listener::ContractViolation>,
    exit: Option<Exit>,
}

impl Node {
    /// Whether its controller fences the brokers whose heartbeats have stopped.
    #[doc(hidden)]
    pub fn expires_sessions(&self) -> bool {
        self.components.background_work() == quorum_controller::BackgroundWork::Everything
    }

    pub(crate) fn new(
        config: Arc<NodeConfig>,
        rules: Arc<Rules>,
        replica: Replica,
        components: Components,
        listeners: Listeners,
    ) -> Self {
        let mut node = Node {
            config,
            rules,
            replica,
            components,
            listeners,
            lifecycle: Lifecycle::Running,
            inbound: VecDeque::new(),
            outbox: VecDeque::new(),
            in_flight: BTreeMap::new(),
            raft_requesters: BTreeMap::new(),
            next_token: 0,
            controller_requesters: BTreeMap::new(),
            callbacks: Vec::new(),
            handled: LastHandledRequest::default(),
            request_versions: Vec::new(),
            violation: None,
            exit: None,
        };
        node.collect_messages();
        node
    }

    /// Begins a clean stop. First a broker shuts down; then raft resigns and notifies the other voters.
    pub fn begin_stop(&mut self, now: Time) {
        if self.lifecycle == Lifecycle::Running {
            self.lifecycle = Lifecycle::Stopping;
            match self.broker_mut() {
                Some(broker) => broker.begin_stop(now),
                None => self.replica.shutdown(now, SHUTDOWN_TIMEOUT_MS),
            }
            self.collect_messages();
        }
    }

    /// Handles a change of the machine's wall clock: see [`Replica::set_clock`].
    pub fn set_clock(&mut self, now: Time, clock: raft::WallClock) {
        self.replica.set_clock(now, clock);
    }

    /// Call this after the process was paused. It resets the contract checker's deadline for a raft leader's controller to become active.
    pub fn resume(&mut self, now: Time) {
        for (_, id) in self.listeners.registered() {
            if let Some(contract) = self.replica.contract_mut(id) {
                contract.observe_leadership(now, None, None);
            }
        }
    }

    /// The time at which a thread has work; `Time::MAX` means never.
    pub fn next_at(&self, thread: Thread) -> Time {
        match thread {
            Thread::Raft => {
                let arrival = self.inbound.front().map_or(Time::MAX, |(at, _)| *at);
                arrival.min(self.replica.next_poll())
            }
            Thread::Loader => self.metadata_next_at(|metadata| metadata.loader.next_event_at()),
            Thread::Controller => {
                let controller = self.listeners.controller.as_ref();
                let next_at = controller.and_then(Controller::next_event_at);
                next_at.unwrap_or(Time::MAX)
            }
            Thread::Registration => self.metadata_next_at(Metadata::registration_thread_next_at),
            Thread::Snapshots => self.metadata_next_at(|metadata| metadata.snapshots.next_at()),
        }
    }

    fn metadata_next_at(&self, next_at: impl FnOnce(&Metadata) -> Option<Time>) -> Time {
        let metadata = self.listeners.metadata.as_ref();
        metadata.and_then(next_at).unwrap_or(Time::MAX)
    }

    /// Runs one event of a thread; `event` selects the raft thread's unit of work. `observer` receives the calls between raft
    /// and its listeners; use `&mut ()` if it is not needed. After an error, the process has terminated.
    pub fn run(
        &mut self,
        thread: Thread,
        event: RaftEvent,
        now: Time,
        disk: &mut impl Disk,
        observer: &mut impl RaftObserver,
    ) -> Result<(), Termination> {
        self.callbacks.clear();
        self.handled = LastHandledRequest::default();
        let outcome = match (thread, &mut self.listeners.metadata) {
            (Thread::Raft, _) => {
                let (request, queue_length) = (self.peek_request(), self.inbound.len());
                let inbox = Inbox {
                    queue: &mut self.inbound,
                    now,
                };
                let outcome = match event {
                    RaftEvent::BetweenWaits => self.replica.run(now, disk, inbox),
                    RaftEvent::Iteration => self.replica.poll(now, disk, inbox),
                };
                // Only `BetweenWaits` records the request, because an `Iteration` can change the role before dequeuing it.
                let is_handled = matches!((event, &outcome), (RaftEvent::BetweenWaits, Ok(())));
                let is_dequeued = self.inbound.len() < queue_length;
                self.handled.0 = request.filter(|_| is_handled && is_dequeued);
                self.notify_listeners(now, observer);
                let outcome = outcome.and_then(|()| self.finish_stop(disk));
                outcome.map_err(|fault| {
                    let termination = self.exit_on(thread, &fault, exception::for_raft(&fault));
                    match fault {
                        RaftFault::Disk(disk::DiskError::Crash) => Termination::CrashedAtDisk,
                        RaftFault::EndlessRead { .. } => Termination::Hangs {
                            thread,
                            reason: fault.to_string(),
                        },
                        _ => termination,
                    }
                })
            }
            (Thread::Controller, _) => self.run_controller(now, observer),
            (Thread::Loader, Some(metadata)) => match metadata.poll(now, &mut self.replica) {
                Ok(()) => metadata
                    .deletion
                    .poll(&self.rules, &metadata.loader, self.config.server(), disk)
                    .map_err(|_| Termination::CrashedAtDisk),
                Err(fault) => Err(self.exit_on(thread, &fault, exception::for_loader(&fault))),
            },
            (Thread::Registration, _) => self.run_registration(now, disk),
            (Thread::Snapshots, Some(metadata)) => {
                let result = metadata.snapshots.run(now, &mut self.replica, disk);
                result.map_err(|_| Termination::CrashedAtDisk)
            }
            (Thread::Loader | Thread::Snapshots, None) => Ok(()),
        };
        // Even if the event failed, send the messages that it produced before the failure.
        self.collect_messages();
        self.check_contract(now);
        outcome
    }

    /// The token and summary of the request at the head of raft's queue; `None` if there is no request to summarize.
    fn peek_request(&self) -> Option<(u64, HandledRequest)> {
        let (_, Inbound::Request(next)) = self.inbound.front()? else {
            return None;
        };
        let request =
            HandledRequest::from_request(&next.request, &self.replica.config().cluster_id)?;
        Some((next.token, request))
    }

    /// Records the first fault that ends the process, and describes it.
    fn exit_on(
        &mut self,
        thread: Thread,
        fault: impl Into<ExitReason> + ToString,
        exception: Option<&'static str>,
    ) -> Termination {
        let reason = fault.to_string();
        self.exit.get_or_insert(Exit {
            reason: fault.into(),
            exception,
        });
        Termination::Fault { thread, reason }
    }

    /// The kind of the first fatal fault.
    pub fn exit_reason(&self) -> Option<ExitReason> {
        self.exit.map(|exit| exit.reason)
    }

    /// The simple class name of the Java exception that Kafka logs as the root cause of the first fatal fault, if it is known.
    pub fn exit_exception(&self) -> Option<&'static str> {
        self.exit?.exception
    }

    /// Gives `call` direct access to raft, as a listener has: to append, resign, create a snapshot or shut down.
    pub fn as_listener<T>(&mut self, call: impl FnOnce(&mut Replica) -> T) -> T {
        let result = call(&mut self.replica);
        self.collect_messages();
        result
    }

    /// The controller's random number generator; `None` if the process has no controller.
    pub fn controller_rng_mut(&mut self) -> Option<&mut ControllerRng> {
        let controller = self.listeners.controller.as_mut();
        controller.map(Controller::rng_mut)
    }

    /// Reports the state of raft and of the controller to the listener contract checker, and stores any violation.
    fn check_contract(&mut self, now: Time) {
        let leader_epoch = (self.replica.role() == Role::Leader).then(|| self.replica.epoch());
        let mut registered = self.listeners.registered();
        if let Some(controller) = &self.listeners.controller
            && let Some((_, id)) =
                registered.find(|(listener, _)| *listener == Listener::Controller)
            && let Some(contract) = self.replica.contract_mut(id)
        {
            contract.observe_leadership(now, leader_epoch, controller.claim_epoch());
        }
        if self.violation.is_none() {
            self.violation = self.replica.take_violation();
        }
    }

    fn notify_listeners(&mut self, now: Time, observer: &mut impl RaftObserver) {
        for (listener, id) in self.listeners.registered() {
            while let Some(event) = self.replica.poll_listener(id) {
                let callback = Callback::from_event(&event);
                tracing::debug!(listener = listener.name(), "{callback}");
                self.callbacks.push((listener, callback));
                observer.on_listener_event(listener, &event);
                let Listeners {
                    metadata,
                    controller,
                } = &mut self.listeners;
                match (listener, metadata, controller) {
                    (Listener::Loader, Some(metadata), _) => {
                        metadata.loader.handle_event(now, event);
                    }
                    (Listener::Controller, _, Some(controller)) => {
                        controller.handle_listener_event(now, event);
                    }
                    _ => {}
                }
            }
        }
    }

    fn run_controller(
        &mut self,
        now: Time,
        observer: &mut impl RaftObserver,
    ) -> Result<(), Termination> {
        let Some(controller) = &mut self.listeners.controller else {
            return Ok(());
        };
        let mut raft = ObservedClient {
            replica: &mut self.replica,
            observer: &mut *observer,
        };
        let was_active = controller.is_active();
        let event = controller.poll_event(now, &mut raft);
        if let Some(processed) = controller.processed_request() {
            self.handled.1 = self.controller_requesters.get(&processed.id).copied();
        }
        if was_active
            && !controller.is_active()
            && let Some(metadata) = &mut self.listeners.metadata
        {
            metadata.snapshots.controller_renounced();
        }
        let event = event.map_err(|fault| {
            let exception = exception::for_controller(&fault, &self.rules);
            self.exit_on(Thread::Controller, &fault, exception)
        })?;
        if let Some(event) = event {
            observer.on_controller_event(event);
        }
        self.collect_controller_responses();
        Ok(())
    }

    /// Closes the log once a requested shutdown of raft is complete. If a broker has not finished its startup, only a controller in
    /// the same process does that (`shutdown` in `4.4:core/…/server/KafkaRaftServer.scala`).
    fn finish_stop(&mut self, disk: &mut impl Disk) -> Result<(), RaftFault> {
        if self.lifecycle == Lifecycle::Stopping && !self.replica.is_running() {
            self.lifecycle = Lifecycle::Stopped;
            if self.controller().is_some() || !self.broker().is_some_and(Broker::is_startup_aborted)
            {
                self.replica.close(disk)?;
            }
        }
        Ok(())
    }

    /// Polls the controller registration and the broker. Both need the voter set, which provides the leader's address
    /// (`RaftControllerNodeProvider` in `4.4:core/…/server/NodeToControllerChannelManager.scala`).
    fn run_registration(&mut self, now: Time, disk: &mut impl Disk) -> Result<(), Termination> {
        let leader = self.replica.leader_and_epoch().leader;
        let leader = leader.filter(|id| self.replica.voters().voter(*id).is_some());
        if let Some((to, number, registration)) = self
            .registrar_mut()
            .and_then(|registrar| registrar.poll(now, leader))
        {
            let payload = Payload::Registration {
                number,
                registration: Box::new(registration),
            };
            self.outbox.push_back((Destination::Node(to), payload));
        }
        let Some(broker) = self.broker_mut().filter(|broker| !broker.is_stopped()) else {
            return Ok(());
        };
        let requests = broker.poll(now, leader, Some(disk), &mut IsrExpansions::default());
        if broker.is_stopped() {
            self.replica.shutdown(now, SHUTDOWN_TIMEOUT_MS);
        }
        let requests = requests.map_err(|fault| match fault {
            BrokerFault::Disk(disk::DiskError::Crash) => Termination::CrashedAtDisk,
            fault => self.exit_on(Thread::Registration, &fault, exception::for_broker(&fault)),
        })?;
        for (to, number, request) in requests {
            let request = Box::new(request);
            let payload = Payload::Controller { number, request };
            self.outbox.push_back((Destination::Node(to), payload));
        }
        Ok(())
    }

    pub(crate) fn registrar_mut(&mut self) -> Option<&mut Registrar> {
        self.listeners.metadata.as_mut()?.registrar.as_mut()
    }

    /// The broker of the process, if it has that role.
    pub fn broker_mut(&mut self) -> Option<&mut Broker> {
        self.listeners.metadata.as_mut()?.broker.as_deref_mut()
    }

    fn collect_controller_responses(&mut self) {
        let Some(controller) = &mut self.listeners.controller else {
            return;
        };
        while let Some(response) = controller.poll_reply() {
            if let Some(requester) = self.controller_requesters.remove(&response.id) {
                self.outbox.extend(requester.respond(response.outcome));
            }
        }
    }

    fn collect_messages(&mut self) {
        while let Some(outbound) = self.replica.poll_message() {
            match outbound {
                Outbound::Request {
                    to,
                    correlation_id,
                    request,
                } => {
                    let expected = (to.id >= 0).then_some(NodeId(to.id));
                    let destination = Destination::Address {
                        address: to.address.clone(),
                        expected,
                    };
                    // The network channel allows one in-flight request per node, so a late response to an earlier one is dropped.
                    if self.components.is_server() {
                        self.in_flight.retain(|_, (node, _)| *node != to);
                    }
                    self.in_flight.insert(correlation_id, (to, request.api()));
                    let payload = Payload::RaftRequest {
                        correlation_id,
                        request,
                    };
                    self.outbox.push_back((destination, payload));
                }
                Outbound::Reply { token, response } => {
                    if let Some((_, request)) =
                        self.handled.0.as_mut().filter(|handled| handled.0 == token)
                    {
                        request.on_response(&response);
                    }
                    if let Some(requester) = self.raft_requesters.remove(&token) {
                        self.outbox
                            .push_back(requester.respond(apply_server_rewrites(response)));
                    }
                }
            }
        }
    }

    pub fn poll_send(&mut self) -> Option<(Destination, Payload)> {
        self.outbox.pop_front()
    }
}

/// How much work one event of the raft thread covers.
#[derive(Clone, Copy, Debug)]
pub enum RaftEvent {
    /// The work between two waits for a message: see [`Replica::run`].
    BetweenWaits,
    /// One iteration of the thread: see [`Replica::poll`].
    Iteration,
}

struct Inbox<'a> {
    queue: &'a mut VecDeque<(Time, Inbound)>,
    now: Time,
}

impl MessageQueue for Inbox<'_> {
    fn poll(&mut self, _timeout_ms: i64) -> Option<Inbound> {
        let (at, _) = self.queue.front()?;
        if *at > self.now {
            return None;
        }
        self.queue.pop_front().map(|(_, inbound)| inbound)
    }
}
