//! Compares the command output recorded from a past release of kraftsim with the output of the current binary.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use crate::compat::corrections::corrected_commands;
use crate::compat::files::Fixture;
use crate::compat::json;
use crate::compat::release::Release;
use crate::compat::scenarios::RUN_ALL_SCENARIOS;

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

/// Runs the recorded commands with the current binary, unless it has run them on the same files, and describes each incompatibility.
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
            keep_scenarios_with_own_keys(release, record);
        }
    }
    for record in &records {
        let line = record.line.as_str();
        let mut corrections = corrected_commands(release).iter();
        if corrections.any(|(entry, _)| *entry == line) {
            continue;
        }
        let current = files.run_once(line);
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

/// `scenarios.rs` checks the runs of all scenarios. This leaves the JSON keys, so keep only the shortest scenario that has each of them.
fn keep_scenarios_with_own_keys(release: &Release, record: &mut RecordedCommand) {
    let file = |scenario: &Value| scenario["file"].as_str().unwrap().to_owned();
    let mut document: Value = serde_json::from_str(&record.out).unwrap();
    let scenarios = document["scenarios"].as_array_mut().unwrap();
    scenarios.retain(|scenario| !release.is_corrected(&file(scenario)));
    scenarios.sort_by_key(|scenario| scenario["events"].as_u64());
    let mut seen = json::ValuesByPath::new();
    scenarios.retain(|scenario| {
        let paths = json::flatten(&scenario.to_string());
        let has_own_key = !json::missing_paths(&paths, &seen).is_empty();
        for (path, values) in paths.into_iter().filter(|_| has_own_key) {
            seen.entry(path).or_default().extend(values);
        }
        has_own_key
    });
    scenarios.sort_by_key(file);
    let files: Vec<String> = scenarios.iter().map(file).collect();
    document["held"] = files.len().into(); // The number of passing scenarios.
    record.line = format!("run {} --json", files.join(" "));
    record.out = document.to_string();
}
