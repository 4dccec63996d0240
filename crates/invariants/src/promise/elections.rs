//! PART-1 and PART-2: which replica becomes the leader of a partition.

use std::collections::BTreeMap;

use protocol::controller::{ControllerRequest, ElectionKind};
use records::Uuid;
use records::metadata::PartitionRecord;

use super::{Check, Promise, judge_change};
use crate::metadata_facts::{
    Change, NO_LEADER, Operations, elr, has_unclean_election, is_handover,
};
use crate::{Breach, Context, Coverage, Skip};

const UNCLEAN_ELECTIONS: &str = "unclean.leader.election.enable";

#[derive(Clone, Debug, Default)]
pub(crate) struct ElectionsAreSafe;

impl Promise for ElectionsAreSafe {
    const CHECK: Check = Check {
        id: "PART-1",
        statement: "A new leader is from the ISR, or from the ELR if no other member of the ISR remains. Any other is elected only \
            if none of these can lead, and only if it is the last known leader, unclean elections are enabled, \
            or an administrator asks for one.",
        details: "",
        source: "KIP-460; KIP-704; KIP-966; 4.4:docs/operations/eligible-leader-replicas.md",
        input: "an election of a partition's leader",
    };

    fn on_change(&mut self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        judge_change(cx.coverage, change, check_election)
    }
}

fn check_election(coverage: &mut Coverage, change: &Change<'_>) -> Result<(), Breach> {
    let Some((old, new)) = change.partition() else {
        return Ok(());
    };
    if new.leader == old.leader || new.leader == NO_LEADER {
        return Ok(());
    }
    coverage.mark();
    if old.isr.contains(&new.leader) {
        return Ok(());
    }
    let result = check_election_outside_isr(change, old, new);
    let is_unclean = has_unclean_election(old, new);
    if is_handover(old, new) && !is_unclean {
        coverage.excuse_if(result.is_err(), Skip::LeaderHandover);
    } else {
        result?;
        coverage.excuse_if(can_lead(change, old, new, old.leader), Skip::FailedLeader);
        coverage.excuse_if(is_unclean && change.leader.is_none(), Skip::UnknownRequest);
    }
    Ok(())
}

fn check_election_outside_isr(
    change: &Change<'_>,
    old: &PartitionRecord,
    new: &PartitionRecord,
) -> Result<(), Breach> {
    let (subject, offset) = (
        change.after.describe_replica(new, new.leader),
        change.offset,
    );
    // The old leader may be unable to lead although the metadata do not say so.
    let can_lead = |id: &i32| *id != old.leader && can_lead(change, old, new, *id);
    if old.isr.iter().any(can_lead) {
        return Err(Breach::InSyncReplicaPassedOver { subject, offset });
    }
    if elr(old).contains(&new.leader) || change.was_eligible_at_assignment(old, new.leader) {
        return Ok(());
    }
    // The ELR has candidates only while the ISR is empty.
    if old.isr.iter().all(|id| *id == old.leader) && elr(old).iter().any(can_lead) {
        return Err(Breach::InSyncReplicaPassedOver { subject, offset });
    }
    let is_last_resort = is_last_known(old, new.leader)
        && old
            .isr
            .iter()
            .chain(elr(old))
            .all(|id| change.may_replace(*id));
    if is_last_resort || allows_unclean_election(change, new) {
        Ok(())
    } else {
        Err(Breach::UncleanElectionNotAllowed { subject, offset })
    }
}

fn allows_unclean_election(change: &Change<'_>, partition: &PartitionRecord) -> bool {
    let Some(leader) = change.leader else {
        return true;
    };
    let topic = change.before.topic_name(partition.topic_id);
    let value = change
        .before
        .topic_config(topic, Some(leader.node), UNCLEAN_ELECTIONS);
    value.map_or(leader.settings.allows_unclean_elections, |value| {
        value.eq_ignore_ascii_case("true")
    }) || change.requests.iter().any(|request| match request {
        ControllerRequest::ElectAllLeaders(kind) => *kind == ElectionKind::Unclean,
        ControllerRequest::ElectLeaders(it) if it.kind == ElectionKind::Unclean => {
            let mut topics = it.partitions.iter();
            topics.any(|(name, indexes)| name == topic && indexes.contains(&partition.partition_id))
        }
        _ => false,
    })
}

