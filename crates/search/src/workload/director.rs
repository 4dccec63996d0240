use std::collections::{BTreeMap, BTreeSet};

use determinism::{Fingerprint, Rng, Time};
use engine::run::{Agent, Run};
use invariants::ExitJustification;
use node::{ExitReason, Termination};
use records::NodeId;
use releases::Release;
use scenario::action::{ClockChange, MachineAction, NetworkAction, Nodes, ProcessAction};
use scenario::{Action, Command, Problem};
use world::{DiskState, DownReason, Machine};

use crate::workload::Draw;
use crate::workload::administration::{AdminAction, Administration};
use crate::workload::clients::Clients;
use crate::workload::fault_effects::FaultEffects;
use crate::workload::faults::Faults;

/// How long a process in a crash loop stays down. Each start replays the whole log, which can have thousands of partitions.
const CRASH_LOOP_DELAY: Time = Time::from_secs(20);

#[derive(Clone, Debug)]
enum Task {
    Act(Action),
    /// Start this node, unless its restarts are disabled.
    Start(NodeId),
    /// Inject a fault on a random node, and schedule the next such task.
    Fault,
    FaultOn(NodeId),
    /// Take one action of this administrator, and schedule the next.
    Administer(Administration),
    /// Send one request of these clients, and schedule the next.
    ClientRequest(Clients),
}

/// The epoch in which a process leads, and the epoch in which its controller is active.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Leadership {
    leader_epoch: Option<i32>,
    active_epoch: Option<i32>,
}

/// The processes that a supervisor restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Supervision {
    /// All processes that exited, for any reason.
    RestartAll,
    /// Only killed processes. Processes that exited on their own or were stopped stay down.
    RestartKilled,
    /// The processes that were killed or stopped, or whose exit a disk fault explains.
    RestartAfterFaults,
}

/// Schedules the actions of a random run: process restarts (the supervisor), faults, and admin and client requests.
///
/// Every action is recorded with its time, so that the run can be replayed as a scenario.
#[derive(Clone, Debug)]
pub struct Director {
    /// All nodes, with the release of their next processes.
    nodes: BTreeMap<NodeId, Release>,
    pub supervision: Supervision,
    restart_disabled: BTreeSet<NodeId>,
    faults: Option<Faults>,
    tasks: BTreeMap<(Time, u64), Task>,
    task_sequence: u64,
    pending_starts: BTreeSet<NodeId>,
    leaderships: BTreeMap<NodeId, Leadership>,
    restart_rng: Rng,
    /// How long a process stays down while fault injection is off.
    pub(crate) restart_delay: Time,
    /// The recorded commands, from the declarations on.
    pub script: Vec<Command>,
    fault_count: u64,
    pub fault_effects: FaultEffects,
    /// Number of journal entries that were already read.
    journal_position: usize,
}

impl Director {
    pub(crate) fn new(
        run: &Run,
        nodes: BTreeMap<NodeId, Release>,
        supervision: Supervision,
        preamble: Vec<Command>,
    ) -> Self {
        Director {
            nodes,
            supervision,
            restart_disabled: BTreeSet::new(),
            faults: None,
            tasks: BTreeMap::new(),
            task_sequence: 0,
            pending_starts: BTreeSet::new(),
            leaderships: BTreeMap::new(),
            restart_rng: run.world().fork_rng("supervisor"),
            restart_delay: Time::from_secs(1),
            script: preamble,
            fault_count: 0,
            fault_effects: FaultEffects::default(),
            journal_position: 0,
        }
    }

    // ── Planning ────────────────────────────────────────────────────────────────────────────────────────────────────

    fn ids(&self) -> Vec<NodeId> {
        self.nodes.keys().copied().collect()
    }

    fn schedule(&mut self, at: Time, task: Task) {
        self.task_sequence += 1;
        self.tasks.insert((at, self.task_sequence), task);
    }

    /// Schedules an action for time `at`.
    pub fn act_at(&mut self, at: Time, action: impl Into<Action>) {
        self.schedule(at, Task::Act(action.into()));
    }

