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
#[derive(Debug, Default)]
pub(super) struct HostCopy {
    /// The path given with `--data`.
    path: String,
    /// `None` if the copy is a directory.
    archive: Option<ArchiveListing>,
    /// The configured directories of the node, followed by its other log directories.
    dirs: Vec<LocatedDir>,
    logs: MetadataLogs,
    /// The folders that may hold segments or snapshots, by relative path. Those in log directories may be left out.
    record_folders: BTreeSet<String>,
}

#[derive(Debug)]
struct ArchiveListing {
    file: PathBuf,
    /// The selected directory in the archive; empty for the whole archive.
    subdir: String,
    /// The directories in the copy, by relative path.
    directories: BTreeMap<String, DirKind>,
    /// The files of all metadata logs with their sizes, by relative path.
    log_files: Vec<(String, u64)>,
    skipped: Vec<SkippedEntry>,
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
struct LocatedDir {
    /// The path on the original host.
    dir: String,
    /// Path in the copy; empty if the copy itself is this directory.
    subpath: String,
    dir_kind: DirKind,
}

impl HostCopy {
    /// Finds the directories of `node` in the copy, by their configured paths `dirs`, or else by the `host_paths` of these.
    pub(super) fn open(
        copy_path: &str,
        node: NodeId,
        dirs: &[String],
        host_paths: &[String],
    ) -> Result<Self, Diagnosis> {
        let mut copy = Self::list(copy_path)?;
        copy.dirs = copy
            .locate(dirs)
            .or_else(|error| copy.locate(host_paths).map_err(|_| error))?;
        for (subpath, ids) in &copy.logs {
            let is_own = owner(node, &[], Place::Given, ids.as_ref()) == Owner::Own;
            if is_own && copy.dirs.iter().all(|dir| dir.subpath != *subpath) {
                copy.dirs.push(LocatedDir {
                    dir: copy.host_path(subpath),
                    subpath: subpath.clone(),
                    dir_kind: DirKind::LogDirectory,
                });
            }
        }
        for (directory, dir) in copy.dirs.iter_mut().zip(dirs) {
            directory.dir.clone_from(dir);
        }
        Ok(copy)
    }

    fn list(copy_path: &str) -> Result<Self, Diagnosis> {
        let invalid_copy = |why: String| {
            Diagnosis::new(format!("this is not a copy of a host's directories: {why}"))
                .at(copy_path)
        };
        let mut copy = HostCopy {
            path: copy_path.to_owned(),
            ..HostCopy::default()
        };
        let HostCopy {
            logs,
            record_folders,
            ..
        } = &mut copy;
        if Path::new(copy_path).is_dir() {
            *logs = metadata_logs::find_all(Path::new(copy_path));
            if !logs.contains_key("") {
                *record_folders =
                    subfolders::record_folders(copy_path, |dir| !logs.contains_key(dir));
            }
            return Ok(copy);
        }
        server_log::reject_if_server_log(Path::new(copy_path))?;
        let (file, subdir) = archive::split(Path::new(copy_path)).map_err(invalid_copy)?;
        let mut directories = BTreeMap::new();
        let mut log_files = Vec::new();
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
        copy.archive = Some(ArchiveListing {
            file,
            subdir,
            directories,
            log_files,
            skipped,
        });
        Ok(copy)
    }

