//! The entries of the journal as text, in Kafka's terms.

use std::fmt;

use records::{NodeId, OffsetAndEpoch};
use world::TraceEvent;

use super::{EventData, EventDetail, JournalEntry, JournalEvent, ResponseCode};

impl JournalEntry {
    /// The entry's line in a trace or in the debugger. It can be more precise than its line in a transcript.
    pub fn description(&self) -> String {
        match (self.node, &self.data, self.detail.as_deref()) {
            (Some(node), EventData::Format, _) => format!("node {node} is formatted"),
            (Some(node), EventData::AddedDirectory, _) => {
                format!("a new log directory of node {node} is formatted")
            }
            (Some(node), EventData::Start(release), Some(EventDetail::Restart(previous))) => {
                if previous == release {
                    format!("node {node} restarts on {release}")
                } else {
                    format!("node {node} restarts on {release}, after running {previous}")
                }
            }
            (.., Some(fencing @ EventDetail::Fencing(_))) => format!("{fencing} ({self})"),
            (.., Some(version @ EventDetail::KRaftVersion(_))) => format!("{self}; {version}"),
            _ => self
                .detail_text()
                .map_or_else(|| self.to_string(), |detail| format!("{self}: {detail}")),
        }
    }

    /// The entry's detail as text, if it has anything to say.
    pub fn detail_text(&self) -> Option<String> {
        let text = self.detail.as_ref()?.to_string();
        (!text.is_empty()).then_some(text)
    }

    /// The epoch and the error code, if this is a message in a traced run.
    pub fn message_summary(&self) -> Option<&world::MessageSummary> {
        match self.detail.as_deref()? {
            EventDetail::Message(summary) => Some(summary),
            _ => None,
        }
    }

    /// Whether the entry is a restart or a change of fencing. These matter as much as the headlines.
    pub fn is_restart_or_fencing(&self) -> bool {
        matches!(
            self.detail.as_deref(),
            Some(EventDetail::Restart(_) | EventDetail::Fencing(_))
        )
    }

    fn is_disconnected(&self) -> bool {
        matches!(
            self.data,
            EventData::Response(_, ResponseCode::DISCONNECTED)
        )
    }

    /// The node or broker that the entry is about. `JournalEntry::node` is `None` for a broker without a simulated machine.
    fn node_id(&self) -> Option<NodeId> {
        match self.what {
            JournalEvent::Broker(id, _) | JournalEvent::BrokerExited(id, _) => {
                self.node.or(Some(id))
            }
            _ => self.node,
        }
    }

    fn exception_suffix(&self) -> String {
        self.exception
            .map_or(String::new(), |class| format!(" with {class}"))
    }
}

impl fmt::Display for JournalEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(node) = self.node_id() else {
            return match &self.what {
                JournalEvent::Violation(found) => {
                    write!(f, "VIOLATION of {}: {}", found.id, found.short_message())
                }
                JournalEvent::Acted { text, .. } => write!(f, "command: {text}"),
                other => write!(f, "{other:?}"),
            };
        };
        match &self.what {
            JournalEvent::Started(release) => write!(f, "node {node} starts on {release}"),
            JournalEvent::Refused(reason) => write!(
                f,
                "node {node} exits at startup{}: {reason}",
                self.exception_suffix()
            ),
            JournalEvent::Ended(reason) => {
                write!(f, "node {node} exits{}: {reason}", self.exception_suffix())
            }
            JournalEvent::DiskChanged => write!(f, "node {node}'s disk is changed from outside"),
            JournalEvent::Acted { text, .. } => write!(f, "command for node {node}: {text}"),
            JournalEvent::Role(role, epoch) => {
                write!(f, "node {node} is {} in epoch {epoch}", role.name())
            }
            JournalEvent::Leads(epoch) => write!(f, "node {node} leads epoch {epoch}"),
            JournalEvent::Broker(_, state) => write!(f, "broker {node} {}", state.description()),
            JournalEvent::BrokerExited(_, reason) => write!(f, "broker {node} exits: {reason}"),
            JournalEvent::Claimed(epoch) => write!(f, "node {node} claims epoch {epoch}"),
            JournalEvent::Active(epoch, decision) => {
                write!(f, "node {node} is active in epoch {epoch}: {decision}")
            }
            JournalEvent::Warned(text) => write!(f, "node {node} warns: {text}"),
            JournalEvent::Renounced(epoch) => {
                write!(f, "node {node} renounces epoch {epoch}, and is a standby")
            }
            JournalEvent::BootstrapCommitted(end) => {
                write!(
                    f,
                    "node {node}'s bootstrap is committed, up to offset {end}"
                )
            }
            JournalEvent::Truncated { from, to } => {
                write!(
                    f,
                    "node {node} truncates its log from offset {from} to {to}"
                )
            }
            JournalEvent::Appended(batch) => {
                let (from, to) = (batch.base_offset(), batch.last_offset());
                write!(f, "node {node} appends offsets {from} to {to}")
            }
            JournalEvent::HighWatermark(offset) => {
                write!(f, "node {node}'s high watermark is {offset}")
            }
            JournalEvent::Callback(listener, callback) => {
                write!(f, "node {node}'s {}: {callback}", listener.name())
            }
            JournalEvent::Answered { command, .. } if self.is_disconnected() => {
                write!(
                    f,
                    "node {node} does not respond to `{command}`: the connection is closed"
                )
            }
            JournalEvent::Answered { command, outcome } => {
                write!(f, "node {node} responds to `{command}`: {outcome}")
            }
            JournalEvent::SnapshotLoaded(OffsetAndEpoch { offset, epoch }) => {
                let snapshot = format!("{offset}-{epoch}");
                write!(f, "node {node} loads snapshot {snapshot} from the leader")
            }
            JournalEvent::LegacyFileDeleted => {
                write!(f, "node {node} deletes bootstrap.checkpoint")
            }
            JournalEvent::Saw(event) => write_trace_event(f, node, event),
            JournalEvent::Violation(found) => {
                write!(f, "VIOLATION of {}: {}", found.id, found.short_message())
            }
        }
    }
}

fn write_trace_event(f: &mut fmt::Formatter<'_>, node: NodeId, event: &TraceEvent) -> fmt::Result {
    match event {
        TraceEvent::Sent { to, kind, .. } => write!(f, "node {node} sends {kind} to {to}"),
        TraceEvent::Lost { to, kind } => write!(f, "node {node}'s {kind} to {to} is lost"),
        TraceEvent::Arrived { from, kind } => write!(f, "node {node} receives {kind} from {from}"),
        TraceEvent::Disconnected { to, reason } => {
            let outcome = match reason {
                world::Disconnection::Unresolved => "finds no host",
                world::Disconnection::Refused => "is refused",
                world::Disconnection::TimedOut => "times out",
                _ => "is reset",
            };
            write!(f, "node {node}'s connection to {to} {outcome}")
        }
        TraceEvent::Disk { operation, path } => {
            write!(f, "node {node}'s disk: {} {path}", operation.name())
        }
    }
}
