//! The controller's RPCs: the kafka-protocol crate reads the same bytes, and a typed request survives its frame.

use kafka_protocol::messages as theirs;
use protocol::controller::*;
use protocol::wire::controller_rpc::*;
use protocol::wire::{self, Api, Message, Side, version_between};
use records::feature::{Line, VersionRange};
use records::{NodeId, Uuid};
use releases::{Release, controller_api_versions};

use crate::library::{Again, both};

/// `None` for the RPC of 4.4 that the crate lacks. It has the versions of 4.0 and, for reassignments, those of 4.1.
fn library(api: ControllerApi, side: Side) -> Option<Again> {
    macro_rules! pairs {
        ($($api:ident: $request:ident, $response:ident;)*) => {
            match api { $(ControllerApi::$api => Some(both::<theirs::$request, theirs::$response>(side)),)* _ => None }
        };
    }
    pairs! {
        CreateTopics: CreateTopicsRequest, CreateTopicsResponse;
        DeleteTopics: DeleteTopicsRequest, DeleteTopicsResponse;
        ElectLeaders: ElectLeadersRequest, ElectLeadersResponse;
        IncrementalAlterConfigs: IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse;
        AlterPartitionReassignments: AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse;
        AlterPartition: AlterPartitionRequest, AlterPartitionResponse;
        UpdateFeatures: UpdateFeaturesRequest, UpdateFeaturesResponse;
        BrokerRegistration: BrokerRegistrationRequest, BrokerRegistrationResponse;
        BrokerHeartbeat: BrokerHeartbeatRequest, BrokerHeartbeatResponse;
        UnregisterBroker: UnregisterBrokerRequest, UnregisterBrokerResponse;
        AllocateProducerIds: AllocateProducerIdsRequest, AllocateProducerIdsResponse;
        AssignReplicasToDirs: AssignReplicasToDirsRequest, AssignReplicasToDirsResponse;
    }
}

fn requests() -> Vec<ControllerRequest> {
    let (id, name) = (Uuid::from_bytes([7; 16]), || "orders".to_owned());
    let in_sync = InSync {
        partition: 1,
        leader_epoch: 2,
        partition_epoch: 3,
        isr: vec![(11, 5)],
        recovery_state: 1,
    };
    vec![
        ControllerRequest::CreateTopics(vec![NewTopic {
            name: name(),
            partitions: 3,
            replication_factor: 2,
        }]),
        ControllerRequest::DeleteTopics(vec![name()]),
        ControllerRequest::ElectLeaders(ElectLeaders {
            kind: ElectionKind::Unclean,
            partitions: vec![(name(), vec![0, 2])],
        }),
        ControllerRequest::SetConfigs(SetConfigs {
            resource: ConfigResource {
                kind: ResourceKind::Topic,
                name: name(),
            },
            values: vec![("retention.ms".to_owned(), "1".to_owned())],
        }),
        ControllerRequest::Reassign(Reassign {
            replication_factor: FactorChange::Refused,
            topics: vec![(name(), vec![(0, None), (1, Some(vec![11, 12]))])],
        }),
        ControllerRequest::AlterPartition(AlterPartition {
            broker: 11,
            broker_epoch: 5,
            form: AlterPartitionForm::ById,
            topics: vec![AlteredTopic {
                name: String::new(),
                id,
                partitions: vec![in_sync],
            }],
        }),
        ControllerRequest::UpdateFeatures(UpdateFeatures {
            updates: vec![FeatureUpdate {
                feature: name(),
                level: 4,
                upgrade_type: UpgradeType::UnsafeDowngrade,
            }],
            execution: Execution::ValidateOnly,
        }),
        ControllerRequest::RegisterBroker(BrokerRegistration {
            broker_id: NodeId(11),
            incarnation_id: id,
            endpoints: vec![Endpoint {
                name: name(),
                host: "host".to_owned(),
                port: 9092,
                security_protocol: 1,
            }],
            features: vec![(name(), VersionRange { min: 1, max: 2 })],
            log_dirs: vec![id],
            previous_epoch: Some(4),
        }),
        ControllerRequest::BrokerHeartbeat(BrokerHeartbeat {
            broker_id: NodeId(11),
            broker_epoch: 5,
            metadata_offset: 9,
            wish: BrokerWish::ShutDown,
            offline_log_dirs: vec![id],
            cordoned_log_dirs: None,
        }),
        ControllerRequest::UnregisterBroker(NodeId(11)),
        ControllerRequest::AllocateProducerIds {
            broker: NodeId(11),
            broker_epoch: 5,
        },
        ControllerRequest::AssignReplicas(AssignReplicas {
            broker: 11,
            broker_epoch: 5,
            directories: vec![(id, vec![(id, vec![1, 2])])],
        }),
        ControllerRequest::UnregisterController(NodeId(3)),
    ]
}

