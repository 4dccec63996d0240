//! Names of checkpoint (snapshot) files (4.4:raft/…/snapshot/Snapshots.java).

use records::OffsetAndEpoch;

use crate::text::padded;

const SUFFIX: &str = ".checkpoint";
const PARTIAL_SUFFIX: &str = ".checkpoint.part";
const DELETED_SUFFIX: &str = ".checkpoint.deleted";
const OFFSET_DIGITS: usize = 20;
const EPOCH_DIGITS: usize = 10;

/// The state of a checkpoint file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SnapshotState {
    /// The file is being written: `.checkpoint.part`.
    Partial,
    /// The file is complete: `.checkpoint`.
    Frozen,
    /// The file will be removed: `.checkpoint.deleted`.
    Deleted,
}

/// The parsed name of a checkpoint file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotName {
    /// End offset (exclusive) and epoch of the last record.
    pub id: OffsetAndEpoch,
    pub state: SnapshotState,
}

/// A file name has a checkpoint suffix, but no valid offset and epoch. Such a file is fatal for Kafka.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{name}: the name of a checkpoint begins with {OFFSET_DIGITS} digits, one character and {EPOCH_DIGITS} digits: \
     {reason}"
)]
pub struct NameError {
    pub name: String,
    /// The reason why Kafka cannot read the name.
    pub reason: String,
}

/// `<offset>-<epoch>.checkpoint`. Both numbers are padded with zeros. Longer numbers keep all their digits.
pub fn snapshot_file_name(id: OffsetAndEpoch) -> String {
    stem(id) + SUFFIX
}

/// `<offset>-<epoch>-<part_number>.checkpoint.part`
pub(super) fn partial_file_name(id: OffsetAndEpoch, part_number: u64) -> String {
    format!("{}-{part_number}{PARTIAL_SUFFIX}", stem(id))
}

pub(crate) fn deleted_file_name(id: OffsetAndEpoch) -> String {
    format!("{}{DELETED_SUFFIX}", stem(id))
}

fn stem(id: OffsetAndEpoch) -> String {
    // Java's `NumberFormat` does not count the sign as a digit. The epoch -1 therefore has eleven characters.
    // `parse_name` reads only the first ten, and gets 0.
    let sign = if id.epoch < 0 { "-" } else { "" };
    let epoch = id.epoch.unsigned_abs();
    [&padded(id.offset, 20), "-", sign, &padded(epoch.into(), 10)].concat()
}

/// The characters with indexes `from..to`; `None` if the name is too short.
fn char_range(name: &str, from: usize, to: usize) -> Option<&str> {
    if name.is_ascii() {
        return name.get(from..to);
    }
    let mut boundaries = name.char_indices().map(|(at, _)| at).chain([name.len()]);
    let begin = boundaries.nth(from)?;
    let end = boundaries.nth(to - from - 1)?;
    name.get(begin..end)
}

/// Parses a file name; `None` if it has no checkpoint suffix.
pub fn parse_name(name: &str) -> Result<Option<SnapshotName>, NameError> {
    let state = if name.ends_with(PARTIAL_SUFFIX) {
        SnapshotState::Partial
    } else if name.ends_with(DELETED_SUFFIX) {
        SnapshotState::Deleted
    } else if name.ends_with(SUFFIX) {
        SnapshotState::Frozen
    } else {
        return Ok(None);
    };
    let error = |reason: String| NameError {
        name: name.to_owned(),
        reason,
    };
    let substring = |from: usize, to: usize| {
        char_range(name, from, to).ok_or_else(|| {
            let length = name.chars().count();
            error(format!("begin {from}, end {to}, length {length}"))
        })
    };
    let offset = substring(0, OFFSET_DIGITS)?;
    let offset = offset
        .parse()
        .map_err(|_| error(format!("`{offset}` is not a number")))?;
    let epoch = substring(OFFSET_DIGITS + 1, OFFSET_DIGITS + 1 + EPOCH_DIGITS)?;
    let epoch = epoch
        .parse()
        .map_err(|_| error(format!("`{epoch}` is not a number")))?;
    Ok(Some(SnapshotName {
        id: OffsetAndEpoch { offset, epoch },
        state,
    }))
}
