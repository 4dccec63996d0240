//! The metadata entities, such as topics, ACLs and configs, by which losses are reported.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use image::parts::configs::{BROKER, TOPIC};
use itertools::Itertools as _;
use records::{NodeId, Uuid};
use serde::{Serialize, Serializer};

/// The ids of the other types of `ConfigResource`.
const CLIENT_METRICS: i8 = 16;
const GROUP: i8 = 32;

/// Identifies a piece of metadata or data that a cluster can lose. Values are omitted, because they may be secrets.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Entity {
    Topic {
        name: String,
        id: Uuid,
    },
    /// The partitions that were added to a topic that still exists.
    Partitions {
        topic: String,
        id: Uuid,
    },
    /// A folder with messages that the metadata does not assign to its node. The broker renames it to `-stray`, or deletes it.
    PartitionFolder {
        name: String,
        node: NodeId,
    },
    Acl(Uuid),
    ScramUser {
        name: String,
        mechanism: i8,
    },
    Config {
        resource_type: i8,
        resource: String,
        key: String,
    },
    /// `entity` has the form `client-id=app,user=alice`.
    Quota {
        entity: String,
        key: String,
    },
    /// The id of a token is one half of a credential, so only its digest is kept.
    DelegationToken {
        owner: String,
        digest: u64,
    },
    Feature(String),
    Broker(NodeId),
    /// The producer id allocation. If it is lost, ids are assigned twice.
    ProducerIds,
    /// The deletion of an entity. If it is lost, the entity exists again.
    Deletion(Box<Entity>),
    /// A damaged bootstrap file of which no node has an intact copy.
    UnreadableFile(String),
    /// The replicas and the leader epochs of a topic's partitions.
    Assignment {
        topic: String,
        id: Uuid,
    },
    /// The voter set of a dynamic quorum.
    Voters,
}

impl Entity {
    /// The name of its kind in JSON.
    pub fn kind(&self) -> &'static str {
        self.into()
    }

    /// The singular and the plural label of its kind.
    fn labels(&self) -> (&'static str, &'static str) {
        match self {
            Entity::Topic { .. } => ("topic", "topics"),
            Entity::Partitions { .. } => ("partitions of topic", "topics' added partitions"),
            Entity::PartitionFolder { .. } => (
                "the messages in partition folder",
                "partition folders with their messages",
            ),
            Entity::Assignment { .. } => (
                "the replicas or leaders of topic",
                "topics' replicas or leaders",
            ),
            Entity::Voters => ("the set of", "sets"),
            Entity::Acl(_) => ("ACL", "ACLs"),
            Entity::ScramUser { .. } => ("the SCRAM user", "SCRAM users"),
            Entity::Config { .. } => ("config", "configs"),
            Entity::Quota { .. } => ("quota", "quotas"),
            Entity::DelegationToken { .. } => ("delegation tokens of", "owners' delegation tokens"),
            Entity::Feature(_) => ("the level of feature", "feature levels"),
            Entity::Broker(_) => ("the registration of broker", "broker registrations"),
            Entity::ProducerIds => ("the allocation of", "allocations"),
            Entity::Deletion(_) => ("the deletion of", "deletions"),
            Entity::UnreadableFile(_) => ("the unreadable records of", "files' unreadable records"),
        }
    }

    /// The name that distinguishes it from other entities of its kind.
    pub fn name(&self) -> String {
        match self {
            Entity::Topic { name, .. }
            | Entity::Partitions { topic: name, .. }
            | Entity::Assignment { topic: name, .. }
            | Entity::ScramUser { name, .. }
            | Entity::DelegationToken { owner: name, .. }
            | Entity::Feature(name)
            | Entity::UnreadableFile(name) => name.clone(),
            Entity::PartitionFolder { name, node } => format!("{name} of node {node}"),
            Entity::Acl(id) => id.to_string(),
            Entity::Config {
                resource_type,
                resource,
                key,
            } => match (resource_type, resource.as_str()) {
                (&TOPIC, _) => format!("{key} of topic {resource}"),
                (&BROKER, "") => format!("{key} of all brokers"),
                (&BROKER, _) => format!("{key} of broker {resource}"),
                (&CLIENT_METRICS, _) => format!("{key} of client metrics {resource}"),
                (&GROUP, _) => format!("{key} of group {resource}"),
                _ => format!("{key} of {resource}"),
            },
            Entity::Quota { entity, key } => format!("{key} of {entity}"),
            Entity::Broker(id) => id.to_string(),
            Entity::ProducerIds => "producer ids".to_owned(),
            Entity::Voters => "voters".to_owned(),
            Entity::Deletion(entity) => entity.to_string(),
        }
    }
}

impl fmt::Display for Entity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.labels().0, self.name())
    }
}

impl Serialize for Entity {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serde_json::json!({"kind": self.kind(), "name": self.name()}).serialize(serializer)
    }
}

/// A report of a loss names this many of each kind. A lost disk can hold a hundred thousand partitions, which only `--json` lists.
pub(crate) const MAX_NAMED_LOSSES: usize = 200;

/// Summarizes entities by kind, for example `topic orders; 3 ACLs; the SCRAM user alice`.
pub fn entity_list(entities: &BTreeSet<Entity>) -> String {
    let all: Vec<&Entity> = entities.iter().collect();
    let mut kinds = all.chunk_by(|a, b| a.kind() == b.kind()).map(|kind| {
        let (singular, plural) = kind[0].labels();
        let names: Vec<String> = kind.iter().map(|entity| entity.name()).dedup().collect();
        match (kind[0], names.len()) {
            (Entity::Acl(_), 1) => format!("1 {singular}"),
            (Entity::Acl(_), count) => format!("{count} {plural}"),
            (only, 1) => only.to_string(),
            (_, count @ ..=MAX_NAMED_LOSSES) => format!("{count} {plural} ({})", names.join(", ")),
            (_, count) => {
                let first = names[..MAX_NAMED_LOSSES].join(", ");
                format!("{count} {plural} ({first}, and the others in --json)")
            }
        }
    });
    kinds.join("; ")
}

/// An entity's value, reduced to what a comparison of two logs needs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Value {
    pub(super) digest: i64,
    /// A number that never decreases along a log, such as a broker epoch or the next producer id.
    pub(super) counter: i64,
}

/// The existing entities and their values. Controller registrations, fencing and ISRs are omitted, because every start rewrites them.
pub(super) type State = BTreeMap<Entity, Value>;
