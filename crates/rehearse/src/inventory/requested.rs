//! Tells the changes that a step has asked for from losses.

use image::parts::configs::TOPIC;
use quorum_controller::request::Execution;
use scenario::action::{ClientAction, MetadataRequest};

use super::Entity;

/// Whether one item of a request changes, deletes or creates an entity.
pub(super) fn changes(request: &ClientAction, entity: &Entity) -> bool {
    use MetadataRequest as Request;
    if let Entity::Deletion(deleted) = entity {
        return changes(request, deleted);
    }
    let request = match request {
        ClientAction::DeleteTopic(name) => return is_of_topic(entity, &name.value),
        ClientAction::SetTopicConfig { topic, key, .. } => {
            return config_key(entity, TOPIC, &topic.value) == Some(&key.value);
        }
        ClientAction::Metadata(request) => request,
        _ => return false,
    };
    match request {
        Request::DeleteTopicById(name) => is_of_topic(entity, name),
        Request::CreateTopic { name, configs, .. } => config_key(entity, TOPIC, name)
            .is_some_and(|key| configs.iter().any(|(name, _)| name == key)),
        Request::AlterConfig {
            resource,
            changes,
            execution: Execution::Apply,
        } => config_key(entity, resource.kind as i8, &resource.name)
            .is_some_and(|key| changes.iter().any(|change| change.name == *key)),
        Request::ReplaceConfig {
            resource,
            execution: Execution::Apply,
            ..
        } => config_key(entity, resource.kind as i8, &resource.name).is_some(),
        Request::Reassign {
            topic, partition, ..
        } => {
            matches!(entity, Entity::PartitionFolder { name, .. } if *name == format!("{topic}-{partition}"))
        }
        Request::DeleteAcls(_) => matches!(entity, Entity::Acl(_)),
        Request::AlterQuota { key: own, .. } => {
            matches!(entity, Entity::Quota { key, .. } if key == own)
        }
        Request::AlterCredential { user, .. } => {
            matches!(entity, Entity::ScramUser { name, .. } if name == user)
        }
        Request::UnregisterBroker(id) => *entity == Entity::Broker(*id),
        _ => false,
    }
}

/// Whether the request can take effect in a later step, because it needs brokers.
pub(super) fn is_lasting(request: &ClientAction) -> bool {
    matches!(
        request,
        ClientAction::Metadata(MetadataRequest::Reassign { .. })
    )
}

/// The key of a config of this resource; `None` for any other entity.
fn config_key<'a>(entity: &'a Entity, kind: i8, name: &str) -> Option<&'a String> {
    match entity {
        Entity::Config {
            resource_type,
            resource,
            key,
        } if *resource_type == kind && resource == name => Some(key),
        _ => None,
    }
}

fn is_of_topic(entity: &Entity, topic: &str) -> bool {
    match entity {
        Entity::Topic { name, .. } | Entity::Partitions { topic: name, .. } => name == topic,
        Entity::PartitionFolder { name, .. } => {
            name.rsplit_once('-').is_some_and(|(name, _)| name == topic)
        }
        _ => config_key(entity, TOPIC, topic).is_some(),
    }
}
