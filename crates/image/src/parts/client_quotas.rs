//! Client quotas (`4.4:metadata/…/image/ClientQuotasImage.java`, `ClientQuotasDelta.java`).

use imbl::OrdMap;
use records::Float64;
use records::metadata::{ClientQuotaRecord, EntityData, VersionedRecord};

use crate::entry_hash;

/// The entity to which a quota applies: a map from entity type to name. `None` means the default of the type.
pub type Entity = OrdMap<String, Option<String>>;

/// All quotas by entity and key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientQuotasImage {
    quotas: OrdMap<(Entity, String), Float64>,
}

fn hash_entry(entity: &Entity, key: &str, value: Float64) -> u64 {
    let mut bytes = Vec::new();
    for (entity_type, name) in entity {
        bytes.extend_from_slice(entity_type.as_bytes());
        bytes.push(0);
        bytes.push(u8::from(name.is_some()));
        bytes.extend_from_slice(name.as_deref().unwrap_or_default().as_bytes());
        bytes.push(0);
    }
    entry_hash::hash_fields(
        "quota",
        &[&bytes, key.as_bytes(), &value.to_bits().to_be_bytes()],
    )
}

impl ClientQuotasImage {
    /// All quotas as `(entity, key, value)`.
    pub fn iter(&self) -> impl Iterator<Item = (&Entity, &str, Float64)> {
        self.quotas
            .iter()
            .map(|((entity, key), value)| (entity, key.as_str(), *value))
    }

    /// The value of one quota.
    pub fn get(&self, entity: Entity, key: &str) -> Option<Float64> {
        self.quotas.get(&(entity, key.to_owned())).copied()
    }

    /// The entities and keys whose quotas differ between this image and `other`.
    pub fn changed_keys<'a>(
        &'a self,
        other: &'a Self,
    ) -> impl Iterator<Item = &'a (Entity, String)> {
        crate::parts::changed_entries(&self.quotas, &other.quotas).map(|(key, _)| key)
    }

    pub fn is_empty(&self) -> bool {
        self.quotas.is_empty()
    }

    pub(crate) fn apply(&mut self, record: &ClientQuotaRecord, hash: &mut u64) {
        let entity: Entity = record
            .entity
            .iter()
            .map(|part| (part.entity_type.clone(), part.entity_name.clone()))
            .collect();
        let key = (entity, record.key.clone());
        let old = if record.remove {
            self.quotas.remove(&key)
        } else {
            *hash = hash.wrapping_add(hash_entry(&key.0, &key.1, record.value));
            self.quotas.insert(key.clone(), record.value)
        };
        if let Some(old) = old {
            *hash = hash.wrapping_sub(hash_entry(&key.0, &key.1, old));
        }
    }

    pub(crate) fn write(&self, out: &mut Vec<VersionedRecord>) {
        for (entity, key, value) in self.iter() {
            let part = |(entity_type, name): (&String, &Option<String>)| EntityData {
                entity_type: entity_type.clone(),
                entity_name: name.clone(),
                ..Default::default()
            };
            let record = ClientQuotaRecord {
                entity: entity.iter().map(part).collect(),
                key: key.to_owned(),
                value,
                remove: false,
                ..Default::default()
            };
            out.push(VersionedRecord::new(0, record));
        }
    }
}
