//! Aligns metadata logs that were copied from running nodes at different times, and finds the roles that these nodes had.

use std::fmt;

use bytes::Bytes;
use disk::path;
use engine::describe::counted;
use node::{RunningState, broker_features};
use raft_log::batch::read_batches;
use raft_log::leader_epochs::{self, EpochEntry};
use raft_log::quorum_state::{self, QuorumStateFile};
use records::feature::METADATA_VERSION;
use records::{NodeId, Uuid};
use world::SimDisk;

use super::stored_log::files_by_offset;
use super::{Inventory, Relation, StoredLog};
use crate::plan::{Plan, PlannedNode};
use crate::stored::{directory_id_in, epochs_in, quorum_state_in};

/// The lag of the logs that are prefixes of the longest log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Skew {
    /// The node with the longest log.
    pub ahead: NodeId,
    pub behind: Vec<NodeId>,
    /// The epoch in which all these logs end, if they end in the same one.
    pub epoch: Option<i32>,
    /// The time between the last appends to the shortest and to the longest log.
    pub apart_ms: i64,
}

impl fmt::Display for Skew {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lag = match (self.apart_ms.unsigned_abs() + 500) / 1_000 {
            0 => "less than a second".to_owned(),
            seconds @ 1..120 => counted(seconds, "second"),
            seconds @ 120..7_200 => counted((seconds + 30) / 60, "minute"),
            seconds => counted((seconds + 1_800) / 3_600, "hour"),
        };
        f.write_str("the logs are prefixes of each other")?;
        if let Some(epoch) = self.epoch {
            write!(f, " in one epoch ({epoch})")?;
        }
        write!(f, ", and end {lag} apart")
    }
}

impl Inventory {
    /// How far the copies lag; `None` if no log is behind, or if logs conflict. Empty and corrupt logs are ignored.
    pub fn skew(&self) -> Option<Skew> {
        let (ahead, behind) = self.longest_and_lagging()?;
        let earliest = behind.iter().map(|log| log.last_append_ms).min()?;
        let epoch = ahead.position().0;
        let has_one_epoch = behind.iter().all(|log| log.position().0 == epoch);
        Some(Skew {
            ahead: ahead.node,
            behind: behind.iter().map(|log| log.node).collect(),
            epoch: has_one_epoch.then_some(epoch),
            apart_ms: ahead.last_append_ms.saturating_sub(earliest),
        })
    }

    /// The longest log, and those that can catch up with it batch by batch. `None` if the logs diverge or none is intact.
    fn longest_and_lagging(&self) -> Option<(&StoredLog, Vec<&StoredLog>)> {
        if self.has_fork() {
            return None;
        }
        let intact = || self.intact_logs().filter(|log| !log.epochs.is_empty());
        let ahead = intact().max_by_key(|log| log.end)?;
        let lags = |log: &&StoredLog| {
            !self.stopped.contains(&log.node)
                && ahead.has(log.end)
                && Relation::of(log, ahead).is_prefix()
        };
        Some((ahead, intact().filter(lags).collect()))
    }

    /// The nodes whose logs [`catch_up`] changes.
    pub(crate) fn catching_up(&self) -> Vec<NodeId> {
        let lagging = self.skew().map(|skew| skew.behind);
        [lagging.unwrap_or_default(), self.fetching_snapshot()].concat()
    }

    /// The nodes that get the snapshot of the longest log from [`catch_up`].
    pub(crate) fn fetching_snapshot(&self) -> Vec<NodeId> {
        let ahead = self.longest_and_lagging().map(|(ahead, _)| ahead);
        self.logs_in_use()
            .filter(|log| ahead.is_some_and(|ahead| self.fetches_snapshot(log, ahead)))
            .map(|log| log.node)
            .collect()
    }

    /// Stores their roles with the `running` nodes of a plan whose logs have caught up.
    pub(crate) fn mark_running(&self, plan: &mut Plan, running: &[NodeId]) {
        let controllers = || self.logs_in_use().filter(|log| log.is_controller);
        let has_majority = 2 * controllers()
            .filter(|log| running.contains(&log.node))
            .count()
            > controllers().count() + self.recorded.missing_voters.len();
        for node in &mut plan.nodes {
            if running.contains(&node.id()) {
                let mut state = RunningState::default();
                state.is_leader = has_majority && self.can_keep_leading(node);
                state.session = self.session_of(node);
                node.set_running_state(state);
            }
        }
    }

    /// Whether the node leads the epoch of the newest record, and has that record. Otherwise it could write an offset twice.
    fn can_keep_leading(&self, node: &PlannedNode) -> bool {
        let id = node.id();
        let Some((own, (ahead, _))) = self.log_of(id).zip(self.longest_and_lagging()) else {
            return false;
        };
        let election = quorum_state_in(&node.disk, &own.folder());
        !own.is_corrupt()
            && (own.position() == ahead.position() || self.catching_up().contains(&id))
            && self.sources.iter().all(|log| log.end <= ahead.end)
            && election.is_some_and(|state| {
                (state.leader_id, state.leader_epoch) == (Some(id), ahead.position().0)
            })
    }

