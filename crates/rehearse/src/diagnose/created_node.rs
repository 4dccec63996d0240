use config::ServerConfig;
use config::meta_properties::{self, MetaProperties};
use disk::path;
use itertools::Itertools as _;
use records::{NodeId, Uuid};
use world::SimDisk;

use crate::configs::node_config;
use crate::plan::{Plan, PlannedNode};

/// A node whose disk is lost, recreated with its old ids so that the other voters accept it as the same voter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreatedNode {
    pub node: NodeId,
    pub directory: Uuid,
    pub cluster_id: String,
    /// The address at which the other voters expect it.
    pub address: String,
    /// The template node, whose configuration is copied except for the id and the listeners.
    pub like: NodeId,
}

impl CreatedNode {
    /// The node before its first start, or `None` if the plan lacks the node whose configuration it copies.
    pub(super) fn to_planned_node(&self, plan: &Plan) -> Option<PlannedNode> {
        let template = plan.node(self.like)?;
        let server = template.server();
        let mut lines = server.lines.clone();
        lines.insert("node.id".to_owned(), self.node.to_string());
        lines.insert(
            "listeners".to_owned(),
            listeners_with_address(server, "listeners", &self.address)?,
        );
        lines.remove("advertised.listeners");
        lines.remove("broker.id");
        let config = ServerConfig::parse(&template.release.rules(), lines).ok()?;
        let meta = MetaProperties::v1(&self.cluster_id, self.node, self.directory);
        let mut disk = SimDisk::default();
        let file = path::join(&server.metadata_log_dir, meta_properties::FILE_NAME);
        disk.put(&file, meta.to_bytes(""));
        disk.sync_all();
        Some(PlannedNode {
            config: node_config(config),
            disk,
            release: template.release,
        })
    }
}

/// The listeners in `key`, with the controller listener moved to `address`.
pub(super) fn listeners_with_address(
    server: &ServerConfig,
    key: &str,
    address: &str,
) -> Option<String> {
    let name = server.controller_listener_names.first()?;
    let listeners = server.lines.get(key)?.split(',');
    let mut moved = listeners.map(|listener| match listener.trim().split_once("://") {
        Some((listener_name, _)) if listener_name == name => format!("{name}://{address}"),
        _ => listener.to_owned(),
    });
    Some(moved.join(","))
}
