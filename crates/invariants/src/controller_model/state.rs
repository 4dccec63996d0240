//! [`State`]: the metadata that results from the committed records.

use std::collections::{BTreeMap, BTreeSet};

use image::MetadataImage;
use image::parts::configs::TOPIC;
use records::control::ControlRecord;
use records::feature::{KRAFT_VERSION, METADATA_VERSION, VersionRange};
use records::metadata::{
    BrokerRegistrationChangeRecord, MetadataRecord, PartitionChangeRecord, RegisterControllerRecord,
};
use records::{NodeId, ReplicaKey, Uuid};

use super::metadata::{self, Acl, Broker, Credential, Metadata, Partition, first_differing_key};
use crate::observation::AdminChange;

const NO_LEADER_CHANGE: i32 = -2;

pub(super) type SupportedFeatures = BTreeMap<String, VersionRange>;

/// The reference model's state after some committed records.
#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    pub(super) metadata: Metadata,
    /// The finalized feature levels. A feature that was never set has no entry, and a disabled one has level 0.
    pub(super) levels: BTreeMap<String, i16>,
    pub(crate) kraft_version: i16,
    /// `None` until the log contains a voter set.
    pub(crate) voters: Option<BTreeSet<ReplicaKey>>,
    pub(super) controllers: BTreeMap<NodeId, SupportedFeatures>,
    /// The level of metadata.version at which each broker has registered.
    pub(super) registration_levels: BTreeMap<i32, i16>,
    topic_names: BTreeMap<Uuid, String>,
    acls: BTreeMap<Uuid, Acl>,
}

fn supported_features(record: &RegisterControllerRecord) -> SupportedFeatures {
    let entries = record.features.iter().map(|feature| {
        let (min, max) = (feature.min_supported_version, feature.max_supported_version);
        (feature.name.clone(), VersionRange { min, max })
    });
    entries.collect()
}

impl State {
    pub(crate) fn level(&self, feature: &str) -> i16 {
        self.levels.get(feature).copied().unwrap_or(0)
    }

    pub(crate) fn config(&self, kind: i8, resource: &str, key: &str) -> Option<&str> {
        let entry_key = (kind, resource.to_owned(), key.to_owned());
        self.metadata.configs.get(&entry_key).map(String::as_str)
    }

    /// The configs of one kind of resource, by resource name and key.
    pub(crate) fn configs_of(&self, kind: i8) -> BTreeMap<(String, String), String> {
        let all = self.metadata.configs.iter();
        let configs = all.filter(|((resource_type, ..), _)| *resource_type == kind);
        configs
            .map(|((_, resource, key), value)| ((resource.clone(), key.clone()), value.clone()))
            .collect()
    }

    pub(crate) fn apply_control(&mut self, record: &ControlRecord) {
        match record {
            ControlRecord::KRaftVersion(record) => self.kraft_version = record.kraft_version,
            ControlRecord::KRaftVoters(record) => {
                let voters = record.voters.iter();
                let keys = voters
                    .map(|voter| ReplicaKey::new(NodeId(voter.voter_id), voter.voter_directory_id));
                self.voters = Some(keys.collect());
            }
            _ => {}
        }
    }

    /// Applies a record about features, topics or configs, and returns the admin change that the record represents, if any.
    fn apply_change(&mut self, record: &MetadataRecord) -> Option<AdminChange> {
        match record {
            MetadataRecord::FeatureLevel(record) => {
                let (name, level) = (record.name.clone(), record.feature_level);
                self.levels.insert(name.clone(), level);
                Some(AdminChange::SetFeature(name, level))
            }
            MetadataRecord::Topic(record) => {
                let (name, id) = (record.name.clone(), record.topic_id);
                self.topic_names.insert(id, name.clone());
                self.metadata.topics.insert(name.clone(), id);
                Some(AdminChange::CreateTopic(name))
            }
            MetadataRecord::RemoveTopic(record) => {
                let name = self.topic_names.remove(&record.topic_id)?;
                self.metadata.remove_topic(&name);
                Some(AdminChange::DeleteTopic(name))
            }
            MetadataRecord::Config(record) => {
                let (resource, key) = (record.resource_name.clone(), record.name.clone());
                let entry_key = (record.resource_type, resource.clone(), key.clone());
                let Some(value) = record.value.clone() else {
                    self.metadata.configs.remove(&entry_key);
                    return None;
                };
                self.metadata.configs.insert(entry_key, value.clone());
                (record.resource_type == TOPIC)
                    .then_some(AdminChange::SetTopicConfig(resource, key, value))
            }
            _ => None,
        }
    }

