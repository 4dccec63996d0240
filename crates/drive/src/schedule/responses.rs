use raft_log::batch::Batch;
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::context::ScheduleContext;
use super::{bodies, calls, states};
use crate::{
    CommandResponse, CommandResult, LogBytes, MessagePayload, MessageSide, MessageSummary,
    SentMessage,
};

/// Writes the fields of `response` into `line`, the JSON object that is printed for a command.
pub(super) fn fill(
    line: &mut Map<String, Value>,
    response: &CommandResponse,
    context: &ScheduleContext,
) {
    match &response.outcome {
        Ok(result) => fill_result(line, result, context),
        Err(refusal) => {
            line.insert("ok".into(), false.into());
            if line.get("cmd").is_some_and(|name| name == "state") {
                line.insert("nodes".into(), json!([]));
            }
            let error = format!("{}: {refusal}", refusal.exception());
            line.insert("error".into(), error.into());
        }
    }
    if let Some(changed) = &response.changed {
        let states = changed.iter().map(|state| states::state(state, context));
        line.insert("changed".into(), states.collect());
    }
    line.insert("now".into(), response.now_ms.into());
    let messages = response.sent.iter().map(|sent| message(sent, context));
    line.insert("sent".into(), messages.collect());
}

fn fill_result(line: &mut Map<String, Value>, result: &CommandResult, context: &ScheduleContext) {
    let mut put = |key: &str, value: Value| drop(line.insert(key.to_owned(), value));
    match result {
        CommandResult::Done => {}
        CommandResult::SetUp { directory_ids } => {
            let ids: Map<String, Value> = directory_ids
                .iter()
                .map(|(node, id)| (node.to_string(), id.to_string().into()))
                .collect();
            put("directory_ids", ids.into());
            put("kafka", context.rules.release.to_string().into());
        }
        CommandResult::Polled {
            handled,
            next_poll_within,
        } => {
            put("handled", (*handled).into());
            put("next_poll_within", (*next_poll_within).into());
        }
        CommandResult::Lost => put("lost", true.into()),
        CommandResult::Ran {
            did: steps,
            reached,
        } => {
            put("did", steps.as_slice().into());
            if let Some(reached) = reached {
                put("reached", (*reached).into());
            }
        }
        CommandResult::State { nodes, in_flight } => {
            let states = nodes.iter().map(|node| states::state(node, context));
            put("nodes", states.collect());
            put("in_flight", in_flight.iter().map(summary).collect());
        }
        CommandResult::Log { batches, bytes } => {
            let batches = batches.iter().map(|entry| batch(entry, *bytes));
            put("batches", batches.collect());
        }
        CommandResult::Operation(number) => put("op", (*number).into()),
        CommandResult::Appended { last_offset } => put("last_offset", (*last_offset).into()),
        CommandResult::Snapshot { created } => put("created", (*created).into()),
    }
}

fn summary(message: &MessageSummary) -> Map<String, Value> {
    let mut object = Map::new();
    object.insert("id".into(), message.id.into());
    let kind = match message.kind {
        MessageSide::Request => "request",
        MessageSide::Response => "response",
    };
    object.insert("kind".into(), kind.into());
    object.insert("api".into(), message.api.name().into());
    object.insert("from".into(), message.from.0.into());
    object.insert("to".into(), message.to.0.into());
    if let Some(request) = message.in_reply_to {
        object.insert("in_reply_to".into(), request.into());
    }
    object
}

fn message(sent: &SentMessage, context: &ScheduleContext) -> Value {
    let mut object = summary(&sent.brief);
    object.insert("version".into(), sent.version.into());
    object.insert("correlation".into(), sent.correlation.into());
    let (body, batches) = match &sent.payload {
        MessagePayload::Request(request) => (
            bodies::request(request, sent.version, &context.rules),
            Vec::new(),
        ),
        MessagePayload::Response(response) => (
            bodies::response(response, sent.version, context),
            bodies::batches(response),
        ),
    };
    object.insert("body".into(), body);
    if !batches.is_empty() {
        object.insert("batches".into(), batches.into());
    }
    Value::Object(object)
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

fn batch(batch: &Batch, bytes: LogBytes) -> Value {
    files::to_json(LogBatch {
        base: batch.base_offset(),
        last: batch.last_offset(),
        epoch: batch.leader_epoch(),
        control: batch.is_control(),
        max_timestamp: batch.max_timestamp(),
        size: batch.size(),
        crc: batch.stored_checksum(),
        records: calls::records_json(batch),
        hex: (bytes == LogBytes::Shown).then(|| format!("{:x}", batch.bytes())),
    })
}
