//! Decides what a run has done to the messages of one partition.
//!
//! Each assigned replica, and each other folder of the partition, starts as unknown. It is kept if a serving leader's log is known to
//! contain its log. It is lost if the leader lacks a range of its offsets, or if every replica is gone.

use std::collections::BTreeSet;

use itertools::Itertools as _;
use records::NodeId;

use super::log::Log;
use super::partition::{Folder, Origin, Partition, ReplicaFiles};
use super::partitions::Partitions;
use super::placement::Placement;
use super::{
    Candidacy, Elsewhere, MessageLoss, Messages, UnknownReason, UnknownReplica, UnreadFolder,
};

/// The state of one partition at the end of a phase, for comparing its leader's log with the replicas that were on disk before the run.
pub(super) struct Comparison<'a> {
    pub(super) input: &'a Partitions,
    pub(super) placement: &'a Placement,
    pub(super) partition: &'a Partition,
    /// The log of its leader; `None` if no leader serves.
    pub(super) leader: Option<Origin>,
    /// The logs of the replicas that the controller can elect cleanly, if no leader serves and the run has wiped one of them.
    pub(super) successors: Vec<Origin>,
    /// The log that each assigned replica has now.
    pub(super) logs: Vec<(NodeId, Origin)>,
    /// Whether the folder of a replica in the ISR was renamed to `-stray`.
    pub(super) has_stray_in_isr: bool,
    /// The replicas that lack committed records, and that could have been elected with different timing.
    pub(super) behind: &'a [(NodeId, Candidacy)],
    /// Whether eligible leader replicas are enabled.
    pub(super) has_elr: bool,
}

/// Whether the leader's log contains a replica's log.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Containment {
    Contained,
    Lacking,
}

impl Messages {
    /// Compares all input partitions with their leaders. Only this constructor can produce the state `Kept`.
    pub(super) fn of<'a>(
        input: &Partitions,
        placement: &Placement,
        partitions: impl Iterator<Item = Comparison<'a>>,
    ) -> Self {
        // Check the placement, because a recovery procedure can change a node's id to that of an absent broker.
        let is_absent = |id| !placement.brokers.contains_key(id);
        // If the input has no broker, the partitions are counted as unchecked, and are not listed individually.
        let unlisted = input.unlisted.iter().filter(|_| input.skipped_count == 0);
        let names: BTreeSet<&String> = unlisted.clone().map(|(_, name)| name).collect();
        let unknown = unlisted.map(|(node, name)| UnknownReplica {
            partition: name.clone(),
            node: *node,
            reason: UnknownReason::NotInMetadata,
        });
        let mut messages = Messages {
            unchecked: input.skipped_count + names.len(),
            unknown: unknown.collect(),
            lacks_broker: input.absent_brokers.iter().any(is_absent),
            is_compared: !input.is_voter_missing && !input.has_unloaded_copy,
            ..Messages::default()
        };
        for comparison in partitions {
            comparison.add_to(&mut messages);
        }
        MessageLoss::dedup(&mut messages.losses);
        messages
    }
}

