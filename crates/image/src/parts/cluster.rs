//! Registered brokers and controllers (`4.4:metadata/…/image/ClusterImage.java`, `ClusterDelta.java`).

use std::collections::BTreeMap;
use std::sync::Arc;

use determinism::java::{HashTable, hash_string};
use imbl::OrdMap;
use records::feature::Capability;
use records::metadata::{
    BrokerRegistrationChangeRecord, RecordKind, RegisterBrokerRecord, RegisterControllerRecord,
    UnregisterBrokerRecord, UnregisterControllerRecord, VersionedRecord,
};
use records::{NodeId, TaggedFields};
use releases::loader::UnnamedListeners;

use crate::parts::{insert, remove};
use crate::write_options::WriteOptions;
use crate::{ApplyError, Delta, Dialect};

/// The current registrations.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterImage {
    pub(crate) brokers: OrdMap<NodeId, Arc<RegisterBrokerRecord>>,
    pub(crate) controllers: OrdMap<NodeId, Arc<RegisterControllerRecord>>,
}

// The record versions in which registrations are encoded for hashing.
const HASHED_BROKER_VERSION: i16 = 4;
const HASHED_CONTROLLER_VERSION: i16 = 0;

impl ClusterImage {
    /// The registration of a broker, as a snapshot would contain it.
    pub fn broker(&self, id: NodeId) -> Option<&RegisterBrokerRecord> {
        self.brokers.get(&id).map(AsRef::as_ref)
    }

    /// The registration of a controller, as a snapshot would contain it.
    pub fn controller(&self, id: NodeId) -> Option<&RegisterControllerRecord> {
        self.controllers.get(&id).map(AsRef::as_ref)
    }

    /// All brokers, ordered by id.
    pub fn brokers(&self) -> impl Iterator<Item = &RegisterBrokerRecord> {
        self.brokers.values().map(AsRef::as_ref)
    }

    /// All controllers, ordered by id.
    pub fn controllers(&self) -> impl Iterator<Item = &RegisterControllerRecord> {
        self.controllers.values().map(AsRef::as_ref)
    }

    /// Whether no broker is registered. Like Kafka, this method ignores controllers.
    pub fn is_empty(&self) -> bool {
        self.brokers.is_empty()
    }

    pub(crate) fn register_broker(
        &mut self,
        record: &RegisterBrokerRecord,
        dialect: &Dialect,
        delta: &mut Delta,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        let has_unnamed_listener = record
            .end_points
            .iter()
            .any(|endpoint| endpoint.name.is_empty());
        if has_unnamed_listener && dialect.unnamed_listeners == UnnamedListeners::Refused {
            let broker = NodeId(record.broker_id);
            return Err(ApplyError::UnnamedListener { broker });
        }
        let mut entry = record.clone();
        entry.unknown_tagged_fields = TaggedFields::new();
        // Kafka sorts log directories (4.4:metadata/src/main/java/org/apache/kafka/metadata/BrokerRegistration.java).
        entry.log_dirs.sort_unstable();
        let table = HashTable::with_capacity(entry.end_points.len());
        sort_like_java_map(&mut entry.end_points, |e| &e.name, table);
        let table = HashTable::copy_of_map(entry.features.len());
        sort_like_java_map(&mut entry.features, |f| &f.name, table);
        let id = NodeId(record.broker_id);
        delta.brokers.insert(id);
        insert(&mut self.brokers, id, entry, hash, HASHED_BROKER_VERSION);
        Ok(())
    }

    pub(crate) fn unregister_broker(
        &mut self,
        record: &UnregisterBrokerRecord,
        delta: &mut Delta,
        hash: &mut u64,
    ) {
        let id = NodeId(record.broker_id);
        delta.brokers.insert(id);
        remove(&mut self.brokers, &id, hash, HASHED_BROKER_VERSION);
    }

    pub(crate) fn register_controller(
        &mut self,
        record: &RegisterControllerRecord,
        delta: &mut Delta,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        let protocols = record
            .end_points
            .iter()
            .map(|endpoint| endpoint.security_protocol);
        check_protocols("RegisterControllerRecord", protocols)?;
        let mut entry = record.clone();
        entry.unknown_tagged_fields = TaggedFields::new();
        sort_like_java_map(&mut entry.end_points, |e| &e.name, HashTable::new());
        sort_like_java_map(&mut entry.features, |f| &f.name, HashTable::new());
        let id = NodeId(record.controller_id);
        delta.controllers.insert(id);
        insert(
            &mut self.controllers,
            id,
            entry,
            hash,
            HASHED_CONTROLLER_VERSION,
        );
        Ok(())
    }

    pub(crate) fn unregister_controller(
        &mut self,
        record: &UnregisterControllerRecord,
        delta: &mut Delta,
        hash: &mut u64,
    ) {
        let id = NodeId(record.controller_id);
        delta.controllers.insert(id);
        remove(&mut self.controllers, &id, hash, HASHED_CONTROLLER_VERSION);
    }

