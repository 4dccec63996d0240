//! The offsets that the segments of each partition folder hold.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use disk::tree::Candidate;
use disk::{EntryKind, path};
use raft_log::FileKind;

use super::container::mounts::Mount;
use super::directories::Directories;
use crate::topic_data::is_topic_file;
use crate::{archive, segment_end};

/// The files of topics that a reading has passed, by directory and folder.
#[derive(Default)]
pub(super) struct SeenSegments(BTreeMap<(String, String), Seen>);

#[derive(Default)]
struct Seen {
    /// The base offsets of the first and the last segment.
    bases: Option<(i64, i64)>,
    /// An index or a producer snapshot shows that the folder was copied whole.
    has_side_files: bool,
}

impl SeenSegments {
    pub(super) fn add(&mut self, dir: &str, found: &Candidate) {
        let folder = path::parent(found.path);
        if found.kind == EntryKind::Directory || folder.contains('/') || !is_topic_file(found.path)
        {
            return;
        }
        let seen = self
            .0
            .entry((dir.to_owned(), folder.to_owned()))
            .or_default();
        seen.has_side_files |= matches!(
            FileKind::of_name(found.name()),
            FileKind::Index | FileKind::Producers
        );
        if let Some(base) = found
            .name()
            .strip_suffix(".log")
            .and_then(|base| base.parse::<i64>().ok())
            .filter(|base| *base >= 0)
        {
            seen.bases = Some(seen.bases.map_or((base, base), |(first, last)| {
                (first.min(base), last.max(base))
            }));
        }
    }

    /// By the path of the folder. A folder without segments is empty if the copy has those of others, or their side files.
    pub(super) fn offsets(self, directories: &Directories) -> BTreeMap<String, Range<i64>> {
        let is_whole = self
            .0
            .values()
            .any(|seen| seen.bases.is_some() || seen.has_side_files);
        let (mut offsets, mut members, mut archive) = (BTreeMap::new(), BTreeMap::new(), None);
        for ((dir, folder), seen) in self.0.iter().filter(|_| is_whole) {
            let key = path::clean(&path::join(dir, folder));
            let Some((first, last)) = seen.bases else {
                offsets.insert(key, 0..0);
                continue;
            };
            let Some((packed, place)) = location(directories, dir) else {
                continue;
            };
            let segment = path::clean(&path::join(&place, &format!("{folder}/{last:020}.log")));
            if packed.is_some() {
                archive = packed;
                members.insert(segment, (key, first, last));
            } else if let Some(end) = segment_end::of_file(Path::new(&segment), last) {
                offsets.insert(key, first..end);
            }
        }
        if let Some(archive) = archive {
            archive::stream_members(
                archive,
                |name| members.contains_key(name),
                |name, size, content| {
                    let (key, first, last) = &members[name];
                    offsets.extend(
                        segment_end::of_stream(content, size, *last)
                            .map(|end| (key.clone(), *first..end)),
                    );
                },
            );
        }
        offsets
    }
}

fn location<'a>(directories: &'a Directories, dir: &str) -> Option<(Option<&'a Path>, String)> {
    match directories {
        Directories::Copied(copy, placed) => {
            Some(copy.location(placed.iter().find(|one| one.dir == dir)?))
        }
        Directories::InPlace(places) => match places.iter().find(|(own, _)| own == dir)? {
            (_, Mount::Bind(place)) => Some((None, place.clone())),
            _ => None,
        },
    }
}
