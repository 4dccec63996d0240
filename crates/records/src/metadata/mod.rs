//! The records of the metadata log.
//!
//! * [`VersionedRecord`] is the value of a non-control log record: a [`MetadataRecord`] and its schema version.
//! * [`MetadataRecord`] and [`RecordKind`] list the types.
//! * `controller`, `broker`, `topic`, `config`, `security` describe their fields.
//! * `versions` lists which versions each minor release can read, and which one it writes.
//!
//! A value begins with the frame version 1, the API key and the schema version, each as a `uvarint`. The fields follow in the
//! [flexible encoding](crate::wire). Bytes after the last field are an error.

mod broker;
mod config;
mod controller;
mod record;
mod security;
mod topic;
mod versioned_record;
mod versions;

pub use broker::{
    BrokerEndpoint, BrokerFeature, BrokerRegistrationChangeRecord, FenceBrokerRecord,
    RegisterBrokerRecord, UnfenceBrokerRecord, UnregisterBrokerRecord,
};
pub use config::{ClientQuotaRecord, ConfigRecord, EntityData, ProducerIdsRecord};
pub use controller::{
    AbortTransactionRecord, BeginTransactionRecord, ControllerEndpoint, ControllerFeature,
    EndTransactionRecord, FeatureLevelRecord, NoOpRecord, RegisterControllerRecord,
    UnregisterControllerRecord, ZkMigrationStateRecord,
};
pub use record::{MetadataRecord, RecordKind};
pub use security::{
    AccessControlEntryRecord, DelegationTokenRecord, RemoveAccessControlEntryRecord,
    RemoveDelegationTokenRecord, RemoveUserScramCredentialRecord, UserScramCredentialRecord,
};
pub use topic::{
    ClearElrRecord, PartitionChangeRecord, PartitionRecord, RemoveTopicRecord, TopicRecord,
};
pub use versioned_record::{RECORD_BUFFER_CAPACITY, RecordBody, VersionedRecord, feature_record};
pub use versions::{record_version_for, valid_versions};
