//! DUR-1.

use super::logs::Logs;
use super::{Breach, Checker, Observation, Observed};

/// Before a process sends a message, the facts in the message must be durable: the vote and the epoch in
/// quorum-state, and the batches that it appended to its log.
///
/// Batches that a process *finds* in its log are excluded, because Kafka does not sync them again (see [`super`]).
#[derive(Clone, Debug, Default)]
pub struct AcknowledgedIsDurable;

impl Checker for AcknowledgedIsDurable {
    fn id(&self) -> &'static str {
        "DUR-1"
    }

    fn sentence(&self) -> &'static str {
        "A process acknowledges a vote or appended records only when they are durable, except for records \
                that it found in its log at start."
    }

    fn source(&self) -> &'static str {
        "KIP-595; 4.4:raft/src/main/java/org/apache/kafka/raft/FileQuorumStateStore.java, KafkaRaftClient.java (log.flush); TLA+: CommittedIsDurable"
    }

    #[inline]
    fn check(&mut self, _: &Logs, seen: &Observation<'_>) -> Result<(), Breach> {
        match seen.what {
            Observed::NotDurable(what) => Err(Breach::NotDurable { what }),
            _ => Ok(()),
        }
    }
}
