//! Profile `directories`: starts nodes for the first time with any combination of the bootstrap files of KIP-1170: the legacy
//! `bootstrap.checkpoint`, and the zero checkpoint, which is the snapshot at offset 0.

use determinism::{Rng, Time};
use itertools::Itertools;
use raft_log::checkpoint::ZERO_CHECKPOINT_PATH;
use records::NodeId;
use releases::Release;
use releases::storage::BootstrapFile;
use scenario::action::{DiskAction, Format, Nodes, QuorumKind, ReformatPolicy};

use crate::workload::{Cluster, ClusterShape};

const VERSIONS: [&str; 5] = ["3.7-IV4", "3.9-IV0", "4.0-IV3", "4.1-IV1", "4.3-IV0"];

#[derive(Clone)]
struct Directory {
    /// 0: no bootstrap file. 1: only the legacy file. 2: the legacy file, and a zero checkpoint with only control
    /// records. 3: only a full zero checkpoint. 4: the legacy file and a full zero checkpoint.
    state: u64,
    /// The `kafka-storage format` calls that write the legacy file and the zero checkpoint.
    formats: [Format; 2],
}

/// Reformats every node, and returns a description of the directory states.
pub(super) fn prepare(cluster: &mut Cluster, shape: &ClusterShape) -> String {
    let mut rng = shape.rng("directories");
    let (states_differ, options_differ) = (rng.chance(1, 2), rng.chance(1, 2));
    let first = random_directory(shape, &mut rng);
    let mut descriptions = shape.ids().into_iter().map(|id| {
        let mut directory = random_directory(shape, &mut rng);
        if !states_differ {
            directory.state = first.state;
        }
        if !options_differ {
            directory.formats.clone_from(&first.formats);
        }
        set_up_directory(cluster, id, &directory);
        directory.state
    });
    let states = descriptions.join(" ");
    cluster.run_for(Time::ZERO);
    let options = if options_differ {
        "different"
    } else {
        "the same"
    };
    format!("directories in states {states}, formatted with {options} options")
}

fn random_directory(shape: &ClusterShape, rng: &mut Rng) -> Directory {
    let is_dynamic = shape.quorum == QuorumKind::Dynamic;
    let newest = shape.releases().max();
    let new_tool = newest
        .filter(|release| {
            release.base() >= Release::V4_4_0
                && release.rules().storage.bootstrap_file != BootstrapFile::LegacyFile
        })
        .unwrap_or(Release::V4_4_0);
    // A dynamic quorum needs at least 3.9-IV0, so it skips the first version.
    let mut versions = VERSIONS[is_dynamic.into()..].to_vec();
    versions.retain(|name| shape.releases().all(|release| is_stable_in(release, name)));
    // A release before 3.9 cannot start from a zero checkpoint, nor from the feature levels that newer tools write.
    let oldest = shape.releases().map(Release::base).min();
    let old_tool = oldest.filter(|oldest| *oldest < Release::V3_9_0);
    let formats = [old_tool.unwrap_or(Release::V4_3_1), new_tool].map(|tool| Format {
        metadata_version: rng
            .pick(&versions)
            .filter(|name| is_stable_in(tool, name))
            .map(|name| (*name).to_owned()),
        scram: ["alice", "bob"]
            .into_iter()
            .filter(|_| rng.chance(1, 3))
            .map(str::to_owned)
            .collect(),
        formatted: Some(ReformatPolicy::Again),
        ..Format::new([], Some(tool), shape.format_voters())
    });
    // Without a zero checkpoint, no node of a dynamic quorum knows the voters.
    // Without any bootstrap file, a leader takes its own newest levels, which an older node cannot load.
    let needs_a_file = oldest != newest.map(Release::base);
    let lowest = if is_dynamic { 2 } else { needs_a_file.into() };
    let state = rng.range(lowest, if old_tool.is_some() { 2 } else { 5 });
    Directory { state, formats }
}

