//! Determines the offset range of each partition folder from its segment files.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::path::Path;

use disk::tree::Candidate;
use disk::{EntryKind, path};
use files::archive;
use files::topic_data::is_partition_file_name;
use raft_log::log::segment_file_name;
use raft_log::{FileKind, SegmentOffsets};

use super::collect_format::Log;
use super::directories::Directories;
use super::log_recovery::LogRecovery;
use crate::UnreadFolder;
use crate::input::ScannedDirectory;
use crate::input::segment_end::{self, Batches, SegmentEnd};

/// For each partition folder of a node, by path: its offsets, or the reason why they could not be read.
#[derive(Default)]
pub(super) struct Summaries {
    pub(super) known: BTreeMap<String, SegmentOffsets>,
    pub(super) unreadable: BTreeMap<String, UnreadFolder>,
}

impl Summaries {
    /// The unreadable folders that may hide a copy. An unreadable partition folder is an unknown replica instead.
    pub(super) fn unsearched_folders(&self) -> impl Iterator<Item = &String> {
        self.unreadable.keys().filter(|folder| {
            let name = path::file_name(folder);
            !world::unloaded_copies::is_partition_name(name)
                && !super::subfolders::is_normally_unreadable(name)
        })
    }

    /// Splits the folders into known and unreadable. If the node has no segments, they were probably not copied, so `known` stays empty.
    fn new(folders: impl Iterator<Item = (String, Log)>, has_segments: bool) -> Self {
        let mut summaries = Summaries::default();
        for (folder, summary) in folders {
            let folder = path::clean(&folder);
            match summary {
                Log::Known(offsets) if has_segments => _ = summaries.known.insert(folder, offsets),
                Log::Known(_) => {}
                Log::Unknown(reason) => _ = summaries.unreadable.insert(folder, reason),
            }
        }
        summaries
    }
}

/// The topic files seen during a directory walk, by log directory and partition folder.
#[derive(Default)]
pub(super) struct SegmentCollector(BTreeMap<(String, String), PartitionFiles>);

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(super) struct PartitionFiles {
    has_files: bool,
    /// Whether the folder, its topic id or its leader epochs could not be read.
    pub(super) has_unreadable_file: bool,
    /// The scan result of each segment, by base offset. The results are filled in after the directory walk.
    segments: BTreeMap<i64, Result<SegmentEnd, UnreadFolder>>,
    /// Whether there is an index or a producer snapshot, which suggests that segments were not left out of the copy on purpose.
    has_index_or_snapshot: bool,
    producer_snapshot_offset: i64,
    /// The base offset of the last offset index.
    last_index: Option<i64>,
    /// The entries that lack an offset in their name, or are not regular files.
    misnamed: Vec<String>,
    /// Whether a compaction left a `.swap` file, with which a broker replaces segments at startup.
    has_swap_file: bool,
    has_unverified_batches: bool,
}

impl SegmentCollector {
    pub(super) fn add(&mut self, dir: &str, entry: &Candidate) {
        let folder = path::parent(entry.path);
        if entry.kind != EntryKind::Directory
            && let Some(files) = self.folder_entry(dir, folder)
        {
            files.add(entry.name(), matches!(entry.kind, EntryKind::File { .. }));
        }
    }

    pub(super) fn add_unreadable(&mut self, directory: &ScannedDirectory) {
        let Ok(tree) = &directory.contents else {
            return;
        };
        for skipped in tree.clone().into_parts().1 {
            let folder = skipped.path.split('/').next().unwrap_or_default();
            if let Some(files) = self.folder_entry(&directory.dir, folder) {
                files.has_unreadable_file = true;
            }
        }
    }

    /// The entry for `folder`, which counts as a partition whatever its name; `None` for the root, nested folders and metadata logs.
    fn folder_entry(&mut self, dir: &str, folder: &str) -> Option<&mut PartitionFiles> {
        let is_partition =
            !folder.is_empty() && !folder.contains('/') && !world::is_metadata_log(folder);
        let key = is_partition.then(|| (dir.to_owned(), folder.to_owned()))?;
        Some(self.0.entry(key).or_default())
    }

