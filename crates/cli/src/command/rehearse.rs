//! `kraftsim rehearse`: simulates a start and upgrade steps on copies of real node directories, and reports the result.

pub(super) mod acceptance;
mod answer;
mod args;
pub(super) mod cluster;
mod descriptions;
mod document;
mod export;
pub(super) mod issues;
mod jars;
mod logs;
pub(crate) mod path_file;
mod phases;
pub(crate) mod prepared;
pub(super) mod runner;
pub(super) mod settings;
mod steps;
mod varied;
pub(super) mod verbose;

use engine::judge::Batch;
use files::json::Secrets;
use files::new_folder::{check_different, check_new_folder};
use rehearse::Runs;
use rehearse::input::given::InputNode;
use rehearse::input::rehearsal::LoadedCluster;
use rehearse::verdict::{Conclusion, ProblemKind};
use scenario::moment;
use terminal::{CommandError, Console, Detail, Diagnosis, Exit};
use viewer::summary::Summary;

pub use self::args::{CopiesArgs, RehearseArgs};
use self::prepared::{Judged, Prepared};
use super::outcomes;
use crate::builds::Builds;
use crate::verdict::{self, VerdictArgs};

/// Runs the command.
pub fn run(args: &RehearseArgs, console: &mut Console) -> Result<Exit, CommandError> {
    if args.vary.is_table() {
        return varied::run(args, console);
    }
    let variant = (args.vary.is_given()).then(|| args.vary.only(&varied::source(args)?));
    let variant = variant.transpose()?;
    let text_of = |file: &std::path::Path| match &variant {
        Some(variant) => Ok(variant.source.text.clone()),
        None => path_file::read_text(file),
    };
    let read = |warnings: &mut _| Prepared::read(args, &text_of, warnings);
    let prepared = cluster::with_warnings(console, read)?;
    check_outputs(&prepared.args, &prepared.cluster)?;
    let exit = prepared.judge(|judged| report(&prepared, judged, console))?;
    exit.unwrap_or_else(|| report_interruption("rehearse", &prepared.args.output, console))
}

fn report(
    prepared: &Prepared,
    judged: Judged<'_>,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let (args, cluster, builds) = (&prepared.args, &prepared.cluster, &prepared.builds);
    let (runs, verdicts, unused_rules) = (judged.runs, judged.verdicts, judged.unused_rules);
    builds.print_notes(console)?;
    outcomes::warn_unused_rules(console, &unused_rules, "every run is")?;
    // A failed step skips the later ones, which might need the jars. So unused jars are an error only if the rehearsal succeeded.
    if verdicts[0].conclusion() == Conclusion::Success {
        builds.check_jars_ran()?;
    }
    let mut summary = answer::summary(cluster, runs, &verdicts);
    // Write errors are returned only after the results have been printed.
    let mut write = || write_outputs(args, console, (cluster, builds), runs, &summary);
    // These files need further runs. After an interruption, they are those of the partial result.
    let write_result = if verdicts[0].has(|kind| *kind == ProblemKind::Interrupted) {
        Some(write())
    } else {
        terminal::catch_interrupt(write)
    };
    let Some(write_result) = write_result else {
        return report_interruption("rehearse", &args.output, console);
    };
    // These sections read every log again, so they are built only on request.
    if args.output.detail() == Detail::Verbose {
        summary.extend(verbose::sections(&cluster.sources, &runs.first));
    }
    let (batch, mut cases) = (answer::batch(&verdicts), Vec::new());
    for (number, verdict) in (1..).zip(&verdicts) {
        let order = (verdicts.len() > 1).then(|| format!("order {number}: "));
        cases.extend(phases::test_cases(
            verdict,
            runs,
            &order.unwrap_or_default(),
        ));
    }
    let answer = verdict::CommandOutcome {
        cases,
        ..verdict::CommandOutcome::new("rehearse", &batch, &summary)
    };
    let exit = args.output.give(console, &answer, || {
        let secrets = Secrets::shown_if(args.show_secrets);
        document::document(cluster, runs, &verdicts[0], &unused_rules, builds, secrets)
    })?;
    write_result?;
    Ok(exit)
}

/// Validates the options early, so that an error does not appear only after all runs.
fn check_outputs(args: &RehearseArgs, cluster: &LoadedCluster) -> Result<(), Diagnosis> {
    check_different(&[
        ("--write", &args.write),
        ("--keep", &args.keep),
        ("--report", &args.report),
    ])?;
    let (data, plans) = (&args.copies.nodes.data, cluster.inputs.plans());
    for (option, target) in [("--write", &args.write), ("--keep", &args.keep)] {
        if let Some(target) = target {
            export::check_outside_data(option, target, data, plans)?;
            check_new_folder(target, option)?;
        }
    }
    if let Some(file) = &args.report {
        export::check_outside_data("--report", file, data, plans)?;
        crate::report_file::check(Some(file))?;
    }
    Ok(())
}

fn write_outputs(
    args: &RehearseArgs,
    console: &mut Console,
    (cluster, builds): (&LoadedCluster, &Builds),
    runs: &Runs,
    summary: &Summary,
) -> Result<(), CommandError> {
    let plans = cluster.inputs.plans();
    let mut command_line = console.typed.clone();
    if args.copies.nodes.now.is_none() {
        command_line.extend(["--now".to_owned(), moment::format(plans[0].clock_ms)]);
    }
    let html = export::HtmlSettings {
        summary,
        secrets: Secrets::shown_if(args.show_secrets),
        command_line: &command_line,
        jar_releases: builds.releases(),
    };
    let write_result = args.write.as_deref().map_or(Ok(()), |dir| {
        export::write(plans, runs, dir, &html, console)
    });
    if args.write.is_some() && write_result.is_ok() {
        builds.print_rerun_hint(console)?;
    }
    let report_result = args.report.as_deref().map_or(Ok(()), |file| {
        export::write_html_report(plans, runs, file, &html, console)
    });
    let keep_result = args.keep.as_deref().map_or(Ok(()), |dir| {
        if cluster.sources.iter().any(InputNode::is_masked) {
            // A closed standard error must not keep the result from being printed.
            let _ = console.notify("warning: the secrets in the files of --keep are masked: never copy them to a Kafka host");
        }
        export::save_final_directories(plans, runs, dir, console)
    });
    Ok(write_result.and(report_result).and(keep_result)?)
}

/// Reports an interruption that has left not even a partial result.
pub(super) fn report_interruption(
    command: &'static str,
    output: &VerdictArgs,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let mut batch = Batch::default();
    batch.is_incomplete = true;
    let summary = verdict::headline(&batch, "interrupted before there was a result");
    let answer = verdict::CommandOutcome::new(command, &batch, &summary);
    output.give(console, &answer, serde_json::Map::new)
}
