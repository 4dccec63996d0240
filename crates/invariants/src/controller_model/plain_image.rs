//! [`PlainImage`]: the metadata in the form in which the model handles a request.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use image::MetadataImage;
use image::parts::configs::TOPIC;
use image::parts::topics::TopicImage;
use imbl::OrdMap;
use imbl::ordmap::DiffItem;
use protocol::controller::QuotaEntity;
use records::feature::VersionRange;
use records::metadata::{PartitionRecord, RegisterBrokerRecord, UserScramCredentialRecord};
use records::{Float64, NodeId, Uuid};

use crate::metadata::{Acl, Metadata, acl};
use crate::one_line::joined;

pub(super) type Configs = BTreeMap<String, String>;
pub(super) type SupportedFeatures = BTreeMap<String, VersionRange>;

/// The metadata as plain values, without what no request determines. Clones share their structure, so comparing one with its origin takes
/// time only for what has changed.
#[derive(Clone, Debug, Default)]
pub(super) struct PlainImage {
    pub(super) brokers: OrdMap<i32, Broker>,
    pub(super) topics: OrdMap<String, Uuid>,
    pub(super) partitions: OrdMap<(String, i32), Partition>,
    /// Keyed by resource type, resource name and config name.
    pub(super) configs: OrdMap<(i8, String, String), String>,
    /// The number of copies of each ACL.
    pub(super) acls: OrdMap<Arc<Acl>, usize>,
    pub(super) quotas: OrdMap<Arc<(QuotaEntity, String)>, Float64>,
    pub(super) credentials: OrdMap<(String, i8), Credential>,
    pub(super) next_producer_id: i64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Broker {
    pub(super) epoch: i64,
    pub(super) incarnation: Uuid,
    pub(super) is_fenced: bool,
    pub(super) in_controlled_shutdown: bool,
    pub(super) directories: BTreeSet<Uuid>,
    pub(super) cordoned: Option<BTreeSet<Uuid>>,
    /// The listener name, host and port of each endpoint.
    pub(super) endpoints: Arc<BTreeSet<(String, String, u16)>>,
    pub(super) features: Arc<SupportedFeatures>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Partition {
    pub(super) leader: i32,
    pub(super) replicas: Vec<i32>,
    pub(super) isr: Vec<i32>,
    pub(super) elr: BTreeSet<i32>,
    pub(super) last_known_leader: Vec<i32>,
    pub(super) adding: BTreeSet<i32>,
    pub(super) removing: BTreeSet<i32>,
    pub(super) directories: BTreeMap<i32, Uuid>,
    pub(super) is_recovering: bool,
    pub(super) leader_epoch: i32,
    pub(super) epoch: i32, // the partition epoch
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Credential {
    pub(super) iterations: i32,
    pub(super) salt: Vec<u8>,
    /// The lengths of the stored key and of the server key.
    pub(super) key_lengths: [usize; 2],
}

impl Broker {
    pub(super) fn from_record(record: &RegisterBrokerRecord) -> Self {
        let endpoints = record
            .end_points
            .iter()
            .map(|end| (end.name.clone(), end.host.clone(), end.port));
        let features = record.features.iter().map(|feature| {
            let (min, max) = (feature.min_supported_version, feature.max_supported_version);
            (feature.name.clone(), VersionRange { min, max })
        });
        Broker {
            epoch: record.broker_epoch,
            incarnation: record.incarnation_id,
            is_fenced: record.fenced,
            in_controlled_shutdown: record.in_controlled_shutdown,
            directories: record.log_dirs.iter().copied().collect(),
            cordoned: record
                .cordoned_log_dirs
                .as_ref()
                .map(|dirs| dirs.iter().copied().collect()),
            endpoints: Arc::new(endpoints.collect()),
            features: Arc::new(features.collect()),
        }
    }

    pub(super) fn is_cordoned(&self) -> bool {
        !self.directories.is_empty()
            && self
                .cordoned
                .as_ref()
                .is_some_and(|dirs| dirs.is_superset(&self.directories))
    }
}

impl Partition {
    /// Formats the partition for a violation.
    pub(super) fn describe(&self) -> String {
        format!(
            "Partition {{ leader: {}, replicas: [{}], isr: [{}], elr: {{{}}}, last_known_leader: [{}], adding: {{{}}}, \
             removing: {{{}}}, directories: {{{}}}, is_recovering: {}, leader_epoch: {}, epoch: {} }}",
            self.leader,
            joined(&self.replicas),
            joined(&self.isr),
            joined(&self.elr),
            joined(&self.last_known_leader),
            joined(&self.adding),
            joined(&self.removing),
            joined(
                self.directories
                    .iter()
                    .map(|(id, dir)| format!("{id}: {dir}"))
            ),
            self.is_recovering,
            self.leader_epoch,
            self.epoch
        )
    }

    pub(super) fn from_record(record: &PartitionRecord) -> Self {
        Partition {
            leader: record.leader,
            replicas: record.replicas.clone(),
            isr: record.isr.clone(),
            elr: record
                .eligible_leader_replicas
                .iter()
                .flatten()
                .copied()
                .collect(),
            last_known_leader: record.last_known_elr.clone().unwrap_or_default(),
            adding: record.adding_replicas.iter().copied().collect(),
            removing: record.removing_replicas.iter().copied().collect(),
            directories: record
                .replicas
                .iter()
                .copied()
                .zip(record.directories.iter().copied())
                .collect(),
            is_recovering: record.leader_recovery_state != 0,
            leader_epoch: record.leader_epoch,
            epoch: record.partition_epoch,
        }
    }
}

impl Credential {
    pub(super) fn from_record(record: &UserScramCredentialRecord) -> Self {
        Credential {
            iterations: record.iterations,
            salt: record.salt.to_vec(),
            key_lengths: [record.stored_key.len(), record.server_key.len()],
        }
    }
}

/// Whether two topic names are equal in metric names, where `.` becomes `_`.
pub(super) fn names_collide(first: &str, second: &str) -> bool {
    let normalize = |byte| if byte == b'.' { b'_' } else { byte };
    first.len() == second.len()
        && first
            .bytes()
            .map(normalize)
            .eq(second.bytes().map(normalize))
}

/// The first key of `expected` that `actual` lacks or has with another value, or else the first additional key.
pub(super) fn first_differing_key<'a, K: Ord, V: PartialEq>(
    expected: &'a OrdMap<K, V>,
    actual: &'a OrdMap<K, V>,
) -> Option<&'a K> {
    let differences = expected.diff(actual).map(|item| match item {
        DiffItem::Remove(key, _) | DiffItem::Update { old: (key, _), .. } => (false, key),
        DiffItem::Add(key, _) => (true, key),
    });
    differences.min().map(|(_, key)| key)
}

/// Inserts an entry, or removes it if `value` is `None`.
pub(super) fn set<K: Ord + Clone, V: Clone>(map: &mut OrdMap<K, V>, key: K, value: Option<V>) {
    match value {
        Some(value) => map.insert(key, value),
        None => map.remove(&key),
    };
}

impl PlainImage {
    pub(super) fn from_metadata(metadata: &Metadata) -> Self {
        let mut plain = PlainImage {
            acls: metadata.acl_counts.clone(),
            quotas: metadata.quotas.clone(),
            next_producer_id: metadata.next_producer_id.unwrap_or(0),
            ..PlainImage::default()
        };
        for (id, broker) in &metadata.brokers {
            plain.brokers.insert(*id, Broker::from_record(broker));
        }
        for (id, topic) in &metadata.topics {
            plain.topics.insert(topic.name.to_string(), *id);
            for (index, partition) in &topic.partitions {
                plain.partitions.insert(
                    (topic.name.to_string(), *index),
                    Partition::from_record(partition),
                );
            }
        }
        for ((kind, name), configs) in &metadata.configs {
            plain.set_configs(*kind, name, Configs::clone(configs));
        }
        for ((mechanism, user), record) in &metadata.credentials {
            plain.credentials.insert(
                (user.to_string(), *mechanism),
                Credential::from_record(record),
            );
        }
        plain
    }

