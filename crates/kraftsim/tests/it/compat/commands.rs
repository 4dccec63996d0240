//! Compares the command output recorded from a past release of kraftsim with the output of the current binary.

use std::collections::BTreeMap;
use std::fs;

use serde::Deserialize;
use serde_json::Value;

use crate::compat::files::Fixture;
use crate::compat::json;
use crate::compat::release::Release;

const RUN_ALL_SCENARIOS: &str = "run simulations --json";

/// A command line, with the exit status and output that the released binary produced.
#[derive(Deserialize)]
pub(crate) struct RecordedCommand {
    /// The name, such as `profiles`, by which a test selects the commands that it reruns.
    pub group: String,
    pub line: String,
    /// The JSON paths whose values must not change; `status` is the exit status.
    #[serde(rename = "same")]
    stable_paths: Vec<String>,
    status: i32,
    /// The JSON output. Empty if the command prints no JSON.
    pub out: String,
}

impl RecordedCommand {
    /// Loads the recorded commands of a release, in execution order.
    pub(crate) fn load(files: &Fixture) -> Vec<RecordedCommand> {
        serde_json::from_str(&files.read("answers.json")).unwrap()
    }

    fn accepts_status(&self, status: i32) -> bool {
        if self.stable_paths.iter().any(|path| path == "status") {
            status == self.status
        } else {
            (0..=1).contains(&status)
        }
    }

    fn describe_changes(&self, current: &str) -> Vec<String> {
        let (old, new) = (json::flatten(&self.out), json::flatten(current));
        let paths = self.stable_paths.iter().filter(|path| *path != "status");
        let changes = paths.filter_map(|path| {
            let (old, new) = (&old[path], new.get(path).map_or(&[][..], Vec::as_slice));
            // Release 0.1.0 reported only the first violation of a seed, so the lists of distinct failures (`distinct`) may grow.
            let min_compared_len = if path.starts_with("distinct.") {
                0
            } else {
                new.len()
            };
            let index = (0..old.len().max(min_compared_len))
                .find(|index| old.get(*index) != new.get(*index))?;
            let (old, new) = (old.get(index), new.get(index));
            Some(format!(
                "{}: value {index} of {path} was {old:?} and is {new:?}",
                self.line
            ))
        });
        changes.collect()
    }
}

/// Runs the recorded commands with the current binary, and describes each incompatibility.
pub(crate) fn incompatibilities(
    release: &Release,
    files: &Fixture,
    mut records: Vec<RecordedCommand>,
) -> Vec<String> {
    let mut incompatibilities = Vec::new();
    // Keys are compared per subcommand, because a corrected result can empty a list in a single output.
    let mut outputs: BTreeMap<&str, (String, String)> = BTreeMap::new();
    for record in &mut records {
        if record.line == RUN_ALL_SCENARIOS {
            record.out = drop_redundant_scenarios(release, files, &record.out);
        }
    }
    for record in &records {
        let line = record.line.as_str();
        let mut corrections = release.corrected_commands.iter();
        if corrections.any(|(entry, _)| *entry == line) {
            continue;
        }
        let current = files.run(line);
        let status = current.status.code();
        if !status.is_some_and(|code| record.accepts_status(code)) {
            let error = String::from_utf8_lossy(&current.stderr);
            incompatibilities.push(format!("{line}: {}: {error}", current.status));
        }
        if !record.out.is_empty() {
            let current = String::from_utf8(current.stdout).unwrap();
            incompatibilities.extend(record.describe_changes(&current));
            let (old, new) = outputs.entry(line.split(' ').next().unwrap()).or_default();
            old.push_str(&record.out);
            new.push_str(&current);
        }
    }
    for (command, (old, new)) in outputs {
        for path in json::missing_paths(&json::flatten(&old), &json::flatten(&new)) {
            incompatibilities.push(format!("{command}: {path} is gone, or has another type"));
        }
    }
    incompatibilities
}

/// Deletes the scenarios whose result has since been corrected, and those that an earlier release has with the same text and hash.
/// Returns the recorded output `out` without these scenarios.
fn drop_redundant_scenarios(release: &Release, files: &Fixture, out: &str) -> String {
    let text_and_hash = |files: &Fixture, scenario: &Value| {
        let text = files.read(scenario["file"].as_str().unwrap());
        (text, scenario["hash"].clone())
    };
    let is_corrected = |release: &Release, scenario: &Value| {
        let mut corrections = release.corrected_scenarios.iter();
        corrections.any(|(file, _)| scenario["file"] == *file)
    };
    let mut earlier_scenarios = Vec::new();
    for earlier in release.earlier() {
        let files = Fixture::extract(earlier);
        let record = RecordedCommand::load(&files)
            .into_iter()
            .find(|record| record.line == RUN_ALL_SCENARIOS);
        let document: Value = serde_json::from_str(&record.unwrap().out).unwrap();
        let scenarios = document["scenarios"].as_array().unwrap().iter();
        let valid_scenarios = scenarios.filter(|scenario| !is_corrected(earlier, scenario));
        earlier_scenarios.extend(valid_scenarios.map(|scenario| text_and_hash(&files, scenario)));
    }
    let mut document: Value = serde_json::from_str(out).unwrap();
    let scenarios = document["scenarios"].as_array_mut().unwrap();
    // An incremental release does not list the scenarios that it has inherited.
    let listed = scenarios.iter().map(|run| run["file"].as_str().unwrap());
    let listed: Vec<String> = listed.map(|file| format!("! -path {file}")).collect();
    let unlisted = format!("find simulations -name '*.scenario' {}", listed.join(" "));
    files.0.shell(&format!("{unlisted} -delete"));
    scenarios.retain(|scenario| {
        let is_redundant = is_corrected(release, scenario)
            || earlier_scenarios.contains(&text_and_hash(files, scenario));
        if is_redundant {
            fs::remove_file(files.0.join(scenario["file"].as_str().unwrap())).unwrap();
        }
        !is_redundant
    });
    document["held"] = scenarios.len().into(); // The number of passing scenarios.
    document.to_string()
}
