//! The rules for every change of a partition: KIP-455 (reassignment), KIP-704 (recovery), KIP-858 (directories), KIP-966 (ELR).

use protocol::api_error::ErrorCode;
use records::Uuid;
use records::feature::{Capability, MetadataVersion};
use releases::replication::{
    IsrShrinkEpoch, LastKnownLeader, LastKnownLeaderNote, ReassignmentEnd, UncleanElections,
};

use super::handler::RequestHandler;
use super::plain_image::Partition;
use super::response::{ModelError, Outcome, require};
use crate::metadata::{LOST_DIRECTORY, MIN_ISR, NO_LEADER};

/// The directory of a replica that its broker has not placed yet (KIP-858).
const UNASSIGNED_DIRECTORY: Uuid = Uuid::from_bytes(1_u128.to_be_bytes());
/// metadata.version 3.2-IV0, from which an unclean leader is marked as recovering.
const LEADER_RECOVERY: MetadataVersion = MetadataVersion(3);

#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub(super) struct ChangeOptions {
    pub(super) is_preferred_election: bool,
    pub(super) may_be_unclean: bool,
    pub(super) ignores_elr: bool,
    /// A broker that cannot become leader, regardless of its registration.
    pub(super) broker_to_remove: Option<i32>,
    /// A broker that is treated as unfenced, regardless of its registration.
    pub(super) broker_to_add: Option<i32>,
    /// Whether `broker_to_remove` shut down uncleanly.
    pub(super) may_have_lost_data: bool,
}

impl ChangeOptions {
    pub(super) fn removing(broker: i32) -> Self {
        ChangeOptions {
            broker_to_remove: Some(broker),
            ..ChangeOptions::default()
        }
    }
}

