//! The services of a Compose project, as `docker compose config` resolves them.
//!
//! Reading order: `yaml`, `scalar` and `dotenv` (the files), `expansion` (variables), `merge` (`extends` and override
//! files), `project` (which files belong together), `reader` and `volumes` (the keys of a service), `command_line` (splitting commands).
//! The rules are those of `compose-spec/compose-go`. `oracle/compose-sweep` compares this module with Docker Compose.

mod command_line;
mod dotenv;
mod expansion;
mod merge;
mod project;
mod reader;
mod scalar;
mod volumes;
mod yaml;

use terminal::Diagnosis;

use self::project::Project;
use super::service::Service;
use super::variables::Lookup;

/// A possibly incomplete service and its first parse error. The error matters only if the service runs Kafka.
type ParsedService = (Service, Result<(), Diagnosis>);

/// Reads all services. As in Compose, `outer_env` (the process environment) takes precedence over the `.env` beside the file.
pub(crate) fn read(
    file: &str,
    text: &str,
    outer_env: &Lookup,
) -> Result<Vec<ParsedService>, Diagnosis> {
    let project = Project::open(file, text, outer_env)?;
    let names = project.services.iter();
    let mut services: Vec<_> = names.map(|name| reader::read(&project, name)).collect();
    report_shared_ports(&mut services);
    let names = services.iter().flat_map(|(service, _)| service.names());
    let hosts = std::sync::Arc::new(names.map(|name| name.to_lowercase()).collect());
    for (service, _) in &mut services {
        service.project_hosts.clone_from(&hosts);
    }
    Ok(services)
}

/// Reports host ports that several services publish, because only the first of their containers starts.
fn report_shared_ports(services: &mut [ParsedService]) {
    let mut owners = std::collections::BTreeMap::<String, Vec<String>>::new();
    let all = services.iter().map(|(service, _)| service);
    for service in all.filter(|service| service.replicas != Some(0)) {
        for port in &service.published_ports {
            let names = owners.entry(port.clone()).or_default();
            names.extend(service.name.clone());
        }
    }
    for (service, _) in services {
        let ports = service.published_ports.iter();
        let shared = ports.filter_map(|port| owners.get(port).filter(|names| names.len() > 1));
        let conflicts = shared.map(|names| format!("`ports` that {} share", names.join(" and ")));
        service.unsupported.extend(conflicts.take(1));
    }
}

#[cfg(test)]
mod tests;
