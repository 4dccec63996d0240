//! The nodes of a command: their configurations, the places of their directories, and their clocks.
//!
//! Reading order: [`NodesArgs`] (the arguments), `Subject` (a node with its data), `host_copy` (directories that
//! were copied from hosts), [`standing`] (the content of the directories).

mod entry_point;
mod host_copy;
mod metadata_logs;
mod not_checked;
mod setting;
pub mod standing;
pub(crate) mod subject;

use std::str::FromStr;

use clap::Args;
use disk::tree::{Budget, NotRead};
use records::NodeId;
use releases::Rules;
use simulator::run::moment;
use simulator::scenario::limits::MOST_NODES;
use storage_tool::Draws as _;

use crate::system_draws::SystemDraws;
use crate::{CommandError, Console, Diagnosis};

pub use self::entry_point::EntryPointExit;
pub use self::not_checked::NotChecked;
pub use self::setting::Setting;
pub(crate) use self::subject::Subject;

/// Arguments that say which nodes are meant.
#[derive(Clone, Debug, Args)]
pub struct NodesArgs {
    /// A node's server.properties; once per node
    #[arg(short, long = "config", value_name = "FILE", required = true)]
    pub config: Vec<String>,
    /// Where a node's directories lie now: a directory or an archive (.tar, .tar.gz, .tar.xz) with the log directory, one
    /// above it, or a copy of the host's tree. Without it they are read under the paths of the configuration
    #[arg(long, value_name = "ID=DIR|TAR")]
    pub data: Vec<Gathered>,
    /// A node that was never formatted: directories of its configuration may be missing, which is a mistake otherwise
    #[arg(long, value_name = "ID", allow_negative_numbers = true)]
    pub unformatted: Vec<i32>,
    /// What the clocks of the nodes show at the beginning, such as 2026-12-17 or 2026-12-17T08:00:00Z [default: today]
    #[arg(long, value_name = "TIME")]
    pub now: Option<Moment>,
}

/// `ID=DIR|TAR`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gathered {
    pub node: NodeId,
    pub path: String,
}

impl FromStr for Gathered {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (id, path) = text
            .split_once('=')
            .ok_or_else(|| format!("`{text}` names no node: write ID={text}"))?;
        let id = id.parse().map_err(|_| format!("`{id}` is not a node id"))?;
        if path.is_empty() {
            return Err("no directory or archive is named".to_owned());
        }
        Ok(Gathered {
            node: NodeId(id),
            path: path.to_owned(),
        })
    }
}

/// A calendar time in ms since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment(pub i64);

impl FromStr for Moment {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        moment::parse(text)
            .map(Moment)
            .ok_or_else(|| format!("`{text}` is not {}", moment::FORM))
    }
}

const DAY_MS: i64 = 86_400_000;

impl NodesArgs {
    /// The initial time of the clocks in ms since 1970. Without `--now`, it is the last midnight in UTC, so that a
    /// run gives the same result all day.
    pub fn clock_ms(&self) -> i64 {
        let today = || {
            let now_ms = SystemDraws.now_ms();
            now_ms - now_ms.rem_euclid(DAY_MS)
        };
        self.now.map_or_else(today, |moment| moment.0)
    }

    /// Reads the configurations and the controller files in the directories of the nodes. At least one of `releases`
    /// must accept each configuration. Missing directories, and files that were not read completely, are errors.
    pub(crate) fn read(
        &self,
        releases: &[Rules],
        console: &mut Console,
    ) -> Result<Vec<Subject>, CommandError> {
        if self.config.len() > MOST_NODES {
            let given = self.config.len();
            let what =
                format!("{given} configurations, and at most {MOST_NODES} nodes are rehearsed");
            return Err(Diagnosis::new(what).into());
        }
        let mut budget = Budget::default();
        let mut subjects = Vec::new();
        for path in &self.config {
            subjects.push(Subject::read(
                path,
                releases,
                &self.data,
                &mut budget,
                console,
            )?);
        }
        self.check_named(&subjects)?;
        check_whole(&subjects)?;
        check_there(&self.unformatted, &subjects)?;
        Ok(subjects)
    }

