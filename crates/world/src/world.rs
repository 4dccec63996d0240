use std::collections::BTreeMap;
use std::sync::Arc;

use determinism::{Digest, Rng, Time};
use node::{Components, NodeConfig};
use protocol::delivery::Wire;
use records::NodeId;
use releases::Rules;

use super::administrator::Administrator;
use super::alarms::Alarms;
use super::clients::Clients;
use super::controller_traffic::ControllerTraffic;
use super::in_flight::InFlight;
use super::machine::Machine;
use super::pending_message::Envelope;
use super::reconnects::LostRequests;
use super::scheduler::{Scheduler, SeededScheduler};
use super::segment::Segment;
use super::slab::Slab;
use super::trace::{TraceBuffer, TraceEvent, TraceOptions};
use crate::machines::Machines;
use crate::{Environment, Network, SimDisk};

/// The simulated world: machines with their disks, clocks and processes, the network, and the event scheduler.
///
/// A run depends only on the seed and the method calls, so a clone behaves exactly like the original.
///
/// There are four groups of methods: *setup* ([`Self::add`], [`Self::disk_mut`], …), *process control* ([`Self::start`],
/// [`Self::crash`], [`Self::pause`], …), *running* ([`Self::step`], [`Self::advance_to`]; under manual scheduling,
/// [`Self::run_thread`], [`Self::take_pending`] and [`Self::deliver`]) and *inspection* ([`Self::machine`], [`Self::hash`], …).
#[derive(Clone, Debug)]
pub struct World {
    pub(super) now: Time,
    pub(super) machines: Machines,
    /// The index of each node in `machines`.
    pub(super) by_id: BTreeMap<NodeId, u16>,
    pub(super) environment: Environment,
    /// Draws the times of syncs.
    pub(super) sync_rng: Rng,
    /// Draws the backoffs of connections.
    pub(super) tcp_rng: Rng,
    pub(super) wake_up_seed: u64,
    pub(super) network: Network,
    pub(super) scheduler: Scheduler,
    pub(super) alarms: Alarms,
    pub(super) messages: Slab<Envelope>,
    pub(super) retransmissions: Slab<Segment>,
    pub(super) in_flight: InFlight,
    pub(super) clients: Clients,
    pub(super) lost_requests: LostRequests,
    pub(super) root_rng: Rng,
    pub(super) event_count: u64,
    pub(super) messages_sent: u64,
    /// The index of the machine that the last event changed.
    pub(super) touched_machine: Option<u16>,
    pub(super) touched_thread: Option<node::Thread>,
    pub(super) digest: Digest,
    pub(super) administrator: Administrator,
    pub(super) wire: Wire,
    pub(super) wire_faults: Vec<String>,
    pub(super) trace: TraceBuffer,
    pub(super) controller_traffic: ControllerTraffic,
    /// Without a page cache: the disk latency of the current event, which delays the messages that the event sends.
    pub(super) disk_latency: Time,
    /// Whether any machine ever had listener or security settings that can reject a request.
    pub(super) may_reject: bool,
    /// The components that [`Self::start`] runs in a process.
    pub(super) components: Components,
}

impl World {
    /// An empty world. All random numbers of the run come from `seed`.
    pub fn new(seed: u64) -> Self {
        let root_rng = Rng::from_seed(seed);
        World {
            now: Time::ZERO,
            machines: Machines(Vec::new()),
            by_id: BTreeMap::new(),
            environment: Environment::IDEAL,
            sync_rng: root_rng.clone(),
            tcp_rng: root_rng.clone(),
            wake_up_seed: 0,
            network: Network::new(Environment::IDEAL.link.min),
            scheduler: Scheduler::Seeded(SeededScheduler::new(root_rng.fork("schedule"))),
            alarms: Alarms::default(),
            messages: Slab::new(),
            retransmissions: Slab::new(),
            in_flight: InFlight::default(),
            clients: Clients::default(),
            lost_requests: LostRequests::default(),
            root_rng,
            event_count: 0,
            messages_sent: 0,
            touched_machine: None,
            touched_thread: None,
            digest: Digest::new(),
            administrator: Administrator::default(),
            wire: Wire::Off,
            wire_faults: Vec::new(),
            trace: TraceBuffer::default(),
            controller_traffic: ControllerTraffic::default(),
            disk_latency: Time::ZERO,
            may_reject: false,
            components: Components::Server,
        }
    }

    /// Replaces the seed of a world that has not run yet.
    ///
    /// # Panics
    ///
    /// Panics if a process has started.
    pub fn reseed(&mut self, seed: u64) {
        assert!(
            self.machines().all(|machine| machine.starts == 0),
            "the old seed has had an effect"
        );
        self.root_rng = Rng::from_seed(seed);
        self.scheduler = Scheduler::Seeded(SeededScheduler::new(self.root_rng.fork("schedule")));
        self.set_environment(self.environment);
    }

    /// Selects the environment of a world that has not run yet. The default is [`Environment::IDEAL`].
    pub fn set_environment(&mut self, environment: Environment) {
        self.environment = environment;
        self.sync_rng = self.root_rng.fork("syncs");
        self.wake_up_seed = self.root_rng.fork("wake-ups").next_u64();
        self.network
            .set_link_times(environment.link, self.root_rng.fork("links"));
        self.tcp_rng = self.root_rng.fork("connections");
    }

    /// Sets the shortest and the longest time of the starts from now on.
    pub fn set_start_time(&mut self, min: Time, max: Time) {
        self.environment = self.environment.with_start(min, max);
    }

