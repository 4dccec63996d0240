//! Corrupts a running world, and checks that the observer reports each corruption under the right invariant.

use bytes::Bytes;
use determinism::Time;
use disk::Disk as _;
use engine::observer::log_reader;
use raft_log::batch::BatchBuilder;
use records::NodeId;
use releases::Release;
use scenario::action::{Nodes, ProcessAction, QuorumKind};
use scenario::condition::Fact;
use world::SimDisk;

use super::outcome::SeedOutcome;
use crate::cluster::{Cluster, ClusterShape, Supervision};

const FOLDER: &str = "/data/__cluster_metadata-0";
const LOG: &str = "00000000000000000000.log";

fn running(seed: u64) -> Cluster {
    let shape = ClusterShape::plain(seed, QuorumKind::Static, 3, &Release::V4_4_0.rules());
    let mut cluster = shape.cluster(Supervision::OfAll);
    cluster.start_all(|| Time::ZERO);
    let works = cluster.wait(Fact::Working, Time::from_secs(12), None);
    assert!(works.is_some());
    cluster.run_for(Time::from_secs(3));
    cluster
}

/// Modifies the disk of a node, and has the observer check it.
fn tamper(cluster: &mut Cluster, id: NodeId, edit: impl Fn(&mut SimDisk)) {
    edit(cluster.run.world_mut().disk_mut(id).unwrap());
    cluster.run.look(id);
}

fn violated(cluster: Cluster) -> Vec<&'static str> {
    let outcome = SeedOutcome::of(cluster, 1, String::new(), None);
    let mut ids: Vec<&str> = outcome
        .violations
        .iter()
        .map(|violation| violation.id)
        .collect();
    ids.sort_unstable();
    ids
}

#[test]
fn nothing_is_violated_where_nothing_is_broken() {
    assert_eq!(violated(running(1)), Vec::<&str>::new());
}

#[test]
fn a_vote_that_is_not_durable() {
    let mut cluster = running(1);
    tamper(&mut cluster, NodeId(2), |disk| {
        let path = format!("{FOLDER}/quorum-state");
        disk.append(&path, &Bytes::from_static(b" ")).unwrap();
    });
    assert_eq!(violated(cluster), ["DUR-1"]);
}

#[test]
fn a_batch_that_is_not_durable() {
    let mut cluster = running(1);
    let path = format!("{FOLDER}/{LOG}");
    let other = running(2).machine(NodeId(1)).disk().look(&path).unwrap();
    tamper(&mut cluster, NodeId(2), |disk| {
        disk.append(&path, &other).unwrap();
    });
    assert!(violated(cluster).contains(&"DUR-1"));
}

#[test]
fn a_snapshot_of_uncommitted_records() {
    let mut cluster = running(1);
    tamper(&mut cluster, NodeId(2), |disk| {
        let path = format!("{FOLDER}/00000000000000009999-0000000001.checkpoint");
        disk.create(&path).unwrap();
    });
    assert_eq!(violated(cluster), ["SNAP-1"]);
}

#[test]
fn a_high_watermark_over_logs_that_are_gone() {
    let mut cluster = running(1);
    let leader = cluster.run.leader().unwrap();
    for id in cluster.ids() {
        if id != leader {
            tamper(&mut cluster, id, |disk| {
                disk.truncate(&format!("{FOLDER}/{LOG}"), 0).unwrap();
            });
        }
    }
    cluster.run_for(Time::from_secs(2));
    let violated = violated(cluster);
    assert!(
        violated.contains(&"LOG-1") && violated.contains(&"LOG-3"),
        "{violated:?}"
    );
}

#[test]
fn a_diverged_image_is_reported() {
    let mut cluster = running(1);
    cluster.run_for(Time::from_secs(5));
    let other = running(2);
    let node = other.run.leader().unwrap();
    let now = cluster.run.now();
    cluster.run.observer_mut().look(now, other.machine(node));
    let violated = violated(cluster);
    for id in ["BOOT-2", "SNAP-3"] {
        assert!(violated.contains(&id), "{violated:?}");
    }
}

/// Three controllers with about 4,000 no-op records, and a snapshot after every 500.
fn long_running() -> Cluster {
    let shape = ClusterShape::plain(1, QuorumKind::Static, 3, &Release::V4_4_0.rules());
    let shape = shape.with_settings(&[("metadata.log.max.snapshot.interval.ms", "250000")]);
    let mut cluster = shape.cluster(Supervision::OfAll);
    cluster.start_all(|| Time::ZERO);
    cluster.run_for(Time::from_secs(2_000));
    cluster
}

fn restart(cluster: &mut Cluster, id: NodeId) {
    cluster.act(ProcessAction::Crash(Nodes::one(id)));
    cluster.run_for(Time::from_secs(10));
    assert!(cluster.run.is_up(id));
}

#[test]
fn old_no_op_records_are_forgotten() {
    let mut cluster = long_running();
    let (observer, machine) = (cluster.run.observer(), cluster.machine(NodeId(2)));
    let logs = observer.invariants().logs();
    assert!(logs.committed_end() > 3_900 && logs.committed().len() < 3_000);
    assert!(logs.of(NodeId(2)).unwrap().batch_at(500).is_none());
    assert_eq!(observer.log_content(machine), log_reader::content(machine));
    restart(&mut cluster, NodeId(2));
    assert_eq!(violated(cluster), Vec::<&str>::new());
}

#[test]
fn a_snapshot_with_a_wrong_epoch_among_forgotten_batches() {
    let mut cluster = long_running();
    tamper(&mut cluster, NodeId(2), |disk| {
        let path = format!("{FOLDER}/00000000000000000400-0000000099.checkpoint");
        disk.create(&path).unwrap();
    });
    assert!(violated(cluster).contains(&"SNAP-1"));
}

#[test]
fn a_forgotten_batch_that_changes() {
    assert_eq!(with_another_old_batch(0), ["LOG-2"]);
    assert_eq!(with_another_old_batch(-1), ["LOG-1", "LOG-2"]);
}

/// The violations after a forgotten batch got a different timestamp, and `epoch_delta` was added to its epoch.
fn with_another_old_batch(epoch_delta: i32) -> Vec<&'static str> {
    let mut cluster = long_running();
    let mut log = log_reader::batches(cluster.machine(NodeId(2)));
    let mut other = BatchBuilder::data(
        log[500].base_offset(),
        log[500].leader_epoch() + epoch_delta,
        1,
    );
    other
        .append_data(&log[500].data_records().unwrap()[0])
        .unwrap();
    log[500] = other.finish();
    let bytes: Bytes = log
        .iter()
        .flat_map(|batch| batch.bytes().to_vec())
        .collect();
    tamper(&mut cluster, NodeId(2), |disk| {
        disk.put(&format!("{FOLDER}/{LOG}"), bytes.clone());
    });
    restart(&mut cluster, NodeId(2));
    violated(cluster)
}
