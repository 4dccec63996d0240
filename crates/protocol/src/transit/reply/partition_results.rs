//! The responses with a result for each partition. They have an error code for the whole request, too.

use std::fmt::Debug;

use super::content::{Read, same_parts, unexpected};
use super::status::{Answer, Status, repeated, status};
use crate::controller::{
    AlterPartition, AlterPartitionForm, AssignReplicas, ControllerResponse, ElectLeaders,
    FactorChange, PartitionOutcome, PartitionOutcomes, PartitionState, Reassign,
};
use crate::message::Errors;
use crate::wire::controller_rpc::{
    AlterPartitionReassignmentsResponse, AlterPartitionResponse, AssignReplicasToDirsResponse,
    DirectoryTopicResult, ElectLeadersResponse, IsrPartitionResult,
};

fn outcome<T>(partition: i32, status: Status, value: T) -> Read<PartitionOutcome<T>> {
    let outcome = status.of_part()?.map(|()| value);
    Ok(PartitionOutcome { partition, outcome })
}

fn partitions_of<K, T>(topics: &PartitionOutcomes<K, T>) -> impl Iterator<Item = (&K, i32)> {
    topics
        .iter()
        .flat_map(|(key, all)| all.iter().map(move |result| (key, result.partition)))
}

/// Reads the results of each topic, and checks that they are about the partitions of the request.
fn topics<'a, K: Debug + Ord + 'a, T, P: Iterator<Item = Read<PartitionOutcome<T>>>>(
    request: impl Iterator<Item = (&'a K, i32)>,
    answered: impl Iterator<Item = (K, P)>,
) -> Read<PartitionOutcomes<K, T>> {
    let read = answered.map(|(key, all)| Ok((key, all.collect::<Read<_>>()?)));
    let read = read.collect::<Read<_>>()?;
    let request: Vec<(&K, i32)> = request.collect();
    same_parts(request, partitions_of(&read))?;
    Ok(read)
}

pub(super) fn elected(request: &ElectLeaders, form: &ElectLeadersResponse, version: i16) -> Answer {
    let results = &form.replica_election_results;
    let all = results.iter().flat_map(|topic| &topic.partition_result);
    // Only the partitions have a place for the message, and in version 0 for the code.
    let message = all.clone().find_map(|result| result.error_message.clone());
    Status::new(form.error_code, message).of_request()?;
    if version == 0 {
        let statuses: Vec<Status> = all.map(|result| status!(result)).collect();
        repeated(&statuses, Some(Errors::POLICY_VIOLATION))?;
    }
    let request = request.partitions.iter();
    let request = request.flat_map(|(name, all)| all.iter().map(move |index| (name, *index)));
    let answered = results.iter().map(|topic| {
        let all = topic.partition_result.iter();
        let read = all.map(|result| outcome(result.partition_id, status!(result), ()));
        (topic.topic.clone(), read)
    });
    Ok(ControllerResponse::LeadersElected(topics(
        request, answered,
    )?))
}

pub(super) fn reassigned(request: &Reassign, form: &AlterPartitionReassignmentsResponse) -> Answer {
    status!(form).of_request()?;
    let request = request.topics.iter();
    let request = request.flat_map(|(name, all)| all.iter().map(move |(index, _)| (name, *index)));
    let answered = form.responses.iter().map(|topic| {
        let all = topic.partitions.iter();
        let read = all.map(|result| outcome(result.partition_index, status!(result), ()));
        (topic.name.clone(), read)
    });
    Ok(ControllerResponse::Reassigned {
        replication_factor: if form.allow_replication_factor_change {
            FactorChange::Allowed
        } else {
            FactorChange::Refused
        },
        topics: topics(request, answered)?,
    })
}

pub(super) fn altered(request: &AlterPartition, form: &AlterPartitionResponse) -> Answer {
    Status::new(form.error_code, None).of_request()?;
    let mut answered = Vec::new();
    for topic in &form.topics {
        let name = &topic.topic_name;
        // Old versions have only the name, and the model repeats the id from the request.
        let id = match request.form {
            AlterPartitionForm::ById => topic.topic_id,
            AlterPartitionForm::ByName => {
                let named = request
                    .topics
                    .iter()
                    .find(|requested| requested.name == *name);
                let other = || unexpected("topics.topicName", "a topic of the request", name);
                named.ok_or_else(other)?.id
            }
        };
        answered.push((id, topic.partitions.iter().map(partition_state)));
    }
    let request = request.topics.iter().flat_map(|topic| {
        let all = topic.partitions.iter();
        all.map(|state| (&topic.id, state.partition))
    });
    let read = topics(request, answered.into_iter())?;
    Ok(ControllerResponse::PartitionsAltered(read))
}

fn partition_state(result: &IsrPartitionResult) -> Read<PartitionOutcome<PartitionState>> {
    let partition_state = PartitionState {
        leader: result.leader_id,
        leader_epoch: result.leader_epoch,
        isr: result.isr.clone(),
        recovery_state: result.leader_recovery_state,
        partition_epoch: result.partition_epoch,
    };
    let status = Status::new(result.error_code, None);
    outcome(result.partition_index, status, partition_state)
}

pub(super) fn assigned(request: &AssignReplicas, form: &AssignReplicasToDirsResponse) -> Answer {
    Status::new(form.error_code, None).of_request()?;
    let of_topic = |topic: &DirectoryTopicResult| {
        let all = topic.partitions.iter();
        let read = all.map(|result| {
            outcome(
                result.partition_index,
                Status::new(result.error_code, None),
                (),
            )
        });
        Ok((topic.topic_id, read.collect::<Read<_>>()?))
    };
    let read = form.directories.iter().map(|directory| {
        let topics = directory.topics.iter().map(of_topic);
        Ok((directory.id, topics.collect::<Read<_>>()?))
    });
    let read = read.collect::<Read<Vec<_>>>()?;
    let request = request.directories.iter().flat_map(|(directory, topics)| {
        let all = topics.iter();
        all.flat_map(move |(id, all)| all.iter().map(move |index| (directory, (id, *index))))
    });
    let answered = read.iter().flat_map(|(directory, topics)| {
        partitions_of(topics).map(move |partition| (directory, partition))
    });
    same_parts(request, answered)?;
    Ok(ControllerResponse::ReplicasAssigned(read))
}
