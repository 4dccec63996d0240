//! A copy of a host's directories: a directory or a tar archive.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use config::meta_properties;
use disk::tree::{Budget, Candidate, NotRead, ReadFile, Reading, Want, read_tree};
use disk::{DiskError, EntryKind, Operation, ReadOnlyDisk, StdDisk, Via, path};
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::NodeId;
use terminal::Diagnosis;
use world::{FoundDirectory, WantIn};

use super::metadata_logs::{self, MetadataLogs};
use crate::limits::MAX_CONFIG_BYTES;
use crate::{archive, server_log};

const SYMLINK_REFUSAL: &str = "a symbolic link, whose target on this machine may differ from that on the host: copy its target, as cp -L and tar -h do";

/// Every formatted directory contains at least one of these.
const MARKER_FILES: [&str; 2] = [meta_properties::FILE_NAME, METADATA_LOG_DIR_NAME];

/// The location of a host's copied directories.
#[derive(Debug)]
pub(super) struct HostCopy {
    /// The path that the user gave.
    path: String,
    kind: CopyKind,
    logs: MetadataLogs,
}

#[derive(Debug)]
enum CopyKind {
    Directory,
    Archive {
        file: PathBuf,
        /// The selected directory in the archive; empty for the whole archive.
        within: String,
        /// The directories in the copy, by relative path.
        directories: BTreeMap<String, DirKind>,
        /// The files of all metadata logs with their sizes, by relative path.
        log_files: Vec<(String, u64)>,
        not_read: Vec<NotRead>,
    },
}

/// The kind of a directory in the copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum DirKind {
    Missing,
    Directory,
    /// A directory with files of `kafka-storage format`.
    LogDirectory,
}

/// A directory of a configuration, with its location in the copy.
#[derive(Clone, Debug)]
pub(super) struct LocatedDir {
    pub(super) dir: String,
    /// Path in the copy; empty if the copy itself is this directory.
    below: String,
    dir_kind: DirKind,
}

impl HostCopy {
    pub(super) fn open(named: &str) -> Result<Self, Diagnosis> {
        let unusable = |why: String| {
            Diagnosis::new(format!("this is not a copy of a host's directories: {why}")).at(named)
        };
        let path = named.to_owned();
        if Path::new(named).is_dir() {
            let kind = CopyKind::Directory;
            let logs = metadata_logs::find_all(Path::new(named));
            return Ok(HostCopy { path, kind, logs });
        }
        server_log::refuse(Path::new(named))?;
        let (file, within) = archive::split(Path::new(named)).map_err(unusable)?;
        let mut directories = BTreeMap::new();
        let (mut logs, mut log_files) = (MetadataLogs::new(), Vec::new());
        let mut record = |found: &Candidate| {
            let Some(path) = archive::inside(found.path, &within) else {
                return Want::Nothing;
            };
            record_directories(&mut directories, path, found.kind);
            if let Some(dir) = metadata_logs::directory_of(path) {
                logs.insert(dir.to_owned(), None);
                log_files.extend(metadata_logs::size_if_loaded(path.to_owned(), found.kind));
            }
            let is_meta = found.name() == meta_properties::FILE_NAME;
            match found.kind {
                EntryKind::File { size } if is_meta && size <= MAX_CONFIG_BYTES => Want::File,
                _ => Want::Nothing,
            }
        };
        // This pass has its own limit, so that the whole limit remains for the files.
        let listing = archive::open(&file, &mut Budget::default(), &mut record);
        let Some((_, listing)) = listing.map_err(|error| unusable(error.to_string()))? else {
            return Err(
                unusable("it is neither a directory nor an archive".to_owned())
                    .expected("a directory, or a .tar, .tar.gz or .tar.xz"),
            );
        };
        let (files, not_read) = listing.parts();
        for file in files {
            let dir = archive::inside(&file.path, &within).map(path::parent);
            if let Some(dir) = dir {
                logs.insert(
                    dir.to_owned(),
                    file.content.as_ref().and_then(metadata_logs::owner),
                );
            }
        }
        let kind = CopyKind::Archive {
            file,
            within,
            directories,
            log_files,
            not_read,
        };
        Ok(HostCopy { path, kind, logs })
    }