    /// The session of an unfenced broker. With another release or other directories than it has registered, it must register again.
    fn session_of(&self, node: &PlannedNode) -> Option<(Uuid, i64)> {
        let (session, server) = (self.recorded.sessions.get(&node.id())?, node.server());
        let features = broker_features(&node.release.rules(), server.unstable_feature_versions);
        let (_, levels) = features.iter().find(|(name, _)| name == METADATA_VERSION)?;
        let registered = self.registered_directories.get(&node.id())?;
        let mut ids = server
            .log_dirs
            .iter()
            .map(|dir| directory_id_in(&node.disk, dir));
        let has_same_dirs = registered.is_empty()
            || registered.len() == ids.len()
                && ids.all(|id| id.is_some_and(|id| registered.contains(&id)));
        let is_serving = !session.is_fenced && !session.is_shutting_down;
        (is_serving && has_same_dirs && levels.max == session.max_level)
            .then_some((session.incarnation_id, session.epoch))
    }

    /// Whether an intact log ends before `ahead` begins, and was written earlier, while both nodes were running.
    fn fetches_snapshot(&self, log: &StoredLog, ahead: &StoredLog) -> bool {
        let is_running = |log: &StoredLog| !self.stopped.contains(&log.node);
        is_running(log)
            && is_running(ahead)
            && !log.is_corrupt()
            && !log.epochs.is_empty()
            && log.end < ahead.start()
            && log.last_append_ms < ahead.last_append_ms
            && !Relation::of(log, ahead).is_forked_in_snapshot()
    }
}

/// Gives the nodes of [`Skew::behind`] the batches that they would have fetched by the time of the last copy. If retention
/// has deleted those batches meanwhile, a running node gets the snapshot and the log of the longest one.
pub fn catch_up(plan: &mut Plan, inventory: &Inventory) {
    let Some((ahead, behind)) = inventory.longest_and_lagging() else {
        return;
    };
    let Some(from) = plan.node(ahead.node).map(|node| node.disk.clone()) else {
        return;
    };
    for node in &mut plan.nodes {
        if let Some(log) = behind.iter().find(|log| log.node == node.id()) {
            extend_log(&mut node.disk, log, &from, ahead);
        } else if let Some(log) = inventory
            .logs_in_use()
            .find(|log| log.node == node.id() && inventory.fetches_snapshot(log, ahead))
        {
            // The metadata on both sides of the gap is still compared, so a fork that it hides stays unknown.
            crate::edits::copy_log((&from, &ahead.folder()), (&mut node.disk, &log.folder()));
            copy_newer_quorum_state(&mut node.disk, log, &from, ahead);
            node.disk.sync_all();
        }
    }
}

fn extend_log(disk: &mut SimDisk, log: &StoredLog, from: &SimDisk, ahead: &StoredLog) {
    let last_segment = files_by_offset(disk, &log.folder(), ".log").pop();
    if let Some((_, file, bytes)) = last_segment.as_ref().filter(|_| !log.damage.is_empty()) {
        disk.put(file, bytes.slice(..size_below(bytes, log.end)));
    }
    for (base, _, bytes) in files_by_offset(from, &ahead.folder(), ".log") {
        // Nodes roll their segments independently. If the base offsets match, the longer segment replaces the shorter.
        let replaces = last_segment.as_ref().is_some_and(|(own, ..)| *own == base);
        let first = if replaces { base } else { base.max(log.end) };
        let rest = bytes.slice(size_below(&bytes, first)..size_below(&bytes, ahead.end));
        if size_below(&rest, log.end) < rest.len() {
            disk.put(
                &path::join(&log.folder(), &format!("{first:020}.log")),
                rest,
            );
        }
    }
    // The logs can begin at different offsets, so each keeps its own leader epoch entries. A damaged file stays as it is.
    let file = path::join(&log.folder(), leader_epochs::FILE_NAME);
    let last = log.position().0;
    let is_current =
        |entries: &Vec<EpochEntry>| entries.last().is_some_and(|entry| entry.epoch == last);
    if let Some(mut entries) = epochs_in(disk, &log.folder()).filter(is_current) {
        let later = ahead.epochs.iter().filter(|(_, epoch)| *epoch > last);
        entries.extend(later.map(|(offsets, epoch)| EpochEntry {
            epoch: *epoch,
            start_offset: offsets.start,
        }));
        disk.put(&file, leader_epochs::to_bytes(&entries));
    }
    copy_newer_quorum_state(disk, log, from, ahead);
    disk.sync_all();
}

/// Copies a newer `quorum-state`. A node that won an election after it was copied would otherwise exit when its peers report it as leader.
fn copy_newer_quorum_state(disk: &mut SimDisk, log: &StoredLog, from: &SimDisk, ahead: &StoredLog) {
    let recency = |state: &QuorumStateFile| (state.leader_epoch, state.leader_id.is_some());
    if let Some(local) = quorum_state_in(disk, &log.folder())
        && let Some(newer) = quorum_state_in(from, &ahead.folder())
        && recency(&local) < recency(&newer)
    {
        let file = path::join(&log.folder(), quorum_state::FILE_NAME);
        disk.put(&file, newer.to_bytes());
    }
}

/// The total size in bytes of the valid batches that start before `offset`.
fn size_below(segment: &Bytes, offset: i64) -> usize {
    let batches = read_batches("", segment, 0).map_while(Result::ok);
    batches
        .take_while(|batch| batch.base_offset() < offset)
        .map(|batch| batch.size())
        .sum()
}
