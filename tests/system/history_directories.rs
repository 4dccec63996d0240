//! Tests the data directories of recorded real clusters. Every release from 3.9 on must open them and recover the log, checkpoints,
//! epochs and voters. A simulated cluster must be able to start on them.
#![cfg(feature = "full-tests")]

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use config::ServerConfig;
use config::properties::Properties;
use determinism::Time;
use engine::run::{ClusterSpec, Run};
use kraftsim_tests::histories::{Recording, batches_on};
use kraftsim_tests::kafka_files::read_archive;
use kraftsim_tests::recorded;
use kraftsim_tests::recorded::golden::Outcome;
use kraftsim_tests::recorded::histories::Operation;
use kraftsim_tests::repository::{files, root};
use node::NodeConfig;
use raft_log::batch::{Batch, read_batches};
use raft_log::leader_epochs;
use rayon::prelude::*;
use records::NodeId;
use records::control::ControlRecord;
use records::metadata::MetadataRecord;
use releases::{Definitions, Release};
use world::{Machine, World};

const PARTITION_DIR: &str = "/data/__cluster_metadata-0";

/// A copy of a real node's data directory: its `server.properties`, and its files by relative path.
#[derive(Clone, Debug, Default)]
struct SavedDirectory {
    properties: Bytes,
    files: BTreeMap<String, Bytes>,
}

/// The saved directories of a recorded case by label (the time of the copy, such as `phase-1` or `final`) and node.
fn read_directories(archive_path: &Path) -> BTreeMap<(String, NodeId), SavedDirectory> {
    let mut directories: BTreeMap<(String, NodeId), SavedDirectory> = BTreeMap::new();
    for (path, content) in read_archive(archive_path) {
        let mut parts = path.splitn(3, '/');
        let (label, node, path) = (parts.next(), parts.next(), parts.next());
        let node = node.and_then(|node| node.strip_prefix("node-")?.parse().ok());
        let (Some(label), Some(node), Some(path)) = (label, node, path) else {
            continue;
        };
        let directory = directories
            .entry((label.to_owned(), NodeId(node)))
            .or_default();
        if path == "server.properties" {
            directory.properties = content;
        } else if let Some(path) = path.strip_prefix("data/") {
            directory.files.insert(path.to_owned(), content);
        }
    }
    directories
}

impl SavedDirectory {
    /// Adapts the recorded configuration to the simulator. The node listens on its advertised address, which may be that of a proxy.
    fn config(&self, release: Release) -> NodeConfig {
        let properties = Properties::parse("server.properties", &self.properties).unwrap();
        let advertised = properties.get("advertised.listeners").map(str::to_owned);
        let internal = Definitions::of(release).get("internal.metadata.log.segment.bytes");
        let has_internal_key = internal.is_some();
        let entries = properties.iter().filter_map(|(key, value)| match key {
            "log.dirs" | "metadata.log.dir" => Some((key, "/data".to_owned())),
            "advertised.listeners" => None,
            // From 4.1 on, Kafka accepts a small segment size only under the internal key.
            "metadata.log.segment.bytes" if has_internal_key => {
                Some(("internal.metadata.log.segment.bytes", value.to_owned()))
            }
            "listeners" => Some((key, advertised.clone().unwrap_or_else(|| value.to_owned()))),
            _ => Some((key, value.to_owned())),
        });
        NodeConfig::new(ServerConfig::parse(&release.rules(), entries).unwrap())
    }

    fn add_to(&self, world: &mut World, id: NodeId, release: Release) {
        world.add(self.config(release), release.rules());
        let disk = world.disk_mut(id).unwrap();
        for (path, content) in &self.files {
            disk.put(&format!("/data/{path}"), content.clone());
        }
    }

    fn batches(&self) -> Vec<Batch> {
        let segments = self.files.iter().filter(|(path, _)| {
            path.strip_prefix("__cluster_metadata-0/")
                .is_some_and(|name| name.strip_suffix(".log").is_some())
        });
        segments
            .flat_map(|(path, content)| {
                let mut reader = read_batches(path, content, 0);
                let batches: Vec<Batch> = reader.by_ref().map(|batch| batch.unwrap()).collect();
                assert_eq!(reader.position(), content.len() as u64, "{path}");
                batches
            })
            .collect()
    }

    /// Whether the log sets metadata.version or starts after a snapshot. A missing version (KAFKA-20839) crashes newer releases.
    fn has_metadata_version(&self) -> bool {
        let batches = self.batches();
        let from_checkpoint = batches.first().is_some_and(|batch| batch.base_offset() > 0);
        let data = batches.iter().filter(|batch| !batch.is_control());
        let mut records = data.flat_map(|batch| batch.data_records().unwrap_or_default());
        from_checkpoint
            || records.any(|record| match record.record {
                MetadataRecord::FeatureLevel(feature) => feature.name == "metadata.version",
                _ => false,
            })
    }

