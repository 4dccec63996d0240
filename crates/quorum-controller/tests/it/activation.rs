//! Tests the records and log messages that a controller writes on becoming active (its activation), in each Kafka release.
//! `version(n)` is the record that sets metadata.version to level `n`.

use image::parts::configs::BROKER;
use listener::LeaderAndEpoch;
use quorum_controller::{
    ActivationError, Atomicity, ControllerConfig, LogContent, ZkMigrationConfig,
};
use raft_log::batch::Batch;
use records::metadata::{
    MetadataRecord, UserScramCredentialRecord, VersionedRecord, ZkMigrationStateRecord,
};
use releases::{Release, Rules};

use crate::fake_raft::{begin, no_op, version};
use crate::support::{
    BOOTSTRAP_PATH, BOOTSTRAP_TXN, TestEnv, activation_error, config, elr_feature_record, standby,
};

fn rejects_migration(env: &mut TestEnv) -> bool {
    matches!(activation_error(env), ActivationError::ZkMigration(_))
}

/// A controller with a bootstrap file at metadata.version `level` becomes active after another leader wrote `log`.
fn take_over(release: Release, level: i16, log: &[VersionedRecord]) -> TestEnv {
    let mut env = standby(release, level);
    env.raft.replicate(1, log);
    env.become_leader(2);
    env
}

#[test]
fn an_empty_log_gets_the_bootstrap_records_in_a_transaction() {
    let env = standby(Release::V4_3_1, 30).activated();
    assert_eq!(env.raft.record_names(), BOOTSTRAP_TXN);
    let MetadataRecord::BeginTransaction(begin) = &env.raft.records()[0].record else {
        panic!("expected a BeginTransactionRecord");
    };
    assert_eq!(begin.name.as_deref(), Some("Bootstrap records"));
    assert_eq!(
        env.activation_message(),
        format!(
            "the log is empty: 1 bootstrap record(s) at metadata.version 4.3-IV0 from the legacy file {BOOTSTRAP_PATH}, in a \
             metadata transaction"
        )
    );
    let activation = &env.controller.activations()[0];
    assert_eq!(
        (activation.log, activation.atomicity),
        (LogContent::Empty, Atomicity::MayBeSplit)
    );
    assert_eq!(activation.source.as_ref().unwrap().kind(), "legacy-file");
    assert_eq!(activation.bootstrap_records, 1);
}

#[test]
fn an_old_metadata_version_gets_one_atomic_batch() {
    for release in [Release::V3_9_2, Release::V4_0_2, Release::V4_4_0] {
        let env = standby(release, 12).activated();
        assert_eq!(env.raft.record_names(), ["FeatureLevelRecord"], "{release}");
        assert_eq!(env.controller.activations()[0].atomicity, Atomicity::Atomic);
        assert!(env.activation_message().ends_with(", in one atomic batch"));
    }
}

#[test]
fn release_3_9_writes_the_migration_state_into_the_transaction() {
    let env = standby(Release::V3_9_2, 21).activated();
    assert_eq!(
        env.raft.record_names(),
        [
            "BeginTransactionRecord",
            "FeatureLevelRecord",
            "ZkMigrationStateRecord",
            "EndTransactionRecord"
        ]
    );
    let suffix = "; the ZooKeeper migration state NONE is written, as for any new cluster";
    assert!(
        env.activation_message().ends_with(suffix),
        "{}",
        env.activation_message()
    );
    let mut env = env.committed();
    env.become_follower(2);
    env.become_leader(3);
    assert_eq!(
        env.activation_message(),
        "the log is not empty: no bootstrap records are written; the ZooKeeper migration state is NONE"
    );
}

#[test]
fn elr_adds_a_cluster_wide_min_isr_since_4_0() {
    let names = |release, records| {
        TestEnv::new(release, records)
            .activated()
            .raft
            .record_names()
    };
    let with_config = [
        "BeginTransactionRecord",
        "FeatureLevelRecord",
        "FeatureLevelRecord",
        "ConfigRecord",
        "EndTransactionRecord",
    ];
    assert_eq!(
        names(Release::V4_0_2, vec![version(25), elr_feature_record()]),
        with_config
    );
    assert_eq!(
        names(Release::V4_4_0, vec![version(33), elr_feature_record()]),
        with_config
    );
    assert_eq!(names(Release::V4_4_0, vec![version(33)]), BOOTSTRAP_TXN);
    let config = ControllerConfig {
        min_insync_replicas: 2,
        ..config()
    };
    let env = TestEnv::with_config(
        &Release::V4_1_2.rules(),
        config,
        vec![version(27), elr_feature_record()],
    )
    .activated();
    let configs = env.controller.image().configs();
    assert_eq!(configs.get(BROKER, "", "min.insync.replicas"), Some("2"));
}

