use std::sync::Arc;

use determinism::Time;
use raft_log::log::LogConfig;
use records::{NodeId, Uuid};

use crate::{Address, Endpoints, ListenerName, SupportedVersionRange};

/// The configuration of a replica: the `controller.quorum.*` properties, and the node's identity and listeners.
#[derive(Clone, Debug)]
pub struct RaftConfig {
    pub node_id: NodeId,
    /// `directory.id` of the metadata log directory.
    pub directory_id: Uuid,
    pub cluster_id: Arc<str>,
    /// `controller.quorum.voters`, in the iteration order of Kafka's parsed map; empty for a dynamic quorum.
    pub static_voters: Vec<(NodeId, Address)>,
    /// `controller.quorum.bootstrap.servers`, in order. If it is empty, the static voters are used instead.
    pub bootstrap_servers: Vec<Address>,
    /// The first of `controller.listener.names`; replicas use this listener to connect to each other.
    pub listener_name: ListenerName,
    /// The controller listeners of this node, with their advertised addresses; empty for a broker.
    pub local_listeners: Endpoints,
    /// The levels of kraft.version that this node supports.
    pub supported_kraft_version: SupportedVersionRange,
    /// Whether the node is a controller, which can become a voter, or a broker.
    pub voter_ability: VoterAbility,
    /// `controller.quorum.auto.join.enable` (4.2+).
    pub auto_join: AutoJoinSetting,
    /// `controller.quorum.election.timeout.ms`.
    pub election_timeout_ms: i32,
    /// `controller.quorum.election.backoff.max.ms`.
    pub election_backoff_max_ms: i32,
    /// `controller.quorum.fetch.timeout.ms`.
    pub fetch_timeout_ms: i32,
    /// `controller.quorum.request.timeout.ms`.
    pub request_timeout_ms: i32,
    /// `controller.quorum.retry.backoff.ms`.
    pub retry_backoff_ms: i32,
    /// `controller.quorum.append.linger.ms`.
    pub append_linger_ms: i32,
    /// `controller.quorum.fetch.max.bytes` (4.3+).
    pub fetch_max_bytes: i32,
    /// `controller.quorum.fetch.snapshot.max.bytes` (4.3+).
    pub fetch_snapshot_max_bytes: i32,
    /// Whether consecutive appends are coalesced into one batch.
    pub shared_batches: SharedBatches,
    /// The directory of the metadata partition: `…/__cluster_metadata-0`.
    pub partition_dir: String,
    /// `metadata.log.segment.*` and `metadata.max.retention.*`.
    pub log: LogConfig,
    pub clock: WallClock,
}

/// Whether consecutive appends are coalesced into one batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SharedBatches {
    /// Appends share a batch until the leader drains its accumulator.
    UntilDrain,
    /// Each append gets its own batch. In Kafka, this happens if the raft thread writes to the log between all appends.
    Never,
}

/// Whether a replica can become a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoterAbility {
    /// The node is a controller.
    CanBecomeVoter,
    /// The node is a broker.
    ObserverOnly,
}

/// `controller.quorum.auto.join.enable`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AutoJoinSetting {
    /// An observer controller does not join by itself; an operator must add it.
    Disabled,
    /// An observer controller adds itself to the voters, after removing any voter with its node id and an old directory id.
    Enabled,
}

/// The wall clock of a node, in milliseconds since 1970. It can be skewed, and it can be changed while a process runs.
///
/// Kafka's raft thread measures its timeouts with this clock (`Time.milliseconds`). The event queue of the controller and
/// the other threads use the monotonic clock (`Time.nanoseconds`), which is the simulated time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WallClock {
    /// The time that the clock would have shown at the beginning of the run.
    at_start_ms: i64,
    /// The drift in microseconds per second; negative if the clock is slow.
    drift_ppm: i32,
}

impl WallClock {
    /// A clock without drift that shows this time at the beginning of the run.
    pub const fn starting_at(ms: i64) -> Self {
        WallClock {
            at_start_ms: ms,
            drift_ppm: 0,
        }
    }

    /// The time that the clock shows at `now`.
    pub fn millis(self, now: Time) -> i64 {
        let nominal_ms = self.at_start_ms.saturating_add(now.as_millis() as i64);
        if self.drift_ppm == 0 {
            nominal_ms
        } else {
            nominal_ms.saturating_add(drift_ms(self.drift_ppm, now))
        }
    }

