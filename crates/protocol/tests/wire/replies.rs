//! Encoding a response and decoding it with `decode_reply` restores the payload, in every API and version.

use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use protocol::api_error::{ApiError, ErrorCode};
use protocol::controller::*;
use protocol::message::{ApiKey, ApiVersionsResponseData, Errors};
use protocol::payload::{FinalizedFeatures, Payload};
use protocol::transit::{WireFault, decode_reply, response_frame, to_wire_message};
use protocol::wire::controller_rpc::{ControllerApi, ControllerMessage};
use protocol::wire::frame::SIZE_BYTES;
use protocol::wire::{Api, Message, Side};
use records::feature::ReleaseLine;
use records::wire::{Described as _, Layout};
use records::{NodeId, Uuid};
use releases::controller_api_versions;

use crate::controller::{additional_requests, requests};
use crate::{recorded, strategies};

pub(crate) type Outcome = Result<ControllerResponse, RequestError>;

pub(crate) const SAMPLE_ID: Uuid = Uuid::from_bytes([7; 16]);

/// Encodes a response without its size prefix. Its correlation id deliberately differs from the `number` that identifies the request.
pub(crate) fn encode_frame(version: i16, message: Message) -> Bytes {
    let frame = response_frame(version, 99, message).unwrap();
    frame.slice(SIZE_BYTES..)
}

pub(crate) fn round_trip(
    request: &ControllerRequest,
    version: i16,
    response: ControllerMessage,
) -> Result<Outcome, WireFault> {
    let (number, api) = (5, response.kind().api);
    let request = Box::new(request.clone());
    let frame = encode_frame(version, Message::Controller(response));
    let request = Payload::Controller { number, request };
    match decode_reply(&request, api, version, &frame)? {
        Payload::ControllerReply { number: 5, outcome } => Ok(outcome),
        other => panic!("{other:?}"),
    }
}

/// Asserts that the response `sent` arrives as `expected`.
#[track_caller]
fn assert_decoded(
    request: &ControllerRequest,
    version: i16,
    sent: &ControllerResponse,
    expected: ControllerResponse,
) {
    let message = ControllerMessage::from_request(request, version).unwrap();
    let decoded = round_trip(request, version, message.response(sent).unwrap());
    assert_eq!(decoded, Ok(Ok(expected)), "{} {version}", request.name());
}

#[track_caller]
pub(crate) fn assert_round_trip(
    request: &ControllerRequest,
    version: i16,
    response: ControllerResponse,
) {
    assert_decoded(request, version, &response.clone(), response);
}

/// Uses the name of the code as the reason, so that the error round-trips in versions without an error message.
pub(crate) fn api_error<T>(error: ErrorCode) -> Result<T, ApiError> {
    Err(ApiError::new(error, error.name()))
}

/// Each kind of request in each version of its API, as (request, version, the request as a wire message).
pub(crate) fn request_cases() -> Vec<(ControllerRequest, i16, ControllerMessage)> {
    let mut cases = Vec::new();
    for request in [requests(), additional_requests()].concat() {
        let api = ControllerApi::for_request(&request).unwrap();
        let newest = *controller_api_versions(ReleaseLine::V4_4, api as i16)
            .unwrap()
            .end();
        for version in 0..=newest {
            let request = adapt_to_version(request.clone(), version);
            let message = ControllerMessage::from_request(&request, version);
            cases.push((request, version, message.unwrap()));
        }
    }
    cases
}

/// Removes the options that an old version lacks.
fn adapt_to_version(mut request: ControllerRequest, version: i16) -> ControllerRequest {
    use ControllerRequest as Req;
    match (&mut request, version) {
        (Req::CreateConfiguredTopics(body), 0) => body.execution = Execution::Apply,
        (Req::ElectLeaders(body), 0) => body.kind = ElectionKind::Preferred,
        (Req::Reassign(body), 0) => body.replication_factor = ReplicationFactorChange::Allowed,
        (Req::BrokerHeartbeat(body), 0) => body.offline_log_dirs.clear(),
        (Req::CreateAcls(body), 0) => body[0].pattern_type = 3, // LITERAL
        (Req::DeleteAcls(body), 0) => body[0].pattern_type = 3, // LITERAL
        (Req::UpdateFeatures(body), 0) => {
            body.execution = Execution::Apply;
            body.updates[0].upgrade_type = UpgradeType::Upgrade;
        }
        (Req::AlterPartition(body), 0 | 1) => {
            body.form = TopicAddressing::ByName;
            "orders".clone_into(&mut body.topics[0].name);
            body.topics[0].partitions[0].recovery_state = 0;
        }
        _ => {}
    }
    request
}

