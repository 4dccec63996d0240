//! [`SweepPoint`]: where a sweep injects a fault, and the commands that do it.

use std::collections::BTreeMap;
use std::fmt;

use determinism::Time;
use engine::observer::{JournalEntry, JournalEvent};
use records::NodeId;
use scenario::Command;
use scenario::action::{
    Action, DiskPoint, MessageFault, MessageKind, MessageRange, NetworkAction, Nodes, ProcessAction,
};
use scenario::verbs::time::Timing;
use world::TraceEvent;

/// How long a process that crashed stays down.
pub(super) const DOWNTIME: Time = Time::from_secs(1);

/// A point in a run at which a fault is injected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SweepPoint {
    /// The process crashes just before this operation, and starts again a second later.
    Crash {
        node: NodeId,
        /// The one-based index of this operation among the node's mutating disk operations.
        number: u32,
        /// The operation and its file.
        operation: String,
        at: Time,
    },
    /// A message is lost.
    Loss {
        from: NodeId,
        to: NodeId,
        kind: &'static str,
        /// The one-based index of the message among all messages of the run.
        number: u32,
        at: Time,
    },
}

/// Lists the fault injection points of a run. The run's journal must include messages and disk operations.
pub(super) fn points(journal: &[JournalEntry]) -> Vec<SweepPoint> {
    let mut operation_counts: BTreeMap<NodeId, u32> = BTreeMap::new();
    let (mut message_count, mut points) = (0, Vec::new());
    let mut edited_by_scenario: Vec<NodeId> = Vec::new();
    for entry in journal {
        if entry.what == JournalEvent::DiskChanged {
            edited_by_scenario.extend(entry.node);
        }
        let (Some(node), Some(trace_event)) = (entry.node, entry.what.as_trace()) else {
            continue;
        };
        let at = entry.at;
        match trace_event {
            TraceEvent::Disk { operation, path } if operation.changes_disk() => {
                let number = operation_counts.entry(node).or_default();
                *number += 1;
                // Skip removals made by a scenario command. Unlike those of a process, they follow `DiskChanged` with no read in between.
                if *operation == disk::Operation::Remove && edited_by_scenario.contains(&node) {
                    continue;
                }
                let (number, operation) = (*number, format!("{} of {path}", operation.name()));
                points.push(SweepPoint::Crash {
                    node,
                    number,
                    operation,
                    at,
                });
            }
            TraceEvent::Sent { to, kind, .. } => {
                message_count += 1;
                let (from, to, number) = (node, *to, message_count);
                points.push(SweepPoint::Loss {
                    from,
                    to,
                    kind,
                    number,
                    at,
                });
            }
            TraceEvent::Lost { .. } => message_count += 1,
            TraceEvent::Disk { .. } => edited_by_scenario.retain(|other| *other != node),
            TraceEvent::Arrived { .. } => {}
        }
    }
    points
}

/// When the sweep restarts a crashed node.
#[derive(Clone, Copy)]
pub(super) enum Restart {
    Never,
    At(Time),
    AfterStep(u64),
}

impl SweepPoint {
    pub fn at(&self) -> Time {
        match self {
            SweepPoint::Crash { at, .. } | SweepPoint::Loss { at, .. } => *at,
        }
    }

    /// The commands that schedule the fault before the first process starts.
    pub fn commands(&self) -> Vec<Command> {
        self.commands_with(Restart::At(self.at() + DOWNTIME))
    }

    /// Like [`Self::commands`], but a crashed process restarts at `restart`.
    pub(super) fn commands_with(&self, restart: Restart) -> Vec<Command> {
        match self {
            SweepPoint::Crash { node, number, .. } => {
                let node = || Nodes::single(*node);
                let point = DiskPoint {
                    what: None,
                    nth: *number,
                };
                let start: Action = ProcessAction::Start(node(), None).into();
                let crash = Command::Action(ProcessAction::CrashAt(node(), point).into());
                let start = Box::new(Command::Action(start));
                let restart = match restart {
                    Restart::Never => None,
                    Restart::At(time) => Some(Timing::At(time, start).into()),
                    Restart::AfterStep(step) => {
                        Some(Timing::After(step.try_into().unwrap_or(u32::MAX), start).into())
                    }
                };
                std::iter::once(crash).chain(restart).collect()
            }
            SweepPoint::Loss { number, .. } => {
                let which = MessageRange::Next {
                    count: 1,
                    after: number - 1,
                };
                let drop = NetworkAction::Single {
                    fate: MessageFault::Dropped,
                    kind: MessageKind::Any,
                    link: None,
                    which,
                };
                vec![Command::Action(drop.into())]
            }
        }
    }
}

impl fmt::Display for SweepPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SweepPoint::Crash {
                node,
                operation,
                at,
                ..
            } => {
                write!(f, "node {node} crashes at {at}, before {operation}")
            }
            SweepPoint::Loss {
                from, to, kind, at, ..
            } => {
                if from == to {
                    write!(f, "the {kind} of node {from} to itself at {at} is lost")
                } else {
                    write!(
                        f,
                        "the {kind} from node {from} to node {to} at {at} is lost"
                    )
                }
            }
        }
    }
}
