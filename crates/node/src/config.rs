use config::{ConfigError, Listener, ServerConfig};
use raft::{Address, Endpoints, ListenerName};
use records::NodeId;
use releases::Rules;
use releases::config::UnadvertisedController;

/// The configuration of a node, with some values derived from it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeConfig {
    server: ServerConfig,
    endpoints: Endpoints,
    controller_listener: ListenerName,
    advertised: AdvertisedRouting,
    small_appends: Option<u32>,
}

/// Determines which addresses in `advertised.listeners` are routed to the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AdvertisedRouting {
    /// An advertised address is reachable only if the node listens on its port.
    WhereItListens,
    /// Every advertised address is reachable, as if port forwarding (NAT, Docker) were set up for it.
    AlsoMapped,
}

/// How closely an address matches a node's controller listeners.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AddressMatch {
    /// No controller listener uses this port.
    No,
    /// The node listens on this port, but with another host name. Both names may mean the same host.
    OtherHostAtPort,
    /// The node binds this port on all interfaces, so its host names are unknown.
    AnyHostAtPort,
    /// Host and port are the same.
    Exact,
}

impl NodeConfig {
    /// Derives the node's endpoints from its server configuration.
    pub fn new(server: ServerConfig) -> Self {
        // An unadvertised listener is reached at the node's address in `controller.quorum.voters`, whatever the controller registers.
        let listeners = server
            .effective_advertised_controller_listeners(UnadvertisedController::AtItsVoterAddress);
        let endpoints = Endpoints::in_order(listeners.iter().map(|listener| {
            (
                ListenerName::normalised(&listener.name),
                address_of(listener),
            )
        }));
        let first_listener = server.controller_listener_names.first();
        let controller_listener = first_listener.map_or("CONTROLLER", String::as_str);
        NodeConfig {
            controller_listener: ListenerName::normalised(controller_listener),
            server,
            endpoints,
            advertised: AdvertisedRouting::WhereItListens,
            small_appends: None,
        }
    }

    /// Sets which advertised addresses are reachable.
    #[must_use]
    pub fn with_advertised(self, advertised: AdvertisedRouting) -> Self {
        NodeConfig { advertised, ..self }
    }

    /// Makes the controller split a transaction into batches of `small_appends` records. Kafka splits only above 10,000 records.
    #[must_use]
    pub fn with_small_appends(self, small_appends: Option<u32>) -> Self {
        NodeConfig {
            small_appends,
            ..self
        }
    }

    /// The records per batch set by [`Self::with_small_appends`]; `None` for Kafka's behaviour.
    pub fn small_appends(&self) -> Option<u32> {
        self.small_appends
    }

    /// Parses the configuration again, as the release with these `rules` would.
    pub fn reparse_with(&self, rules: &Rules) -> Result<NodeConfig, ConfigError> {
        let server = self.server.reparse_with(rules)?;
        let config = NodeConfig::new(server).with_advertised(self.advertised);
        Ok(config.with_small_appends(self.small_appends))
    }

    /// The content of `server.properties`.
    pub fn server(&self) -> &ServerConfig {
        &self.server
    }

    pub fn node_id(&self) -> NodeId {
        self.server.node_id
    }

    /// The addresses at which other controllers can reach this one.
    pub fn endpoints(&self) -> &Endpoints {
        &self.endpoints
    }

    /// The first of `controller.listener.names`.
    pub fn controller_listener(&self) -> ListenerName {
        self.controller_listener.clone()
    }

    /// Matches `address` against the controller listeners and, depending on [`AdvertisedRouting`], their advertised addresses.
    pub fn match_address(&self, address: &Address) -> AddressMatch {
        // Only controller listeners count, because a broker listener does not serve raft requests.
        let is_controller = |listener: &&Listener| {
            let mut names = self.server.controller_listener_names.iter();
            names.any(|name| name.eq_ignore_ascii_case(&listener.name))
        };
        let mut advertised = self
            .server
            .advertised_listeners
            .iter()
            .flatten()
            .filter(is_controller);
        if self.advertised == AdvertisedRouting::AlsoMapped
            && advertised.any(|listener| address_of(listener) == *address)
        {
            return AddressMatch::Exact;
        }
        let has_port = |listener: &&Listener| listener.port == i32::from(address.port);
        let mut listeners = self.server.controller_listeners().filter(has_port);
        let Some(first) = listeners.next() else {
            return AddressMatch::No;
        };
        let voter = self.server.quorum_voter(self.server.node_id);
        let is_voter_address =
            voter.is_some_and(|voter| voter.host == *address.host && voter.port == address.port);
        if is_voter_address || self.endpoints.iter().any(|(_, local)| local == address) {
            AddressMatch::Exact
        } else if first.binds_all_interfaces() || listeners.any(Listener::binds_all_interfaces) {
            AddressMatch::AnyHostAtPort
        } else {
            AddressMatch::OtherHostAtPort
        }
    }
}

/// The host name of every simulated machine, which a listener without a host advertises.
pub(crate) const DEFAULT_HOST: &str = "localhost";

fn address_of(listener: &Listener) -> Address {
    Address::new(
        listener.host.as_deref().unwrap_or(DEFAULT_HOST),
        port_of(listener),
    )
}

/// Returns 0 for an invalid port, which is rejected at startup anyway.
pub(crate) fn port_of(listener: &Listener) -> u16 {
    u16::try_from(listener.port).unwrap_or(0)
}

pub(crate) fn endpoint_of(listener: Listener) -> quorum_controller::Endpoint {
    quorum_controller::Endpoint {
        port: port_of(&listener),
        security_protocol: security_protocol_id(listener.security_protocol),
        host: listener.host.unwrap_or_else(|| DEFAULT_HOST.to_owned()),
        name: listener.name,
    }
}

/// The wire id of a security protocol (`4.4:clients/…/common/security/auth/SecurityProtocol.java`).
fn security_protocol_id(name: &str) -> i16 {
    match name {
        "SSL" => 1,
        "SASL_PLAINTEXT" => 2,
        "SASL_SSL" => 3,
        _ => 0,
    }
}
