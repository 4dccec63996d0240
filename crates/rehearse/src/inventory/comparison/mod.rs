//! Compares metadata logs. Only this module can declare a log kept or lost, because only it can construct a [`Proof`].
//!
//! [`Relation`] compares two input logs. The leader's log in a run starts with a prefix of one input log, which is called the origin.
//! [`compare_with_leader`] finds the origin, and then compares every input log with it.

mod pairs;
mod status;
mod uncommitted;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use disk::path;
use engine::observer::LogBatches;
use invariants::logs::batch_hash;
use raft_log::batch::Batch;
use world::Machine;

use self::status::Proof;
pub(crate) use self::status::{LogStatus, Uncertainty};
pub(crate) use self::uncommitted::UncommittedBatches;
use super::history::History;
use super::relation::{Evidence, Prefix, Relation};
use super::stored_log::StoredLog;
use crate::loss::{Loss, changes_state};

/// The comparison results of all phases (the first start, and each step) of one run.
pub(crate) struct RunAudit<'a> {
    /// The status of each input log, compared with the log of the run's first leader. Empty if there was no leader.
    pub(crate) logs: &'a [LogStatus],
    pub(crate) losses: Vec<&'a Loss>,
    pub(crate) loses_metadata: bool,
    pub(crate) has_misplaced_folder: bool,
    /// Whether an active controller had loaded its metadata at the end.
    pub(crate) is_end_compared: bool,
}

#[derive(Clone, Debug)]
pub(super) struct LogResult {
    pub(super) status: LogStatus,
    /// The first and the last offset that the leader is known to lack.
    pub(super) lost: Option<(i64, i64)>,
}

/// An input log, and the end offset of the prefix that it is known to share with the leader's log.
type Anchor<'a> = (&'a StoredLog, i64);

/// Compares each log with the leader's. The results are in the order of `logs`.
pub(super) fn compare_with_leader(
    logs: &[StoredLog],
    histories: &[History],
    uncommitted: &UncommittedBatches,
    leader: &Machine,
) -> Vec<LogResult> {
    let unknown = LogResult {
        status: LogStatus::Unknown(Uncertainty::NoOrigin, BTreeSet::new()),
        lost: None,
    };
    let mut results = vec![unknown; logs.len()];
    let empty = StoredLog::default();
    let mut anchors = Vec::from_iter(origin(logs, leader, &empty));
    let mut order: Vec<usize> = (0..logs.len()).collect();
    order.sort_by_key(|index| Reverse(logs[*index].end));
    for index in order {
        let log = &logs[index];
        let mut histories = histories.iter();
        let Some(history) = histories.find(|history| history.members.contains(&index)) else {
            // A log that is not part of any history is empty, so it has nothing to lose.
            results[index].status = LogStatus::Kept(Proof(()));
            continue;
        };
        // A longer log that is already compared can cover the offsets between this log and the origin.
        for (anchor, shared_end) in anchors.clone() {
            let relation = Relation::of(log, anchor);
            let end = shared_end.min(relation.fork.unwrap_or(log.end));
            results[index] = compare_log(log, history, &relation, end, uncommitted);
            if relation.has_common_prefix() && !log.is_corrupt() && end == log.end {
                anchors.push((log, end));
            }
            if !matches!(results[index].status, LogStatus::Unknown(..)) {
                break;
            }
        }
        let status = &mut results[index].status;
        if log.zeros_from >= logs.iter().map(|other| other.end).max() {
            let unknown = LogStatus::Unknown(Uncertainty::ZeroedTail, BTreeSet::new());
            *status = status.clone().max(unknown);
        }
    }
    results
}

/// The input log with the longest prefix in the leader's log, or `empty` if the leader began a new log. `None` if retention has removed
/// the evidence.
fn origin<'a>(logs: &'a [StoredLog], leader: &Machine, empty: &'a StoredLog) -> Option<Anchor<'a>> {
    logs.first()?;
    let batches = LogBatches::read(leader.disk(), leader.partition_dir());
    let candidates = logs.iter().map(|log| {
        let snapshots = log.intact_snapshots().filter(|(_, snapshot)| {
            let file = path::join(leader.partition_dir(), path::file_name(&snapshot.file));
            let content = leader.disk().peek(&file);
            content.is_some_and(|bytes| bytes == snapshot.bytes)
        });
        let snapshot_end = snapshots.map(|(id, _)| id.offset).max().unwrap_or(0);
        let end = common_end(log, &batches).max(snapshot_end);
        (log, end, snapshot_end)
    });
    let best = candidates.max_by_key(|(log, end, snapshot_end)| {
        let is_leader = log.node == leader.id();
        (*end, *snapshot_end, !log.is_corrupt(), is_leader)
    });
    match best? {
        (log, end @ 1.., _) => Some((log, end)),
        _ => (batches.first()?.base_offset() == 0).then_some((empty, 0)),
    }
}

