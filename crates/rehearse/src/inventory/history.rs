//! Logs that are copies of one log. Together they fill each other's gaps, and a deletion in one counts for all.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use raft_log::batch::Batch;
use records::Uuid;

use super::contents::Contents;
use super::relation::Relation;
use super::source::{Snapshot, Source};

/// The union of logs without a known fork. It defines the expected entities, but does not prove that a log is kept.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    /// Indexes into the inventory's sources.
    pub(super) members: Vec<usize>,
    /// Below this offset, a longer history has the same records, and is authoritative for later changes to them.
    pub(super) forked_at: i64,
    /// The end offset of the newest undamaged snapshot, or 0.
    pub(super) base: i64,
    /// The batches other than no-ops, by base offset.
    pub(super) content: BTreeMap<i64, Batch>,
    /// Offsets from `base` on that no member can read.
    pub(super) holes: Vec<Range<i64>>,
}

impl History {
    pub(super) fn all(sources: &[Source]) -> Vec<History> {
        let mut order: Vec<usize> = (0..sources.len())
            .filter(|at| sources[*at].end > 0)
            .collect();
        order.sort_by_key(|at| Reverse(sources[*at].position()));
        let mut histories: Vec<History> = Vec::new();
        for at in order {
            let source = &sources[at];
            let fits = |history: &&mut History| history.admits(source, sources);
            if let Some(history) = histories.iter_mut().find(fits) {
                history.members.push(at);
                continue;
            }
            let forks = histories.iter().flat_map(|history| history.of(sources));
            let forks = forks.filter_map(|other| {
                let relation = Relation::of(other, source);
                relation.fork.filter(|_| relation.has_common_prefix())
            });
            histories.push(History {
                forked_at: forks.max().unwrap_or(0),
                members: vec![at],
                ..History::default()
            });
        }
        for history in &mut histories {
            history.merge(sources);
        }
        histories
    }

    fn admits(&self, log: &Source, sources: &[Source]) -> bool {
        for member in self.of(sources) {
            let relation = Relation::of(member, log);
            if relation.fork.is_some() {
                return false;
            }
            // A prefix of one member agrees with the others as far as that member does.
            if relation.is_prefix() && !member.is_corrupt() && member.end >= log.end {
                break;
            }
        }
        true
    }

    /// Adds to the deleted topics those that older files have and the newest snapshot lacks. Returns the ones that only a log behind
    /// a gap has: they may have been lost instead.
    pub(super) fn add_deleted_topics(
        &self,
        sources: &[Source],
        contents: &mut Contents,
    ) -> BTreeSet<Uuid> {
        let mut linked =
            Vec::from_iter(self.of(sources).find(|log| log.snapshot_end() == self.base));
        let mut doubtful = BTreeSet::new();
        for log in self.of(sources).filter(|_| self.base > 0) {
            let is_linked = linked
                .iter()
                .any(|newer| Relation::of(newer, log).is_prefix());
            linked.extend(is_linked.then_some(log));
            let older = log.mentioned();
            for id in older.topic_names.keys().chain(&older.deleted_topics) {
                let is_new =
                    !contents.topic_names.contains_key(id) && contents.deleted_topics.insert(*id);
                if is_new && !is_linked && !older.deleted_topics.contains(id) {
                    doubtful.insert(*id);
                }
            }
        }
        doubtful
    }

    pub(super) fn of<'a>(&self, sources: &'a [Source]) -> impl Iterator<Item = &'a Source> {
        self.members.iter().map(|at| &sources[*at])
    }

    fn snapshots<'a>(&self, sources: &'a [Source]) -> impl Iterator<Item = (i64, &'a Snapshot)> {
        let all = self.of(sources).flat_map(|source| &source.snapshots);
        all.map(|(id, snapshot)| (id.offset, snapshot))
    }

    fn merge(&mut self, sources: &[Source]) {
        let whole = self
            .snapshots(sources)
            .filter(|(_, snapshot)| snapshot.is_whole);
        self.base = whole.map(|(offset, _)| offset).max().unwrap_or(0);
        self.content = self
            .of(sources)
            .flat_map(|source| source.content.clone())
            .collect();
        let end = self.of(sources).map(|source| source.end).max().unwrap_or(0);
        let read = self.of(sources).flat_map(|source| &source.epochs);
        let mut read: Vec<(i64, i64)> = read
            .map(|(offsets, _)| (offsets.start, offsets.end))
            .collect();
        read.sort_unstable();
        let mut next = self.base.max(self.forked_at);
        for (start, end) in read.into_iter().chain([(end, end)]) {
            if start > next {
                self.holes.push(next..start);
            }
            next = next.max(end);
        }
        // Stray bytes after a log hold no committed record if most logs end right before them.
        let ending = self
            .of(sources)
            .filter(|source| !source.is_corrupt() && source.end == end - 1);
        if ending.count() > sources.len() / 2 {
            self.holes.pop_if(|hole| hole.start == end - 1);
        }
    }

    /// The metadata at the end of the history, as far as it can be read.
    pub(super) fn contents(&self, sources: &[Source], with_partitions: bool) -> Contents {
        enum Part<'a> {
            Snapshot(&'a Snapshot),
            Hole,
            Batch(&'a Batch),
        }
        let base = self
            .snapshots(sources)
            .find(|(offset, snapshot)| snapshot.is_whole && *offset == self.base);
        // The remains of a damaged snapshot may be the only trace of the records in a hole.
        let damaged = self
            .snapshots(sources)
            .filter(|(offset, _)| *offset > self.base);
        let snapshots = base.into_iter().chain(damaged);
        let mut parts: Vec<(i64, Part)> = snapshots
            .map(|(offset, snapshot)| (offset, Part::Snapshot(snapshot)))
            .collect();
        parts.extend(self.holes.iter().map(|hole| (hole.start, Part::Hole)));
        let batches = self
            .content
            .iter()
            .filter(|(_, batch)| batch.next_offset() > self.base);
        parts.extend(batches.map(|(offset, batch)| (self.base.max(*offset), Part::Batch(batch))));
        parts.sort_by_key(|(offset, _)| *offset);
        let mut contents = Contents::default();
        contents.partitions = with_partitions.then(BTreeMap::new);
        for (offset, part) in parts {
            match part {
                Part::Snapshot(snapshot) => contents.replay(offset - 1, &snapshot.batches),
                Part::Hole => contents.commit(offset),
                Part::Batch(batch) => contents.replay(offset, std::slice::from_ref(batch)),
            }
        }
        contents
    }
}
