//! The [facts](crate::fact::Fact) about the cluster's metadata: committed records with the state around them, and requests to a controller.

mod operations;

use std::collections::BTreeMap;

use determinism::Time;
use protocol::controller::{ControllerRequest, ControllerResponse, RequestError};
use records::metadata::{MetadataRecord, PartitionRecord, VersionedRecord};
use records::{NodeId, Uuid};

pub(crate) use self::operations::{Course, Operations};
use crate::inspection::LeaderSettings;
pub(crate) use crate::metadata::{MIN_ISR, Metadata, NO_LEADER, directory_of};
use crate::open_requests::OpenRequests;

/// The `leader_recovery_state` after an unclean election.
pub(crate) const RECOVERING: i8 = 1;

pub(crate) fn elr(partition: &PartitionRecord) -> &[i32] {
    partition
        .eligible_leader_replicas
        .as_deref()
        .unwrap_or_default()
}

/// Whether a change may be the leader's own, which adds its successor to the ISR. The leader then hands over in the same record if it
/// completes its reassignment, or if its directory is offline.
pub(crate) fn is_handover(old: &PartitionRecord, new: &PartitionRecord) -> bool {
    let is_removed =
        old.removing_replicas.contains(&old.leader) && !new.replicas.contains(&old.leader);
    is_removed || new.isr.contains(&old.leader)
}

/// Whether a change cancels a reassignment although no original replica was in sync, without an unclean election. PART-3
/// reports that, so the other promises leave it out.
pub(crate) fn is_unmarked_cancellation(old: &PartitionRecord, new: &PartitionRecord) -> bool {
    let is_dropped = |id: &i32| old.adding_replicas.contains(id) && !new.replicas.contains(id);
    let is_behind = |id: &i32| !old.isr.contains(id);
    let is_reassigning = |partition: &PartitionRecord| {
        !partition.adding_replicas.is_empty() || !partition.removing_replicas.is_empty()
    };
    is_reassigning(old)
        && !is_reassigning(new)
        && old
            .replicas
            .iter()
            .all(|id| new.replicas.contains(id) || is_dropped(id))
        && old.isr.iter().all(is_dropped)
        && matches!(&new.isr[..], [id] if is_behind(id) && !old.adding_replicas.contains(id))
        && !is_marked_unclean(old, new)
}

/// Whether a change marks its election as unclean (KIP-704).
fn is_marked_unclean(old: &PartitionRecord, new: &PartitionRecord) -> bool {
    new.leader_recovery_state == RECOVERING && old.leader_recovery_state != RECOVERING
}

/// Whether a change has an unclean election. A partition that is recovering already cannot be marked again, so there it is one that
/// chooses outside the ISR and the ELR, or passes over an ISR without a leader.
pub(crate) fn has_unclean_election(old: &PartitionRecord, new: &PartitionRecord) -> bool {
    let is_outside_isr = new.leader != NO_LEADER && !old.isr.contains(&new.leader);
    let may_use_elr = old.leader != NO_LEADER || old.isr.is_empty();
    is_marked_unclean(old, new)
        || new.leader_recovery_state == RECOVERING
            && is_outside_isr
            && !(may_use_elr && elr(old).contains(&new.leader))
}

/// The partition that `record` changes, before and after the change.
pub(crate) fn changed_partition<'a>(
    record: &MetadataRecord,
    before: &'a Metadata,
    after: &'a Metadata,
) -> Option<(&'a PartitionRecord, &'a PartitionRecord)> {
    let MetadataRecord::PartitionChange(change) = record else {
        return None;
    };
    let find = |metadata: &'a Metadata| metadata.partition(change.topic_id, change.partition_id);
    find(before).zip(find(after))
}

/// The broker whose registration a record creates, changes or removes.
pub(crate) fn changed_broker(record: &MetadataRecord) -> Option<i32> {
    Some(match record {
        MetadataRecord::RegisterBroker(record) => record.broker_id,
        MetadataRecord::UnregisterBroker(record) => record.broker_id,
        MetadataRecord::BrokerRegistrationChange(record) => record.broker_id,
        MetadataRecord::FenceBroker(record) => record.id,
        MetadataRecord::UnfenceBroker(record) => record.id,
        _ => return None,
    })
}

/// The first member of `replicas` that `others` lacks.
pub(crate) fn first_missing(replicas: &[i32], others: &[i32]) -> Option<i32> {
    replicas.iter().copied().find(|id| !others.contains(id))
}

/// The controller that was active in an epoch of this run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Leader {
    pub(crate) node: NodeId,
    /// When raft elected it.
    pub(crate) since: Time,
    pub(crate) settings: LeaderSettings,
}

/// The states that the records of a batch have ended so far, by partition. Each says whether its record was a directory assignment.
#[derive(Debug, Default)]
pub(crate) struct EarlierPartitions(BTreeMap<(Uuid, i32), Vec<(PartitionRecord, bool)>>);

impl EarlierPartitions {
    pub(crate) fn add(&mut self, old: &PartitionRecord, new: &PartitionRecord) {
        let states = self.0.entry((old.topic_id, old.partition_id)).or_default();
        states.push((old.clone(), is_assignment(old, new)));
    }

    fn of(&self, partition: &PartitionRecord) -> &[(PartitionRecord, bool)] {
        let key = (partition.topic_id, partition.partition_id);
        self.0.get(&key).map_or(&[], Vec::as_slice)
    }
}