#[test]
fn a_non_empty_log_is_not_bootstrapped() {
    for release in [Release::V4_0_2, Release::V4_1_2, Release::V4_4_0] {
        let env = take_over(release, 21, &[version(21)]);
        assert_eq!(env.raft.record_names(), ["FeatureLevelRecord"], "{release}");
        assert_eq!(
            env.activation_message(),
            "the log is not empty: no bootstrap records are written"
        );
        assert_eq!(env.controller.activations()[0].source, None);
    }
}

#[test]
fn an_open_transaction_is_aborted() {
    let mut env = standby(Release::V4_4_0, 33);
    env.raft.replicate(1, &[version(33)]);
    env.raft.replicate(1, &[begin(), elr_feature_record()]);
    env.become_leader(2);
    assert_eq!(
        env.raft.record_names().last(),
        Some(&"AbortTransactionRecord")
    );
    assert_eq!(
        env.activation_message(),
        "the transaction left open at offset 1 is aborted"
    );
    assert_eq!(env.controller.activations()[0].aborted_transaction, Some(1));
    assert!(!env.features().is_elr_enabled());
    assert_eq!(env.controller.offsets().transaction_start_offset(), None);
}

#[test]
fn a_partial_bootstrap_without_a_metadata_version_is_rewritten_since_4_1() {
    let env = take_over(Release::V4_3_1, 30, &[begin()]);
    let names = [
        "BeginTransactionRecord",
        "AbortTransactionRecord",
        "BeginTransactionRecord",
        "FeatureLevelRecord",
        "EndTransactionRecord",
    ];
    assert_eq!(env.raft.record_names(), names);
    assert_eq!(
        env.activation_message(),
        format!(
            "the bootstrap transaction left open at offset 0 is aborted and written anew: 1 bootstrap record(s) at \
             metadata.version 4.3-IV0 from the legacy file {BOOTSTRAP_PATH}, in a metadata transaction"
        )
    );
    // Kafka 4.0 treats the log as non-empty, and assumes its newest metadata.version.
    let env = take_over(Release::V4_0_2, 25, &[begin()]);
    assert_eq!(
        env.raft.record_names(),
        ["BeginTransactionRecord", "AbortTransactionRecord"]
    );
    // 3.9 assumes its oldest version, which has no transactions.
    let mut env = standby(Release::V3_9_2, 21);
    env.raft.replicate(1, &[begin()]);
    let text = activation_error(&mut env).to_string();
    assert!(
        text.contains("began at offset 0") && text.contains("3.0-IV1"),
        "{text}"
    );
}

#[test]
fn a_partial_bootstrap_transaction_with_a_version_is_only_aborted() {
    for release in [Release::V4_1_2, Release::V4_4_0] {
        let mut env = take_over(release, 27, &[begin(), version(27)]);
        assert_eq!(
            env.raft.record_names().last(),
            Some(&"AbortTransactionRecord"),
            "{release}"
        );
        assert_eq!(env.controller.metadata_version(), None);
        // The next activation finds no version, and writes the bootstrap records.
        env.commit_all();
        env.become_follower(3);
        env.become_leader(4);
        assert_eq!(env.raft.record_names()[3..], BOOTSTRAP_TXN);
    }
}

/// A controller becomes active and replays its bootstrap records. It loses the leadership before they are committed,
/// the records are truncated, and then it leads again.
fn interrupt_activation(rules: &Rules, level: i16) -> TestEnv {
    let mut env = TestEnv::with_config(rules, config(), vec![version(level)]);
    env.become_leader(1);
    env.become_follower(2);
    env.raft.truncate();
    env.become_leader(3);
    env
}

