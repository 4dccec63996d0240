//! LDR-1: Raft's election safety property.

use std::collections::BTreeMap;

use node::HandledRequest;
use records::NodeId;

use super::{Check, Fact, Promise};
use crate::{Breach, Context, Skip, Unhashed};

/// There must be at most one leader in each epoch, and each node must have at most one durable vote in each epoch.
#[derive(Clone, Debug, Default)]
pub(crate) struct SingleLeader {
    leaders: BTreeMap<i32, NodeId>,
    /// The latest durable vote of each node: the epoch and the candidate.
    votes: BTreeMap<NodeId, (i32, NodeId)>,
    /// The nodes whose file still has that vote, and whether each has just started. A running node may drop it once it knows the leader.
    stored: BTreeMap<NodeId, bool>,
    /// The epoch of each vote that a node need not keep, and why, until the node's next process has read its file.
    released: Unhashed<BTreeMap<NodeId, (i32, Skip)>>,
}

impl SingleLeader {
    /// `epoch` and `voted` are what a power loss during a sync has left in `quorum-state`.
    fn forget_unsynced_vote(&mut self, cx: &mut Context<'_>, epoch: i32, voted: Option<NodeId>) {
        let is_undone = |vote: &(i32, NodeId)| vote.0 > epoch || vote.0 == epoch && voted.is_none();
        if cx.excuse_if(
            self.votes.get(&cx.node).is_some_and(is_undone),
            Skip::InterruptedSync,
        ) {
            self.votes.remove(&cx.node);
            self.stored.remove(&cx.node);
        }
    }
}

impl Promise for SingleLeader {
    const CHECK: Check = Check {
        id: "LDR-1",
        statement: "Each epoch has at most one leader, and each replica has at most one durable vote per epoch, which \
            survives a restart.",
        details: "",
        source: "Raft §5.2 (election safety); KIP-595; Kafka's raft simulation: SingleLeader",
        input: "a leader or a vote",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let node = cx.node;
        match *fact {
            Fact::DiskReplaced => {
                if let Some((epoch, _)) = self.votes.remove(&node) {
                    self.released.insert(node, (epoch, Skip::ReplacedDisk));
                }
                self.stored.remove(&node);
            }
            Fact::SyncInterrupted {
                election: Some((epoch, voted)),
            } => self.forget_unsynced_vote(cx, epoch, voted),
            Fact::Started => match (self.stored.get_mut(&node), self.votes.get(&node)) {
                (Some(is_new), _) => *is_new = true,
                (None, Some((epoch, _))) => {
                    _ = self.released.insert(node, (*epoch, Skip::DroppedVote));
                }
                (None, None) => {}
            },
            Fact::Election { epoch, voted: None } => {
                if let Some((vote_epoch, skip)) = self.released.remove(&node) {
                    cx.excuse_if(vote_epoch == epoch, skip);
                }
                let is_new = self.stored.remove(&node) == Some(true);
                if is_new && self.votes.get(&node).is_some_and(|vote| vote.0 == epoch) {
                    return Err(Breach::VoteForgotten {
                        subject: format!("the vote of epoch {epoch}"),
                        offset: cx.logs.end_on(node),
                    });
                }
            }
            Fact::Leads(epoch) => {
                cx.coverage.mark();
                let first = *self.leaders.entry(epoch).or_insert(node);
                if first != node {
                    return Err(Breach::TwoLeaders {
                        epoch,
                        first,
                        second: node,
                    });
                }
            }
            Fact::Election {
                epoch,
                voted: Some(voted),
            } => {
                cx.coverage.mark();
                self.stored.insert(node, false);
                self.released.remove(&node);
                if let Some((previous_epoch, first)) = self.votes.insert(node, (epoch, voted))
                    && previous_epoch == epoch
                    && first != voted
                {
                    return Err(Breach::TwoVotes {
                        node,
                        epoch,
                        first,
                        second: voted,
                    });
                }
            }
            // A second vote can be granted without being stored.
            Fact::RaftRequest {
                process, request, ..
            } => {
                cx.coverage
                    .mark_if(request.is_granted && request.candidate.is_some());
                let vote = process.voted_key().map(|key| key.id);
                return check_grant(node, request, process.epoch(), vote);
            }
            _ => {}
        }
        Ok(())
    }
}

/// Compares a granted vote with the vote that the replica has recorded for its epoch.
fn check_grant(
    node: NodeId,
    request: &HandledRequest,
    epoch: i32,
    voted: Option<NodeId>,
) -> Result<(), Breach> {
    match voted.zip(request.candidate) {
        Some((first, second))
            if request.is_granted && request.epoch >= Some(epoch) && first != second =>
        {
            Err(Breach::TwoVotes {
                node,
                epoch,
                first,
                second,
            })
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::{Breach, HandledRequest, NodeId, SingleLeader, check_grant};
    use crate::Observed;
    use crate::test_harness::Harness;

    fn election(epoch: i32, voted: Option<i32>) -> Observed<'static> {
        Observed::Election {
            epoch,
            voted: voted.map(NodeId),
        }
    }

    #[test]
    fn a_vote_may_be_dropped_by_a_running_process_but_not_by_a_restart() {
        for (between, epoch, is_valid) in [
            (vec![], 3, true),
            (vec![Observed::Started], 3, false),
            (vec![Observed::Started], 4, true),
            (vec![Observed::Started, election(3, Some(2))], 3, true),
            (vec![election(3, None), Observed::Started], 3, true),
            (vec![Observed::DiskReplaced, Observed::Started], 3, true),
        ] {
            let mut harness = Harness::<SingleLeader>::default();
            harness.accept(1, election(3, Some(2)));
            for event in between {
                harness.accept(1, event);
            }
            assert_eq!(harness.observe(1, election(epoch, None)).is_ok(), is_valid);
        }
    }

    #[test]
    fn granting_a_second_vote_without_storing_it_is_a_violation() {
        let (node, first, second) = (NodeId(1), NodeId(2), NodeId(3));
        let check = |candidate, is_granted| {
            let mut request = HandledRequest::new(raft::message::ApiKey::Vote);
            (request.epoch, request.candidate, request.is_granted) =
                (Some(4), candidate, is_granted);
            check_grant(node, &request, 4, Some(first))
        };
        assert_eq!(
            check(Some(second), true),
            Err(Breach::TwoVotes {
                node,
                epoch: 4,
                first,
                second
            })
        );
        assert_eq!(check(Some(second), false), Ok(()));
        assert_eq!(check(Some(first), true), Ok(()));
        assert_eq!(check(None, true), Ok(()), "a pre-vote is not binding");
    }

    #[test]
    fn two_leaders_in_one_epoch_are_a_violation() {
        let mut harness = Harness::<SingleLeader>::default();
        harness.accept(1, Observed::Leads(3));
        harness.accept(2, Observed::Leads(4));
        harness.accept(1, Observed::Leads(3));
        harness.reject(2, Observed::Leads(3));
    }

    #[test]
    fn two_votes_in_one_epoch_are_a_violation() {
        let vote = |epoch, node| election(epoch, Some(node));
        let mut harness = Harness::<SingleLeader>::default();
        harness.accept(1, vote(3, 2));
        harness.accept(1, vote(3, 2));
        harness.accept(1, vote(4, 3));
        harness.accept(1, Observed::DiskReplaced);
        harness.accept(1, vote(4, 2));
        harness.reject(1, vote(4, 1));
    }
}
