//! [`Fix`]: how to correct the configurations.

use std::fmt;

use itertools::Itertools as _;
use records::NodeId;
use releases::classes::{STANDARD_AUTHORIZER, replacement};

use super::lines::{has_placeholder, is_unresolved, items, property};
use super::security::{
    ANONYMOUS, AUTHORIZER, CONTROLLER_MECHANISM, Channel, EARLY_START, SUPER_USERS, super_users,
};
use super::{Cause, addresses};
use crate::ServerConfig;

/// The correction of a problem.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fix {
    /// These changes remove the cause.
    Change(Vec<PropertyChange>),
    /// The correction needs a value or a decision from the operator.
    Advice(String),
}

/// A change of one line of `server.properties`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PropertyChange {
    pub node: NodeId,
    pub key: String,
    /// The new value, which is never a secret; `None` removes the line.
    pub value: Option<String>,
}

impl Fix {
    pub(super) fn for_cause(
        cause: &Cause,
        affected: &[&ServerConfig],
        nodes: &[ServerConfig],
    ) -> Fix {
        let changes = affected.iter().map(|config| {
            let (key, value) = automatic_change(cause, config, nodes)?;
            (!has_placeholder(&value)).then(|| PropertyChange {
                node: config.node_id,
                key: key.to_owned(),
                value: Some(value),
            })
        });
        let changes: Option<Vec<_>> = changes.collect();
        changes.map_or_else(|| Fix::Advice(advice(cause)), Fix::Change)
    }
}

impl PropertyChange {
    /// A side effect that the operator must accept before making the change.
    pub fn caution(&self) -> Option<&'static str> {
        let mut users = items(self.value.as_deref()?, ';');
        (self.key == SUPER_USERS && users.any(|user| user == ANONYMOUS)).then_some(
            "every unauthenticated client of this node is then a super user; mutual TLS or SASL on the controller listener avoids that",
        )
    }
}

/// The key and the new value that fix `cause` on one node; `None` if there is no automatic fix.
fn automatic_change<'a>(
    cause: &'a Cause,
    config: &ServerConfig,
    nodes: &[ServerConfig],
) -> Option<(&'a str, String)> {
    Some(match cause {
        Cause::MissingClass { key, class, .. } => (
            key,
            property(config, key)?.replace(class, replacement(class)?),
        ),
        Cause::AuthorizerNeedsZooKeeper => (AUTHORIZER, STANDARD_AUTHORIZER.to_owned()),
        Cause::MalformedSuperUser => {
            let with_principal_type = |user: &str| {
                if user.contains(':') {
                    user.to_owned()
                } else {
                    format!("User:{user}")
                }
            };
            let mut users = super_users(config)?.into_iter().map(with_principal_type);
            (SUPER_USERS, users.join(";"))
        }
        Cause::UnroutableVoter | Cause::VotersShareAnAddress { .. } => (
            "controller.quorum.voters",
            addresses::corrected_voters(config, nodes)?,
        ),
        Cause::VoterSetsDiffer { .. } => {
            // Propose no change if a listed voter has no configuration, because its id may be a typo.
            let voters = addresses::all_voters(config, nodes);
            if !voters
                .keys()
                .all(|id| nodes.iter().any(|node| node.node_id == *id))
            {
                return None;
            }
            let mut entries = voters.iter().map(|(id, address)| format!("{id}@{address}"));
            ("controller.quorum.voters", entries.join(","))
        }
        Cause::ListenerStartsLate { listener } => {
            let mut listeners =
                items(property(config, EARLY_START)?, ',').chain([listener.as_str()]);
            (EARLY_START, listeners.join(","))
        }
        Cause::AuthorizerBlocksVotes { .. } | Cause::ClusterActionDenied { .. } => {
            (SUPER_USERS, super_users_with_controllers(config, nodes)?)
        }
        Cause::SaslMechanismNotEnabled {
            listener,
            mechanism,
        } => {
            // Only a switch to PLAIN is proposed, and only if its JAAS entry has a password: other mechanisms cannot be verified.
            let channel = Channel::named(config, listener)?;
            channel.password_entry("PLAIN")?.option("password")?;
            let can_switch_to_plain = items(channel.enabled_mechanisms(), ',')
                .any(|enabled| enabled == "PLAIN")
                && channel.client_mechanism() == mechanism;
            can_switch_to_plain.then(|| (CONTROLLER_MECHANISM, "PLAIN".to_owned()))?
        }
        _ => return None,
    })
}

