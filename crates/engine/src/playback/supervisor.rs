//! [`Supervisor`]: restarts the processes that a search kills while the lines of a scenario run, and records where a fault can hit.

use std::collections::BTreeMap;
use std::ops::Range;

use determinism::Time;
use records::NodeId;
use scenario::action::{Nodes, PowerLoss, ProcessAction};
use scenario::{Action, Command};
use world::{DownReason, Machine};

use crate::run::Run;

/// What the nodes have done at one point in simulated time, or in the part of it between two marks.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct InstantActivity {
    pub at: Time,
    /// The [mark](super::Sim::mark_activity) with which this part begins.
    pub mark: Option<usize>,
    /// The entries that it has added to the journal.
    pub journal: Range<usize>,
    /// What each node has done.
    pub nodes: BTreeMap<NodeId, NodeActivity>,
}

/// What one node has done at one point in simulated time.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct NodeActivity {
    /// The number of changes to its disk.
    pub disk_operations: u32,
    /// Whether a command such as `format`, and no process, has made some of these changes.
    pub is_edited: bool,
    pub has_event: bool,
    /// Whether its process runs afterwards.
    pub is_up: bool,
}

/// A process that the search is about to kill.
#[derive(Clone, Debug)]
struct Victim {
    node: NodeId,
    from: Time,
    downtime: Time,
    /// Whether it dies at a disk operation. The scenario may kill it in another way before that.
    is_at_disk: bool,
    /// The number of the process that had already been killed before `from`, which is the scenario's doing.
    killed_before: Option<u32>,
}

/// The start of a process that the search has killed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Restart {
    pub(super) node: NodeId,
    pub(super) at: Time,
    /// The number of the killed process.
    process: u32,
}

impl Restart {
    pub(super) fn command(self) -> Command {
        Command::Action(ProcessAction::Start(Nodes::single(self.node), None).into())
    }
}

/// A change to the deferred commands of the scenario.
pub(super) enum Order {
    Schedule(Restart),
    /// The scenario has started the process itself. A restart could undo its next `stop`.
    Cancel(Restart),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Supervisor {
    victims: Vec<Victim>,
    pub(super) pending: Vec<Restart>,
    /// The restarts that have happened.
    pub(super) done: Vec<Restart>,
    /// The number of instants so far, and the time of the last.
    pub(super) instants: (u64, Time),
    pub(super) recording: Option<Recording>,
}

impl Victim {
    fn killed_process(&self, run: &Run) -> Option<u32> {
        let machine = run.machine(self.node)?;
        let is_by_fault = |reason: &DownReason| {
            reason.was_killed() && reason.crashed_at_disk() == self.is_at_disk
        };
        is_by_fault(machine.down_reason()?).then(|| machine.starts())
    }
}

impl Supervisor {
    /// Restarts the process that `fault` kills at or after `from`, if it is such a fault.
    pub(super) fn expect_kill(&mut self, run: &Run, fault: &Action, from: Time, downtime: Time) {
        use ProcessAction::{Crash, CrashAt, LoseUnsynced};
        let (nodes, is_at_disk) = match fault {
            Action::Process(Crash(nodes)) => (nodes, false),
            Action::Process(CrashAt(nodes, _)) => (nodes, true),
            Action::Process(LoseUnsynced(nodes, PowerLoss { at, .. })) => (nodes, at.is_some()),
            _ => return,
        };
        for node in run.select_all(nodes) {
            let mut victim = Victim {
                node,
                from,
                downtime,
                is_at_disk,
                killed_before: None,
            };
            victim.killed_before = victim.killed_process(run);
            self.victims.push(victim);
        }
    }

    /// Call it after every event and action. `is_deferred` tells whether a restart still waits for its time.
    pub(super) fn observe(
        &mut self,
        run: &Run,
        is_deferred: impl Fn(Restart) -> bool,
    ) -> Vec<Order> {
        let (now, mut orders) = (run.now(), Vec::new());
        self.instants = (self.instants.0 + u64::from(self.instants.1 != now), now);
        if let Some(recording) = &mut self.recording {
            recording.observe(run);
        }
        let is_done = |restart: &mut Restart| !is_deferred(*restart);
        self.done.extend(self.pending.extract_if(.., is_done));
        let is_started = |restart: &mut Restart| {
            run.machine(restart.node).map(Machine::starts) != Some(restart.process)
        };
        orders.extend(self.pending.extract_if(.., is_started).map(Order::Cancel));
        let pending = &mut self.pending;
        self.victims.retain_mut(|victim| {
            let (node, killed) = (victim.node, victim.killed_process(run));
            if now < victim.from || pending.iter().any(|restart| restart.node == node) {
                victim.killed_before = killed;
            }
            let Some(process) = killed.filter(|_| killed != victim.killed_before) else {
                return true;
            };
            // If the scenario was stopping the process, the next start is up to the scenario.
            if !run.effects.overlaps.was_stopping(node, process, now) {
                let at = now + victim.downtime;
                let restart = Restart { node, at, process };
                pending.push(restart);
                orders.push(Order::Schedule(restart));
            }
            false
        });
        orders
    }
}

#[derive(Clone, Debug)]
pub(super) struct Recording {
    pub(super) instants: Vec<InstantActivity>,
    /// For each node after the last step: its disk operations, its starts, and whether it was up.
    last: BTreeMap<NodeId, (u64, u32, bool)>,
    events: u64,
}

impl Recording {
    pub(super) fn new(run: &Run) -> Self {
        let mut recording = Recording {
            instants: Vec::new(),
            last: BTreeMap::new(),
            events: run.world().events(),
        };
        recording.begin(run, None);
        recording
    }

    /// Begins a new part of the current instant.
    pub(super) fn begin(&mut self, run: &Run, mark: Option<usize>) {
        let now = run.observer().journal().len();
        let position = self.instants.last().map_or(now, |last| last.journal.end);
        self.instants.push(InstantActivity {
            at: run.now(),
            mark,
            journal: position..position,
            nodes: BTreeMap::new(),
        });
        self.observe(run);
    }

    fn observe(&mut self, run: &Run) {
        let Some(instant) = self.instants.last_mut().filter(|last| last.at == run.now()) else {
            return self.begin(run, None);
        };
        instant.journal.end = run.observer().journal().len();
        let events = run.world().events();
        let is_event = std::mem::replace(&mut self.events, events) != events;
        let touched = run.world().touched_machine().map(Machine::id);
        for machine in run.machines() {
            let id = machine.id();
            let state = (machine.disk().operations(), machine.starts(), run.is_up(id));
            let (operations, starts, was_up) = self.last.insert(id, state).unwrap_or(state);
            let node = instant.nodes.entry(id).or_default();
            node.disk_operations += state.0.saturating_sub(operations) as u32;
            node.is_edited |= state.0 != operations && state.1 == starts && !was_up;
            node.has_event |= is_event && touched == Some(id);
            node.is_up = state.2;
        }
    }
}
