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
#[doc(hidden)]
#[deprecated = "use `CLEANER_OFFSETS`"]
pub const CLEANED: &str = CLEANER_OFFSETS;
pub const FILE_NAMES: [&str; 4] = [
    HIGH_WATERMARKS,
    LOG_STARTS,
    RECOVERY_POINTS,
    CLEANER_OFFSETS,
];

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
