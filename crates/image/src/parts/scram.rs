//! SCRAM credentials (`4.4:metadata/…/image/ScramImage.java`, `ScramDelta.java`).

use std::collections::BTreeSet;
use std::sync::Arc;

use imbl::OrdMap;
use records::TaggedFields;
use records::feature::Capability;
use records::metadata::{
    RemoveUserScramCredentialRecord, UserScramCredentialRecord, VersionedRecord,
};

use crate::parts::{insert, remove};
use crate::write_options::WriteOptions;

/// All credentials by mechanism and user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScramImage {
    credentials: OrdMap<(i8, String), Arc<UserScramCredentialRecord>>,
}

/// The record version in which entries are encoded for hashing.
const HASHED_VERSION: i16 = 0;

/// Maps every mechanism id except 1 (SCRAM-SHA-256) and 2 (SCRAM-SHA-512) to 0, "unknown"
/// (`4.4:clients/…/clients/admin/ScramMechanism.java`).
fn normalize_mechanism(mechanism: i8) -> i8 {
    match mechanism {
        1 | 2 => mechanism,
        _ => 0,
    }
}

impl ScramImage {
    /// All credentials, ordered by mechanism and user.
    pub fn iter(&self) -> impl Iterator<Item = &UserScramCredentialRecord> {
        self.credentials.values().map(AsRef::as_ref)
    }

    /// Whether the user has a credential for this mechanism.
    pub fn has(&self, mechanism: i8, user: &str) -> bool {
        self.get(normalize_mechanism(mechanism), user).is_some()
    }

    /// The credential of a user for exactly this mechanism.
    pub fn get(&self, mechanism: i8, user: &str) -> Option<&UserScramCredentialRecord> {
        self.credentials
            .get(&(mechanism, user.to_owned()))
            .map(AsRef::as_ref)
    }

    /// The mechanisms and users whose credentials differ between this image and `other`.
    pub fn changed_keys<'a>(&'a self, other: &'a Self) -> BTreeSet<(i8, &'a str)> {
        crate::parts::changed_entries(&self.credentials, &other.credentials)
            .map(|((mechanism, user), _)| (*mechanism, user.as_str()))
            .collect()
    }

    pub fn is_empty(&self) -> bool {
        self.credentials.is_empty()
    }

    pub(crate) fn add(&mut self, record: &UserScramCredentialRecord, hash: &mut u64) {
        let mut entry = record.clone();
        entry.unknown_tagged_fields = TaggedFields::new();
        entry.mechanism = normalize_mechanism(record.mechanism);
        let key = (entry.mechanism, record.name.clone());
        insert(&mut self.credentials, key, entry, hash, HASHED_VERSION);
    }

    pub(crate) fn remove(&mut self, record: &RemoveUserScramCredentialRecord, hash: &mut u64) {
        let key = (normalize_mechanism(record.mechanism), record.name.clone());
        remove(&mut self.credentials, &key, hash, HASHED_VERSION);
    }

    pub(crate) fn remove_mechanism(&mut self, mechanism: i8, hash: &mut u64) {
        for key in self
            .credentials
            .clone()
            .keys()
            .filter(|key| key.0 == mechanism)
        {
            remove(&mut self.credentials, key, hash, HASHED_VERSION);
        }
    }

    pub(crate) fn write(&self, options: &WriteOptions, out: &mut Vec<VersionedRecord>) {
        if !options.supports(Capability::Scram) {
            return;
        }
        for credential in self.iter() {
            out.push(VersionedRecord::new(0, credential.clone()));
        }
    }
}
