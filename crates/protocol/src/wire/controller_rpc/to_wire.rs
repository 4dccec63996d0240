//! Converts [`ControllerRequest`]s to their wire structs. Each helper is named after the request that it converts.

use records::feature::VersionRange;

use super::resources_to_wire::{
    alter_configs, alter_credentials, alter_quotas, create_acls, create_partitions, create_topics,
    data, delete_acls, map_all, message,
};
use super::{
    AllocateProducerIdsRequest, AlterPartitionReassignmentsRequest, AlterPartitionRequest,
    AssignReplicasToDirsRequest, BrokerHeartbeatRequest, BrokerRegistrationRequest, ControllerApi,
    ControllerMessage, DeletableTopic, DeleteTopicsRequest, DirectoryData, DirectoryPartition,
    DirectoryTopic, ElectLeadersRequest, ElectionTopic, FeatureUpdateData, IsrMember, IsrPartition,
    IsrTopic, ReassignablePartition, ReassignableTopic, UnregisterBrokerRequest,
    UnregisterControllerRequest, UpdateFeaturesRequest,
};
use crate::controller::{
    AlterPartition, AssignReplicas, BrokerHeartbeat, BrokerOrigin, BrokerRegistration, ConfigForm,
    ControllerRequest, ElectionKind, Endpoint, Execution, Reassign, ReplicationFactorChange,
    TopicAddressing, UpdateFeatures, UpgradeType,
};
use crate::message::{RegisteredFeature, RegisteredListener};

/// The cluster id of a broker from [`BrokerOrigin::OtherCluster`].
pub(super) const OTHER_CLUSTER_ID: &str = "another-cluster";

