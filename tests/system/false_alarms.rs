//! Runs that are correct, although they resemble a violation.

use determinism::Time;
use engine::observer::JournalEvent;
use invariants::Symptom;
use kraftsim::EventData;
use kraftsim_tests::cli::{CliOutput, run_cli};
use raft::Role;
use records::NodeId;
use records::metadata::MetadataRecord;

use crate::stored::{causes_of, checkers_after, partition_changes, replay, text_of, without_lines};
use crate::support::outcome_of;

const RECOVERING: i8 = 1;

fn run_text(text: &str) -> CliOutput {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("input.scenario");
    std::fs::write(&path, text).unwrap();
    run_cli(&["run", path.to_str().unwrap()])
}

fn run_strict(commands: &str) -> CliOutput {
    run_text(&format!(
        "version 5\nenvironment ideal\nrelease 4.4.0\ncontrollers 1\nstrict\n{commands}\n"
    ))
}

#[test]
fn a_request_during_the_bootstrap_is_answered_from_the_bootstrap_records() {
    for request in [
        "register-broker 105 with old-metadata-version",
        "set-credential alice SCRAM-SHA-256 iterations 1",
    ] {
        for micros in (0..20_000).step_by(2_000) {
            let commands =
                format!("format all scram alice\nstart all\ntry at {micros}us {request}\nrun 1s");
            run_strict(&commands).assert_code(0);
        }
    }
}

#[test]
fn the_storage_tool_decides_by_all_directories() {
    let damaged = "format all\ncorrupt 1:meta.properties at byte 86";
    let two_directories = "set 1 log.dirs /data,/logs";
    for commands in [
        format!("{two_directories}\n{damaged}\ntry format all"),
        format!("{two_directories}\n{damaged}\ntry format all ignore-formatted"),
        format!("{damaged}\n{two_directories}\nformat all scram alice"),
    ] {
        run_strict(&format!("{commands}\nrun 1s")).assert_code(0);
    }
}

#[test]
fn the_storage_tool_itself_refuses_an_unknown_feature_that_is_no_typo() {
    run_strict("try format all feature unknown-feature=1").assert_code(0);
    run_strict("format all feature unknown-feature=1").assert_code(1);
    run_strict("try format all feature group.verison=1").assert_code(2);
}

#[test]
fn an_added_disk_need_not_get_the_records_of_its_own_format() {
    assert_eq!(replay("false-alarms/added-disk").violations, []);
}

#[test]
fn the_syncs_of_a_busy_leader_are_no_busy_loop() {
    let judgement = replay("false-alarms/busy-leader-syncs").judgement;
    assert_eq!(judgement.failures().count(), 0, "{judgement}");
}

#[test]
fn a_deposed_leader_confirms_a_config_that_was_in_effect() {
    let outcome = replay("false-alarms/deposed-leader-confirms");
    let responders = outcome.journal.iter().filter_map(|entry| match entry.data {
        EventData::Response(_, code) if code == kraftsim::ResponseCode::NONE => entry.node,
        _ => None,
    });
    let last: Vec<_> = responders.rev().take(2).collect();
    assert!(last[0] == NodeId(1) && last[1] != NodeId(1), "{last:?}");
}

#[test]
fn a_legacy_request_need_not_delete_a_config_that_the_release_has_dropped() {
    run_strict(
        "format all with 3.9.2\nstart 1 on 3.9.2\nadmin register-broker 11\nadmin broker-heartbeat 11\n\
         admin create-topic t config message.format.version 3.0-IV1\nroll to 4.4.0\nadmin replace-config topic t set retention.ms 1",
    )
    .assert_code(0);
}

#[test]
fn a_shutdown_that_began_at_an_old_metadata_version_is_not_recorded_later() {
    run_strict(
        "format all with 3.9.2 metadata-version 3.3-IV0\nstart 1 on 3.9.2\nadmin register-broker 11\nadmin broker-heartbeat 11\n\
         admin register-broker 12\nadmin broker-heartbeat 12\nadmin create-topic t on 11 12\nadmin broker-heartbeat 11 shutdown\n\
         admin upgrade-feature metadata.version 3.9-IV0\nadmin broker-heartbeat 11 shutdown",
    )
    .assert_code(0);
}

