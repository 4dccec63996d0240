//! The entry points that give a verdict, with their results in a common form.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use kraftsim::Cluster;
use kraftsim::judge::{CheckResult, Checks, Judgement, Policy};
use kraftsim_tests::cli::ask;
use serde_json::Value;
use simulator::scenario::{Command, Scenario, ScenarioLine, parse};

/// For each invariant, its result and its causes.
pub(super) type Results = BTreeMap<String, (String, BTreeSet<Vec<String>>)>;

pub(super) fn results(checks: &Checks) -> Results {
    let results = checks.results().into_iter().map(|(id, result)| {
        let (name, causes) = match result {
            CheckResult::Passed { .. } => ("passed", BTreeSet::new()),
            CheckResult::Violated { status, causes } => (status.name(), causes),
            _ => ("not-checked", BTreeSet::new()),
        };
        let owned = |causes: Vec<&str>| causes.into_iter().map(str::to_owned).collect();
        (
            id.to_owned(),
            (name.to_owned(), causes.into_iter().map(owned).collect()),
        )
    });
    results.collect()
}

/// The results under the key `checks` of a document.
pub(super) fn printed(document: &Value) -> Results {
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
pub(super) fn assert_same(found: &Results, wanted: &Results, context: &str) {
    let differences: Vec<_> = found
        .iter()
        .zip(wanted)
        .filter(|(found, wanted)| found != wanted)
        .collect();
    assert!(
        differences.is_empty() && found.len() == wanted.len(),
        "{differences:?}\n{context}"
    );
}

/// Runs a command line as a shell would split it. The document is null after bad input.
pub(super) fn command(line: &str) -> (u8, Value) {
    let words = shlex::split(line).unwrap();
    let words: Vec<&str> = words[1..]
        .iter()
        .map(String::as_str)
        .chain(["--json"])
        .collect();
    let answer = ask(&words);
    eprint!("{}", answer.err);
    (
        answer.code,
        serde_json::from_str(&answer.out).unwrap_or_default(),
    )
}

/// A scenario in a temporary folder.
pub(super) struct File {
    pub(super) folder: tempfile::TempDir,
    pub(super) text: String,
}

impl File {
    pub(super) fn new(text: &str) -> Self {
        let file = File {
            folder: tempfile::tempdir().unwrap(),
            text: text.to_owned(),
        };
        std::fs::write(file.path(), text).unwrap();
        file
    }

    fn path(&self) -> PathBuf {
        self.folder.path().join("given.scenario")
    }

    pub(super) fn ask(&self, line: &str) -> (u8, Value) {
        command(&format!(
            "kraftsim {line} --jobs 1 '{}'",
            self.path().display()
        ))
    }

    /// The verdict of the library, after comparing it with those of `run`, `step`, `shrink`, `verify` and `Cluster`.
    pub(super) fn agreed_verdict(&self) -> Judgement {
        let text = &self.text;
        let judgement = kraftsim::judge(text).unwrap();
        let compare = |name: &str, passed: bool, found: Results| {
            let context = format!("{name}\n{text}{judgement}");
            assert_eq!(passed, judgement.passed(), "{context}");
            assert_same(&found, &results(&judgement.checks()), &context);
        };
        let (status, run) = self.ask("run");
        compare("run", status == 0, printed(&run["scenarios"][0]));
        let stepped = tui::judge(&files::scenarios::find_one(&self.path()).unwrap()).unwrap();
        compare("step", stepped.passed(), results(&stepped.checks()));
        let driven = driven(&parse(text).unwrap(), judgement.policy.clone());
        compare("Cluster", driven.passed(), results(&driven.checks()));
        assert_eq!(kraftsim::verify(text).is_ok(), judgement.passed(), "{text}");
        if judgement.first_failure().is_some() {
            let (status, shrunk) = self.ask("shrink --effort 0");
            assert_eq!(status, 0, "{text}");
            compare("shrink", false, printed(&shrunk));
        }
        judgement
    }
}

/// Gives the declarations of a scenario to a `Cluster`, and then its other commands.
fn driven(scenario: &Scenario, policy: Policy) -> Judgement {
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
    let mut cluster = Cluster::described(&text(header)).unwrap();
    for line in commands.chunks(1) {
        // A failed line is a part of the judgement.
        let _ = cluster.execute(&text(line));
    }
    cluster.judge(policy)
}
