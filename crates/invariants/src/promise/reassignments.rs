//! PART-3 and PART-4: where the replicas of a partition are, and when a reassignment ends.

use records::metadata::PartitionRecord;

use super::{Check, Promise};
use crate::metadata_facts::{
    Change, elr, first_missing, has_unclean_election, is_unmarked_cancellation,
};
use crate::{Breach, Context, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct ReassignmentsAreSafe;

impl Promise for ReassignmentsAreSafe {
    const CHECK: Check = Check {
        id: "PART-3",
        statement: "A partition's replicas are on distinct brokers, and a new one is on a registered broker. A reassignment removes \
            replicas in a new leader epoch, and only when the added ones are in sync, or all remaining ones if it lowers the replication \
            factor. A cancellation that leaves no replica in sync is an unclean election.",
        details: "",
        source: "KIP-455; KIP-704",
        input: "a new partition, or a reassignment",
    };

    fn on_change(&mut self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        let Some((old, new)) = change.written_partition() else {
            return Ok(());
        };
        if old.is_some_and(|old| old.replicas == new.replicas) {
            return Ok(());
        }
        cx.coverage.mark();
        let is_misplaced = |(index, id): &(usize, &i32)| {
            let is_new = old.is_none_or(|old| !old.replicas.contains(id));
            new.replicas[..*index].contains(id) || is_new && change.before.broker(**id).is_none()
        };
        if let Some((_, id)) = new.replicas.iter().enumerate().find(is_misplaced) {
            return Err(Breach::ReplicaMisplaced {
                subject: change.after.describe_replica(new, *id),
                offset: change.offset,
            });
        }
        old.map_or(Ok(()), |old| check_removal(cx, change, old, new))
    }
}

fn check_removal(
    cx: &mut Context<'_>,
    change: &Change<'_>,
    old: &PartitionRecord,
    new: &PartitionRecord,
) -> Result<(), Breach> {
    let (offset, describe) = (change.offset, |id| change.after.describe_replica(new, id));
    let Some(removed) = first_missing(&old.replicas, &new.replicas) else {
        return Ok(());
    };
    if new.leader_epoch == old.leader_epoch {
        return Err(Breach::RemovedWithinLeaderEpoch {
            subject: describe(removed),
            offset,
        });
    }
    if is_unmarked_cancellation(old, new)
        && !cx.excuse_if(
            elr(old).contains(&new.isr[0]),
            Skip::EligibleAfterCancellation,
        )
    {
        return Err(Breach::CancelledOutOfSync {
            subject: describe(new.isr[0]),
            offset,
        });
    }
    let original: Vec<i32> = old
        .replicas
        .iter()
        .copied()
        .filter(|id| !old.adding_replicas.contains(id))
        .collect();
    // A cancellation removes only the replicas that were being added.
    if first_missing(&original, &new.replicas).is_none() {
        return Ok(());
    }
    let is_required = |id: &&i32| !original.contains(id) || new.replicas.len() < original.len();
    match new
        .replicas
        .iter()
        .filter(is_required)
        .find(|id| !new.isr.contains(id))
    {
        Some(id) if !cx.excuse_if(has_unclean_election(old, new), Skip::OverwrittenIsr) => {
            Err(Breach::ReassignmentEndsEarly {
                subject: describe(*id),
                offset,
            })
        }
        _ => Ok(()),
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct ReassignmentsEnd;

impl Promise for ReassignmentsEnd {
    const CHECK: Check = Check {
        id: "PART-4",
        statement: "A reassignment that does not lower the replication factor ends as soon as the added replicas are in sync.",
        details: "It needs `pedantic`.",
        source: "KIP-455; KIP-860",
        input: "`pedantic`, and a reassignment",
    };

    fn on_change(&mut self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        let Some((old, new)) = change.partition() else {
            return Ok(());
        };
        cx.coverage.mark_if(!old.adding_replicas.is_empty());
        let (adding, removing) = (&new.adding_replicas, &new.removing_replicas);
        let is_ready = !adding.is_empty()
            && adding.len() >= removing.len()
            && adding
                .iter()
                .all(|id| new.isr.contains(id) && !removing.contains(id));
        if is_ready && !cx.excuse_if(new.leader != old.leader, Skip::ElectionInReassignment) {
            return Err(Breach::ReassignmentWaits {
                subject: change.after.describe(new),
                offset: change.offset,
            });
        }
        Ok(())
    }
}
