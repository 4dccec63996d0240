//! The metadata of one log at one offset, in the same form whether it comes from a snapshot or from replayed records.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use super::contents::Contents;
use super::entity::{Entity, State};
use super::stored_log::StoredLog;

/// The entities that only one state has, or that have different values.
pub(super) fn differing_entities(left: &State, right: &State) -> BTreeSet<Entity> {
    let entities = left.keys().chain(right.keys());
    let differs = |entity: &&Entity| match (entity, left.get(entity), right.get(entity)) {
        // A topic that one side lacks is reported once, and not again for its partitions.
        (Entity::Partitions { .. } | Entity::Assignment { .. }, left, right) => {
            left.zip(right).is_some_and(|(left, right)| left != right)
        }
        (_, left, right) => left != right,
    };
    entities.filter(differs).cloned().collect()
}

impl StoredLog {
    /// The end of the valid batches that follow `offset` without a hole.
    pub(super) fn contiguous_end_offset(&self, offset: i64) -> i64 {
        let mut end = offset;
        for (offsets, _) in &self.epochs {
            if offsets.contains(&end) {
                end = offsets.end;
            }
        }
        end
    }

    /// The offsets at which the metadata can be rebuilt: from offset 0 and from each intact snapshot, up to the next missing batch.
    pub(super) fn replayable_ranges(&self) -> impl Iterator<Item = RangeInclusive<i64>> {
        let bases = self.intact_snapshots().map(|(id, _)| id.offset);
        std::iter::once(0)
            .chain(bases)
            .map(|base| base..=self.contiguous_end_offset(base))
            .filter(|offsets| *offsets.end() > 0)
    }

    /// The metadata below `offset`, which must be in [`Self::replayable_ranges`]. Replay starts at the newest snapshot, as on a node.
    pub(super) fn contents_at(&self, offset: i64) -> Contents {
        let mut contents = Contents::default();
        contents.partitions = Some(BTreeMap::new());
        let older = self
            .intact_snapshots()
            .filter(|(id, _)| id.offset <= offset);
        let mut base = 0;
        if let Some((id, snapshot)) = older.max_by_key(|(id, _)| id.offset) {
            base = id.offset;
            contents.replay(base - 1, &snapshot.batches);
        }
        self.replay(&mut contents, base, offset);
        contents
    }

    pub(super) fn replay(&self, contents: &mut Contents, from: i64, to: i64) {
        for (offset, batch) in self.batches.range(..to) {
            if batch.next_offset() > from {
                contents.replay(*offset, std::slice::from_ref(batch));
            }
        }
    }

    /// Every entity that appears in the snapshots or the batches, with its last change. Deleted ones are included.
    pub(super) fn entity_history(&self) -> Contents {
        let mut contents = Contents::default();
        for (id, snapshot) in &self.snapshots {
            contents.replay(id.offset - 1, &snapshot.batches);
        }
        self.replay(&mut contents, 0, self.end);
        contents
    }
}
