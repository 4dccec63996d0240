//! From the result of a request to the form of its response (`4.4:core/…/server/ControllerApis.scala`).

use records::Uuid;

use super::content_writing::{each, form};
#[allow(clippy::wildcard_imports, reason = "this module makes every response")]
use super::*;
use crate::api_error::ApiError;
use crate::controller::{
    AclBinding, ConfigResource, ConfigSource, ControllerResponse, CreatedTopic, FactorChange,
    PartitionOutcome, PartitionStanding, QuotaEntity, RequestError,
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

/// A form with a [`Status`] and these other fields.
macro_rules! part {
    ($status:expr, $form:ident { $($fields:tt)* }) => {{
        let (error_code, error_message): Status = $status;
        form!($form { error_code, error_message, $($fields)* })
    }};
}

macro_rules! response {
    ($form:ident { $($fields:tt)* }) => {
        ControllerMessage::$form(form!($form { $($fields)* }))
    };
    ($status:expr, $form:ident { $($fields:tt)* }) => {
        ControllerMessage::$form(part!($status, $form { $($fields)* }))
    };
}

impl ControllerMessage {
    /// The response to this request, which has succeeded; `None` if this is no request.
    pub fn response(&self, result: &ControllerResponse) -> Option<Self> {
        use ControllerResponse as Done;
        Some(match result {
            Done::Done | Done::FeaturesUpdated => return self.error_response(Errors::NONE, None),
            Done::Features(results) => response!(UpdateFeaturesResponse {
                results: results.iter().map(updated_feature).collect()
            }),
            Done::BrokerRegistered { epoch } => response!(BrokerRegistrationResponse {
                broker_epoch: *epoch
            }),
            Done::Heartbeat(reply) => response!(BrokerHeartbeatResponse {
                is_caught_up: reply.is_caught_up,
                is_fenced: reply.is_fenced,
                should_shut_down: reply.should_shut_down,
            }),
            Done::TopicsCreated(topics) => response!(CreateTopicsResponse {
                topics: each(topics, created_topic)
            }),
            Done::TopicsDeleted(topics) => response!(DeleteTopicsResponse {
                responses: each(topics, |(name, it)| part!(
                    status(it),
                    DeletedTopic {
                        name: Some(name.clone())
                    }
                ))
            }),
            Done::Configs { resource, outcome } => response!(IncrementalAlterConfigsResponse {
                responses: vec![altered_resource(resource, outcome)]
            }),
            Done::ConfigsAltered(all) => response!(IncrementalAlterConfigsResponse {
                responses: each(all, |(resource, outcome)| altered_resource(
                    resource, outcome
                ))
            }),
            Done::LeadersElected(topics) => response!(ElectLeadersResponse {
                replica_election_results: each(topics, elected_topic)
            }),
            Done::PartitionsAltered(topics) => self.altered_partitions(topics),
            Done::Reassigned {
                replication_factor,
                topics,
            } => response!(AlterPartitionReassignmentsResponse {
                allow_replication_factor_change: *replication_factor == FactorChange::Allowed,
                responses: each(topics, reassigned_topic),
            }),
            Done::ReplicasAssigned(directories) => response!(AssignReplicasToDirsResponse {
                directories: each(directories, |(id, topics)| form!(DirectoryResult {
                    id: *id,
                    topics: each(topics, assigned_topic)
                }))
            }),
            Done::ProducerIds { first, count } => response!(AllocateProducerIdsResponse {
                producer_id_start: *first,
                producer_id_len: *count
            }),
            Done::PartitionsCreated(all) => response!(CreatePartitionsResponse {
                results: each(all, |(name, it)| part!(
                    status(it),
                    CreatePartitionsResult { name: name.clone() }
                ))
            }),
            Done::AclsCreated(all) => response!(CreateAclsResponse {
                results: each(all, |it| part!(status(it), AclCreationResult {}))
            }),
            Done::AclsDeleted(all) => response!(DeleteAclsResponse {
                filter_results: each(all, deleted_acls)
            }),
            Done::ScramCredentialsAltered(all) => response!(AlterUserScramCredentialsResponse {
                results: each(all, |(user, it)| part!(
                    status(it),
                    ScramCredentialResult { user: user.clone() }
                ))
            }),
            Done::ClientQuotasAltered(all) => response!(AlterClientQuotasResponse {
                entries: each(all, altered_quota)
            }),
        })
    }

    /// The response that has this error for the whole request and for each of its parts; `None` if this is no request.
    pub fn error_response(&self, error_code: Errors, message: Option<&str>) -> Option<Self> {
        let error = || (error_code, message.map(str::to_owned));
        Some(match self {
            Self::CreateTopicsRequest(it) => response!(CreateTopicsResponse {
                topics: each(&it.topics, |it| part!(
                    error(),
                    CreatedTopicForm {
                        name: it.name.clone()
                    }
                ))
            }),
            Self::DeleteTopicsRequest(it) => {
                let old = it
                    .topic_names
                    .iter()
                    .map(|it| (Some(it.clone()), Uuid::ZERO));
                let new = it.topics.iter().map(|it| (it.name.clone(), it.topic_id));
                let refused = |(name, topic_id)| part!(error(), DeletedTopic { name, topic_id });
                response!(DeleteTopicsResponse {
                    responses: old.chain(new).map(refused).collect()
                })
            }
            Self::CreateAclsRequest(it) => response!(CreateAclsResponse {
                results: each(&it.creations, |_| part!(error(), AclCreationResult {}))
            }),
            Self::DeleteAclsRequest(it) => response!(DeleteAclsResponse {
                filter_results: each(&it.filters, |_| part!(error(), DeleteAclsFilterResult {}))
            }),
            Self::CreatePartitionsRequest(it) => response!(CreatePartitionsResponse {
                results: each(&it.topics, |it| part!(
                    error(),
                    CreatePartitionsResult {
                        name: it.name.clone()
                    }
                ))
            }),
            Self::IncrementalAlterConfigsRequest(it) => {
                response!(IncrementalAlterConfigsResponse {
                    responses: each(&it.resources, |it| part!(
                        error(),
                        AlteredResource {
                            resource_type: it.resource_type,
                            resource_name: it.resource_name.clone()
                        }
                    ))
                })
            }
            Self::AlterClientQuotasRequest(it) => response!(AlterClientQuotasResponse {
                entries: each(&it.entries, |it| part!(
                    error(),
                    QuotaEntryResult {
                        entity: it.entity.clone()
                    }
                ))
            }),
            Self::AlterUserScramCredentialsRequest(it) => {
                let users = it
                    .deletions
                    .iter()
                    .map(|it| &it.name)
                    .chain(it.upsertions.iter().map(|it| &it.name));
                let results =
                    users.map(|user| part!(error(), ScramCredentialResult { user: user.clone() }));
                response!(AlterUserScramCredentialsResponse {
                    results: results.collect()
                })
            }
            _ => return self.top_level_error(error_code, message),
        })
    }

    fn top_level_error(&self, error_code: Errors, message: Option<&str>) -> Option<Self> {
        let error = || (error_code, message.map(str::to_owned));
        Some(match self {
            Self::UpdateFeaturesRequest(it) => response!(
                error(),
                UpdateFeaturesResponse {
                    results: each(&it.feature_updates, |it| part!(
                        error(),
                        UpdatedFeature {
                            feature: it.feature.clone()
                        }
                    ))
                }
            ),
            Self::AlterPartitionReassignmentsRequest(_) => {
                response!(error(), AlterPartitionReassignmentsResponse {})
            }
            Self::UnregisterBrokerRequest(_) => response!(error(), UnregisterBrokerResponse {}),
            Self::UnregisterControllerRequest(_) => {
                response!(error(), UnregisterControllerResponse {})
            }
            Self::ElectLeadersRequest(_) => response!(ElectLeadersResponse { error_code }),
            Self::AlterPartitionRequest(_) => response!(AlterPartitionResponse { error_code }),
            Self::BrokerRegistrationRequest(_) => {
                response!(BrokerRegistrationResponse { error_code })
            }
            Self::BrokerHeartbeatRequest(_) => response!(BrokerHeartbeatResponse { error_code }),
            Self::AllocateProducerIdsRequest(_) => {
                response!(AllocateProducerIdsResponse { error_code })
            }
            Self::AssignReplicasToDirsRequest(_) => {
                response!(AssignReplicasToDirsResponse { error_code })
            }
            _ => return None,
        })
    }

    /// Old versions name each topic as the request does.
    fn altered_partitions(
        &self,
        topics: &[(Uuid, Vec<PartitionOutcome<PartitionStanding>>)],
    ) -> Self {
        let name = |index: usize| match self {
            Self::AlterPartitionRequest(it) => Some(it.topics.get(index)?.topic_name.clone()),
            _ => None,
        };
        let topics = topics.iter().enumerate().map(|(index, (id, partitions))| {
            form!(IsrTopicResult {
                topic_name: name(index).unwrap_or_default(),
                topic_id: *id,
                partitions: each(partitions, altered_partition),
            })
        });
        response!(AlterPartitionResponse {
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
    part!(
        status,
        UpdatedFeature {
            feature: feature.clone()
        }
    )
}

fn created_topic(topic: &CreatedTopic) -> CreatedTopicForm {
    let form = part!(
        status(&topic.outcome),
        CreatedTopicForm {
            name: topic.name.clone()
        }
    );
    let Ok(created) = &topic.outcome else {
        return form;
    };
    let configs = each(&created.configs, |config| {
        form!(CreatedConfig {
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
    CreatedTopicForm {
        topic_id: created.id,
        num_partitions: created.partitions as i32,
        replication_factor: created.replication_factor as i16,
        configs: Some(configs),
        ..form
    }
}

fn altered_resource(resource: &ConfigResource, outcome: &Result<(), ApiError>) -> AlteredResource {
    part!(
        status(outcome),
        AlteredResource {
            resource_type: resource.kind as i8,
            resource_name: resource.name.clone()
        }
    )
}

fn altered_partition(it: &PartitionOutcome<PartitionStanding>) -> IsrPartitionResult {
    let form = form!(IsrPartitionResult {
        partition_index: it.partition,
        error_code: status(&it.outcome).0
    });
    let Ok(standing) = &it.outcome else {
        return form;
    };
    IsrPartitionResult {
        leader_id: standing.leader,
        leader_epoch: standing.leader_epoch,
        isr: standing.isr.clone(),
        leader_recovery_state: standing.recovery_state,
        partition_epoch: standing.partition_epoch,
        ..form
    }
}

fn elected_topic((name, partitions): &(String, Vec<PartitionOutcome<()>>)) -> ElectedTopic {
    let partition_result = each(partitions, |it| {
        part!(
            status(&it.outcome),
            ElectedPartition {
                partition_id: it.partition
            }
        )
    });
    form!(ElectedTopic {
        topic: name.clone(),
        partition_result
    })
}

fn reassigned_topic((name, partitions): &(String, Vec<PartitionOutcome<()>>)) -> ReassignedTopic {
    let partitions = each(partitions, |it| {
        part!(
            status(&it.outcome),
            ReassignedPartition {
                partition_index: it.partition
            }
        )
    });
    form!(ReassignedTopic {
        name: name.clone(),
        partitions
    })
}

fn assigned_topic((id, partitions): &(Uuid, Vec<PartitionOutcome<()>>)) -> DirectoryTopicResult {
    let partitions = each(partitions, |it| {
        form!(DirectoryPartitionResult {
            partition_index: it.partition,
            error_code: status(&it.outcome).0
        })
    });
    form!(DirectoryTopicResult {
        topic_id: *id,
        partitions
    })
}

fn deleted_acls(outcome: &Result<Vec<AclBinding>, ApiError>) -> DeleteAclsFilterResult {
    let matching_acls = each(outcome.as_deref().unwrap_or_default(), |it| {
        form!(DeleteAclsMatchingAcl {
            resource_type: it.resource_type,
            resource_name: it.resource_name.clone(),
            pattern_type: it.pattern_type,
            principal: it.principal.clone(),
            host: it.host.clone(),
            operation: it.operation,
            permission_type: it.permission_type,
        })
    });
    part!(status(outcome), DeleteAclsFilterResult { matching_acls })
}

fn altered_quota((entity, outcome): &(QuotaEntity, Result<(), ApiError>)) -> QuotaEntryResult {
    let entity = entity_parts(entity);
    part!(status(outcome), QuotaEntryResult { entity })
}

fn entity_parts(entity: &QuotaEntity) -> Vec<QuotaEntityPart> {
    let parts = entity.iter().map(|(kind, name)| {
        form!(QuotaEntityPart {
            entity_type: kind.clone(),
            entity_name: name.clone()
        })
    });
    parts.collect()
}