/// A release can know the name of its successor's first level, and refuse it.
fn is_stable_in(release: Release, version: &str) -> bool {
    let table = release.features();
    table
        .metadata_version_named(version)
        .is_some_and(|info| table.is_production(info.version))
}

fn set_up_directory(cluster: &mut Cluster, id: NodeId, Directory { state, formats }: &Directory) {
    let format = |cluster: &mut Cluster, index: usize| {
        let mut format = formats[index].clone();
        format.nodes = Nodes::single(id);
        cluster.act(DiskAction::Format(format));
    };
    let legacy = format!("{id}:bootstrap.checkpoint");
    let has_legacy = matches!(state, 1 | 2 | 4);
    if has_legacy {
        format(cluster, 0);
        cluster.command(&format!("copy {legacy} as legacy-{id}"));
    }
    format(cluster, 1);
    let zero = format!("{id}:{ZERO_CHECKPOINT_PATH}");
    match state {
        0 | 1 => cluster.command(&format!("remove {zero}")),
        2 => cluster.command(&format!("truncate {zero} to control batches")),
        _ => {}
    }
    if has_legacy {
        cluster.command(&format!("put legacy-{id} at {legacy}"));
    }
    // Back up and restore the disk, so that the invariants expect the bootstrap records of the edited files, not of the last format.
    cluster.command(&format!("back-up {id} as disk-{id}"));
    cluster.command(&format!("restore disk-{id} to {id}"));
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use engine::observer::{checkpoint_content, legacy_records};
    use raft_log::checkpoint::BOOTSTRAP_SNAPSHOT_ID;

    use super::*;

    #[test]
    fn seeds_cover_all_five_states_and_mixed_clusters() {
        let (mut states, mut mixed_clusters) = (BTreeSet::new(), 0);
        for seed in 0..20 {
            let shape = ClusterShape::plain(seed, QuorumKind::Static, 3);
            let mut cluster = shape.cluster();
            prepare(&mut cluster, &shape);
            let state = |machine: &world::Machine| {
                let path = format!("/data/{ZERO_CHECKPOINT_PATH}");
                let has_zero = machine.disk().has_entry(&path);
                let (_, records) = checkpoint_content(machine, BOOTSTRAP_SNAPSHOT_ID);
                let has_legacy = !legacy_records(machine).is_empty();
                (has_legacy, has_zero, !records.is_empty())
            };
            let node_states: BTreeSet<_> = cluster.machines().map(state).collect();
            mixed_clusters += usize::from(node_states.len() > 1);
            states.extend(node_states);
        }
        assert_eq!(states.len(), 5);
        assert!((3..17).contains(&mixed_clusters), "{mixed_clusters}");
    }

    /// A hundred directories for a static quorum of these releases.
    fn directories(releases: &[Release]) -> Vec<Directory> {
        let rules: Vec<_> = releases.iter().map(|release| release.rules()).collect();
        let selection = (Some(QuorumKind::Static), Some(3));
        let bugs = engine::run::BugOverrides::default();
        let shape = ClusterShape::random(1, &[3], (&rules, &bugs), selection);
        let mut rng = Rng::from_seed(1);
        (0..100)
            .map(|_| random_directory(&shape, &mut rng))
            .collect()
    }

    #[test]
    fn the_storage_tool_of_3_8_gets_only_the_level_that_it_accepts() {
        let formats = directories(&[Release::V3_8_1]).into_iter();
        let levels = formats.filter_map(|directory| directory.formats[0].metadata_version.clone());
        assert_eq!(levels.dedup().collect_vec(), ["3.7-IV4"]);
    }

    #[test]
    fn only_a_cluster_of_one_release_can_lack_a_bootstrap_file() {
        let lacks_file =
            |releases| (directories(releases).iter()).any(|directory| directory.state == 0);
        assert!(lacks_file(&[Release::V4_3_1]));
        assert!(!lacks_file(&[Release::V3_9_2, Release::V4_3_1]));
    }
}
