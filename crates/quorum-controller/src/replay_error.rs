//! The errors for records that cannot be replayed.

use image::ApplyError;
use records::{NodeId, Uuid};

use crate::broker_partitions::MissingEntry;
use crate::offset_control::OffsetError;

/// Why a record cannot be replayed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReplayError {
    #[error(
        "feature {name} at level {level}, but this controller supports levels {min} to {max} only"
    )]
    UnsupportedFeatureLevel {
        name: String,
        level: i16,
        min: i16,
        max: i16,
    },
    /// The record removes a broker or a controller that is not registered.
    #[error("cannot unregister {kind} {node}: it is not registered")]
    NotRegistered {
        /// `broker` or `controller`.
        kind: &'static str,
        node: NodeId,
    },
    /// The log directory already belongs to another broker, `owner`.
    #[error("broker {broker} names log directory {directory}, which broker {owner} has")]
    DirectoryTaken {
        broker: NodeId,
        directory: Uuid,
        owner: NodeId,
    },
    /// The broker's existing registration, which the record changes or removes, lists the same log directory twice.
    #[error("broker {broker} was registered with log directory {directory} twice")]
    DirectoryTwice { broker: NodeId, directory: Uuid },
    #[error("there is a topic `{name}` already")]
    DuplicateTopic { name: String },
    /// The record sets a per-node config, but its resource name is not a number (Kafka 4.0 and later).
    #[error("`{name}` has a configuration as a node, but is no node id")]
    NotANodeId { name: String },
    /// The next producer id does not increase. `given` is the value in the record.
    #[error("the next producer id becomes {given}, which is not above {current}")]
    ProducerIdsGoBack { given: i64, current: i64 },
    /// The record removes an ACL, but an identical ACL with another id was already removed.
    #[error("an access control entry with the content of {id} was removed before")]
    AclRemovedBefore { id: Uuid },
    /// The record removes a SCRAM credential that does not exist.
    #[error("{user} has no SCRAM credential of mechanism {mechanism}")]
    UnknownCredential { user: String, mechanism: i8 },
    /// The broker's ISR or ELR index lacks the partition to remove, because an earlier record listed the replica twice.
    #[error(transparent)]
    NotHeld(#[from] MissingEntry),
    /// The record cannot be applied to the metadata image.
    #[error(transparent)]
    Apply(#[from] ApplyError),
    /// A transaction marker is out of place, or an in-memory snapshot operation failed.
    #[error(transparent)]
    Offsets(#[from] OffsetError),
}
