//! The services of a Compose file.

use std::path::Path;

use disk::path;

use super::env_file::{self, Reader};
use super::interpolation::{Interpolation, name_in_secret};
use super::mounts::Mount;
use super::service::Service;
use super::variables::{Environment, Lookup};
use super::yaml::{self, Node, Value};
use crate::limits::{MAX_CONFIG_BYTES, MAX_CONFIG_DEPTH, MAX_SERVICES};
use crate::misplaced_secret::may_hold_secret;
use crate::text_file;
use terminal::Diagnosis;

/// A service, as far as it could be read. An error matters only if the service turns out to run Kafka.
pub(crate) type ReadService = (Service, Result<(), Diagnosis>);

/// Reads all services. As in Compose, the variables of `outer` win over those of the `.env` beside the file.
pub(crate) fn read(file: &str, text: &str, outer: &Lookup) -> Result<Vec<ReadService>, Diagnosis> {
    let root = yaml::parse(file, text)?;
    let mut defaults = Environment::default();
    let dot_env = path::join(path::parent(file), ".env");
    if Path::new(&dot_env).is_file() {
        env_file::read(
            &dot_env,
            &text_of(&dot_env)?,
            Reader::Compose,
            outer,
            &mut defaults,
        )?;
    }
    let lookup =
        &|name: &str| outer(name).or_else(|| Some(defaults.variables.get(name)?.value.clone()));
    let document = Document {
        file,
        root: &root,
        lookup,
    };
    let services = root.get("services").map(Node::entries).unwrap_or_default();
    if services.len() > MAX_SERVICES {
        return Err(document.error(
            &root,
            &format!("it has more than {MAX_SERVICES} services, which is the limit"),
        ));
    }
    let unread = document.unread();
    let read = services.into_iter().map(|(name, node)| {
        let mut service = Service {
            file: file.to_owned(),
            name: Some(name.to_owned()),
            host_names: vec![name.to_owned()],
            unread: unread.clone(),
            ..Service::default()
        };
        let mut from_files = Environment::default();
        let result = document.service(node, &mut service, &mut from_files, 0);
        // `environment` wins over `env_file`, also across `extends`.
        let environment = &mut service.environment;
        from_files
            .variables
            .retain(|name, _| !environment.unset.contains(name));
        from_files.variables.append(&mut environment.variables);
        environment.variables = from_files.variables;
        environment.unset.extend(from_files.unset);
        environment.notes.extend(from_files.notes);
        (service, result)
    });
    Ok(read.collect())
}

fn text_of(file: &str) -> Result<String, Diagnosis> {
    text_file::read(Path::new(file), MAX_CONFIG_BYTES).map_err(|why| {
        Diagnosis::new(format!(
            "cannot read a file that the Compose file needs: {why}"
        ))
        .at(file)
        .advice("copy it too, or give the output of `docker compose config`")
    })
}

struct Document<'a> {
    file: &'a str,
    root: &'a Node,
    lookup: &'a Lookup<'a>,
}

