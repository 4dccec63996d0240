//! LIN-1: the responses to admin requests agree with the committed log.

use crate::history::History;
use crate::inspection::Inspection;
use crate::{Breach, Checker, Context, Observed};

/// A change that was confirmed must be committed, and a change that was refused must never be committed.
///
/// After an inconclusive response, such as a timeout, the change may or may not be committed. A refused change may still
/// be committed if another request contained the same change.
#[derive(Clone, Debug, Default)]
pub struct ResponsesMatchLog(pub(crate) History);

impl Checker for ResponsesMatchLog {
    const ID: &str = "LIN-1";
    const STATEMENT: &str = "A change that was confirmed to an administrator is committed, and a change that was refused is never \
        committed.";
    const SOURCE: &str = "KIP-853; KIP-584; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/AddVoterHandler.java";
    const EXERCISED_BY: &str = "a confirmed or refused change of voters, features or topics";

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        self.0.observe(cx, event)
    }

    #[inline]
    fn inspect(&mut self, _: &mut Context<'_>, event: &Inspection<'_>) -> Result<(), Breach> {
        self.0.inspect(event);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use records::{NodeId, ReplicaKey, Uuid};

    use super::ResponsesMatchLog;
    use crate::observation::{AdminChange, AdminOutcome, Observed};
    use crate::testing::{Harness, voters};

    fn key(id: i32) -> ReplicaKey {
        ReplicaKey::new(NodeId(id), Uuid::ZERO)
    }

    /// An administrator adds voter 3, and the response (`Answered`) has the outcome `answer`. Returns the first violation.
    fn add_voter(answer: AdminOutcome, commits_before_response: bool) -> Result<(), String> {
        let mut harness = Harness::<ResponsesMatchLog>::default();
        harness.observe(1, Observed::Appended(&voters(0, 1, &[1, 2])))?;
        harness.observe(1, Observed::HighWatermark(1))?;
        harness.request(7, &AdminChange::AddVoter(key(3)));
        harness.observe(1, Observed::Appended(&voters(1, 1, &[1, 2, 3])))?;
        if commits_before_response {
            harness.observe(1, Observed::HighWatermark(2))?;
        }
        let number = 7;
        harness.observe(1, Observed::Answered { number, answer })?;
        harness.observe(1, Observed::HighWatermark(2))
    }

    #[test]
    fn a_confirmation_requires_a_commit_and_a_refusal_forbids_it() {
        assert_eq!(add_voter(AdminOutcome::Confirmed, true), Ok(()));
        assert!(add_voter(AdminOutcome::Confirmed, false).is_err());
        for is_committed in [false, true] {
            assert!(add_voter(AdminOutcome::Refused, is_committed).is_err());
            assert_eq!(add_voter(AdminOutcome::INCONCLUSIVE, is_committed), Ok(()));
        }
    }

    #[test]
    fn an_earlier_change_is_not_attributed_to_a_refused_request() {
        let mut harness = Harness::<ResponsesMatchLog>::default();
        for batch in [voters(0, 1, &[1, 2]), voters(1, 1, &[1])] {
            harness.append(1, &batch);
        }
        harness.accept(1, Observed::HighWatermark(2));
        let number = 1;
        harness.request(number, &AdminChange::RemoveVoter(key(2)));
        let answer = AdminOutcome::Refused;
        harness.accept(1, Observed::Answered { number, answer });
    }
}