impl RequestHandler<'_> {
    /// The directory of a new replica. It is unassigned if the broker has several directories.
    pub(super) fn initial_directory(&self, broker: i32) -> Uuid {
        let directories = self
            .before
            .brokers
            .get(&broker)
            .map(|broker| &broker.directories);
        match directories.filter(|_| self.supports(Capability::DirectoryAssignment)) {
            Some(ids) if ids.len() > 1 => UNASSIGNED_DIRECTORY,
            ids => ids
                .and_then(|ids| ids.first().copied())
                .unwrap_or(Uuid::ZERO),
        }
    }

    pub(super) fn is_online(&self, broker: i32, directory: Uuid) -> bool {
        self.before.brokers.get(&broker).is_some_and(|broker| {
            directory != LOST_DIRECTORY
                && (directory.is_reserved()
                    || broker.directories.is_empty()
                    || broker.directories.contains(&directory))
        })
    }

    pub(super) fn options_for_topic(&self, topic: &str) -> ChangeOptions {
        let value = self.effective_config(topic, "unclean.leader.election.enable");
        ChangeOptions {
            may_be_unclean: self.rules().replication.unclean_elections
                == UncleanElections::Configurable
                && value.is_some_and(|value| value.eq_ignore_ascii_case("true")),
            ..ChangeOptions::default()
        }
    }

    /// Applies the reassignment, ELR, election and epoch rules to the proposed state `new`, and returns the resulting partition.
    pub(super) fn compute_change(
        &self,
        topic: &str,
        old: &Partition,
        mut new: Partition,
        options: ChangeOptions,
    ) -> Outcome<Partition> {
        let has_elr = self.has_elr() && !options.ignores_elr;
        self.maybe_complete_reassignment(&mut new);
        if has_elr {
            let has_min_isr = new.isr.len() >= self.min_isr(topic)?;
            let unclean_broker = options
                .broker_to_remove
                .filter(|_| options.may_have_lost_data);
            new.elr.extend(&old.isr);
            new.elr
                .retain(|id| !has_min_isr && !new.isr.contains(id) && Some(*id) != unclean_broker);
            if self
                .rules()
                .safeguards
                .removed_replica_leaves_elr
                .is_present()
            {
                new.elr.retain(|id| new.replicas.contains(id));
            }
        }
        let is_unclean;
        (new.leader, is_unclean) = self.choose_leader(old, &new, options, has_elr)?;
        if new.leader != old.leader && (new.elr.remove(&new.leader) || is_unclean) {
            new.isr = vec![new.leader];
            if is_unclean {
                new.elr.clear();
                let version = self.image().features().metadata_version();
                new.is_recovering |= !old.is_recovering && version >= Some(LEADER_RECOVERY);
            }
        }
        let has_shrunk =
            |after: &[i32], before: &[i32]| before.iter().any(|id| !after.contains(id));
        // Without ELR, the last member stays in the ISR.
        let keeps_isr = !has_elr && new.isr.is_empty();
        let has_isr_shrunk = has_shrunk(&new.isr, &old.isr)
            && (!keeps_isr
                || self.rules().replication.isr_shrink_epoch == IsrShrinkEpoch::WhenWanted);
        if keeps_isr {
            new.isr.clone_from(&old.isr);
        }
        let bumps_leader_epoch = new.leader != old.leader
            || has_shrunk(&new.replicas, &old.replicas)
            || (has_isr_shrunk && !self.supports(Capability::LeaderEpochKeptOnIsrShrink));
        if has_elr {
            self.update_last_known_leader(old, &mut new, bumps_leader_epoch);
        } else {
            new.elr.clear();
        }
        let directory = |&id: &i32| {
            let assigned = new.directories.get(&id).copied();
            (id, assigned.unwrap_or_else(|| self.initial_directory(id)))
        };
        new.directories = new.replicas.iter().map(directory).collect();
        new.leader_epoch = old.leader_epoch.wrapping_add(bumps_leader_epoch.into());
        new.epoch = old.epoch.wrapping_add((new != *old).into());
        Ok(new)
    }

    fn update_last_known_leader(
        &self,
        old: &Partition,
        new: &mut Partition,
        bumps_leader_epoch: bool,
    ) {
        let has_leader = new.leader != NO_LEADER;
        let (is_stored, is_removed) = match self.rules().replication.last_known_leader_note {
            LastKnownLeaderNote::WithInSyncReplicas => {
                (new.isr.is_empty() && !old.isr.is_empty(), has_leader)
            }
            LastKnownLeaderNote::WithLeader => (
                bumps_leader_epoch && !has_leader && old.last_known_leader.is_empty(),
                bumps_leader_epoch && has_leader,
            ),
        };
        if is_stored {
            new.last_known_leader = vec![old.leader];
        } else if is_removed {
            new.last_known_leader.clear();
        }
    }

    /// The effective minimum ISR size, which is capped at the replica count of the topic's first partition.
    fn min_isr(&self, topic: &str) -> Outcome<usize> {
        let configured = self
            .effective_config(topic, MIN_ISR)
            .map_or(Ok(1), str::parse);
        let replicas = self
            .before
            .partitions_of(topic)
            .next()
            .map_or(0, |first| first.replicas.len());
        Ok(replicas.min(configured.map_err(|_| ModelError::NotModelled)?))
    }

    fn maybe_complete_reassignment(&self, new: &mut Partition) {
        if new.adding.is_empty() && new.removing.is_empty() {
            return;
        }
        let (mut replicas, mut isr) = (new.replicas.clone(), new.isr.clone());
        for ids in [&mut replicas, &mut isr] {
            ids.retain(|id| !new.removing.contains(id));
        }
        let all_in_sync = replicas.iter().all(|id| isr.contains(id));
        let are_added_in_sync = new.adding.iter().all(|id| isr.contains(id));
        let is_complete = match self.rules().replication.reassignment_end {
            ReassignmentEnd::AllInSync => all_in_sync,
            ReassignmentEnd::OnlyAddedInSync => are_added_in_sync,
            ReassignmentEnd::AddedInSync => {
                are_added_in_sync && (all_in_sync || new.adding.len() >= new.removing.len())
            }
        };
        if is_complete && !isr.is_empty() {
            (new.replicas, new.isr) = (replicas, isr);
            new.adding.clear();
            new.removing.clear();
        }
    }

    /// Returns the new leader, or `NO_LEADER`, and whether the election is unclean.
    fn choose_leader(
        &self,
        old: &Partition,
        new: &Partition,
        options: ChangeOptions,
        has_elr: bool,
    ) -> Outcome<(i32, bool)> {
        let is_added = |id: &i32| new.replicas.contains(id) && !old.replicas.contains(id);
        let can_lead = |id: &i32| {
            Some(*id) != options.broker_to_remove
                && (Some(*id) == options.broker_to_add || self.before.is_active(*id))
                && (is_added(id)
                    || old
                        .directories
                        .get(id)
                        .is_some_and(|directory| self.is_online(*id, *directory)))
        };
        // An added replica has no directory yet, so Kafka fails when it tests one as a candidate.
        let elect = |leader: i32, is_unclean| {
            require(
                !is_added(&leader) || !self.before.is_active(leader),
                ErrorCode::UnknownServerError,
            )?;
            Ok((leader, is_unclean))
        };
        let is_clean_candidate = |id: &i32| {
            if new.isr.is_empty() {
                new.elr.contains(id)
            } else {
                new.isr.contains(id)
            }
        };
        let preferred = new
            .replicas
            .first()
            .filter(|_| options.is_preferred_election);
        let mut clean_candidates = preferred
            .into_iter()
            .chain([&old.leader])
            .chain(&new.replicas)
            .copied();
        if let Some(leader) = clean_candidates.find(|id| is_clean_candidate(id) && can_lead(id)) {
            return elect(leader, false);
        }
        let even_if_fenced =
            self.rules().replication.last_known_leader == LastKnownLeader::EvenIfFenced;
        let last_known = old.last_known_leader.iter().copied().filter(|id| {
            has_elr && new.isr.is_empty() && new.elr.is_empty() && (even_if_fenced || can_lead(id))
        });
        let any_replica = new
            .replicas
            .iter()
            .copied()
            .filter(|id| options.may_be_unclean && can_lead(id));
        last_known
            .chain(any_replica)
            .next()
            .map_or(Ok((NO_LEADER, false)), |leader| elect(leader, true))
    }
}
