//! Tests the admin request validation of Kafka's `ControllerApis`, which the differential tests against real Kafka bypass.

use protocol::message::Errors;
use protocol::payload::error_code;
use quorum_controller::request::{
    Acl, AlterConfigs, AlterPartition, ConfigChange, ConfigOperation, CreatePartitions, Execution,
    NewPartitions, Reassign, ReplicationFactorChange, ResourceKind, TopicAddressing,
};
use quorum_controller::{ConfigResource, ControllerRequest, ErrorCode, NewTopic};
use records::metadata::MetadataRecord;
use releases::Release;

use crate::fake_raft::{NODE, version};
use crate::support::{TestEnv, active_env, config, standby};

/// Runs a request. Returns its first error, and the number of records that it wrote.
fn run_request(request: ControllerRequest) -> (Option<ErrorCode>, usize) {
    run_request_on(active_env(Release::V4_4_0, 21), request)
}

fn run_request_on(mut env: TestEnv, request: ControllerRequest) -> (Option<ErrorCode>, usize) {
    let old_record_count = env.raft.records().len();
    let response = env.complete(request).unwrap();
    (
        response.first_error().map(|error| error.error),
        env.raft.records().len() - old_record_count,
    )
}

#[test]
fn duplicate_topics_and_resources_are_rejected() {
    let topics = |count| ControllerRequest::CreateTopics(vec![new_topic("a", 1); count]);
    let partitions = |count| {
        ControllerRequest::CreatePartitions(CreatePartitions::new(
            vec![NewPartitions::new("a", 2, None); count],
            Execution::Apply,
        ))
    };
    let configs = |count| {
        let change = ConfigChange::new("log.retention.ms", ConfigOperation::Delete, None);
        alter_configs(vec![(cluster(), vec![change]); count])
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
    for (name, partitions, error) in [
        ("__cluster_metadata", 1, ErrorCode::InvalidRequest),
        ("__cluster_metadata", 20_000, ErrorCode::InvalidRequest),
        ("__consumer_offsets", 1, ErrorCode::InvalidReplicationFactor),
    ] {
        let request = ControllerRequest::CreateTopics(vec![new_topic(name, partitions)]);
        assert_eq!(run_request(request), (Some(error), 0), "{name}");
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
    assert_eq!(run_request_on(env, create("*")), (None, 1));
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
        let request = alter_configs(vec![(topic(), vec![set("message.format.version", value)])]);
        let outcome = run_request_on(active_env(Release::V3_9_2, 21), request);
        assert_eq!(outcome, (Some(error), 0), "{value}");
    }
}

#[test]
fn a_request_without_a_version_fails_even_at_a_standby() {
    let same_factor = ControllerRequest::Reassign(Reassign {
        replication_factor: ReplicationFactorChange::Refused,
        topics: Vec::new(),
    });
    let by_name = ControllerRequest::AlterPartition(AlterPartition {
        broker: 11,
        broker_epoch: 0,
        form: TopicAddressing::ByName,
        topics: Vec::new(),
    });
    let unregister = ControllerRequest::UnregisterController(NODE);
    for (request, lacks_it, has_it) in [
        (same_factor, Release::V4_0_2, Release::V4_1_2),
        (by_name, Release::V4_0_2, Release::V3_9_2),
        (unregister, Release::V4_3_1, Release::V4_4_0),
    ] {
        for release in [lacks_it, has_it] {
            for mut env in [active_env(release, 21), standby(release, 21)] {
                env.process(request.clone());
                let outcome = env.outcome();
                assert_eq!(
                    outcome.is_err_and(|error| error_code(&error) == Errors::UNSUPPORTED_VERSION),
                    release == lacks_it,
                    "{} on {release}",
                    request.name()
                );
            }
        }
    }
}

fn new_topic(name: &str, partitions: i32) -> NewTopic {
    NewTopic {
        name: name.to_owned(),
        partitions,
        replication_factor: 1,
    }
}

fn topic() -> ConfigResource {
    let (kind, name) = (ResourceKind::Topic, "a".to_owned());
    ConfigResource { kind, name }
}

fn cluster() -> ConfigResource {
    let (kind, name) = (ResourceKind::Broker, String::new());
    ConfigResource { kind, name }
}

fn alter_configs(resources: Vec<(ConfigResource, Vec<ConfigChange>)>) -> ControllerRequest {
    ControllerRequest::AlterConfigs(AlterConfigs::new(resources, Execution::Apply))
}

fn set(key: &str, value: &str) -> ConfigChange {
    ConfigChange::new(key, ConfigOperation::Set, Some(value.to_owned()))
}

#[test]
fn releases_differ_in_their_rules_for_tiered_topics() {
    use Release::{V3_9_2, V4_1_2, V4_4_0};
    for (release, configs, is_valid) in [
        (V3_9_2, "cleanup.policy=", true),
        (V4_1_2, "cleanup.policy=", false),
        (V4_4_0, "cleanup.policy=", true),
        (V4_4_0, "remote.copy.lag.ms=9 local.retention.ms=9", true),
        (V4_4_0, "remote.copy.lag.ms=9 local.retention.ms=8", false),
        (V4_4_0, "remote.copy.lag.bytes=9", true),
        (V4_4_0, "remote.copy.lag.bytes=9 retention.bytes=8", false),
    ] {
        let mut config = config();
        let key = "remote.log.storage.system.enable".to_owned();
        config.static_config.insert(key, "true".to_owned());
        let env = TestEnv::with_config(&release.rules(), config, vec![version(21)]).activated();
        let pairs = configs.split(' ').filter_map(|pair| pair.split_once('='));
        let pairs = pairs.chain([("remote.storage.enable", "true")]);
        let changes = pairs.map(|(key, value)| set(key, value)).collect();
        let (error, _) = run_request_on(env, alter_configs(vec![(topic(), changes)]));
        // The configs are validated before the topic is looked up.
        assert_eq!(
            error.unwrap() == ErrorCode::UnknownTopicOrPartition,
            is_valid,
            "{configs} on {release}"
        );
    }
}

/// The jars of 4.4.0 gave this order.
#[test]
fn a_legacy_request_deletes_in_the_order_of_kafkas_table() {
    let keys = [
        "log.roll.ms",
        "max.connections",
        "num.replica.fetchers",
        "log.retention.ms",
        "message.max.bytes",
        "log.retention.bytes",
        "log.flush.interval.ms",
    ];
    let mut env = active_env(Release::V4_4_0, 21);
    let mut sorted = keys;
    sorted.sort_unstable();
    for key in sorted {
        env.process(alter_configs(vec![(cluster(), vec![set(key, "1")])]));
    }
    let request = AlterConfigs::legacy(vec![(cluster(), Vec::new())], Execution::Apply);
    env.process(ControllerRequest::AlterConfigs(request));
    env.commit_all();
    let records = env.raft.records().into_iter();
    let deleted = records.filter_map(|entry| match entry.record {
        MetadataRecord::Config(config) if config.value.is_none() => Some(config.name),
        _ => None,
    });
    assert_eq!(deleted.collect::<Vec<_>>(), keys);
}