#[test]
fn a_vote_may_be_gone_after_a_crash_between_the_next_write_and_its_sync() {
    let outcome = replay("false-alarms/vote-dropped-before-a-crash");
    let time_of = |node, data: EventData| -> Time {
        let mut entries = outcome.journal.iter();
        let entry = entries.find(|entry| entry.node == Some(NodeId(node)) && entry.data == data);
        entry.unwrap_or_else(|| panic!("{node}: {data:?}")).at
    };
    // Node 1 needs the vote of node 2, which first follows it at its restart, and so by the file of the crashed process.
    let mut entries = outcome.journal.iter();
    let election = entries
        .find(|entry| entry.what == JournalEvent::Leads(1))
        .unwrap();
    assert!(election.node == Some(NodeId(1)) && election.at < time_of(2, EventData::Exit(None)));
    assert_eq!(
        time_of(2, EventData::Role(Role::Follower)),
        Time::from_millis(400)
    );
}

#[test]
fn the_fix_of_leader_without_address_covers_a_leader_that_cannot_read_its_log() {
    let name = "false-alarms/leader-cannot-read-its-log";
    _ = replay(name);
    let unfixed = outcome_of(&without_lines(&text_of(name), "without"));
    let mut exits = unfixed.unexpected_violations();
    assert!(exits.any(|exit| (exit.id, exit.node) == ("EXIT-1", Some(NodeId(2)))));
}

#[test]
fn a_request_is_judged_by_the_state_before_all_of_its_records() {
    let name = "false-alarms/partition-0-reassigned-first";
    _ = replay(name);
    let batches = partition_changes(&text_of(name));
    assert_eq!(batches[0][0].eligible_leader_replicas, Some(vec![12]));
    let [first, second] = &batches.last().unwrap()[..] else {
        panic!("{batches:?}")
    };
    assert_eq!(
        (first.partition_id, &first.replicas),
        (0, &Some(vec![11, 12]))
    );
    assert_eq!(
        (
            second.partition_id,
            &second.isr,
            &second.eligible_leader_replicas
        ),
        (1, &None, &Some(Vec::new()))
    );
}

#[test]
fn an_unclean_election_of_an_elr_member_may_clear_the_elr() {
    let name = "false-alarms/unclean-election-of-an-elr-member";
    _ = replay(name);
    let changes = partition_changes(&text_of(name)).concat();
    let (election, earlier) = changes.split_last().unwrap();
    let elr = earlier
        .iter()
        .rev()
        .find_map(|change| change.eligible_leader_replicas.clone());
    assert_eq!(elr, Some(vec![12]));
    assert_eq!(
        (
            election.leader,
            election.leader_recovery_state,
            &election.eligible_leader_replicas
        ),
        (12, RECOVERING, &Some(Vec::new()))
    );
}

#[test]
fn one_request_may_elect_a_leader_twice() {
    // Kafka 4.4.0's own classes write both records too.
    let text = "version 5
environment ideal
controllers 1 2 3
pedantic
without KAFKA-21657
format all
start all
try at 3.561222s broker-heartbeat 102
try at 3.711222s broker-heartbeat 104
try at 3.861222s broker-heartbeat 104
try at 4.300879s create-topic b partitions 3 replication-factor 1 config cleanup.policy delete config retention.ms -1
try at 4.350879s reassign b 0 cancel and reassign b 1 to 102
try at 4.446967s assign-directory b 2 broker 104 directory 2 and assign-directory b 1 broker 104 directory 3
try at 4.496967s assign-directory b 0 broker 104 directory 3 and assign-directory b 1 broker 104 directory 1 and assign-directory b 2 broker 104 directory 1
try at 6.651967s assign-directory b 1 broker 102 directory 2
run 7s
expect records PartitionChangeRecord at-least 8
";
    run_text(text).assert_code(0);
}

