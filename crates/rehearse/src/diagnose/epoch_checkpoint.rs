//! Compares the `leader-epoch-checkpoint` of a metadata log with its records. A leader finds diverged logs by that file alone, so a
//! wrong file affects a simulated run only if its node wins an election.

use std::ops::Range;

use disk::path;
use raft_log::checkpoint::{SnapshotState, parse_name};
use raft_log::leader_epochs::{self, EpochEntry, LeaderEpochs};
use world::Machine;

use super::cause::Cause;
use super::facts::{FileLocation, NodeFacts};
use super::finding::Finding;
use crate::plan::Edit;

pub(super) fn check(machine: &Machine, facts: &NodeFacts) -> Option<Finding> {
    let (disk, node) = (machine.disk(), facts.node);
    let file = path::join(machine.partition_dir(), leader_epochs::FILE_NAME);
    let entries = crate::stored::epochs_in(disk, machine.partition_dir())?;
    let snapshots = disk
        .files_in(machine.partition_dir())
        .filter_map(|file| parse_name(file.name).ok()?)
        .filter(|name| name.state == SnapshotState::Frozen)
        .map(|name| name.id.offset);
    let (offset, epoch) = first_mismatch(&entries, &facts.batches.epochs(), snapshots)?;
    let name = leader_epochs::FILE_NAME;
    let fact = format!(
        "has a {name} that does not give epoch {epoch} for offset {offset} of its metadata log, so replicas can diverge unnoticed"
    );
    let evidence = FileLocation::whole_file(file.clone());
    let title = format!("move {file} of node {node} aside");
    let finding = Finding::for_node(Cause::DamagedFile, node, &fact).with_evidence(evidence);
    Some(finding.with_edits(title, [Edit::Remove { node, file }]))
}

/// The first offset, with its actual epoch, for which `entries` are still wrong after log recovery. Recovery adds later epochs, and removes
/// entries past the log end. The check starts at the snapshot that matches the first entry, or else at the oldest one in the log.
fn first_mismatch(
    entries: &[EpochEntry],
    epochs: &[(i32, Range<i64>)],
    snapshots: impl Iterator<Item = i64>,
) -> Option<(i64, i32)> {
    let log = epochs.first()?.1.start..epochs.last()?.1.end;
    // Retention truncates the entries up to a snapshot before it deletes the older snapshots, so those may still exist.
    let first_entry_offset = entries.first()?.start_offset;
    let start = snapshots
        .filter(|offset| *offset >= log.start)
        .min_by_key(|offset| (*offset != first_entry_offset, *offset));
    let start = start.unwrap_or(log.start);
    let mut kept = LeaderEpochs::from_entries(entries.iter().copied());
    let _ = kept.truncate_from_end(log.end);
    let (latest_epoch, kept) = (kept.latest()?.epoch, kept.entries());
    epochs.iter().find_map(|(epoch, offsets)| {
        let first_and_last = [offsets.start.max(start), offsets.end - 1];
        let is_wrong = |offset: &i64| {
            let entry = kept[..kept.partition_point(|entry| entry.start_offset <= *offset)].last();
            entry.map(|entry| entry.epoch) != Some(*epoch)
        };
        let is_needed = offsets.end > start && *epoch <= latest_epoch;
        let offset = first_and_last.into_iter().find(is_wrong)?;
        is_needed.then_some((offset, *epoch))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mismatch(entries: &[(i32, i64)], snapshots: &[i64]) -> Option<(i64, i32)> {
        let entry = |&(epoch, start_offset): &(i32, i64)| EpochEntry {
            epoch,
            start_offset,
        };
        let entries: Vec<_> = entries.iter().map(entry).collect();
        let epochs = [(1, 0..10), (3, 10..20), (4, 20..30)];
        first_mismatch(&entries, &epochs, snapshots.iter().copied())
    }

    #[test]
    fn entries_that_startup_repairs_are_accepted() {
        assert_eq!(mismatch(&[(1, 0), (3, 10), (4, 20)], &[15]), None);
        assert_eq!(
            mismatch(&[(1, 0), (2, 10), (3, 10), (4, 20), (9, 30)], &[]),
            None
        );
        assert_eq!(mismatch(&[(3, 15), (4, 20)], &[15, 25]), None);
        assert_eq!(mismatch(&[(3, 15), (4, 20)], &[5, 15]), None);
        assert_eq!(mismatch(&[(1, 0)], &[]), None);
        assert_eq!(mismatch(&[], &[]), None);
    }

    #[test]
    fn missing_shifted_and_unknown_epoch_entries_are_mismatches() {
        assert_eq!(mismatch(&[(99, 0)], &[]), Some((0, 1)));
        assert_eq!(mismatch(&[(1, 0), (4, 20)], &[]), Some((10, 3)));
        assert_eq!(mismatch(&[(1, 0), (3, 8)], &[]), Some((9, 1)));
        assert_eq!(mismatch(&[(1, 0), (3, 12)], &[]), Some((10, 3)));
        assert_eq!(mismatch(&[(3, 16), (4, 20)], &[5, 15]), Some((5, 1)));
    }
}