fn topic_properties(version: i16, partitions: usize) -> TopicProperties {
    let sources = [
        ("cleanup.policy", ConfigSource::Topic),
        ("flush.ms", ConfigSource::Node),
        ("retention.bytes", ConfigSource::Cluster),
        ("retention.ms", ConfigSource::File),
        ("segment.ms", ConfigSource::Default),
    ];
    let configs = sources.map(|(name, source)| EffectiveConfig {
        name,
        value: Some("1".to_owned()),
        source,
    });
    TopicProperties {
        id: if version < 7 { Uuid::ZERO } else { SAMPLE_ID },
        partitions,
        replication_factor: 2,
        configs: configs.into_iter().filter(|_| version >= 5).collect(),
    }
}

/// A response to `request` in which each item (topic, partition, ACL and so on) has the outcome `item_result`.
pub(crate) fn sample_response(
    request: &ControllerRequest,
    version: i16,
    item_result: &Result<(), ApiError>,
) -> ControllerResponse {
    use ControllerRequest as Req;
    use ControllerResponse as Resp;
    let (name, item_result) = (|| "orders".to_owned(), || item_result.clone());
    let results_for =
        |names: [&str; 2]| names.map(|name| (name.to_owned(), item_result())).to_vec();
    let partitions = |items: [i32; 2]| {
        let outcome_of = |partition| PartitionOutcome {
            partition,
            outcome: item_result(),
        };
        items.map(outcome_of).to_vec()
    };
    let topic = |partitions| {
        let outcome = item_result().map(|()| topic_properties(version, partitions));
        Resp::TopicsCreated(vec![CreatedTopic {
            name: name(),
            outcome,
        }])
    };
    match request {
        Req::CreateTopics(_) => topic(3),
        Req::CreateConfiguredTopics(_) => topic(1),
        Req::DeleteTopics(_) => Resp::TopicsDeleted(vec![(name(), item_result())]),
        Req::CreatePartitions(_) => Resp::PartitionsCreated(results_for(["b", "a"])),
        Req::AlterScramCredentials(_) => Resp::ScramCredentialsAltered(results_for(["b", "a"])),
        Req::SetConfigs(body) => Resp::Configs {
            resource: body.resource.clone(),
            outcome: item_result(),
        },
        Req::AlterConfigs(body) => {
            Resp::ConfigsAltered(vec![(body.resources[0].0.clone(), item_result())])
        }
        Req::AlterClientQuotas(body) => {
            Resp::ClientQuotasAltered(vec![(body.entries[0].0.clone(), item_result())])
        }
        Req::CreateAcls(_) => Resp::AclsCreated(vec![item_result()]),
        Req::DeleteAcls(_) => {
            let acl = Acl::new((2, name(), 3), ("User:b".to_owned(), "*".to_owned(), 5, 2));
            Resp::AclsDeleted(vec![item_result().map(|()| vec![acl])])
        }
        Req::ElectLeaders(_) => Resp::LeadersElected(vec![(name(), partitions([0, 2]))]),
        Req::Reassign(body) => Resp::Reassigned {
            replication_factor: body.replication_factor,
            topics: vec![(name(), partitions([0, 1]))],
        },
        Req::AssignReplicas(_) => {
            Resp::ReplicasAssigned(vec![(SAMPLE_ID, vec![(SAMPLE_ID, partitions([1, 2]))])])
        }
        Req::AlterPartition(_) => {
            let outcome = item_result().map(|()| PartitionState {
                leader: 11,
                leader_epoch: 2,
                isr: vec![11, 12],
                recovery_state: i8::from(version > 0),
                partition_epoch: 4,
            });
            Resp::PartitionsAltered(vec![(
                SAMPLE_ID,
                vec![PartitionOutcome {
                    partition: 1,
                    outcome,
                }],
            )])
        }
        Req::UpdateFeatures(_) if version < 2 => {
            Resp::Features([(name(), item_result().map_err(RequestError::Refused))].into())
        }
        _ => response_without_items(request),
    }
}

