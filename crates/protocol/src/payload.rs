//! The typed messages that processes exchange, and their addressing.

use std::collections::BTreeMap;

use determinism::Digest;
use records::NodeId;
use releases::RaftRules;

use crate::controller::{
    ControllerRegistration, ControllerRequest, ControllerResponse, RequestError, UpdateFeatures,
};
use crate::message::{Errors, Request, Response};
use crate::{Address, message_digest};

/// Identifies a request of one process by its kind and correlation id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RequestId {
    Raft(i32),
    /// A controller registration.
    Registration(u32),
    /// An admin request that reads or updates features.
    Features(u32),
    /// Any other request to the controller.
    Controller(u32),
}

/// Identifies the connection of a request. The network layer chooses the number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Connection(pub u64);

/// The sender of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sender<'a> {
    pub node: NodeId,
    pub versions: Versions<'a>,
    /// The connection for the response.
    pub connection: Connection,
}

/// How the API version of a request is chosen: by negotiation, or fixed by the sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Versions<'a> {
    /// The newest versions that both sides support. The [`RaftRules`] list the versions of the sender's Kafka release.
    Newest(&'a RaftRules),
    Exactly(i16),
}

/// The destination of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Destination {
    /// A response, over the connection of its request.
    Answer {
        node: NodeId,
        /// The value of [`Sender::connection`].
        connection: Connection,
    },
    /// A node, regardless of the address at which it listens.
    Node(NodeId),
    /// The node that listens at an address. `expected` is the node that should listen there, if it is known.
    Address {
        address: Address,
        expected: Option<NodeId>,
    },
}

/// A message between processes. Each `number` field is a correlation id: the sender of a request chooses it, and the response repeats it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Payload {
    RaftRequest {
        correlation_id: i32,
        /// The request, with all fields of the newest API version.
        request: Request,
    },
    RaftResponse {
        correlation_id: i32,
        response: Response,
    },
    Registration {
        number: u32,
        registration: Box<ControllerRegistration>,
    },
    RegistrationReply {
        number: u32,
        outcome: Result<ControllerResponse, RequestError>,
    },
    /// An administrator changes finalized features.
    UpdateFeatures { number: u32, update: UpdateFeatures },
    UpdateFeaturesReply {
        number: u32,
        outcome: Result<ControllerResponse, RequestError>,
    },
    /// A client requests the finalized features with `ApiVersions`.
    AskForFeatures { number: u32 },
    /// The `ApiVersions` response to [`Self::AskForFeatures`].
    Features {
        number: u32,
        features: FinalizedFeatures,
    },
    /// Any other request to the controller, from an administrator or a broker.
    Controller {
        number: u32,
        request: Box<ControllerRequest>,
    },
    ControllerReply {
        number: u32,
        outcome: Result<ControllerResponse, RequestError>,
    },
}

impl Payload {
    /// The request with which a client reads the finalized features.
    pub fn api_versions_request(number: u32) -> Self {
        Self::AskForFeatures { number }
    }

    /// The id of this request; `None` for a response.
    pub fn request_id(&self) -> Option<RequestId> {
        match self {
            Payload::RaftRequest { correlation_id, .. } => Some(RequestId::Raft(*correlation_id)),
            Payload::Registration { number, .. } => Some(RequestId::Registration(*number)),
            Payload::UpdateFeatures { number, .. } | Payload::AskForFeatures { number } => {
                Some(RequestId::Features(*number))
            }
            Payload::Controller { number, .. } => Some(RequestId::Controller(*number)),
            Payload::RaftResponse { .. }
            | Payload::RegistrationReply { .. }
            | Payload::UpdateFeaturesReply { .. }
            | Payload::Features { .. }
            | Payload::ControllerReply { .. } => None,
        }
    }

    /// The id of the request that this message responds to; `None` for a request.
    pub fn in_reply_to(&self) -> Option<RequestId> {
        match self {
            Payload::RaftResponse { correlation_id, .. } => Some(RequestId::Raft(*correlation_id)),
            Payload::RegistrationReply { number, .. } => Some(RequestId::Registration(*number)),
            Payload::UpdateFeaturesReply { number, .. } | Payload::Features { number, .. } => {
                Some(RequestId::Features(*number))
            }
            Payload::ControllerReply { number, .. } => Some(RequestId::Controller(*number)),
            Payload::RaftRequest { .. }
            | Payload::Registration { .. }
            | Payload::UpdateFeatures { .. }
            | Payload::AskForFeatures { .. }
            | Payload::Controller { .. } => None,
        }
    }

