use std::fmt;

use determinism::Time;
use node::{Lifecycle, Payload, RaftObserver, Sender, Termination, Thread, Versions};
use protocol::delivery::Wire;
use protocol::transit;
use raft::message::Response;
use records::NodeId;
use tracing::level_filters::LevelFilter;

use super::World;
use super::activity::is_follower_request;
use super::alarms::Wakeup;
use super::event::{Event, ScheduledEvent};
use super::last_error::LastError;
use super::machine::{DownReason, Machine, ProcessState};
use super::pending_message::{Delivery, Envelope};
use super::scheduler::{NextStep, Order, Scheduler};
use super::syncs::led_epoch;
use super::trace::TraceEvent;

/// The target of the tracing spans with the simulated time and the node. A subscriber must always enable it.
pub const SCOPE_TARGET: &str = "simulated";

/// The simulated time for which a thread is busy with one event.
const EVENT_COST: Time = Time::from_micros(20);
/// Maximum time from a fatal fault to the end of the process. It is long enough to write a batch after its linger
/// time (25 ms). Real Kafka takes up to 400 ms on a busy machine.
const MAX_HALT_MICROS: u64 = 64_000;
/// The halt delay is `MAX_HALT_MICROS >> n` for a random `n` below this bound, so a third of all delays are zero.
const HALT_HALVINGS_LIMIT: u64 = 24;

/// The label of a tracing span: the simulated time and the node. It is formatted only if tracing is enabled.
struct SpanLabel(Time, NodeId);

impl fmt::Display for SpanLabel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let micros = self.0.as_micros();
        let (seconds, micros) = (micros / 1_000_000, micros % 1_000_000);
        write!(f, "{seconds:>4}.{micros:06}s  node {}", self.1)
    }
}

fn is_begin_epoch_response(payload: &Payload) -> bool {
    matches!(payload, Payload::RaftResponse { response, .. } if matches!(response, Response::BeginQuorumEpoch(_)))
}

impl World {
    /// Handles the next event and returns the new time; `None` if there is no event, or if scheduling is [manual](Self::manual).
    pub fn step(&mut self) -> Option<Time> {
        let Scheduler::Seeded(seeded) = &mut self.scheduler else {
            return None;
        };
        match seeded.peek_next(self.alarms.next())? {
            NextStep::Thread(wakeup) => self.run_wakeup(wakeup),
            NextStep::Event(event) => {
                seeded.pop();
                self.run_scheduled(event);
            }
        }
        Some(self.now)
    }

    fn run_wakeup(&mut self, wakeup: Wakeup) {
        self.alarms.take(wakeup);
        self.begin_event(wakeup.at, Some(wakeup.machine()));
        let _span = self.enter_span(wakeup.machine());
        self.wake(wakeup.machine(), wakeup.thread());
    }

    fn run_scheduled(&mut self, ScheduledEvent { at, event, .. }: ScheduledEvent) {
        let machine = event.machine();
        self.begin_event(at, machine);
        let _span = machine.and_then(|index| self.enter_span(index));
        self.handle(event);
    }

