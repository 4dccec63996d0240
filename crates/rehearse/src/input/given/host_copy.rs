//! Locates and reads log directories in a copy of a host's files, which is a directory or a tar archive.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use config::meta_properties;
use disk::tree::{Budget, Candidate, ReadFile, ReadPolicy, SkippedEntry, TreeContents};
use disk::{DiskError, EntryKind, Operation, Via, path};
use files::limits::MAX_CONFIG_BYTES;
use files::{archive, read_local_tree, server_log};
use itertools::Itertools as _;
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::NodeId;
use terminal::Diagnosis;
use world::unloaded_copies::may_hold_records;

use super::metadata_logs::{self, MetadataLogs};
use super::ownership::{Ids, Owner, Place, owner};
use super::subfolders;
use crate::input::{EntryFilter, ScannedDirectory};

const SYMLINK_SKIP_REASON: &str = "a symbolic link, whose target on this machine may differ from that on the host: copy its target, as cp -L and tar -h do";

/// Every formatted directory contains at least one of these.
const MARKER_FILES: [&str; 2] = [meta_properties::FILE_NAME, METADATA_LOG_DIR_NAME];

/// A copy of a host's files, with the log directories found in it.
#[derive(Debug)]
pub(super) struct HostCopy {
    /// The path given with `--data`.
    path: String,
    kind: CopyKind,
    logs: MetadataLogs,
    /// The folders that may hold segments or snapshots, by relative path. Those in log directories may be left out.
    record_folders: BTreeSet<String>,
}

