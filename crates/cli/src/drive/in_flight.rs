use raft::message::{ApiKey, Request, Response};
use raft_log::batch::Batch;
use records::NodeId;
use world::PendingMessage;

use super::{DropFilter, MessageSide};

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
pub enum MessagePayload {
    Request(Request),
    Response(Response),
}

impl MessagePayload {
    pub fn api(&self) -> ApiKey {
        match self {
            MessagePayload::Request(request) => request.api(),
            MessagePayload::Response(response) => response.api(),
        }
    }

    pub fn kind(&self) -> MessageSide {
        match self {
            MessagePayload::Request(_) => MessageSide::Request,
            MessagePayload::Response(_) => MessageSide::Response,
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

/// A message without its payload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageSummary {
    pub id: u64,
    pub kind: MessageSide,
    pub api: ApiKey,
    pub from: NodeId,
    pub to: NodeId,
    /// For a response, the id of its request.
    pub in_reply_to: Option<u64>,
}

impl InFlight {
    pub(crate) fn summary(&self, id: u64) -> MessageSummary {
        MessageSummary {
            id,
            kind: self.payload.kind(),
            api: self.payload.api(),
            from: self.message.from,
            to: self.to,
            in_reply_to: self.in_reply_to,
        }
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
