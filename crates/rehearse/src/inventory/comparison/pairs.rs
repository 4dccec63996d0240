//! Compares two metadata logs to find the offset at which they diverge (the fork), and whether the records before it agree.

use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError};

use invariants::logs::batch_hash;
use raft_log::batch::BATCH_OVERHEAD;
use records::build::Schemas;

use crate::inventory::contents::Expectation;
use crate::inventory::entity::{Entity, State};
use crate::inventory::relation::{Evidence, Prefix, Relation};
use crate::inventory::state::differing_entities;
use crate::inventory::stored_log::{Snapshot, StoredLog};

impl Relation {
    /// Compares two logs, and caches the result. Both must come from the same read of the disks.
    pub(crate) fn of(log: &StoredLog, other: &StoredLog) -> Arc<Self> {
        let key = |log: &StoredLog| (log.node, log.folder());
        if key(log) > key(other) {
            return Self::of(other, log);
        }
        let cache = &log.cache.relations;
        let mut cache = cache.lock().unwrap_or_else(PoisonError::into_inner);
        let entry = cache.entry(key(other));
        entry
            .or_insert_with(|| Arc::new(compare_logs(log, other)))
            .clone()
    }

    /// Whether the files show, without a gap, that the records below the fork are equal.
    pub(crate) fn has_common_prefix(&self) -> bool {
        matches!(
            self.prefix,
            Prefix::Shared(Evidence::Identical | Evidence::ReadablePart)
        )
    }

    pub(crate) fn is_prefix(&self) -> bool {
        self.fork.is_none() && self.has_common_prefix()
    }

    /// Whether the logs forked in records that are now only in snapshots.
    pub(crate) fn is_forked_in_snapshot(&self) -> bool {
        matches!(self.prefix, Prefix::Forked(_))
    }
}

fn compare_logs(log: &StoredLog, other: &StoredLog) -> Relation {
    let shorter = log.end.min(other.end);
    if std::ptr::eq(log, other) || shorter == 0 {
        let prefix = Prefix::Shared(Evidence::Identical);
        return Relation { fork: None, prefix };
    }
    let are_unrelated = log.cluster_id != other.cluster_id && !overlap(log, other);
    let forks = [
        first_contradiction(log, other),
        first_contradiction(other, log),
        first_different_no_op(log, other),
        are_unrelated.then_some(0),
    ];
    let fork = forks.into_iter().flatten().min();
    let prefix = compare_prefix(log, other, fork.unwrap_or(shorter));
    let last_deleted = log.start().max(other.start()).clamp(1, shorter) - 1;
    let snapshot_fork = matches!(prefix, Prefix::Forked(_)).then_some(last_deleted);
    Relation {
        fork: fork.or(snapshot_fork),
        prefix,
    }
}

/// The offset of the first batch or epoch of `log` that conflicts with `other`.
fn first_contradiction(log: &StoredLog, other: &StoredLog) -> Option<i64> {
    let batch = log.batches.iter().find(|(offset, batch)| {
        other.batches.get(offset).map(batch_hash) != Some(batch_hash(batch)) && other.has(**offset)
    });
    // Epochs never decrease along a log.
    let epochs = log.known_epochs().filter(|(offsets, epoch)| {
        let mut epochs = other.known_epochs();
        epochs.any(|(range, other_epoch)| other_epoch < *epoch && range.end > offsets.start)
    });
    let epochs = epochs.map(|(offsets, _)| offsets.start);
    epochs.chain(batch.map(|(offset, _)| *offset)).min()
}

/// The offset of the first no-op batch that differs. The checksum covers the append time, so no-op batches distinguish two idle
/// logs that have the same epochs.
fn first_different_no_op(log: &StoredLog, other: &StoredLog) -> Option<i64> {
    let mut peer = other.no_ops.iter().peekable();
    log.no_ops.iter().find_map(|(offset, checksum)| {
        while peer.next_if(|(earlier, _)| earlier < offset).is_some() {}
        let (peer_offset, peer_checksum) = peer.peek()?;
        (peer_offset == offset && peer_checksum != checksum).then_some(*offset)
    })
}

fn overlap(log: &StoredLog, other: &StoredLog) -> bool {
    let starts_in = |a: &StoredLog, b: &StoredLog| a.epochs.iter().any(|(own, _)| b.has(own.start));
    starts_in(log, other) || starts_in(other, log)
}

/// Compares the records below `end`, where no batch contradicts another.
fn compare_prefix(log: &StoredLog, other: &StoredLog, end: i64) -> Prefix {
    if end <= 0 || have_same_base(log, other, end) {
        return Prefix::Shared(Evidence::Identical);
    }
    match compare_by_state(log, other, end) {
        // The replayed metadata omits the records of unknown types, so its equality proves nothing.
        Prefix::Shared(
            Evidence::Identical | Evidence::EqualAcrossGap | Evidence::ExtendedAcrossGap,
        ) if has_unknown_type(log) || has_unknown_type(other) => Prefix::Unknown(BTreeSet::new()),
        prefix => prefix,
    }
}

fn has_unknown_type(log: &StoredLog) -> bool {
    let snapshots = log
        .intact_snapshots()
        .flat_map(|(_, snapshot)| &snapshot.batches);
    let data = snapshots
        .chain(log.batches.values())
        .filter(|batch| !batch.is_control());
    Schemas::Declared.has_new_records()
        && data
            .flat_map(invariants::records)
            .any(|record| record.as_opaque().is_some())
}

