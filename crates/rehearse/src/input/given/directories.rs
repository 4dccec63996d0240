//! Locates and reads the log directories of a node: on this machine, in a copy of its host, or in a `collect` archive.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use config::ServerConfig;
use disk::path;
use disk::tree::{Budget, SkippedEntry};
use files::read_local_tree;
use terminal::Diagnosis;

use super::collect_format::{CollectArchive, VERSION_MEMBER};
use super::container::mounts::Mount;
use super::host_copy::{HostCopy, missing_directory};
use super::node_source::NodeSource;
use super::ownership::{Owner, Place, owner};
use super::{metadata_logs, neighbours};
use crate::input::{EntryFilter, ScannedDirectory};

/// A node whose configuration is validated, and whose directories are located but not read yet.
pub(super) struct Node {
    pub(super) source: NodeSource,
    pub(super) config: ServerConfig,
    pub(super) directories: Directories,
}

/// A node's configured log directories, followed by any unconfigured directories in which it has a metadata log.
pub(super) enum Directories {
    /// Each directory path in the node's file system, with the mount that stores the directory.
    Local(Vec<(String, Mount)>),
    Copied(HostCopy),
    /// A `kraftsim collect` archive, with the directory paths in the node's file system.
    Archive(Arc<CollectArchive>, Vec<String>),
}

impl Directories {
    /// The directories of a node that has not been formatted yet. Nothing on this machine is read.
    pub(super) fn unformatted(config: &ServerConfig) -> Self {
        let dirs = config.all_directories().into_iter();
        Self::Local(dirs.map(|dir| (dir, Mount::Container)).collect())
    }

    /// Locates the directories in `copy` (the node's `--data` path) if it is set, or else at the mounted or configured paths.
    pub(super) fn find(
        source: &NodeSource,
        config: &ServerConfig,
        copy: Option<&str>,
    ) -> Result<Self, Diagnosis> {
        let dirs = config.all_directories();
        let archive = match copy {
            Some(copy) if CollectArchive::is_collect_archive(copy) => {
                Some(Arc::new(CollectArchive::open(copy)?))
            }
            Some(_) => None,
            None => source.archive.clone(),
        };
        if let Some(archive) = archive {
            let paths = archive.paths(dirs);
            return Ok(Self::Archive(archive, paths));
        }
        // Ignore `copy` if it is the source of a bind mount, because the mounts already map each directory to its host path.
        let is_bind_source = |copy: &&str| {
            let canonicalize = |path: &str| Path::new(path).canonicalize().ok();
            let copy_path = canonicalize(copy);
            dirs.iter()
                .all(|dir| matches!(source.mount(dir), Some(Mount::Bind(_))))
                && copy_path.is_some()
                && source
                    .mounts()
                    .values()
                    .filter_map(Mount::host_path)
                    .any(|root| canonicalize(root) == copy_path)
        };
        if let Some(copy) = copy.filter(|copy| !is_bind_source(copy)) {
            let host_paths: Vec<String> = dirs.iter().map(|dir| source.host_path(dir)).collect();
            return HostCopy::open(copy, config.node_id, &dirs, &host_paths).map(Self::Copied);
        }
        if let Some(failure) = &source.local_provider_error {
            return Err(failure.clone());
        }
        let with_mount = |dir: &String| (dir.clone(), source.storage_of(dir));
        let mut dir_mounts: Vec<_> = dirs.iter().map(with_mount).collect();
        for (dir, owner) in mounted_logs(source, config) {
            let (dir, mount) = with_mount(&dir);
            let is_known =
                |(known, other): &(String, Mount)| path::clean(known) == dir || *other == mount;
            if owner == Owner::Own && !dir_mounts.iter().any(is_known) {
                dir_mounts.push((dir, mount));
            }
        }
        Ok(Self::Local(dir_mounts))
    }

    /// The folders that may hold records of the node, but that the walk of its directories does not meet.
    pub(super) fn copies_outside(&self, source: &NodeSource, config: &ServerConfig) -> Vec<String> {
        let mounts = match self {
            Self::Copied(copy) => return copy.unloaded_folders(),
            Self::Archive(archive, _) => return archive.unloaded_copies(),
            Self::Local(mounts) => mounts,
        };
        let (paths, mut copies) = (self.paths(), Vec::new());
        for (dir, mount) in mounts {
            if matches!(mount, Mount::Bind(path) if path == dir) {
                copies.extend(neighbours::unowned_copies(dir, &paths, config.node_id));
            }
        }
        let has_bind_mount = mounts.iter().any(|(_, mount)| mount.host_path().is_some());
        if source.service().is_some() && has_bind_mount {
            let is_read = |dir: &String| {
                mounts
                    .iter()
                    .any(|(_, mount)| *mount == source.storage_of(dir))
            };
            let unknown = mounted_logs(source, config).into_iter();
            let unknown = unknown.filter(|(dir, owner)| *owner == Owner::Unknown && !is_read(dir));
            copies.extend(unknown.map(|(dir, _)| dir));
        }
        copies
    }

