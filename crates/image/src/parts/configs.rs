//! Dynamic configuration (`4.4:metadata/…/image/ConfigurationsImage.java`, `ConfigurationsDelta.java`).

use std::sync::Arc;

use determinism::java::{HashTable, hash_string};
use imbl::OrdMap;
use records::metadata::{ConfigRecord, VersionedRecord};

use crate::{Delta, Dialect, Part, entry_hash};

/// `ConfigResource.Type.TOPIC`.
pub const TOPIC: i8 = 2;
/// `ConfigResource.Type.BROKER`; the empty name means all brokers.
pub const BROKER: i8 = 4;

/// A config resource: its type, such as [`TOPIC`], and its name.
pub type Resource = (i8, Arc<str>);

/// All configuration values by resource and name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConfigsImage {
    resources: OrdMap<Resource, OrdMap<Arc<str>, Arc<str>>>,
}

fn hash_entry(resource: &Resource, name: &str, value: &str) -> u64 {
    let (kind, resource_name) = resource;
    entry_hash::hash_fields(
        "config",
        &[
            &kind.to_be_bytes(),
            resource_name.as_bytes(),
            name.as_bytes(),
            value.as_bytes(),
        ],
    )
}

impl ConfigsImage {
    /// The value of the config `name` on a resource; `None` if it is not set.
    pub fn get(&self, resource_type: i8, resource_name: &str, name: &str) -> Option<&str> {
        let configs = self.resources.get(&(resource_type, resource_name.into()))?;
        configs.get(name).map(AsRef::as_ref)
    }

    /// All configs of a resource as `(name, value)`, ordered by name.
    pub fn for_resource(
        &self,
        resource_type: i8,
        resource_name: &str,
    ) -> impl Iterator<Item = (&str, &str)> {
        let configs = self.resources.get(&(resource_type, resource_name.into()));
        let configs = configs.into_iter().flatten();
        configs.map(|(name, value)| (&**name, &**value))
    }

    /// Iterates over all values: resource type, resource name, configuration name, value.
    pub fn iter(&self) -> impl Iterator<Item = (i8, &str, &str, &str)> {
        self.resources
            .iter()
            .flat_map(|((kind, resource_name), configs)| {
                configs
                    .iter()
                    .map(|(name, value)| (*kind, &**resource_name, &**name, &**value))
            })
    }

    /// The resources whose configs differ between this image and `other`. A resource that both images have appears twice.
    pub fn changed_resources<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a Resource> {
        crate::parts::changed_entries(&self.resources, &other.resources)
            .map(|(resource, _)| resource)
    }

    pub fn is_empty(&self) -> bool {
        self.resources.is_empty()
    }

    pub(crate) fn apply(&mut self, record: &ConfigRecord, dialect: &Dialect, hash: &mut u64) {
        if !dialect
            .supported_configs
            .contains(record.resource_type, &record.name)
        {
            return;
        }
        let resource = (record.resource_type, record.resource_name.as_str().into());
        let mut configs = self.resources.get(&resource).cloned().unwrap_or_default();
        let old = match &record.value {
            Some(value) => {
                *hash = hash.wrapping_add(hash_entry(&resource, &record.name, value));
                configs.insert(record.name.as_str().into(), value.as_str().into())
            }
            None => configs.remove(record.name.as_str()),
        };
        if let Some(old) = old {
            *hash = hash.wrapping_sub(hash_entry(&resource, &record.name, &old));
        }
        if configs.is_empty() {
            self.resources.remove(&resource);
        } else {
            self.resources.insert(resource, configs);
        }
    }

    pub(crate) fn remove_topic(&mut self, name: &str, delta: &mut Delta, hash: &mut u64) {
        let resource = (TOPIC, name.into());
        if let Some(configs) = self.resources.remove(&resource) {
            delta.touch(Part::Configs);
            for (name, value) in &configs {
                *hash = hash.wrapping_sub(hash_entry(&resource, name, value));
            }
        }
    }

    pub(crate) fn write(&self, out: &mut Vec<VersionedRecord>) {
        let mut entries = Vec::new();
        for ((resource_type, resource_name), configs) in &self.resources {
            entries.extend(configs);
            HashTable::with_capacity(1).sort(&mut entries, |(name, _)| hash_string(name));
            for (name, value) in entries.drain(..) {
                let record = ConfigRecord {
                    resource_type: *resource_type,
                    resource_name: String::from(&**resource_name),
                    name: String::from(&**name),
                    value: Some(String::from(&**value)),
                    ..Default::default()
                };
                out.push(VersionedRecord::new(0, record));
            }
        }
    }
}