    /// Schedules a process start, unless one is already scheduled or restarts are disabled for the node.
    pub fn start_at(&mut self, at: Time, id: NodeId) {
        if !self.restart_disabled.contains(&id) && self.pending_starts.insert(id) {
            self.schedule(at, Task::Start(id));
        }
    }

    pub(crate) fn has_pending_start(&self) -> bool {
        !self.pending_starts.is_empty()
    }

    /// Prevents the supervisor from starting this node.
    pub fn disable_restart(&mut self, id: NodeId) {
        self.restart_disabled.insert(id);
    }

    /// Sets the release for the next process of a node.
    pub fn set_next_release(&mut self, id: NodeId, release: Release) {
        self.nodes.insert(id, release);
    }

    /// Lets the supervisor restart a node on this release, without scheduling a start.
    pub(crate) fn supervise(&mut self, id: NodeId, release: Release) {
        self.set_next_release(id, release);
        self.restart_disabled.remove(&id);
    }

    /// The release on which the node starts next.
    pub fn release_of(&self, id: NodeId) -> Option<Release> {
        self.nodes.get(&id).copied()
    }

    /// Allows the supervisor to start a node again, and schedules a start.
    pub fn allow_restart(&mut self, at: Time, id: NodeId) {
        self.restart_disabled.remove(&id);
        self.start_at(at, id);
    }

    /// Injects faults from `now` on.
    pub fn begin_faults(&mut self, now: Time, faults: Faults) {
        self.faults = Some(faults);
        self.schedule(now, Task::Fault);
    }

    /// Injects faults only just after a node becomes leader or its controller becomes active.
    pub fn begin_post_election_faults(&mut self, faults: Faults) {
        self.faults = Some(faults);
    }

    /// Schedules one random fault of `faults` on a node.
    pub fn inject_at(&mut self, at: Time, id: NodeId, faults: Faults) {
        self.faults = Some(faults);
        self.schedule(at, Task::FaultOn(id));
    }

    pub fn count_fault(&mut self) {
        self.fault_count += 1;
    }

    pub fn fault_count(&self) -> u64 {
        self.fault_count
    }

    /// Sends admin requests from `now` on.
    pub(crate) fn begin_administration(&mut self, now: Time, administration: Administration) {
        self.schedule(now, Task::Administer(administration));
    }

    /// Sends client requests from `now` on.
    pub(crate) fn begin_clients(&mut self, now: Time, clients: Clients) {
        self.schedule(now, Task::ClientRequest(clients));
    }

    /// Hashes the state that determines later actions. Omits the random generator of faults.
    pub fn fingerprint(&self, fingerprint: &mut Fingerprint) {
        fingerprint.add(&(&self.nodes, &self.restart_disabled, &self.pending_starts));
        for ((at, _), task) in &self.tasks {
            fingerprint.add(&(at, task));
        }
    }

    /// Ends all faults, admin actions and client requests. Afterwards, every process is running or has a scheduled start.
    pub fn end_faults(&mut self, run: &Run) {
        let now = run.now();
        self.faults = None;
        self.restart_disabled.clear();
        self.tasks.retain(|_, task| matches!(task, Task::Start(_)));
        self.act_at(now, NetworkAction::Heal);
        self.act_at(now, ProcessAction::Disarm(Nodes::all()));
        for machine in run.world().machines() {
            let node = || Nodes::single(machine.id());
            if machine.has_pause(now) {
                self.act_at(now, ProcessAction::Resume(node()));
            }
            if !machine.wall_clock().is_drift_free() {
                self.act_at(now, MachineAction::Clock(node(), ClockChange::Steady));
            }
            if machine.disk().disk_state() != DiskState::Healthy {
                self.act_at(now, MachineAction::Disk(node(), DiskState::Healthy));
            }
            if machine.process().is_none() {
                self.start_at(now + Time::from_millis(10), machine.id());
            }
        }
    }

    // ── Recording ───────────────────────────────────────────────────────────────────────────────────────────────────

    /// Appends a command to the script. A wait is recorded after the actions that happened during it.
    pub fn record(&mut self, command: Command) {
        self.script.push(command);
    }

    // ── Actions ─────────────────────────────────────────────────────────────────────────────────────────────────────