    /// Applies a record that [`Self::apply_change`] ignores.
    fn apply_other_record(&mut self, record: &MetadataRecord) {
        let metadata = &mut self.metadata;
        match record {
            MetadataRecord::RegisterController(record) => {
                self.controllers
                    .insert(NodeId(record.controller_id), supported_features(record));
            }
            MetadataRecord::UnregisterController(record) => {
                self.controllers.remove(&NodeId(record.controller_id));
            }
            MetadataRecord::RegisterBroker(record) => {
                metadata
                    .brokers
                    .insert(record.broker_id, Broker::from_record(record));
                let level = self.levels.get(METADATA_VERSION).copied().unwrap_or(0);
                self.registration_levels.insert(record.broker_id, level);
            }
            MetadataRecord::UnregisterBroker(record) => {
                metadata.brokers.remove(&record.broker_id);
            }
            MetadataRecord::FenceBroker(record) => self.set_fenced(record.id, true),
            MetadataRecord::UnfenceBroker(record) => self.set_fenced(record.id, false),
            MetadataRecord::BrokerRegistrationChange(record) => _ = self.change_broker(record),
            MetadataRecord::Partition(record) => {
                if let Some(topic) = self.topic_names.get(&record.topic_id) {
                    let key = (topic.clone(), record.partition_id);
                    metadata
                        .partitions
                        .insert(key, Partition::from_record(record));
                }
            }
            MetadataRecord::PartitionChange(record) => _ = self.change_partition(record),
            MetadataRecord::ClearElr(record) => {
                metadata.clear_elr(Some(&*record.topic_name).filter(|name| !name.is_empty()));
            }
            MetadataRecord::AccessControlEntry(record) => {
                self.acls.insert(record.id, metadata::acl(record));
                *metadata.acls.entry(metadata::acl(record)).or_default() += 1;
            }
            MetadataRecord::RemoveAccessControlEntry(record) => {
                let acl = self.acls.remove(&record.id);
                if let Some(acl) = acl
                    && let Some(count @ 2..) = metadata.acls.remove(&acl)
                {
                    metadata.acls.insert(acl, count - 1);
                }
            }
            MetadataRecord::ClientQuota(record) => {
                let parts = record.entity.iter();
                let entity = parts.map(|part| (part.entity_type.clone(), part.entity_name.clone()));
                let entry_key = (entity.collect(), record.key.clone());
                metadata.quotas.remove(&entry_key);
                metadata
                    .quotas
                    .extend((!record.remove).then_some((entry_key, record.value)));
            }
            MetadataRecord::UserScramCredential(record) => {
                metadata.credentials.insert(
                    (record.name.clone(), record.mechanism),
                    Credential::from_record(record),
                );
            }
            MetadataRecord::RemoveUserScramCredential(record) => {
                metadata
                    .credentials
                    .remove(&(record.name.clone(), record.mechanism));
            }
            MetadataRecord::ProducerIds(record) => {
                metadata.next_producer_id = record.next_producer_id.max(0);
            }
            _ => {}
        }
    }

    fn set_fenced(&mut self, id: i32, is_fenced: bool) {
        if let Some(broker) = self.metadata.brokers.get_mut(&id) {
            broker.is_fenced = is_fenced;
        }
    }

    fn change_broker(&mut self, change: &BrokerRegistrationChangeRecord) -> Option<()> {
        let broker = self.metadata.brokers.get_mut(&change.broker_id)?;
        if change.fenced != 0 {
            broker.is_fenced = change.fenced > 0;
        }
        broker.in_controlled_shutdown |= change.in_controlled_shutdown > 0;
        if !change.log_dirs.is_empty() {
            broker.directories = change.log_dirs.iter().copied().collect();
        }
        if let Some(cordoned) = &change.cordoned_log_dirs {
            broker.cordoned = Some(cordoned.iter().copied().collect());
        }
        Some(())
    }

    /// Applies a partition change; `None` if the partition is unknown. Omitted fields keep their values (KIP-631).
    fn change_partition(&mut self, change: &PartitionChangeRecord) -> Option<()> {
        let entry_key = (
            self.topic_names.get(&change.topic_id)?.clone(),
            change.partition_id,
        );
        let partition = self.metadata.partitions.get_mut(&entry_key)?;
        let old_replicas = partition.replicas.iter();
        let directories: Vec<Uuid> = change.directories.clone().unwrap_or_else(|| {
            old_replicas
                .filter_map(|id| partition.directories.get(id).copied())
                .collect()
        });
        for (new, list) in [
            (&change.replicas, &mut partition.replicas),
            (&change.isr, &mut partition.isr),
            (&change.last_known_elr, &mut partition.last_known_leader),
        ] {
            if let Some(new) = new {
                list.clone_from(new);
            }
        }
        for (new, set) in [
            (&change.eligible_leader_replicas, &mut partition.elr),
            (&change.adding_replicas, &mut partition.adding),
            (&change.removing_replicas, &mut partition.removing),
        ] {
            if let Some(new) = new {
                *set = new.iter().copied().collect();
            }
        }
        partition.directories = metadata::directories_by_replica(&partition.replicas, &directories);
        if change.leader != NO_LEADER_CHANGE {
            partition.leader = change.leader;
            partition.leader_epoch = partition.leader_epoch.wrapping_add(1);
        }
        if change.leader_recovery_state >= 0 {
            partition.is_recovering = change.leader_recovery_state > 0;
        }
        partition.epoch = partition.epoch.wrapping_add(1);
        Some(())
    }

