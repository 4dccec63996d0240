//! What the given metadata itself records about brokers and partition leaders, without any simulation.

use std::collections::{BTreeMap, BTreeSet};

use records::metadata::MetadataRecord;
use records::{NodeId, Uuid};

use super::contents::Contents;
use super::history::History;
use super::stored_log::StoredLog;
use crate::Plan;

/// The state of the cluster at the end of its newest metadata log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recorded {
    /// The node that has that log, and the log's end offset. `None` if all logs are empty.
    pub(crate) end: Option<(NodeId, i64)>,
    /// The time of the last record, unless only a snapshot is left.
    pub(crate) time_ms: Option<i64>,
    pub(crate) fenced: BTreeSet<NodeId>,
    /// The brokers that have begun a controlled shutdown since their registration.
    pub(crate) shutting_down: BTreeSet<NodeId>,
    /// The brokers whose own logs end before the controllers last heard from them.
    pub(crate) outdated: BTreeSet<NodeId>,
    pub(crate) leaderless: Vec<String>,
    /// The voters that are not given.
    pub(crate) missing_voters: Vec<NodeId>,
}

/// The replayed sessions of brokers, and the partitions without a leader.
#[derive(Clone, Debug, Default)]
pub(super) struct Liveness {
    sessions: BTreeMap<NodeId, Session>,
    leaderless: BTreeSet<(Uuid, i32)>,
}

#[derive(Clone, Debug, Default)]
struct Session {
    is_fenced: bool,
    is_shutting_down: bool,
    /// The offset of the last record that the broker itself has asked for.
    heard_at: i64,
    /// The offset at which it was fenced, if the log still shows it.
    fenced_at: Option<i64>,
}

impl Liveness {
    pub(super) fn apply(&mut self, offset: i64, record: &MetadataRecord) {
        match record {
            MetadataRecord::RegisterBroker(r) => {
                let session = Session {
                    is_fenced: r.fenced,
                    is_shutting_down: r.in_controlled_shutdown,
                    heard_at: r.broker_epoch,
                    fenced_at: None,
                };
                self.sessions.insert(NodeId(r.broker_id), session);
            }
            MetadataRecord::UnregisterBroker(r) => _ = self.sessions.remove(&NodeId(r.broker_id)),
            MetadataRecord::FenceBroker(r) => self.change(r.id, offset, 1, false),
            MetadataRecord::UnfenceBroker(r) => self.change(r.id, offset, -1, false),
            MetadataRecord::BrokerRegistrationChange(r) => {
                self.change(r.broker_id, offset, r.fenced, r.in_controlled_shutdown == 1);
            }
            MetadataRecord::Partition(r) => self.set_leader((r.topic_id, r.partition_id), r.leader),
            // -1 stands for no leader, and -2 for no change.
            MetadataRecord::PartitionChange(r) if r.leader >= -1 => {
                self.set_leader((r.topic_id, r.partition_id), r.leader);
            }
            _ => {}
        }
    }

    /// `fenced` is 1 to fence the broker, and -1 to unfence it.
    fn change(&mut self, id: i32, offset: i64, fenced: i8, begins_shutdown: bool) {
        if let Some(session) = self.sessions.get_mut(&NodeId(id)) {
            if fenced != 0 {
                (session.is_fenced, session.fenced_at) =
                    (fenced > 0, (fenced > 0).then_some(offset));
            }
            if fenced < 0 || begins_shutdown {
                session.heard_at = offset;
            }
            session.is_shutting_down |= begins_shutdown;
        }
    }

    fn set_leader(&mut self, partition: (Uuid, i32), leader: i32) {
        if leader < 0 {
            self.leaderless.insert(partition);
        } else {
            self.leaderless.remove(&partition);
        }
    }
}

impl Recorded {
    /// Reads the most up-to-date history, with its replayed contents.
    pub(super) fn of(
        plan: &Plan,
        logs: &[StoredLog],
        history: &History,
        contents: &Contents,
    ) -> Self {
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
                    || log.last_append_ms > 0 && Some(log.last_append_ms) < alive_ms
            })
        };
        let name = |(id, number): &(Uuid, i32)| {
            Some(format!("{}-{number}", contents.topic_names.get(id)?))
        };
        let mut leaderless: Vec<String> = liveness.leaderless.iter().filter_map(name).collect();
        leaderless.sort();
        Recorded {
            end: Some((newest.node, newest.end)),
            time_ms: Some(newest.last_append_ms).filter(|ms| *ms > 0),
            fenced: brokers(&|_, session| session.is_fenced),
            shutting_down: brokers(&|_, session| session.is_shutting_down),
            outdated: brokers(&is_outdated),
            leaderless,
            missing_voters: Vec::new(),
        }
    }
}

/// A time at or after which a broker has sent a heartbeat, if it was unfenced until `until_ms`. Every new leader of the quorum
/// renews all sessions, so only the time within one epoch counts.
fn last_heartbeat_ms(plan: &Plan, log: &StoredLog, until_ms: i64) -> Option<i64> {
    let session_ms = plan
        .servers()
        .map(|server| server.quorum.broker_session_timeout_ms)
        .max()?;
    // Without frequent no-op records, the end of a broker's log does not tell when the broker stopped.
    let mut idle = plan
        .servers()
        .map(|server| server.metadata_log.max_idle_interval_ms);
    if !idle.all(|ms| (1..=session_ms / 4).contains(&ms)) {
        return None;
    }
    // The controller looks for expired sessions only from time to time.
    let expiry_ms = i64::from(session_ms) * 3 / 2;
    log.epoch_times.values().rev().find_map(|(first, last)| {
        Some(until_ms.min(*last).saturating_sub(expiry_ms)).filter(|alive| alive > first)
    })
}
