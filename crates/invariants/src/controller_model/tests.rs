use determinism::Time;
use protocol::api_error::{ApiError, ErrorCode};
use protocol::controller::{
    Acl, AlterClientQuotas, AlterConfigs, AlterScramCredentials, BrokerOrigin, BrokerRegistration,
    ConfigChange, ConfigOperation, ConfigResource, ConfiguredTopic, ControllerResponse,
    CreateTopics, CreatedTopic, Execution, NewTopic, ResourceKind, TopicProperties,
};
use records::Uuid;
use records::metadata::{PartitionRecord, RegisterBrokerRecord, VersionedRecord};
use releases::Release;

use super::*;
use crate::testing::{self, acl, config, metadata_version, replay};
use crate::{Breach, Symptom};

const TEST_ID: Uuid = Uuid::from_bytes([7; 16]);

/// Checks an exchange in which the controller appends the records `written`. Brokers 1 and 2 are unfenced, and 3 is fenced.
fn find_breach(
    request: &ControllerRequest,
    response: ControllerResponse,
    written: Vec<VersionedRecord>,
) -> Option<Breach> {
    let rules = Release::V4_4_0.rules();
    let lines = [
        ("process.roles", "controller"),
        ("node.id", "1"),
        ("listeners", "CONTROLLER://a:9093"),
        ("controller.listener.names", "CONTROLLER"),
        ("controller.quorum.voters", "1@a:9093"),
    ];
    let server = config::ServerConfig::parse(&rules, lines).unwrap();
    let mut log = vec![metadata_version(30)];
    let mut state = |records: Vec<VersionedRecord>| {
        log.extend(records);
        ControllerState::new(Time::ZERO, replay(&log, &rules), 0)
    };
    let brokers = (1..=3).map(|broker_id| {
        let record = RegisterBrokerRecord {
            rack: None,
            broker_id,
            fenced: broker_id == 3,
            ..Default::default()
        };
        VersionedRecord::new(0, record)
    });
    let before = state(brokers.collect());
    let (after, outcome) = (state(written), Ok(response));
    let exchange = Exchange {
        config: &server,
        request,
        outcome: &outcome,
        states: [&before, &after],
    };
    let circumstances = Circumstances::of_idle(&rules);
    let result = Sessions::default().compare(exchange, circumstances, &mut Coverage::default());
    Some(
        result
            .err()?
            .into_breach("request")
            .expect("the model must cover the request"),
    )
}

#[test]
fn the_response_and_the_effect_must_both_match_the_model() {
    let request = ControllerRequest::CreateAcls(vec![Acl::new(
        (2, "a".into(), 3),
        ("User:b".into(), "*".into(), 3, 3),
    )]);
    let written = |operation| vec![acl("User:b", operation)];
    let symptom = |outcome, written| {
        find_breach(
            &request,
            ControllerResponse::AclsCreated(vec![outcome]),
            written,
        )
        .map(|breach| breach.symptom())
    };
    assert_eq!(symptom(Ok(()), written(3)), None);
    assert_eq!(symptom(Ok(()), written(4)), Some(Symptom::OtherEffect));
    assert_eq!(symptom(Ok(()), Vec::new()), Some(Symptom::OtherEffect));
    assert_eq!(
        symptom(
            Err(ApiError::new(ErrorCode::InvalidRequest, "")),
            Vec::new()
        ),
        Some(Symptom::OtherResponse)
    );
}

#[test]
fn each_item_must_have_its_own_response_and_effect() {
    let resource = |name: &str| ConfigResource {
        kind: ResourceKind::Broker,
        name: name.to_owned(),
    };
    let change = ConfigChange::new(
        "log.retention.ms",
        ConfigOperation::Set,
        Some("v".to_owned()),
    );
    let resources = ["9", "2", "1", "2"].map(|name| (resource(name), vec![change.clone()]));
    let request =
        ControllerRequest::AlterConfigs(AlterConfigs::legacy(resources.to_vec(), Execution::Apply));
    let symptom = |codes: [Option<ErrorCode>; 3], written: &[&str]| {
        let outcomes = ["9", "1", "2"].iter().zip(codes).map(|(name, code)| {
            (
                resource(name),
                code.map_or(Ok(()), |code| Err(ApiError::new(code, ""))),
            )
        });
        let records = written.iter().map(|name| {
            config(
                ResourceKind::Broker as i8,
                name,
                "log.retention.ms",
                Some("v"),
            )
        });
        let response = ControllerResponse::ConfigsAltered(outcomes.collect());
        find_breach(&request, response, records.collect()).map(|breach| breach.symptom())
    };
    let (unknown, duplicate) = (
        Some(ErrorCode::BrokerIdNotRegistered),
        Some(ErrorCode::InvalidRequest),
    );
    assert_eq!(symptom([unknown, None, duplicate], &["1"]), None);
    for (codes, written, expected) in [
        (
            [duplicate, None, unknown],
            &["1"][..],
            Symptom::OtherResponse,
        ),
        ([unknown, None, None], &["1", "2"], Symptom::OtherResponse),
        (
            [unknown, None, duplicate],
            &["1", "2"],
            Symptom::OtherEffect,
        ),
        ([unknown, None, duplicate], &[], Symptom::OtherEffect),
    ] {
        assert_eq!(symptom(codes, written), Some(expected));
    }
}