    /// Refuses options for unknown nodes, and two places for the directories of one node.
    fn check_named(&self, subjects: &[Subject]) -> Result<(), Diagnosis> {
        let nodes: Vec<NodeId> = subjects.iter().map(Subject::node).collect();
        let gathered = self.data.iter().map(|data| data.node);
        let mut named = self
            .unformatted
            .iter()
            .map(|id| NodeId(*id))
            .chain(gathered);
        if let Some(stranger) = named.find(|id| !nodes.contains(id)) {
            return Err(no_such_node(&nodes, stranger));
        }
        for (at, data) in self.data.iter().enumerate() {
            let mut earlier = self.data[..at].iter();
            if let Some(other) = earlier.find(|other| other.node == data.node) {
                return Err(Diagnosis::new(format!(
                    "two places for the directories of node {}",
                    data.node
                ))
                .found(other.path.as_str())
                .found(data.path.as_str())
                .advice("put them into one directory, each under its path on the host"));
            }
        }
        Ok(())
    }
}

/// An unreadable file is not a missing file, so the command cannot continue.
fn check_whole(subjects: &[Subject]) -> Result<(), Diagnosis> {
    let partly = |subject: &&Subject| !subject.loaded.not_read.is_empty();
    let nodes: Vec<String> = subjects.iter().filter(partly).map(Subject::id).collect();
    let not_read: Vec<NotRead> = subjects
        .iter()
        .flat_map(|subject| subject.loaded.not_read.clone())
        .collect();
    if not_read.is_empty() {
        return Ok(());
    }
    let whose = match nodes.as_slice() {
        [one] => format!("node {one}"),
        several => format!("nodes {}", several.join(", ")),
    };
    Err(Diagnosis::new(format!(
        "the directories of {whose} could not be read completely, so nothing is rehearsed"
    ))
    .found_each(&not_read)
    .advice("rehearse on a copy that can be read; docs/limits.md says how much is read at most"))
}

/// A missing directory means a mistyped path, unless the user says that the node is unformatted.
fn check_there(unformatted: &[i32], subjects: &[Subject]) -> Result<(), Diagnosis> {
    for subject in subjects {
        let missing = &subject.loaded.missing;
        let (id, path) = (subject.id(), subject.config_path.as_str());
        let meant = unformatted.contains(&subject.node().0);
        if !missing.is_empty() && !meant {
            let places = missing.iter().map(|dir| NotRead {
                path: dir.clone(),
                why: if dir.starts_with('/') {
                    "no such directory".to_owned()
                } else {
                    "no such directory below the folder in which kraftsim runs".to_owned()
                },
            });
            return Err(Diagnosis::new(format!(
                "a directory of node {id} does not exist, so nothing is rehearsed"
            ))
            .at(path)
            .found_each(&places.collect::<Vec<_>>())
            .advice(format!(
                "correct the path; if node {id} was never formatted, say so with --unformatted {id}"
            )));
        }
        let formatted = subject.found.iter().find(|file| file.is_meta_properties());
        if let Some(file) = formatted.filter(|_| meant) {
            return Err(Diagnosis::new(format!(
                "node {id} is named by --unformatted, but it is formatted"
            ))
            .at(path)
            .found(file.name.as_str())
            .advice(format!("remove --unformatted {id}")));
        }
    }
    Ok(())
}

/// The error for a node without a configuration.
pub fn no_such_node(nodes: &[NodeId], named: NodeId) -> Diagnosis {
    let known: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    Diagnosis::new(format!("no configuration is given for node {named}"))
        .expected(format!("one of the nodes {}", known.join(", ")))
        .found(named.to_string())
        .advice("name its server.properties with -c")
}
