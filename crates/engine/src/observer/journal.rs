//! The journal: all events of a run in order.

use std::fmt;

use determinism::Time;
use node::{Heard, Hearer};
use raft_log::batch::Batch;
use records::NodeId;

use super::event_data::EventData;
use world::Sight;

/// An event with its time and its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JournalEntry {
    pub at: Time,
    /// The node; `None` for an event of the whole cluster.
    pub node: Option<NodeId>,
    pub what: Happening,
    /// The typed form of the texts in `what`.
    pub data: EventData,
}

/// An event on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Happening {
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
    Callback(Hearer, Heard),
    /// The node answered a request of an administrator.
    Answered {
        /// The command that sent the request.
        command: String,
        /// Kafka's name of the error code, with an explanation.
        outcome: String,
    },
    /// A message or a disk operation, if these are recorded.
    Saw(Sight),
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

impl Happening {
    /// The name of the variant in JSON.
    pub fn kind(&self) -> &'static str {
        match self {
            Happening::Started(_) => "start",
            Happening::Refused(_) | Happening::Ended(_) => "exit",
            Happening::DiskChanged => "disk-changed",
            Happening::Acted(_) => "command",
            Happening::Role(..) | Happening::Leads(_) => "role",
            Happening::Claimed(_) => "claim",
            Happening::Active(..) => "activation",
            Happening::Warned(_) => "warning",
            Happening::Renounced(_) => "renounce",
            Happening::BootstrapCommitted(_) => "bootstrap-committed",
            Happening::Truncated { .. } => "truncation",
            Happening::Appended(_) => "append",
            Happening::HighWatermark(_) => "high-watermark",
            Happening::Callback(..) => "callback",
            Happening::Answered { .. } => "response",
            Happening::Saw(Sight::Disk { .. }) => "disk",
            Happening::Saw(_) => "message",
            Happening::Violation(_) => "violation",
        }
    }

    pub fn weight(&self) -> Weight {
        match self {
            Happening::Refused(_)
            | Happening::Ended(_)
            | Happening::Leads(_)
            | Happening::Active(..)
            | Happening::Warned(_)
            | Happening::Renounced(_)
            | Happening::BootstrapCommitted(_)
            | Happening::Truncated { .. }
            | Happening::Answered { .. }
            | Happening::Violation(_) => Weight::Headline,
            Happening::Started(_)
            | Happening::DiskChanged
            | Happening::Acted(_)
            | Happening::Role(..)
            | Happening::Claimed(_)
            | Happening::Appended(..)
            | Happening::HighWatermark(_)
            | Happening::Callback(..)
            | Happening::Saw(_) => Weight::Detail,
        }
    }
}

impl Happening {
    /// Whether it only says that a log or a listener is further than before. An idle cluster has dozens of such entries in every
    /// second.
    pub(super) fn is_progress(&self) -> bool {
        matches!(
            self,
            Happening::Appended(_) | Happening::HighWatermark(_) | Happening::Callback(..)
        )
    }
}

impl fmt::Display for JournalEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(node) = self.node else {
            return match &self.what {
                Happening::Violation(text) => write!(f, "VIOLATION {text}"),
                Happening::Acted(command) => write!(f, "command: {command}"),
                other => write!(f, "{other:?}"),
            };
        };
        match &self.what {
            Happening::Started(release) => write!(f, "node {node} starts on {release}"),
            Happening::Refused(reason) => write!(f, "node {node} does not start: {reason}"),
            Happening::Ended(reason) => write!(f, "node {node} ends: {reason}"),
            Happening::DiskChanged => write!(f, "node {node}'s disk is changed from outside"),
            Happening::Acted(command) => write!(f, "command for node {node}: {command}"),
            Happening::Role(role, epoch) => write!(f, "node {node} is {role} in epoch {epoch}"),
            Happening::Leads(epoch) => write!(f, "node {node} leads epoch {epoch}"),
            Happening::Claimed(epoch) => write!(f, "node {node} claims epoch {epoch}"),
            Happening::Active(epoch, text) => {
                write!(f, "node {node} is active in epoch {epoch}: {text}")
            }
            Happening::Warned(text) => write!(f, "node {node} warns: {text}"),
            Happening::Renounced(epoch) => {
                write!(
                    f,
                    "node {node} is no longer active, which it was in epoch {epoch}"
                )
            }
            Happening::BootstrapCommitted(end) => {
                write!(
                    f,
                    "node {node}'s bootstrap is committed, up to offset {end}"
                )
            }
            Happening::Truncated { from, to } => {
                write!(f, "node {node} cuts its log from offset {from} to {to}")
            }
            Happening::Appended(batch) => {
                let (from, to) = (batch.base_offset(), batch.last_offset());
                write!(f, "node {node}'s log gains offsets {from} to {to}")
            }
            Happening::HighWatermark(offset) => {
                write!(f, "node {node}'s high watermark is {offset}")
            }
            Happening::Callback(hearer, heard) => {
                write!(f, "node {node}'s {}: {heard}", hearer.name())
            }
            Happening::Answered { command, outcome } => {
                write!(f, "node {node} answers `{command}`: {outcome}")
            }
            Happening::Saw(Sight::Sent { to, kind, .. }) => {
                write!(f, "node {node} sends {kind} to {to}")
            }
            Happening::Saw(Sight::Lost { to, kind }) => {
                write!(f, "node {node}'s {kind} to {to} is lost")
            }
            Happening::Saw(Sight::Arrived { from, kind }) => {
                write!(f, "node {node} receives {kind} from {from}")
            }
            Happening::Saw(Sight::Disk { operation, path }) => {
                write!(f, "node {node}'s disk: {} {path}", operation.name())
            }
            Happening::Violation(text) => write!(f, "VIOLATION {text}"),
        }
    }
}
