//! Repeats the requests of administrators' tools, and compares the responses.

use quorum_controller::ControllerResponse;
use raft::message::{DescribeQuorumResponse, Errors, ReplicaStateInfo, Response};
use records::NodeId;
use serde::Deserialize;
use simulator::AdminResponse;

use super::player::{Player, StepResult};
use super::recording::Item;
use crate::recorded::lived::{RecordedAction, Tool, Volatile};

/// A replica in the description of the quorum: id, name of its directory, and other values.
type Row = (i32, String, Vec<String>);

/// A voter or observer in the status of the quorum.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Listed {
    id: i32,
    directory_id: Option<String>,
    endpoints: Vec<String>,
}

impl Player<'_, '_, '_> {
    /// Sends the same request as a tool.
    pub(super) fn tool(
        &mut self,
        entry: &RecordedAction,
        tool: &Tool,
        pending: &mut Vec<Item<'_>>,
    ) -> StepResult<()> {
        let args: Vec<&str> = tool.args.iter().map(String::as_str).collect();
        let has_arg = |word: &str| args.contains(&word);
        match tool.tool.as_str() {
            "metadata-quorum" if has_arg("describe") => {
                self.await_described_effects(entry, pending)?;
                self.describe(entry, has_arg("--replication"))
            }
            "metadata-quorum" if has_arg("add-controller") => {
                let Some(id) = node_of_config(&args) else {
                    self.differ("it is not known which controller is added");
                    return Ok(());
                };
                self.ask(entry, &format!("add-voter {id}"), pending)
            }
            "metadata-quorum" if has_arg("remove-controller") => {
                let Some(command) = self.removal_command(&args) else {
                    self.differ("it is not known which controller is removed");
                    return Ok(());
                };
                self.ask(entry, &command, pending)
            }
            "features" if has_arg("describe") => {
                self.await_described_effects(entry, pending)?;
                self.features(entry);
                Ok(())
            }
            "features" if has_arg("upgrade") || has_arg("downgrade") || has_arg("disable") => {
                self.update_features(entry, &args, pending)
            }
            "cluster" if has_arg("unregister-controller") => {
                let id = after(&args, "--id").unwrap_or_default();
                self.ask(entry, &format!("unregister-controller {id}"), pending)
            }
            _ => Ok(()),
        }
    }

    /// Replays the records that the leader appended while a read-only tool ran, as far as the recorded answer
    /// mentions them.
    fn await_described_effects(
        &mut self,
        entry: &RecordedAction,
        pending: &mut Vec<Item<'_>>,
    ) -> StepResult<()> {
        let end = described_end(entry).unwrap_or(i64::MAX);
        let later = pending.iter().position(|item| match item {
            Item::NewLeader(_, batch) | Item::Generated(batch) => batch.end() > end,
            Item::Injected(_, _, to) => *to >= end,
        });
        let rest = pending.split_off(later.unwrap_or(pending.len()));
        let before = std::mem::replace(pending, rest);
        self.await_effect(&before)?;
        if !pending.is_empty() {
            return Ok(());
        }
        // The description may be older than the end of the action. It shows the state at the time of the request.
        self.follow(&entry.records);
        Ok(())
    }

    /// The options `--controller-id` and `--controller-directory-id`, with the recorder's names for the leader and
    /// for directories.
    fn removal_command(&self, args: &[&str]) -> Option<String> {
        let id = after(args, "--controller-id")?;
        let id = match id {
            "@LEADER@" => self.session.leader()?.to_string(),
            id => id.to_owned(),
        };
        let directory = after(args, "--controller-directory-id")?;
        if directory == "@LEADER-DIR@" {
            return Some(format!("remove-voter {id}"));
        }
        let named = directory
            .strip_prefix("@DIR-")
            .and_then(|rest| rest.strip_suffix('@'));
        let directory = match named.and_then(|named| named.split_once('.')) {
            Some((node, "1")) => format!("\"<dir {node}>\""),
            Some((node, count)) => format!("\"<dir {node}, {count}>\""),
            None => directory.to_owned(),
        };
        Some(format!("remove-voter {id} directory {directory}"))
    }

    /// Sends a request, controls the election that it causes, and compares whether it was successful.
    pub(super) fn ask(
        &mut self,
        entry: &RecordedAction,
        command: &str,
        pending: &mut Vec<Item<'_>>,
    ) -> StepResult<()> {
        let index = pending
            .iter()
            .position(|item| matches!(item, Item::NewLeader(..)));
        let next = index.and_then(|index| match pending[index] {
            Item::NewLeader(wanted, batch) => Some((index, wanted, batch)),
            _ => None,
        });
        if let Some((_, wanted, _)) = next {
            self.favour_candidate(wanted)?;
        }
        let answer_index = self.session.answers().len();
        self.execute(command)?;
        self.until("answered", 40, |world| world.unanswered() == 0)?;
        let code = match self.session.answers().get(answer_index) {
            Some((_, answer)) => code_of(answer),
            None => "no answer".to_owned(),
        };
        self.compare_code(entry, &code);
        if let Some((index, wanted, batch)) = next {
            if self.await_leader(wanted)? {
                self.await_commit(batch.end())?;
            }
            self.heal()?;
            pending.remove(index);
        }
        Ok(())
    }

    fn compare_code(&mut self, entry: &RecordedAction, code: &str) {
        let expected = recorded_code(entry);
        if expected != code {
            self.differ(format!("the answer was {expected} there, {code} here"));
        }
    }

    fn describe(&mut self, entry: &RecordedAction, replication: bool) -> StepResult<()> {
        if self.session.leader().is_none() {
            if entry.ok {
                self.differ("the quorum was described there, and nobody leads here");
            }
            return Ok(());
        }
        let answer_index = self.session.answers().len();
        self.execute("describe-quorum")?;
        if self.session.answers().len() == answer_index {
            self.until("answered", 40, |world| world.unanswered() == 0)?;
        }
        let answer = self
            .session
            .answers()
            .get(answer_index)
            .map(|(_, answer)| answer.clone());
        match answer {
            Some(AdminResponse::Raft(Response::DescribeQuorum(quorum))) if entry.ok => {
                if replication {
                    self.compare_replication(entry, &quorum);
                } else {
                    self.compare_status(entry, &quorum);
                }
            }
            _ if entry.ok => self.differ("the quorum is not described"),
            Some(_) => self.differ("the quorum is described, and was not there"),
            // The request was refused before it was sent, because the metadata contains no controllers.
            None => {}
        }
        Ok(())
    }

    fn compare_status(&mut self, entry: &RecordedAction, quorum: &DescribeQuorumResponse) {
        let Some(ours) = &quorum.partition else {
            return;
        };
        let printed = |name: &str| {
            let mut lines = entry.said.iter().filter_map(|line| line.strip_prefix(name));
            lines.next().unwrap_or_default().trim().to_owned()
        };
        let leader = ours.current_voters.iter().chain(&ours.observers);
        let mut leader = leader.filter(|state| state.replica.id.0 == ours.leader_id);
        let end = leader.next().map_or(-1, |state| state.log_end_offset);
        let min_end = ours
            .current_voters
            .iter()
            .map(|state| state.log_end_offset)
            .min();
        let lag = end - min_end.unwrap_or(end);
        let shift = self.ends.theirs - self.ends.ours;
        // If the leader has never heard from a voter, the voter's offset is −1. Its lag is then the leader's end
        // offset plus one.
        let lag = if min_end == Some(-1) {
            lag + shift
        } else {
            lag
        };
        for (name, ours) in [
            ("LeaderId:", ours.leader_id.to_string()),
            ("HighWatermark:", (ours.high_watermark + shift).to_string()),
            ("MaxFollowerLag:", lag.to_string()),
        ] {
            let theirs = printed(name);
            if theirs != ours {
                self.differ(format!("{name} {theirs} there, {ours} here"));
            }
        }
        let controllers = self.recording.controllers();
        let listed = |text: &str| -> Vec<Row> {
            let listed: Vec<Listed> = serde_json::from_str(text).unwrap_or_default();
            let known = listed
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
                let at = node.into_iter().flat_map(|node| node.listeners.iter());
                let at = at.map(|(name, at)| format!("{}://{at}", name.as_str()));
                (id.0, self.directory(state), at.collect())
            };
            sorted(states.iter().map(row))
        };
        let shared = super::log::shared(self.recording);
        let theirs = |name: &str| listed(&with_ports(&printed(name), &shared));
        let pairs = [
            (
                "voters",
                theirs("CurrentVoters:"),
                rows(&ours.current_voters),
            ),
            (
                "observers",
                theirs("CurrentObservers:"),
                rows(&ours.observers),
            ),
        ];
        for (what, theirs, ours) in pairs {
            if theirs != ours {
                self.differ(format!("{what} {theirs:?} there, {ours:?} here"));
            }
        }
    }

    fn compare_replication(&mut self, entry: &RecordedAction, quorum: &DescribeQuorumResponse) {
        let Some(ours) = &quorum.partition else {
            return;
        };
        let controllers = self.recording.controllers();
        let shift = self.ends.theirs - self.ends.ours;
        let leader_end = ours.current_voters.iter().chain(&ours.observers);
        let leader_end = leader_end.filter(|state| state.replica.id.0 == ours.leader_id);
        let leader_end = leader_end
            .map(|state| state.log_end_offset)
            .max()
            .unwrap_or(-1);
        let row = |state: &ReplicaStateInfo, status: &str| {
            let status = if state.replica.id.0 == ours.leader_id {
                "Leader"
            } else {
                status
            };
            let end = state.log_end_offset;
            let lag = leader_end - end;
            let columns = [
                (end + shift).to_string(),
                lag.to_string(),
                status.to_owned(),
            ];
            (state.replica.id.0, self.directory(state), columns.to_vec())
        };
        let voters = ours
            .current_voters
            .iter()
            .map(|state| row(state, "Follower"));
        let observers = ours.observers.iter().map(|state| row(state, "Observer"));
        let found = sorted(voters.chain(observers));
        let rows = entry.said.iter().skip(1).filter_map(|line| {
            let cells: Vec<&str> = line.split('\t').map(str::trim).collect();
            let id = cells.first()?.parse().ok()?;
            let directory = directory_text(cells.get(1)?);
            let columns = [2, 3, 6].map(|at| cells.get(at).copied().unwrap_or_default().to_owned());
            controllers
                .contains(&NodeId(id))
                .then_some((id, directory, columns.to_vec()))
        });
        let expected = sorted(rows);
        if expected != found {
            self.differ(format!("replicas {expected:?} there, {found:?} here"));
        }
    }

    fn directory(&self, state: &ReplicaStateInfo) -> String {
        let id = state.replica.directory_id.filter(|id| !id.is_reserved());
        id.map_or_else(String::new, |id| self.names.in_text(&id.to_string()))
    }
}

