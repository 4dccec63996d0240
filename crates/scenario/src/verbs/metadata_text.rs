//! Prints a [`MetadataRequest`] (a change of cluster metadata) or an [`Entity`] (such as a topic or an ACL) in scenario syntax.

use std::fmt::{self, Display};
use std::iter;

use itertools::Itertools;
use protocol::controller::{
    AclBinding, AclFilter, ConfigChange, ConfigOperation, ConfigResource, ElectionKind, Execution,
    QuotaEntity, ReplicationFactorChange, RequestedBrokerState, ResourceKind,
};
use records::NodeId;

use crate::action::{Incarnation, MetadataRequest};
use crate::condition::Entity;
use crate::metadata_syntax::{
    ANY, LITERAL, MECHANISMS, OPERATIONS, PATTERNS, PERMISSIONS, RESOURCES, UNKNOWN,
};
use crate::token::word_or_quoted;

/// Collects the tokens of a printed command. `word` appends its argument verbatim, and `text` quotes it if necessary.
pub(super) struct LineBuilder(Vec<String>);

fn keyword_for<T: PartialEq>(list: &[(&'static str, T)], value: &T) -> &'static str {
    list.iter()
        .find(|(_, known)| known == value)
        .map_or("unknown", |(name, _)| name)
}

fn line(start: impl Display) -> LineBuilder {
    LineBuilder(vec![start.to_string()])
}

/// A line that begins with a verb and a name.
pub(super) fn named(verb: &str, name: &str) -> LineBuilder {
    line(verb).text(name)
}

impl LineBuilder {
    fn word(mut self, word: impl Display) -> Self {
        self.0.push(format!("{word}"));
        self
    }

    pub(super) fn text(self, text: &str) -> Self {
        self.word(word_or_quoted(text))
    }

    pub(super) fn flag(self, name: &str, is_set: bool) -> Self {
        if is_set { self.word(name) } else { self }
    }

    fn option(mut self, name: &str, value: Option<impl Display>) -> Self {
        self.0.extend(value.map(|value| format!("{name} {value}")));
        self
    }

    fn list(self, name: &str, items: &[impl Display]) -> Self {
        self.word(name).words(items)
    }

    fn words(self, words: impl IntoIterator<Item: Display>) -> Self {
        words.into_iter().fold(self, LineBuilder::word)
    }

    fn assignments(self, assignments: &[Vec<NodeId>]) -> Self {
        assignments
            .iter()
            .fold(self, |line, replicas| line.list("on", replicas))
    }

    fn configs(self, verb: &str, configs: &[(String, String)]) -> Self {
        configs.iter().fold(self, |line, (key, value)| {
            line.word(verb).text(key).text(value)
        })
    }

    pub(super) fn execution(self, execution: Execution) -> Self {
        self.flag("dry-run", execution == Execution::ValidateOnly)
    }

    fn election(self, kind: ElectionKind) -> Self {
        self.flag("unclean", kind == ElectionKind::Unclean)
    }

    fn resource(self, resource: &ConfigResource) -> Self {
        match resource.kind {
            ResourceKind::Topic => self.word("topic").text(&resource.name),
            _ if resource.name.is_empty() => self.word("cluster"),
            _ => self.word("broker").text(&resource.name),
        }
    }

    fn change(self, change: &ConfigChange) -> Self {
        let verb = match change.operation {
            ConfigOperation::Set => "set",
            ConfigOperation::Append => "append",
            ConfigOperation::Subtract => "subtract",
            _ => "delete",
        };
        let line = self.word(verb).text(&change.name);
        change
            .value
            .iter()
            .fold(line, |line, value| line.text(value))
    }

    fn acl(self, acl: &AclBinding) -> Self {
        self.word(keyword_for(PERMISSIONS, &acl.permission_type))
            .text(&acl.principal)
            .word(keyword_for(OPERATIONS, &acl.operation))
            .word(keyword_for(RESOURCES, &acl.resource_type))
            .text(&acl.resource_name)
            .flag("prefixed", ![LITERAL, UNKNOWN].contains(&acl.pattern_type))
            .flag("unknown-pattern", acl.pattern_type == UNKNOWN)
            .option("host", (acl.host != "*").then(|| word_or_quoted(&acl.host)))
    }

    fn acl_filter(self, filter: &AclFilter) -> Self {
        let code = |list, code| (code != ANY).then(|| keyword_for(list, &code));
        self.words(code(PERMISSIONS, filter.permission_type))
            .option("principal", filter.principal.as_deref().map(word_or_quoted))
            .option("operation", code(OPERATIONS, filter.operation))
            .option("resource", code(RESOURCES, filter.resource_type))
            .option("name", filter.resource_name.as_deref().map(word_or_quoted))
            .words(code(PATTERNS, filter.pattern_type))
            .option("host", filter.host.as_deref().map(word_or_quoted))
    }

    fn quota_entity(self, entity: &QuotaEntity) -> Self {
        entity
            .iter()
            .fold(self.word("for"), |line, (kind, name)| match name {
                Some(name) => line.word(kind).text(name),
                None => line.word(format_args!("default-{kind}")),
            })
    }
}

fn request_line(request: &MetadataRequest) -> LineBuilder {
    match request {
        MetadataRequest::CreateTopic {
            name,
            partitions,
            replication_factor,
            assignments,
            configs,
            execution,
        } => named("create-topic", name)
            .option("partitions", *partitions)
            .option("replication-factor", *replication_factor)
            .assignments(assignments)
            .configs("config", configs)
            .execution(*execution),
        MetadataRequest::CreatePartitions {
            topic,
            count,
            assignments,
            execution,
        } => named("create-partitions", topic)
            .word(count)
            .assignments(assignments)
            .execution(*execution),
        MetadataRequest::AlterConfig {
            resource,
            changes,
            execution,
        } => changes
            .iter()
            .fold(line("alter-config").resource(resource), LineBuilder::change)
            .execution(*execution),
        MetadataRequest::DeleteTopicById(name) => named("delete-topic", name).word("by-id"),
        MetadataRequest::ReplaceConfig {
            resource,
            configs,
            execution,
        } => line("replace-config")
            .resource(resource)
            .configs("set", configs)
            .execution(*execution),
        MetadataRequest::Flawed(request, flaw) => line(request).word("with").word(flaw),
        MetadataRequest::Compound(request) => line(request.items().iter().format(" and "))
            .option("api-version", request.api_version()),
        MetadataRequest::CreateAcl(acl) => line("create-acl").acl(acl),
        MetadataRequest::DeleteAcls(filter) => line("delete-acls").acl_filter(filter),
        MetadataRequest::AlterQuota {
            key,
            value,
            entity,
            execution,
        } => {
            let start = match value {
                Some(value) => named("set-quota", key).word(value.get()),
                None => named("delete-quota", key),
            };
            start.quota_entity(entity).execution(*execution)
        }
        MetadataRequest::AlterCredential {
            user,
            mechanism,
            iterations,
        } => {
            let verb = iterations.map_or("delete-credential", |_| "set-credential");
            let start = named(verb, user).word(keyword_for(MECHANISMS, mechanism));
            start.option("iterations", *iterations)
        }
        _ => replication_line(request),
    }
}

/// The requests about brokers and their replicas.
fn replication_line(request: &MetadataRequest) -> LineBuilder {
    use RequestedBrokerState::{Fence, FenceAndShutDown, ShutDown};
    match request {
        MetadataRequest::RegisterBroker {
            broker,
            directories,
            incarnation,
        } => line("register-broker")
            .word(broker)
            .option("directories", (*directories != 1).then_some(directories))
            .flag("clean", *incarnation == Incarnation::AfterShutdown)
            .flag("amend", *incarnation == Incarnation::Same),
        MetadataRequest::RegisterFlawedBroker { broker, flaw } => {
            line(format_args!("register-broker {broker} with {flaw}"))
        }
        MetadataRequest::UnregisterBroker(broker) => line("unregister-broker").word(broker),
        MetadataRequest::AllocateProducerIds(broker) => line("allocate-producer-ids").word(broker),
        MetadataRequest::Heartbeat {
            broker,
            requested_state,
            is_behind,
            is_stale,
            offline,
            cordoned,
        } => line("broker-heartbeat")
            .word(broker)
            .flag("fence", matches!(requested_state, Fence | FenceAndShutDown))
            .flag(
                "shutdown",
                matches!(requested_state, ShutDown | FenceAndShutDown),
            )
            .flag("behind", *is_behind)
            .flag("stale", *is_stale)
            .option("offline", *offline)
            .flag("cordon", cordoned.is_some())
            .words(cordoned.iter().flatten()),
        MetadataRequest::AlterPartition {
            topic,
            partition,
            isr,
            is_recovering,
            sender,
            wrong_epoch,
        } => named("alter-partition", topic)
            .word(partition)
            .list("isr", isr)
            .flag("recovering", *is_recovering)
            .option("from", *sender)
            .option("with", *wrong_epoch),
        MetadataRequest::AssignDirectory {
            topic,
            partition,
            broker,
            directory,
        } => named("assign-directory", topic)
            .word(format!("{partition} broker {broker} directory {directory}")),
        MetadataRequest::Reassign {
            topic,
            partition,
            target,
        } => {
            let start = named("reassign", topic).word(partition);
            match target {
                Some((replicas, factor)) => start
                    .list("to", replicas)
                    .flag("same-factor", *factor == ReplicationFactorChange::Refused),
                None => start.word("cancel"),
            }
        }
        MetadataRequest::ElectLeader {
            topic,
            partition,
            kind,
        } => named("elect-leader", topic).word(partition).election(*kind),
        MetadataRequest::ElectAllLeaders(kind) => line("elect-all-leaders").election(*kind),
        _ => unreachable!("`request_line` prints the other requests"),
    }
}

impl Display for LineBuilder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.join(" "))
    }
}

impl Display for MetadataRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        request_line(self).fmt(f)
    }
}

impl Display for Entity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = match self {
            Entity::Topic { name, partitions } => {
                named("topic", name).option("partitions", *partitions)
            }
            Entity::Partition {
                topic,
                index,
                leader,
                isr,
            } => {
                let start = named("partition", topic).word(index);
                let start = match leader {
                    Some(NodeId(..0)) => start.word("leader none"),
                    _ => start.option("leader", *leader),
                };
                match isr {
                    Some(isr) => start.list("isr", isr).flag("none", isr.is_empty()),
                    None => start,
                }
            }
            Entity::Config {
                resource,
                key,
                value,
            } => line("config")
                .resource(resource)
                .text(&iter::once(key).chain(value).join("=")),
            Entity::Acl(acl) => line("acl").acl(acl),
            Entity::ScramUser {
                name,
                mechanism,
                iterations,
            } => named("scram-user", name)
                .words(mechanism.map(|code| keyword_for(MECHANISMS, &code)))
                .option("iterations", *iterations),
        };
        line.fmt(f)
    }
}
