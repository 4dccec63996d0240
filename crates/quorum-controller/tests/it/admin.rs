//! Tests the admin request validation of Kafka's `ControllerApis`, which the differential tests against real Kafka bypass.

use quorum_controller::request::{
    Acl, AlterConfigs, ConfigChange, ConfigOperation, CreatePartitions, Execution, NewPartitions,
    ResourceKind,
};
use quorum_controller::{ConfigResource, ControllerRequest, ErrorCode, NewTopic};
use releases::Release;

use crate::support::active_env;

/// Runs a request. Returns its first error, and the number of records that it wrote.
fn run_request(request: ControllerRequest) -> (Option<ErrorCode>, usize) {
    run_request_on(Release::V4_4_0, request)
}

fn run_request_on(release: Release, request: ControllerRequest) -> (Option<ErrorCode>, usize) {
    let mut env = active_env(release, 21);
    let old_record_count = env.raft.records().len();
    env.process(request);
    env.commit_all().unwrap();
    let response = env.controller.poll_reply().unwrap().outcome.unwrap();
    (
        response.first_error().map(|error| error.error),
        env.raft.records().len() - old_record_count,
    )
}

#[test]
fn duplicate_topics_and_resources_are_rejected() {
    let topics = |count| {
        ControllerRequest::CreateTopics(vec![
            NewTopic {
                name: "a".to_owned(),
                partitions: 1,
                replication_factor: 1
            };
            count
        ])
    };
    let partitions = |count| {
        ControllerRequest::CreatePartitions(CreatePartitions::new(
            vec![NewPartitions::new("a", 2, None); count],
            Execution::Apply,
        ))
    };
    let configs = |count| {
        let resource = ConfigResource {
            kind: ResourceKind::Broker,
            name: String::new(),
        };
        let change = ConfigChange::new("log.retention.ms", ConfigOperation::Delete, None);
        ControllerRequest::AlterConfigs(AlterConfigs::new(
            vec![(resource, vec![change]); count],
            Execution::Apply,
        ))
    };
    assert_eq!(
        run_request(topics(1)),
        (Some(ErrorCode::InvalidReplicationFactor), 0)
    );
    assert_eq!(
        run_request(partitions(1)),
        (Some(ErrorCode::UnknownTopicOrPartition), 0)
    );
    assert_eq!(run_request(configs(1)), (None, 1));
    for request in [topics(2), partitions(2), configs(2)] {
        assert_eq!(run_request(request), (Some(ErrorCode::InvalidRequest), 0));
    }
}

#[test]
fn the_name_of_the_metadata_log_is_reserved() {
    let create = |name: &str, partitions| {
        run_request(ControllerRequest::CreateTopics(vec![NewTopic {
            name: name.to_owned(),
            partitions,
            replication_factor: 1,
        }]))
    };
    for (name, partitions, error) in [
        ("__cluster_metadata", 1, ErrorCode::InvalidRequest),
        ("__cluster_metadata", 20_000, ErrorCode::InvalidRequest),
        ("__consumer_offsets", 1, ErrorCode::InvalidReplicationFactor),
    ] {
        assert_eq!(create(name, partitions), (Some(error), 0), "{name}");
    }
}

#[test]
fn only_a_server_checks_the_name_of_the_cluster_in_an_acl() {
    let create = |name: &str| {
        let (cluster, literal, read, allow) = (4, 3, 3, 3);
        ControllerRequest::CreateAcls(vec![Acl::new(
            (cluster, name.to_owned(), literal),
            ("User:a".to_owned(), "*".to_owned(), read, allow),
        )])
    };
    assert_eq!(run_request(create("kafka-cluster")), (None, 1));
    assert_eq!(
        run_request(create("*")),
        (Some(ErrorCode::InvalidRequest), 0)
    );

    let mut env = active_env(Release::V4_4_0, 21);
    env.controller = env.controller.with_any_cluster_name();
    let old_record_count = env.raft.records().len();
    env.process(create("*"));
    env.commit_all().unwrap();
    assert_eq!(env.raft.records().len(), old_record_count + 1);
}

#[test]
fn a_message_format_version_must_name_a_release() {
    // The value is validated before the topic is looked up.
    for (value, error) in [
        ("0.10.0", ErrorCode::UnknownTopicOrPartition),
        ("4.0-IV0", ErrorCode::UnknownTopicOrPartition),
        ("2.8-IV9", ErrorCode::InvalidConfig),
        ("", ErrorCode::InvalidConfig),
    ] {
        let resource = ConfigResource {
            kind: ResourceKind::Topic,
            name: "a".to_owned(),
        };
        let change = ConfigChange::new(
            "message.format.version",
            ConfigOperation::Set,
            Some(value.to_owned()),
        );
        let request = AlterConfigs::new(vec![(resource, vec![change])], Execution::Apply);
        let outcome = run_request_on(Release::V3_9_2, ControllerRequest::AlterConfigs(request));
        assert_eq!(outcome, (Some(error), 0), "{value}");
    }
}
