//! Converts wire requests to typed requests.

use records::NodeId;
use records::feature::VersionRange;

use super::{
    AlterClientQuotasRequest, AlterPartitionReassignmentsRequest, AlterPartitionRequest,
    AlterUserScramCredentialsRequest, AlterableResource, AssignReplicasToDirsRequest,
    BrokerHeartbeatRequest, BrokerRegistrationRequest, ControllerMessage, CreateAclsRequest,
    CreatePartitionsRequest, CreateTopicsRequest, DeleteAclsRequest, DeleteTopicsRequest,
    ElectLeadersRequest, IncrementalAlterConfigsRequest, IsrPartition, UpdateFeaturesRequest,
};
use crate::controller::{
    Acl, AlterClientQuotas, AlterConfigs, AlterPartition, AlterPartitionForm,
    AlterScramCredentials, AlteredTopic, AssignReplicas, BrokerHeartbeat, BrokerRegistration,
    ConfigChange, ConfigOperation, ConfigResource, ConfiguredTopic, ControllerRequest,
    CreatePartitions, CreateTopics, ElectLeaders, ElectionKind, Endpoint, Execution, FactorChange,
    FeatureUpdate, IsrChange, NewPartitions, NewTopic, Reassign, RequestedBrokerState,
    ResourceKind, ScramUpsertion, UpdateFeatures, UpgradeType,
};
use crate::message::{RegisteredFeature, RegisteredListener};

