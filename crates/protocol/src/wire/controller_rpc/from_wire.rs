//! Converts wire structs to [`ControllerRequest`]s. Each helper is named after the request that it converts.

use records::NodeId;
use records::feature::VersionRange;

use super::to_wire::OTHER_CLUSTER_ID;
use super::{
    AlterClientQuotasRequest, AlterConfigsRequest, AlterPartitionReassignmentsRequest,
    AlterPartitionRequest, AlterUserScramCredentialsRequest, AlterableResource,
    AssignReplicasToDirsRequest, BrokerHeartbeatRequest, BrokerRegistrationRequest,
    ControllerMessage, CreateAclsRequest, CreatePartitionsRequest, CreateTopicsRequest,
    DeleteAclsRequest, DeleteTopicsRequest, ElectLeadersRequest, IncrementalAlterConfigsRequest,
    IsrPartition, UpdateFeaturesRequest,
};
use crate::controller::{
    Acl, AclBinding, AclFilter, AlterClientQuotas, AlterConfigs, AlterPartition,
    AlterScramCredentials, AlteredTopic, AssignReplicas, BrokerHeartbeat, BrokerOrigin,
    BrokerRegistration, ConfigChange, ConfigOperation, ConfigResource, ConfiguredTopic,
    ControllerRequest, CreatePartitions, CreateTopics, ElectLeaders, ElectionKind, Endpoint,
    Execution, FeatureUpdate, IsrChange, NewPartitions, NewTopic, Reassign,
    ReplicationFactorChange, RequestedBrokerState, ResourceKind, ScramUpsertion, TopicAddressing,
    UpdateFeatures, UpgradeType,
};
use crate::message::{RegisteredFeature, RegisteredListener};

