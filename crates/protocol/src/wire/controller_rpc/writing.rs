//! From a typed request to its form.

use records::feature::VersionRange;
use records::wire::Wire;

use super::content_writing::{
    alter_configs, alter_credentials, alter_quotas, create_acls, create_partitions, create_topics,
    delete_acls, each, form, request,
};
use super::{
    AllocateProducerIdsRequest, AlterPartitionReassignmentsRequest, AlterPartitionRequest,
    AssignReplicasToDirsRequest, BrokerHeartbeatRequest, BrokerRegistrationRequest, ControllerApi,
    ControllerMessage, DeletableTopic, DeleteTopicsRequest, DirectoryForm, DirectoryPartition,
    DirectoryTopic, ElectLeadersRequest, ElectionTopic, FeatureUpdateForm, IsrMember, IsrPartition,
    IsrTopic, ReassignablePartition, ReassignableTopic, UnregisterBrokerRequest,
    UnregisterControllerRequest, UpdateFeaturesRequest,
};
use crate::controller::{
    AlterPartition, AlterPartitionForm, AssignReplicas, BrokerHeartbeat, BrokerRegistration,
    BrokerWish, ControllerRequest, ElectionKind, Endpoint, Execution, FactorChange, Reassign,
    UpdateFeatures, UpgradeType,
};
use crate::message::{RegisteredFeature, RegisteredListener};

impl ControllerApi {
    /// The RPC that carries a request; `None` for the registration of a controller, and for requests that only a simulation makes.
    pub fn of(request: &ControllerRequest) -> Option<Self> {
        Some(match request {
            ControllerRequest::UpdateFeatures(_) => Self::UpdateFeatures,
            ControllerRequest::RegisterBroker(_) => Self::BrokerRegistration,
            ControllerRequest::UnregisterBroker(_) => Self::UnregisterBroker,
            ControllerRequest::BrokerHeartbeat(_) => Self::BrokerHeartbeat,
            ControllerRequest::CreateTopics(_) | ControllerRequest::CreateConfiguredTopics(_) => {
                Self::CreateTopics
            }
            ControllerRequest::CreatePartitions(_) => Self::CreatePartitions,
            ControllerRequest::CreateAcls(_) => Self::CreateAcls,
            ControllerRequest::DeleteAcls(_) => Self::DeleteAcls,
            ControllerRequest::AlterClientQuotas(_) => Self::AlterClientQuotas,
            ControllerRequest::AlterScramCredentials(_) => Self::AlterUserScramCredentials,
            ControllerRequest::DeleteTopics(_) => Self::DeleteTopics,
            ControllerRequest::SetConfigs(_) | ControllerRequest::AlterConfigs(_) => {
                Self::IncrementalAlterConfigs
            }
            ControllerRequest::ElectLeaders(_) => Self::ElectLeaders,
            ControllerRequest::AlterPartition(_) => Self::AlterPartition,
            ControllerRequest::Reassign(_) => Self::AlterPartitionReassignments,
            ControllerRequest::AssignReplicas(_) => Self::AssignReplicasToDirs,
            ControllerRequest::AllocateProducerIds { .. } => Self::AllocateProducerIds,
            ControllerRequest::UnregisterController(_) => Self::UnregisterController,
            ControllerRequest::RegisterController(_)
            | ControllerRequest::WriteRecords(_)
            | ControllerRequest::MeetBug => return None,
        })
    }
}

impl ControllerMessage {
    /// The form of a request in a version; `None` if it has no [`ControllerApi`], or if the version cannot represent it. The
    /// cluster id of a broker's registration is left empty.
    pub fn of_request(request: &ControllerRequest, version: i16) -> Option<Self> {
        match request {
            ControllerRequest::UpdateFeatures(update) => update_features(update, version),
            ControllerRequest::RegisterBroker(it) => register_broker(it, version),
            ControllerRequest::BrokerHeartbeat(it) => heartbeat(it, version),
            ControllerRequest::SetConfigs(configs) => alter_configs(&configs.into(), version),
            ControllerRequest::AlterConfigs(it) => alter_configs(it, version),
            ControllerRequest::AlterPartition(alter) => alter_partition(alter, version),
            ControllerRequest::Reassign(reassignment) => reassign(reassignment, version),
            ControllerRequest::AssignReplicas(assignment) => assign_replicas(assignment, version),
            ControllerRequest::CreateTopics(it) => create_topics(&it.as_slice().into(), version),
            ControllerRequest::CreateConfiguredTopics(it) => create_topics(it, version),
            ControllerRequest::CreatePartitions(it) => create_partitions(it, version),
            ControllerRequest::CreateAcls(acls) => create_acls(acls, version),
            ControllerRequest::DeleteAcls(filters) => delete_acls(filters, version),
            ControllerRequest::AlterClientQuotas(it) => alter_quotas(it, version),
            ControllerRequest::AlterScramCredentials(it) => alter_credentials(it, version),
            ControllerRequest::DeleteTopics(names) if version < 6 => request!(
                version,
                DeleteTopicsRequest {
                    topic_names: names.clone()
                }
            ),
            ControllerRequest::DeleteTopics(names) => request!(
                version,
                DeleteTopicsRequest {
                    topics: each(names, |name| form!(DeletableTopic {
                        name: Some(name.clone())
                    })),
                }
            ),
            ControllerRequest::ElectLeaders(it) => request!(
                version,
                ElectLeadersRequest {
                    election_type: i8::from(it.kind == ElectionKind::Unclean),
                    topic_partitions: Some(each(&it.partitions, |(topic, partitions)| {
                        form!(ElectionTopic {
                            topic: topic.clone(),
                            partitions: partitions.clone()
                        })
                    })),
                }
            ),
            ControllerRequest::AllocateProducerIds {
                broker,
                broker_epoch,
            } => {
                request!(
                    version,
                    AllocateProducerIdsRequest {
                        broker_id: broker.0,
                        broker_epoch: *broker_epoch
                    }
                )
            }
            ControllerRequest::UnregisterBroker(id) => {
                request!(version, UnregisterBrokerRequest { broker_id: id.0 })
            }
            ControllerRequest::UnregisterController(id) => request!(
                version,
                UnregisterControllerRequest {
                    controller_id: id.0
                }
            ),
            ControllerRequest::RegisterController(_)
            | ControllerRequest::WriteRecords(_)
            | ControllerRequest::MeetBug => None,
        }
    }
}

