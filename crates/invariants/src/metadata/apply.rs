//! How each record changes the [`Metadata`] (KIP-631).

use std::sync::Arc;

use image::parts::configs::TOPIC;
use records::Uuid;
use records::metadata::{
    BrokerRegistrationChangeRecord, ConfigRecord, MetadataRecord, PartitionChangeRecord,
    PartitionRecord, RegisterBrokerRecord,
};

use super::{Metadata, acl};
use crate::observation::AdminChange;

const NO_LEADER_CHANGE: i32 = -2;
const NO_RECOVERY_STATE_CHANGE: i8 = -1;

impl Metadata {
    /// Applies a record other than a transaction marker. Returns `None`, and changes nothing, if its subject does not exist or one of
    /// its codes is undefined.
    pub(crate) fn apply(&mut self, record: &MetadataRecord) -> Option<()> {
        use MetadataRecord as Record;
        match record {
            Record::FeatureLevel(new) => {
                self.levels.insert(new.name.clone(), new.feature_level);
            }
            Record::RegisterController(new) => {
                let mut protocols = new.end_points.iter().map(|end| end.security_protocol);
                protocols.all(|id| (0..=3).contains(&id)).then_some(())?;
                self.controllers
                    .insert(new.controller_id, Arc::new(new.clone()));
            }
            Record::UnregisterController(old) => _ = self.controllers.remove(&old.controller_id),
            Record::RegisterBroker(new) => {
                self.brokers.insert(new.broker_id, Arc::new(new.clone()));
                self.registration_levels
                    .insert(new.broker_id, self.version());
            }
            Record::UnregisterBroker(old) => _ = self.brokers.remove(&old.broker_id),
            Record::FenceBroker(fence) => self.broker_mut(fence.id, fence.epoch)?.fenced = true,
            Record::UnfenceBroker(fence) => self.broker_mut(fence.id, fence.epoch)?.fenced = false,
            Record::BrokerRegistrationChange(change) => self.change_broker(change)?,
            Record::Topic(new) => self.add_topic(new.topic_id, &new.name),
            Record::RemoveTopic(old) => {
                let name = self.topics.remove(&old.topic_id)?.name;
                if self.topic_ids.get(&name) == Some(&old.topic_id) {
                    self.topic_ids.remove(&name);
                }
                self.configs.remove(&(TOPIC, name));
            }
            Record::Partition(new) => self.set_partition(new.clone())?,
            Record::PartitionChange(change) => self.change_partition(change)?,
            Record::ClearElr(clear) => self.clear_elr(&clear.topic_name)?,
            Record::Config(change) => self.change_config(change),
            Record::AccessControlEntry(new) => {
                self.remove_acl(new.id);
                self.acls.insert(new.id, Arc::new(new.clone()));
                *self.acl_counts.entry(Arc::new(acl(new))).or_default() += 1;
            }
            Record::RemoveAccessControlEntry(old) => self.remove_acl(old.id)?,
            Record::ClientQuota(quota) => {
                let parts = quota.entity.iter();
                let entity = parts.map(|part| (part.entity_type.clone(), part.entity_name.clone()));
                let key = (entity.collect(), quota.key.clone());
                if quota.remove {
                    self.quotas.remove(&key);
                } else {
                    self.quotas.insert(Arc::new(key), quota.value);
                }
            }
            Record::UserScramCredential(new) => {
                let key = (new.mechanism, new.name.as_str().into());
                self.credentials.insert(key, Arc::new(new.clone()));
            }
            Record::RemoveUserScramCredential(old) => {
                self.credentials
                    .remove(&(old.mechanism, old.name.as_str().into()));
            }
            Record::ProducerIds(ids) => {
                self.next_producer_id = Some(ids.next_producer_id).filter(|next| *next != -1);
            }
            Record::ZkMigrationState(zk) if !(0..=4).contains(&zk.zk_migration_state) => {
                return None;
            }
            _ => {}
        }
        Some(())
    }

    fn broker_mut(&mut self, id: i32, epoch: i64) -> Option<&mut RegisterBrokerRecord> {
        let broker = self.brokers.get_mut(&id)?;
        (broker.broker_epoch == epoch).then(|| Arc::make_mut(broker))
    }

    fn change_broker(&mut self, change: &BrokerRegistrationChangeRecord) -> Option<()> {
        if !matches!(
            (change.fenced, change.in_controlled_shutdown),
            (-1..=1, 0..=1)
        ) {
            return None;
        }
        let broker = self.broker_mut(change.broker_id, change.broker_epoch)?;
        if change.fenced != 0 {
            broker.fenced = change.fenced > 0;
        }
        broker.in_controlled_shutdown |= change.in_controlled_shutdown > 0;
        if !change.log_dirs.is_empty() {
            broker.log_dirs.clone_from(&change.log_dirs);
        }
        if change.cordoned_log_dirs.is_some() {
            broker
                .cordoned_log_dirs
                .clone_from(&change.cordoned_log_dirs);
        }
        Some(())
    }

