//! Repeats a recorded history with simulated brokers.
//!
//! Only the records of administrators' tools are taken from the recording. Registrations, fencing, elections and ISR changes come
//! from the simulated brokers and controllers. Their order and batching depend on timing, so states are compared, not logs: after each
//! action, the simulated cluster must reach the recorded state of every broker and partition.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use image::{Dialect, MetadataImage};
use records::NodeId;
use releases::Release;
use serde_json::Value;
use simulator::run::Run;
use simulator::scenario::run::Session;

use super::fold::fold;
use super::header::{Quorum, header, ids, quorum_settings, quoted};
use super::player::StepResult;
use super::recording::Recording;
use super::{features, tools};
use crate::recorded::lived::{FormatNodes, Nodes, Operation, RecordedAction, Tool, Wait};
use crate::recorded::{Batch, Record};

/// Long enough for two broker session timeouts and an election.
const STATE_TIMEOUT: Time = Time::from_secs(20);

/// The result for one history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BrokerVerdict {
    /// Number of actions before the first difference.
    pub actions: usize,
    /// Number of recorded records about brokers and partitions that the simulated cluster was not given.
    pub generated: usize,
    /// The replay ends at the first action that differs, because later states depend on it.
    pub difference: Option<String>,
}

/// Each broker, partition and feature, in words.
type State = BTreeMap<String, String>;

/// `before` tells which brokers have registered again. The epoch itself is an offset, and differs between the logs. The
/// partitions of the `ignored` brokers are left out.
fn state(image: &MetadataImage, before: &MetadataImage, ignored: &[NodeId]) -> State {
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

/// Replays a history. `None` if it has no brokers, or if it interrupts a controller in the middle of a write.
pub fn judge_brokers(recording: &Recording) -> Option<BrokerVerdict> {
    let interrupts = |done: &RecordedAction| {
        matches!(
            done.action.operation,
            Operation::KillDuring(_) | Operation::InterruptActivation(_)
        )
    };
    if recording.spec.brokers == 0 || recording.actions().iter().any(interrupts) {
        return None;
    }
    // The directory ids of the simulated brokers replace the recorded ones in it.
    let file = RefCell::new(recording.file.clone());
    let mut load = |path: &str| {
        kraftsim::recorded::batches(&file.borrow(), path.trim_start_matches("result.json/"))
    };
    let mut verdict = BrokerVerdict::default();
    let replayed = Session::begin(&declarations(recording), &mut load).and_then(|session| {
        let mut replay = Replay {
            recording,
            session,
            file: &file,
            last_stopped: Vec::new(),
            reconfigured: Vec::new(),
        };
        replay.run(&mut verdict)
    });
    verdict.difference = replayed
        .unwrap_or_else(|problem| Some(format!("action {}: {problem}", verdict.actions + 1)));
    Some(verdict)
}

fn declarations(recording: &Recording) -> String {
    let brokers = recording.brokers();
    let mut lines = vec![header(recording), format!("brokers {}", ids(&brokers))];
    // From `BASE_CONFIG` in `oracle/kafka_oracle/livedcluster.py`.
    lines.extend(
        [
            "set broker.session.timeout.ms 6000",
            "set broker.heartbeat.interval.ms 1000",
        ]
        .map(str::to_owned),
    );
    for id in brokers {
        lines.extend(quorum_settings(
            recording,
            id,
            Quorum::of(&recording.spec.quorum),
        ));
        if let Some(dirs) = recording.spec.log_dirs.get(&id.to_string()) {
            lines.push(format!("set {id} log.dirs /{}", dirs.join(",/")));
        }
        let own = recording
            .spec
            .node_config
            .get(&id.to_string())
            .into_iter()
            .flatten();
        lines.extend(own.map(|(key, value)| setting(id, key, value)));
    }
    lines.join("\n") + "\n"
}

/// Every simulated node has its own disk, so a path needs no folder of the node.
fn setting(id: NodeId, key: &str, value: &Value) -> String {
    format!(
        "set {id} {key} {}",
        quoted(value)
            .replace(&format!("node-{id}/"), "/")
            .replace("@NODE@", "")
    )
}

struct Replay<'r, 'l, 's> {
    recording: &'r Recording,
    session: Session<'l, 's>,
    file: &'r RefCell<Value>,
    last_stopped: Vec<NodeId>,
    /// Brokers that have lost a log directory. Which replicas were in it is not reproduced.
    reconfigured: Vec<NodeId>,
}