    /// The current voters as `id@directory`, from the log or else from the newest checkpoint. `None` for a static quorum.
    fn voters(&self) -> Option<BTreeSet<String>> {
        let mut checkpoints = self.files.iter().filter(|(path, _)| {
            path.strip_suffix(".checkpoint")
                .is_some_and(|name| name.contains('-') && path.contains('/'))
        });
        let newest = checkpoints.next_back().into_iter();
        let batches = newest
            .flat_map(|(path, content)| read_batches(path, content, 0).map_while(Result::ok))
            .chain(self.batches());
        let control = batches.filter(Batch::is_control);
        let records = control.flat_map(|batch| batch.control_records().unwrap_or_default());
        let voters = records.filter_map(|record| match record {
            ControlRecord::KRaftVoters(voters) => Some(voters),
            _ => None,
        });
        let last = voters.last()?;
        let voters = last.voters.iter();
        Some(
            voters
                .map(|voter| format!("{}@{}", voter.voter_id, voter.voter_directory_id))
                .collect(),
        )
    }
}

fn archives() -> Vec<PathBuf> {
    files(
        &root().join("tests/kafka-recordings/histories"),
        &["controllers.tar.xz"],
    )
}

fn case_name(archive: &Path) -> String {
    let folder = archive.parent().and_then(|folder| folder.file_name());
    folder.unwrap().to_string_lossy().into_owned()
}

#[test]
fn every_release_opens_real_directories() {
    let opened_count: usize = archives()
        .par_iter()
        .flat_map_iter(|archive| {
            read_directories(archive)
                .into_iter()
                .map(|(key, saved_dir)| (case_name(archive), key, saved_dir))
        })
        .map(|(case, (label, id), saved_dir)| {
            let name = format!("{case}, {label}, node {id}");
            // 3.9 and later wrote these directories, many of them with voter sets. Earlier releases cannot read them.
            for release in Release::ALL
                .into_iter()
                .filter(|release| *release >= Release::V3_9_0)
            {
                assert_opens(&name, id, &saved_dir, release);
            }
            1
        })
        .sum();
    assert!(opened_count > 150, "only {opened_count} directories");
}

/// Starts a node of `release` on the directory, and checks the recovered state before the node handles any event.
fn assert_opens(name: &str, id: NodeId, saved_dir: &SavedDirectory, release: Release) {
    let mut world = World::new(1);
    let mut saved_dir = saved_dir.clone();
    // An older release refuses the bootstrap records of a newer one before it reads the log.
    saved_dir.files.remove("bootstrap.checkpoint");
    saved_dir.add_to(&mut world, id, release);
    world.start(id);
    let machine = world.machine(id).unwrap();
    let Some(node) = machine.node() else {
        panic!("{name} on {release}: {}", machine.down_reason().unwrap());
    };
    let (replica, batches) = (node.replica(), saved_dir.batches());
    let end = batches
        .last()
        .map_or(replica.log_end_offset(), Batch::next_offset);
    let is_sole_voter = replica.voters().len() == 1;
    // A sole voter elects itself and appends to the log at startup.
    assert!(
        replica.log_end_offset() == end || is_sole_voter && replica.log_end_offset() > end,
        "{name} on {release}: the log ends at {}, not {end}",
        replica.log_end_offset()
    );
    if let Some(expected) = saved_dir.voters() {
        let keys = replica.voters().voter_keys();
        let actual: BTreeSet<String> = keys
            .map(|key| format!("{}@{}", key.id, key.directory_id_or_zero()))
            .collect();
        assert_eq!(actual, expected, "{name} on {release}: voters");
    }
    let checkpoints = saved_dir.files.keys().filter(|path| {
        let name = path
            .strip_prefix("__cluster_metadata-0/")
            .unwrap_or_default();
        // The stem is a 20-digit offset, a dash and a 10-digit epoch.
        name.len() == 31 + ".checkpoint".len() && name.strip_suffix(".checkpoint").is_some()
    });
    let snapshot_count = replica.log().snapshot_ids().count();
    assert!(snapshot_count <= checkpoints.count(), "{name} on {release}");
    let epochs = &saved_dir
        .files
        .get("__cluster_metadata-0/leader-epoch-checkpoint");
    if let Some(epochs) = epochs.filter(|_| !is_sole_voter) {
        let epochs = leader_epochs::parse("leader-epoch-checkpoint", epochs).unwrap();
        let last = epochs.last().map(|entry| entry.epoch);
        assert_eq!(batches.last().map(Batch::leader_epoch), last, "{name}");
    }
}

