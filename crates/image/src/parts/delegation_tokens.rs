//! Delegation tokens (`4.4:metadata/…/image/DelegationTokenImage.java`, `DelegationTokenDelta.java`).

use std::sync::Arc;

use imbl::OrdMap;
use records::TaggedFields;
use records::feature::Capability;
use records::metadata::{DelegationTokenRecord, RemoveDelegationTokenRecord, VersionedRecord};

use crate::parts::{insert, remove};
use crate::write_options::WriteOptions;

/// All tokens by id.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DelegationTokensImage {
    tokens: OrdMap<String, Arc<DelegationTokenRecord>>,
}

/// The record version in which entries are encoded for hashing.
const HASHED_VERSION: i16 = 0;

impl DelegationTokensImage {
    /// All tokens, ordered by id.
    pub fn iter(&self) -> impl Iterator<Item = &DelegationTokenRecord> {
        self.tokens.values().map(AsRef::as_ref)
    }

    pub fn is_empty(&self) -> bool {
        self.tokens.is_empty()
    }

    pub(crate) fn add(&mut self, record: &DelegationTokenRecord, hash: &mut u64) {
        let mut entry = record.clone();
        entry.unknown_tagged_fields = TaggedFields::new();
        let id = record.token_id.clone();
        insert(&mut self.tokens, id, entry, hash, HASHED_VERSION);
    }

    pub(crate) fn remove(&mut self, record: &RemoveDelegationTokenRecord, hash: &mut u64) {
        remove(&mut self.tokens, &record.token_id, hash, HASHED_VERSION);
    }

    pub(crate) fn write(&self, options: &WriteOptions, out: &mut Vec<VersionedRecord>) {
        if !options.supports(Capability::DelegationTokens) {
            return;
        }
        for token in self.iter() {
            out.push(VersionedRecord::new(0, token.clone()));
        }
    }
}
