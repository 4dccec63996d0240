//! Locates and reads the log directories of a node: on this machine, in a copy of its host, or in a `collect` archive.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use config::ServerConfig;
use disk::tree::{Budget, NotRead, read_tree};
use disk::{DiskError, Operation, ReadOnlyDisk, StdDisk, path};
use terminal::Diagnosis;
use world::{FoundDirectory, WantIn};

use super::collect_archive::CollectArchive;
use super::container::mounts::Mount;
use super::host_copy::{HostCopy, LocatedDir};
use super::metadata_logs;
use super::node_source::NodeSource;

/// The directories of a configuration, followed by other directories of the node that hold a metadata log.
pub(super) enum Directories {
    /// Each directory path as the node sees it, with the mount that stores the directory.
    Local(Vec<(String, Mount)>),
    Copied(HostCopy, Vec<LocatedDir>),
    /// An archive of `collect`, with the paths of the node.
    Archive(Arc<CollectArchive>, Vec<String>),
}

impl Directories {
    /// The directories of a node that has not been formatted yet. Nothing on this machine is read.
    pub(super) fn unformatted(config: &ServerConfig) -> Self {
        let dirs = config.all_directories().into_iter();
        Directories::Local(dirs.map(|dir| (dir, Mount::Container)).collect())
    }

    /// Locates the directories in the `copy` of the host, if there is one, or else at the mounted or configured paths.
    pub(super) fn find(
        source: &NodeSource,
        config: &ServerConfig,
        copy: Option<&str>,
    ) -> Result<Self, Diagnosis> {
        let dirs = config.all_directories();
        let collect_archive = match copy {
            Some(copy) if CollectArchive::is_collect_archive(copy) => {
                Some(Arc::new(CollectArchive::open(copy)?))
            }
            Some(_) => None,
            None => source.collect_archive.clone(),
        };
        if let Some(collect_archive) = collect_archive {
            let paths = collect_archive.paths(dirs);
            return Ok(Directories::Archive(collect_archive, paths));
        }
        let service = source.service();
        let mounts = service
            .map(|service| service.mounts.0.clone())
            .unwrap_or_default();
        // The source of a bind mount is not treated as a copy, because the mount already locates each directory in it.
        let is_mounted = |copy: &&str| {
            let canonicalize = |path: &str| Path::new(path).canonicalize().ok();
            dirs.iter()
                .all(|dir| matches!(source.mount(dir), Some(Mount::Bind(_))))
                && mounts.values().any(|mount| match mount {
                    Mount::Bind(root) => {
                        canonicalize(root).is_some() && canonicalize(root) == canonicalize(copy)
                    }
                    _ => false,
                })
        };
        if let Some(copy) = copy.filter(|copy| !is_mounted(copy)) {
            let copy = HostCopy::open(copy)?;
            let host_path: Vec<String> = dirs.iter().map(|dir| source.host_path(dir)).collect();
            let mut located_dirs = copy
                .locate(&dirs)
                .or_else(|error| copy.locate(&host_path).map_err(|_| error))?;
            located_dirs.extend(copy.unconfigured_log_dirs(&located_dirs, config.node_id));
            for (directory, dir) in located_dirs.iter_mut().zip(dirs) {
                directory.dir = dir;
            }
            return Ok(Directories::Copied(copy, located_dirs));
        }
        if let Some(failure) = &source.local_failure {
            return Err(failure.clone());
        }
        let with_mount = |dir: &String| (dir.clone(), source.storage_of(dir));
        let mut dir_mounts: Vec<_> = dirs.iter().map(with_mount).collect();
        for (target, mount) in dir_mounts.clone().into_iter().chain(mounts) {
            let Mount::Bind(root) = mount else {
                continue;
            };
            for (relative_path, owner) in metadata_logs::find_all(Path::new(&root)) {
                let dir = path::clean(&path::join(&target, &relative_path));
                // Without a meta.properties, a log in an arbitrary mount could belong to any node.
                let belongs_to_node =
                    owner.map_or(dirs.contains(&target), |owner| owner == config.node_id);
                let other = with_mount(&dir);
                if belongs_to_node
                    && dir_mounts
                        .iter()
                        .all(|(known, mount)| path::clean(known) != dir && *mount != other.1)
                {
                    dir_mounts.push(other);
                }
            }
        }
        Ok(Directories::Local(dir_mounts))
    }

