//! Tracks which parts of a metadata image were changed by a sequence of records.

use std::collections::BTreeSet;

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
