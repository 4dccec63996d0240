use std::collections::BTreeMap;

use raft_log::batch::Batch;
use serde::Serialize;
use serde_json::Value;

use super::context::ScheduleContext;
use super::exceptions::Exception;
use super::{bodies, calls, states};
use crate::drive::{
    CommandResponse, CommandResult, LogBytes, MessagePayload, MessageSide, MessageSummary,
    SentMessage,
};

#[derive(Serialize)]
struct ResponseLine<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    cmd: Option<&'a str>,
    ok: bool,
    #[serde(flatten)]
    outcome: Outcome<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    changed: Option<Vec<Value>>,
    now: i64,
    sent: Vec<Message>,
    /// An error that prevented execution. It is separate from the `error` of [`Outcome::Refused`] so that it is serialized last.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

/// The fields that depend on the command. A tuple variant is serialized as a single field, whose key is the variant's name.
#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Outcome<'a> {
    Lost(bool),
    Batches(Vec<LogBatch>),
    Op(u64),
    LastOffset(i64),
    Created(bool),
    #[serde(untagged)]
    Done,
    #[serde(untagged)]
    SetUp {
        directory_ids: BTreeMap<i32, String>,
        kafka: String,
    },
    #[serde(untagged)]
    Polled {
        handled: Option<u64>,
        next_poll_within: i64,
    },
    #[serde(untagged)]
    Ran {
        #[serde(rename = "did")]
        steps: &'a [String],
        #[serde(rename = "reached", skip_serializing_if = "Option::is_none")]
        condition_met: Option<bool>,
    },
    #[serde(untagged)]
    State {
        nodes: Vec<Value>,
        in_flight: Vec<Summary>,
    },
    #[serde(untagged)]
    Refused {
        /// An empty list for a failed `state` command; absent for any other command.
        #[serde(skip_serializing_if = "Option::is_none")]
        nodes: Option<[Value; 0]>,
        error: String,
    },
}

/// Builds the JSON response to a command. `cmd` is `None` if the input line is unreadable. `error` is an error that prevented execution.
pub(super) fn to_json(
    cmd: Option<&str>,
    response: &CommandResponse,
    error: Option<&Exception>,
    context: &ScheduleContext,
) -> Value {
    let outcome = match &response.outcome {
        Ok(result) => outcome_json(result, context),
        Err(refusal) => Outcome::Refused {
            nodes: (cmd == Some("state")).then_some([]),
            error: Exception::from_refusal(refusal).to_string(),
        },
    };
    let changed = response.changed.as_ref();
    let sent = response.sent.iter().map(|sent| message(sent, context));
    files::to_json(ResponseLine {
        cmd,
        ok: response.outcome.is_ok() && error.is_none(),
        outcome,
        changed: changed.map(|nodes| states::node_states_json(nodes, context)),
        now: response.now_ms,
        sent: sent.collect(),
        error: error.map(ToString::to_string),
    })
}

fn outcome_json<'a>(result: &'a CommandResult, context: &ScheduleContext) -> Outcome<'a> {
    match *result {
        CommandResult::Done => Outcome::Done,
        CommandResult::SetUp { ref directory_ids } => {
            let ids = directory_ids.iter();
            Outcome::SetUp {
                directory_ids: ids.map(|(node, id)| (node.0, id.to_string())).collect(),
                kafka: context.rules.release.to_string(),
            }
        }
        CommandResult::Polled {
            handled,
            next_poll_within,
        } => Outcome::Polled {
            handled,
            next_poll_within,
        },
        CommandResult::Lost => Outcome::Lost(true),
        CommandResult::Ran { ref did, reached } => Outcome::Ran {
            steps: did,
            condition_met: reached,
        },
        CommandResult::State {
            ref nodes,
            ref in_flight,
        } => Outcome::State {
            nodes: states::node_states_json(nodes, context),
            in_flight: in_flight.iter().map(summary).collect(),
        },
        CommandResult::Log { ref batches, bytes } => {
            let batches = batches.iter().map(|batch| log_batch(batch, bytes));
            Outcome::Batches(batches.collect())
        }
        CommandResult::Operation(id) => Outcome::Op(id),
        CommandResult::Appended { last_offset } => Outcome::LastOffset(last_offset),
        CommandResult::Snapshot { created } => Outcome::Created(created),
    }
}

#[derive(Serialize)]
struct Summary {
    id: u64,
    kind: &'static str,
    api: &'static str,
    from: i32,
    to: i32,
    #[serde(skip_serializing_if = "Option::is_none")]
    in_reply_to: Option<u64>,
}

fn summary(message: &MessageSummary) -> Summary {
    Summary {
        id: message.id,
        kind: match message.kind {
            MessageSide::Request => "request",
            MessageSide::Response => "response",
        },
        api: message.api.name(),
        from: message.from.0,
        to: message.to.0,
        in_reply_to: message.in_reply_to,
    }
}

#[derive(Serialize)]
struct Message {
    #[serde(flatten)]
    summary: Summary,
    version: i16,
    correlation: i32,
    body: Value,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    batches: Vec<String>,
}

fn message(sent: &SentMessage, context: &ScheduleContext) -> Message {
    let version = sent.version;
    let body = match &sent.payload {
        MessagePayload::Request(request) => bodies::request_json(request, version, &context.rules),
        MessagePayload::Response(response) => bodies::response_json(response, version, context),
    };
    let describe = |batch: &Batch| {
        let control = if batch.is_control() { " control" } else { "" };
        let (base, last) = (batch.base_offset(), batch.last_offset());
        format!("{base}-{last}@{}{control}", batch.leader_epoch())
    };
    Message {
        summary: summary(&sent.brief),
        version,
        correlation: sent.correlation,
        body,
        batches: sent.payload.batches().map(describe).collect(),
    }
}

#[derive(Serialize)]
struct LogBatch {
    base: i64,
    last: i64,
    epoch: i32,
    control: bool,
    max_timestamp: i64,
    size: usize,
    crc: u32,
    records: Vec<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    hex: Option<String>,
}

fn log_batch(batch: &Batch, bytes: LogBytes) -> LogBatch {
    LogBatch {
        base: batch.base_offset(),
        last: batch.last_offset(),
        epoch: batch.leader_epoch(),
        control: batch.is_control(),
        max_timestamp: batch.max_timestamp(),
        size: batch.size(),
        crc: batch.stored_checksum(),
        records: calls::records_json(batch),
        hex: (bytes == LogBytes::Shown).then(|| format!("{:x}", batch.bytes())),
    }
}
