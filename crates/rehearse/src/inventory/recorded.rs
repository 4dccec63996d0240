//! What the given metadata itself records about brokers and partition leaders, without any simulation.

use std::collections::{BTreeMap, BTreeSet};

use records::metadata::MetadataRecord;
use records::{NodeId, Uuid};

use super::contents::Contents;
use super::history::History;
use super::liveness::Session;
use super::stored_log::StoredLog;
use crate::Plan;
use crate::messages::Dates;

/// The state of the cluster at the end of its newest metadata log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recorded {
    /// The node that has that log, and the end of its readable records. `None` if all logs are empty.
    pub(crate) end: Option<(NodeId, i64)>,
    pub(crate) dates: Dates,
    pub(crate) fenced: BTreeSet<NodeId>,
    pub(super) sessions: BTreeMap<NodeId, Session>,
    pub(crate) leaderless: Vec<String>,
    /// The voters that are not given.
    pub(crate) missing_voters: Vec<NodeId>,
}

impl Recorded {
    /// Reads the newest history. Also returns the dates of the most up-to-date one, by which the replicas are judged.
    pub(super) fn of(
        plan: &Plan,
        logs: &[StoredLog],
        histories: &[History],
        contents: &[Contents],
        voters: &BTreeSet<NodeId>,
    ) -> (Self, Dates) {
        let read = |index: usize| {
            let history = histories.get(index).zip(contents.get(index));
            Self::of_history(plan, logs, history, voters)
        };
        let first = read(0);
        let dates = first.dates.clone();
        let mut recorded = History::later_in_use(histories, logs).map_or(first, read);
        // A recovery may return to the other history, so its doubts about the disks stay.
        recorded.dates.outdated.extend(&dates.outdated);
        (recorded, dates)
    }

    fn of_history(
        plan: &Plan,
        logs: &[StoredLog],
        newest: Option<(&History, &Contents)>,
        voters: &BTreeSet<NodeId>,
    ) -> Self {
        let mut missing_voters = Vec::from_iter(voters.clone());
        missing_voters.retain(|id| plan.node(*id).is_none());
        let Some((history, contents)) = newest else {
            return Recorded {
                missing_voters,
                ..Recorded::default()
            };
        };
        let (newest, liveness) = (&logs[history.members[0]], &contents.liveness);
        let brokers = |is_selected: &dyn Fn(NodeId, &Session) -> bool| {
            let sessions = liveness
                .sessions
                .iter()
                .filter(|(id, session)| is_selected(**id, session));
            sessions.map(|(id, _)| *id).collect()
        };
        let is_outdated = |id: NodeId, session: &Session| {
            let own = logs
                .iter()
                .filter(|log| log.node == id && log.is_configured);
            let until = match session
                .fenced_at
                .and_then(|offset| history.batches.get(&offset))
            {
                Some(batch) => Some(batch.max_timestamp()),
                None => (!session.is_fenced).then_some(i64::MAX),
            };
            let alive_ms = until.and_then(|until| last_heartbeat_ms(plan, newest, until));
            own.max_by_key(|log| log.end).is_none_or(|log| {
                log.end <= session.heard_at
                    || session.is_shutting_down && !shows_shutdown(log, id, session.epoch)
                    || log.last_append_ms > 0 && Some(log.last_append_ms) < alive_ms
            })
        };
        let name = |(id, number): &(Uuid, i32)| {
            Some(format!("{}-{number}", contents.topic_names.get(id)?))
        };
        let mut leaderless: Vec<String> = liveness.leaderless.iter().filter_map(name).collect();
        leaderless.sort();
        let unreadable_tail = history.holes.last().filter(|hole| hole.end >= newest.end);
        let end = unreadable_tail.map_or(newest.end, |hole| hole.start);
        // A log that has lost its segments still counts as the newest, although another one has the records.
        let mut members = history.member_logs(logs);
        let holder = members.find(|log| log.snapshot_end() >= end || log.has(end - 1));
        Recorded {
            end: Some((holder.unwrap_or(newest).node, end)),
            dates: Dates {
                time_ms: Some(newest.last_append_ms).filter(|ms| *ms > 0),
                shutting_down: brokers(&|_, session| session.is_shutting_down),
                outdated: brokers(&is_outdated),
            },
            fenced: brokers(&|_, session| session.is_fenced),
            sessions: liveness.sessions.clone(),
            leaderless,
            missing_voters,
        }
    }
}

/// Whether `log` has the controlled shutdown of a broker. The offset of that record is unknown once a snapshot covers it.
fn shows_shutdown(log: &StoredLog, broker: NodeId, epoch: i64) -> bool {
    let mut records = log.replayed_batches().flat_map(invariants::records);
    records.any(|versioned| match versioned.record {
        MetadataRecord::RegisterBroker(r) => {
            r.broker_id == broker.0 && r.in_controlled_shutdown && r.broker_epoch == epoch
        }
        MetadataRecord::BrokerRegistrationChange(r) => {
            r.broker_id == broker.0 && r.in_controlled_shutdown == 1 && r.broker_epoch == epoch
        }
        _ => false,
    })
}

/// A time at or after which a broker has sent a heartbeat, if it was unfenced until `until_ms`. Every new leader of the quorum
/// renews all sessions, so only the time within one epoch counts.
fn last_heartbeat_ms(plan: &Plan, log: &StoredLog, until_ms: i64) -> Option<i64> {
    let settings = plan.servers().map(|server| &server.quorum);
    let session_ms = settings
        .map(|server| server.broker_session_timeout_ms)
        .max()?;
    // Without frequent no-op records, the end of a broker's log does not tell when the broker stopped.
    let mut logs = plan.servers().map(|server| &server.metadata_log);
    if !logs.all(|log| (1..=session_ms / 4).contains(&log.max_idle_interval_ms)) {
        return None;
    }
    // The controller looks for expired sessions only from time to time.
    let expiry_ms = i64::from(session_ms) * 3 / 2;
    log.epoch_times.values().rev().find_map(|(first, last)| {
        Some(until_ms.min(*last).saturating_sub(expiry_ms)).filter(|alive| alive > first)
    })
}
