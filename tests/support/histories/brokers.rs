//! Replays a cluster history recorded from real Kafka, with simulated brokers.
//!
//! Only the records that admin tools caused are injected from the recording. Registrations, fencing, elections and ISR changes come
//! from the simulated brokers and controllers. Their order and batching depend on timing, so states are compared, not logs: after each
//! action, the simulated cluster must reach the recorded state of every broker and partition. In the messages, "there" is real Kafka
//! and "here" is the simulation.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use engine::playback::Sim;
use engine::run::Run;
use image::{Dialect, MetadataImage};
use records::NodeId;
use releases::Release;
use serde_json::Value;

use super::header::{Quorum, header, join_ids, quorum_setting, quoted};
use super::player::StepResult;
use super::recording::{Recording, is_of_recorded_bug};
use super::snapshot_model::apply_record;
use super::{features, tools};
use crate::recorded::histories::{FormatNodes, Nodes, Operation, RecordedAction, Tool, Wait};
use crate::recorded::{Batch, Record};

/// Long enough for two broker session timeouts and an election.
const STATE_TIMEOUT: Time = Time::from_secs(20);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BrokerVerdict {
    /// Number of matching actions before the first difference.
    pub match_count: usize,
    /// Number of recorded broker and partition records that were not injected, and that the simulation had to generate.
    pub generated_count: usize,
    /// The first difference, or `None` if all actions match. The replay ends there, because later states depend on it.
    pub difference: Option<String>,
}

/// A description of each broker, each partition and `metadata.version`, by name.
type ClusterSummary = BTreeMap<String, String>;

/// Describes `image`, without the partitions that have a replica on an `ignored` broker. Broker epochs are offsets and differ
/// between the logs, so the summary only notes whether an epoch has changed since `before`.
fn summarize(image: &MetadataImage, before: &MetadataImage, ignored: &[NodeId]) -> ClusterSummary {
    let set = |ids: &[i32]| ids.iter().copied().collect::<BTreeSet<i32>>();
    let brokers = image.cluster().brokers().map(|broker| {
        let earlier = before.cluster().broker(NodeId(broker.broker_id));
        let is_new = earlier.is_none_or(|earlier| earlier.broker_epoch != broker.broker_epoch);
        let features = broker.features.iter().map(|feature| {
            (
                &feature.name,
                (feature.min_supported_version, feature.max_supported_version),
            )
        });
        let features: BTreeMap<_, _> = features.collect();
        let text = format!(
            "newly registered {is_new}, fenced {}, shutting down {}, \
                {} log directories, {features:?}",
            broker.fenced,
            broker.in_controlled_shutdown,
            broker.log_dirs.len()
        );
        (format!("broker {}", broker.broker_id), text)
    });
    let partitions = image.topics().iter().flat_map(|topic| {
        let compared = topic
            .partitions()
            .filter(|partition| !ignored.iter().any(|id| partition.replicas.contains(&id.0)));
        compared.map(move |partition| {
            let text = format!(
                "replicas {:?}, leader {} in epoch {}, ISR {:?}, ELR {:?}",
                partition.replicas,
                partition.leader,
                partition.leader_epoch,
                set(&partition.isr),
                set(partition
                    .eligible_leader_replicas
                    .as_deref()
                    .unwrap_or_default())
            );
            (format!("{}-{}", topic.name(), partition.partition_id), text)
        })
    });
    let version = format!("{:?}", image.features().metadata_version());
    brokers
        .chain(partitions)
        .chain([("metadata.version".to_owned(), version)])
        .collect()
}

/// Replays a history. Returns `None` if it has no brokers, or if it interrupts a controller in the middle of a write.
pub fn compare_brokers(recording: &Recording) -> Option<BrokerVerdict> {
    let interrupts = |entry: &RecordedAction| {
        matches!(
            entry.action.operation,
            Operation::KillDuring(_) | Operation::InterruptActivation(_)
        )
    };
    if recording.spec.brokers == 0 || recording.actions().iter().any(interrupts) {
        return None;
    }
    // A copy of the recording's JSON, in which the simulated brokers' directory ids replace the recorded ones.
    let mut verdict = BrokerVerdict::default();
    let replay_result = Sim::begin(&declare_nodes(recording)).and_then(|sim| {
        let mut replay = Replay {
            recording,
            sim,
            result_json: recording.file.clone(),
            last_stopped: Vec::new(),
            reconfigured_brokers: Vec::new(),
        };
        replay.run(&mut verdict)
    });
    verdict.difference = replay_result
        .unwrap_or_else(|problem| Some(format!("action {}: {problem}", verdict.match_count + 1)));
    Some(verdict)
}

