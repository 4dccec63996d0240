//! The admin client: it finds the active controller, sends a request, and retries it.
//!
//! Source: `Call.fail` and `handleNotControllerError` in `4.4:clients/…/admin/KafkaAdminClient.java`. Kafka's client leaves a
//! `REQUEST_TIMED_OUT` in a response to its caller, as a retriable exception. This one retries it, as an operator would.

use determinism::Time;
use records::NodeId;
use scenario::Spanned;
use scenario::action::{ClientAction, NodeSelector};
use scenario::condition::{Condition, Fact};

use super::own_change::EarlierAttempt;
use super::pacing::{RetryLimit, RetryOn};
use super::{Host, Operator, Purpose};
use crate::observer::ResponseCode;
use crate::run::{Outcome, Run};

/// The results after which a request may or may not have taken effect, and can succeed if it is repeated.
const RETRIABLE: [&str; 4] = [
    ResponseCode::DISCONNECTED.name,
    "NOT_CONTROLLER",
    "NOT_LEADER_OR_FOLLOWER",
    "REQUEST_TIMED_OUT",
];

/// A change of the voter set of a dynamic quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoterChange {
    Add(NodeId),
    Remove(NodeId),
}

impl<H: Host> Operator<'_, H> {
    /// Sends a request, and waits for its result.
    pub fn request(&mut self, request: &ClientAction) -> Result<Outcome, H::Error> {
        self.request_until(request, &response_is("NONE"))
    }

    /// Sends a feature update that should get the error code `expected`, and give the cluster these `levels`.
    pub fn update_feature(
        &mut self,
        request: &ClientAction,
        expected: &str,
        levels: Vec<Fact>,
    ) -> Result<Outcome, H::Error> {
        let outcome = self.request_until(request, &response_is(expected))?;
        self.confirm([response_is(expected)].into_iter().chain(levels))?;
        Ok(outcome)
    }

    /// Adds or removes a voter.
    pub fn change_voters(&mut self, change: VoterChange) -> Result<Outcome, H::Error> {
        let node = |id| Spanned::unspanned(NodeSelector::Number(id));
        let (request, membership) = match change {
            VoterChange::Add(id) => (
                ClientAction::AddVoter(node(id)),
                Fact::Voter(Spanned::unspanned(id)),
            ),
            VoterChange::Remove(id) => (
                ClientAction::RemoveVoter {
                    node: node(id),
                    directory: None,
                },
                Fact::NonVoter(Spanned::unspanned(id)),
            ),
        };
        let outcome = self.request_until(&request, &membership)?;
        self.confirm([membership])?;
        Ok(outcome)
    }

    fn confirm(&mut self, goal: impl IntoIterator<Item = Fact>) -> Result<(), H::Error> {
        if self.pacing.retry_on == RetryOn::MissedGoal {
            self.wait(Condition::all(goal), Purpose::Quorum)?;
        }
        Ok(())
    }

    fn request_until(&mut self, request: &ClientAction, goal: &Fact) -> Result<Outcome, H::Error> {
        let limit = self.pacing.retry_limit;
        let deadline = match limit {
            RetryLimit::Time(length) => {
                self.host.run().now() + self.host.run().after_starts(length)
            }
            RetryLimit::Attempts(_) => Time::MAX,
        };
        let (mut request, mut earlier) = (request.clone(), None);
        let (mut backoff, max_backoff) = self.pacing.backoff;
        for attempt in 1_u32.. {
            if !self.find_controller(&request, deadline)? {
                break;
            }
            let outcome = match self.pacing.retry_on {
                RetryOn::RetriableError => self.attempt(&mut request, &mut earlier, deadline)?,
                RetryOn::AnyError | RetryOn::MissedGoal => self.attempt_for_goal(&request, goal)?,
            };
            if let Some(outcome) = outcome {
                return Ok(outcome);
            }
            if matches!(limit, RetryLimit::Attempts(count) if attempt >= count) {
                break;
            }
            self.host.sleep(backoff.min(self.time_until(deadline)))?;
            backoff = (backoff + backoff).min(max_backoff);
            if self.host.run().now() >= deadline {
                break;
            }
        }
        Ok(Outcome::GaveUp)
    }

    fn time_until(&self, deadline: Time) -> Time {
        deadline.since(self.host.run().now().min(deadline))
    }

    /// Waits until the request can be sent. Returns false after a timeout.
    fn find_controller(
        &mut self,
        request: &ClientAction,
        deadline: Time,
    ) -> Result<bool, H::Error> {
        match self.pacing.retry_on {
            // Any node can describe the features.
            RetryOn::RetriableError if !matches!(request, ClientAction::DescribeFeatures(_)) => {
                let leader = Spanned::unspanned(NodeSelector::Leader);
                let is_active = Fact::Active(Some(leader)).into();
                let timeout = self.time_until(deadline);
                self.host.wait(&is_active, timeout, Purpose::Optional)
            }
            RetryOn::MissedGoal if !self.host.run().holds(&Fact::Writable.into()) => {
                self.wait(Fact::Writable, Purpose::Quorum)
            }
            _ => Ok(true),
        }
    }

    fn await_response(&mut self, deadline: Time) -> Result<bool, H::Error> {
        let timeout = self.pacing.response_timeout.min(self.time_until(deadline));
        let is_completed = Fact::RequestsCompleted.into();
        self.host.wait(&is_completed, timeout, Purpose::Response)
    }

    /// Sends the request once, as Kafka's client does. Returns `None` if it should be retried.
    fn attempt(
        &mut self,
        request: &mut ClientAction,
        earlier: &mut Option<EarlierAttempt>,
        deadline: Time,
    ) -> Result<Option<Outcome>, H::Error> {
        // A retry must mean the same node and directory, although roles and the voter set change.
        let repeated = self.host.run().pin_request(request);
        let this_attempt = EarlierAttempt::begin(&repeated, self.host.run());
        self.host
            .perform(std::mem::replace(request, repeated).into())?;
        if !self.host.run_mut().await_last_request() {
            return Ok(Some(Outcome::NotSent));
        }
        if !self.await_response(deadline)? {
            self.host.run_mut().abandon_awaited_request();
        }
        let run = self.host.run_mut();
        let response = run.requests.awaited_response();
        let code = response.unwrap_or(ResponseCode::DISCONNECTED);
        if RETRIABLE.contains(&code.name) {
            earlier.get_or_insert(this_attempt);
            return Ok(None);
        }
        Ok(match earlier {
            Some(earlier) => earlier.outcome_of_retry(run, code),
            None => Some(Outcome::Response(code)),
        })
    }

    /// Sends the request once. Returns `None` unless it has succeeded or is no longer needed.
    fn attempt_for_goal(
        &mut self,
        request: &ClientAction,
        goal: &Fact,
    ) -> Result<Option<Outcome>, H::Error> {
        self.host.perform(request.clone().into())?;
        self.await_response(Time::MAX)?;
        let (run, granted) = (self.host.run(), Outcome::Response(ResponseCode::NONE));
        let holds = |run: &Run, fact: &Fact| run.holds(&fact.clone().into());
        Ok(if self.pacing.retry_on == RetryOn::AnyError {
            run.last_request_succeeded().then_some(granted)
        } else if holds(run, &response_is("NONE")) {
            Some(granted)
        } else {
            holds(run, goal).then_some(Outcome::AlreadyDone)
        })
    }
}

fn response_is(code: &str) -> Fact {
    Fact::Response(code.to_owned())
}
