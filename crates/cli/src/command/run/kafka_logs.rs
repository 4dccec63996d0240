//! [`KafkaLogs`]: the logs and stack traces of the real nodes of a scenario.

use std::collections::BTreeMap;

use engine::describe::escape_unprintable;
use engine::playback::IneffectiveCommand;
use invariants::LoggedFault;
use itertools::Itertools as _;
use jvm::{LogEntry, Logs};
use terminal::Diagnosis;

use super::execution::rerun;
use super::report::RunReport;

/// The invariants that a refusal of the storage tool can violate, even if its line allows one.
const TOOL_INVARIANTS: [&str; 4] = ["TOOL-1", "TOOL-2", "TOOL-3", "TOOL-4"];

/// The log output of the real Kafka nodes, with simulated timestamps. Empty for a scenario without jars.
#[derive(Default)]
pub(crate) struct KafkaLogs {
    logs: Logs,
    /// Whether logging has changed the run, which happens if a log statement has a side effect.
    run_diverged: bool,
    /// Whether the storage tool has done something that the scenario does not allow. Otherwise its exceptions explain nothing.
    is_tool_at_fault: bool,
}

fn format_entry(prefix: &str, entry: &LogEntry) -> String {
    printable(&format!("[{}] {prefix}{}", entry.at, entry.text))
}

/// Escapes a text of Kafka, such as a stack trace, but keeps its lines and their indentation.
pub(crate) fn printable(text: &str) -> String {
    text.replace('\t', "    ")
        .lines()
        .flat_map(|line| [escape_unprintable(line), "\n".into()])
        .collect()
}

/// The stack traces that explain a scenario's failure or warnings. Only those of exits take another run.
pub(super) fn stack_traces_of(report: &RunReport) -> Result<String, Diagnosis> {
    let judgement = &report.outcome.judgement;
    if report.has_failed() && !report.only_output_differs() {
        return Ok(KafkaLogs::capture(report)?.stack_traces());
    }
    let trace = |fault: &LoggedFault| {
        printable(&format!(
            "[{}] node {}: {}",
            fault.at, fault.node, fault.stack_trace
        ))
    };
    Ok(judgement.logged_faults().iter().map(trace).collect())
}

impl KafkaLogs {
    /// Runs the scenario of a report once more, with logging.
    pub(crate) fn capture(report: &RunReport) -> Result<Self, Diagnosis> {
        if report.jar_releases().is_empty() {
            return Ok(KafkaLogs::default());
        }
        let (outcome, logs) = Logs::record(|| rerun(report, &report.scenario, &report.options));
        crate::jars_args::check_drivers(report.jar_releases())?;
        let run_diverged = !outcome.is_ok_and(|outcome| outcome.hash == report.outcome.hash);
        let is_tool_at_fault = report
            .outcome
            .ineffective
            .iter()
            .any(IneffectiveCommand::is_refused_format)
            || report
                .outcome
                .violations
                .iter()
                .any(|invariant| TOOL_INVARIANTS.contains(&invariant.id));
        Ok(KafkaLogs {
            logs,
            run_diverged,
            is_tool_at_fault,
        })
    }

    /// Formats the stack traces of uncaught exceptions, endless loops, and faults that Kafka reported. Empty if there are none.
    fn stack_traces(&self) -> String {
        let faults =
            self.logs.entries.iter().filter(|(_, entry)| {
                entry.is_fault && (self.is_tool_at_fault || !entry.is_of_tool)
            });
        faults
            .map(|(node, entry)| format_entry(&format!("node {node}: "), entry))
            .join("\n")
    }

    /// The files to write, by name: one log per node, and the stack traces if there are any.
    pub(crate) fn files(&self) -> BTreeMap<String, String> {
        let mut header = String::new();
        if self.run_diverged {
            header +=
                "# Logging has changed the run: a log statement of this build has a side effect.\n";
        }
        if self.logs.dropped > 0 {
            header += "# The earliest messages are omitted, because there are too many.\n";
        }
        let mut files = BTreeMap::new();
        for (node, entry) in &self.logs.entries {
            let file = files
                .entry(format!("kafka-{node}.log"))
                .or_insert_with(|| header.clone());
            file.push_str(&format_entry("", entry));
        }
        let traces = self.stack_traces();
        if !traces.is_empty() {
            files.insert("stack-traces.txt".to_owned(), header + &traces);
        }
        files
    }
}
