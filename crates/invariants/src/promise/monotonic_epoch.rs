//! LDR-2: the epoch of a replica never decreases.

use std::collections::BTreeMap;

use records::NodeId;

use super::{Check, Fact, Promise};
use crate::{Breach, Context, Skip, Unhashed};

/// The epoch of a replica must never decrease, in memory or on disk.
#[derive(Clone, Debug, Default)]
pub(crate) struct MonotonicEpoch {
    in_memory: BTreeMap<NodeId, i32>,
    on_disk: BTreeMap<NodeId, i32>,
    /// The epoch of each node before its files were changed, until its next process shows one.
    replaced: Unhashed<BTreeMap<NodeId, i32>>,
}

impl Promise for MonotonicEpoch {
    const CHECK: Check = Check {
        id: "LDR-2",
        statement: "The epoch of a replica never decreases, in memory or on disk.",
        details: "",
        source: "Raft §5.1; KIP-595; Kafka's raft simulation: MonotonicEpoch",
        input: "a second epoch or a restart",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let node = cx.node;
        let (location, epochs, epoch) = match *fact {
            Fact::DiskReplaced => {
                self.in_memory.remove(&node);
                self.replaced.extend(self.on_disk.remove_entry(&node));
                return Ok(());
            }
            Fact::SyncInterrupted {
                election: Some((epoch, _)),
            } => {
                let before = self.on_disk.insert(node, epoch);
                self.in_memory.insert(node, epoch);
                cx.excuse_if(before > Some(epoch), Skip::InterruptedSync);
                return Ok(());
            }
            Fact::Epoch(epoch) => ("memory", &mut self.in_memory, epoch),
            Fact::Election { epoch, .. } => ("quorum-state", &mut self.on_disk, epoch),
            _ => return Ok(()),
        };
        let previous = epochs.insert(node, epoch);
        cx.coverage.mark_if(previous.is_some());
        cx.excuse_if(
            self.replaced.remove(&node) > Some(epoch),
            Skip::ReplacedDisk,
        );
        match previous {
            Some(previous) if previous > epoch => Err(Breach::EpochDecreased {
                place: location,
                from: previous,
                to: epoch,
            }),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::MonotonicEpoch;
    use crate::Observed;
    use crate::test_harness::Harness;

    #[test]
    fn the_epoch_must_not_decrease_in_memory_or_on_disk() {
        let mut harness = Harness::<MonotonicEpoch>::default();
        let on_disk = |epoch| Observed::Election { epoch, voted: None };
        harness.accept(1, Observed::Epoch(3));
        harness.accept(2, Observed::Epoch(1));
        harness.accept(1, on_disk(2));
        harness.reject(1, on_disk(1));
        harness.accept(1, Observed::Started);
        harness.reject(1, Observed::Epoch(2)); // a restart must not lower the epoch
        harness.accept(1, Observed::DiskReplaced);
        harness.accept(1, Observed::Epoch(0));
    }
}