    /// The message type as named in scenario files, such as `fetch-response`.
    pub fn kind(&self) -> &'static str {
        match self {
            Payload::RaftRequest { request, .. } => request.api().request_kind(),
            Payload::RaftResponse { response, .. } => response.api().response_kind(),
            Payload::Registration { .. } => "controller-registration-request",
            Payload::RegistrationReply { .. } => "controller-registration-response",
            Payload::UpdateFeatures { .. } => "update-features-request",
            Payload::UpdateFeaturesReply { .. } => "update-features-response",
            Payload::AskForFeatures { .. } => "api-versions-request",
            Payload::Features { .. } => "api-versions-response",
            Payload::Controller { .. } => "controller-request",
            Payload::ControllerReply { .. } => "controller-response",
        }
    }

    /// Refines [`Self::kind`]: `data-fetch-response` for a fetch response with non-control records, otherwise `None`.
    pub fn subkind(&self) -> Option<&'static str> {
        match self {
            Payload::RaftResponse {
                response: Response::Fetch(fetch),
                ..
            } if fetch.carries_data() => Some("data-fetch-response"),
            _ => None,
        }
    }

    /// Hashes the message's type and main fields into `digest`, the fingerprint by which simulation runs are compared.
    pub fn digest(&self, digest: &mut Digest) {
        digest.write_bytes(self.kind().as_bytes());
        match self {
            Payload::RaftRequest {
                correlation_id,
                request,
            } => {
                digest.write_i64(i64::from(*correlation_id));
                message_digest::hash_request(request, digest);
            }
            Payload::RaftResponse {
                correlation_id,
                response,
            } => {
                digest.write_i64(i64::from(*correlation_id));
                message_digest::hash_response(response, digest);
            }
            Payload::Registration {
                number,
                registration,
            } => {
                digest.write_u64(u64::from(*number));
                digest.write_bytes(registration.incarnation_id.as_bytes());
            }
            Payload::UpdateFeatures { number, update } => {
                digest.write_u64(u64::from(*number));
                for change in &update.updates {
                    digest.write_bytes(change.feature.as_bytes());
                    digest.write_i64(i64::from(change.level) << 8 | change.upgrade_type as i64);
                }
            }
            Payload::AskForFeatures { number } => digest.write_u64(u64::from(*number)),
            Payload::Features { number, features } => {
                digest.write_u64(u64::from(*number));
                digest.write_i64(features.epoch.unwrap_or(-1));
            }
            Payload::Controller { number, request } => {
                digest.write_u64(u64::from(*number));
                digest.write_bytes(request.name().as_bytes());
            }
            Payload::RegistrationReply { number, outcome }
            | Payload::UpdateFeaturesReply { number, outcome }
            | Payload::ControllerReply { number, outcome } => {
                digest.write_u64(u64::from(*number) << 8 | u64::from(outcome.is_ok()));
            }
        }
    }
}

/// The protocol's error code for an error of the controller.
pub fn error_code(error: &RequestError) -> Errors {
    match error {
        RequestError::NotController { .. } => Errors::NOT_CONTROLLER,
        RequestError::TimedOut => Errors::REQUEST_TIMED_OUT,
        RequestError::UnsupportedVersion { .. } => Errors::UNSUPPORTED_VERSION,
        RequestError::InvalidUpdateVersion { .. } => Errors::INVALID_UPDATE_VERSION,
        RequestError::PolicyViolation { .. } => Errors::POLICY_VIOLATION,
        RequestError::InvalidRegistration { .. } => Errors::INVALID_REGISTRATION,
        RequestError::ControllerIdNotRegistered { .. } => Errors::CONTROLLER_ID_NOT_REGISTERED,
        RequestError::InvalidRequest { .. } => Errors::INVALID_REQUEST,
        RequestError::Refused(refusal) => Errors(refusal.error.code()),
        RequestError::Unknown(_) => Errors::UNKNOWN_SERVER_ERROR,
    }
}

/// The finalized features in the response to an `ApiVersions` request, without `kraft.version`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FinalizedFeatures {
    /// The metadata offset at which the features last changed; `None` if they are not known yet.
    pub epoch: Option<i64>,
    pub levels: BTreeMap<String, i16>,
}
