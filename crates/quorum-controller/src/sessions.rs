//! Tracks broker sessions by the time of the last heartbeat: [`UnfencedList`] for Kafka 3.9, [`HeartbeatTimes`] for 4.0 and later.

use determinism::Time;
use determinism::java::{ConcurrentTable, hash_all, hash_long};
use records::NodeId;
use releases::replication::KeyHash;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BrokerIdAndEpoch {
    pub(crate) id: NodeId,
    pub(crate) epoch: i64,
}

impl BrokerIdAndEpoch {
    /// The result of `Objects.hash(id, epoch)`, or the `hashCode()` of a Java `record` class with these components.
    fn hash_code(self, kind: KeyHash) -> i32 {
        let (id, epoch) = (self.id.0, hash_long(self.epoch));
        match kind {
            KeyHash::ObjectsHash => hash_all([id, epoch]),
            KeyHash::RecordHash => id.wrapping_mul(31).wrapping_add(epoch),
        }
    }
}

/// Unfenced brokers, each with the time of its last heartbeat, oldest first (3.9).
#[derive(Clone, Debug)]
pub(crate) struct UnfencedList {
    timeout: Time,
    list: Vec<(NodeId, Time)>,
}

impl UnfencedList {
    pub(crate) fn new(timeout: Time) -> Self {
        UnfencedList {
            timeout,
            list: Vec::new(),
        }
    }

    pub(crate) fn remove(&mut self, id: NodeId) {
        self.list.retain(|(key, _)| *key != id);
    }

    pub(crate) fn push(&mut self, now: Time, id: NodeId) {
        self.list.push((id, now));
    }

    pub(crate) fn has_valid_session(&self, now: Time, id: NodeId) -> bool {
        let entry = self.list.iter().find(|(key, _)| *key == id);
        entry.is_some_and(|(_, last_contact)| *last_contact + self.timeout >= now)
    }

    /// The first instant after the oldest session's timeout, if there is a session. Kafka checks slightly earlier, and then retries.
    pub(crate) fn next_expiry(&self) -> Option<Time> {
        let (_, last_contact) = self.list.first()?;
        Some(*last_contact + self.timeout + Time::from_micros(1))
    }

    pub(crate) fn first_expired(&self, now: Time) -> Option<NodeId> {
        let (id, last_contact) = self.list.first()?;
        (*last_contact + self.timeout < now).then_some(*id)
    }
}

/// The time of the last heartbeat for each broker and epoch (4.0 and later).
#[derive(Clone, Debug)]
pub(crate) struct HeartbeatTimes {
    timeout: Time,
    hash: KeyHash,
    times: ConcurrentTable<(BrokerIdAndEpoch, Time)>,
}

impl HeartbeatTimes {
    pub(crate) fn new(timeout: Time, hash: KeyHash) -> Self {
        HeartbeatTimes {
            timeout,
            hash,
            times: ConcurrentTable::new(),
        }
    }

    pub(crate) fn update_contact_time(&mut self, now: Time, broker: BrokerIdAndEpoch) {
        match self.times.find_mut(|(key, _)| *key == broker) {
            Some((_, time)) => *time = now,
            None => self
                .times
                .insert(broker.hash_code(self.hash), (broker, now)),
        }
    }

    fn has_expired(&self, last_contact: Time, now: Time) -> bool {
        last_contact + self.timeout < now
    }

    pub(crate) fn has_valid_session(&self, now: Time, broker: BrokerIdAndEpoch) -> bool {
        let entry = self.times.iter().find(|(key, _)| *key == broker);
        entry.is_some_and(|(_, last_contact)| !self.has_expired(*last_contact, now))
    }

    /// Removes and returns the first expired session in the iteration order of Java's `ConcurrentHashMap`.
    pub(crate) fn take_expired(&mut self, now: Time) -> Option<BrokerIdAndEpoch> {
        let has_expired = |(_, last_contact): &&(_, Time)| self.has_expired(*last_contact, now);
        let expired = self.times.iter().find(has_expired)?.0;
        self.times.retain(|(broker, _)| *broker != expired);
        Some(expired)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broker(id: i32, epoch: i64) -> BrokerIdAndEpoch {
        BrokerIdAndEpoch {
            id: NodeId(id),
            epoch,
        }
    }

    #[test]
    fn a_session_expires_only_after_the_timeout() {
        let timeout = Time::from_millis(9);
        let mut times = HeartbeatTimes::new(timeout, KeyHash::RecordHash);
        times.update_contact_time(Time::from_millis(1), broker(11, 5));
        assert!(times.has_valid_session(Time::from_millis(10), broker(11, 5)));
        assert!(!times.has_valid_session(Time::from_millis(10), broker(11, 6)));
        assert_eq!(times.take_expired(Time::from_millis(10)), None);
        assert_eq!(
            times.take_expired(Time::from_millis(11)),
            Some(broker(11, 5))
        );

        let mut list = UnfencedList::new(timeout);
        list.push(Time::from_millis(1), NodeId(11));
        assert!(list.has_valid_session(Time::from_millis(10), NodeId(11)));
        assert_eq!(list.first_expired(Time::from_millis(10)), None);
        assert_eq!(
            list.first_expired(list.next_expiry().unwrap()),
            Some(NodeId(11))
        );
    }

    /// The results of `Objects.hash(11, 5L)` and `new Pair(11, 5L).hashCode()` in Java 17.
    #[test]
    fn hash_codes_match_java() {
        assert_eq!(
            broker(11, 5).hash_code(KeyHash::ObjectsHash),
            31 * (31 + 11) + 5
        );
        assert_eq!(broker(11, 5).hash_code(KeyHash::RecordHash), 31 * 11 + 5);
        assert_eq!(broker(0, -1).hash_code(KeyHash::RecordHash), 0);
    }
}
