//! Bootstrap servers that are the address of no controller, such as the name of a Kubernetes Service or of a load balancer.
//!
//! No file shows where such a name leads. The runs let it reach the given controllers, and the verdict lists that as an assumption.

use std::borrow::Cow;

use config::{HostAndPort, ProcessRole};
use node::{AddressMatch, AdvertisedRouting, NodeConfig};
use raft::Address;
use records::NodeId;

use crate::Plan;
use crate::diagnose::{NodeFacts, is_loopback};

const KEY: &str = "controller.quorum.bootstrap.servers";

fn controllers(plan: &Plan) -> impl Iterator<Item = &NodeConfig> {
    let configs = plan.all_configs();
    configs.filter(|config| config.server().has_role(ProcessRole::Controller))
}

/// Whether the simulated network finds a controller at this address without knowing its id.
fn is_routed(plan: &Plan, endpoint: &HostAndPort) -> bool {
    let address = Address::new(endpoint.host.as_str(), endpoint.port);
    let ids = |kind| {
        let matching =
            controllers(plan).filter(|controller| controller.match_address(&address) == kind);
        let ids = matching.map(NodeConfig::node_id);
        ids.collect::<std::collections::BTreeSet<_>>().len()
    };
    ids(AddressMatch::Exact) > 0 || ids(AddressMatch::AnyHostAtPort) == 1
}

/// The aliases in the lists that have no controller's address. The host of a node with a wrong port is a mistake, and no alias.
pub(crate) fn find(plan: &Plan) -> Vec<HostAndPort> {
    let is_node = |host: &str| {
        plan.all_configs().map(NodeConfig::server).any(|server| {
            let advertised = server.advertised_listeners.iter().flatten();
            let mut listeners = advertised.chain(&server.listeners);
            listeners.any(|listener| listener.host.as_deref() == Some(host))
        })
    };
    let lists = plan
        .all_configs()
        .map(|config| &config.server().quorum_bootstrap_servers);
    let unrouted = lists.filter(|list| !list.iter().any(|entry| is_routed(plan, entry)));
    let mut aliases: Vec<HostAndPort> = Vec::new();
    for entry in unrouted.flatten() {
        if !is_loopback(&entry.host) && !is_node(&entry.host) && !aliases.contains(entry) {
            aliases.push(entry.clone());
        }
    }
    // Reading the voters costs a pass over each log.
    for node in plan
        .nodes
        .iter()
        .filter(|_| !aliases.is_empty())
        .collect::<Vec<_>>()
    {
        let stored = NodeFacts::of_planned(node).voters;
        let voters = stored.iter().flat_map(|(_, voters)| voters);
        let absent = voters.filter(|voter| plan.node(NodeId(voter.voter_id)).is_none());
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
        if list
            .extract_if(.., |alias| self.aliases.contains(alias))
            .count()
            == 0
        {
            return config.clone();
        }
        for (_, address) in
            controllers(self).filter_map(|controller| controller.endpoints().iter().next())
        {
            let (host, port) = (address.host.to_string(), address.port);
            let entry = HostAndPort { host, port };
            if !list.contains(&entry) {
                list.push(entry);
            }
        }
        let entries: Vec<String> = list.iter().map(ToString::to_string).collect();
        server.lines.insert(KEY.to_owned(), entries.join(","));
        NodeConfig::new(server).with_advertised(AdvertisedRouting::AlsoMapped)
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