/// The end offset of the log when the quorum was described.
fn described_end(entry: &RecordedAction) -> Option<i64> {
    let ends = entry.said.iter().filter_map(|line| {
        let status = line.strip_prefix("HighWatermark:").map(str::trim);
        let row = || line.split('\t').nth(2).map(str::trim);
        status.or_else(row)?.parse().ok()
    });
    ends.max()
}

fn directory_text(text: &str) -> String {
    if text == "AAAAAAAAAAAAAAAAAAAAAA" {
        String::new()
    } else {
        text.to_owned()
    }
}

fn sorted(rows: impl Iterator<Item = Row>) -> Vec<Row> {
    let mut rows: Vec<Row> = rows.collect();
    rows.sort();
    rows
}

fn with_ports(text: &str, shared: &Volatile) -> String {
    let ports = shared.ports.iter();
    ports.fold(text.to_owned(), |text, (name, port)| {
        text.replace(name, &port.to_string())
    })
}

/// The argument that follows a flag.
pub(crate) fn after<'a>(args: &[&'a str], flag: &str) -> Option<&'a str> {
    let index = args.iter().position(|arg| *arg == flag)?;
    args.get(index + 1).copied()
}

/// The node whose `server.properties` was given to a tool.
fn node_of_config(args: &[&str]) -> Option<i32> {
    let path = after(args, "--command-config")?;
    let (_, rest) = path.split_once("/node-")?;
    rest.split('/').next()?.parse().ok()
}

