//! The capabilities that each metadata.version enables in each Kafka release line (minor version).

use super::MetadataVersion;
use super::ReleaseLine::{self, V3_8, V3_9, V4_0, V4_3, V4_4};

/// Something that a controller or broker may do only from a certain metadata.version on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Capability {
    /// The controller writes `NoOpRecord`s.
    NoOpRecord,
    /// The controller writes a `BrokerRegistrationChangeRecord` to fence or unfence a broker.
    BrokerRegistrationChangeRecord,
    /// Broker registrations record whether the broker is in controlled shutdown.
    InControlledShutdown,
    /// A migration from `ZooKeeper` is possible.
    ZkMigration,
    /// The log may contain SCRAM credentials.
    Scram,
    /// A partition keeps its leader epoch when its ISR shrinks.
    LeaderEpochKeptOnIsrShrink,
    MetadataTransactions,
    /// The log may contain delegation tokens.
    DelegationTokens,
    ControllerRegistration,
    /// Replicas are assigned to log directories.
    DirectoryAssignment,
    /// Partition records may contain eligible leader replicas (ELR).
    ElrRecords,
    /// Brokers report the log directories that accept no new replicas.
    CordonedLogDirs,
    /// The host of an ACL may be a CIDR block.
    CidrAcl,
    ControllerUnregistration,
}

impl Capability {
    pub const ALL: [Capability; 14] = [
        Capability::NoOpRecord,
        Capability::BrokerRegistrationChangeRecord,
        Capability::InControlledShutdown,
        Capability::ZkMigration,
        Capability::Scram,
        Capability::LeaderEpochKeptOnIsrShrink,
        Capability::MetadataTransactions,
        Capability::DelegationTokens,
        Capability::ControllerRegistration,
        Capability::DirectoryAssignment,
        Capability::ElrRecords,
        Capability::CordonedLogDirs,
        Capability::CidrAcl,
        Capability::ControllerUnregistration,
    ];

    /// The first metadata.version with this capability on `line`; `None` if the line does not have it.
    ///
    /// Source: `server-common/src/main/java/org/apache/kafka/server/common/MetadataVersion.java` on each release branch of Kafka.
    pub(super) const fn since(self, line: ReleaseLine) -> Option<MetadataVersion> {
        Some(MetadataVersion(match self {
            Capability::NoOpRecord => 5,
            Capability::BrokerRegistrationChangeRecord => 6,
            Capability::InControlledShutdown => 7,
            Capability::ZkMigration => 8,
            Capability::Scram => 11,
            Capability::LeaderEpochKeptOnIsrShrink => 12,
            Capability::MetadataTransactions => 13,
            Capability::DelegationTokens => 14,
            Capability::ControllerRegistration => 15,
            Capability::DirectoryAssignment => 17,
            Capability::ElrRecords if line.is_at_least(V4_0) => 23,
            Capability::ElrRecords if line.is_at_least(V3_9) => 22,
            Capability::ElrRecords if line.is_at_least(V3_8) => 21,
            Capability::ElrRecords => 20,
            Capability::CordonedLogDirs if line.is_at_least(V4_3) => 30,
            Capability::CidrAcl if line.is_at_least(V4_4) => 32,
            Capability::ControllerUnregistration if line.is_at_least(V4_4) => 33,
            Capability::CordonedLogDirs
            | Capability::CidrAcl
            | Capability::ControllerUnregistration => return None,
        }))
    }
}
