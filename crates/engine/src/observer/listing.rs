//! Lists the files of a metadata partition. Updates are incremental, so their cost does not grow with the number of snapshots.

use std::collections::BTreeMap;

use invariants::inspection::LogFiles;
use raft_log::checkpoint::{SnapshotState, parse_name};
use raft_log::quorum_state;
use records::OffsetAndEpoch;
use world::{FileView, Machine};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Listing {
    /// For each segment file name: the base offset, the size, and whether the file is durable.
    segments: BTreeMap<String, (Option<i64>, u64, bool)>,
    /// Whether each complete snapshot is durable.
    snapshots: BTreeMap<(OffsetAndEpoch, String), bool>,
    has_unsynced_election: bool, // Whether the `quorum-state` file is not yet durable.
    /// The snapshots that have appeared since [`Self::take_new_snapshots`].
    new_snapshots: Vec<OffsetAndEpoch>,
}

impl Listing {
    pub(super) fn of(machine: &Machine) -> Self {
        let mut listing = Listing::default();
        for file in machine.disk().files_in(machine.partition_dir()) {
            listing.update_file(file.name, Some(file));
        }
        listing.new_snapshots.clear();
        listing
    }

    /// Applies the changes on disk. `since` is the disk's operation count at the last update, or `None` for the first update.
    pub(super) fn update(&mut self, machine: &Machine, since: Option<u64>) {
        let (disk, dir) = (machine.disk(), machine.partition_dir());
        // The disk reports normalized paths. If the configured `dir` is not normalized, they cannot match it, so list all files again.
        let is_normalized = !dir.contains('.') && !dir.contains("//");
        let Some(paths) = since
            .filter(|_| is_normalized && machine.process().is_some())
            .and_then(|since| disk.changed_paths(since))
        else {
            let previous = std::mem::replace(self, Listing::of(machine));
            let added_snapshots = self
                .snapshots
                .keys()
                .filter(|key| since.is_some() && !previous.snapshots.contains_key(key));
            self.new_snapshots = previous.new_snapshots;
            self.new_snapshots
                .extend(added_snapshots.map(|(id, _)| *id));
            return;
        };
        for path in paths {
            if let Some(name) = path
                .strip_prefix(dir)
                .and_then(|rest| rest.strip_prefix('/'))
            {
                self.update_file(name, disk.file(path));
            }
        }
    }

    fn update_file(&mut self, name: &str, file: Option<FileView<'_>>) {
        if let Some(base) = name.strip_suffix(".log") {
            match file {
                Some(file) => self.segments.insert(
                    name.to_owned(),
                    (base.parse().ok(), file.size(), file.is_durable()),
                ),
                None => self.segments.remove(name),
            };
        } else if name == quorum_state::FILE_NAME {
            self.has_unsynced_election = file.is_some_and(|file| !file.is_durable());
        } else if let Ok(Some(snapshot)) = parse_name(name)
            && snapshot.state == SnapshotState::Frozen
        {
            let key = (snapshot.id, name.to_owned());
            match file {
                Some(file) => {
                    if self.snapshots.insert(key, file.is_durable()).is_none() {
                        self.new_snapshots.push(snapshot.id);
                    }
                }
                None => drop(self.snapshots.remove(&key)),
            }
        }
    }

    /// The base offset and the size of each segment, in offset order.
    pub(super) fn segments(&self) -> Vec<(i64, u64)> {
        let mut segments: Vec<_> = self
            .segments
            .values()
            .filter_map(|(base, size, _)| Some(((*base)?, *size)))
            .collect();
        segments.sort_unstable();
        segments
    }

    pub(super) fn files(&self) -> LogFiles {
        let id = |((id, _), _): (&(OffsetAndEpoch, String), _)| *id;
        LogFiles {
            bytes: self.segments.values().map(|(_, size, _)| size).sum(),
            earliest_snapshot: self.snapshots.first_key_value().map(id),
            latest_snapshot: self.snapshots.last_key_value().map(id),
        }
    }

    pub(super) fn first_segment_offset(&self) -> i64 {
        self.segments
            .values()
            .find_map(|(base, ..)| *base)
            .unwrap_or(0)
    }

    pub(super) fn is_log_durable(&self) -> bool {
        self.segments.values().all(|(.., is_durable)| *is_durable)
    }

    pub(super) fn is_quorum_state_durable(&self) -> bool {
        !self.has_unsynced_election
    }

    pub(super) fn latest_durable_snapshot(&self) -> Option<OffsetAndEpoch> {
        self.snapshots
            .iter()
            .rev()
            .find(|(_, is_durable)| **is_durable)
            .map(|((id, _), _)| *id)
    }

    pub(super) fn take_new_snapshots(&mut self) -> Vec<OffsetAndEpoch> {
        self.new_snapshots.sort_unstable();
        std::mem::take(&mut self.new_snapshots)
    }
}

#[cfg(test)]
mod tests {
    use determinism::Time;
    use records::NodeId;
    use scenario::Command;

    use super::Listing;
    use crate::run::{ClusterSpec, Run};

    #[test]
    fn incremental_updates_match_a_full_listing() {
        let text = "controllers 1 2 3\nset metadata.log.max.record.bytes.between.snapshots 300\nset metadata.max.retention.bytes 1000\n\
            set metadata.log.segment.ms 3000\nformat all\nstart all\nisolate 1\nheal\ncrash 1\nstart 1\nheal";
        let scenario = scenario::parse(text).unwrap();
        let mut spec = ClusterSpec::default();
        for declaration in scenario.declarations() {
            spec.apply(declaration, &(0..0));
        }
        let (mut run, mut listing, mut since, mut snapshots) =
            (Run::new(spec).unwrap(), Listing::default(), None, 0);
        for action in scenario.all_commands().filter_map(Command::action) {
            run.perform(action, &(0..0)).unwrap();
            run.run_until(Time::from_secs(70), |run| {
                let machine = run.world().machine(NodeId(1)).unwrap();
                listing.update(machine, since.replace(machine.disk().operations()));
                snapshots += listing.take_new_snapshots().len();
                assert_eq!(listing, Listing::of(machine));
                false
            });
        }
        assert!(
            snapshots > 50 && listing.first_segment_offset() > 0,
            "{snapshots}"
        );
    }
}
