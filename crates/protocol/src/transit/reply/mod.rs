//! Converts a response frame to the payload that a modelled node would send.

mod content;
mod content_results;
mod outcome;
mod partition_results;
mod status;

use std::collections::BTreeMap;

use bytes::Bytes;
use records::feature::KRAFT_VERSION;
use records::wire::{Described as _, Layout, Path, Reader};

use self::content::{Read, unexpected, unused};
use self::outcome::{other_api, outcome};
use super::WireFault;
use crate::controller::ControllerRequest;
use crate::message::{ApiKey, ApiVersionsResponseForm, Errors};
use crate::payload::{FinalizedFeatures, Payload};
use crate::wire::frame::{Frame, ResponseHeader};
use crate::wire::{Api, DecodeError, Message};

/// The payload that a modelled node would send in place of `frame`, a response without its size prefix. It answers `request`, which was
/// sent as `api` in `version`. The payload has the number of `request`, whatever the correlation id of the frame is.
///
/// Errors keep their code. An error whose variant of [`RequestError`](crate::controller::RequestError) needs more than the wire
/// has is `Refused`. A version without the id or the configs of a new topic gives the zero id and no configs. The versions of
/// `UPDATE_FEATURES` before 2 always give a result for each feature.
///
/// Unknown tagged fields, results that do not match the parts of the request, and codes or content that the types cannot express
/// are faults.
pub fn reply(
    request: &Payload,
    api: Api,
    version: i16,
    frame: &Bytes,
) -> Result<Payload, WireFault> {
    let read = Frame::<ResponseHeader>::decode(api, version, frame)?;
    let payload =
        without_unknown_fields(read).and_then(|message| payload(request, message, version, frame));
    Ok(payload.map_err(|mut error| {
        if let DecodeError::Content { field, .. } = &mut error {
            *field = format!("{}.{field}", api.response());
        }
        error
    })?)
}

fn without_unknown_fields(frame: Frame<ResponseHeader>) -> Read<Message> {
    let header = ("header", &frame.header.unknown_tagged_fields);
    for (within, fields) in [header]
        .into_iter()
        .chain(frame.unknown_tagged_fields.iter())
    {
        if let Some(field) = fields.as_slice().first() {
            let path = format!("{within}.taggedFields");
            let path = path.trim_start_matches('.');
            return Err(unexpected(path, "a known tag", field.tag));
        }
    }
    Ok(frame.message)
}

fn payload(request: &Payload, response: Message, version: i16, frame: &Bytes) -> Read<Payload> {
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
        (Payload::AskForFeatures { number }, Message::Response(response))
            if response.api() == ApiKey::ApiVersions =>
        {
            Payload::Features {
                number: *number,
                features: finalized_features(version, frame)?,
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
                outcome: outcome(&request, &response, version)?,
            }
        }
        (Payload::UpdateFeatures { number, update }, response) => {
            let request = ControllerRequest::UpdateFeatures(update.clone());
            Payload::UpdateFeaturesReply {
                number: *number,
                outcome: outcome(&request, &response, version)?,
            }
        }
        (Payload::Controller { number, request }, response) => Payload::ControllerReply {
            number: *number,
            outcome: outcome(request, &response, version)?,
        },
        _ => return Err(other_api(request.kind())),
    })
}

/// Reads the frame again, because raft's type for this response does not keep the finalized features.
fn finalized_features(version: i16, frame: &Bytes) -> Read<FinalizedFeatures> {
    let api = Api::from(ApiKey::ApiVersions);
    let layout = Layout::of(version, api.first_flexible_version());
    // In every version of this API, the header is only the correlation id.
    let mut input = Reader::shared(frame, size_of::<i32>());
    let root = Path::Root(api.response().name());
    let form = ApiVersionsResponseForm::read_fields(&root, layout, &mut input)?;
    if form.error_code != Errors::NONE {
        let code = form.error_code;
        return Err(unexpected("errorCode", "no error", format_args!("{code}")));
    }
    unused("throttleTimeMs", form.throttle_time_ms)?;
    let mut levels = BTreeMap::new();
    for feature in form.finalized_features {
        let level = feature.max_version_level;
        if feature.min_version_level != level {
            return Err(unexpected("finalizedFeatures", "one level", feature));
        }
        if feature.name != KRAFT_VERSION {
            levels.insert(feature.name, level);
        }
    }
    let epoch = Some(form.finalized_features_epoch).filter(|epoch| *epoch != -1);
    Ok(FinalizedFeatures { epoch, levels })
}
