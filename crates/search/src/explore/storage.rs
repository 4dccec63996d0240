//! Profile `storage`: runs a series of episodes, such as log cleaning or file damage, and checks recovery after each.

use determinism::{Rng, Time};
use raft_log::batch::{BatchReader, read_batches};
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::NodeId;
use scenario::action::{ClientAction, DiskAction, TruncateTo};
use scenario::condition::Fact;

use super::disk_damage::{back_up, restore, run_temporarily};
use super::liveness::ALL_CATCH_UP;
use super::outcome::SeedOutcome;
use super::situation_runner::lose_disk;
use crate::workload::{Clients, Cluster, ClusterShape, Draw, file_on};

/// Alternative snapshot and retention settings: snapshots by size, frequent snapshots by time, and rare snapshots.
const SETTINGS: [[(&str, &str); 3]; 3] = [
    [
        ("metadata.log.max.record.bytes.between.snapshots", "1000"),
        ("metadata.max.retention.bytes", "2000"),
        ("metadata.log.segment.ms", "3000"),
    ],
    [
        ("metadata.log.max.snapshot.interval.ms", "3000"),
        ("metadata.max.retention.ms", "1000"),
        ("metadata.log.segment.ms", "2000"),
    ],
    [
        ("metadata.log.max.snapshot.interval.ms", "12000"),
        ("metadata.max.retention.bytes", "1000000"),
        ("metadata.log.segment.ms", "2000"),
    ],
];

type Episode = fn(&mut Cluster, &mut Rng) -> Option<()>;

const EPISODES: [(Episode, &str); 9] = [
    (force_log_cleaning, "cleaning"),
    (force_log_cleaning, "cleaning"),
    (damage_files, "damage"),
    (damage_files, "damage"),
    (damage_files, "damage"),
    (restart, "a restart"),
    (inject_errors, "unexpected errors"),
    (replace_disk, "a new disk"),
    (idle, "rest"),
];

pub(super) fn run_seed(shape: ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("storage");
    let settings = rng.choose(&SETTINGS);
    let shape = shape.with_settings(&settings).with_random_chunk_sizes();
    let mut cluster = shape.cluster();
    cluster.start_all();
    let mut description = format!("{shape}, {}={}", settings[0].0, settings[0].1);
    let mut recovered_in = cluster.await_controller();
    for number in 0..rng.range(2, 6) {
        if recovered_in.is_none() {
            break;
        }
        if rng.chance(1, 2) {
            let clients = Clients::random(cluster.rng(&format!("clients {number}")));
            cluster.director.begin_clients(cluster.run.now(), clients);
        }
        cluster.run_for(rng.millis(2_000..12_000));
        recovered_in = cluster
            .check_recovery()
            .and_then(|_| cluster.await_catch_up())
            .and_then(|_| {
                let (episode, name) = rng.choose(&EPISODES);
                description = format!("{description}; {name}");
                episode(&mut cluster, &mut rng);
                cluster.check_recovery()
            });
    }
    cluster.finish_run(shape.seed, description, recovered_in)
}

/// Advances a node's clock to trigger log cleaning, and sometimes crashes the node during the cleaning.
fn force_log_cleaning(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    let id = *rng.pick(&cluster.ids())?;
    if rng.chance(1, 2) {
        let crash = format!("crash {id} at operation {}", rng.range(1, 30));
        cluster.command(&crash);
    }
    let jump = rng.choose(&[61, 61, 8 * 86_400]);
    cluster.command(&format!("clock {id} forward {jump}s"));
    cluster.run_for(Time::from_secs(2));
    Some(())
}

fn restart(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    let id = *rng.pick(&cluster.ids())?;
    let verb = if rng.chance(1, 2) { "crash" } else { "stop" };
    cluster.command(&format!("{verb} {id}"));
    cluster.run_for(Time::from_secs(2));
    Some(())
}

/// Injects unexpected controller errors, each of which makes the active controller resign without exiting.
fn inject_errors(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    for _ in 0..rng.range(2, 10) {
        cluster.await_controller()?;
        cluster.run_for(rng.millis(500..4_000));
        cluster.act(ClientAction::InjectException);
        cluster.run_for(Time::from_millis(100));
    }
    Some(())
}

/// Lets the cluster idle, sometimes for so long that invariant SNAP-6 requires the log to have been cleaned.
fn idle(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    cluster.run_for(Time::from_secs(*rng.pick(&[10, 10, 150])?));
    Some(())
}

