//! Reads the keys of a Compose service. Each key is interpreted, ignored as irrelevant, or reported as unsupported.

use std::collections::BTreeMap;
use std::path::Path;

use disk::path;
use terminal::Diagnosis;

use super::command_line;
use super::dotenv::{self, Format};
use super::expansion::Expansion;
use super::merge::repeats_overridden_value;
use super::project::{Project, read_text};
use super::yaml::{Node, Value};
use crate::input::given::container::mounts::Mount;
use crate::input::given::container::service::Service;
use crate::input::given::container::variables::Environment;

/// Keys that change neither the configuration nor the files of a node, nor whether it starts or is reachable.
const IGNORED_KEYS: &str = "annotations attach cap_add cgroup_parent cpu_count cpu_percent cpu_period cpu_quota cpu_shares \
    cpus cpuset develop expose group_add healthcheck init label_file labels logging mem_reservation mem_swappiness \
    oom_kill_disable oom_score_adj platform privileged pull_policy pull_refresh_after restart shm_size stdin_open \
    stop_grace_period tty";
const IGNORED_DEPLOY_KEYS: [&str; 5] = [
    "labels",
    "placement",
    "restart_policy",
    "rollback_config",
    "update_config",
];
/// Maximum number of ports per range that are checked for conflicts with other services.
const MAX_PORTS_PER_RANGE: usize = 16;

/// Reads a service. It continues after an error, so that the caller can still tell whether the service runs Kafka.
pub(super) fn read(project: &Project, name: &str) -> (Service, Result<(), Diagnosis>) {
    let lookup = &|name: &str| project.variable(name);
    let mut reader = Reader {
        project,
        expansion: Expansion::new(lookup),
        mount_history: BTreeMap::new(),
        service: Service {
            file: project.file.to_owned(),
            name: Some(name.to_owned()),
            host_names: vec![name.to_owned(), format!("{}-{name}-1", project.name)],
            unsupported: project.unsupported.clone(),
            ..Service::default()
        },
    };
    reader.service.environment.notes.clone_from(&project.notes);
    match project.definition(name, &mut reader.expansion) {
        Some(node) => reader.read_definition(&node),
        None => reader.service.replicas = Some(0),
    }
    (reader.service, reader.expansion.result)
}

pub(super) struct Reader<'a> {
    pub(super) project: &'a Project<'a>,
    pub(super) service: Service,
    /// The mounts declared for each target path, oldest first, as `("<Compose key> <target as written>", mount, is_read_only)`.
    pub(super) mount_history: BTreeMap<String, Vec<(String, Mount, bool)>>,
    expansion: Expansion<'a>,
}

