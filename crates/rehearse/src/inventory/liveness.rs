//! Replays which brokers are fenced, and which partitions have no leader.

use std::collections::{BTreeMap, BTreeSet};

use records::feature::METADATA_VERSION;
use records::metadata::MetadataRecord;
use records::{NodeId, Uuid};

/// The replayed sessions of brokers, and the partitions without a leader.
#[derive(Clone, Debug, Default)]
pub(super) struct Liveness {
    pub(super) sessions: BTreeMap<NodeId, Session>,
    pub(super) leaderless: BTreeSet<(Uuid, i32)>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Session {
    pub(super) epoch: i64,
    pub(super) incarnation_id: Uuid,
    /// The highest metadata.version level that the broker supports, which tells its release.
    pub(super) max_level: i16,
    pub(super) is_fenced: bool,
    pub(super) is_shutting_down: bool,
    /// The offset of the last record that the broker itself has asked for.
    pub(super) heard_at: i64,
    /// The offset at which it was fenced, if the log still shows it.
    pub(super) fenced_at: Option<i64>,
}

impl Liveness {
    pub(super) fn apply(&mut self, offset: i64, record: &MetadataRecord) {
        match record {
            MetadataRecord::RegisterBroker(r) => {
                let session = Session {
                    epoch: r.broker_epoch,
                    incarnation_id: r.incarnation_id,
                    max_level: crate::facts::max_level(r, METADATA_VERSION),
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
