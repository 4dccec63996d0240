//! LDR-4: a leader resigns when it loses its majority or is removed from the voters.

use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;

use super::{Check, Fact, Promise};
use crate::observation::{AdminChange, AdminOutcome, Leadership};
use crate::{Breach, Context, Skip};

/// Checks LDR-4. The leader resets its check-quorum timer (1.5 fetch timeouts) once a majority has fetched, so up to two timer periods
/// can pass before it resigns. A paused process also needs time to notice that the timer has expired.
#[derive(Clone, Debug, Default)]
pub(crate) struct CheckQuorum {
    /// For each leader, its epoch and the number of consecutive observations in which its resignation was overdue.
    overdue: BTreeMap<NodeId, (i32, u32)>,
    /// The voter that each pending request removes, by request number.
    removals: BTreeMap<u32, NodeId>,
    /// Nodes whose removal was confirmed to the client. Only these must resign: Kafka's leader does not if the request timed out.
    removed_voters: BTreeSet<NodeId>,
}

/// This many consecutive overdue observations are a violation. There is at most one observation per [`CHECK_INTERVAL_MS`].
const MAX_OVERDUE_OBSERVATIONS: u32 = 4;
/// The minimum time between two observations of a leader.
pub const CHECK_INTERVAL_MS: u64 = 500;

impl Promise for CheckQuorum {
    const CHECK: Check = Check {
        id: "LDR-4",
        statement: "A leader resigns if no majority of the voters has fetched from it for three fetch timeouts, and if it was \
            removed from the voters.",
        details: "Its time limit is checked twice a second, and includes slack: Kafka resigns after 1.5 fetch timeouts.",
        source: "KIP-595 (check quorum); KAFKA-15489; 4.4:raft/src/main/java/org/apache/kafka/raft/LeaderState.java",
        input: "a leader",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let leadership = match *fact {
            Fact::Leading(leadership) => leadership,
            Fact::ChangeRequested { number, change } => {
                if let AdminChange::RemoveVoter(key) = change {
                    self.removals.insert(number, key.id);
                }
                return Ok(());
            }
            Fact::ChangeAnswered { number, outcome } => {
                let removal = self.removals.remove(&number);
                // A deposed leader cannot know of a removal that its successor has confirmed.
                let confirmed =
                    removal.filter(|id| *id == cx.node && outcome == AdminOutcome::Confirmed);
                self.removed_voters.extend(confirmed);
                return Ok(());
            }
            _ => return Ok(()),
        };
        let Leadership {
            epoch,
            unheard_for,
            limit,
            is_voter,
        } = leadership;
        cx.coverage.mark();

        if is_voter {
            self.removed_voters.remove(&cx.node);
        }
        let is_removed = self.removed_voters.contains(&cx.node);
        if unheard_for <= limit && !is_removed {
            cx.excuse_if(!is_voter, Skip::UnconfirmedRemoval);
            self.overdue.remove(&cx.node);
            return Ok(());
        }
        let count = match self.overdue.get(&cx.node) {
            Some((last_epoch, count)) if *last_epoch == epoch => count + 1,
            _ => 1,
        };
        self.overdue.insert(cx.node, (epoch, count));
        if count < MAX_OVERDUE_OBSERVATIONS {
            return Ok(());
        }
        if is_removed {
            return Err(Breach::RemovedLeaderStays { epoch });
        }
        Err(Breach::UnheardLeaderStays {
            epoch,
            millis: unheard_for.as_millis(),
        })
    }
}

#[cfg(test)]
mod tests {
    use determinism::Time;
    use records::ReplicaKey;

    use super::*;
    use crate::Observed;
    use crate::test_harness::Harness;

    fn leading(epoch: i32, unheard_seconds: u64, is_voter: bool) -> Observed<'static> {
        Observed::Leading(Leadership {
            epoch,
            unheard_for: Time::from_secs(unheard_seconds),
            limit: Time::from_secs(6),
            is_voter,
        })
    }

    #[test]
    fn a_leader_without_fetches_from_a_majority_must_resign() {
        let mut harness = Harness::<CheckQuorum>::default();
        let mut observe = |epoch, seconds| harness.observe(1, leading(epoch, seconds, true));
        for _ in 1..MAX_OVERDUE_OBSERVATIONS {
            assert_eq!(observe(1, 7), Ok(()));
        }
        assert_eq!(observe(1, 2), Ok(()), "a majority is back");
        for _ in 1..MAX_OVERDUE_OBSERVATIONS {
            assert_eq!(observe(1, 7), Ok(()));
        }
        assert_eq!(observe(2, 7), Ok(()), "another epoch");
        for _ in 2..MAX_OVERDUE_OBSERVATIONS {
            assert_eq!(observe(2, 7), Ok(()));
        }
        assert!(observe(2, 7).is_err());
    }

    #[test]
    fn a_removed_leader_must_resign() {
        let mut harness = Harness::<CheckQuorum>::default();
        let leading = |is_voter| leading(1, 0, is_voter);
        let number = 5;
        for _ in 0..MAX_OVERDUE_OBSERVATIONS {
            harness.accept(1, leading(false)); // the removal is not confirmed
        }
        harness.request(
            number,
            &AdminChange::RemoveVoter(ReplicaKey::of_node(NodeId(1))),
        );
        let answer = AdminOutcome::Confirmed;
        harness.accept(1, Observed::Answered { number, answer });
        for _ in 1..MAX_OVERDUE_OBSERVATIONS {
            harness.accept(1, leading(false));
        }
        harness.reject(1, leading(false));
        harness.accept(1, leading(true)); // the voter was added again
    }
}