#[test]
fn the_controller_may_choose_only_a_possible_placement() {
    let topic = NewTopic {
        name: "a".into(),
        partitions: 2,
        replication_factor: 2,
    };
    let request = ControllerRequest::CreateConfiguredTopics([topic][..].into());
    let check_placement = |topic_id, assignments: &[[i32; 2]]| {
        let properties = TopicProperties {
            id: topic_id,
            partitions: 2,
            replication_factor: 2,
            configs: Vec::new(),
        };
        let response = ControllerResponse::TopicsCreated(vec![CreatedTopic {
            name: "a".into(),
            outcome: Ok(properties),
        }]);
        let partitions = (0..).zip(assignments).map(|(partition_id, replicas)| {
            let (leader, isr) = (replicas[0], replicas.to_vec());
            let record = PartitionRecord {
                topic_id,
                partition_id,
                replicas: isr.clone(),
                isr,
                leader,
                leader_epoch: 0,
                partition_epoch: 0,
                ..Default::default()
            };
            VersionedRecord::new(0, record)
        });
        find_breach(
            &request,
            response,
            [testing::topic("a", topic_id)]
                .into_iter()
                .chain(partitions)
                .collect(),
        )
        .map(|breach| breach.to_string())
    };
    assert_eq!(check_placement(TEST_ID, &[[1, 2], [2, 1]]), None);
    for (id, assignments, expected_text) in [
        (TEST_ID, &[[1, 2]][..], "missing"),
        (TEST_ID, &[[1, 1], [2, 1]], "different usable"),
        (TEST_ID, &[[1, 3], [2, 1]], "fenced"),
        (TEST_ID, &[[1, 2], [1, 2]], "round-robin"),
        (Uuid::ZERO, &[[1, 2], [2, 1]], "reserved"),
    ] {
        assert!(
            check_placement(id, assignments).is_some_and(|text| text.contains(expected_text)),
            "{expected_text}"
        );
    }
}

#[test]
fn the_text_of_a_partition_has_all_fields() {
    let partition = super::plain_image::Partition {
        replicas: vec![2, 1],
        elr: [1, 2].into(),
        directories: [(1, Uuid::ZERO)].into(),
        ..Default::default()
    };
    assert_eq!(
        partition.describe(),
        "Partition { leader: 0, replicas: [2, 1], isr: [], elr: {1, 2}, last_known_leader: [], adding: {}, removing: {}, \
         directories: {1: AAAAAAAAAAAAAAAAAAAAAA}, is_recovering: false, leader_epoch: 0, epoch: 0 }"
    );
}

#[test]
fn the_text_of_deleted_acls_escapes_their_names() {
    let names = ["it's", "\"\\\n", "e\u{301}"].map(str::to_owned);
    let response = Response::DeletedAcls([([2, 3, 4, 3], names)].into());
    assert_eq!(
        response::describe(&Ok(response)),
        r#"DeletedAcls({([2, 3, 4, 3], ["it's", "\"\\\n", "e\u{301}"])})"#
    );
}

#[test]
fn a_controller_that_accepts_a_flawed_request_is_reported() {
    let registration = BrokerRegistration {
        broker_id: records::NodeId(4),
        incarnation_id: TEST_ID,
        endpoints: Vec::new(),
        features: Vec::new(),
        rack: None,
        log_dirs: vec![TEST_ID],
        previous_epoch: None,
    };
    let foreign = |origin| ControllerRequest::RegisterForeignBroker(registration.clone(), origin);
    let mut topic = ConfiguredTopic::new(NewTopic {
        name: "a".into(),
        partitions: -1,
        replication_factor: -1,
    });
    topic.assignments = vec![(0, vec![1]), (2, vec![2])];
    let acl = Acl::new((2, "a".into(), 9), ("User:b".into(), "*".into(), 3, 3));
    let filter = Acl::new((9, None, 1), (None, None, 1, 1));
    let quota = ([("group".into(), None)].into(), Vec::new());
    for (request, code) in [
        (
            foreign(BrokerOrigin::OtherCluster),
            "INCONSISTENT_CLUSTER_ID",
        ),
        (foreign(BrokerOrigin::ZooKeeper), "BROKER_ID_NOT_REGISTERED"),
        (
            ControllerRequest::CreateConfiguredTopics(CreateTopics::new(
                vec![topic],
                Execution::Apply,
            )),
            "INVALID_REPLICA_ASSIGNMENT",
        ),
        (ControllerRequest::CreateAcls(vec![acl]), "INVALID_REQUEST"),
        (
            ControllerRequest::DeleteAcls(vec![filter]),
            "INVALID_REQUEST",
        ),
        (
            ControllerRequest::AlterClientQuotas(AlterClientQuotas::new(
                vec![quota],
                Execution::Apply,
            )),
            "INVALID_REQUEST",
        ),
        (
            ControllerRequest::AlterScramCredentials(AlterScramCredentials::new(
                vec![("u".into(), 9)],
                Vec::new(),
            )),
            "UNSUPPORTED_SASL_MECHANISM",
        ),
    ] {
        let breach = find_breach(&request, ControllerResponse::Done, Vec::new()).unwrap();
        assert_eq!(breach.symptom(), Symptom::OtherResponse);
        assert!(breach.to_string().contains(code), "{breach}");
    }
}
