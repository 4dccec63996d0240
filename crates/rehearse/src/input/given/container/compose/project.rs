//! Loads a Compose project: the main file, `.env`, override files and the targets of `extends`.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;

use disk::path;
use files::limits::{MAX_CONFIG_BYTES, MAX_CONFIG_DEPTH, MAX_SERVICES};
use files::text_file;
use terminal::Diagnosis;

use super::dotenv::{self, Format};
use super::expansion::Expansion;
use super::merge::{apply_tags, merge};
use super::yaml::{self, Node, Origin, Value};
use crate::input::given::container::variables::{Environment, Lookup};

/// Compose uses the first existing file of this list, and likewise of `OVERRIDE_FILES` (`compose-spec/compose-go`: `cli/options.go`).
const MAIN_FILES: [&str; 4] = [
    "compose.yaml",
    "compose.yml",
    "docker-compose.yml",
    "docker-compose.yaml",
];
const OVERRIDE_FILES: [&str; 4] = [
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
];
/// The top-level keys that declare resources, which services refer to by name.
const RESOURCES: [&str; 4] = ["volumes", "networks", "configs", "secrets"];
const NAME_VARIABLE: &str = "COMPOSE_PROJECT_NAME";

pub(super) struct Project<'a> {
    /// The main Compose file, as passed on the command line.
    pub(super) file: &'a str,
    pub(super) name: String,
    /// The names of the services, in the order of the files.
    pub(super) services: Vec<String>,
    pub(super) dot_env: Environment,
    pub(super) notes: Vec<String>,
    /// The files and top-level keys that kraftsim does not interpret, although they could affect every service.
    pub(super) unsupported: Vec<String>,
    outer_env: &'a Lookup<'a>,
    /// The YAML documents. Later documents override earlier ones.
    documents: Vec<Node>,
    resources: BTreeMap<&'static str, Node>,
    extended_files: RefCell<BTreeMap<String, Vec<Node>>>,
}

pub(super) fn read_text(file: &str) -> Result<String, Diagnosis> {
    text_file::read(Path::new(file), MAX_CONFIG_BYTES).map_err(|reason| {
        Diagnosis::new(format!(
            "cannot read a file that the Compose file needs: {reason}"
        ))
        .at(file)
        .advice("copy it too, or give the output of `docker compose config`")
    })
}

/// Parses the YAML documents of a file. Relative paths in the file are resolved against `dir`.
fn parse(file: &str, dir: &str, text: &str) -> Result<Vec<Node>, Diagnosis> {
    let origin = Origin {
        file: file.to_owned(),
        dir: dir.to_owned(),
        is_loaded_by_extends: false,
    };
    yaml::parse(origin, text)
}

fn service_in<'a>(document: &'a Node, name: &str) -> Option<&'a Node> {
    document.get("services")?.entry(name)
}

impl<'a> Project<'a> {
    pub(super) fn open(
        file: &'a str,
        text: &str,
        outer_env: &'a Lookup<'a>,
    ) -> Result<Self, Diagnosis> {
        let dir = path::parent(file);
        let mut project = Project {
            file,
            name: String::new(),
            services: Vec::new(),
            dot_env: Environment::default(),
            notes: Vec::new(),
            unsupported: Vec::new(),
            outer_env,
            documents: parse(file, dir, text)?,
            resources: BTreeMap::new(),
            extended_files: RefCell::default(),
        };
        let dot_env = path::join(dir, ".env");
        if Path::new(&dot_env).is_file() {
            let (text, variables) = (read_text(&dot_env)?, &mut project.dot_env);
            dotenv::read(&dot_env, &text, Format::Dotenv, outer_env, variables)?;
        }
        for other in project.override_files() {
            let documents = parse(&other, dir, &read_text(&other)?)?;
            project.documents.extend(documents);
            let note = format!("{other} is merged into {file}, as Compose does");
            project.notes.push(note);
            if project.documents.len() > MAX_CONFIG_DEPTH {
                let reason = format!(
                    "the project has more than {MAX_CONFIG_DEPTH} documents, which is the limit"
                );
                return Err(Diagnosis::new(reason).at(other));
            }
        }
        project.name = project.find_name()?;
        project.read_top_level()?;
        Ok(project)
    }