#[test]
fn a_record_for_kraft_version_binds_brokers_only_if_the_controller_stores_it() {
    for (fix, code) in [("", "UNSUPPORTED_VERSION"), ("without KAFKA-18979", "NONE")] {
        let outcome = outcome_of(&format!(
            "version 5\nenvironment ideal\ncontrollers 1\nrelease 3.9.2\n{fix}\nformat all\nstart all\nrun until stable
try admin upgrade-feature kraft.version 1\ntry admin register-broker 101 with missing-features\nexpect response {code}\n"
        ));
        assert!(
            outcome
                .unexpected_violations()
                .all(|violation| violation.id != "LIN-2"),
            "{fix}"
        );
        assert_eq!(outcome.failures, [], "{fix}");
    }
}

#[test]
fn a_replica_that_comes_online_in_the_batch_of_an_election_is_no_candidate() {
    let text = "version 5
environment ideal
controllers 1
format all
start all
at 1s broker-heartbeat 102
at 1s broker-heartbeat 103
at 2s broker-heartbeat 102
at 2s broker-heartbeat 103
at 3s create-topic b on 102 103
at 4s register-broker 103 directories 2 amend
at 5s broker-heartbeat 102 fence
at 5s assign-directory b 0 broker 103 directory 2
run 6s
expect records PartitionChangeRecord at-least 2
";
    run_text(text).assert_code(0);
}

#[test]
fn a_recovering_partition_can_have_another_unclean_election() {
    let text = "version 5
environment ideal
controllers 1
format all
start all
at 1s broker-heartbeat 101
at 1s broker-heartbeat 102
at 1s broker-heartbeat 103
at 2s broker-heartbeat 102
at 2s broker-heartbeat 103
at 2.1s create-topic b on 103 102 config min.insync.replicas 2 config unclean.leader.election.enable true
at 2.2s reassign b 0 to 103 101
at 2.3s alter-partition b 0 isr 103
at 2.4s set-topic-config b min.insync.replicas 3
at 2.5s broker-heartbeat 103 fence
at 2.6s set-topic-config b min.insync.replicas 2
at 2.7s broker-heartbeat 102 fence
at 2.8s reassign b 0 cancel
at 2.9s broker-heartbeat 102
run 3s
expect violation PART-3
";
    run_text(text).assert_code(0);
}

#[test]
fn the_fix_of_one_bug_does_not_bring_another() {
    assert_eq!(causes_of("causes/fixed-voter-address-does-not-spin"), []);
}

#[test]
#[cfg(feature = "full-tests")]
fn these_failures_have_their_cause() {
    #[rustfmt::skip]
    let expected = [
        ("formatted-by-4.4-for-3.8", Symptom::NoActiveController, "formatted-by-4.4-for-an-older-server"),
        ("formatted-by-4.4-for-3.7", Symptom::ElectionStorm, "formatted-by-4.4-for-an-older-server"),
        ("two-of-three-disks-erased", Symptom::NoMajority, "formatted-during-an-outage"),
        ("two-of-three-disks-erased", Symptom::ProcessExits, "formatted-during-an-outage"),
        ("unclean-election-ends-recovery", Symptom::PartitionState, "unclean-election-ends-recovery"),
        ("older-snapshot-ends-with-the-log", Symptom::ProcessExits, "snapshot-of-an-older-epoch"),
        ("empty-leader-is-a-candidate", Symptom::ProcessExits, "leader-with-an-empty-disk"),
        ("KAFKA-17608-injected", Symptom::OtherResponse, "KAFKA-17608"),
        ("KAFKA-18106-injected", Symptom::ElrMemberDropped, "KAFKA-18106"),
        ("KAFKA-19130-after-a-clean-stop", Symptom::DeadSessionBlocks, "KAFKA-19130"),
        ("VOTER-UPDATE-SPINS-injected", Symptom::RaftSpins, "VOTER-UPDATE-SPINS"),
        ("new-partition-goes-offline", Symptom::ElectedWhileGoingOffline, "OFFLINE-REPLICA-ELECTED"),
        ("offline-leader-is-fenced-next", Symptom::ElectedWhileGoingOffline, "OFFLINE-REPLICA-ELECTED"),
        ("leader-goes-and-returns-offline", Symptom::ElectedWhileGoingOffline, "OFFLINE-REPLICA-ELECTED"),
    ];
    for (name, symptom, cause) in expected {
        let causes = causes_of(&format!("causes/{name}"));
        let found = causes.iter().find(|(other, _)| *other == symptom);
        assert_eq!(found, Some(&(symptom, vec![cause])), "{name}");
    }
}

