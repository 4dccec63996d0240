//! Finds the directories that are already formatted, and checks to which cluster and node they belong.

use std::collections::BTreeMap;

use config::ServerConfig;
use config::meta_properties::{self, MetaProperties};
use disk::{Disk, DiskError};
use records::{NodeId, Uuid};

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

    pub(crate) fn first_formatted(&self) -> Option<&str> {
        self.formatted
            .first()
            .map(|(directory, _)| directory.as_str())
    }

    /// Checks that every readable file belongs to this cluster and node, and has a unique, non-reserved directory id.
    pub(crate) fn check(&self, cluster_id: &str, node_id: NodeId) -> Result<(), ValidationError> {
        let mut directories_by_id: BTreeMap<Uuid, &str> = BTreeMap::new();
        for (directory, meta) in &self.formatted {
            let file = meta_properties_path(directory);
            if let Some(found) = meta
                .cluster_id
                .as_deref()
                .filter(|found| *found != cluster_id)
            {
                let (expected, found) = (cluster_id.to_owned(), found.to_owned());
                return Err(ValidationError::IdMismatch {
                    file,
                    key: "cluster.id",
                    expected,
                    found,
                    owner: "cluster",
                });
            }
            if let Some(found) = meta.node_id.filter(|found| *found != node_id) {
                let (expected, found) = (node_id.to_string(), found.to_string());
                return Err(ValidationError::IdMismatch {
                    file,
                    key: "node.id",
                    expected,
                    found,
                    owner: "node",
                });
            }
            let Some(id) = meta.directory_id else {
                continue;
            };
            let problem = if id.is_reserved() {
                Some("is one of the first hundred, which mean something else".to_owned())
            } else {
                directories_by_id
                    .insert(id, directory)
                    .map(|other| format!("is that of {other} too: one of them is a copy"))
            };
            if let Some(problem) = problem {
                return Err(ValidationError::DirectoryId {
                    file,
                    found: id.to_string(),
                    problem,
                });
            }
        }
        Ok(())
    }

    /// Fails if every directory has an unreadable `meta.properties`.
    pub(crate) fn check_usable(&self) -> Result<(), ValidationError> {
        match self.unreadable.first() {
            Some((_, reason)) if self.unformatted.is_empty() && self.formatted.is_empty() => {
                Err(ValidationError::NoUsableDirectory {
                    first: reason.clone(),
                })
            }
            _ => Ok(()),
        }
    }
}

pub(crate) enum MetaFile {
    Missing,
    Unreadable(String),
    Valid(MetaProperties),
}

pub(crate) fn read_meta(directory: &str, disk: &mut impl Disk) -> Result<MetaFile, DiskError> {
    let file = meta_properties_path(directory);
    match disk.read(&file) {
        Ok(bytes) => Ok(match MetaProperties::parse(&file, &bytes) {
            Ok(meta) => MetaFile::Valid(meta),
            Err(corrupt) => MetaFile::Unreadable(corrupt.to_string()),
        }),
        Err(DiskError::NotFound { .. }) => Ok(MetaFile::Missing),
        Err(DiskError::Crash) => Err(DiskError::Crash),
        Err(error) => Ok(MetaFile::Unreadable(error.to_string())),
    }
}

fn meta_properties_path(directory: &str) -> String {
    format!("{directory}/{}", meta_properties::FILE_NAME)
}
