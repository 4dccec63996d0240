//! Re-exports the batch, record and image types that a custom [`Invariant`](crate::Invariant) reads from
//! [`Observed`](crate::Observed) events and from the [`Logs`](crate::Logs).
//!
//! [`CommittedBatch::metadata`] has the records of a committed batch, and [`records`](fn@records) decodes any other batch. The
//! records have the names of Kafka's schemas.

pub use ::records::control::VotersRecord;
pub use ::records::metadata::{
    AbortTransactionRecord, AccessControlEntryRecord, BeginTransactionRecord, BrokerEndpoint,
    BrokerFeature, BrokerRegistrationChangeRecord, ClearElrRecord, ClientQuotaRecord, ConfigRecord,
    ControllerEndpoint, ControllerFeature, DelegationTokenRecord, EndTransactionRecord, EntityData,
    FeatureLevelRecord, FenceBrokerRecord, MetadataRecord, NoOpRecord, PartitionChangeRecord,
    PartitionRecord, ProducerIdsRecord, RecordKind, RegisterBrokerRecord, RegisterControllerRecord,
    RemoveAccessControlEntryRecord, RemoveDelegationTokenRecord, RemoveTopicRecord,
    RemoveUserScramCredentialRecord, TopicRecord, UnfenceBrokerRecord, UnregisterBrokerRecord,
    UnregisterControllerRecord, UserScramCredentialRecord, VersionedRecord, ZkMigrationStateRecord,
};
pub use ::records::{OffsetAndEpoch, ReplicaKey, Uuid};
pub use image::MetadataImage;
pub use invariants::logs::ReplicaLog;
pub use invariants::observation::{ObservedActivation, ObservedImage};
pub use invariants::{CommittedBatch, records};
pub use raft_log::batch::Batch;