fn last_started_release(recording: &Recording) -> Release {
    let actions = recording.actions().iter().rev();
    let mut release_names = actions.filter_map(|action| match &action.action.operation {
        Operation::Start(start) => start.version.as_deref(),
        _ => None,
    });
    let name = release_names.next().unwrap_or(recording.version());
    name.parse().unwrap()
}

#[test]
fn a_simulated_cluster_starts_on_real_directories() {
    let resumed_cases: Vec<String> = archives()
        .par_iter()
        .filter_map(|archive| {
            let case = case_name(archive);
            let recording = Recording::read(archive.parent().unwrap()).unwrap();
            let directories: Vec<(NodeId, SavedDirectory)> = read_directories(archive)
                .into_iter()
                .filter_map(|((label, id), saved_dir)| {
                    (label == "final").then_some((id, saved_dir))
                })
                .collect();
            let ended_with_leader = recording.actions().last().unwrap().leader.is_some();
            if !ended_with_leader {
                return None; // Real controllers elected no leader on these directories either.
            }
            assert_cluster_resumes(&case, &directories, last_started_release(&recording));
            if directories
                .iter()
                .all(|(_, saved_dir)| saved_dir.has_metadata_version())
            {
                assert_cluster_resumes(&case, &directories, Release::V4_4_0);
            }
            Some(case)
        })
        .collect();
    assert!(resumed_cases.len() >= 36, "only {resumed_cases:?}");
}

/// Asserts that all controllers stay up, that one becomes active, and that every log catches up with the longest input log.
fn assert_cluster_resumes(case: &str, directories: &[(NodeId, SavedDirectory)], release: Release) {
    let mut world = World::new(1);
    for (id, saved_dir) in directories {
        saved_dir.add_to(&mut world, *id, release);
    }
    for (id, _) in directories {
        world.start(*id);
    }
    let mut run = Run::with_world(world, ClusterSpec::default());
    let has_active_controller = |run: &Run| {
        let mut nodes = run.world().machines().filter_map(Machine::node);
        nodes.any(node::Node::is_active)
    };
    assert!(
        run.run_until(Time::from_secs(60), has_active_controller),
        "{case} on {release}: nobody is active"
    );
    run.run_for(Time::from_secs(15));
    for machine in run.world().machines() {
        assert!(
            machine.node().is_some(),
            "{case} on {release}: {:?}",
            machine.down_reason()
        );
    }
    assert!(
        has_active_controller(&run),
        "{case} on {release}: nobody is active any more"
    );
    let longest = directories.iter().map(|(_, saved_dir)| saved_dir.batches());
    let longest = longest
        .max_by_key(|batches| batches.last().map(Batch::next_offset))
        .unwrap();
    let end = longest.last().map_or(0, Batch::next_offset);
    for machine in run.world().machines() {
        let replica = machine.node().unwrap().replica();
        let id = machine.id();
        assert!(
            replica.high_watermark() > Some(end),
            "{case} on {release}, node {id}"
        );
        let start = replica.log().start_offset();
        let current_batches = batches_on(machine.disk());
        for batch in longest.iter().filter(|batch| batch.base_offset() >= start) {
            let actual = current_batches
                .iter()
                .find(|candidate| candidate.base_offset() == batch.base_offset());
            assert_eq!(actual, Some(batch), "{case} on {release}, node {id}");
        }
    }
}

/// Parses a `quorum-state` file, and masks the leader, the epoch and the vote, which depend on timing.
fn masked_quorum_state(state: &Bytes) -> serde_json::Value {
    let mut state: serde_json::Value = serde_json::from_slice(state).unwrap();
    for field in ["leaderId", "leaderEpoch", "votedId", "votedDirectoryId"] {
        if let Some(value) = state.get_mut(field) {
            *value = "-".into();
        }
    }
    state
}

/// In each recorded case `f-*` (three controllers), the final `quorum-state` must match the real one, and
/// `leader-epoch-checkpoint` must match the log.
#[test]
fn final_files_match_those_of_real_controllers() {
    let compared_count: usize = files(
        &root().join("tests/kafka-recordings/restarts"),
        &["input.tar.gz"],
    )
    .par_iter()
    .filter(|path| case_name(path).starts_with("f-"))
    .map(|path| compare_final_files(path))
    .sum();
    assert!(compared_count > 80, "only {compared_count} directories");
}

