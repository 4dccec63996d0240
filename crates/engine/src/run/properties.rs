//! The `server.properties` from which every node of a scenario starts.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use records::NodeId;
use scenario::action::QuorumKind;

const CONTROLLER_PORT: u16 = 9093;
/// The directory of the metadata log on every node.
pub const DIRECTORY: &str = "/data";

/// The `host:port` of a node's controller listener.
pub fn address(node: NodeId) -> String {
    format!("node-{node}:{CONTROLLER_PORT}")
}

/// A minimal `server.properties` for a controller.
pub fn properties(
    node: NodeId,
    controllers: &[NodeId],
    quorum: QuorumKind,
) -> BTreeMap<String, String> {
    let list_voters =
        |format: fn(NodeId) -> String| controllers.iter().copied().map(format).join(",");
    let (voters_key, voters) = match quorum {
        QuorumKind::Static => (
            "controller.quorum.voters",
            list_voters(|id| format!("{id}@{}", address(id))),
        ),
        QuorumKind::Dynamic => ("controller.quorum.bootstrap.servers", list_voters(address)),
    };
    [
        ("process.roles", "controller".to_owned()),
        ("node.id", node.to_string()),
        ("listeners", format!("CONTROLLER://{}", address(node))),
        ("controller.listener.names", "CONTROLLER".to_owned()),
        ("log.dirs", DIRECTORY.to_owned()),
        (voters_key, voters),
    ]
    .map(|(key, value)| (key.to_owned(), value))
    .into()
}
