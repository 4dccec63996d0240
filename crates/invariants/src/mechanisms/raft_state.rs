//! The mechanisms that leave a replica with wrong leader epochs or voters.

use std::collections::BTreeSet;

use releases::KnownBug;

use crate::breach::Breach;
use crate::fact::Process;
use crate::observation::Observed;
use crate::promise::checkpoint_voters::{ids, voter_sets};
use crate::replica_log::ReplicaLog;

/// Retention moves the start of a log to a recent snapshot, so older ones need not be kept.
const MAX_SNAPSHOTS: usize = 64;

/// What has happened to the files of one node.
#[derive(Clone, Default)]
pub(super) struct RaftHistory {
    /// The end offsets of the snapshots that the disk has held.
    snapshot_ends: BTreeSet<i64>,
    /// Those of them that it held before the current process started.
    inherited_snapshot_ends: BTreeSet<i64>,
    /// The highest end offset from which the process has truncated its log.
    truncated_from: i64,
    /// The voter sets in the log of the process.
    voter_sets: Vec<VoterSet>,
    /// Whether the process has truncated a voter set that was the first record after its new snapshot.
    has_dropped_all_voters: bool,
}

#[derive(Clone)]
struct VoterSet {
    offset: i64,
    /// The sorted ids.
    voters: Vec<i32>,
    /// Whether it was appended below [`RaftHistory::truncated_from`], where Kafka does not look for voter sets again.
    is_unread: bool,
    /// Whether the process has written a snapshot that ends right before it.
    follows_snapshot: bool,
}

impl RaftHistory {
    pub(super) fn on_start(&mut self) {
        let snapshot_ends = std::mem::take(&mut self.snapshot_ends);
        *self = RaftHistory {
            inherited_snapshot_ends: snapshot_ends.clone(),
            snapshot_ends,
            ..RaftHistory::default()
        };
    }

    /// Notes a change of the files. `log` is the node's log before it.
    pub(super) fn observe(&mut self, log: &ReplicaLog, event: &Observed<'_>) {
        match *event {
            Observed::Appended(batch) => {
                let offset = batch.last_offset();
                self.voter_sets
                    .extend(voter_sets(batch).pop().map(|(_, members)| VoterSet {
                        offset,
                        voters: ids(&members),
                        is_unread: offset < self.truncated_from,
                        follows_snapshot: false,
                    }));
            }
            Observed::Truncated(end) => {
                self.truncated_from = self.truncated_from.max(log.end_offset());
                for removed in self.voter_sets.extract_if(.., |set| set.offset >= end) {
                    self.has_dropped_all_voters |= removed.follows_snapshot;
                }
            }
            Observed::Checkpoint { id, .. } => {
                self.add_snapshot(id.offset);
                for set in &mut self.voter_sets {
                    set.follows_snapshot |= set.offset == id.offset;
                }
            }
            Observed::LogBegins(begin) => {
                if let Some(id) = begin.latest {
                    self.add_snapshot(id.offset);
                }
            }
            _ => {}
        }
    }

    fn add_snapshot(&mut self, end: i64) {
        if self.snapshot_ends.insert(end) && self.snapshot_ends.len() > MAX_SNAPSHOTS {
            self.snapshot_ends.pop_first();
        }
    }

    /// Whether the cache lacks `offset` because an earlier process has moved the start of the log past it. The cache then begins exactly
    /// at one of that process's snapshots.
    pub(super) fn has_forgotten_epoch(
        &self,
        log: &ReplicaLog,
        offset: i64,
        process: Process<'_>,
    ) -> bool {
        let mut later_ends = self.inherited_snapshot_ends.range(offset + 1..);
        later_ends.any(|end| {
            let stored = log.batch_at(*end).map(|stored| stored.batch.leader_epoch());
            process.cached_epoch_at(end - 1).is_none()
                && (*end == log.end_offset()
                    || stored.is_some() && process.cached_epoch_at(*end) == stored)
        })
    }

    /// The bug that gives exactly the wrong voters of `breach`, or hides the voter set that `breach` disregards.
    pub(super) fn cause_of_wrong_voters(&self, breach: &Breach) -> Option<&'static KnownBug> {
        let if_unread =
            |set: Option<&VoterSet>| set?.is_unread.then_some(KnownBug::VOTERS_AFTER_TRUNCATION);
        let (found, last_offset) = match breach {
            Breach::NoMajority { .. }
            | Breach::RemovedLeaderStays { .. }
            | Breach::UnheardLeaderStays { .. } => return if_unread(self.voter_sets.last()),
            Breach::SeveralVoterChanges { before, .. } => {
                return if_unread(self.voter_sets.iter().find(|set| set.offset == *before));
            }
            Breach::VotersNotStored { known, .. } => (&known[..], i64::MAX),
            Breach::SnapshotVoters { found, end, .. } => (&found[..], end - 1),
            Breach::SnapshotWithoutVoters { end, .. } => (&[][..], end - 1),
            _ => return None,
        };
        if self.has_dropped_all_voters && found.is_empty() {
            return Some(KnownBug::VOTERS_AFTER_CHECKPOINT);
        }
        let sets = self.voter_sets.iter().rev();
        let mut sets = sets.filter(|set| set.offset <= last_offset).peekable();
        sets.next_if(|set| set.is_unread)?;
        // Without an earlier set in the log, the process has its voters from a snapshot or from its configuration.
        let last_read = sets.find(|set| !set.is_unread);
        let mut found = found.to_vec();
        found.sort_unstable();
        last_read
            .is_none_or(|set| set.voters == found)
            .then_some(KnownBug::VOTERS_AFTER_TRUNCATION)
    }
}
