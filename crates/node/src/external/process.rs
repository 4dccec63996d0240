//! [`ExternalNode`]: queues the inputs of an external process, and turns simulation events into driver steps.

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use config::ProcessRole;
use determinism::{Rng, Time};
use disk::Disk;
use protocol::wire::{Api, version_between};
use raft::WallClock;
use raft::message::Errors;
use releases::Rules;

use super::driver::{
    CommandContext, Driver, DriverError, Handle, Input, Output, Runner, StartCommand, Step,
};
use super::message_bridge::MessageBridge;
use super::reported_state::{ReportedState, decode_image, termination_for};
use super::stable_state::StableState;
use crate::{
    Callback, Destination, ExitReason, Lifecycle, Listener, NodeConfig, NodeStart, Payload,
    RaftEvent, RaftObserver, RequestId, Sender, StartError, StartRefusal, Termination, Thread,
};

/// A controller that runs real Kafka classes through a [`Driver`]. Clones share the external process, so only one clone may keep running.
#[derive(Clone)]
pub struct ExternalNode {
    pub(crate) config: Arc<NodeConfig>,
    pub(crate) rules: Arc<Rules>,
    pub(crate) reported: ReportedState,
    pub(crate) bridge: MessageBridge,
    pub(crate) lifecycle: Lifecycle,
    pub(crate) stable: StableState,
    driver: &'static dyn Driver,
    /// The step count of all clones together, and the process handle. If that count differs from `step_count`, another clone has run.
    handle: Arc<Mutex<(u64, Box<dyn Handle>)>>,
    step_count: u64,
    inputs: [VecDeque<Input>; Thread::ALL.len()],
    clock: WallClock,
    seed_rng: Rng,
}

/// Why an external process did not start.
#[derive(Clone, Debug)]
pub struct StartFailure {
    pub error: StartError,
    pub reason: ExitReason,
    /// The simple class name of the root cause.
    pub exception: Option<&'static str>,
}

impl StartFailure {
    fn driver_failed(error: &DriverError) -> Box<Self> {
        Box::new(StartFailure {
            error: StartRefusal::Config(error.to_string()).into(),
            reason: ExitReason::Configuration,
            exception: None,
        })
    }
}

impl ExternalNode {
    /// Whether a node with this configuration and release runs real Kafka classes. Broker-only nodes are always simulated.
    pub fn is_needed(config: &NodeConfig, rules: &Rules) -> bool {
        rules.release.runs_on_jars() && config.server().has_role(ProcessRole::Controller)
    }

    /// Starts a process that runs real Kafka jars.
    pub fn start(
        start: NodeStart,
        now: Time,
        disk: &mut dyn Disk,
    ) -> Result<Self, Box<StartFailure>> {
        let Some(driver) = Runner::for_release(start.rules.release) else {
            let message = format!("no jars are given for {}", start.rules.release);
            return Err(StartFailure::driver_failed(&DriverError(message)));
        };
        Self::start_with(driver, start, now, disk).unwrap_or_else(|error| {
            let start_failure = StartFailure::driver_failed(&error);
            driver.fail(error);
            Err(start_failure)
        })
    }

