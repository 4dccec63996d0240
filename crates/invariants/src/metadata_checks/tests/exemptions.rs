//! An exemption that only a real controller needs, because a modelled one shows where its operations end.

use protocol::controller::{AssignReplicas, ControllerRequest};

use super::cluster::{Cluster, change, change_broker, fence, id, state};
use crate::Skip;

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
    assert_eq!(cluster.symptoms, []);
    assert!(cluster.excused().contains(&(Skip::ReplicaCameOnline, 1)));
}
