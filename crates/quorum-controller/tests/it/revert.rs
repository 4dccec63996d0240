//! Tests that a controller's state always equals a replay of the committed log plus its own uncommitted records (invariant BOOT-2).

use image::{Delta, Dialect, MetadataImage, feature_record};
use listener::Event;
use proptest::prelude::*;
use quorum_controller::{ControllerRegistration, ControllerRequest};
use raft_log::batch::Batch;
use records::metadata::{MetadataRecord, VersionedRecord};
use records::{NodeId, OffsetAndEpoch, Uuid};
use releases::{Release, Rules};

use crate::fake_raft::{NODE, records_of, snapshot, version};
use crate::support::{TestEnv, config, standby};

#[derive(Clone, Copy, Debug)]
enum Step {
    /// A `RegisterController` request with this controller id arrives.
    Write(u8),
    /// The next batch is committed.
    Commit,
    CommitAll,
    /// Another controller becomes active, and uncommitted records are truncated.
    LoseLeadership,
    /// This controller leads again.
    Lead,
    /// A record from another leader is committed. The number selects its content.
    Replicate(u8),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = prop_oneof![
        3 => (0..4u8).prop_map(Step::Write),
        3 => Just(Step::Commit),
        1 => Just(Step::CommitAll),
        1 => Just(Step::LoseLeadership),
        2 => Just(Step::Lead),
        2 => (0..4u8).prop_map(Step::Replicate),
    ];
    proptest::collection::vec(step, 1..40)
}

/// The reference model: applies all records in order, and rolls back aborted transactions.
fn naive_replay(rules: &Rules, batches: &[Batch]) -> MetadataImage {
    let dialect = Dialect::from_rules(rules);
    let mut image = MetadataImage::empty();
    let mut before_transaction = None;
    for record in records_of(batches) {
        match &record.record {
            MetadataRecord::BeginTransaction(_) => before_transaction = Some(image.clone()),
            MetadataRecord::EndTransaction(_) => before_transaction = None,
            MetadataRecord::AbortTransaction(_) => image = before_transaction.take().unwrap(),
            _ => image
                .apply(&record, &dialect, &mut Delta::default())
                .unwrap(),
        }
    }
    image
}

fn registration(n: u8) -> ControllerRequest {
    ControllerRequest::RegisterController(ControllerRegistration {
        controller_id: NodeId(i32::from(n)),
        incarnation_id: Uuid::from_bytes([n + 1; 16]),
        zk_migration_ready: false,
        endpoints: Vec::new(),
        features: Vec::new(),
    })
}

fn group_version_record(n: u8) -> VersionedRecord {
    feature_record("group.version", i16::from(n % 2))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, failure_persistence: None, ..Default::default() })]

    #[test]
    fn the_state_equals_a_replay_of_the_log(steps in steps()) {
        for (release, level) in [(Release::V4_2_1, 25), (Release::V4_4_0, 33)] {
            let rules = release.rules();
            let mut env = standby(release, level);
            let mut epoch = 0;
            for step in &steps {
                match *step {
                    Step::Write(n) => {
                        env.process(registration(n));
                    }
                    Step::Commit => env.commit(1).unwrap(),
                    Step::CommitAll => env.commit_all(),
                    Step::LoseLeadership if env.controller.is_active() => {
                        epoch += 1;
                        env.raft.truncate();
                        env.become_follower(epoch);
                    }
                    Step::Lead if !env.controller.is_active() => {
                        epoch += 1;
                        env.become_leader(epoch);
                    }
                    Step::Replicate(n) if !env.controller.is_active() => {
                        env.raft.replicate(epoch, &[group_version_record(n)]);
                        env.commit_all();
                    }
                    Step::LoseLeadership | Step::Lead | Step::Replicate(_) => {}
                }
                let replayed_batches = if env.controller.is_active() { env.raft.log.len() } else { env.raft.delivered_count };
                let expected = naive_replay(&rules, &env.raft.log[..replayed_batches]);
                prop_assert_eq!(env.controller.image(), &expected, "{} after {:?}", release, step);
                prop_assert_eq!(env.controller.image().hash(), expected.hash());
                prop_assert!(env.controller.faults().is_empty());
                prop_assert_eq!(env.controller.is_active(), env.raft.leader_and_epoch.is_leader(NODE));
            }
        }
    }
}

/// With the Kafka bug that kraftsim calls RECORD-AFTER-CHECKPOINT, a revert loses the first record after a snapshot.
#[test]
fn a_revert_keeps_the_first_record_after_a_checkpoint_only_with_the_fix() {
    let buggy_rules = Release::V4_4_0.rules();
    let fixed_rules = buggy_rules.without("RECORD-AFTER-CHECKPOINT").unwrap();
    for (rules, expected_level) in [(buggy_rules, 0), (fixed_rules, 1)] {
        let mut env = TestEnv::with_config(&rules, config(), vec![version(33)]);
        env.raft.replicate(1, &[version(33)]);
        env.raft.commit(1);
        let id = OffsetAndEpoch::new(1, 1);
        env.deliver(Event::LoadSnapshot(snapshot(id, &[version(33)])));
        env.run().unwrap();
        env.raft.replicate(1, &[feature_record("group.version", 1)]);
        env.commit_all();
        env.become_leader(2);
        env.become_follower(3);
        let features = env.features();
        assert_eq!(features.level("group.version"), expected_level);
    }
}
