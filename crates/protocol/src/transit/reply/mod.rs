//! Converts a response frame to the payload that a simulated node would send.

mod outcome;
mod partition_results;
mod resource_results;
mod status;
mod validation;

use std::collections::BTreeMap;

use bytes::Bytes;
use records::feature::KRAFT_VERSION;
use records::wire::{Described as _, Layout, Path, Reader};

use self::outcome::{api_mismatch, to_outcome};
use self::validation::{DecodeResult, require_default, unexpected};
use super::WireFault;
use crate::controller::ControllerRequest;
use crate::message::{ApiKey, ApiVersionsResponseData, Errors};
use crate::payload::{FinalizedFeatures, Payload};
use crate::wire::frame::{Frame, ResponseHeader};
use crate::wire::{Api, DecodeError, Message};

/// Decodes `frame`, a real node's response without its size prefix, to the payload that a simulated node would send.
/// `request` was sent as `api` in `version`. The result has the correlation id of `request`, not that of the frame.
///
/// Errors keep their code. If the wire lacks the fields of the matching
/// [`RequestError`](crate::controller::RequestError) variant, the catch-all `RequestError::Refused` is used. A created topic has
/// a zero id before version 7 of `CREATE_TOPICS`, and no configs before version 5. `UPDATE_FEATURES` has per-feature results up to v1.
///
/// Fails on unknown tagged fields, on results that do not match the requested items, and on values that [`Payload`] cannot hold.
pub fn decode_reply(
    request: &Payload,
    api: Api,
    version: i16,
    frame: &Bytes,
) -> Result<Payload, WireFault> {
    let decoded = Frame::<ResponseHeader>::decode(api, version, frame)?;
    let payload = reject_unknown_fields(decoded)
        .and_then(|message| to_payload(request, message, version, frame));
    Ok(payload.map_err(|mut error| {
        if let DecodeError::Content { field, .. } = &mut error {
            *field = format!("{}.{field}", api.response());
        }
        error
    })?)
}

fn reject_unknown_fields(frame: Frame<ResponseHeader>) -> DecodeResult<Message> {
    let header = ("header", &frame.header.unknown_tagged_fields);
    for (parent, fields) in [header]
        .into_iter()
        .chain(frame.unknown_tagged_fields.iter())
    {
        if let Some(field) = fields.as_slice().first() {
            let path = format!("{parent}.taggedFields");
            let path = path.trim_start_matches('.');
            return Err(unexpected(path, "a known tag", field.tag));
        }
    }
    Ok(frame.message)
}

fn to_payload(
    request: &Payload,
    response: Message,
    version: i16,
    frame: &Bytes,
) -> DecodeResult<Payload> {
    Ok(match (request, response) {
        (
            Payload::RaftRequest {
                correlation_id,
                request,
            },
            Message::Response(response),
        ) if request.api() == response.api() => Payload::RaftResponse {
            correlation_id: *correlation_id,
            response,
        },
        // An `ApiVersions` request that a client sent to read the finalized features.
        (Payload::AskForFeatures { number }, Message::Response(response))
            if response.api() == ApiKey::ApiVersions =>
        {
            Payload::Features {
                number: *number,
                features: decode_finalized_features(version, frame)?,
            }
        }
        (
            Payload::Registration {
                number,
                registration,
            },
            response,
        ) => {
            let request = ControllerRequest::RegisterController((**registration).clone());
            Payload::RegistrationReply {
                number: *number,
                outcome: to_outcome(&request, &response, version)?,
            }
        }
        (Payload::UpdateFeatures { number, update }, response) => {
            let request = ControllerRequest::UpdateFeatures(update.clone());
            Payload::UpdateFeaturesReply {
                number: *number,
                outcome: to_outcome(&request, &response, version)?,
            }
        }
        (Payload::Controller { number, request }, response) => Payload::ControllerReply {
            number: *number,
            outcome: to_outcome(request, &response, version)?,
        },
        _ => return Err(api_mismatch(request.kind())),
    })
}

/// Decodes the frame a second time, because `ApiVersionsResponse` drops the finalized features.
fn decode_finalized_features(version: i16, frame: &Bytes) -> DecodeResult<FinalizedFeatures> {
    let api = Api::from(ApiKey::ApiVersions);
    let layout = Layout::for_version(version, api.first_flexible_version());
    // In every version of this API, the header is only the correlation id.
    let mut input = Reader::shared(frame, size_of::<i32>());
    let root = Path::Root(api.response().name());
    let data = ApiVersionsResponseData::read_fields(&root, layout, &mut input)?;
    if data.error_code != Errors::NONE {
        let code = data.error_code;
        return Err(unexpected("errorCode", "no error", format_args!("{code}")));
    }
    require_default("throttleTimeMs", data.throttle_time_ms)?;
    let mut levels = BTreeMap::new();
    for feature in data.finalized_features {
        let level = feature.max_version_level;
        if feature.min_version_level != level {
            return Err(unexpected("finalizedFeatures", "one level", feature));
        }
        if feature.name != KRAFT_VERSION {
            levels.insert(feature.name, level);
        }
    }
    let epoch = Some(data.finalized_features_epoch).filter(|epoch| *epoch != -1);
    Ok(FinalizedFeatures { epoch, levels })
}
