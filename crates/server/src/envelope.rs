//! `Envelope`, in which a broker forwards the request of a client (KIP-590, `4.4:core/…/server/EnvelopeUtils.scala`).

use bytes::Bytes;
use node::Payload;
use protocol::controller::RequestError;
use protocol::message::{ApiKey, Errors, Response};
use protocol::wire::Api;
use protocol::wire::controller_rpc::ControllerApi;
use protocol::wire::frame::{RequestPrefix, SIZE_BYTES};
use records::wire::{Layout, message};

use crate::io::Rejection;

pub(crate) const API_KEY: i16 = 58;

message! {
    /// The request of `ENVELOPE`.
    pub struct EnvelopeRequest {
        request: Bytes = "requestData", since 0;
        principal: Option<Bytes> = "requestPrincipal", since 0;
        client_host: Bytes = "clientHostAddress", since 0;
    }

    /// The response of `ENVELOPE`.
    pub struct EnvelopeResponse {
        response: Option<Bytes> = "responseData", since 0;
        error_code: Errors = "errorCode", since 0;
    }
}

/// The frame of the forwarded request.
pub(crate) fn open(frame: &Bytes) -> Result<Bytes, Rejection> {
    Ok(RequestPrefix::request::<EnvelopeRequest>(frame, Layout::of(0, 0))?.request)
}

/// The response with the frame of the inner response, or with an error for the broker itself.
pub(crate) fn close(
    prefix: RequestPrefix,
    inner: Result<Bytes, Errors>,
) -> Result<Bytes, Rejection> {
    let response = EnvelopeResponse {
        error_code: inner.as_ref().err().copied().unwrap_or_default(),
        response: inner.ok().map(|frame| frame.slice(SIZE_BYTES..)),
        ..EnvelopeResponse::default()
    };
    Ok(prefix.response(&response, Layout::of(0, 0))?)
}

/// Source: `4.4:clients/…/common/protocol/ApiKeys.java`.
pub(crate) fn is_forwardable(api_key: i16) -> bool {
    match Api::of_code(api_key) {
        Some(Api::Raft(api)) => matches!(
            api,
            ApiKey::DescribeQuorum | ApiKey::AddRaftVoter | ApiKey::RemoveRaftVoter
        ),
        Some(Api::Controller(api)) => !matches!(
            api,
            ControllerApi::AlterPartition
                | ControllerApi::AssignReplicasToDirs
                | ControllerApi::BrokerHeartbeat
                | ControllerApi::BrokerRegistration
        ),
        Some(Api::ControllerRegistration) | None => false,
    }
}

/// Whether the broker must repeat the request at another controller, instead of passing this response on.
pub(crate) fn is_not_controller(response: &Payload) -> bool {
    match response {
        Payload::ControllerReply { outcome, .. } => {
            matches!(outcome, Err(RequestError::NotController { .. }))
        }
        Payload::RaftResponse {
            response: Response::DescribeQuorum(it),
            ..
        } => it
            .partition
            .as_ref()
            .is_some_and(|it| it.error_code == Errors::NOT_LEADER_OR_FOLLOWER),
        _ => false,
    }
}
