//! Checks the hashes and transcripts of the scenarios that past releases shipped.
//!
//! Most scenarios are in every release, in the spelling and the language version of that release. Only the newest form runs. An older
//! one must parse to the same commands, and expect what that run printed in the wording of its version. Otherwise it runs too. So
//! wherever an older version tolerates more, which shows as an added `try` or `expect`, both forms run.

use std::collections::BTreeMap;
use std::path::Path;

use ::files::loader::Loader;
use engine::observer::Importance;
use engine::playback::{self, Options, ScenarioOutcome};
use scenario::action::Declaration;
use scenario::{Command, Scenario, Statement};
use serde::Deserialize;

use crate::compat::files::Fixture;
use crate::compat::inputs::{Inputs, named_files};
use crate::compat::release::{RELEASES, Release};

pub(crate) const RUN_ALL_SCENARIOS: &str = "run simulations --json";

/// A scenario that must still pass with its recorded hash.
pub(crate) struct Pin<'a> {
    release: &'static str,
    hash: String,
    pub text: ScenarioFile<'a>,
}

/// A parsed scenario in a fixture.
pub(crate) struct ScenarioFile<'a> {
    files: &'a Fixture,
    name: String,
    scenario: Scenario,
}

impl<'a> ScenarioFile<'a> {
    pub(crate) fn read(files: &'a Fixture, name: &str) -> Self {
        let scenario = scenario::parse(&files.read(name))
            .and_then(|scenario| scenario::check(&scenario).map(|()| scenario))
            .unwrap_or_else(|problem| panic!("{name}: {problem}"));
        let name = name.to_owned();
        ScenarioFile {
            files,
            name,
            scenario,
        }
    }

    fn inputs(&self) -> Inputs {
        let folder = Path::new(&self.name).parent().unwrap();
        named_files(self.files, folder, &self.files.read(&self.name))
    }

    /// Whether both files have the same commands and load the same data, whatever their versions and transcripts are.
    pub(crate) fn does_the_same_as(&self, other: &ScenarioFile<'_>) -> bool {
        let [own, others] = [&self.scenario, &other.scenario].map(|scenario| {
            let statements = scenario.statements().filter(|line| !is_label(line));
            statements.map(|line| (&line.command.value, line.expected_outcome()))
        });
        own.eq(others) && self.inputs() == other.inputs()
    }

    fn run(&self) -> Result<ScenarioOutcome, scenario::Problem> {
        let mut loader = Loader::for_scenario(&self.files.0.join(&self.name));
        let shared = loader.shared.clone();
        let load = &mut |path: &str| loader.load(path);
        playback::run_with_shared_files(&self.scenario, &Options::default(), load, shared)
    }

    /// Whether this file expects the output of `outcome`, which is the run of `other`, a file that does the same.
    fn expects_output(&self, other: &Scenario, outcome: &ScenarioOutcome) -> bool {
        let [is_new_wording, was_new_wording] =
            [&self.scenario, other].map(Scenario::is_version_2_or_later);
        if is_new_wording && !self.scenario.has_transcript() {
            return !other.has_transcript();
        }
        let entries = outcome.journal.iter();
        let reworded: BTreeMap<String, Option<String>> = entries
            .filter(|entry| {
                is_new_wording != was_new_wording && entry.what.importance() == Importance::Headline
            })
            .filter_map(|entry| Some((entry.transcript_line(true)?, entry.transcript_line(false))))
            .collect();
        let printed = other.statements().zip(&outcome.printed);
        let printed = printed.filter(|(statement, _)| !is_label(statement));
        let statements = self.scenario.statements().filter(|line| !is_label(line));
        statements.zip(printed).all(|(statement, (_, lines))| {
            let lines = lines
                .iter()
                .filter_map(|line| reworded.get(line).map_or(Some(line), Option::as_ref));
            let expected = statement.expected.value.iter();
            expected.eq(lines.map(|line| line.trim_end()))
        })
    }
}

/// Whether the statement only describes the file.
fn is_label(statement: &Statement) -> bool {
    use Declaration::{Shows, Title, Version};
    matches!(
        statement.command.value,
        Command::Declaration(Title(_) | Shows(_) | Version(_))
    ) && statement.expected.value.is_empty()
}

