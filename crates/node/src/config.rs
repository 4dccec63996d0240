use config::{ConfigError, Listener, ServerConfig};
use raft::{Address, Endpoints, ListenerName};
use records::NodeId;
use releases::Rules;
use releases::config::UnadvertisedController;

/// The configuration of a node, with some values derived from it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeConfig {
    server: ServerConfig,
    /// The name of the machine, which a listener without a host advertises.
    machine_name: String,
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
    /// Derives the node's endpoints from its server configuration. Its machine has the name `machine-ID`.
    pub fn new(server: ServerConfig) -> Self {
        let name = format!("machine-{}", server.node_id);
        Self::on_machine(server, name)
    }

    /// Like [`Self::new`], for a node that shares its machine with its peers.
    pub fn on_localhost(server: ServerConfig) -> Self {
        Self::on_machine(server, LOCALHOST.to_owned())
    }

    fn on_machine(server: ServerConfig, machine_name: String) -> Self {
        // An unadvertised listener is reached at the node's address in `controller.quorum.voters`, whatever the controller registers.
        let listeners = server
            .effective_advertised_controller_listeners(UnadvertisedController::AtItsVoterAddress);
        let endpoints = Endpoints::in_order(listeners.iter().map(|listener| {
            (
                ListenerName::normalised(&listener.name),
                address_of(listener, &machine_name),
            )
        }));
        let first_listener = server.controller_listener_names.first();
        let controller_listener = first_listener.map_or("CONTROLLER", String::as_str);
        NodeConfig {
            controller_listener: ListenerName::normalised(controller_listener),
            server,
            machine_name,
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
        let config = Self::on_machine(server, self.machine_name.clone());
        let config = config.with_advertised(self.advertised);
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
            && advertised
                .any(|listener| self.is_at(&address_of(listener, &self.machine_name), address))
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
        if is_voter_address
            || self
                .endpoints
                .iter()
                .any(|(_, own)| self.is_at(own, address))
        {
            AddressMatch::Exact
        } else if first.binds_all_interfaces() || listeners.any(Listener::binds_all_interfaces) {
            AddressMatch::AnyHostAtPort
        } else {
            AddressMatch::OtherHostAtPort
        }
    }

    /// Whether `address` is one of the node's own. Every machine is also `localhost`, so a voter set with that host finds only one.
    fn is_at(&self, own: &Address, address: &Address) -> bool {
        own == address
            || own.port == address.port
                && *own.host == *self.machine_name
                && &*address.host == LOCALHOST
    }

    /// The endpoint that the node registers for a listener.
    pub(crate) fn endpoint_of(&self, listener: Listener) -> quorum_controller::Endpoint {
        quorum_controller::Endpoint {
            port: port_of(&listener),
            security_protocol: security_protocol_id(listener.security_protocol),
            host: listener.host.unwrap_or_else(|| self.machine_name.clone()),
            name: listener.name,
        }
    }
}

const LOCALHOST: &str = "localhost";

/// Kafka replaces a missing host with the canonical name of the machine (`withWildcardHostnamesResolved` in
/// `ListenerInfo` of 4.4.0, commit 1156b2752a).
fn address_of(listener: &Listener, machine_name: &str) -> Address {
    let host = listener.host.as_deref().unwrap_or(machine_name);
    Address::new(host, port_of(listener))
}

/// Returns 0 for an invalid port, which is rejected at startup anyway.
pub(crate) fn port_of(listener: &Listener) -> u16 {
    u16::try_from(listener.port).unwrap_or(0)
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
