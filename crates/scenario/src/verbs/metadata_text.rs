//! Prints a [`MetadataRequest`] (a change of cluster metadata) or an [`Entity`] (such as a topic or an ACL) in scenario syntax.

use std::fmt::{self, Display};

use protocol::controller::{
    AclBinding, AclFilter, ConfigChange, ConfigOperation, ConfigResource, ElectionKind, Execution,
    QuotaEntity, ReplicationFactorChange, RequestedBrokerState, ResourceKind,
};
use records::NodeId;

use super::metadata::{REGISTRATION_FLAWS, WRONG_EPOCHS};
use super::request_flaws::REQUEST_FLAWS;
use crate::action::{Incarnation, MetadataRequest};
use crate::condition::Entity;
use crate::metadata_syntax::{
    ANY, LITERAL, MECHANISMS, OPERATIONS, PATTERNS, PERMISSIONS, RESOURCES, UNKNOWN,
};
use crate::token::word_or_quoted;

/// Collects the tokens of a printed command. `word` appends its argument verbatim, and `text` quotes it if necessary.
#[derive(Default)]
struct LineBuilder(Vec<String>);

pub(super) fn keyword_for<T: PartialEq>(list: &[(&'static str, T)], value: &T) -> &'static str {
    list.iter()
        .find(|(_, known)| known == value)
        .map_or("unknown", |(name, _)| name)
}

impl LineBuilder {
    fn word(&mut self, word: impl Display) -> &mut Self {
        self.0.push(format!("{word}"));
        self
    }

    fn text(&mut self, text: &str) -> &mut Self {
        self.word(word_or_quoted(text))
    }

    fn flag(&mut self, name: &str, is_set: bool) -> &mut Self {
        self.0.extend(is_set.then(|| name.to_owned()));
        self
    }

    fn option(&mut self, name: &str, value: Option<impl Display>) -> &mut Self {
        self.0.extend(value.map(|value| format!("{name} {value}")));
        self
    }

    fn list(&mut self, name: &str, items: &[impl Display]) -> &mut Self {
        items.iter().fold(self.word(name), LineBuilder::word)
    }

    fn assignments(&mut self, assignments: &[Vec<NodeId>]) -> &mut Self {
        assignments
            .iter()
            .fold(self, |line, replicas| line.list("on", replicas))
    }

    fn execution(&mut self, execution: Execution) -> &mut Self {
        self.flag("dry-run", execution == Execution::ValidateOnly)
    }

    fn resource(&mut self, resource: &ConfigResource) -> &mut Self {
        match resource.kind {
            ResourceKind::Topic => self.word("topic").text(&resource.name),
            _ if resource.name.is_empty() => self.word("cluster"),
            _ => self.word("broker").text(&resource.name),
        }
    }

    fn changes(&mut self, resource: &ConfigResource, changes: &[ConfigChange]) -> &mut Self {
        self.resource(resource);
        for change in changes {
            let verb = match change.operation {
                ConfigOperation::Set => "set",
                ConfigOperation::Append => "append",
                ConfigOperation::Subtract => "subtract",
                _ => "delete",
            };
            self.word(verb).text(&change.name);
            if let Some(value) = &change.value {
                self.text(value);
            }
        }
        self
    }

    fn acl(&mut self, acl: &AclBinding) -> &mut Self {
        self.word(keyword_for(PERMISSIONS, &acl.permission_type))
            .text(&acl.principal)
            .word(keyword_for(OPERATIONS, &acl.operation))
            .word(keyword_for(RESOURCES, &acl.resource_type))
            .text(&acl.resource_name)
            .flag("prefixed", ![LITERAL, UNKNOWN].contains(&acl.pattern_type))
            .flag("unknown-pattern", acl.pattern_type == UNKNOWN)
            .option("host", (acl.host != "*").then(|| word_or_quoted(&acl.host)))
    }

    fn acl_filter(&mut self, filter: &AclFilter) -> &mut Self {
        let code = |list, code| (code != ANY).then(|| keyword_for(list, &code));
        self.flag(
            keyword_for(PERMISSIONS, &filter.permission_type),
            filter.permission_type != ANY,
        )
        .option("principal", filter.principal.as_deref().map(word_or_quoted))
        .option("operation", code(OPERATIONS, filter.operation))
        .option("resource", code(RESOURCES, filter.resource_type))
        .option("name", filter.resource_name.as_deref().map(word_or_quoted))
        .flag(
            keyword_for(PATTERNS, &filter.pattern_type),
            filter.pattern_type != ANY,
        )
        .option("host", filter.host.as_deref().map(word_or_quoted))
    }

    fn quota_entity(&mut self, entity: &QuotaEntity) -> &mut Self {
        entity
            .iter()
            .fold(self.word("for"), |line, (kind, name)| match name {
                Some(name) => line.word(kind).text(name),
                None => line.word(format_args!("default-{kind}")),
            })
    }

    fn request(&mut self, request: &MetadataRequest) -> &mut Self {
        match request {
            MetadataRequest::CreateTopic {
                name,
                partitions,
                replication_factor,
                assignments,
                configs,
                execution,
            } => {
                self.word("create-topic")
                    .text(name)
                    .option("partitions", *partitions);
                self.option("replication-factor", *replication_factor)
                    .assignments(assignments);
                for (key, value) in configs {
                    self.word("config").text(key).text(value);
                }
                self.execution(*execution)
            }
            MetadataRequest::CreatePartitions {
                topic,
                count,
                assignments,
                execution,
            } => self
                .word("create-partitions")
                .text(topic)
                .word(count)
                .assignments(assignments)
                .execution(*execution),
            MetadataRequest::AlterConfig {
                resource,
                changes,
                execution,
            } => self
                .word("alter-config")
                .changes(resource, changes)
                .execution(*execution),
            MetadataRequest::DeleteTopicById(name) => {
                self.word("delete-topic").text(name).word("by-id")
            }
            MetadataRequest::ReplaceConfig {
                resource,
                configs,
                execution,
            } => {
                self.word("replace-config").resource(resource);
                for (key, value) in configs {
                    self.word("set").text(key).text(value);
                }
                self.execution(*execution)
            }
            MetadataRequest::Flawed(request, flaw) => self
                .request(request)
                .word("with")
                .word(keyword_for(REQUEST_FLAWS, flaw)),
            MetadataRequest::Compound(request) => {
                for (index, item) in request.items().iter().enumerate() {
                    self.flag("and", index > 0).word(item);
                }
                self.option("api-version", request.api_version())
            }
            _ => self.leader_request(request),
        }
    }

    fn leader_request(&mut self, request: &MetadataRequest) -> &mut Self {
        match request {
            MetadataRequest::Reassign {
                topic,
                partition,
                target,
            } => {
                self.word("reassign").text(topic).word(partition);
                match target {
                    Some((replicas, factor)) => self
                        .list("to", replicas)
                        .flag("same-factor", *factor == ReplicationFactorChange::Refused),
                    None => self.word("cancel"),
                }
            }
            MetadataRequest::ElectLeader {
                topic,
                partition,
                kind,
            } => self
                .word("elect-leader")
                .text(topic)
                .word(partition)
                .flag("unclean", *kind == ElectionKind::Unclean),
            MetadataRequest::ElectAllLeaders(kind) => self
                .word("elect-all-leaders")
                .flag("unclean", *kind == ElectionKind::Unclean),
            _ => self.security_request(request),
        }
    }

    fn security_request(&mut self, request: &MetadataRequest) -> &mut Self {
        match request {
            MetadataRequest::CreateAcl(acl) => self.word("create-acl").acl(acl),
            MetadataRequest::DeleteAcls(filter) => self.word("delete-acls").acl_filter(filter),
            MetadataRequest::AlterQuota {
                key,
                value,
                entity,
                execution,
            } => {
                match value {
                    Some(value) => self.word("set-quota").text(key).word(value.get()),
                    None => self.word("delete-quota").text(key),
                };
                self.quota_entity(entity).execution(*execution)
            }
            MetadataRequest::AlterCredential {
                user,
                mechanism,
                iterations,
            } => {
                self.word(if iterations.is_some() {
                    "set-credential"
                } else {
                    "delete-credential"
                });
                self.text(user)
                    .word(keyword_for(MECHANISMS, mechanism))
                    .option("iterations", *iterations)
            }
            _ => self.broker_request(request),
        }
    }

    fn broker_request(&mut self, request: &MetadataRequest) -> &mut Self {
        match request {
            MetadataRequest::RegisterBroker {
                broker,
                directories,
                incarnation,
            } => self
                .word("register-broker")
                .word(broker)
                .option("directories", (*directories != 1).then_some(directories))
                .flag("clean", *incarnation == Incarnation::AfterShutdown)
                .flag("amend", *incarnation == Incarnation::Same),
            MetadataRequest::RegisterFlawedBroker { broker, flaw } => self
                .word("register-broker")
                .word(broker)
                .word("with")
                .word(keyword_for(REGISTRATION_FLAWS, flaw)),
            MetadataRequest::UnregisterBroker(broker) => {
                self.word("unregister-broker").word(broker)
            }
            MetadataRequest::Heartbeat {
                broker,
                wish: state,
                is_behind,
                is_stale,
                offline,
                cordoned,
            } => {
                use RequestedBrokerState::{Fence, FenceAndShutDown, ShutDown};
                self.word("broker-heartbeat")
                    .word(broker)
                    .flag("fence", matches!(state, Fence | FenceAndShutDown))
                    .flag("shutdown", matches!(state, ShutDown | FenceAndShutDown))
                    .flag("behind", *is_behind)
                    .flag("stale", *is_stale)
                    .option("offline", *offline);
                cordoned
                    .iter()
                    .fold(self, |line, directories| line.list("cordon", directories))
            }
            MetadataRequest::AlterPartition {
                topic,
                partition,
                isr,
                is_recovering,
                sender,
                wrong_epoch,
            } => {
                self.word("alter-partition")
                    .text(topic)
                    .word(partition)
                    .list("isr", isr);
                self.flag("recovering", *is_recovering)
                    .option("from", *sender);
                let epoch = wrong_epoch.map(|epoch| keyword_for(WRONG_EPOCHS, &epoch));
                self.option("with", epoch)
            }
            MetadataRequest::AssignDirectory {
                topic,
                partition,
                broker,
                directory,
            } => {
                self.word("assign-directory").text(topic).word(partition);
                self.word("broker")
                    .word(broker)
                    .word("directory")
                    .word(directory)
            }
            MetadataRequest::AllocateProducerIds(broker) => {
                self.word("allocate-producer-ids").word(broker)
            }
            _ => self,
        }
    }
}

impl Display for MetadataRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&LineBuilder::default().request(self).0.join(" "))
    }
}

impl Display for Entity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut line = LineBuilder::default();
        match self {
            Entity::Topic { name, partitions } => line
                .word("topic")
                .text(name)
                .option("partitions", *partitions),
            Entity::Partition {
                topic,
                index,
                leader,
                isr,
            } => {
                line.word("partition").text(topic).word(index);
                match leader {
                    Some(NodeId(..0)) => line.word("leader none"),
                    _ => line.option("leader", *leader),
                };
                isr.iter().fold(&mut line, |line, isr| {
                    line.list("isr", isr).flag("none", isr.is_empty())
                })
            }
            Entity::Config {
                resource,
                key,
                value,
            } => {
                line.word("config").resource(resource);
                match value {
                    Some(value) => line.text(&format!("{key}={value}")),
                    None => line.text(key),
                }
            }
            Entity::Acl(acl) => line.word("acl").acl(acl),
            Entity::ScramUser {
                name,
                mechanism,
                iterations,
            } => mechanism
                .iter()
                .map(|code| keyword_for(MECHANISMS, code))
                .fold(line.word("scram-user").text(name), LineBuilder::word)
                .option("iterations", *iterations),
        };
        f.write_str(&line.0.join(" "))
    }
}
