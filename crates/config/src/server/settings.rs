//! Timeouts, sizes and limits for the quorum and its log, with Kafka's defaults.

use super::values::Values;

/// Whether a controller that is an observer adds itself to the voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AutoJoin {
    Disabled,
    /// Only possible in Kafka 4.2 and later.
    Enabled,
}

/// `controller.quorum.*` and the broker heartbeat settings. Each field is named after its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumSettings {
    pub election_timeout_ms: i32,
    pub fetch_timeout_ms: i32,
    pub election_backoff_max_ms: i32,
    pub append_linger_ms: i32,
    pub request_timeout_ms: i32,
    pub retry_backoff_ms: i32,
    /// `controller.quorum.auto.join.enable` (4.2 and later)
    pub auto_join: AutoJoin,
    /// `controller.quorum.fetch.max.bytes` (4.3 and later)
    pub fetch_max_bytes: i32,
    /// `controller.quorum.fetch.snapshot.max.bytes` (4.3 and later)
    pub fetch_snapshot_max_bytes: i32,
    pub broker_heartbeat_interval_ms: i32,
    pub broker_session_timeout_ms: i32,
}

impl QuorumSettings {
    pub(super) fn read(values: &Values) -> Self {
        let int = |key| values.int(key, 0);
        QuorumSettings {
            election_timeout_ms: int("controller.quorum.election.timeout.ms"),
            fetch_timeout_ms: int("controller.quorum.fetch.timeout.ms"),
            election_backoff_max_ms: int("controller.quorum.election.backoff.max.ms"),
            append_linger_ms: int("controller.quorum.append.linger.ms"),
            request_timeout_ms: int("controller.quorum.request.timeout.ms"),
            retry_backoff_ms: int("controller.quorum.retry.backoff.ms"),
            auto_join: values.select_by_flag(
                "controller.quorum.auto.join.enable",
                AutoJoin::Disabled,
                AutoJoin::Enabled,
            ),
            fetch_max_bytes: values.int("controller.quorum.fetch.max.bytes", 1 << 20),
            fetch_snapshot_max_bytes: values
                .int("controller.quorum.fetch.snapshot.max.bytes", 1 << 20),
            broker_heartbeat_interval_ms: int("broker.heartbeat.interval.ms"),
            broker_session_timeout_ms: int("broker.session.timeout.ms"),
        }
    }

    /// The (key, value) pairs that must not be negative at startup.
    pub(super) fn timing_settings(&self) -> [(&'static str, i32); 6] {
        [
            (
                "controller.quorum.election.timeout.ms",
                self.election_timeout_ms,
            ),
            ("controller.quorum.fetch.timeout.ms", self.fetch_timeout_ms),
            (
                "controller.quorum.election.backoff.max.ms",
                self.election_backoff_max_ms,
            ),
            ("controller.quorum.append.linger.ms", self.append_linger_ms),
            (
                "controller.quorum.request.timeout.ms",
                self.request_timeout_ms,
            ),
            ("controller.quorum.retry.backoff.ms", self.retry_backoff_ms),
        ]
    }
}

/// `metadata.*`: the log, its snapshots, and the no-op records. Each field is named after its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetadataLogSettings {
    /// `metadata.log.segment.bytes`, or the internal override for tests (`internal.metadata.log.segment.bytes`).
    pub segment_bytes: i32,
    /// `metadata.log.segment.min.bytes`: the lower bound of `segment_bytes`; 0 in a release without this key.
    pub segment_min_bytes: i32,
    pub segment_ms: i64,
    /// `metadata.max.retention.bytes`; a negative value means no limit.
    pub max_retention_bytes: i64,
    /// `metadata.max.retention.ms`; a negative value means no limit.
    pub max_retention_ms: i64,
    pub max_record_bytes_between_snapshots: i64,
    /// `metadata.log.max.snapshot.interval.ms`; 0 disables time-based snapshots.
    pub max_snapshot_interval_ms: i64,
    /// `metadata.max.idle.interval.ms`: the interval between no-op records; 0 disables them.
    pub max_idle_interval_ms: i32,
}

impl MetadataLogSettings {
    pub(super) fn read(values: &Values) -> Self {
        // The internal override wins, in releases that define it. A segment must hold at least the 12-byte offset and size prefix
        // of a batch.
        let configured = values.int("metadata.log.segment.bytes", 0);
        let segment_bytes = values
            .int("internal.metadata.log.segment.bytes", configured)
            .max(12);
        MetadataLogSettings {
            segment_bytes,
            segment_min_bytes: values.int("metadata.log.segment.min.bytes", 0),
            segment_ms: values.long("metadata.log.segment.ms"),
            max_retention_bytes: values.long("metadata.max.retention.bytes"),
            max_retention_ms: values.long("metadata.max.retention.ms"),
            max_record_bytes_between_snapshots: values
                .long("metadata.log.max.record.bytes.between.snapshots"),
            max_snapshot_interval_ms: values.long("metadata.log.max.snapshot.interval.ms"),
            max_idle_interval_ms: values.int("metadata.max.idle.interval.ms", 0),
        }
    }
}

/// Topic defaults and preferred leader election. Each field is named after its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicSettings {
    pub default_replication_factor: i32,
    pub num_partitions: i32,
    /// `leader.imbalance.check.interval.seconds`; `None` if `auto.leader.rebalance.enable` is false.
    pub leader_imbalance_check_interval_seconds: Option<i64>,
}

impl TopicSettings {
    pub(super) fn read(values: &Values) -> Self {
        TopicSettings {
            default_replication_factor: values.int("default.replication.factor", 1),
            num_partitions: values.int("num.partitions", 1),
            leader_imbalance_check_interval_seconds: values
                .is_enabled("auto.leader.rebalance.enable")
                .then(|| values.long("leader.imbalance.check.interval.seconds")),
        }
    }
}
