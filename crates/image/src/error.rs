//! The errors for records that an image cannot apply.

use records::{NodeId, Uuid};

/// Why a record cannot be applied to an image. In a controller, each of these errors is fatal.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ApplyError {
    #[error(
        "metadata.version level {level} is not known to this release, which knows levels {lowest} to {highest}"
    )]
    UnknownMetadataVersion {
        level: i16,
        lowest: i16,
        highest: i16,
    },
    #[error("cannot {action} broker {broker}: it is not registered")]
    UnknownBroker {
        action: &'static str,
        broker: NodeId,
    },
    /// A broker epoch mismatch: the record changes a broker, but its epoch is not that of the broker's registration.
    #[error(
        "cannot {action} broker {broker}: the record names broker epoch {given}, the broker is at {current}"
    )]
    OtherBrokerEpoch {
        action: &'static str,
        broker: NodeId,
        /// The broker epoch in the record.
        given: i64,
        /// The broker epoch of the current registration.
        current: i64,
    },
    #[error("broker {broker} registers a listener without a name")]
    UnnamedListener { broker: NodeId },
    /// The number of log directories does not match the number of replicas.
    #[error("a {record} names {directories} log directories for {replicas} replicas")]
    DirectoryCount {
        record: &'static str,
        replicas: usize,
        directories: usize,
    },
    #[error("no topic has the id {id}, which a {record} names")]
    UnknownTopicId { id: Uuid, record: &'static str },
    #[error("no topic is called `{name}`, which a {record} names")]
    UnknownTopic { name: String, record: &'static str },
    #[error("topic {topic} has no partition {partition}, which a PartitionChangeRecord names")]
    UnknownPartition { topic: Uuid, partition: i32 },
    #[error("no access control entry has the id {id}")]
    UnknownAcl { id: Uuid },
    /// An enum-like field of a record has a value that Kafka does not define.
    #[error("{record} holds {value} in {field}, which has no meaning")]
    UnknownValue {
        record: &'static str,
        /// Kafka's name of the field.
        field: &'static str,
        value: i64,
    },
    /// A `ClearElrRecord` for all topics encounters one that was created and deleted since the last published image (KAFKA-19497).
    #[error(
        "a ClearElrRecord visits the topic `{name}`, which the same delta has created and deleted"
    )]
    DeletedTopic { name: String },
    /// The image received a transaction record. Only the metadata loader handles transactions.
    #[error("a {0} changes no image: the reader of the log handles transactions")]
    TransactionMarker(&'static str),
}
