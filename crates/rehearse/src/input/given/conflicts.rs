//! Detects shared directories and unreachable containers. The simulation would hide both, as each node gets its own disk and address.

use std::collections::BTreeSet;
use std::net::IpAddr;

use config::ProcessRole;
use terminal::Diagnosis;

use super::container::mounts::Mount;
use super::container::service::Service;
use super::directories::{Directories, Node};
use super::neighbours::linked_logs;
use super::node_source::NodeSource;
use super::not_checked::UncheckedInput;

/// Rejects setups that cannot work, and records for each node the connections that could not be verified.
pub(super) fn check(nodes: &mut [Node]) -> Result<(), Diagnosis> {
    let local: Vec<LocalLogs> = nodes.iter().map(LocalLogs::of).collect();
    for index in 0..nodes.len() {
        let a = &nodes[index];
        let mut unverified: Vec<UncheckedInput> =
            unknown_bootstrap_host(a, nodes).into_iter().collect();
        unverified.extend(foreign_bind_addresses(a));
        let others = nodes.iter().zip(&local);
        for (b, logs) in others.filter(|(b, _)| b.config.node_id != a.config.node_id) {
            if let Some(error) = shared_directory_error(a, b, local[index].link_to(logs))
                .or_else(|| unreachable_controller(a, b, nodes))
            {
                return Err(error);
            }
            unverified.extend(unverified_route(a, b));
        }
        nodes[index].source.not_checked.extend(unverified);
    }
    // Unless the project is self-contained, a host name that it does not define may belong to another machine.
    if nodes.iter().all(|node| is_self_contained(node, nodes)) {
        for node in nodes {
            mark_unknown_hosts(&mut node.source);
        }
    }
    Ok(())
}

/// Whether a node is a fully analyzed service of the first node's Compose file, and all its static voters are among `nodes`.
fn is_self_contained(node: &Node, nodes: &[Node]) -> bool {
    let Node { source, config, .. } = node;
    let is_in_input = |id| nodes.iter().any(|other| other.config.node_id == id);
    default_dns_service(node).is_some()
        && source.file == nodes[0].source.file
        && config.quorum_voters.iter().all(|(id, _)| is_in_input(*id))
        && !source.not_checked.iter().any(|item| {
            matches!(
                item,
                UncheckedInput::CustomCommand(_) | UncheckedInput::UnsetVariables(_)
            )
        })
}

/// Marks unqualified host names that no service of the project has as unknown. Other hosts may work through a published port or a proxy.
fn mark_unknown_hosts(source: &mut NodeSource) {
    let project_hosts = source
        .service()
        .map_or_default(|service| service.project_hosts.clone());
    for item in &mut source.not_checked {
        if let UncheckedInput::HostName { host, service } = item.clone()
            && !host.contains(['.', ':', '$'])
            && !is_loopback(&host)
            && !project_hosts.contains(&host.to_lowercase())
        {
            *item = UncheckedInput::UnknownHost { host, service };
        }
    }
}

fn shared_directory_error(a: &Node, b: &Node, shared_log: Option<&String>) -> Option<Diagnosis> {
    // The services of one file run on one host, even if their directories do not exist yet.
    let [paths_a, paths_b] = [a, b].map(|node| storage_paths(node, a.source.file == b.source.file));
    let mut advice = "give each node its own directory or volume; for nodes on other hosts, name each one's copy with --data";
    let shared = match (&a.directories, &b.directories) {
        (Directories::Archive(archive, _), Directories::Archive(other, _)) => {
            // An archive also has the nearby directories with its node's id, even if `log.dirs` does not list them.
            advice = "check log.dirs of both nodes and node.id in the directory's meta.properties, then collect again";
            archive.shared_directory(other)?.clone()
        }
        _ => paths_a
            .into_iter()
            .find(|path| paths_b.contains(path))
            .or_else(|| shared_log.cloned())?,
    };
    let [first, second] = [a, b].map(|node| node.config.node_id);
    let message = format!("nodes {first} and {second} have the same directory");
    Some(Diagnosis::new(message).at(shared).advice(advice))
}

/// Where the configured directories of a node really are, and optionally the sources of their mounts.
fn storage_paths(node: &Node, with_mounts: bool) -> Vec<String> {
    let dirs = node.config.all_directories();
    let real = node.directories.real_paths().into_iter().take(dirs.len());
    let mut paths: Vec<_> = real
        .flatten()
        .map(|path| path.display().to_string())
        .collect();
    if with_mounts && matches!(node.directories, Directories::Local(_)) {
        paths.extend(dirs.iter().filter_map(|dir| match node.source.mount(dir)? {
            Mount::Bind(path) => Some(path),
            Mount::Volume { name, path } => Some(format!("{path} in the Docker volume {name}")),
            _ => None,
        }));
    }
    paths
}

/// The log directories of a node on this machine, and the targets of the partition folders in them that are links.
struct LocalLogs {
    dirs: BTreeSet<String>,
    targets: BTreeSet<String>,
}

impl LocalLogs {
    fn of(Node { directories, .. }: &Node) -> Self {
        let mut dirs = BTreeSet::new();
        if let Directories::Local(_) = directories {
            let real = directories.real_paths().into_iter().flatten();
            dirs.extend(real.map(|path| path.display().to_string()));
        }
        let targets = dirs.iter().flat_map(|dir| linked_logs(dir)).collect();
        Self { dirs, targets }
    }

    /// A partition folder of `other` to which this node has a link.
    fn link_to(&self, other: &Self) -> Option<&String> {
        self.targets.iter().find(|log| {
            other.targets.contains(*log) || other.dirs.contains(disk::path::parent(log))
        })
    }
}

