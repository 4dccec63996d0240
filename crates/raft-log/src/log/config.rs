//! The settings of a metadata log.

use crate::safety_steps::SafetySteps;

/// Settings that decide when segments roll and when old checkpoints (snapshots) are deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogConfig {
    /// `metadata.log.segment.bytes`
    pub segment_bytes: u64,
    /// `metadata.log.segment.ms`
    pub segment_ms: i64,
    /// `metadata.max.retention.bytes`; a negative value means no limit.
    pub retention_bytes: i64,
    /// `metadata.max.retention.ms`; a negative value means no limit.
    pub retention_ms: i64,
    /// Time before a file with the suffix `.deleted` is removed; a constant in Kafka.
    pub file_delete_delay_ms: i64,
    pub missing_snapshot: MissingSnapshot,
    /// The syncs and checks that the log performs. Omitting one reproduces a bug.
    pub steps: SafetySteps,
}

/// What happens when the file of a known checkpoint does not exist. For example, `<id>-old.checkpoint` is registered as
/// checkpoint `<id>` at startup, but is later opened as `<id>.checkpoint`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MissingSnapshot {
    /// Reading the checkpoint fails.
    Fails,
    /// The log drops the checkpoint id and continues.
    Forgotten,
}

impl Default for LogConfig {
    /// Kafka's defaults.
    fn default() -> LogConfig {
        const DAY_MS: i64 = 24 * 60 * 60 * 1000;
        LogConfig {
            segment_bytes: 1024 * 1024 * 1024,
            segment_ms: 7 * DAY_MS,
            retention_bytes: 100 * 1024 * 1024,
            retention_ms: 7 * DAY_MS,
            file_delete_delay_ms: 60_000,
            missing_snapshot: MissingSnapshot::Forgotten,
            steps: SafetySteps::ALL,
        }
    }
}
