//! Models the requests about existing partitions: elections, reassignments, ISR changes and directory assignments.

use std::collections::BTreeSet;

use protocol::api_error::ErrorCode;
use protocol::controller::{
    AlterPartition, AssignReplicas, ElectLeaders, ElectionKind, IsrChange, PartitionState,
    Reassign, ReplicationFactorChange, TopicAddressing,
};
use records::Uuid;
use records::feature::Capability;
use releases::replication::{CordonedAssignment, EligibleLeadersAtAssignment};

use super::handler::RequestHandler;
use super::metadata::Partition;
use super::partition::{ChangeOptions, NO_LEADER};
use super::response::{
    ModelError::NotModelled, Outcome, Response, for_each_partition, require, single_item,
};

/// For a partition that occurs twice, Kafka writes two changes that are both computed from its old state. That is not modelled.
fn require_distinct(mut partitions: impl Iterator<Item = (Uuid, i32)>) -> Outcome<()> {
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
        let entry = self
            .before
            .topics
            .iter()
            .find(|(_, topic_id)| **topic_id == id);
        entry
            .map(|(name, _)| name.as_str())
            .ok_or(ErrorCode::UnknownTopicId.into())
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
                .get(id)
                .is_some_and(|broker| !(respects_cordons && broker.is_cordoned()))
        };
        let usable: BTreeSet<_> = replicas.iter().filter(is_usable).collect();
        require(
            !replicas.is_empty() && usable.len() == replicas.len(),
            ErrorCode::InvalidReplicaAssignment,
        )
    }

    pub(super) fn elect_leader(&mut self, request: &ElectLeaders) -> Outcome {
        let (topic, indexes) = single_item(&request.partitions)?;
        let old = self.partition(topic, *single_item(indexes)?)?;
        let is_preferred = request.kind == ElectionKind::Preferred;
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
        Ok(self.set_partition(topic, indexes[0], new))
    }

    pub(super) fn reassign(&mut self, request: &Reassign) -> Outcome {
        let (topic, targets) = single_item(&request.topics)?;
        let (index, target) = single_item(targets)?;
        let old = self.partition(topic, *index)?;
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
                request.replication_factor == ReplicationFactorChange::Allowed
                    || factor == target.len(),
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
                require(
                    options.may_be_unclean && !new.replicas.is_empty(),
                    ErrorCode::InvalidReplicaAssignment,
                )?;
                new.isr.push(new.replicas[0]);
            }
            new.adding.clear();
            new.removing.clear();
        }
        let new = self.compute_change(topic, old, new, options)?;
        Ok(self.set_partition(topic, *index, new))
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
        require(request.form == TopicAddressing::ById, NotModelled)?; // versions with topic names are not modelled
        self.registration(request.broker, request.broker_epoch)?;
        let topics = request.topics.iter();
        let proposals =
            topics.flat_map(|topic| topic.partitions.iter().map(|proposal| (topic.id, proposal)));
        require_distinct(
            proposals
                .clone()
                .map(|(topic, proposal)| (topic, proposal.partition)),
        )?;
        for_each_partition(
            proposals.map(|(topic, proposal)| self.alter_isr(request.broker, topic, proposal)),
        )
    }

    fn alter_isr(&mut self, sender: i32, topic: Uuid, proposal: &IsrChange) -> Outcome {
        let name = self.topic_name(topic)?;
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
        for_each_partition(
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