impl Reader<'_> {
    pub(super) fn fail(&mut self, node: &Node, reason: &str) {
        self.expansion.fail(node.error(reason));
    }

    pub(super) fn report_unsupported(&mut self, key: &str, node: &Node) {
        self.service.unsupported.push(node.describe_key(key));
    }

    /// Returns the text of a scalar, and adds its unset variables to those of the service.
    pub(super) fn text(&mut self, node: &Node) -> String {
        let text = node.text().unwrap_or_else(|| {
            self.fail(node, "a single value is expected here");
            ""
        });
        let unset = &mut self.service.environment.unset;
        unset.extend(node.unset.iter().cloned());
        if text.contains("${") {
            unset.extend(self.project.dot_env.unset.clone());
        }
        text.to_owned()
    }

    pub(super) fn field(&mut self, node: &Node, key: &str) -> Option<String> {
        node.get(key).map(|value| self.text(value))
    }

    /// Reads a boolean field; `None` if it is missing or invalid. Compose accepts the YAML 1.1 spellings.
    pub(super) fn flag(&mut self, node: &Node, key: &str) -> Option<bool> {
        let value = node.get(key)?;
        match self.text(value).to_lowercase().as_str() {
            "true" | "y" | "yes" | "on" => Some(true),
            "false" | "n" | "no" | "off" => Some(false),
            _ => {
                self.fail(value, &format!("`{key}` is neither true nor false"));
                None
            }
        }
    }

    fn read_definition(&mut self, definition: &Node) {
        for (key, node) in definition.entries() {
            match key {
                _ if matches!(node.value, Value::Null) && is_ignored_or_read_separately(key) => {}
                "image" => self.service.image = Some(self.text(node)),
                "entrypoint" => self.service.entrypoint = Some(self.command_words(node)),
                "command" => self.service.command = self.command_words(node),
                "working_dir" => self.service.working_dir = Some(self.text(node)),
                "hostname" | "container_name" => {
                    let name = self.text(node);
                    self.service.host_names.push(name);
                }
                "read_only" => {
                    self.service.has_read_only_root = self.flag(definition, key) == Some(true);
                }
                "scale" => self.read_replicas(node),
                "deploy" => self.read_deploy(node),
                "profiles" => self.read_profiles(node),
                "ports" => node.items().iter().for_each(|port| self.read_port(port)),
                "depends_on" => self.read_depends_on(node),
                "volumes" => node.items().iter().for_each(|item| self.read_volume(item)),
                "tmpfs" => node.items().iter().for_each(|item| self.read_tmpfs(item)),
                "configs" | "secrets" => {
                    for item in node.items() {
                        self.read_config_or_secret(key, item);
                    }
                }
                "user" => {
                    self.service.user = node.text().map(str::to_owned);
                    if !matches!(node.text(), Some("root" | "0" | "0:0" | "root:root")) {
                        self.report_unsupported(key, node);
                    }
                }
                "network_mode" if node.text() == Some("none") => {}
                "network_mode" | "extra_hosts" | "links" | "external_links" | "dns" => {
                    self.service.has_custom_network = true;
                    self.report_unsupported(key, node);
                }
                _ if is_ignored_or_read_separately(key) => {}
                _ => self.report_unsupported(key, node),
            }
        }
        self.read_networks(definition);
        if let Err(error) = self.read_environment(definition) {
            self.expansion.fail(error);
        }
    }

    fn command_words(&mut self, node: &Node) -> Vec<String> {
        if let Value::List(items) = &node.value {
            return items.iter().map(|item| self.text(item)).collect();
        }
        command_line::split(&self.text(node)).unwrap_or_else(|| {
            let reason = "the command has an unclosed quote or an unquoted parenthesis";
            self.fail(node, reason);
            Vec::new()
        })
    }

    fn read_replicas(&mut self, node: &Node) {
        match self.text(node).parse() {
            Ok(count) if self.service.replicas.is_none_or(|earlier| earlier == count) => {
                self.service.replicas = Some(count);
            }
            Ok(_) => self.fail(node, "`scale` and `deploy.replicas` differ"),
            Err(_) if !node.unset.is_empty() => self.report_unsupported("replicas", node),
            Err(_) => self.fail(node, "a number of containers is expected here"),
        }
    }

    fn read_deploy(&mut self, deploy: &Node) {
        for (key, node) in deploy.entries() {
            match key {
                "replicas" => self.read_replicas(node),
                "mode" if node.text() == Some("replicated") => {}
                _ if IGNORED_DEPLOY_KEYS.contains(&key) || key.starts_with("x-") => {}
                _ => self.report_unsupported(&format!("deploy.{key}"), node),
            }
        }
    }

    /// Disables a service outside the active profiles. If `COMPOSE_PROFILES` is unset, reports `profiles` as unsupported instead.
    fn read_profiles(&mut self, node: &Node) {
        let profiles: Vec<String> = node.items().iter().map(|item| self.text(item)).collect();
        let has_profile =
            |name: &str| name == "*" || profiles.iter().any(|profile| profile == name);
        let active = self.project.variable("COMPOSE_PROFILES");
        match active.filter(|list| !list.is_empty()) {
            _ if profiles.is_empty() => {}
            Some(active) => {
                self.service.is_disabled = !active.split(',').map(str::trim).any(has_profile);
            }
            None => self.report_unsupported("profiles", node),
        }
    }

    fn read_port(&mut self, node: &Node) {
        let text = |key| node.get(key).and_then(Node::text);
        let (address, published, target, protocol) = match node.text() {
            Some(short) => {
                let (ports, protocol) = short.split_once('/').unzip();
                let mut fields = ports.unwrap_or(short).rsplitn(3, ':');
                let (target, published) = (fields.next(), fields.next());
                (fields.next(), published, target, protocol)
            }
            None => (text("host_ip"), text("published"), None, text("protocol")),
        };
        let published = published.unwrap_or_default();
        // If a host port range maps to a single container port, Docker picks a free host port, so there is no conflict.
        let range = published.split_once('-');
        let range = range.filter(|_| target.is_some_and(|target| target.contains('-')));
        let (first, last) = range.unwrap_or((published, published));
        let (Ok(first @ 1..), Ok(last)) = (first.parse::<u16>(), last.parse::<u16>()) else {
            return;
        };
        let address = address.filter(|address| *address != "0.0.0.0");
        let address = address.map_or_default(|address| format!("{address}:"));
        let protocol = protocol.unwrap_or("tcp");
        let ports = (first..=last).take(MAX_PORTS_PER_RANGE);
        let ports = ports.map(|port| format!("{address}{port}/{protocol}"));
        self.service.published_ports.extend(ports);
    }

    /// Reports conditions such as `service_healthy`, which can make a node wait for a quorum that cannot form without it.
    fn read_depends_on(&mut self, node: &Node) {
        let only_orders_startup = |(name, options): &(&str, &Node)| {
            let condition = options.get("condition").and_then(Node::text);
            self.project.services.iter().any(|known| known == name)
                && matches!(condition, None | Some("service_started"))
        };
        if !node.entries().iter().all(only_orders_startup) {
            self.report_unsupported("depends_on", node);
        }
    }

    fn read_networks(&mut self, definition: &Node) {
        let mut networks = definition.get("networks").map_or_default(Node::entries);
        let no_options = definition.with_value(Value::Null);
        match definition.get("network_mode") {
            Some(mode) if !networks.is_empty() => {
                self.fail(mode, "`network_mode` excludes `networks`");
            }
            None if networks.is_empty() => networks.push(("default", &no_options)),
            _ => {}
        }
        for (key, options) in networks {
            let mut names = Vec::new();
            for (option, node) in options.entries() {
                match option {
                    "aliases" | "ipv4_address" | "ipv6_address" => {
                        names.extend(node.items().iter().map(|name| self.text(name)));
                    }
                    "priority" | "gw_priority" | "interface_name" => {}
                    _ => self.report_unsupported(option, node),
                }
            }
            let declared = self.project.resource("networks", key);
            if declared.is_none() && key != "default" {
                self.report_unsupported("networks", options);
            }
            let name = self.resource_name(key, declared);
            self.service.networks.entry(name).or_default().extend(names);
        }
    }

    /// The name that a network or a volume has in Docker.
    pub(super) fn resource_name(&mut self, key: &str, declared: Option<&Node>) -> String {
        let external = declared.and_then(|node| node.get("external"));
        let name = [declared, external]
            .into_iter()
            .flatten()
            .find_map(|node| self.field(node, "name"));
        name.unwrap_or_else(|| match external.map(Node::text) {
            None | Some(Some("false")) => format!("{}_{key}", self.project.name),
            Some(_) => key.to_owned(),
        })
    }

    /// Reads `environment` and `env_file`. Values in `environment` take precedence, and env files can refer to them.
    fn read_environment(&mut self, definition: &Node) -> Result<(), Diagnosis> {
        let entries = match definition.get("environment") {
            Some(node) if node.text().is_some() => {
                return Err(node
                    .error("`environment` must be a map (NAME: value) or a list (- NAME=value)"));
            }
            node => node.map_or_default(Node::entries),
        };
        for (name, node) in &entries {
            let value = match node.value {
                Value::Null => self.project.variable(name),
                _ => Some(self.text(node)),
            };
            if repeats_overridden_value(node) {
                let part = format!("the value that {} restores", node.location());
                self.service.unsupported.push(part);
            }
            let environment = &mut self.service.environment;
            match value {
                Some(value) => environment.set(name, value, &node.origin.file, node.line)?,
                None => environment.record_unset(name, &node.origin.file, node.line),
            }
        }
        let mut from_files = Environment::default();
        for (file, format) in self.env_files(definition) {
            let from_service = |name: &str| self.service.environment.raw_value(name);
            let lookup = &|name: &str| self.project.variable(name).or_else(|| from_service(name));
            let result = read_text(&file)
                .and_then(|text| dotenv::read(&file, &text, format, lookup, &mut from_files));
            match result {
                // Compose does not open the files of a service outside the active profiles.
                Err(_) if self.service.is_disabled => self.service.unsupported.push(file),
                result => result?,
            }
        }
        for (name, _) in entries {
            from_files.variables.remove(name);
        }
        let environment = &mut self.service.environment;
        environment.variables.append(&mut from_files.variables);
        environment.unset.append(&mut from_files.unset);
        environment.notes.append(&mut from_files.notes);
        let mut variables = environment.variables.values();
        if variables.any(|variable| variable.value.contains("${")) {
            environment.unset.extend(self.project.dot_env.unset.clone());
        }
        Ok(())
    }

    /// The `env_file` entries with their formats. A file that is listed twice keeps its first position and its last options.
    fn env_files(&mut self, definition: &Node) -> Vec<(String, Format)> {
        let (mut entries, mut positions) = (Vec::new(), BTreeMap::new());
        for entry in definition.get("env_file").map_or_default(Node::items) {
            let name = self.text(entry.get("path").unwrap_or(entry));
            let file = self.project.resolve_path(entry, &name);
            // When it looks for duplicates, Compose normalizes only the paths from a file loaded through `extends`.
            let key = if entry.origin.is_loaded_by_extends {
                file.clone()
            } else {
                path::join(&entry.origin.dir, &name)
            };
            let index = *positions.entry(key).or_insert(entries.len());
            match entries.get_mut(index) {
                Some(earlier) => *earlier = (file, entry),
                None => entries.push((file, entry)),
            }
        }
        let mut files = Vec::new();
        for (file, entry) in entries {
            if self.flag(entry, "required") == Some(false) && !Path::new(&file).exists() {
                self.service.unsupported.push(file);
                continue;
            }
            match self.field(entry, "format").as_deref() {
                None => files.push((file, Format::Dotenv)),
                Some("raw") => files.push((file, Format::Raw)),
                Some(_) => self.fail(entry, "the only `format` of an env_file is raw"),
            }
        }
        files
    }
}

fn is_ignored_or_read_separately(key: &str) -> bool {
    matches!(
        key,
        "extends" | "environment" | "env_file" | "networks" | "command" | "entrypoint"
    ) || IGNORED_KEYS.split(' ').any(|known| known == key)
}
