//! Cleans up the files that an interrupted deletion, compaction or segment split left, like Kafka's log loader
//! (4.4:storage/…/LogLoader.java, `load`). Kafka rewrites a segment as `.cleaned`, renames it to `.swap` when it is complete,
//! and then swaps it in: it deletes the old segments and drops the suffix.

use bytes::Bytes;
use disk::{Disk, DiskError};

use super::deletion::DELETED_SUFFIX;
use super::segment::{is_segment_file, offset_in_name, segment_file_name};
use super::{MetadataLog, OpenError, RecoveryStep};
use crate::batch::{LAST_OFFSET_DELTA_AT, LENGTH_AT};

const CLEANED_SUFFIX: &str = ".cleaned";
const SWAP_SUFFIX: &str = ".swap";
const INDEX_SUFFIXES: [&str; 3] = [".index", ".timeindex", ".txnindex"];

const HEADER_SIZE_UP_TO_MAGIC: usize = 17;
/// Minimum value of the length field (`LegacyRecord.RECORD_OVERHEAD_V0`).
const MIN_BATCH_LENGTH: i32 = 14;

impl MetadataLog {
    /// Removes segments with the suffix `.deleted`, and indexes without a segment. Completes an interrupted swap: it
    /// removes the segments that the swap replaces, and renames the `.swap` files. It leaves checkpoints untouched.
    pub(super) fn clean_up_leftovers(&mut self, disk: &mut dyn Disk) -> Result<(), OpenError> {
        let swaps = self.remove_temporary_files(disk)?;
        self.complete_swaps(disk, &swaps)?;
        let names = self.file_names(disk)?;
        for name in &names {
            if INDEX_SUFFIXES.iter().any(|suffix| name.ends_with(suffix)) {
                let offset = parse_offset(name)?;
                if !names.contains(&segment_file_name(offset)) {
                    self.remove(disk, name)?;
                }
            }
        }
        Ok(())
    }

    /// Removes temporary files, and returns the names of the valid swap files. A swap file at or after the offset of a `.cleaned`
    /// file is not valid, because it belongs to an unfinished split.
    fn remove_temporary_files(&mut self, disk: &mut dyn Disk) -> Result<Vec<String>, OpenError> {
        let names = self.file_names(disk)?;
        let with_suffix = |suffix| names.iter().filter(move |name| name.ends_with(suffix));
        for name in
            with_suffix(DELETED_SUFFIX).filter(|name| !name.ends_with(".checkpoint.deleted"))
        {
            self.remove(disk, name)?;
        }
        let mut min_cleaned_offset = i64::MAX;
        for name in with_suffix(CLEANED_SUFFIX) {
            min_cleaned_offset = min_cleaned_offset.min(parse_offset(name)?);
        }
        let mut swaps = Vec::new();
        for name in with_suffix(SWAP_SUFFIX) {
            if parse_offset(name)? >= min_cleaned_offset {
                self.remove(disk, name)?;
            } else {
                swaps.push(name.clone());
            }
        }
        for name in with_suffix(CLEANED_SUFFIX) {
            self.remove(disk, name)?;
        }
        Ok(swaps)
    }

    fn complete_swaps(&mut self, disk: &mut dyn Disk, swaps: &[String]) -> Result<(), OpenError> {
        let (mut swap_start, mut swap_end) = (i64::MAX, i64::MIN);
        for name in swaps {
            let target = name.strip_suffix(SWAP_SUFFIX).unwrap_or(name);
            if !is_segment_file(target) {
                continue;
            }
            let base = parse_offset(name)?;
            let content = disk.read(&self.path(name))?;
            swap_start = swap_start.min(base);
            swap_end = swap_end
                .max(end_offset(&content, base).ok_or_else(|| self.short_batch_error(name))?);
        }
        for name in self.file_names(disk)? {
            let offset = offset_in_name(&name).filter(|_| name.contains('.'));
            let is_replaced = offset.is_some_and(|offset| (swap_start..swap_end).contains(&offset));
            if is_replaced && !name.ends_with(SWAP_SUFFIX) {
                self.remove(disk, &name)?;
            }
        }
        for name in swaps {
            let target = name.strip_suffix(SWAP_SUFFIX).unwrap_or(name);
            disk.rename(&self.path(name), &self.path(target))?;
            self.recovery.push(RecoveryStep::CompletedSwap {
                name: target.to_owned(),
            });
        }
        Ok(())
    }

    fn short_batch_error(&self, name: &str) -> OpenError {
        let expected = format!("a batch of at least {MIN_BATCH_LENGTH} bytes behind its length");
        let corrupt = crate::Corrupt::invalid(&self.path(name), 0, expected, "a shorter one");
        corrupt.with_kind(crate::CorruptionKind::Batch).into()
    }

    /// Removes a file and records that as a recovery step.
    fn remove(&mut self, disk: &mut dyn Disk, name: &str) -> Result<(), DiskError> {
        disk.remove(&self.path(name))?;
        self.recovery.push(RecoveryStep::RemovedFile {
            name: name.to_owned(),
        });
        Ok(())
    }
}

fn parse_offset(name: &str) -> Result<i64, OpenError> {
    offset_in_name(name).ok_or_else(|| OpenError::SegmentName {
        name: name.to_owned(),
    })
}

/// The end offset of a segment according to its batch headers, which are not verified. It returns `base` if there is
/// no complete batch, and `None` if a batch has an impossible length.
fn end_offset(content: &Bytes, base: i64) -> Option<i64> {
    let mut next = base;
    let mut rest: &[u8] = content;
    while rest.len() > HEADER_SIZE_UP_TO_MAGIC {
        let int_bytes = |at: usize| rest.get(at..at + 4).and_then(|bytes| bytes.try_into().ok());
        let length = i32::from_be_bytes(int_bytes(LENGTH_AT)?);
        if length < MIN_BATCH_LENGTH {
            return None;
        }
        let end = LENGTH_AT + 4 + length.unsigned_abs() as usize;
        if end > rest.len() {
            break;
        }
        let base_offset = i64::from_be_bytes(rest[..8].try_into().ok()?);
        let delta = int_bytes(LAST_OFFSET_DELTA_AT).map_or(0, i32::from_be_bytes);
        next = base_offset.wrapping_add(i64::from(delta)).wrapping_add(1);
        rest = &rest[end..];
    }
    Some(next)
}
