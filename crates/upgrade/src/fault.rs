//! Chooses the moment of a fault from a fault-free run of the step. Runs are deterministic, so the step reaches that moment again.

use std::fmt;

use determinism::{Rng, Time};
use engine::observer::EventData;
use engine::run::Run;
use records::NodeId;
use scenario::action::{DiskPoint, NetworkAction, Nodes, ProcessAction};
use scenario::duration;
use world::{Direction, Machine};

use crate::step::{Fault, Step};
use workload::{Cluster, Faults};

/// A fault that was injected into an upgrade step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct InjectedFault {
    pub kind: Fault,
    /// Whether it had an effect: the process was killed or suspended, or the partition dropped a message.
    pub has_fired: bool,
    /// The node and the moment of the fault; `None` if the step offers no injection point, or if elections decide them.
    target: Option<(NodeId, Moment)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Moment {
    /// The nth disk operation of the step.
    DiskOperation(u32),
    Period {
        start: Time,
        length: Time,
    },
}

impl InjectedFault {
    /// Begins to isolate new leaders. The operator ends that.
    pub(crate) fn isolate_leaders(cluster: &mut Cluster, rng: Rng) -> Self {
        let faults = Faults::isolating_leaders(rng);
        cluster.director.begin_post_election_faults(faults);
        InjectedFault {
            kind: Fault::LeaderIsolation,
            has_fired: false,
            target: None,
        }
    }

    /// Picks a random target and moment. `before` is the run before the step, and `after` a copy that has run it without a fault.
    pub(crate) fn random(kind: Fault, before: &Run, after: &Run, rng: &mut Rng) -> Self {
        let mut targets = Vec::new();
        if kind == Fault::Crash {
            for (old, new) in before.world().machines().zip(after.world().machines()) {
                let count = new
                    .disk()
                    .operations()
                    .saturating_sub(old.disk().operations());
                targets
                    .extend((1..=count as u32).map(|nth| (old.id(), Moment::DiskOperation(nth))));
            }
        } else {
            // Begin near a journal entry (a start, election, activation or response), where a fault does the most harm.
            let entries = &after.observer().journal()[before.observer().journal().len()..];
            let length = Time::from_millis(rng.range(1_000, 8_000));
            let earlier_by = Time::from_millis(rng.below(2) * 30);
            let later_by = Time::from_millis(rng.below(30));
            let non_exit_entries = entries
                .iter()
                .filter(|entry| !matches!(entry.data, EventData::Exit(_)));
            targets.extend(non_exit_entries.filter_map(|entry| {
                let earlier_by = if kind == Fault::Pause {
                    Time::ZERO
                } else {
                    earlier_by
                };
                let start = (entry.at + later_by)
                    .max(earlier_by)
                    .since(earlier_by)
                    .clamp(before.now(), after.now());
                Some((entry.node?, Moment::Period { start, length }))
            }));
            // Pre-vote makes split votes rare, so sometimes provoke one: isolate a candidate just before it requests votes.
            let candidate = entries.iter().rfind(|entry| {
                entry.data == EventData::Role(raft::Role::Candidate) && entry.at > before.now()
            });
            if let Some(entry) = candidate.filter(|_| kind == Fault::Partition && rng.chance(1, 3))
            {
                let start = entry.at.since(Time::from_micros(1));
                let moment = Moment::Period { start, length };
                targets = Vec::from_iter(entry.node.map(|node| (node, moment)));
            }
        }
        InjectedFault {
            kind,
            has_fired: false,
            target: rng.pick(&targets).copied(),
        }
    }

    /// Picks a random target and moment without running the step first, because real Kafka nodes cannot be cloned.
    pub(crate) fn estimate(
        kind: Fault,
        step: Step,
        nodes: &[NodeId],
        run: &Run,
        rng: &mut Rng,
    ) -> Self {
        let (max_operations, window_ms) = if step.starts_nodes() {
            (40, 1_000 * nodes.len() as u64)
        } else {
            (3, 100)
        };
        let moment = match kind {
            Fault::Crash => Moment::DiskOperation(rng.range(1, max_operations) as u32),
            _ => Moment::Period {
                start: run.now() + Time::from_millis(rng.below(window_ms)),
                length: Time::from_millis(rng.range(1_000, 8_000)),
            },
        };
        InjectedFault {
            kind,
            has_fired: false,
            target: rng.pick(nodes).map(|node| (*node, moment)),
        }
    }

    pub fn node(&self) -> Option<NodeId> {
        self.target.map(|(node, _)| node)
    }

    pub(crate) fn begin(&self, cluster: &mut Cluster) {
        let Some((node, moment)) = self.target else {
            return;
        };
        let nodes = Nodes::single(node);
        match moment {
            Moment::DiskOperation(nth) => {
                cluster.perform(ProcessAction::CrashAt(nodes, DiskPoint { what: None, nth }));
            }
            Moment::Period { start, length } if self.kind == Fault::Pause => {
                cluster.act_at(start, ProcessAction::Pause(nodes, Some(length)));
            }
            Moment::Period { start, length } => {
                cluster.act_at(start, NetworkAction::Isolate(nodes));
                cluster.act_at(start + length, NetworkAction::Heal);
            }
        }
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
    }
}

/// A number that grows whenever a fault has an effect.
pub(crate) fn fault_effect_count(cluster: &Cluster) -> u64 {
    let world = cluster.run.world();
    let ids = || world.machines().map(Machine::id);
    let links = ids().flat_map(|from| ids().map(move |to| Direction { from, to }));
    let dropped: u64 = links.map(|link| world.network().traffic(link).cut).sum();
    dropped + cluster.run.observer().crashes_at_disk() + cluster.director.pause_count()
}

impl fmt::Display for InjectedFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.target.filter(|_| self.has_fired) {
            None if self.has_fired => f.write_str("new leaders are isolated"),
            None => write!(f, "a {} did not fire", self.kind.name()),
            Some((node, Moment::DiskOperation(nth))) => {
                write!(f, "node {node} crashes at disk operation {nth}")
            }
            Some((node, Moment::Period { start, length })) => {
                let state = if self.kind == Fault::Pause {
                    "paused"
                } else {
                    "partitioned"
                };
                write!(
                    f,
                    "node {node} is {state} at {start} for {}",
                    duration::print(length)
                )
            }
        }
    }
}
