//! Builds wire responses from the results of requests (`4.4:core/…/server/ControllerApis.scala`).

use records::Uuid;

use super::resources_to_wire::{data, entity_parts, map_all, message};
#[allow(clippy::wildcard_imports, reason = "this module makes every response")]
use super::*;
use crate::api_error::ApiError;
use crate::controller::{
    AclBinding, ConfigResource, ConfigSource, ControllerResponse, CreatedTopic, PartitionOutcome,
    PartitionState, QuotaEntity, ReplicationFactorChange, RequestError,
};
use crate::message::Errors;
use crate::payload::error_code;

/// The fields `errorCode` and `errorMessage`.
type Status = (Errors, Option<String>);

fn status<T>(outcome: &Result<T, ApiError>) -> Status {
    match outcome {
        Ok(_) => (Errors::NONE, None),
        Err(error) => (Errors(error.error.code()), Some(error.reason.clone())),
    }
}

/// Builds a wire struct with an error code and message, such as the result for one topic, from a [`Status`] and the listed fields.
macro_rules! item {
    ($status:expr, $data:ident { $($fields:tt)* }) => {{
        let (error_code, error_message): Status = $status;
        data!($data { error_code, error_message, $($fields)* })
    }};
}

/// Like `item!`, but wraps the struct in the [`ControllerMessage`] variant of the same name.
macro_rules! status_response {
    ($status:expr, $data:ident { $($fields:tt)* }) => { ControllerMessage::$data(item!($status, $data { $($fields)* })) };
}

impl ControllerMessage {
    /// The wire response that carries `result`. `self` must be the request; if it is a response, this may return `None`.
    pub fn response(&self, result: &ControllerResponse) -> Option<Self> {
        use ControllerResponse as Resp;
        Some(match result {
            Resp::Done | Resp::FeaturesUpdated => return self.error_response(Errors::NONE, None),
            Resp::Features(results) => message!(UpdateFeaturesResponse {
                results: results.iter().map(updated_feature).collect()
            }),
            Resp::BrokerRegistered { epoch } => message!(BrokerRegistrationResponse {
                broker_epoch: *epoch
            }),
            Resp::Heartbeat(reply) => message!(BrokerHeartbeatResponse {
                is_caught_up: reply.is_caught_up,
                is_fenced: reply.is_fenced,
                should_shut_down: reply.should_shut_down,
            }),
            Resp::TopicsCreated(topics) => message!(CreateTopicsResponse {
                topics: map_all(topics, created_topic)
            }),
            Resp::TopicsDeleted(topics) => message!(DeleteTopicsResponse {
                responses: map_all(topics, |(name, outcome)| item!(
                    status(outcome),
                    DeletedTopic {
                        name: Some(name.clone())
                    }
                ))
            }),
            Resp::Configs { resource, outcome } => {
                self.altered_configs(vec![altered_resource(resource, outcome)])
            }
            Resp::TopicsDeletedById(topics) => message!(DeleteTopicsResponse {
                responses: map_all(topics, deleted_topic)
            }),
            Resp::ConfigsAltered(items) => self
                .altered_configs(map_all(items, |(resource, outcome)| {
                    altered_resource(resource, outcome)
                })),
            Resp::LeadersElected(topics) => message!(ElectLeadersResponse {
                replica_election_results: map_all(topics, elected_topic)
            }),
            Resp::PartitionsAltered(topics) => self.altered_partitions(topics),
            Resp::Reassigned {
                replication_factor: change,
                topics,
            } => message!(AlterPartitionReassignmentsResponse {
                allow_replication_factor_change: *change == ReplicationFactorChange::Allowed,
                responses: map_all(topics, reassigned_topic),
            }),
            Resp::ReplicasAssigned(directories) => message!(AssignReplicasToDirsResponse {
                directories: map_all(directories, |(id, topics)| data!(DirectoryResult {
                    id: *id,
                    topics: map_all(topics, assigned_topic)
                }))
            }),
            Resp::ProducerIds { first, count } => message!(AllocateProducerIdsResponse {
                producer_id_start: *first,
                producer_id_len: *count
            }),
            Resp::PartitionsCreated(items) => message!(CreatePartitionsResponse {
                results: map_all(items, |(name, outcome)| item!(
                    status(outcome),
                    CreatePartitionsResult { name: name.clone() }
                ))
            }),
            Resp::AclsCreated(items) => message!(CreateAclsResponse {
                results: map_all(items, |acl| item!(status(acl), AclCreationResult {}))
            }),
            Resp::AclsDeleted(items) => message!(DeleteAclsResponse {
                filter_results: map_all(items, deleted_acls)
            }),
            Resp::ScramCredentialsAltered(items) => message!(AlterUserScramCredentialsResponse {
                results: map_all(items, |(user, outcome)| item!(
                    status(outcome),
                    ScramCredentialResult { user: user.clone() }
                ))
            }),
            Resp::ClientQuotasAltered(items) => message!(AlterClientQuotasResponse {
                entries: map_all(items, altered_quota)
            }),
        })
    }

