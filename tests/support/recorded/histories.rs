//! The format of cluster histories (`tests/kafka-recordings/histories`): the cluster specification, the actions and their recorded results.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};

use super::golden::LoggedError;
use super::{Batch, unquoted};

/// `spec.json`: the requested cluster.
#[derive(Clone, Debug, Deserialize)]
pub struct Spec {
    pub id: String,
    #[serde(default)]
    pub title: String,
    /// The Kafka release for actions that do not name one.
    #[serde(default = "default_release")]
    pub version: String,
    /// `static`, or the `kafka-storage format` option of a dynamic quorum, such as `standalone`.
    #[serde(default)]
    pub quorum: String,
    /// Initial number of controllers.
    #[serde(default = "default_controller_count")]
    pub controllers: i32,
    /// Number of brokers. Their ids begin at 11.
    #[serde(default)]
    pub brokers: usize,
    /// The names of the log directories of nodes that have several.
    #[serde(default)]
    pub log_dirs: BTreeMap<String, Vec<String>>,
    /// Controllers that are not initial voters.
    #[serde(default)]
    pub extra_controllers: Vec<i32>,
    /// Properties of all nodes.
    #[serde(default)]
    pub config: Map<String, Value>,
    #[serde(default)]
    pub controller_config: Map<String, Value>,
    /// Per-node properties, by node id.
    #[serde(default)]
    pub node_config: BTreeMap<String, Map<String, Value>>,
}

fn default_release() -> String {
    "4.4.0".to_owned()
}

fn default_controller_count() -> i32 {
    1
}

/// `result.json`: the behaviour of real Kafka.
#[derive(Clone, Debug, Deserialize)]
pub struct Outcome {
    pub actions: Vec<RecordedAction>,
    /// Checkpoint files, in the order in which the recorder first found them on disk.
    #[serde(default)]
    pub checkpoints_seen: Vec<CheckpointFile>,
    /// The contents of checkpoint files, by [`CheckpointFile::content_key`].
    #[serde(default)]
    pub checkpoints: BTreeMap<String, DecodedCheckpoint>,
    /// The files of every controller, by the label of the `save` action and by node.
    #[serde(default)]
    pub directories: BTreeMap<String, BTreeMap<String, Vec<SavedFile>>>,
    #[serde(default)]
    pub servers: Vec<Process>,
    #[serde(rename = "volatile")]
    pub placeholders: Placeholders,
}

#[derive(Clone, Debug, Deserialize)]
pub struct RecordedAction {
    /// Number of the action, counted from 1.
    #[serde(rename = "n")]
    pub number: u64,
    pub action: Action,
    pub ok: bool,
    #[serde(default, rename = "said")]
    pub output: Vec<String>,
    /// The leader after the action.
    pub leader: Option<i32>,
    /// The new batches of the log.
    #[serde(default)]
    pub records: Vec<Batch>,
    /// Batches that were written and then truncated.
    #[serde(default)]
    pub truncated: Vec<Batch>,
}

#[derive(Clone, Debug)]
pub struct Action {
    pub operation: Operation,
    /// After the action, the recorder waited until the log had been idle for this many seconds.
    pub idle_secs: Option<f64>,
    pub description: String,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(untagged)]
pub enum Operation {
    Format(FormatNodes),
    Start(StartNodes),
    Stop(StopNodes),
    Signal(SignalNodes),
    Wipe(WipeNodes),
    Configure(ConfigureNodes),
    Wait(WaitFor),
    /// The leader was killed while a tool was running.
    KillDuring(KillDuring),
    /// The replication of data records was delayed until the same controller process had become active twice.
    InterruptActivation(InterruptActivation),
    Tool(Tool),
    /// The controllers' files were saved in [`Outcome::directories`].
    Save(Save),
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(untagged)]
pub enum Nodes {
    /// A name that selects nodes, such as `controllers` or `leader`.
    Named(String),
    Ids(Vec<i32>),
}

