//! Tests the admin request validation of Kafka's `ControllerApis`, which the differential tests against real Kafka bypass.

use quorum_controller::request::{
    AlterConfigs, ConfigChange, ConfigOperation, CreatePartitions, Execution, NewPartitions,
    ResourceKind,
};
use quorum_controller::{ConfigResource, ControllerRequest, ErrorCode, NewTopic};
use releases::Release;

use crate::support::active_env;

/// Runs a request. Returns its first error, and the number of records that it wrote.
fn run_request(request: ControllerRequest) -> (Option<ErrorCode>, usize) {
    let mut env = active_env(Release::V4_4_0, 21);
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
