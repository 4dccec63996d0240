//! From the form of a request to the typed request.

use records::NodeId;
use records::feature::VersionRange;

use super::{
    AlterPartitionReassignmentsRequest, AlterPartitionRequest, AssignReplicasToDirsRequest,
    BrokerHeartbeatRequest, BrokerRegistrationRequest, ControllerMessage, CreateTopicsRequest,
    DeleteTopicsRequest, ElectLeadersRequest, IncrementalAlterConfigsRequest, IsrPartition,
    UpdateFeaturesRequest,
};
use crate::controller::{
    AlterPartition, AlterPartitionForm, AlteredTopic, AssignReplicas, BrokerHeartbeat,
    BrokerRegistration, BrokerWish, ConfigResource, ControllerRequest, ElectLeaders, ElectionKind,
    Endpoint, Execution, FactorChange, FeatureUpdate, InSync, NewTopic, Reassign, ResourceKind,
    SetConfigs, UpdateFeatures, UpgradeType,
};
use crate::message::{RegisteredFeature, RegisteredListener};

/// The content of a valid message that is not a request which the model implements.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the model does not serve {0}")]
#[non_exhaustive]
pub struct Unmodelled(pub &'static str);

type Read = Result<ControllerRequest, &'static str>;

impl ControllerMessage {
    /// The typed request. A response, or content that the model does not implement, is an error.
    pub fn into_request(self) -> Result<ControllerRequest, Unmodelled> {
        let read = match self {
            Self::CreateTopicsRequest(form) => create_topics(form),
            Self::DeleteTopicsRequest(form) => delete_topics(form),
            Self::ElectLeadersRequest(form) => elect_leaders(form),
            Self::IncrementalAlterConfigsRequest(form) => set_configs(form),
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
        read.map_err(Unmodelled)
    }
}

fn refuse(is_present: bool, content: &'static str) -> Result<(), &'static str> {
    if is_present { Err(content) } else { Ok(()) }
}

fn create_topics(form: CreateTopicsRequest) -> Read {
    refuse(form.validate_only, "validateOnly")?;
    let topics = form.topics.into_iter().map(|topic| {
        refuse(!topic.assignments.is_empty(), "assignments")?;
        refuse(!topic.configs.is_empty(), "configs")?;
        Ok(NewTopic {
            name: topic.name,
            partitions: topic.num_partitions,
            replication_factor: topic.replication_factor.into(),
        })
    });
    topics
        .collect::<Result<_, _>>()
        .map(ControllerRequest::CreateTopics)
}

fn delete_topics(form: DeleteTopicsRequest) -> Read {
    let newer = form
        .topics
        .into_iter()
        .map(|topic| topic.name.ok_or("a topic id"));
    let names = form.topic_names.into_iter().map(Ok).chain(newer);
    names
        .collect::<Result<_, _>>()
        .map(ControllerRequest::DeleteTopics)
}

fn elect_leaders(form: ElectLeadersRequest) -> Read {
    let kind = match form.election_type {
        0 => ElectionKind::Preferred,
        1 => ElectionKind::Unclean,
        _ => return Err("an unknown election type"),
    };
    let topics = form
        .topic_partitions
        .ok_or("an election for all partitions")?;
    let partitions = topics
        .into_iter()
        .map(|it| (it.topic, it.partitions))
        .collect();
    Ok(ControllerRequest::ElectLeaders(ElectLeaders {
        kind,
        partitions,
    }))
}

fn set_configs(mut form: IncrementalAlterConfigsRequest) -> Read {
    refuse(form.validate_only, "validateOnly")?;
    refuse(form.resources.len() > 1, "several resources")?;
    let resource = form.resources.pop().ok_or("no resource")?;
    let kinds = [
        ResourceKind::Unknown,
        ResourceKind::Topic,
        ResourceKind::Broker,
        ResourceKind::BrokerLogger,
    ];
    let kind = kinds
        .into_iter()
        .find(|kind| *kind as i8 == resource.resource_type);
    let values = resource.configs.into_iter().map(|config| {
        refuse(config.config_operation != 0, "an operation other than SET")?;
        Ok((config.name, config.value.ok_or("a null value")?))
    });
    Ok(ControllerRequest::SetConfigs(SetConfigs {
        resource: ConfigResource {
            kind: kind.ok_or("another resource type")?,
            name: resource.resource_name,
        },
        values: values.collect::<Result<_, &str>>()?,
    }))
}

fn reassign(form: AlterPartitionReassignmentsRequest) -> ControllerRequest {
    let topics = form.topics.into_iter().map(|topic| {
        let targets = topic
            .partitions
            .into_iter()
            .map(|it| (it.partition_index, it.replicas));
        (topic.name, targets.collect())
    });
    ControllerRequest::Reassign(Reassign {
        replication_factor: if form.allow_replication_factor_change {
            FactorChange::Allowed
        } else {
            FactorChange::Refused
        },
        topics: topics.collect(),
    })
}

fn alter_partition(form: AlterPartitionRequest) -> ControllerRequest {
    let in_sync = |it: IsrPartition| {
        let with_epochs = it
            .new_isr_with_epochs
            .iter()
            .map(|one| (one.broker_id, one.broker_epoch));
        InSync {
            partition: it.partition_index,
            leader_epoch: it.leader_epoch,
            partition_epoch: it.partition_epoch,
            isr: it
                .new_isr
                .iter()
                .map(|id| (*id, -1))
                .chain(with_epochs)
                .collect(),
            recovery_state: it.leader_recovery_state,
        }
    };
    let has_names = form.topics.iter().any(|topic| !topic.topic_name.is_empty());
    let topics = form.topics.into_iter().map(|topic| AlteredTopic {
        name: topic.topic_name,
        id: topic.topic_id,
        partitions: topic.partitions.into_iter().map(in_sync).collect(),
    });
    ControllerRequest::AlterPartition(AlterPartition {
        broker: form.broker_id,
        broker_epoch: form.broker_epoch,
        form: if has_names {
            AlterPartitionForm::ByName
        } else {
            AlterPartitionForm::ById
        },
        topics: topics.collect(),
    })
}

fn update_features(form: UpdateFeaturesRequest) -> ControllerRequest {
    let updates = form
        .feature_updates
        .into_iter()
        .map(|update| FeatureUpdate {
            feature: update.feature,
            level: update.max_version_level,
            upgrade_type: if update.allow_downgrade {
                UpgradeType::SafeDowngrade
            } else {
                UpgradeType::from_code(update.upgrade_type)
            },
        });
    ControllerRequest::UpdateFeatures(UpdateFeatures {
        updates: updates.collect(),
        execution: if form.validate_only {
            Execution::ValidateOnly
        } else {
            Execution::Apply
        },
    })
}

fn register_broker(form: BrokerRegistrationRequest) -> Read {
    refuse(form.rack.is_some(), "a rack")?;
    refuse(
        form.is_migrating_zk_broker,
        "a broker that migrates from ZooKeeper",
    )?;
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
            (false, false) => BrokerWish::Serve,
            (true, false) => BrokerWish::Fence,
            (false, true) => BrokerWish::ShutDown,
            (true, true) => BrokerWish::FenceAndShutDown,
        },
        offline_log_dirs: form.offline_log_dirs,
        cordoned_log_dirs: form.cordoned_log_dirs,
    })
}

fn assign_replicas(form: AssignReplicasToDirsRequest) -> ControllerRequest {
    let directories = form.directories.into_iter().map(|directory| {
        let topics = directory.topics.iter().map(|topic| {
            (
                topic.topic_id,
                topic
                    .partitions
                    .iter()
                    .map(|it| it.partition_index)
                    .collect(),
            )
        });
        (directory.id, topics.collect())
    });
    ControllerRequest::AssignReplicas(AssignReplicas {
        broker: form.broker_id,
        broker_epoch: form.broker_epoch,
        directories: directories.collect(),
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
