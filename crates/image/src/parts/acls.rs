//! Access control entries (`4.4:metadata/…/image/AclsImage.java`, `AclsDelta.java`).

use std::sync::Arc;

use determinism::java::HashTable;
use imbl::OrdMap;
use records::metadata::{
    AccessControlEntryRecord, RemoveAccessControlEntryRecord, VersionedRecord,
};
use records::{TaggedFields, Uuid};

use crate::parts::{insert, remove};
use crate::{ApplyError, Delta, Part};

/// All access control entries by id.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AclsImage {
    entries: OrdMap<Uuid, Arc<AccessControlEntryRecord>>,
}

/// The record version in which entries are encoded for hashing.
const HASHED_VERSION: i16 = 0;

impl AclsImage {
    /// All entries, ordered by id.
    pub fn iter(&self) -> impl Iterator<Item = &AccessControlEntryRecord> {
        self.entries.values().map(AsRef::as_ref)
    }

    /// Looks up an ACL by its id.
    pub fn get(&self, id: Uuid) -> Option<&AccessControlEntryRecord> {
        self.entries.get(&id).map(AsRef::as_ref)
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(crate) fn add(
        &mut self,
        record: &AccessControlEntryRecord,
        delta: &mut Delta,
        hash: &mut u64,
    ) {
        delta.touch(Part::Acls);
        let mut entry = record.clone();
        entry.unknown_tagged_fields = TaggedFields::new();
        insert(&mut self.entries, record.id, entry, hash, HASHED_VERSION);
    }

    pub(crate) fn remove(
        &mut self,
        record: &RemoveAccessControlEntryRecord,
        delta: &mut Delta,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        delta.touch(Part::Acls);
        match remove(&mut self.entries, &record.id, hash, HASHED_VERSION) {
            Some(_) => Ok(()),
            None => Err(ApplyError::UnknownAcl { id: record.id }),
        }
    }

    /// Appends the snapshot records, in the iteration order of Kafka's hash map.
    pub(crate) fn write(&self, out: &mut Vec<VersionedRecord>) {
        let mut entries: Vec<_> = self.iter().collect();
        HashTable::new().sort(&mut entries, |entry| entry.id.hash_code());
        for entry in entries {
            out.push(VersionedRecord::new(0, entry.clone()));
        }
    }
}
