//! Builds the scenario file that an HTML report offers for download. The file must reproduce its run without options or other files.

use engine::playback::{Options, ScenarioOutcome, no_files, run};
use releases::Release;
use scenario::action::{Declaration, ProcessAction};
use scenario::old::with_version_line;
use scenario::verbs::time::{Roll, Timing};
use scenario::{
    Action, Command, ExpectedOutcome, Scenario, ScenarioLine, Spanned, Statement, parse,
    without_secrets,
};
use serde::Serialize;

use crate::embedded::Embedding;

/// The text of the file, or the reason why there is none.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Download {
    Text(String),
    #[serde(rename = "obstacle")]
    Unavailable(DownloadError),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum DownloadError {
    /// The scenario loads other files.
    LoadsFiles,
    /// The run was recorded by `kraftsim live`, so it has no scenario.
    NoScenario,
    /// The scenario does not reproduce the run once its secrets are masked.
    Secrets,
    /// The run depends on options that no scenario can express.
    Options,
}

impl Download {
    /// Builds the download for a run that loaded no files. `displayed_text` is the text of `original` as the report shows it.
    pub(crate) fn new(
        displayed_text: &str,
        original: &Scenario,
        options: &Options,
        outcome: &ScenarioOutcome,
        embedding: Embedding,
        passed: bool,
    ) -> Self {
        // `bless` overwrites the expected output with the actual output. Skip it after a mismatch, so that the download fails too.
        let keeps_expected_output =
            (original.has_transcript() || !passed) && !outcome.mismatches.is_empty();
        let to_download = |scenario: &Scenario, text: &str, outcome: &ScenarioOutcome| {
            Download::Text(with_version_line(&if keeps_expected_output {
                text.to_owned()
            } else {
                scenario.bless(text, &outcome.printed)
            }))
        };
        let standalone = with_options(original, options);
        if options.variation.varied.is_empty()
            && let Ok(scenario) = parse(displayed_text)
            && scenario == standalone
            && scenario == *original
        {
            return to_download(&scenario, displayed_text, outcome);
        }
        let unmasked = standalone.to_string();
        let text = match embedding {
            Embedding::Redacted => without_secrets(&unmasked),
            Embedding::Verbatim => unmasked.clone(),
        };
        match reproduce(&text, outcome) {
            Some((scenario, outcome)) => to_download(&scenario, &text, &outcome),
            None if text == unmasked => Download::Unavailable(DownloadError::Options),
            None => Download::Unavailable(DownloadError::Secrets),
        }
    }
}

/// Runs the scenario `text` without options or files. `None` if it cannot run, or if its result differs from `recorded`.
fn reproduce(text: &str, recorded: &ScenarioOutcome) -> Option<(Scenario, ScenarioOutcome)> {
    let scenario = parse(text).ok()?;
    let outcome = run(&scenario, &Options::default(), &mut no_files).ok()?;
    let result = |outcome: &ScenarioOutcome| (outcome.hash, outcome.expectations_hold());
    (result(&outcome) == result(recorded)).then_some((scenario, outcome))
}

