//! Tests the order of events: leadership changes, commits, requests, periodic records and failures.

use std::assert_matches;

use determinism::Time;
use image::feature_record;
use listener::{AppendError, Event, LeaderAndEpoch};
use quorum_controller::{
    ControllerConfig, ControllerRegistration, ControllerRequest, ControllerResponse, Endpoint,
    EventKind, FatalFault, PeriodicTask, RequestError,
};
use raft_log::batch::BatchBuilder;
use records::feature::VersionRange;
use records::metadata::{
    MetadataRecord, RegisterBrokerRecord, RegisterControllerRecord, VersionedRecord,
};
use records::{NodeId, OffsetAndEpoch, Uuid};
use releases::Release;

use crate::fake_raft::{NODE, abort, begin, commit, end, snapshot, version};
use crate::support::{TestEnv, active_env, config, standby};

fn registration() -> ControllerRequest {
    ControllerRequest::RegisterController(ControllerRegistration {
        controller_id: NODE,
        incarnation_id: Uuid::from_bytes([3; 16]),
        zk_migration_ready: true,
        endpoints: vec![Endpoint {
            name: "CONTROLLER".to_owned(),
            host: "localhost".to_owned(),
            port: 9093,
            security_protocol: 0,
        }],
        features: vec![(
            "metadata.version".to_owned(),
            VersionRange { min: 7, max: 33 },
        )],
    })
}

fn last_registration(env: &TestEnv) -> RegisterControllerRecord {
    match env.raft.records().pop().unwrap().record {
        MetadataRecord::RegisterController(record) => record,
        other => panic!("{other:?}"),
    }
}

#[test]
fn activation_runs_before_queued_requests() {
    let mut env = standby(Release::V4_4_0, 33);
    env.raft.become_leader(1);
    env.commit_all();
    env.announce_leader();
    let id = env.submit(registration());
    let events = env.run().unwrap();
    assert_eq!(
        events,
        [
            EventKind::HandleLeaderChange,
            EventKind::CompleteActivation,
            EventKind::Request(id)
        ]
    );
    assert_eq!(
        env.raft.record_names().last(),
        Some(&"RegisterControllerRecord")
    );
}

#[test]
fn a_response_waits_for_the_commit() {
    let mut env = active_env(Release::V4_4_0, 33);
    let id = env.process(registration());
    assert_eq!(env.controller.poll_reply(), None);
    env.commit_all();
    let reply = env.controller.poll_reply().unwrap();
    assert_eq!(
        (reply.id, reply.outcome),
        (id, Ok(ControllerResponse::Done))
    );
    let record = last_registration(&env);
    assert!(!record.zk_migration_ready, "4.0 and later clear the flag");
    assert_eq!(record.end_points[0].port, 9093);
    assert_eq!(record.features[0].max_supported_version, 33);
}

#[test]
fn registration_requires_a_supporting_metadata_version() {
    let mut env = active_env(Release::V4_4_0, 14);
    env.process(registration());
    assert_matches!(env.outcome(), Err(RequestError::UnsupportedVersion { .. }));
    assert!(env.controller.is_active() && env.controller.faults().is_empty());
    let mut env = active_env(Release::V3_9_2, 21);
    env.process(registration());
    let record = last_registration(&env);
    assert!(record.zk_migration_ready, "3.9 keeps the flag");
}

#[test]
fn a_standby_redirects_to_the_active_controller() {
    let mut env = standby(Release::V4_4_0, 33);
    env.become_follower(2);
    env.process(registration());
    assert_eq!(
        env.outcome(),
        Err(RequestError::NotController {
            active: Some(NodeId(2))
        })
    );
}

#[test]
fn renouncing_fails_pending_requests_and_reverts_the_state() {
    let mut env = active_env(Release::V4_4_0, 33);
    let committed = env.controller.image().clone();
    env.process(registration());
    assert_ne!(*env.controller.image(), committed);
    env.become_follower(2);
    assert_eq!(env.raft.resigned_epochs, [1]);
    assert_eq!(*env.controller.image(), committed);
    assert!(!env.controller.is_active());
    assert_eq!(
        env.outcome(),
        Err(RequestError::NotController { active: None })
    );
    assert_eq!(env.controller.offsets().next_write_offset(), None);
}

#[test]
fn reelection_only_updates_the_claimed_epoch() {
    let mut env = active_env(Release::V4_4_0, 33);
    env.raft.leader_and_epoch = LeaderAndEpoch::new(Some(NODE), 2);
    env.announce_leader();
    assert_eq!(env.run().unwrap(), [EventKind::HandleLeaderChange]);
    assert_eq!(env.controller.claim_epoch(), Some(2));
    assert_eq!(env.controller.activations().len(), 1);
}

