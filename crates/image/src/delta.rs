//! Tracks which parts of a metadata image were changed by a sequence of records.

use std::collections::BTreeSet;

use records::metadata::MetadataRecord;
use records::{NodeId, Uuid};

/// A component of the image for which a delta records only that it changed, not which entries did.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// Finalized features, and before Kafka 4.0 the state of the `ZooKeeper` migration.
    Features,
    Configs,
    ClientQuotas,
    ProducerIds,
    Acls,
    Scram,
    DelegationTokens,
}

impl Part {
    /// The part that every record of this type changes, whatever its content.
    pub(crate) fn changed_by(record: &MetadataRecord) -> Option<Part> {
        use MetadataRecord as Record;
        Some(match record {
            Record::Config(_) => Part::Configs,
            Record::ClientQuota(_) => Part::ClientQuotas,
            Record::ProducerIds(_) => Part::ProducerIds,
            Record::AccessControlEntry(_) | Record::RemoveAccessControlEntry(_) => Part::Acls,
            Record::UserScramCredential(_) | Record::RemoveUserScramCredential(_) => Part::Scram,
            Record::DelegationToken(_) | Record::RemoveDelegationToken(_) => Part::DelegationTokens,
            _ => return None,
        })
    }
}

/// The parts, brokers, controllers and topics that the records between two images touched.
///
/// A touched entry may still be equal in both images. Kafka's deltas are not exact either.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Delta {
    pub parts: BTreeSet<Part>,
    pub brokers: BTreeSet<NodeId>,
    pub controllers: BTreeSet<NodeId>,
    pub topics: BTreeSet<Uuid>,
}

impl Delta {
    /// Whether any record touched this part.
    pub fn has(&self, part: Part) -> bool {
        self.parts.contains(&part)
    }

    pub fn is_empty(&self) -> bool {
        *self == Delta::default()
    }

    pub(crate) fn touch(&mut self, part: Part) {
        self.parts.insert(part);
    }
}
