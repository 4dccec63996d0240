//! [`Excerpt`]: the metadata in the form in which the model handles a request.

use std::collections::{BTreeMap, BTreeSet};

use image::MetadataImage;
use image::parts::configs::TOPIC;
use protocol::controller::QuotaEntity;
use records::feature::VersionRange;
use records::metadata::{
    AccessControlEntryRecord, PartitionRecord, RegisterBrokerRecord, UserScramCredentialRecord,
};
use records::{Float64, Uuid};

use super::state::SupportedFeatures;
use crate::metadata::{Acl, Metadata, acl};
use crate::one_line::joined;

/// The metadata that a request reads and changes, or that an audit compares, as plain values.
#[derive(Clone, Debug, Default)]
pub(super) struct Excerpt {
    pub(super) brokers: BTreeMap<i32, Broker>,
    pub(super) topics: BTreeMap<String, Uuid>,
    pub(super) partitions: BTreeMap<(String, i32), Partition>,
    /// Keyed by resource type, resource name and config name.
    pub(super) configs: BTreeMap<(i8, String, String), String>,
    /// The number of copies of each ACL.
    pub(super) acls: BTreeMap<Acl, usize>,
    pub(super) quotas: BTreeMap<(QuotaEntity, String), Float64>,
    pub(super) credentials: BTreeMap<(String, i8), Credential>,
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
    pub(super) endpoints: BTreeSet<(String, String, u16)>,
    pub(super) features: SupportedFeatures,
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
            endpoints: record
                .end_points
                .iter()
                .map(|endpoint| (endpoint.name.clone(), endpoint.host.clone(), endpoint.port))
                .collect(),
            features: record
                .features
                .iter()
                .map(|feature| {
                    let (min, max) = (feature.min_supported_version, feature.max_supported_version);
                    (feature.name.clone(), VersionRange { min, max })
                })
                .collect(),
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

pub(super) fn first_differing_key<'a, K: Ord, V: PartialEq>(
    first: &'a BTreeMap<K, V>,
    second: &'a BTreeMap<K, V>,
) -> Option<&'a K> {
    if first == second {
        return None;
    }
    first
        .keys()
        .chain(second.keys())
        .find(|key| first.get(key) != second.get(key))
}