    /// Refuses a directory within a `collect` archive, packed or not. Without the manifest, its masks would look like other records.
    pub(super) fn check_is_no_part_of_archive(&self) -> Result<(), Diagnosis> {
        for dir in self.paths() {
            let archive = self.location(&dir).and_then(|location| match location {
                (Some(file), _) => Some(file.to_owned())
                    .filter(|file| CollectArchive::is_collect_archive(&file.to_string_lossy())),
                (None, dir) => Some(Path::new(&dir).join("../..").canonicalize().ok()?)
                    .filter(|root| root.join(VERSION_MEMBER).exists()),
            });
            if let Some(archive) = archive {
                let error = Diagnosis::new("this is only a part of what kraftsim collect wrote");
                return Err(error
                    .at(archive.display())
                    .advice("name the archive itself, as it was written"));
            }
        }
        Ok(())
    }

    pub(super) fn archive(&self) -> Option<&CollectArchive> {
        match self {
            Self::Archive(archive, _) => Some(archive),
            _ => None,
        }
    }

    /// The directory paths in the node's file system.
    pub(super) fn paths(&self) -> Vec<String> {
        match self {
            Self::Local(dir_mounts) => dir_mounts.iter().map(|(dir, _)| dir.clone()).collect(),
            Self::Archive(_, paths) => paths.clone(),
            Self::Copied(copy) => copy.paths(),
        }
    }

    /// The directory paths on this machine with links resolved; `None` for those that do not exist.
    pub(super) fn real_paths(&self) -> Vec<Option<PathBuf>> {
        let canonicalize = |(_, mount): &(_, Mount)| std::fs::canonicalize(mount.host_path()?).ok();
        match self {
            Self::Local(dir_mounts) => dir_mounts.iter().map(canonicalize).collect(),
            Self::Archive(_, paths) => vec![None; paths.len()],
            Self::Copied(copy) => copy.real_paths(),
        }
    }

    /// `(Some(archive), path in the archive)` or `(None, local path)` for `dir`; `None` if its segment files are not available.
    pub(super) fn location(&self, dir: &str) -> Option<(Option<&Path>, String)> {
        match self {
            Self::Archive(..) => None,
            Self::Copied(copy) => copy.location(dir),
            Self::Local(mounts) => {
                let (_, mount) = mounts.iter().find(|(path, _)| path == dir)?;
                Some((None, mount.host_path()?.to_owned()))
            }
        }
    }

    /// Charges the sizes of the metadata logs to `budget`, and returns the files that exceed the limits.
    pub(super) fn oversized_files(&self, budget: &mut Budget) -> Vec<SkippedEntry> {
        let files: Vec<(String, u64)> = match self {
            Self::Archive(archive, _) => archive.file_sizes(),
            Self::Copied(copy) => copy.log_files(),
            Self::Local(dir_mounts) => {
                let host_paths = dir_mounts.iter().filter_map(|(_, mount)| mount.host_path());
                host_paths.flat_map(metadata_logs::files).collect()
            }
        };
        let skip_if_over_budget = |(path, size)| {
            Some(SkippedEntry {
                path,
                why: budget.charge_file(size).err()?.to_string(),
            })
        };
        files.into_iter().filter_map(skip_if_over_budget).collect()
    }

    pub(super) fn read(
        &self,
        budget: &mut Budget,
        select: &mut EntryFilter,
    ) -> Vec<ScannedDirectory> {
        match self {
            Self::Archive(archive, paths) => {
                paths.iter().map(|dir| archive.read(dir, select)).collect()
            }
            Self::Copied(copy) => copy.read(budget, select),
            Self::Local(dir_mounts) => {
                let read = |(dir, mount): &(String, Mount)| {
                    let tree = match mount.host_path() {
                        Some(root) => {
                            read_local_tree(root, budget, &mut |entry| select(dir, entry))
                        }
                        None => Err(missing_directory(dir)),
                    };
                    let place = mount.host_path().unwrap_or(dir);
                    ScannedDirectory::new(dir.clone(), place.to_owned(), tree)
                };
                dir_mounts.iter().map(read).collect()
            }
        }
    }
}

/// The log directories in the node's configured directories and bind mounts, by their paths in its file system.
fn mounted_logs(source: &NodeSource, config: &ServerConfig) -> Vec<(String, Owner)> {
    let dirs = config.all_directories();
    let configured = dirs.iter().map(|dir| (dir.clone(), source.storage_of(dir)));
    let mut logs = Vec::new();
    for (target, mount) in configured.chain(source.mounts()) {
        let Mount::Bind(root) = mount else {
            continue;
        };
        let place = if dirs.contains(&target) {
            Place::Given
        } else {
            Place::OtherMount
        };
        for (relative_path, ids) in metadata_logs::find_all(Path::new(&root)) {
            let owner = owner(config.node_id, &[], place, ids.as_ref());
            logs.push((path::clean(&path::join(&target, &relative_path)), owner));
        }
    }
    logs
}

/// Adds its sibling directories to each node that is read from its configured paths, except those that another node uses. Parallel paths
/// are not searched, because this machine may hold copies of many clusters.
pub(super) fn add_siblings(nodes: &mut [Node]) {
    let in_use = nodes.iter().flat_map(|node| node.directories.real_paths());
    let in_use: Vec<_> = in_use.collect();
    for node in nodes {
        let (dirs, id) = (node.directories.paths(), node.config.node_id);
        if let (None, Directories::Local(mounts)) = (&node.source.container, &mut node.directories)
        {
            let mut found = neighbours::find(&dirs, id, neighbours::Search::Siblings);
            found.retain(|dir| !in_use.contains(&std::fs::canonicalize(dir).ok()));
            mounts.extend(found.into_iter().map(|dir| (dir.clone(), Mount::Bind(dir))));
        }
    }
}