    /// Locates the configured directories in the copy, which may omit any part of their common parent path.
    pub(super) fn locate(&self, dirs: &[String]) -> Result<Vec<LocatedDir>, Diagnosis> {
        let names: Vec<Vec<String>> = dirs.iter().map(|dir| components(dir)).collect();
        let (mut links, mut best, mut best_score) = (Vec::new(), None, (0, 0));
        for skipped in 0..=common_prefix_len(&names) {
            let locate = |(dir, names): (&String, &Vec<String>)| {
                let below = names[skipped..].join("/");
                LocatedDir {
                    dir: dir.clone(),
                    dir_kind: self.dir_kind(&below, &mut links),
                    below,
                }
            };
            let placed: Vec<LocatedDir> = dirs.iter().zip(&names).map(locate).collect();
            // Prefer the layout with the most formatted directories, then with the most subdirectories that match by name.
            let (mut formatted, mut matching) = (0, 0);
            for dir in &placed {
                formatted += usize::from(dir.dir_kind == DirKind::LogDirectory);
                matching += usize::from(!dir.below.is_empty() && dir.dir_kind != DirKind::Missing);
            }
            let score = (formatted, matching);
            if score > best_score {
                (best, best_score) = (Some(placed), score);
            }
        }
        best.ok_or_else(|| self.nothing_found(dirs, &links))
    }

    /// The log directories that are not among `placed`, and do not belong to another node.
    pub(super) fn other_logs(&self, placed: &[LocatedDir], node: NodeId) -> Vec<LocatedDir> {
        let Some(first) = placed.first() else {
            return Vec::new();
        };
        let host_path = path::without_dots(&first.dir);
        let root = host_path.strip_suffix(&first.below).unwrap_or_default();
        let others = self.logs.iter().filter(|(below, owner)| {
            owner.is_none_or(|owner| owner == node)
                && placed.iter().all(|directory| directory.below != **below)
        });
        let others = others.map(|(below, _)| LocatedDir {
            dir: path::clean(&path::join(root, below)),
            below: below.clone(),
            dir_kind: DirKind::LogDirectory,
        });
        others.collect()
    }

    /// The paths and sizes of the files in a directory's metadata log.
    pub(super) fn log_files(&self, placed: &LocatedDir) -> Vec<(String, u64)> {
        let CopyKind::Archive { log_files, .. } = &self.kind else {
            return metadata_logs::files(&path::join(&self.path, &placed.below));
        };
        let own = log_files
            .iter()
            .filter(|(file, _)| metadata_logs::directory_of(file) == Some(&placed.below));
        own.map(|(file, size)| (path::join(&self.path, file), *size))
            .collect()
    }

    /// The path of an existing directory with links resolved. It may point into an archive.
    pub(super) fn real_path(&self, placed: &LocatedDir) -> Option<PathBuf> {
        let root = match &self.kind {
            CopyKind::Directory => fs::canonicalize(&self.path).ok()?,
            CopyKind::Archive { file, within, .. } => file.canonicalize().ok()?.join(within),
        };
        (placed.dir_kind != DirKind::Missing).then(|| root.join(&placed.below))
    }

