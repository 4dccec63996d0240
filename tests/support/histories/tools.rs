//! Replays the recorded requests of Kafka's admin tools, and compares the responses ("there": Kafka, "here": the simulation).

use quorum_controller::ControllerResponse;
use raft::message::{DescribeQuorumResponse, Errors, ReplicaStateInfo, Response};
use records::NodeId;
use serde::Deserialize;
use world::AdminResponse;

use super::player::{Player, StepResult};
use super::recording::LogEffect;
use crate::recorded::histories::{Placeholders, RecordedAction, Tool};

/// A replica in `kafka-metadata-quorum describe` output: (node id, directory id placeholder, remaining columns).
type Row = (i32, String, Vec<String>);

/// A voter or observer in the output of `kafka-metadata-quorum describe --status`.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct ReplicaDescription {
    id: i32,
    directory_id: Option<String>,
    endpoints: Vec<String>,
}

impl Player<'_> {
    /// Sends the same request as a tool. `pending` holds the recorded log effects of the action that are not yet replayed.
    pub(super) fn replay_tool(
        &mut self,
        entry: &RecordedAction,
        tool: &Tool,
        pending: &mut Vec<LogEffect<'_>>,
    ) -> StepResult<()> {
        let args: Vec<&str> = tool.args.iter().map(String::as_str).collect();
        let has_arg = |word: &str| args.contains(&word);
        match tool.tool.as_str() {
            "metadata-quorum" if has_arg("describe") => {
                self.await_printed_effects(entry, pending)?;
                self.compare_quorum(entry, has_arg("--replication"))
            }
            "metadata-quorum" if has_arg("add-controller") => {
                let Some(id) = node_of_config(&args) else {
                    self.report_difference("it is not known which controller is added");
                    return Ok(());
                };
                self.send_request(entry, &format!("add-voter {id}"), pending)
            }
            "metadata-quorum" if has_arg("remove-controller") => {
                let Some(command) = self.removal_command(&args) else {
                    self.report_difference("it is not known which controller is removed");
                    return Ok(());
                };
                self.send_request(entry, &command, pending)
            }
            "features" if has_arg("describe") => {
                self.await_printed_effects(entry, pending)?;
                self.compare_features(entry);
                Ok(())
            }
            "features" if has_arg("upgrade") || has_arg("downgrade") || has_arg("disable") => {
                self.update_features(entry, &args, pending)
            }
            "cluster" if has_arg("unregister-controller") => {
                let id = flag_value(&args, "--id").unwrap_or_default();
                self.send_request(entry, &format!("unregister-controller {id}"), pending)
            }
            _ => Ok(()),
        }
    }

    /// Replays the pending effects up to the log end offset that a `describe` command printed.
    fn await_printed_effects(
        &mut self,
        entry: &RecordedAction,
        pending: &mut Vec<LogEffect<'_>>,
    ) -> StepResult<()> {
        let end = highest_printed_offset(entry).unwrap_or(i64::MAX);
        let first_later = pending.iter().position(|effect| match effect {
            LogEffect::NewLeader(_, batch) | LogEffect::Generated(batch) => batch.end() > end,
            LogEffect::Injected(_, _, to) => *to >= end,
        });
        let rest = pending.split_off(first_later.unwrap_or(pending.len()));
        let printed_effects = std::mem::replace(pending, rest);
        self.await_effects(&printed_effects)?;
        if pending.is_empty() {
            // The output covers every record of this action, so update the end offsets before comparing.
            self.collect_committed(&entry.records);
        }
        Ok(())
    }

    /// Translates `--controller-id` and `--controller-directory-id`, which may hold placeholders, into a `remove-voter` command.
    fn removal_command(&self, args: &[&str]) -> Option<String> {
        let id = match flag_value(args, "--controller-id")? {
            "@LEADER@" => self.sim.run.leader()?.to_string(),
            id => id.to_owned(),
        };
        let directory = flag_value(args, "--controller-directory-id")?;
        if directory == "@LEADER-DIR@" {
            return Some(format!("remove-voter {id}"));
        }
        let suffix = directory.strip_circumfix("@DIR-", '@');
        let directory = match suffix.and_then(|suffix| suffix.split_once('.')) {
            Some((node, "1")) => format!("\"<dir {node}>\""),
            Some((node, count)) => format!("\"<dir {node}, {count}>\""),
            None => directory.to_owned(),
        };
        Some(format!("remove-voter {id} directory {directory}"))
    }

    /// Sends an admin request and compares the error code. If the request caused an election, forces the recorded winner.
    pub(super) fn send_request(
        &mut self,
        entry: &RecordedAction,
        command: &str,
        pending: &mut Vec<LogEffect<'_>>,
    ) -> StepResult<()> {
        let election = pending
            .iter()
            .enumerate()
            .find_map(|(index, effect)| match *effect {
                LogEffect::NewLeader(candidate, batch) => Some((index, candidate, batch)),
                _ => None,
            });
        if let Some((_, candidate, _)) = election {
            self.favour_candidate(candidate)?;
        }
        let response_index = self.sim.run.responses().len();
        self.execute(command)?;
        self.run_until("answered", 40, |world| world.pending_admin_requests() == 0)?;
        let code = match self.sim.run.responses().get(response_index) {
            Some((_, admin_response)) => simulated_code(admin_response),
            None => "no answer".to_owned(),
        };
        let expected = recorded_code(entry);
        if expected != code {
            self.report_difference(format!("the answer was {expected} there, {code} here"));
        }
        if let Some((index, candidate, batch)) = election {
            self.await_new_epoch(candidate, batch)?;
            self.heal()?;
            pending.remove(index);
        }
        Ok(())
    }

    fn compare_quorum(&mut self, entry: &RecordedAction, is_replication: bool) -> StepResult<()> {
        if self.sim.run.leader().is_none() {
            if entry.ok {
                self.report_difference("the quorum was described there, and nobody leads here");
            }
            return Ok(());
        }
        let response_index = self.sim.run.responses().len();
        self.execute("describe-quorum")?;
        if self.sim.run.responses().len() == response_index {
            self.run_until("answered", 40, |world| world.pending_admin_requests() == 0)?;
        }
        let admin_response = self
            .sim
            .run
            .responses()
            .get(response_index)
            .map(|(_, admin_response)| admin_response.clone());
        match admin_response {
            Some(AdminResponse::Raft(Response::DescribeQuorum(quorum))) if entry.ok => {
                if is_replication {
                    self.compare_replication(entry, &quorum);
                } else {
                    self.compare_status(entry, &quorum);
                }
            }
            _ if entry.ok => self.report_difference("the quorum is not described"),
            Some(_) => self.report_difference("the quorum is described, and was not there"),
            // The request was refused before it was sent, because the metadata contains no controllers.
            None => {}
        }
        Ok(())
    }

    fn compare_status(&mut self, entry: &RecordedAction, quorum: &DescribeQuorumResponse) {
        let Some(simulated) = &quorum.partition else {
            return;
        };
        let printed = |name: &str| {
            let value = entry.output.iter().find_map(|line| line.strip_prefix(name));
            value.unwrap_or_default().trim().to_owned()
        };
        let replicas = simulated.current_voters.iter().chain(&simulated.observers);
        let mut leader = replicas.filter(|state| state.replica.id.0 == simulated.leader_id);
        let end = leader.next().map_or(-1, |state| state.log_end_offset);
        let min_end = simulated
            .current_voters
            .iter()
            .map(|state| state.log_end_offset)
            .min();
        let lag = end - min_end.unwrap_or(end);
        let offset_delta = self.end_offsets.recorded - self.end_offsets.simulated;
        // A voter that has never fetched has offset -1 in both clusters, so its lag includes the difference between the log ends.
        let lag = lag + if min_end == Some(-1) { offset_delta } else { 0 };
        for (name, simulated) in [
            ("LeaderId:", simulated.leader_id.to_string()),
            (
                "HighWatermark:",
                (simulated.high_watermark + offset_delta).to_string(),
            ),
            ("MaxFollowerLag:", lag.to_string()),
        ] {
            let recorded = printed(name);
            if recorded != simulated {
                self.report_difference(format!("{name} {recorded} there, {simulated} here"));
            }
        }
        let controllers = self.recording.controllers();
        let parse_rows = |text: &str| -> Vec<Row> {
            let replicas: Vec<ReplicaDescription> = serde_json::from_str(text).unwrap_or_default();
            let known = replicas
                .into_iter()
                .filter(|replica| controllers.contains(&NodeId(replica.id)));
            sorted(known.map(|replica| {
                (
                    replica.id,
                    replica.directory_id.unwrap_or_default(),
                    replica.endpoints,
                )
            }))
        };
        let rows = |states: &[ReplicaStateInfo]| {
            let row = |state: &ReplicaStateInfo| {
                let id = state.replica.id;
                let node = quorum.nodes.iter().find(|node| node.node_id == id);
                let endpoints = node.into_iter().flat_map(|node| node.listeners.iter());
                let endpoints =
                    endpoints.map(|(name, address)| format!("{}://{address}", name.as_str()));
                (id.0, self.dir_label(state), endpoints.collect())
            };
            sorted(states.iter().map(row))
        };
        let placeholders = super::log::shared_placeholders(self.recording);
        for (role, label, simulated) in [
            ("voters", "CurrentVoters:", rows(&simulated.current_voters)),
            ("observers", "CurrentObservers:", rows(&simulated.observers)),
        ] {
            let recorded = parse_rows(&resolve_ports(&printed(label), &placeholders));
            if recorded != simulated {
                self.report_difference(format!("{role} {recorded:?} there, {simulated:?} here"));
            }
        }
    }

    fn compare_replication(&mut self, entry: &RecordedAction, quorum: &DescribeQuorumResponse) {
        let Some(simulated) = &quorum.partition else {
            return;
        };
        let controllers = self.recording.controllers();
        let offset_delta = self.end_offsets.recorded - self.end_offsets.simulated;
        let replicas = simulated.current_voters.iter().chain(&simulated.observers);
        let leader_end = replicas
            .filter(|state| state.replica.id.0 == simulated.leader_id)
            .map(|state| state.log_end_offset)
            .max()
            .unwrap_or(-1);
        let row = |state: &ReplicaStateInfo, status: &str| {
            let status = if state.replica.id.0 == simulated.leader_id {
                "Leader"
            } else {
                status
            };
            let end = state.log_end_offset;
            let lag = leader_end - end;
            let columns = [
                (end + offset_delta).to_string(),
                lag.to_string(),
                status.to_owned(),
            ];
            (state.replica.id.0, self.dir_label(state), columns.to_vec())
        };
        let voters = simulated
            .current_voters
            .iter()
            .map(|state| row(state, "Follower"));
        let observers = simulated
            .observers
            .iter()
            .map(|state| row(state, "Observer"));
        let actual = sorted(voters.chain(observers));
        let rows = entry.output.iter().skip(1).filter_map(|line| {
            let fields: Vec<&str> = line.split('\t').map(str::trim).collect();
            let id = fields.first()?.parse().ok()?;
            let directory = match *fields.get(1)? {
                "AAAAAAAAAAAAAAAAAAAAAA" => String::new(), // The zero UUID.
                directory => directory.to_owned(),
            };
            let columns =
                [2, 3, 6].map(|index| fields.get(index).copied().unwrap_or_default().to_owned());
            controllers
                .contains(&NodeId(id))
                .then_some((id, directory, columns.to_vec()))
        });
        let expected = sorted(rows);
        if expected != actual {
            self.report_difference(format!("replicas {expected:?} there, {actual:?} here"));
        }
    }

    /// The placeholder of the replica's directory id; empty if it has none.
    fn dir_label(&self, state: &ReplicaStateInfo) -> String {
        let id = state.replica.directory_id.filter(|id| !id.is_reserved());
        id.map_or_else(String::new, |id| {
            self.id_placeholders.replace_in_text(&id.to_string())
        })
    }
}

