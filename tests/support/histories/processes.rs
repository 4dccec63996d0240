//! Compares the exits and bootstrap sources of simulated ("here" in the messages) and recorded ("there") server processes.

use std::collections::BTreeMap;

use engine::observer::{JournalEntry, JournalEvent};
use records::NodeId;
use world::World;

use super::recording::Recording;
use crate::agree::{ExitCounts, parse_bootstrap_count, source_kind};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Process {
    /// The exit reason, if the process exited on its own.
    pub exit_reason: Option<String>,
    /// The (record count, source) of each controller activation that wrote bootstrap records.
    pub bootstraps: Vec<(u64, String)>,
}

/// The successive processes of each node.
type Processes = BTreeMap<NodeId, Vec<Process>>;

pub(super) fn recorded_processes(recording: &Recording) -> Processes {
    let controllers = recording.controllers();
    let mut processes = Processes::new();
    for server in &recording.outcome.servers {
        let id = NodeId(server.node);
        if !controllers.contains(&id) {
            continue;
        }
        let exit_reason = server.fatal.as_ref();
        let exit_reason =
            exit_reason.map(|fatal| fatal.exceptions.first().unwrap_or(&fatal.message));
        let exit_reason = exit_reason.map_or("?", String::as_str);
        let bootstraps = server.activation.iter().filter_map(|line| {
            let source = line.split_once("bootstrap source ").map(|(_, rest)| rest);
            let source = source.map(|source| source.trim_end_matches('.'));
            let source = source_kind(source);
            Some((parse_bootstrap_count(line)?, source))
        });
        processes.entry(id).or_default().push(Process {
            exit_reason: (server.ended_by == "itself").then(|| exit_reason.to_owned()),
            bootstraps: bootstraps.collect(),
        });
    }
    processes
}

pub(super) fn simulated_processes(journal: &[JournalEntry]) -> Processes {
    let mut processes = Processes::new();
    for entry in journal {
        let Some(node) = entry.node else { continue };
        let node_processes = processes.entry(node).or_default();
        match &entry.what {
            JournalEvent::Started(_) => node_processes.push(Process::default()),
            JournalEvent::Refused(startup_error) => node_processes.push(Process {
                exit_reason: Some(startup_error.to_string()),
                ..Process::default()
            }),
            JournalEvent::Ended(reason)
                if !matches!(
                    reason,
                    world::DownReason::Killed
                        | world::DownReason::Ended(node::Termination::Stopped)
                ) =>
            {
                if let Some(process) = node_processes.last_mut() {
                    process.exit_reason = Some(reason.to_string());
                }
            }
            JournalEvent::Active(_, activation) => {
                if let Some(process) = node_processes.last_mut() {
                    process
                        .bootstraps
                        .extend(parse_bootstrap(&activation.to_string()));
                }
            }
            _ => {}
        }
    }
    processes
}

/// The Java exception class, if known, of each simulated process that exited with an error, by node and 1-based process number.
#[derive(Debug, Default)]
pub(super) struct Exceptions(BTreeMap<(NodeId, usize), Option<&'static str>>);

impl Exceptions {
    /// Records the exceptions of exited processes. Call this after each command: a machine keeps only its last exception.
    pub(super) fn observe(&mut self, world: &World, journal: &[JournalEntry]) {
        for machine in world.machines() {
            if machine
                .down_reason()
                .is_some_and(world::DownReason::is_error_exit)
            {
                let number = simulated_processes(journal)
                    .get(&machine.id())
                    .map_or(0, Vec::len);
                self.0
                    .insert((machine.id(), number), machine.exit_exception());
            }
        }
    }

    /// Compares the exceptions with those of the recorded processes that also exited.
    pub(super) fn compare(
        &self,
        recording: &Recording,
        differences: &mut Vec<String>,
    ) -> ExitCounts {
        let mut exits = ExitCounts::default();
        for (&(id, number), &simulated) in &self.0 {
            let servers = recording.outcome.servers.iter();
            let mut numbered_servers = (1..).zip(servers.filter(|server| server.node == id.0));
            if let Some((_, server)) = numbered_servers.find(|(position, _)| *position == number)
                && server.ended_by == "itself"
                && let Err(difference) = exits.compare(simulated, &server.fatal)
            {
                differences.push(format!("process {number} of node {id}: {difference}"));
            }
        }
        exits
    }
}

/// Parses (record count, source) from a text such as `…, 6 bootstrap records from the zero checkpoint, …`.
fn parse_bootstrap(text: &str) -> Option<(u64, String)> {
    let part = text
        .split(", ")
        .find(|part| part.contains(" bootstrap record"))?;
    let (count, from) = part.split_once(' ')?;
    let (_, from) = from.split_once(" from ")?;
    let source = match from {
        "the legacy file" => "legacy-file",
        "the zero checkpoint" => "zero-checkpoint",
        "the configuration" => "configured",
        _ => "default",
    };
    Some((count.parse().ok()?, source.to_owned()))
}

pub(super) fn differences(recorded: &Processes, simulated: &Processes) -> Vec<String> {
    let mut differences = Vec::new();
    for (id, expected) in recorded {
        let actual = simulated.get(id).map_or(&[][..], Vec::as_slice);
        if expected.len() != actual.len() {
            differences.push(format!(
                "node {id}: {} processes there, {} here",
                expected.len(),
                actual.len()
            ));
        }
        for (number, (expected, actual)) in (1..).zip(expected.iter().zip(actual)) {
            let describe_exit = |process: &Process| match &process.exit_reason {
                Some(reason) => format!("ended by itself ({reason})"),
                None => "did not end by itself".to_owned(),
            };
            if expected.exit_reason.is_some() != actual.exit_reason.is_some() {
                let (recorded, simulated) = (describe_exit(expected), describe_exit(actual));
                differences.push(format!(
                    "process {number} of node {id}: {recorded} there, {simulated} here"
                ));
            }
            if expected.bootstraps != actual.bootstraps {
                differences.push(format!(
                    "process {number} of node {id}: bootstrap records {:?} there, {:?} here",
                    expected.bootstraps, actual.bootstraps
                ));
            }
        }
    }
    differences
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bootstrap_records_are_read_from_scenario_output() {
        let text = "log empty, 6 bootstrap records from the zero checkpoint, in a transaction";
        assert_eq!(
            parse_bootstrap(text),
            Some((6, "zero-checkpoint".to_owned()))
        );
        assert_eq!(parse_bootstrap("log not empty, nothing to write"), None);
    }

    #[test]
    fn an_exit_on_only_one_side_is_a_difference() {
        let process = |exit_reason: Option<&str>| Process {
            exit_reason: exit_reason.map(str::to_owned),
            bootstraps: Vec::new(),
        };
        let processes = |process: Process| Processes::from([(NodeId(1), vec![process])]);
        assert!(differences(&processes(process(None)), &processes(process(None))).is_empty());
        assert_eq!(
            differences(&processes(process(Some("x"))), &processes(process(None))).len(),
            1
        );
    }
}
