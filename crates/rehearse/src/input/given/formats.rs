//! Detects the format of a file passed with `--config`, and finds the nodes in it.

use std::path::Path;

use files::invisible::describe_invisible;
use files::{archive, text_file};
use itertools::Itertools as _;
use releases::is_known_key;
use terminal::Diagnosis;

use super::container::image::Image;
use super::container::service::{Service, Startup};
use super::container::{compose, env_file};
use super::node_source::{NodeSource, Participation};
use super::not_checked::UncheckedInput;
use super::validation::zookeeper_mode_error;
use crate::input::config_file::read_bytes;
use crate::lists::non_empty;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    Properties,
    Environment,
    Compose,
    Kubernetes,
}

/// Detects the format from the content, because these files have no fixed names.
fn format_of(text: &str) -> Format {
    let lines = || text.split(['\n', '\r']);
    let has_key = |key: &str| {
        lines().any(|line| {
            line.split_once(':')
                .is_some_and(|(name, _)| name.trim().trim_matches(['"', '\'']) == key)
        })
    };
    let is_property = |line: &str| {
        line.trim_start()
            .split(['=', ':', ' ', '\t'])
            .next()
            .is_some_and(is_known_key)
    };
    if has_key("services") {
        Format::Compose
    } else if has_key("apiVersion") {
        Format::Kubernetes
    } else if has_key("include") || text.trim_start().starts_with('{') && text.contains("services")
    {
        Format::Compose
    } else if lines().any(env_file::sets_kafka_variable)
        && lines().filter(|line| is_property(line)).count() < 3
    {
        // A controller needs at least three properties, so this is an environment file, possibly with a few stray properties.
        Format::Environment
    } else {
        Format::Properties
    }
}

