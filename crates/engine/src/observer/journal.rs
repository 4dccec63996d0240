//! The journal: all events of a run in order.

use determinism::Time;
use invariants::Violation;
use node::{BrokerState, Callback, Listener};
use raft_log::batch::Batch;
use records::NodeId;
use releases::Release;
use scenario::Action;
use scenario::action::{DiskAction, NetworkAction};
use world::{DownReason, TraceEvent};

use super::detail::EventDetail;
use super::event_data::{ActivationDecision, CommandKind, EventData};

/// An event with its time and its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JournalEntry {
    pub at: Time,
    /// The node; `None` for an event of the whole cluster.
    pub node: Option<NodeId>,
    pub what: JournalEvent,
    pub data: EventData,
    /// For an exit: the class of the exception that Kafka would log.
    pub exception: Option<&'static str>,
    /// Present only in a scenario, and in a run that records its progress, as every traced run does.
    pub detail: Option<Box<EventDetail>>,
}

/// An event on a node or in the whole cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JournalEvent {
    /// A process started with this release.
    Started(Release),
    /// A process refused to start, for this reason.
    Refused(DownReason),
    /// The process exited, for this reason.
    Ended(DownReason),
    /// The disk was changed while no process ran: formatted, wiped, loaded, or its files were edited.
    DiskChanged,
    /// A scenario command changed the world. This is recorded only for HTML reports.
    Acted {
        action: Box<Action>,
        /// The command as the scenario shows it, which may be without its secrets.
        text: String,
    },
    /// A role change: the replica's new role, and its epoch.
    Role(raft::Role, i32),
    /// The replica became the leader of an epoch.
    Leads(i32),
    /// The controller claimed leadership of this epoch.
    Claimed(i32),
    /// The controller completed its activation in this epoch.
    Active(i32, Box<ActivationDecision>),
    /// The controller or the broker logged a warning.
    Warned(String),
    /// The controller renounced leadership of this epoch.
    Renounced(i32),
    /// The bootstrap records of the activation are committed up to this offset.
    BootstrapCommitted(i64),
    /// A broker has reached a state. `JournalEntry::node` is `None` if the broker is simulated as a client only, without a machine.
    Broker(NodeId, BrokerState),
    /// A broker without a machine has exited, for this reason.
    BrokerExited(NodeId, String),
    Truncated {
        /// The old end offset.
        from: i64,
        /// The new end offset.
        to: i64,
    },
    Appended(Batch),
    HighWatermark(i64),
    /// A `RaftClient.Listener` received a callback.
    Callback(Listener, Callback),
    /// The node responded to an admin request.
    Answered {
        /// The command that sent the request.
        command: String,
        /// Kafka's name of the error code, with an explanation.
        outcome: String,
    },
    /// A trace event: a message or a disk operation. Present only if tracing is enabled.
    Saw(TraceEvent),
    Violation(Box<Violation>),
    /// The replica has replaced its log with a snapshot that it has fetched.
    SnapshotLoaded(records::OffsetAndEpoch),
    /// The process has deleted `bootstrap.checkpoint`, which only some proposed rule changes do.
    LegacyFileDeleted,
}

/// The importance of an entry, which decides where it is printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Importance {
    /// The entry is printed below the command during which it happened.
    Headline,
    /// The entry is printed only in the timeline.
    Detail,
}

impl JournalEvent {
    /// The text of the scenario command, if this event records one.
    pub fn as_command(&self) -> Option<&str> {
        match self {
            JournalEvent::Acted { text, .. } => Some(text),
            _ => None,
        }
    }

    /// The message or disk operation, if this is a trace event.
    pub fn as_trace(&self) -> Option<&TraceEvent> {
        match self {
            JournalEvent::Saw(event) => Some(event),
            _ => None,
        }
    }

