//! Runs periodic and administrator-requested partition leader elections (`electLeaders`, `maybeBalancePartitionLeaders` and
//! `maybeElectUncleanLeaders` in `4.4:…/controller/ReplicationControlManager.java`).

use records::metadata::{PartitionRecord, VersionedRecord};

use crate::api_error::{ApiError, ErrorCode};
use crate::broker_partitions::TopicPartition;
use crate::control_state::has_preferred_leader;
use crate::partition_change::Election;
use crate::replication_control::change_partition;
use crate::request::{ControllerResponse, ElectLeaders, ElectionKind, PartitionOutcome};
use crate::result::{
    ControllerResult, ItemResult, MoreWork, OperationResult, WriteFailure, check_record_limit,
    refuse,
};
use crate::topic_config::allows_unclean_elections;
use crate::view::View;

/// Maximum number of elections in one run (`MAX_ELECTIONS_PER_IMBALANCE`).
const MAX_ELECTIONS: usize = 1000;

/// Moves leadership back to the preferred replicas that are able to lead.
pub(crate) fn balance_leaders(
    view: View<'_>,
) -> Result<(Vec<VersionedRecord>, MoreWork), WriteFailure> {
    let mut records = Vec::new();
    for (tp, ()) in view.state.imbalanced_partitions.in_order() {
        if records.len() >= MAX_ELECTIONS {
            break;
        }
        records.extend(elect(view, *tp, Election::Preferred)?);
    }
    Ok(attach_more_work_flag(records))
}

/// Elects leaders for leaderless partitions whose topics allow unclean elections.
pub(crate) fn elect_unclean_leaders(
    view: View<'_>,
) -> Result<(Vec<VersionedRecord>, MoreWork), WriteFailure> {
    let mut records = Vec::new();
    for tp in view.state.isr_index.leaderless_partitions() {
        if records.len() >= MAX_ELECTIONS {
            break;
        }
        let topic = view.image().topics().by_id(tp.topic);
        if topic.is_some_and(|topic| allows_unclean_elections(view, topic.name()))
            && !view.state.partition(tp).is_some_and(has_leader)
        {
            records.extend(elect(view, tp, Election::Unclean)?);
        }
    }
    Ok(attach_more_work_flag(records))
}

pub(crate) fn elect_leaders(view: View<'_>, request: &ElectLeaders) -> OperationResult {
    let mut records = Vec::new();
    let mut results = Vec::new();
    for (topic, partitions) in &request.partitions {
        let mut outcomes = Vec::new();
        for partition in partitions {
            let outcome = elect_leader(view, topic, *partition, request.kind)?;
            outcomes.push(PartitionOutcome {
                partition: *partition,
                outcome: outcome.map(|record| records.push(record)),
            });
        }
        results.push((topic.clone(), outcomes));
    }
    Ok((
        ControllerResult::splittable(check_record_limit(records)?),
        ControllerResponse::LeadersElected(results),
    ))
}

/// Runs an election in every partition that needs one. The topics are visited by name, whereas Kafka's order is that of a hash map.
pub(crate) fn elect_all_leaders(view: View<'_>, kind: ElectionKind) -> OperationResult {
    let topics = view.image().topics().iter().map(|topic| {
        let partitions = topic
            .partitions()
            .filter(|partition| is_election_needed(partition, kind));
        (
            topic.name().to_owned(),
            partitions.map(|partition| partition.partition_id).collect(),
        )
    });
    let mut partitions: Vec<(String, Vec<i32>)> = topics.collect();
    partitions.sort_unstable();
    elect_leaders(view, &ElectLeaders { kind, partitions })
}

fn is_election_needed(partition: &PartitionRecord, kind: ElectionKind) -> bool {
    match kind {
        ElectionKind::Preferred => !has_preferred_leader(partition),
        ElectionKind::Unclean => !has_leader(partition),
    }
}

/// Runs the requested election for one partition. The outer error fails the whole request, the inner one only this partition.
fn elect_leader(
    view: View<'_>,
    topic: &str,
    partition: i32,
    kind: ElectionKind,
) -> Result<ItemResult<VersionedRecord>, WriteFailure> {
    let (tp, current) = match view.find_partition(topic, partition) {
        Ok(entry) => entry,
        Err(error) => return Ok(Err(error)),
    };
    let (election, unavailable_error) = match kind {
        ElectionKind::Preferred => (Election::Preferred, ErrorCode::PreferredLeaderNotAvailable),
        ElectionKind::Unclean => (Election::Unclean, ErrorCode::EligibleLeadersNotAvailable),
    };
    if !is_election_needed(current, kind) {
        return Ok(refuse(
            ErrorCode::ElectionNotNeeded,
            "no election is needed",
        ));
    }
    let record = elect(view, tp, election)?;
    Ok(record.ok_or_else(|| ApiError::new(unavailable_error, "nobody can be elected")))
}

/// Runs an election for one partition. Returns the change record, or `None` if the partition does not change.
pub(crate) fn elect(
    view: View<'_>,
    tp: TopicPartition,
    election: Election,
) -> Result<Option<VersionedRecord>, WriteFailure> {
    let may_lead = |broker| view.is_broker_active(broker);
    change_partition(view, tp, &may_lead, |change| change.election = election)
}

pub(crate) fn has_leader(partition: &PartitionRecord) -> bool {
    partition.leader >= 0
}

fn attach_more_work_flag(records: Vec<VersionedRecord>) -> (Vec<VersionedRecord>, MoreWork) {
    if records.len() >= MAX_ELECTIONS {
        (records, MoreWork::Maybe)
    } else {
        (records, MoreWork::No)
    }
}