macro_rules! operations {
    ($($(#[$doc:meta])* $name:ident { $($(#[$field_doc:meta])* $field:ident: $kind:ty,)* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Deserialize)]
        #[serde(deny_unknown_fields)]
        pub struct $name {
            $($(#[$field_doc])* pub $field: $kind,)*
        }
    )*};
}

operations! {
    /// `{"format": NODES, …}`
    FormatNodes {
        format: Nodes,
        /// Release of the tool.
        version: Option<String>,
        /// Overrides the cluster's quorum option.
        quorum: Option<String>,
        /// `--release-version`.
        release_version: Option<String>,
        /// `--feature`.
        #[serde(default)] features: Vec<String>,
        /// `--add-scram`.
        #[serde(default)] scram: Vec<String>,
    }
    /// `{"start": NODES, …}`
    StartNodes {
        start: Nodes,
        /// Release of the servers.
        version: Option<String>,
        /// Whether a server is allowed to exit.
        #[serde(default)] may_fail: bool,
        /// How long to wait for a leader, in seconds.
        timeout: Option<u64>,
    }
    /// `{"stop": NODES, …}`
    StopNodes {
        stop: Nodes,
        /// `term` or `kill9`.
        #[serde(rename = "how")] signal: Option<String>,
        /// The ids of the nodes that `stop` selected.
        #[serde(default)] stopped: Vec<i32>,
        /// Whether the recorder then waits for a leader.
        #[serde(default)] elect: bool,
    }
    /// `{"signal": NODES, "name": …}`
    SignalNodes {
        signal: Nodes,
        /// `STOP` or `CONT`.
        name: String,
    }
    /// `{"wipe": NODES, …}`
    WipeNodes {
        wipe: Nodes,
        /// `metadata` deletes only the metadata partition; the default is all files.
        #[serde(rename = "what")] scope: Option<String>,
    }
    /// `{"configure": NODES, …}`
    ConfigureNodes {
        configure: Nodes,
        #[serde(default)] config: Map<String, Value>,
        /// The new quorum kind, as in [`Spec::quorum`].
        quorum: Option<String>,
    }
    /// `{"wait": …}`
    WaitFor {
        wait: Wait,
    }
    /// `{"kill_during": TOOL, …}`
    KillDuring {
        kill_during: Tool,
        /// The number of bytes that the log grew before the leader was killed.
        after_bytes: Option<u64>,
        killed: Option<i32>,
        #[serde(rename = "then_led")] next_leader: Option<i32>,
    }
    /// `{"interrupt_activation": …}`
    InterruptActivation {
        interrupt_activation: Map<String, Value>,
        /// The maximum number of output characters to record.
        width: Option<u64>,
    }
    /// `{"tool": NAME, …}`: a call of one of Kafka's command-line tools.
    Tool {
        tool: String,
        #[serde(default)] args: Vec<String>,
        /// The node that receives the request.
        to: Option<String>,
        /// Release of the tool, if it is not the default release.
        version: Option<String>,
        /// Files to which the arguments refer.
        #[serde(default)] files: BTreeMap<String, String>,
        /// Parts of the output that are kept for later arguments.
        #[serde(default, rename = "remember")] captures: BTreeMap<String, String>,
    }
    /// `{"save": LABEL}`
    Save {
        save: String,
    }
}

impl StopNodes {
    pub(crate) fn scenario_verb(&self) -> &'static str {
        let is_graceful = self.signal.as_deref() == Some("term");
        if is_graceful { "stop" } else { "crash" }
    }
}

impl SignalNodes {
    pub(crate) fn scenario_verb(&self) -> &'static str {
        let is_sigstop = self.name == "STOP";
        if is_sigstop { "pause" } else { "resume" }
    }
}

/// The condition for which the recorder waited.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(untagged)]
pub enum Wait {
    /// A fixed time has passed.
    Seconds(f64),
    /// Nodes have caught up with the leader.
    CaughtUp { caught_up: Value },
    /// The first segments of the log have been deleted.
    LogStart { log_start: bool },
    /// This many snapshots have been written.
    Snapshots {
        snapshots: u64,
        timeout: Option<u64>,
    },
}

impl<'de> Deserialize<'de> for Action {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        use serde::de::Error;
        let mut fields = Map::deserialize(deserializer)?;
        let description = describe(&fields);
        fields.remove("note");
        let idle_secs = fields.remove("quiet").and_then(|seconds| seconds.as_f64());
        let operation = Operation::deserialize(Value::Object(fields))
            .map_err(|error| D::Error::custom(format!("{description}: {error}")))?;
        Ok(Action {
            operation,
            idle_secs,
            description,
        })
    }
}

fn describe(action: &Map<String, Value>) -> String {
    let fields = action.iter().map(|(key, value)| {
        let value = match value {
            Value::Array(items) => items.iter().map(unquoted).collect::<Vec<_>>().join(" "),
            other => unquoted(other),
        };
        match key.as_str() {
            "args" => value,
            key => format!("{key} {value}"),
        }
    });
    fields.collect::<Vec<_>>().join(", ")
}

/// A checkpoint file on the disk of a controller.
#[derive(Clone, Debug, Deserialize)]
pub struct CheckpointFile {
    pub node: i32,
    pub name: String,
    /// The key of the content in [`Outcome::checkpoints`].
    #[serde(rename = "decoded")]
    pub content_key: String,
}

#[derive(Clone, Debug, Deserialize)]
pub struct DecodedCheckpoint {
    pub batches: Vec<Batch>,
}

/// A file in the directory of a controller.
#[derive(Clone, Debug, Deserialize)]
pub struct SavedFile {
    /// Path below the node's folder.
    pub name: String,
    /// The lines of a small text file.
    #[serde(default)]
    pub text: Vec<String>,
}

#[derive(Clone, Debug, Deserialize)]
pub struct Process {
    pub node: i32,
    /// `itself` if the process exited on its own, or else the signal that stopped it.
    pub ended_by: String,
    /// The reason, if it exited.
    pub fatal: Option<LoggedError>,
    /// The log lines about controller activation.
    #[serde(default)]
    pub activation: Vec<String>,
}

/// The random ids and ports of the recorded run. The rest of `result.json` has placeholders, such as `<dir-1>`, in their place.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Placeholders {
    /// Ids and other random values.
    pub ids: BTreeMap<String, String>,
    pub ports: BTreeMap<String, u16>,
}

impl Placeholders {
    /// Replaces the placeholders in a batch by ids and ports.
    pub fn resolve_batch(&self, batch: &Batch) -> Batch {
        let placeholders = serde_json::json!(self);
        let resolve = |value: &Value| files::recorded::resolve_placeholders(value, &placeholders);
        batch.map_fields(resolve)
    }
}