    /// A response with this error, at the top level or in each item (such as a topic), depending on the API. `None` for a response.
    pub fn error_response(&self, error_code: Errors, message: Option<&str>) -> Option<Self> {
        let error = || (error_code, message.map(str::to_owned));
        Some(match self {
            Self::CreateTopicsRequest(request) => message!(CreateTopicsResponse {
                topics: map_all(&request.topics, |topic| item!(
                    error(),
                    CreatedTopicData {
                        name: topic.name.clone()
                    }
                ))
            }),
            Self::DeleteTopicsRequest(request) => {
                let before_v6 = request
                    .topic_names
                    .iter()
                    .map(|name| (Some(name.clone()), Uuid::ZERO));
                let since_v6 = request
                    .topics
                    .iter()
                    .map(|topic| (topic.name.clone(), topic.topic_id));
                let error_result =
                    |(name, topic_id)| item!(error(), DeletedTopic { name, topic_id });
                message!(DeleteTopicsResponse {
                    responses: before_v6.chain(since_v6).map(error_result).collect()
                })
            }
            Self::CreateAclsRequest(request) => message!(CreateAclsResponse {
                results: map_all(&request.creations, |_| item!(error(), AclCreationResult {}))
            }),
            Self::DeleteAclsRequest(request) => message!(DeleteAclsResponse {
                filter_results: map_all(&request.filters, |_| item!(
                    error(),
                    DeleteAclsFilterResult {}
                ))
            }),
            Self::CreatePartitionsRequest(request) => message!(CreatePartitionsResponse {
                results: map_all(&request.topics, |topic| item!(
                    error(),
                    CreatePartitionsResult {
                        name: topic.name.clone()
                    }
                ))
            }),
            _ => return self.settings_error_response(error_code, message),
        })
    }

    /// Like [`Self::error_response`], for the requests about configs, quotas and credentials.
    fn settings_error_response(&self, error_code: Errors, message: Option<&str>) -> Option<Self> {
        let error = || (error_code, message.map(str::to_owned));
        Some(match self {
            Self::IncrementalAlterConfigsRequest(request) => {
                message!(IncrementalAlterConfigsResponse {
                    responses: map_all(&request.resources, |resource| item!(
                        error(),
                        AlteredResource {
                            resource_type: resource.resource_type,
                            resource_name: resource.resource_name.clone()
                        }
                    ))
                })
            }
            Self::AlterConfigsRequest(request) => {
                self.altered_configs(map_all(&request.resources, |resource| {
                    item!(
                        error(),
                        AlteredResource {
                            resource_type: resource.resource_type,
                            resource_name: resource.resource_name.clone()
                        }
                    )
                }))
            }
            Self::AlterClientQuotasRequest(request) => message!(AlterClientQuotasResponse {
                entries: map_all(&request.entries, |entry| item!(
                    error(),
                    QuotaEntryResult {
                        entity: entry.entity.clone()
                    }
                ))
            }),
            Self::AlterUserScramCredentialsRequest(request) => {
                let users = request
                    .deletions
                    .iter()
                    .map(|deletion| &deletion.name)
                    .chain(request.upsertions.iter().map(|upsertion| &upsertion.name));
                let results =
                    users.map(|user| item!(error(), ScramCredentialResult { user: user.clone() }));
                message!(AlterUserScramCredentialsResponse {
                    results: results.collect()
                })
            }
            _ => return self.top_level_error_response(error_code, message),
        })
    }