/// Returns the number of nodes whose files were compared.
fn compare_final_files(archive: &Path) -> usize {
    let case = case_name(archive);
    let outcome: Outcome = recorded::read(&archive.with_file_name("result.json")).unwrap();
    let phases = &outcome.phases;
    let last = &phases[phases.len() - 1].nodes;
    let directories = read_directories(archive);
    let input_label = format!("phase-{}", phases.len());
    let mut world = World::new(1);
    for ((label, id), saved_dir) in &directories {
        let release_name = last
            .get(&id.to_string())
            .and_then(|node| node.version.as_ref());
        if let Some(release) = release_name.filter(|_| *label == input_label) {
            saved_dir.add_to(&mut world, *id, release.parse().unwrap());
            world.start(*id);
        }
    }
    let mut run = Run::with_world(world, ClusterSpec::default());
    run.run_for(Time::from_secs(15));
    let mut compared_count = 0;
    let machines = run.world().machines();
    for machine in machines.filter(|machine| machine.node().is_some()) {
        let id = machine.id();
        let real = &directories[&("final".to_owned(), id)];
        if last.get(&id.to_string()).is_some_and(|node| node.exited) {
            continue;
        }
        let file = |name: &str| {
            let real_file = real.files.get(&format!("__cluster_metadata-0/{name}"));
            let simulated_file = machine.disk().peek(&format!("{PARTITION_DIR}/{name}"));
            (real_file.cloned(), simulated_file)
        };
        let (recorded, simulated) = file("quorum-state");
        assert_eq!(
            recorded.as_ref().map(masked_quorum_state),
            simulated.as_ref().map(masked_quorum_state),
            "{case}, node {id}"
        );
        let (recorded, simulated) = file("leader-epoch-checkpoint");
        for (source, epochs, batches) in [
            ("real Kafka's", recorded, real.batches()),
            ("ours", simulated, batches_on(machine.disk())),
        ] {
            let mut log_epochs: Vec<(i32, i64)> = batches
                .iter()
                .map(|batch| (batch.leader_epoch(), batch.base_offset()))
                .collect();
            log_epochs.dedup_by_key(|(epoch, _)| *epoch);
            let stored = epochs.map(|bytes| leader_epochs::parse("", &bytes).unwrap());
            let stored = stored.unwrap_or_default().into_iter();
            let stored: Vec<(i32, i64)> = stored
                .map(|entry| (entry.epoch, entry.start_offset))
                .collect();
            assert_eq!(
                stored, log_epochs,
                "{case}, node {id}: {source} epochs and log"
            );
        }
        compared_count += 1;
    }
    compared_count
}

/// The violations of the promises in a log that real controllers wrote, as far as they can be judged without the requests.
fn broken_promises(batches: &[Batch]) -> (Vec<invariants::Symptom>, BTreeSet<&'static str>) {
    use invariants::{Invariants, Observation, Observed};
    let mut invariants = Invariants::pedantic();
    invariants.check_recorded_log();
    let commit = batches
        .last()
        .map(|last| Observed::HighWatermark(last.next_offset()));
    for what in batches.iter().map(Observed::Appended).chain(commit) {
        invariants.observe(
            Time::ZERO,
            &Observation {
                node: NodeId(1),
                what,
            },
        );
    }
    let summary = invariants.check_summary();
    // LIN-2 needs the requests, which a log does not have.
    let symptoms = summary
        .violations()
        .iter()
        .filter(|violation| violation.id != "LIN-2")
        .map(|violation| violation.breach.symptom());
    (symptoms.collect(), summary.checked)
}

#[test]
fn real_logs_keep_the_promises() {
    let (mut checked, mut broken) = (BTreeSet::new(), BTreeSet::new());
    for archive in archives() {
        for saved_dir in read_directories(&archive).values() {
            let (symptoms, ids) = broken_promises(&saved_dir.batches());
            checked.extend(ids);
            broken.extend(
                symptoms
                    .into_iter()
                    .map(|symptom| (case_name(&archive), symptom)),
            );
        }
    }
    // These clusters were recorded to show KAFKA-20839.
    broken.retain(|(case, symptom)| {
        !(case.starts_with("l6-") && *symptom == invariants::Symptom::RecordBeforeVersion)
    });
    assert_eq!(broken, BTreeSet::new());
    for id in [
        "BRK-4", "BRK-6", "DIR-1", "ELR-1", "ELR-2", "FEAT-3", "FEAT-4", "META-1", "META-2",
        "PART-1", "PART-2", "PART-3", "PART-4",
    ] {
        assert!(checked.contains(id), "{id}");
    }
}
