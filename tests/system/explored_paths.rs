//! Compares the upgrade paths of `explore --from --to` with their results on real Kafka, recorded by `kafka-oracle explored-paths`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use kraftsim_tests::cli::run_cli;
use kraftsim_tests::repository::root;
use kraftsim_tests::tier;
use serde::Deserialize;
use serde_json::Value;

use crate::support::{Workdir, files};

const FIXTURES: &str = "tests/kafka-recordings/samples/explored-paths";

#[derive(Deserialize)]
struct Recording {
    responses: Vec<Response>,
    steps: Vec<Step>,
    #[serde(rename = "stuck")]
    abort_reason: Option<String>,
    exits: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct Response {
    line: usize,
    request: String,
    /// The error code of each attempt.
    codes: Vec<String>,
}

#[derive(Deserialize)]
struct Step {
    line: usize,
    running: Vec<i32>,
    /// The scenario conditions that held on real Kafka after this step, such as `voter 1`.
    facts: BTreeSet<String>,
}

fn read_case(scenario: &Path) -> (String, Recording) {
    let json = fs::read_to_string(scenario.with_extension("json")).unwrap();
    (
        fs::read_to_string(scenario).unwrap(),
        serde_json::from_str(&json).unwrap(),
    )
}

/// Adds `expect` lines after each step: the conditions recorded for the step must hold, and those recorded only for other steps
/// must not. Quotas are skipped, because scenarios cannot assert them.
fn with_expectations(scenario: &str, steps: &[Step]) -> String {
    let mut conditions: BTreeSet<&String> = steps.iter().flat_map(|step| &step.facts).collect();
    conditions.retain(|condition| !condition.starts_with("quota "));
    let mut lines = Vec::new();
    for (index, line) in scenario.lines().enumerate() {
        lines.push(line.to_owned());
        let Some(step) = steps.iter().find(|step| step.line == index + 1) else {
            continue;
        };
        for node in &step.running {
            lines.push(format!("expect running {node}"));
        }
        for condition in &conditions {
            let negation = if step.facts.contains(*condition) {
                ""
            } else {
                "no "
            };
            if condition.starts_with("voter ") {
                lines.push(format!("expect {negation}{condition}"));
            } else {
                for node in &step.running {
                    lines.push(format!("expect {negation}{condition} on {node}"));
                }
            }
        }
    }
    lines.join("\n") + "\n"
}

/// Finds the error code of a request in the simulator output that is stored in `scenario`, where `*` masks a possibly secret argument.
fn simulated_code<'a>(scenario: &'a str, response: &Response) -> Option<&'a str> {
    scenario.lines().skip(response.line).find_map(|line| {
        let (request, result) = line.split_once('`')?.1.split_once("`: ")?;
        let mut token_pairs = request.split(' ').zip(response.request.split(' '));
        let is_same = token_pairs
            .all(|(printed_token, sent_token)| printed_token == sent_token || printed_token == "*");
        result.split(':').next().filter(|_| is_same)
    })
}

fn differences(scenario: &str, recording: &Recording) -> Vec<String> {
    let tmp = Workdir::new();
    let text = with_expectations(scenario, &recording.steps);
    let file = tmp.write("path.scenario", text);
    // Two known bugs are disabled, because they depend on snapshot timing. The recordings also omit configs of deleted topics.
    let output = run_cli(&[
        "run",
        &file,
        "--json",
        "--without=CONFIG-OF-A-DELETED-TOPIC",
        "--without=LOST-SCRAM-USERS",
    ]);
    assert!(output.code < 2, "{output:?}");
    let document = output.json();
    let run = &document["scenarios"][0];
    let mut mismatches = Vec::new();
    // If these lists are empty, the output lines stored in the scenario are current, so `simulated_code` can rely on them.
    for list in [
        &run["failures"],
        &run["mismatches"],
        &run["outcome"]["exited"],
    ] {
        mismatches.extend(list.as_array().unwrap().iter().map(Value::to_string));
    }
    for violation in run["violations"].as_array().unwrap() {
        // Real servers show these symptoms too: MISSING-EPOCHS and PARTIAL-NEW-PARTITIONS.
        if !["epochs-incomplete", "partitions-partly-placed"]
            .map(Value::from)
            .contains(&violation["symptom"])
        {
            mismatches.push(violation.to_string());
        }
    }
    for response in &recording.responses {
        let code = simulated_code(scenario, response);
        if code != response.codes.last().map(String::as_str) {
            mismatches.push(format!(
                "line {}: {code:?}, not {:?}",
                response.line, response.codes
            ));
        }
    }
    mismatches
}

#[test]
fn paths_agree_with_real_servers() {
    let scenarios = files(&root().join(FIXTURES), ".scenario");
    for file in tier::sample(2, &scenarios) {
        let (scenario, recording) = read_case(file);
        let mismatches = differences(&scenario, &recording);
        assert!(mismatches.is_empty(), "{}: {mismatches:#?}", file.display());
        let audit_count = scenario.lines().filter(|line| *line == "audit").count();
        assert_eq!(recording.steps.len(), audit_count, "{}", file.display());
        assert!(recording.abort_reason.is_none() && recording.exits.is_empty());
    }
    assert!(scenarios.len() >= 10);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_changed_response_feature_or_voter_is_detected() {
    let (scenario, mut recording) =
        read_case(&root().join(FIXTURES).join("1002-3.9.2-to-4.4.0.scenario"));
    recording.responses[0]
        .codes
        .push("INVALID_REQUEST".to_owned());
    recording.steps[0]
        .facts
        .insert("feature kraft.version=1".to_owned());
    recording.steps[1].facts.remove("voter 1");
    let mismatches = differences(&scenario, &recording);
    assert_eq!(mismatches.len(), 3, "{mismatches:#?}");
}