impl Excerpt {
    /// An excerpt with only these registrations.
    pub(super) fn of_brokers<'a>(
        records: impl IntoIterator<Item = &'a RegisterBrokerRecord>,
    ) -> Self {
        let records = records.into_iter();
        Excerpt {
            brokers: records
                .map(|record| (record.broker_id, Broker::from_record(record)))
                .collect(),
            ..Excerpt::default()
        }
    }

    /// Converts all committed metadata.
    pub(super) fn of_all(metadata: &Metadata) -> Self {
        let mut excerpt = Excerpt {
            acls: metadata.acl_counts.clone().into_iter().collect(),
            quotas: metadata.quotas.clone().into_iter().collect(),
            next_producer_id: metadata.next_producer_id.unwrap_or(0),
            ..Excerpt::of_brokers(metadata.brokers())
        };
        for (id, topic) in &metadata.topics {
            excerpt.add_topic(*id, &topic.name, topic.partitions());
        }
        for ((kind, name), configs) in &metadata.configs {
            let entries = configs
                .iter()
                .map(|(key, value)| ((*kind, name.to_string(), key.clone()), value.clone()));
            excerpt.configs.extend(entries);
        }
        excerpt.add_credentials(metadata.credentials.values().map(AsRef::as_ref));
        excerpt
    }

    fn add_topic<'a>(
        &mut self,
        id: Uuid,
        name: &str,
        partitions: impl Iterator<Item = &'a PartitionRecord>,
    ) {
        self.topics.insert(name.to_owned(), id);
        for partition in partitions {
            let key = (name.to_owned(), partition.partition_id);
            self.partitions
                .insert(key, Partition::from_record(partition));
        }
    }

    /// Converts a whole image.
    pub(super) fn from_image(image: &MetadataImage) -> Self {
        let mut metadata = Self::without_security(image, None);
        metadata.add_acls(image.acls().iter());
        metadata.add_credentials(image.scram().iter());
        for (entity, key, value) in image.client_quotas().iter() {
            metadata.quotas.insert(
                (entity.clone().into_iter().collect(), key.to_owned()),
                value,
            );
        }
        metadata
    }

    pub(super) fn add_acls<'a>(
        &mut self,
        records: impl Iterator<Item = &'a AccessControlEntryRecord>,
    ) {
        for record in records {
            *self.acls.entry(acl(record)).or_default() += 1;
        }
    }

    pub(super) fn add_credentials<'a>(
        &mut self,
        records: impl Iterator<Item = &'a UserScramCredentialRecord>,
    ) {
        let entries = records.map(|record| {
            (
                (record.name.clone(), record.mechanism),
                Credential::from_record(record),
            )
        });
        self.credentials.extend(entries);
    }

    /// Converts an image without its ACLs, credentials and quotas. If `only_topics` is set, all other topics are omitted.
    pub(super) fn without_security(
        image: &MetadataImage,
        only_topics: Option<&BTreeSet<&str>>,
    ) -> Self {
        let mut metadata = Excerpt {
            next_producer_id: image.producer_ids().next_producer_id().unwrap_or(0),
            ..Excerpt::of_brokers(image.cluster().brokers())
        };
        let (topics, configs): (Vec<_>, Vec<_>) = match only_topics {
            None => (
                image.topics().iter().collect(),
                image.configs().iter().collect(),
            ),
            Some(names) => {
                let non_topic_resources = image
                    .configs()
                    .non_topic_resources()
                    .map(|(kind, name)| (*kind, &**name));
                let resources = non_topic_resources.chain(names.iter().map(|name| (TOPIC, *name)));
                let configs = resources.flat_map(|(kind, name)| {
                    image
                        .configs()
                        .for_resource(kind, name)
                        .map(move |(key, value)| (kind, name, key, value))
                });
                (
                    names
                        .iter()
                        .filter_map(|name| image.topics().by_name(name))
                        .collect(),
                    configs.collect(),
                )
            }
        };
        for topic in topics {
            metadata.add_topic(topic.id(), topic.name(), topic.partitions());
        }
        for (kind, name, key, value) in configs {
            metadata
                .configs
                .insert((kind, name.to_owned(), key.to_owned()), value.to_owned());
        }
        metadata
    }

    /// Describes the first difference from `actual`. Values of configs and credentials are left out, because they may be secrets.
    pub(super) fn difference(&self, actual: &Excerpt) -> Option<String> {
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
        } else if let Some((_, [name, user, _])) = first_differing_key(&self.acls, &actual.acls) {
            format!("an ACL of {user} for {name}")
        } else if let Some((_, key)) = first_differing_key(&self.quotas, &actual.quotas) {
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
            .range((topic.to_owned(), i32::MIN)..=(topic.to_owned(), i32::MAX))
            .map(|(_, partition)| partition)
    }

    /// The keys and values of one resource's configs.
    pub(super) fn configs_of<'a>(
        &'a self,
        kind: i8,
        name: &str,
    ) -> impl Iterator<Item = (&'a String, &'a String)> + use<'a> {
        let [first, next] =
            [name.to_owned(), format!("{name}\0")].map(|bound| (kind, bound, String::new()));
        self.configs
            .range(first..next)
            .map(|((_, _, key), value)| (key, value))
    }

    /// Removes a topic with its partitions and configs. Returns whether the topic existed.
    pub(super) fn remove_topic(&mut self, name: &str) -> bool {
        let partitions = (name.to_owned(), i32::MIN)..=(name.to_owned(), i32::MAX);
        self.partitions
            .extract_if(partitions, |_, _| true)
            .for_each(drop);
        let [first, next] =
            [name.to_owned(), format!("{name}\0")].map(|bound| (TOPIC, bound, String::new()));
        self.configs
            .extract_if(first..next, |_, _| true)
            .for_each(drop);
        self.topics.remove(name).is_some()
    }

    /// Clears the eligible leader replicas (ELR) and the last known leader in the partitions of `topic`, or of all topics if `None`.
    pub(super) fn clear_elr(&mut self, topic: Option<&str>) {
        for ((name, _), partition) in &mut self.partitions {
            if topic.is_none_or(|topic| topic == name)
                && !(partition.elr.is_empty() && partition.last_known_leader.is_empty())
            {
                partition.elr.clear();
                partition.last_known_leader.clear();
                partition.epoch = partition.epoch.wrapping_add(1);
            }
        }
    }

    pub(super) fn is_active(&self, broker: i32) -> bool {
        self.brokers
            .get(&broker)
            .is_some_and(|broker| !broker.is_fenced && !broker.in_controlled_shutdown)
    }
}
