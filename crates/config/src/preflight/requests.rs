//! Decides from their configurations whether a controller or broker accepts the requests of another node.

use super::lines::{is_unresolved, items, property};
use super::security::{Channel, EARLY_START, SERVER_HANDLER, has_standard_authorizer, super_users};
use super::{Cause, addresses};
use crate::ServerConfig;

/// The credentials and ACLs that a controller has loaded once it has caught up with a leader.
pub trait LoadedMetadata {
    /// Whether `user` has a SCRAM credential. `mechanism` is 1 for SCRAM-SHA-256, and 2 for SCRAM-SHA-512.
    fn has_scram_credential(&self, mechanism: i8, user: &str) -> bool;
    /// Looks up whether the ACLs allow `principal` the `ClusterAction` operation.
    fn cluster_action(&self, principal: &str) -> AclMatch;
}

/// The result of looking up an action in the ACLs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AclMatch {
    /// The action is allowed, at least from some hosts.
    Allowed,
    /// The resource has ACLs, and they do not allow the action.
    Denied,
    /// The resource has no ACLs.
    NoAcls,
}

/// A cheap pre-check: whether [`rejection`] can return a cause with this node as sender or receiver.
pub fn may_reject(config: &ServerConfig) -> bool {
    has_standard_authorizer(config)
        || config
            .controller_listeners()
            .chain(&config.controller_channel())
            .any(|listener| listener.security_protocol != "PLAINTEXT")
        || config
            .quorum_voters
            .iter()
            .any(|(voter, _)| addresses::self_connection_cause(config, *voter).is_some())
}

/// Whether a controller's authorizer needs to find its peers in `super.users`, and the properties do not show that it does.
#[doc(hidden)]
pub fn has_unknown_principal(config: &ServerConfig) -> bool {
    let principal = Channel::outbound(config).and_then(|channel| channel.principal_of(channel));
    has_standard_authorizer(config) && principal.and(super_users(config)).is_none()
}

/// Why a request from `sender` to `port` of `receiver` fails; `None` if it is accepted. `metadata` is `None` until the receiver has
/// caught up.
pub fn rejection(
    sender: &ServerConfig,
    receiver: &ServerConfig,
    port: Option<u16>,
    metadata: Option<&dyn LoadedMetadata>,
) -> Option<Cause> {
    addresses::self_connection_cause(sender, receiver.node_id)
        .or_else(|| security_rejection(sender, receiver, port, metadata))
}

pub(super) fn security_rejection(
    sender: &ServerConfig,
    receiver: &ServerConfig,
    port: Option<u16>,
    metadata: Option<&dyn LoadedMetadata>,
) -> Option<Cause> {
    let listener = &sender.controller_channel()?;
    let client = Channel {
        config: sender,
        listener,
    };
    let server = client.server_side(receiver, port)?;
    let [used, expected] = [client, server].map(|channel| channel.listener.security_protocol);
    if used != expected {
        let listener = server.listener.name.clone();
        return Some(Cause::SecurityProtocolMismatch {
            listener,
            expected,
            used,
        });
    }
    authentication_failure(client, server, metadata)
        .or_else(|| late_listener_failure(server).filter(|_| metadata.is_none()))
        .or_else(|| authorization_failure(client, server, metadata))
}

/// Why `leader` denies the fetches of `follower`, which need `ClusterAction` (`4.4:core/…/server/KafkaApis.scala`, `handleFetchRequest`).
pub(super) fn replication_rejection(
    follower: &ServerConfig,
    leader: &ServerConfig,
    metadata: Option<&dyn LoadedMetadata>,
) -> Option<Cause> {
    let client = Channel::inter_broker(follower).filter(|_| follower.node_id != leader.node_id)?;
    let server = Channel::named(leader, &client.listener.name)?;
    match authorization_failure(client, server, Some(metadata?))? {
        Cause::ClusterActionDenied { principal } => Some(Cause::ReplicationDenied { principal }),
        _ => None,
    }
}

/// Checks SASL authentication. See `4.4:clients/…/common/network/SaslChannelBuilder.java`, `createServerCallbackHandlers`.
fn authentication_failure(
    client: Channel<'_>,
    server: Channel<'_>,
    metadata: Option<&dyn LoadedMetadata>,
) -> Option<Cause> {
    if !server.uses_sasl() || is_unresolved(client.client_mechanism()) {
        return None;
    }
    let listener = server.listener.name.clone();
    let mechanism = client.client_mechanism().to_owned();
    if !items(server.enabled_mechanisms(), ',')
        .any(|enabled| enabled == mechanism || is_unresolved(enabled))
    {
        return Some(Cause::SaslMechanismNotEnabled {
            listener,
            mechanism,
        });
    }
    // A custom callback handler has its own source of credentials, so assume that it accepts the client.
    let handler = server.mechanism_property(&mechanism, SERVER_HANDLER);
    if handler.is_some() {
        return None;
    }
    let scram_id = match mechanism.as_str() {
        "SCRAM-SHA-256" => 1,
        "SCRAM-SHA-512" => 2,
        "PLAIN" => {
            let jaas = server.password_entry(&mechanism)?;
            let user = client.credential("username")?;
            let is_accepted = jaas.accepts(user, client.credential("password"))?;
            return (!is_accepted).then_some(Cause::PlainCredentialsRejected { listener });
        }
        _ => return None,
    };
    // SCRAM credentials come only from the metadata log, via `ScramPublisher` (`4.4:core/…/server/ControllerServer.scala`).
    let Some(metadata) = metadata else {
        return Some(Cause::ScramBetweenControllers { mechanism });
    };
    let user = client.credential("username")?;
    let is_known = is_unresolved(user) || metadata.has_scram_credential(scram_id, user);
    (!is_known).then_some(Cause::UnknownScramUser { mechanism })
}

/// Detects a listener that opens only once the ACLs are loaded. See `4.4:metadata/…/authorizer/StandardAuthorizer.java`, `start`.
fn late_listener_failure(server: Channel<'_>) -> Option<Cause> {
    let listener = &server.listener.name;
    let is_early = items(property(server.config, EARLY_START)?, ',').any(|name| name == listener);
    (has_standard_authorizer(server.config) && !is_early).then(|| Cause::ListenerStartsLate {
        listener: listener.clone(),
    })
}

/// Checks super users and ACLs. See `4.4:metadata/…/authorizer/StandardAuthorizerData.java`, `authorize`.
fn authorization_failure(
    client: Channel<'_>,
    server: Channel<'_>,
    metadata: Option<&dyn LoadedMetadata>,
) -> Option<Cause> {
    let mut super_users = super_users(server.config)?.into_iter();
    if super_users.any(|user| server.may_assign(client, user)) {
        return None;
    }
    let principal = server.principal_of(client);
    let Some(metadata) = metadata else {
        return Some(Cause::AuthorizerBlocksVotes { principal });
    };
    let principal = principal?;
    let is_allowed = match metadata.cluster_action(&principal) {
        AclMatch::Allowed => true,
        // The ACLs cannot be searched for a pseudonym.
        AclMatch::Denied => is_unresolved(&principal),
        AclMatch::NoAcls => property(server.config, "allow.everyone.if.no.acl.found")
            .is_some_and(|value| value.eq_ignore_ascii_case("true") || is_unresolved(value)),
    };
    (!is_allowed).then_some(Cause::ClusterActionDenied { principal })
}
