//! Parses a broker's offset checkpoint files. A version line and a count line are followed by `topic partition offset` lines
//! (`4.4:storage/…/checkpoint/OffsetCheckpointFile.java`).

use bytes::Bytes;

use crate::Corrupt;
use crate::text::{checkpoint_entries, number, quoted};

/// Marks a log directory whose broker has shut down cleanly.
pub const CLEAN_SHUTDOWN_FILE: &str = ".kafka_cleanshutdown";
pub const HIGH_WATERMARKS: &str = "replication-offset-checkpoint";
pub const LOG_STARTS: &str = "log-start-offset-checkpoint";
pub const RECOVERY_POINTS: &str = "recovery-point-offset-checkpoint";
pub const CLEANER_OFFSETS: &str = "cleaner-offset-checkpoint";
pub const FILE_NAMES: [&str; 4] = [
    HIGH_WATERMARKS,
    LOG_STARTS,
    RECOVERY_POINTS,
    CLEANER_OFFSETS,
];

/// The content of [`CLEAN_SHUTDOWN_FILE`] after the shutdown of the process with this broker epoch.
pub fn clean_shutdown_marker(broker_epoch: i64) -> Bytes {
    format!("{{\"version\":0,\"brokerEpoch\":{broker_epoch}}}").into()
}

/// The broker epoch in the content of [`CLEAN_SHUTDOWN_FILE`]. Older releases leave that file empty.
pub fn clean_shutdown_epoch(marker: &[u8]) -> Option<i64> {
    let text = std::str::from_utf8(marker).ok()?;
    let (_, rest) = text.split_once("\"brokerEpoch\":")?;
    rest.split([',', '}']).next()?.trim().parse().ok()
}

/// The entries of the file, as `("<topic>-<partition>", offset)`.
pub fn parse(file: &str, bytes: &Bytes) -> Result<Vec<(String, i64)>, Corrupt> {
    checkpoint_entries(file, bytes, |at, line| {
        let fields: Vec<&str> = line.split_ascii_whitespace().collect();
        let [topic, partition, offset] = fields[..] else {
            let expected = "a topic, a partition and an offset";
            return Err(Corrupt::invalid(file, at as u64, expected, quoted(line)));
        };
        let partition: i32 = number(file, at, "the partition", partition)?;
        Ok((
            format!("{topic}-{partition}"),
            number(file, at, "the offset", offset)?,
        ))
    })
}
