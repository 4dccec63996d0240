//! The journal: all events of a run in order.

use std::fmt;

use determinism::Time;
use node::{BrokerState, Callback, Listener};
use raft_log::batch::Batch;
use records::NodeId;

use super::event_data::EventData;
use world::TraceEvent;

/// An event with its time and its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JournalEntry {
    pub at: Time,
    /// The node; `None` for an event of the whole cluster.
    pub node: Option<NodeId>,
    pub what: JournalEvent,
    /// The typed form of the texts in `what`.
    pub data: EventData,
}

/// An event on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JournalEvent {
    /// A process started with this release.
    Started(String),
    /// A process refused to start, for this reason.
    Refused(String),
    /// The process ended, for this reason.
    Ended(String),
    /// The disk was changed while no process ran: formatted, wiped, loaded, or its files were edited.
    DiskChanged,
    /// A command of the scenario changes the world now. Only runs for pages record this.
    Acted(String),
    /// The replica changed its role in an epoch.
    Role(String, i32),
    /// The replica became the leader of an epoch.
    Leads(i32),
    /// The controller learned that it leads.
    Claimed(i32),
    /// The controller completed its activation.
    Active(i32, String),
    /// The controller wrote a warning.
    Warned(String),
    /// The controller is not active any more.
    Renounced(i32),
    /// The bootstrap records of the activation are committed up to this offset.
    BootstrapCommitted(i64),
    /// A broker has reached a state. The entry of a broker without a machine has no node.
    Broker(NodeId, BrokerState),
    /// A broker without a machine has exited, for this reason.
    BrokerExited(NodeId, String),
    /// The log was truncated.
    Truncated {
        /// The old end offset.
        from: i64,
        /// The new end offset.
        to: i64,
    },
    /// A batch was appended to the log.
    Appended(Batch),
    /// The high watermark moved.
    HighWatermark(i64),
    /// A listener received an event.
    Callback(Listener, Callback),
    /// The node answered a request of an administrator.
    Answered {
        /// The command that sent the request.
        command: String,
        /// Kafka's name of the error code, with an explanation.
        outcome: String,
    },
    /// A message or a disk operation, if these are recorded.
    Saw(TraceEvent),
    /// An invariant was violated.
    Violation(String),
}

/// The importance of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    /// The entry is printed below the command during which it happened.
    Headline,
    /// The entry is printed only in the timeline.
    Detail,
}

impl JournalEvent {
    /// The name of the variant in JSON.
    pub fn kind(&self) -> &'static str {
        match self {
            JournalEvent::Started(_) => "start",
            JournalEvent::Refused(_) | JournalEvent::Ended(_) => "exit",
            JournalEvent::DiskChanged => "disk-changed",
            JournalEvent::Acted(_) => "command",
            JournalEvent::Role(..) | JournalEvent::Leads(_) => "role",
            JournalEvent::Claimed(_) => "claim",
            JournalEvent::Active(..) => "activation",
            JournalEvent::Warned(_) => "warning",
            JournalEvent::Renounced(_) => "renounce",
            JournalEvent::BootstrapCommitted(_) => "bootstrap-committed",
            JournalEvent::Broker(..) | JournalEvent::BrokerExited(..) => "broker",
            JournalEvent::Truncated { .. } => "truncation",
            JournalEvent::Appended(_) => "append",
            JournalEvent::HighWatermark(_) => "high-watermark",
            JournalEvent::Callback(..) => "callback",
            JournalEvent::Answered { .. } => "response",
            JournalEvent::Saw(TraceEvent::Disk { .. }) => "disk",
            JournalEvent::Saw(_) => "message",
            JournalEvent::Violation(_) => "violation",
        }
    }

    pub fn weight(&self) -> Weight {
        match self {
            JournalEvent::Refused(_)
            | JournalEvent::Ended(_)
            | JournalEvent::Leads(_)
            | JournalEvent::Active(..)
            | JournalEvent::Warned(_)
            | JournalEvent::Renounced(_)
            | JournalEvent::BootstrapCommitted(_)
            | JournalEvent::Truncated { .. }
            | JournalEvent::Answered { .. }
            | JournalEvent::Broker(_, BrokerState::Running)
            | JournalEvent::BrokerExited(..)
            | JournalEvent::Violation(_) => Weight::Headline,
            JournalEvent::Started(_)
            | JournalEvent::DiskChanged
            | JournalEvent::Acted(_)
            | JournalEvent::Role(..)
            | JournalEvent::Claimed(_)
            | JournalEvent::Appended(..)
            | JournalEvent::HighWatermark(_)
            | JournalEvent::Callback(..)
            | JournalEvent::Broker(..)
            | JournalEvent::Saw(_) => Weight::Detail,
        }
    }
}