    fn start_with(
        driver: &'static dyn Driver,
        start: NodeStart,
        now: Time,
        disk: &mut dyn Disk,
    ) -> Result<Result<Self, Box<StartFailure>>, DriverError> {
        let (config, rules, rng) = (start.config, start.rules, start.rng.process);
        let (server, mut seed_rng) = (config.server(), rng.fork("external"));
        let listeners =
            server.effective_advertised_controller_listeners(rules.config.unadvertised_controller);
        let newest_version = |api: Api| Some((api.code(), version_between(api, &rules, &rules)?));
        let command = StartCommand {
            context: CommandContext {
                now,
                wall_ms: start.wall_clock.millis(now),
                seed: seed_rng.next_u64(),
            },
            properties: &server.lines,
            directories: server.all_directories(),
            raft_rng: rng.fork("raft").state(),
            versions: Api::all().filter_map(newest_version).collect(),
            endpoints: listeners
                .into_iter()
                .map(|listener| config.endpoint_of(listener))
                .collect(),
        };
        let (handle, outputs) = driver.start(&command, disk)?;
        let state = outputs.iter().find_map(|output| match output {
            Output::State(state) => Some(state.clone()),
            _ => None,
        });
        let Some(state) = state else {
            return find_start_failure(&outputs).map(Err);
        };
        let mut node = ExternalNode {
            reported: ReportedState::new(state, server, disk),
            bridge: MessageBridge::new(server, disk),
            config: config.clone(),
            rules,
            lifecycle: Lifecycle::Running,
            stable: StableState::default(),
            driver,
            handle: Arc::new(Mutex::new((0, handle))),
            step_count: 0,
            inputs: Default::default(),
            clock: start.wall_clock,
            seed_rng,
        };
        Ok(
            match node.apply_outputs(now, Thread::Raft, outputs.clone())? {
                Ok(()) => Ok(node),
                Err(_) => Err(find_start_failure(&outputs)?),
            },
        )
    }

    /// The outer error is a failure of the driver; the inner error is the termination of the process.
    fn step(
        &mut self,
        thread: Thread,
        now: Time,
        disk: &mut dyn Disk,
    ) -> Result<Result<(), Termination>, DriverError> {
        if thread == Thread::Registration {
            let leader = self.reported.state.leader.leader;
            let leader = leader.filter(|id| self.reported.voters.voter(*id).is_some());
            let timeout_input = self.bridge.poll_registration(now, leader);
            self.inputs[thread as usize].extend(timeout_input);
        }
        let input = self.inputs[thread as usize].pop_front();
        if input.is_none() && self.reported.state.next_at[thread as usize] > now {
            return Ok(Ok(()));
        }
        let is_snapshot_response = input
            .as_ref()
            .is_some_and(|input| self.bridge.is_snapshot_response(input));
        let context = CommandContext {
            now,
            wall_ms: self.clock.millis(now),
            seed: self.seed_rng.next_u64(),
        };
        let outputs = {
            let mut guard = self.handle.lock().unwrap_or_else(PoisonError::into_inner);
            if guard.0 != self.step_count {
                return Err(DriverError(
                    "a world with a real node cannot be cloned".to_owned(),
                ));
            }
            self.step_count += 1;
            guard.0 = self.step_count;
            let step = Step {
                context,
                thread,
                input,
            };
            guard.1.step(&step, disk)?
        };
        let previous_snapshot = self.reported.state.snapshot;
        let outcome = self.apply_outputs(now, thread, outputs)?;
        // A process that exits on a download has stored the snapshot, but has not loaded it.
        if is_snapshot_response
            && outcome.is_ok()
            && self.reported.state.snapshot != previous_snapshot
        {
            self.reported.fetched_snapshot = self.reported.state.snapshot;
        }
        Ok(outcome)
    }

    fn apply_outputs(
        &mut self,
        now: Time,
        thread: Thread,
        outputs: Vec<Output>,
    ) -> Result<Result<(), Termination>, DriverError> {
        let mut outcome = Ok(());
        for output in outputs {
            match output {
                Output::Request { id, address, frame } => {
                    self.bridge.send_request(id, address, &frame)?;
                }
                Output::Response { token, frame } => self.bridge.on_response(token, &frame)?,
                Output::Registration(frame) => self.bridge.send_registration(now, &frame)?,
                Output::RequestDequeued(token) => self.bridge.on_request_dequeued(token),
                Output::Callback(listener, callback) => {
                    if let (Listener::Controller, Callback::LoadSnapshot(id)) = (listener, callback)
                    {
                        self.stable.snapshot_ends.push(id.offset);
                    }
                    self.reported.callbacks.push((listener, callback));
                }
                Output::Voters(nodes) => self.reported.voters = raft::VoterSet::from_record(nodes),
                Output::Epochs(epochs) => self.reported.epochs = epochs,
                Output::Image(metadata) => {
                    self.reported.image = decode_image(&metadata, &self.rules)?;
                    self.reported.is_image_complete = metadata.is_complete;
                }
                Output::Stable(offset, metadata) => {
                    self.stable
                        .advance(offset, metadata.as_ref(), &self.rules)?;
                }
                Output::Activated(report) => {
                    self.reported.record_activation(now, &report, &self.rules)?;
                }
                Output::Fault(fault) => {
                    outcome = outcome.and(self.reported.record_fault(thread, &fault));
                }
                Output::State(state) => self.reported.state = state,
                Output::Crashed => outcome = Err(Termination::CrashedAtDisk),
                Output::Stopped => self.lifecycle = Lifecycle::Stopped,
            }
        }
        Ok(outcome)
    }