    pub(crate) fn set_fenced(
        &mut self,
        id: i32,
        epoch: i64,
        fenced: bool,
        delta: &mut Delta,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        let action = if fenced { "fence" } else { "unfence" };
        self.update(NodeId(id), epoch, action, delta, hash, |broker| {
            broker.fenced = fenced;
        })
    }

    pub(crate) fn change_registration(
        &mut self,
        record: &BrokerRegistrationChangeRecord,
        delta: &mut Delta,
        hash: &mut u64,
    ) -> Result<(), ApplyError> {
        let fenced = match record.fenced {
            0 => None,
            1 => Some(true),
            -1 => Some(false),
            other => return Err(unknown_value("fenced", other)),
        };
        let begins_shutdown = match record.in_controlled_shutdown {
            0 => false,
            1 => true,
            other => return Err(unknown_value("inControlledShutdown", other)),
        };
        let id = NodeId(record.broker_id);
        self.update(id, record.broker_epoch, "change", delta, hash, |broker| {
            broker.fenced = fenced.unwrap_or(broker.fenced);
            broker.in_controlled_shutdown |= begins_shutdown;
            if !record.log_dirs.is_empty() {
                broker.log_dirs.clone_from(&record.log_dirs);
                broker.log_dirs.sort_unstable();
            }
            if record.cordoned_log_dirs.is_some() {
                broker
                    .cordoned_log_dirs
                    .clone_from(&record.cordoned_log_dirs);
            }
        })
    }

    fn update(
        &mut self,
        id: NodeId,
        record_epoch: i64,
        action: &'static str,
        delta: &mut Delta,
        hash: &mut u64,
        change: impl FnOnce(&mut RegisterBrokerRecord),
    ) -> Result<(), ApplyError> {
        let Some(current) = self.brokers.get(&id) else {
            return Err(ApplyError::UnknownBroker { action, broker: id });
        };
        if current.broker_epoch != record_epoch {
            let current = current.broker_epoch;
            return Err(ApplyError::OtherBrokerEpoch {
                action,
                broker: id,
                given: record_epoch,
                current,
            });
        }
        let mut updated = (**current).clone();
        change(&mut updated);
        delta.brokers.insert(id);
        insert(&mut self.brokers, id, updated, hash, HASHED_BROKER_VERSION);
        Ok(())
    }

    pub(crate) fn write(&self, options: &WriteOptions, out: &mut Vec<VersionedRecord>) {
        let mut brokers: Vec<_> = self.brokers().collect();
        HashTable::with_capacity(1).sort(&mut brokers, |broker| broker.broker_id);
        for broker in brokers {
            let mut record = broker.clone();
            if !options.supports(Capability::InControlledShutdown) {
                record.in_controlled_shutdown = false;
            }
            if !options.supports(Capability::ZkMigration) {
                record.is_migrating_zk_broker = false;
            }
            if !options.supports(Capability::DirectoryAssignment) {
                record.log_dirs.clear();
            }
            if !options.supports(Capability::CordonedLogDirs) {
                record.cordoned_log_dirs = None;
            }
            let version = options.record_version(RecordKind::RegisterBroker);
            out.push(VersionedRecord::new(version, record));
        }
        if options.supports(Capability::ControllerRegistration) {
            let mut controllers: Vec<_> = self.controllers().collect();
            HashTable::with_capacity(1).sort(&mut controllers, |c| c.controller_id);
            for controller in controllers {
                out.push(VersionedRecord::new(0, controller.clone()));
            }
        }
    }
}

/// Sorts `items` into the iteration order of a Java hash map keyed by name, and keeps only the last item of each name. Snapshots
/// list listeners and features in that order (`BrokerRegistration` and `ControllerRegistration`, 3.9 to 4.4).
fn sort_like_java_map<T>(items: &mut Vec<T>, name: impl Fn(&T) -> &String, table: HashTable) {
    let mut names: Vec<&String> = items.iter().map(&name).collect();
    names.sort_unstable();
    if names.windows(2).any(|pair| pair[0] == pair[1]) {
        let mut indexes = BTreeMap::new();
        for item in std::mem::take(items) {
            let index = *indexes.entry(name(&item).clone()).or_insert(items.len());
            match items.get_mut(index) {
                Some(earlier) => *earlier = item,
                None => items.push(item),
            }
        }
    }
    table.sort(items, |item| hash_string(name(item)));
}

/// Checks that each id denotes a security protocol (`4.4:clients/…/common/security/auth/SecurityProtocol.java`).
pub fn check_protocols(
    record: &'static str,
    mut protocols: impl Iterator<Item = i16>,
) -> Result<(), ApplyError> {
    match protocols.find(|id| !(0..=3).contains(id)) {
        Some(id) => Err(ApplyError::UnknownValue {
            record,
            field: "securityProtocol",
            value: i64::from(id),
        }),
        None => Ok(()),
    }
}

fn unknown_value(field: &'static str, value: i8) -> ApplyError {
    ApplyError::UnknownValue {
        record: "BrokerRegistrationChangeRecord",
        field,
        value: i64::from(value),
    }
}
