//! Tests the changes of finalized features.

use std::assert_matches;

use quorum_controller::request::UpgradeType::{SafeDowngrade, UnsafeDowngrade, Upgrade};
use quorum_controller::request::{Execution, FeatureUpdate, UpgradeType};
use quorum_controller::{
    ControllerConfig, ControllerRequest, ControllerResponse, RequestError, UpdateFeatures,
};
use records::NodeId;
use records::metadata::{BrokerFeature, RegisterBrokerRecord, VersionedRecord};
use releases::Release;

use crate::fake_raft::{NODE, version};
use crate::support::{Outcome, TestEnv, active_env, config};

const UPDATED: Outcome = Ok(ControllerResponse::FeaturesUpdated);

fn update(
    env: &mut TestEnv,
    updates: &[(&str, i16, UpgradeType)],
    execution: Execution,
) -> Outcome {
    let updates = updates
        .iter()
        .map(|(name, level, kind)| FeatureUpdate {
            feature: (*name).to_owned(),
            level: *level,
            upgrade_type: *kind,
        })
        .collect();
    env.complete(ControllerRequest::UpdateFeatures(UpdateFeatures {
        updates,
        execution,
    }))
}

fn apply(env: &mut TestEnv, name: &str, level: i16, kind: UpgradeType) -> Outcome {
    update(env, &[(name, level, kind)], Execution::Apply)
}

fn upgrade(env: &mut TestEnv, name: &str, level: i16) -> Outcome {
    apply(env, name, level, Upgrade)
}

#[track_caller]
fn assert_rejected(outcome: Outcome, text: &str) {
    assert_matches!(outcome, Err(RequestError::InvalidUpdateVersion { reason, .. }) if reason.contains(text));
}

#[test]
fn an_upgrade_is_written_and_takes_effect() {
    let mut env = active_env(Release::V4_4_0, 25);
    assert_eq!(upgrade(&mut env, "metadata.version", 33), UPDATED);
    assert_eq!(env.metadata_level(), Some(33));
    assert_eq!(upgrade(&mut env, "group.version", 1), UPDATED);
    assert_eq!(env.features().level("group.version"), 1);
    let outcome = apply(&mut env, "group.version", 0, SafeDowngrade);
    assert_eq!(outcome, UPDATED);
    assert_eq!(env.features().level("group.version"), 0);
}

#[test]
fn a_dry_run_writes_nothing() {
    let mut env = active_env(Release::V4_4_0, 25);
    let record_count = env.raft.record_names().len();
    let updates = [("metadata.version", 33, Upgrade)];
    assert_eq!(update(&mut env, &updates, Execution::ValidateOnly), UPDATED);
    assert_eq!(env.raft.record_names().len(), record_count);
}

#[test]
fn invalid_updates_are_rejected() {
    let mut env = active_env(Release::V4_4_0, 25);
    for (name, level, kind, reason) in [
        (
            "metadata.version",
            34,
            Upgrade,
            "supports levels 7 to 33 only",
        ),
        ("metadata.version", 20, Upgrade, "asked for as one"),
        ("metadata.version", 33, SafeDowngrade, "newer level"),
        (
            "metadata.version",
            7,
            SafeDowngrade,
            "might delete metadata",
        ),
        ("metadata.version", 7, UnsafeDowngrade, "not supported"),
        (
            "no.such.version",
            1,
            Upgrade,
            "does not support this feature",
        ),
        ("group.version", -1, Upgrade, "negative"),
    ] {
        assert_rejected(apply(&mut env, name, level, kind), reason);
    }
    assert!(env.controller.is_active() && env.controller.faults().is_empty());
}

#[test]
fn an_incompatible_broker_blocks_an_upgrade() {
    let features = vec![BrokerFeature {
        name: "metadata.version".to_owned(),
        min_supported_version: 7,
        max_supported_version: 25,
        ..Default::default()
    }];
    let broker = RegisterBrokerRecord {
        broker_id: 5,
        features,
        ..Default::default()
    };
    let records = vec![version(20), VersionedRecord::new(3, broker)];
    let mut env = TestEnv::new(Release::V4_4_0, records)
        .activated()
        .committed();
    let outcome = upgrade(&mut env, "metadata.version", 33);
    assert_rejected(outcome, "broker 5 supports levels 7 to 25 only");
    assert_eq!(upgrade(&mut env, "metadata.version", 25), UPDATED);
}

#[test]
fn every_controller_of_the_quorum_has_to_be_registered() {
    let config = ControllerConfig {
        quorum_node_ids: vec![NODE, NodeId(2)],
        ..config()
    };
    let records = vec![version(25)];
    let mut env = TestEnv::with_config(&Release::V4_4_0.rules(), config, records)
        .activated()
        .committed();
    let outcome = upgrade(&mut env, "metadata.version", 33);
    assert_rejected(outcome, "controller 2 has not registered");
}

#[test]
fn one_invalid_update_fails_the_request_since_4_0() {
    let updates = [
        ("metadata.version", 99, Upgrade),
        ("kraft.version", 1, Upgrade),
    ];
    let mut env = active_env(Release::V3_9_2, 21);
    let Ok(ControllerResponse::Features(results)) = update(&mut env, &updates, Execution::Apply)
    else {
        panic!("expected one result per feature");
    };
    assert!(results["metadata.version"].is_err() && results["kraft.version"].is_ok());
    assert_eq!(
        env.features().level("kraft.version"),
        1,
        "3.9 only writes a feature record"
    );
    let mut env = active_env(Release::V4_4_0, 25);
    assert!(update(&mut env, &updates, Execution::Apply).is_err());
    assert_eq!(
        env.raft.kraft_version, 1,
        "kraft.version is upgraded before the invalid update is checked"
    );
}

#[test]
fn kraft_version_goes_through_raft_from_4_1_on() {
    let mut env = active_env(Release::V4_1_2, 27);
    assert_eq!(upgrade(&mut env, "kraft.version", 1), UPDATED);
    assert_eq!(env.raft.kraft_version, 1);
    assert_eq!(env.raft.record_names().last(), Some(&"NoOpRecord"));
    let outcome = apply(&mut env, "kraft.version", 0, SafeDowngrade);
    assert_rejected(outcome, "cannot go down");
    let mut env = active_env(Release::V4_0_2, 25);
    assert_eq!(upgrade(&mut env, "kraft.version", 1), UPDATED);
    assert_eq!(
        env.raft.kraft_version, 0,
        "4.0 writes a record that changes nothing"
    );
    assert_eq!(env.features().level("kraft.version"), 0);
}

#[test]
fn dependencies_are_checked_since_4_0() {
    let mut env = active_env(Release::V4_4_0, 22);
    let outcome = upgrade(&mut env, "eligible.leader.replicas.version", 1);
    assert_rejected(outcome, "depends on metadata.version level 23");
    let updates = [
        ("metadata.version", 33, Upgrade),
        ("eligible.leader.replicas.version", 1, Upgrade),
    ];
    assert_eq!(update(&mut env, &updates, Execution::Apply), UPDATED);
}
