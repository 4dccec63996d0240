//! Checks the addresses of the voters against the listeners of the input nodes: the nodes whose files the operator supplied.

use std::collections::BTreeSet;
use std::net::IpAddr;

use config::{Listener, ProcessRole};
use engine::describe::nodes;
use itertools::Itertools as _;
use node::{AddressMatch, NodeConfig, NodeView};
use raft::Address;
use records::NodeId;
use releases::config::UnadvertisedController;
use world::Machine;

use super::assumption::Assumption;
use super::cause::Cause;
use super::connections::is_loopback;
use super::created_node::listeners_with_address;
use super::directories::VOTERS;
use super::facts::NodeFacts;
use super::finding::{Finding, RecoveryProcedure};
use super::quorum::Quorum;
use crate::configs::all_listeners;
use crate::lists::non_empty;
use crate::plan::{Edit, Plan, PlannedNode};

type VoterAddressList = [(NodeId, Address)];

pub(super) fn voter_addresses(node: NodeView<'_>) -> Vec<(NodeId, Address)> {
    let listener = node.config().controller_listener();
    let addresses = node.voters().iter().filter_map(|voter| {
        let address = voter.listeners.address(&listener)?;
        Some((voter.voter_key.id, address.clone()))
    });
    addresses.collect()
}

/// The voters that the node reads at startup, from its log or from its configuration.
pub(super) fn voters_at_start(facts: &NodeFacts, config: &NodeConfig) -> Vec<(NodeId, Address)> {
    let server = config.server();
    let Some(voters) = facts.dynamic_voters() else {
        let voters = server.quorum_voters.iter();
        return voters
            .map(|(id, endpoint)| (*id, Address::new(endpoint.host.as_str(), endpoint.port)))
            .collect();
    };
    let name = server.controller_listener_names.first();
    let addresses = voters.iter().filter_map(|voter| {
        let mut endpoints = voter.endpoints.iter();
        let endpoint = endpoints
            .find(|endpoint| name.is_some_and(|name| name.eq_ignore_ascii_case(&endpoint.name)))?;
        let address = Address::new(endpoint.host.as_str(), endpoint.port);
        Some((NodeId(voter.voter_id), address))
    });
    addresses.collect()
}

fn parse_ip(host: &str) -> Option<IpAddr> {
    match host {
        "localhost" => "127.0.0.1".parse().ok(),
        _ => host.parse().ok(),
    }
}

/// Whether a controller listener is bound to an address or advertises it. An entry in the voter set does not prove either.
fn has_address(config: &NodeConfig, address: &Address) -> bool {
    let server = config.server();
    let matches_address = |listener: &Listener| {
        let is_host = |host: &str| {
            *host == *address.host
                || parse_ip(host).is_some_and(|local| Some(local) == parse_ip(&address.host))
        };
        server.controller_listener_names.contains(&listener.name)
            && listener.port == i32::from(address.port)
            && listener.host.as_deref().is_some_and(is_host)
    };
    all_listeners(server).any(matches_address)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum AddressCheck {
    Verified,
    /// The address works only through name resolution or port forwarding that the input files do not show.
    Assumed,
    /// The voter is bound to another loopback address.
    Wrong,
}

fn check_address(config: &NodeConfig, address: &Address) -> AddressCheck {
    let mut listeners = config.server().controller_listeners();
    let listener = listeners.find(|listener| listener.port == i32::from(address.port));
    let listener = match listener {
        // The address matches the configuration, but no controller listener binds its port: assume port forwarding.
        None if config.match_address(address) != AddressMatch::No => return AddressCheck::Assumed,
        Some(listener) if !has_address(config, address) => listener,
        // Either a listener has this address, or the port is simply wrong, which `is_unreachable` and the simulation detect.
        _ => return AddressCheck::Verified,
    };
    let bound = match &listener.host {
        Some(host) if !listener.binds_all_interfaces() => parse_ip(host),
        _ => None,
    };
    match (bound, parse_ip(&address.host)) {
        (Some(local), Some(target)) if local.is_loopback() && target.is_loopback() => {
            AddressCheck::Wrong
        }
        (Some(local), target) if local.is_loopback() || target.is_some() => AddressCheck::Assumed,
        (None, Some(target)) if target.is_loopback() && listener.binds_all_interfaces() => {
            AddressCheck::Verified
        }
        _ if config.match_address(address) == AddressMatch::Exact => AddressCheck::Verified,
        _ => AddressCheck::Assumed,
    }
}

/// Whether no request to this address reaches the controller. For a sole voter, port forwarding is assumed unless the port is in use.
fn is_unreachable(config: &NodeConfig, address: &Address, voter_count: usize) -> bool {
    let is_port_in_use = config
        .server()
        .listeners
        .iter()
        .any(|listener| listener.port == i32::from(address.port));
    config.server().has_role(ProcessRole::Controller)
        && config.match_address(address) == AddressMatch::No
        && (voter_count > 1 || is_port_in_use)
}

/// The input node that has the voter's address, if the voter itself does not have it.
fn node_at_address<'a>(
    quorum: &Quorum<'a>,
    (id, address): &(NodeId, Address),
) -> Option<&'a Machine> {
    let has_it = |machine: &Machine| has_address(machine.config(), address);
    let mut machines = quorum.world.machines();
    let is_own = quorum.world.machine(*id).is_some_and(has_it);
    machines.find(|machine| !is_own && has_it(machine))
}

