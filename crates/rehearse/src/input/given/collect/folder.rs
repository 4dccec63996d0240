//! Summarizes a partition folder while a broker may be changing it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fs, io};

use disk::regular;
use files::limits::MAX_CONFIG_BYTES;
use world::unloaded_copies::copy_of;

use crate::UnreadFolder;
use crate::input::given::collect_format::{Folder, Log};
use crate::input::given::log_recovery::LogRecovery;
use crate::input::given::segments::PartitionFiles;
use crate::input::given::subfolders::unloaded_copies;

pub(super) const MAX_READ_ATTEMPTS: usize = 5;
const SMALL_FILES: [&str; 2] = ["leader-epoch-checkpoint", "partition.metadata"];

#[derive(Default, PartialEq, Eq)]
pub(super) struct Scan {
    pub(super) folder: Folder,
    pub(super) has_links: bool,
    pub(super) has_segments: bool,
    pub(super) unloaded_copies: BTreeSet<String>,
}

/// A folder's file names and the content of its `SMALL_FILES`. An append changes them only if it rolls a segment or starts a leader epoch.
#[derive(Default, PartialEq, Eq)]
struct Listing {
    /// The names, each with whether it is a regular file.
    names: Vec<(String, bool)>,
    subfolders: Vec<String>,
    small_files: BTreeMap<String, String>,
    has_links: bool,
    has_unreadable_file: bool,
}

/// Summarizes the partition folder `name`. If `may_change` is set, the scan is retried when the listing changes during it.
pub(super) fn scan(dir: &str, name: &str, may_change: bool, recovery: &LogRecovery) -> Scan {
    let path = Path::new(dir).join(name);
    scan_with(dir, name, may_change, recovery, || Listing::read(&path))
}

fn scan_with(
    dir: &str,
    name: &str,
    may_change: bool,
    recovery: &LogRecovery,
    mut list: impl FnMut() -> io::Result<Listing>,
) -> Scan {
    let mut previous = Scan::default();
    for _ in 0..MAX_READ_ATTEMPTS {
        let Ok(listing) = list() else { break };
        let mut partition_files = PartitionFiles::default();
        for (name, is_regular) in &listing.names {
            partition_files.add(name, *is_regular);
        }
        partition_files.has_unreadable_file = listing.has_unreadable_file;
        partition_files.scan_segments(dir, name, recovery);
        let summary = partition_files.summary();
        // A batch that is being appended looks torn, so damage is reported only if two scans agree.
        let is_intact = summary
            .as_ref()
            .is_none_or(|log| matches!(log, Log::Known(log) if log.torn_end.is_none()));
        let is_stable = !may_change || list().is_ok_and(|after| after == listing);
        let (files, folders) = (listing.names.iter(), listing.subfolders.iter());
        let of_files =
            files.filter_map(|(file, _)| copy_of(&format!("{name}/{file}")).map(str::to_owned));
        let of_folders =
            folders.flat_map(|folder| unloaded_copies(dir, &format!("{name}/{folder}")));
        let scan = Scan {
            unloaded_copies: of_files.chain(of_folders).collect(),
            folder: Folder {
                name: name.to_owned(),
                files: listing.small_files,
                log: summary,
            },
            has_links: listing.has_links,
            has_segments: partition_files.has_segments(),
        };
        if is_stable && (is_intact || scan == previous) {
            return scan;
        }
        previous = scan;
    }
    name.clone_into(&mut previous.folder.name);
    previous.folder.log = Some(Log::Unknown(UnreadFolder::Unreadable));
    previous
}

impl Listing {
    fn read(path: &Path) -> io::Result<Self> {
        let mut listing = Listing::default();
        for entry in fs::read_dir(path)? {
            let entry = entry?;
            let mut kind = entry.file_type()?;
            if kind.is_symlink() {
                listing.has_links = true;
                kind = fs::metadata(entry.path()).map_or(kind, |target| target.file_type());
            }
            let name = entry.file_name().to_string_lossy().into_owned();
            if kind.is_file() && SMALL_FILES.contains(&name.as_str()) {
                match regular::read(&entry.path(), MAX_CONFIG_BYTES) {
                    Ok(content) => {
                        let text = text_up_to_zeros(&content);
                        listing.small_files.insert(name.clone(), text);
                    }
                    Err(_) => listing.has_unreadable_file = true,
                }
            }
            if kind.is_dir() {
                listing.subfolders.push(name);
            } else {
                listing.names.push((name, kind.is_file()));
            }
        }
        Ok(listing)
    }
}

