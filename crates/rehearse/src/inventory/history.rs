//! Merges the replicas of a metadata log into one history, so that records missing from one replica are read from another.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use raft_log::batch::Batch;
use records::Uuid;

use super::contents::Contents;
use super::relation::Relation;
use super::stored_log::{Snapshot, StoredLog};

/// The union of logs that are not known to diverge. It defines which topics, ACLs and other entities the cluster must have.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    /// Indexes into the inventory's list of input logs.
    pub(super) members: Vec<usize>,
    /// The offset at which this history diverges from a more up-to-date one, or 0. Earlier records belong to that other history.
    pub(super) forked_at: i64,
    /// The end offset of the newest undamaged snapshot, or 0.
    pub(super) base: i64,
    /// The batches other than no-ops, by base offset.
    pub(super) batches: BTreeMap<i64, Batch>,
    /// The offset ranges from `base` on that are readable in no member log.
    pub(super) holes: Vec<Range<i64>>,
}

impl History {
    /// Groups the non-empty logs into histories, the most up-to-date first.
    pub(super) fn group(logs: &[StoredLog]) -> Vec<History> {
        let mut order = Vec::from_iter((0..logs.len()).filter(|index| logs[*index].end > 0));
        order.sort_by_key(|index| Reverse(logs[*index].position()));
        let mut histories: Vec<History> = Vec::new();
        for index in order {
            let log = &logs[index];
            let fits = |history: &&mut History| history.is_compatible(log, logs);
            if let Some(history) = histories.iter_mut().find(fits) {
                history.members.push(index);
                continue;
            }
            let forks = histories
                .iter()
                .flat_map(|history| history.member_logs(logs));
            let forks = forks.filter_map(|other| {
                let relation = Relation::of(other, log);
                relation.fork.filter(|_| relation.has_common_prefix())
            });
            histories.push(History {
                forked_at: forks.max().unwrap_or(0),
                members: vec![index],
                ..History::default()
            });
        }
        for history in &mut histories {
            history.merge(logs);
        }
        histories
    }

    /// The history that the nodes use, if the first one is only in copies, and was written earlier. A longer log need not be newer.
    pub(super) fn later_in_use(histories: &[History], logs: &[StoredLog]) -> Option<usize> {
        let is_in_use = |history: &History| history.member_logs(logs).any(|log| log.is_configured);
        let time_ms = |index: usize| logs[histories[index].members[0]].last_append_ms;
        let in_use = histories.iter().position(is_in_use)?;
        (time_ms(in_use) > time_ms(0)).then_some(in_use)
    }

    fn is_compatible(&self, log: &StoredLog, logs: &[StoredLog]) -> bool {
        for member in self.member_logs(logs) {
            let relation = Relation::of(member, log);
            if relation.fork.is_some() {
                return false;
            }
            // If `log` is a prefix of an undamaged member, it is compatible with the other members too.
            if relation.is_prefix() && !member.is_corrupt() && member.end >= log.end {
                break;
            }
        }
        true
    }

    /// Marks as deleted the topics that older files have and the newest snapshot lacks. Returns those that may have been lost rather
    /// than deleted, because their log is not known to be a prefix of a newer log.
    pub(super) fn add_deleted_topics(
        &self,
        logs: &[StoredLog],
        contents: &mut Contents,
    ) -> BTreeSet<Uuid> {
        let mut verified = Vec::from_iter(
            self.member_logs(logs)
                .find(|log| log.snapshot_end() == self.base),
        );
        let mut uncertain = BTreeSet::new();
        for log in self.member_logs(logs).filter(|_| self.base > 0) {
            let is_verified = verified
                .iter()
                .any(|newer| Relation::of(newer, log).is_prefix());
            verified.extend(is_verified.then_some(log));
            let older = log.entity_history();
            for id in older.topic_names.keys().chain(&older.deleted_topics) {
                let is_new =
                    !contents.topic_names.contains_key(id) && contents.deleted_topics.insert(*id);
                if is_new && !is_verified && !older.deleted_topics.contains(id) {
                    uncertain.insert(*id);
                }
            }
        }
        uncertain
    }

    pub(super) fn member_logs<'a>(
        &self,
        logs: &'a [StoredLog],
    ) -> impl Iterator<Item = &'a StoredLog> {
        self.members.iter().map(|index| &logs[*index])
    }

    fn merge(&mut self, logs: &[StoredLog]) {
        let members: Vec<&StoredLog> = self.member_logs(logs).collect();
        let snapshot_ends = members.iter().map(|log| log.snapshot_end());
        self.base = snapshot_ends.max().unwrap_or(0);
        self.batches = members.iter().flat_map(|log| log.batches.clone()).collect();
        let end = members.iter().map(|log| log.end).max().unwrap_or(0);
        let epochs = members.iter().flat_map(|log| &log.epochs);
        let mut readable: Vec<_> = epochs.map(|(range, _)| (range.start, range.end)).collect();
        readable.sort_unstable();
        let mut next = self.base.max(self.forked_at);
        for (start, end) in readable.into_iter().chain([(end, end)]) {
            if start > next {
                self.holes.push(next..start);
            }
            next = next.max(end);
        }
        // Trailing invalid bytes count as one offset, which cannot be committed if a majority of the logs ends just before it.
        let members = members.iter();
        let shorter_logs = members.filter(|log| !log.is_corrupt() && log.end == end - 1);
        if shorter_logs.count() > logs.len() / 2 {
            self.holes.pop_if(|hole| hole.start == end - 1);
        }
    }

    /// The metadata at the end of the history, as far as it can be read.
    pub(super) fn contents(&self, logs: &[StoredLog], with_partitions: bool) -> Contents {
        enum Part<'a> {
            Snapshot(&'a Snapshot),
            Hole,
            Batch(&'a Batch),
        }
        let snapshots = || self.member_logs(logs).flat_map(|log| &log.snapshots);
        let base = snapshots().find(|(id, snapshot)| snapshot.is_intact && id.offset == self.base);
        // The remains of a damaged snapshot may be the only trace of the records in a hole.
        let damaged = snapshots().filter(|(id, _)| id.offset > self.base);
        let snapshots = base.into_iter().chain(damaged);
        let mut parts: Vec<(i64, Part)> = snapshots
            .map(|(id, snapshot)| (id.offset, Part::Snapshot(snapshot)))
            .collect();
        parts.extend(self.holes.iter().map(|hole| (hole.start, Part::Hole)));
        let batches = self
            .batches
            .iter()
            .filter(|(_, batch)| batch.next_offset() > self.base);
        parts.extend(batches.map(|(offset, batch)| (self.base.max(*offset), Part::Batch(batch))));
        parts.sort_by_key(|(offset, _)| *offset);
        let mut contents = Contents::default();
        contents.partitions = with_partitions.then(BTreeMap::new);
        for (offset, part) in parts {
            match part {
                Part::Snapshot(snapshot) => contents.replay(offset - 1, &snapshot.batches),
                Part::Hole => contents.commit_open_transaction(offset),
                Part::Batch(batch) => contents.replay(offset, std::slice::from_ref(batch)),
            }
        }
        contents
    }
}
