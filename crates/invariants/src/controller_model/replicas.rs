//! Models the requests about existing partitions: elections, reassignments, ISR changes and directory assignments.

use std::collections::BTreeSet;

use protocol::api_error::ErrorCode;
use protocol::controller::{
    AlterPartition, AssignReplicas, ElectLeaders, ElectionKind, IsrChange, PartitionState,
    Reassign, ReplicationFactorChange, TopicAddressing,
};
use records::Uuid;
use records::feature::Capability;
use releases::client::{ClientFormats, FixedReplicationFactor, TopicNaming};
use releases::replication::{CordonedAssignment, EligibleLeadersAtAssignment};

use super::handler::RequestHandler;
use super::partition::ChangeOptions;
use super::plain_image::Partition;
use super::response::{ModelError::NotModelled, Outcome, Response, combine, require};
use crate::metadata::NO_LEADER;

/// For a partition that occurs twice, Kafka writes two changes that are both computed from its old state. That is not modelled.
fn require_distinct<K: Ord>(mut partitions: impl Iterator<Item = (K, i32)>) -> Outcome<()> {
    let mut seen = BTreeSet::new();
    require(
        partitions.all(|partition| seen.insert(partition)),
        NotModelled,
    )
}

impl<'a> RequestHandler<'a> {
    fn partition(&self, topic: &str, index: i32) -> Outcome<&'a Partition> {
        self.before
            .partitions
            .get(&(topic.to_owned(), index))
            .ok_or(ErrorCode::UnknownTopicOrPartition.into())
    }

    fn topic_name(&self, id: Uuid) -> Outcome<&'a str> {
        let topic = self.image().topics().by_id(id);
        Ok(topic.ok_or(ErrorCode::UnknownTopicId)?.name())
    }

    fn set_partition(&mut self, topic: &str, index: i32, partition: Partition) -> Response {
        self.after
            .partitions
            .insert((topic.to_owned(), index), partition);
        Response::Done
    }

    pub(super) fn check_replicas(&self, replicas: &[i32]) -> Outcome<()> {
        let respects_cordons =
            self.rules().replication.cordoned_assignment == CordonedAssignment::Refused;
        let is_usable = |id: &&i32| {
            self.before
                .brokers
                .get(*id)
                .is_some_and(|broker| !(respects_cordons && broker.is_cordoned()))
        };
        let usable: BTreeSet<_> = replicas.iter().filter(is_usable).collect();
        require(
            !replicas.is_empty() && usable.len() == replicas.len(),
            ErrorCode::InvalidReplicaAssignment,
        )
    }

    pub(super) fn elect_leaders(&mut self, request: &ElectLeaders) -> Outcome {
        let topics = request.partitions.iter();
        let mut partitions: Vec<_> = topics
            .flat_map(|(topic, indexes)| indexes.iter().map(move |index| (topic, *index)))
            .collect();
        partitions.sort_unstable();
        require_distinct(partitions.iter().copied())?;
        combine(
            partitions
                .into_iter()
                .map(|(topic, index)| self.elect_leader(topic, index, request.kind)),
        )
    }

    pub(super) fn elect_all_leaders(&mut self, kind: ElectionKind) -> Outcome {
        let partitions = self.before.partitions.keys();
        let outcomes = partitions.map(|(topic, index)| self.elect_leader(topic, *index, kind));
        combine(outcomes.filter(|outcome| *outcome != Err(ErrorCode::ElectionNotNeeded.into())))
    }

    fn elect_leader(&mut self, topic: &str, index: i32, kind: ElectionKind) -> Outcome {
        let old = self.partition(topic, index)?;
        let is_preferred = kind == ElectionKind::Preferred;
        let (is_needed, unavailable_error) = if is_preferred {
            (
                old.replicas.first() != Some(&old.leader),
                ErrorCode::PreferredLeaderNotAvailable,
            )
        } else {
            (
                old.leader == NO_LEADER,
                ErrorCode::EligibleLeadersNotAvailable,
            )
        };
        require(is_needed, ErrorCode::ElectionNotNeeded)?;
        let options = ChangeOptions {
            is_preferred_election: is_preferred,
            may_be_unclean: !is_preferred,
            ..ChangeOptions::default()
        };
        let new = self.compute_change(topic, old, old.clone(), options)?;
        require(new != *old, unavailable_error)?;
        Ok(self.set_partition(topic, index, new))
    }

    pub(super) fn reassign(&mut self, request: &Reassign) -> Outcome {
        let formats = ClientFormats::of(self.exchange.config.release.rule_set().line());
        require(
            request.replication_factor == ReplicationFactorChange::Allowed
                || formats.fixed_replication_factor == FixedReplicationFactor::Known,
            ErrorCode::UnsupportedVersion,
        )?;
        let topics = request.topics.iter();
        let mut targets: Vec<_> = topics
            .flat_map(|(topic, targets)| {
                targets
                    .iter()
                    .map(move |(index, target)| ((topic, *index), target))
            })
            .collect();
        targets.sort_unstable();
        require_distinct(targets.iter().map(|(partition, _)| *partition))?;
        combine(targets.into_iter().map(|((topic, index), target)| {
            self.reassign_partition(topic, index, target.as_deref(), request.replication_factor)
        }))
    }

    fn reassign_partition(
        &mut self,
        topic: &str,
        index: i32,
        target: Option<&[i32]>,
        factor_change: ReplicationFactorChange,
    ) -> Outcome {
        let old = self.partition(topic, index)?;
        let (mut new, mut options) = (old.clone(), ChangeOptions::default());
        if let Some(target) = target {
            self.check_replicas(target)?;
            let factor = old
                .replicas
                .iter()
                .chain(&old.adding)
                .filter(|id| !old.removing.contains(id))
                .collect::<BTreeSet<_>>()
                .len();
            require(
                factor_change == ReplicationFactorChange::Allowed || factor == target.len(),
                ErrorCode::InvalidReplicationFactor,
            )?;
            let difference = |left: &[i32], right: &[i32]| -> BTreeSet<i32> {
                left.iter()
                    .copied()
                    .filter(|id| !right.contains(id))
                    .collect()
            };
            let adding = difference(target, &old.replicas);
            let removing = difference(&old.replicas, target);
            new.replicas = target.iter().chain(&removing).copied().collect();
            // Kafka keeps the adding and removing lists of an earlier reassignment if the new list is empty.
            for (list, new_list) in [(&mut new.adding, adding), (&mut new.removing, removing)] {
                if !new_list.is_empty() {
                    *list = new_list;
                }
            }
        } else {
            require(
                !old.adding.is_empty() || !old.removing.is_empty(),
                ErrorCode::NoReassignmentInProgress,
            )?;
            options = self.options_for_topic(topic);
            new.replicas.retain(|id| !old.adding.contains(id));
            new.isr.retain(|id| !old.adding.contains(id));
            if new.isr.is_empty() {
                let safeguard = self
                    .rules()
                    .safeguards
                    .cancellation_keeps_an_in_sync_replica;
                require(
                    options.may_be_unclean && !safeguard.is_present() && !new.replicas.is_empty(),
                    ErrorCode::InvalidReplicaAssignment,
                )?;
                new.isr.push(new.replicas[0]);
            }
            new.adding.clear();
            new.removing.clear();
        }
        let new = self.compute_change(topic, old, new, options)?;
        Ok(self.set_partition(topic, index, new))
    }

    fn check_isr(&self, sender: i32, old: &Partition, proposal: &IsrChange) -> Outcome<()> {
        let members: BTreeSet<i32> = proposal.isr.iter().map(|(id, _)| *id).collect();
        require(
            proposal.leader_epoch <= old.leader_epoch && proposal.partition_epoch <= old.epoch,
            ErrorCode::NotController,
        )?;
        require(
            proposal.leader_epoch == old.leader_epoch,
            ErrorCode::FencedLeaderEpoch,
        )?;
        require(sender == old.leader, ErrorCode::InvalidRequest)?;
        require(
            proposal.partition_epoch == old.epoch,
            ErrorCode::InvalidUpdateVersion,
        )?;
        let is_valid = members.len() == proposal.isr.len()
            && members.contains(&sender)
            && members.iter().all(|id| old.replicas.contains(id));
        require(
            is_valid && (proposal.recovery_state == 0 || (members.len() == 1 && old.is_recovering)),
            ErrorCode::InvalidRequest,
        )?;
        let is_eligible = |&(id, epoch): &(i32, i64)| {
            self.before.is_active(id) && (epoch == -1 || self.registration(id, epoch).is_ok())
        };
        require(
            proposal.isr.iter().all(is_eligible),
            ErrorCode::IneligibleReplica,
        )
    }

    pub(super) fn alter_partition(&mut self, request: &AlterPartition) -> Outcome {
        let line = self.exchange.config.release.rule_set().line();
        let has_names = ClientFormats::of(line).alter_partition_topics == TopicNaming::ByName;
        let is_by_name = request.form == TopicAddressing::ByName;
        require(has_names || !is_by_name, ErrorCode::UnsupportedVersion)?;
        self.registration(request.broker, request.broker_epoch)?;
        let topics = request.topics.iter();
        let proposals = topics.flat_map(|topic| {
            topic
                .partitions
                .iter()
                .map(move |proposal| (topic, proposal))
        });
        require_distinct(
            proposals
                .clone()
                .map(|(topic, proposal)| ((topic.id, &topic.name), proposal.partition)),
        )?;
        combine(proposals.map(|(topic, proposal)| {
            if !is_by_name {
                return self.alter_isr(request.broker, self.topic_name(topic.id)?, proposal);
            }
            // The versions with names predate two error codes (KIP-841).
            self.alter_isr(request.broker, &topic.name, proposal)
                .map_err(|error| {
                    if error == ErrorCode::IneligibleReplica.into() {
                        ErrorCode::OperationNotAttempted.into()
                    } else if error == ErrorCode::NewLeaderElected.into() {
                        ErrorCode::FencedLeaderEpoch.into()
                    } else {
                        error
                    }
                })
        }))
    }

    fn alter_isr(&mut self, sender: i32, name: &str, proposal: &IsrChange) -> Outcome {
        let old = self.partition(name, proposal.partition)?;
        self.check_isr(sender, old, proposal)?;
        let isr = proposal.isr.iter().map(|(id, _)| *id).collect();
        let new = Partition {
            isr,
            is_recovering: proposal.recovery_state != 0,
            ..old.clone()
        };
        let new = self.compute_change(name, old, new, self.options_for_topic(name))?;
        let state = PartitionState {
            leader: new.leader,
            leader_epoch: new.leader_epoch,
            isr: new.isr.clone(),
            recovery_state: new.is_recovering.into(),
            partition_epoch: new.epoch,
        };
        self.set_partition(name, proposal.partition, new);
        require(state.leader == old.leader, ErrorCode::NewLeaderElected)?;
        Ok(Response::Partition(state))
    }

    pub(super) fn assign_directory(&mut self, request: &AssignReplicas) -> Outcome {
        require(
            self.supports(Capability::DirectoryAssignment),
            ErrorCode::UnsupportedVersion,
        )?;
        let id = request.broker;
        self.registration(id, request.broker_epoch)?;
        let assignments = request.directories.iter().flat_map(|(directory, topics)| {
            topics.iter().flat_map(move |(topic, indexes)| {
                indexes
                    .iter()
                    .map(move |index| ((*topic, *index), directory))
            })
        });
        require_distinct(assignments.clone().map(|(partition, _)| partition))?;
        combine(
            assignments.map(|(partition, directory)| self.assign_replica(id, partition, directory)),
        )
    }

    fn assign_replica(
        &mut self,
        id: i32,
        (topic, index): (Uuid, i32),
        directory: &Uuid,
    ) -> Outcome {
        let name = self.topic_name(topic)?;
        let old = self.partition(name, index)?;
        require(old.replicas.contains(&id), ErrorCode::NotLeaderOrFollower)?;
        let mut proposal = old.clone();
        proposal.directories.insert(id, *directory);
        let ignores_elr = self.rules().replication.eligible_leaders_at_assignment
            == EligibleLeadersAtAssignment::Cleared;
        let options = ChangeOptions {
            ignores_elr,
            ..ChangeOptions::default()
        };
        let mut new = self.compute_change(name, old, proposal.clone(), options)?;
        if !self.is_online(id, *directory) {
            // Kafka writes a second record that removes the replica from the ISR, and computes both records from the old state.
            let epoch_increment = new.epoch.wrapping_sub(old.epoch);
            new.epoch = old.epoch;
            require(new == proposal, NotModelled)?;
            let mut shrunk_partition = old.clone();
            shrunk_partition.isr.retain(|other| *other != id);
            let options = ChangeOptions {
                broker_to_remove: Some(id),
                ..self.options_for_topic(name)
            };
            new = self.compute_change(name, old, shrunk_partition, options)?;
            require(new.replicas == old.replicas, NotModelled)?;
            (new.directories, new.epoch) = (
                proposal.directories,
                new.epoch.wrapping_add(epoch_increment),
            );
        }
        Ok(self.set_partition(name, index, new))
    }
}
