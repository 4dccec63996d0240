//! Tracks the in-memory state of each broker on the active controller: the time of the last heartbeat,
//! the position in the metadata log, and whether the broker is shutting down
//! (`4.4:…/controller/BrokerHeartbeatManager.java`, `BrokerHeartbeatTracker.java`). A failover discards this state.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use records::NodeId;
use releases::ReplicationRules;
use releases::replication::{SessionTracking, SessionsAtActivation};

use crate::sessions::{BrokerIdAndEpoch, HeartbeatTimes, UnfencedList};

/// The shutdown offset of a broker that is not shutting down.
const NO_SHUTDOWN: i64 = -1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BrokerState {
    Fenced,
    Unfenced,
    ControlledShutdown,
    ShutdownNow,
}

impl BrokerState {
    pub(crate) fn is_fenced(self) -> bool {
        matches!(self, BrokerState::Fenced | BrokerState::ShutdownNow)
    }
}

/// The inputs of the broker state machine that come from a heartbeat.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HeartbeatFlags {
    pub(crate) wants_fence: bool,
    pub(crate) wants_shutdown: bool,
    /// Whether the broker has replayed the metadata log up to its own registration record.
    pub(crate) is_caught_up: bool,
}

#[derive(Clone, Debug)]
struct Broker {
    fenced: bool,
    metadata_offset: i64,
    /// The broker can stop when all active brokers have reached this offset.
    shutdown_offset: i64,
}

impl Broker {
    fn is_shutting_down(&self) -> bool {
        self.shutdown_offset >= 0
    }

    fn state(&self) -> BrokerState {
        if self.is_shutting_down() {
            BrokerState::ControlledShutdown
        } else if self.fenced {
            BrokerState::Fenced
        } else {
            BrokerState::Unfenced
        }
    }
}

/// Session tracking: Kafka 3.9 keeps a list of the unfenced brokers, later releases the last heartbeat time of each broker.
#[derive(Clone, Debug)]
enum Sessions {
    Unfenced(UnfencedList),
    Heartbeats(HeartbeatTimes),
}

#[derive(Clone, Debug)]
pub(crate) struct Heartbeats {
    brokers: BTreeMap<NodeId, Broker>,
    /// Unfenced brokers that are not shutting down, sorted by their position in the metadata log.
    active: BTreeSet<(i64, NodeId)>,
    sessions: Sessions,
    sessions_at_activation: SessionsAtActivation,
}

impl Heartbeats {
    pub(crate) fn new(rules: &ReplicationRules, session_timeout: Time) -> Self {
        let sessions = match rules.session_tracking {
            SessionTracking::UnfencedBrokers => {
                Sessions::Unfenced(UnfencedList::new(session_timeout))
            }
            SessionTracking::HeartbeatTimes => {
                Sessions::Heartbeats(HeartbeatTimes::new(session_timeout, rules.session_hash))
            }
        };
        Heartbeats {
            brokers: BTreeMap::new(),
            active: BTreeSet::new(),
            sessions,
            sessions_at_activation: rules.sessions_at_activation,
        }
    }

    /// Adds a broker that was already registered when this controller became active.
    pub(crate) fn add_existing(&mut self, now: Time, broker: BrokerIdAndEpoch, fenced: bool) {
        self.register(now, broker.id, fenced);
        let has_session = match self.sessions_at_activation {
            SessionsAtActivation::AllBrokers => true,
            SessionsAtActivation::UnfencedBrokers => !fenced,
        };
        if has_session {
            self.update_contact_time(now, broker);
        }
    }

    pub(crate) fn update_contact_time(&mut self, now: Time, broker: BrokerIdAndEpoch) {
        if let Sessions::Heartbeats(times) = &mut self.sessions {
            times.update_contact_time(now, broker);
        }
    }

    pub(crate) fn has_valid_session(&self, now: Time, broker: BrokerIdAndEpoch) -> bool {
        match &self.sessions {
            Sessions::Unfenced(list) => list.has_valid_session(now, broker.id),
            Sessions::Heartbeats(times) => times.has_valid_session(now, broker),
        }
    }

    pub(crate) fn register(&mut self, now: Time, id: NodeId, fenced: bool) {
        let previous = self.brokers.get(&id);
        // Kafka resets the broker's metadata offset to -1 unless the fenced state changes.
        let metadata_offset = previous
            .filter(|broker| broker.fenced != fenced)
            .map_or(-1, |broker| broker.metadata_offset);
        self.brokers.entry(id).or_insert(Broker {
            fenced,
            metadata_offset: -1,
            shutdown_offset: NO_SHUTDOWN,
        });
        self.update(now, id, fenced, metadata_offset);
    }

    pub(crate) fn update(&mut self, now: Time, id: NodeId, fenced: bool, metadata_offset: i64) {
        let Some(broker) = self.brokers.get_mut(&id) else {
            return;
        };
        self.active.remove(&(broker.metadata_offset, id));
        broker.fenced = fenced;
        broker.metadata_offset = metadata_offset;
        if fenced {
            broker.shutdown_offset = NO_SHUTDOWN;
        } else if !broker.is_shutting_down() {
            self.active.insert((metadata_offset, id));
        }
        if let Sessions::Unfenced(list) = &mut self.sessions {
            list.remove(id);
            if !fenced {
                list.push(now, id);
            }
        }
    }

    pub(crate) fn fence(&mut self, id: NodeId) {
        if let Some(broker) = self.brokers.get_mut(&id) {
            broker.fenced = true;
            self.active.remove(&(broker.metadata_offset, id));
            if let Sessions::Unfenced(list) = &mut self.sessions {
                list.remove(id);
            }
        }
    }

