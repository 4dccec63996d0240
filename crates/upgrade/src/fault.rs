//! Chooses the moment of a fault from a fault-free run of the step. Runs are deterministic, so the step reaches that moment again.

use std::fmt;

use config::ProcessRole;
use determinism::{Rng, Time};
use engine::observer::{EventData, JournalEvent};
use engine::run::Run;
use records::NodeId;
use scenario::action::{NetworkAction, Nodes, ProcessAction};
use scenario::duration;
use search::workload::{Cluster, Draw, Fault, Faults, Placement};

use crate::expected::ExpectedState;
use crate::step::Step;

/// A start reads at least this many files, and a running process almost none.
const READS_OF_A_START: u32 = 3;

/// A fault that was injected into an upgrade step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct InjectedFault {
    pub kind: Fault,
    /// Whether it had an effect: it met a running process, a disk operation or a message. A long pause must end in a snapshot fetch.
    pub has_fired: bool,
    /// The node and the moment of the fault; `None` if the step offers no injection point, or if elections decide them.
    target: Option<(NodeId, Moment)>,
    /// The effects of such faults before this one began.
    earlier_effects: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Moment {
    /// The nth disk operation of the step, or its nth read.
    DiskOperation(u32),
    Period {
        start: Time,
        length: Time,
    },
}

fn is_at_disk_operation(kind: Fault) -> bool {
    matches!(
        kind,
        Fault::Crash | Fault::PowerLoss | Fault::DiskError | Fault::ReadError
    )
}

/// Whether the fault can end a process between an append and its sync. Kafka does not survive a later power loss.
fn leaves_unsynced_tail(kind: Fault) -> bool {
    matches!(kind, Fault::Crash | Fault::DiskError | Fault::FullDisk)
}

/// Whether the fault model (docs/invariants.md) lets a fault hit this node, after the `earlier` faults of the path.
pub(crate) fn is_within_model(
    kind: Fault,
    id: NodeId,
    earlier: &[InjectedFault],
    (run, goal): (&Run, &ExpectedState),
) -> bool {
    let is_controller = |id| run.has_role(id, ProcessRole::Controller);
    let fired = earlier.iter().filter(|fault| fault.has_fired);
    let mut hits = fired.filter_map(|fault| Some((fault.kind, fault.node()?)));
    if kind != Fault::PowerLoss {
        return !(leaves_unsynced_tail(kind) && hits.any(|hit| hit == (Fault::PowerLoss, id)));
    }
    let is_minority = goal.voters.len() >= 3 || !goal.voters.contains(&id);
    is_minority
        && !hits.any(|(kind, node)| match kind {
            Fault::PowerLoss => node != id && is_controller(node) && is_controller(id),
            _ => node == id && leaves_unsynced_tail(kind),
        })
}

impl InjectedFault {
    /// A fault that has no target yet.
    pub(crate) fn new(kind: Fault) -> Self {
        InjectedFault {
            kind,
            has_fired: false,
            target: None,
            earlier_effects: None,
        }
    }

    /// Picks a moment on one of the `nodes`. `before` is the run before the step, and `after` a copy that has run it without a fault.
    pub(crate) fn aim(&mut self, nodes: &[NodeId], before: &Run, after: &Run, rng: &mut Rng) {
        let mut targets = if is_at_disk_operation(self.kind) {
            disk_operations(self.kind, before, after)
        } else {
            periods(self.kind, before, after, rng)
        };
        targets.retain(|(node, _)| nodes.contains(node));
        self.target = rng.pick(&targets).copied();
    }

    /// Picks a moment without running the step first, because real Kafka nodes cannot be cloned.
    pub(crate) fn estimate(&mut self, nodes: &[NodeId], step: Step, run: &Run, rng: &mut Rng) {
        let (max_operations, window_ms) = if step.starts_nodes() {
            (40, 1_000 * nodes.len() as u64)
        } else {
            (3, 100)
        };
        let moment = if is_at_disk_operation(self.kind) {
            Moment::DiskOperation(rng.range(1, max_operations) as u32)
        } else {
            Moment::Period {
                start: run.now() + rng.millis(0..window_ms),
                length: rng.millis(1_000..8_000),
            }
        };
        self.target = rng.pick(nodes).map(|node| (*node, moment));
    }

    /// The node that the fault hits; `None` if it has found none, or if it follows the leaders.
    pub fn node(&self) -> Option<NodeId> {
        self.target.map(|(node, _)| node)
    }

    /// The other end of a link fault. Nearly all messages are to or from the leader, which `run` knows if it has run the step.
    pub(crate) fn peer(&self, nodes: &[NodeId], run: &Run, rng: &mut Rng) -> Option<NodeId> {
        let (node, Moment::Period { start, .. }) = self.target? else {
            return None;
        };
        let mut entries = run.observer().journal().iter();
        let election = entries
            .rfind(|entry| entry.at <= start && matches!(entry.what, JournalEvent::Leads(_)));
        let others: Vec<NodeId> = nodes.iter().copied().filter(|id| *id != node).collect();
        let leader = election.and_then(|entry| entry.node);
        leader
            .filter(|id| *id != node)
            .or_else(|| rng.pick(&others).copied())
    }

