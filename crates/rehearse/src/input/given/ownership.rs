//! Decides whose a log directory is that no configuration lists.

use std::path::Path;

use bytes::Bytes;
use config::meta_properties::FILE_NAME;
use config::properties::Properties;
use disk::regular;
use files::limits::MAX_CONFIG_BYTES;
use records::NodeId;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Owner {
    /// It is read as a part of the node.
    Own,
    /// It is ignored.
    Foreign,
    /// It is listed as not checked.
    Unknown,
}

/// Where a directory is, and how it is named, in relation to a configured one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Place {
    /// In the copy that the user has given for this node, or in one of its log directories.
    Given,
    /// In a bind mount that is not a log directory.
    OtherMount,
    /// `data.old` next to `data`.
    Renamed,
    /// `data-3` next to `data-2`, as for several servers on one machine.
    NumberedPeer,
    /// Any other folder next to the directory, or one level below such a folder.
    Nearby {
        is_sibling: bool,
        has_same_name: bool,
    },
    /// `/disk2/kafka` for `/disk1/kafka`.
    ParallelDisk { has_second_metadata_log: bool },
}

/// The ids in a `meta.properties`.
#[derive(Clone, Debug)]
pub(super) struct Ids {
    pub(super) node: NodeId,
    pub(super) cluster: Option<String>,
    pub(super) directory: Option<String>,
}

impl Ids {
    /// `None` if the directory has no such file, or one that is so damaged that it has no node id.
    pub(super) fn read(dir: impl AsRef<Path>) -> Option<Self> {
        Self::parse(&regular::read(&dir.as_ref().join(FILE_NAME), MAX_CONFIG_BYTES).ok()?)
    }

    pub(super) fn parse(content: &Bytes) -> Option<Self> {
        let properties = Properties::parse(FILE_NAME, content).ok()?;
        Some(Ids {
            node: NodeId(properties.get("node.id")?.parse().ok()?),
            cluster: properties.get("cluster.id").map(str::to_owned),
            directory: properties.get("directory.id").map(str::to_owned),
        })
    }
}

/// Whose a directory with these `ids` is, from the view of `node`, whose listed directories have the ids in `configured`.
pub(super) fn owner(node: NodeId, configured: &[Ids], place: Place, ids: Option<&Ids>) -> Owner {
    // Other servers usually have such paths, so doubt speaks against this node.
    let is_peer = matches!(place, Place::NumberedPeer | Place::ParallelDisk { .. });
    let doubt = if is_peer {
        Owner::Foreign
    } else {
        Owner::Unknown
    };
    let ids = match (ids, place) {
        (Some(ids), _) if ids.node != node => return Owner::Foreign,
        (_, Place::Given | Place::Renamed) | (Some(_), Place::OtherMount) => return Owner::Own,
        (None, _) => return doubt,
        (Some(ids), _) => ids,
    };
    let is_same_cluster = configured.iter().any(|own| own.cluster == ids.cluster);
    let is_clone = is_peer && configured.iter().any(|own| own.directory == ids.directory);
    let has_swapped_disks = configured.iter().any(|own| own.node != node);
    match place {
        Place::NumberedPeer
        | Place::Nearby {
            is_sibling: true, ..
        } if configured.is_empty() => Owner::Own,
        // A new format changes the cluster id, so a backup with the directory's name can have another one.
        Place::Nearby {
            has_same_name: false,
            ..
        } if !is_same_cluster && !configured.is_empty() => Owner::Foreign,
        // A node has one metadata log, even if another cluster was set up with the same ids.
        Place::ParallelDisk {
            has_second_metadata_log: true,
        } => Owner::Foreign,
        _ if is_same_cluster && !is_clone && !has_swapped_disks => Owner::Own,
        _ => doubt,
    }
}

#[cfg(test)]
mod tests {
    use super::Owner::{Foreign, Own, Unknown};
    use super::*;

    #[test]
    fn the_owner_follows_from_the_place_and_the_ids() {
        let ids = |node, cluster: &str, directory: &str| Ids {
            node: NodeId(node),
            cluster: Some(cluster.to_owned()),
            directory: Some(directory.to_owned()),
        };
        let nearby = |has_same_name| Place::Nearby {
            is_sibling: false,
            has_same_name,
        };
        let parallel = |has_second_metadata_log| Place::ParallelDisk {
            has_second_metadata_log,
        };
        // No ids, another disk, a clone, another cluster, another node.
        let columns = [
            None,
            Some(ids(1, "a", "y")),
            Some(ids(1, "a", "x")),
            Some(ids(1, "b", "y")),
            Some(ids(2, "a", "y")),
        ];
        for (place, expected) in [
            (Place::Given, [Own, Own, Own, Own, Foreign]),
            (Place::Renamed, [Own, Own, Own, Own, Foreign]),
            (Place::OtherMount, [Unknown, Own, Own, Own, Foreign]),
            (nearby(true), [Unknown, Own, Own, Unknown, Foreign]),
            (nearby(false), [Unknown, Own, Own, Foreign, Foreign]),
            (
                Place::NumberedPeer,
                [Foreign, Own, Foreign, Foreign, Foreign],
            ),
            (parallel(false), [Foreign, Own, Foreign, Foreign, Foreign]),
            (parallel(true), [Foreign; 5]),
        ] {
            let owners = columns
                .each_ref()
                .map(|found| owner(NodeId(1), &[ids(1, "a", "x")], place, found.as_ref()));
            assert_eq!(owners, expected, "{place:?}");
        }
        let swapped_disk = [ids(2, "a", "x")];
        let next_to_it = owner(NodeId(1), &swapped_disk, nearby(true), columns[1].as_ref());
        assert_eq!(next_to_it, Unknown);
    }
}