#[test]
fn every_request_survives_its_bytes_and_the_library_agrees() {
    let apis: Vec<_> = requests().iter().filter_map(ControllerApi::of).collect();
    assert_eq!(apis, ControllerApi::ALL);
    for (request, api) in requests().into_iter().zip(apis) {
        let versions = |line| {
            controller_api_versions(line, api as i16)
                .into_iter()
                .flatten()
        };
        let newest = versions(Line::V4_4).max().unwrap();
        for version in 0..=newest {
            let Some(form) = ControllerMessage::of_request(&request, version) else {
                assert!(version < newest, "{api:?}");
                continue;
            };
            let bytes = wire::encode(&Message::Controller(form.clone()), version).unwrap();
            let read = wire::decode(Api::from(api).request(), version, &bytes);
            assert_eq!(read, Ok(Message::Controller(form.clone())));
            if version == newest {
                assert_eq!(form.into_request(), Ok(request.clone()));
            }
            if let Some(again) =
                library(api, Side::Request).filter(|_| versions(Line::V4_1).any(|it| it == version))
            {
                assert_eq!(
                    again(bytes.clone(), version),
                    Ok(bytes),
                    "{api:?} {version}"
                );
            }
        }
    }
}

/// The library writes a response with one element in each array. `schemas` covers the responses of the other RPCs.
#[test]
fn responses_of_the_library_are_read_and_written_back() {
    use kafka_protocol::protocol::Encodable;
    use theirs::{
        alter_partition_reassignments_response as moved, elect_leaders_response as elected,
    };
    fn check(api: ControllerApi, response: &impl Encodable) {
        for version in controller_api_versions(Line::V4_1, api as i16).unwrap() {
            let mut bytes = Vec::new();
            response.encode(&mut bytes, version).unwrap();
            let read = wire::decode(Api::from(api).response(), version, &bytes.clone().into());
            assert_eq!(
                wire::encode(&read.unwrap(), version).unwrap(),
                bytes,
                "{api:?} {version}"
            );
        }
    }
    let deleted = theirs::delete_topics_response::DeletableTopicResult::default();
    check(
        ControllerApi::DeleteTopics,
        &theirs::DeleteTopicsResponse::default().with_responses(vec![deleted]),
    );
    let altered =
        theirs::incremental_alter_configs_response::AlterConfigsResourceResponse::default();
    check(
        ControllerApi::IncrementalAlterConfigs,
        &theirs::IncrementalAlterConfigsResponse::default().with_responses(vec![altered]),
    );
    let topic = elected::ReplicaElectionResult::default()
        .with_partition_result(vec![elected::PartitionResult::default()]);
    check(
        ControllerApi::ElectLeaders,
        &theirs::ElectLeadersResponse::default().with_replica_election_results(vec![topic]),
    );
    let topic = moved::ReassignableTopicResponse::default()
        .with_partitions(vec![moved::ReassignablePartitionResponse::default()]);
    check(
        ControllerApi::AlterPartitionReassignments,
        &theirs::AlterPartitionReassignmentsResponse::default().with_responses(vec![topic]),
    );
}

#[test]
fn content_that_the_model_lacks_is_an_error() {
    let mut form = BrokerRegistrationRequest::default();
    assert!(
        ControllerMessage::BrokerRegistrationRequest(form.clone())
            .into_request()
            .is_ok()
    );
    form.rack = Some("a".to_owned());
    let read = ControllerMessage::BrokerRegistrationRequest(form).into_request();
    assert_eq!(read.unwrap_err().0, "a rack");
}

#[test]
fn only_4_4_unregisters_controllers() {
    let (old, new) = (Release::V4_3_1.rules(), Release::V4_4_0.rules());
    let api = ControllerApi::UnregisterController.into();
    assert_eq!(version_between(api, &new, &new), Some(0));
    assert_eq!(version_between(api, &new, &old), None);
}
