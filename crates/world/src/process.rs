use determinism::{Rng, Time};
use disk::Disk as _;
use node::external::ExternalNode;
use node::{
    AnyNode, Components, Connection, Node, NodeRng, NodeStart, RequestId, RunningState, StartError,
    Termination, Thread,
};
use raft::message::Errors;
use records::NodeId;

use super::World;
use super::event::Event;
use super::machine::{DownReason, Machine, ProcessState};
use super::pending_message::{Delivery, Envelope};
use super::scheduler::{Order, Scheduler};
use crate::Direction;

/// The default timeout of a clean shutdown, after which the process is killed.
pub const STOP_TIMEOUT: Time = Time::from_secs(30);
/// The default of the admin client's `request.timeout.ms`.
const ADMIN_REQUEST_TIMEOUT: Time = Time::from_secs(30);

/// The roles with which the next process continues. Only a rehearsal of running nodes stores any.
fn take_running_state(machine: &mut Machine) -> Option<RunningState> {
    let file = RunningState::path(machine.config().server());
    let content = machine.disk.peek(&file);
    let content = content.filter(|_| machine.disk.remove(&file).is_ok());
    content.and_then(|bytes| RunningState::parse(&bytes))
}

/// Creates the model of a process, or an external node that runs real Kafka classes.
fn create_process(
    machine: &mut Machine,
    start: NodeStart,
    running: RunningState,
    at: Time,
) -> ProcessState {
    let result = if ExternalNode::is_needed(&start.config, &start.rules) {
        let result = ExternalNode::start(start, at, &mut machine.disk);
        result
            .map(Box::new)
            .map(AnyNode::External)
            .map_err(|failure| {
                machine.refusal = Some((failure.reason, failure.exception));
                failure.error
            })
    } else {
        Node::start_as(start, running, at, &mut machine.disk)
            .map(Box::new)
            .map(AnyNode::Model)
    };
    let reason = match result {
        Ok(node) => return ProcessState::Up(node),
        Err(StartError::Crashed) => DownReason::Ended(Termination::CrashedAtDisk),
        Err(StartError::Refused(refusal)) => DownReason::Refused(refusal),
        Err(StartError::Hangs(reason)) => DownReason::Ended(Termination::Hangs {
            thread: Thread::Raft,
            reason,
        }),
    };
    ProcessState::Down(reason)
}

impl World {
    /// Starts a process. It opens its files at once, and does nothing else until the environment's start time has passed. If it refuses
    /// them, [`super::Machine::down_reason`] returns the cause.
    pub fn start(&mut self, id: NodeId) {
        let components = self.components;
        self.start_with(id, |rng| (components, NodeRng::from_rng(rng)));
    }

    pub(super) fn start_with(
        &mut self,
        id: NodeId,
        configure: impl FnOnce(Rng) -> (Components, NodeRng),
    ) {
        let Some(&index) = self.by_id.get(&id) else {
            return;
        };
        let span = self.enter_span(index);
        let (now, root_rng, trace_options) = (self.now, self.root_rng.clone(), self.trace.options);
        let machine = &mut self.machines[index];
        if machine.process().is_some() {
            return;
        }
        machine.disk.recover();
        let running = take_running_state(machine);
        let mut start_rng = root_rng.fork(&format!("node {id} start time {}", machine.starts));
        let start_time = running
            .is_none()
            .then(|| self.environment.start.draw(&mut start_rng));
        let start_time = start_time.unwrap_or(Time::ZERO);
        machine.listens_at = if start_time > Time::ZERO {
            now + start_time
        } else {
            Time::ZERO
        };
        let running = running.unwrap_or_default();
        (machine.resumed_as_leader, machine.has_undone_syncs) = (running.is_leader, false);
        // The syncs of the storage tool are not those of this process.
        machine.disk.take_sync_count();
        if trace_options.disk {
            machine.disk.record_operations();
        }
        machine.starts += 1;
        machine.voter_update_epoch = None;
        machine.sent_requests = crate::sent_requests::SentRequests::default();
        machine.last_error = None;
        let has_unsynced_log = machine
            .disk
            .files_in(machine.partition_dir())
            .any(|file| file.name.strip_suffix(".log").is_some() && !file.is_durable());
        machine.started_with_unsynced_log = has_unsynced_log;
        let (components, rng) =
            configure(root_rng.fork(&format!("node {id} start {}", machine.starts)));
        let start = NodeStart {
            config: machine.config_for_start(),
            rules: machine.rules.clone(),
            components,
            rng,
            wall_clock: machine.wall_clock,
        };
        machine.startup_settings = (start.config.clone(), start.rules.clone());
        (machine.exited_process, machine.refusal) = (None, None);
        machine.process = create_process(machine, start, running, now + start_time);
        if let ProcessState::Up(node) = &mut machine.process
            && let Some(broker) = node.model_mut().and_then(Node::broker_mut)
        {
            broker.limit_replica_timeouts(self.environment.max_replica_timeout());
        }
        machine.clear_faults();
        let (listens_at, started_at) = (
            machine.listens_at,
            now + start_time + self.take_disk_time(index),
        );
        self.alarms.clear(index);
        for thread in Thread::ALL {
            self.alarms.set_busy(index, thread, listens_at);
        }
        self.alarms.set_busy(index, Thread::Raft, started_at);
        self.hold_outputs(index, Thread::Raft, started_at);
        drop(span);
        self.hash_event("start", id);
        self.flush_machine(index);
    }