#[test]
fn a_skipped_bootstrap_explains_an_unsupported_first_level() {
    let causes = causes_of("causes/late-bootstrap-outruns-a-controller");
    let expected = vec!["formatted-by-4.4-for-an-older-server"];
    assert!(
        causes.contains(&(Symptom::LevelNotSupported, expected)),
        "{causes:?}"
    );
}

#[test]
fn an_assignment_that_ends_a_reassignment_elects_the_removed_replica() {
    let symptoms = [Symptom::ElectedWhileGoingOffline, Symptom::PartitionState];
    assert_eq!(
        causes_of("causes/assignment-ends-a-reassignment"),
        symptoms.map(|symptom| (symptom, vec!["OFFLINE-REPLICA-ELECTED"]))
    );
}

#[test]
fn only_the_real_cause_is_blamed_if_an_invariant_has_several_symptoms() {
    let causes = causes_of("causes/second-symptom-of-SNAP-3");
    let has = |symptom| causes.iter().any(|(other, _)| *other == symptom);
    assert!(
        has(Symptom::ImageDiffers) && has(Symptom::SnapshotDiffers),
        "{causes:?}"
    );
    assert!(
        causes.iter().all(|(_, bugs)| *bugs == ["LOST-SCRAM-USERS"]),
        "{causes:?}"
    );
}

#[test]
fn a_config_without_a_definite_response_may_share_the_batch_that_enables_elr() {
    let text = "version 5
environment ideal
seed 3
controllers 1
release 4.4.0
observers 2 3 4
strict
set 2 controller.quorum.auto.join.enable true
format 1 with 4.4.0
format 2 3 4 with 4.4.0 no-initial-controllers
at 14ms start 1 on 4.4.0
at 50.332ms isolate 1
at 149ms start 2 on 4.4.0
at 166ms upgrade-feature release-version 33
at 303ms start 4 on 4.4.0
at 1.824s mend 2 1
at 2.824s pause 1 for 4.466s
at 4.428178s mend 1 4
try at 4.436931s alter-config cluster set min.insync.replicas 3 and alter-config topic c.d set retention.ms 1000 and alter-config broker 2 delete min.insync.replicas
try at 6.468931s upgrade-feature eligible.leader.replicas.version 1
at 7.878046s stop 1
at 13.461873s start 1 on 4.4.0
try at 14.082931s downgrade-feature metadata.version 9 unsafe and downgrade-feature release-version 33 unsafe
run 15s
";
    run_text(text).assert_code(0);
}

#[test]
fn an_uncommitted_registration_makes_another_one_a_duplicate() {
    let text = "version 5
environment ideal
controllers 1 2 3
release 4.4.0
strict
format all initial-controllers
at 80ms start 1
at 90ms start 3
try at 1.91s remove-voter 1
try at 1.96s broker-heartbeat 101
try at 2.01s broker-heartbeat 101
try at 2.27s register-broker 101 directories 2
run 3s
";
    run_text(text).assert_code(0);
}

#[test]
fn an_unclean_election_of_a_recovering_partition_can_end_a_reassignment() {
    let text = "version 5
environment ideal
controllers 1
release 4.4.0
strict
format all metadata-version 3.6-IV2
at 0s start 1
at 30ms register-broker 101
at 70ms broker-heartbeat 101
at 110ms register-broker 102
at 150ms broker-heartbeat 102
at 190ms register-broker 103
at 260ms register-broker 104
at 300ms broker-heartbeat 104
try at 360ms create-topic a on 101 103 102 config min.insync.replicas 2 and create-topic .. partitions 3 replication-factor 3
at 580ms reassign a 0 to 101 102
at 1.58s broker-heartbeat 102 fence shutdown
try at 1.64s reassign c_d 2 to 101 103 102 and reassign a 0 to 101 104 and reassign c_d 1 to 102 103 104 101 101
at 1.81s replace-config cluster set unclean.leader.election.enable true set min.insync.replicas 3 and replace-config topic a
at 2.21s unregister-broker 101
at 2.44s unregister-broker 104
at 2.81s broker-heartbeat 101
at 3.04s broker-heartbeat 101
run 4s
";
    run_text(text).assert_code(0);
}