    /// The finalized levels as they appear in an image. kraft.version is left out, because the raft layer stores it.
    pub(crate) fn finalized(&self) -> impl Iterator<Item = (&str, i16)> {
        let all = self.levels.iter().map(|(name, level)| (&**name, *level));
        all.filter(|(name, level)| *level > 0 && *name != KRAFT_VERSION)
    }

    pub(crate) fn difference(&self, image: &MetadataImage) -> Option<Difference> {
        let features = image.features();
        let mut levels: BTreeMap<&str, i16> = features.levels().collect();
        levels.remove(KRAFT_VERSION);
        levels.extend(
            features
                .metadata_version()
                .map(|version| (METADATA_VERSION, version.0)),
        );
        let controllers = image.cluster().controllers();
        let controllers: BTreeMap<_, _> = controllers
            .map(|controller| {
                (
                    NodeId(controller.controller_id),
                    supported_features(controller),
                )
            })
            .collect();
        let expected: BTreeMap<&str, i16> = self.finalized().collect();
        let (text, key) = if let Some(name) = first_differing_key(&expected, &levels) {
            (
                "the finalized features differ from the model's".to_owned(),
                Some(format!("feature {name}")),
            )
        } else if let Some(id) = first_differing_key(&self.controllers, &controllers) {
            (
                "the registered controllers differ from the model's".to_owned(),
                Some(format!("controller {id}")),
            )
        } else {
            (
                self.metadata.difference(&Metadata::from_image(image))?,
                None,
            )
        };
        Some(Difference { text, key })
    }
}

/// How an image differs from the model.
pub(crate) struct Difference {
    pub(crate) text: String,
    /// The first key that differs, unless `text` names it.
    pub(crate) key: Option<String>,
}

impl From<String> for Difference {
    fn from(text: String) -> Self {
        Difference { text, key: None }
    }
}

/// Replays a committed log into a [`State`]. The records of a transaction take effect when the transaction ends.
#[derive(Clone, Debug, Default)]
pub(crate) struct Replay {
    /// The state including the records of the open transaction.
    pub(crate) state: State,
    pre_transaction: Option<Box<State>>,
}

impl Replay {
    pub(crate) fn is_in_transaction(&self) -> bool {
        self.pre_transaction.is_some()
    }

    /// The state without the records of the open transaction.
    pub(crate) fn stable(&self) -> &State {
        self.pre_transaction.as_deref().unwrap_or(&self.state)
    }

    /// Replaces the metadata with those of an image. Partitions, ACLs, quotas and credentials are left out: there can be many, and no
    /// response that LIN-2 checks depends on the existing ones.
    pub(crate) fn continue_with(&mut self, image: &MetadataImage) {
        let mut state = State {
            kraft_version: self.state.kraft_version,
            voters: self.state.voters.take(),
            ..State::default()
        };
        let features = image.features();
        let version = features
            .metadata_version()
            .map(|version| (METADATA_VERSION, version.0));
        let levels = features.levels().chain(version);
        state.levels = levels
            .map(|(name, level)| (name.to_owned(), level))
            .collect();
        for record in image.cluster().controllers() {
            state
                .controllers
                .insert(NodeId(record.controller_id), supported_features(record));
        }
        state.metadata = Metadata::of_brokers(image.cluster().brokers());
        for topic in image.topics().iter() {
            state
                .topic_names
                .insert(topic.id(), topic.name().to_owned());
            state
                .metadata
                .topics
                .insert(topic.name().to_owned(), topic.id());
        }
        for (kind, name, key, value) in image.configs().iter() {
            let entry_key = (kind, name.to_owned(), key.to_owned());
            state.metadata.configs.insert(entry_key, value.to_owned());
        }
        *self = Replay {
            state,
            pre_transaction: None,
        };
    }

    /// Applies a record, and returns the admin change that it represents.
    pub(crate) fn apply(&mut self, record: &MetadataRecord) -> Option<AdminChange> {
        match record {
            MetadataRecord::BeginTransaction(_) => {
                self.pre_transaction = Some(Box::new(self.state.clone()));
            }
            MetadataRecord::EndTransaction(_) => self.pre_transaction = None,
            MetadataRecord::AbortTransaction(_) => {
                // Control records are not part of a transaction.
                if let Some(before) = self.pre_transaction.take() {
                    self.state = State {
                        kraft_version: self.state.kraft_version,
                        voters: self.state.voters.take(),
                        ..*before
                    };
                }
            }
            _ => self.state.apply_other_record(record),
        }
        self.state.apply_change(record)
    }
}