/// Returns the findings about wrong voter addresses, and an assumption for those that cannot be verified. `config_override` returns a
/// node's configuration if it differs from that of its machine.
pub(super) fn before_start<'a>(
    quorum: &Quorum<'a>,
    config_override: impl Fn(NodeId) -> Option<&'a NodeConfig>,
) -> (Vec<Finding>, Option<Assumption>) {
    let config = |id| config_override(id).or_else(|| Some(quorum.world.machine(id)?.config()));
    let (mut findings, mut assumed, mut is_needed_for_quorum) =
        (Vec::new(), BTreeSet::new(), false);
    let newest = quorum.newest_log().map(|facts| facts.node);
    // In a dynamic quorum only the newest log matters, because the other nodes learn the current voters from the leader.
    for facts in quorum
        .facts
        .values()
        .filter(|facts| facts.kraft_version == 0 || Some(facts.node) == newest)
    {
        let voters = config(facts.node).map_or_default(|config| voters_at_start(facts, config));
        let check_voter = |(id, address): &(NodeId, Address)| {
            config(*id).map_or(AddressCheck::Verified, |config| {
                check_address(config, address)
            })
        };
        let verified = voters
            .iter()
            .filter(|voter| check_voter(voter) == AddressCheck::Verified)
            .count();
        let lacks_verified_majority = voters.len() > 1 && verified <= voters.len() / 2;
        for voter in &voters {
            // A dynamic quorum that can elect a leader corrects a wrong address by itself, through `UPDATE_RAFT_VOTER`.
            let is_wrong = check_voter(voter) == AddressCheck::Wrong
                && (lacks_verified_majority || facts.kraft_version == 0);
            // An unreachable voter can go unnoticed in a run until it wins an election.
            let is_unreachable = facts.kraft_version == 0
                && config(voter.0)
                    .is_some_and(|local| is_unreachable(local, &voter.1, voters.len()));
            let is_wrong = is_wrong || is_unreachable;
            if is_wrong || node_at_address(quorum, voter).is_some() {
                findings.push(wrong_address_finding(quorum, facts, &voters, voter));
            } else if check_voter(voter) != AddressCheck::Verified && quorum.facts.len() > 1 {
                assumed.insert((voter.0, voter.1.to_string()));
                is_needed_for_quorum |= lacks_verified_majority;
            }
        }
    }
    let assumption = non_empty(assumed).map(|addresses| Assumption::VoterAddresses {
        addresses,
        decides_leader: is_needed_for_quorum,
    });
    (findings, assumption)
}

/// The voters that a node without a leader cannot reach. Voters that are not in the input are skipped, because they may be running.
pub(super) fn unreachable_voters(quorum: &Quorum<'_>, node: NodeView<'_>) -> Vec<Finding> {
    let voters = voter_addresses(node);
    let findings = voters.iter().filter_map(|voter| {
        if has_wrong_address(quorum, voter) {
            let facts = &quorum.facts[&node.id()];
            return Some(wrong_address_finding(quorum, facts, &voters, voter));
        }
        shared_address_finding(quorum, voter)
    });
    findings.collect()
}

