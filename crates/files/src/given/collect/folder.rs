//! Summarizes a partition folder while a broker may be changing it.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use disk::regular;

use super::format::{Folder, Log};
use crate::given::segments::Seen;
use crate::limits::MAX_CONFIG_BYTES;
use crate::segment_end::Unread;

/// How often something is read before it counts as unknown.
pub(super) const ATTEMPTS: usize = 5;
const SMALL_FILES: [&str; 2] = ["leader-epoch-checkpoint", "partition.metadata"];

/// A folder, and what it shows about its log directory.
#[derive(Default, PartialEq, Eq)]
pub(super) struct Scan {
    pub(super) folder: Folder,
    pub(super) has_links: bool,
    pub(super) has_segments: bool,
}

/// The part of a folder that appends within one leader epoch and one segment do not change.
#[derive(Default, PartialEq, Eq)]
struct Listing {
    /// The names, each with whether it is a regular file.
    names: Vec<(String, bool)>,
    files: BTreeMap<String, String>,
    has_links: bool,
    has_unread_file: bool,
}

/// Reads the folder `name` of a log directory. If a server may be using it, a summary counts only if no segment was
/// rolled or deleted and no epoch began meanwhile.
pub(super) fn scan(dir: &str, name: &str, may_change: bool) -> Scan {
    let place = Path::new(dir).join(name);
    scan_with(&place, name, may_change, || Listing::of(&place))
}

fn scan_with(
    place: &Path,
    name: &str,
    may_change: bool,
    mut list: impl FnMut() -> io::Result<Listing>,
) -> Scan {
    let mut previous = Scan::default();
    for _ in 0..ATTEMPTS {
        let Ok(listing) = list() else { break };
        let mut seen = Seen::default();
        for (name, is_regular) in &listing.names {
            seen.add(name, *is_regular);
        }
        seen.has_unread_file = listing.has_unread_file;
        seen.read_ends(place);
        let summary = seen.summary();
        // A batch that is being appended looks torn, so damage must be seen twice.
        let is_intact = summary
            .iter()
            .all(|summary| summary.as_ref().is_ok_and(|log| log.torn_end.is_none()));
        let is_stable = !may_change || list().is_ok_and(|after| after == listing);
        let scan = Scan {
            folder: Folder {
                name: name.to_owned(),
                files: listing.files,
                log: summary.map(Log::from),
            },
            has_links: listing.has_links,
            has_segments: seen.has_segments(),
        };
        if is_stable && (is_intact || scan == previous) {
            return scan;
        }
        previous = scan;
    }
    name.clone_into(&mut previous.folder.name);
    previous.folder.log = Some(Log::Unknown(Unread::Unreadable));
    previous
}

impl Listing {
    fn of(place: &Path) -> io::Result<Self> {
        let mut listing = Listing::default();
        for entry in fs::read_dir(place)? {
            let entry = entry?;
            let mut kind = entry.file_type()?;
            if kind.is_symlink() {
                listing.has_links = true;
                kind = fs::metadata(entry.path()).map_or(kind, |target| target.file_type());
            }
            let name = entry
                .file_name()
                .into_string()
                .unwrap_or_else(|name| name.to_string_lossy().into_owned());
            if kind.is_file() && SMALL_FILES.contains(&name.as_str()) {
                match regular::read(&entry.path(), MAX_CONFIG_BYTES) {
                    Ok(content) => drop(listing.files.insert(name.clone(), text(&content))),
                    Err(_) => listing.has_unread_file = true,
                }
            }
            if !kind.is_dir() {
                listing.names.push((name, kind.is_file()));
            }
        }
        Ok(listing)
    }
}

/// A damaged file can hold blocks of a segment, so it is cut after its first zero byte. It stays damaged.
fn text(content: &[u8]) -> String {
    let text = String::from_utf8_lossy(content);
    text.split_inclusive('\0')
        .next()
        .unwrap_or_default()
        .to_owned()
}
