//! META-4: nothing changes unless somebody has asked for it.

use image::parts::configs::{BROKER, TOPIC};
use protocol::controller::{
    AclBinding, ConfigChange, ConfigForm, ConfigOperation, ConfigResource, ControllerRequest,
    Execution,
};
use records::Uuid;
use records::feature::ELIGIBLE_LEADER_REPLICAS_VERSION;
use records::metadata::{
    AccessControlEntryRecord, BrokerRegistrationChangeRecord, ClientQuotaRecord, ConfigRecord,
    MetadataRecord, PartitionRecord,
};

use super::{Check, Promise, describe, judge_change};
use crate::metadata_facts::{Change, MIN_ISR, changed_broker, first_missing};
use crate::{Breach, Context, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct ChangesHaveCauses;

impl Promise for ChangesHaveCauses {
    const CHECK: Check = Check {
        id: "META-4",
        statement: "Every committed record has a cause: a request that asks for it and has no final response yet, the bootstrap, \
            or a duty of the controller, such as fencing a broker and moving its leaderships.",
        details: "",
        source: "KIP-631; KIP-778; KIP-868; KIP-966",
        input: "a committed metadata record",
    };

    fn on_change(&mut self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        if cx.excuse_if(change.leader.is_none(), Skip::UnknownRequest) {
            return Ok(());
        }
        cx.coverage.mark();
        judge_change(cx.coverage, change, |_, change| {
            let is_bootstrap = || {
                change
                    .bootstrap
                    .iter()
                    .any(|bootstrap| bootstrap.record == *change.record)
            };
            let is_asked_for = || {
                change
                    .requests
                    .iter()
                    .any(|request| asks_for(request, change))
            };
            if is_duty(change) || is_bootstrap() || is_asked_for() {
                return Ok(());
            }
            Err(Breach::Unrequested {
                subject: describe(change.record),
                offset: change.offset,
            })
        })
    }
}

/// Whether a controller writes such a record by itself. Other promises judge its moment and its content.
fn is_duty(change: &Change<'_>) -> bool {
    use MetadataRecord as Record;
    match change.record {
        // An activation aborts an open transaction and advances a migration, and tokens and sessions expire.
        Record::NoOp(_)
        | Record::AbortTransaction(_)
        | Record::ZkMigrationState(_)
        | Record::RemoveDelegationToken(_)
        | Record::FenceBroker(_) => true,
        Record::BrokerRegistrationChange(record) => is_only_fencing(record),
        Record::ClearElr(_) => {
            change.may_come_with(|other| matches!(other, Record::Config(it) if it.name == MIN_ISR))
        }
        Record::PartitionChange(_) => change
            .partition()
            .is_none_or(|(old, new)| is_partition_duty(change, old, new)),
        Record::RegisterBroker(_)
        | Record::UnregisterBroker(_)
        | Record::UnfenceBroker(_)
        | Record::RegisterController(_)
        | Record::UnregisterController(_)
        | Record::Topic(_)
        | Record::Partition(_)
        | Record::RemoveTopic(_)
        | Record::Config(_)
        | Record::FeatureLevel(_)
        | Record::UserScramCredential(_)
        | Record::RemoveUserScramCredential(_)
        | Record::DelegationToken(_)
        | Record::AccessControlEntry(_)
        | Record::RemoveAccessControlEntry(_)
        | Record::ClientQuota(_)
        | Record::ProducerIds(_)
        | Record::BeginTransaction(_)
        | Record::EndTransaction(_) => false,
    }
}

fn is_only_fencing(record: &BrokerRegistrationChangeRecord) -> bool {
    record.fenced > 0 && record.in_controlled_shutdown == 0 && record.log_dirs.is_empty()
}

/// Leaders and ISRs follow the state of the brokers. Periodic tasks elect the preferred replica, or replace a leader that cannot lead.
fn is_partition_duty(change: &Change<'_>, old: &PartitionRecord, new: &PartitionRecord) -> bool {
    let is_periodic_election = new.leader != old.leader
        && (!change.before.can_lead(old, old.leader) || old.replicas.first() == Some(&new.leader));
    !is_reassigned(change, old, new)
        && (is_periodic_election || change.may_come_with(|other| changed_broker(other).is_some()))
}

/// Whether the replicas change in another way than by the completion of a reassignment.
fn is_reassigned(change: &Change<'_>, old: &PartitionRecord, new: &PartitionRecord) -> bool {
    let differs = |old: &PartitionRecord| {
        let is_dropped =
            |id: &i32| !new.replicas.contains(id) && !old.removing_replicas.contains(id);
        first_missing(&new.replicas, &old.replicas).is_some()
            || first_missing(&new.removing_replicas, &old.removing_replicas).is_some()
            || old.replicas.iter().any(is_dropped)
    };
    differs(old) && change.earlier_states(old).all(differs)
}

fn asks_for(request: &ControllerRequest, change: &Change<'_>) -> bool {
    use {ControllerRequest as Request, MetadataRecord as Record};
    let topic_name = |id: Uuid| change.before.topic_name(id);
    match (change.record, request) {
        (
            Record::RegisterBroker(record),
            Request::RegisterBroker(it) | Request::RegisterForeignBroker(it, _),
        ) => (it.broker_id.0, it.incarnation_id) == (record.broker_id, record.incarnation_id),
        (Record::UnregisterBroker(record), Request::UnregisterBroker(id)) => {
            id.0 == record.broker_id
        }
        (Record::UnfenceBroker(record), Request::BrokerHeartbeat(it)) => {
            it.broker_id.0 == record.id
        }
        (Record::BrokerRegistrationChange(record), Request::BrokerHeartbeat(it)) => {
            it.broker_id.0 == record.broker_id
                && (record.in_controlled_shutdown == 0 || it.want_shut_down())
                && (record.log_dirs.is_empty() || !it.offline_log_dirs.is_empty())
        }
        (Record::RegisterController(record), Request::RegisterController(it)) => {
            (it.controller_id.0, it.incarnation_id) == (record.controller_id, record.incarnation_id)
        }
        (Record::UnregisterController(record), Request::UnregisterController(id)) => {
            id.0 == record.controller_id
        }
        (Record::Topic(record), _) => creates_topic(request, &record.name),
        (Record::Partition(record), Request::CreatePartitions(it)) => {
            let topic = topic_name(record.topic_id);
            let mut items = it.topics.iter();
            it.execution == Execution::Apply
                && items.any(|item| item.topic == topic && record.partition_id < item.count)
        }
        (Record::Partition(record), _) => creates_topic(request, topic_name(record.topic_id)),
        (Record::RemoveTopic(record), Request::DeleteTopics(names)) => {
            names.iter().any(|name| name == topic_name(record.topic_id))
        }
        (Record::RemoveTopic(record), Request::DeleteTopicsById(ids)) => {
            ids.contains(&record.topic_id)
        }
        (Record::PartitionChange(_), _) => change
            .partition()
            .is_some_and(|(old, new)| changes_partition(request, change, old, new)),
        (Record::Config(record), _) => changes_config(request, record),
        (Record::FeatureLevel(record), Request::UpdateFeatures(it)) => {
            let mut updates = it.updates.iter();
            it.execution == Execution::Apply
                && updates.any(|update| {
                    update.feature == record.name && update.level == record.feature_level
                })
        }
        (Record::UserScramCredential(record), Request::AlterScramCredentials(it)) => {
            it.upsertions.iter().any(|new| {
                (&new.user, new.mechanism, &new.salt)
                    == (&record.name, record.mechanism, &record.salt)
            })
        }
        (Record::RemoveUserScramCredential(record), Request::AlterScramCredentials(it)) => {
            (it.deletions).contains(&(record.name.clone(), record.mechanism))
        }
        (Record::AccessControlEntry(record), Request::CreateAcls(bindings)) => {
            bindings.iter().any(|binding| is_same_acl(binding, record))
        }
        (Record::RemoveAccessControlEntry(record), Request::DeleteAcls(filters)) => {
            let acl = change.before.acls.get(&record.id);
            let allows =
                |filter: &Option<String>, value| filter.iter().all(|wanted| wanted == value);
            acl.is_none_or(|acl| {
                (filters.iter()).any(|filter| {
                    allows(&filter.principal, &acl.principal) && allows(&filter.host, &acl.host)
                })
            })
        }
        (Record::ClientQuota(record), _) => changes_quota(request, record),
        (Record::ProducerIds(record), Request::AllocateProducerIds { broker, .. }) => {
            broker.0 == record.broker_id
        }
        _ => false,
    }
}

fn creates_topic(request: &ControllerRequest, name: &str) -> bool {
    match request {
        ControllerRequest::CreateConfiguredTopics(it) => {
            it.execution == Execution::Apply && it.topics.iter().any(|item| item.topic.name == name)
        }
        _ => false,
    }
}

fn changes_partition(
    request: &ControllerRequest,
    change: &Change<'_>,
    old: &PartitionRecord,
    new: &PartitionRecord,
) -> bool {
    let (topic, index) = (change.before.topic_name(old.topic_id), old.partition_id);
    match request {
        ControllerRequest::Reassign(it) => it.topics.iter().any(|(name, targets)| {
            name == topic && targets.iter().any(|(other, _)| *other == index)
        }),
        _ if is_reassigned(change, old, new) => false,
        ControllerRequest::AlterPartition(it) => it.topics.iter().any(|item| {
            (item.id == old.topic_id || item.name == topic)
                && item
                    .partitions
                    .iter()
                    .any(|listed| listed.partition == index)
        }),
        ControllerRequest::ElectLeaders(it) => {
            let mut topics = it.partitions.iter();
            topics.any(|(name, indexes)| name == topic && indexes.contains(&index))
        }
        ControllerRequest::ElectAllLeaders(_) => true,
        ControllerRequest::AssignReplicas(it) => {
            let mut topics = it.directories.iter().flat_map(|(_, topics)| topics);
            topics.any(|(id, indexes)| *id == old.topic_id && indexes.contains(&index))
        }
        // Only the first heartbeat of a controlled shutdown changes the broker's registration.
        ControllerRequest::BrokerHeartbeat(it) => {
            old.replicas.contains(&it.broker_id.0)
                && (it.want_shut_down() || !it.offline_log_dirs.is_empty())
        }
        _ => false,
    }
}

fn changes_config(request: &ControllerRequest, record: &ConfigRecord) -> bool {
    let is_resource = |resource: &ConfigResource| {
        resource.kind as i8 == record.resource_type && resource.name == record.resource_name
    };
    let is_change = |change: &ConfigChange| {
        change.name == record.name
            && match change.operation {
                ConfigOperation::Set => change.value == record.value,
                ConfigOperation::Delete => record.value.is_none(),
                _ => true,
            }
    };
    match request {
        ControllerRequest::AlterConfigs(it) if it.execution == Execution::Apply => {
            let is_left_out = it.form == ConfigForm::Legacy && record.value.is_none();
            it.resources.iter().any(|(resource, changes)| {
                is_resource(resource) && (is_left_out || changes.iter().any(is_change))
            })
        }
        ControllerRequest::CreateConfiguredTopics(it) if it.execution == Execution::Apply => {
            let is_set = |(key, value): &(String, Option<String>)| {
                *key == record.name && *value == record.value
            };
            let mut topics = it.topics.iter();
            record.resource_type == TOPIC
                && topics.any(|item| {
                    item.topic.name == record.resource_name && item.configs.iter().any(is_set)
                })
        }
        // Enabling ELR moves the minimum from the nodes to the cluster.
        ControllerRequest::UpdateFeatures(it) if it.execution == Execution::Apply => {
            let mut updates = it.updates.iter();
            (record.resource_type, &*record.name) == (BROKER, MIN_ISR)
                && updates.any(|update| {
                    update.feature == ELIGIBLE_LEADER_REPLICAS_VERSION && update.level > 0
                })
        }
        _ => false,
    }
}

/// Leaves out the operation, because a release stores one that it does not know as `UNKNOWN`.
fn is_same_acl(binding: &AclBinding, record: &AccessControlEntryRecord) -> bool {
    (&binding.principal, &binding.host, &binding.resource_name)
        == (&record.principal, &record.host, &record.resource_name)
        && (binding.resource_type, binding.permission_type)
            == (record.resource_type, record.permission_type)
}

fn changes_quota(request: &ControllerRequest, record: &ClientQuotaRecord) -> bool {
    let ControllerRequest::AlterClientQuotas(request) = request else {
        return false;
    };
    let value = (!record.remove).then_some(record.value);
    request.execution == Execution::Apply
        && request.entries.iter().any(|(entity, changes)| {
            let mut parts = record.entity.iter();
            parts.all(|part| entity.get(&part.entity_type) == Some(&part.entity_name))
                && changes
                    .iter()
                    .any(|entry| entry.0 == record.key && entry.1 == value)
        })
}