fn register_broker(it: &BrokerRegistration, version: i16) -> Option<ControllerMessage> {
    request!(
        version,
        BrokerRegistrationRequest {
            broker_id: it.broker_id.0,
            incarnation_id: it.incarnation_id,
            listeners: each(&it.endpoints, |endpoint| endpoint.into()),
            features: each(&it.features, |feature| feature.into()),
            log_dirs: it.log_dirs.clone(),
            previous_broker_epoch: it.previous_epoch.unwrap_or(-1),
        }
    )
}

fn heartbeat(it: &BrokerHeartbeat, version: i16) -> Option<ControllerMessage> {
    request!(
        version,
        BrokerHeartbeatRequest {
            broker_id: it.broker_id.0,
            broker_epoch: it.broker_epoch,
            current_metadata_offset: it.metadata_offset,
            want_fence: matches!(it.wish, BrokerWish::Fence | BrokerWish::FenceAndShutDown),
            want_shut_down: matches!(it.wish, BrokerWish::ShutDown | BrokerWish::FenceAndShutDown),
            offline_log_dirs: it.offline_log_dirs.clone(),
            cordoned_log_dirs: it.cordoned_log_dirs.clone(),
        }
    )
}

fn update_features(update: &UpdateFeatures, version: i16) -> Option<ControllerMessage> {
    let feature_updates = each(&update.updates, |it| {
        // Version 0 has a flag instead of the type.
        let allow_downgrade = version == 0 && it.upgrade_type == UpgradeType::SafeDowngrade;
        let upgrade_type = (1..=3).find(|code| UpgradeType::from_code(*code) == it.upgrade_type);
        form!(FeatureUpdateForm {
            feature: it.feature.clone(),
            max_version_level: it.level,
            allow_downgrade,
            upgrade_type: if allow_downgrade {
                1
            } else {
                upgrade_type.unwrap_or(0)
            },
        })
    });
    request!(
        version,
        UpdateFeaturesRequest {
            feature_updates,
            validate_only: update.execution == Execution::ValidateOnly,
        }
    )
}

fn alter_partition(alter: &AlterPartition, version: i16) -> Option<ControllerMessage> {
    if (alter.form == AlterPartitionForm::ByName) != (version < 2) {
        return None;
    }
    let topics = each(&alter.topics, |topic| {
        let partitions = each(&topic.partitions, |it| {
            let (plain, with_epochs) = it.isr.split_at(if version < 3 { it.isr.len() } else { 0 });
            form!(IsrPartition {
                partition_index: it.partition,
                leader_epoch: it.leader_epoch,
                new_isr: each(plain, |(id, _)| *id),
                new_isr_with_epochs: each(with_epochs, |(id, epoch)| form!(IsrMember {
                    broker_id: *id,
                    broker_epoch: *epoch
                })),
                leader_recovery_state: it.recovery_state,
                partition_epoch: it.partition_epoch,
            })
        });
        IsrTopic {
            topic_name: topic.name.clone(),
            topic_id: topic.id,
            partitions,
            ..IsrTopic::default()
        }
    });
    request!(
        version,
        AlterPartitionRequest {
            broker_id: alter.broker,
            broker_epoch: alter.broker_epoch,
            topics
        }
    )
}

fn reassign(reassignment: &Reassign, version: i16) -> Option<ControllerMessage> {
    let topics = each(&reassignment.topics, |(name, targets)| {
        let partitions = each(targets, |(index, replicas)| {
            form!(ReassignablePartition {
                partition_index: *index,
                replicas: replicas.clone()
            })
        });
        ReassignableTopic {
            name: name.clone(),
            partitions,
            ..ReassignableTopic::default()
        }
    });
    request!(
        version,
        AlterPartitionReassignmentsRequest {
            allow_replication_factor_change: reassignment.replication_factor
                == FactorChange::Allowed,
            topics,
        }
    )
}

fn assign_replicas(assignment: &AssignReplicas, version: i16) -> Option<ControllerMessage> {
    let directories = each(&assignment.directories, |(id, topics)| {
        let topics = each(topics, |(id, indexes)| {
            let partitions = each(indexes, |index| {
                form!(DirectoryPartition {
                    partition_index: *index
                })
            });
            DirectoryTopic {
                topic_id: *id,
                partitions,
                ..DirectoryTopic::default()
            }
        });
        DirectoryForm {
            id: *id,
            topics,
            ..DirectoryForm::default()
        }
    });
    request!(
        version,
        AssignReplicasToDirsRequest {
            broker_id: assignment.broker,
            broker_epoch: assignment.broker_epoch,
            directories,
        }
    )
}

impl From<&Endpoint> for RegisteredListener {
    fn from(it: &Endpoint) -> Self {
        form!(Self {
            name: it.name.clone(),
            host: it.host.clone(),
            port: it.port,
            security_protocol: it.security_protocol
        })
    }
}

impl From<&(String, VersionRange)> for RegisteredFeature {
    fn from((name, range): &(String, VersionRange)) -> Self {
        form!(Self {
            name: name.clone(),
            min_supported_version: range.min,
            max_supported_version: range.max
        })
    }
}