    /// Arms or schedules the fault.
    pub(crate) fn begin(&mut self, cluster: &mut Cluster, peer: Option<NodeId>, rng: &mut Rng) {
        let Some((node, moment)) = self.target else {
            return;
        };
        self.earlier_effects = Some(self.effect_count(cluster));
        let (disk_operation, length) = match moment {
            Moment::DiskOperation(nth) => (nth, Time::ZERO),
            Moment::Period { length, .. } => (1, length),
        };
        let placement = Placement {
            node,
            peer,
            disk_operation,
            length,
        };
        let actions = placement.actions(self.kind, &cluster.run, rng);
        let (first, last) = actions.unwrap_or_default();
        for action in first {
            match moment {
                _ if cluster.run.needs_model(&action).is_some() => {
                    cluster.skip(invariants::Skip::RealFault);
                }
                Moment::DiskOperation(_) => cluster.perform(action),
                Moment::Period { start, .. } => cluster.act_at(start, action),
            }
        }
        if let Moment::Period { start, .. } = moment {
            for action in last {
                cluster.act_at(start + length, action);
            }
        }
    }

    /// Begins to isolate new leaders. The operator ends that.
    pub(crate) fn isolate_leaders(&mut self, cluster: &mut Cluster, rng: Rng) {
        self.earlier_effects = Some(self.effect_count(cluster));
        let faults = Faults::isolating_leaders(rng);
        cluster.director.begin_post_election_faults(faults);
    }

    /// Notes that the operator has paused a node from `start` until now.
    pub(crate) fn record_long_pause(&mut self, cluster: &Cluster, node: NodeId, start: Time) {
        let length = cluster.run.now().since(start);
        self.target = Some((node, Moment::Period { start, length }));
        self.earlier_effects = Some(self.effect_count(cluster));
    }

    /// Waits until the fault is over, so that it cannot overlap with that of the next step.
    pub(crate) fn end(&self, cluster: &mut Cluster) {
        match self.target {
            Some((_, Moment::Period { start, length })) if start + length >= cluster.run.now() => {
                cluster.run_for((start + length).since(cluster.run.now()));
            }
            Some((node, _)) if !cluster.run.unfired_faults().is_empty() => {
                cluster.perform(ProcessAction::Disarm(Nodes::single(node)));
            }
            _ => {}
        }
        if self.kind.is_of_messages() {
            cluster.perform(NetworkAction::Heal);
        }
    }

    /// The fault, with [`Self::has_fired`] as of now.
    pub(crate) fn concluded(mut self, cluster: &Cluster) -> Self {
        let earlier = self.earlier_effects.take();
        self.has_fired = earlier.is_some_and(|count| self.effect_count(cluster) > count);
        self
    }

    fn effect_count(&self, cluster: &Cluster) -> u64 {
        let effects = &cluster.director.fault_effects;
        effects.count(&cluster.run, self.kind, self.node())
    }
}

fn disk_operations(kind: Fault, before: &Run, after: &Run) -> Vec<(NodeId, Moment)> {
    let machines = before.world().machines().zip(after.world().machines());
    let operations = machines.flat_map(|(old, new)| {
        let count = if kind == Fault::ReadError {
            READS_OF_A_START * new.starts().saturating_sub(old.starts())
        } else {
            let [old, new] = [old, new].map(|machine| machine.disk().operations());
            new.saturating_sub(old) as u32
        };
        (1..=count).map(move |nth| (old.id(), Moment::DiskOperation(nth)))
    });
    operations.collect()
}

/// Periods that begin near a journal entry (a start, election, activation or response), where a fault does the most harm.
fn periods(kind: Fault, before: &Run, after: &Run, rng: &mut Rng) -> Vec<(NodeId, Moment)> {
    let entries = &after.observer().journal()[before.observer().journal().len()..];
    let length = rng.millis(1_000..8_000);
    let earlier_ms = rng.below(2) * 30;
    let later_by = rng.millis(0..30);
    // The other faults need the process, which may not run before the entry.
    let may_be_early = kind.is_of_network() || matches!(kind, Fault::FullDisk | Fault::SlowDisk);
    let earlier_by = Time::from_millis(if may_be_early { earlier_ms } else { 0 });
    // Pre-vote makes split votes rare, so sometimes provoke one: isolate a candidate just before it requests votes.
    let candidate = entries.iter().rfind(|entry| {
        entry.data == EventData::Role(raft::Role::Candidate) && entry.at > before.now()
    });
    if let Some(entry) = candidate.filter(|_| kind == Fault::Partition && rng.chance(1, 3)) {
        let start = entry.at.since(Time::from_micros(1));
        let period = Moment::Period { start, length };
        return Vec::from_iter(entry.node.map(|node| (node, period)));
    }
    let entries = entries.iter();
    let non_exit_entries = entries.filter(|entry| !matches!(entry.data, EventData::Exit(_)));
    let periods = non_exit_entries.filter_map(|entry| {
        let start = (entry.at + later_by)
            .max(earlier_by)
            .since(earlier_by)
            .clamp(before.now(), after.now());
        Some((entry.node?, Moment::Period { start, length }))
    });
    periods.collect()
}

impl fmt::Display for InjectedFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "fault {}", self.kind.name())?;
        match (self.target, self.kind) {
            _ if !self.has_fired => f.write_str(", which did not fire"),
            (None, _) => Ok(()),
            (Some((node, Moment::DiskOperation(nth))), Fault::ReadError) => {
                write!(f, " on node {node}, at read {nth}")
            }
            (Some((node, Moment::DiskOperation(nth))), _) => {
                write!(f, " on node {node}, at operation {nth}")
            }
            (
                Some((node, Moment::Period { start, .. })),
                Fault::Kill
                | Fault::Stop
                | Fault::EarlyStop
                | Fault::ClockSkew
                | Fault::BrokenConnections
                | Fault::Drop
                | Fault::TargetedMessages
                | Fault::OvertakenRequests,
            ) => write!(f, " on node {node}, at {start}"),
            (Some((node, Moment::Period { start, length })), _) => {
                let length = duration::print(length);
                write!(f, " on node {node}, at {start} for {length}")
            }
        }
    }
}
