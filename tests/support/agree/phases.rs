//! Checks recorded cases that start servers: simulates each phase (one run of the servers) with `kraftsim rehearse`, and compares.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use bytes::Bytes;
use raft_log::batch::read_batches;
use scenario::moment;
use serde::Deserialize;
use serde_json::{Value, json};

use super::batches::{Strictness, normalize_log};
use super::case::{UnpackedCase, files_below, node_folders, relocate_config};
use super::equivalence::CaseEquivalence;
use super::exceptions::ExitCounts;
use super::kraftsim::Kraftsim;
use super::placeholder::PlaceholderValues;
use super::{CheckResult, fail};
use crate::recorded::Batch;
use crate::recorded::golden::{Phase, PhaseSpec, Segment, Server};
use crate::recorded::json_diff::first_mismatch;

/// Simulates and compares each phase from index `first_phase` on. The logs are compared only after the last phase.
pub(super) fn check(
    kraftsim: &Kraftsim,
    case: &UnpackedCase,
    first_phase: usize,
    exits: &mut ExitCounts,
) -> CheckResult<()> {
    let phases = &case.outcome.phases;
    for (index, (expected, spec)) in phases
        .iter()
        .zip(&case.spec.phases)
        .enumerate()
        .skip(first_phase)
    {
        let number = index + 1;
        let base = case.work_dir().join(format!("phase-{number}"));
        // Scan the files as they were recorded, before `rehearse` replaces the `@WORK@` placeholder in them.
        let placeholders = PlaceholderValues::collect(&case.outcome.placeholders, &base);
        let actual = rehearse(kraftsim, &base, expected, spec)
            .or_else(|error| fail(format!("phase {number}: {error}")))?;
        let comparison = Comparison {
            number,
            expected,
            actual: &actual,
        };
        comparison.compare()?;
        exits
            .compare_phase(&base, expected, spec)
            .or_else(|difference| fail(format!("phase {number} {difference}")))?;
        if number == phases.len() {
            comparison.compare_logs(&case.outcome.log, &placeholders)?;
        }
    }
    Ok(())
}

/// The output of `rehearse --json` for a phase.
#[derive(Clone, Debug, Deserialize)]
struct RehearsedPhase {
    outcome: String,
    leader: Option<i32>,
    nodes: BTreeMap<String, RehearsedNode>,
    log: BTreeMap<String, Vec<Batch>>,
}

#[derive(Clone, Debug, Deserialize)]
struct RehearsedNode {
    exited: bool,
    /// Null if the process kept running.
    #[serde(rename = "refusal")]
    exit_reason: Value,
    bootstrap_source: String,
    #[serde(rename = "bootstrap_records")]
    bootstrap_record_count: u64,
}

#[derive(Debug, Deserialize)]
struct RehearsalOutput {
    phases: Vec<RehearsedPhase>,
}

/// Returns the `-c CONFIG` and `--on ID=RELEASE` arguments for each node of a phase.
pub(super) fn node_args(
    base: &Path,
    expected: &Phase,
    spec: &PhaseSpec,
) -> Result<Vec<String>, String> {
    let mut args = Vec::new();
    for (id, folder) in node_folders(base) {
        let Some(node) = expected.nodes.get(&id) else {
            continue;
        };
        let release = node.version.as_deref().or(spec.version.for_node(&id));
        let config = relocate_config(&folder, base).map_err(|error| error.to_string())?;
        let node_release = format!("{id}={}", release.unwrap_or_default());
        args.extend(["-c".to_owned(), config, "--on".to_owned(), node_release]);
    }
    Ok(args)
}

fn rehearse(
    kraftsim: &Kraftsim,
    base: &Path,
    expected: &Phase,
    spec: &PhaseSpec,
) -> Result<RehearsedPhase, String> {
    let mut args = ["rehearse", "--seeds", "1"].map(str::to_owned).to_vec();
    args.extend(node_args(base, expected, spec)?);
    if let Some(leader) = expected.leader {
        args.extend(["--leader".to_owned(), leader.to_string()]);
    }
    if let Some(seed) = kraftsim.seed {
        args.extend(["--seed".to_owned(), seed.to_string()]);
    }
    if let Some(now) = newest_record_time(base) {
        args.extend(["--now".to_owned(), now]);
    }
    // Credentials must be compared too.
    args.extend(["--json".to_owned(), "--show-secrets".to_owned()]);
    let output = kraftsim.run(&args);
    let document = serde_json::from_slice::<RehearsalOutput>(&output.out).map_err(|error| {
        format!(
            "no JSON (exit {:?}, {error}): {}",
            output.exit, output.stderr_tail
        )
    })?;
    // The run is compared whatever its verdict, and also if an assumption leaves none.
    if !matches!(output.exit, Some(0..=2)) {
        return Err(format!("exit {:?}: {}", output.exit, output.stderr_tail));
    }
    let mut phases = document.phases.into_iter();
    phases.next().ok_or("no phase".to_owned())
}