    /// What the event says for programs, unless it needs more than the event has.
    pub(super) fn data(&self) -> EventData {
        match self {
            JournalEvent::Started(release) => EventData::Start(*release),
            JournalEvent::Acted { action, .. } => EventData::Command(kind_of(action)),
            JournalEvent::Role(role, _) => EventData::Role(*role),
            JournalEvent::Active(_, decision) => EventData::Activation(decision.clone()),
            JournalEvent::Violation(violation) => {
                EventData::Violation(violation.id, violation.breach.symptom())
            }
            _ => EventData::None,
        }
    }

    /// The name of the variant in JSON.
    pub fn kind(&self) -> &'static str {
        match self {
            JournalEvent::Started(_) => "start",
            JournalEvent::Refused(_) | JournalEvent::Ended(_) => "exit",
            JournalEvent::DiskChanged => "disk-changed",
            JournalEvent::Acted { .. } => "command",
            JournalEvent::Role(..) | JournalEvent::Leads(_) => "role",
            JournalEvent::Claimed(_) => "claim",
            JournalEvent::Active(..) => "activation",
            JournalEvent::Warned(_) => "warning",
            JournalEvent::Renounced(_) => "renounce",
            JournalEvent::BootstrapCommitted(_) => "bootstrap-committed",
            JournalEvent::Broker(..) | JournalEvent::BrokerExited(..) => "broker",
            JournalEvent::Truncated { .. } => "truncation",
            JournalEvent::SnapshotLoaded(_) => "snapshot",
            JournalEvent::LegacyFileDeleted => "legacy-file-deleted",
            JournalEvent::Appended(_) => "append",
            JournalEvent::HighWatermark(_) => "high-watermark",
            JournalEvent::Callback(..) => "callback",
            JournalEvent::Answered { .. } => "response",
            JournalEvent::Saw(TraceEvent::Disk { .. }) => "disk",
            JournalEvent::Saw(_) => "message",
            JournalEvent::Violation(_) => "violation",
        }
    }

    pub fn importance(&self) -> Importance {
        match self {
            JournalEvent::Refused(_)
            | JournalEvent::Ended(_)
            | JournalEvent::Leads(_)
            | JournalEvent::Active(..)
            | JournalEvent::Warned(_)
            | JournalEvent::Renounced(_)
            | JournalEvent::BootstrapCommitted(_)
            | JournalEvent::Truncated { .. }
            | JournalEvent::SnapshotLoaded(_)
            | JournalEvent::LegacyFileDeleted
            | JournalEvent::Answered { .. }
            | JournalEvent::Broker(_, BrokerState::Running)
            | JournalEvent::BrokerExited(..)
            | JournalEvent::Violation(_) => Importance::Headline,
            JournalEvent::Started(_)
            | JournalEvent::DiskChanged
            | JournalEvent::Acted { .. }
            | JournalEvent::Role(..)
            | JournalEvent::Claimed(_)
            | JournalEvent::Appended(..)
            | JournalEvent::HighWatermark(_)
            | JournalEvent::Callback(..)
            | JournalEvent::Broker(..)
            | JournalEvent::Saw(_) => Importance::Detail,
        }
    }

    /// Whether the event only reports the progress of a log or a listener. An idle cluster has dozens of these per second.
    pub(super) fn is_progress(&self) -> bool {
        matches!(
            self,
            JournalEvent::Appended(_) | JournalEvent::HighWatermark(_) | JournalEvent::Callback(..)
        )
    }
}

fn kind_of(action: &Action) -> CommandKind {
    use NetworkAction::{Cut, CutOneWay, Heal, HealLink, HealOneWay, Isolate, Split};
    match action {
        Action::Network(
            Cut(..) | CutOneWay(_) | Heal | Isolate(_) | HealLink(..) | HealOneWay(_) | Split(..),
        ) => CommandKind::Connectivity,
        Action::Disk(DiskAction::Wipe(_)) => CommandKind::Wipe,
        _ => CommandKind::Other,
    }
}