#[test]
fn control_batches_do_not_advance_the_committed_offset() {
    let mut env = active_env(Release::V4_4_0, 33);
    let before = env.controller.offsets().last_committed_offset();
    env.raft.become_leader(1);
    env.commit_all();
    assert_eq!(env.controller.offsets().last_committed_offset(), before);
    assert_eq!(
        env.raft.reader_close_offsets.last(),
        Some(&(before + 2)),
        "the reader is still closed"
    );
    env.become_follower(2);
}

#[test]
fn the_stable_offset_stays_before_an_open_transaction() {
    let mut env = standby(Release::V4_4_0, 33);
    env.raft.replicate(1, &[version(33)]);
    env.raft.replicate(1, &[begin()]);
    env.raft.replicate(1, &[feature_record("group.version", 1)]);
    env.commit_all();
    let offsets = env.controller.offsets();
    assert_eq!(offsets.last_committed_offset(), 2);
    assert_eq!(offsets.last_stable_offset(), 0);
    assert_eq!(offsets.transaction_start_offset(), Some(1));
    env.raft.replicate(1, &[end()]);
    env.commit_all();
    let offsets = env.controller.offsets();
    assert_eq!(offsets.last_stable_offset(), 3);
    assert_eq!(offsets.transaction_start_offset(), None);
}

#[test]
fn the_active_controller_treats_a_partly_committed_transaction_as_stable() {
    // `OffsetControlManager` uses the transactions that were replayed, not those that were committed (3.9 to 4.4).
    // Here the end of a transaction is replayed before its first half is committed. If the controller then loses the
    // leadership, half a transaction stays in memory. The next leader writes an abort, which finds no open
    // transaction.
    let config = ControllerConfig {
        max_records_per_batch: 3,
        ..config()
    };
    let records = vec![version(33), feature_record("group.version", 1)];
    let mut env = TestEnv::with_config(&Release::V4_4_0.rules(), config, records).activated();
    env.commit(1).unwrap();
    assert_eq!(env.controller.offsets().last_stable_offset(), 3);
    env.become_follower(2);
    assert_eq!(env.features().level("group.version"), 1);
    env.raft.truncate();
    env.raft.replicate(2, &[abort()]);
    let fault = env.commit(usize::MAX).unwrap_err();
    assert_matches!(fault, FatalFault::CommittedRecord { offset: 4, .. });
}

#[test]
fn renouncing_inside_an_open_transaction_undoes_its_replayed_part() {
    let mut env = standby(Release::V4_4_0, 33);
    env.raft.replicate(1, &[version(33)]);
    env.raft.replicate(1, &[begin()]);
    env.commit_all();
    let stable = env.controller.image().clone();
    env.raft.replicate(1, &[feature_record("group.version", 1)]);
    env.commit_all();
    assert_ne!(*env.controller.image(), stable);
    // The controller becomes active, but loses the leadership before it can append the `AbortTransactionRecord`.
    env.raft.become_leader(2);
    env.commit_all();
    env.raft.next_append_error = Some(AppendError::NotLeader { epoch: 2 });
    env.announce_leader();
    env.run().unwrap();
    assert_eq!(*env.controller.image(), stable);
    assert_eq!(
        env.controller.offsets().transaction_start_offset(),
        Some(1),
        "a revert keeps the transaction start offset"
    );
}

#[test]
fn a_snapshot_replaces_everything_and_its_exclusive_end_counts_as_committed() {
    let mut env = standby(Release::V4_4_0, 33);
    env.raft
        .replicate(1, &[version(33), feature_record("group.version", 1)]);
    env.commit_all();
    let id = OffsetAndEpoch::new(9, 4);
    env.deliver(Event::LoadSnapshot(snapshot(id, &[version(30)])));
    env.run().unwrap();
    let offsets = env.controller.offsets();
    assert_eq!(offsets.last_committed_offset(), 9);
    assert_eq!(offsets.last_committed_epoch(), 4);
    assert_eq!(offsets.last_stable_offset(), 9);
    assert_eq!(env.features().level("group.version"), 0);
    assert_eq!(env.metadata_level(), Some(30));
}

#[test]
fn loading_a_checkpoint_while_active_is_fatal() {
    let reader = snapshot(OffsetAndEpoch::new(9, 4), &[version(30)]);
    for load in [Event::LoadSnapshot, Event::LoadBootstrap] {
        let mut env = active_env(Release::V4_4_0, 33);
        env.deliver(load(reader.clone()));
        assert_matches!(
            env.run(),
            Err(FatalFault::CheckpointWhileActive { epoch: 1, .. })
        );
    }
}