/// The timestamp of the newest record below a folder. The simulated clock starts there, as the recorded servers started only seconds
/// later. With the current time, the active log segment would be old enough to roll.
pub(super) fn newest_record_time(folder: &Path) -> Option<String> {
    let holds_batches =
        |name: &str| matches!(name.rsplit_once('.'), Some((_, "log" | "checkpoint")));
    let files = files_below(folder).into_iter();
    let files = files.filter(|(name, _)| holds_batches(name));
    let newest = files.filter_map(|(name, path)| {
        let bytes = Bytes::from(fs::read(path).ok()?);
        let batches = read_batches(&name, &bytes, 0).map_while(Result::ok);
        batches.map(|batch| batch.max_timestamp()).max()
    });
    newest.max().map(moment::format)
}

/// The recorded and the simulated result of the phase with this 1-based `number`.
struct Comparison<'a> {
    number: usize,
    expected: &'a Phase,
    actual: &'a RehearsedPhase,
}

impl Comparison<'_> {
    fn compare(&self) -> CheckResult<()> {
        let (expected, actual, number) = (self.expected, self.actual, self.number);
        let has_multiple_nodes = expected.nodes.len() > 1;
        // A node's bootstrap source depends on who leads. If the leader differs from Kafka's, compare the sources regardless of node.
        let leader_differs =
            has_multiple_nodes && expected.leader.is_some() && expected.leader != actual.leader;
        for (id, node) in &expected.nodes {
            let Some(simulated) = actual.nodes.get(id) else {
                return fail(format!("phase {number} node {id}: missing"));
            };
            if simulated.exited != node.exited {
                let fatal = node.fatal.as_ref().map(|fatal| &fatal.message);
                return fail(format!(
                    "phase {number} node {id}: exited {} ({fatal:?}), got {} ({})",
                    node.exited, simulated.exited, simulated.exit_reason
                ));
            }
            if !leader_differs {
                self.compare_bootstrap_source(id, node, simulated)?;
            }
        }
        if leader_differs {
            self.compare_sorted_sources()?;
        }
        let outcome = outcome_name(expected);
        if actual.outcome != outcome {
            return fail(format!(
                "phase {number}: outcome {outcome}, got {}",
                actual.outcome
            ));
        }
        if !has_multiple_nodes && expected.leader != actual.leader {
            return fail(format!(
                "phase {number}: leader {:?}, got {:?}",
                expected.leader, actual.leader
            ));
        }
        Ok(())
    }

    fn compare_bootstrap_source(
        &self,
        id: &str,
        node: &Server,
        simulated: &RehearsedNode,
    ) -> CheckResult<()> {
        let number = self.number;
        let source = source_kind(node.bootstrap_source.as_deref());
        // Whether the controller activates before its process exits depends on timing.
        if node.exited && [source.as_str(), &simulated.bootstrap_source].contains(&"none") {
            return Ok(());
        }
        if simulated.bootstrap_source != source {
            return fail(format!(
                "phase {number} node {id}: source {source}, got {}",
                simulated.bootstrap_source
            ));
        }
        let mut lines = node.activation.iter().rev();
        match lines.find_map(|line| parse_bootstrap_count(line)) {
            Some(count) if simulated.bootstrap_record_count != count => fail(format!(
                "phase {number} node {id}: {count} bootstrap records, got {}",
                simulated.bootstrap_record_count
            )),
            _ => Ok(()),
        }
    }

    fn compare_sorted_sources(&self) -> CheckResult<()> {
        let recorded_sources = self.expected.nodes.values();
        let mut recorded_sources: Vec<String> = recorded_sources
            .map(|node| source_kind(node.bootstrap_source.as_deref()))
            .collect();
        let simulated = self.actual.nodes.values();
        let mut simulated: Vec<String> = simulated
            .map(|node| node.bootstrap_source.clone())
            .collect();
        recorded_sources.sort();
        simulated.sort();
        if recorded_sources == simulated {
            return Ok(());
        }
        fail(format!(
            "phase {}: sources {recorded_sources:?}, got {simulated:?}",
            self.number
        ))
    }

    /// Whether the controller of a node began to activate, in Kafka or in kraftsim.
    fn began_activation(&self, id: &str, node: &Server) -> bool {
        let simulated = self.actual.nodes.get(id);
        node.bootstrap_source.is_some()
            || simulated.is_some_and(|node| node.bootstrap_source != "none")
    }

    fn compare_logs(
        &self,
        logs: &BTreeMap<String, Vec<Segment>>,
        placeholders: &PlaceholderValues,
    ) -> CheckResult<()> {
        let strictness = if self.expected.nodes.len() > 1 {
            Strictness::MultipleControllers
        } else {
            Strictness::SingleController
        };
        for (id, segments) in logs {
            let Some(node) = self.expected.nodes.get(id) else {
                continue;
            };
            let batches = segments.iter().flat_map(|segment| &segment.batches);
            let mut expected = normalize_log(
                batches.map(|batch| placeholders.resolve_batch(batch)),
                strictness,
            );
            let actual = self.actual.log.get(id).into_iter().flatten().cloned();
            let mut actual = normalize_log(actual, strictness);
            if strictness == Strictness::MultipleControllers && node.exited {
                // How far a server replicated the log before it exited depends on timing.
                let common_len = expected.len().min(actual.len()).saturating_sub(1);
                expected.truncate(common_len);
                actual.truncate(common_len);
            }
            if strictness == Strictness::SingleController
                && node.exited
                && self.began_activation(id, node)
                && expected.len().abs_diff(actual.len()) == 1
            {
                // Whether the activation batch was written before the process exited depends on timing.
                expected.truncate(actual.len());
                actual.truncate(expected.len());
            }
            let path = format!("log[{id}]");
            if let Some(mismatch) =
                first_mismatch(&CaseEquivalence, &path, &json!(expected), &json!(actual))
            {
                return fail(mismatch.to_string());
            }
        }
        Ok(())
    }
}

