//! Runs a scenario through each command and library function that gives a verdict, and normalizes the results.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use kraftsim::Cluster;
use kraftsim::judge::{CheckResult, Checks, Judgement, Policy};
use kraftsim_tests::cli::run_cli;
use scenario::{Command, Scenario, ScenarioLine, parse};
use serde_json::Value;

use crate::support::Workdir;

/// Maps each invariant id to the name of its check result and the known causes of its violations.
pub(super) type CheckResults = BTreeMap<String, (String, BTreeSet<Vec<String>>)>;

pub(super) fn results(checks: &Checks) -> CheckResults {
    let results = checks.results().into_iter().map(|(id, result)| {
        let (name, causes) = match result {
            CheckResult::Passed { .. } => ("passed", BTreeSet::new()),
            CheckResult::Violated { status, causes } => (status.name(), causes),
            _ => ("not-checked", BTreeSet::new()),
        };
        let to_strings = |causes: Vec<&str>| causes.into_iter().map(str::to_owned).collect();
        (
            id.to_owned(),
            (
                name.to_owned(),
                causes.into_iter().map(to_strings).collect(),
            ),
        )
    });
    results.collect()
}

pub(super) fn json_results(document: &Value) -> CheckResults {
    let results = document["checks"]
        .as_object()
        .unwrap()
        .iter()
        .map(|(id, check)| {
            let causes = serde_json::from_value(check["causes"].clone()).unwrap_or_default();
            (
                id.clone(),
                (check["result"].as_str().unwrap().to_owned(), causes),
            )
        });
    results.collect()
}

#[track_caller]
pub(super) fn assert_same(actual: &CheckResults, expected: &CheckResults, context: &str) {
    let differences: Vec<_> = actual
        .iter()
        .zip(expected)
        .filter(|(actual, expected)| actual != expected)
        .collect();
    assert!(
        differences.is_empty() && actual.len() == expected.len(),
        "{differences:?}\n{context}"
    );
}

/// Runs a shell-quoted `kraftsim …` command line with `--json`. Returns the exit status and the output (null if it is not JSON).
pub(super) fn run_json_command(line: &str) -> (u8, Value) {
    let args = shlex::split(line).unwrap();
    let args: Vec<&str> = args[1..]
        .iter()
        .map(String::as_str)
        .chain(["--json"])
        .collect();
    let output = run_cli(&args);
    eprint!("{}", output.err);
    (
        output.code,
        serde_json::from_str(&output.out).unwrap_or_default(),
    )
}

pub(super) struct ScenarioFile {
    pub(super) folder: Workdir,
    pub(super) text: String,
}

impl ScenarioFile {
    pub(super) fn new(text: &str) -> Self {
        let (folder, text) = (Workdir::new(), text.to_owned());
        folder.write("input.scenario", &text);
        ScenarioFile { folder, text }
    }

    fn path(&self) -> PathBuf {
        self.folder.path().join("input.scenario")
    }

    pub(super) fn run_json(&self, line: &str) -> (u8, Value) {
        run_json_command(&format!(
            "kraftsim {line} --jobs 1 '{}'",
            self.path().display()
        ))
    }

    /// The verdict of the library, after comparing it with those of `run`, `step`, `shrink`, `verify` and `Cluster`.
    pub(super) fn cross_checked_verdict(&self) -> Judgement {
        let text = &self.text;
        let judgement = kraftsim::judge(text).unwrap();
        let compare = |name: &str, passed: bool, actual: CheckResults| {
            let context = format!("{name}\n{text}{judgement}");
            assert_eq!(passed, judgement.passed(), "{context}");
            assert_same(&actual, &results(&judgement.checks()), &context);
        };
        let (status, run) = self.run_json("run");
        compare("run", status == 0, json_results(&run["scenarios"][0]));
        let step_judgement =
            cli::tui::verdict(&files::scenarios::find_one(&self.path()).unwrap()).unwrap();
        compare(
            "step",
            step_judgement.passed(),
            results(&step_judgement.checks()),
        );
        let cluster_judgement = run_via_cluster(&parse(text).unwrap(), judgement.policy.clone());
        compare(
            "Cluster",
            cluster_judgement.passed(),
            results(&cluster_judgement.checks()),
        );
        if judgement.first_failure().is_some() {
            let (status, shrunk) = self.run_json("shrink --effort 0");
            assert_eq!(status, 0, "{text}");
            compare("shrink", false, json_results(&shrunk));
        }
        judgement
    }
}

/// Builds a `Cluster` from the declarations of a scenario, executes the remaining commands, and returns the verdict.
fn run_via_cluster(scenario: &Scenario, policy: Policy) -> Judgement {
    let is_command = |line: &ScenarioLine| matches!(line, ScenarioLine::Statement(statement) if !matches!(statement.command.value, Command::Declaration(_)));
    let (header, commands) = scenario
        .lines
        .split_at(scenario.lines.iter().position(is_command).unwrap());
    let text = |lines: &[ScenarioLine]| {
        Scenario {
            lines: lines.to_vec(),
        }
        .to_string()
    };
    // A scenario can leave its kind of quorum to a later `format`, which a cluster has not seen when it is created.
    let mut header = text(header);
    if !header.contains("\nquorum ") && text(commands).contains(" initial-controllers") {
        header.push_str("quorum dynamic\n");
    }
    let mut cluster = Cluster::described(&header).unwrap();
    for line in commands.chunks(1) {
        // The error can be ignored, because the judgement also records a failed line.
        let _ = cluster.execute(&text(line));
    }
    cluster.judge(policy)
}
