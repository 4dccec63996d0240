//! A node with its configuration and its data.

use std::path::Path;

use config::environment;
use config::properties::Properties;
use config::{ConfigError, ProcessRole, ServerConfig};
use disk::tree::Budget;
use disk::tree::read_tree;
use disk::{ReadOnlyDisk, StdDisk};
use records::NodeId;
use releases::{Rules, is_known_key};
use simulator::rehearse::{FoundDirectory, LoadedNode, WantIn, load};
use simulator::run::nearest_key;

use super::host_copy::HostCopy;
use super::standing::{StandingFile, files};
use super::{EntryPointExit, Gathered, NotChecked, Setting};
use crate::config_file::{config_for_any, read_properties};
use crate::limits::MOST_LISTED;
use crate::{CommandError, Console, Diagnosis};

/// A node as it was found.
pub(crate) struct Subject {
    pub(crate) config_path: String,
    pub(crate) loaded: LoadedNode,
    pub(crate) found: Vec<StandingFile>,
    /// Directories of the copy that hold a metadata log, but are not in the configuration. They are on the disk too.
    pub(crate) other_directories: Vec<String>,
    pub(crate) not_checked: Vec<NotChecked>,
    /// How the configuration was read.
    pub(crate) notes: Vec<String>,
    /// Set if the node's container exits before Kafka starts.
    pub(crate) exit: Option<EntryPointExit>,
    properties: Properties,
}

impl Subject {
    /// Reads the configuration at `config_path` and the directories of the node, within the limits of `budget`. The
    /// directories are in the copy of the host, if there is one, or else at the configured paths. At least one of
    /// `releases` must accept the configuration.
    pub(crate) fn read(
        config_path: &str,
        releases: &[Rules],
        gathered: &[Gathered],
        budget: &mut Budget,
        console: &mut Console,
    ) -> Result<Self, CommandError> {
        let properties = read_server(config_path)?;
        warn_of_slips(config_path, &properties, console)?;
        let config = accepted(config_path, releases, &properties)?;
        let of_this_node = |data: &&Gathered| data.node == config.node_id;
        let mut other_directories = Vec::new();
        let loaded = match gathered.iter().find(of_this_node) {
            None => load(config, |dirs, want| in_place(dirs, budget, want)),
            Some(data) => {
                let copy = HostCopy::open(&data.path)?;
                let mut placed = copy.place(&config.all_directories())?;
                let others = copy.other_logs(&placed, config.node_id);
                other_directories.extend(others.iter().map(|other| other.dir.clone()));
                placed.extend(others);
                load(config, |_, want| copy.read(&placed, budget, want))
            }
        };
        let found = files(
            &mut loaded.disk.clone(),
            loaded.config.server(),
            config_path,
        );
        Ok(Subject {
            config_path: config_path.to_owned(),
            loaded,
            found,
            other_directories,
            not_checked: Vec::new(),
            notes: Vec::new(),
            exit: None,
            properties,
        })
    }

    /// Where, and under which name, the user's file sets a property.
    pub(crate) fn setting(&self, key: &str) -> Setting {
        Setting {
            name: key.to_owned(),
            file: self.config_path.clone(),
            line: self.properties.line_number(key),
            service: None,
            is_property: true,
        }
    }

    /// A path of the configuration as the host sees it.
    pub(crate) fn host_path(&self, path: &str) -> String {
        path.to_owned()
    }

    pub(crate) fn node(&self) -> NodeId {
        self.loaded.config.node_id()
    }

    pub(crate) fn id(&self) -> String {
        self.node().to_string()
    }

    pub(crate) fn server(&self) -> &ServerConfig {
        self.loaded.config.server()
    }
}

/// Reads the requested files in the configured directories.
fn in_place(dirs: &[String], budget: &mut Budget, want: &mut WantIn) -> Vec<FoundDirectory> {
    let mut disk = ReadOnlyDisk::new(StdDisk::new());
    let found = dirs.iter().map(|dir| FoundDirectory {
        dir: dir.clone(),
        place: dir.clone(),
        reading: read_tree(&mut disk, dir, budget, &mut |found| want(dir, found)),
    });
    found.collect()
}

/// Reads the configuration at `path`. At least one of `releases` must accept it.
pub(crate) fn configuration(path: &str, releases: &[Rules]) -> Result<ServerConfig, Diagnosis> {
    accepted(path, releases, &read_server(path)?)
}

/// Reads the properties of a server from its file, or from the environment of its container.
fn read_server(path: &str) -> Result<Properties, Diagnosis> {
    read_properties(Path::new(path)).map(environment::of_server)
}

fn accepted(
    path: &str,
    releases: &[Rules],
    properties: &Properties,
) -> Result<ServerConfig, Diagnosis> {
    let config =
        config_for_any(releases, properties).map_err(|error| unusable(path, properties, &error))?;
    if !config.has_role(ProcessRole::Controller) {
        let key = "process.roles";
        let found = properties.get(key).unwrap_or("nothing");
        return Err(
            Diagnosis::new("this node is no controller, and brokers are not modelled")
                .at(place(path, properties, key))
                .expected(format!("{key} with controller"))
                .found(found)
                .advice("rehearse the controllers of the cluster"),
        );
    }
    Ok(config)
}

/// Warns about properties that no release has, but that are similar to existing ones. Kafka and the rehearsal ignore
/// them.
fn warn_of_slips(
    path: &str,
    properties: &Properties,
    console: &mut Console,
) -> Result<(), CommandError> {
    let keys = properties.iter().map(|(key, _)| key);
    let unknown = keys.filter(|key| !is_known_key(key));
    for key in unknown.take(MOST_LISTED) {
        if let Some(near) = nearest_key(key) {
            let place = place(path, properties, key);
            writeln!(
                console.err,
                "warning: {place}: Kafka ignores `{key}`, which is not a property of any release; did you mean `{near}`?"
            )?;
        }
    }
    Ok(())
}

/// The error for a configuration that cannot be used, with the number of the wrong line, if it is known.
fn unusable(path: &str, properties: &Properties, error: &ConfigError) -> Diagnosis {
    let what = error.to_string();
    let named = properties.iter().filter(|(key, _)| what.contains(key));
    // If the message contains both `listeners` and `advertised.listeners`, the longer key is the correct one.
    let blamed = named.max_by_key(|(key, _)| key.len());
    let place = blamed.map_or_else(|| path.to_owned(), |(key, _)| place(path, properties, key));
    Diagnosis::new(format!("the configuration cannot be used: {what}")).at(place)
}

/// The name of the file, with the number of the line that sets `key`.
fn place(path: &str, properties: &Properties, key: &str) -> String {
    let line = properties.line_number(key);
    line.map_or_else(|| path.to_owned(), |line| format!("{path}:{line}"))
}