fn declare_nodes(recording: &Recording) -> String {
    let brokers = recording.brokers();
    let mut lines = vec![header(recording), format!("brokers {}", join_ids(&brokers))];
    // From `BASE_CONFIG` in `oracle/kafka_oracle/livedcluster.py`.
    lines.push("set broker.session.timeout.ms 6000".to_owned());
    lines.push("set broker.heartbeat.interval.ms 1000".to_owned());
    for id in brokers {
        lines.push(quorum_setting(
            recording,
            id,
            Quorum::from_name(&recording.spec.quorum),
        ));
        if let Some(dirs) = recording.spec.log_dirs.get(&id.to_string()) {
            lines.push(format!("set {id} log.dirs /{}", dirs.join(",/")));
        }
        if let Some(config) = recording.spec.node_config.get(&id.to_string()) {
            lines.extend(config.iter().map(|(key, value)| set_line(id, key, value)));
        }
    }
    lines.join("\n") + "\n"
}

fn option_suffix(keyword: &str, value: Option<&str>) -> String {
    value.map_or(String::new(), |value| format!(" {keyword} {value}"))
}

/// The `set` command for a property. Strips the per-node folder from paths, because every simulated node has its own disk.
fn set_line(id: NodeId, key: &str, value: &Value) -> String {
    format!(
        "set {id} {key} {}",
        quoted(value)
            .replace(&format!("node-{id}/"), "/")
            .replace("@NODE@", "")
    )
}

struct Replay<'r> {
    recording: &'r Recording,
    sim: Sim,
    result_json: Value,
    last_stopped: Vec<NodeId>,
    /// Brokers whose `log.dirs` changed. Their partitions are not compared, because replica placement on disks is not reproduced.
    reconfigured_brokers: Vec<NodeId>,
}