    fn nothing_found(&self, dirs: &[String], links: &[NotRead]) -> Diagnosis {
        let not_read = match &self.kind {
            CopyKind::Directory => links,
            CopyKind::Archive { not_read, .. } => not_read.as_slice(),
        };
        if let Some(whole) = not_read.iter().find(|unread| unread.path.is_empty()) {
            return Diagnosis::new(format!("the archive cannot be read: {}", whole.why))
                .at(self.path.as_str())
                .advice("pack it again with tar and gzip, or name an unpacked copy");
        }
        let logs = self.logs.keys().map(|below| NotRead {
            path: path::join(&self.path, below),
            why: "it holds a metadata log or is formatted; if it is this node's log directory, name it with --data"
                .to_owned(),
        });
        Diagnosis::new(format!("none of these log directories exists there: {}", dirs.join(", ")))
            .at(self.path.as_str())
            .expected(format!(
                "a directory that holds {}: the log directory, one above it, or a copy of the host's tree",
                meta_properties::FILE_NAME
            ))
            .found_each(not_read)
            .found_each(&logs.collect::<Vec<_>>())
    }

    /// The archive and the path of a directory in it, or no archive and its path on this machine.
    pub(super) fn location(&self, placed: &LocatedDir) -> (Option<&Path>, String) {
        match &self.kind {
            CopyKind::Directory => (None, path::join(&self.path, &placed.below)),
            CopyKind::Archive { file, within, .. } => {
                (Some(file), path::join(within, &placed.below))
            }
        }
    }

    fn dir_kind(&self, below: &str, links: &mut Vec<NotRead>) -> DirKind {
        match &self.kind {
            CopyKind::Directory => dir_kind_on_disk(&self.path, below, links),
            CopyKind::Archive { directories, .. } => {
                directories.get(below).copied().unwrap_or(DirKind::Missing)
            }
        }
    }

    /// Reads the requested files of the directories. An archive is read in one pass.
    pub(super) fn read(
        &self,
        placed: &[LocatedDir],
        budget: &mut Budget,
        want: &mut WantIn,
    ) -> Vec<FoundDirectory> {
        let readings = match &self.kind {
            CopyKind::Directory => self.read_directories(placed, budget, want),
            CopyKind::Archive { file, within, .. } => {
                read_archive(file, within, placed, budget, want)
            }
        };
        let results = placed.iter().zip(readings).map(|(directory, reading)| {
            let place = path::join(&self.path, &directory.below)
                .trim_end_matches('/')
                .to_owned();
            let missing = DiskError::NotFound {
                operation: Operation::List,
                path: place.clone(),
            };
            FoundDirectory {
                dir: directory.dir.clone(),
                place,
                reading: match directory.dir_kind {
                    DirKind::Missing => Err(missing),
                    DirKind::Directory | DirKind::LogDirectory => reading,
                },
            }
        });
        results.collect()
    }

    fn read_directories(
        &self,
        placed: &[LocatedDir],
        budget: &mut Budget,
        want: &mut WantIn,
    ) -> Vec<Result<Reading, DiskError>> {
        let mut disk = ReadOnlyDisk::new(StdDisk::new());
        let read = |directory: &LocatedDir| {
            if directory.dir_kind == DirKind::Missing {
                return Ok(Reading::default());
            }
            let place = path::join(&self.path, &directory.below);
            read_tree(&mut disk, &place, budget, &mut |found| match (
                want(&directory.dir, found),
                found.via,
            ) {
                (Want::Nothing, _) => Want::Nothing,
                (_, Via::Link) => Want::Refused(SYMLINK_REFUSAL),
                (wanted, Via::Name) => wanted,
            })
        };
        placed.iter().map(read).collect()
    }
}

