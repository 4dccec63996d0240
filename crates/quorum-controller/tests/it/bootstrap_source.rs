//! Tests where each release takes its bootstrap records from: `bootstrap.checkpoint` (the legacy file), the snapshot at offset 0
//! (the zero checkpoint) or a default. Also tests the rejection of invalid records.

use std::assert_matches;

use image::feature_record;
use listener::Event;
use quorum_controller::{
    ActivationError, BootstrapError, BootstrapMetadata, Controller, FatalFault,
};
use records::metadata::{UserScramCredentialRecord, VersionedRecord};
use releases::Release;

use crate::fake_raft::version;
use crate::support::{
    BOOTSTRAP_TXN, TestEnv, activation_error, config, elr_feature_record, legacy_file, standby,
    zero_checkpoint,
};

/// A controller with a legacy file at this metadata.version level, which has become active after `event`.
fn activated_after(release: Release, level: i16, event: Event) -> TestEnv {
    let mut env = standby(release, level);
    env.deliver(event);
    env.activated()
}

#[test]
fn a_control_only_zero_checkpoint_leaves_the_log_empty() {
    for release in [Release::V3_9_2, Release::V4_2_1] {
        let env = activated_after(release, 21, Event::LoadSnapshot(zero_checkpoint(&[])));
        assert_eq!(
            env.raft.record_names()[0],
            "BeginTransactionRecord",
            "{release}"
        );
    }
}

#[test]
fn use_of_zero_checkpoint_metadata_depends_on_the_release() {
    let records = [version(21), feature_record("transaction.version", 0)];
    // Kafka 4.2 and earlier load these records as committed metadata, so the controller writes no bootstrap records.
    let env = activated_after(
        Release::V4_2_1,
        25,
        Event::LoadSnapshot(zero_checkpoint(&records)),
    );
    assert_eq!(env.raft.records(), []);
    assert_eq!(env.metadata_level(), Some(21));
    // 4.3 ignores them.
    let mut env = standby(Release::V4_3_1, 25);
    env.deliver(Event::LoadBootstrap(zero_checkpoint(&records)));
    assert_eq!(env.controller.next_event_at(), None, "no event is queued");
    env.become_leader(1);
    assert!(env.activation_message().contains("4.0-IV3"));
    // In 4.4 they replace the records of the legacy file. The draft implementation of KIP-1170 does the same, with a warning.
    let checkpoint = zero_checkpoint(&records);
    for (release, event, warning_count) in [
        (Release::V4_4_0, Event::LoadBootstrap(checkpoint.clone()), 0),
        (Release::Kip1170, Event::LoadSnapshot(checkpoint), 1),
    ] {
        let env = activated_after(release, 25, event);
        assert!(env.activation_message().ends_with(
            "2 bootstrap record(s) at metadata.version 3.9-IV0 from the zero checkpoint, in a metadata transaction"
        ));
        let source = env.controller.activations()[0].source.as_ref().unwrap();
        assert_eq!(source.kind(), "zero-checkpoint");
        assert_eq!(env.controller.warnings().len(), warning_count, "{release}");
    }
}

#[test]
fn kip_1170_falls_back_to_the_legacy_file() {
    let env = activated_after(
        Release::Kip1170,
        25,
        Event::LoadSnapshot(zero_checkpoint(&[])),
    );
    let source = env.controller.activations()[0].source.as_ref().unwrap();
    assert_eq!(source.kind(), "legacy-file");
    assert_eq!(env.controller.warnings(), [] as [&str; 0]);
}

#[test]
fn a_zero_checkpoint_without_a_version_is_fatal_in_4_4() {
    let scram = VersionedRecord::new(
        0,
        UserScramCredentialRecord {
            mechanism: 1,
            ..Default::default()
        },
    );
    let mut env = standby(Release::V4_4_0, 25);
    env.deliver(Event::LoadBootstrap(zero_checkpoint(&[scram])));
    assert_matches!(env.run().unwrap_err(), FatalFault::Checkpoint { .. });
    assert_eq!(
        env.controller.next_event_at(),
        None,
        "nothing runs after a fatal fault"
    );
}

