//! [`SweepPoint`]: where a sweep injects a fault, and the commands that do it.

use std::fmt;

use determinism::Time;
use records::NodeId;
use scenario::Command;
use scenario::action::{DiskPoint, MessageKind, NetworkAction, Nodes, ProcessAction};
use scenario::verbs::time::Timing;

/// How long a process that crashed stays down.
pub(super) const DOWNTIME: Time = Time::from_secs(1);

/// A point in a run at which a fault is injected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SweepPoint {
    /// The process crashes just before this operation, and starts again a second later. If it is `kafka-storage format`, it runs again.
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

/// When the sweep restarts a crashed node.
#[derive(Clone, Copy, Debug)]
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

    /// The command that plans the fault, once `past` of the operations or messages that the point's number counts have happened.
    pub(super) fn fault(&self, past: u32) -> Command {
        match self {
            SweepPoint::Crash { node, number, .. } => {
                let (what, nth) = (None, number - past);
                ProcessAction::CrashAt(Nodes::single(*node), DiskPoint { what, nth }).into()
            }
            SweepPoint::Loss { number, .. } => {
                NetworkAction::drop_next(MessageKind::Any, 1, number - past - 1).into()
            }
        }
    }

    /// The command that starts the crashed process again, if there is one.
    pub(super) fn restart(&self, restart: Restart) -> Option<Command> {
        let SweepPoint::Crash { node, .. } = self else {
            return None;
        };
        let start = Command::from(ProcessAction::Start(Nodes::single(*node), None));
        match restart {
            Restart::Never => None,
            Restart::At(time) => Some(start.at(time)),
            Restart::AfterStep(step) => Some(after_step(step, start)),
        }
    }
}

pub(super) fn after_step(step: u64, command: Command) -> Command {
    Timing::After(step.try_into().unwrap_or(u32::MAX), Box::new(command)).into()
}

impl fmt::Display for SweepPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SweepPoint::Crash {
                node,
                operation,
                at,
                ..
            } => write!(f, "node {node} crashes at {at}, before {operation}"),
            SweepPoint::Loss {
                from, to, kind, at, ..
            } => {
                if from == to {
                    return write!(f, "the {kind} of node {from} to itself at {at} is lost");
                }
                let [from, to] = [from, to].map(|id| match *id {
                    world::ADMINISTRATOR => "the admin client".to_owned(),
                    id => format!("node {id}"),
                });
                write!(f, "the {kind} from {from} to {to} at {at} is lost")
            }
        }
    }
}

#[test]
fn the_admin_client_is_not_called_a_node() {
    let loss = SweepPoint::Loss {
        from: world::ADMINISTRATOR,
        to: NodeId(2),
        kind: "request",
        number: 1,
        at: Time::ZERO,
    };
    assert!(loss.to_string().contains("from the admin client to node 2"));
}