    /// The simulated time at which the clock will show `ms`; the beginning of the run if `ms` is earlier.
    pub fn time_of(self, ms: i64) -> Time {
        if ms == i64::MAX {
            return Time::MAX;
        }
        let since_start = i128::from(ms.saturating_sub(self.at_start_ms).max(0));
        if self.drift_ppm == 0 {
            return Time::from_millis(since_start as u64);
        }
        let rate = i128::from(MICROS_PER_SECOND + i64::from(self.drift_ppm));
        let micros = (since_start * 1_000 * i128::from(MICROS_PER_SECOND) + rate - 1) / rate;
        Time::from_micros(u64::try_from(micros).unwrap_or(u64::MAX))
    }

    /// This clock after a jump of `ms` milliseconds; backwards if `ms` is negative.
    #[must_use]
    pub fn shifted_by(self, ms: i64) -> Self {
        WallClock {
            at_start_ms: self.at_start_ms.saturating_add(ms),
            ..self
        }
    }

    /// This clock with a drift of `drift_ppm` microseconds per second from `now` on. The drift is clamped to at least −50%.
    #[must_use]
    pub fn with_drift(self, drift_ppm: i32, now: Time) -> Self {
        let drift_ppm = drift_ppm.max(-(MICROS_PER_SECOND as i32) / 2);
        let adjustment_ms = drift_ms(self.drift_ppm, now) - drift_ms(drift_ppm, now);
        WallClock {
            at_start_ms: self.at_start_ms.saturating_add(adjustment_ms),
            drift_ppm,
        }
    }

    pub fn is_drift_free(self) -> bool {
        self.drift_ppm == 0
    }
}

const MICROS_PER_SECOND: i64 = 1_000_000;

fn drift_ms(drift_ppm: i32, now: Time) -> i64 {
    let micros =
        i128::from(now.as_micros()) * i128::from(drift_ppm) / i128::from(MICROS_PER_SECOND);
    (micros / 1_000) as i64
}

impl RaftConfig {
    /// Kafka's defaults for the controller `node_id`, with an empty static quorum. The caller sets `cluster_id` and the addresses.
    pub fn defaults(node_id: NodeId, directory_id: Uuid, partition_dir: &str) -> Self {
        RaftConfig {
            node_id,
            directory_id,
            cluster_id: "".into(),
            static_voters: Vec::new(),
            bootstrap_servers: Vec::new(),
            listener_name: ListenerName::normalised("CONTROLLER"),
            local_listeners: Endpoints::empty(),
            supported_kraft_version: SupportedVersionRange { min: 0, max: 1 },
            voter_ability: VoterAbility::CanBecomeVoter,
            auto_join: AutoJoinSetting::Disabled,
            election_timeout_ms: 1000,
            election_backoff_max_ms: 1000,
            fetch_timeout_ms: 2000,
            request_timeout_ms: 2000,
            retry_backoff_ms: 20,
            append_linger_ms: 25,
            fetch_max_bytes: 1024 * 1024,
            fetch_snapshot_max_bytes: 1024 * 1024,
            shared_batches: SharedBatches::UntilDrain,
            partition_dir: partition_dir.to_owned(),
            log: LogConfig::default(),
            clock: WallClock::starting_at(0),
        }
    }
}

#[cfg(test)]
mod tests {
    use determinism::Time;

    use super::WallClock;

    #[test]
    fn a_drifting_clock_is_invertible() {
        let exact = WallClock::starting_at(1_000);
        assert_eq!(exact.millis(Time::from_secs(2)), 3_000);
        for drift_ppm in [-500_000, -50_000, -1, 1, 50_000, 300_000] {
            let drifting = exact.with_drift(drift_ppm, Time::from_secs(100));
            let millis_at = |second| drifting.millis(Time::from_secs(second));
            assert!(
                (millis_at(100) - 101_000).abs() <= 1,
                "setting the drift must not make the clock jump"
            );
            assert!(
                (millis_at(110) - millis_at(100) - 10_000 - i64::from(drift_ppm) / 100).abs() <= 1
            );
            for ms in [101_500, 105_000, 200_001] {
                let time = drifting.time_of(ms);
                assert!((drifting.millis(time) - ms).abs() <= 1, "{drift_ppm} {ms}");
            }
            let corrected = drifting.with_drift(0, Time::from_secs(110));
            assert!((corrected.millis(Time::from_secs(110)) - millis_at(110)).abs() <= 1);
        }
        assert_eq!(exact.shifted_by(-5_000).millis(Time::from_secs(1)), -3_000);
        assert_eq!(exact.time_of(i64::MAX), Time::MAX);
    }
}