    pub(super) fn summaries(mut self, directories: &Directories) -> Summaries {
        if let Some(archive) = directories.archive() {
            return Summaries::new(archive.logs(), archive.has_segments());
        }
        let (mut members, mut archive, mut recoveries) = (BTreeMap::new(), None, BTreeMap::new());
        for ((dir, folder), files) in &mut self.0 {
            let Some((archive_path, dir_path)) = directories.location(dir) else {
                continue;
            };
            if archive_path.is_none() {
                let recovery = recoveries
                    .entry(dir)
                    .or_insert_with(|| LogRecovery::of(&dir_path, false));
                files.scan_segments(&dir_path, folder, recovery);
                continue;
            }
            let dir_path = path::join(&dir_path, folder);
            for (base, end) in &mut files.segments {
                archive = archive_path;
                let member = path::clean(&format!("{dir_path}/{}", segment_file_name(*base)));
                members.insert(member, (*base, Cell::from_mut(end)));
            }
        }
        if let Some(archive) = archive {
            archive::stream_members(
                archive,
                |name| members.contains_key(name),
                |name, size, content| {
                    let (base, end) = members[name];
                    end.set(segment_end::scan_stream(content, size, base));
                },
            );
        }
        let folders = self
            .0
            .iter()
            .filter_map(|((dir, folder), files)| Some((path::join(dir, folder), files.summary()?)));
        Summaries::new(folders, self.0.values().any(PartitionFiles::has_segments))
    }
}

impl PartitionFiles {
    /// Adds an entry that is not a directory.
    pub(super) fn add(&mut self, name: &str, is_regular: bool) {
        if !is_partition_file_name(name) {
            return;
        }
        self.has_files = true;
        self.has_swap_file |= name.ends_with(".log.swap");
        // A broker cannot open a special file or a dangling link, so treat the entry like a misnamed file.
        if !is_regular || FileKind::is_misnamed(name) {
            return self.misnamed.push(name.to_owned());
        }
        self.has_index_or_snapshot |= matches!(
            FileKind::from_name(name),
            FileKind::Index | FileKind::Producers
        );
        let parts = name.split_once('.');
        match parts.map(|(offset, extension)| (offset.parse::<i64>(), extension)) {
            Some((Ok(base @ 0..), "log")) => {
                self.segments.insert(base, Err(UnreadFolder::Unreadable));
            }
            Some((Ok(offset), "snapshot")) => {
                self.producer_snapshot_offset = self.producer_snapshot_offset.max(offset);
            }
            Some((Ok(base), "index")) => self.last_index = self.last_index.max(Some(base)),
            _ => {}
        }
    }

    /// Whether the folder has a segment, an index or a producer snapshot.
    pub(super) fn has_segments(&self) -> bool {
        !self.segments.is_empty() || self.has_index_or_snapshot
    }

    /// Reads the ends of the segments of `folder` on this machine, and every batch that Kafka will verify at its start.
    pub(super) fn scan_segments(&mut self, dir: &str, folder: &str, recovery: &LogRecovery) {
        self.has_unverified_batches = matches!(recovery, LogRecovery::Running);
        let (mut next_base, mut verified_from) = (0, recovery.verifies_from(folder));
        for (base, end) in self.segments.iter_mut().rev() {
            let segment = Path::new(dir).join(folder).join(segment_file_name(*base));
            let batches = verified_from.map_or(Batches::FromLastIndexEntry, |_| Batches::All);
            verified_from = verified_from.filter(|offset| offset < base);
            *end = segment_end::scan_file(&segment, *base, batches).map(|end| SegmentEnd {
                has_wrong_index: end.has_wrong_index && recovery.trusts_index(),
                ..end
            });
            if let Ok(end) = end
                && end.offset < next_base
            {
                let time_index = segment.with_extension("timeindex");
                end.torn_end = end
                    .torn_end
                    .max(segment_end::time_index_end(&time_index, *base));
            }
            next_base = *base;
        }
    }

    /// The folder's offsets; `None` if the folder has no partition files.
    pub(super) fn summary(&self) -> Option<Log> {
        (self.has_files || self.has_unreadable_file)
            .then(|| self.offsets().map_or_else(Log::Unknown, Log::Known))
    }

