//! An exemption that only a real controller needs, because a modelled one shows where its operations end.

use super::cluster::{Cluster, assign_replica, fence, lose_directory, move_replica, state};
use crate::Skip;

#[test]
fn a_replica_that_comes_online_need_not_be_elected() {
    let mut cluster = Cluster::new();
    cluster
        .commit(&[state(1, &[1], &[2, 3]), fence(3), lose_directory(2)])
        .receive(assign_replica())
        .commit(&[state(-1, &[], &[1, 2, 3]), fence(1), move_replica(20)]);
    assert_eq!(cluster.symptoms, []);
    assert!(cluster.excused().contains(&(Skip::ReplicaCameOnline, 1)));
}