    /// Looks up a variable for interpolation: first in the process environment, then in `.env`.
    pub(super) fn variable(&self, name: &str) -> Option<String> {
        if name == NAME_VARIABLE && !self.name.is_empty() {
            return Some(self.name.clone());
        }
        (self.outer_env)(name).or_else(|| self.dot_env.raw_value(name))
    }

    /// The files that Compose merges into this one. Other files that look like overrides are added to `unsupported`.
    fn override_files(&mut self) -> Vec<String> {
        let (file, dir) = (self.file, path::parent(self.file));
        let sibling = |name: &str| Path::new(dir).join(name).to_string_lossy().into_owned();
        let exists = |file: &String| Path::new(file).is_file();
        let is_main_file = |other: &String| path::normalize(other) == path::normalize(file);
        let settings = ["COMPOSE_ENV_FILES", "COMPOSE_DISABLE_ENV_FILE"].into_iter();
        let settings = settings.filter(|name| (self.outer_env)(name).is_some());
        self.unsupported.extend(settings.map(str::to_owned));
        if let Some(list) = self.variable("COMPOSE_FILE") {
            let separator = self
                .variable("COMPOSE_PATH_SEPARATOR")
                .filter(|text| !text.is_empty());
            let mut files = list.split(separator.as_deref().unwrap_or(":")).map(sibling);
            if files.next().as_ref().is_some_and(is_main_file) {
                return files.collect();
            }
            self.unsupported
                .push("the files in COMPOSE_FILE".to_owned());
            return Vec::new();
        }
        let first_existing = |names: [&str; 4]| names.into_iter().map(sibling).find(exists);
        if first_existing(MAIN_FILES).is_some_and(|main| is_main_file(&main)) {
            return first_existing(OVERRIDE_FILES).into_iter().collect();
        }
        let stem = Path::new(file).with_extension("");
        let similar = ["yml", "yaml"].map(|suffix| format!("{}.override.{suffix}", stem.display()));
        self.unsupported.extend(similar.into_iter().filter(exists));
        Vec::new()
    }

    fn find_name(&self) -> Result<String, Diagnosis> {
        let lookup = &|name: &str| self.variable(name);
        let mut expansion = Expansion::new(lookup);
        let mut names = self.documents.iter().filter_map(|root| root.get("name"));
        let declared = names.next_back().map(|node| expansion.expand(node, None));
        expansion.result?;
        if let Some(name) = self.variable(NAME_VARIABLE).filter(|name| !name.is_empty()) {
            return Ok(name);
        }
        if declared.as_ref().is_some_and(|node| !node.unset.is_empty()) {
            // The project name depends on an unset variable, so references to the name stay unresolved.
            return Ok(String::new());
        }
        let file = std::path::absolute(self.file).unwrap_or_default();
        let file = path::normalize(&file.to_string_lossy());
        let name = declared
            .as_ref()
            .and_then(Node::text)
            .filter(|name| !name.is_empty());
        let mut name = name
            .unwrap_or(path::file_name(path::parent(&file)))
            .to_lowercase();
        name.retain(|ch| ch.is_ascii_alphanumeric() || "_-".contains(ch));
        Ok(name.trim_start_matches(['_', '-']).to_owned())
    }

    fn read_top_level(&mut self) -> Result<(), Diagnosis> {
        let (mut resources, mut services, mut unsupported) =
            (BTreeMap::new(), Vec::new(), Vec::new());
        let lookup = &|name: &str| self.variable(name);
        let mut expansion = Expansion::new(lookup);
        for (key, node) in self.documents.iter().flat_map(Node::entries) {
            if let Some(key) = RESOURCES.into_iter().find(|existing| *existing == key) {
                let merged = merge(resources.get(key), expansion.expand(node, None));
                resources.insert(key, merged);
            } else if key == "services" {
                for (name, _) in node.entries() {
                    if !services.iter().any(|existing| existing == name) {
                        services.push(name.to_owned());
                    }
                    if services.len() > MAX_SERVICES {
                        let reason =
                            format!("it has more than {MAX_SERVICES} services, which is the limit");
                        return Err(node.error(&reason));
                    }
                }
            } else if key.starts_with("x-") {
                // Compose rejects an invalid variable reference even in an extension field (`x-*`) that no service uses.
                expansion.expand(node, None);
            } else if !matches!(key, "name" | "version") {
                unsupported.push(node.describe_key(key));
            }
        }
        expansion.result?;
        let resources = resources.into_iter();
        self.resources = resources
            .filter_map(|(key, node)| Some((key, apply_tags(&node)?)))
            .collect();
        self.services = services;
        self.unsupported.extend(unsupported);
        Ok(())
    }

