//! From a typed request about topics, configs, ACLs, quotas or credentials to its form.

use records::wire::Wire;

use super::{
    AclCreation, AlterClientQuotasRequest, AlterUserScramCredentialsRequest, AlterableConfig,
    AlterableResource, ControllerMessage, CreatableAssignment, CreatableConfig, CreatableTopic,
    CreateAclsRequest, CreatePartitionsAssignment, CreatePartitionsRequest, CreatePartitionsTopic,
    CreateTopicsRequest, DeleteAclsFilter, DeleteAclsRequest, IncrementalAlterConfigsRequest,
    QuotaEntityPart, QuotaEntry, QuotaOp, ScramCredentialDeletion, ScramCredentialUpsertion,
};
use crate::controller::{
    AclBinding, AclFilter, AlterClientQuotas, AlterConfigs, AlterScramCredentials,
    CreatePartitions, CreateTopics, Execution,
};

/// A form with these fields, and defaults for the others.
macro_rules! form {
    ($form:ident { $($field:ident $(: $value:expr)?),* $(,)? }) => { $form { $($field $(: $value)?,)* ..Default::default() } };
}

/// The message with this form; returns `None` if the version cannot represent it.
macro_rules! request {
    ($version:ident, $form:ident { $($fields:tt)* }) => {{
        let mut form = form!($form { $($fields)* });
        form.reduce($version).ok()?;
        Some(ControllerMessage::$form(form))
    }};
}

pub(super) use {form, request};

pub(super) fn each<A, B>(items: &[A], convert: impl Fn(&A) -> B) -> Vec<B> {
    items.iter().map(convert).collect()
}

pub(super) fn create_topics(asked: &CreateTopics, version: i16) -> Option<ControllerMessage> {
    let topics = asked.topics.iter().map(|it| {
        Some(form!(CreatableTopic {
            name: it.topic.name.clone(),
            num_partitions: it.topic.partitions,
            replication_factor: it.topic.replication_factor.try_into().ok()?,
            assignments: each(&it.assignments, |(index, replicas)| form!(
                CreatableAssignment {
                    partition_index: *index,
                    broker_ids: replicas.clone()
                }
            )),
            configs: each(&it.configs, |(name, value)| form!(CreatableConfig {
                name: name.clone(),
                value: value.clone()
            })),
        }))
    });
    let topics = topics.collect::<Option<_>>()?;
    let validate_only = asked.execution == Execution::ValidateOnly;
    request!(
        version,
        CreateTopicsRequest {
            topics,
            validate_only
        }
    )
}

pub(super) fn create_partitions(
    asked: &CreatePartitions,
    version: i16,
) -> Option<ControllerMessage> {
    let assignment = |replicas: &Vec<i32>| {
        form!(CreatePartitionsAssignment {
            broker_ids: replicas.clone()
        })
    };
    let topics = each(&asked.topics, |it| {
        form!(CreatePartitionsTopic {
            name: it.topic.clone(),
            count: it.count,
            assignments: it.assignments.as_ref().map(|all| each(all, assignment)),
        })
    });
    let validate_only = asked.execution == Execution::ValidateOnly;
    request!(
        version,
        CreatePartitionsRequest {
            topics,
            validate_only
        }
    )
}

pub(super) fn alter_configs(asked: &AlterConfigs, version: i16) -> Option<ControllerMessage> {
    let resources = each(&asked.resources, |(resource, changes)| {
        form!(AlterableResource {
            resource_type: resource.kind as i8,
            resource_name: resource.name.clone(),
            configs: each(changes, |it| form!(AlterableConfig {
                name: it.name.clone(),
                config_operation: it.operation as i8,
                value: it.value.clone()
            })),
        })
    });
    let validate_only = asked.execution == Execution::ValidateOnly;
    request!(
        version,
        IncrementalAlterConfigsRequest {
            resources,
            validate_only
        }
    )
}

pub(super) fn create_acls(acls: &[AclBinding], version: i16) -> Option<ControllerMessage> {
    let creations = each(acls, |it| {
        form!(AclCreation {
            resource_type: it.resource_type,
            resource_name: it.resource_name.clone(),
            resource_pattern_type: it.pattern_type,
            principal: it.principal.clone(),
            host: it.host.clone(),
            operation: it.operation,
            permission_type: it.permission_type,
        })
    });
    request!(version, CreateAclsRequest { creations })
}

pub(super) fn delete_acls(filters: &[AclFilter], version: i16) -> Option<ControllerMessage> {
    let filters = each(filters, |it| {
        form!(DeleteAclsFilter {
            resource_type_filter: it.resource_type,
            resource_name_filter: it.resource_name.clone(),
            pattern_type_filter: it.pattern_type,
            principal_filter: it.principal.clone(),
            host_filter: it.host.clone(),
            operation: it.operation,
            permission_type: it.permission_type,
        })
    });
    request!(version, DeleteAclsRequest { filters })
}

pub(super) fn alter_quotas(asked: &AlterClientQuotas, version: i16) -> Option<ControllerMessage> {
    let entries = each(&asked.entries, |(entity, changes)| {
        let entity = entity.iter().map(|(kind, name)| {
            form!(QuotaEntityPart {
                entity_type: kind.clone(),
                entity_name: name.clone()
            })
        });
        let ops = each(changes, |(key, value)| {
            form!(QuotaOp {
                key: key.clone(),
                value: value.unwrap_or_default(),
                remove: value.is_none()
            })
        });
        form!(QuotaEntry {
            entity: entity.collect(),
            ops
        })
    });
    let validate_only = asked.execution == Execution::ValidateOnly;
    request!(
        version,
        AlterClientQuotasRequest {
            entries,
            validate_only
        }
    )
}

pub(super) fn alter_credentials(
    asked: &AlterScramCredentials,
    version: i16,
) -> Option<ControllerMessage> {
    let deletions = each(&asked.deletions, |(user, mechanism)| {
        form!(ScramCredentialDeletion {
            name: user.clone(),
            mechanism: *mechanism
        })
    });
    let upsertions = each(&asked.upsertions, |it| {
        form!(ScramCredentialUpsertion {
            name: it.user.clone(),
            mechanism: it.mechanism,
            iterations: it.iterations,
            salt: it.salt.clone(),
            salted_password: it.salted_password.clone(),
        })
    });
    request!(
        version,
        AlterUserScramCredentialsRequest {
            deletions,
            upsertions
        }
    )
}
