//! Encodes the events of a run as compact JSON for the HTML report. A run can have a hundred thousand events.

use std::borrow::Cow;
use std::collections::BTreeMap;

use engine::observer::{Callback, CommandKind, EventData, EventDetail, JournalEntry, JournalEvent};
use scenario::Action;
use scenario::action::{ClientAction, NodeSelector, Nodes, PowerLoss, ProcessAction};
use serde::Serialize;
use world::{MessageSummary, STOP_TIMEOUT, TraceEvent};

use self::EventField::{Attributes, Micros, Name, Null, Number, Text};
use crate::batches::{Batches, to_i64};

/// Encodes events in chronological order. An event is `[time delta in µs, node, kind, …]`; node 0 means the whole cluster.
///
/// To save space, times are delta-encoded and strings are interned: the kind, message type, file path and callback text are
/// indexes into [`Self::into_names`]. The script `runs.js` decodes the events.
#[derive(Debug, Default)]
pub(crate) struct EventEncoder {
    previous_micros: u64,
    indexes: BTreeMap<String, usize>,
    names: Vec<String>,
}

/// An element of an encoded event.
#[derive(Serialize)]
#[serde(untagged)]
enum EventField<'a> {
    Null,
    Number(i64),
    Micros(u64),
    Text(Cow<'a, str>),
    /// Text that recurs so often that the encoder interns it.
    Name(Cow<'a, str>),
    Attributes(EventAttributes),
}

impl EventEncoder {
    pub(crate) fn encode<'a>(
        &mut self,
        entry: &'a JournalEntry,
        batches: &mut Batches,
    ) -> impl Serialize + use<'a> {
        let at = entry.at.as_micros();
        let delta =
            at.cast_signed() - std::mem::replace(&mut self.previous_micros, at).cast_signed();
        let node = entry.node.map_or(0, |node| node.0);
        let (kind, details) = details(&entry.what, batches);
        let mut event = vec![Number(delta), number(node), self.intern(kind.into())];
        event.extend(details.into_iter().map(|field| match field {
            Name(name) => self.intern(name),
            other => other,
        }));
        if let Some(attributes) = attributes(entry) {
            event.resize_with(ATTRIBUTES_INDEX, || Null);
            event.push(Attributes(attributes));
        }
        let summary = entry.message_summary();
        let text = match summary {
            Some(_) => entry.detail_text(),
            None => entry.detail.is_some().then(|| entry.description()),
        };
        if let Some(text) = text {
            event.resize_with(DETAIL_INDEX, || Null);
            event.push(self.intern(text.into()));
            event.extend(summary.map(|summary| number(MessageClass::of(summary) as u8)));
        }
        event
    }

    pub(crate) fn into_names(self) -> Vec<String> {
        self.names
    }

    fn intern<'a>(&mut self, name: Cow<'a, str>) -> EventField<'a> {
        let index = self.indexes.entry(name.into()).or_insert_with_key(|name| {
            self.names.push(name.clone());
            self.names.len() - 1
        });
        Number(to_i64(*index))
    }
}

/// The position of the structured attributes in an encoded event. The report's JavaScript reads them instead of parsing the display text.
const ATTRIBUTES_INDEX: usize = 5;
/// The position of the interned content of a message, which its [`MessageClass`] follows. For another event, this is its whole text.
const DETAIL_INDEX: usize = 6;

/// How much attention a message deserves. `runs.js` has the same numbers.
enum MessageClass {
    Routine = 0,
    Other = 1,
    Failed = 2,
}