    /// Kills the process (`kill -9`). All written data survives, even if it was not synced.
    pub fn crash(&mut self, id: NodeId) {
        self.terminate(id, DownReason::Killed);
    }

    /// Simulates a power loss. Data whose sync has ended survives and, with a `torn_write_seed`, so does a random part of the unsynced data.
    pub fn power_loss(&mut self, id: NodeId, torn_write_seed: Option<u64>) {
        let now = self.now;
        if let Some(machine) = self.machine_mut(id) {
            machine.has_undone_syncs |= machine.disk.undo_unfinished_syncs(now);
        }
        self.write_back(id);
        if let Some(machine) = self.machine_mut(id) {
            machine.disk.lose_unsynced(torn_write_seed);
        }
        self.terminate(id, DownReason::Killed);
    }

    /// Requests a clean stop. The process continues until it has stopped, and is killed after [`STOP_TIMEOUT`].
    pub fn stop(&mut self, id: NodeId) {
        self.stop_within(id, STOP_TIMEOUT);
    }

    /// Like [`Self::stop`], but kills the process after `timeout`.
    pub fn stop_within(&mut self, id: NodeId, timeout: Time) {
        let Some(&index) = self.by_id.get(&id) else {
            return;
        };
        let now = self.now;
        let machine = &mut self.machines[index];
        if let Some(process) = machine.process.running() {
            process.begin_stop(now.max(machine.listens_at));
            let generation = machine.starts;
            let kill = Event::StopTimeout(index, generation);
            self.scheduler.schedule(now + timeout, Order::Last, kill);
        }
        self.hash_event("stop", id);
        self.flush_machine(index);
    }

    /// Pauses the threads of the process. Incoming messages are buffered until it resumes.
    pub fn pause(&mut self, id: NodeId) {
        if let Some(machine) = self.machine_mut(id) {
            machine.pause_generation += 1;
            machine.sent_requests.excuse_retry();
            let placeholder = ProcessState::Down(DownReason::NeverStarted);
            machine.process = match std::mem::replace(&mut machine.process, placeholder) {
                ProcessState::Up(node) => ProcessState::Paused(node),
                other => other,
            };
        }
        self.write_back(id);
        self.hash_event("pause", id);
    }

    /// Keeps one thread of a process from running for this long, while the others continue. [`Self::resume`] ends that early.
    pub fn pause_thread(&mut self, id: NodeId, thread: Thread, length: Time) {
        let Some(&index) = self.by_id.get(&id) else {
            return;
        };
        let machine = &mut self.machines[index];
        let until = machine.thread_paused_until(thread).max(self.now + length);
        machine.threads_paused_until[thread as usize] = until;
        self.alarms.hold(index, thread, until);
        self.hash_event(thread.name(), id);
        self.flush_machine(index);
    }

    /// Schedules [`Self::resume`]. A call of `pause` or `resume` in the meantime cancels it.
    pub fn resume_after(&mut self, id: NodeId, delay: Time) {
        let Some(&index) = self.by_id.get(&id) else {
            return;
        };
        let generation = self.machines[index].pause_generation;
        self.scheduler.schedule(
            self.now + delay,
            Order::Random,
            Event::Resume(index, generation),
        );
    }

    /// Resumes the process.
    pub fn resume(&mut self, id: NodeId) {
        let Some(&index) = self.by_id.get(&id) else {
            return;
        };
        let now = self.now;
        let machine = &mut self.machines[index];
        let placeholder = ProcessState::Down(DownReason::NeverStarted);
        machine.process = match std::mem::replace(&mut machine.process, placeholder) {
            ProcessState::Paused(mut node) => {
                if let Some(model) = node.model_mut() {
                    model.resume(now);
                }
                machine.resumed_at = now;
                ProcessState::Up(node)
            }
            other => other,
        };
        machine.pause_generation += 1;
        machine.sent_requests.excuse_retry();
        for (thread, until) in Thread::ALL
            .into_iter()
            .zip(&mut machine.threads_paused_until)
        {
            if *until > now {
                *until = now;
                self.alarms.set_busy(
                    index,
                    thread,
                    now.max(machine.busy_until).max(machine.listens_at),
                );
            }
        }
        if machine.has_shut_down() {
            let exit = Event::Halt(index, machine.starts);
            self.scheduler
                .schedule(now.max(machine.busy_until), Order::Last, exit);
        }
        for message in std::mem::take(&mut machine.buffered_messages) {
            let event = Event::Arrive {
                machine: index,
                message,
            };
            self.scheduler.schedule(now, Order::Random, event);
        }
        self.resume_clients(id);
        self.hash_event("resume", id);
        self.flush_machine(index);
    }

