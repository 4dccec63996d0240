//! Bootstrap servers that are the address of no controller, such as the name of a Kubernetes Service or of a load balancer.
//!
//! No file shows where such a name leads. The runs let it reach the given controllers, and the verdict lists that as an assumption.

use std::borrow::Cow;

use config::HostAndPort;
use itertools::{Itertools as _, join};
use node::{AddressMatch, NodeConfig};
use raft::Address;
use records::NodeId;

use crate::Plan;
use crate::configs::{all_listeners, node_config};
use crate::diagnose::{NodeFacts, is_loopback};
use crate::lists::distinct;

const KEY: &str = "controller.quorum.bootstrap.servers";

/// Whether the simulated network finds a controller at this address without knowing its id.
fn is_routed(plan: &Plan, endpoint: &HostAndPort) -> bool {
    let address = Address::new(endpoint.host.as_str(), endpoint.port);
    let ids = |kind| {
        let controllers = plan.controller_configs();
        let matching = controllers.filter(|config| config.match_address(&address) == kind);
        matching.map(NodeConfig::node_id).sorted().dedup().count()
    };
    ids(AddressMatch::Exact) > 0 || ids(AddressMatch::AnyHostAtPort) == 1
}

/// The aliases in the lists that have no controller's address. The host of a node with a wrong port is a mistake, and no alias.
pub(crate) fn find(plan: &Plan) -> Vec<HostAndPort> {
    let is_node = |host: &str| {
        let mut listeners = plan.all_servers().flat_map(all_listeners);
        listeners.any(|listener| listener.host.as_deref() == Some(host))
    };
    let servers = plan.all_servers();
    let lists = servers.map(|server| &server.quorum_bootstrap_servers);
    let unrouted = lists.filter(|list| !list.iter().any(|entry| is_routed(plan, entry)));
    let mut aliases = distinct(unrouted.flatten().cloned());
    aliases.retain(|entry| !is_loopback(&entry.host) && !is_node(&entry.host));
    // Reading the voters costs a pass over each log.
    if aliases.is_empty() {
        return aliases;
    }
    for node in &plan.nodes {
        let facts = NodeFacts::of_planned(node);
        let absent = facts
            .stored_voters()
            .filter(|voter| plan.node(NodeId(voter.voter_id)).is_none());
        for endpoint in absent.flat_map(|voter| &voter.endpoints) {
            aliases.retain(|alias| alias.host != endpoint.host);
        }
    }
    aliases
}

impl Plan {
    /// The configuration with the addresses of the controllers in place of [`Plan::aliases`].
    pub(crate) fn resolve_aliases(&self, config: &NodeConfig) -> NodeConfig {
        let mut server = config.server().clone();
        let list = &mut server.quorum_bootstrap_servers;
        if !list.iter().any(|entry| self.aliases.contains(entry)) {
            return config.clone();
        }
        list.retain(|entry| !self.aliases.contains(entry));
        let controllers = self.controller_configs();
        for (_, address) in controllers.filter_map(|config| config.endpoints().iter().next()) {
            let (host, port) = (address.host.to_string(), address.port);
            let entry = HostAndPort { host, port };
            if !list.contains(&entry) {
                list.push(entry);
            }
        }
        server.lines.insert(KEY.to_owned(), join(list, ","));
        node_config(server)
    }

    /// The plan with the configurations that the simulated nodes start with.
    pub(crate) fn as_simulated(&self) -> Cow<'_, Plan> {
        let edited = self.with_edited_configs();
        if self.aliases.is_empty() {
            return edited;
        }
        let mut resolved = Plan::clone(&edited);
        for node in &mut resolved.nodes {
            node.config = edited.resolve_aliases(&node.config);
        }
        Cow::Owned(resolved)
    }
}