/// Returns `super.users` with the principals of all controllers added, so that related problems propose the same value.
fn super_users_with_controllers(config: &ServerConfig, nodes: &[ServerConfig]) -> Option<String> {
    // A comma before `User:` was meant as a separator. Other commas belong to distinguished names.
    let configured_users = super_users(config)?
        .join(";")
        .replace(", User:", ";User:")
        .replace(",User:", ";User:");
    let mut users: Vec<String> = items(&configured_users, ';').map(str::to_owned).collect();
    for sender in nodes {
        let client = Channel::outbound(sender)?;
        let port = sender.quorum_voter(config.node_id).map(|voter| voter.port);
        let principal = client.server_side(config, port)?.principal_of(client)?;
        if is_unresolved(&principal) {
            return None;
        } else if !users.contains(&principal) {
            users.push(principal);
        }
    }
    Some(users.join(";"))
}

fn advice(cause: &Cause) -> String {
    match cause {
        Cause::MissingClass { key, release, .. } => {
            format!("remove the class from {key}, or name one that Kafka {release} contains")
        }
        Cause::AuthorizerNeedsZooKeeper => format!("set {AUTHORIZER}={STANDARD_AUTHORIZER}"),
        Cause::RemoteStorageWithoutPlugin => {
            "name the class of your RemoteStorageManager, or disable tiered storage".to_owned()
        }
        Cause::InvalidAtStart { key, expected } => format!("remove {key}, or make it {expected}"),
        Cause::VoterSetsDiffer { .. } => "list the same voters on every node".to_owned(),
        Cause::UnterminatedJaasConfig { key } => format!("add a semicolon at the end of {key}"),
        Cause::MalformedJaasConfig { key } => {
            format!("correct {key}, and put each value in double quotes")
        }
        Cause::OAuthClaimNotVerified { claim, .. } => {
            format!("set sasl.oauthbearer.expected.{claim} to the {claim} of your tokens")
        }
        Cause::UnroutableVoter | Cause::VotersShareAnAddress { .. } => {
            "give each voter its own host, or its own port, \
             at which the other controllers reach it, in controller.quorum.voters and \
             advertised.listeners"
                .to_owned()
        }
        Cause::SecurityProtocolMismatch { listener, .. } => format!(
            "give {listener} the same protocol in listener.security.protocol.map of every controller; to change the \
             protocol, first add a second controller listener to all of them"
        ),
        Cause::SaslMechanismNotEnabled {
            listener,
            mechanism,
        } => format!(
            "set {CONTROLLER_MECHANISM} to a mechanism that {listener} enables on every controller, or enable \
             {mechanism} there"
        ),
        Cause::PlainCredentialsRejected { listener } => format!(
            "add user_NAME=\"PASSWORD\" for each controller to the PLAIN sasl.jaas.config of {listener}"
        ),
        Cause::ScramBetweenControllers { .. } | Cause::UnknownScramUser { .. } => format!(
            "use mutual TLS between controllers, or set {CONTROLLER_MECHANISM} to PLAIN or GSSAPI and enable it on \
             the controller listener; the other listeners can keep SCRAM"
        ),
        Cause::ReplicationDenied { principal } => format!(
            "add {principal} to {SUPER_USERS} of the brokers, or allow it ClusterAction with kafka-acls"
        ),
        Cause::ListenerStartsLate { listener } => format!("add {listener} to {EARLY_START}"),
        Cause::MalformedSuperUser
        | Cause::AuthorizerBlocksVotes { .. }
        | Cause::ClusterActionDenied { .. } => {
            format!(
                "list the principal of every controller in {SUPER_USERS}, as User:NAME;User:NAME"
            )
        }
    }
}

impl fmt::Display for PropertyChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.value {
            Some(value) => write!(f, "set {}={value} on node {}", self.key, self.node),
            None => write!(f, "remove {} on node {}", self.key, self.node),
        }
    }
}

impl fmt::Display for Fix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fix::Advice(advice) => f.write_str(advice),
            Fix::Change(changes) => {
                f.write_str(&changes.iter().join(", "))?;
                let caution = changes.iter().find_map(PropertyChange::caution);
                caution.map_or(Ok(()), |caution| write!(f, " ({caution})"))
            }
        }
    }
}