impl Comparison<'_> {
    fn add_to(&self, messages: &mut Messages) {
        let partition = self.partition;
        let (mut unknown, mut is_lacking) = (BTreeSet::new(), false);
        let assigned = self
            .initial_logs()
            .map(|(id, origin)| (id, self.check_replica(id, origin)));
        let folders = partition
            .on_disk
            .iter()
            .map(|replica| (replica.node, self.check_folder(replica)));
        for (node, containment) in assigned.chain(folders) {
            match containment {
                Ok(containment) => is_lacking |= containment == Containment::Lacking,
                Err(reason) => _ = unknown.insert((node, reason)),
            }
        }
        for stray in &partition.strays {
            if self.containment(&stray.log) != Ok(Containment::Contained) {
                unknown.insert((stray.node, UnknownReason::StrayFolder));
            }
        }
        let marker_dependent = self.replicas_needing_clean_shutdown();
        for id in &marker_dependent {
            unknown.insert((*id, UnknownReason::ShutdownMarkerNotGiven));
        }
        // `LeaderLogUnknown` is a consequence of another replica's reason, and differs between seeds, so the other reasons take priority.
        let is_cause =
            |(_, reason): &(NodeId, UnknownReason)| *reason != UnknownReason::LeaderLogUnknown;
        if unknown.iter().any(is_cause) {
            unknown.retain(is_cause);
        }
        // An incomplete log can prove a loss too, by its high watermark or its epochs.
        let mut losses = self.losses();
        losses.retain(|loss| marker_dependent.is_empty() || loss.held_by.is_empty());
        debug_assert!(
            !is_lacking || !losses.is_empty() || !unknown.is_empty(),
            "records that a leader lacks are reported"
        );
        let is_unread = |(_, origin)| origin != Origin::Empty && !partition.log(origin).is_known();
        if losses.is_empty()
            && self.leader == Some(Origin::Empty)
            && self.initial_logs().any(is_unread)
        {
            messages.with_empty_leader.insert(partition.name());
        }
        if losses.is_empty() && unknown.is_empty() {
            let unclean = self.unclean_candidates();
            let behind = self
                .behind
                .iter()
                .map(|(id, _)| *id)
                .chain(unclean.map(|(id, _)| id));
            unknown.extend(behind.map(|id| (id, UnknownReason::ReplicaBehind)));
        }
        if marker_dependent.is_empty() {
            losses.extend(self.losses_after_another_election());
        }
        messages.losses.extend(losses);
        messages.has_checked_partition |= unknown.is_empty();
        if unknown.is_empty() {
            let killed = self.input.without_clean_replica(partition).into_iter();
            unknown.extend(killed.map(|id| (id, UnknownReason::NoCleanShutdown)));
        }
        messages.unchecked += usize::from(!unknown.is_empty());
        for (node, reason) in unknown {
            messages.unknown.insert(UnknownReplica {
                partition: partition.name(),
                node,
                reason,
            });
        }
    }

    fn initial_logs(&self) -> impl Iterator<Item = (NodeId, Origin)> {
        self.input.origins(self.partition, self.placement)
    }

    fn containment(&self, log: &Log) -> Result<Containment, UnknownReason> {
        log.ensure_known()?;
        let origin = self.leader.ok_or(UnknownReason::NoLeader)?;
        match self.partition.log(origin) {
            leader if !leader.is_known() => Err(UnknownReason::LeaderLogUnknown),
            leader if log.missing_from(leader).is_empty() => Ok(Containment::Contained),
            _ => Ok(Containment::Lacking),
        }
    }

    fn check_replica(&self, broker: NodeId, origin: Origin) -> Result<Containment, UnknownReason> {
        let placement = self.placement;
        let expires = |log| {
            self.input
                .may_remove_records(self.partition, log, broker, placement)
        };
        match origin {
            Origin::Unknown if !placement.brokers.contains_key(&broker) => {
                Err(UnknownReason::BrokerNotGiven)
            }
            Origin::Unknown if self.input.is_copied_before(self.partition, broker) => {
                Err(UnknownReason::CopiedEarlier)
            }
            Origin::Unknown => Err(UnknownReason::FolderNotGiven),
            _ if self.leader.is_none() => Err(UnknownReason::NoLeader),
            _ if placement.retention_changed.contains(&broker)
                || self.leader.is_some_and(expires) =>
            {
                Err(UnknownReason::RetentionChanges)
            }
            _ if self.partition.is_tiered && placement.without_tiered_storage.contains(&broker) => {
                Err(UnknownReason::RemoteStorageDisabled)
            }
            _ if placement.lost_power.contains(&broker) => Err(UnknownReason::NoCleanShutdown),
            _ => self.containment(self.partition.log(origin)),
        }
    }

    fn check_folder(&self, replica: &ReplicaFiles) -> Result<Containment, UnknownReason> {
        let partition = self.partition;
        if self.input.has_only_restored_replicas(partition) {
            return Err(UnknownReason::RestoredDisks);
        }
        let containment = self.containment(&replica.log)?;
        let (mut replicas, leader) = (
            partition.on_disk.iter(),
            self.leader.map(|log| partition.log(log)),
        );
        if replica.log.has_damaged_header() {
            Err(UnknownReason::Unread(UnreadFolder::WrongHeader))
        } else if !replicas.any(|other| other.has_high_watermark) {
            Err(UnknownReason::NoHighWatermarks)
        } else if partition.has_conflicting_batch(replica) {
            Err(UnknownReason::OtherRecords)
        } else if !replica.log.is_live_copy
            && replica.log.has_epoch_after(partition.record.leader_epoch)
        {
            Err(UnknownReason::NewerThanMetadata)
        } else if replica.log.skips_offsets || partition.has_unexplained_gap(replica) {
            Err(UnknownReason::Gap)
        } else if leader.is_some_and(|leader| partition.has_uncommitted_tail(replica, leader)) {
            // The in-sync leader shows that the missing segment had no record.
            if partition.fetches_everything(replica) && replica.log.only_assumes_a_record() {
                return Ok(Containment::Contained);
            }
            Err(UnknownReason::UncommittedRecords)
        } else if self.are_all_empty() && self.input.shutdown(replica.node).is_unknown() {
            Err(UnknownReason::ShutdownMarkerNotGiven)
        } else if replica.is_unverified
            && !replica.log.is_live_copy
            && replica.log.has_records()
            && self.can_lead(replica.node)
        {
            Err(UnknownReason::UnverifiedBatches)
        } else {
            Ok(containment)
        }
    }

    fn allows_unclean_election(&self) -> bool {
        self.input
            .allows_unclean_election(self.partition, self.placement)
    }

    /// The replicas that lack committed records, and that an unclean election picks if they happen to start first.
    fn unclean_candidates(&self) -> impl Iterator<Item = (NodeId, Origin)> {
        let is_any_order = self.allows_unclean_election() && !self.placement.has_start_order;
        self.initial_logs().filter(move |(id, origin)| {
            is_any_order && !self.placement.emptied.contains(id) && self.lacks_committed(*origin)
        })
    }

    fn lacks_committed(&self, origin: Origin) -> bool {
        self.losses_under(origin).iter().any(|loss| loss.certain)
    }

    /// What is lost if the leader has the log from `origin`.
    fn losses_under(&self, origin: Origin) -> Vec<MessageLoss> {
        losses(self.partition, self.partition.log(origin))
    }

    fn can_lead(&self, broker: NodeId) -> bool {
        self.partition.can_be_elected_cleanly(broker)
            || self.allows_unclean_election()
            || self.leader == Some(self.input.origin(self.partition, broker, self.placement))
    }

    /// The lagging replicas that can lead only after a clean shutdown, and for which it is unknown whether they had one.
    fn replicas_needing_clean_shutdown(&self) -> Vec<NodeId> {
        let partition = self.partition;
        let is_behind = |from| self.losses_under(from).iter().any(has_copy);
        let marker_dependent = self.initial_logs().filter(|(id, origin)| {
            self.has_elr
                && self.input.shutdown(*id).is_unknown()
                && !self.placement.emptied.contains(id)
                && partition.is_electable(*id)
                && is_behind(*origin)
                && self
                    .initial_logs()
                    .any(|(other, log)| partition.is_electable(other) && !is_behind(log))
        });
        marker_dependent.map(|(id, _)| id).collect()
    }

    /// The records that would be truncated if a lagging replica were elected: with a timing that differs from every seed's, or
    /// after the run, because no replica with all committed records can take over an offline partition.
    fn losses_after_another_election(&self) -> Vec<MessageLoss> {
        let partition = self.partition;
        let is_behind = |origin: &Origin| self.lacks_committed(*origin);
        let successors = Some(&self.successors).filter(|logs| logs.iter().all(is_behind));
        let behind = self.behind.iter();
        let candidates = behind.filter(|(_, candidacy)| *candidacy != Candidacy::EligibleIfClean);
        // If an unclean election has lost records in this run, it can also pick a replica that has even fewer.
        let is_unclean = self.leader.as_ref().is_some_and(is_behind);
        let unclean = self.unclean_candidates().filter(|_| is_unclean);
        candidates
            .map(|(id, _)| self.input.origin(partition, *id, self.placement))
            .chain(unclean.map(|(_, origin)| origin))
            .filter(|origin| self.leader.is_some_and(|leader| leader != *origin))
            .chain(successors.into_iter().flatten().copied())
            .flat_map(|origin| self.losses_under(origin))
            .filter(has_copy)
            .map(|loss| MessageLoss {
                certain: false,
                ..loss
            })
            .collect()
    }

    /// Whether every replica starts with an empty log, because it has no usable folder.
    fn are_all_empty(&self) -> bool {
        self.initial_logs()
            .all(|(_, origin)| origin == Origin::Empty)
    }

    /// Whether the only replicas that may have records are on absent brokers, each replaced by a node with its address and new disks.
    fn is_only_on_displaced_brokers(&self) -> bool {
        let is_displaced = |id| self.input.displaced.contains(&id);
        self.partition.on_disk.is_empty()
            && self.partition.replicas().any(is_displaced)
            && self
                .logs
                .iter()
                .all(|(id, origin)| is_displaced(*id) || *origin == Origin::Empty)
    }

    /// Whether an unclean election has replaced in-sync replicas that are not in the input. They truncate their logs when they return.
    fn is_led_past_absent_replicas(&self) -> bool {
        let mut in_sync = self
            .initial_logs()
            .filter(|(id, _)| self.partition.is_electable(*id));
        self.allows_unclean_election()
            && self.leader.is_some_and(|log| log != Origin::Unknown)
            && in_sync.all(|(_, log)| log == Origin::Unknown)
    }

    /// The most complete log that is left, if a step has wiped a replica. No later leader can have more.
    fn best_log_after_wipe(&self) -> Option<Origin> {
        let (mut ids, logs) = (
            self.partition.replicas(),
            self.logs.iter().map(|(_, log)| *log),
        );
        let is_decided = ids.any(|id| self.placement.emptied.contains(&id))
            && logs.clone().all(|log| log != Origin::Unknown);
        logs.max_by_key(|log| self.partition.log(*log).position())
            .filter(|_| is_decided)
    }

    fn losses(&self) -> Vec<MessageLoss> {
        let partition = self.partition;
        let has_absent_holder = self.is_led_past_absent_replicas();
        if has_absent_holder || self.is_only_on_displaced_brokers() {
            let mut loss = MessageLoss::new(partition, Vec::new(), None, false);
            if has_absent_holder {
                loss.elsewhere = Some(Elsewhere::AbsentBroker);
            }
            return vec![loss];
        }
        // If all replicas have the same log, it does not matter who will lead.
        let mut logs = self.logs.iter().map(|(_, origin)| *origin);
        let known = self.leader.or(logs.all_equal_value().ok());
        let Some(origin) = known.or_else(|| self.best_log_after_wipe()) else {
            return Vec::new();
        };
        let mut result = self.losses_under(origin);
        // Without a leader nothing is truncated, so the records remain on every disk that was not wiped.
        let mut holders = result.iter().flat_map(|loss| &loss.held_by);
        if self.leader.is_none() && holders.any(|id| !self.placement.emptied.contains(id)) {
            return Vec::new();
        }
        // After an unclean shutdown the checkpointed high watermark can be stale, so it does not prove that a missing folder was empty.
        let is_outdated = |replica: &ReplicaFiles| {
            replica.folder == Folder::Gone && self.input.shutdown(replica.node).is_unclean()
        };
        if result.is_empty()
            && self.are_all_empty()
            && (partition.on_disk.is_empty() || partition.on_disk.iter().any(is_outdated))
        {
            result.push(MessageLoss::new(partition, Vec::new(), None, true));
        }
        if result.is_empty() && self.has_stray_in_isr {
            result = self.losses_under(Origin::Empty);
            for loss in &mut result {
                loss.certain = false;
            }
        }
        // Kafka moves leaderships automatically, so a replica with missing segments will eventually lead.
        for (_, origin) in self.initial_logs() {
            result.extend(losses_in_holes(partition, partition.log(origin)));
        }
        result
    }
}