    /// The top-level definition of a volume, a network, a config or a secret. Its YAML value may be null.
    pub(super) fn resource(&self, kind: &str, name: &str) -> Option<&Node> {
        self.resources.get(kind)?.entry(name)
    }

    /// A service after `extends` and all overrides; `None` if one of them removes it.
    pub(super) fn definition(&self, name: &str, expansion: &mut Expansion) -> Option<Node> {
        let mut definition = None;
        for root in &self.documents {
            if let Some(node) = service_in(root, name) {
                let node = self.resolve_extends(root, node, &mut Vec::new(), expansion);
                definition = Some(merge(definition.as_ref(), node));
            }
        }
        apply_tags(&definition?)
    }

    /// Merges the service `node` over its base service. `chain` holds the visited (file, service) pairs, to detect cycles.
    fn resolve_extends(
        &self,
        root: &Node,
        node: &Node,
        chain: &mut Vec<(String, String)>,
        expansion: &mut Expansion,
    ) -> Node {
        let service = expansion.expand_service(node);
        let Some(extends) = service.get("extends") else {
            return service;
        };
        match self.find_base_service(root, extends, chain) {
            Ok((root, base)) => {
                let base = self.resolve_extends(&root, &base, chain, expansion);
                merge(Some(&base), service)
            }
            Err(error) => {
                expansion.fail(error);
                service
            }
        }
    }

    /// Returns the base service that `extends` refers to, as `(its document, its definition)`.
    fn find_base_service(
        &self,
        root: &Node,
        extends: &Node,
        chain: &mut Vec<(String, String)>,
    ) -> Result<(Node, Node), Diagnosis> {
        let name = extends.get("service").unwrap_or(extends).text();
        let name = name.ok_or_else(|| extends.error("`extends` names no service"))?;
        let file = extends.get("file");
        let root = match file.and_then(|node| Some(self.resolve_path(node, node.text()?))) {
            Some(file) => {
                let mut files = self.extended_files.borrow_mut();
                if !files.contains_key(&file) {
                    files.insert(file.clone(), self.load_extended_file(&file)?);
                }
                match files[&file].as_slice() {
                    [only] => only.clone(),
                    _ => return Err(extends.error(&format!("{file} has several documents"))),
                }
            }
            None => root.clone(),
        };
        let link = (root.origin.file.clone(), name.to_owned());
        if chain.contains(&link) {
            return Err(extends.error("services extend each other in a cycle"));
        }
        if chain.len() == MAX_CONFIG_DEPTH {
            let reason = format!(
                "`extends` is nested more than {MAX_CONFIG_DEPTH} deep, which is the limit"
            );
            return Err(extends.error(&reason));
        }
        let mut base = service_in(&root, name)
            .cloned()
            .ok_or_else(|| extends.error(&format!("{} has no service {name} to extend", link.0)))?;
        chain.push(link);
        if matches!(base.value, Value::Null) {
            base.value = Value::Map(Rc::default());
        }
        Ok((root, base))
    }

    /// Parses a file that `extends` refers to. As in Compose, an invalid variable reference anywhere in the file is an error.
    fn load_extended_file(&self, file: &str) -> Result<Vec<Node>, Diagnosis> {
        let origin = Origin {
            file: file.to_owned(),
            dir: path::parent(file).to_owned(),
            is_loaded_by_extends: true,
        };
        let documents = yaml::parse(origin, &read_text(file)?)?;
        let lookup = &|name: &str| self.variable(name);
        let mut expansion = Expansion::new(lookup);
        for root in &documents {
            expansion.expand(root, None);
        }
        expansion.result.map(|()| documents)
    }

    /// Resolves a host path that appears in `node`.
    pub(super) fn resolve_path(&self, node: &Node, raw_path: &str) -> String {
        let full_path = match (raw_path.strip_prefix('~'), (self.outer_env)("HOME")) {
            (Some(rest), Some(home)) => path::join(&home, rest),
            _ if raw_path.starts_with('/') => raw_path.to_owned(),
            _ => path::join(&node.origin.dir, raw_path),
        };
        Some(path::normalize(&full_path))
            .filter(|clean| !clean.is_empty())
            .unwrap_or_else(|| ".".to_owned())
    }
}
