//! The record versions that each release line (minor version) can read, and the version that it writes at a metadata.version.

use super::RecordKind;
use crate::feature::ReleaseLine::{self, V4_0, V4_3, V4_4};
use crate::feature::{Capability, FeatureTable, MetadataVersion};

/// The lowest and highest version of `kind` in this release line. `None` if the release line lacks the record type;
/// reading it is then fatal.
///
/// Source: `metadata/src/main/resources/common/metadata/*.json` of each Kafka branch.
pub fn valid_versions(line: ReleaseLine, kind: RecordKind) -> Option<(i16, i16)> {
    let highest = match kind {
        RecordKind::RegisterBroker if line >= V4_3 => 4,
        RecordKind::RegisterBroker => 3,
        RecordKind::BrokerRegistrationChange if line >= V4_3 => 3,
        RecordKind::BrokerRegistrationChange
        | RecordKind::Partition
        | RecordKind::PartitionChange => 2,
        RecordKind::ClearElr if line < V4_0 => return None,
        RecordKind::UnregisterController if line < V4_4 => return None,
        _ => 0,
    };
    Some((0, highest))
}

/// The version of `kind` that a controller of `line` writes at `metadata_version`; `None` if it does not write this
/// record.
///
/// For [`RecordKind::BrokerRegistrationChange`] this is the highest version. The written version depends on the
/// change: 0 for fencing, 1 for a shutdown, 2 for log directories, 3 for cordoned log directories.
pub fn record_version_for(
    line: ReleaseLine,
    kind: RecordKind,
    metadata_version: MetadataVersion,
) -> Option<i16> {
    let supports = |capability| FeatureTable::for_line(line).supports(metadata_version, capability);
    let is_written = match kind {
        RecordKind::RegisterBroker
        | RecordKind::UnregisterBroker
        | RecordKind::Topic
        | RecordKind::RemoveTopic
        | RecordKind::Partition
        | RecordKind::PartitionChange
        | RecordKind::Config
        | RecordKind::ClientQuota
        | RecordKind::ProducerIds
        | RecordKind::AccessControlEntry
        | RecordKind::RemoveAccessControlEntry => true,
        RecordKind::FenceBroker | RecordKind::UnfenceBroker => {
            line < V4_0 && !supports(Capability::BrokerRegistrationChangeRecord)
        }
        RecordKind::BrokerRegistrationChange => {
            supports(Capability::BrokerRegistrationChangeRecord)
        }
        RecordKind::FeatureLevel => metadata_version.0 >= 4,
        RecordKind::NoOp => supports(Capability::NoOpRecord),
        RecordKind::ZkMigrationState => line < V4_0 && supports(Capability::ZkMigration),
        RecordKind::UserScramCredential | RecordKind::RemoveUserScramCredential => {
            supports(Capability::Scram)
        }
        RecordKind::BeginTransaction
        | RecordKind::EndTransaction
        | RecordKind::AbortTransaction => supports(Capability::MetadataTransactions),
        RecordKind::DelegationToken | RecordKind::RemoveDelegationToken => {
            supports(Capability::DelegationTokens)
        }
        RecordKind::RegisterController => supports(Capability::ControllerRegistration),
        RecordKind::UnregisterController => supports(Capability::ControllerUnregistration),
        RecordKind::ClearElr => line >= V4_0 && supports(Capability::ElrRecords),
    };
    // The capabilities that bring version 1, 2 and so on.
    let later_versions: &[Capability] = match kind {
        RecordKind::RegisterBroker => &[
            Capability::InControlledShutdown,
            Capability::ZkMigration,
            Capability::DirectoryAssignment,
            Capability::CordonedLogDirs,
        ],
        RecordKind::BrokerRegistrationChange => &[
            Capability::InControlledShutdown,
            Capability::DirectoryAssignment,
            Capability::CordonedLogDirs,
        ],
        // Kafka 3.7 to 3.9 write version 2 only from their first unstable metadata.version level on.
        RecordKind::Partition | RecordKind::PartitionChange => {
            &[Capability::DirectoryAssignment, Capability::ElrRecords]
        }
        _ => &[],
    };
    let version = later_versions.partition_point(|capability| supports(*capability));
    (is_written && metadata_version.0 >= 1).then_some(version as i16)
}