/// Whether a change looks like a directory assignment. That moves a replica, or, if it is in the directory already, only empties the ELR.
fn is_assignment(old: &PartitionRecord, new: &PartitionRecord) -> bool {
    let is_moved = |id: &i32| {
        directory_of(new, *id).is_some_and(|directory| Some(directory) != directory_of(old, *id))
    };
    let only_clears_elr = !elr(old).is_empty()
        && elr(new).is_empty()
        && (&old.isr, &old.replicas) == (&new.isr, &new.replicas);
    only_clears_elr || old.replicas.iter().any(is_moved)
}

/// A committed record that a controller has decided on. Injected records and no-op records are left out.
#[derive(Clone, Copy, Debug)]
pub struct Change<'a> {
    pub(crate) now: Time,
    pub(crate) offset: i64,
    pub(crate) record: &'a MetadataRecord,
    pub(crate) before: &'a Metadata,
    pub(crate) after: &'a Metadata,
    /// Whether the record could be applied.
    pub(crate) is_applied: bool,
    /// The records of its batch, except those of partitions. There can be thousands of these, and each is judged by the others.
    pub(crate) companions: &'a [&'a MetadataRecord],
    pub(crate) earlier: &'a EarlierPartitions,
    /// Whether the controller may have written other records of the same operation into another batch.
    pub(crate) may_be_split: bool,
    /// The writer; `None` for a recorded log, whose requests are unknown.
    pub(crate) leader: Option<&'a Leader>,
    /// The records of the writer's activation, if that has bootstrapped the cluster and they are not all committed yet.
    pub(crate) bootstrap: &'a [VersionedRecord],
    pub(crate) requests: &'a OpenRequests,
}

impl<'a> Change<'a> {
    /// The partition before and after the record, if the record changes one.
    pub(crate) fn partition(&self) -> Option<(&'a PartitionRecord, &'a PartitionRecord)> {
        changed_partition(self.record, self.before, self.after)
    }

    /// Like [`Self::partition`], also for a record that creates one. That has no earlier state.
    pub(crate) fn written_partition(
        &self,
    ) -> Option<(Option<&'a PartitionRecord>, &'a PartitionRecord)> {
        match self.record {
            MetadataRecord::Partition(new) => Some((None, new)),
            _ => self.partition().map(|(old, new)| (Some(old), new)),
        }
    }

    /// Whether the record's operation may include a record for which `is_match` holds, other than one of a partition.
    pub(crate) fn may_come_with(&self, is_match: impl Fn(&MetadataRecord) -> bool) -> bool {
        self.may_be_split || self.companions.iter().copied().any(is_match)
    }

    /// Whether the batch has changed the record's partition before, or the first partition of its topic.
    pub(crate) fn has_earlier_state(&self) -> bool {
        let MetadataRecord::PartitionChange(change) = self.record else {
            return false;
        };
        let has_changed = |index| self.earlier.0.contains_key(&(change.topic_id, index));
        has_changed(change.partition_id) || has_changed(0)
    }

    /// The states of the partition before the earlier records of this batch. Kafka computes all records of a request from the state
    /// before it, so any of these may be the basis of this record.
    pub(crate) fn earlier_states(
        &self,
        partition: &PartitionRecord,
    ) -> impl Iterator<Item = &'a PartitionRecord> + use<'a> {
        self.earlier.of(partition).iter().map(|(old, _)| old)
    }

    /// The earlier states that a directory assignment has ended. A later record of that request can restore one. No broker acts on
    /// the state between them.
    pub(crate) fn before_assignment(
        &self,
        partition: &PartitionRecord,
    ) -> impl Iterator<Item = &'a PartitionRecord> {
        let states = self.earlier.of(partition).iter();
        states.filter_map(|(old, is_assignment)| is_assignment.then_some(old))
    }

    pub(crate) fn was_eligible_at_assignment(&self, partition: &PartitionRecord, id: i32) -> bool {
        self.before_assignment(partition)
            .any(|old| elr(old).contains(&id))
    }

    /// Whether the record may be a part of an operation after which the broker cannot lead. Its own record comes last.
    pub(crate) fn may_deactivate(&self, broker: i32) -> bool {
        self.may_replace(broker)
            || self.may_come_with(|record| match record {
                MetadataRecord::BrokerRegistrationChange(change) => {
                    change.broker_id == broker && (change.fenced > 0 || !change.log_dirs.is_empty())
                }
                MetadataRecord::FenceBroker(record) => record.id == broker,
                _ => false,
            })
    }

    /// Whether the record may be a part of the broker's restart or unregistration.
    pub(crate) fn may_replace(&self, broker: i32) -> bool {
        self.may_come_with(|record| match record {
            MetadataRecord::RegisterBroker(record) => record.broker_id == broker,
            MetadataRecord::UnregisterBroker(record) => record.broker_id == broker,
            _ => false,
        })
    }
}

/// A request to a controller, at the moment when the controller sends its response.
#[derive(Clone, Copy, Debug)]
pub struct Exchange<'a> {
    pub(crate) request: &'a ControllerRequest,
    pub(crate) outcome: &'a Result<ControllerResponse, RequestError>,
    pub(crate) arrived: Time,
    pub(crate) now: Time,
    /// The offset of the last committed record.
    pub(crate) offset: i64,
    /// The committed metadata at the arrival, and now. They are up to date only if there is a `leader`.
    pub(crate) before: &'a Metadata,
    pub(crate) after: &'a Metadata,
    /// The controller, if it had written the newest committed batch, both at the arrival and now.
    pub(crate) leader: Option<&'a Leader>,
    /// Whether the controller had no other request about the same kind of metadata in the meantime, and no bootstrap records to commit.
    pub(crate) is_alone: bool,
}

impl Exchange<'_> {
    /// Whether nothing but the request can have changed the metadata that it is about.
    pub(crate) fn is_isolated(&self) -> bool {
        self.leader.is_some() && self.is_alone
    }
}