/// Compares the records below `end` by comparing the metadata that results from replaying them.
fn compare_by_state(log: &StoredLog, other: &StoredLog, end: i64) -> Prefix {
    let common = log.replayable_ranges().flat_map(|own| {
        other.replayable_ranges().filter_map(move |peer| {
            let last = end.min(*own.end()).min(*peer.end());
            (own.contains(&last) && peer.contains(&last)).then_some(last)
        })
    });
    if let Some(offset) = common.max() {
        return compare_states(&state_at(log, offset), &state_at(other, offset));
    }
    let is_blank =
        |log: &StoredLog| log.batches.is_empty() && log.replayable_ranges().next().is_none();
    if is_blank(log)
        || is_blank(other)
        || (log.is_corrupt() || other.is_corrupt()) && overlap(log, other)
    {
        return Prefix::Shared(Evidence::ReadablePart);
    }
    let last_replayable_offset = |log: &StoredLog, end: i64| {
        let below = log
            .replayable_ranges()
            .filter(|known| *known.start() <= end);
        below.map(|known| end.min(*known.end())).max()
    };
    for (earlier, later) in [(log, other), (other, log)] {
        let to = later.replayable_ranges().map(|known| *known.start()).min();
        if let Some((from, to)) = last_replayable_offset(earlier, end).zip(to)
            && from < to
        {
            return match compare_across_gap(earlier, from, later, to) {
                // The records after the damage in the earlier log were not compared.
                Prefix::Shared(Evidence::EqualAcrossGap | Evidence::ExtendedAcrossGap)
                    if from < end =>
                {
                    Prefix::Unknown(BTreeSet::new())
                }
                prefix => prefix,
            };
        }
    }
    match [log, other].map(|log| Some(state_at(log, last_replayable_offset(log, log.end)?))) {
        // Both have snapshots of records after the fork.
        [Some(own), Some(peer)] if end < log.snapshot_end().min(other.snapshot_end()) => {
            Prefix::Forked(differing_entities(&own, &peer))
        }
        _ => Prefix::Unknown(BTreeSet::new()),
    }
}

/// Whether both logs are contiguous up to `end`, starting from identical snapshots or else from offset 0. No replay is needed then.
fn have_same_base(log: &StoredLog, other: &StoredLog, end: i64) -> bool {
    fn records(snapshot: &Snapshot) -> impl Iterator<Item = &[u8]> {
        snapshot
            .batches
            .iter()
            .map(|batch| &batch.bytes()[BATCH_OVERHEAD..])
    }
    let shared_snapshots = log.intact_snapshots().filter_map(|(id, own)| {
        let (_, peer) = other
            .intact_snapshots()
            .find(|(peer_id, _)| peer_id == id)?;
        (id.offset <= end).then_some((id.offset, own, peer))
    });
    let newest = shared_snapshots.max_by_key(|(offset, ..)| *offset);
    let base = newest.map_or(0, |(offset, ..)| offset);
    let reaches_end = |log: &StoredLog| log.contiguous_end_offset(base) >= end;
    newest.is_none_or(|(_, own, peer)| records(own).eq(records(peer)))
        && reaches_end(log)
        && reaches_end(other)
}

fn state_at(log: &StoredLog, offset: i64) -> Arc<State> {
    let cache = &log.cache.state_at_offset;
    let mut cache = cache.lock().unwrap_or_else(PoisonError::into_inner);
    cache.take_if(|(known, _)| *known != offset);
    let replay = || (offset, Arc::new(log.contents_at(offset).into_state()));
    cache.get_or_insert_with(replay).1.clone()
}

fn compare_states(own: &State, peer: &State) -> Prefix {
    let differences = differing_entities(own, peer);
    // A release may leave the configs that it does not support out of its snapshots, so their absence proves no fork.
    let proves_fork = |entity: &Entity| {
        !matches!(entity, Entity::Config { .. } | Entity::Voters)
            || own.contains_key(entity) && peer.contains_key(entity)
    };
    if differences.is_empty() {
        Prefix::Shared(Evidence::Identical)
    } else if differences.iter().any(proves_fork) {
        Prefix::Forked(differences)
    } else {
        Prefix::Unknown(differences)
    }
}

/// Compares the metadata of `earlier` at `from` with the first snapshot of `later`, at `to`.
fn compare_across_gap(earlier: &StoredLog, from: i64, later: &StoredLog, to: i64) -> Prefix {
    let after = state_at(later, to);
    // Retention deletes whole segments, so a log usually has batches below its first snapshot.
    if later.contiguous_end_offset(from) >= to {
        let mut contents = earlier.contents_at(from);
        later.replay(&mut contents, from, to);
        return compare_states(&contents.into_state(), &after);
    }
    let before = state_at(earlier, from);
    let mut differences = differing_entities(&before, &after);
    if differences.is_empty() {
        return Prefix::Shared(Evidence::EqualAcrossGap);
    }
    let history = earlier.entity_history();
    // Snapshots do not record deletions, so only a complete log can tell a new entity from a deleted one that reappeared.
    let is_complete = earlier.contiguous_end_offset(0) >= from;
    differences.retain(|entity| match (before.get(entity), after.get(entity)) {
        (Some(old), Some(new)) => old.digest != new.digest || old.counter > new.counter,
        (None, _) => !is_complete || history.entities.contains_key(entity),
        (Some(_), None) => true,
    });
    // The ids of topics and ACLs are never reused.
    let has_reappeared = |entity: &Entity| {
        after.contains_key(entity)
            && match entity {
                Entity::Topic { id, .. } => history.deleted_topics.contains(id),
                Entity::Acl(_) => {
                    matches!(
                        history.entities.get(entity),
                        Some((_, Expectation::Deleted))
                    )
                }
                _ => false,
            }
    };
    if differences.is_empty() {
        Prefix::Shared(Evidence::ExtendedAcrossGap)
    } else if differences.iter().any(has_reappeared) {
        Prefix::Forked(differences)
    } else {
        Prefix::Unknown(differences)
    }
}
