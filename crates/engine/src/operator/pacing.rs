//! [`Pacing`]: the table of the ways in which the callers of an operator differ. Stored scenarios depend on the first row.

use determinism::Time;
use world::STOP_TIMEOUT;

/// `request.timeout.ms` of Kafka's admin client (`4.4:clients/…/admin/AdminClientConfig.java`).
const REQUEST_TIMEOUT: Time = Time::from_secs(30);
/// `default.api.timeout.ms`, from the same file.
const API_TIMEOUT: Time = Time::from_secs(60);

/// How long an operator waits and retries.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Pacing {
    pub isr_wait: IsrWait,
    pub recovery: Recovery,
    /// The limit of each wait, except for a shutdown or a response.
    pub timeout: Time,
    pub(super) shutdown_timeout: Time,
    /// Whether a node that is down is stopped anyway, so that a scenario can report that this has no effect.
    pub(super) stops_stopped_nodes: bool,
    pub(super) retry_on: RetryOn,
    pub(super) retry_limit: RetryLimit,
    /// The first and the longest pause before a retry. It doubles each time.
    pub(super) backoff: (Time, Time),
    pub(super) response_timeout: Time,
}

impl Pacing {
    /// The commands of a scenario. Its `admin` has the defaults of Kafka's admin client, without their jitter.
    pub const SCENARIO: Pacing = Pacing {
        isr_wait: IsrWait::Required,
        recovery: Recovery::CaughtUp,
        timeout: Time::from_secs(60),
        shutdown_timeout: STOP_TIMEOUT,
        stops_stopped_nodes: true,
        retry_on: RetryOn::RetriableError,
        retry_limit: RetryLimit::Time(API_TIMEOUT),
        backoff: (Time::from_millis(100), Time::from_secs(1)),
        response_timeout: REQUEST_TIMEOUT,
    };

    /// The methods of `kraftsim::Cluster`, whose caller gets the first response. A lagging broker may catch up only after its
    /// upgrade, so the ISRs do not hold up a roll.
    pub const LIBRARY: Pacing = Pacing {
        isr_wait: IsrWait::BestEffort,
        stops_stopped_nodes: false,
        retry_on: RetryOn::AnyError,
        retry_limit: RetryLimit::Attempts(1),
        ..Pacing::SCENARIO
    };

    /// Generated upgrade paths. The timeout is the time allowed for recovery, plus the duration of the longest fault. The backoff
    /// outlasts the seconds for which a new leader rejects kraft.version 1.
    pub const UPGRADE_PATH: Pacing = Pacing {
        isr_wait: IsrWait::Required,
        recovery: Recovery::InStages,
        timeout: Time::from_secs(70),
        shutdown_timeout: Time::from_secs(70),
        stops_stopped_nodes: false,
        retry_on: RetryOn::MissedGoal,
        retry_limit: RetryLimit::Attempts(7),
        backoff: (Time::from_millis(250), Time::from_secs(16)),
        response_timeout: Time::from_secs(70),
    };

    /// Rehearsals. A plan can change the timeout and the number of attempts.
    pub const REHEARSAL: Pacing = Pacing {
        isr_wait: IsrWait::Skipped,
        recovery: Recovery::Settled,
        timeout: Time::from_secs(12),
        shutdown_timeout: STOP_TIMEOUT,
        stops_stopped_nodes: false,
        retry_on: RetryOn::AnyError,
        retry_limit: RetryLimit::Attempts(1),
        backoff: (Time::from_secs(5), Time::from_secs(5)),
        response_timeout: REQUEST_TIMEOUT,
    };

    /// Sends each request at most this many times.
    #[must_use]
    pub fn with_attempts(mut self, attempts: u32) -> Self {
        self.retry_limit = RetryLimit::Attempts(attempts);
        self
    }
}

/// Whether a roll waits until the other brokers are in their ISRs, before it stops a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IsrWait {
    Required,
    /// The roll goes on after a timeout.
    BestEffort,
    Skipped,
}

/// When a restarted node counts as recovered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recovery {
    /// It is `caught-up`, and the quorum is `ready`. A broker is `unfenced` and, unless that wait is skipped, `in-isr`.
    CaughtUp,
    /// The quorum is `writable`; then the node has all that is committed, and is `caught-up`; then a broker is `in-isr`.
    InStages,
    /// Like `InStages`, with `quiescent` for `caught-up`, which never holds with a wildcard listener (KAFKA-20380).
    InStagesWithoutAddress,
    /// The cluster has settled or has had the time to, and the node serves.
    Settled,
}

/// Which results of a request lead to a retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RetryOn {
    /// A lost connection, a timeout, or an error that says to try again. Each attempt waits for an active controller.
    RetriableError,
    AnyError,
    /// Any error, unless the goal of the request holds. Each attempt waits for a writable quorum, and the last one for the goal.
    MissedGoal,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RetryLimit {
    Time(Time),
    Attempts(u32),
}