    /// Ends a process whose raft client has shut down. It closes its port, and exits when its syncs and its stalled threads have ended
    /// (`shutdown` in `4.4:core/…/server/ControllerServer.scala`).
    pub(super) fn finish_stop(&mut self, index: u16) {
        let machine = &mut self.machines[index];
        let (id, at) = (
            machine.id,
            machine.busy_until.max(machine.threads_paused_until()),
        );
        if !self.environment.has_page_cache || at <= self.now || machine.is_halting() {
            return self.terminate(id, DownReason::Ended(Termination::Stopped));
        }
        machine.halt_reason = Some(Termination::Stopped);
        machine.stopped_threads = [true; Thread::ALL.len()];
        self.scheduler
            .schedule(at, Order::Last, Event::Halt(index, machine.starts));
        self.close_accepted_sockets(id);
        self.flush_machine(index);
    }

    pub(super) fn terminate(&mut self, id: NodeId, reason: DownReason) {
        let Some(&index) = self.by_id.get(&id) else {
            return;
        };
        let machine = &mut self.machines[index];
        machine.halt_reason = None;
        self.alarms.clear(index);
        if let ProcessState::Up(node) | ProcessState::Paused(node) =
            std::mem::replace(&mut machine.process, ProcessState::Down(reason))
        {
            machine.exited_process = Some(node);
        }
        for message in std::mem::take(&mut machine.buffered_messages) {
            self.messages.remove(message);
        }
        machine.held_messages.clear();
        // A process dies only when its sync has returned.
        machine.disk.finish_syncs();
        machine.power_losses +=
            u32::from(self.environment.has_tcp && machine.disk.has_lost_power());
        for until in &mut machine.threads_paused_until {
            *until = self.now.min(*until);
        }
        self.write_back(id);
        self.lost_requests.on_process_exit(id);
        self.clients.on_process_exit(id);
        self.close_accepted_sockets(id);
        self.hash_event("end", id);
        self.fail_requests_to(id);
    }

    fn fail_requests_to(&mut self, id: NodeId) {
        let lost_requests = self.in_flight.on_process_exit(id);
        if let Scheduler::Manual(_) = self.scheduler {
            return; // The caller decides when the requests fail.
        }
        for (requester, request, connection) in lost_requests {
            self.notify_disconnected(id, requester, request, connection);
        }
    }

    /// Closes all connections between two nodes. A request that is on its way still arrives, but its response does not.
    pub fn break_connections(&mut self, first: NodeId, second: NodeId) {
        for (from, to) in [(first, second), (second, first)] {
            let direction = Direction { from, to };
            if self.environment.has_tcp {
                self.reset_sockets(direction);
                continue;
            }
            for request in self.in_flight.close_all(direction) {
                // The failure needs a new connection, because a closed one delivers nothing to the requester.
                let connection = self.in_flight.open(direction, request);
                self.notify_disconnected(to, from, request, connection);
            }
        }
        self.hash_event("break", first);
    }

    /// Whether a request is in flight between two machines, in either direction.
    pub fn has_requests_between(&self, first: NodeId, second: NodeId) -> bool {
        [(first, second), (second, first)]
            .into_iter()
            .any(|(from, to)| self.in_flight.has_requests(Direction { from, to }))
    }

    /// Fails a request that `to` sent to `from`, because its connection was lost.
    pub(super) fn notify_disconnected(
        &mut self,
        from: NodeId,
        to: NodeId,
        request: RequestId,
        connection: Connection,
    ) {
        let direction = Direction { from, to };
        self.notify_failed(direction, request, connection, Errors::BROKER_NOT_AVAILABLE);
    }

    /// Fails a request. `direction` leads from the receiver of the request back to its sender.
    pub(super) fn notify_failed(
        &mut self,
        direction: Direction,
        request: RequestId,
        connection: Connection,
        error: Errors,
    ) {
        if self.is_silent(direction) {
            if self.environment.has_tcp {
                // Only the admin client gets here, when a host has no power.
                self.fail_request_at(self.now + ADMIN_REQUEST_TIMEOUT, connection);
            } else {
                self.in_flight.close(connection);
            }
            return;
        }
        if let Some(machine) = self.machine(direction.from) {
            let sender_rules = machine.rules.clone();
            let arrival = self.now + self.network.shortest_delay(direction);
            let content = Delivery::Failed(request, error);
            self.schedule_arrival(
                arrival,
                Envelope::new(direction, connection, sender_rules, content),
            );
        }
    }
}
