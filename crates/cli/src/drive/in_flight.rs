use raft::message::{ApiKey, Request, Response};
use raft_log::batch::Batch;
use records::NodeId;
use serde_json::{Value, json};
use world::PendingMessage;

use super::bodies;
use super::setup::Setup;
use crate::printing::without_empty;

/// A message that was sent, and that no command has delivered or dropped yet.
#[derive(Clone, Debug)]
pub(super) struct InFlight {
    pub message: PendingMessage,
    pub to: NodeId,
    pub version: i16,
    pub correlation_id: i32,
    pub payload: MessagePayload,
    pub in_reply_to: Option<u64>,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum MessagePayload {
    Request(Request),
    Response(Response),
}

impl MessagePayload {
    pub(super) fn api(&self) -> ApiKey {
        match self {
            MessagePayload::Request(request) => request.api(),
            MessagePayload::Response(response) => response.api(),
        }
    }

    fn kind(&self) -> &'static str {
        match self {
            MessagePayload::Request(_) => "request",
            MessagePayload::Response(_) => "response",
        }
    }

    /// The batches of a fetch response. Other messages have none.
    pub(crate) fn batches(&self) -> impl Iterator<Item = &Batch> {
        let partition = match self {
            MessagePayload::Response(Response::Fetch(fetch)) => fetch.partition.as_ref(),
            _ => None,
        };
        partition.into_iter().flat_map(|data| &data.records)
    }
}

/// A filter for messages. A message must match every field that is set.
pub(super) struct DropFilter {
    pub from: Option<NodeId>,
    pub to: Option<NodeId>,
    /// The sender or the receiver.
    pub node: Option<NodeId>,
    pub api: Option<ApiKey>,
    /// `request` or `response`.
    pub kind: Option<&'static str>,
    /// Whether the message contains batches of metadata records, as opposed to control records or none.
    pub data: Option<bool>,
}

impl InFlight {
    /// The message without its payload.
    pub(super) fn summary(&self, id: u64) -> Value {
        let summary = json!({
            "id": id,
            "kind": self.payload.kind(),
            "api": self.payload.api().name(),
            "from": self.message.from.0,
            "to": self.to.0,
            "in_reply_to": self.in_reply_to,
        });
        without_empty(summary, &["in_reply_to"])
    }

    pub(super) fn to_json(&self, id: u64, setup: &Setup) -> Value {
        let (mut message, version) = (self.summary(id), self.version);
        message["version"] = version.into();
        message["correlation"] = self.correlation_id.into();
        message["body"] = match &self.payload {
            MessagePayload::Request(request) => {
                bodies::request_json(request, version, &setup.rules)
            }
            MessagePayload::Response(response) => bodies::response_json(response, version, setup),
        };
        let describe = |batch: &Batch| {
            let control = if batch.is_control() { " control" } else { "" };
            let (base, last) = (batch.base_offset(), batch.last_offset());
            format!("{base}-{last}@{}{control}", batch.leader_epoch())
        };
        message["batches"] = self.payload.batches().map(describe).collect();
        without_empty(message, &["batches"])
    }
}

impl DropFilter {
    pub(super) fn matches(&self, in_flight: &InFlight) -> bool {
        let (from, to, payload) = (in_flight.message.from, in_flight.to, &in_flight.payload);
        let carries_data = || payload.batches().any(|batch| !batch.is_control());
        self.from.is_none_or(|node| node == from)
            && self.to.is_none_or(|node| node == to)
            && self.node.is_none_or(|node| node == from || node == to)
            && self.api.is_none_or(|api| api == payload.api())
            && self.kind.is_none_or(|kind| kind == payload.kind())
            && self.data.is_none_or(|data| data == carries_data())
    }
}