/// The text between a label and the next blank.
pub(crate) fn field<'a>(line: &'a str, label: &str) -> Option<&'a str> {
    let (_, rest) = line.split_once(label)?;
    rest.split_whitespace().next()
}

pub(super) fn code_of(answer: &AdminResponse) -> String {
    let code = match answer {
        AdminResponse::Raft(response) => match response {
            Response::AddRaftVoter(changed) | Response::RemoveRaftVoter(changed) => {
                changed.error_code
            }
            other => other.top_level_error(),
        },
        AdminResponse::Features(Ok(ControllerResponse::Features(results))) => {
            let mut refused = results.values().filter_map(|result| result.as_ref().err());
            refused.next().map_or(Errors::NONE, node::error_code)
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
    for line in &entry.said {
        let named = line.split("org.apache.kafka.common.errors.").nth(1);
        let named = named.and_then(|rest| rest.split("Exception").next());
        if let Some(name) = named {
            return upper_snake_case(name);
        }
    }
    let refusals = [
        "Invalid update version",
        "Invalid upgrade of kraft.version",
        "Invalid metadata.version",
        "Unsupported metadata.version",
    ];
    let refused = |line: &String| refusals.iter().any(|words| line.contains(words));
    if entry.said.iter().any(refused) {
        return "INVALID_UPDATE_VERSION".to_owned();
    }
    format!("an error: {}", entry.said.join(" "))
}

/// Converts `DuplicateVoter` to `DUPLICATE_VOTER`.
fn upper_snake_case(name: &str) -> String {
    let mut upper_snake_case = String::new();
    for (at, letter) in name.char_indices() {
        if at > 0 && letter.is_ascii_uppercase() {
            upper_snake_case.push('_');
        }
        upper_snake_case.push(letter.to_ascii_uppercase());
    }
    upper_snake_case
}
