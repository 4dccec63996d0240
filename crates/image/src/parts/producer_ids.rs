//! The next block of producer ids (`4.4:metadata/…/image/ProducerIdsImage.java`).

use records::metadata::{ProducerIdsRecord, VersionedRecord};

use crate::entry_hash;

/// Holds the first producer id that has not been allocated to a broker.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProducerIdsImage {
    next: Option<i64>,
}

fn hash_entry(next: i64) -> u64 {
    entry_hash::hash_fields("producer ids", &[&next.to_be_bytes()])
}

impl ProducerIdsImage {
    /// The next free id; `None` before the first block.
    pub fn next_producer_id(&self) -> Option<i64> {
        self.next
    }

    pub fn is_empty(&self) -> bool {
        self.next.is_none()
    }

    pub(crate) fn apply(&mut self, record: &ProducerIdsRecord, hash: &mut u64) {
        self.set(
            Some(record.next_producer_id).filter(|next| *next != -1),
            hash,
        );
    }

    pub(crate) fn set(&mut self, next: Option<i64>, hash: &mut u64) {
        if let Some(old) = self.next {
            *hash = hash.wrapping_sub(hash_entry(old));
        }
        if let Some(next) = next {
            *hash = hash.wrapping_add(hash_entry(next));
        }
        self.next = next;
    }

    pub(crate) fn write(&self, out: &mut Vec<VersionedRecord>) {
        let Some(next_producer_id) = self.next.filter(|next| *next >= 0) else {
            return;
        };
        let record = ProducerIdsRecord {
            broker_id: -1,
            broker_epoch: -1,
            next_producer_id,
            ..Default::default()
        };
        out.push(VersionedRecord::new(0, record));
    }
}
