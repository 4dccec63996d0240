//! The kernel's write-back of data that no process has synced.

use std::collections::BTreeMap;

use determinism::Time;

use super::file::FileId;
use super::sim_disk::SimDisk;
use super::sync_state::WriteBack;

/// Linux's defaults for `vm.dirty_expire_centisecs` and `vm.dirty_writeback_centisecs`.
const EXPIRY: Time = Time::from_secs(30);
const INTERVAL: Time = Time::from_secs(5);

impl SimDisk {
    #[inline]
    pub(crate) fn write_back_if_due(&mut self, now: Time) {
        if now >= self.write_back.next_at {
            self.write_back(now);
        }
    }

    /// Makes the changes durable that have been unsynced for 30 s, and notes the time of the new ones.
    pub(crate) fn write_back(&mut self, now: Time) {
        let earlier = std::mem::take(&mut self.write_back);
        let has_expired = |since: Time| now >= since + EXPIRY;
        let mut files: BTreeMap<FileId, Time> = (self.files.iter())
            .filter(|(_, file)| file.is_truncated() || !file.is_durable())
            .map(|(id, _)| (*id, earlier.files.get(id).copied().unwrap_or(now)))
            .collect();
        let mut entries =
            (!self.unsynced_entries.is_empty()).then(|| earlier.entries.unwrap_or(now));
        let expired: Vec<_> = files
            .extract_if(.., |_, since| has_expired(*since))
            .collect();
        if !expired.is_empty() || entries.is_some_and(has_expired) {
            for (id, _) in expired {
                self.file_mut(id).sync();
            }
            // The journal commits all directory changes and truncations together.
            self.sync_truncations();
            self.sync_all_entries();
            entries = None;
        }
        self.write_back = WriteBack {
            files,
            entries,
            next_at: now + INTERVAL,
        };
    }
}