/// Returns a copy of the scenario whose commands have the effect of the options `--kafka`, `--with`, `--without` and `--wire`.
pub fn with_options(scenario: &Scenario, options: &Options) -> Scenario {
    let mut lines = scenario.lines.clone();
    override_lines(&mut lines, options);
    let id = |id: &String| Spanned::unspanned(id.clone());
    let overrides = &options.bug_overrides;
    let with = overrides.with.iter().map(id).map(Declaration::With);
    let without = overrides.without.iter().map(id);
    let declarations = with
        .chain(without.map(Declaration::Without))
        .chain(options.wire.map(Declaration::Wire))
        .map(|declaration| {
            ScenarioLine::Statement(Statement::new(Command::Declaration(declaration)))
        });
    // Insert the options' declarations after the scenario's leading ones, so that they take precedence.
    let mut insert_at = 0;
    for (index, line) in lines.iter().enumerate() {
        if let ScenarioLine::Statement(statement) = line {
            if !matches!(statement.command.value, Command::Declaration(_)) {
                break;
            }
            insert_at = index + 1;
        }
    }
    lines.splice(insert_at..insert_at, declarations);
    if options.release.is_some() || !options.bug_overrides.is_empty() {
        allow_redundant_bug_lines(&mut lines);
    }
    // A second line would replace an unused one, which is an error.
    let declares_release = lines[..insert_at].iter().any(|line| {
        matches!(line, ScenarioLine::Statement(statement) if matches!(statement.command.value, Command::Declaration(Declaration::Release(_))))
    });
    if let Some(release) = options.release.filter(|_| !declares_release) {
        let command = Command::Declaration(Declaration::Release(release));
        lines.insert(0, ScenarioLine::Statement(Statement::new(command)));
    }
    Scenario { lines }
}

/// Accepts any outcome for the `with` and `without` lines, which inject and remove known bugs: options can make them redundant.
fn allow_redundant_bug_lines(lines: &mut [ScenarioLine]) {
    for line in lines {
        if let ScenarioLine::Statement(statement) = line
            && let Command::Declaration(Declaration::With(_) | Declaration::Without(_)) =
                statement.command.value
        {
            let expected_outcome = &mut statement.demand.value;
            *expected_outcome = ExpectedOutcome::Any;
        }
    }
}

fn override_lines(lines: &mut Vec<ScenarioLine>, options: &Options) {
    let overrides = &options.bug_overrides;
    let overridden_bugs = || overrides.with.iter().chain(&overrides.without);
    lines.retain_mut(|line| {
        let ScenarioLine::Statement(statement) = line else {
            return true;
        };
        match &mut statement.command.value {
            Command::Declaration(Declaration::With(id) | Declaration::Without(id)) => {
                return !overridden_bugs().any(|bug| *bug == id.value);
            }
            Command::Declaration(Declaration::Wire(_)) => return options.wire.is_none(),
            Command::Timing(Timing::Repeat(_, body)) => override_lines(body, options),
            command => {
                if let Some(release) = options.release {
                    override_release(command, release);
                }
            }
        }
        true
    });
}

/// Makes `command` start its nodes on `release`. Unlike `--kafka`, a `release` line would not override a command's own release.
fn override_release(command: &mut Command, release: Release) {
    match command {
        Command::Action(Action::Process(ProcessAction::Start(_, target)))
        | Command::Timing(
            Timing::Restart(_, target)
            | Timing::Roll(Roll {
                release: target, ..
            }),
        ) => *target = Some(release),
        Command::Timing(Timing::Upgrade(_, to)) => *to = release,
        Command::Timing(
            Timing::At(_, inner) | Timing::After(_, inner) | Timing::When(_, inner),
        ) => {
            override_release(inner, release);
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_download_includes_the_options_of_a_rerun() {
        let text = "controllers 1 2 3\nrelease 3.9.2\nwithout KAFKA-20839\nformat all\nstart 1 2\n\
                    at 1s start 3 on 4.0.2\nrun 4s\nrepeat 2\nrestart 1\nend\nupgrade 2 to 4.1.2\nrun 4s\n";
        let request = json!({ "text": text, "release": "4.4.0", "with": ["KAFKA-20839"] });
        let response: Value =
            serde_json::from_str(&crate::handle_request(&request.to_string())).expect("it is JSON");
        let saved = response["saved"]["text"].as_str().expect("there is a file");
        let scenario = parse(saved).expect("it is a scenario");
        let outcome = run(&scenario, &Options::default(), &mut no_files);
        let outcome = outcome.expect("it runs");
        assert_eq!(response["hash"], format!("{:016x}", outcome.hash));
        assert_eq!(outcome.mismatches, []);
        assert!(saved.contains("with KAFKA-20839\n") && !saved.contains("without"));
    }
}