    /// Performs and records an action, unless it is a fault that cannot be injected into a node that runs real Kafka jars.
    fn perform(&mut self, run: &mut Run, action: Action) {
        if run.needs_model(&action).is_some() {
            return run.observer_mut().skip(invariants::Skip::RealFault);
        }
        self.fault_effects.note(run, &action);
        self.apply(run, &action);
        self.script.push(Command::Action(action).at(run.now()));
    }

    /// Schedules a later attempt if a fault keeps real Kafka jars from this start now, as a full disk does.
    pub(crate) fn postpones_start(&mut self, run: &mut Run, id: NodeId, start: &Action) -> bool {
        let needs_model = run.needs_model(start).is_some();
        if needs_model {
            run.observer_mut().skip(invariants::Skip::RealFault);
            self.start_at(run.now() + Time::from_millis(500), id);
        }
        needs_model
    }

    /// Performs an action, which the caller records.
    pub(crate) fn apply(&mut self, run: &mut Run, action: &Action) {
        let result = run.perform(action, &(0..0));
        result.expect("a director performs only valid actions");
        run.take_output();
        for id in self.ids() {
            self.check_node(run, id);
        }
    }

    fn inject_fault(&mut self, run: &Run, id: NodeId) {
        let ids = self.ids();
        let faults = self.faults.as_mut();
        let fault = faults.and_then(|faults| faults.random_fault(run, &ids, id));
        let Some(((start_actions, end_actions), length)) = fault else {
            return;
        };
        self.fault_count += 1;
        for action in start_actions {
            self.act_at(run.now(), action);
        }
        for action in end_actions {
            self.act_at(run.now() + length, action);
        }
    }

    fn administer(&mut self, run: &Run, mut administration: Administration) {
        let (action, delay) = administration.next(run);
        let now = run.now();
        match action {
            Some(AdminAction::Request(request)) => self.act_at(now, request),
            Some(AdminAction::ChangeRelease(id, release)) => self.set_next_release(id, release),
            None => {}
        }
        self.schedule(now + delay, Task::Administer(administration));
    }

    fn send_client_request(&mut self, run: &Run, mut clients: Clients) {
        let (request, delay) = clients.next(run);
        let now = run.now();
        if let Some(request) = request {
            let fault_delay = clients.fault_delay(&request);
            self.act_at(now, request);
            if let (Some(after), Some(leader)) = (fault_delay, run.leader()) {
                self.schedule(now + after, Task::FaultOn(leader));
            }
        }
        self.schedule(now + delay, Task::ClientRequest(clients));
    }

    /// Checks a node after an event: injects a fault if the node has just become leader or active, and restarts a process that has exited.
    fn check_node(&mut self, run: &Run, id: NodeId) {
        let Some(machine) = run.world().machine(id) else {
            return;
        };
        let leadership = machine
            .process()
            .map_or_else(Leadership::default, |node| Leadership {
                leader_epoch: (node.role() == raft::Role::Leader).then(|| node.epoch()),
                active_epoch: node.claim_epoch(),
            });
        let before = self.leaderships.get(&id).copied().unwrap_or_default();
        let is_down = self.needs_restart(run, machine);
        if leadership == before && !is_down {
            return;
        }
        self.leaderships.insert(id, leadership);
        let now = run.now();
        let is_new = |epoch: Option<i32>, old| epoch.is_some() && epoch != old;
        if (is_new(leadership.leader_epoch, before.leader_epoch)
            || is_new(leadership.active_epoch, before.active_epoch))
            && let Some(faults) = &mut self.faults
            && let Some(after) = faults.fault_delay_after_election()
        {
            self.schedule(now + after, Task::FaultOn(id));
        }
        if is_down && !self.restart_disabled.contains(&id) && !self.pending_starts.contains(&id) {
            let delay = self.next_restart_delay(run, machine);
            self.start_at(now + delay, id);
        }
    }