impl ControllerApi {
    /// The RPC that carries a request; `None` for a controller registration (a separate `Api` variant) and for simulator-only requests.
    pub fn for_request(request: &ControllerRequest) -> Option<Self> {
        Some(match request {
            ControllerRequest::UpdateFeatures(_) => Self::UpdateFeatures,
            ControllerRequest::RegisterBroker(_) | ControllerRequest::RegisterForeignBroker(..) => {
                Self::BrokerRegistration
            }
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
            ControllerRequest::DeleteTopics(_) | ControllerRequest::DeleteTopicsById(_) => {
                Self::DeleteTopics
            }
            ControllerRequest::AlterConfigs(body) if body.form == ConfigForm::Legacy => {
                Self::AlterConfigs
            }
            ControllerRequest::SetConfigs(_) | ControllerRequest::AlterConfigs(_) => {
                Self::IncrementalAlterConfigs
            }
            ControllerRequest::ElectLeaders(_) | ControllerRequest::ElectAllLeaders(_) => {
                Self::ElectLeaders
            }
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

    /// The last version of its RPC that has the form of `request`; `None` if it is the form of the newest version.
    pub fn last_version_for(request: &ControllerRequest) -> Option<i16> {
        let ControllerRequest::AlterPartition(alter) = request else {
            return None;
        };
        let changes = alter.topics.iter().flat_map(|topic| &topic.partitions);
        let mut members = changes.flat_map(|change| &change.isr);
        match alter.form {
            TopicAddressing::ByName => Some(1),
            TopicAddressing::ById => members.all(|(_, epoch)| *epoch == -1).then_some(2),
        }
    }
}

impl ControllerMessage {
    /// The wire message for `request` in `version`; `None` if it has no [`ControllerApi`], or if the version cannot represent it. The
    /// cluster id of a broker's registration is left empty, unless it is that of another cluster.
    pub fn from_request(request: &ControllerRequest, version: i16) -> Option<Self> {
        let mut message = match request {
            ControllerRequest::UpdateFeatures(update) => update_features(update, version),
            ControllerRequest::RegisterBroker(body) => register_broker(body, None),
            ControllerRequest::RegisterForeignBroker(body, origin) => {
                register_broker(body, Some(*origin))
            }
            ControllerRequest::BrokerHeartbeat(body) => heartbeat(body),
            ControllerRequest::SetConfigs(configs) => alter_configs(&configs.into()),
            ControllerRequest::AlterConfigs(body) => alter_configs(body),
            ControllerRequest::AlterPartition(alter) => alter_partition(alter, version)?,
            ControllerRequest::Reassign(reassignment) => reassign(reassignment),
            ControllerRequest::AssignReplicas(assignment) => assign_replicas(assignment),
            ControllerRequest::CreateTopics(body) => create_topics(&body.as_slice().into())?,
            ControllerRequest::CreateConfiguredTopics(body) => create_topics(body)?,
            ControllerRequest::CreatePartitions(body) => create_partitions(body),
            ControllerRequest::CreateAcls(acls) => create_acls(acls),
            ControllerRequest::DeleteAcls(filters) => delete_acls(filters),
            ControllerRequest::AlterClientQuotas(body) => alter_quotas(body),
            ControllerRequest::AlterScramCredentials(body) => alter_credentials(body),
            ControllerRequest::DeleteTopics(names) if version < 6 => {
                message!(DeleteTopicsRequest {
                    topic_names: names.clone()
                })
            }
            ControllerRequest::DeleteTopics(names) => message!(DeleteTopicsRequest {
                topics: map_all(names, |name| data!(DeletableTopic {
                    name: Some(name.clone())
                })),
            }),
            ControllerRequest::DeleteTopicsById(ids) => message!(DeleteTopicsRequest {
                topics: map_all(ids, |id| data!(DeletableTopic {
                    name: None,
                    topic_id: *id
                })),
            }),
            ControllerRequest::ElectAllLeaders(kind) => message!(ElectLeadersRequest {
                election_type: i8::from(*kind == ElectionKind::Unclean),
                topic_partitions: None,
            }),
            ControllerRequest::ElectLeaders(body) => message!(ElectLeadersRequest {
                election_type: i8::from(body.kind == ElectionKind::Unclean),
                topic_partitions: Some(map_all(&body.partitions, |(topic, partitions)| {
                    data!(ElectionTopic {
                        topic: topic.clone(),
                        partitions: partitions.clone()
                    })
                })),
            }),
            ControllerRequest::AllocateProducerIds {
                broker,
                broker_epoch,
            } => {
                message!(AllocateProducerIdsRequest {
                    broker_id: broker.0,
                    broker_epoch: *broker_epoch
                })
            }
            ControllerRequest::UnregisterBroker(id) => {
                message!(UnregisterBrokerRequest { broker_id: id.0 })
            }
            ControllerRequest::UnregisterController(id) => message!(UnregisterControllerRequest {
                controller_id: id.0
            }),
            ControllerRequest::RegisterController(_)
            | ControllerRequest::WriteRecords(_)
            | ControllerRequest::MeetBug => return None,
        };
        message.reduce(version).ok()?;
        Some(message)
    }
}

fn register_broker(
    registration: &BrokerRegistration,
    origin: Option<BrokerOrigin>,
) -> ControllerMessage {
    let cluster_id = match origin {
        Some(BrokerOrigin::OtherCluster) => OTHER_CLUSTER_ID,
        Some(BrokerOrigin::ZooKeeper) | None => "",
    };
    message!(BrokerRegistrationRequest {
        cluster_id: cluster_id.to_owned(),
        is_migrating_zk_broker: origin == Some(BrokerOrigin::ZooKeeper),
        broker_id: registration.broker_id.0,
        incarnation_id: registration.incarnation_id,
        listeners: map_all(&registration.endpoints, |endpoint| endpoint.into()),
        features: map_all(&registration.features, |feature| feature.into()),
        rack: registration.rack.clone(),
        log_dirs: registration.log_dirs.clone(),
        previous_broker_epoch: registration.previous_epoch.unwrap_or(-1),
    })
}

fn heartbeat(heartbeat: &BrokerHeartbeat) -> ControllerMessage {
    message!(BrokerHeartbeatRequest {
        broker_id: heartbeat.broker_id.0,
        broker_epoch: heartbeat.broker_epoch,
        current_metadata_offset: heartbeat.metadata_offset,
        want_fence: heartbeat.want_fence(),
        want_shut_down: heartbeat.want_shut_down(),
        offline_log_dirs: heartbeat.offline_log_dirs.clone(),
        cordoned_log_dirs: heartbeat.cordoned_log_dirs.clone(),
    })
}

fn update_features(update: &UpdateFeatures, version: i16) -> ControllerMessage {
    let feature_updates = map_all(&update.updates, |change| {
        // Version 0 requests a safe downgrade with `allowDowngrade`. It lacks `upgradeType`, which must keep its default of 1.
        let allow_downgrade = version == 0 && change.upgrade_type == UpgradeType::SafeDowngrade;
        let upgrade_type =
            (1..=3).find(|code| UpgradeType::from_code(*code) == change.upgrade_type);
        data!(FeatureUpdateData {
            feature: change.feature.clone(),
            max_version_level: change.level,
            allow_downgrade,
            upgrade_type: if allow_downgrade {
                1
            } else {
                upgrade_type.unwrap_or(0)
            },
        })
    });
    message!(UpdateFeaturesRequest {
        feature_updates,
        validate_only: update.execution == Execution::ValidateOnly,
    })
}

/// `None` if the request's topic addressing does not match `version`: versions 0 and 1 use names, later versions use ids.
fn alter_partition(alter: &AlterPartition, version: i16) -> Option<ControllerMessage> {
    let uses_topic_names = alter.form == TopicAddressing::ByName;
    if uses_topic_names != (version < 2) {
        return None;
    }
    let topics = map_all(&alter.topics, |topic| {
        let partitions = map_all(&topic.partitions, |change| {
            let (ids_only, with_epochs) =
                change
                    .isr
                    .split_at(if version < 3 { change.isr.len() } else { 0 });
            data!(IsrPartition {
                partition_index: change.partition,
                leader_epoch: change.leader_epoch,
                new_isr: map_all(ids_only, |(id, _)| *id),
                new_isr_with_epochs: map_all(with_epochs, |(id, epoch)| data!(IsrMember {
                    broker_id: *id,
                    broker_epoch: *epoch
                })),
                leader_recovery_state: change.recovery_state,
                partition_epoch: change.partition_epoch,
            })
        });
        data!(IsrTopic {
            topic_name: topic.name.clone(),
            topic_id: topic.id,
            partitions
        })
    });
    Some(message!(AlterPartitionRequest {
        broker_id: alter.broker,
        broker_epoch: alter.broker_epoch,
        topics
    }))
}

fn reassign(reassignment: &Reassign) -> ControllerMessage {
    let topics = map_all(&reassignment.topics, |(name, targets)| {
        let partitions = map_all(targets, |(index, replicas)| {
            data!(ReassignablePartition {
                partition_index: *index,
                replicas: replicas.clone()
            })
        });
        data!(ReassignableTopic {
            name: name.clone(),
            partitions
        })
    });
    message!(AlterPartitionReassignmentsRequest {
        allow_replication_factor_change: reassignment.replication_factor
            == ReplicationFactorChange::Allowed,
        topics,
    })
}

fn assign_replicas(assignment: &AssignReplicas) -> ControllerMessage {
    let directories = map_all(&assignment.directories, |(id, topics)| {
        let topics = map_all(topics, |(id, indexes)| {
            let partitions = map_all(indexes, |index| {
                data!(DirectoryPartition {
                    partition_index: *index
                })
            });
            data!(DirectoryTopic {
                topic_id: *id,
                partitions
            })
        });
        data!(DirectoryData { id: *id, topics })
    });
    message!(AssignReplicasToDirsRequest {
        broker_id: assignment.broker,
        broker_epoch: assignment.broker_epoch,
        directories,
    })
}

impl From<&Endpoint> for RegisteredListener {
    fn from(endpoint: &Endpoint) -> Self {
        data!(Self {
            name: endpoint.name.clone(),
            host: endpoint.host.clone(),
            port: endpoint.port,
            security_protocol: endpoint.security_protocol
        })
    }
}

impl From<&(String, VersionRange)> for RegisteredFeature {
    fn from((name, range): &(String, VersionRange)) -> Self {
        data!(Self {
            name: name.clone(),
            min_supported_version: range.min,
            max_supported_version: range.max
        })
    }
}