fn response_without_items(request: &ControllerRequest) -> ControllerResponse {
    use ControllerRequest as Req;
    use ControllerResponse as Resp;
    match request {
        Req::UpdateFeatures(_) => Resp::FeaturesUpdated,
        Req::RegisterBroker(_) => Resp::BrokerRegistered { epoch: 17 },
        Req::AllocateProducerIds { .. } => Resp::ProducerIds {
            first: 2000,
            count: 1000,
        },
        Req::BrokerHeartbeat(_) => Resp::Heartbeat(HeartbeatReply {
            is_caught_up: true,
            is_fenced: false,
            in_controlled_shutdown: true,
            should_shut_down: false,
        }),
        _ => Resp::Done,
    }
}

#[test]
fn results_round_trip() {
    for (request, version, _) in request_cases() {
        for item_result in [Ok(()), api_error(ErrorCode::InvalidConfig)] {
            let result = sample_response(&request, version, &item_result);
            assert_round_trip(&request, version, result);
        }
    }
}

#[test]
fn controlled_shutdown_is_inferred_only_while_waiting_to_stop() {
    let is_heartbeat = |request: &_| matches!(request, ControllerRequest::BrokerHeartbeat(_));
    for (requested_state, is_stopping) in [
        (RequestedBrokerState::Serve, false),
        (RequestedBrokerState::ShutDown, true),
    ] {
        let mut request = requests().into_iter().find(is_heartbeat).unwrap();
        if let ControllerRequest::BrokerHeartbeat(heartbeat) = &mut request {
            heartbeat.wish = requested_state;
        }
        let result = ControllerResponse::Heartbeat(HeartbeatReply {
            is_caught_up: false,
            is_fenced: is_stopping,
            in_controlled_shutdown: false,
            should_shut_down: is_stopping,
        });
        assert_round_trip(&request, 1, result);
    }
}

#[test]
fn topics_are_in_the_order_of_the_request() {
    let names = ["c", "a", "b"].map(str::to_owned);
    let new_topic = |name| NewTopic {
        name,
        partitions: 3,
        replication_factor: 2,
    };
    let deleted = |order: [usize; 3]| {
        let outcomes = [
            Ok(()),
            api_error(ErrorCode::UnknownTopicOrPartition),
            Ok(()),
        ];
        let items = order.map(|index| (names[index].clone(), outcomes[index].clone()));
        ControllerResponse::TopicsDeleted(items.to_vec())
    };
    let created = |order: [usize; 3]| {
        let items = order.map(|index| CreatedTopic {
            name: names[index].clone(),
            outcome: Ok(topic_properties(6, index)),
        });
        ControllerResponse::TopicsCreated(items.to_vec())
    };
    let check = |request, sent, expected| assert_decoded(&request, 6, &sent, expected);
    let delete = |order: &[usize]| {
        ControllerRequest::DeleteTopics(order.iter().map(|index| names[*index].clone()).collect())
    };
    let create = |order: &[usize]| {
        ControllerRequest::CreateTopics(
            order
                .iter()
                .map(|index| new_topic(names[*index].clone()))
                .collect(),
        )
    };
    check(delete(&[0, 1, 2]), deleted([2, 0, 1]), deleted([0, 1, 2]));
    check(create(&[0, 1, 2]), created([2, 0, 1]), created([0, 1, 2]));
    // If a request repeats a topic name, Kafka returns one result for it.
    // Both forms decode. For `CreateTopics`, the repeated topic comes last in the decoded response.
    check(
        delete(&[0, 1, 0, 2]),
        deleted([2, 0, 1]),
        deleted([0, 1, 2]),
    );
    check(delete(&[0, 1, 0]), deleted([0, 1, 0]), deleted([0, 1, 0]));
    check(
        create(&[0, 1, 0, 2]),
        created([2, 0, 1]),
        created([1, 2, 0]),
    );
}

#[test]
fn a_feature_update_decodes_to_its_dedicated_payload() {
    for (request, version, message) in request_cases() {
        let ControllerRequest::UpdateFeatures(update) = request.clone() else {
            continue;
        };
        let (number, result) = (3, sample_response(&request, version, &Ok(())));
        let frame = encode_frame(
            version,
            Message::Controller(message.response(&result).unwrap()),
        );
        let request = Payload::UpdateFeatures { number, update };
        let outcome = Ok(result);
        assert_eq!(
            decode_reply(&request, message.kind().api, version, &frame),
            Ok(Payload::UpdateFeaturesReply { number, outcome })
        );
    }
}

