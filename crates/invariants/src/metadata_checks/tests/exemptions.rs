//! The exemptions that no scenario reaches on the model.

use image::parts::configs::TOPIC;
use protocol::controller::{AssignReplicas, ControllerRequest};
use records::feature::KRAFT_VERSION;
use records::metadata::feature_record;

use super::cluster::{Cluster, assignment, change, change_broker, config, fence, id, state};
use crate::Skip;
use crate::metadata_facts::RECOVERING;

#[track_caller]
fn assert_excused(cluster: &Cluster, skip: Skip) {
    assert_eq!(cluster.symptoms, []);
    assert!(
        cluster.excused().contains(&(skip, 1)),
        "{:?}",
        cluster.excused()
    );
}

#[test]
fn a_replica_that_comes_online_need_not_be_elected() {
    let request = AssignReplicas {
        broker: 2,
        broker_epoch: 1,
        directories: vec![(id(20), vec![(id(100), vec![0])])],
    };
    let mut cluster = Cluster::new();
    cluster
        .commit(&[
            state(1, &[1], &[2, 3]),
            fence(3),
            change_broker(2, |record| record.log_dirs = vec![id(20)]),
        ])
        .receive(ControllerRequest::AssignReplicas(request))
        .commit(&[
            state(-1, &[], &[1, 2, 3]),
            fence(1),
            change(|record| record.directories = Some(vec![id(1), id(20), id(3)])),
        ]);
    assert_excused(&cluster, Skip::ReplicaCameOnline);
}

#[test]
fn an_unclean_election_hides_the_isr_with_which_a_reassignment_ends() {
    let mut cluster = Cluster::new();
    cluster.commit(&[
        config(TOPIC, "t", "unclean.leader.election.enable", Some("true")),
        config(TOPIC, "t", "min.insync.replicas", Some("1")),
        assignment(&[1, 2, 4, 3], &[1], &[4], &[3]),
        change(|record| {
            (record.leader, record.leader_recovery_state) = (2, RECOVERING);
            (record.replicas, record.isr) = (Some(vec![1, 2, 4]), Some(vec![2]));
            (record.adding_replicas, record.removing_replicas) = (Some(vec![]), Some(vec![]));
            record.directories = Some(vec![id(1), id(2), id(4)]);
        }),
    ]);
    assert_excused(&cluster, Skip::OverwrittenIsr);
}

#[test]
fn no_broker_has_to_support_a_feature_record_of_kraft_version() {
    let mut cluster = Cluster::new();
    cluster.commit(&[feature_record(KRAFT_VERSION, 1)]);
    assert_excused(&cluster, Skip::KRaftVersion);
}
