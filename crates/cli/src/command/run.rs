//! Runs scenario files and prints a summary of their results.

pub(crate) mod answer;
mod args;
pub(crate) mod baseline;
mod distribution;
pub(crate) mod document;
mod execution;
pub(crate) mod findings;
pub(crate) mod html;
pub(crate) mod insertion;
pub(crate) mod kafka_logs;
pub(crate) mod keep;
mod kip_states;
mod likeness;
pub(crate) mod measurements;
pub(crate) mod notes;
mod release_notes;
pub(crate) mod render;
pub(crate) mod report;
mod seed_measurements;
mod seeds;
pub(crate) mod table;
mod timed_faults;
mod varied;

use std::path::Path;

use engine::judge::{Doubt, FailureKey, RunKind};
use engine::playback::{Options, States};
use files::json::Secrets;
use files::new_folder::Access;
use files::scenarios;
use files::scenarios::ScenarioText;
use output::Summary;
use releases::Release;
use terminal::{
    CommandError, Console, Diagnosis, Exit, Interrupt, catch_interrupt, progress_bar, with_progress,
};

use self::answer::Answer;
pub use self::args::RunArgs;
pub(crate) use self::args::parse_wire;
pub(crate) use self::execution::{
    find_causes, run_once, run_scenario, run_scenario_without_causes, run_with_loader,
};
use self::report::{RunReport, batch_of};
use super::outcomes;
use crate::builds::Builds;
use crate::printing::{overwrite, print_if_error};

/// Runs the command.
pub fn run(args: &RunArgs, console: &mut Console) -> Result<Exit, CommandError> {
    run_sources(args, &scenarios::find(&args.paths)?, console)
}

/// Runs these scenarios instead of those in `args.paths`.
pub(crate) fn run_sources(
    args: &RunArgs,
    sources: &[ScenarioText],
    console: &mut Console,
) -> Result<Exit, CommandError> {
    args.output.check()?;
    let _log = args.log.begin();
    let options = options(args)?;
    args.check(sources)?;
    let builds = Builds::new(args.jar_releases());
    if args.vary.is_table() {
        return varied::run(args, &options, sources, console);
    }
    let (mut reports, unreadable_count) = run_each(args, &options, sources, console)?;
    let unfinished_count = sources.len() - reports.len() - unreadable_count;
    if let Some(seeds) = args.seeds {
        let template = "{bar:30} {pos}/{len} seeds, {per_sec}, {eta} left";
        let progress = progress_bar(seeds.count() * reports.len() as u64, template);
        let jobs = args.jobs.start()?;
        for report in &mut reports {
            seeds::run_all(report, seeds, &jobs, &progress);
        }
    }
    let has_summary = args.report.is_some() || args.output.needs_summary();
    let injected = &options.bug_overrides.with;
    let unused_rules = with_progress("repeating some runs", || {
        for report in reports.iter_mut().filter(|_| has_summary) {
            seeds::add_examples(report, args.report.is_some());
        }
        (unfinished_count == 0)
            .then(|| catch_interrupt(|| find_unused_changes(&mut reports, args, injected)))?
    });
    let (is_interrupted, unused_rules) = (unused_rules.is_none(), unused_rules.unwrap_or_default());
    builds.check()?;
    builds.print_notes(console)?;
    outcomes::warn_unused_rules(console, &unused_rules, "every run is")?;
    if !reports.iter().any(RunReport::has_failed) {
        outcomes::warn_pedantic_bugs(console, injected)?;
    }
    if args.bless {
        bless(&mut reports, console)?;
    }
    print_if_error(save_kept(&reports, args.keep.as_deref(), console), console)?;
    let mut batch = batch_of(&reports);
    batch.is_incomplete |= is_interrupted;
    let doubts = outcomes::doubts_of(&unused_rules, &options);
    let unread = (unreadable_count > 0).then_some(Doubt::Unchecked);
    batch.doubts.extend(doubts.into_iter().chain(unread));
    batch.doubts.extend(baseline::builds_never_active(&reports));
    if args.deny_warnings && !unused_rules.is_empty() {
        writeln!(console.err, "this fails because of --deny-warnings")?;
        batch.add_many((), RunKind::failed(FailureKey::default()), 0);
    }
    let answer = Answer {
        reports: &reports,
        unreadable_count,
        unfinished_count,
        unused_rules: &unused_rules,
        batch: &batch,
    };
    let summary = if has_summary {
        with_progress("explaining the result", || answer.summary())
    } else {
        Summary::section("")
    };
    let save_result = save_html(args, &options, (&answer, &summary), console);
    print_if_error(save_result, console)?;
    render::print(args, &answer, &summary, console)
}

/// Tells each verdict which bugs and rule sets of its lines have changed no run. Returns the ids of all rules and `injected` bugs that have
/// changed none.
fn find_unused_changes(
    reports: &mut [RunReport],
    args: &RunArgs,
    injected: &[String],
) -> Vec<String> {
    for report in reports.iter_mut() {
        let effects = seeds::change_effects(report, args.seeds);
        report.outcome.judgement.unused_changes = search::unused_changes([&effects]);
    }
    // A bug is compared only if the verdict depends on that.
    let is_decided = reports.is_empty() || reports.iter().any(RunReport::has_failed);
    let bugs = if is_decided { &[][..] } else { injected };
    seeds::unused_changes(reports, args.seeds, bugs)
}