impl Replay<'_> {
    /// Replays every action, and returns the first difference.
    fn run(&mut self, verdict: &mut BrokerVerdict) -> StepResult<Option<String>> {
        let dialect = Dialect::from_rules(&Release::V4_4_0.rules());
        let (mut recorded, mut simulated) = (MetadataImage::empty(), MetadataImage::empty());
        let placeholders = &self.recording.outcome.placeholders;
        let mut awaits_fencing = false;
        for entry in self.recording.actions() {
            if let Operation::Signal(signal) = &entry.action.operation {
                awaits_fencing = signal.name == "STOP";
            }
            let mut records = entry.records.iter().flat_map(|batch| &batch.records);
            awaits_fencing &= !records.any(is_broker_record);
            let before = recorded.clone();
            for batch in entry.records.iter().filter(|batch| !batch.control) {
                for record in &placeholders.resolve_batch(batch).records {
                    apply_record(&mut recorded, record, &dialect)
                        .expect("a record that Kafka committed can be applied");
                }
            }
            self.patch_broker_epochs(entry);
            let mut difference = self.replay_action(entry, &mut verdict.generated_count)?;
            let expected = summarize(&recorded, &before, &self.reconfigured_brokers);
            // Skip the comparison while a paused broker is not yet fenced: a simulated leader would still add it to an ISR.
            if difference.is_none() && entry.leader.is_some() && !awaits_fencing {
                difference = self.await_state(&expected, &mut simulated)?;
            }
            let violation = self
                .sim
                .run
                .observer()
                .invariants()
                .violations()
                .iter()
                .find(|violation| !is_of_recorded_bug(violation))
                .map(ToString::to_string);
            if let Some(description) = difference.or(violation) {
                return Ok(Some(format!(
                    "action {} ({}): {description}",
                    entry.number, entry.action.description
                )));
            }
            verdict.match_count += 1;
        }
        Ok(None)
    }

    /// Rewrites the recorded broker unregistrations to use the simulated broker epochs.
    fn patch_broker_epochs(&mut self, entry: &RecordedAction) {
        let json = &mut self.result_json;
        let batches = json["actions"][entry.number as usize - 1]["records"]
            .as_array_mut()
            .into_iter()
            .flatten();
        let records = batches
            .filter_map(|batch| batch["records"].as_array_mut())
            .flatten();
        for record in records.filter(|record| record["type"] == "UNREGISTER_BROKER_RECORD") {
            let id = NodeId(record["data"]["brokerId"].as_i64().unwrap_or(-1) as i32);
            let registration = self
                .sim
                .run
                .active_node()
                .and_then(|node| node.image().cluster().broker(id));
            record["data"]["brokerEpoch"] = registration
                .map(|registration| registration.broker_epoch)
                .into();
        }
    }

    fn execute(&mut self, command: &str) -> StepResult<()> {
        let mut load = |path: &str| {
            files::recorded::batches(&self.result_json, path.trim_start_matches("result.json/"))
        };
        self.sim.enter(command, &mut load).map(drop)
    }

    /// Runs until the active controller's state is `expected`, and stores its image in `last_image`. On a timeout, returns the difference.
    fn await_state(
        &mut self,
        expected: &ClusterSummary,
        last_image: &mut MetadataImage,
    ) -> StepResult<Option<String>> {
        let current_state = |run: &Run| {
            run.active_node()
                .map(|node| summarize(node.image(), last_image, &self.reconfigured_brokers))
        };
        let mut lookahead = self.sim.run.clone();
        let mut last_hash = None;
        let is_reached = lookahead.run_until(STATE_TIMEOUT, |run| {
            let hash = run.active_node().map(|node| node.image().hash());
            std::mem::replace(&mut last_hash, hash) != hash
                && current_state(run).as_ref() == Some(expected)
        });
        if !is_reached {
            let actual = current_state(&lookahead).unwrap_or_default();
            let name = expected
                .keys()
                .chain(actual.keys())
                .find(|name| expected.get(*name) != actual.get(*name));
            let describe = |name| {
                format!(
                    "{name} is {:?} there, {:?} here",
                    expected.get(name),
                    actual.get(name)
                )
            };
            return Ok(Some(
                name.map_or("no controller is active".to_owned(), describe),
            ));
        }
        *last_image = lookahead
            .active_node()
            .map_or_else(MetadataImage::empty, |node| node.image().clone());
        let micros = (lookahead.now() - self.sim.run.now()).as_micros();
        self.execute(&format!("run {}ms", micros / 1000 + 1))?;
        Ok(None)
    }

    fn nodes(&self, selector: &Nodes) -> Vec<NodeId> {
        let all = [self.recording.controllers(), self.recording.brokers()].concat();
        match selector {
            Nodes::Ids(ids) => ids.iter().copied().map(NodeId).collect(),
            Nodes::Named(word) => match word.as_str() {
                "controllers" => self.recording.voters(),
                "brokers" => self.recording.brokers(),
                "last" => self.last_stopped.clone(),
                "stopped" => all
                    .into_iter()
                    .filter(|id| self.sim.node(*id).is_none())
                    .collect(),
                _ => all,
            },
        }
    }

    /// Replays one action. Returns a description if the response differs from the recorded one.
    fn replay_action(
        &mut self,
        entry: &RecordedAction,
        generated_count: &mut usize,
    ) -> StepResult<Option<String>> {
        let tool_batches = tool_batches(entry);
        let generated_records = entry
            .records
            .iter()
            .filter(|batch| !tool_batches.contains(batch))
            .flat_map(|batch| &batch.records);
        *generated_count += generated_records
            .filter(|record| is_broker_record(record) || changes_partition(record))
            .count();
        match &entry.action.operation {
            Operation::Format(action) => self.format(action)?,
            Operation::Start(action) => self.execute(&format!(
                "start {}{}",
                join_ids(&self.nodes(&action.start)),
                option_suffix("on", action.version.as_deref())
            ))?,
            Operation::Stop(action) => {
                self.last_stopped = action.stopped.iter().copied().map(NodeId).collect();
                let verb = action.scenario_verb();
                self.execute(&format!("{verb} {}", join_ids(&self.last_stopped)))?;
            }
            Operation::Signal(action) => {
                let verb = action.scenario_verb();
                self.execute(&format!("{verb} {}", join_ids(&self.nodes(&action.signal))))?;
            }
            Operation::Wipe(action) => self.execute(&format!(
                "remove {}:__cluster_metadata-0",
                join_ids(&self.nodes(&action.wipe))
            ))?,
            Operation::Configure(action) => {
                for id in self.nodes(&action.configure) {
                    self.reconfigured_brokers
                        .extend(action.config.contains_key("log.dirs").then_some(id));
                    for (key, value) in &action.config {
                        self.execute(&set_line(id, key, value))?;
                    }
                }
            }
            Operation::Wait(action) => match action.wait {
                Wait::Seconds(seconds) => {
                    self.execute(&format!("run {}ms", (seconds * 1000.0) as u64))?;
                }
                _ => self.execute("run 3s")?,
            },
            Operation::Tool(tool) if tool.tool == "features" => {
                return self.update_features(entry, tool);
            }
            Operation::Tool(_)
            | Operation::Save(_)
            | Operation::KillDuring(_)
            | Operation::InterruptActivation(_) => {}
        }
        for batch in tool_batches {
            self.execute("run until active within 30s")?;
            self.execute(&format!(
                "write result.json/{}/{}-{}",
                batch.found_in_action.unwrap_or(entry.number),
                batch.offset,
                batch.end() - 1
            ))?;
        }
        Ok(None)
    }

    fn format(&mut self, action: &FormatNodes) -> StepResult<()> {
        let nodes = self.nodes(&action.format);
        let quorum = action
            .quorum
            .as_ref()
            .unwrap_or(&self.recording.spec.quorum);
        let quorum = if quorum == "static" { "" } else { quorum };
        let tool_suffix = option_suffix("with", action.version.as_deref());
        let version = option_suffix("metadata-version", action.release_version.as_deref());
        self.execute(&format!(
            "format {}{tool_suffix} {quorum}{version}",
            join_ids(&nodes)
        ))?;
        for id in self.recording.brokers() {
            let machine = self.sim.run.world().machine(id).expect("broker exists");
            for (path, suffix) in machine.config().server().log_dirs.iter().zip(["", ".2"]) {
                let file = machine
                    .disk()
                    .peek(&format!("{path}/meta.properties"))
                    .unwrap_or_default();
                let text = String::from_utf8_lossy(&file);
                let directory = text
                    .lines()
                    .find_map(|line| line.strip_prefix("directory.id="));
                self.result_json["volatile"]["ids"][format!("<dir-{id}{suffix}>")] =
                    directory.into();
            }
        }
        Ok(())
    }

    /// Replays a feature update, which the controller validates against the simulated brokers. Returns a description if the response
    /// differs from the recorded one.
    fn update_features(
        &mut self,
        entry: &RecordedAction,
        tool: &Tool,
    ) -> StepResult<Option<String>> {
        let args: Vec<&str> = tool.args.iter().map(String::as_str).collect();
        let is_sent = !entry.output.iter().any(|line| line.starts_with("usage:"));
        let Some(command) = features::update_command(&args).filter(|_| is_sent) else {
            return Ok(None);
        };
        let response_index = self.sim.run.responses().len();
        // The real tool took seconds to start, which gave restarted controllers time to register.
        for line in ["run 2s", &command, "run until answered within 40s"] {
            self.execute(line)?;
        }
        let actual = self
            .sim
            .run
            .responses()
            .get(response_index)
            .map_or("nothing".to_owned(), |(_, response)| {
                tools::simulated_code(response)
            });
        let expected = tools::recorded_code(entry);
        Ok(
            (actual != expected)
                .then(|| format!("the response is {expected} there, {actual} here")),
        )
    }
}

