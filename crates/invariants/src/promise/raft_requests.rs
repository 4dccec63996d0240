//! RPC-1: raft validates the cluster id, the epoch and the receiver of each request, as the KIPs specify.

use std::cmp::Ordering;

use node::HandledRequest;
use raft::message::{ApiKey, Errors};
use records::{OffsetAndEpoch, ReplicaKey};

use super::{Check, Fact, Promise};
use crate::{Breach, Context, Coverage, Skip};

/// The errors that are allowed only when [`expected_error`] predicts them.
const VALIDATION_ERRORS: [Errors; 5] = [
    Errors::INCONSISTENT_CLUSTER_ID,
    Errors::FENCED_LEADER_EPOCH,
    Errors::UNKNOWN_LEADER_EPOCH,
    Errors::NOT_LEADER_OR_FOLLOWER,
    Errors::INVALID_VOTER_KEY,
];
/// Kafka can return these errors before it checks the epoch or the receiver's key.
const PRECHECK_ERRORS: [Errors; 2] = [Errors::INVALID_REQUEST, Errors::INCONSISTENT_VOTER_SET];

#[derive(Clone, Debug, Default)]
pub(crate) struct RequestsAreValidated;

/// The state of the receiving replica before it handles a request.
#[derive(Clone, Copy)]
struct Receiver {
    key: ReplicaKey,
    epoch: i32,
    is_leader: bool,
    /// The end of the replica's log, for checking a vote. `None` unless this request wins a new vote and the log is not empty.
    log_end: Option<OffsetAndEpoch>,
}

impl Promise for RequestsAreValidated {
    const CHECK: Check = Check {
        id: "RPC-1",
        statement: "Raft refuses a request if and only if its cluster, its epoch or its receiver is wrong. It grants no vote as a \
            leader, or to a candidate whose log is behind.",
        details: "A voter may repeat its stored vote, whatever the logs are by then.",
        source: "KIP-595; KIP-853; KIP-996",
        input: "a raft request",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let Fact::RaftRequest {
            process,
            request,
            epoch,
            was_leader,
            voted,
        } = *fact
        else {
            return Ok(());
        };
        let is_repeated =
            voted.is_some() && voted == request.candidate && request.epoch == Some(epoch);
        let (end, mut log_end) = (cx.logs.end_on(cx.node), None);
        if request.is_granted && end > 0 {
            let last_epoch = cx.logs.epoch_on(cx.node, end - 1);
            cx.excuse_if(last_epoch.is_none(), Skip::EmptyLog);
            log_end = last_epoch.map(|epoch| OffsetAndEpoch::new(end, epoch));
        }
        if cx.excuse_if(
            is_repeated && is_behind(request, log_end),
            Skip::RepeatedVote,
        ) {
            log_end = None;
        }
        let receiver = Receiver {
            key: ReplicaKey::new(cx.node, process.directory_id()),
            epoch,
            is_leader: was_leader,
            log_end,
        };
        cx.coverage.mark();
        check(cx.coverage, request, receiver)
    }
}

/// Whether the candidate's log ends before `log_end`.
fn is_behind(request: &HandledRequest, log_end: Option<OffsetAndEpoch>) -> bool {
    request.candidate_log.is_some() && request.candidate_log < log_end
}

fn check(
    coverage: &mut Coverage,
    request: &HandledRequest,
    receiver: Receiver,
) -> Result<(), Breach> {
    // A request without an immediate response was accepted.
    let (api, found) = (request.api, request.error.unwrap_or(Errors::NONE));
    match expected_error(request, receiver) {
        Some((expected, reason))
            if found != expected
                && (expected == Errors::INCONSISTENT_CLUSTER_ID
                    || !coverage
                        .excuse_if(PRECHECK_ERRORS.contains(&found), Skip::EarlierError)) =>
        {
            return Err(Breach::RequestNotRefused { api, found, reason });
        }
        None if VALIDATION_ERRORS.contains(&found) => {
            return Err(Breach::RequestRefused { api, found });
        }
        _ => {}
    }
    let reason = match request.candidate_log.filter(|_| request.is_granted) {
        Some(_) if is_behind(request, receiver.log_end) => {
            "the candidate's log is behind the voter's"
        }
        Some(_) if receiver.is_leader && request.epoch == Some(receiver.epoch) => {
            "the voter leads this epoch"
        }
        _ => return Ok(()),
    };
    Err(Breach::RequestNotRefused { api, found, reason })
}

