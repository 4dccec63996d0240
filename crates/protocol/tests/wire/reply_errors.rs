//! Responses with errors, and responses that `ControllerResponse` cannot represent.

use std::assert_matches;
use std::fmt::Debug;

use protocol::api_error::{ApiError, ErrorCode};
use protocol::controller::*;
use protocol::message::{ApiKey, ApiVersionsResponseData, Errors, Request, Response};
use protocol::payload::{Payload, error_code};
use protocol::transit::{WireFault, decode_reply};
use protocol::wire::controller_rpc::*;
use protocol::wire::frame::{Frame, ResponseHeader, SIZE_BYTES};
use protocol::wire::{Api, Message};
use records::NodeId;

use crate::replies::{
    Outcome, api_error, assert_round_trip, decode_api_versions_reply, encode_frame, request_cases,
    round_trip, sample_response,
};

/// The first sample request of `api` in its newest version, as (request, version, wire message).
fn newest_case(api: ControllerApi) -> (ControllerRequest, i16, ControllerMessage) {
    let all = request_cases().into_iter();
    let matching = all.filter(|(request, ..)| ControllerApi::for_request(request) == Some(api));
    matching.min_by_key(|(_, version, _)| -version).unwrap()
}

#[track_caller]
fn assert_fault(result: Result<impl Debug, WireFault>, text: &str) {
    let fault = result.unwrap_err().to_string();
    assert!(fault.contains(text), "{fault}");
}

fn round_trip_failure(
    (request, version, message): &(ControllerRequest, i16, ControllerMessage),
    code: Errors,
) -> Result<Outcome, WireFault> {
    let response = message.error_response_for_version(*version, code, "why");
    round_trip(request, *version, response.unwrap())
}

#[test]
fn error_codes_are_preserved_or_fail_to_decode() {
    for case in request_cases() {
        let (request, version, _) = &case;
        let codes = Errors::ALL.iter().copied().chain([Errors(999)]);
        for code in codes.filter(|code| *code != Errors::NONE) {
            let label = format!("{} {version} {code}", request.name());
            let decoded_code = match round_trip_failure(&case, code) {
                Ok(Err(error)) => error_code(&error),
                Ok(Ok(response)) => response.first_error().expect(&label).error.into(),
                Err(fault) => {
                    assert!(
                        ErrorCode::ALL.iter().all(|known| known.code() != code.0),
                        "{label}"
                    );
                    assert!(
                        fault.to_string().contains(&format!("({})", code.0)),
                        "{fault}"
                    );
                    continue;
                }
            };
            assert_eq!(decoded_code, code, "{label}");
        }
    }
}

#[test]
fn any_request_can_fail_as_a_whole() {
    for case in request_cases() {
        let error = |code| round_trip_failure(&case, code).unwrap().unwrap_err();
        assert_eq!(
            error(Errors::NOT_CONTROLLER),
            RequestError::NotController { active: None }
        );
        assert_eq!(error(Errors::REQUEST_TIMED_OUT), RequestError::TimedOut);
        assert_matches!(
            error(Errors::UNKNOWN_SERVER_ERROR),
            RequestError::Unknown(_)
        );
    }
}

#[test]
fn a_policy_violation_fails_the_whole_request_if_the_api_has_a_record_limit() {
    use ControllerRequest as Req;
    for case in request_cases() {
        let has_limit = !matches!(
            case.0,
            Req::DeleteTopics(_)
                | Req::SetConfigs(_)
                | Req::DeleteAcls(_)
                | Req::AlterScramCredentials(_)
        );
        let outcome = round_trip_failure(&case, Errors::POLICY_VIOLATION);
        assert_eq!(outcome.unwrap().is_err(), has_limit, "{}", case.0.name());
    }
}

