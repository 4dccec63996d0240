//! Several operations in one batch get the verdict that they would get in separate ones.

use protocol::controller::RequestedBrokerState::Serve;
use records::metadata::VersionedRecord;

use super::cluster::{
    Cluster, assert_only_if_wrong, assert_only_wrong_batch, broker, change, fence, heartbeat,
    lose_directory, partition, register, shut_down, state, unfence,
};
use crate::Symptom;
use crate::testing::metadata_version;

/// Takes the leadership of t-1 from its first replica, which leaves the ISR.
fn hand_over(leader: i32) -> VersionedRecord {
    change(|record| {
        (record.partition_id, record.leader) = (1, leader);
        record.isr = Some(vec![3]);
        record.eligible_leader_replicas = Some(vec![4]);
    })
}

/// Registers and unfences broker 5, and commits `records` in the same batch.
fn with_new_broker<'a>(cluster: &'a mut Cluster, records: &[VersionedRecord]) -> &'a mut Cluster {
    cluster
        .receive(heartbeat(5, 1, Serve))
        .commit(&[&[register(broker(5, 5, 1)), unfence(5)], records].concat())
}

#[test]
fn a_partition_is_judged_from_its_creation() {
    assert_only_wrong_batch(Symptom::LeadsWhileOffline, |wrong| {
        [
            partition(1, &[if wrong { 4 } else { 3 }]),
            lose_directory(4),
        ]
    });
    assert_only_wrong_batch(Symptom::LeadsInShutdown, |wrong| {
        [partition(1, &[if wrong { 4 } else { 3 }]), shut_down(4)]
    });
    assert_only_wrong_batch(Symptom::CandidateNotElected, |wrong| {
        [partition(1, &[4, 3]), hand_over(if wrong { -1 } else { 3 })]
    });
}

#[test]
fn a_broker_is_judged_from_its_registration() {
    assert_only_if_wrong(Symptom::LeadsWhileOffline, |cluster, wrong| {
        let created = partition(1, &[if wrong { 5 } else { 3 }]);
        with_new_broker(cluster, &[created, lose_directory(5)])
    });
    assert_only_if_wrong(Symptom::LeadsInShutdown, |cluster, wrong| {
        let created = partition(1, &[if wrong { 5 } else { 3 }]);
        with_new_broker(cluster, &[created, shut_down(5)])
    });
}

#[test]
fn a_broker_that_is_fenced_and_unfenced_is_a_candidate_again() {
    assert_only_if_wrong(Symptom::CandidateNotElected, |cluster, wrong| {
        let mut records = vec![state(-1, &[], &[1, 2]), fence(1), fence(2)];
        records.extend((!wrong).then(|| state(1, &[1], &[2])));
        records.push(unfence(1));
        cluster.commit(&[state(1, &[1, 2], &[])]).commit(&records)
    });
}

#[test]
fn an_upgrade_does_not_hide_a_lossy_downgrade() {
    assert_only_if_wrong(Symptom::LossyDowngrade, |cluster, wrong| {
        let levels = [if wrong { 22 } else { 23 }, 25];
        cluster.commit(&levels.map(metadata_version))
    });
}
