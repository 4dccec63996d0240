//! `kraftsim sweep`: reruns a scenario with one fault, once for each disk operation and once for each message.

mod args;
mod render;
mod results;
mod runs;
mod varied;

use std::path::Path;

use engine::describe::escape_unprintable;
use engine::playback::Options;
use files::json::Secrets;
use files::new_folder::{NewFolder, check_different, check_new_folder};
use files::scenarios;
use files::scenarios::{ScenarioText, rebase_paths};
use scenario::Scenario;
use search::Sweep;
use terminal::{CommandError, Console, Diagnosis, Exit};

pub use self::args::{SweepArgs, SweepKind};
use self::results::{Group, Results};
use self::runs::{reports, search, without_title_and_output};
use super::outcomes;
use super::run::html::HtmlOptions;
use super::run::render::{print_search_warnings, print_warnings};
use super::run::report::reproducer;
use crate::builds::Builds;
use crate::printing::{print_if_error, reject};
use crate::verdict::CommandOutcome;

/// Runs the command.
pub fn run(args: &SweepArgs, console: &mut Console) -> Result<Exit, CommandError> {
    check_different(&[("--write", &args.write), ("--report", &args.report)])?;
    if let Some(dir) = &args.write {
        check_new_folder(dir, "--write")?;
    }
    crate::report_file::check(args.report.as_deref())?;
    let source = scenarios::find_one(&args.scenario)?;
    args.vary.check_release(args.kafka)?;
    args.observe.check(&source)?;
    let (jobs, mut options) = (args.jobs.start()?, args.overrides.options(args.kafka)?);
    options.questions.clone_from(&args.observe.questions);
    let builds = Builds::new(args.jars.bound.iter().copied().chain(args.kafka));
    let setting = (&options, &jobs, &builds);
    if args.vary.is_table() {
        return varied::run(args, setting, &source, console);
    }
    let variant = args.vary.only(&source)?;
    match search(args, setting, &variant, |results| {
        output_results(args, &builds, results, console)
    })? {
        None => Ok(Exit::Interrupted),
        Some(Ok(exit)) => exit,
        Some(Err(problem)) => reject(console, &problem),
    }
}

fn output_results(
    args: &SweepArgs,
    builds: &Builds,
    mut results: Results<'_>,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let Results { source, sweep, .. } = results;
    print_warnings(console, source, &sweep.warnings)?;
    print_search_warnings(
        console,
        (source, results.scenario),
        &sweep.warnings,
        &results.warnings,
    )?;
    builds.print_notes(console)?;
    results
        .batch
        .doubts
        .extend(outcomes::doubts_of(&results.unused_rules, sweep.options()));
    (results.batch.doubts).extend(outcomes::doubts_about(&results.effects));
    outcomes::warn_unused_rules(console, &results.unused_rules, "every run is")?;
    if let Some(dir) = &args.write {
        let written = write_failing_scenarios(dir, source, sweep, &results.groups, console);
        print_if_error(written, console)?;
    }
    if args.write.is_some() && results.batch.failed_count() > 0 {
        builds.print_rerun_hint(console)?;
    }
    let summary = render::summary(&results);
    let save_result = args.report.as_ref().map_or(Ok(()), |file| {
        let html_options = HtmlOptions {
            command_line: Some(&console.typed),
            secrets: Secrets::shown_if(args.show_secrets),
            ..HtmlOptions::answering(&summary)
        };
        html_options
            .save(file, &reports(args, &results)?)
            .map(|access| access.warn(file, console))
    });
    print_if_error(save_result, console)?;
    let verdict =
        CommandOutcome::new("sweep", &results.batch, &summary).accepting(&args.accept.accept);
    let document = || render::document(&results, builds.caveats().as_ref());
    let exit = args.output.give(console, &verdict, document)?;
    if args.output.is_text()
        && let Some(note) = builds.limitations()
    {
        console.print_blocks(&[note])?;
    }
    Ok(exit)
}

/// Writes the first run of each failing group as `1.scenario`, `2.scenario`, and so on.
fn write_failing_scenarios(
    dir: &Path,
    source: &ScenarioText,
    sweep: &Sweep<'_>,
    groups: &[Group<'_>],
    console: &mut Console,
) -> Result<(), Diagnosis> {
    let failed = groups.iter().filter(|group| group.has_failed());
    let access = scenarios::access_for(&source.text);
    NewFolder::with_access(dir, "--write", access, |folder| {
        for (index, group) in failed.enumerate() {
            let name = format!("{}.scenario", index + 1);
            let (scenario, description) = (
                &group.trial.scenario,
                escape_unprintable(&group.trial.run.text),
            );
            let scenario = viewer::with_options(scenario, sweep.options());
            let heading = format!("# {}.\n# {description}.\n", group.first_fault);
            let text = file_text(&heading, &scenario, sweep);
            let text = rebase_paths(&text, &source.path, &folder.path().join(&name))?;
            folder
                .file(&name, text.as_bytes())
                .map_err(|error| error.to_diagnosis("--write"))?;
        }
        Ok(())
    })?;
    access.warn(dir, console);
    Ok(())
}

fn file_text(heading: &str, scenario: &Scenario, sweep: &Sweep<'_>) -> String {
    // `reproducer` would rerun a scenario for real Kafka jars on the model, and record the model's output instead of Kafka's.
    if scenario.has_jars() {
        let commands = without_title_and_output(&scenario.with_only_requests_checked().to_string());
        return scenario::old::with_version_line(&format!("{heading}{commands}"));
    }
    let text = format!("{heading}{scenario}");
    reproducer(&text, &Options::default(), sweep.files())
}
