//! The security settings of a listener, and those of the authorizer.

use releases::classes::{DEFAULT_PRINCIPAL_BUILDER, STANDARD_AUTHORIZER};

use super::jaas::{JaasEntry, JaasError, is_same_user};
use super::lines::{is_unresolved, items, property};
use crate::{Listener, ServerConfig};

pub(super) const AUTHORIZER: &str = "authorizer.class.name";
pub(super) const SUPER_USERS: &str = "super.users";
pub(super) const EARLY_START: &str = "early.start.listeners";
pub(super) const CONTROLLER_MECHANISM: &str = "sasl.mechanism.controller.protocol";
pub(super) const JAAS_CONFIG: &str = "sasl.jaas.config";
pub(super) const SERVER_HANDLER: &str = "sasl.server.callback.handler.class";
pub(super) const ANONYMOUS: &str = "User:ANONYMOUS";
const DEFAULT_MECHANISM: &str = "GSSAPI";
const PASSWORD_MODULES: [&str; 2] = [
    "org.apache.kafka.common.security.plain.PlainLoginModule",
    "org.apache.kafka.common.security.scram.ScramLoginModule",
];

/// The effective security properties of one listener (`4.4:clients/…/common/network/ChannelBuilders.java`).
#[derive(Clone, Copy)]
pub(super) struct Channel<'a> {
    pub(super) config: &'a ServerConfig,
    pub(super) listener: &'a Listener,
}

impl<'a> Channel<'a> {
    pub(super) fn all(config: &'a ServerConfig) -> impl Iterator<Item = Self> {
        config
            .listeners
            .iter()
            .map(move |listener| Channel { config, listener })
    }

    pub(super) fn named(config: &'a ServerConfig, name: &str) -> Option<Self> {
        Self::all(config).find(|channel| channel.listener.name == name)
    }

    /// The first controller listener, whose settings apply to outgoing connections to controllers
    /// (`4.0:core/…/raft/RaftManager.scala`, `buildNetworkClient`).
    pub(super) fn outbound(config: &'a ServerConfig) -> Option<Self> {
        Self::named(config, config.controller_listener_names.first()?)
    }

    pub(super) fn inter_broker(config: &'a ServerConfig) -> Option<Self> {
        Self::named(config, &config.inter_broker_listener_name()?)
    }

    /// The other end of this channel: the controller listener of `receiver` on `port`, or else its listener with the same name.
    pub(super) fn server_side(self, receiver: &'a ServerConfig, port: Option<u16>) -> Option<Self> {
        let mut listeners = receiver.controller_listeners();
        let listener = listeners.find(|listener| Some(listener.port) == port.map(i32::from));
        Self::named(receiver, &listener.unwrap_or(self.listener).name)
    }

    pub(super) fn uses_sasl(self) -> bool {
        self.listener.security_protocol.starts_with("SASL")
    }

    /// Returns `key` with this listener's prefix: `listener.name.NAME.KEY`.
    pub(super) fn prefixed_key(self, key: &str) -> String {
        format!("listener.name.{}.{key}", self.listener.name.to_lowercase())
    }

    /// Returns `listener.name.NAME.MECHANISM.KEY`.
    pub(super) fn mechanism_key(self, mechanism: &str, key: &str) -> String {
        self.prefixed_key(&format!("{}.{key}", mechanism.to_lowercase()))
    }