    /// Locates the configured directories in the copy, whose root may correspond to any prefix that their paths have in common.
    fn locate(&self, dirs: &[String]) -> Result<Vec<LocatedDir>, Diagnosis> {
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

    /// The directory paths in the node's file system.
    pub(super) fn paths(&self) -> Vec<String> {
        self.dirs.iter().map(|entry| entry.dir.clone()).collect()
    }

    /// Maps a path in the copy to the path on the host, as the first directory shows it.
    fn host_path(&self, subpath: &str) -> String {
        let root = self.dirs.first().and_then(|first| {
            let dir = path::normalize(&first.dir);
            dir.strip_suffix(&first.subpath).map(str::to_owned)
        });
        path::clean(&path::join(&root.unwrap_or_default(), subpath))
    }

    /// Finds the folders with segments or snapshots that are in no log directory of any node. Returns their host paths.
    pub(super) fn unloaded_folders(&self) -> Vec<String> {
        let outside = self.record_folders.iter().filter(|folder| {
            let mut log_dirs = self
                .dirs
                .iter()
                .map(|dir| &dir.subpath)
                .chain(self.logs.keys());
            !log_dirs.any(|dir| Path::new(folder).starts_with(dir))
        });
        outside.map(|folder| self.host_path(folder)).collect()
    }

    /// The paths and sizes of the files in the node's metadata logs.
    pub(super) fn log_files(&self) -> Vec<(String, u64)> {
        let mut files = Vec::new();
        for LocatedDir { subpath, .. } in &self.dirs {
            let Some(archive) = &self.archive else {
                files.extend(metadata_logs::files(&path::join(&self.path, subpath)));
                continue;
            };
            for (file, size) in &archive.log_files {
                if metadata_logs::directory_of(file) == Some(subpath) {
                    files.push((path::join(&self.path, file), *size));
                }
            }
        }
        files
    }

    /// The directory paths with links resolved; `None` for those that do not exist. They may point into an archive.
    pub(super) fn real_paths(&self) -> Vec<Option<PathBuf>> {
        let real_path = |directory: &LocatedDir| {
            let root = match &self.archive {
                None => fs::canonicalize(&self.path).ok()?,
                Some(archive) => archive.file.canonicalize().ok()?.join(&archive.subdir),
            };
            (directory.dir_kind != DirKind::Missing).then(|| root.join(&directory.subpath))
        };
        self.dirs.iter().map(real_path).collect()
    }

    fn not_found_error(&self, dirs: &[String], links: &[SkippedEntry]) -> Diagnosis {
        let skipped = self
            .archive
            .as_ref()
            .map_or(links, |archive| &archive.skipped);
        if let Some(archive_error) = skipped.iter().find(|entry| entry.path.is_empty()) {
            return Diagnosis::new(format!("the archive cannot be read: {}", archive_error.why))
                .at(&self.path)
                .advice("pack it again with tar and gzip, or name an unpacked copy");
        }
        let logs = self.logs.keys().map(|subpath| SkippedEntry {
            path: path::join(&self.path, subpath),
            why: "it holds a metadata log or is formatted; if it is this node's log directory, name it with --data"
                .to_owned(),
        });
        Diagnosis::new(format!("none of these log directories exists there: {}", dirs.join(", ")))
            .at(&self.path)
            .expected(format!(
                "a directory that holds {}: the log directory, one above it, or a copy of the host's tree",
                meta_properties::FILE_NAME
            ))
            .with_unreadable(skipped)
            .with_unreadable(&logs.collect::<Vec<_>>())
    }

    /// Returns `(Some(archive), path in the archive)` for an archived directory, or else `(None, local path)`.
    pub(super) fn location(&self, dir: &str) -> Option<(Option<&Path>, String)> {
        let subpath = &self.dirs.iter().find(|entry| entry.dir == dir)?.subpath;
        Some(match &self.archive {
            None => (None, path::join(&self.path, subpath)),
            Some(archive) => (Some(&archive.file), path::join(&archive.subdir, subpath)),
        })
    }

    fn dir_kind(&self, subpath: &str, links: &mut Vec<SkippedEntry>) -> DirKind {
        match &self.archive {
            None => dir_kind_on_disk(&self.path, subpath, links),
            Some(archive) => *archive
                .directories
                .get(subpath)
                .unwrap_or(&DirKind::Missing),
        }
    }

    /// Reads the requested files of the directories. An archive is read in one pass.
    pub(super) fn read(
        &self,
        budget: &mut Budget,
        select: &mut EntryFilter,
    ) -> Vec<ScannedDirectory> {
        let archived = self
            .archive
            .as_ref()
            .map(|archive| read_archive(archive, &self.dirs, budget, select));
        let mut archived = archived.unwrap_or_default().into_iter();
        let read = |directory: &LocatedDir| {
            let location = path::join(&self.path, &directory.subpath);
            let source = location.trim_end_matches('/');
            let mut policy = |entry: &Candidate| match (select(&directory.dir, entry), entry.via) {
                (ReadPolicy::Ignore, _) => ReadPolicy::Ignore,
                (_, Via::Link) => ReadPolicy::Refused(SYMLINK_SKIP_REASON),
                (policy, Via::Direct) => policy,
            };
            let tree = match archived.next() {
                _ if directory.dir_kind == DirKind::Missing => Err(missing_directory(source)),
                Some(tree) => Ok(tree),
                None => read_local_tree(&location, budget, &mut policy),
            };
            ScannedDirectory::new(directory.dir.clone(), source.to_owned(), tree)
        };
        self.dirs.iter().map(read).collect()
    }
}

pub(super) fn missing_directory(path: &str) -> DiskError {
    DiskError::NotFound {
        operation: Operation::List,
        path: path.to_owned(),
    }
}

/// The contents of each of `located_dirs`.
fn read_archive(
    ArchiveListing { file, subdir, .. }: &ArchiveListing,
    located_dirs: &[LocatedDir],
    budget: &mut Budget,
    select: &mut EntryFilter,
) -> Vec<TreeContents> {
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
    trees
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
