//! Whether brokers can connect to each other and to the controllers. Partition replication is not simulated, so this checks the configs.

use std::net::IpAddr;

use config::preflight::{self, Cause as Rejection};
use config::{HostAndPort, Listener, ProcessRole, ServerConfig};
use node::{AddressMatch, NodeConfig};
use raft::Address;
use records::NodeId;
use releases::config::UnadvertisedController;

use super::assumption::Assumption;
use super::cause::Cause;
use super::created_node::listeners_with_address;
use super::facts::NodeFacts;
use super::finding::{Finding, RecoveryProcedure};
use super::quorum::Quorum;
use crate::plan::{Edit, Plan, Step};

/// Finds nodes that cannot connect to a peer. The `isolated` nodes, such as containers, each have their own loopback interface.
pub(super) fn findings(all: &[&ServerConfig], isolated: &[NodeId]) -> Vec<Finding> {
    let findings = all.iter().filter_map(|from| {
        let mut others = all.iter().filter(|to| to.node_id != from.node_id);
        let fact = others.find_map(|to| {
            port_conflict(from, to, isolated)
                .or_else(|| controller_rejection(from, to))
                .or_else(|| fetch_failure(from, to, isolated))
        })?;
        Some(Finding::for_node(Cause::Configuration, from.node_id, &fact))
    });
    let loopbacks = all
        .iter()
        .filter_map(|server| advertised_loopback(server, all, isolated));
    findings.chain(loopbacks).collect()
}

/// Reports a controller that advertises a loopback address to other hosts. A leader announces its advertised address, and followers use
/// that instead of the one in `controller.quorum.voters`.
fn advertised_loopback(
    server: &ServerConfig,
    all: &[&ServerConfig],
    isolated: &[NodeId],
) -> Option<Finding> {
    const KEY: &str = "advertised.listeners";
    let (id, name) = (server.node_id, server.controller_listener_names.first()?);
    let mut listeners = server.advertised_listeners.iter().flatten();
    let advertised = listeners.find(|listener| listener.name == *name)?;
    let (voter, host) = (server.quorum_voter(id)?, advertised.host.as_deref()?);
    if is_loopback(&voter.host) || !is_loopback(host) {
        return None;
    }
    // A controller that binds the same port must be on another host, or the two would conflict.
    let is_on_other_host = |other: &ServerConfig| {
        let mut listeners = other.controller_listeners();
        isolated.contains(&other.node_id)
            || are_on_different_hosts(server, other)
            || listeners.any(|listener| listener.port == advertised.port)
    };
    all.iter().find(|other| {
        other.node_id != id && other.has_role(ProcessRole::Controller) && is_on_other_host(other)
    })?;
    let description = format!(
        "advertises {name}://{host}, so its followers connect to themselves when it leads: advertise its host name from controller.quorum.voters"
    );
    let address = voter.to_string();
    let procedure = listeners_with_address(server, KEY, &address).map(|value| {
        let title = format!("advertise {name}://{address} on node {id}");
        RecoveryProcedure::new(title, [Edit::set(id, KEY, Some(value))])
    });
    let headline = "a controller advertises a loopback address to other hosts";
    let finding = Finding::for_node(Cause::Configuration, id, &description);
    Some(finding.with_headline(headline).with_procedures(procedure))
}

/// Warns of voters whose stored address is, or becomes, a loopback address in a quorum that is reached by other addresses. Without a
/// host in the listener, `add-controller` stores `localhost` (`4.4:tools/…/MetadataQuorumCommand.java`).
pub(super) fn loopback_voters(plan: &Plan, quorum: &Quorum<'_>) -> Vec<Finding> {
    if plan.servers().all(has_loopback_quorum) {
        return Vec::new();
    }
    let stored = quorum.newest_log().and_then(NodeFacts::dynamic_voters);
    let stored = stored.filter(|voters| voters.len() > 1).unwrap_or_default();
    let stored = stored.iter().filter(|voter| {
        let first = voter.endpoints.first();
        first.is_some_and(|first| is_loopback(&first.host))
    });
    let stored = stored.map(|voter| (NodeId(voter.voter_id), "is"));
    let lacks_host = |config: &NodeConfig| {
        let listeners = config
            .server()
            .effective_advertised_controller_listeners(UnadvertisedController::AtMachineName);
        listeners
            .first()
            .is_some_and(|listener| listener.host.as_deref().is_none_or(is_loopback))
    };
    let added = plan.nodes.iter().filter(|node| {
        let mut steps = plan.steps.iter().zip(plan.starts(node));
        steps.any(|(step, (config, _))| {
            matches!(step, Step::AddVoter(id) if *id == node.id()) && lacks_host(config)
        })
    });
    let voters = stored.chain(added.map(|node| (node.id(), "gets")));
    let findings = voters.map(|(id, verb)| {
        let fact = format!(
            "{verb} stored as a voter at a loopback address, where nodes on other hosts reach themselves: give its controller listener a host in advertised.listeners"
        );
        Finding::for_node(Cause::OtherAddress, id, &fact)
            .with_headline("a voter has a loopback address")
    });
    findings.collect()
}