/// A valid message that cannot be converted: a response, or a request for something unimplemented. The string describes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the model does not serve {0}")]
#[non_exhaustive]
pub struct Unmodelled(pub &'static str);

impl ControllerMessage {
    /// Converts the message to a [`ControllerRequest`]. Fails for a response, and for content that the simulator does not implement.
    pub fn into_request(self) -> Result<ControllerRequest, Unmodelled> {
        use ControllerRequest as Req;
        Ok(match self {
            Self::CreateTopicsRequest(data) => Req::CreateConfiguredTopics(create_topics(data)),
            Self::CreatePartitionsRequest(data) => Req::CreatePartitions(create_partitions(data)),
            Self::CreateAclsRequest(data) => Req::CreateAcls(create_acls(data)),
            Self::DeleteAclsRequest(data) => Req::DeleteAcls(delete_acls(data)),
            Self::AlterClientQuotasRequest(data) => Req::AlterClientQuotas(alter_quotas(data)),
            Self::AlterUserScramCredentialsRequest(data) => {
                Req::AlterScramCredentials(alter_credentials(data))
            }
            Self::DeleteTopicsRequest(data) => delete_topics(data)?,
            Self::ElectLeadersRequest(data) => elect_leaders(data)?,
            Self::AlterConfigsRequest(data) => Req::AlterConfigs(legacy_alter_configs(data)?),
            Self::IncrementalAlterConfigsRequest(data) => Req::AlterConfigs(alter_configs(data)?),
            Self::AlterPartitionReassignmentsRequest(data) => Req::Reassign(reassign(data)),
            Self::AlterPartitionRequest(data) => Req::AlterPartition(alter_partition(data)),
            Self::UpdateFeaturesRequest(data) => Req::UpdateFeatures(update_features(data)),
            Self::BrokerRegistrationRequest(data) => register_broker(data),
            Self::BrokerHeartbeatRequest(data) => Req::BrokerHeartbeat(heartbeat(data)),
            Self::AssignReplicasToDirsRequest(data) => Req::AssignReplicas(assign_replicas(data)),
            Self::UnregisterBrokerRequest(data) => Req::UnregisterBroker(NodeId(data.broker_id)),
            Self::UnregisterControllerRequest(data) => {
                Req::UnregisterController(NodeId(data.controller_id))
            }
            Self::AllocateProducerIdsRequest(data) => Req::AllocateProducerIds {
                broker: NodeId(data.broker_id),
                broker_epoch: data.broker_epoch,
            },
            _ => return Err(Unmodelled("a response")),
        })
    }
}

fn map_vec<A, B>(items: Vec<A>, convert: impl Fn(A) -> B) -> Vec<B> {
    items.into_iter().map(convert).collect()
}

fn execution(validate_only: bool) -> Execution {
    if validate_only {
        Execution::ValidateOnly
    } else {
        Execution::Apply
    }
}

fn create_topics(data: CreateTopicsRequest) -> CreateTopics {
    let topics = map_vec(data.topics, |topic| ConfiguredTopic {
        topic: NewTopic {
            name: topic.name,
            partitions: topic.num_partitions,
            replication_factor: topic.replication_factor.into(),
        },
        assignments: map_vec(topic.assignments, |assignment| {
            (assignment.partition_index, assignment.broker_ids)
        }),
        configs: map_vec(topic.configs, |config| (config.name, config.value)),
    });
    CreateTopics::new(topics, execution(data.validate_only))
}

fn create_partitions(data: CreatePartitionsRequest) -> CreatePartitions {
    let topics = map_vec(data.topics, |topic| {
        let assignments = topic
            .assignments
            .map(|partitions| map_vec(partitions, |assignment| assignment.broker_ids));
        NewPartitions::new(topic.name, topic.count, assignments)
    });
    CreatePartitions::new(topics, execution(data.validate_only))
}

fn create_acls(data: CreateAclsRequest) -> Vec<AclBinding> {
    map_vec(data.creations, |acl| {
        Acl::new(
            (
                acl.resource_type,
                acl.resource_name,
                acl.resource_pattern_type,
            ),
            (acl.principal, acl.host, acl.operation, acl.permission_type),
        )
    })
}

fn delete_acls(data: DeleteAclsRequest) -> Vec<AclFilter> {
    map_vec(data.filters, |filter| {
        Acl::new(
            (
                filter.resource_type_filter,
                filter.resource_name_filter,
                filter.pattern_type_filter,
            ),
            (
                filter.principal_filter,
                filter.host_filter,
                filter.operation,
                filter.permission_type,
            ),
        )
    })
}

fn alter_quotas(data: AlterClientQuotasRequest) -> AlterClientQuotas {
    let entries = map_vec(data.entries, |entry| {
        let entity = map_vec(entry.entity, |part| (part.entity_type, part.entity_name));
        let changes = map_vec(entry.ops, |op| (op.key, (!op.remove).then_some(op.value)));
        (entity.into_iter().collect(), changes)
    });
    AlterClientQuotas::new(entries, execution(data.validate_only))
}

fn alter_credentials(data: AlterUserScramCredentialsRequest) -> AlterScramCredentials {
    let deletions = map_vec(data.deletions, |deletion| {
        (deletion.name, deletion.mechanism)
    });
    let upsertions = map_vec(data.upsertions, |upsertion| {
        ScramUpsertion::new(
            upsertion.name,
            upsertion.mechanism,
            upsertion.iterations,
            upsertion.salt,
            upsertion.salted_password,
        )
    });
    AlterScramCredentials::new(deletions, upsertions)
}

fn delete_topics(data: DeleteTopicsRequest) -> Result<ControllerRequest, Unmodelled> {
    if !data.topics.is_empty() && data.topics.iter().all(|topic| topic.name.is_none()) {
        let ids = map_vec(data.topics, |topic| topic.topic_id);
        return Ok(ControllerRequest::DeleteTopicsById(ids));
    }
    let names_since_v6 = data.topics.into_iter().map(|topic| {
        topic
            .name
            .ok_or(Unmodelled("topic ids together with names"))
    });
    let names = data.topic_names.into_iter().map(Ok).chain(names_since_v6);
    Ok(ControllerRequest::DeleteTopics(
        names.collect::<Result<_, _>>()?,
    ))
}

fn elect_leaders(data: ElectLeadersRequest) -> Result<ControllerRequest, Unmodelled> {
    let kind = match data.election_type {
        0 => ElectionKind::Preferred,
        1 => ElectionKind::Unclean,
        _ => return Err(Unmodelled("an unknown election type")),
    };
    let Some(topics) = data.topic_partitions else {
        return Ok(ControllerRequest::ElectAllLeaders(kind));
    };
    let partitions = map_vec(topics, |topic| (topic.topic, topic.partitions));
    Ok(ControllerRequest::ElectLeaders(ElectLeaders {
        kind,
        partitions,
    }))
}

fn legacy_alter_configs(data: AlterConfigsRequest) -> Result<AlterConfigs, Unmodelled> {
    let resources = data.resources.into_iter().map(|resource| {
        let changes = map_vec(resource.configs, |config| {
            ConfigChange::new(config.name, ConfigOperation::Set, config.value)
        });
        Ok((
            config_resource(resource.resource_type, resource.resource_name)?,
            changes,
        ))
    });
    let resources = resources.collect::<Result<Vec<_>, _>>()?;
    Ok(AlterConfigs::legacy(
        resources,
        execution(data.validate_only),
    ))
}

fn alter_configs(data: IncrementalAlterConfigsRequest) -> Result<AlterConfigs, Unmodelled> {
    let resources = data.resources.into_iter().map(config_changes);
    let resources = resources.collect::<Result<Vec<_>, _>>()?;
    Ok(AlterConfigs::new(resources, execution(data.validate_only)))
}

fn config_resource(resource_type: i8, name: String) -> Result<ConfigResource, Unmodelled> {
    let kind = ResourceKind::from_repr(resource_type).ok_or(Unmodelled("another resource type"))?;
    Ok(ConfigResource { kind, name })
}

fn config_changes(
    resource: AlterableResource,
) -> Result<(ConfigResource, Vec<ConfigChange>), Unmodelled> {
    let changes = resource.configs.into_iter().map(|config| {
        let operation = ConfigOperation::from_repr(config.config_operation)
            .ok_or(Unmodelled("an unknown config operation"))?;
        Ok(ConfigChange::new(config.name, operation, config.value))
    });
    Ok((
        config_resource(resource.resource_type, resource.resource_name)?,
        changes.collect::<Result<_, _>>()?,
    ))
}

fn reassign(data: AlterPartitionReassignmentsRequest) -> Reassign {
    let topics = map_vec(data.topics, |topic| {
        let targets = map_vec(topic.partitions, |partition| {
            (partition.partition_index, partition.replicas)
        });
        (topic.name, targets)
    });
    Reassign {
        replication_factor: if data.allow_replication_factor_change {
            ReplicationFactorChange::Allowed
        } else {
            ReplicationFactorChange::Refused
        },
        topics,
    }
}

fn alter_partition(data: AlterPartitionRequest) -> AlterPartition {
    let isr_change = |partition: IsrPartition| {
        let with_epochs = partition
            .new_isr_with_epochs
            .iter()
            .map(|member| (member.broker_id, member.broker_epoch));
        IsrChange {
            partition: partition.partition_index,
            leader_epoch: partition.leader_epoch,
            partition_epoch: partition.partition_epoch,
            isr: partition
                .new_isr
                .iter()
                .map(|id| (*id, -1))
                .chain(with_epochs)
                .collect(),
            recovery_state: partition.leader_recovery_state,
        }
    };
    let has_names = data.topics.iter().any(|topic| !topic.topic_name.is_empty());
    let topics = map_vec(data.topics, |topic| AlteredTopic {
        name: topic.topic_name,
        id: topic.topic_id,
        partitions: topic.partitions.into_iter().map(isr_change).collect(),
    });
    AlterPartition {
        broker: data.broker_id,
        broker_epoch: data.broker_epoch,
        form: if has_names {
            TopicAddressing::ByName
        } else {
            TopicAddressing::ById
        },
        topics,
    }
}

fn update_features(data: UpdateFeaturesRequest) -> UpdateFeatures {
    let updates = map_vec(data.feature_updates, |update| FeatureUpdate {
        feature: update.feature,
        level: update.max_version_level,
        upgrade_type: if update.allow_downgrade {
            UpgradeType::SafeDowngrade
        } else {
            UpgradeType::from_code(update.upgrade_type)
        },
    });
    UpdateFeatures {
        updates,
        execution: execution(data.validate_only),
    }
}

fn register_broker(data: BrokerRegistrationRequest) -> ControllerRequest {
    let origin = if data.cluster_id == OTHER_CLUSTER_ID {
        Some(BrokerOrigin::OtherCluster)
    } else {
        data.is_migrating_zk_broker
            .then_some(BrokerOrigin::ZooKeeper)
    };
    let registration = BrokerRegistration {
        broker_id: NodeId(data.broker_id),
        incarnation_id: data.incarnation_id,
        endpoints: data.listeners.into_iter().map(Endpoint::from).collect(),
        features: data.features.into_iter().map(Into::into).collect(),
        rack: data.rack,
        log_dirs: data.log_dirs,
        previous_epoch: Some(data.previous_broker_epoch).filter(|epoch| *epoch != -1),
    };
    match origin {
        Some(origin) => ControllerRequest::RegisterForeignBroker(registration, origin),
        None => ControllerRequest::RegisterBroker(registration),
    }
}

fn heartbeat(data: BrokerHeartbeatRequest) -> BrokerHeartbeat {
    let requested_state = match (data.want_fence, data.want_shut_down) {
        (false, false) => RequestedBrokerState::Serve,
        (true, false) => RequestedBrokerState::Fence,
        (false, true) => RequestedBrokerState::ShutDown,
        (true, true) => RequestedBrokerState::FenceAndShutDown,
    };
    BrokerHeartbeat {
        broker_id: NodeId(data.broker_id),
        broker_epoch: data.broker_epoch,
        metadata_offset: data.current_metadata_offset,
        wish: requested_state,
        offline_log_dirs: data.offline_log_dirs,
        cordoned_log_dirs: data.cordoned_log_dirs,
    }
}

fn assign_replicas(data: AssignReplicasToDirsRequest) -> AssignReplicas {
    let directories = map_vec(data.directories, |directory| {
        let topics = map_vec(directory.topics, |topic| {
            let indexes = map_vec(topic.partitions, |partition| partition.partition_index);
            (topic.topic_id, indexes)
        });
        (directory.id, topics)
    });
    AssignReplicas {
        broker: data.broker_id,
        broker_epoch: data.broker_epoch,
        directories,
    }
}

impl From<RegisteredListener> for Endpoint {
    fn from(listener: RegisteredListener) -> Self {
        Endpoint {
            name: listener.name,
            host: listener.host,
            port: listener.port,
            security_protocol: listener.security_protocol,
        }
    }
}

impl From<RegisteredFeature> for (String, VersionRange) {
    fn from(feature: RegisteredFeature) -> Self {
        let (min, max) = (feature.min_supported_version, feature.max_supported_version);
        (feature.name, VersionRange { min, max })
    }
}