/// Classifies a recorded phase with the outcome names of `rehearse --json`.
fn outcome_name(phase: &Phase) -> &'static str {
    if phase.leader.is_some() {
        "active"
    } else if phase.nodes.values().all(|node| node.exited) {
        "exited"
    } else {
        "no-leader"
    }
}

/// Classifies where a controller read its bootstrap records, from the text that it logged. Unknown text gets a `?` prefix.
pub fn source_kind(source: Option<&str>) -> String {
    let Some(text) = source else {
        return "none".to_owned();
    };
    let lower = text.to_lowercase();
    let is_zero_checkpoint = lower.contains("00000000000000000000-0000000000")
        || lower.trim_matches('\'') == "bootstrap";
    let kind = match lower {
        _ if lower.contains("bootstrap.checkpoint") => "legacy-file",
        _ if is_zero_checkpoint => "zero-checkpoint",
        _ if lower.contains("configured") => "configured",
        _ if lower.contains("default") => "default",
        _ => return format!("?{text}"),
    };
    kind.to_owned()
}

/// Parses N from the log line `Appending N bootstrap record(s)`. Returns `None` for any other line.
pub fn parse_bootstrap_count(line: &str) -> Option<u64> {
    let rest = line.split_once("Appending ")?.1;
    rest.split_once(" bootstrap record")?.0.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_source_is_read_from_the_log_line() {
        let kind = |text: &str| source_kind(Some(text));
        assert_eq!(source_kind(None), "none");
        assert_eq!(
            kind("the binary bootstrap metadata file: <node-1>/data/bootstrap.checkpoint"),
            "legacy-file"
        );
        assert_eq!(
            kind("/x/00000000000000000000-0000000000.checkpoint"),
            "zero-checkpoint"
        );
        assert_eq!(kind("'bootstrap'"), "zero-checkpoint");
        assert_eq!(kind("the default bootstrap"), "default");
        assert_eq!(kind("the configured bootstrap"), "configured");
        assert_eq!(kind("somewhere"), "?somewhere");
    }

    #[test]
    fn the_number_of_records_is_read_from_the_log_line() {
        let line = "The metadata log appears to be empty. Appending 6 bootstrap record(s) in metadata transaction at";
        assert_eq!(parse_bootstrap_count(line), Some(6));
        assert_eq!(
            parse_bootstrap_count("Performing controller activation."),
            None
        );
    }
}
