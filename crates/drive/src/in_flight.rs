use raft::message::{ApiKey, Request, Response};
use records::NodeId;
use world::PendingMessage;

use super::{DropFilter, MessageSide};

#[derive(Clone, Debug)]
pub(super) struct InFlight {
    pub message: PendingMessage,
    pub to: NodeId,
    pub version: i16,
    pub correlation: i32,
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

    fn carries_data(&self) -> bool {
        let MessagePayload::Response(Response::Fetch(fetch)) = self else {
            return false;
        };
        fetch
            .partition
            .iter()
            .flat_map(|partition| &partition.records)
            .any(|batch| !batch.is_control())
    }
}

/// Kind, sender and receiver of a message.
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
        let payload = &in_flight.payload;
        self.from.is_none_or(|node| node == in_flight.message.from)
            && self.to.is_none_or(|node| node == in_flight.to)
            && self
                .node
                .is_none_or(|node| node == in_flight.message.from || node == in_flight.to)
            && self.api.is_none_or(|api| api == payload.api())
            && self.kind.is_none_or(|kind| kind == payload.kind())
            && self.data.is_none_or(|data| data == payload.carries_data())
    }
}