/// Reports a voter whose address is its own, but leads to another node that has it too, as `localhost` does.
fn shared_address_finding(
    quorum: &Quorum<'_>,
    (id, address): &(NodeId, Address),
) -> Option<Finding> {
    quorum.world.machine(*id)?;
    let other = quorum.world.node_at_address(address, Some(*id));
    let description = format!(
        "the voter set has the address {address} for node {id}, which node {} has too: give each controller its own host in advertised.listeners",
        other.filter(|other| other != id)?
    );
    Some(Finding::new(Cause::OtherAddress, description).about(*id))
}

fn has_wrong_address(quorum: &Quorum<'_>, voter: &(NodeId, Address)) -> bool {
    let config = quorum.world.machine(voter.0).map(Machine::config);
    node_at_address(quorum, voter).is_some()
        || config.is_some_and(|config| {
            config.match_address(&voter.1) == AddressMatch::No
                || check_address(config, &voter.1) == AddressCheck::Wrong
        })
}

fn wrong_address_finding(
    quorum: &Quorum<'_>,
    source: &NodeFacts,
    voters: &VoterAddressList,
    voter: &(NodeId, Address),
) -> Finding {
    let actual_listener = node_at_address(quorum, voter).map_or_else(
        || "and no configuration given has a controller listener there".to_owned(),
        |other| format!("where node {} listens", other.id()),
    );
    let (id, address) = voter;
    let description = format!("voter {id} is expected at {address}, {actual_listener}");
    let finding = Finding::new(Cause::OtherAddress, description).about(*id);
    if quorum.is_static(source.node) && source.kraft_version == 0 {
        // If the list has an unknown id, the operator probably meant the id of the node that listens at that address.
        let intended = voters.iter().map(|voter| {
            let other =
                node_at_address(quorum, voter).filter(|_| quorum.world.machine(voter.0).is_none());
            other.map_or(voter.0, Machine::id)
        });
        let intended = intended.sorted().dedup().collect_vec();
        return finding.with_procedures(set_static_voters(quorum, voters, &intended));
    }
    finding
        .with_evidence(source.voters_location())
        .with_procedures(move_listeners(quorum, voters))
}

/// A procedure that sets `controller.quorum.voters` to `voters`; `None` if a voter has no known address.
pub(super) fn set_static_voters(
    quorum: &Quorum<'_>,
    addresses: &VoterAddressList,
    voters: &[NodeId],
) -> Option<RecoveryProcedure> {
    let address = |id: &NodeId| {
        // The name of a simulated machine must not appear in a procedure.
        let server = quorum
            .world
            .machine(*id)
            .map(|it| it.config().server().clone());
        let config = server.map(NodeConfig::on_localhost);
        let configured = config
            .as_ref()
            .and_then(|config| config.endpoints().iter().next());
        let listed = addresses.iter().find(|(voter, _)| voter == id);
        let address = configured
            .map(|(_, address)| address)
            .or(listed.map(|entry| &entry.1))?;
        Some(format!("{id}@{address}"))
    };
    let entries: Option<Vec<String>> = voters.iter().map(address).collect();
    let value = non_empty(entries?)?.join(",");
    // Keep unlisted controllers stopped: they would exit with the new list, and could form a second quorum with the old one.
    let controllers = quorum.controllers();
    let keeps_running = |id: &NodeId| voters.contains(id) || !controllers.contains(id);
    let ids = quorum.world.machines().map(Machine::id);
    let (running, others): (Vec<_>, Vec<_>) = ids.partition(keeps_running);

    let set = |id: &NodeId| Edit::set(*id, VOTERS, Some(value.clone()));
    let stops = others.iter().copied().map(Edit::KeepStopped);
    let mut title = format!("set {VOTERS}={value} on {}", nodes(&running));
    if !others.is_empty() {
        title = format!("{title} only, and keep {} stopped", nodes(&others));
    }
    let edits = running.iter().map(set).chain(stops);
    Some(RecoveryProcedure::new(title, edits))
}