    /// Turns the conversion of the image `old` into that of `new`. It reads only the parts in which they differ.
    pub(super) fn update(&mut self, old: &MetadataImage, new: &MetadataImage) {
        for broker in old.cluster().brokers().chain(new.cluster().brokers()) {
            let [before, after] =
                [old, new].map(|image| image.cluster().broker(NodeId(broker.broker_id)));
            if before != after {
                set(
                    &mut self.brokers,
                    broker.broker_id,
                    after.map(Broker::from_record),
                );
            }
        }
        for name in old
            .topics()
            .changed_names(new.topics())
            .collect::<BTreeSet<_>>()
        {
            let topics = [old, new].map(|image| image.topics().by_name(name));
            set(
                &mut self.topics,
                name.to_owned(),
                topics[1].map(TopicImage::id),
            );
            for partition in topics
                .into_iter()
                .flatten()
                .flat_map(TopicImage::partitions)
            {
                let index = partition.partition_id;
                let [before, after] = topics.map(|topic| topic?.partition(index));
                if before != after {
                    set(
                        &mut self.partitions,
                        (name.to_owned(), index),
                        after.map(Partition::from_record),
                    );
                }
            }
        }
        for (kind, name) in old.configs().changed_resources(new.configs()) {
            let configs = new.configs().for_resource(*kind, name);
            self.set_configs(
                *kind,
                name,
                configs.map(|(key, value)| (key.to_owned(), value.to_owned())),
            );
        }
        for id in old.acls().changed_ids(new.acls()).collect::<BTreeSet<_>>() {
            let [before, after] =
                [old, new].map(|image| image.acls().get(id).map(acl).map(Arc::new));
            if let Some(acl) = before
                && let Some(count @ 2..) = self.acls.remove(&acl)
            {
                self.acls.insert(acl, count - 1);
            }
            if let Some(acl) = after {
                *self.acls.entry(acl).or_default() += 1;
            }
        }
        for (entity, key) in old.client_quotas().changed_keys(new.client_quotas()) {
            let value = new.client_quotas().get(entity.clone(), key);
            set(
                &mut self.quotas,
                Arc::new((entity.clone().into_iter().collect(), key.clone())),
                value,
            );
        }
        for (mechanism, user) in old.scram().changed_keys(new.scram()) {
            let credential = new
                .scram()
                .get(mechanism, user)
                .map(Credential::from_record);
            set(
                &mut self.credentials,
                (user.to_owned(), mechanism),
                credential,
            );
        }
        self.next_producer_id = new.producer_ids().next_producer_id().unwrap_or(0);
    }

