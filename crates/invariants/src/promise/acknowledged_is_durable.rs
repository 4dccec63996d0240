//! Invariant DUR-1: a process acknowledges only votes and records that are durable.

use node::HandledRequest;
use records::NodeId;

use super::{Check, Fact, Promise};
use crate::{Breach, Context};

/// Checks that the vote, the epoch and all appended batches are durable before a process sends a message.
///
/// Batches that a process finds in its log at startup are excluded, because Kafka does not sync them again (see the [crate](crate)).
#[derive(Clone, Debug, Default)]
pub(crate) struct AcknowledgedIsDurable;

impl Promise for AcknowledgedIsDurable {
    const CHECK: Check = Check {
        id: "DUR-1",
        statement: "A process records each vote that it grants. It continues only once its election state and its \
            appended records are durable, except for records that it found in its log at start.",
        details: "That a granted vote is recorded is a strict property.",
        source: "KIP-595; 4.4:raft/src/main/java/org/apache/kafka/raft/FileQuorumStateStore.java, KafkaRaftClient.java \
            (log.flush); TLA+: CommittedIsDurable",
        input: "a process that writes to its disk",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::NotDurable(what) => {
                cx.coverage.mark();
                Err(Breach::NotDurable { what })
            }
            Fact::RaftRequest {
                process, request, ..
            } => {
                cx.coverage.mark_if(request.is_granted);
                let stored = process.voted_key().map(|key| key.id);
                check_vote_recorded(request, process.epoch(), stored)
            }
            _ => Ok(()),
        }
    }
}

/// Checks that a replica that grants a vote also records one. `epoch` and `stored` are its in-memory epoch and vote afterwards.
/// Other invariants compare the recorded vote with the `quorum-state` file (DUR-2) and with the candidate (LDR-1).
fn check_vote_recorded(
    request: &HandledRequest,
    epoch: i32,
    stored: Option<NodeId>,
) -> Result<(), Breach> {
    let vote = request
        .candidate
        .filter(|_| request.is_granted && request.epoch >= Some(epoch));
    if vote.is_some() && stored.is_none() {
        return Err(Breach::VoteNotStored {
            epoch,
            vote,
            stored,
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use raft::message::ApiKey;

    use super::*;

    #[test]
    fn a_granted_vote_is_recorded_until_the_next_epoch() {
        let mut vote = HandledRequest::new(ApiKey::Vote);
        (vote.epoch, vote.candidate) = (Some(5), Some(NodeId(2)));
        assert!(check_vote_recorded(&vote, 5, None).is_ok());
        vote.is_granted = true;
        assert!(check_vote_recorded(&vote, 5, Some(NodeId(2))).is_ok());
        assert!(check_vote_recorded(&vote, 6, None).is_ok());
        assert!(check_vote_recorded(&vote, 5, None).is_err());
        assert!(check_vote_recorded(&vote, 4, None).is_err());
    }
}
