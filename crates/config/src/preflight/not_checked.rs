//! Lists the external dependencies of a configuration, such as key stores and plug-ins, that preflight cannot verify.

use std::collections::BTreeSet;

use records::NodeId;
use releases::classes::{STANDARD_AUTHORIZER, releases_with};
use releases::split_listener_prefix;

use super::lines::{is_unresolved, items};
use super::security::{Channel, has_standard_authorizer};
use super::{classes, has_unknown_principal};
use crate::{ProcessRole, ServerConfig};

/// Something that can make a real node fail, and that the simulation assumes to work.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr, thiserror::Error)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum NotChecked {
    #[error("the broker half of a combined node")]
    BrokerHalf,
    /// Key stores, certificates and host name verification.
    #[error("TLS keys and certificates of the listener {listener}")]
    Tls { listener: String },
    /// JAAS files, passwords and identity providers.
    #[error("SASL credentials and JAAS files of the listener {listener}")]
    SaslCredentials { listener: String },
    /// The node's principal or `super.users` cannot be derived from the properties.
    #[error("whether the principals of the nodes are in super.users")]
    ControllerPrincipal,
    /// Port forwarding, which is needed if a controller is addressed at a port on which it does not listen.
    #[error(
        "whether port {port} is forwarded to node {node}, which has no controller listener on it"
    )]
    PortMapping { node: NodeId, port: i32 },
    /// A class that the simulation does not run.
    #[error("the plug-in class {class}")]
    PluginClass { class: String },
    /// The JVM's list of allowed OAuth endpoints (`4.4:docs/getting-started/upgrade.md`).
    #[error(
        "whether the system property org.apache.kafka.sasl.oauthbearer.allowed.urls lists the OAuth endpoints, as Kafka 4.0 and later require"
    )]
    #[strum(serialize = "oauth-allowed-urls")]
    OAuthAllowedUrls,
    /// A value that refers to a variable or a config provider.
    #[error("the unresolved value of {key}")]
    UnresolvedValue { key: String },
}

/// Returns the unverified assumptions about one node, sorted and without duplicates.
pub fn not_checked(config: &ServerConfig) -> Vec<NotChecked> {
    let mut assumptions = BTreeSet::new();
    if config.has_role(ProcessRole::Broker) {
        assumptions.insert(NotChecked::BrokerHalf);
    }
    let node = config.node_id;
    let advertised = config
        .advertised_listeners
        .iter()
        .flatten()
        .filter(|listener| config.controller_listener_names.contains(&listener.name));
    let voter_port = config.quorum_voter(node).map(|voter| i32::from(voter.port));
    for port in advertised.map(|listener| listener.port).chain(voter_port) {
        let mut listeners = config.controller_listeners();
        if listeners.all(|listener| listener.port != port) {
            assumptions.insert(NotChecked::PortMapping { node, port });
        }
    }
    let mut plugins: Vec<&str> = classes::loaded_classes(config)
        .map(|(_, class)| class)
        .collect();
    for channel in Channel::all(config) {
        let listener = channel.listener.name.clone();
        if channel.listener.security_protocol.ends_with("SSL") {
            let listener = listener.clone();
            assumptions.insert(NotChecked::Tls { listener });
        }
        if channel.uses_sasl() {
            assumptions.insert(NotChecked::SaslCredentials { listener });
            let mechanisms = items(channel.enabled_mechanisms(), ',');
            let modules =
                mechanisms.filter_map(|mechanism| Some(channel.jaas(mechanism).ok()?.module));
            // Report only names that end in `LoginModule`, because the first word of a malformed entry could be part of a secret.
            plugins.extend(modules.filter(|module| {
                module.ends_with("LoginModule") && releases_with(module).is_none()
            }));
        }
    }
    plugins.retain(|class| *class != STANDARD_AUTHORIZER && classes::is_class_name(class));
    assumptions.extend(plugins.into_iter().map(|class| NotChecked::PluginClass {
        class: class.to_owned(),
    }));
    let broker_principal =
        Channel::inter_broker(config).map(|channel| channel.principal_of(channel));
    if has_unknown_principal(config)
        || has_standard_authorizer(config) && broker_principal == Some(None)
    {
        assumptions.insert(NotChecked::ControllerPrincipal);
    }
    for (key, value) in &config.lines {
        if let "sasl.oauthbearer.jwks.endpoint.url" | "sasl.oauthbearer.token.endpoint.url" =
            split_listener_prefix(key).1
        {
            assumptions.insert(NotChecked::OAuthAllowedUrls);
        }
        if is_unresolved(value) {
            assumptions.insert(NotChecked::UnresolvedValue { key: key.clone() });
        }
    }
    assumptions.into_iter().collect()
}

impl NotChecked {
    /// A stable, machine-readable name.
    pub fn name(&self) -> &'static str {
        self.into()
    }
}