/// The highest offset in the output of `kafka-metadata-quorum describe`, or `None` if the output has none.
fn highest_printed_offset(entry: &RecordedAction) -> Option<i64> {
    let ends = entry.output.iter().filter_map(|line| {
        let status = line.strip_prefix("HighWatermark:").map(str::trim);
        let row = || line.split('\t').nth(2).map(str::trim);
        status.or_else(row)?.parse().ok()
    });
    ends.max()
}

fn sorted(rows: impl Iterator<Item = Row>) -> Vec<Row> {
    let mut rows: Vec<Row> = rows.collect();
    rows.sort();
    rows
}

fn resolve_ports(text: &str, placeholders: &Placeholders) -> String {
    let ports = placeholders.ports.iter();
    ports.fold(text.to_owned(), |text, (name, port)| {
        text.replace(name, &port.to_string())
    })
}

pub(crate) fn flag_value<'a>(args: &[&'a str], flag: &str) -> Option<&'a str> {
    let index = args.iter().position(|arg| *arg == flag)?;
    args.get(index + 1).copied()
}

/// The id of the node whose `server.properties` was passed as `--command-config`.
fn node_of_config(args: &[&str]) -> Option<i32> {
    let path = flag_value(args, "--command-config")?;
    let (_, rest) = path.split_once("/node-")?;
    rest.split('/').next()?.parse().ok()
}

