//! The quorum's timeouts, and how long a rehearsal waits with the configured ones.

use config::QuorumSettings;
use determinism::Time;

use crate::plan::Plan;

/// Bounds the cost of a configuration with a huge timeout.
pub(crate) const MAX_EXTRA_WAIT: Time = Time::from_secs(900);

/// A `controller.quorum.*` setting that can delay an election or a commit.
pub(crate) struct QuorumTimeout {
    pub(crate) key: &'static str,
    pub(crate) default_ms: i32,
    pub(crate) value_ms: fn(&QuorumSettings) -> i32,
    /// How often it can pass in one step.
    count: u64,
    /// Whether a vote must be answered within it.
    pub(crate) limits_vote: bool,
    /// What happens if it expires while the leader holds a fetch; `None` if it does not run then.
    pub(crate) during_fetch: Option<&'static str>,
}

const LINGER: QuorumTimeout = QuorumTimeout {
    key: "controller.quorum.append.linger.ms",
    default_ms: 25,
    value_ms: |settings| settings.append_linger_ms,
    count: 6,
    limits_vote: false,
    during_fetch: None,
};

/// The defaults are those of `4.4:raft/…/QuorumConfig.java`.
pub(crate) const QUORUM_TIMEOUTS: [QuorumTimeout; 6] = [
    // An election lasts up to twice the timeout, and a split vote needs another.
    QuorumTimeout {
        key: "controller.quorum.election.timeout.ms",
        default_ms: 1_000,
        value_ms: |settings| settings.election_timeout_ms,
        count: 12,
        limits_vote: true,
        during_fetch: None,
    },
    QuorumTimeout {
        key: "controller.quorum.request.timeout.ms",
        default_ms: 2_000,
        value_ms: |settings| settings.request_timeout_ms,
        count: 2,
        limits_vote: true,
        during_fetch: Some("the connection is closed"),
    },
    QuorumTimeout {
        key: "controller.quorum.fetch.timeout.ms",
        default_ms: 2_000,
        value_ms: |settings| settings.fetch_timeout_ms,
        count: 4,
        limits_vote: false,
        during_fetch: Some("an election begins"),
    },
    QuorumTimeout {
        key: "controller.quorum.election.backoff.max.ms",
        default_ms: 1_000,
        value_ms: |settings| settings.election_backoff_max_ms,
        count: 4,
        limits_vote: false,
        during_fetch: None,
    },
    QuorumTimeout {
        key: "controller.quorum.retry.backoff.ms",
        default_ms: 20,
        value_ms: |settings| settings.retry_backoff_ms,
        count: 4,
        limits_vote: false,
        during_fetch: None,
    },
    LINGER,
];

impl QuorumTimeout {
    /// How much longer a step can take than with the default.
    pub(crate) fn extra_wait(&self, settings: &QuorumSettings) -> Time {
        Time::from_millis(self.count * self.excess_ms(settings))
    }

    fn excess_ms(&self, settings: &QuorumSettings) -> u64 {
        let excess_ms = (self.value_ms)(settings).saturating_sub(self.default_ms);
        excess_ms.try_into().unwrap_or(0)
    }
}

impl Plan {
    /// How much longer than by default a leader can hold back its records.
    pub(crate) fn extra_linger(&self) -> Time {
        let settings = self.all_servers().map(|server| &server.quorum);
        let excess_ms = settings.map(|settings| LINGER.excess_ms(settings)).max();
        Time::from_millis(excess_ms.unwrap_or(0))
    }

    /// The limit of each wait: `phase_limit`, which suits the default timeouts, and the time that longer ones can add.
    pub(crate) fn wait_limit(&self) -> Time {
        let extra_waits = QUORUM_TIMEOUTS.iter().filter_map(|timeout| {
            let settings = self.all_servers().map(|server| &server.quorum);
            settings.map(|settings| timeout.extra_wait(settings)).max()
        });
        let extra = extra_waits.fold(Time::ZERO, |sum, wait| sum + wait);
        self.phase_limit + extra.min(MAX_EXTRA_WAIT)
    }
}