    fn offsets(&self) -> Result<SegmentOffsets, UnreadFolder> {
        if self.has_unreadable_file {
            return Err(UnreadFolder::Unreadable);
        }
        if self.has_swap_file {
            return Err(UnreadFolder::SwapFile);
        }
        let start_offset = self.segments.keys().next().copied().unwrap_or(0);
        let last = self
            .segments
            .values()
            .try_fold(SegmentEnd::default(), |_, end| *end)?;
        if last.has_wrong_index {
            return Err(UnreadFolder::WrongIndex);
        }
        let mut offsets = SegmentOffsets::from(start_offset..last.offset);
        let pairs = self.segments.values().zip(self.segments.keys().skip(1));
        let truncated = pairs
            .clone()
            .filter_map(|(end, next)| Some(end.ok()?.offset..end.ok()?.torn_end?.min(*next)));
        offsets.truncated = truncated.filter(|range| !range.is_empty()).collect();
        let gaps = pairs.filter_map(|(end, next)| Some(end.ok()?.offset..*next));
        offsets.gaps = gaps.filter(|gap| !gap.is_empty()).collect();
        self.describe_headers(&mut offsets);
        let ends = || self.segments.values().flatten();
        let times = || ends().filter_map(|end| end.timestamp);
        offsets.timestamps = times().next().zip(times().next_back());
        offsets.later_segment_bytes = Some(ends().skip(1).map(|end| end.size).sum());
        offsets.has_unverified_batches = self.has_unverified_batches;
        // `torn_end` is evidence that the log once ended later. For example, an index without its segment shows a lost segment.
        let orphan_end = self
            .last_index
            .filter(|base| !self.segments.contains_key(base))
            .map(|base| base.saturating_add(1));
        offsets.torn_end = last
            .torn_end
            .max(orphan_end)
            // Even an empty partition has a segment, so a folder without one may have lost records.
            .max(self.segments.is_empty().then_some(1))
            .max(Some(self.producer_snapshot_offset))
            .filter(|end| *end > last.offset);
        // `excess` lists trailing garbage, but only for segments that lack no records. `gaps` and `torn_end` cover the others.
        let next_bases = self.segments.keys().skip(1).map(Some).chain([None]);
        for ((base, end), next) in self.segments.iter().zip(next_bases) {
            if let Ok(end) = end
                && end.trailing_bytes > 0
                && next.map_or(end.torn_end.is_none(), |next| end.offset >= *next)
            {
                let excess = (segment_file_name(*base), end.trailing_bytes, next.is_none());
                offsets.excess.push(excess);
            }
        }
        offsets.misnamed.clone_from(&self.misnamed);
        offsets.misnamed.sort();
        Ok(offsets)
    }

    /// Adds what the scans have found in the header fields that no checksum covers.
    fn describe_headers(&self, offsets: &mut SegmentOffsets) {
        let mut is_last = true;
        let mut next_base = i64::MAX;
        let (mut first_batch, mut last_batch) = (None, None);
        for (base, end) in self.segments.iter().rev() {
            let Ok(end) = end else { continue };
            let overlap = (end.offset > next_base).then_some(end.last_batch_at);
            if let Some(at) = end.misordered_at.or(overlap) {
                offsets.misordered_batch = Some((segment_file_name(*base), at));
            }
            if let Some(at) = end.unframed_at {
                offsets.unframed_batch = Some((segment_file_name(*base), at));
            }
            if let Some(at) = end.after_gap_at {
                let batch = (
                    segment_file_name(*base),
                    at,
                    is_last && at == end.last_batch_at,
                );
                offsets.batch_after_gap.get_or_insert(batch);
            }
            first_batch = end.first_batch.or(first_batch);
            last_batch = last_batch.or(end.last_batch);
            (is_last, next_base) = (last_batch.is_none(), *base);
        }
        offsets.skips_offsets = offsets.batch_after_gap.is_some();
        offsets.samples = first_batch.into_iter().chain(last_batch).collect();
    }
}

#[cfg(test)]
mod tests {
    use super::PartitionFiles;

    #[test]
    fn an_index_of_the_remote_log_cache_does_not_show_that_segments_were_copied() {
        let mut files = PartitionFiles::default();
        files.add("0_a3JhZnRzaW0tb3JhY2xlMQ.index", true);
        assert!(!files.has_segments());
        files.add("00000000000000000000.index", true);
        assert!(files.has_segments());
    }
}