    pub(super) fn add_topic(&mut self, id: Uuid, name: &str) {
        let topic = self.topics.entry(id).or_default();
        topic.name = name.into();
        self.topic_ids.insert(topic.name.clone(), id);
    }

    /// Stores a partition in one form: each replica has a directory, which is zero in old record versions, and an empty ELR is `None`.
    pub(super) fn set_partition(&mut self, mut new: PartitionRecord) -> Option<()> {
        if new.directories.iter().all(|id| *id == Uuid::ZERO) {
            new.directories.resize(new.replicas.len(), Uuid::ZERO);
        }
        new.eligible_leader_replicas.take_if(|ids| ids.is_empty());
        new.last_known_elr.take_if(|ids| ids.is_empty());
        new.unknown_tagged_fields = records::TaggedFields::new();
        if new.directories.len() != new.replicas.len()
            || !matches!(new.leader_recovery_state, 0 | 1)
        {
            return None;
        }
        let partitions = &mut self.topics.get_mut(&new.topic_id)?.partitions;
        partitions.insert(new.partition_id, Arc::new(new));
        Some(())
    }

    /// Omitted fields keep their values.
    fn change_partition(&mut self, change: &PartitionChangeRecord) -> Option<()> {
        let mut new = self
            .partition(change.topic_id, change.partition_id)?
            .clone();
        for (changed, list) in [
            (&change.replicas, &mut new.replicas),
            (&change.isr, &mut new.isr),
            (&change.adding_replicas, &mut new.adding_replicas),
            (&change.removing_replicas, &mut new.removing_replicas),
            (
                &change.eligible_leader_replicas,
                new.eligible_leader_replicas.get_or_insert_default(),
            ),
            (
                &change.last_known_elr,
                new.last_known_elr.get_or_insert_default(),
            ),
        ] {
            if let Some(changed) = changed {
                list.clone_from(changed);
            }
        }
        if let Some(directories) = &change.directories {
            if change.replicas.is_some() && ![0, new.replicas.len()].contains(&directories.len()) {
                return None;
            }
            new.directories.clone_from(directories);
        }
        if change.leader != NO_LEADER_CHANGE {
            new.leader = change.leader;
            new.leader_epoch = new.leader_epoch.wrapping_add(1);
        }
        if change.leader_recovery_state != NO_RECOVERY_STATE_CHANGE {
            new.leader_recovery_state = change.leader_recovery_state;
        }
        new.partition_epoch = new.partition_epoch.wrapping_add(1);
        self.set_partition(new)
    }

    /// An empty name stands for all topics.
    fn clear_elr(&mut self, topic: &str) -> Option<()> {
        let has_elr = |old: &&PartitionRecord| {
            old.eligible_leader_replicas.is_some() || old.last_known_elr.is_some()
        };
        let affected: Vec<_> = if topic.is_empty() {
            self.partitions().filter(has_elr).cloned().collect()
        } else {
            self.topic(topic)?
                .partitions()
                .filter(has_elr)
                .cloned()
                .collect()
        };
        affected.into_iter().try_for_each(|old| {
            self.set_partition(PartitionRecord {
                eligible_leader_replicas: None,
                last_known_elr: None,
                partition_epoch: old.partition_epoch.wrapping_add(1),
                ..old
            })
        })
    }

    fn change_config(&mut self, change: &ConfigRecord) {
        let resource = (change.resource_type, change.resource_name.as_str().into());
        let configs = Arc::make_mut(self.configs.entry(resource).or_default());
        match &change.value {
            Some(value) => configs.insert(change.name.clone(), value.clone()),
            None => configs.remove(&change.name),
        };
    }

    fn remove_acl(&mut self, id: Uuid) -> Option<()> {
        let old = acl(&*self.acls.remove(&id)?);
        if let Some(count @ 2..) = self.acl_counts.remove(&old) {
            self.acl_counts.insert(Arc::new(old), count - 1);
        }
        Some(())
    }
}

impl AdminChange {
    /// The change that a record about features, topics or topic configs makes to the metadata `before` it.
    pub(crate) fn of(record: &MetadataRecord, before: &Metadata) -> Option<Self> {
        Some(match record {
            MetadataRecord::FeatureLevel(new) => {
                Self::SetFeature(new.name.clone(), new.feature_level)
            }
            MetadataRecord::Topic(new) => Self::CreateTopic(new.name.clone()),
            MetadataRecord::RemoveTopic(old) => {
                Self::DeleteTopic(before.topics.get(&old.topic_id)?.name.to_string())
            }
            MetadataRecord::Config(new) if new.resource_type == TOPIC => Self::SetTopicConfig(
                new.resource_name.clone(),
                new.name.clone(),
                new.value.clone()?,
            ),
            _ => return None,
        })
    }
}