    fn begin_event(&mut self, time: Time, touched_machine: Option<u16>) {
        self.now = self.now.max(time);
        self.disk_latency = Time::ZERO;
        self.event_count += 1;
        (self.touched_machine, self.touched_thread) = (touched_machine, None);
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Arrive { machine, message } => self.on_arrival(machine, message),
            Event::AdminResponse { message } => self.receive_admin_response(message),
            Event::Retransmit(key) => self.retransmit(key),
            Event::ClientTimer(client) => self.on_client_timer(client),
            Event::Synced(machine) => self.send_all(machine),
            Event::Halt(machine, generation) => {
                let machine = &self.machines[machine];
                if machine.starts == generation
                    && let Some(reason) = machine.halt_reason.clone()
                {
                    self.terminate(machine.id, DownReason::Ended(reason));
                }
            }
            Event::StopTimeout(machine, generation) => {
                let stopping = &self.machines[machine];
                if stopping.starts == generation && stopping.process().is_some() {
                    self.crash(stopping.id);
                }
            }
            Event::Resume(machine, generation) => {
                let paused = &self.machines[machine];
                if paused.pause_generation == generation && paused.is_paused() {
                    self.resume(paused.id);
                }
            }
        }
    }

    /// Enters a tracing span that labels log output with the simulated time and the node.
    #[inline]
    pub(super) fn enter_span(&self, index: u16) -> Option<tracing::span::EnteredSpan> {
        // With tracing disabled, this check is the only cost per event.
        if LevelFilter::current() == LevelFilter::OFF {
            return None;
        }
        let message = SpanLabel(self.now, self.machines[index].id);
        let span = tracing::error_span!(target: SCOPE_TARGET, "at", %message);
        Some(span.entered())
    }

    /// The machine that the last event changed, if there is one. All other machines are unchanged.
    pub fn touched_machine(&self) -> Option<&Machine> {
        self.touched_machine.map(|index| &self.machines[index])
    }

    /// The thread that ran in the last event, if one did.
    pub fn touched_thread(&self) -> Option<Thread> {
        self.touched_thread
    }

    /// The time of the event that [`Self::step`] would handle.
    pub fn next_at(&self) -> Option<Time> {
        let Scheduler::Seeded(seeded) = &self.scheduler else {
            return None;
        };
        Some(match seeded.peek_next(self.alarms.next())? {
            NextStep::Thread(wakeup) => wakeup.at,
            NextStep::Event(event) => event.at,
        })
    }

    /// Advances the clock to `at`. Panics if an event is due before that time.
    pub fn advance_to(&mut self, at: Time) {
        assert!(
            self.next_at().is_none_or(|next| next >= at),
            "an event lies before {at}"
        );
        self.now = self.now.max(at);
    }

    fn wake(&mut self, index: u16, thread: Thread) {
        let machine = &self.machines[index];
        if matches!(machine.process, ProcessState::Up(_)) {
            self.alarms.set_busy(index, thread, self.now + EVENT_COST);
            self.touched_thread = Some(thread);
            // `run` has already handled any termination that it returns.
            let _ = self.run(index, thread, &mut ());
        }
    }

    /// Runs one event of a thread. An error means that the process has exited or is halting.
    pub(super) fn run(
        &mut self,
        index: u16,
        thread: Thread,
        observer: &mut impl RaftObserver,
    ) -> Result<(), Termination> {
        let now = self.now;
        let machine = &mut self.machines[index];
        let led_before = led_epoch(machine.process());
        machine.excuse_paused_controller(now);
        let Some(process) = machine.process.running() else {
            return Ok(());
        };
        self.digest
            .write_u64(now.as_micros() << 16 | u64::from(index) << 4 | thread as u64);
        let id = machine.id;
        machine.thread_events += 1;
        let disk = &mut machine.disk;
        disk.syncs_take_time = self.environment.has_page_cache;
        disk.begin_event(now);
        let result = process.run(thread, self.scheduler.raft_event(), now, disk, observer);
        let stopped = process.lifecycle() == Lifecycle::Stopped;
        let disk_time = self.take_blocked_time(index, thread);
        let machine = &mut self.machines[index];
        if disk_time > Time::ZERO {
            machine.busy_until = now + disk_time;
        }
        match result {
            Ok(()) => {
                if let Some(node) = machine.process() {
                    node.digest(&mut self.digest);
                }
                if !self.syncs_last(index, thread, led_before) && !stopped {
                    self.hold_outputs(index, thread, now + disk_time);
                }
                self.alarms.delay(index, thread, disk_time);
                self.flush_machine(index);
                if stopped {
                    self.finish_stop(index);
                }
                Ok(())
            }
            // A fatal fault halts the process after a delay. Manual scheduling treats a hang alike, to keep the process inspectable.
            Err(termination)
                if matches!(termination, Termination::Fault { .. })
                    || matches!(termination, Termination::Hangs { .. })
                        && matches!(self.scheduler, Scheduler::Manual(_)) =>
            {
                self.halt(index, thread, termination.clone());
                Err(termination)
            }
            Err(termination) => {
                self.trace_disk(index);
                self.send_all(index);
                self.terminate(id, DownReason::Ended(termination.clone()));
                Err(termination)
            }
        }
    }

    /// Handles a fatal fault of a thread. The other threads continue until the process has halted. Kafka's fault
    /// handler first logs the error and then calls `Runtime.halt`
    /// (`4.4:server-common/…/fault/ProcessTerminatingFaultHandler.java`). The delay is random, so a controller may
    /// or may not become active before the process exits.
    fn halt(&mut self, index: u16, thread: Thread, reason: Termination) {
        let machine = &mut self.machines[index];
        machine.stopped_threads[thread as usize] = true;
        machine.sent_requests.excuse_retry();
        if machine.halt_reason.is_none() {
            machine.halt_reason = Some(reason);
            let generation = machine.starts;
            let rng_label = format!("node {} halt {generation}", machine.id);
            let halvings = self.root_rng.fork(&rng_label).below(HALT_HALVINGS_LIMIT);
            let delay = Time::from_micros(MAX_HALT_MICROS >> halvings);
            let halt = Event::Halt(index, generation);
            let order = if delay == Time::ZERO {
                Order::First
            } else {
                Order::Random
            };
            self.scheduler.schedule(self.now + delay, order, halt);
        }
        self.flush_machine(index);
    }

    fn on_arrival(&mut self, index: u16, message: u32) {
        if self.machines[index].is_paused() {
            self.machines[index].buffered_messages.push(message);
            return;
        }
        let envelope = self.messages.remove(message);
        self.enqueue_message(index, envelope);
        if self.raft_can_receive(index) {
            self.wake(index, Thread::Raft);
        } else {
            self.flush_machine(index);
        }
    }

    /// Whether the raft thread can handle a message immediately.
    fn raft_can_receive(&self, index: u16) -> bool {
        let machine = &self.machines[index];
        let ProcessState::Up(node) = &machine.process else {
            return false;
        };
        node.next_at(Thread::Raft) <= self.now
            && !machine.stopped_threads[Thread::Raft as usize]
            && !self.alarms.is_busy(index, Thread::Raft, self.now)
    }

    /// Puts a message into the queues of its receiver.
    pub(super) fn enqueue_message(&mut self, index: u16, envelope: Envelope) {
        let Envelope {
            direction,
            connection,
            sender_rules,
            version,
            socket,
            content,
        } = envelope;
        if socket.is_some_and(|socket| !self.read(socket, &content)) {
            return;
        }
        let now = self.now;
        let machine = &mut self.machines[index];
        let is_closed = now < machine.listens_at || machine.has_shut_down();
        let (ProcessState::Up(node), false) = (&mut machine.process, is_closed) else {
            if let Delivery::Message(payload) = content
                && let Some(request) = payload.request_id()
            {
                self.notify_disconnected(direction.to, direction.from, request, connection);
            }
            return;
        };
        match content {
            Delivery::Message(payload) => {
                if payload.in_reply_to().is_some() && !self.in_flight.close(connection) {
                    return; // The requesting process has exited, and a restarted one must not receive the response.
                }
                let (from, kind) = (direction.from, payload.kind());
                self.trace.record_message(
                    now,
                    direction.to,
                    TraceEvent::Arrived { from, kind },
                    &payload,
                );
                self.digest
                    .write_u64(now.as_micros() << 16 | u64::from(index) << 4 | 0xf);
                payload.digest(&mut self.digest);
                let decoded = match self.wire {
                    Wire::Off => Ok(payload),
                    Wire::On => transit::round_trip(payload, &sender_rules, node.view().rules()),
                };
                let payload = match decoded {
                    Ok(payload) => payload,
                    Err(fault) => {
                        self.wire_faults.push(fault.to_string());
                        return;
                    }
                };
                self.controller_traffic
                    .on_arrival(direction.to, connection, &payload);
                machine.sent_requests.on_arrival(&payload);
                LastError::on_response(&mut machine.last_error, now, from, &payload);
                note_contact(machine, from, &payload, now);
                let Some(process) = machine.process.running() else {
                    return;
                };
                let sender = Sender {
                    node: direction.from,
                    versions: version
                        .map_or(Versions::Newest(&sender_rules.raft), Versions::Exactly),
                    connection,
                };
                process.deliver(now, sender, payload);
            }
            Delivery::Failed(request, error) => {
                if self.in_flight.close(connection)
                    && let Some(process) = machine.process.running()
                {
                    process.request_failed(now, request, error);
                    machine.sent_requests.on_failure(now, request);
                    LastError::on_failure(&mut machine.last_error, now, direction.from, error);
                }
            }
            Delivery::Signal(_) => {}
        }
    }

    /// Sends a machine's outgoing messages and updates its threads' alarms (wake-up times). Call this after every change to the machine.
    pub(super) fn flush_machine(&mut self, index: u16) {
        self.trace_disk(index);
        self.send_all(index);
        self.update_alarms(index, self.now);
    }

    fn update_alarms(&mut self, index: u16, now: Time) {
        let machine = &self.machines[index];
        let ProcessState::Up(node) = &machine.process else {
            return;
        };
        for thread in Thread::ALL {
            let next = match node.next_at(thread) {
                _ if machine.stopped_threads[thread as usize] => Time::MAX,
                due if due <= now => now,
                due => {
                    let slot = u64::from(index) << 48 | (thread as u64) << 44;
                    self.environment.wake_up_time(due, self.wake_up_seed ^ slot)
                }
            };
            self.alarms
                .set(index, thread, next, || self.scheduler.next_rank());
        }
    }
}

/// Remembers the messages with which another node shows that it takes this one for its leader.
fn note_contact(
    machine: &mut crate::Machine,
    from: records::NodeId,
    payload: &node::Payload,
    now: Time,
) {
    if is_follower_request(payload) {
        machine.record_fetch(from, now);
    } else if is_begin_epoch_response(payload) {
        machine.epoch_responses.insert(from, now);
    } else if let Some(epoch) = super::activity::voter_update_epoch(payload) {
        machine.voter_update_epoch = Some(epoch);
    }
}
