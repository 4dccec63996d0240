//! DUR-2: the election state and the log end offset in memory match the durable files.

use super::{Check, Fact, Promise};
use crate::observation::ElectionState;
use crate::{Breach, Context};

/// Checks that the epoch, the leader, the vote and the log end offset of a process are the same in memory and on disk.
#[derive(Clone, Debug, Default)]
pub(crate) struct MemoryIsStored;

impl Promise for MemoryIsStored {
    const CHECK: Check = Check {
        id: "DUR-2",
        statement: "The epoch, the leader, the vote and the log end offset of a process are the same in its memory and in its \
            files.",
        details: "",
        source: "KIP-595; 4.4:raft/src/main/java/org/apache/kafka/raft/QuorumState.java (durableTransitionTo)",
        input: "a process with a quorum-state file",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::ElectionState { memory, files } = *fact else {
            return Ok(());
        };
        cx.coverage.mark();
        let (epoch, stored) = (memory.epoch, files.epoch);
        if epoch != stored {
            return Err(Breach::EpochNotStored { epoch, stored });
        }
        let (leader, stored) = (memory.leader, files.leader);
        if leader != stored {
            return Err(Breach::LeaderNotStored {
                epoch,
                leader,
                stored,
            });
        }
        let voted = |state: ElectionState| state.voted.map(|key| key.id);
        // quorum-state contains no directory id while kraft.version is 0.
        let directory = |state: ElectionState| state.voted.and_then(|key| key.directory_id);
        let directory_differs = directory(files).is_some() && directory(files) != directory(memory);
        let (vote, stored) = (voted(memory), voted(files));
        if vote != stored || directory_differs {
            return Err(Breach::VoteNotStored {
                epoch,
                vote,
                stored,
            });
        }
        let (end, stored) = (memory.log_end, files.log_end);
        if end != stored {
            return Err(Breach::LogEndNotStored { end, stored });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use records::{NodeId, ReplicaKey, Uuid};

    use super::{ElectionState, MemoryIsStored};
    use crate::Observed;
    use crate::test_harness::Harness;

    #[test]
    fn each_difference_between_memory_and_disk_is_a_violation() {
        let directory = Uuid::from_bytes([3; 16]);
        let memory = ElectionState {
            epoch: 4,
            leader: None,
            voted: Some(ReplicaKey::new(NodeId(2), directory)),
            log_end: 9,
        };
        let observe = |files| {
            let event = Observed::Beliefs { memory, files };
            Harness::<MemoryIsStored>::default().observe(1, event)
        };
        assert_eq!(observe(memory), Ok(()));
        let without_directory = Some(ReplicaKey::of_node(NodeId(2)));
        let voted = |voted| ElectionState { voted, ..memory };
        assert_eq!(observe(voted(without_directory)), Ok(()));
        let other = ReplicaKey::new(NodeId(2), Uuid::from_bytes([4; 16]));
        for files in [
            ElectionState { epoch: 3, ..memory },
            ElectionState {
                leader: Some(NodeId(1)),
                ..memory
            },
            voted(None),
            voted(Some(other)),
            ElectionState {
                log_end: 8,
                ..memory
            },
        ] {
            assert!(observe(files).is_err(), "{files:?}");
        }
    }
}