#[test]
fn errors_keep_their_variant_and_message() {
    use ControllerApi as Rpc;
    let refusal = |code| RequestError::Refused(ApiError::new(code, "why"));
    let stale_epoch = api_error::<()>(ErrorCode::StaleBrokerEpoch).unwrap_err();
    let (reason, controller) = ("INVALID_REGISTRATION".to_owned(), NodeId(3));
    for (api, error) in [
        (Rpc::CreateTopics, RequestError::Unknown("why".to_owned())),
        (
            Rpc::UpdateFeatures,
            refusal(ErrorCode::InvalidUpdateVersion),
        ),
        (Rpc::DeleteAcls, refusal(ErrorCode::InvalidRequest)),
        (Rpc::BrokerHeartbeat, stale_epoch.into()),
        (
            Rpc::BrokerRegistration,
            RequestError::InvalidRegistration { reason },
        ),
        (
            Rpc::UnregisterController,
            RequestError::ControllerIdNotRegistered { controller },
        ),
        (
            Rpc::UnregisterController,
            RequestError::InvalidRequest {
                reason: "why".to_owned(),
            },
        ),
    ] {
        let outcome = round_trip_failure(&newest_case(api), error_code(&error));
        assert_eq!(outcome, Ok(Err(error)));
    }
    let case = newest_case(Rpc::CreateTopics);
    let outcome = round_trip_failure(&case, Errors::TOPIC_ALREADY_EXISTS);
    assert_eq!(
        outcome.unwrap().unwrap().first_error().unwrap().reason,
        "why"
    );
}

#[test]
fn item_errors_do_not_fail_the_request() {
    let (request, version, _) = newest_case(ControllerApi::CreatePartitions);
    let items = [
        ("a", api_error(ErrorCode::UnknownServerError)),
        ("b", Ok(())),
    ];
    let items = items
        .map(|(name, outcome)| (name.to_owned(), outcome))
        .to_vec();
    assert_round_trip(
        &request,
        version,
        ControllerResponse::PartitionsCreated(items),
    );

    // If a partition leader sends a newer epoch than the controller knows, only that partition gets `NOT_CONTROLLER`.
    let (request, version, _) = newest_case(ControllerApi::AlterPartition);
    assert_round_trip(
        &request,
        version,
        sample_response(&request, version, &api_error(ErrorCode::NotController)),
    );

    let filter = Acl::new((0, None, 3), (None, None, 1, 1));
    let result = ControllerResponse::AclsDeleted(vec![api_error(ErrorCode::InvalidRequest)]);
    assert_round_trip(&ControllerRequest::DeleteAcls(vec![filter]), 3, result);
}

/// For each `mutation => text` row, mutates a successful response and expects a decoding error that contains `text`.
macro_rules! assert_mutations_fail {
    ($api:ident, $response:ident, |$body:ident| { $($change:expr => $text:literal,)+ }) => {$({
        let (request, version, message) = newest_case(ControllerApi::$api);
        let mut response = message
            .response(&sample_response(&request, version, &Ok(())))
            .unwrap();
        if let ControllerMessage::$response($body) = &mut response {
            $change;
        }
        assert_fault(round_trip(&request, version, response), $text);
    })+};
}

#[test]
fn a_missing_or_unrequested_result_is_rejected() {
    assert_mutations_fail!(DeleteTopics, DeleteTopicsResponse, |data| {
        data.responses.clear() => "none for \"orders\"",
        data.responses.push(data.responses[0].clone()) => "one result",
    });
    assert_mutations_fail!(CreateTopics, CreateTopicsResponse, |data| {
        data.topics.push(CreatedTopicData::default()) => "only parts",
    });
    assert_mutations_fail!(CreateAcls, CreateAclsResponse, |data| {
        data.results.clear() => "none for 0",
    });
    assert_mutations_fail!(ElectLeaders, ElectLeadersResponse, |data| {
        data.replica_election_results[0].partition_result.pop() => "none for",
    });
    assert_mutations_fail!(AssignReplicasToDirs, AssignReplicasToDirsResponse, |data| {
        data.directories.clear() => "none for",
    });
    let (request, ..) = newest_case(ControllerApi::UpdateFeatures);
    let empty = ControllerMessage::UpdateFeaturesResponse(UpdateFeaturesResponse::default());
    assert_fault(round_trip(&request, 1, empty), "none for");
}

