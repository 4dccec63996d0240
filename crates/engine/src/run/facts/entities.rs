//! Facts about single topics, partitions, configs, ACLs and SCRAM users.

use std::collections::BTreeSet;

use image::MetadataImage;
use invariants::one_line::joined;
use node::NodeView;
use records::NodeId;
use records::metadata::PartitionRecord;
use scenario::condition::{Entity, OnNode};
use world::Machine;

use super::truth::NO_ACTIVE;
use super::{Reason, Truth};
use crate::run::Run;

/// Checks a node's metadata image. The result is unknown if the image is incomplete, or if `node` is `None` (no active controller).
fn check_image(
    node: Option<NodeView<'_>>,
    reason: &mut Reason,
    check: impl FnOnce(&MetadataImage, &mut Reason) -> Truth,
) -> Truth {
    reason.set("there are no metadata to look at");
    match node.map(NodeView::loader) {
        None => NO_ACTIVE,
        Some(Some(loader)) if !loader.is_catching_up && loader.is_complete => {
            check(loader.image, reason)
        }
        Some(_) => Truth::Unknown("the node has not loaded all of the metadata"),
    }
}

impl Run {
    pub(super) fn check_entity_exists(
        &self,
        entity: &Entity,
        on: &OnNode,
        reason: &mut Reason,
    ) -> Truth {
        let check = |image: &MetadataImage, reason: &mut Reason| contains(image, entity, reason);
        match on {
            Some(_) => self.check_processes(on, reason, |node, reason| {
                check_image(Some(node), reason, check)
            }),
            None => check_image(self.active_process(), reason, check),
        }
    }

    /// Whether a broker is in the ISR of all its partitions. Leaderless partitions are ignored, because their ISR cannot grow.
    pub(super) fn is_in_isr(&self, id: NodeId, reason: &mut Reason) -> Truth {
        let lacks_broker = |partition: &&PartitionRecord| {
            partition.leader >= 0
                && partition.replicas.contains(&id.0)
                && !partition.isr.contains(&id.0)
        };
        check_image(self.active_process(), reason, |image, reason| {
            let mut topics = image.topics().iter();
            let out_of_sync_partition = topics
                .find_map(|topic| Some((topic.name(), topic.partitions().find(lacks_broker)?)));
            reason.describe(|| match out_of_sync_partition {
                Some((topic, partition)) => {
                    format!("it is not in the ISR of {topic}-{}", partition.partition_id)
                }
                None => "it is in all its ISRs".to_owned(),
            });
            out_of_sync_partition.is_none().into()
        })
    }

    /// Lists the parts in which the images of two nodes differ; `None` if there are none, or if a node is down.
    pub(super) fn image_difference(first: &Machine, second: &Machine) -> Option<String> {
        let (a, b) = (first.process()?.image(), second.process()?.image());
        let parts = [
            (a.features() != b.features()).then_some("features"),
            (a.cluster() != b.cluster()).then_some("registrations"),
            (a.topics() != b.topics()).then_some("topics"),
            (a.configs() != b.configs()).then_some("configs"),
            (a.client_quotas() != b.client_quotas()).then_some("client quotas"),
            (a.producer_ids() != b.producer_ids()).then_some("producer ids"),
            (a.acls() != b.acls()).then_some("ACLs"),
            (a.scram() != b.scram()).then_some("SCRAM credentials"),
            (a.delegation_tokens() != b.delegation_tokens()).then_some("delegation tokens"),
        ];
        Some(joined(parts.into_iter().flatten())).filter(|names| !names.is_empty())
    }
}

fn contains(image: &MetadataImage, entity: &Entity, reason: &mut Reason) -> Truth {
    reason.set("it does not exist");
    Truth::from(match entity {
        Entity::Topic { name, partitions } => image.topics().by_name(name).is_some_and(|topic| {
            let actual = || topic.partitions().count() as i64;
            reason.describe(|| format!("it exists; partitions: {}", actual()));
            partitions.is_none_or(|count| count.matches(actual()))
        }),
        Entity::Partition {
            topic,
            index,
            leader,
            isr,
        } => {
            let topic = image.topics().by_name(topic);
            match topic.and_then(|topic| topic.partition(*index)) {
                Some(partition) => {
                    matches_leader_and_isr(partition, *leader, isr.as_deref(), reason)
                }
                None if leader.is_none() && isr.is_none() => false,
                // Otherwise a `never` with a misspelt topic would pass.
                None => return Truth::Unknown("there is no such partition"),
            }
        }
        Entity::Config {
            resource,
            key,
            value,
        } => {
            let configs = image.configs();
            let actual = configs.get(resource.kind as i8, &resource.name, key);
            actual.is_some_and(|actual| {
                reason.describe(|| describe_config(key, actual));
                value.as_ref().is_none_or(|expected| expected == actual)
            })
        }
        Entity::Acl(expected) => {
            let matching_acl = image.acls().iter().find(|acl| {
                acl.resource_type == expected.resource_type
                    && acl.resource_name == expected.resource_name
                    && acl.pattern_type == expected.pattern_type
                    && acl.principal == expected.principal
                    && acl.host == expected.host
                    && acl.operation == expected.operation
                    && acl.permission_type == expected.permission_type
            });
            matching_acl.inspect(|_| reason.set("it exists")).is_some()
        }
        Entity::ScramUser {
            name,
            mechanism,
            iterations,
        } => {
            let mut credentials = image.scram().iter().filter(|credential| {
                credential.name == *name
                    && mechanism.is_none_or(|code| code == credential.mechanism)
            });
            credentials.any(|credential| {
                reason.describe(|| format!("it exists, with {} iterations", credential.iterations));
                iterations.is_none_or(|count| count == credential.iterations)
            })
        }
        _ => return Truth::Unknown("this kind of entity cannot be looked up"),
    })
}

fn matches_leader_and_isr(
    partition: &PartitionRecord,
    leader: Option<NodeId>,
    isr: Option<&[NodeId]>,
    reason: &mut Reason,
) -> bool {
    reason.describe(|| match partition.leader {
        ..0 => format!("it has no leader, and the ISR [{}]", joined(&partition.isr)),
        id => format!(
            "it has the leader {id}, and the ISR [{}]",
            joined(&partition.isr)
        ),
    });
    let members: BTreeSet<NodeId> = partition.isr.iter().copied().map(NodeId).collect();
    leader.is_none_or(|id| id.0 == partition.leader)
        && isr.is_none_or(|ids| members == ids.iter().copied().collect())
}

fn describe_config(key: &str, value: &str) -> String {
    if releases::may_be_secret(key) {
        "it exists, and its value is not shown".to_owned()
    } else {
        format!("its value is {}", releases::secrets::mask_value(value))
    }
}
