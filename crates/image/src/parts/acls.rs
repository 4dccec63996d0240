//! Access control entries (`4.4:metadata/…/image/AclsImage.java`, `AclsDelta.java`).

use std::sync::Arc;

use determinism::java::HashTable;
use imbl::{OrdMap, OrdSet};
use records::metadata::{
    AccessControlEntryRecord, RemoveAccessControlEntryRecord, VersionedRecord,
};
use records::{TaggedFields, Uuid};

use crate::parts::{insert, remove};
use crate::{ApplyError, entry_hash};

/// All access control entries by id.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AclsImage {
    entries: OrdMap<Uuid, Arc<AccessControlEntryRecord>>,
    /// The ids, by a hash of the principal and the resource name. `None` is only the lower bound of a range.
    index: OrdSet<(u64, Option<Uuid>)>,
}

fn index_key(principal: &str, resource_name: &str) -> u64 {
    entry_hash::hash_fields("acl", &[principal.as_bytes(), resource_name.as_bytes()])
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

    /// The entries of a principal for the resources with this name.
    pub fn of<'a>(
        &'a self,
        principal: &'a str,
        resource_name: &'a str,
    ) -> impl Iterator<Item = &'a AccessControlEntryRecord> {
        let key = index_key(principal, resource_name);
        let ids = self
            .index
            .range((key, None)..)
            .take_while(move |(other, _)| *other == key);
        let entries = ids.filter_map(|(_, id)| self.get((*id)?));
        entries.filter(move |entry| {
            entry.principal == principal && entry.resource_name == resource_name
        })
    }

    /// The ids of the entries that differ between this image and `other`.
    pub fn changed_ids<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = Uuid> {
        crate::parts::changed_entries(&self.entries, &other.entries).map(|(id, _)| *id)
    }

    fn unindex(&mut self, id: Uuid) {
        if let Some(old) = self.entries.get(&id) {
            self.index
                .remove(&(index_key(&old.principal, &old.resource_name), Some(id)));
        }
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(crate) fn add(&mut self, record: &AccessControlEntryRecord, hash: &mut u64) {
        let mut entry = record.clone();
        entry.unknown_tagged_fields = TaggedFields::new();
        self.unindex(record.id);
        self.index.insert((
            index_key(&entry.principal, &entry.resource_name),
            Some(record.id),
        ));
        insert(&mut self.entries, record.id, entry, hash, HASHED_VERSION);
    }

    pub(crate) fn remove(
        &mut self,
        record: &RemoveAccessControlEntryRecord,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        self.unindex(record.id);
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
