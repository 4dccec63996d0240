//! Converts a [`Payload`] to frames and back.

use bytes::Bytes;
use records::{NodeId, TaggedFields};
use releases::Rules;

use crate::controller::{
    ControllerRegistration, ControllerRequest, ControllerResponse, RequestError,
};
use crate::message::Errors;
use crate::payload::{Payload, error_code};
use crate::wire::controller_rpc::{ControllerApi, ControllerMessage, Unmodelled};
use crate::wire::frame::{Frame, RequestHeader, ResponseHeader, SIZE_BYTES};
use crate::wire::{
    Api, ControllerRegistrationRequest, ControllerRegistrationResponse, DecodeError, EncodeError,
    Message, Side, UnknownTaggedFields, version_between,
};

mod reply;

pub use reply::decode_reply;

/// A failure to encode or decode a message. Between simulated nodes, it indicates a bug in the simulator.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WireFault {
    #[error("cannot be written: {0}")]
    Encode(#[from] EncodeError),
    #[error("cannot be read: {0}")]
    Decode(#[from] DecodeError),
    #[error(transparent)]
    Unmodelled(#[from] Unmodelled),
}

const FALLBACK_FRAME_BYTES: u64 = 100;

/// Encodes and decodes a message in the API version that two Kafka releases, described by `sender` and `receiver`, negotiate.
///
/// Returned unchanged are: messages with no common version, requests that the version cannot represent (the simulated receiver
/// rejects them), admin and broker responses (encoding would lose error details), feature queries, and simulator-only requests.
pub fn round_trip(
    payload: Payload,
    sender: &Rules,
    receiver: &Rules,
) -> Result<Payload, WireFault> {
    let Some((correlation_id, message)) = to_wire_message(&payload) else {
        return round_trip_controller_request(payload, sender, receiver);
    };
    let api = message.kind().api;
    let Some(version) = version_between(api, sender, receiver) else {
        return Ok(payload);
    };
    let is_request = payload.request_id().is_some();
    match encode_and_decode(version, correlation_id, message) {
        Err(WireFault::Encode(EncodeError::Unsupported(_))) if is_request => Ok(payload),
        result => result,
    }
}

fn round_trip_controller_request(
    payload: Payload,
    sender: &Rules,
    receiver: &Rules,
) -> Result<Payload, WireFault> {
    let (id, request) = match &payload {
        Payload::UpdateFeatures { number, update } => {
            (*number, ControllerRequest::UpdateFeatures(update.clone()))
        }
        Payload::Controller { number, request } => (*number, (**request).clone()),
        _ => return Ok(payload),
    };
    let converted = ControllerApi::for_request(&request).and_then(|api| {
        let version = version_between(api.into(), sender, receiver)?;
        Some((version, ControllerMessage::from_request(&request, version)?))
    });
    let Some((version, message)) = converted else {
        return Ok(payload);
    };
    let decoded = encode_and_decode(version, id.cast_signed(), Message::Controller(message))?;
    Ok(match (payload, decoded) {
        (Payload::UpdateFeatures { .. }, Payload::Controller { number, request }) => match *request
        {
            ControllerRequest::UpdateFeatures(update) => Payload::UpdateFeatures { number, update },
            _ => Payload::Controller { number, request },
        },
        // `CreateTopics` and `SetConfigs` decode as `CreateConfiguredTopics` and `AlterConfigs`. Keep the original variant,
        // since it determines the type of the response.
        (
            original,
            Payload::Controller {
                request: decoded, ..
            },
        ) if request.to_general_variant().as_ref() == Some(&*decoded) => original,
        (_, decoded) => decoded,
    })
}

/// The frame size in bytes of a Raft or controller registration message; a small constant for any other message.
pub fn size(payload: &Payload, sender: &Rules, receiver: &Rules) -> u64 {
    let encoded = to_wire_message(payload).and_then(|(correlation_id, message)| {
        let api = message.kind().api;
        let version = version_between(api, sender, receiver)?;
        encode_frame(version, correlation_id, message).ok()
    });
    encoded.map_or(FALLBACK_FRAME_BYTES, |frame| frame.len() as u64)
}

/// The correlation id and wire message of a Raft or controller registration payload; `None` for other payloads.
pub fn to_wire_message(payload: &Payload) -> Option<(i32, Message)> {
    match payload {
        Payload::RaftRequest {
            correlation_id,
            request,
        } => Some((*correlation_id, Message::Request(request.clone()))),
        Payload::RaftResponse {
            correlation_id,
            response,
        } => Some((*correlation_id, Message::Response(response.clone()))),
        Payload::Registration {
            number,
            registration,
        } => Some((number.cast_signed(), registration_request(registration))),
        Payload::RegistrationReply { number, outcome } => {
            Some((number.cast_signed(), registration_response(outcome)))
        }
        Payload::UpdateFeatures { .. }
        | Payload::UpdateFeaturesReply { .. }
        | Payload::AskForFeatures { .. }
        | Payload::Features { .. }
        | Payload::Controller { .. }
        | Payload::ControllerReply { .. } => None,
    }
}

fn encode_frame(version: i16, correlation_id: i32, message: Message) -> Result<Bytes, EncodeError> {
    let kind = message.kind();
    match kind.side {
        Side::Request => request_frame(kind.api, version, correlation_id, message),
        Side::Response => response_frame(version, correlation_id, message),
    }
}

fn encode_and_decode(
    version: i16,
    correlation_id: i32,
    message: Message,
) -> Result<Payload, WireFault> {
    let kind = message.kind();
    let bytes = encode_frame(version, correlation_id, message)?.slice(SIZE_BYTES..);
    let (decoded_id, decoded) = if kind.side == Side::Request {
        let frame = Frame::<RequestHeader>::decode(&bytes)?;
        (frame.header.correlation_id, frame.message)
    } else {
        let frame = Frame::<ResponseHeader>::decode(kind.api, version, &bytes)?;
        (frame.header.correlation_id, frame.message)
    };
    Ok(from_wire_message(decoded_id, decoded)?)
}

/// Encodes a request with the client id `raft-client`, including the size prefix.
pub fn request_frame(
    api: Api,
    version: i16,
    correlation_id: i32,
    message: Message,
) -> Result<Bytes, EncodeError> {
    let header = RequestHeader {
        api,
        version,
        correlation_id,
        client_id: Some("raft-client".to_owned()),
        unknown_tagged_fields: TaggedFields::new(),
    };
    let frame = Frame {
        header,
        message,
        unknown_tagged_fields: UnknownTaggedFields::none(),
    };
    frame.encode()
}

/// Encodes a response in the API version of its request, including the size prefix.
pub fn response_frame(
    version: i16,
    correlation_id: i32,
    message: Message,
) -> Result<Bytes, EncodeError> {
    let header = ResponseHeader {
        correlation_id,
        unknown_tagged_fields: TaggedFields::new(),
    };
    let frame = Frame {
        header,
        message,
        unknown_tagged_fields: UnknownTaggedFields::none(),
    };
    frame.encode(version)
}

/// Converts a wire message to a payload. Fails for a controller message that is a response or is not implemented.
pub fn from_wire_message(correlation_id: i32, message: Message) -> Result<Payload, Unmodelled> {
    Ok(match message {
        Message::Controller(message) => Payload::Controller {
            number: correlation_id.cast_unsigned(),
            request: Box::new(message.into_request()?),
        },
        Message::Request(request) => Payload::RaftRequest {
            correlation_id,
            request,
        },
        Message::Response(response) => Payload::RaftResponse {
            correlation_id,
            response,
        },
        Message::ControllerRegistrationRequest(request) => Payload::Registration {
            number: correlation_id.cast_unsigned(),
            registration: Box::new(to_registration(request)),
        },
        Message::ControllerRegistrationResponse(response) => Payload::RegistrationReply {
            number: correlation_id.cast_unsigned(),
            outcome: to_outcome(response),
        },
    })
}

fn registration_request(registration: &ControllerRegistration) -> Message {
    Message::ControllerRegistrationRequest(ControllerRegistrationRequest {
        controller_id: registration.controller_id.0,
        incarnation_id: registration.incarnation_id,
        zk_migration_ready: registration.zk_migration_ready,
        listeners: registration.endpoints.iter().map(Into::into).collect(),
        features: registration.features.iter().map(Into::into).collect(),
        ..ControllerRegistrationRequest::default()
    })
}

fn to_registration(request: ControllerRegistrationRequest) -> ControllerRegistration {
    ControllerRegistration {
        controller_id: NodeId(request.controller_id),
        incarnation_id: request.incarnation_id,
        zk_migration_ready: request.zk_migration_ready,
        endpoints: request.listeners.into_iter().map(Into::into).collect(),
        features: request.features.into_iter().map(Into::into).collect(),
    }
}

fn registration_response(outcome: &Result<ControllerResponse, RequestError>) -> Message {
    let response = match outcome {
        Ok(_) => ControllerRegistrationResponse::default(),
        Err(error) => ControllerRegistrationResponse {
            error_code: error_code(error),
            error_message: Some(error.to_string()),
            ..ControllerRegistrationResponse::default()
        },
    };
    Message::ControllerRegistrationResponse(response)
}

fn to_outcome(
    response: ControllerRegistrationResponse,
) -> Result<ControllerResponse, RequestError> {
    let message = response.error_message.unwrap_or_default();
    match response.error_code {
        Errors::NONE => Ok(ControllerResponse::Done),
        Errors::NOT_CONTROLLER => Err(RequestError::NotController { active: None }),
        Errors::REQUEST_TIMED_OUT => Err(RequestError::TimedOut),
        code => Err(RequestError::Unknown(format!("{code}: {message}"))),
    }
}
