//! Runs one scenario, and finds the causes of its failures.

use std::collections::BTreeMap;

use engine::observer::JournalEntry;
use engine::playback::{self, Files, Options, ScenarioOutcome};
use engine::run::Echo;
use files::json::Secrets;
use files::loader::Loader;
use files::problems::LocatedProblem;
use files::scenarios::ScenarioText;
use releases::Release;
use scenario::{Problem, Scenario, parse};
use search::{ScenarioInputs, cause_of_violation};
use world::TraceOptions;

use super::insertion::FileLines;
use super::report::RunReport;

/// Runs a scenario, with `jar_releases` on real jars, and finds the causes of its failures.
pub(crate) fn run_scenario(
    source: ScenarioText,
    jar_releases: &[Release],
    options: &Options,
) -> Result<RunReport, LocatedProblem> {
    let loader = Loader::for_scenario(&source.path);
    run_with_loader(source, jar_releases, options, loader)
}

/// Like [`run_scenario()`], but loads files through `loader`.
pub(crate) fn run_with_loader(
    source: ScenarioText,
    jar_releases: &[Release],
    options: &Options,
    mut loader: Loader,
) -> Result<RunReport, LocatedProblem> {
    let input = (source, FileLines::default(), jar_releases);
    let mut report = run_once(input, options, &mut loader, None, Secrets::Redacted)?;
    find_causes(&mut report, loader);
    Ok(report)
}

/// Finds the events that led to the first unexpected violation, and attributes the failures to known bugs.
pub(crate) fn find_causes(report: &mut RunReport, loader: Loader) {
    let outcome = &mut report.outcome;
    ScenarioInputs::new(&report.scenario, &report.options, &loader.loaded)
        .attribute_outcome(outcome);
    if outcome.judgement.first_failure().is_some() {
        report.causal_chain = causal_events(&report.scenario, &report.options, &loader);
    }
    report.loaded = loader.loaded;
}

pub(crate) fn run_scenario_without_causes(
    source: ScenarioText,
    jar_releases: &[Release],
    options: &Options,
) -> Result<RunReport, LocatedProblem> {
    let mut loader = Loader::for_scenario(&source.path);
    let input = (source, FileLines::default(), jar_releases);
    run_once(input, options, &mut loader, None, Secrets::Redacted)
}

pub(crate) fn run_once(
    (source, lines, jar_releases): (ScenarioText, FileLines, &[Release]),
    options: &Options,
    loader: &mut Loader,
    seed: Option<u64>,
    secrets: Secrets,
) -> Result<RunReport, LocatedProblem> {
    let locate = |problem| lines.locate(&source, problem);
    let mut scenario = parse(&source.text).map_err(locate)?.with_jars(jar_releases);
    if let Some(seed) = seed {
        scenario = scenario.with_schedule(seed);
    }
    let with_inputs = Options {
        echo: match secrets {
            Secrets::Shown => Echo::Verbatim,
            Secrets::Redacted => Echo::Masked,
        },
        shared_files: loader.shared.clone(),
        ..options.clone()
    };
    let mut outcome =
        playback::run(&scenario, &with_inputs, &mut |path| loader.load(path)).map_err(locate)?;
    if seed.is_some() {
        outcome.ignore_transcript();
    }
    Ok(RunReport {
        seed,
        seed_runs: None,
        timing_lines: Vec::new(),
        inserted: None,
        lines,
        flags: String::new(),
        change: None,
        likeness: None,
        baseline_activity: campaign::Activity::default(),
        jars: jar_releases.to_vec(),
        source,
        scenario,
        outcome,
        options: options.clone(),
        secrets,
        loaded: BTreeMap::new(),
        causal_chain: Vec::new(),
    })
}

/// Returns the events that led to the violation. Reruns the scenario with message tracing, to link events across nodes.
fn causal_events(scenario: &Scenario, options: &Options, loader: &Loader) -> Vec<JournalEntry> {
    let detail = TraceOptions {
        messages: true,
        ..TraceOptions::default()
    };
    let options = Options {
        detail,
        // The journal includes the commands only if states are recorded.
        states: playback::States::Abridged,
        shared_files: loader.shared.clone(),
        ..options.clone()
    };
    let mut load = search::file_loader(&loader.loaded);
    // If the rerun fails because it traces too many messages, no events are returned.
    let outcome = playback::run(scenario, &options, &mut load);
    let journal = outcome.map_or_else(|_| Vec::new(), |outcome| outcome.journal);
    let indices = cause_of_violation(&journal);
    indices.into_iter().map(|at| journal[at].clone()).collect()
}

pub(super) fn rerun(
    report: &RunReport,
    scenario: &Scenario,
    options: &Options,
) -> Result<ScenarioOutcome, Problem> {
    playback::run(scenario, &without_tracing(options), &mut loader(report))
}

pub(super) fn without_tracing(options: &Options) -> Options {
    Options {
        release: options.release,
        wire: options.wire,
        questions: options.questions.clone(),
        bug_overrides: options.bug_overrides.clone(),
        ..Options::default()
    }
}

/// Loads the files that the first run has read.
pub(super) fn loader(report: &RunReport) -> impl FnMut(&str) -> Result<Files, String> {
    |path| {
        let files = report.loaded.get(path).cloned();
        files.ok_or_else(|| "the first run did not read it".to_owned())
    }
}
