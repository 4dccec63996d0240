//! `kafka-storage info`: shows the content of the configured directories, and their problems.

use std::collections::BTreeMap;

use config::ServerConfig;
use config::meta_properties::{MetaFile, MetaProperties, MetaPropertiesVersion};
use disk::{Disk, DiskError};

use crate::directory_scan::read_meta;

/// The output of `kafka-storage info`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DirectoryInfo {
    /// The existing directories, sorted.
    pub directories: Vec<String>,
    /// The content of the first readable `meta.properties`, by key; `None` if no directory has one.
    pub metadata: Option<BTreeMap<&'static str, String>>,
    /// The problems in the order in which they were found. If there are any, the tool exits with status 1.
    pub problems: Vec<String>,
}

/// Inspects the configured directories, and writes nothing.
pub fn info(config: &ServerConfig, disk: &mut impl Disk) -> Result<DirectoryInfo, DiskError> {
    let mut info = DirectoryInfo::default();
    let mut first: Option<MetaProperties> = None;
    for directory in config.all_directories() {
        match disk.list(&directory) {
            Ok(_) => info.directories.push(directory.clone()),
            Err(DiskError::NotFound { .. }) => {
                info.problems.push(format!("{directory} does not exist"));
                continue;
            }
            Err(DiskError::Crash) => return Err(DiskError::Crash),
            Err(DiskError::Failed { reason, .. }) => {
                // `size` returns `None` for a directory. A directory that cannot be listed is still reported as existing.
                let problem = match disk.size(&directory) {
                    Ok(None) => {
                        info.directories.push(directory.clone());
                        format!("{directory} is not formatted, as far as can be seen: {reason}")
                    }
                    Ok(Some(_)) => format!("{directory} is not a directory"),
                    Err(error) => error.to_string(),
                };
                info.problems.push(problem);
                continue;
            }
        }
        match read_meta(&directory, disk)? {
            MetaFile::Missing => info.problems.push(format!("{directory} is not formatted")),
            MetaFile::Unreadable(problem) => info.problems.push(problem),
            MetaFile::Valid(meta) => match &first {
                None => first = Some(meta),
                Some(first_meta) => info
                    .problems
                    .extend(id_mismatch(first_meta, &meta).map(str::to_owned)),
            },
        }
    }
    if let Some(meta) = first {
        info.problems
            .extend(kraft_zookeeper_mismatch(config, &meta).map(str::to_owned));
        info.metadata = Some(meta.entries().collect());
    }
    Ok(info)
}

fn id_mismatch(first_meta: &MetaProperties, meta: &MetaProperties) -> Option<&'static str> {
    if first_meta.cluster_id != meta.cluster_id {
        Some("the directories belong to different clusters (cluster.id)")
    } else if first_meta.node_id != meta.node_id {
        Some("the directories belong to different nodes (node.id)")
    } else {
        None
    }
}

fn kraft_zookeeper_mismatch(config: &ServerConfig, meta: &MetaProperties) -> Option<&'static str> {
    match (config.process_roles.is_empty(), meta.version) {
        (false, MetaPropertiesVersion::V0) => {
            Some("the configuration is for KRaft, but the directories are formatted for ZooKeeper")
        }
        (true, MetaPropertiesVersion::V1) => {
            Some("the configuration is for ZooKeeper, but the directories are formatted for KRaft")
        }
        (true, MetaPropertiesVersion::V0) | (false, MetaPropertiesVersion::V1) => None,
    }
}