/// Whether some replica in the input still has the lost records.
fn has_copy(loss: &MessageLoss) -> bool {
    !loss.held_by.is_empty()
}

fn losses_in_holes(partition: &Partition, log: &Log) -> Vec<MessageLoss> {
    if log.holes().next().is_none() {
        return Vec::new();
    }
    let is_in_hole = |first: i64| log.holes().any(|hole| hole.contains(&first));
    let mut losses = losses(partition, log);
    losses.retain(|loss| loss.first_offset.is_some_and(is_in_hole));
    losses
}

/// The offsets that the replicas' files show and `leader` lacks, in ranges with the same holders and the same certainty.
fn losses(partition: &Partition, leader: &Log) -> Vec<MessageLoss> {
    let replicas = partition.on_disk.iter();
    let mut missing = Vec::from_iter(replicas.map(|copy| (copy, copy.log.missing_from(leader))));
    missing.retain(|(replica, ranges)| {
        !ranges.is_empty() && !partition.has_uncommitted_tail(replica, leader)
    });
    let mut bounds = BTreeSet::new();
    for (replica, ranges) in &missing {
        bounds.extend(ranges.iter().flat_map(|range| [range.start, range.end]));
        bounds.extend(replica.log.bounds());
    }
    let mut losses: Vec<MessageLoss> = Vec::new();
    for (start, end) in bounds.into_iter().tuple_windows() {
        let offsets = start..end;
        let lacking = missing
            .iter()
            .filter(|(_, ranges)| ranges.iter().any(|range| range.contains(&offsets.start)));
        let on_disk = lacking.map(|(replica, _)| *replica);
        let Some(committed) = on_disk.clone().map(|copy| copy.log.high_watermark).max() else {
            continue;
        };
        let certain = start < committed;
        let holders = on_disk.filter(|replica| replica.log.holds(&offsets));
        let held_by = holders.map(|replica| replica.node).collect();
        let new = MessageLoss::new(partition, held_by, Some(offsets.clone()), certain);
        match losses.last_mut() {
            Some(last)
                if (last.last_offset, &last.held_by, last.certain)
                    == (Some(offsets.start - 1), &new.held_by, certain) =>
            {
                last.last_offset = new.last_offset;
            }
            _ => losses.push(new),
        }
    }
    losses
}