fn env_var(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

/// Reads all nodes of a `FILE` argument, or the one node of `FILE#SERVICE`.
pub(super) fn read(argument: &str, image: Option<Image>) -> Result<Vec<NodeSource>, Diagnosis> {
    if archive::first_member_starts_with(Path::new(argument), "").is_some() {
        return Ok(vec![NodeSource::from_archive(argument)?]);
    }
    let (file, selected) = match argument.rsplit_once('#') {
        Some((file, service)) if !Path::new(argument).exists() && Path::new(file).is_file() => {
            (file, Some(service))
        }
        _ => (argument, None),
    };
    let bytes = read_bytes(Path::new(file))?;
    // Shells and Kafka accept comments in any encoding.
    let text = text_file::decode_lossy(&bytes);
    // Such a character rarely causes an error in its own line. It may also hide a property, which then has its default.
    let invisible = describe_invisible(&text, file);
    let mut sources = parse(argument, (file, &text), selected, image)
        .map_err(|error| invisible.iter().fold(error, Diagnosis::found))?;
    for source in &mut sources {
        source.invisible.clone_from(&invisible);
        source.notes.extend(invisible.clone());
    }
    Ok(sources)
}

fn parse(
    argument: &str,
    (file, text): (&str, &str),
    selected: Option<&str>,
    image: Option<Image>,
) -> Result<Vec<NodeSource>, Diagnosis> {
    match format_of(text) {
        Format::Compose => compose_nodes(file, text, selected, image),
        _ if selected.is_some() => {
            Err(Diagnosis::new("only a Compose file has services to select with #").at(argument))
        }
        Format::Properties => Ok(vec![NodeSource::from_properties(file)?]),
        Format::Environment => {
            let mut service = Service {
                file: file.to_owned(),
                ..Service::default()
            };
            env_file::read(file, text, &env_var, &mut service.environment)?;
            Ok(vec![NodeSource::from_service(service, image)?])
        }
        Format::Kubernetes => Err(Diagnosis::new(
            "this is a Kubernetes manifest, not the configuration of a node",
        )
        .at(file)
        .expected("a server.properties, an environment file or a Compose file")
        .advice("run kraftsim collect in each pod: see docs/rehearsal.md#collecting-the-files")),
    }
}

fn may_run_kafka(service: &Service) -> bool {
    let (environment, image) = (&service.environment, service.image.as_deref());
    let mut names = environment.variables.keys().chain(&environment.unset);
    image.and_then(Image::from_reference).is_some()
        || names.any(|name| {
            name.starts_with("KAFKA_")
                && (name.ends_with("PROCESS_ROLES") || name.ends_with("ZOOKEEPER_CONNECT"))
        })
        || service
            .command_words()
            .iter()
            .any(|word| word.contains("kafka-server-start"))
}

/// Rejects a service that has a quorum, and gets its roles in a way that only its image knows.
fn check_no_quorum_settings(service: &Service, name: &str) -> Result<(), Diagnosis> {
    let mut variables = service.environment.variables.keys();
    if !variables.any(|name| name.starts_with("KAFKA_") && name.contains("_CONTROLLER_QUORUM_")) {
        return Ok(());
    }
    Err(Diagnosis::new(format!("service {name} has KRaft settings but no roles, and its image is unknown"))
        .at(&service.file)
        .expected("KAFKA_PROCESS_ROLES and KAFKA_NODE_ID")
        .found(service.image.as_deref().unwrap_or("no image"))
        .advice("add these, and what else the image sets, to a copy of the file; or run kraftsim collect in the container"))
}

/// Returns the KRaft nodes of a Compose file, running nodes first. Skipped services are noted on the first node.
fn compose_nodes(
    file: &str,
    text: &str,
    selected: Option<&str>,
    image: Option<Image>,
) -> Result<Vec<NodeSource>, Diagnosis> {
    let (mut nodes, mut zookeeper_services, mut others, mut unreadable) =
        (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for (service, result) in compose::read(file, text, &env_var)? {
        let name = service.name.clone().unwrap_or_default();
        if selected.is_some_and(|selected| selected != name) {
            others.push(name);
            continue;
        }
        if !may_run_kafka(&service) {
            match result.and_then(|()| check_no_quorum_settings(&service, &name)) {
                Ok(()) => others.push(name),
                Err(error) => unreadable.push((name, error)),
            }
            continue;
        }
        result?;
        let replicas = service.replicas.unwrap_or(1);
        let is_stopped = replicas == 0 || service.is_disabled && selected.is_none();
        let mut node = NodeSource::from_service(service, image)?;
        let has_key = |key| node.properties.get(key).is_some();
        let has_custom_startup = node
            .container
            .as_ref()
            .is_some_and(|container| container.startup() == Startup::Custom);
        node.participation = match node.properties.get("process.roles").map(str::trim) {
            // A client that uses Kafka's image for its tools.
            None if !has_key("node.id") && !has_key("listeners") && has_custom_startup => {
                others.push(name);
                continue;
            }
            None | Some("") if has_key("zookeeper.connect") => {
                zookeeper_services.push(name);
                continue;
            }
            _ if is_stopped => Participation::NoContainer,
            _ if replicas > 1 => {
                return Err(Diagnosis::new(format!(
                    "service {name} has {replicas} containers with the same node.id"
                ))
                .at(file)
                .advice("write one service for each node, without `scale` and `deploy.replicas`"));
            }
            Some("broker") if selected.is_none() => Participation::OnRequest,
            _ => Participation::Always,
        };
        nodes.push(node);
    }
    nodes.sort_by_key(|node| node.participation != Participation::Always);
    let running_count = nodes.partition_point(|node| node.participation == Participation::Always);
    check_one_cluster(file, &nodes[..running_count])?;
    if running_count == 0 {
        return Err(match (zookeeper_services.first(), unreadable.pop()) {
            (Some(name), _) => zookeeper_mode_error(&format!("service {name}")).at(file),
            (None, Some((_, error))) => error,
            (None, None) => no_controller_error(file, selected, &nodes, &others),
        });
    }
    let first = &mut nodes[0];
    let unreadable = unreadable.iter().map(|(name, _)| format!("service {name}"));
    let describe = |name| format!("service {name} in ZooKeeper mode");
    let zookeeper_services = zookeeper_services.iter().map(describe);
    let parts = non_empty(unreadable.chain(zookeeper_services));
    first
        .not_checked
        .extend(parts.map(UncheckedInput::ComposeParts));
    if !others.is_empty() && selected.is_none() {
        let others = others.join(", ");
        first.notes.push(format!(
            "{file}: skipped services without process.roles: {others}"
        ));
    }
    Ok(nodes)
}

/// Keeps the nodes that always run, and the optional brokers for which `is_requested` holds. The others go into `not_checked`.
pub(super) fn select(
    all: Vec<NodeSource>,
    is_requested: impl Fn(&NodeSource) -> bool,
) -> Vec<NodeSource> {
    let (mut nodes, rest): (Vec<_>, Vec<_>) = all
        .into_iter()
        .partition(|node| node.participation == Participation::Always);
    let (mut brokers, mut stopped) = (Vec::new(), Vec::new());
    for node in rest {
        let service = service_name(&node).to_owned();
        let is_same_service = |known: &NodeSource| {
            service_name(known) == service && Path::new(&known.file) == Path::new(&node.file)
        };
        match node.participation {
            _ if nodes.iter().any(is_same_service) => {}
            Participation::NoContainer => stopped.push(UncheckedInput::NoContainer { service }),
            _ if is_requested(&node) => nodes.push(node),
            _ => brokers.push(service),
        }
    }
    if let Some(first) = nodes.first_mut() {
        first
            .not_checked
            .extend(non_empty(brokers).map(UncheckedInput::BrokerServices));
        first.not_checked.extend(stopped);
    }
    nodes
}

fn service_name(node: &NodeSource) -> &str {
    node.service()
        .and_then(|service| service.name.as_deref())
        .unwrap_or_default()
}

/// Rejects a file with several clusters. If only the cluster id or only the voters differ, it is one misconfigured cluster, and accepted.
fn check_one_cluster(file: &str, nodes: &[NodeSource]) -> Result<(), Diagnosis> {
    let cluster_id = NodeSource::container_cluster_id;
    let pairs = nodes
        .iter()
        .enumerate()
        .flat_map(|(at, b)| nodes[..at].iter().map(move |a| (a, b)));
    for (a, b) in pairs {
        let same =
            |key| a.properties.get(key).map(str::trim) == b.properties.get(key).map(str::trim);
        let reason = if same("node.id") && a.properties.get("node.id").is_some() {
            "the same node.id"
        } else if cluster_id(a) != cluster_id(b) && !same("controller.quorum.voters") {
            "different cluster ids and voters"
        } else {
            continue;
        };
        let [a, b] = [a, b].map(service_name);
        return Err(Diagnosis::new(format!("services {a} and {b} have {reason}"))
            .at(file)
            .advice("if the file has several clusters, select the controllers of one, each with -c FILE#SERVICE"));
    }
    Ok(())
}

fn no_controller_error(
    file: &str,
    selected: Option<&str>,
    nodes: &[NodeSource],
    others: &[String],
) -> Diagnosis {
    let suffix = selected.map_or_default(|name| format!(" named {name}"));
    let mut error = Diagnosis::new(format!("the Compose file has no KRaft controller{suffix}"))
        .at(file)
        .expected("a service whose process.roles contains controller")
        .advice("if other files complete this one, give the output of `docker compose config`; if a command writes the server.properties, give that file");
    let names_with = |participation| {
        let nodes = nodes
            .iter()
            .filter(|node| node.participation == participation);
        nodes.map(service_name).collect_vec()
    };
    let brokers = names_with(Participation::OnRequest);
    let stopped = names_with(Participation::NoContainer);
    let others = others.iter().map(String::as_str).collect();
    for (label, names) in [
        ("brokers", brokers),
        ("services without a container", stopped),
        ("other services", others),
    ] {
        if !names.is_empty() {
            error = error.found(format!("{label}: {}", names.join(", ")));
        }
    }
    error
}

#[cfg(test)]
mod tests {
    use super::{NodeSource, check_one_cluster};

    #[test]
    fn spaces_around_a_node_id_are_ignored() {
        let nodes = ["1", "1 ", "2"].map(|id| {
            let mut node = NodeSource::default();
            node.properties.set("node.id", id, None);
            node
        });
        assert_eq!(nodes[1].node_id(), Some(records::NodeId(1)));
        assert!(check_one_cluster("compose.yml", &nodes[..2]).is_err());
        assert!(check_one_cluster("compose.yml", &nodes[1..]).is_ok());
    }
}