/// The node's Compose service, unless keys such as `network_mode` or `extra_hosts` change how host names resolve.
fn default_dns_service(node: &Node) -> Option<&Service> {
    let service = node.source.compose_service()?;
    (!service.has_custom_network).then_some(service)
}

pub(super) fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost")
        || host
            .parse()
            .is_ok_and(|address: IpAddr| address.is_loopback())
}

/// The host name that node `from` uses to connect to the controller `to`; `None` if `from` has no address for `to`.
fn controller_host<'a>(from: &'a Node, to: &'a Node) -> Option<&'a str> {
    if !from.config.quorum_voters.is_empty() {
        return Some(&from.config.quorum_voter(to.config.node_id)?.host);
    }
    let listener = to.config.controller_listeners().next()?;
    let mut advertised = to.config.advertised_listeners.iter().flatten();
    let listener = advertised
        .find(|candidate| candidate.name == listener.name)
        .unwrap_or(listener);
    match &listener.host {
        Some(host) if !listener.binds_all_interfaces() => Some(host),
        _ => to.source.service()?.name.as_deref(),
    }
}

/// Returns an error if the container `from` certainly cannot connect to the controller in the container `to`.
fn unreachable_controller(from: &Node, to: &Node, nodes: &[Node]) -> Option<Diagnosis> {
    let (client, server) = (default_dns_service(from)?, default_dns_service(to)?);
    let (host, name) = (controller_host(from, to)?, server.name.as_ref()?);
    let (sender, id) = (from.config.node_id, to.config.node_id);
    let error =
        |reason: &str| Diagnosis::new(format!("node {sender} cannot reach node {id}: {reason}"));
    let mut listeners = to.config.controller_listeners();
    if to.config.has_role(ProcessRole::Controller)
        && listeners.all(|listener| listener.host.as_deref().is_some_and(is_loopback))
    {
        let error =
            error("its controller listener is bound to the loopback interface of its container")
                .at(to.source.setting("listeners").to_string())
                .advice(format!("listen on {name}, or leave the host empty"));
        return Some(error);
    }
    if server.is_reachable_from(client, host) {
        return None;
    }
    let location = if from.config.quorum_voters.is_empty() {
        to.source.setting("advertised.listeners")
    } else {
        from.source.setting("controller.quorum.voters")
    };
    let mut neighbours = nodes
        .iter()
        .filter_map(default_dns_service)
        .filter(|service| service.file == client.file);
    let actual_target = neighbours.find(|service| service.is_reachable_from(client, host));
    if let Some(actual_target) = is_loopback(host).then_some(client).or(actual_target) {
        let actual_name = actual_target.name.as_ref()?;
        let error = error(&format!("{host} leads to service {actual_name}"))
            .at(location.to_string())
            .advice(format!("node {id} is service {name}: use its host name"));
        return Some(error);
    }
    (server.file == client.file && server.has_host_name(host)).then(|| {
        error(&format!(
            "service {name} has the name {host} on none of the networks that both are on"
        ))
        .at(&client.file)
        .advice("give both services a common entry in `networks`")
    })
}

/// Reports a connection whose host name the Compose files alone do not resolve to `to`.
fn unverified_route(from: &Node, to: &Node) -> Option<UncheckedInput> {
    let (client, server) = (default_dns_service(from)?, default_dns_service(to)?);
    let service = server.name.clone()?;
    let is_unresolved = |host: &&str| !server.is_reachable_from(client, host);
    if let Some(host) = controller_host(from, to).filter(is_unresolved) {
        let host = host.to_owned();
        return Some(UncheckedInput::HostName { host, service });
    }
    let listener = to
        .config
        .advertised_broker_listener(&from.config.inter_broker_listener_name()?)?;
    // Ignore loopback addresses, which a separate check reports as errors.
    let host = listener.host.as_deref().filter(|host| !is_loopback(host));
    let host = host.or(Some(&service)).filter(is_unresolved)?.to_owned();
    Some(UncheckedInput::BrokerHostName { host, service })
}

/// Reports the listener hosts that are not known addresses of the node's container, which may therefore fail to bind them.
fn foreign_bind_addresses(node: &Node) -> impl Iterator<Item = UncheckedInput> {
    node.config.listeners.iter().filter_map(|listener| {
        let (container, host) = (default_dns_service(node)?, listener.host.clone()?);
        let is_wildcard = host
            .parse()
            .is_ok_and(|address: IpAddr| address.is_unspecified());
        let service = container.name.clone()?;
        (!is_wildcard && !is_loopback(&host) && !container.has_host_name(&host))
            .then_some(UncheckedInput::BindAddress { host, service })
    })
}

/// Reports a broker without static voters if none of its bootstrap servers resolves to a controller service.
fn unknown_bootstrap_host(from: &Node, nodes: &[Node]) -> Option<UncheckedInput> {
    let is_controller = |node: &&Node| node.config.has_role(ProcessRole::Controller);
    let client = default_dns_service(from)
        .filter(|_| from.config.quorum_voters.is_empty() && !is_controller(&from))?;
    let servers = &from.config.quorum_bootstrap_servers;
    let mut controllers = nodes
        .iter()
        .filter(is_controller)
        .filter_map(default_dns_service);
    let host = servers.first()?.host.clone();
    let service = controllers.clone().next()?.name.clone()?;
    let is_found = controllers.any(|service| {
        servers
            .iter()
            .any(|server| service.is_reachable_from(client, &server.host))
    });
    (!is_found).then_some(UncheckedInput::HostName { host, service })
}