    pub(crate) fn remove(&mut self, id: NodeId) {
        self.fence(id);
        self.brokers.remove(&id);
    }

    /// Begins the shutdown of a broker. It can stop when all active brokers have read the log up to `offset`.
    pub(crate) fn begin_controlled_shutdown(&mut self, id: NodeId, offset: i64) {
        if let Some(broker) = self.brokers.get_mut(&id) {
            self.active.remove(&(broker.metadata_offset, id));
            if broker.shutdown_offset < 0 {
                broker.shutdown_offset = offset;
            }
        }
    }

    /// Brokers that can receive new replicas, and whether each of them is fenced.
    pub(crate) fn usable_brokers(&self) -> impl Iterator<Item = (NodeId, bool)> {
        self.brokers
            .iter()
            .filter(|(_, broker)| !broker.is_shutting_down())
            .map(|(id, broker)| (*id, broker.fenced))
    }

    /// The state of a broker before and after its heartbeat; `None` if the broker is not registered.
    pub(crate) fn next_state(
        &self,
        id: NodeId,
        flags: HeartbeatFlags,
        has_leaderships: bool,
    ) -> Option<(BrokerState, BrokerState)> {
        let broker = self.brokers.get(&id)?;
        let current = broker.state();
        let next = match current {
            BrokerState::Fenced if flags.wants_shutdown => BrokerState::ShutdownNow,
            BrokerState::Fenced if !flags.wants_fence && flags.is_caught_up => {
                BrokerState::Unfenced
            }
            BrokerState::Fenced => BrokerState::Fenced,
            BrokerState::Unfenced => match (flags.wants_fence, flags.wants_shutdown) {
                (false, true) if has_leaderships => BrokerState::ControlledShutdown,
                (_, true) => BrokerState::ShutdownNow,
                (true, false) => BrokerState::Fenced,
                (false, false) => BrokerState::Unfenced,
            },
            BrokerState::ControlledShutdown if has_leaderships => BrokerState::ControlledShutdown,
            BrokerState::ControlledShutdown => {
                let min_active_offset = self.active.first().map_or(i64::MAX, |(offset, _)| *offset);
                if broker.shutdown_offset <= min_active_offset {
                    BrokerState::ShutdownNow
                } else {
                    BrokerState::ControlledShutdown
                }
            }
            BrokerState::ShutdownNow => BrokerState::ShutdownNow,
        };
        Some((current, next))
    }

    /// The earliest session expiry, if there is a session. Always `None` since Kafka 4.0, which checks sessions periodically.
    pub(crate) fn next_expiry(&self) -> Option<Time> {
        match &self.sessions {
            Sessions::Unfenced(list) => list.next_expiry(),
            Sessions::Heartbeats(_) => None,
        }
    }

    /// The id and epoch of a broker whose session has expired. Since Kafka 4.0, this removes the session. In 3.9, the epoch is
    /// `None`, and the session remains until the broker is fenced.
    pub(crate) fn take_expired(&mut self, now: Time) -> Option<(NodeId, Option<i64>)> {
        match &mut self.sessions {
            Sessions::Unfenced(list) => list.first_expired(now).map(|id| (id, None)),
            Sessions::Heartbeats(times) => {
                let expired = times.take_expired(now)?;
                Some((expired.id, Some(expired.epoch)))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use releases::Release;

    use super::*;

    const TIMEOUT: Time = Time::from_millis(9000);
    const BROKER: BrokerIdAndEpoch = BrokerIdAndEpoch {
        id: NodeId(11),
        epoch: 5,
    };

    fn heartbeats_of(release: Release) -> Heartbeats {
        Heartbeats::new(&release.rules().replication, TIMEOUT)
    }

    fn ms(ms: u64) -> Time {
        Time::from_millis(ms)
    }

    #[test]
    fn controlled_shutdown_waits_for_all_active_brokers() {
        let mut heartbeats = heartbeats_of(Release::V4_4_0);
        for id in [11, 12] {
            heartbeats.register(ms(0), NodeId(id), false);
            heartbeats.update(ms(0), NodeId(id), false, 7);
        }
        let wants_shutdown = HeartbeatFlags {
            wants_fence: false,
            wants_shutdown: true,
            is_caught_up: true,
        };
        let next = |heartbeats: &Heartbeats, has_leaderships| {
            let (_, next) = heartbeats
                .next_state(BROKER.id, wants_shutdown, has_leaderships)
                .unwrap();
            next
        };
        assert_eq!(next(&heartbeats, true), BrokerState::ControlledShutdown);
        assert_eq!(next(&heartbeats, false), BrokerState::ShutdownNow);
        heartbeats.begin_controlled_shutdown(BROKER.id, 9);
        assert_eq!(next(&heartbeats, false), BrokerState::ControlledShutdown);
        heartbeats.update(ms(1), NodeId(12), false, 9);
        assert_eq!(next(&heartbeats, false), BrokerState::ShutdownNow);
    }

    #[test]
    fn sessions_at_activation_depend_on_the_release() {
        let expired = |release| {
            let mut heartbeats = heartbeats_of(release);
            heartbeats.add_existing(ms(0), BROKER, true);
            heartbeats.take_expired(ms(10_000)).is_some()
        };
        assert!(!expired(Release::V3_9_2));
        assert!(expired(Release::V4_0_2));
        assert!(!expired(Release::V4_1_2));
    }
}
