//! `meta.properties`: the cluster and the node to which a log directory belongs.

use bytes::Bytes;
use determinism::RecentResults;
use disk::{Disk, DiskError};
use raft_log::{Corrupt, quoted};
use records::{NodeId, Uuid};

use crate::parse_java_integer;
use crate::properties::{Properties, store};

pub const FILE_NAME: &str = "meta.properties";

/// The version of the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum MetaPropertiesVersion {
    /// The version of `ZooKeeper` clusters: it has `broker.id`, and all fields are optional.
    V0,
    /// The version of `KRaft`: `node.id` and `cluster.id` are required.
    V1,
}

impl MetaPropertiesVersion {
    pub fn number(self) -> i16 {
        self as i16
    }

    fn id_key(self) -> &'static str {
        match self {
            MetaPropertiesVersion::V0 => "broker.id",
            MetaPropertiesVersion::V1 => "node.id",
        }
    }
}

/// The content of `meta.properties`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetaProperties {
    /// `V0` if the file has no `version` key.
    pub version: MetaPropertiesVersion,
    /// The value of `cluster.id`, which is not validated as a UUID.
    pub cluster_id: Option<String>,
    /// Node id: `node.id` in version 1, `broker.id` in version 0.
    pub node_id: Option<NodeId>,
    pub directory_id: Option<Uuid>,
}

impl MetaProperties {
    /// The content for a controller or broker of a `KRaft` cluster.
    pub fn v1(cluster_id: &str, node_id: NodeId, directory_id: Uuid) -> MetaProperties {
        MetaProperties {
            version: MetaPropertiesVersion::V1,
            cluster_id: Some(cluster_id.to_owned()),
            node_id: Some(node_id),
            directory_id: Some(directory_id),
        }
    }

    /// Parses the file as Kafka does (`4.4:server-common/…/MetaProperties.java`). Unknown keys are ignored.
    pub fn parse(file: &str, bytes: &Bytes) -> Result<MetaProperties, Corrupt> {
        thread_local!(static CACHE: RecentResults<MetaProperties> = const { RecentResults::new() });
        let parse = || MetaProperties::from_properties(file, &Properties::parse(file, bytes)?);
        CACHE.with(|cache| cache.get_or_try_compute(bytes, parse))
    }

    /// Like `parse`, for properties that were already read.
    pub fn from_properties(file: &str, properties: &Properties) -> Result<MetaProperties, Corrupt> {
        let invalid_value = |key: &str, expected: &str| {
            let position = properties.position(key).unwrap_or(0);
            let found = properties
                .get(key)
                .map_or_else(|| "none".to_owned(), quoted);
            Corrupt::invalid(file, position, expected, found)
        };
        let version = match parse_java_integer::<i16>(properties.get("version").unwrap_or("0")) {
            Some(0) => MetaPropertiesVersion::V0,
            Some(1) => MetaPropertiesVersion::V1,
            _ => return Err(invalid_value("version", "version 0 or 1")),
        };
        let id_key = version.id_key();
        let invalid_id = || invalid_value(id_key, &format!("{id_key} as a number"));
        let parse_id = |text| parse_java_integer(text).map(NodeId).ok_or_else(invalid_id);
        let node_id = properties.get(id_key).map(parse_id).transpose()?;
        let cluster_id = properties.get("cluster.id").map(str::to_owned);
        let directory_id = properties
            .get("directory.id")
            .map(str::parse)
            .transpose()
            .map_err(|_| invalid_value("directory.id", "directory.id as a base64 uuid"))?;
        if version == MetaPropertiesVersion::V1 {
            if node_id.is_none() {
                return Err(invalid_value("node.id", "a property node.id"));
            }
            if cluster_id.is_none() {
                return Err(invalid_value("cluster.id", "a property cluster.id"));
            }
        }
        Ok(MetaProperties {
            version,
            cluster_id,
            node_id,
            directory_id,
        })
    }

    /// The keys and values, in the order in which Kafka inserts them into its hash map.
    pub fn entries(&self) -> impl Iterator<Item = (&'static str, String)> {
        let entries = [
            ("version", Some(self.version.number().to_string())),
            ("cluster.id", self.cluster_id.clone()),
            (self.version.id_key(), self.node_id.map(|id| id.to_string())),
            ("directory.id", self.directory_id.map(|id| id.to_string())),
        ];
        entries
            .into_iter()
            .filter_map(|(key, value)| Some((key, value?)))
    }

    /// Serializes the file. `date` is the timestamp for the header comment.
    pub fn to_bytes(&self, date: &str) -> Bytes {
        store(self.entries(), date)
    }
}

/// What a directory has as its `meta.properties`.
pub enum MetaFile {
    Missing,
    /// Holds the reason.
    Unreadable(String),
    Valid(MetaProperties),
}

impl MetaFile {
    /// Reads and parses `file`. The only error is a simulated crash.
    pub fn read(disk: &mut impl Disk, file: &str) -> Result<MetaFile, DiskError> {
        match disk.read(file) {
            Ok(bytes) => Ok(match MetaProperties::parse(file, &bytes) {
                Ok(meta) => MetaFile::Valid(meta),
                Err(corrupt) => MetaFile::Unreadable(corrupt.to_string()),
            }),
            Err(DiskError::NotFound { .. }) => Ok(MetaFile::Missing),
            Err(DiskError::Crash) => Err(DiskError::Crash),
            Err(error) => Ok(MetaFile::Unreadable(error.to_string())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<MetaProperties, Corrupt> {
        MetaProperties::parse("meta.properties", &Bytes::copy_from_slice(text.as_bytes()))
    }

    #[test]
    fn a_file_written_by_kafka_round_trips() {
        let text = "#\n#Sat Nov 29 17:14:10 UTC 2025\nnode.id=1\ndirectory.id=j1f40bp1NYeL-BcTIJlCpA\n\
            version=1\ncluster.id=a3JhZnRzaW0tb3JhY2xlMQ\n";
        let meta = parse(text).unwrap();
        assert_eq!(meta.node_id, Some(NodeId(1)));
        assert_eq!(meta.cluster_id.as_deref(), Some("a3JhZnRzaW0tb3JhY2xlMQ"));
        assert_eq!(meta.to_bytes("Sat Nov 29 17:14:10 UTC 2025"), text);
    }

    #[test]
    fn version_0_has_no_required_keys() {
        let meta = parse("").unwrap();
        assert_eq!(meta.version, MetaPropertiesVersion::V0);
        assert_eq!(
            (meta.node_id, meta.cluster_id, meta.directory_id),
            (None, None, None)
        );
        assert_eq!(
            parse("broker.id=4\nnode.id=5").unwrap().node_id,
            Some(NodeId(4))
        );
    }

    #[test]
    fn corruption_is_reported_with_its_position() {
        for (text, position, expected) in [
            ("version=9", 0, "version 0 or 1"),
            ("#\nversion=x", 2, "version 0 or 1"),
            ("version=1\ncluster.id=x", 0, "a property node.id"),
            ("version=1\nnode.id=1", 0, "a property cluster.id"),
            (
                "version=1\nnode.id=one\ncluster.id=x",
                10,
                "node.id as a number",
            ),
            ("directory.id=short", 0, "directory.id as a base64 uuid"),
        ] {
            let error = parse(text).unwrap_err();
            let actual = (error.position, error.expected.as_str());
            assert_eq!(actual, (position, expected), "{text:?}");
        }
    }
}