    /// Like [`Self::error_response`], for a request of this version. Version 0 of `ELECT_LEADERS` has no top-level code,
    /// so each requested partition carries the error.
    pub fn error_response_for_version(
        &self,
        version: i16,
        code: Errors,
        message: &str,
    ) -> Option<Self> {
        if let (Self::ElectLeadersRequest(request), 0) = (self, version)
            && let Some(topics) = &request.topic_partitions
        {
            let error = || (code, Some(message.to_owned()));
            let failed = |id: &i32| item!(error(), ElectedPartition { partition_id: *id });
            return Some(message!(ElectLeadersResponse {
                replica_election_results: map_all(topics, |topic| data!(ElectedTopic {
                    topic: topic.topic.clone(),
                    partition_result: map_all(&topic.partitions, failed)
                }))
            }));
        }
        self.error_response(code, Some(message))
    }

    /// The error response for the APIs that have a top-level error code; `None` for any other message.
    fn top_level_error_response(&self, error_code: Errors, message: Option<&str>) -> Option<Self> {
        let error = || (error_code, message.map(str::to_owned));
        Some(match self {
            Self::UpdateFeaturesRequest(request) => status_response!(
                error(),
                UpdateFeaturesResponse {
                    results: map_all(&request.feature_updates, |update| item!(
                        error(),
                        UpdatedFeature {
                            feature: update.feature.clone()
                        }
                    ))
                }
            ),
            Self::AlterPartitionReassignmentsRequest(_) => {
                status_response!(error(), AlterPartitionReassignmentsResponse {})
            }
            Self::UnregisterBrokerRequest(_) => {
                status_response!(error(), UnregisterBrokerResponse {})
            }
            Self::UnregisterControllerRequest(_) => {
                status_response!(error(), UnregisterControllerResponse {})
            }
            Self::ElectLeadersRequest(_) => message!(ElectLeadersResponse { error_code }),
            Self::AlterPartitionRequest(_) => message!(AlterPartitionResponse { error_code }),
            Self::BrokerRegistrationRequest(_) => {
                message!(BrokerRegistrationResponse { error_code })
            }
            Self::BrokerHeartbeatRequest(_) => message!(BrokerHeartbeatResponse { error_code }),
            Self::AllocateProducerIdsRequest(_) => {
                message!(AllocateProducerIdsResponse { error_code })
            }
            Self::AssignReplicasToDirsRequest(_) => {
                message!(AssignReplicasToDirsResponse { error_code })
            }
            _ => return None,
        })
    }

    /// Builds the response of either API for configs.
    fn altered_configs(&self, responses: Vec<AlteredResource>) -> Self {
        match self {
            Self::AlterConfigsRequest(_) => message!(AlterConfigsResponse { responses }),
            _ => message!(IncrementalAlterConfigsResponse { responses }),
        }
    }

    /// Builds the `AlterPartition` response. Versions 0 and 1 need topic names, which are copied from the request.
    fn altered_partitions(&self, topics: &[(Uuid, Vec<PartitionOutcome<PartitionState>>)]) -> Self {
        let topic_name_at = |index: usize| match self {
            Self::AlterPartitionRequest(request) => {
                Some(request.topics.get(index)?.topic_name.clone())
            }
            _ => None,
        };
        let topics = topics.iter().enumerate().map(|(index, (id, partitions))| {
            data!(IsrTopicResult {
                topic_name: topic_name_at(index).unwrap_or_default(),
                topic_id: *id,
                partitions: map_all(partitions, altered_partition),
            })
        });
        message!(AlterPartitionResponse {
            topics: topics.collect()
        })
    }
}

fn updated_feature((feature, outcome): (&String, &Result<(), RequestError>)) -> UpdatedFeature {
    let error = outcome.as_ref().err();
    let status = (
        error.map_or(Errors::NONE, error_code),
        error.map(ToString::to_string),
    );
    item!(
        status,
        UpdatedFeature {
            feature: feature.clone()
        }
    )
}