/// A valid message that is not a request, or that uses something the model does not implement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the model does not serve {0}")]
#[non_exhaustive]
pub struct Unmodelled(pub &'static str);

/// The error names the content that the model does not implement.
type ConversionResult = Result<ControllerRequest, &'static str>;

impl ControllerMessage {
    /// Converts the message to a typed request. Fails for a response, and for content that the model does not implement.
    pub fn into_request(self) -> Result<ControllerRequest, Unmodelled> {
        let result = match self {
            Self::CreateTopicsRequest(form) => Ok(create_topics(form)),
            Self::CreatePartitionsRequest(form) => Ok(create_partitions(form)),
            Self::CreateAclsRequest(form) => Ok(create_acls(form)),
            Self::DeleteAclsRequest(form) => Ok(delete_acls(form)),
            Self::AlterClientQuotasRequest(form) => Ok(alter_quotas(form)),
            Self::AlterUserScramCredentialsRequest(form) => Ok(alter_credentials(form)),
            Self::DeleteTopicsRequest(form) => delete_topics(form),
            Self::ElectLeadersRequest(form) => elect_leaders(form),
            Self::IncrementalAlterConfigsRequest(form) => alter_configs(form),
            Self::AlterPartitionReassignmentsRequest(form) => Ok(reassign(form)),
            Self::AlterPartitionRequest(form) => Ok(alter_partition(form)),
            Self::UpdateFeaturesRequest(form) => Ok(update_features(form)),
            Self::BrokerRegistrationRequest(form) => register_broker(form),
            Self::BrokerHeartbeatRequest(form) => Ok(heartbeat(form)),
            Self::AssignReplicasToDirsRequest(form) => Ok(assign_replicas(form)),
            Self::UnregisterBrokerRequest(form) => {
                Ok(ControllerRequest::UnregisterBroker(NodeId(form.broker_id)))
            }
            Self::UnregisterControllerRequest(form) => Ok(ControllerRequest::UnregisterController(
                NodeId(form.controller_id),
            )),
            Self::AllocateProducerIdsRequest(form) => Ok(ControllerRequest::AllocateProducerIds {
                broker: NodeId(form.broker_id),
                broker_epoch: form.broker_epoch,
            }),
            _ => Err("a response"),
        };
        result.map_err(Unmodelled)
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

fn create_topics(form: CreateTopicsRequest) -> ControllerRequest {
    let topics = map_vec(form.topics, |topic| ConfiguredTopic {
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
    ControllerRequest::CreateConfiguredTopics(CreateTopics::new(
        topics,
        execution(form.validate_only),
    ))
}

fn create_partitions(form: CreatePartitionsRequest) -> ControllerRequest {
    let topics = map_vec(form.topics, |topic| {
        let assignments = topic
            .assignments
            .map(|partitions| map_vec(partitions, |assignment| assignment.broker_ids));
        NewPartitions::new(topic.name, topic.count, assignments)
    });
    ControllerRequest::CreatePartitions(CreatePartitions::new(
        topics,
        execution(form.validate_only),
    ))
}

fn create_acls(form: CreateAclsRequest) -> ControllerRequest {
    let acls = map_vec(form.creations, |acl| {
        Acl::new(
            (
                acl.resource_type,
                acl.resource_name,
                acl.resource_pattern_type,
            ),
            (acl.principal, acl.host, acl.operation, acl.permission_type),
        )
    });
    ControllerRequest::CreateAcls(acls)
}

fn delete_acls(form: DeleteAclsRequest) -> ControllerRequest {
    let filters = map_vec(form.filters, |filter| {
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
    });
    ControllerRequest::DeleteAcls(filters)
}

fn alter_quotas(form: AlterClientQuotasRequest) -> ControllerRequest {
    let entries = map_vec(form.entries, |entry| {
        let entity = map_vec(entry.entity, |part| (part.entity_type, part.entity_name));
        let changes = map_vec(entry.ops, |op| (op.key, (!op.remove).then_some(op.value)));
        (entity.into_iter().collect(), changes)
    });
    ControllerRequest::AlterClientQuotas(AlterClientQuotas::new(
        entries,
        execution(form.validate_only),
    ))
}

fn alter_credentials(form: AlterUserScramCredentialsRequest) -> ControllerRequest {
    let deletions = map_vec(form.deletions, |deletion| {
        (deletion.name, deletion.mechanism)
    });
    let upsertions = map_vec(form.upsertions, |upsertion| {
        ScramUpsertion::new(
            upsertion.name,
            upsertion.mechanism,
            upsertion.iterations,
            upsertion.salt,
            upsertion.salted_password,
        )
    });
    ControllerRequest::AlterScramCredentials(AlterScramCredentials::new(deletions, upsertions))
}

fn delete_topics(form: DeleteTopicsRequest) -> ConversionResult {
    let names_since_v6 = form
        .topics
        .into_iter()
        .map(|topic| topic.name.ok_or("a topic id"));
    let names = form.topic_names.into_iter().map(Ok).chain(names_since_v6);
    names
        .collect::<Result<_, _>>()
        .map(ControllerRequest::DeleteTopics)
}

fn elect_leaders(form: ElectLeadersRequest) -> ConversionResult {
    let kind = match form.election_type {
        0 => ElectionKind::Preferred,
        1 => ElectionKind::Unclean,
        _ => return Err("an unknown election type"),
    };
    let topics = form
        .topic_partitions
        .ok_or("an election for all partitions")?;
    let partitions = map_vec(topics, |topic| (topic.topic, topic.partitions));
    Ok(ControllerRequest::ElectLeaders(ElectLeaders {
        kind,
        partitions,
    }))
}

fn alter_configs(form: IncrementalAlterConfigsRequest) -> ConversionResult {
    let resources = form.resources.into_iter().map(config_changes);
    let resources = resources.collect::<Result<Vec<_>, _>>()?;
    Ok(ControllerRequest::AlterConfigs(AlterConfigs::new(
        resources,
        execution(form.validate_only),
    )))
}

fn config_changes(
    resource: AlterableResource,
) -> Result<(ConfigResource, Vec<ConfigChange>), &'static str> {
    let kinds = [
        ResourceKind::Unknown,
        ResourceKind::Topic,
        ResourceKind::Broker,
        ResourceKind::BrokerLogger,
    ];
    let kind = kinds
        .into_iter()
        .find(|kind| *kind as i8 == resource.resource_type)
        .ok_or("another resource type")?;
    let changes = resource.configs.into_iter().map(|config| {
        let operation = match config.config_operation {
            0 => ConfigOperation::Set,
            1 => ConfigOperation::Delete,
            2 => ConfigOperation::Append,
            3 => ConfigOperation::Subtract,
            _ => return Err("an unknown config operation"),
        };
        Ok(ConfigChange::new(config.name, operation, config.value))
    });
    let name = resource.resource_name;
    Ok((
        ConfigResource { kind, name },
        changes.collect::<Result<_, _>>()?,
    ))
}

fn reassign(form: AlterPartitionReassignmentsRequest) -> ControllerRequest {
    let topics = map_vec(form.topics, |topic| {
        let targets = map_vec(topic.partitions, |partition| {
            (partition.partition_index, partition.replicas)
        });
        (topic.name, targets)
    });
    ControllerRequest::Reassign(Reassign {
        replication_factor: if form.allow_replication_factor_change {
            FactorChange::Allowed
        } else {
            FactorChange::Refused
        },
        topics,
    })
}

fn alter_partition(form: AlterPartitionRequest) -> ControllerRequest {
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
    let has_names = form.topics.iter().any(|topic| !topic.topic_name.is_empty());
    let topics = map_vec(form.topics, |topic| AlteredTopic {
        name: topic.topic_name,
        id: topic.topic_id,
        partitions: topic.partitions.into_iter().map(isr_change).collect(),
    });
    ControllerRequest::AlterPartition(AlterPartition {
        broker: form.broker_id,
        broker_epoch: form.broker_epoch,
        form: if has_names {
            AlterPartitionForm::ByName
        } else {
            AlterPartitionForm::ById
        },
        topics,
    })
}

fn update_features(form: UpdateFeaturesRequest) -> ControllerRequest {
    let updates = map_vec(form.feature_updates, |update| FeatureUpdate {
        feature: update.feature,
        level: update.max_version_level,
        upgrade_type: if update.allow_downgrade {
            UpgradeType::SafeDowngrade
        } else {
            UpgradeType::from_code(update.upgrade_type)
        },
    });
    ControllerRequest::UpdateFeatures(UpdateFeatures {
        updates,
        execution: execution(form.validate_only),
    })
}

fn register_broker(form: BrokerRegistrationRequest) -> ConversionResult {
    if form.rack.is_some() {
        return Err("a rack");
    }
    if form.is_migrating_zk_broker {
        return Err("a broker that migrates from ZooKeeper");
    }
    Ok(ControllerRequest::RegisterBroker(BrokerRegistration {
        broker_id: NodeId(form.broker_id),
        incarnation_id: form.incarnation_id,
        endpoints: form.listeners.into_iter().map(Endpoint::from).collect(),
        features: form.features.into_iter().map(Into::into).collect(),
        log_dirs: form.log_dirs,
        previous_epoch: Some(form.previous_broker_epoch).filter(|epoch| *epoch != -1),
    }))
}

fn heartbeat(form: BrokerHeartbeatRequest) -> ControllerRequest {
    ControllerRequest::BrokerHeartbeat(BrokerHeartbeat {
        broker_id: NodeId(form.broker_id),
        broker_epoch: form.broker_epoch,
        metadata_offset: form.current_metadata_offset,
        wish: match (form.want_fence, form.want_shut_down) {
            (false, false) => RequestedBrokerState::Serve,
            (true, false) => RequestedBrokerState::Fence,
            (false, true) => RequestedBrokerState::ShutDown,
            (true, true) => RequestedBrokerState::FenceAndShutDown,
        },
        offline_log_dirs: form.offline_log_dirs,
        cordoned_log_dirs: form.cordoned_log_dirs,
    })
}

fn assign_replicas(form: AssignReplicasToDirsRequest) -> ControllerRequest {
    let directories = map_vec(form.directories, |directory| {
        let topics = map_vec(directory.topics, |topic| {
            let indexes = map_vec(topic.partitions, |partition| partition.partition_index);
            (topic.topic_id, indexes)
        });
        (directory.id, topics)
    });
    ControllerRequest::AssignReplicas(AssignReplicas {
        broker: form.broker_id,
        broker_epoch: form.broker_epoch,
        directories,
    })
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