#[test]
fn kafka_20839_an_interrupted_first_activation_is_never_repeated() {
    for (release, level, assumed_level) in [
        (Release::V3_9_2, 21, Some(1)),
        (Release::V4_0_2, 25, Some(25)),
    ] {
        let env = interrupt_activation(&release.rules(), level);
        assert_eq!(env.raft.records(), [], "{release}");
        assert_eq!(env.features().metadata_version(), None);
        assert_eq!(env.metadata_level(), assumed_level);
        let fixed_env =
            interrupt_activation(&release.rules().without("KAFKA-20839").unwrap(), level);
        assert_eq!(
            fixed_env.raft.record_names().len(),
            env.controller.activations()[0].records.len()
        );
    }
    let env = interrupt_activation(&Release::V4_1_2.rules(), 27);
    assert_eq!(env.raft.record_names(), BOOTSTRAP_TXN);
    let buggy_env = interrupt_activation(&Release::V4_4_0.rules().with("KAFKA-20839").unwrap(), 33);
    assert_eq!(buggy_env.raft.records(), []);
}

#[test]
fn activation_validates_and_advances_the_zk_migration_in_3_9() {
    let config = ControllerConfig {
        zk_migration: ZkMigrationConfig::Enabled,
        ..config()
    };
    let rules = Release::V3_9_2.rules();
    let env_at = |level: i16| TestEnv::with_config(&rules, config.clone(), vec![version(level)]);
    let env = env_at(21).activated();
    assert_eq!(env.features().zk_migration_state(), 2);
    assert!(env.activation_message().contains("pre-migration mode"));
    assert!(rejects_migration(&mut env_at(12)), "no transactions");
    let mut env = env_at(21);
    env.raft.replicate(1, &[version(21)]);
    assert!(rejects_migration(&mut env), "created without ZooKeeper");
    let mut env = env_at(21);
    env.raft.replicate(1, &[version(7)]);
    assert!(rejects_migration(&mut env), "too old");
    // The migration states are 1 (MIGRATION), 2 (PRE_MIGRATION) and 3 (POST_MIGRATION).
    let state_record = |zk_migration_state| {
        let record = ZkMigrationStateRecord {
            zk_migration_state,
            ..Default::default()
        };
        VersionedRecord::new(0, record)
    };
    let mut env = env_at(21);
    env.raft.replicate(1, &[version(21), state_record(1)]);
    env.become_leader(2);
    assert_eq!(env.raft.record_names().len(), 2, "stays in migration");
    let env = take_over(Release::V3_9_2, 21, &[version(21), state_record(1)]);
    assert_eq!(
        env.features().zk_migration_state(),
        3,
        "the migration is completed"
    );
}

#[test]
fn a_log_without_a_version_is_treated_as_the_oldest_by_3_9() {
    let env = take_over(Release::V3_9_2, 21, &[no_op()]);
    assert_eq!(
        env.activation_message(),
        "the log is not empty: no bootstrap records are written; the log names no metadata.version and is read as 3.0-IV1"
    );
}

#[test]
fn an_oversized_bootstrap_is_split_only_inside_a_transaction() {
    let scram = |n: usize| {
        let record = UserScramCredentialRecord {
            name: n.to_string(),
            mechanism: 1,
            ..Default::default()
        };
        VersionedRecord::new(0, record)
    };
    let activate = |level, max_records_per_batch| {
        let records = std::iter::once(version(level)).chain((0..7).map(scram));
        let config = ControllerConfig {
            max_records_per_batch,
            ..config()
        };
        TestEnv::with_config(&Release::V4_4_0.rules(), config, records.collect()).activated()
    };
    // After the leader's control batch, 10 records (8 bootstrap records and 2 transaction markers) are split into 4, 4 and 2.
    let sizes: Vec<i32> = activate(33, 4).raft.log.iter().map(Batch::count).collect();
    assert_eq!(sizes, [1, 4, 4, 2]);
    // Without transactions, the records must fit into one append. Exceeding the limit is a non-fatal fault, and the
    // controller renounces leadership.
    let env = activate(12, 4);
    assert_eq!(env.raft.resigned_epochs, [1]);
    assert_eq!(env.controller.faults().len(), 1);
    assert!(!env.controller.is_active());
    // If the number of records is a multiple of the limit, the last append is empty. It fails, so the controller resigns.
    assert_eq!(activate(33, 5).raft.resigned_epochs, [1]);
}

#[test]
fn losing_leadership_before_the_append_is_an_ordinary_failover() {
    let mut env = standby(Release::V4_4_0, 33);
    env.raft.become_leader(1);
    env.commit_all();
    env.announce_leader();
    env.raft.leader_and_epoch = LeaderAndEpoch::UNKNOWN;
    env.run().unwrap();
    assert_eq!(env.raft.resigned_epochs, [1]);
    assert!(env.controller.faults().is_empty());
    env.become_leader(3);
    assert_eq!(env.raft.record_names(), BOOTSTRAP_TXN);
}
