//! The common parts of all RPCs. Each message converts to a wire struct (`*Data`) that mirrors Kafka's schema.

use std::fmt;
use std::sync::{Arc, LazyLock};

use raft_log::Corrupt;
use records::wire::{Described, message};
use records::{METADATA_TOPIC, OffsetAndEpoch};

use super::node::NodeEndpoint;
use crate::{Address, Endpoints, ListenerName, SupportedVersionRange};

pub(super) const METADATA_PARTITION: i32 = 0;

/// A message of Raft, together with its wire struct in Kafka's schema. The wire struct defines its binary and JSON encodings.
pub(crate) trait Rpc: Sized {
    type Data: Described;

    /// Converts the message to its wire struct, for writing in `version`.
    fn to_data(&self, version: i16) -> Self::Data;

    /// Converts a wire struct that was read in `version` to the message.
    fn from_data(data: Self::Data, version: i16) -> Result<Self, ContentError>;
}

/// Why Raft does not accept a message that matches its wire schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ContentError {
    /// A field with an unexpected value: another topic, several partitions, or an invalid port.
    Field {
        /// Path of the field inside the message.
        field: &'static str,
        /// The values that Raft accepts.
        expected: &'static str,
        found: String,
    },
    Records(Corrupt),
}

impl ContentError {
    pub(super) fn new(
        field: &'static str,
        expected: &'static str,
        found: impl fmt::Display,
    ) -> Self {
        let found = found.to_string();
        ContentError::Field {
            field,
            expected,
            found,
        }
    }
}

/// Converts a field of a message to and from its type in the wire struct.
pub(super) trait WireField<F> {
    fn to_field(&self) -> F;
    fn from_field(field: F) -> Self;
}

impl<T: Clone> WireField<T> for T {
    fn to_field(&self) -> T {
        self.clone()
    }

    fn from_field(field: T) -> Self {
        field
    }
}

message! {
    /// The address of a listener.
    pub struct ListenerData {
        name: Arc<str> = "name";
        host: Arc<str> = "host";
        port: u16 = "port";
    }

    /// Address of the leader.
    pub struct NodeEndpointData {
        node_id: i32 = "nodeId";
        host: Arc<str> = "host";
        port: u16 = "port";
    }

    /// The end offset and epoch that identify a snapshot.
    pub struct SnapshotIdData {
        end_offset: i64 = "endOffset";
        epoch: i32 = "epoch";
    }

    /// The range of `kraft.version` levels that a voter supports.
    pub struct KRaftVersionFeatureData {
        min: i16 = "minSupportedVersion";
        max: i16 = "maxSupportedVersion";
    }
}

impl WireField<Vec<ListenerData>> for Endpoints {
    fn to_field(&self) -> Vec<ListenerData> {
        let listeners = self.iter().map(|(name, address)| ListenerData {
            name: name.as_str().into(),
            host: address.host.clone(),
            port: address.port,
            ..ListenerData::default()
        });
        listeners.collect()
    }

    fn from_field(listeners: Vec<ListenerData>) -> Self {
        Endpoints::new(listeners.into_iter().map(|listener| {
            let name = ListenerName::normalised(&listener.name);
            (name, Address::new(&listener.host, listener.port))
        }))
    }
}

impl WireField<SnapshotIdData> for OffsetAndEpoch {
    fn to_field(&self) -> SnapshotIdData {
        SnapshotIdData {
            end_offset: self.offset,
            epoch: self.epoch,
            ..SnapshotIdData::default()
        }
    }

    fn from_field(id: SnapshotIdData) -> Self {
        OffsetAndEpoch::new(id.end_offset, id.epoch)
    }
}

impl WireField<KRaftVersionFeatureData> for SupportedVersionRange {
    fn to_field(&self) -> KRaftVersionFeatureData {
        KRaftVersionFeatureData {
            min: self.min,
            max: self.max,
            ..KRaftVersionFeatureData::default()
        }
    }

    fn from_field(range: KRaftVersionFeatureData) -> Self {
        SupportedVersionRange {
            min: range.min,
            max: range.max,
        }
    }
}

impl NodeEndpointData {
    /// The leader's endpoint for a response. The list is empty if `version` is below `min_version`, the first version
    /// with this field, because encoding would otherwise fail (`4.4:raft/…/RaftUtil.java`).
    pub(super) fn for_version(
        endpoint: Option<&NodeEndpoint>,
        min_version: i16,
        version: i16,
    ) -> Vec<Self> {
        let included = endpoint.filter(|_| version >= min_version).into_iter();
        let entries = included.map(|endpoint| NodeEndpointData {
            node_id: endpoint.node_id,
            host: endpoint.address.host.clone(),
            port: endpoint.address.port,
            ..NodeEndpointData::default()
        });
        entries.collect()
    }
}

impl From<NodeEndpointData> for NodeEndpoint {
    fn from(data: NodeEndpointData) -> Self {
        NodeEndpoint {
            node_id: data.node_id,
            address: Address {
                host: data.host,
                port: data.port,
            },
        }
    }
}

/// Selects the endpoint of `leader_id`, or else the first endpoint; `None` if the list is empty.
pub(super) fn leader_endpoint<E: Into<NodeEndpoint>>(
    leader_id: Option<i32>,
    endpoints: Vec<E>,
) -> Option<NodeEndpoint> {
    let mut endpoints: Vec<NodeEndpoint> = endpoints.into_iter().map(E::into).collect();
    let is_leader = |endpoint: &NodeEndpoint| Some(endpoint.node_id) == leader_id;
    let index = endpoints.iter().position(is_leader).unwrap_or(0);
    (index < endpoints.len()).then(|| endpoints.swap_remove(index))
}

pub(super) fn metadata_topic() -> Arc<str> {
    static TOPIC: LazyLock<Arc<str>> = LazyLock::new(|| METADATA_TOPIC.into());
    TOPIC.clone()
}

/// The single element of an array of topics or partitions. Any other length is an error.
pub(super) fn exactly_one<T>(mut elements: Vec<T>, field: &'static str) -> Result<T, ContentError> {
    let found = elements.len();
    match elements.pop() {
        Some(element) if found == 1 => Ok(element),
        _ => Err(ContentError::new(field, "one element", found)),
    }
}

/// Like [`exactly_one`], but returns `None` for an empty array, as in a response with a top-level error.
pub(super) fn at_most_one<T>(
    elements: Vec<T>,
    field: &'static str,
) -> Result<Option<T>, ContentError> {
    if elements.is_empty() {
        return Ok(None);
    }
    exactly_one(elements, field).map(Some)
}

pub(super) fn check_topic(name: &str, field: &'static str) -> Result<(), ContentError> {
    match name {
        METADATA_TOPIC => Ok(()),
        other => Err(ContentError::new(field, METADATA_TOPIC, other)),
    }
}

pub(super) fn check_partition(index: i32, field: &'static str) -> Result<(), ContentError> {
    match index {
        METADATA_PARTITION => Ok(()),
        other => Err(ContentError::new(field, "partition 0", other)),
    }
}

pub(super) fn parse_port(port: i32, field: &'static str) -> Result<u16, ContentError> {
    u16::try_from(port).map_err(|_| ContentError::new(field, "a port", port))
}
