//! Detects voters that share an address, and voter lists that disagree.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use records::NodeId;
use releases::config::UnadvertisedController;

use super::Cause;
use crate::{HostAndPort, ServerConfig};

fn is_localhost(host: &str) -> bool {
    host == "127.0.0.1" || host.eq_ignore_ascii_case("localhost")
}

fn is_same_address(left: &HostAndPort, right: &HostAndPort) -> bool {
    left.port == right.port
        && (left.host.eq_ignore_ascii_case(&right.host)
            || is_localhost(&left.host) && is_localhost(&right.host))
}

/// The controller address that a node advertises or binds; `None` if its listener has no host or no fixed port.
fn controller_address(config: &ServerConfig) -> Option<HostAndPort> {
    let listeners =
        config.effective_advertised_controller_listeners(UnadvertisedController::AtMachineName);
    let listener = listeners.into_iter().next()?;
    let port = u16::try_from(listener.port)
        .ok()
        .filter(|port| *port != 0)?;
    Some(HostAndPort {
        host: listener.host?,
        port,
    })
}

/// Reports a collision if more than one of `voters` has `address`.
fn collision(voters: &[(NodeId, HostAndPort)], address: &HostAndPort) -> Option<Cause> {
    let mut colliding_voters: Vec<_> = voters
        .iter()
        .filter(|(_, other)| is_same_address(address, other))
        .collect();
    colliding_voters.sort();
    (colliding_voters.len() > 1).then(|| Cause::VotersShareAnAddress {
        voters: colliding_voters.iter().map(|(id, _)| *id).collect(),
        address: colliding_voters[0].1.clone(),
    })
}

/// Finds static voters that share an address or, in a dynamic quorum, nodes that share this node's advertised address.
pub(super) fn collisions(config: &ServerConfig, nodes: &[ServerConfig]) -> Vec<Cause> {
    let voters = &config.quorum_voters;
    if !voters.is_empty() {
        return voters
            .iter()
            .filter_map(|(_, address)| collision(voters, address))
            .collect();
    }
    let advertised = nodes
        .iter()
        .filter_map(|node| Some((node.node_id, controller_address(node)?)));
    let advertised: Vec<_> = advertised.collect();
    let cause = controller_address(config).and_then(|address| collision(&advertised, &address));
    cause.into_iter().collect()
}

/// The collision that makes `sender` connect to itself instead of `voter`.
pub(super) fn self_connection_cause(sender: &ServerConfig, voter: NodeId) -> Option<Cause> {
    let sender_address = sender.quorum_voter(sender.node_id)?;
    let address = sender.quorum_voter(voter)?;
    let reaches_itself = voter != sender.node_id
        && is_same_address(sender_address, address)
        && is_localhost(&sender_address.host)
        && sender.controller_listeners().any(|listener| {
            listener.port == i32::from(sender_address.port)
                && (listener.binds_all_interfaces()
                    || listener.host.as_deref().is_some_and(is_localhost))
        });
    reaches_itself.then(|| collision(&sender.quorum_voters, sender_address))?
}

/// `controller.quorum.voters` with each wildcard or duplicate address replaced by the one in that voter's listeners; `None` if a
/// replacement is unknown, the result still has duplicates, or there are no static voters.
pub(super) fn corrected_voters(config: &ServerConfig, nodes: &[ServerConfig]) -> Option<String> {
    let mut voters = config.quorum_voters.clone();
    for (id, address) in &mut voters {
        if address.host == "0.0.0.0" || collision(&config.quorum_voters, address).is_some() {
            *address = controller_address(nodes.iter().find(|node| node.node_id == *id)?)?;
        }
    }
    let is_distinct = voters
        .iter()
        .all(|(_, address)| collision(&voters, address).is_none());
    let mut entries = voters.iter().map(|(id, address)| format!("{id}@{address}"));
    (is_distinct && !voters.is_empty()).then(|| entries.join(","))
}

/// The union of all nodes' static voters. If addresses differ, the one in `config` wins.
pub(super) fn all_voters<'a>(
    config: &'a ServerConfig,
    nodes: &'a [ServerConfig],
) -> BTreeMap<NodeId, &'a HostAndPort> {
    let voters = nodes
        .iter()
        .chain([config])
        .flat_map(|node| &node.quorum_voters);
    voters.map(|(id, address)| (*id, address)).collect()
}

/// Reports a mismatch if `config` has static voters, but lacks some that another node lists.
pub(super) fn missing_voters(config: &ServerConfig, nodes: &[ServerConfig]) -> Option<Cause> {
    let voters: Vec<_> = all_voters(config, nodes).into_keys().collect();
    (1..voters.len())
        .contains(&config.quorum_voters.len())
        .then_some(Cause::VoterSetsDiffer { voters })
}
