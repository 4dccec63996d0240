//! The order in which Kafka visits the configs of a resource (`configData` in `4.4:…/controller/ConfigurationControlManager.java`).

use std::sync::Arc;

use determinism::java::hash_string;
use imbl::OrdMap;
use records::metadata::ConfigRecord;

use crate::timeline_table::{slot_bits_for_insertion, slot_of};

/// Every topic can have a table, so this keeps less than a `TimelineTable` would: it has no undo history.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConfigOrder {
    tables: OrdMap<(i8, Arc<str>), Arc<Table>>,
}

#[derive(Clone, Debug)]
struct Table {
    slot_bits: u32,
    /// The oldest first.
    keys: Vec<Arc<str>>,
}

impl ConfigOrder {
    pub(crate) fn apply(&mut self, record: &ConfigRecord) {
        let resource = (record.resource_type, record.resource_name.as_str().into());
        let table = self.tables.entry(resource).or_insert_with(|| {
            let (slot_bits, keys) = (1, Vec::new());
            Arc::new(Table { slot_bits, keys })
        });
        let Table { slot_bits, keys } = Arc::make_mut(table);
        if record.value.is_some() {
            *slot_bits = slot_bits_for_insertion(*slot_bits, keys.len());
            if keys.iter().all(|key| **key != record.name) {
                keys.push(record.name.as_str().into());
            }
        } else {
            keys.retain(|key| **key != record.name);
        }
        if keys.is_empty() {
            self.remove(record.resource_type, &record.resource_name);
        }
    }

    pub(crate) fn remove(&mut self, kind: i8, name: &str) {
        self.tables.remove(&(kind, name.into()));
    }

    /// The keys of a resource, slot by slot, and the newest first in each slot.
    pub(crate) fn keys(&self, kind: i8, name: &str) -> Vec<&str> {
        let Some(table) = self.tables.get(&(kind, name.into())) else {
            return Vec::new();
        };
        let mut keys: Vec<&str> = table.keys.iter().rev().map(|key| &**key).collect();
        keys.sort_by_key(|key| slot_of(hash_string(key), table.slot_bits));
        keys
    }

    /// The keys of `earlier`, in tables that keep the size to which they have grown since.
    pub(crate) fn reverted_to(&self, earlier: &Self) -> Self {
        let mut reverted = earlier.clone();
        for (resource, old) in &earlier.tables {
            if let Some(new) = self.tables.get(resource)
                && new.slot_bits > old.slot_bits
            {
                let (slot_bits, keys) = (new.slot_bits, old.keys.clone());
                let table = Arc::new(Table { slot_bits, keys });
                reverted.tables.insert(resource.clone(), table);
            }
        }
        reverted
    }
}