fn created_topic(topic: &CreatedTopic) -> CreatedTopicData {
    let data = item!(
        status(&topic.outcome),
        CreatedTopicData {
            name: topic.name.clone()
        }
    );
    let Ok(created) = &topic.outcome else {
        return data;
    };
    let configs = map_all(&created.configs, |config| {
        data!(CreatedConfig {
            name: config.name.to_owned(),
            value: config.value.clone(),
            config_source: match config.source {
                ConfigSource::Topic => 1,
                ConfigSource::Node => 2,
                ConfigSource::Cluster => 3,
                ConfigSource::File => 4,
                ConfigSource::Default => 5,
            },
        })
    });
    CreatedTopicData {
        topic_id: created.id,
        num_partitions: created.partitions as i32,
        replication_factor: created.replication_factor as i16,
        configs: Some(configs),
        ..data
    }
}

fn deleted_topic((id, outcome): &(Uuid, Result<String, ApiError>)) -> DeletedTopic {
    item!(
        status(outcome),
        DeletedTopic {
            name: outcome.clone().ok(),
            topic_id: *id
        }
    )
}

fn altered_resource(resource: &ConfigResource, outcome: &Result<(), ApiError>) -> AlteredResource {
    item!(
        status(outcome),
        AlteredResource {
            resource_type: resource.kind as i8,
            resource_name: resource.name.clone()
        }
    )
}

fn altered_partition(result: &PartitionOutcome<PartitionState>) -> IsrPartitionResult {
    let data = data!(IsrPartitionResult {
        partition_index: result.partition,
        error_code: status(&result.outcome).0
    });
    let Ok(state) = &result.outcome else {
        return data;
    };
    IsrPartitionResult {
        leader_id: state.leader,
        leader_epoch: state.leader_epoch,
        isr: state.isr.clone(),
        leader_recovery_state: state.recovery_state,
        partition_epoch: state.partition_epoch,
        ..data
    }
}

fn elected_topic((name, partitions): &(String, Vec<PartitionOutcome<()>>)) -> ElectedTopic {
    let partition_result = map_all(partitions, |result| {
        item!(
            status(&result.outcome),
            ElectedPartition {
                partition_id: result.partition
            }
        )
    });
    data!(ElectedTopic {
        topic: name.clone(),
        partition_result
    })
}

fn reassigned_topic((name, partitions): &(String, Vec<PartitionOutcome<()>>)) -> ReassignedTopic {
    let partitions = map_all(partitions, |result| {
        item!(
            status(&result.outcome),
            ReassignedPartition {
                partition_index: result.partition
            }
        )
    });
    data!(ReassignedTopic {
        name: name.clone(),
        partitions
    })
}

fn assigned_topic((id, partitions): &(Uuid, Vec<PartitionOutcome<()>>)) -> DirectoryTopicResult {
    let partitions = map_all(partitions, |result| {
        data!(DirectoryPartitionResult {
            partition_index: result.partition,
            error_code: status(&result.outcome).0
        })
    });
    data!(DirectoryTopicResult {
        topic_id: *id,
        partitions
    })
}

fn deleted_acls(outcome: &Result<Vec<AclBinding>, ApiError>) -> DeleteAclsFilterResult {
    let matching_acls = map_all(outcome.as_deref().unwrap_or_default(), |acl| {
        data!(DeleteAclsMatchingAcl {
            resource_type: acl.resource_type,
            resource_name: acl.resource_name.clone(),
            pattern_type: acl.pattern_type,
            principal: acl.principal.clone(),
            host: acl.host.clone(),
            operation: acl.operation,
            permission_type: acl.permission_type,
        })
    });
    item!(status(outcome), DeleteAclsFilterResult { matching_acls })
}

fn altered_quota((entity, outcome): &(QuotaEntity, Result<(), ApiError>)) -> QuotaEntryResult {
    let entity = entity_parts(entity);
    item!(status(outcome), QuotaEntryResult { entity })
}
