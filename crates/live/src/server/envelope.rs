//! `Envelope`, in which a broker forwards the request of a client (KIP-590, `4.4:server/…/EnvelopeUtils.java`).

use std::ops::RangeInclusive;

use bytes::Bytes;
use node::Payload;
use protocol::controller::RequestError;
use protocol::message::{ApiKey, Errors, Response};
use protocol::wire::Api;
use protocol::wire::controller_rpc::ControllerApi;
use protocol::wire::frame::{RequestPrefix, SIZE_BYTES};
use records::wire::{Described as _, Layout, message};

use crate::server::io::Rejection;
use crate::server::lenient;

pub(crate) const API_KEY: i16 = 58;
/// The API keys of Kafka 4.4. Keys 4 to 7 were for `ZooKeeper` clusters.
const KAFKA_APIS: [RangeInclusive<i16>; 2] = [0..=3, 8..=94];
/// `AlterConfigs`, the three APIs that create, renew and expire delegation tokens, and `ListPartitionReassignments`.
const FORWARDABLE_BUT_NOT_SERVED: [i16; 5] = [33, 38, 39, 40, 46];

message! {
    /// The request of `ENVELOPE`.
    pub struct EnvelopeRequest {
        request: Bytes = "requestData", since 0;
        principal: Option<Bytes> = "requestPrincipal", since 0;
        client_host: Bytes = "clientHostAddress", since 0;
    }

    /// Kafka's `DefaultPrincipalData`.
    pub struct Principal {
        kind: String = "type", since 0;
        name: String = "name", since 0;
        is_token_authenticated: bool = "tokenAuthenticated", since 0;
    }

    /// The response of `ENVELOPE`.
    pub struct EnvelopeResponse {
        response: Option<Bytes> = "responseData", since 0;
        error_code: Errors = "errorCode", since 0;
    }
}

impl EnvelopeRequest {
    /// Validates the envelope in the same order as Kafka, without parsing the body of the forwarded request.
    pub(crate) fn check(&self) -> Result<(), Errors> {
        // A serialized principal begins with its 16-bit version, which must be 0.
        let principal_v0 = self
            .principal
            .as_ref()
            .and_then(|bytes| bytes.strip_prefix(&[0, 0]));
        if !principal_v0
            .is_some_and(|bytes| lenient::has_fields(bytes, Principal::SCHEMA, Layout::flexible(0)))
        {
            return Err(Errors::PRINCIPAL_DESERIALIZATION_FAILURE);
        }
        // The length of an IPv4 or IPv6 address.
        if !matches!(self.client_host.len(), 4 | 16) {
            return Err(Errors::INVALID_REQUEST);
        }
        let key = RequestPrefix::decode(&self.request)
            .map_err(|_| Errors::UNSUPPORTED_VERSION)?
            .api_key;
        // Parse the header as non-flexible, to check only the fields that flexible and non-flexible headers share.
        if !KAFKA_APIS.iter().any(|keys| keys.contains(&key))
            || !lenient::has_header(&self.request, Layout::for_version(0, 1))
        {
            return Err(Errors::UNSUPPORTED_VERSION);
        }
        if is_forwardable(key) || FORWARDABLE_BUT_NOT_SERVED.contains(&key) {
            Ok(())
        } else {
            Err(Errors::INVALID_REQUEST)
        }
    }
}

/// Encodes an envelope response that wraps `inner`: a response frame, or an error for the forwarding broker.
pub(crate) fn encode_response(
    prefix: RequestPrefix,
    inner: Result<Bytes, Errors>,
) -> Result<Bytes, Rejection> {
    let response = EnvelopeResponse {
        error_code: inner.as_ref().err().copied().unwrap_or_default(),
        response: inner.ok().map(|frame| frame.slice(SIZE_BYTES..)),
        ..EnvelopeResponse::default()
    };
    Ok(prefix.response(&response, Layout::for_version(0, 0))?)
}

/// Whether a broker may forward this API. Source: `4.4:clients/…/common/protocol/ApiKeys.java`.
pub(crate) fn is_forwardable(api_key: i16) -> bool {
    match Api::from_code(api_key) {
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

/// Whether the broker must retry the request at another controller, instead of relaying this response.
pub(crate) fn is_not_controller(response: &Payload) -> bool {
    match response {
        Payload::ControllerReply { outcome, .. } => {
            matches!(outcome, Err(RequestError::NotController { .. }))
        }
        Payload::RaftResponse {
            response: Response::DescribeQuorum(body),
            ..
        } => body
            .partition
            .as_ref()
            .is_some_and(|partition| partition.error_code == Errors::NOT_LEADER_OR_FOLLOWER),
        _ => false,
    }
}
