//! BRK-6: a broker that is fenced or shutting down takes on no partitions.

use records::metadata::{MetadataRecord, PartitionRecord};

use super::{Check, Promise, judge_change};
use crate::metadata_facts::{Change, Operations, is_unmarked_cancellation};
use crate::{Breach, Context, Coverage, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct InactiveBrokersStayOut;

impl Promise for InactiveBrokersStayOut {
    const CHECK: Check = Check {
        id: "BRK-6",
        statement: "A broker that is fenced or in a controlled shutdown joins no ISR. One in a controlled shutdown gives up its \
            leaderships, and gets no new ones.",
        details: "",
        source: "KIP-841",
        input: "a new partition, or a change of one",
    };

    fn on_change(&mut self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        let Some((old, new)) = change.written_partition() else {
            return Ok(());
        };
        if old.is_some_and(|old| is_unmarked_cancellation(old, new)) {
            cx.excuse_if(!change.before.is_active(new.isr[0]), Skip::Cancellation);
            return Ok(());
        }
        cx.coverage.mark();
        judge_change(cx.coverage, change, |coverage, change| {
            check_partition(coverage, change, old, new)
        })
    }

    fn on_operations(
        &mut self,
        _cx: &mut Context<'_>,
        operations: &Operations<'_>,
    ) -> Result<(), Breach> {
        for id in operations.shutting_down() {
            if let Some((_, _, new)) = operations.partitions().find(|(_, _, new)| new.leader == id)
            {
                return Err(Breach::LeadsInShutdown {
                    subject: operations.after.describe_replica(new, id),
                    offset: operations.offset,
                });
            }
        }
        Ok(())
    }
}

fn check_partition(
    coverage: &mut Coverage,
    change: &Change<'_>,
    old: Option<&PartitionRecord>,
    new: &PartitionRecord,
) -> Result<(), Breach> {
    let (before, offset) = (change.before, change.offset);
    let is_new_member = |id: &i32| old.is_none_or(|old| !old.isr.contains(id));
    // BRK-3 reports a fenced leader.
    let mut followers = new.isr.iter().copied().filter(|id| *id != new.leader);
    if let Some(id) = followers.find(|id| is_new_member(id) && !before.is_active(*id)) {
        return Err(Breach::InactiveReplicaJoins {
            subject: change.after.describe_replica(new, id),
            offset,
        });
    }
    // The mark of a shutdown stays until the next registration, so it says nothing about a process that asks to serve again.
    let is_unfencing = |record: &MetadataRecord| matches!(record, MetadataRecord::BrokerRegistrationChange(record) if record.broker_id == new.leader && record.fenced < 0);
    if let Some(broker) = before.broker(new.leader)
        && broker.in_controlled_shutdown
        && old.is_none_or(|old| old.leader != new.leader)
    {
        if !(broker.fenced || change.may_come_with(is_unfencing) || change.may_replace(new.leader))
        {
            return Err(Breach::LeadsInShutdown {
                subject: change.after.describe_replica(new, new.leader),
                offset,
            });
        }
        coverage.excuse(Skip::ServesAgain);
    }
    Ok(())
}
