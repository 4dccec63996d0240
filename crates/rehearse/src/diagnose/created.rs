use config::ServerConfig;
use config::meta_properties::{self, MetaProperties};
use disk::path;
use node::{Advertised, NodeConfig};
use records::{NodeId, Uuid};

use crate::plan::{Plan, PlannedNode};
use world::SimDisk;

/// A node whose disk is gone, made anew under its old ids: for the other voters it is the same voter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreatedNode {
    pub node: NodeId,
    pub directory: Uuid,
    pub cluster_id: String,
    /// Where the other voters look for it.
    pub address: String,
    /// The node whose configuration it gets, but for id and listeners.
    pub like: NodeId,
}

impl CreatedNode {
    /// The node before its first start; `None` where the plan does not have the node that it is like.
    pub(super) fn planned(&self, plan: &Plan) -> Option<PlannedNode> {
        let mut nodes = plan.nodes.iter();
        let like = nodes.find(|node| node.config.node_id() == self.like)?;
        let server = like.config.server();
        let mut lines = server.lines.clone();
        lines.insert("node.id".to_owned(), self.node.to_string());
        lines.insert(
            "listeners".to_owned(),
            moved(server, "listeners", &self.address)?,
        );
        lines.remove("advertised.listeners");
        lines.remove("broker.id");
        let config = ServerConfig::parse(&like.release.rules(), lines).ok()?;
        let meta = MetaProperties::v1(&self.cluster_id, self.node, self.directory);
        let mut disk = SimDisk::default();
        disk.put(
            &path::join(&server.metadata_log_dir, meta_properties::FILE_NAME),
            meta.to_bytes(""),
        );
        disk.settle();
        Some(PlannedNode {
            config: NodeConfig::new(config).with_advertised(Advertised::AlsoMapped),
            disk,
            release: like.release,
        })
    }
}

/// A list of listeners with the controller's at another address.
pub(super) fn moved(server: &ServerConfig, key: &str, address: &str) -> Option<String> {
    let name = server.controller_listener_names.first()?;
    let own = server.lines.get(key)?.split(',');
    let moved = own.map(|listener| match listener.trim().split_once("://") {
        Some((of, _)) if of == name => format!("{name}://{address}"),
        _ => listener.to_owned(),
    });
    Some(moved.collect::<Vec<_>>().join(","))
}