/// Decodes a file up to the end of its first run of zero bytes. The rest of a damaged file could contain topic records.
fn text_up_to_zeros(content: &[u8]) -> String {
    let mut runs = content.chunk_by(|byte, next| *byte != 0 || *next == 0);
    String::from_utf8_lossy(runs.next().unwrap_or_default()).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_keeps_zero_bytes_but_nothing_after_them() {
        assert_eq!(text_up_to_zeros(b"0\n\0\0\0secret\0"), "0\n\0\0\0");
    }

    /// Writes a segment of `size` bytes, whose batches have 100 bytes and one record.
    fn write_segment(path: &Path, base: i64, size: usize) {
        let batch = |offset: i64| {
            let mut batch = raft_log::batch::BatchBuilder::data(offset, 0, 0);
            batch.append_value(&[0; 32]);
            batch.finish().bytes().to_vec()
        };
        let bytes: Vec<u8> = (base..base + 100).flat_map(batch).take(size).collect();
        fs::write(path.join(format!("{base:020}.log")), bytes).unwrap();
    }

    /// Scans a two-record log, calling `change(path, n)` after the nth listing. Returns the start, end and torn-batch end offsets.
    fn scan_while_changing(
        change: impl Fn(&Path, usize),
    ) -> Result<(i64, i64, Option<i64>), UnreadFolder> {
        let (temp, mut call_count) = (tempfile::tempdir().unwrap(), 0);
        let path = temp.path().join("orders-0");
        fs::create_dir(&path).unwrap();
        write_segment(&path, 0, 200);
        let dir = temp.path().to_str().unwrap();
        let scan = scan_with(dir, "orders-0", true, &LogRecovery::Running, || {
            let listing = Listing::read(&path)?;
            call_count += 1;
            change(&path, call_count);
            Ok(listing)
        });
        assert_eq!(scan.folder.name, "orders-0");
        match scan.folder.log.unwrap() {
            Log::Known(log) => Ok((log.offsets.start, log.offsets.end, log.torn_end)),
            Log::Unknown(reason) => Err(reason),
        }
    }

    #[test]
    fn an_append_in_progress_is_not_a_torn_batch() {
        let completed = scan_while_changing(|path, call| {
            write_segment(path, 0, if call == 1 { 250 } else { 300 });
        });
        assert_eq!(completed, Ok((0, 3, None)));
        let torn = scan_while_changing(|path, _| write_segment(path, 0, 250));
        assert_eq!(torn, Ok((0, 2, Some(3))));
        let growing = scan_while_changing(|path, call| write_segment(path, 0, 250 + 100 * call));
        assert_eq!(growing, Err(UnreadFolder::Unreadable));
    }

    #[test]
    fn a_rolled_or_deleted_segment_is_read_again() {
        let rolled = scan_while_changing(|path, _| write_segment(path, 2, 100));
        assert_eq!(rolled, Ok((0, 3, None)));
        let after_retention = scan_while_changing(|path, call| {
            if call == 1 {
                write_segment(path, 2, 100);
                fs::remove_file(path.join(format!("{:020}.log", 0))).unwrap();
            }
        });
        assert_eq!(after_retention, Ok((2, 3, None)));
    }

    #[test]
    fn a_folder_that_vanishes_or_keeps_changing_is_unknown() {
        let changes: [fn(&Path, usize); 3] = [
            |path, _| fs::remove_dir_all(path).unwrap(),
            |path, call| write_segment(path, 1 + call as i64, 100),
            |path, call| {
                fs::write(path.join(SMALL_FILES[0]), call.to_string()).unwrap();
            },
        ];
        assert_eq!(
            changes.map(scan_while_changing),
            [Err(UnreadFolder::Unreadable); 3]
        );
    }
}