#[derive(Debug)]
enum CopyKind {
    Directory,
    Archive {
        file: PathBuf,
        /// The selected directory in the archive; empty for the whole archive.
        subdir: String,
        /// The directories in the copy, by relative path.
        directories: BTreeMap<String, DirKind>,
        /// The files of all metadata logs with their sizes, by relative path.
        log_files: Vec<(String, u64)>,
        skipped: Vec<SkippedEntry>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum DirKind {
    Missing,
    Directory,
    /// A directory that contains one of the `MARKER_FILES`.
    LogDirectory,
}

/// A configured log directory, with its location in the copy.
#[derive(Clone, Debug)]
pub(super) struct LocatedDir {
    /// The path on the original host.
    pub(super) dir: String,
    /// Path in the copy; empty if the copy itself is this directory.
    subpath: String,
    dir_kind: DirKind,
}

impl HostCopy {
    pub(super) fn open(copy_path: &str) -> Result<Self, Diagnosis> {
        let invalid_copy = |why: String| {
            Diagnosis::new(format!("this is not a copy of a host's directories: {why}"))
                .at(copy_path)
        };
        let (path, mut record_folders) = (copy_path.to_owned(), BTreeSet::new());
        if Path::new(copy_path).is_dir() {
            let logs = metadata_logs::find_all(Path::new(copy_path));
            if !logs.contains_key("") {
                record_folders =
                    subfolders::record_folders(copy_path, |dir| !logs.contains_key(dir));
            }
            return Ok(HostCopy {
                path,
                kind: CopyKind::Directory,
                logs,
                record_folders,
            });
        }
        server_log::reject_if_server_log(Path::new(copy_path))?;
        let (file, subdir) = archive::split(Path::new(copy_path)).map_err(invalid_copy)?;
        let mut directories = BTreeMap::new();
        let (mut logs, mut log_files) = (MetadataLogs::new(), Vec::new());
        let mut index_entry = |entry: &Candidate| {
            let Some(path) = archive::strip_subdir(entry.path, &subdir) else {
                return ReadPolicy::Ignore;
            };
            record_directories(&mut directories, path, entry.kind);
            if entry.kind != EntryKind::Directory && may_hold_records(path) {
                record_folders.insert(path::parent(path).to_owned());
            }
            if let Some(dir) = metadata_logs::directory_of(path) {
                logs.insert(dir.to_owned(), None);
                log_files.extend(metadata_logs::size_if_loaded(path.to_owned(), entry.kind));
            }
            let is_meta = entry.name() == meta_properties::FILE_NAME;
            match entry.kind {
                EntryKind::File { size } if is_meta && size <= MAX_CONFIG_BYTES => ReadPolicy::File,
                _ => ReadPolicy::Ignore,
            }
        };
        // Listing uses a separate budget, so that the caller's budget remains available for file contents.
        let listing = archive::open(&file, &mut Budget::default(), &mut index_entry);
        let Some((_, listing)) = listing.map_err(|error| invalid_copy(error.to_string()))? else {
            return Err(invalid_copy(
                "it is neither a directory nor a .tar, .tar.gz or .tar.xz".to_owned(),
            )
            .advice("unpack any other kind of archive, or use tar with gzip or xz"));
        };
        let (files, skipped) = listing.into_parts();
        for entry in skipped.iter().filter(|entry| may_hold_records(&entry.path)) {
            let member = path::clean(&entry.path);
            let folder = archive::strip_subdir(&member, &subdir).map(path::parent);
            record_folders.extend(folder.map(str::to_owned));
        }
        for file in files {
            if let Some(member) = archive::strip_subdir(&file.path, &subdir) {
                let ids = file.content.as_ref().and_then(Ids::parse);
                logs.insert(path::parent(member).to_owned(), ids);
            }
        }
        let kind = CopyKind::Archive {
            file,
            subdir,
            directories,
            log_files,
            skipped,
        };
        Ok(HostCopy {
            path,
            kind,
            logs,
            record_folders,
        })
    }

    /// Locates the configured directories in the copy, whose root may correspond to any prefix that their paths have in common.
    pub(super) fn locate(&self, dirs: &[String]) -> Result<Vec<LocatedDir>, Diagnosis> {
        let names: Vec<Vec<String>> = dirs.iter().map(|dir| components(dir)).collect();
        let (mut links, mut best, mut best_score) = (Vec::new(), None, (0, 0));
        for prefix_len in 0..=common_prefix_len(&names) {
            let locate = |(dir, names): (&String, &Vec<String>)| {
                let subpath = names[prefix_len..].join("/");
                LocatedDir {
                    dir: dir.clone(),
                    dir_kind: self.dir_kind(&subpath, &mut links),
                    subpath,
                }
            };
            let located_dirs: Vec<LocatedDir> = dirs.iter().zip(&names).map(locate).collect();
            // Prefer the layout with the most formatted directories, then with the most that exist below the root of the copy.
            let (mut formatted, mut existing) = (0, 0);
            for dir in &located_dirs {
                formatted += usize::from(dir.dir_kind == DirKind::LogDirectory);
                existing +=
                    usize::from(!dir.subpath.is_empty() && dir.dir_kind != DirKind::Missing);
            }
            let score = (formatted, existing);
            if score > best_score {
                (best, best_score) = (Some(located_dirs), score);
            }
        }
        best.ok_or_else(|| self.not_found_error(dirs, &links))
    }

    /// The log directories that are not among `located_dirs`, and do not belong to another node.
    pub(super) fn other_log_dirs(
        &self,
        located_dirs: &[LocatedDir],
        node: NodeId,
    ) -> Vec<LocatedDir> {
        let others = self.logs.iter().filter(|(subpath, ids)| {
            owner(node, &[], Place::Given, ids.as_ref()) == Owner::Own
                && located_dirs.iter().all(|dir| dir.subpath != **subpath)
        });
        let others = others.map(|(subpath, _)| LocatedDir {
            dir: host_path(located_dirs, subpath),
            subpath: subpath.clone(),
            dir_kind: DirKind::LogDirectory,
        });
        others.collect()
    }

    /// Finds the folders with segments or snapshots that are in no log directory of any node. Returns their host paths.
    pub(super) fn unloaded_folders(&self, located_dirs: &[LocatedDir]) -> Vec<String> {
        let log_dirs = located_dirs
            .iter()
            .map(|dir| &dir.subpath)
            .chain(self.logs.keys());
        let outside = self.record_folders.iter().filter(|folder| {
            !log_dirs
                .clone()
                .any(|dir| Path::new(folder).starts_with(dir))
        });
        outside
            .map(|folder| host_path(located_dirs, folder))
            .collect()
    }

    /// The paths and sizes of the files in a directory's metadata log.
    pub(super) fn log_files(&self, directory: &LocatedDir) -> Vec<(String, u64)> {
        let CopyKind::Archive { log_files, .. } = &self.kind else {
            return metadata_logs::files(&path::join(&self.path, &directory.subpath));
        };
        let files = log_files
            .iter()
            .filter(|(file, _)| metadata_logs::directory_of(file) == Some(&directory.subpath));
        files
            .map(|(file, size)| (path::join(&self.path, file), *size))
            .collect()
    }

    /// The path of an existing directory with links resolved. It may point into an archive.
    pub(super) fn real_path(&self, directory: &LocatedDir) -> Option<PathBuf> {
        let root = match &self.kind {
            CopyKind::Directory => fs::canonicalize(&self.path).ok()?,
            CopyKind::Archive { file, subdir, .. } => file.canonicalize().ok()?.join(subdir),
        };
        (directory.dir_kind != DirKind::Missing).then(|| root.join(&directory.subpath))
    }

    fn not_found_error(&self, dirs: &[String], links: &[SkippedEntry]) -> Diagnosis {
        let skipped = match &self.kind {
            CopyKind::Directory => links,
            CopyKind::Archive { skipped, .. } => skipped.as_slice(),
        };
        if let Some(archive_error) = skipped.iter().find(|entry| entry.path.is_empty()) {
            return Diagnosis::new(format!("the archive cannot be read: {}", archive_error.why))
                .at(self.path.as_str())
                .advice("pack it again with tar and gzip, or name an unpacked copy");
        }
        let logs = self.logs.keys().map(|subpath| SkippedEntry {
            path: path::join(&self.path, subpath),
            why: "it holds a metadata log or is formatted; if it is this node's log directory, name it with --data"
                .to_owned(),
        });
        Diagnosis::new(format!("none of these log directories exists there: {}", dirs.join(", ")))
            .at(self.path.as_str())
            .expected(format!(
                "a directory that holds {}: the log directory, one above it, or a copy of the host's tree",
                meta_properties::FILE_NAME
            ))
            .with_unreadable(skipped)
            .with_unreadable(&logs.collect::<Vec<_>>())
    }

    /// Returns `(Some(archive), path in the archive)` for an archived directory, or else `(None, local path)`.
    pub(super) fn location(&self, directory: &LocatedDir) -> (Option<&Path>, String) {
        match &self.kind {
            CopyKind::Directory => (None, path::join(&self.path, &directory.subpath)),
            CopyKind::Archive { file, subdir, .. } => {
                (Some(file), path::join(subdir, &directory.subpath))
            }
        }
    }

    fn dir_kind(&self, subpath: &str, links: &mut Vec<SkippedEntry>) -> DirKind {
        match &self.kind {
            CopyKind::Directory => dir_kind_on_disk(&self.path, subpath, links),
            CopyKind::Archive { directories, .. } => directories
                .get(subpath)
                .copied()
                .unwrap_or(DirKind::Missing),
        }
    }

    /// Reads the requested files of the directories. An archive is read in one pass.
    pub(super) fn read(
        &self,
        located_dirs: &[LocatedDir],
        budget: &mut Budget,
        select: &mut EntryFilter,
    ) -> Vec<ScannedDirectory> {
        let trees = match &self.kind {
            CopyKind::Directory => {
                let read = |directory| self.read_directory(directory, budget, select);
                located_dirs.iter().map(read).collect()
            }
            CopyKind::Archive { file, subdir, .. } => {
                read_archive(file, subdir, located_dirs, budget, select)
            }
        };
        let results = std::iter::zip(located_dirs, trees).map(|(directory, mut tree)| {
            let location = path::join(&self.path, &directory.subpath);
            let location = location.trim_end_matches('/');
            if directory.dir_kind == DirKind::Missing {
                tree = Err(missing_directory(location));
            }
            ScannedDirectory::new(directory.dir.clone(), location.to_owned(), tree)
        });
        results.collect()
    }

    fn read_directory(
        &self,
        directory: &LocatedDir,
        budget: &mut Budget,
        select: &mut EntryFilter,
    ) -> Result<TreeContents, DiskError> {
        if directory.dir_kind == DirKind::Missing {
            return Ok(TreeContents::default());
        }
        let mut policy = |entry: &Candidate| match (select(&directory.dir, entry), entry.via) {
            (ReadPolicy::Ignore, _) => ReadPolicy::Ignore,
            (_, Via::Link) => ReadPolicy::Refused(SYMLINK_SKIP_REASON),
            (policy, Via::Direct) => policy,
        };
        let location = path::join(&self.path, &directory.subpath);
        read_local_tree(&location, budget, &mut policy)
    }
}

/// Maps a path in the copy to the path on the host, as the first of `located_dirs` shows it.
fn host_path(located_dirs: &[LocatedDir], subpath: &str) -> String {
    let root = located_dirs.first().and_then(|first| {
        let dir = path::normalize(&first.dir);
        dir.strip_suffix(&first.subpath).map(str::to_owned)
    });
    path::clean(&path::join(&root.unwrap_or_default(), subpath))
}

pub(super) fn missing_directory(path: &str) -> DiskError {
    DiskError::NotFound {
        operation: Operation::List,
        path: path.to_owned(),
    }
}

fn read_archive(
    file: &Path,
    subdir: &str,
    located_dirs: &[LocatedDir],
    budget: &mut Budget,
    select: &mut EntryFilter,
) -> Vec<Result<TreeContents, DiskError>> {
    let locate = |member: &str| containing_directory(member, subdir, located_dirs);
    let mut policy = |member: &str, kind: EntryKind| {
        let Some((index, path)) = &locate(member) else {
            return ReadPolicy::Ignore;
        };
        let via = Via::Direct;
        select(&located_dirs[*index].dir, &Candidate { path, kind, via })
    };
    let mut trees = vec![TreeContents::default(); located_dirs.len()];
    let read = archive::open(file, budget, &mut |entry| policy(entry.path, entry.kind));
    let read = read.unwrap_or_else(|error| {
        trees[0].add_skipped("", error);
        None
    });
    let tree = read.map_or_default(|(_, tree)| tree);
    for (index, path) in tree.directories().iter().filter_map(|dir| locate(dir)) {
        trees[index].add_directory(path);
    }
    let (files, skipped) = tree.into_parts();
    for file in files {
        if let Some((index, path)) = locate(&file.path) {
            trees[index].add(ReadFile { path, ..file });
        }
    }
    for entry in skipped {
        let Ok(path) = path::sanitize_relative(&entry.path) else {
            // The error concerns the archive itself, or a name that may belong to any directory.
            trees[0].add_skipped(entry.path, entry.why);
            continue;
        };
        if let ReadPolicy::Whole | ReadPolicy::File = policy(&path, EntryKind::File { size: 0 })
            && let Some((index, path)) = locate(&path)
        {
            trees[index].add_skipped(path, entry.why);
        }
    }
    trees.into_iter().map(Ok).collect()
}

/// The index of the innermost directory that contains an archive member, and the path relative to that directory.
fn containing_directory(
    member: &str,
    subdir: &str,
    dirs: &[LocatedDir],
) -> Option<(usize, String)> {
    let path = archive::strip_subdir(member, subdir)?;
    let candidates = dirs.iter().enumerate().filter_map(|(index, directory)| {
        Some((index, archive::strip_subdir(path, &directory.subpath)?))
    });
    let (index, rest) = candidates.min_by_key(|(_, rest)| rest.len())?;
    Some((index, rest.to_owned()))
}

/// Records each ancestor directory of an archive member, and the member itself if it is a directory.
fn record_directories(directories: &mut BTreeMap<String, DirKind>, member: &str, kind: EntryKind) {
    let mut record = |path: &str, dir_kind: DirKind| {
        let known = directories.entry(path.to_owned()).or_insert(dir_kind);
        *known = dir_kind.max(*known);
    };
    if kind == EntryKind::Directory {
        record(member, DirKind::Directory);
    }
    let mut inner = member;
    // The name of a member is relative, and not empty.
    while !inner.is_empty() {
        let outer = path::parent(inner);
        record(outer, DirKind::Directory);
        if MARKER_FILES.contains(&path::file_name(inner)) {
            record(outer, DirKind::LogDirectory);
        }
        inner = outer;
    }
}

/// The kind of a directory on this machine. A symbolic link on the path is added to `links`, and counts as missing.
fn dir_kind_on_disk(root: &str, subpath: &str, links: &mut Vec<SkippedEntry>) -> DirKind {
    let mut path = PathBuf::from(root);
    for name in subpath.split('/').filter(|name| !name.is_empty()) {
        path.push(name);
        let Ok(entry) = fs::symlink_metadata(&path) else {
            return DirKind::Missing;
        };
        if entry.is_symlink() {
            links.push(SkippedEntry {
                path: path.display().to_string(),
                why: SYMLINK_SKIP_REASON.to_owned(),
            });
        }
        if !entry.is_dir() {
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

fn components(dir: &str) -> Vec<String> {
    let path = path::normalize(dir);
    let names = path
        .split('/')
        .filter(|name| !name.is_empty() && *name != "..");
    names.map(str::to_owned).collect()
}

fn common_prefix_len(paths: &[Vec<String>]) -> usize {
    let is_shared = |index: &usize| paths.iter().map(|path| path.get(*index)).all_equal();
    (0..paths.first().map_or(0, Vec::len))
        .take_while(is_shared)
        .count()
}
