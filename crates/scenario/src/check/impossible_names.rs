//! Rejects a condition about a name that Kafka refuses. With `no` or `never`, it would hold in every run.

use determinism::escape_unprintable;
use protocol::controller::ResourceKind;

use super::{CheckResult, Checker, reject};
use crate::action::{ClientAction, MetadataRequest};
use crate::condition::{Entity, Fact};
use crate::{Command, Scenario, Span};

/// From `4.4:clients/…/common/internals/Topic.java`.
const MAX_TOPIC_LENGTH: usize = 249;

impl Checker {
    /// Notes the names that the scenario tries to create. That a refused request leaves nothing behind is worth a check.
    pub(super) fn note_requested_names(&mut self, scenario: &Scenario) {
        let requests = scenario.all_commands().filter_map(Command::client_action);
        for item in requests.flat_map(ClientAction::items) {
            let names = match item {
                ClientAction::CreateTopic { name, .. } => vec![&name.value],
                ClientAction::Metadata(request) => requested_names(request),
                _ => Vec::new(),
            };
            self.requested_names.extend(names.into_iter().cloned());
        }
    }

    pub(super) fn check_possible_names(&self, command: &Command, span: &Span) -> CheckResult {
        let conditions = command.condition().into_iter();
        for clause in conditions.flat_map(|condition| &condition.clauses) {
            if let Fact::Exists(entity, _) = clause.fact.unquantified()
                && let Some((kind, name, rule)) = impossible_name(entity)
                && !self.requested_names.contains(name)
            {
                let message =
                    format!("Kafka cannot have the {kind} {name:?}, so this checks nothing");
                return reject(span, message, rule);
            }
            if let Fact::Exists(entity, _) = clause.fact.unquantified()
                && let Some(name) = free_name(entity)
                && escape_unprintable(name) != *name
                && !self.requested_names.contains(name)
            {
                let message = format!("the name {name:?} has an invisible character");
                return reject(span, message, "type the name again");
            }
        }
        Ok(())
    }
}

fn requested_names(request: &MetadataRequest) -> Vec<&String> {
    match request {
        MetadataRequest::CreateTopic { name, .. }
        | MetadataRequest::AlterCredential { user: name, .. } => vec![name],
        MetadataRequest::CreateAcl(acl) => vec![&acl.principal, &acl.resource_name],
        MetadataRequest::Flawed(request, _) => requested_names(request),
        _ => Vec::new(),
    }
}

/// The name of a user, which can have any character.
fn free_name(entity: &Entity) -> Option<&str> {
    match entity {
        Entity::ScramUser { name, .. } => Some(name),
        Entity::Acl(acl) => Some(&acl.principal),
        _ => None,
    }
}

/// The kind of the name, the name, and the rule that it breaks.
fn impossible_name(entity: &Entity) -> Option<(&'static str, &str, &'static str)> {
    let topic = match entity {
        Entity::Topic { name, .. } | Entity::Partition { topic: name, .. } => name,
        Entity::Config { resource, .. } if resource.kind == ResourceKind::Topic => &resource.name,
        Entity::Acl(acl) if !acl.principal.contains(':') => {
            let rule = "write its type too, as in User:alice";
            return Some(("principal", &acl.principal, rule));
        }
        Entity::Acl(acl) if acl.resource_name.is_empty() => {
            return Some(("resource", "", "write its name, or * for the wildcard"));
        }
        Entity::ScramUser { name, .. } if name.is_empty() => {
            return Some(("user", "", "write the user's name"));
        }
        _ => return None,
    };
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    let is_possible = !["", ".", ".."].contains(&topic.as_str())
        && topic.len() <= MAX_TOPIC_LENGTH
        && topic.chars().all(is_allowed);
    let rule = "name one topic, with up to 249 ASCII letters, digits, `.`, `_` and `-`";
    (!is_possible).then_some(("topic", topic, rule))
}
