//! [`ReplicaKey`]: the identity of a replica.

use std::fmt;

use crate::{NodeId, Uuid};

/// A replica of the metadata log, identified by its node and, if known, by the directory that holds its log.
///
/// Static voters have no directory id. If the disk of a node is replaced, the node is a different replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ReplicaKey {
    pub id: NodeId,
    /// Id of the replica's metadata log directory; `None` if only the node is known.
    pub directory_id: Option<Uuid>,
}

impl ReplicaKey {
    /// A replica without a directory id.
    pub const fn of_node(id: NodeId) -> Self {
        Self {
            id,
            directory_id: None,
        }
    }

    /// A replica with a directory id. A zero uuid means "unknown", as on the wire.
    pub fn new(id: NodeId, directory_id: Uuid) -> Self {
        Self {
            id,
            directory_id: (directory_id != Uuid::ZERO).then_some(directory_id),
        }
    }

    /// Returns the same value as Kafka's `ReplicaKey.hashCode()`. It decides the iteration order of Kafka's hash tables of replicas.
    pub fn hash_code(&self) -> i32 {
        let directory = self.directory_id.map_or(0, |id| id.hash_code());
        determinism::java::hash_all([self.id.0, directory])
    }

    /// The directory id, or zero if it is unknown, as on the wire.
    pub fn directory_id_or_zero(&self) -> Uuid {
        self.directory_id.unwrap_or(Uuid::ZERO)
    }
}

impl fmt::Display for ReplicaKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.directory_id {
            Some(directory_id) => write!(f, "{}@{directory_id}", self.id),
            None => write!(f, "{}", self.id),
        }
    }
}