/// The selected scenarios that a release recorded, without those whose result has since been corrected.
pub(crate) fn pins<'a>(
    release: &Release,
    files: &'a Fixture,
    is_selected: impl Fn(&String) -> bool,
) -> Vec<Pin<'a>> {
    #[derive(Deserialize)]
    struct Answer {
        line: String,
        out: String,
    }
    #[derive(Deserialize)]
    struct Document {
        scenarios: Vec<Run>,
    }
    #[derive(Deserialize)]
    struct Run {
        file: String,
        hash: String,
    }
    let answers: Vec<Answer> = serde_json::from_str(&files.read("answers.json")).unwrap();
    let answer = answers.iter().find(|one| one.line == RUN_ALL_SCENARIOS);
    let document: Document = serde_json::from_str(&answer.unwrap().out).unwrap();
    let runs = document.scenarios.into_iter();
    let runs = runs.filter(|run| is_selected(&run.file) && !release.is_corrected(&run.file));
    let pin = |Run { file, hash }| Pin {
        release: release.name,
        hash,
        text: ScenarioFile::read(files, &file),
    };
    runs.map(pin).collect()
}

/// Checks pins that have one hash with as few runs as possible, and describes those that no longer hold.
fn broken_pins(mut pins: Vec<Pin<'_>>) -> Vec<String> {
    let mut broken = Vec::new();
    pins.sort_by_key(|pin| pin.text.scenario.version());
    while let Some(Pin {
        release,
        hash,
        text,
    }) = pins.pop()
    {
        let name = format!("{release}: {}", text.name);
        match text.run() {
            Err(problem) => broken.push(format!("{name}: {problem}")),
            Ok(outcome) if !outcome.judgement.passed() => {
                broken.push(format!("{name}: {}", outcome.judgement));
            }
            Ok(outcome) if format!("{:016x}", outcome.hash) != hash => {
                broken.push(format!("{name}: the hash was {hash}"));
            }
            Ok(outcome) => pins.retain(|other| {
                !(other.text.does_the_same_as(&text)
                    && other.text.expects_output(&text.scenario, &outcome))
            }),
        }
    }
    broken
}

#[test]
fn scenarios_keep_their_output_and_hashes() {
    let names = include_str!("sample.txt").lines().skip(1);
    let sample: Vec<String> = names
        .map(|name| format!("simulations/{name}.scenario"))
        .collect();
    let is_selected = |file: &String| cfg!(feature = "full-tests") || sample.contains(file);
    let fixtures: Vec<Fixture> = RELEASES.iter().map(Fixture::extract).collect();
    let mut pins_by_hash: BTreeMap<String, Vec<Pin<'_>>> = BTreeMap::new();
    for (release, files) in RELEASES.iter().zip(&fixtures) {
        for pin in pins(release, files, is_selected) {
            pins_by_hash.entry(pin.hash.clone()).or_default().push(pin);
        }
    }
    for name in &sample {
        let mut all = pins_by_hash.values().flatten();
        assert!(all.any(|pin| pin.text.name == *name), "{name} has no pin");
    }
    let broken: Vec<String> = pins_by_hash.into_values().flat_map(broken_pins).collect();
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// Editing an old form has the same effect as a regression in the code that only its version uses.
#[test]
fn an_edited_form_is_not_hidden_by_the_run_of_a_newer_one() {
    const OLD: &str = "controllers 1\nformat 1\n| node 1: formatted with metadata.version 4.4-IV2\n\
        start 1\n| node 1 leads epoch 1\ncrash 1\n| node 1 ends: killed\nexpect down 1\n";
    let files = Fixture(crate::workdir::Workdir::new());
    let new = format!("version 3\n{}", OLD.replace("ends", "exits"));
    let hash = kraftsim::play(&new).unwrap().hash;
    let broken_count = |old: &str, hash: u64| {
        let pins = [("old.scenario", old), ("new.scenario", &new)].map(|(name, text)| {
            files.0.write(name, text);
            Pin {
                release: "edited",
                hash: format!("{hash:016x}"),
                text: ScenarioFile::read(&files, name),
            }
        });
        broken_pins(pins.into()).len()
    };
    assert_eq!(broken_count(OLD, hash), 0);
    assert_eq!(broken_count(OLD, hash ^ 1), 2);
    for (from, to) in [
        ("ends", "exits"),
        ("| node 1 ends: killed\n", ""),
        ("4.4-IV2", "4.4-IV1"),
        ("expect down", "expect running"),
        ("crash 1", "run 1s\ncrash 1"),
    ] {
        assert_eq!(broken_count(&OLD.replace(from, to), hash), 1, "{from}");
    }
}
