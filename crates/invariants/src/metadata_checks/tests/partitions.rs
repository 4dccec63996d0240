use image::parts::configs::{BROKER, TOPIC};
use protocol::controller::{ElectionKind, RequestedBrokerState};
use records::metadata::{ClearElrRecord, VersionedRecord};

use super::cluster::{
    Cluster, MIN_ISR, assert_only_if_wrong, assert_only_wrong_batch, assign_replica, assignment,
    broker, change, change_broker, config, elect, fence, heartbeat, id, lose_directory,
    move_replica, partition, register, registration, shut_down, state,
};
use crate::Symptom;

/// Only broker 1 remains in the ISR, and 2 and 3 are eligible.
fn shrink(cluster: &mut Cluster) -> &mut Cluster {
    cluster.commit(&[state(1, &[1], &[2, 3])])
}

/// All replicas are fenced, apart from broker 3, which has left the ISR first.
fn take_offline(cluster: &mut Cluster) -> &mut Cluster {
    cluster.commit(&[
        state(1, &[1, 2], &[]),
        state(1, &[1], &[2]),
        fence(2),
        state(-1, &[], &[1, 2]),
        fence(1),
    ])
}

fn clear_elr() -> VersionedRecord {
    VersionedRecord::new(
        0,
        ClearElrRecord {
            topic_name: "t".to_owned(),
            ..Default::default()
        },
    )
}

#[test]
fn the_elr_has_the_replicas_that_left_a_small_isr() {
    assert_only_wrong_batch(Symptom::ElrMemberNotAdded, |wrong| {
        [state(1, &[1], if wrong { &[2] } else { &[2, 3] })]
    });
    assert_only_wrong_batch(Symptom::IneligibleReplicaInElr, |wrong| {
        [state(1, &[1, 2], if wrong { &[3] } else { &[] })]
    });
    assert_only_if_wrong(Symptom::ElrMemberDropped, |cluster, wrong| {
        shrink(cluster).commit(&[state(1, if wrong { &[1] } else { &[1, 2] }, &[])])
    });
}

#[test]
fn only_an_unclean_restart_removes_a_replica_from_the_elr() {
    let restart = || register(broker(2, 20, 9));
    assert_only_if_wrong(Symptom::UncleanReplicaStays, |cluster, wrong| {
        shrink(cluster)
            .receive(registration(2, 20, (!wrong).then_some(1)))
            .commit(&[restart()])
    });
    assert_only_if_wrong(Symptom::ElrMemberDropped, |cluster, wrong| {
        shrink(cluster)
            .receive(registration(2, 20, wrong.then_some(1)))
            .commit(&[state(1, &[1], &[3]), restart()])
    });
}

#[test]
fn the_elr_is_cleared_exactly_when_the_minimum_changes() {
    let records = [config(TOPIC, "t", MIN_ISR, Some("3")), clear_elr()];
    assert_only_if_wrong(Symptom::ElrNotCleared, |cluster, wrong| {
        shrink(cluster).commit(if wrong { &records[..1] } else { &records })
    });
    assert_only_if_wrong(Symptom::ElrClearedWithoutReason, |cluster, wrong| {
        shrink(cluster).commit(if wrong { &records[1..] } else { &records })
    });
    assert_only_wrong_batch(Symptom::MinIsrMisplaced, |wrong| {
        [config(
            BROKER,
            if wrong { "1" } else { "" },
            MIN_ISR,
            Some("1"),
        )]
    });
}

#[test]
fn the_safest_replica_is_elected() {
    assert_only_wrong_batch(Symptom::InSyncReplicaPassedOver, |wrong| {
        [
            state(1, &[1, 2], &[]),
            if wrong {
                state(3, &[3], &[])
            } else {
                state(2, &[1, 2], &[])
            },
        ]
    });
    assert_only_wrong_batch(Symptom::CandidateNotElected, |wrong| {
        [state(if wrong { -1 } else { 2 }, &[2, 3], &[]), fence(1)]
    });
}

#[test]
fn an_unclean_election_needs_a_config_or_a_request() {
    assert_only_if_wrong(Symptom::UncleanElectionNotAllowed, |cluster, wrong| {
        let enable = config(
            TOPIC,
            "t",
            "unclean.leader.election.enable",
            Some(if wrong { "false" } else { "true" }),
        );
        take_offline(cluster).commit(&[enable, state(3, &[3], &[])])
    });
    assert_only_if_wrong(Symptom::UncleanElectionNotAllowed, |cluster, wrong| {
        let kind = if wrong {
            ElectionKind::Preferred
        } else {
            ElectionKind::Unclean
        };
        take_offline(cluster)
            .receive(elect(kind, 0))
            .commit(&[state(3, &[3], &[])])
    });
}

#[test]
fn an_inactive_broker_takes_on_nothing() {
    assert_only_wrong_batch(Symptom::InactiveReplicaJoins, |wrong| {
        [
            state(1, &[1, 2], &[]),
            fence(if wrong { 3 } else { 4 }),
            state(1, &[1, 2, 3], &[]),
        ]
    });
    assert_only_wrong_batch(Symptom::LeadsInShutdown, |wrong| {
        [shut_down(if wrong { 1 } else { 4 })]
    });
}

