//! Where the directories of a node are on this machine.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use config::ServerConfig;
use disk::tree::{Budget, NotRead, read_tree};
use disk::{DiskError, Operation, ReadOnlyDisk, StdDisk, path};
use terminal::Diagnosis;
use world::{FoundDirectory, WantIn};

use super::collected::Collected;
use super::container::mounts::Mount;
use super::host_copy::{HostCopy, LocatedDir};
use super::metadata_logs;
use super::node_source::NodeSource;

/// The directories of a configuration, followed by other directories of the node that hold a metadata log.
pub(super) enum Directories {
    /// Each path of the node, with the place where it is stored.
    InPlace(Vec<(String, Mount)>),
    Copied(HostCopy, Vec<LocatedDir>),
    /// An archive of `collect`, with the paths of the node.
    Collected(Arc<Collected>, Vec<String>),
}

impl Directories {
    /// The directories of a node that has not been formatted yet. Nothing on this machine is read.
    pub(super) fn none(config: &ServerConfig) -> Self {
        let dirs = config.all_directories().into_iter();
        Directories::InPlace(dirs.map(|dir| (dir, Mount::Container)).collect())
    }

    /// Locates the directories in the `copy` of the host, if there is one, or else at the mounted or configured paths.
    pub(super) fn find(
        source: &NodeSource,
        config: &ServerConfig,
        copy: Option<&str>,
    ) -> Result<Self, Diagnosis> {
        let dirs = config.all_directories();
        let collected = match copy {
            Some(copy) if Collected::is_collect_archive(copy) => {
                Some(Arc::new(Collected::open(copy)?))
            }
            Some(_) => None,
            None => source.collected.clone(),
        };
        if let Some(collected) = collected {
            let paths = collected.paths(dirs);
            return Ok(Directories::Collected(collected, paths));
        }
        let service = source.service();
        let mounts = service
            .map(|service| service.mounts.0.clone())
            .unwrap_or_default();
        // The source of a bind mount is not treated as a copy, because the mount already locates each directory in it.
        let is_mounted = |copy: &&str| {
            let real = |path: &str| Path::new(path).canonicalize().ok();
            dirs.iter()
                .all(|dir| matches!(source.mount(dir), Some(Mount::Bind(_))))
                && mounts.values().any(|mount| match mount {
                    Mount::Bind(root) => real(root).is_some() && real(root) == real(copy),
                    _ => false,
                })
        };
        if let Some(copy) = copy.filter(|copy| !is_mounted(copy)) {
            let copy = HostCopy::open(copy)?;
            let on_host: Vec<String> = dirs.iter().map(|dir| source.host_path(dir)).collect();
            let mut placed = copy
                .locate(&dirs)
                .or_else(|error| copy.locate(&on_host).map_err(|_| error))?;
            placed.extend(copy.other_logs(&placed, config.node_id));
            for (directory, dir) in placed.iter_mut().zip(dirs) {
                directory.dir = dir;
            }
            return Ok(Directories::Copied(copy, placed));
        }
        if let Some(failure) = &source.local_failure {
            return Err(failure.clone());
        }
        let with_mount = |dir: &String| (dir.clone(), source.storage_of(dir));
        let mut places: Vec<_> = dirs.iter().map(with_mount).collect();
        for (target, mount) in places.clone().into_iter().chain(mounts) {
            let Mount::Bind(root) = mount else {
                continue;
            };
            for (below, owner) in metadata_logs::find_all(Path::new(&root)) {
                let dir = path::clean(&path::join(&target, &below));
                // Without a meta.properties, a log in an arbitrary mount could belong to any node.
                let is_own = owner.map_or(dirs.contains(&target), |owner| owner == config.node_id);
                let other = with_mount(&dir);
                if is_own
                    && places
                        .iter()
                        .all(|(known, mount)| path::clean(known) != dir && *mount != other.1)
                {
                    places.push(other);
                }
            }
        }
        Ok(Directories::InPlace(places))
    }

    /// The `collect` archive, if the directories come from one.
    pub(super) fn collected(&self) -> Option<&Collected> {
        match self {
            Directories::Collected(collected, _) => Some(collected),
            _ => None,
        }
    }

    /// The directory paths as the node sees them.
    pub(super) fn paths(&self) -> Vec<String> {
        match self {
            Directories::InPlace(places) => places.iter().map(|(dir, _)| dir.clone()).collect(),
            Directories::Collected(_, paths) => paths.clone(),
            Directories::Copied(_, placed) => placed
                .iter()
                .map(|directory| directory.dir.clone())
                .collect(),
        }
    }

    /// The directory paths on this machine with links resolved; `None` for those that do not exist.
    pub(super) fn real_paths(&self) -> Vec<Option<PathBuf>> {
        let real = |(_, mount): &(String, Mount)| match mount {
            Mount::Bind(host_path) => Path::new(host_path).canonicalize().ok(),
            _ => None,
        };
        match self {
            Directories::InPlace(places) => places.iter().map(real).collect(),
            Directories::Collected(_, paths) => vec![None; paths.len()],
            Directories::Copied(copy, placed) => placed
                .iter()
                .map(|directory| copy.real_path(directory))
                .collect(),
        }
    }

    /// Charges the sizes of the metadata logs to `budget`, and returns the files that exceed the limits.
    pub(super) fn too_large(&self, budget: &mut Budget) -> Vec<NotRead> {
        let files: Vec<(String, u64)> = match self {
            Directories::Collected(collected, _) => collected.sizes(),
            Directories::Copied(copy, placed) => placed
                .iter()
                .flat_map(|directory| copy.log_files(directory))
                .collect(),
            Directories::InPlace(places) => {
                let log_files = |(_, mount): &(String, Mount)| match mount {
                    Mount::Bind(host_path) => metadata_logs::files(host_path),
                    _ => Vec::new(),
                };
                places.iter().flat_map(log_files).collect()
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
        let places = match self {
            Directories::Collected(collected, paths) => {
                return paths.iter().map(|dir| collected.read(dir, want)).collect();
            }
            Directories::Copied(copy, placed) => return copy.read(placed, budget, want),
            Directories::InPlace(places) => places,
        };
        let mut disk = ReadOnlyDisk::new(StdDisk::new());
        let results = places.iter().map(|(dir, mount)| {
            let (host_path, reading) = match mount {
                Mount::Bind(host_path) => (
                    host_path,
                    read_tree(&mut disk, host_path, budget, &mut |found| want(dir, found)),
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