/// The end offset of the last batch of `log` that is also in `batches`, or 0 if there is none.
fn common_end(log: &StoredLog, batches: &LogBatches) -> i64 {
    let batch_at = |offset: i64| {
        batches
            .get(batches.index_at(offset))
            .filter(|batch| batch.base_offset() == offset)
    };
    let last_shared_batch = log.batches.iter().rev().find_map(|(offset, own)| {
        batch_at(*offset).filter(|batch| batch_hash(batch) == batch_hash(own))
    });
    let last_shared_no_op = log.no_ops.iter().rev().find_map(|(offset, checksum)| {
        batch_at(*offset).filter(|batch| {
            batch.stored_checksum() == *checksum
                && log.epoch_at(*offset) == Some(batch.leader_epoch())
        })
    });
    last_shared_batch
        .into_iter()
        .chain(last_shared_no_op)
        .map(Batch::next_offset)
        .max()
        .unwrap_or(0)
}

/// Classifies a log whose records the leader lacks from `end` on. `relation` shows whether the leader has the earlier ones.
fn compare_log(
    log: &StoredLog,
    history: &History,
    relation: &Relation,
    end: i64,
    uncommitted: &UncommittedBatches,
) -> LogResult {
    let loses_snapshot = match relation.prefix {
        Prefix::Forked(_) => true,
        Prefix::Shared(Evidence::Identical | Evidence::ReadablePart) => end < log.start(),
        Prefix::Shared(Evidence::EqualAcrossGap) if relation.fork.is_none() => false,
        _ if relation.fork.is_some() => end < log.snapshot_end(),
        _ => {
            let starts = log.replayable_ranges().map(|known| *known.start());
            end < starts.min().unwrap_or(0)
        }
    };
    let holes = history.holes.iter().filter(|hole| hole.start < log.end);
    let unreadable = holes
        .map(|hole| (hole.start, hole.end.min(log.end) - 1))
        .chain(loses_snapshot.then(|| (end, end.max(log.snapshot_end() - 1))));
    let tail = history.batches.range(end.min(log.end)..log.end);
    let lost = lost_span(tail.map(|(_, batch)| batch), unreadable, uncommitted);
    let status = match (lost, &relation.prefix) {
        (None, Prefix::Shared(_)) => LogStatus::Kept(Proof(())),
        (Some(_), Prefix::Shared(_)) => LogStatus::Lost(Proof(()), BTreeSet::new()),
        (None, Prefix::Unknown(entities)) => LogStatus::Unknown(Uncertainty::Gap, entities.clone()),
        (_, Prefix::Forked(entities) | Prefix::Unknown(entities)) => {
            LogStatus::Lost(Proof(()), entities.clone())
        }
    };
    LogResult { status, lost }
}

/// The first and the last offset of the batches and the unreadable ranges that a leader lacks. `None` if they change no metadata.
pub(crate) fn lost_span<'a>(
    batches: impl Iterator<Item = &'a Batch>,
    unreadable: impl IntoIterator<Item = (i64, i64)>,
    uncommitted: &UncommittedBatches,
) -> Option<(i64, i64)> {
    let mut spans = Vec::from_iter(unreadable);
    let mut is_loss = !spans.is_empty();
    for batch in batches {
        is_loss = is_loss || changes_state(batch) && !uncommitted.has(batch);
        spans.push((batch.base_offset(), batch.last_offset()));
    }
    let (firsts, lasts): (Vec<_>, Vec<_>) = spans.into_iter().unzip();
    is_loss.then_some((firsts.into_iter().min()?, lasts.into_iter().max()?))
}

/// The status of a log after a whole run. A later step can lose records that the first leader had.
pub(super) fn log_status(run: &RunAudit<'_>, index: usize, log: &StoredLog) -> LogStatus {
    let mut losses = run.losses.iter();
    let is_truncated = losses.any(|loss| {
        log.is_configured && loss.held_by.contains(&log.node) && loss.offsets.0 < log.end
    });
    match run.logs.get(index) {
        Some(lost @ LogStatus::Lost(..)) => lost.clone(),
        _ if is_truncated => LogStatus::Lost(Proof(()), BTreeSet::new()),
        Some(status) if run.is_end_compared => status.clone(),
        _ => LogStatus::default(),
    }
}

/// The status of the metadata image after a run: lost if any step lost metadata, and unknown if the final image was not compared.
pub(super) fn image_status(run: &RunAudit<'_>) -> LogStatus {
    if run.loses_metadata {
        LogStatus::Lost(Proof(()), BTreeSet::new())
    } else if run.has_misplaced_folder {
        LogStatus::Unknown(Uncertainty::MisplacedFolder, BTreeSet::new())
    } else if run.is_end_compared {
        LogStatus::Kept(Proof(()))
    } else {
        LogStatus::default()
    }
}