    /// The listener-prefixed value of `key`, or else the server-wide value.
    pub(super) fn get(self, key: &str) -> Option<&'a str> {
        property(self.config, &self.prefixed_key(key)).or_else(|| property(self.config, key))
    }

    /// The value of `listener.name.NAME.MECHANISM.KEY`. Unlike [`Self::get`], it has no server-wide fallback.
    pub(super) fn mechanism_property(self, mechanism: &str, key: &str) -> Option<&'a str> {
        property(self.config, &self.mechanism_key(mechanism, key))
    }

    /// The mechanisms that the listener offers, separated by commas.
    pub(super) fn enabled_mechanisms(self) -> &'a str {
        self.get("sasl.enabled.mechanisms")
            .unwrap_or(DEFAULT_MECHANISM)
    }

    /// The SASL mechanism for outgoing controller or inter-broker connections, depending on the listener.
    pub(super) fn client_mechanism(self) -> &'a str {
        let key = if self.config.is_controller_listener(self.listener) {
            CONTROLLER_MECHANISM
        } else {
            "sasl.mechanism.inter.broker.protocol"
        };
        property(self.config, key).unwrap_or(DEFAULT_MECHANISM)
    }

    pub(super) fn jaas(self, mechanism: &str) -> Result<JaasEntry<'a>, JaasError> {
        let text = self.mechanism_property(mechanism, JAAS_CONFIG);
        JaasEntry::parse(text.ok_or(JaasError::Unknown)?)
    }

    /// The JAAS entry, if it uses Kafka's PLAIN or SCRAM login module.
    pub(super) fn password_entry(self, mechanism: &str) -> Option<JaasEntry<'a>> {
        let entry = self.jaas(mechanism).ok();
        entry.filter(|entry| PASSWORD_MODULES.contains(&entry.module))
    }

    /// The `username` or `password` with which this node connects; `None` if it is unknown, or a plug-in or token may replace it.
    pub(super) fn credential(self, option: &str) -> Option<&'a str> {
        let mechanism = self.client_mechanism();
        let is_set = |key: &&str| {
            self.get(key)
                .or(self.mechanism_property(mechanism, key))
                .is_some()
        };
        let entry = self.password_entry(mechanism)?;
        let is_replaced = ["sasl.client.callback.handler.class", "sasl.login.class"]
            .iter()
            .any(is_set)
            || entry.options.contains_key("tokenauth");
        entry.option(option).filter(|_| !is_replaced)
    }

    /// The principal that this listener assigns to `client`; `None` if the properties do not determine it
    /// (`4.4:clients/…/authenticator/DefaultKafkaPrincipalBuilder.java`).
    pub(super) fn principal_of(self, client: Channel<'_>) -> Option<String> {
        if self.has_custom_principals() {
            return None;
        }
        if self.uses_sasl() {
            return Some(format!("User:{}", client.credential("username")?));
        }
        let may_get_certificate = self.listener.security_protocol == "SSL"
            && (self
                .get("ssl.client.auth")
                .is_some_and(|auth| !auth.eq_ignore_ascii_case("none"))
                || self.get("ssl.engine.factory.class").is_some());
        (!may_get_certificate).then(|| ANONYMOUS.to_owned())
    }

    fn has_custom_principals(self) -> bool {
        let builder = self.get("principal.builder.class");
        builder.is_some_and(|class| class != DEFAULT_PRINCIPAL_BUILDER)
    }

    /// Whether this listener may give `client` the principal `entry` of `super.users`, which has no wildcards.
    pub(super) fn may_assign(self, client: Channel<'_>, entry: &str) -> bool {
        let name = entry.strip_prefix("User:");
        if let Some(principal) = self.principal_of(client) {
            let names = name.zip(principal.strip_prefix("User:"));
            return names.is_some_and(|(listed, actual)| is_same_user(listed, actual));
        }
        let is_mapped = self.uses_sasl()
            || self
                .get("ssl.principal.mapping.rules")
                .is_some_and(|rules| rules != "DEFAULT");
        let needs_certificate = self.get("ssl.engine.factory.class").is_none()
            && self
                .get("ssl.client.auth")
                .is_some_and(|auth| auth.eq_ignore_ascii_case("required"));
        match name {
            Some("*") => false,
            _ if self.has_custom_principals() => true,
            // The principal of a certificate is its distinguished name.
            Some(name) => {
                is_mapped || name.contains('=') || entry == ANONYMOUS && !needs_certificate
            }
            None => false,
        }
    }
}

pub(super) fn has_standard_authorizer(config: &ServerConfig) -> bool {
    property(config, AUTHORIZER) == Some(STANDARD_AUTHORIZER)
}

/// The super users of `StandardAuthorizer`; `None` without this authorizer, or if they are unknown.
pub(super) fn super_users(config: &ServerConfig) -> Option<Vec<&str>> {
    let users = property(config, SUPER_USERS).unwrap_or("");
    (has_standard_authorizer(config) && !is_unresolved(users)).then(|| items(users, ';').collect())
}