    /// The time until every process that is starting has opened its port.
    pub fn remaining_start_time(&self) -> Time {
        let starting = self
            .machines()
            .filter(|machine| machine.is_starting(self.now));
        let last = starting.map(|machine| machine.listens_at).max();
        last.map_or(Time::ZERO, |at| at.since(self.now))
    }

    /// How the network, the disks and the timers behave.
    pub fn environment(&self) -> Environment {
        self.environment
    }

    /// Adds a machine with an empty disk. If the machine exists, sets the configuration and the release for its next process.
    pub fn add(&mut self, config: NodeConfig, rules: Rules) {
        let id = config.node_id();
        self.may_reject |= config::preflight::may_reject(config.server());
        let (config, rules) = (Arc::new(config), Arc::new(rules));
        if let Some(index) = self.by_id.get(&id) {
            let machine = &mut self.machines[*index];
            machine.set_config(config);
            machine.rules = rules;
            return;
        }
        let index =
            u16::try_from(self.machines.0.len()).expect("a world has fewer than 2^16 machines");
        self.by_id.insert(id, index);
        self.alarms.add_machine();
        self.machines
            .0
            .push(Arc::new(Machine::new(id, config, rules)));
    }

    /// Sets the Kafka release (as its behaviour `rules`) for the machine's next process.
    pub fn set_rules(&mut self, id: NodeId, rules: Rules) {
        if let Some(machine) = self.machine_mut(id) {
            machine.rules = Arc::new(rules);
        }
    }

    /// The disk of a machine, for preparing a simulation. A running process is not notified.
    pub fn disk_mut(&mut self, id: NodeId) -> Option<&mut SimDisk> {
        self.machine_mut(id).map(|machine| &mut machine.disk)
    }

    /// Sets the unskewed wall-clock time at the start of the run, for the next process. Any clock skew is kept.
    pub fn set_wall_clock(&mut self, id: NodeId, at_start_ms: i64) {
        if let Some(machine) = self.machine_mut(id) {
            let shift_ms = at_start_ms - machine.unskewed_start_ms;
            machine.wall_clock = machine.wall_clock.shifted_by(shift_ms);
            machine.unskewed_start_ms = at_start_ms;
        }
    }

    pub fn network_mut(&mut self) -> &mut Network {
        &mut self.network
    }

    /// The number of messages on the links, excluding those buffered for a paused process.
    pub fn messages_in_transit(&self) -> usize {
        let buffered_messages = self
            .machines()
            .map(|machine| machine.buffered_messages.len());
        self.messages.len() - buffered_messages.sum::<usize>()
    }

    /// Enables the broker role and broker session expiry in processes that start from now on.
    pub fn enable_brokers(&mut self) {
        self.components = Components::AllRoles;
    }

    /// Sets whether messages are encoded to Kafka's wire format and decoded again in transit.
    pub fn set_wire(&mut self, wire: Wire) {
        self.wire = wire;
    }

    /// Sets which messages and disk operations are recorded from now on. Disk operations are recorded from the next
    /// start of a process.
    pub fn record_trace(&mut self, options: TraceOptions) {
        self.trace.options = options;
    }

    pub fn has_trace(&self) -> bool {
        !self.trace.events.is_empty()
    }

    /// The recorded events since the last call, in order, with the summary of each message if [`TraceOptions::progress`] is set.
    pub fn take_trace(&mut self) -> Vec<(Time, NodeId, TraceEvent, Option<crate::MessageSummary>)> {
        std::mem::take(&mut self.trace.events)
    }

    /// Moves the recorded operations of a machine's disk into the trace.
    pub(super) fn trace_disk(&mut self, index: u16) {
        if !self.trace.options.disk {
            return;
        }
        let now = self.now;
        let machine = &mut self.machines[index];
        let (id, operations) = (machine.id, machine.disk.take_recorded_operations());
        let trace = operations.into_iter();
        let trace =
            trace.map(|(operation, path)| (now, id, TraceEvent::Disk { operation, path }, None));
        self.trace.events.extend(trace);
    }

    /// The errors from encoding or decoding messages. Any entry indicates a bug in the simulator.
    pub fn wire_faults(&self) -> &[String] {
        &self.wire_faults
    }

    /// Forks an independent RNG for `purpose`. Using it does not affect the simulation's random numbers.
    pub fn fork_rng(&self, purpose: &str) -> Rng {
        self.root_rng.fork(purpose)
    }

    pub fn now(&self) -> Time {
        self.now
    }

    /// The machine with this id; `None` if there is none.
    pub fn machine(&self, id: NodeId) -> Option<&Machine> {
        self.by_id.get(&id).map(|index| &self.machines[*index])
    }

    /// All machines in the order in which they were added.
    pub fn machines(&self) -> impl Iterator<Item = &Machine> {
        self.machines.0.iter().map(|machine| &**machine)
    }

    pub fn network(&self) -> &Network {
        &self.network
    }

    /// The hash of the run. It covers every event and the resulting states.
    pub fn hash(&self) -> u64 {
        self.digest.value()
    }

    /// The number of events handled so far.
    pub fn events(&self) -> u64 {
        self.event_count
    }

    pub fn messages_sent(&self) -> u64 {
        self.messages_sent
    }

    pub(super) fn machine_mut(&mut self, id: NodeId) -> Option<&mut Machine> {
        let index = self.by_id.get(&id)?;
        Some(&mut self.machines[*index])
    }

    pub(super) fn hash_event(&mut self, event: &str, id: NodeId) {
        self.digest.write_u64(self.now.as_micros());
        self.digest.write_bytes(event.as_bytes());
        self.digest.write_i64(i64::from(id.0));
    }
}
