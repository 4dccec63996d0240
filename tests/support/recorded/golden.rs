//! The JSON format of the golden cases (`tests/kafka-recordings/restarts`), which record how real Kafka servers and tools handle prepared directories.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Map, Value};

use super::Batch;

/// `spec.json`: how the directories were prepared, and which servers ran on them.
#[derive(Clone, Debug, Deserialize)]
pub struct Spec {
    /// Number of controllers.
    #[serde(default = "default_node_count")]
    pub nodes: usize,
    /// The steps before any server starts.
    #[serde(default)]
    pub steps: Vec<Step>,
    /// The phases in which servers run.
    #[serde(default)]
    pub phases: Vec<PhaseSpec>,
    /// The recovery procedure that was applied before the last phase, as `kraftsim diagnose` describes it.
    #[serde(rename = "way_out")]
    pub recovery_procedure: Option<String>,
}

fn default_node_count() -> usize {
    1
}

/// A step that changes directories.
#[derive(Clone, Debug, Deserialize)]
pub struct Step {
    /// The options for `kafka-storage format`, if this step formats the directories.
    pub format: Option<Format>,
    /// The nodes to which the step applies; `None` for all nodes.
    pub nodes: Option<Vec<i32>>,
    pub note: Option<String>,
    /// All other changes, such as copying and editing files.
    #[serde(flatten)]
    pub edits: Map<String, Value>,
}

#[derive(Clone, Debug, Deserialize)]
pub struct Format {
    /// A cluster id that differs from the case's.
    pub cluster_id: Option<String>,
}

#[derive(Clone, Debug, Deserialize)]
pub struct PhaseSpec {
    pub version: Releases,
    /// The changes to the directories before the phase.
    #[serde(default)]
    pub before: Vec<Step>,
}

/// One release for all nodes, or one for each node.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged)]
pub enum Releases {
    All(String),
    Each(BTreeMap<String, String>),
}

impl Releases {
    pub fn for_node(&self, node: &str) -> Option<&str> {
        match self {
            Releases::All(version) => Some(version),
            Releases::Each(versions) => versions.get(node).map(String::as_str),
        }
    }
}

/// `result.json`: the behaviour of real Kafka.
#[derive(Clone, Debug, Deserialize)]
pub struct Outcome {
    pub cluster_id: String,
    /// One entry for each run of `kafka-storage format`.
    #[serde(default)]
    pub formats: Vec<FormatInvocation>,
    /// The results of the phases with running servers.
    #[serde(default)]
    pub phases: Vec<Phase>,
    /// The final log of each node.
    #[serde(default)]
    pub log: BTreeMap<String, Vec<Segment>>,
    #[serde(rename = "volatile")]
    pub placeholders: Placeholders,
}

#[derive(Clone, Debug, Deserialize)]
pub struct FormatInvocation {
    pub node: i32,
    pub version: String,
    /// The name of the folder that the tool formatted; usually `node`.
    #[serde(default, rename = "into")]
    pub folder: String,
    /// The arguments after `format -c … -t …`.
    pub args: Vec<String>,
    pub exit_code: i32,
    #[serde(default)]
    pub stdout: Vec<String>,
    #[serde(default)]
    pub stderr: Vec<String>,
}

/// The result of one phase, in which a set of servers ran together.
#[derive(Clone, Debug, Deserialize)]
pub struct Phase {
    /// Why the phase ended: `active` (a controller became active), `exit` (a server exited), `timeout` or `elapsed` (a fixed time).
    pub outcome: String,
    /// The node whose controller became active.
    pub leader: Option<i32>,
    pub nodes: BTreeMap<String, Server>,
}

#[derive(Clone, Debug, Deserialize)]
pub struct Server {
    /// The release, if the nodes run different releases.
    pub version: Option<String>,
    pub exited: bool,
    pub fatal: Option<LoggedError>,
    #[serde(default)]
    pub errors: Vec<LoggedError>,
    /// The source of the bootstrap records, as the server's log describes it.
    pub bootstrap_source: Option<String>,
    /// The lines of the server's log about controller activation.
    #[serde(default)]
    pub activation: Vec<String>,
}

#[derive(Clone, Debug, Deserialize)]
pub struct LoggedError {
    pub message: String,
    /// The exceptions that caused it, outermost first.
    #[serde(default)]
    pub exceptions: Vec<String>,
}

impl LoggedError {
    /// Whether the process exits because of this error.
    pub fn is_fatal(&self) -> bool {
        ["Encountered fatal fault", "Exiting Kafka"]
            .iter()
            .any(|start| self.message.starts_with(start))
    }
}

#[derive(Clone, Debug, Deserialize)]
pub struct Segment {
    pub batches: Vec<Batch>,
}

/// The random ids and ports of the recorded run, which the results replace with placeholders such as `<dir-1>`.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Placeholders {
    /// The ports of the controllers, by node.
    #[serde(default)]
    pub ports: BTreeMap<String, u16>,
    #[serde(default)]
    pub broker_ports: BTreeMap<String, u16>,
    /// The directory ids, by placeholder.
    #[serde(default)]
    pub directories: BTreeMap<String, String>,
}