/// Runs each scenario, until Ctrl-C. Returns the reports, and the number of scenarios that could not run.
fn run_each(
    args: &RunArgs,
    options: &Options,
    sources: &[ScenarioText],
    console: &mut Console,
) -> Result<(Vec<RunReport>, usize), CommandError> {
    let (mut reports, mut unreadable_count) = (Vec::new(), 0);
    let progress = progress_bar(sources.len() as u64, "{pos}/{len} scenarios, {elapsed}");
    let interrupt = Interrupt::install();
    for source in sources {
        let variant = args.vary.only(source)?;
        let report = catch_interrupt(|| args.first_run(options, &variant));
        let Some(report) = report.filter(|_| !interrupt.is_received()) else {
            return Ok((reports, unreadable_count));
        };
        progress.inc(1);
        match report? {
            Ok(mut report) => {
                let has_outputs = report.outcome.judgement.check_summary().outputs.is_some();
                if let Some(baseline) = args.baseline.filter(|_| has_outputs) {
                    baseline::compare(&mut report, baseline)?;
                }
                reports.push(report);
            }
            Err(problem) => {
                unreadable_count += 1;
                progress.suspend(|| console.print_error(problem.to_summary()))?;
            }
        }
    }
    let is_unused = |release: &Release| {
        unreadable_count == 0
            && jvm::Jars::for_release(*release).is_some_and(|jars| !jars.were_used())
    };
    match args.tested_jars().find(is_unused) {
        Some(release) => Err(Diagnosis::new(format!(
            "no scenario uses the jars that are given for {release}"
        ))
        .advice(
            "bind each release once, and by the name that the scenarios \
             use; without `release` and `on`, that is 4.4.0",
        )
        .into()),
        None => Ok((reports, unreadable_count)),
    }
}

fn options(args: &RunArgs) -> Result<Options, CommandError> {
    let defaults = match args.report {
        Some(_) => viewer::options(),
        None => Options::default(),
    };
    Ok(Options {
        wire: args.wire,
        detail: args.trace.detail().union(defaults.detail),
        // A printed trace is never abridged.
        states: match defaults.states {
            States::Abridged if args.trace.is_on() => States::Recorded,
            other => other,
        },
        is_timed: args.vary.is_table() && args.seeds.is_none(),
        questions: args.observe.questions.clone(),
        ..args.overrides.options(args.kafka)?
    })
}

fn save_kept(
    reports: &[RunReport],
    dir: Option<&Path>,
    console: &mut Console,
) -> Result<(), CommandError> {
    let Some(dir) = dir else { return Ok(()) };
    keep::save_directories(reports, dir)?;
    let is_private = |report| keep::access(report) == Access::OwnerOnly;
    if reports.iter().any(is_private) {
        Access::OwnerOnly.warn(dir, console);
    }
    Ok(())
}

fn save_html(
    args: &RunArgs,
    options: &Options,
    (answer, summary): (&Answer<'_>, &Summary),
    console: &mut Console,
) -> Result<(), CommandError> {
    let Some(file) = &args.report else {
        return Ok(());
    };
    // Write no partial report: it would look complete.
    if answer.exit() == Exit::BadInput || answer.unfinished_count > 0 {
        let reason = match answer.unfinished_count {
            0 => "a scenario cannot be read",
            _ => "the command was interrupted",
        };
        writeln!(console.err, "--report shows no run, because {reason}")?;
        return Ok(());
    }
    let needs_command_line = options.release.is_some()
        || args.seeds.is_some()
        || args.schedule.is_some()
        || args.insert.is_some()
        || args.vary.is_given()
        || options.wire.is_some()
        || !options.bug_overrides.is_empty();
    // `typed` is the command line as the user entered it.
    let command_line = needs_command_line.then(|| console.typed.clone());
    // The report has its own table of the times, with histograms.
    let times: Vec<_> = answer
        .reports
        .iter()
        .flat_map(measurements::blocks)
        .collect();
    let mut summary = summary.clone();
    summary.blocks.retain(|block| !times.contains(block));
    let html_options = html::HtmlOptions {
        is_of_only_run: answer.reports.len() == 1 && args.seeds.is_none(),
        command_line: command_line.as_deref(),
        secrets: Secrets::shown_if(args.show_secrets),
        ..html::HtmlOptions::answering(&summary)
    };
    with_progress("writing the report", || {
        html_options.save(file, answer.reports)
    })?
    .warn(file, console);
    Ok(())
}

/// Writes the actual output into each scenario whose expected output differs or is missing, and clears its output mismatches.
fn bless(reports: &mut [RunReport], console: &mut Console) -> Result<(), CommandError> {
    for report in reports {
        let blessed = report.blessed();
        let lacks_transcript = !report.scenario.has_transcript() && blessed != report.source.text;
        if report.outcome.mismatches.is_empty() && !lacks_transcript {
            continue;
        }
        overwrite(&report.source, &blessed, "--bless")?;
        report.outcome.ignore_transcript();
        writeln!(console.err, "blessed {}", report.source.name)?;
    }
    Ok(())
}