impl JournalEvent {
    /// Whether it only says that a log or a listener is further than before. An idle cluster has dozens of such entries in every
    /// second.
    pub(super) fn is_progress(&self) -> bool {
        matches!(
            self,
            JournalEvent::Appended(_) | JournalEvent::HighWatermark(_) | JournalEvent::Callback(..)
        )
    }
}

impl fmt::Display for JournalEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let broker = match self.what {
            JournalEvent::Broker(id, _) | JournalEvent::BrokerExited(id, _) => Some(id),
            _ => None,
        };
        let Some(node) = self.node.or(broker) else {
            return match &self.what {
                JournalEvent::Violation(text) => write!(f, "VIOLATION {text}"),
                JournalEvent::Acted(command) => write!(f, "command: {command}"),
                other => write!(f, "{other:?}"),
            };
        };
        match &self.what {
            JournalEvent::Started(release) => write!(f, "node {node} starts on {release}"),
            JournalEvent::Refused(reason) => write!(f, "node {node} does not start: {reason}"),
            JournalEvent::Ended(reason) => write!(f, "node {node} ends: {reason}"),
            JournalEvent::DiskChanged => write!(f, "node {node}'s disk is changed from outside"),
            JournalEvent::Acted(command) => write!(f, "command for node {node}: {command}"),
            JournalEvent::Role(role, epoch) => write!(f, "node {node} is {role} in epoch {epoch}"),
            JournalEvent::Leads(epoch) => write!(f, "node {node} leads epoch {epoch}"),
            JournalEvent::Broker(_, state) => write!(f, "broker {node} {}", state.words()),
            JournalEvent::BrokerExited(_, reason) => write!(f, "broker {node} exits: {reason}"),
            JournalEvent::Claimed(epoch) => write!(f, "node {node} claims epoch {epoch}"),
            JournalEvent::Active(epoch, text) => {
                write!(f, "node {node} is active in epoch {epoch}: {text}")
            }
            JournalEvent::Warned(text) => write!(f, "node {node} warns: {text}"),
            JournalEvent::Renounced(epoch) => {
                write!(
                    f,
                    "node {node} is no longer active, which it was in epoch {epoch}"
                )
            }
            JournalEvent::BootstrapCommitted(end) => {
                write!(
                    f,
                    "node {node}'s bootstrap is committed, up to offset {end}"
                )
            }
            JournalEvent::Truncated { from, to } => {
                write!(f, "node {node} cuts its log from offset {from} to {to}")
            }
            JournalEvent::Appended(batch) => {
                let (from, to) = (batch.base_offset(), batch.last_offset());
                write!(f, "node {node}'s log gains offsets {from} to {to}")
            }
            JournalEvent::HighWatermark(offset) => {
                write!(f, "node {node}'s high watermark is {offset}")
            }
            JournalEvent::Callback(hearer, heard) => {
                write!(f, "node {node}'s {}: {heard}", hearer.name())
            }
            JournalEvent::Answered { command, outcome } => {
                write!(f, "node {node} answers `{command}`: {outcome}")
            }
            JournalEvent::Saw(TraceEvent::Sent { to, kind, .. }) => {
                write!(f, "node {node} sends {kind} to {to}")
            }
            JournalEvent::Saw(TraceEvent::Lost { to, kind }) => {
                write!(f, "node {node}'s {kind} to {to} is lost")
            }
            JournalEvent::Saw(TraceEvent::Arrived { from, kind }) => {
                write!(f, "node {node} receives {kind} from {from}")
            }
            JournalEvent::Saw(TraceEvent::Disk { operation, path }) => {
                write!(f, "node {node}'s disk: {} {path}", operation.name())
            }
            JournalEvent::Violation(text) => write!(f, "VIOLATION {text}"),
        }
    }
}