#[test]
fn levels_are_refused_at_start_or_at_activation() {
    let at_start = |release: Release, level: i16| {
        BootstrapMetadata::at_start(
            &release.rules(),
            Some(legacy_file(vec![version(level)])),
            None,
        )
    };
    // 3.9 checks the level immediately, and requires at least 3.3-IV0. 4.0.0 also checks it immediately, and requires
    // a known level.
    assert_matches!(
        at_start(Release::V3_9_2, 3),
        Err(BootstrapError::BelowMinimum { .. })
    );
    assert_matches!(
        at_start(Release::V3_9_2, 25),
        Err(BootstrapError::UnknownLevel { .. })
    );
    assert!(at_start(Release::V3_9_2, 4).is_ok());
    assert_matches!(
        at_start(Release::V4_0_0, 4),
        Err(BootstrapError::UnknownLevel { .. })
    );
    let text = at_start(Release::V4_0_0, 27).unwrap_err().to_string();
    assert!(
        text.contains("level 27") && text.contains("7 to 26"),
        "{text}"
    );
    // Later releases check the level only when they need it.
    for (release, level) in [
        (Release::V4_0_2, 4),
        (Release::V4_1_2, 30),
        (Release::V4_4_0, 200),
    ] {
        let mut env = standby(release, level);
        assert_matches!(
            activation_error(&mut env),
            ActivationError::Bootstrap(_),
            "{release}"
        );
        let mut env = standby(release, level);
        env.raft.replicate(1, &[version(21)]);
        env.become_leader(2);
    }
}

#[test]
fn an_unstable_level_is_fatal_on_replay() {
    let mut env = standby(Release::V4_4_0, 34);
    let fault = env.try_become_leader(1).unwrap_err();
    assert_matches!(
        fault,
        FatalFault::OwnRecord {
            offset: 2,
            base_offset: 1,
            ..
        }
    );
    assert!(
        fault.to_string().contains("supports levels 7 to 33 only"),
        "{fault}"
    );
    assert!(
        env.activation_message().contains("4.5-IV0"),
        "the activation is logged before the replay fails"
    );
}

#[test]
fn records_without_a_version_are_refused() {
    for release in [Release::V3_9_2, Release::V4_4_0] {
        let result = BootstrapMetadata::at_start(
            &release.rules(),
            Some(legacy_file(vec![elr_feature_record()])),
            None,
        );
        assert_matches!(
            result,
            Err(BootstrapError::NoMetadataVersion { records: 1, .. })
        );
    }
}

#[test]
fn a_missing_bootstrap_file_falls_back_to_default_records() {
    let default_source = |release: Release, configured: Option<&str>| {
        let bootstrap = BootstrapMetadata::at_start(&release.rules(), None, configured).unwrap();
        (bootstrap.source().description(), bootstrap.source().kind())
    };
    for (configured, expected) in [
        (None, "the configured metadata.version 3.9-IV0"),
        (Some("3.5"), "the configured metadata.version 3.5-IV2"),
        (
            Some("3.0"),
            "the oldest metadata.version that may be, 3.3-IV0",
        ),
    ] {
        let source = default_source(Release::V3_9_2, configured);
        assert_eq!(source, (expected.to_owned(), "configured"));
    }
    let source = default_source(Release::V4_4_0, None);
    assert_eq!(source, ("the release's default".to_owned(), "default"));
    let rules = Release::V4_4_0.rules();
    let bootstrap = BootstrapMetadata::at_start(&rules, None, None).unwrap();
    let env = TestEnv {
        controller: Controller::new(config(), rules, bootstrap),
        ..standby(Release::V4_4_0, 33)
    }
    .activated();
    assert_eq!(env.raft.records()[1], version(33));
    assert_eq!(env.raft.record_names(), BOOTSTRAP_TXN);
}
