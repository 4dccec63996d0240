//! Conflicts between nodes that the simulation cannot show, because it gives each node its own disk and address.

use std::net::IpAddr;

use config::ServerConfig;

use super::container::service::Service;
use super::directories::Directories;
use super::node_source::NodeSource;
use terminal::Diagnosis;

type Node = (NodeSource, ServerConfig, Directories);

pub(super) fn check(nodes: &[Node]) -> Result<(), Diagnosis> {
    for a in nodes {
        for b in nodes.iter().filter(|b| b.1.node_id != a.1.node_id) {
            if let Some(error) = shared_directory(a, b).or_else(|| unreachable(a, b, nodes)) {
                return Err(error);
            }
        }
    }
    Ok(())
}

/// Advice for the one node would change the files of the other.
fn shared_directory(a: &Node, b: &Node) -> Option<Diagnosis> {
    let [ours, theirs] = [a, b].map(|(_, config, directories)| {
        let configured = directories
            .real_paths()
            .into_iter()
            .take(config.all_directories().len());
        configured.flatten().collect::<Vec<_>>()
    });
    let shared = ours.iter().find(|path| theirs.contains(path))?;
    let error = Diagnosis::new(format!("nodes {} and {} have the same directory", a.1.node_id, b.1.node_id))
        .at(shared.display().to_string())
        .advice("give each node its own directory or volume; for nodes on other hosts, name each one's copy with --data");
    Some(error)
}

/// A Compose service with its own network namespace and the usual host names.
fn isolated((source, ..): &Node) -> Option<&Service> {
    source
        .service()
        .filter(|service| service.name.is_some() && !service.has_custom_network)
}

fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost")
        || host
            .parse()
            .is_ok_and(|address: IpAddr| address.is_loopback())
}

/// Why one container certainly cannot connect to another.
fn unreachable(from: &Node, to: &Node, nodes: &[Node]) -> Option<Diagnosis> {
    let (client, server) = (isolated(from)?, isolated(to)?);
    let (id, name) = (to.1.node_id, server.name.as_ref()?);
    let error = |why: String| {
        Diagnosis::new(format!(
            "node {} cannot reach node {id}: {why}",
            from.1.node_id
        ))
    };
    if to
        .1
        .controller_listeners()
        .all(|listener| listener.host.as_deref().is_some_and(is_loopback))
    {
        let error = error(
            "its controller listener is bound to the loopback interface of its container"
                .to_owned(),
        );
        return Some(
            error
                .at(to.0.setting("listeners").to_string())
                .advice(format!("listen on {name}, or leave the host empty")),
        );
    }
    let host = &from.1.quorum_voter(id)?.host;
    let is_named =
        |service: &&Service| service.file == client.file && service.host_names.contains(host);
    let reached = if is_loopback(host) {
        client
    } else {
        nodes
            .iter()
            .filter_map(isolated)
            .find(is_named)
            .filter(|_| !is_named(&server))?
    };
    let error = error(format!(
        "{host} leads to service {}",
        reached.name.as_ref()?
    ));
    Some(
        error
            .at(from.0.setting("controller.quorum.voters").to_string())
            .advice(format!("node {id} is service {name}: use its host name")),
    )
}