#[test]
fn a_replica_stays_in_its_directory_and_leads_only_while_that_is_online() {
    assert_only_if_wrong(Symptom::DirectoryNotRequested, |cluster, wrong| {
        cluster
            .receive(assign_replica())
            .commit(&[move_replica(if wrong { 21 } else { 20 })])
    });
    assert_only_wrong_batch(Symptom::LeadsWhileOffline, |wrong| {
        [lose_directory(if wrong { 1 } else { 2 })]
    });
    assert_only_wrong_batch(Symptom::PlacedOnCordonedBroker, |wrong| {
        [
            change_broker(4, |record| record.cordoned_log_dirs = Some(vec![id(4)])),
            partition(1, &[if wrong { 4 } else { 3 }]),
        ]
    });
}

#[test]
fn a_reassignment_ends_when_its_replicas_are_in_sync() {
    let begin = || assignment(&[1, 2, 4, 3], &[1, 2, 3], &[4], &[3]);
    let end = |isr: &[i32]| assignment(&[1, 2, 4], isr, &[], &[]);
    assert_only_wrong_batch(Symptom::ReassignmentEndsEarly, |wrong| {
        [begin(), end(if wrong { &[1, 2] } else { &[1, 2, 4] })]
    });
    assert_only_wrong_batch(Symptom::ReassignmentWaits, |wrong| {
        [
            begin(),
            if wrong {
                state(1, &[1, 2, 3, 4], &[])
            } else {
                end(&[1, 2, 4])
            },
        ]
    });
    assert_only_wrong_batch(Symptom::ReplicaMisplaced, |wrong| {
        [assignment(
            &[1, 2, 3, if wrong { 5 } else { 4 }],
            &[1, 2, 3],
            &[],
            &[],
        )]
    });
    assert_only_wrong_batch(Symptom::RemovedWithinLeaderEpoch, |wrong| {
        [change(|record| {
            (record.replicas, record.isr, record.directories) =
                (Some(vec![1, 2]), Some(vec![1, 2]), Some(vec![id(1), id(2)]));
            record.leader = if wrong { -2 } else { 1 };
        })]
    });
}

#[test]
fn a_change_changes_more_than_the_epochs() {
    assert_only_wrong_batch(Symptom::NeedlessChange, |wrong| {
        [change(|record| record.leader = if wrong { 1 } else { 2 })]
    });
}

#[test]
fn only_the_batch_of_an_assignment_may_restore_the_elr() {
    assert_only_if_wrong(Symptom::IneligibleReplicaInElr, |cluster, wrong| {
        let assign = change(|record| {
            record.directories = Some(vec![id(1), id(20), id(3)]);
            (record.isr, record.eligible_leader_replicas) = (Some(vec![1, 2]), Some(Vec::new()));
        });
        let records = [assign, state(1, &[1], &[2, 3])];
        let cluster = shrink(cluster).receive(assign_replica());
        if wrong {
            cluster.commit(&records[..1]).commit(&records[1..])
        } else {
            cluster.commit(&records)
        }
    });
}

#[test]
fn a_replica_that_is_added_again_is_not_eligible() {
    assert_only_if_wrong(Symptom::RemovedReplicaIsEligible, |cluster, wrong| {
        let added = if wrong { 3 } else { 4 };
        shrink(cluster)
            .commit(&[assignment(&[1, 2, 3], &[1], &[], &[3])])
            .commit(&[change(|record| {
                (record.leader, record.replicas) = (1, Some(vec![1, 2]));
                (record.isr, record.removing_replicas) = (Some(vec![1, 2]), Some(Vec::new()));
                record.directories = Some(vec![id(1), id(2)]);
                record.eligible_leader_replicas = Some(vec![3]);
            })])
            .commit(&[assignment(&[1, 2, added], &[1, 2], &[added], &[])])
    });
}

#[test]
fn the_last_leader_is_elected_if_no_candidate_is_left() {
    assert_only_if_wrong(Symptom::CandidateNotElected, |cluster, wrong| {
        let offline = change(|record| {
            (record.leader, record.isr) = (-1, Some(Vec::new()));
            record.eligible_leader_replicas = Some(vec![1]);
            record.last_known_elr = Some(vec![1]);
        });
        let is_alone = assignment(&[1], &[1], &[], &[]);
        let unfence = change_broker(1, |record| (record.broker_epoch, record.fenced) = (9, -1));
        let elected = change(|record| {
            (record.leader, record.isr) = (1, Some(vec![1]));
            record.leader_recovery_state = 1;
        });
        cluster
            .commit(&[is_alone])
            .commit(&[offline, fence(1)])
            .receive(registration(1, 10, None))
            .commit(&[state(-2, &[], &[]), register(broker(1, 10, 9))])
            .receive(heartbeat(1, 9, RequestedBrokerState::Serve))
            .commit(&[elected, unfence][usize::from(wrong)..])
    });
}