#[test]
fn an_elr_that_was_not_maintained_for_a_while_is_the_cause_of_a_later_wrong_one() {
    // Kafka 4.4.0's own classes write the same records.
    let text = "version 5
environment ideal
controllers 1 2 3
release 4.4.0
strict
format all initial-controllers
start all
at 2s broker-heartbeat 101
at 2s broker-heartbeat 102
at 2s broker-heartbeat 103
at 2s broker-heartbeat 104
at 3s broker-heartbeat 102
at 3s broker-heartbeat 103
at 3s broker-heartbeat 104
at 4s create-topic s on 101 102 on 101 103
at 4s create-partitions s 5
at 4s alter-config cluster set min.insync.replicas 2
at 4s broker-heartbeat 103 fence
at 5s broker-heartbeat 103
at 6s downgrade-feature eligible.leader.replicas.version 0
at 6s replace-config broker 101 set min.insync.replicas 2 and replace-config broker 102 set log.retention.ms 1 and replace-config cluster
at 6s upgrade-feature eligible.leader.replicas.version 1
at 7s broker-heartbeat 104 shutdown
run 8s
";
    assert!(run_text(text).out.contains("elr-disabled-while-in-use"));
}

#[test]
fn a_leader_can_come_and_go_within_operations_whose_batches_are_full() {
    let name = "false-alarms/leader-comes-and-goes";
    _ = replay(name);
    let checkers = checkers_after(&text_of(name));
    let batches = checkers.logs().committed();
    let leader_after = |batch: &invariants::CommittedBatch| match batch.metadata() {
        [first, _] => match &first.record {
            MetadataRecord::PartitionChange(change) => Some(change.leader),
            _ => None,
        },
        _ => None,
    };
    let leaders: Vec<_> = batches.iter().map(leader_after).collect();
    assert!(
        leaders.windows(2).any(|pair| pair == [Some(12), Some(-1)]),
        "{leaders:?}"
    );
}

#[test]
fn only_the_users_of_an_observer_count_as_lost_bootstrap_records() {
    let differences = |options: &str| {
        let text = format!(
            "version 5\nenvironment ideal\ncontrollers 1\nobservers 2\nformat 1 initial-controllers metadata-version 4.0-IV3\n\
             format 2 no-initial-controllers {options}\nstart all\nrun until stable\n"
        );
        outcome_of(&text).bootstrap.differences.len()
    };
    assert_eq!([differences(""), differences("scram alice")], [0, 1]);
}

#[test]
fn an_added_directory_is_no_new_disk() {
    let outcome = outcome_of(
        "version 5\nenvironment ideal\ncontrollers 1\nstrict\nset 1 metadata.log.dir /data\nset 1 log.dirs /data\nformat 1\nstart 1\nrun until stable\n\
         stop 1\nset 1 log.dirs /data,/added\nformat 1 ignore-formatted\nstart 1\nrun until stable\n",
    );
    let count = |data| {
        outcome
            .journal
            .iter()
            .filter(|entry| entry.data == data)
            .count()
    };
    assert_eq!(
        [EventData::Format, EventData::AddedDirectory].map(count),
        [1, 1]
    );
    assert_eq!(outcome.judgement.checks().skipped().next(), None);
}

#[test]
fn the_fix_of_partial_bootstrap_covers_a_log_that_ends_with_the_abort() {
    let outcome = replay("false-alarms/aborted-bootstrap-ends-the-log");
    assert_eq!(outcome.violations, []);
}