impl MessageClass {
    fn of(summary: &MessageSummary) -> Self {
        match summary.error() {
            // Every replica gets hundreds of these while it looks for the first leader.
            Some("NOT_LEADER_OR_FOLLOWER") => Self::Other,
            Some(_) => Self::Failed,
            None if summary.is_routine() => Self::Routine,
            None => Self::Other,
        }
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
enum EventAttributes {
    #[serde(rename = "next")]
    SnapshotEndOffset(i64),
    Exit(&'static str),
    Command(&'static str),
    Invariant(&'static str),
    Formatted(bool),
    /// Each broker, and whether it is fenced now.
    Fencing(Vec<(i32, bool)>),
    #[serde(untagged)]
    Commit {
        first: i64,
        next: i64, // The exclusive end offset.
    },
    #[serde(untagged)]
    Activation {
        log_is_empty: bool,
        #[serde(rename = "aborts")]
        aborted_transaction: Option<i64>,
        records: usize,
        in_transaction: bool,
        writes: String,
    },
    #[serde(untagged)]
    Action(ActionAttributes),
}

#[derive(Serialize)]
#[serde(tag = "action", rename_all = "camelCase")]
enum ActionAttributes {
    Start {
        nodes: Option<Vec<i32>>,
        release: Option<&'static str>,
    },
    Stop {
        nodes: Option<Vec<i32>>,
        #[serde(rename = "limit")]
        timeout_micros: u64,
    },
    Kill {
        nodes: Option<Vec<i32>>,
    },
    /// A change of the voter set or of a feature level.
    Reconfigure,
}

fn attributes(entry: &JournalEntry) -> Option<EventAttributes> {
    if let Some(EventDetail::Fencing(changes)) = entry.detail.as_deref() {
        let changes = changes.iter().map(|(id, is_fenced)| (id.0, *is_fenced));
        return Some(EventAttributes::Fencing(changes.collect()));
    }
    Some(match (&entry.what, &entry.data) {
        (JournalEvent::Callback(_, Callback::Commit(first, last)), _) => EventAttributes::Commit {
            first: *first,
            next: last.saturating_add(1),
        },
        (
            JournalEvent::Callback(_, Callback::LoadSnapshot(id) | Callback::LoadBootstrap(id)),
            _,
        ) => EventAttributes::SnapshotEndOffset(id.offset),
        (_, EventData::Activation(decision)) => EventAttributes::Activation {
            log_is_empty: decision.log_is_empty,
            aborted_transaction: decision.aborted_transaction,
            records: decision.records,
            in_transaction: decision.in_transaction,
            writes: decision.describe_writes(),
        },
        (JournalEvent::Acted { action, .. }, EventData::Command(CommandKind::Other)) => {
            EventAttributes::Action(action_attributes(action)?)
        }
        (_, EventData::Exit(Some(reason))) => EventAttributes::Exit(reason.name()),
        (_, EventData::Command(kind) | EventData::Response(kind, _)) => {
            EventAttributes::Command(match kind {
                CommandKind::Connectivity => "connectivity",
                CommandKind::Wipe => "wipe",
                CommandKind::AddVoter => "add-voter",
                CommandKind::RemoveVoter => "remove-voter",
                _ => return None,
            })
        }
        (_, EventData::Format) => EventAttributes::Formatted(true),
        (_, EventData::Violation(id, _)) => EventAttributes::Invariant(id),
        _ => return None,
    })
}

/// The attributes from which the report derives clean shutdowns and phases; `None` for other commands.
fn action_attributes(action: &Action) -> Option<ActionAttributes> {
    Some(match action {
        Action::Process(ProcessAction::Start(nodes, release)) => ActionAttributes::Start {
            nodes: node_ids(nodes),
            release: release.map(releases::Release::name),
        },
        Action::Process(ProcessAction::Stop(nodes, timeout)) => ActionAttributes::Stop {
            nodes: node_ids(nodes),
            timeout_micros: timeout.unwrap_or(STOP_TIMEOUT).as_micros(),
        },
        Action::Process(
            ProcessAction::Crash(nodes)
            | ProcessAction::LoseUnsynced(nodes, PowerLoss { at: None, .. }),
        ) => ActionAttributes::Kill {
            nodes: node_ids(nodes),
        },
        Action::Client(
            ClientAction::UpdateFeature { .. }
            | ClientAction::AddVoter(_)
            | ClientAction::AddVoterWithDirectory { .. }
            | ClientAction::RemoveVoter { .. },
        ) => ActionAttributes::Reconfigure,
        _ => return None,
    })
}

/// The ids of the selected nodes; `None` if a node is selected by its role.
fn node_ids(nodes: &Nodes) -> Option<Vec<i32>> {
    let node_ids = nodes.0.iter().map(|selector| match selector.value {
        NodeSelector::Number(id) => Some(id.0),
        _ => None,
    });
    node_ids.collect()
}

fn number<'a>(value: impl Into<i64>) -> EventField<'a> {
    Number(value.into())
}

fn text<'a>(value: impl Into<Cow<'a, str>>) -> EventField<'a> {
    Text(value.into())
}

/// The name of an event's kind, and the fields that follow it.
type Details<'a> = (&'static str, Vec<EventField<'a>>);

fn details<'a>(event: &'a JournalEvent, batches: &mut Batches) -> Details<'a> {
    use JournalEvent as Event;
    match event {
        Event::Started(release) => ("start", vec![text(release.to_string())]),
        Event::Refused(reason) => ("refuse", vec![text(reason.to_string())]),
        Event::Ended(reason) => ("end", vec![text(reason.to_string())]),
        Event::DiskChanged => ("disk-changed", vec![]),
        Event::Acted { text: command, .. } => ("act", vec![text(command)]),
        Event::Role(role, epoch) => ("role", vec![text(role.name()), number(*epoch)]),
        Event::Leads(epoch) => ("role", vec![text("Leader"), number(*epoch)]),
        Event::Claimed(epoch) => ("claim", vec![number(*epoch)]),
        Event::Active(epoch, decision) => {
            ("active", vec![number(*epoch), text(decision.to_string())])
        }
        Event::Warned(message) => ("warn", vec![text(message)]),
        Event::Broker(id, state) => ("broker", vec![number(id.0), text(state.description())]),
        Event::BrokerExited(id, reason) => {
            let state = format!("exits: {reason}");
            ("broker", vec![number(id.0), text(state)])
        }
        Event::Renounced(epoch) => ("renounce", vec![number(*epoch)]),
        Event::BootstrapCommitted(end) => ("bootstrap", vec![number(*end)]),
        Event::Truncated { from, to } => ("cut", vec![number(*from), number(*to)]),
        Event::SnapshotLoaded(id) => ("snapshot", vec![number(id.offset), number(id.epoch)]),
        Event::LegacyFileDeleted => ("legacy-file-deleted", vec![]),
        Event::Appended(batch) => ("append", vec![number(to_i64(batches.intern(batch)))]),
        Event::HighWatermark(offset) => ("commit", vec![number(*offset)]),
        Event::Callback(listener, callback) => {
            let callback = Name(callback.to_string().into());
            ("callback", vec![text(listener.name()), callback])
        }
        Event::Answered { command, outcome } => ("answer", vec![text(command), text(outcome)]),
        Event::Saw(message_or_io) => trace_details(message_or_io),
        Event::Violation(found) => (
            "violation",
            vec![text(format!("of {}: {}", found.id, found.message()))],
        ),
    }
}

fn trace_details<'a>(event: &'a TraceEvent) -> Details<'a> {
    let name = |name: &'a str| Name(name.into());
    match event {
        TraceEvent::Sent { to, kind, arrives } => {
            let arrival_time = Micros(arrives.as_micros());
            ("send", vec![number(to.0), name(kind), arrival_time])
        }
        TraceEvent::Lost { to, kind } => ("lose", vec![number(to.0), name(kind)]),
        TraceEvent::Disconnected { to, .. } => ("disconnect", vec![number(to.0)]),
        TraceEvent::Arrived { from, kind } => ("receive", vec![number(from.0), name(kind)]),
        TraceEvent::Disk { operation, path } => ("disk", vec![text(operation.name()), name(path)]),
    }
}
