//! Encodes the events of a run as compact JSON for the HTML report. A run can have a hundred thousand events.

use std::collections::BTreeMap;

use engine::observer::{Callback, CommandKind, EventData, JournalEntry, JournalEvent};
use scenario::action::{ClientAction, NodeSelector, Nodes, PowerLoss, ProcessAction};
use scenario::{Action, Command, parse_command};
use serde::Serialize;
use serde_json::{Value, json};
use world::{STOP_TIMEOUT, TraceEvent};

use crate::batches::{Batches, to_i64};

/// Encodes events in chronological order. An event is `[microseconds, node, kind, …]`; node 0 means the whole cluster.
///
/// To save space, times are delta-encoded and strings are interned: the kind, message type, file path and callback text are
/// indexes into [`Self::names`]. The script `runs.js` decodes the events.
#[derive(Debug, Default)]
pub(crate) struct EventEncoder {
    previous_micros: u64,
    indexes: BTreeMap<String, usize>,
    names: Vec<String>,
}

impl EventEncoder {
    pub(crate) fn encode(&mut self, entry: &JournalEntry, batches: &mut Batches) -> Value {
        let at = entry.at.as_micros();
        let delta =
            at.cast_signed() - std::mem::replace(&mut self.previous_micros, at).cast_signed();
        let mut event = vec![json!(delta), json!(entry.node.map_or(0, |node| node.0))];
        if let Value::Array(details) = details(&entry.what, batches) {
            event.extend(details);
        }
        if let Some(attributes) = attributes(entry) {
            event.resize(ATTRIBUTES_INDEX, Value::Null);
            event.push(json!(attributes));
        }
        let has_name = matches!(
            entry.what,
            JournalEvent::Saw(_) | JournalEvent::Callback(..)
        );
        // The kind is at index 2, and the text of a message, disk operation or callback at index 4.
        for index in [2, 4].into_iter().take(if has_name { 2 } else { 1 }) {
            if let Value::String(name) = event[index].take() {
                event[index] = self.intern(name).into();
            }
        }
        event.into()
    }

    /// Returns the interned strings, in index order.
    pub(crate) fn names(self) -> Vec<String> {
        self.names
    }

    fn intern(&mut self, name: String) -> i64 {
        let next = self.names.len();
        let index = *self.indexes.entry(name).or_insert_with_key(|name| {
            self.names.push(name.clone());
            next
        });
        to_i64(index)
    }
}

/// The position of the structured attributes in an encoded event. Scripts use them instead of parsing the display text.
const ATTRIBUTES_INDEX: usize = 5;

#[derive(Serialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
enum EventAttributes {
    Next(i64),
    Exit(&'static str),
    Command(&'static str),
    Invariant(&'static str),
    #[serde(untagged)]
    Commit {
        first: i64,
        next: i64,
    },
    #[serde(untagged)]
    Activation {
        log_is_empty: bool,
        aborts: Option<i64>,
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
        limit: u64,
    },
    Kill {
        nodes: Option<Vec<i32>>,
    },
    Reconfigure,
}

fn attributes(entry: &JournalEntry) -> Option<EventAttributes> {
    Some(match (&entry.what, &entry.data) {
        (JournalEvent::Callback(_, Callback::Commit(first, last)), _) => EventAttributes::Commit {
            first: *first,
            next: last.saturating_add(1),
        },
        (
            JournalEvent::Callback(_, Callback::LoadSnapshot(id) | Callback::LoadBootstrap(id)),
            _,
        ) => EventAttributes::Next(id.offset),
        (_, EventData::Activation(decision)) => EventAttributes::Activation {
            log_is_empty: decision.log_is_empty,
            aborts: decision.aborted_transaction,
            records: decision.records,
            in_transaction: decision.in_transaction,
            writes: decision.describe_writes(),
        },
        (JournalEvent::Acted(command), EventData::Command(CommandKind::Other)) => {
            EventAttributes::Action(action(command)?)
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
        (_, EventData::Violation(id, _)) => EventAttributes::Invariant(id),
        _ => return None,
    })
}

/// Parses a scenario command into the attributes from which the report derives clean shutdowns and phases; `None` for other commands.
fn action(command: &str) -> Option<ActionAttributes> {
    let Ok(Command::Action(action)) = parse_command(command) else {
        return None;
    };
    Some(match action {
        Action::Process(ProcessAction::Start(nodes, release)) => ActionAttributes::Start {
            nodes: node_ids(&nodes),
            release: release.map(releases::Release::name),
        },
        Action::Process(ProcessAction::Stop(nodes, limit)) => ActionAttributes::Stop {
            nodes: node_ids(&nodes),
            limit: limit.unwrap_or(STOP_TIMEOUT).as_micros(),
        },
        Action::Process(
            ProcessAction::Crash(nodes)
            | ProcessAction::LoseUnsynced(nodes, PowerLoss { at: None, .. }),
        ) => ActionAttributes::Kill {
            nodes: node_ids(&nodes),
        },
        Action::Client(
            ClientAction::UpdateFeature { .. }
            | ClientAction::AddVoter(_)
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

/// The kind of an event and its details.
fn details(event: &JournalEvent, batches: &mut Batches) -> Value {
    match event {
        JournalEvent::Started(release) => json!(["start", release]),
        JournalEvent::Refused(reason) => json!(["refuse", reason]),
        JournalEvent::Ended(reason) => json!(["end", reason]),
        JournalEvent::DiskChanged => json!(["disk-changed"]),
        JournalEvent::Acted(command) => json!(["act", command]),
        JournalEvent::Role(role, epoch) => json!(["role", role, epoch]),
        JournalEvent::Leads(epoch) => json!(["role", "Leader", epoch]),
        JournalEvent::Claimed(epoch) => json!(["claim", epoch]),
        JournalEvent::Active(epoch, text) => json!(["active", epoch, text]),
        JournalEvent::Warned(text) => json!(["warn", text]),
        JournalEvent::Broker(id, state) => json!(["broker", id.0, state.description()]),
        JournalEvent::BrokerExited(id, reason) => {
            json!(["broker", id.0, format!("exits: {reason}")])
        }
        JournalEvent::Renounced(epoch) => json!(["renounce", epoch]),
        JournalEvent::BootstrapCommitted(end) => json!(["bootstrap", end]),
        JournalEvent::Truncated { from, to } => json!(["cut", from, to]),
        JournalEvent::SnapshotLoaded(id) => json!(["snapshot", id.offset, id.epoch]),
        JournalEvent::LegacyFileDeleted => json!(["legacy-file-deleted"]),
        JournalEvent::Appended(batch) => json!(["append", batches.intern(batch)]),
        JournalEvent::HighWatermark(offset) => json!(["commit", offset]),
        JournalEvent::Callback(listener, callback) => {
            json!(["callback", listener.name(), callback.to_string()])
        }
        JournalEvent::Answered { command, outcome } => json!(["answer", command, outcome]),
        JournalEvent::Saw(event) => trace_details(event),
        JournalEvent::Violation(text) => json!(["violation", text]),
    }
}

fn trace_details(event: &TraceEvent) -> Value {
    match event {
        TraceEvent::Sent { to, kind, arrives } => json!(["send", to.0, kind, arrives.as_micros()]),
        TraceEvent::Lost { to, kind } => json!(["lose", to.0, kind]),
        TraceEvent::Arrived { from, kind } => json!(["receive", from.0, kind]),
        TraceEvent::Disk { operation, path } => json!(["disk", operation.name(), path.as_ref()]),
    }
}