/// Explains why controller `to` rejects broker `from` regardless of ACLs; `None` if it does not. `preflight` covers controller pairs.
fn controller_rejection(from: &ServerConfig, to: &ServerConfig) -> Option<String> {
    if from.has_role(ProcessRole::Controller) || !to.has_role(ProcessRole::Controller) {
        return None;
    }
    let port = from.quorum_voter(to.node_id).map(|voter| voter.port);
    let (why, key) = match preflight::rejection(from, to, port, None)? {
        Rejection::SecurityProtocolMismatch { expected, used, .. } => (
            format!("uses {used}, and that listener {expected}"),
            "listener.security.protocol.map",
        ),
        Rejection::SaslMechanismNotEnabled { mechanism, .. } => (
            format!("uses {mechanism}, which is not enabled there"),
            "sasl.mechanism.controller.protocol",
        ),
        Rejection::PlainCredentialsRejected { .. } => (
            "has credentials that are not listed there".to_owned(),
            "sasl.jaas.config",
        ),
        _ => return None,
    };
    Some(format!(
        "cannot connect to controller {}, because it {why}: correct {key}",
        to.node_id
    ))
}

pub(crate) fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

fn address(listener: &Listener) -> Option<String> {
    let host = listener
        .host
        .as_deref()
        .filter(|host| listener.port != 0 && !host.contains("${"))?;
    Some(format!("{}:{}", host.to_lowercase(), listener.port))
}

fn is_bound_to_loopback(server: &ServerConfig, name: &str) -> bool {
    server
        .listeners
        .iter()
        .any(|listener| listener.name == name && listener.host.as_deref().is_some_and(is_loopback))
}

fn has_loopback_quorum(server: &ServerConfig) -> bool {
    let voters = server.quorum_voters.iter().map(|(_, endpoint)| endpoint);
    let mut quorum = voters.chain(&server.quorum_bootstrap_servers).peekable();
    quorum.peek().is_some() && quorum.all(|endpoint| is_loopback(&endpoint.host))
}

/// Whether both nodes are static voters at different IP addresses.
fn are_on_different_hosts(first: &ServerConfig, other: &ServerConfig) -> bool {
    let ip = |id| {
        let ip: IpAddr = first.quorum_voter(id)?.host.parse().ok()?;
        (!ip.is_loopback()).then_some(ip)
    };
    ip(first.node_id)
        .zip(ip(other.node_id))
        .is_some_and(|(local, peer)| local != peer)
}

/// Reports nodes whose bootstrap servers match no controller. A node without static voters needs its bootstrap servers as soon as its
/// stored voters are gone or out of date.
pub(super) fn unreachable_bootstrap_servers(all: &[&NodeConfig]) -> Vec<Finding> {
    let controllers = || {
        all.iter()
            .filter(|config| config.server().has_role(ProcessRole::Controller))
    };
    let matches_a_controller = |endpoint: &HostAndPort| {
        controllers().any(|config| {
            config.match_address(&Address::new(endpoint.host.as_str(), endpoint.port))
                != AddressMatch::No
        })
    };
    let servers = all.iter().map(|config| config.server()).filter(|server| {
        let listed = &server.quorum_bootstrap_servers;
        server.quorum_voters.is_empty()
            && !listed.is_empty()
            && controllers().count() > 1
            && !listed.iter().any(matches_a_controller)
    });
    let description = "has no given controller in controller.quorum.bootstrap.servers, and may not find a new leader";
    let finding = |id| {
        Finding::for_node(Cause::OtherAddress, id, description)
            .with_tag(Assumption::VOTER_ADDRESSES)
            .with_headline("a node may not find the next leader")
    };
    servers.map(|server| finding(server.node_id)).collect()
}

