//! Tests that the controller's RPCs round-trip, and that their bytes match those of the independent kafka-protocol crate.

use kafka_protocol::messages as reference;
use kafka_protocol::protocol::Encodable;
use protocol::controller::*;
use protocol::wire::controller_rpc::*;
use protocol::wire::{self, Api, Message, version_between};
use records::feature::{ReleaseLine, VersionRange};
use records::{NodeId, Uuid};
use releases::{Release, controller_api_versions};

use crate::reference_codec::reference_codec;

pub(crate) fn requests() -> Vec<ControllerRequest> {
    let (id, name) = (Uuid::from_bytes([7; 16]), || "orders".to_owned());
    let isr_change = IsrChange {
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
            replication_factor: ReplicationFactorChange::Refused,
            topics: vec![(name(), vec![(0, None), (1, Some(vec![11, 12]))])],
        }),
        ControllerRequest::AlterPartition(AlterPartition {
            broker: 11,
            broker_epoch: 5,
            form: TopicAddressing::ById,
            topics: vec![AlteredTopic {
                name: String::new(),
                id,
                partitions: vec![isr_change],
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
            rack: None,
            log_dirs: vec![id],
            previous_epoch: Some(4),
        }),
        ControllerRequest::BrokerHeartbeat(BrokerHeartbeat {
            broker_id: NodeId(11),
            broker_epoch: 5,
            metadata_offset: 9,
            wish: RequestedBrokerState::ShutDown, // `wantShutDown`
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

/// The remaining request variants with a [`ControllerApi`]. The numbers in ACLs and SCRAM credentials are Kafka's enum codes.
pub(crate) fn additional_requests() -> Vec<ControllerRequest> {
    let text = |text: &str| text.to_owned();
    let dry_run = Execution::ValidateOnly;
    let mut topic = ConfiguredTopic::new(NewTopic {
        name: text("orders"),
        partitions: -1,
        replication_factor: -1,
    });
    topic.assignments = vec![(0, vec![11, 12])];
    topic.configs = vec![(text("a"), Some(text("b"))), (text("c"), None)];
    let partitions = vec![
        NewPartitions::new("a", 2, Some(vec![vec![11]])),
        NewPartitions::new("b", 3, None),
    ];
    let entity = [(text("client-id"), None), (text("user"), Some(text("a")))];
    let quotas = vec![(text("a"), Some(1.5.into())), (text("b"), None)];
    let upsertion = ScramUpsertion::new("a", 2, 4096, "salt".into(), "hunter2".into());
    vec![
        ControllerRequest::CreateConfiguredTopics(CreateTopics::new(vec![topic], dry_run)),
        ControllerRequest::CreatePartitions(CreatePartitions::new(partitions, dry_run)),
        alter_configs(&[
            ConfigOperation::Delete,
            ConfigOperation::Append,
            ConfigOperation::Subtract,
        ]),
        legacy_alter_configs(),
        ControllerRequest::CreateAcls(vec![Acl::new(
            (2, text("a"), 4),                 // topic, name, prefixed
            (text("User:b"), text("*"), 5, 3), // principal, host, create, allow
        )]),
        ControllerRequest::DeleteAcls(vec![Acl::new(
            (1, None, 2), // any resource type, any name, match
            (Some(text("User:b")), None, 5, 3),
        )]),
        ControllerRequest::AlterClientQuotas(AlterClientQuotas::new(
            vec![(entity.into(), quotas)],
            dry_run,
        )),
        ControllerRequest::AlterScramCredentials(AlterScramCredentials::new(
            vec![(text("b"), 1)],
            vec![upsertion],
        )),
    ]
}

fn alter_configs(operations: &[ConfigOperation]) -> ControllerRequest {
    let resource = ConfigResource {
        kind: ResourceKind::Broker,
        name: String::new(),
    };
    let change = |operation: &ConfigOperation| {
        ConfigChange::new("a", *operation, Some("hunter2".to_owned()))
    };
    let resources = vec![(resource, operations.iter().map(change).collect())];
    ControllerRequest::AlterConfigs(AlterConfigs::new(resources, Execution::Apply))
}

fn legacy_alter_configs() -> ControllerRequest {
    let mut request = alter_configs(&[ConfigOperation::Set]);
    if let ControllerRequest::AlterConfigs(body) = &mut request {
        body.form = protocol::controller::ConfigForm::Legacy;
    }
    request
}

#[test]
fn debug_output_has_no_passwords() {
    let debug_output = format!("{:?}", additional_requests());
    assert!(debug_output.contains("ScramUpsertion") && debug_output.contains("ConfigChange"));
    assert!(
        !debug_output.contains("hunter2") && !debug_output.contains("salt"),
        "{debug_output}"
    );
}

#[test]
fn a_round_trip_preserves_the_request_variant() {
    let rules = Release::V4_4_0.rules();
    let shorthand_variants = requests()
        .into_iter()
        .filter(|request| request.to_general_variant().is_some());
    for request in shorthand_variants
        .chain([
            alter_configs(&[ConfigOperation::Set]),
            legacy_alter_configs(),
            ControllerRequest::DeleteTopicsById(vec![Uuid::from_bytes([7; 16])]),
            ControllerRequest::ElectAllLeaders(ElectionKind::Unclean),
        ])
        .map(Box::new)
    {
        let payload = protocol::payload::Payload::Controller { number: 1, request };
        let decoded = protocol::transit::round_trip(payload.clone(), &rules, &rules);
        assert_eq!(decoded, Ok(payload));
    }
}

#[test]
fn requests_round_trip_and_match_kafka_protocol() {
    let requests = [requests(), additional_requests()].concat();
    let apis: Vec<_> = requests
        .iter()
        .filter_map(ControllerApi::for_request)
        .collect();
    assert_eq!(apis.len(), requests.len());
    assert!(ControllerApi::ALL.iter().all(|api| apis.contains(api)));
    for (request, api) in requests.into_iter().zip(apis) {
        let versions = |line| {
            controller_api_versions(line, api as i16)
                .into_iter()
                .flatten()
        };
        let newest = versions(ReleaseLine::V4_4).max().unwrap();
        let kind = Api::from(api).request();
        for version in 0..=newest {
            let Some(message) = ControllerMessage::from_request(&request, version) else {
                assert!(version < newest, "{api:?}");
                continue;
            };
            let bytes = wire::encode(&Message::Controller(message.clone()), version).unwrap();
            let decoded = wire::decode(kind, version, &bytes);
            assert_eq!(decoded, Ok(Message::Controller(message.clone())));
            if version == newest {
                let general_variant = request.to_general_variant().unwrap_or(request.clone());
                assert_eq!(message.into_request(), Ok(general_variant));
            }
            if let Some(reencode) = reference_codec(kind)
                .filter(|_| versions(ReleaseLine::V4_1).any(|supported| supported == version))
            {
                assert_eq!(
                    reencode(bytes.clone(), version),
                    Ok(bytes),
                    "{api:?} {version}"
                );
            }
        }
    }
}

fn assert_reencodes_identically(api: ControllerApi, response: &impl Encodable) {
    for version in controller_api_versions(ReleaseLine::V4_1, api as i16).unwrap() {
        let mut bytes = Vec::new();
        response.encode(&mut bytes, version).unwrap();
        let decoded = wire::decode(Api::from(api).response(), version, &bytes.clone().into());
        assert_eq!(
            wire::encode(&decoded.unwrap(), version).unwrap(),
            bytes,
            "{api:?} {version}"
        );
    }
}

#[test]
fn acl_partition_quota_and_scram_responses_round_trip() {
    use reference::{
        alter_client_quotas_response as quotas, alter_user_scram_credentials_response as scram,
        create_acls_response as created, create_partitions_response as partitions,
        delete_acls_response as deleted,
    };
    let results = vec![created::AclCreationResult::default()];
    let response = reference::CreateAclsResponse::default().with_results(results);
    assert_reencodes_identically(ControllerApi::CreateAcls, &response);
    let filter = deleted::DeleteAclsFilterResult::default()
        .with_matching_acls(vec![deleted::DeleteAclsMatchingAcl::default()]);
    let response = reference::DeleteAclsResponse::default().with_filter_results(vec![filter]);
    assert_reencodes_identically(ControllerApi::DeleteAcls, &response);
    let results = vec![partitions::CreatePartitionsTopicResult::default()];
    let response = reference::CreatePartitionsResponse::default().with_results(results);
    assert_reencodes_identically(ControllerApi::CreatePartitions, &response);
    let entry = quotas::EntryData::default().with_entity(vec![quotas::EntityData::default()]);
    let response = reference::AlterClientQuotasResponse::default().with_entries(vec![entry]);
    assert_reencodes_identically(ControllerApi::AlterClientQuotas, &response);
    let results = vec![scram::AlterUserScramCredentialsResult::default()];
    let response = reference::AlterUserScramCredentialsResponse::default().with_results(results);
    assert_reencodes_identically(ControllerApi::AlterUserScramCredentials, &response);
}

/// The kafka-protocol crate writes a response with one element in each array. The module `schemas` covers the other RPCs.
#[test]
fn topic_config_and_election_responses_round_trip() {
    use reference::{
        alter_partition_reassignments_response as reassignments, elect_leaders_response as elected,
    };
    let deleted = reference::delete_topics_response::DeletableTopicResult::default();
    let response = reference::DeleteTopicsResponse::default().with_responses(vec![deleted]);
    assert_reencodes_identically(ControllerApi::DeleteTopics, &response);
    let altered =
        reference::incremental_alter_configs_response::AlterConfigsResourceResponse::default();
    let response =
        reference::IncrementalAlterConfigsResponse::default().with_responses(vec![altered]);
    assert_reencodes_identically(ControllerApi::IncrementalAlterConfigs, &response);
    let topic = elected::ReplicaElectionResult::default()
        .with_partition_result(vec![elected::PartitionResult::default()]);
    let response =
        reference::ElectLeadersResponse::default().with_replica_election_results(vec![topic]);
    assert_reencodes_identically(ControllerApi::ElectLeaders, &response);
    let topic = reassignments::ReassignableTopicResponse::default()
        .with_partitions(vec![reassignments::ReassignablePartitionResponse::default()]);
    let response =
        reference::AlterPartitionReassignmentsResponse::default().with_responses(vec![topic]);
    assert_reencodes_identically(ControllerApi::AlterPartitionReassignments, &response);
}

#[test]
fn a_broker_registration_keeps_its_rack() {
    let mut message = BrokerRegistrationRequest::default();
    assert!(
        ControllerMessage::BrokerRegistrationRequest(message.clone())
            .into_request()
            .is_ok()
    );
    message.rack = Some("a".to_owned());
    let decoded = ControllerMessage::BrokerRegistrationRequest(message).into_request();
    let Ok(ControllerRequest::RegisterBroker(registration)) = decoded else {
        panic!("{decoded:?}");
    };
    assert_eq!(registration.rack.as_deref(), Some("a"));
}

#[test]
fn only_4_4_unregisters_controllers() {
    let (old, new) = (Release::V4_3_1.rules(), Release::V4_4_0.rules());
    let api = ControllerApi::UnregisterController.into();
    assert_eq!(version_between(api, &new, &new), Some(0));
    assert_eq!(version_between(api, &new, &old), None);
}