    /// The `collect` archive, if the directories come from one.
    pub(super) fn collect_archive(&self) -> Option<&CollectArchive> {
        match self {
            Directories::Archive(collect_archive, _) => Some(collect_archive),
            _ => None,
        }
    }

    /// The directory paths as the node sees them.
    pub(super) fn paths(&self) -> Vec<String> {
        match self {
            Directories::Local(dir_mounts) => {
                dir_mounts.iter().map(|(dir, _)| dir.clone()).collect()
            }
            Directories::Archive(_, paths) => paths.clone(),
            Directories::Copied(_, located_dirs) => located_dirs
                .iter()
                .map(|directory| directory.dir.clone())
                .collect(),
        }
    }

    /// The directory paths on this machine with links resolved; `None` for those that do not exist.
    pub(super) fn real_paths(&self) -> Vec<Option<PathBuf>> {
        let canonicalize = |(_, mount): &(String, Mount)| match mount {
            Mount::Bind(host_path) => Path::new(host_path).canonicalize().ok(),
            _ => None,
        };
        match self {
            Directories::Local(dir_mounts) => dir_mounts.iter().map(canonicalize).collect(),
            Directories::Archive(_, paths) => vec![None; paths.len()],
            Directories::Copied(copy, located_dirs) => located_dirs
                .iter()
                .map(|directory| copy.real_path(directory))
                .collect(),
        }
    }

    /// Charges the sizes of the metadata logs to `budget`, and returns the files that exceed the limits.
    pub(super) fn oversized_files(&self, budget: &mut Budget) -> Vec<NotRead> {
        let files: Vec<(String, u64)> = match self {
            Directories::Archive(collect_archive, _) => collect_archive.sizes(),
            Directories::Copied(copy, located_dirs) => located_dirs
                .iter()
                .flat_map(|directory| copy.log_files(directory))
                .collect(),
            Directories::Local(dir_mounts) => {
                let log_files = |(_, mount): &(String, Mount)| match mount {
                    Mount::Bind(host_path) => metadata_logs::files(host_path),
                    _ => Vec::new(),
                };
                dir_mounts.iter().flat_map(log_files).collect()
            }
        };
        let excess = |(path, size)| {
            Some(NotRead {
                path,
                why: budget.file(size).err()?.to_string(),
            })
        };
        files.into_iter().filter_map(excess).collect()
    }

    pub(super) fn read(&self, budget: &mut Budget, want: &mut WantIn) -> Vec<FoundDirectory> {
        let dir_mounts = match self {
            Directories::Archive(collect_archive, paths) => {
                return paths
                    .iter()
                    .map(|dir| collect_archive.read(dir, want))
                    .collect();
            }
            Directories::Copied(copy, located_dirs) => {
                return copy.read(located_dirs, budget, want);
            }
            Directories::Local(dir_mounts) => dir_mounts,
        };
        let mut disk = ReadOnlyDisk::new(StdDisk::new());
        let results = dir_mounts.iter().map(|(dir, mount)| {
            let (host_path, reading) = match mount {
                Mount::Bind(host_path) => (
                    host_path,
                    read_tree(&mut disk, host_path, budget, &mut |entry| want(dir, entry)),
                ),
                _ => (
                    dir,
                    Err(DiskError::NotFound {
                        operation: Operation::List,
                        path: dir.clone(),
                    }),
                ),
            };
            FoundDirectory {
                dir: dir.clone(),
                place: host_path.clone(),
                reading,
            }
        });
        results.collect()
    }
}