fn can_lead(change: &Change<'_>, old: &PartitionRecord, new: &PartitionRecord, id: i32) -> bool {
    new.replicas.contains(&id) && change.before.can_lead(old, id) && !change.may_deactivate(id)
}

#[derive(Clone, Debug, Default)]
pub(crate) struct PartitionsHaveLeaders {
    /// By topic and index, for the partitions without a leader.
    last_leaders: BTreeMap<(Uuid, i32), LastLeader>,
}

/// The last leader of a partition, and the state in which it lost the leadership.
#[derive(Clone, Copy, Debug)]
struct LastLeader {
    id: i32,
    had_elr: bool,
    was_stored: bool,
}

impl Promise for PartitionsHaveLeaders {
    const CHECK: Check = Check {
        id: "PART-2",
        statement: "When a partition loses its leader, or a broker is unfenced, a member of the ISR that can lead is elected at \
            once. With an empty ISR, the same holds for the ELR. If both are empty, the last leader is elected when it is unfenced.",
        details: "",
        source: "KIP-631; KIP-966",
        input: "a partition whose leader is fenced, or that has none",
    };

    fn on_change(&mut self, _cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        if let Some((old, new)) = change.partition()
            && old.leader != new.leader
        {
            let key = (new.topic_id, new.partition_id);
            if new.leader == NO_LEADER {
                let last = LastLeader {
                    id: old.leader,
                    had_elr: change.before.is_elr_enabled(),
                    was_stored: is_last_known(new, old.leader),
                };
                self.last_leaders.insert(key, last);
            } else {
                self.last_leaders.remove(&key);
            }
        }
        Ok(())
    }

    fn on_operations(
        &mut self,
        cx: &mut Context<'_>,
        operations: &Operations<'_>,
    ) -> Result<(), Breach> {
        let after = operations.after;
        for (_, old, new) in operations.partitions() {
            cx.coverage.mark_if(old.leader != new.leader);
            if new.leader != NO_LEADER {
                continue;
            }
            self.check_last_leader(cx, operations, new)?;
            let candidates = if new.isr.is_empty() {
                elr(new)
            } else {
                &new.isr
            };
            for &id in candidates.iter().filter(|id| after.can_lead(new, **id)) {
                let has_unfenced = operations.has_unfenced(new, id);
                if old.leader == NO_LEADER && !has_unfenced {
                    continue;
                }
                if !has_unfenced && operations.has_deposed(new, id) {
                    cx.excuse(Skip::FailedLeader);
                } else if operations.has_moved_while_offline(new, id) {
                    cx.excuse(Skip::ReplicaCameOnline);
                } else {
                    return Err(Breach::CandidateNotElected {
                        subject: after.describe_replica(new, id),
                        offset: operations.offset,
                    });
                }
            }
        }
        Ok(())
    }
}

impl PartitionsHaveLeaders {
    fn check_last_leader(
        &self,
        cx: &mut Context<'_>,
        operations: &Operations<'_>,
        partition: &PartitionRecord,
    ) -> Result<(), Breach> {
        let after = operations.after;
        let last = self
            .last_leaders
            .get(&(partition.topic_id, partition.partition_id));
        let Some(last) = last.filter(|last| {
            partition.isr.is_empty()
                && elr(partition).is_empty()
                && operations.has_unfenced(partition, last.id)
                && after.can_lead(partition, last.id)
        }) else {
            return Ok(());
        };
        let is_forgotten =
            last.was_stored && !is_last_known(partition, last.id) || !after.is_elr_enabled();
        if cx.excuse_if(is_forgotten, Skip::ForgottenLeader)
            || cx.excuse_if(
                operations.has_moved_while_offline(partition, last.id),
                Skip::ReplicaCameOnline,
            )
        {
            return Ok(());
        }
        let (subject, offset) = (
            after.describe_replica(partition, last.id),
            operations.offset,
        );
        Err(if last.had_elr {
            Breach::CandidateNotElected { subject, offset }
        } else {
            Breach::OfflineBeforeElr { subject, offset }
        })
    }
}

fn is_last_known(partition: &PartitionRecord, id: i32) -> bool {
    partition.last_known_elr.as_deref() == Some(&[id])
}