    /// Describes the first difference from `actual`. Values of configs and credentials are left out, because they may be secrets.
    pub(super) fn difference(&self, actual: &PlainImage) -> Option<String> {
        if let Some(id) = first_differing_key(&self.brokers, &actual.brokers) {
            return Some(format!(
                "the registration of broker {id} differs from the model's"
            ));
        }
        if let Some(key) = first_differing_key(&self.partitions, &actual.partitions) {
            let [actual, expected] = [actual, self].map(|metadata| {
                metadata
                    .partitions
                    .get(key)
                    .map_or("missing".to_owned(), Partition::describe)
            });
            return Some(format!(
                "{}-{} is {actual}, and in the model {expected}",
                key.0, key.1
            ));
        }
        let entity = if let Some(name) = first_differing_key(&self.topics, &actual.topics) {
            format!("topic {name}")
        } else if let Some((_, name, key)) = first_differing_key(&self.configs, &actual.configs) {
            format!("{key} of `{name}`")
        } else if let Some(acl) = first_differing_key(&self.acls, &actual.acls) {
            let [name, user, _] = &acl.1;
            format!("an ACL of {user} for {name}")
        } else if let Some((_, key)) =
            first_differing_key(&self.quotas, &actual.quotas).map(Arc::as_ref)
        {
            format!("a quota {key}")
        } else if let Some((user, _)) = first_differing_key(&self.credentials, &actual.credentials)
        {
            format!("a credential of {user}")
        } else if self.next_producer_id != actual.next_producer_id {
            "the next producer id".to_owned()
        } else {
            return None;
        };
        Some(format!("{entity} differs from the model's"))
    }

    pub(super) fn partitions_of<'a>(
        &'a self,
        topic: &str,
    ) -> impl Iterator<Item = &'a Partition> + use<'a> {
        self.partitions
            .range(partition_keys(topic))
            .map(|(_, partition)| partition)
    }

    /// The keys and values of one resource's configs.
    pub(super) fn configs_of(&self, kind: i8, name: &str) -> Configs {
        let [first, next] =
            [name.to_owned(), format!("{name}\0")].map(|bound| (kind, bound, String::new()));
        self.configs
            .range(first..next)
            .map(|((_, _, key), value)| (key.clone(), value.clone()))
            .collect()
    }

    /// Replaces all configs of one resource.
    pub(super) fn set_configs(
        &mut self,
        kind: i8,
        name: &str,
        configs: impl IntoIterator<Item = (String, String)>,
    ) {
        for key in self.configs_of(kind, name).into_keys() {
            self.configs.remove(&(kind, name.to_owned(), key));
        }
        for (key, value) in configs {
            self.configs.insert((kind, name.to_owned(), key), value);
        }
    }

    /// Removes a topic with its partitions and configs.
    pub(super) fn remove_topic(&mut self, name: &str) {
        for (key, _) in self.partitions.clone().range(partition_keys(name)) {
            self.partitions.remove(key);
        }
        self.set_configs(TOPIC, name, []);
        self.topics.remove(name);
    }

    /// Clears the eligible leader replicas (ELR) and the last known leader in the partitions of `topic`, or of all topics if `None`.
    pub(super) fn clear_elr(&mut self, topic: Option<&str>) {
        let all = self.partitions.clone();
        let affected: Vec<_> = match topic {
            Some(topic) => all.range(partition_keys(topic)).collect(),
            None => all.iter().collect(),
        };
        for (key, old) in affected {
            if !(old.elr.is_empty() && old.last_known_leader.is_empty()) {
                let new = &mut self.partitions[key];
                new.elr.clear();
                new.last_known_leader.clear();
                new.epoch = old.epoch.wrapping_add(1);
            }
        }
    }

    pub(super) fn is_active(&self, broker: i32) -> bool {
        self.brokers
            .get(&broker)
            .is_some_and(|broker| !broker.is_fenced && !broker.in_controlled_shutdown)
    }
}

fn partition_keys(topic: &str) -> RangeInclusive<(String, i32)> {
    (topic.to_owned(), i32::MIN)..=(topic.to_owned(), i32::MAX)
}