/// Describes a port conflict between two nodes. Nodes that find their quorum at loopback addresses are on one machine, and so are nodes
/// that bind the same IP address.
fn port_conflict(from: &ServerConfig, to: &ServerConfig, isolated: &[NodeId]) -> Option<String> {
    let is_on_localhost =
        |server: &ServerConfig| !isolated.contains(&server.node_id) && has_loopback_quorum(server);
    let ip = |listener: &Listener| {
        let host = listener.host.as_deref()?.replace("localhost", "127.0.0.1");
        host.parse::<IpAddr>().ok()
    };
    let collide = |own: &Listener, other: &Listener| {
        let shared_ip = ip(own).filter(|addr| Some(*addr) == ip(other) && !addr.is_unspecified());
        let overlap =
            shared_ip.is_some() || own.binds_all_interfaces() || other.binds_all_interfaces();
        own.port == other.port
            && own.port != 0
            && (is_on_localhost(from) && is_on_localhost(to) && overlap
                || shared_ip.is_some_and(|ip| !ip.is_loopback()))
    };
    // Only broker listeners are checked here: `config::preflight` reports two controllers at one address.
    let is_taken = |own: &&Listener| {
        !from.controller_listener_names.contains(&own.name)
            && to.listeners.iter().any(|other| collide(own, other))
    };
    let port = from.listeners.iter().find(is_taken)?.port;
    Some(format!(
        "listens on port {port}, as another node on its machine does, so one of them exits: correct listeners"
    ))
}

/// Explains why `from` cannot fetch from `to`; `None` if it can. A follower connects to the leader's listener that has the same name as
/// the follower's inter-broker listener (`4.4:core/…/server/ReplicaManager.scala`, `applyLocalFollowersDelta`).
fn fetch_failure(from: &ServerConfig, to: &ServerConfig, isolated: &[NodeId]) -> Option<String> {
    let name = from
        .inter_broker_listener_name()
        .filter(|_| to.has_role(ProcessRole::Broker))?;
    let (local, id) = (from.advertised_broker_listener(&name)?, to.node_id);
    let Some(peer) = to.advertised_broker_listener(&name) else {
        return Some(format!(
            "cannot replicate from broker {id}, which advertises no listener {name}: correct inter.broker.listener.name"
        ));
    };
    if local.security_protocol != peer.security_protocol {
        let (used, expected) = (local.security_protocol, peer.security_protocol);
        return Some(format!(
            "cannot replicate from broker {id}, because its listener {name} uses {used}, and that of broker {id} {expected}: correct listener.security.protocol.map"
        ));
    }
    if isolated.contains(&id) && is_bound_to_loopback(to, &name) {
        return Some(format!(
            "cannot replicate from broker {id}, whose listener {name} is bound to the loopback interface of its container: leave the host empty in listeners"
        ));
    }
    let endpoint = address(peer)?;
    let controller_addrs = to.controller_listeners().filter_map(address);
    let voter = to
        .quorum_voter(id)
        .map(|voter| format!("{}:{}", voter.host.to_lowercase(), voter.port));
    if controller_addrs.chain(voter).any(|taken| taken == endpoint)
        && to
            .controller_listeners()
            .any(|listener| listener.port == peer.port)
    {
        return Some(format!(
            "cannot replicate from broker {id}, which advertises {name} at its controller listener, {endpoint}: correct advertised.listeners"
        ));
    }
    let loops_back = address(local).as_ref() == Some(&endpoint)
        || (isolated.contains(&from.node_id) || are_on_different_hosts(from, to))
            && peer.host.as_deref().is_some_and(is_loopback);
    loops_back.then(|| format!("cannot replicate, because another broker advertises its listener {name} at an address that leads back to this node: give each broker its own address in advertised.listeners"))
}

/// Assumes port forwarding for brokers that advertise an address at which they do not listen, or a loopback address in a cluster that
/// spans several hosts.
pub(super) fn port_forwarding_assumption(all: &[&ServerConfig]) -> Option<Assumption> {
    let brokers = all
        .iter()
        .filter(|server| server.has_role(ProcessRole::Broker));
    let addresses = brokers.clone().filter_map(|server| {
        let advertised =
            server.advertised_broker_listener(&server.inter_broker_listener_name()?)?;
        let bound = server
            .listeners
            .iter()
            .find(|listener| listener.name == advertised.name)?;
        let advertises_loopback = is_loopback(advertised.host.as_deref()?);
        let is_uncertain = if advertises_loopback {
            !has_loopback_quorum(server)
        } else {
            is_bound_to_loopback(server, &bound.name)
        };
        (bound.port != advertised.port || is_uncertain)
            .then_some((server.node_id, address(advertised)?))
    });
    let addresses: Vec<_> = addresses.collect();
    (brokers.count() > 1 && !addresses.is_empty())
        .then_some(Assumption::BrokerAddresses { addresses })
}