/// The error that the request must get, and the reason; `None` if it passes validation.
fn expected_error(request: &HandledRequest, receiver: Receiver) -> Option<(Errors, &'static str)> {
    let is_election_api = matches!(
        request.api,
        ApiKey::Vote | ApiKey::BeginQuorumEpoch | ApiKey::EndQuorumEpoch
    );
    let is_misaddressed = request.receiver.is_some_and(|target| {
        target.id != receiver.key.id
            || (target.directory_id.is_some() && target.directory_id != receiver.key.directory_id)
    });
    let epoch_order = request.epoch.map(|epoch| epoch.cmp(&receiver.epoch));
    Some(match epoch_order {
        _ if request.is_of_other_cluster => {
            (Errors::INCONSISTENT_CLUSTER_ID, "it names another cluster")
        }
        Some(Ordering::Less) => (
            Errors::FENCED_LEADER_EPOCH,
            "its epoch is older than the receiver's",
        ),
        _ if is_misaddressed => (Errors::INVALID_VOTER_KEY, "it names another replica"),
        _ if is_election_api => return None,
        Some(Ordering::Greater) => (
            Errors::UNKNOWN_LEADER_EPOCH,
            "its epoch is newer than the receiver's",
        ),
        _ if !receiver.is_leader => (
            Errors::NOT_LEADER_OR_FOLLOWER,
            "the receiver is not the leader",
        ),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use records::{NodeId, Uuid};

    use super::*;
    use crate::Symptom::{RequestNotRefused, RequestRefused};

    const DIRECTORY: Uuid = Uuid::from_bytes([1; 16]);

    /// Node 1 follows in epoch 5, and its log ends at 10 in epoch 4.
    fn follower() -> Receiver {
        Receiver {
            key: ReplicaKey::new(NodeId(1), DIRECTORY),
            epoch: 5,
            is_leader: false,
            log_end: Some(OffsetAndEpoch::new(10, 4)),
        }
    }

    fn request(api: ApiKey, epoch: i32) -> HandledRequest {
        let mut request = HandledRequest::new(api);
        request.epoch = Some(epoch);
        request
    }

    #[test]
    fn a_validation_error_is_returned_exactly_when_its_condition_holds() {
        let vote_with = |change: fn(&mut HandledRequest)| {
            let mut vote = request(ApiKey::Vote, 6);
            change(&mut vote);
            vote
        };
        let symptom = |mut request: HandledRequest, error| {
            request.error = Some(error);
            check(&mut Coverage::default(), &request, follower())
                .err()
                .map(|breach| breach.symptom())
        };
        let valid = vote_with(|request| request.receiver = Some(follower().key));
        assert_eq!(symptom(valid, Errors::NONE), None);
        for (request, error) in [
            (
                vote_with(|request| request.is_of_other_cluster = true),
                VALIDATION_ERRORS[0],
            ),
            (request(ApiKey::EndQuorumEpoch, 4), VALIDATION_ERRORS[1]),
            (request(ApiKey::Fetch, 6), VALIDATION_ERRORS[2]),
            (request(ApiKey::FetchSnapshot, 5), VALIDATION_ERRORS[3]),
            (
                vote_with(|request| request.receiver = Some(ReplicaKey::new(NodeId(2), DIRECTORY))),
                VALIDATION_ERRORS[4],
            ),
            (
                vote_with(|request| {
                    request.receiver = Some(ReplicaKey::new(NodeId(1), Uuid::from_bytes([2; 16])));
                }),
                VALIDATION_ERRORS[4],
            ),
        ] {
            assert_eq!(symptom(request, error), None, "{error}");
            assert_eq!(symptom(request, Errors::NONE), Some(RequestNotRefused));
            assert_eq!(symptom(valid, error), Some(RequestRefused));
        }
    }

    #[test]
    fn a_vote_needs_a_log_that_is_not_behind_and_a_voter_that_does_not_lead() {
        let is_allowed = |(offset, epoch), is_leader| {
            let mut vote = request(ApiKey::Vote, 5);
            (vote.is_granted, vote.error) = (true, Some(Errors::NONE));
            vote.candidate_log = Some(OffsetAndEpoch::new(offset, epoch));
            let mut receiver = follower();
            receiver.is_leader = is_leader;
            check(&mut Coverage::default(), &vote, receiver).is_ok()
        };
        assert!(is_allowed((10, 4), false) && is_allowed((2, 5), false));
        assert!(
            !is_allowed((9, 4), false) && !is_allowed((11, 3), false) && !is_allowed((10, 4), true)
        );
    }
}