/// A procedure that moves the controller listener of each unreachable voter to the address in the voters record; `None` if none of
/// them is in the input.
fn move_listeners(quorum: &Quorum<'_>, voters: &VoterAddressList) -> Option<RecoveryProcedure> {
    let (mut edits, mut title) = (Vec::new(), Vec::new());
    for voter @ (id, address) in voters {
        if has_wrong_address(quorum, voter)
            && let Some(machine) = quorum.world.machine(*id)
        {
            title.push(format!("node {id} at {address}"));
            for key in ["listeners", "advertised.listeners"] {
                let value =
                    listeners_with_address(machine.config().server(), key, &address.to_string());
                edits.extend(value.map(|value| Edit::set(*id, key, Some(value))));
            }
        }
    }
    let title = format!(
        "let the controllers be reached where the voters record says, by listeners or by DNS: {}",
        title.join(", ")
    );
    (!edits.is_empty()).then(|| RecoveryProcedure::new(title, edits))
}

/// The controllers of a static quorum that advertise their host name, which resolves locally but may not resolve on their peers.
pub(super) fn controllers_advertising_hostname(quorum: &Quorum<'_>) -> Vec<NodeId> {
    let is_affected = |machine: &&Machine| {
        let server = machine.config().server();
        let rule = machine.rules().config.unadvertised_controller;
        let listeners = server.effective_advertised_controller_listeners(rule);
        let voter = server.quorum_voter(machine.id());
        rule == UnadvertisedController::AtMachineName
            && quorum.facts.len() > 1
            && voter
                .is_some_and(|voter| !parse_ip(&voter.host).is_some_and(|host| host.is_loopback()))
            && listeners
                .first()
                .is_some_and(Listener::binds_all_interfaces)
    };
    quorum
        .world
        .machines()
        .filter(is_affected)
        .map(Machine::id)
        .collect()
}

/// Assumes that the names resolve which controllers begin to advertise once a step has removed their `controller.quorum.voters`.
pub(super) fn new_machine_names(plan: &Plan, containers: &[NodeId]) -> Option<Assumption> {
    let has_host = |config: &NodeConfig| {
        let rule = UnadvertisedController::AtItsVoterAddress;
        let listeners = config
            .server()
            .effective_advertised_controller_listeners(rule);
        listeners.first().is_none_or(|first| first.host.is_some())
    };
    let affected = plan.controllers().filter(|node| {
        let voter = node.server().quorum_voter(node.id());
        voter.is_some_and(|voter| !is_loopback(&voter.host))
            && !containers.contains(&node.id())
            && plan.starts(node).any(|(config, _)| !has_host(config))
    });
    let nodes = non_empty(affected.map(PlannedNode::id))?;
    let count = plan.controllers().count();
    (plan.nodes.len() > 1).then_some(Assumption::VoterNames {
        decides_leader: count > 1 && count - nodes.len() <= count / 2,
        nodes,
    })
}

/// The maximum number of hosts in a headline. The description lists all of them.
const MAX_LISTED_HOSTS: usize = 3;

/// Reports the host names that match no service of a Compose project, each paired with the service that was probably intended.
pub(crate) fn unknown_hosts_finding<'a>(
    unknown: impl Iterator<Item = &'a (String, String)>,
) -> Option<Finding> {
    let unknown: BTreeSet<_> = unknown.collect();
    unknown.first()?;
    let mut hosts = unknown.iter().map(|(host, _)| host).take(MAX_LISTED_HOSTS);
    let mut fixes = unknown
        .iter()
        .map(|(host, service)| format!("{service} for {host}"));
    let headline = format!("no service is named {}", hosts.join(" or "));
    let description = format!(
        "{headline}, where the nodes look for controllers: write {}; if your DNS resolves such names, add --assume {}",
        fixes.join(", "),
        Assumption::HOST_NAMES
    );
    let finding = Finding::new(Cause::OtherAddress, description).with_tag(Assumption::HOST_NAMES);
    Some(finding.with_headline(headline))
}