fn read_archive(
    file: &Path,
    within: &str,
    placed: &[LocatedDir],
    budget: &mut Budget,
    want: &mut WantIn,
) -> Vec<Result<Reading, DiskError>> {
    let mut wanted = |path: &str, kind: EntryKind| {
        containing_directory(path, within, placed).map_or(Want::Nothing, |(at, path)| {
            let via = Via::Name;
            want(&placed[at].dir, &Candidate { path, kind, via })
        })
    };
    let read = archive::open(file, budget, &mut |found| wanted(found.path, found.kind));
    let mut readings = vec![Reading::default(); placed.len()];
    let reading = match read {
        Ok(read) => read.map(|(_, reading)| reading).unwrap_or_default(),
        Err(error) => {
            let mut reading = Reading::default();
            reading.leave_out("", error);
            reading
        }
    };
    for directory in reading.directories() {
        if let Some((at, path)) = containing_directory(directory, within, placed) {
            readings[at].add_directory(path);
        }
    }
    let (files, not_read) = reading.parts();
    for file in files {
        if let Some((at, path)) = containing_directory(&file.path, within, placed) {
            let path = path.to_owned();
            readings[at].add(ReadFile { path, ..file });
        }
    }
    for unread in not_read {
        let Ok(path) = path::below(&unread.path) else {
            // The error concerns the archive itself, or a name that may belong to any directory.
            readings[0].leave_out(unread.path, unread.why);
            continue;
        };
        let as_file = wanted(&path, EntryKind::File { size: 0 });
        if let (Want::Whole | Want::File, Some((at, path))) =
            (as_file, containing_directory(&path, within, placed))
        {
            readings[at].leave_out(path, unread.why);
        }
    }
    readings.into_iter().map(Ok).collect()
}

/// The directory to which a member of an archive belongs, and its path there. If one directory is inside another, the
/// inner one gets the member.
fn containing_directory<'a>(
    member: &'a str,
    within: &str,
    placed: &[LocatedDir],
) -> Option<(usize, &'a str)> {
    let path = archive::inside(member, within)?;
    let candidates = placed.iter().enumerate();
    let candidates = candidates
        .filter_map(|(at, directory)| Some((at, archive::inside(path, &directory.below)?)));
    candidates.min_by_key(|(_, rest)| rest.len())
}

/// Adds the directories that the path of a member implies.
fn record_directories(directories: &mut BTreeMap<String, DirKind>, member: &str, kind: EntryKind) {
    let mut record = |path: &str, dir_kind: DirKind| {
        let known = directories.entry(path.to_owned()).or_insert(dir_kind);
        *known = dir_kind.max(*known);
    };
    if kind == EntryKind::Directory {
        record(member, DirKind::Directory);
    }
    let mut inner = member;
    loop {
        let outer = path::parent(inner);
        let is_marker = MARKER_FILES.contains(&path::file_name(inner));
        record(
            outer,
            if is_marker {
                DirKind::LogDirectory
            } else {
                DirKind::Directory
            },
        );
        if outer.is_empty() {
            return;
        }
        inner = outer;
    }
}

/// The kind of a directory on this machine. Links on the path are not followed.
fn dir_kind_on_disk(root: &str, below: &str, links: &mut Vec<NotRead>) -> DirKind {
    let mut path = PathBuf::from(root);
    for name in below.split('/').filter(|name| !name.is_empty()) {
        path.push(name);
        let Ok(found) = fs::symlink_metadata(&path) else {
            return DirKind::Missing;
        };
        if found.is_symlink() {
            links.push(NotRead {
                path: path.display().to_string(),
                why: SYMLINK_REFUSAL.to_owned(),
            });
        }
        if !found.is_dir() {
            return DirKind::Missing;
        }
    }
    let contains_file = |name: &&str| path.join(name).symlink_metadata().is_ok();
    if MARKER_FILES.iter().any(contains_file) {
        DirKind::LogDirectory
    } else {
        DirKind::Directory
    }
}

/// The components of a path, beginning with the outermost directory.
fn components(dir: &str) -> Vec<String> {
    let path = path::without_dots(dir);
    let names = path
        .split('/')
        .filter(|name| !name.is_empty() && *name != "..");
    names.map(str::to_owned).collect()
}

/// Number of leading components that all paths have in common.
fn common_prefix_len(paths: &[Vec<String>]) -> usize {
    let Some((first, others)) = paths.split_first() else {
        return 0;
    };
    let is_shared = |at: &usize| others.iter().all(|other| other.get(*at) == first.get(*at));
    (0..first.len()).take_while(is_shared).count()
}
