//! Corrupts a running simulated cluster, and checks that the observer reports each corruption under the right invariant.

use bytes::Bytes;
use determinism::Time;
use disk::Disk as _;
use engine::observer::log_reader;
use itertools::Itertools;
use raft_log::batch::BatchBuilder;
use records::NodeId;
use scenario::action::QuorumKind;
use scenario::condition::Fact;
use world::SimDisk;

use crate::workload::{Cluster, ClusterShape, crash};

const LOG_DIR: &str = "/data/__cluster_metadata-0";
const FIRST_SEGMENT: &str = "/data/__cluster_metadata-0/00000000000000000000.log";

fn running_cluster(seed: u64) -> Cluster {
    let shape = ClusterShape::plain(seed, QuorumKind::Static, 3);
    let mut cluster = shape.cluster();
    cluster.start_all();
    let elapsed = cluster.wait(Fact::Ready, Time::from_secs(12), None);
    assert!(elapsed.is_some());
    cluster.run_for(Time::from_secs(3));
    cluster
}

/// Modifies the disk of a node, and then runs the invariant checks on that node.
fn tamper(cluster: &mut Cluster, id: NodeId, edit: impl Fn(&mut SimDisk)) {
    edit(cluster.run.world_mut().disk_mut(id).unwrap());
    cluster.run.observe(id);
}

/// The violated invariants after an empty snapshot with this id appears on node 2.
fn violations_with_snapshot(mut cluster: Cluster, id: &str) -> Vec<&'static str> {
    let path = format!("{LOG_DIR}/{id}.checkpoint");
    tamper(&mut cluster, NodeId(2), |disk| disk.create(&path).unwrap());
    violated_ids(&cluster)
}

fn violated_ids(cluster: &Cluster) -> Vec<&'static str> {
    let violations = cluster.run.observer().invariants().violations().iter();
    let ids = violations.map(|violation| violation.id);
    ids.sorted().dedup().collect()
}

#[test]
fn an_intact_cluster_has_no_violations() {
    assert_eq!(violated_ids(&running_cluster(1)), Vec::<&str>::new());
}

#[test]
fn an_unsynced_vote_is_reported() {
    let mut cluster = running_cluster(1);
    tamper(&mut cluster, NodeId(2), |disk| {
        let path = format!("{LOG_DIR}/quorum-state");
        disk.append(&path, &Bytes::from_static(b" ")).unwrap();
    });
    assert_eq!(violated_ids(&cluster), ["DUR-1"]);
}

#[test]
fn an_unsynced_batch_is_reported() {
    let mut cluster = running_cluster(1);
    let other = running_cluster(2);
    let foreign_log = other.machine(NodeId(1)).disk().peek(FIRST_SEGMENT).unwrap();
    tamper(&mut cluster, NodeId(2), |disk| {
        disk.append(FIRST_SEGMENT, &foreign_log).unwrap();
    });
    assert!(violated_ids(&cluster).contains(&"DUR-1"));
}

#[test]
fn a_snapshot_of_uncommitted_records_is_reported() {
    let ids = violations_with_snapshot(running_cluster(1), "00000000000000009999-0000000001");
    assert_eq!(ids, ["SNAP-1"]);
}

#[test]
fn truncation_below_the_high_watermark_is_reported() {
    let mut cluster = running_cluster(1);
    let leader = cluster.run.leader().unwrap();
    for id in cluster.others(leader) {
        tamper(&mut cluster, id, |disk| {
            disk.truncate(FIRST_SEGMENT, 0).unwrap();
        });
    }
    cluster.run_for(Time::from_secs(2));
    let ids = violated_ids(&cluster);
    assert!(ids.contains(&"LOG-1") && ids.contains(&"LOG-3"), "{ids:?}");
}

#[test]
fn a_diverged_image_is_reported() {
    let mut cluster = running_cluster(1);
    cluster.run_for(Time::from_secs(5));
    let other = running_cluster(2);
    let node = other.run.leader().unwrap();
    let now = cluster.run.now();
    cluster.run.observer_mut().observe(now, other.machine(node));
    let ids = violated_ids(&cluster);
    for id in ["BOOT-2", "SNAP-3"] {
        assert!(ids.contains(&id), "{ids:?}");
    }
}

/// Two controllers with about 2,400 no-op records, and a snapshot after every 500.
fn long_running_cluster() -> Cluster {
    let shape = ClusterShape::plain(1, QuorumKind::Static, 2);
    let shape = shape.with_settings(&[("metadata.log.max.snapshot.interval.ms", "250000")]);
    let mut cluster = shape.cluster();
    cluster.start_all();
    cluster.run_for(Time::from_secs(1_200));
    cluster
}

fn restart(cluster: &mut Cluster, id: NodeId) {
    cluster.act(crash(id));
    cluster.run_for(Time::from_secs(10));
    assert!(cluster.run.is_up(id));
}

#[test]
fn the_observer_prunes_old_no_op_records() {
    let mut cluster = long_running_cluster();
    let (observer, machine) = (cluster.run.observer(), cluster.machine(NodeId(2)));
    let logs = observer.invariants().logs();
    assert!(logs.committed_end() > 2_300 && logs.committed().len() < 2_000);
    assert!(logs.replica(NodeId(2)).unwrap().batch_at(500).is_none());
    assert_eq!(observer.log_content(machine), log_reader::content(machine));
    restart(&mut cluster, NodeId(2));
    assert_eq!(violated_ids(&cluster), Vec::<&str>::new());
}

#[test]
fn a_wrong_snapshot_epoch_in_the_pruned_range_is_reported() {
    let ids = violations_with_snapshot(long_running_cluster(), "00000000000000000400-0000000099");
    assert!(ids.contains(&"SNAP-1"));
}

#[test]
fn a_change_to_a_pruned_batch_is_reported() {
    assert_eq!(rewrite_pruned_batch(0), ["LOG-2"]);
}

#[test]
fn a_change_to_the_epoch_of_a_pruned_batch_is_reported() {
    assert_eq!(rewrite_pruned_batch(-1), ["LOG-1", "LOG-2"]);
}

/// Changes the timestamp of a batch that the observer has pruned, adds `epoch_delta` to its epoch, and returns the violated invariants.
fn rewrite_pruned_batch(epoch_delta: i32) -> Vec<&'static str> {
    let mut cluster = long_running_cluster();
    let mut log = log_reader::batches(cluster.machine(NodeId(2)));
    let (old, epoch) = (&log[500], log[500].leader_epoch() + epoch_delta);
    let mut replacement = BatchBuilder::data(old.base_offset(), epoch, 1);
    let record = &old.data_records().unwrap()[0];
    replacement.append_data(record).unwrap();
    log[500] = replacement.finish();
    let bytes = Bytes::from_iter(log.iter().flat_map(|batch| batch.bytes().to_vec()));
    tamper(&mut cluster, NodeId(2), |disk| {
        disk.put(FIRST_SEGMENT, bytes.clone());
    });
    restart(&mut cluster, NodeId(2));
    violated_ids(&cluster)
}
