//! Finds the directories that are already formatted, and checks to which cluster and node they belong.

use std::collections::BTreeMap;

use config::ServerConfig;
use config::meta_properties::{self, MetaFile, MetaProperties};
use disk::{Disk, DiskError};
use records::{NodeId, Uuid};
use releases::storage::UnreadableDirectory;

use crate::ValidationError;

/// The configured directories, grouped by the state of their `meta.properties`. Each list is sorted.
#[derive(Clone, Debug, Default)]
pub(crate) struct DirectoryScan {
    pub(crate) formatted: Vec<(String, MetaProperties)>,
    pub(crate) unformatted: Vec<String>,
    /// Pairs of a directory and the reason why its file is unreadable.
    pub(crate) unreadable: Vec<(String, String)>,
}

impl DirectoryScan {
    pub(crate) fn read(config: &ServerConfig, disk: &mut impl Disk) -> Result<Self, DiskError> {
        let mut scan = DirectoryScan::default();
        for directory in config.all_directories() {
            match read_meta(&directory, disk)? {
                MetaFile::Valid(meta) => scan.formatted.push((directory, meta)),
                MetaFile::Missing => scan.unformatted.push(directory),
                MetaFile::Unreadable(reason) => scan.unreadable.push((directory, reason)),
            }
        }
        Ok(scan)
    }

    /// Checks that every readable file belongs to this cluster and node, and has a unique, non-reserved directory id.
    pub(crate) fn check(&self, cluster_id: &str, node_id: NodeId) -> Result<(), ValidationError> {
        let mut directories_by_id: BTreeMap<Uuid, &str> = BTreeMap::new();
        for (directory, meta) in &self.formatted {
            let file = meta_properties_path(directory);
            let ids = [
                (
                    "cluster",
                    "cluster.id",
                    cluster_id.to_owned(),
                    meta.cluster_id.clone(),
                ),
                (
                    "node",
                    "node.id",
                    node_id.to_string(),
                    meta.node_id.map(|id| id.to_string()),
                ),
            ];
            for (owner, key, expected, found) in ids {
                if let Some(found) = found.filter(|found| *found != expected) {
                    return Err(ValidationError::IdMismatch {
                        file,
                        key,
                        expected,
                        found,
                        owner,
                    });
                }
            }
            let Some(id) = meta.directory_id else {
                continue;
            };
            let problem = if id.is_reserved() {
                "is one of the first hundred, which mean something else".to_owned()
            } else if let Some(other) = directories_by_id.insert(id, directory) {
                format!("is that of {other} too: one of them is a copy")
            } else {
                continue;
            };
            let found = id.to_string();
            return Err(ValidationError::DirectoryId {
                file,
                found,
                problem,
            });
        }
        Ok(())
    }

    /// Fails if every directory has an unreadable `meta.properties`, or one has and the release does not skip it.
    pub(crate) fn check_readable(&self, rule: UnreadableDirectory) -> Result<(), ValidationError> {
        match self.unreadable.first().cloned() {
            Some((_, problem)) if rule == UnreadableDirectory::Refused => {
                Err(ValidationError::UnreadableDirectory { problem })
            }
            Some((_, first)) if self.unformatted.is_empty() && self.formatted.is_empty() => {
                Err(ValidationError::NoUsableDirectory { first })
            }
            _ => Ok(()),
        }
    }
}

pub(crate) fn read_meta(directory: &str, disk: &mut impl Disk) -> Result<MetaFile, DiskError> {
    MetaFile::read(disk, &meta_properties_path(directory))
}

fn meta_properties_path(directory: &str) -> String {
    format!("{directory}/{}", meta_properties::FILE_NAME)
}