    fn needs_restart(&self, run: &Run, machine: &Machine) -> bool {
        match (self.supervision, machine.down_reason()) {
            (_, None) => false,
            (Supervision::RestartAll, Some(_)) => machine.starts() > 0,
            (Supervision::RestartKilled, Some(down)) => down.was_killed(),
            (Supervision::RestartAfterFaults, Some(down)) if down.is_error_exit() => {
                let mut exits = run.observer().invariants().process_exits().iter();
                let last = exits.rfind(|exit| exit.violation.node == Some(machine.id()));
                last.is_some_and(|exit| exit.justification == Some(ExitJustification::DiskFault))
            }
            (Supervision::RestartAfterFaults, Some(down)) => {
                down.was_killed() || *down == DownReason::Ended(Termination::Stopped)
            }
        }
    }

    fn next_restart_delay(&mut self, run: &Run, machine: &Machine) -> Time {
        if self.faults.is_some() {
            self.restart_rng.millis(50..3_000)
        } else if is_in_crash_loop(run, machine) {
            CRASH_LOOP_DELAY
        } else {
            self.restart_delay
        }
    }
}

/// Whether the node keeps exiting at a record that it cannot apply.
fn is_in_crash_loop(run: &Run, machine: &Machine) -> bool {
    let exits = run.observer().invariants().process_exits().iter();
    let replay_exits = exits.filter(|exit| {
        exit.violation.node == Some(machine.id())
            && exit.violation.breach.exit_reason() == Some(ExitReason::Replay)
    });
    machine.exit_reason() == Some(ExitReason::Replay) && replay_exits.count() > 3
}

impl Agent for Director {
    fn next_at(&self) -> Option<Time> {
        self.tasks.first_key_value().map(|((at, _), _)| *at)
    }

    /// Called at the time that `next_at` returned. Runs the earliest task.
    fn woken(&mut self, run: &mut Run) -> Result<(), Problem> {
        let Some((_, task)) = self.tasks.pop_first() else {
            return Ok(());
        };
        match task {
            Task::Act(action) => self.perform(run, action),
            Task::Start(id) => {
                self.pending_starts.remove(&id);
                if !self.restart_disabled.contains(&id) && !run.is_up(id) {
                    let start = ProcessAction::Start(Nodes::single(id), self.release_of(id)).into();
                    if !self.postpones_start(run, id, &start) {
                        self.perform(run, start);
                    }
                }
            }
            Task::Fault => {
                let ids = self.ids();
                let Some(faults) = &mut self.faults else {
                    return Ok(());
                };
                let (delay, node) = faults.next(&ids);
                self.schedule(run.now() + delay, Task::Fault);
                if let Some(node) = node {
                    self.inject_fault(run, node);
                }
            }
            Task::FaultOn(id) => self.inject_fault(run, id),
            Task::Administer(administration) => self.administer(run, administration),
            Task::ClientRequest(clients) => self.send_client_request(run, clients),
        }
        Ok(())
    }

    /// Called after an event; `node` is the node that handled it.
    fn touched(&mut self, run: &mut Run, node: Option<NodeId>) -> Result<(), Problem> {
        // Elections, activations and exits all add journal entries, so skip the check if the journal has not grown.
        let length = run.observer().journal().len();
        let previous_length = std::mem::replace(&mut self.journal_position, length);
        if let Some(id) = node.filter(|_| length > previous_length) {
            self.check_node(run, id);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use scenario::action::QuorumKind;

    use super::*;
    use crate::workload::ClusterShape;

    #[test]
    fn a_node_that_cannot_replay_its_log_is_restarted_rarely() {
        let mut shape = ClusterShape::plain(1, QuorumKind::Static, 1);
        shape.nodes = vec![Release::V4_1_2.rules()];
        let mut cluster = shape.cluster();
        cluster.start_all();
        // These lines cause KAFKA-19497.
        for line in [
            "register-broker 101",
            "broker-heartbeat 101",
            "create-topic orders partitions 1",
            "delete-topic orders",
            "alter-config cluster set min.insync.replicas 2",
            "crash 1",
        ] {
            cluster.run_for(Time::from_secs(1));
            cluster.command(line);
        }
        cluster.run_for(Time::from_secs(60));
        let machine = cluster.machine(NodeId(1));
        assert_eq!(machine.exit_reason(), Some(ExitReason::Replay));
        assert_eq!(machine.starts(), 7);
    }
}
