//! Converts the [`crate::controller`] requests about topics, configs, ACLs, quotas and credentials to their wire structs.

use super::{
    AclCreation, AlterClientQuotasRequest, AlterConfigsRequest, AlterUserScramCredentialsRequest,
    AlterableConfig, AlterableResource, ControllerMessage, CreatableAssignment, CreatableConfig,
    CreatableTopic, CreateAclsRequest, CreatePartitionsAssignment, CreatePartitionsRequest,
    CreatePartitionsTopic, CreateTopicsRequest, DeleteAclsFilter, DeleteAclsRequest,
    IncrementalAlterConfigsRequest, QuotaEntityPart, QuotaEntry, QuotaOp, ReplaceableResource,
    ReplacementConfig, ScramCredentialDeletion, ScramCredentialUpsertion,
};
use crate::controller::{
    AclBinding, AclFilter, AlterClientQuotas, AlterConfigs, AlterScramCredentials, ConfigForm,
    CreatePartitions, CreateTopics, Execution, QuotaEntity,
};

/// Builds a wire struct from the listed fields; all other fields get their defaults.
macro_rules! data {
    ($data:ident { $($field:ident $(: $value:expr)?),* $(,)? }) => { $data { $($field $(: $value)?,)* ..Default::default() } };
}

/// Like `data!`, but wraps the struct in the [`ControllerMessage`] variant of the same name.
macro_rules! message {
    ($data:ident { $($fields:tt)* }) => { ControllerMessage::$data(data!($data { $($fields)* })) };
}

pub(super) use data;
pub(super) use message;

pub(super) fn map_all<A, B>(items: &[A], convert: impl Fn(&A) -> B) -> Vec<B> {
    items.iter().map(convert).collect()
}

/// `None` if a replication factor does not fit into the wire's `i16`.
pub(super) fn create_topics(request: &CreateTopics) -> Option<ControllerMessage> {
    let topics = request.topics.iter().map(|spec| {
        Some(data!(CreatableTopic {
            name: spec.topic.name.clone(),
            num_partitions: spec.topic.partitions,
            replication_factor: spec.topic.replication_factor.try_into().ok()?,
            assignments: map_all(&spec.assignments, |(index, replicas)| data!(
                CreatableAssignment {
                    partition_index: *index,
                    broker_ids: replicas.clone()
                }
            )),
            configs: map_all(&spec.configs, |(name, value)| data!(CreatableConfig {
                name: name.clone(),
                value: value.clone()
            })),
        }))
    });
    let topics = topics.collect::<Option<_>>()?;
    let validate_only = request.execution == Execution::ValidateOnly;
    Some(message!(CreateTopicsRequest {
        topics,
        validate_only
    }))
}

pub(super) fn create_partitions(request: &CreatePartitions) -> ControllerMessage {
    let assignment = |replicas: &Vec<i32>| {
        data!(CreatePartitionsAssignment {
            broker_ids: replicas.clone()
        })
    };
    let topics = map_all(&request.topics, |topic| {
        data!(CreatePartitionsTopic {
            name: topic.topic.clone(),
            count: topic.count,
            assignments: topic
                .assignments
                .as_ref()
                .map(|lists| map_all(lists, assignment)),
        })
    });
    let validate_only = request.execution == Execution::ValidateOnly;
    message!(CreatePartitionsRequest {
        topics,
        validate_only
    })
}

fn legacy_alter_configs(request: &AlterConfigs) -> ControllerMessage {
    let resources = map_all(&request.resources, |(resource, changes)| {
        data!(ReplaceableResource {
            resource_type: resource.kind as i8,
            resource_name: resource.name.clone(),
            configs: map_all(changes, |change| data!(ReplacementConfig {
                name: change.name.clone(),
                value: change.value.clone()
            })),
        })
    });
    let validate_only = request.execution == Execution::ValidateOnly;
    message!(AlterConfigsRequest {
        resources,
        validate_only
    })
}

pub(super) fn alter_configs(request: &AlterConfigs) -> ControllerMessage {
    if request.form == ConfigForm::Legacy {
        return legacy_alter_configs(request);
    }
    let resources = map_all(&request.resources, |(resource, changes)| {
        data!(AlterableResource {
            resource_type: resource.kind as i8,
            resource_name: resource.name.clone(),
            configs: map_all(changes, |change| data!(AlterableConfig {
                name: change.name.clone(),
                config_operation: change.operation as i8,
                value: change.value.clone()
            })),
        })
    });
    let validate_only = request.execution == Execution::ValidateOnly;
    message!(IncrementalAlterConfigsRequest {
        resources,
        validate_only
    })
}

pub(super) fn create_acls(acls: &[AclBinding]) -> ControllerMessage {
    let creations = map_all(acls, |acl| {
        data!(AclCreation {
            resource_type: acl.resource_type,
            resource_name: acl.resource_name.clone(),
            resource_pattern_type: acl.pattern_type,
            principal: acl.principal.clone(),
            host: acl.host.clone(),
            operation: acl.operation,
            permission_type: acl.permission_type,
        })
    });
    message!(CreateAclsRequest { creations })
}

pub(super) fn delete_acls(filters: &[AclFilter]) -> ControllerMessage {
    let filters = map_all(filters, |filter| {
        data!(DeleteAclsFilter {
            resource_type_filter: filter.resource_type,
            resource_name_filter: filter.resource_name.clone(),
            pattern_type_filter: filter.pattern_type,
            principal_filter: filter.principal.clone(),
            host_filter: filter.host.clone(),
            operation: filter.operation,
            permission_type: filter.permission_type,
        })
    });
    message!(DeleteAclsRequest { filters })
}

pub(super) fn alter_quotas(request: &AlterClientQuotas) -> ControllerMessage {
    let entries = map_all(&request.entries, |(entity, changes)| {
        let ops = map_all(changes, |(key, value)| {
            data!(QuotaOp {
                key: key.clone(),
                value: value.unwrap_or_default(),
                remove: value.is_none()
            })
        });
        data!(QuotaEntry {
            entity: entity_parts(entity),
            ops
        })
    });
    let validate_only = request.execution == Execution::ValidateOnly;
    message!(AlterClientQuotasRequest {
        entries,
        validate_only
    })
}

pub(super) fn alter_credentials(request: &AlterScramCredentials) -> ControllerMessage {
    let deletions = map_all(&request.deletions, |(user, mechanism)| {
        data!(ScramCredentialDeletion {
            name: user.clone(),
            mechanism: *mechanism
        })
    });
    let upsertions = map_all(&request.upsertions, |upsertion| {
        data!(ScramCredentialUpsertion {
            name: upsertion.user.clone(),
            mechanism: upsertion.mechanism,
            iterations: upsertion.iterations,
            salt: upsertion.salt.clone(),
            salted_password: upsertion.salted_password.clone(),
        })
    });
    message!(AlterUserScramCredentialsRequest {
        deletions,
        upsertions
    })
}

pub(super) fn entity_parts(entity: &QuotaEntity) -> Vec<QuotaEntityPart> {
    let parts = entity.iter().map(|(kind, name)| {
        data!(QuotaEntityPart {
            entity_type: kind.clone(),
            entity_name: name.clone()
        })
    });
    parts.collect()
}
