//! BRK-6: a broker that is fenced or shutting down takes on no partitions.

use records::metadata::{MetadataRecord, PartitionRecord};

use super::{Check, Fact, Promise, judge_change};
use crate::metadata_facts::{Change, Operations, is_unmarked_cancellation};
use crate::{Breach, Context, Coverage, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct InactiveBrokersStayOut;

impl Promise for InactiveBrokersStayOut {
    const CHECK: Check = Check {
        id: "BRK-6",
        statement: "A broker that is fenced or in a controlled shutdown joins no ISR. One in a controlled shutdown gives up its \
            leaderships, and gets no new ones.",
        source: "KIP-841",
        input: "a new partition, or a change of one",
    };

    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::Change(change) => {
                let (old, new) = match (change.record, change.partition()) {
                    (MetadataRecord::Partition(new), _) => (None, new),
                    (_, Some((old, new))) if is_unmarked_cancellation(old, new) => {
                        cx.excuse_if(!change.before.is_active(new.isr[0]), Skip::Cancellation);
                        return Ok(());
                    }
                    (_, Some((old, new))) => (Some(old), new),
                    _ => return Ok(()),
                };
                cx.coverage.mark();
                judge_change(cx.coverage, change, |coverage, change| {
                    check_partition(coverage, change, old, new)
                })
            }
            Fact::Operations(operations) => check_shutdowns(operations),
            _ => Ok(()),
        }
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
    let elected = before
        .broker(new.leader)
        .filter(|_| old.is_none_or(|old| old.leader != new.leader));
    if let Some(broker) = elected.filter(|broker| broker.in_controlled_shutdown) {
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

fn check_shutdowns(operations: &Operations<'_>) -> Result<(), Breach> {
    let after = operations.after;
    for id in operations.shutting_down() {
        if let Some((_, _, new)) = operations.partitions().find(|(_, _, new)| new.leader == id) {
            return Err(Breach::LeadsInShutdown {
                subject: after.describe_replica(new, new.leader),
                offset: operations.offset,
            });
        }
    }
    Ok(())
}
