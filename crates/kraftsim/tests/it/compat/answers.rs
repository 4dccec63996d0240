//! A release's answers to commands, compared with today's.

use std::collections::BTreeMap;
use std::fs;

use serde::Deserialize;
use serde_json::Value;

use crate::compat::files::Files;
use crate::compat::json;
use crate::compat::release::Release;

const ALL_SCENARIOS: &str = "run simulations --json";

/// What the released program answered to one command line.
#[derive(Deserialize)]
pub(crate) struct Answer {
    pub group: String,
    pub line: String,
    /// The JSON paths whose values are frozen; `status` is the exit status.
    same: Vec<String>,
    status: i32,
    /// Empty if the command prints no JSON.
    pub out: String,
}

impl Answer {
    /// All answers of the release, in the order in which the commands ran.
    pub(crate) fn all(files: &Files) -> Vec<Answer> {
        serde_json::from_str(&files.read("answers.json")).unwrap()
    }

    fn allows(&self, status: i32) -> bool {
        if self.same.iter().any(|path| path == "status") {
            status == self.status
        } else {
            (0..=1).contains(&status)
        }
    }

    /// The frozen values that differ in another output of the command.
    fn changed_values(&self, current: &str) -> Vec<String> {
        let (old, new) = (json::flatten(&self.out), json::flatten(current));
        let paths = self.same.iter().filter(|path| *path != "status");
        let changed = paths.filter_map(|path| {
            let (old, new) = (&old[path], new.get(path).map_or(&[][..], Vec::as_slice));
            // Release 0.1.0 reported only the first violation of a seed.
            let added = if path.starts_with("distinct.") {
                0
            } else {
                new.len()
            };
            let at = (0..old.len().max(added)).find(|at| old.get(*at) != new.get(*at))?;
            let (old, new) = (old.get(at), new.get(at));
            Some(format!(
                "{}: value {at} of {path} was {old:?} and is {new:?}",
                self.line
            ))
        });
        changed.collect()
    }
}

/// Gives the commands to today's program, and lists where it is incompatible.
pub(crate) fn incompatibilities(
    release: &Release,
    files: &Files,
    mut answers: Vec<Answer>,
) -> Vec<String> {
    let mut incompatibilities = Vec::new();
    // Keys are compared per subcommand, because a corrected result can empty a list in one answer.
    let mut printed: BTreeMap<&str, (String, String)> = BTreeMap::new();
    for answer in &mut answers {
        if answer.line == ALL_SCENARIOS {
            answer.out = drop_redundant_scenarios(release, files, &answer.out);
        }
    }
    for answer in &answers {
        let line = answer.line.as_str();
        if release
            .corrected_commands
            .iter()
            .any(|(corrected, _)| *corrected == line)
        {
            continue;
        }
        let current = files.run(line);
        if !current
            .status
            .code()
            .is_some_and(|code| answer.allows(code))
        {
            let error = String::from_utf8_lossy(&current.stderr);
            incompatibilities.push(format!("{line}: {}: {error}", current.status));
        }
        if !answer.out.is_empty() {
            let current = String::from_utf8(current.stdout).unwrap();
            incompatibilities.extend(answer.changed_values(&current));
            let both = printed.entry(line.split(' ').next().unwrap()).or_default();
            both.0.push_str(&answer.out);
            both.1.push_str(&current);
        }
    }
    for (command, (old, new)) in printed {
        for path in json::missing(&json::flatten(&old), &json::flatten(&new)) {
            incompatibilities.push(format!("{command}: {path} is gone, or has another type"));
        }
    }
    incompatibilities
}

/// Removes scenarios from the copy and from the release's answer: the corrected ones, and those that the test of an earlier release
/// runs with the same text and holds to the same hash.
fn drop_redundant_scenarios(release: &Release, files: &Files, out: &str) -> String {
    let text_and_hash = |files: &Files, scenario: &Value| {
        let text = files.read(scenario["file"].as_str().unwrap());
        (text, scenario["hash"].clone())
    };
    let is_corrected = |release: &Release, scenario: &Value| {
        let mut corrected = release.corrected_scenarios.iter();
        corrected.any(|(file, _)| scenario["file"] == *file)
    };
    let mut checked = Vec::new();
    for earlier in release.earlier() {
        let files = Files::of(earlier);
        let answer = Answer::all(&files)
            .into_iter()
            .find(|answer| answer.line == ALL_SCENARIOS);
        let document: Value = serde_json::from_str(&answer.unwrap().out).unwrap();
        let scenarios = document["scenarios"].as_array().unwrap().iter();
        let kept = scenarios.filter(|scenario| !is_corrected(earlier, scenario));
        checked.extend(kept.map(|scenario| text_and_hash(&files, scenario)));
    }
    let mut document: Value = serde_json::from_str(out).unwrap();
    let scenarios = document["scenarios"].as_array_mut().unwrap();
    scenarios.retain(|scenario| {
        let is_needless =
            is_corrected(release, scenario) || checked.contains(&text_and_hash(files, scenario));
        if is_needless {
            fs::remove_file(files.path(scenario["file"].as_str().unwrap())).unwrap();
        }
        !is_needless
    });
    document["held"] = scenarios.len().into();
    document.to_string()
}