#[test]
fn unrepresentable_content_is_rejected() {
    fn config(data: &mut CreateTopicsResponse) -> &mut CreatedConfig {
        &mut data.topics[0].configs.as_mut().unwrap()[0]
    }
    assert_mutations_fail!(CreateTopics, CreateTopicsResponse, |data| {
        config(data).name.push('x') => "CreateTopicsResponse.topics.configs.name",
        config(data).config_source = 6 => "configSource",
        config(data).read_only = true => "readOnly",
        config(data).is_sensitive = true => "isSensitive",
        data.topics[0].num_partitions = -1 => "numPartitions",
        data.topics[0].topic_config_error_code = Errors::TOPIC_AUTHORIZATION_FAILED => "topicConfigErrorCode",
    });
    assert_mutations_fail!(DeleteTopics, DeleteTopicsResponse, |data| {
        data.responses[0].name = None => "a name",
    });
    assert_mutations_fail!(DeleteAcls, DeleteAclsResponse, |data| {
        data.filter_results[0].matching_acls[0].error_code = Errors::UNKNOWN_SERVER_ERROR => "matchingAcls",
    });
    assert_mutations_fail!(CreatePartitions, CreatePartitionsResponse, |data| {
        data.results[0].error_code = Errors::REQUEST_TIMED_OUT => "REQUEST_TIMED_OUT",
    });
    assert_mutations_fail!(BrokerHeartbeat, BrokerHeartbeatResponse, |data| {
        data.throttle_time_ms = 5 => "throttleTimeMs",
    });
}

#[test]
fn api_versions_with_an_error_or_a_finalized_level_range_is_rejected() {
    let data = ApiVersionsResponseData::new(Errors::INVALID_REQUEST, []);
    assert_fault(decode_api_versions_reply(&data, 4), "INVALID_REQUEST");
    let data = ApiVersionsResponseData::new(Errors::NONE, []);
    let mut data = data.with_finalized_features(Some(1), [("a".to_owned(), 2)]);
    data.finalized_features[0].min_version_level = 1;
    assert_fault(decode_api_versions_reply(&data, 4), "one level");
}

#[test]
fn unknown_tagged_fields_are_rejected() {
    let (request, version, message) = newest_case(ControllerApi::DeleteTopics);
    let response = message
        .response(&sample_response(&request, version, &Ok(())))
        .unwrap();
    let (api, bytes) = (
        message.kind().api,
        encode_frame(version, Message::Controller(response)),
    );
    let request = Payload::Controller {
        number: 1,
        request: Box::new(request),
    };
    for struct_path in ["header", "", "responses[0]"] {
        let mut frame = Frame::<ResponseHeader>::decode(api, version, &bytes).unwrap();
        match struct_path {
            "header" => frame.header.unknown_tagged_fields.push(9, "x".into()),
            _ => frame.unknown_tagged_fields.push(struct_path, 9, "x".into()),
        }
        let frame = frame.encode(version).unwrap().slice(SIZE_BYTES..);
        let text = format!("{struct_path}.taggedFields: expected a known tag, found 9");
        assert_fault(decode_reply(&request, api, version, &frame), &text);
    }
    for length in 0..bytes.len() {
        assert!(decode_reply(&request, api, version, &bytes.slice(..length)).is_err());
    }
}

#[test]
fn the_response_of_another_api_is_rejected() {
    let (_, version, message) = newest_case(ControllerApi::UnregisterBroker);
    let response = message.response(&ControllerResponse::Done).unwrap();
    let other = ControllerRequest::UnregisterController(NodeId(3));
    assert_fault(
        round_trip(&other, version, response),
        "unregisterController",
    );

    let vote = encode_frame(
        0,
        Message::Response(Response::failed(ApiKey::Vote, Errors::INVALID_REQUEST)),
    );
    for request in [
        Payload::RaftRequest {
            correlation_id: 1,
            request: Request::DescribeQuorum,
        },
        Payload::api_versions_request(1),
    ] {
        assert_fault(
            decode_reply(&request, Api::Raft(ApiKey::Vote), 0, &vote),
            request.kind(),
        );
    }
}