fn is_broker_record(record: &Record) -> bool {
    [
        "REGISTER_BROKER_RECORD",
        "BROKER_REGISTRATION_CHANGE_RECORD",
        "FENCE_BROKER_RECORD",
        "UNFENCE_BROKER_RECORD",
    ]
    .contains(&record.kind.as_str())
}

fn changes_partition(record: &Record) -> bool {
    record.kind == "PARTITION_CHANGE_RECORD"
}

/// The batches that an admin tool caused directly, which the replay injects. Of the batches that contain only partition changes,
/// the first one is attributed to a leader election or reassignment tool; the simulation must generate the others.
fn tool_batches(entry: &RecordedAction) -> Vec<&Batch> {
    let Operation::Tool(Tool { tool, .. }) = &entry.action.operation else {
        return Vec::new();
    };
    let mut expects_change = tool == "leader-election" || tool.starts_with("reassign");
    let is_node_record =
        |record: &Record| is_broker_record(record) || record.is_controller_registration();
    entry
        .records
        .iter()
        .filter(|batch| tool != "features" && !batch.control)
        .filter(|batch| !batch.records.iter().any(is_node_record))
        .filter(|batch| {
            !batch.records.iter().all(changes_partition) || std::mem::take(&mut expects_change)
        })
        .collect()
}