/// Picks a follower whose data the other nodes can replace; `None` if there is no such follower.
fn pick_redundant_follower(cluster: &mut Cluster, rng: &mut Rng) -> Option<NodeId> {
    cluster.eventually(Fact::Converged, ALL_CATCH_UP)?;
    let has_original_disks = cluster
        .run
        .leading_process()?
        .voters()
        .voter_keys()
        .all(|voter| {
            let process = cluster.machine(voter.id).process();
            let actual = process.map(node::NodeView::directory_id);
            voter.directory_id.is_none() || voter.directory_id == actual
        });
    let followers = cluster.others(cluster.run.leader()?);
    rng.pick(&followers)
        .copied()
        .filter(|_| has_original_disks && followers.len() > 1)
}

fn replace_disk(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    let id = pick_redundant_follower(cluster, rng)?;
    lose_disk(cluster, id);
    cluster.allow_restart(id, Time::from_secs(1));
    cluster.run_for(Time::from_secs(2));
    cluster.await_catch_up().map(drop)
}

/// Runs a follower on a damaged disk, and then restores the disk. The process may exit, but must not serve wrong metadata.
fn damage_files(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    let id = pick_redundant_follower(cluster, rng)?;
    cluster.crash_without_restart(id);
    cluster.act(back_up(id));
    cluster.run_for(Time::ZERO);
    for action in random_damage(cluster.machine(id), rng).unwrap_or_default() {
        cluster.act(action);
    }
    run_temporarily(cluster, &[id], Time::from_secs(1));
    cluster.act(restore(id));
    cluster.allow_restart(id, Time::from_millis(100));
    cluster.run_for(Time::from_secs(1));
    cluster.await_catch_up().map(drop)
}

/// The position of a byte within its batch. The end of the last readable batch counts as the start of another.
fn position_in_batch(batches: BatchReader, byte: u64) -> Option<u64> {
    let mut position = byte;
    for batch in batches.map_while(Result::ok) {
        match position.checked_sub(batch.size() as u64) {
            Some(rest) => position = rest,
            None => return Some(position),
        }
    }
    (position == 0 && byte > 0).then_some(0)
}

fn random_damage(machine: &world::Machine, rng: &mut Rng) -> Option<Vec<DiskAction>> {
    let disk = machine.disk();
    let names_in = |directory| disk.files_in(directory).map(|file| file.name);
    let mut paths = Vec::from_iter(names_in(machine.metadata_dir()).map(str::to_owned));
    let in_log = |name| disk::path::join(METADATA_LOG_DIR_NAME, name);
    paths.extend(names_in(machine.partition_dir()).map(in_log));
    paths.retain(|path| !path.ends_with(".deleted"));
    let file = |path: &String| file_on(machine.id(), path.clone());
    let is_snapshot = |path: &&String| {
        raft_log::checkpoint::parse_name(disk::path::file_name(path))
            .is_ok_and(|name| name.is_some_and(|name| name.id.offset > 0))
    };
    let snapshots: Vec<&String> = paths.iter().filter(is_snapshot).collect();
    let path = match (rng.below(6), snapshots.last()) {
        (0, Some(_)) => {
            let files = snapshots.into_iter().map(file);
            return Some(files.map(DiskAction::Remove).collect());
        }
        (1 | 2, Some(latest)) => *latest,
        _ => rng.pick(&paths)?,
    };
    let content = disk
        .peek(&disk::path::join(machine.metadata_dir(), path))
        .filter(|content| !content.is_empty())?;
    let (file, byte) = (file(path), rng.below(content.len() as u64));
    let is_segment = raft_log::log::is_segment_file(disk::path::file_name(path));
    let position = position_in_batch(read_batches("", &content, 0), byte);
    // Never truncate at a batch boundary: Kafka cannot detect that whole batches are missing between two segments.
    if is_segment && rng.chance(1, 4) && byte > 0 && position != Some(0) {
        let keep = TruncateTo::Bytes(byte);
        return Some(vec![DiskAction::Truncate { file, keep }]);
    }
    // No checksum covers the offset and the epoch of a batch, so Kafka cannot detect a change there. In a snapshot, a corrupt
    // length that points beyond the end of the file makes Kafka stop reading without an error.
    let is_undetectable = if is_segment {
        matches!(position, Some(0..8 | 12..16)) // baseOffset, partitionLeaderEpoch
    } else {
        matches!(position, Some(8..12)) // batchLength
    };
    (!is_undetectable).then(|| vec![DiskAction::Corrupt { file, byte }])
}