    fn queue_input(&mut self, input: Result<Option<(Thread, Input)>, DriverError>) {
        match input {
            Ok(Some((thread, input))) => self.inputs[thread as usize].push_back(input),
            Ok(None) => {}
            Err(error) => self.driver.fail(error),
        }
    }
}

fn find_start_failure(outputs: &[Output]) -> Result<Box<StartFailure>, DriverError> {
    let mut faults = outputs.iter().filter_map(|output| match output {
        Output::Crashed => Some(StartFailure {
            error: StartError::Crashed,
            reason: ExitReason::DiskError,
            exception: None,
        }),
        Output::Fault(fault) => {
            let (termination, reason) = termination_for(Thread::Raft, fault)?;
            let error = match termination {
                Termination::Hangs { reason, .. } => StartError::Hangs(reason),
                _ => StartRefusal::Config(format!("{}: {}", fault.summary(), fault.message)).into(),
            };
            let exception = fault.exception;
            Some(StartFailure {
                error,
                reason,
                exception,
            })
        }
        _ => None,
    });
    let no_outcome_error = || DriverError("a process has neither started nor refused".to_owned());
    faults.next().map(Box::new).ok_or_else(no_outcome_error)
}

/// The operations to which [`AnyNode`](crate::AnyNode) delegates.
impl ExternalNode {
    pub(crate) fn deliver(&mut self, now: Time, sender: Sender<'_>, payload: Payload) {
        let input = self.bridge.receive(now, sender, payload, &self.rules);
        self.queue_input(input);
    }

    pub(crate) fn request_failed(&mut self, now: Time, request: RequestId, error: Errors) {
        let input = self.bridge.on_request_failed(now, request, error);
        self.queue_input(Ok(input));
    }

    pub(crate) fn begin_stop(&mut self, _: Time) {
        if self.lifecycle == Lifecycle::Running {
            self.lifecycle = Lifecycle::Stopping;
            self.inputs[Thread::Raft as usize].push_front(Input::Stop);
        }
    }

    pub(crate) fn set_clock(&mut self, _: Time, clock: WallClock) {
        self.clock = clock;
    }

    pub(crate) fn next_at(&self, thread: Thread) -> Time {
        let due = self.reported.state.next_at[thread as usize];
        match thread {
            _ if !self.inputs[thread as usize].is_empty() => Time::ZERO,
            Thread::Registration => due.min(self.bridge.registration_thread_next_at()),
            _ => due,
        }
    }

    pub(crate) fn run(
        &mut self,
        thread: Thread,
        _: RaftEvent,
        now: Time,
        disk: &mut impl Disk,
        _: &mut impl RaftObserver,
    ) -> Result<(), Termination> {
        self.reported.callbacks.clear();
        self.bridge.begin_step();
        self.step(thread, now, disk).unwrap_or_else(|error| {
            let reason = error.to_string();
            self.reported
                .exit
                .get_or_insert((ExitReason::Configuration, None));
            self.driver.fail(error);
            Err(Termination::Fault { thread, reason })
        })
    }

    pub(crate) fn poll_send(&mut self) -> Option<(Destination, Payload)> {
        self.bridge.outbox.pop_front()
    }

    pub(crate) fn lifecycle(&self) -> Lifecycle {
        self.lifecycle
    }
}

impl fmt::Debug for ExternalNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut out = f.debug_struct("ExternalNode");
        out.field("steps", &self.step_count)
            .field("state", &self.reported.state)
            .finish_non_exhaustive()
    }
}