#[test]
fn controller_registration_replies_round_trip() {
    let registration = Box::new(ControllerRegistration {
        controller_id: NodeId(1),
        incarnation_id: SAMPLE_ID,
        zk_migration_ready: false,
        endpoints: Vec::new(),
        features: Vec::new(),
    });
    let number = 4;
    let request = Payload::Registration {
        number,
        registration,
    };
    for outcome in [
        Ok(ControllerResponse::Done),
        Err(RequestError::NotController { active: None }),
        Err(RequestError::TimedOut),
        Err(ApiError::new(ErrorCode::UnsupportedVersion, "too old").into()),
    ] {
        let sent = Payload::RegistrationReply { number, outcome };
        let frame = encode_frame(0, to_wire_message(&sent).unwrap().1);
        assert_eq!(
            decode_reply(&request, Api::ControllerRegistration, 0, &frame),
            Ok(sent)
        );
    }
}

pub(crate) fn decode_api_versions_reply(
    body: &ApiVersionsResponseData,
    version: i16,
) -> Result<Payload, WireFault> {
    let mut bytes = 99_i32.to_be_bytes().to_vec();
    body.write_fields(Layout::for_version(version, 3), &mut bytes)
        .unwrap();
    let request = Payload::api_versions_request(2);
    decode_reply(&request, ApiKey::ApiVersions.into(), version, &bytes.into())
}

#[test]
fn finalized_features_omit_kraft_version() {
    let levels_without_kraft = BTreeMap::from([("metadata.version".to_owned(), 21)]);
    for version in 0..=5 {
        for epoch in [None, Some(0), Some(12)] {
            let levels = levels_without_kraft
                .clone()
                .into_iter()
                .chain([("kraft.version".to_owned(), 1)]);
            let body = ApiVersionsResponseData::new(Errors::NONE, [(18, 0..=5)]);
            let features = match version {
                0..3 => FinalizedFeatures::default(),
                _ => FinalizedFeatures {
                    epoch,
                    levels: levels_without_kraft.clone(),
                },
            };
            assert_eq!(
                decode_api_versions_reply(&body.with_finalized_features(epoch, levels), version),
                Ok(Payload::Features {
                    number: 2,
                    features
                })
            );
        }
    }
}

#[test]
fn recorded_raft_responses_take_the_correlation_id_of_the_request() {
    let (mut runner, mut apis) = (TestRunner::deterministic(), Vec::new());
    for sample in recorded::encoded() {
        let kind = sample.kind;
        let (Api::Raft(api), Side::Response) = (kind.api, kind.side) else {
            continue;
        };
        let request_tree = strategies::message(kind.api.request()).new_tree(&mut runner);
        let (decoded, unknown) = sample.decode();
        let (Message::Request(request), Message::Response(response)) =
            (request_tree.unwrap().current(), decoded)
        else {
            panic!("{}", sample.label);
        };
        let correlation_id = 1234;
        let request = Payload::RaftRequest {
            correlation_id,
            request,
        };
        let expected = Payload::RaftResponse {
            correlation_id,
            response,
        };
        assert_eq!(
            decode_reply(&request, kind.api, sample.version, &sample.frame()).ok(),
            unknown.is_empty().then_some(expected),
            "{}",
            sample.label
        );
        apis.push(api);
    }
    assert!(ApiKey::ALL.iter().all(|api| apis.contains(api)));
}

#[test]
fn config_results_list_duplicates_first_and_then_follow_the_request() {
    let resource = |name: &str| ConfigResource {
        kind: ResourceKind::Topic,
        name: name.to_owned(),
    };
    let results = |names: [&str; 3]| {
        ControllerResponse::ConfigsAltered(names.map(|name| (resource(name), Ok(()))).into())
    };
    let resources = ["c", "b", "a", "b"].map(|name| (resource(name), Vec::new()));
    for build in [AlterConfigs::new, AlterConfigs::legacy] {
        let request = ControllerRequest::AlterConfigs(build(resources.to_vec(), Execution::Apply));
        assert_decoded(
            &request,
            1,
            &results(["a", "c", "b"]),
            results(["b", "c", "a"]),
        );
    }
}