impl Document<'_> {
    fn error(&self, node: &Node, why: &str) -> Diagnosis {
        Diagnosis::new(format!("the Compose file cannot be used: {why}"))
            .at(format!("{}:{}", self.file, node.line))
    }

    /// Other files that `docker compose up` would merge with this one.
    fn unread(&self) -> Vec<String> {
        let stem = self
            .file
            .rsplit_once('.')
            .map_or(self.file, |(stem, _)| stem);
        let overrides = ["yml", "yaml"].map(|extension| format!("{stem}.override.{extension}"));
        let overrides = overrides
            .into_iter()
            .filter(|file| Path::new(file).is_file());
        let include = self
            .root
            .get("include")
            .map(|node| format!("`include` in {}:{}", self.file, node.line));
        overrides.chain(include).collect()
    }

    fn text(&self, node: &Node, service: &mut Service) -> Result<String, Diagnosis> {
        self.value(node, None, service)
    }

    /// Expands the value of `variable`, or a text that may be `NAME=value` or a command.
    fn value(
        &self,
        node: &Node,
        variable: Option<&str>,
        service: &mut Service,
    ) -> Result<String, Diagnosis> {
        let text = node
            .text()
            .ok_or_else(|| self.error(node, "a single value is expected here"))?;
        let mut unset = std::collections::BTreeSet::new();
        let mut interpolation = Interpolation {
            lookup: self.lookup,
            unset: &mut unset,
        };
        let expanded = interpolation.expand(text);
        let assignment = variable.map(|name| (name, text)).or(text.split_once('='));
        let is_secret = scenario::mask_urls(text) != text
            || assignment.is_some_and(|(name, _)| may_hold_secret(name));
        let value = assignment.map_or(text, |(_, value)| value);
        let place = format!("{}:{}", self.file, node.line);
        for name in unset {
            service.environment.unset.insert(if is_secret {
                name_in_secret(name, value, &place)
            } else {
                name
            });
        }
        expanded.map_err(|why| self.error(node, &why))
    }

    fn field(
        &self,
        node: &Node,
        key: &str,
        service: &mut Service,
    ) -> Result<Option<String>, Diagnosis> {
        node.get(key)
            .map(|value| self.text(value, service))
            .transpose()
    }

    /// Paths are relative to the file that names them.
    fn path(&self, named: &str) -> String {
        let whole = match (named.strip_prefix("~/"), (self.lookup)("HOME")) {
            (Some(rest), Some(home)) => path::join(&home, rest),
            _ if named.starts_with('/') => named.to_owned(),
            _ => path::join(path::parent(self.file), named),
        };
        Some(path::clean(&whole))
            .filter(|clean| !clean.is_empty())
            .unwrap_or_else(|| ".".to_owned())
    }

    fn service(
        &self,
        node: &Node,
        service: &mut Service,
        from_files: &mut Environment,
        depth: usize,
    ) -> Result<(), Diagnosis> {
        let base = node
            .get("extends")
            .map(|extends| self.extends(extends, service, from_files, depth));
        if let Some(image) = self.field(node, "image", service)? {
            service.image = Some(image);
        }
        if let Some(environment) = node.get("environment") {
            self.environment(environment, service)?;
        }
        base.transpose()?;
        for entry in node.items_of("env_file") {
            self.env_file(entry, service, from_files)?;
        }
        for part in node
            .items_of("entrypoint")
            .iter()
            .chain(node.items_of("command"))
        {
            let text = self.text(part, service)?;
            let words = text
                .split_whitespace()
                .map(|word| word.trim_matches(['"', '\'', ';']).to_owned());
            service.command.extend(words);
        }
        let networks = node.get("networks").map(Node::entries).unwrap_or_default();
        let aliases = networks
            .iter()
            .flat_map(|(_, network)| ["aliases", "ipv4_address"].map(|key| network.items_of(key)));
        for name in aliases
            .chain(["hostname", "container_name"].map(|key| node.items_of(key)))
            .flatten()
        {
            let name = self.text(name, service)?;
            service.host_names.push(name);
        }
        service.has_custom_network |= ["network_mode", "extra_hosts", "links"]
            .iter()
            .any(|key| node.get(key).is_some());
        for volume in node.items_of("volumes") {
            self.volume(volume, service)?;
        }
        for config in node.items_of("configs") {
            self.config(config, service)?;
        }
        for key in ["profiles", "volumes_from", "tmpfs"] {
            service.unread.extend(
                node.get(key)
                    .map(|node| format!("`{key}` in {}:{}", self.file, node.line)),
            );
        }
        Ok(())
    }

    fn extends(
        &self,
        node: &Node,
        service: &mut Service,
        from_files: &mut Environment,
        depth: usize,
    ) -> Result<(), Diagnosis> {
        if depth == MAX_CONFIG_DEPTH {
            return Err(self.error(node, "services extend each other in a cycle"));
        }
        let name = self.text(node.get("service").unwrap_or(node), service)?;
        let (file, root) = match self
            .field(node, "file", service)?
            .map(|file| self.path(&file))
        {
            Some(file) => (file.clone(), yaml::parse(&file, &text_of(&file)?)?),
            None => (self.file.to_owned(), self.root.clone()),
        };
        let base = root
            .get("services")
            .and_then(|services| services.get(&name));
        let base = base
            .ok_or_else(|| self.error(node, &format!("{file} has no service {name} to extend")))?;
        let document = Document {
            file: &file,
            root: &root,
            lookup: self.lookup,
        };
        document.service(base, service, from_files, depth + 1)
    }

    fn environment(&self, node: &Node, service: &mut Service) -> Result<(), Diagnosis> {
        let set = |service: &mut Service, name: &str, value: Option<String>, line: usize| {
            if let Some(value) = value.or_else(|| (self.lookup)(name)) {
                return service.environment.set(name, value, self.file, line);
            }
            service.environment.variables.remove(name);
            service.environment.unset.insert(name.to_owned());
            Ok(())
        };
        if matches!(node.value, Value::Text(_)) {
            return Err(self.error(
                node,
                "`environment` must be a map (NAME: value) or a list (- NAME=value)",
            ));
        }
        for (name, entry) in node.entries() {
            let value = node
                .get(name)
                .map(|value| self.value(value, Some(name), service));
            let value = value.transpose()?;
            set(service, name, value, entry.line)?;
        }
        if let Value::List(items) = &node.value {
            for item in items.iter() {
                let text = self
                    .text(item, service)
                    .map_err(|error| error.expected("- NAME=value"))?;
                match text.split_once('=') {
                    Some((name, value)) => set(service, name, Some(value.to_owned()), item.line)?,
                    None if text.contains([':', ' ']) => {
                        return Err(self.error(item, "the item has no `=`"));
                    }
                    None => set(service, &text, None, item.line)?,
                }
            }
        }
        Ok(())
    }

    fn env_file(
        &self,
        entry: &Node,
        service: &mut Service,
        into: &mut Environment,
    ) -> Result<(), Diagnosis> {
        let file = self.path(&self.text(entry.get("path").unwrap_or(entry), service)?);
        if self.field(entry, "required", service)?.as_deref() == Some("false")
            && !Path::new(&file).exists()
        {
            service.unread.push(file);
            return Ok(());
        }
        let reader = match self.field(entry, "format", service)?.as_deref() {
            Some("raw") => Reader::Raw,
            _ => Reader::Compose,
        };
        env_file::read(&file, &text_of(&file)?, reader, self.lookup, into)
    }

    fn volume(&self, node: &Node, service: &mut Service) -> Result<(), Diagnosis> {
        let mut is_read_only = self.field(node, "read_only", service)?.as_deref() == Some("true");
        let (source, target) = if let Some(target) = self.field(node, "target", service)? {
            (self.field(node, "source", service)?, target)
        } else {
            let short = self.text(node, service)?;
            is_read_only = short
                .rsplit_once(':')
                .is_some_and(|(_, options)| options.split(',').any(|option| option == "ro"));
            match short.rsplit_once(":/") {
                Some((source, rest)) => (
                    Some(source.to_owned()),
                    format!("/{}", rest.split(':').next().unwrap_or(rest)),
                ),
                None => (None, short),
            }
        };
        let kind = self.field(node, "type", service)?;
        let mount = match source {
            None if kind.as_deref() == Some("tmpfs") => return Ok(()),
            None => Mount::Volume("without a name".to_owned()),
            Some(source)
                if kind.as_deref() == Some("bind") || source.starts_with(['.', '/', '~', '$']) =>
            {
                Mount::Bind(self.path(&source))
            }
            Some(name) => {
                let options = self
                    .root
                    .get("volumes")
                    .and_then(|all| all.get(&name)?.get("driver_opts"));
                let is_bind = |options: &&Node| {
                    options
                        .get("o")
                        .and_then(Node::text)
                        .is_some_and(|o| o.contains("bind"))
                };
                match options
                    .filter(is_bind)
                    .and_then(|options| options.get("device"))
                {
                    Some(device) => Mount::Bind(self.path(&self.text(device, service)?)),
                    None => Mount::Volume(name),
                }
            }
        };
        let target = path::clean(&target);
        service.read_only.retain(|known| *known != target);
        service
            .read_only
            .extend(is_read_only.then(|| target.clone()));
        service.mounts.0.insert(target, mount);
        Ok(())
    }

    fn config(&self, node: &Node, service: &mut Service) -> Result<(), Diagnosis> {
        let name = self.text(node.get("source").unwrap_or(node), service)?;
        let target = self
            .field(node, "target", service)?
            .unwrap_or_else(|| format!("/{name}"));
        match self
            .root
            .get("configs")
            .and_then(|all| all.get(&name)?.get("file"))
        {
            Some(file) => {
                let mount = Mount::Bind(self.path(&self.text(file, service)?));
                service.mounts.0.insert(path::clean(&target), mount);
            }
            None => service.unread.push(format!("the config {name}")),
        }
        Ok(())
    }
}