/// The first word after `label` in `line`.
pub(crate) fn field<'a>(line: &'a str, label: &str) -> Option<&'a str> {
    let (_, rest) = line.split_once(label)?;
    rest.split_whitespace().next()
}

/// The name of the response's error code. `AdminResponse::Told` is the result of a feature query, and counts as `NONE`.
pub(super) fn simulated_code(admin_response: &AdminResponse) -> String {
    let code = match admin_response {
        AdminResponse::Raft(
            Response::AddRaftVoter(changed) | Response::RemoveRaftVoter(changed),
        ) => changed.error_code,
        AdminResponse::Raft(other) => other.top_level_error(),
        AdminResponse::Features(Ok(ControllerResponse::Features(results))) => {
            let mut failures = results.values().filter_map(|result| result.as_ref().err());
            failures.next().map_or(Errors::NONE, node::error_code)
        }
        AdminResponse::Features(Ok(_))
        | AdminResponse::Controller(Ok(_))
        | AdminResponse::Told(_) => Errors::NONE,
        AdminResponse::Features(Err(error)) | AdminResponse::Controller(Err(error)) => {
            node::error_code(error)
        }
        AdminResponse::Disconnected => return "no answer".to_owned(),
    };
    code.to_string()
}

/// The error code for the exception that a tool reported.
pub(super) fn recorded_code(entry: &RecordedAction) -> String {
    if entry.ok {
        return "NONE".to_owned();
    }
    for line in &entry.output {
        let suffix = line.split("org.apache.kafka.common.errors.").nth(1);
        let suffix = suffix.and_then(|rest| rest.split("Exception").next());
        if let Some(name) = suffix {
            return upper_snake_case(name);
        }
    }
    let rejections = [
        "Invalid update version",
        "Invalid upgrade of kraft.version",
        "Invalid metadata.version",
        "Unsupported metadata.version",
    ];
    let is_rejection = |line: &String| rejections.iter().any(|message| line.contains(message));
    if entry.output.iter().any(is_rejection) {
        return "INVALID_UPDATE_VERSION".to_owned();
    }
    format!("an error: {}", entry.output.join(" "))
}

fn upper_snake_case(name: &str) -> String {
    let mut upper_snake_case = String::new();
    for (index, letter) in name.char_indices() {
        if index > 0 && letter.is_ascii_uppercase() {
            upper_snake_case.push('_');
        }
        upper_snake_case.push(letter.to_ascii_uppercase());
    }
    upper_snake_case
}