#[test]
fn a_replay_error_is_fatal_on_a_standby() {
    let mut env = standby(Release::V4_2_1, 25);
    env.raft.replicate(1, &[version(25), version(33)]);
    let fault = env.commit(usize::MAX).unwrap_err();
    assert_matches!(
        fault,
        FatalFault::CommittedRecord {
            offset: 1,
            base_offset: 0,
            ..
        }
    );
    let mut env = standby(Release::V4_0_2, 25);
    let id = OffsetAndEpoch::new(3, 1);
    env.deliver(Event::LoadSnapshot(snapshot(
        id,
        &[version(25), version(33)],
    )));
    let fault = env.run().unwrap_err();
    assert_matches!(
        fault,
        FatalFault::SnapshotRecord {
            index: 2,
            count: 2,
            ..
        }
    );
}

#[test]
fn no_op_records_are_written_once_per_idle_interval() {
    for release in [Release::V3_9_2, Release::V4_4_0] {
        let interval = Time::from_millis(500);
        let config = ControllerConfig {
            max_idle_interval: Some(interval),
            ..config()
        };
        let mut env = TestEnv::with_config(&release.rules(), config, vec![version(21)]).activated();
        let initial_count = env.raft.record_names().len();
        for round in 1..4 {
            let due = Time::from_millis(500 * round);
            assert_eq!(env.controller.next_event_at(), Some(due), "{release}");
            env.now = due;
            assert_eq!(
                env.run().unwrap(),
                [EventKind::Task(PeriodicTask::WriteNoOpRecord)]
            );
        }
        assert_eq!(env.raft.record_names()[initial_count..], ["NoOpRecord"; 3]);
        env.become_follower(2);
        assert_eq!(
            env.controller.next_event_at(),
            None,
            "a standby writes no NoOpRecords"
        );
    }
}

#[test]
fn release_3_9_writes_no_op_records_only_if_supported() {
    let config = || ControllerConfig {
        max_idle_interval: Some(Time::from_millis(500)),
        ..config()
    };
    for (level, due) in [(4, None), (5, Some(Time::from_millis(500)))] {
        let env = TestEnv::with_config(&Release::V3_9_2.rules(), config(), vec![version(level)])
            .activated();
        assert_eq!(env.controller.next_event_at(), due, "level {level}");
    }
}

#[test]
fn a_failed_append_is_a_fault_and_a_failover() {
    let mut env = active_env(Release::V4_4_0, 33);
    env.raft.next_append_error = Some(AppendError::TooManyBatches { waiting: 10 });
    env.process(registration());
    assert_matches!(env.outcome(), Err(RequestError::Unknown(_)));
    assert_eq!(env.controller.faults().len(), 1);
    assert_eq!(env.raft.resigned_epochs, [1]);
    assert!(!env.controller.is_active());
    let mut env = active_env(Release::V4_4_0, 33);
    env.raft.next_append_error = Some(AppendError::NotLeader { epoch: 1 });
    env.process(registration());
    assert!(
        env.controller.faults().is_empty(),
        "losing leadership is no fault"
    );
    assert!(!env.controller.is_active());
}

#[test]
fn an_unreadable_batch_is_a_fault_and_an_active_controller_renounces() {
    let mut builder = BatchBuilder::data(9, 1, 0);
    builder.append_value(&[9, 9, 9]);
    let mut env = active_env(Release::V4_4_0, 33);
    env.deliver(commit(vec![builder.finish()]));
    env.run().unwrap();
    assert_eq!(env.controller.faults().len(), 1);
    assert_eq!(env.raft.reader_close_offsets.last(), Some(&10));
    assert_eq!(env.raft.resigned_epochs, [1]);
}

#[test]
fn requests_time_out_during_shutdown() {
    let mut env = active_env(Release::V4_4_0, 33);
    env.deliver(Event::BeginShutdown);
    env.submit(registration());
    assert_eq!(env.outcome(), Err(RequestError::TimedOut));
    env.deliver(Event::LeaderChange(LeaderAndEpoch::UNKNOWN));
    assert_eq!(env.controller.next_event_at(), None);
}

#[test]
fn a_replay_error_is_fatal_on_the_active_controller() {
    let mut env = TestEnv::new(
        Release::V4_4_0,
        vec![version(33), feature_record("group.version", 7)],
    );
    let fault = env.try_become_leader(1).unwrap_err();
    assert_matches!(
        fault,
        FatalFault::OwnRecord {
            record: "FeatureLevelRecord",
            ..
        }
    );
    // A valid bootstrap record of another type is replayed.
    let broker = RegisterBrokerRecord {
        broker_id: 5,
        ..Default::default()
    };
    let env = TestEnv::new(
        Release::V4_4_0,
        vec![version(33), VersionedRecord::new(3, broker)],
    )
    .activated();
    assert!(env.controller.image().cluster().broker(NodeId(5)).is_some());
}
