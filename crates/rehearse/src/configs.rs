//! Reads and changes the configuration of a node.

use std::collections::BTreeMap;

use config::{Listener, ServerConfig};
use node::{AdvertisedRouting, NodeConfig};
use releases::Rules;

/// The values in a `server.properties`, by key.
pub(crate) type Lines = BTreeMap<String, String>;

/// Sets a property, or removes it if `value` is `None`.
pub(crate) fn set_line(lines: &mut Lines, key: &str, value: Option<&String>) {
    match value {
        Some(value) => lines.insert(key.to_owned(), value.clone()),
        None => lines.remove(key),
    };
}

/// The configuration of a real node, whose advertised addresses are taken to reach it.
pub(crate) fn node_config(server: ServerConfig) -> NodeConfig {
    NodeConfig::new(server).with_advertised(AdvertisedRouting::AlsoMapped)
}

/// Whether a controller adds itself to the voters.
pub(crate) fn joins_by_itself(server: &ServerConfig, rules: &Rules) -> bool {
    server.quorum.auto_join == config::AutoJoin::Enabled
        && rules.raft.auto_join == releases::raft::AutoJoin::Configurable
}

/// The advertised listeners, and then the bound ones.
pub(crate) fn all_listeners(server: &ServerConfig) -> impl Iterator<Item = &Listener> {
    let advertised = server.advertised_listeners.iter().flatten();
    advertised.chain(&server.listeners)
}
