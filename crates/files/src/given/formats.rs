//! Recognises the format of a file that `-c` names, and finds the nodes in it.

use std::path::Path;

use disk::regular;
use releases::is_known_key;

use super::container::compose;
use super::container::env_file::{self, Reader};
use super::container::image::Image;
use super::container::service::Service;
use super::node_source::NodeSource;
use super::not_checked::NotChecked;
use crate::limits::MAX_CONFIG_BYTES;
use crate::text_file;
use terminal::Diagnosis;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    Properties,
    Environment,
    Compose,
    Kubernetes,
}

/// The content decides, because these files have no fixed names.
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
        // No controller starts with so few properties, so they are strays in an environment.
        Format::Environment
    } else {
        Format::Properties
    }
}

fn process_variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

/// The nodes of `FILE`, or the node of `FILE#SERVICE`.
pub(super) fn read(named: &str, image: Option<Image>) -> Result<Vec<NodeSource>, Diagnosis> {
    let (file, selected) = match named.rsplit_once('#') {
        Some((file, service)) if !Path::new(named).exists() && Path::new(file).is_file() => {
            (file, Some(service))
        }
        _ => (named, None),
    };
    let bytes = regular::read(Path::new(file), MAX_CONFIG_BYTES).map_err(|error| {
        Diagnosis::new(format!("cannot read the configuration: {error}")).at(file)
    })?;
    // Shells and Kafka accept comments in any encoding.
    let text =
        text_file::decode(&bytes).unwrap_or_else(|_| String::from_utf8_lossy(&bytes).into_owned());
    match format_of(&text) {
        Format::Compose => controllers(file, &text, selected, image),
        _ if selected.is_some() => Err(Diagnosis::new("only a Compose file has services to select with #").at(named)),
        Format::Properties => Ok(vec![NodeSource::of_properties(file)?]),
        Format::Environment => {
            let mut service = Service { file: file.to_owned(), ..Service::default() };
            env_file::read(file, &text, Reader::Unknown, &process_variable, &mut service.environment)?;
            Ok(vec![NodeSource::of_service(service, image)?])
        }
        Format::Kubernetes => Err(Diagnosis::new("this is a Kubernetes manifest, not the configuration of a node")
            .at(file)
            .expected("a server.properties, an environment file or a Compose file")
            .advice("copy the properties file from each pod, or give the output of `kubectl exec POD -- env`: see docs/upgrades.md#inputs")),
    }
}

fn may_run_kafka(service: &Service) -> bool {
    let mut names = service
        .environment
        .variables
        .keys()
        .chain(&service.environment.unset);
    service
        .image
        .as_deref()
        .and_then(Image::of_reference)
        .is_some()
        || names.any(|name| name.starts_with("KAFKA_") && name.ends_with("PROCESS_ROLES"))
        || service
            .command
            .iter()
            .any(|word| word.contains("kafka-server-start"))
}

/// The services of a Compose file that are controllers. All others are named in the result.
fn controllers(
    file: &str,
    text: &str,
    selected: Option<&str>,
    image: Option<Image>,
) -> Result<Vec<NodeSource>, Diagnosis> {
    let (mut nodes, mut brokers, mut others, mut unreadable) =
        (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for (service, result) in compose::read(file, text, &process_variable)? {
        let name = service.name.clone().unwrap_or_default();
        if selected.is_some_and(|selected| selected != name) {
            others.push(name);
            continue;
        }
        if !may_run_kafka(&service) {
            match result {
                Ok(()) => others.push(name),
                Err(error) => unreadable.push((name, error)),
            }
            continue;
        }
        result?;
        let node = NodeSource::of_service(service, image)?;
        let has = |key| node.lines.get(key).is_some();
        match node.lines.get("process.roles").map(str::trim) {
            // Its directories are often not copied, so it counts only if it is named.
            Some("broker") if selected.is_none() => brokers.push(name),
            None if has("zookeeper.connect") => brokers.push(name),
            // A client that uses Kafka's image for its tools.
            None if !has("node.id") && node.service().is_some_and(Service::has_custom_command) => {
                others.push(name);
            }
            _ => nodes.push(node),
        }
    }
    check_one_cluster(file, &nodes)?;
    let Some(first) = nodes.first_mut() else {
        let unreadable = unreadable.into_iter().next();
        return Err(unreadable.map_or_else(
            || no_controller(file, selected, &brokers, &others),
            |(_, error)| error,
        ));
    };
    if !brokers.is_empty() {
        first
            .not_checked
            .push(NotChecked::BrokerServices { services: brokers });
    }
    if !unreadable.is_empty() {
        let parts = unreadable
            .iter()
            .map(|(name, _)| format!("service {name}"))
            .collect();
        first.not_checked.push(NotChecked::ComposeParts { parts });
    }
    if !others.is_empty() && selected.is_none() {
        first.notes.push(format!(
            "{file}: skipped services without process.roles: {}",
            others.join(", ")
        ));
    }
    Ok(nodes)
}

/// Another cluster id alone, or other voters alone, may be the mistake that the user is looking for.
fn check_one_cluster(file: &str, nodes: &[NodeSource]) -> Result<(), Diagnosis> {
    fn cluster_id(node: &NodeSource) -> Option<&str> {
        let container = node.container.as_ref()?;
        let mut names = container.image.cluster_id_variables().iter();
        names.find_map(|name| container.service.environment.get(name))
    }
    let pairs = nodes
        .iter()
        .enumerate()
        .flat_map(|(at, b)| nodes[..at].iter().map(move |a| (a, b)));
    for (a, b) in pairs {
        let same = |key| a.lines.get(key) == b.lines.get(key);
        let why = if same("node.id") && a.lines.get("node.id").is_some() {
            "the same node.id"
        } else if cluster_id(a) != cluster_id(b) && !same("controller.quorum.voters") {
            "different cluster ids and voters"
        } else {
            continue;
        };
        let [a, b] = [a, b].map(|node| {
            node.service()
                .and_then(|one| one.name.as_deref())
                .unwrap_or_default()
        });
        return Err(Diagnosis::new(format!("services {a} and {b} have {why}"))
            .at(file)
            .advice("if the file has several clusters, select the controllers of one, each with -c FILE#SERVICE"));
    }
    Ok(())
}

fn no_controller(
    file: &str,
    selected: Option<&str>,
    brokers: &[String],
    others: &[String],
) -> Diagnosis {
    let named = selected
        .map(|name| format!(" named {name}"))
        .unwrap_or_default();
    let mut error = Diagnosis::new(format!("the Compose file has no KRaft controller{named}"))
        .at(file)
        .expected("a service whose process.roles contains controller")
        .advice("if other files complete this one, give the output of `docker compose config`; if a command writes the server.properties, give that file");
    for (what, names) in [
        ("brokers, with KRaft or ZooKeeper", brokers),
        ("other services", others),
    ] {
        if !names.is_empty() {
            error = error.found(format!("{what}: {}", names.join(", ")));
        }
    }
    error
}