impl Replay<'_, '_, '_> {
    /// Replays every action, and returns the first difference.
    fn run(&mut self, verdict: &mut BrokerVerdict) -> StepResult<Option<String>> {
        let dialect = Dialect::of(&Release::V4_4_0.rules());
        let (mut theirs, mut ours) = (MetadataImage::empty(), MetadataImage::empty());
        let mut is_paused = false;
        for done in self.recording.actions() {
            if let Operation::Signal(signal) = &done.action.operation {
                is_paused = signal.name == "STOP";
            }
            is_paused &= !done
                .records
                .iter()
                .flat_map(|batch| &batch.records)
                .any(is_broker_record);
            let before = theirs.clone();
            for batch in done.records.iter().filter(|batch| !batch.control) {
                for record in &self.recording.outcome.volatile.batch(batch).records {
                    fold(&mut theirs, record, &dialect).expect("real Kafka has replayed it");
                }
            }
            self.adopt_epochs(done);
            let mut difference = self.act(done, &mut verdict.generated)?;
            let expected = state(&theirs, &before, &self.reconfigured);
            // A simulated leader would add a hanging follower to an ISR until it is fenced.
            if difference.is_none() && done.leader.is_some() && !is_paused {
                difference = self.await_state(&expected, &mut ours)?;
            }
            let violation = self.session.violations().first().map(ToString::to_string);
            if let Some(what) = difference.or(violation) {
                return Ok(Some(format!(
                    "action {} ({}): {what}",
                    done.n, done.action.words
                )));
            }
            verdict.actions += 1;
        }
        Ok(None)
    }

    /// A recorded unregistration must name the epoch that the broker has here.
    fn adopt_epochs(&self, done: &RecordedAction) {
        let mut file = self.file.borrow_mut();
        let batches = file["actions"][done.n as usize - 1]["records"]
            .as_array_mut()
            .into_iter()
            .flatten();
        let records = batches
            .filter_map(|batch| batch["records"].as_array_mut())
            .flatten();
        for record in records.filter(|record| record["type"] == "UNREGISTER_BROKER_RECORD") {
            let id = NodeId(record["data"]["brokerId"].as_i64().unwrap_or(-1) as i32);
            let known = self
                .session
                .run()
                .active_node()
                .and_then(|node| node.image().cluster().broker(id));
            record["data"]["brokerEpoch"] = known.map(|known| known.broker_epoch).into();
        }
    }

    fn execute(&mut self, command: &str) -> StepResult<()> {
        self.session.execute(command).map(drop)
    }

    /// Runs until the active controller has this state, and then replaces `before` by its image.
    fn await_state(
        &mut self,
        expected: &State,
        before: &mut MetadataImage,
    ) -> StepResult<Option<String>> {
        let found = |run: &Run| {
            run.active_node()
                .map(|node| state(node.image(), before, &self.reconfigured))
        };
        let mut trial = self.session.run().clone();
        let mut seen = None;
        let is_reached = trial.run_until(STATE_TIMEOUT, |run| {
            let hash = run.active_node().map(|node| node.image().hash());
            std::mem::replace(&mut seen, hash) != hash && found(run).as_ref() == Some(expected)
        });
        if !is_reached {
            let found = found(&trial).unwrap_or_default();
            let name = expected
                .keys()
                .chain(found.keys())
                .find(|name| expected.get(*name) != found.get(*name));
            let words = |name| {
                format!(
                    "{name} is {:?} there, {:?} here",
                    expected.get(name),
                    found.get(name)
                )
            };
            return Ok(Some(
                name.map_or("no controller is active".to_owned(), words),
            ));
        }
        *before = trial
            .active_node()
            .map_or_else(MetadataImage::empty, |node| node.image().clone());
        let micros = (trial.now() - self.session.run().now()).as_micros();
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
                    .filter(|id| self.session.node(*id).is_none())
                    .collect(),
                _ => all,
            },
        }
    }

    /// Returns a difference in the response to the action.
    fn act(&mut self, done: &RecordedAction, generated: &mut usize) -> StepResult<Option<String>> {
        let tool_batches = tool_batches(done);
        let own = done
            .records
            .iter()
            .filter(|batch| !tool_batches.contains(batch))
            .flat_map(|batch| &batch.records);
        *generated += own
            .filter(|record| is_broker_record(record) || changes_partition(record))
            .count();
        let release_suffix = |word: &str, release: &Option<String>| {
            release
                .as_ref()
                .map_or(String::new(), |release| format!(" {word} {release}"))
        };
        match &done.action.operation {
            Operation::Format(action) => {
                self.format(action, &release_suffix("with", &action.version))?;
            }
            Operation::Start(action) => self.execute(&format!(
                "start {}{}",
                ids(&self.nodes(&action.start)),
                release_suffix("on", &action.version)
            ))?,
            Operation::Stop(action) => {
                self.last_stopped = action.stopped.iter().copied().map(NodeId).collect();
                let verb = if action.how.as_deref() == Some("term") {
                    "stop"
                } else {
                    "crash"
                };
                self.execute(&format!("{verb} {}", ids(&self.last_stopped)))?;
            }
            Operation::Signal(action) => {
                let verb = if action.name == "STOP" {
                    "pause"
                } else {
                    "resume"
                };
                self.execute(&format!("{verb} {}", ids(&self.nodes(&action.signal))))?;
            }
            Operation::Wipe(action) => self.execute(&format!(
                "remove {}:__cluster_metadata-0",
                ids(&self.nodes(&action.wipe))
            ))?,
            Operation::Configure(action) => {
                for id in self.nodes(&action.configure) {
                    self.reconfigured
                        .extend(action.config.contains_key("log.dirs").then_some(id));
                    action
                        .config
                        .iter()
                        .try_for_each(|(key, value)| self.execute(&setting(id, key, value)))?;
                }
            }
            Operation::Wait(action) => match action.wait {
                Wait::Seconds(seconds) => {
                    self.execute(&format!("run {}ms", (seconds * 1000.0) as u64))?;
                }
                _ => self.execute("run 3s")?,
            },
            Operation::Tool(tool) if tool.tool == "features" => {
                return self.update_features(done, tool);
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
                batch.found_in_action.unwrap_or(done.n),
                batch.offset,
                batch.end() - 1
            ))?;
        }
        Ok(None)
    }

    fn format(&mut self, action: &FormatNodes, tool_suffix: &str) -> StepResult<()> {
        let nodes = self.nodes(&action.format);
        let quorum = action
            .quorum
            .as_ref()
            .unwrap_or(&self.recording.spec.quorum);
        let quorum = if quorum == "static" { "" } else { quorum };
        let version = action
            .release_version
            .as_ref()
            .map_or(String::new(), |version| {
                format!("metadata-version {version}")
            });
        self.execute(&format!(
            "format {}{tool_suffix} {quorum} {version}",
            ids(&nodes)
        ))?;
        for id in self.recording.brokers() {
            let machine = self.session.world().machine(id).expect("it is declared");
            for (path, suffix) in machine.config().server().log_dirs.iter().zip(["", ".2"]) {
                let file = machine
                    .disk()
                    .look(&format!("{path}/meta.properties"))
                    .unwrap_or_default();
                let text = String::from_utf8_lossy(&file);
                let directory = text
                    .lines()
                    .find_map(|line| line.strip_prefix("directory.id="));
                self.file.borrow_mut()["volatile"]["ids"][format!("<dir-{id}{suffix}>")] =
                    directory.into();
            }
        }
        Ok(())
    }

    /// The controller grants or refuses a level by the registrations of the simulated brokers.
    fn update_features(
        &mut self,
        done: &RecordedAction,
        tool: &Tool,
    ) -> StepResult<Option<String>> {
        let args: Vec<&str> = tool.args.iter().map(String::as_str).collect();
        let is_sent = !done.said.iter().any(|line| line.starts_with("usage:"));
        let Some(command) = features::command(&args).filter(|_| is_sent) else {
            return Ok(None);
        };
        let answer_index = self.session.answers().len();
        // The tool took seconds to start, in which restarted controllers registered.
        for line in ["run 2s", &command, "run until answered within 40s"] {
            self.execute(line)?;
        }
        let found = self
            .session
            .answers()
            .get(answer_index)
            .map_or("nothing".to_owned(), |(_, answer)| tools::code_of(answer));
        let expected = tools::recorded_code(done);
        Ok((found != expected).then(|| format!("the response is {expected} there, {found} here")))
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

/// The batches that a tool has caused itself. Of the partition changes in an election or a reassignment, that is only the first batch.
fn tool_batches(done: &RecordedAction) -> Vec<&Batch> {
    let Operation::Tool(Tool { tool, .. }) = &done.action.operation else {
        return Vec::new();
    };
    let mut changes_partitions = tool == "leader-election" || tool.starts_with("reassign");
    let batches = done
        .records
        .iter()
        .filter(|batch| tool != "features" && !batch.control);
    let batches = batches.filter(|batch| {
        !batch
            .records
            .iter()
            .any(|record| is_broker_record(record) || record.is_registration())
    });
    batches
        .filter(|batch| {
            !batch.records.iter().all(changes_partition) || std::mem::take(&mut changes_partitions)
        })
        .collect()
}
