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
mod junit;
mod logs;
mod markdown;
pub(crate) mod path_file;
mod phases;
pub(super) mod runner;
mod steps;
pub(super) mod verbose;

use files::json;
use files::json::Secrets;
use files::new_folder::{check_different, check_new_folder};
use node_input::given::{InputNode, no_such_node};
use node_input::rehearsal::LoadedCluster;
use records::NodeId;
use rehearse::planning::StepArg;
use rehearse::verdict::{Conclusion, ProblemKind, Verdict};
use rehearse::{RunSettings, Runs, Workers as _};
use scenario::moment;
use summary::{Summary, Tone};
use terminal::{CommandError, Console, Detail, Diagnosis, Exit};

pub(super) use self::args::ReportFormat;
pub use self::args::{CopiesArgs, RehearseArgs};
use self::runner::Runner;
use super::outcomes;
use crate::builds::Builds;

/// Runs the command.
pub fn run(args: &RehearseArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let mut args = args.clone();
    let builds = jars::builds(&mut args);
    let args = &args;
    let mut cluster = cluster::read(&args.copies, &args.path.steps, console)?;
    if args.leader.is_some() {
        cluster.inputs.repeat_election();
    }
    check_options(args, &cluster)?;
    let plans = cluster.inputs.plans();
    jars::check_roles(&builds, &plans[0])?;
    let _log_guard = args.log.begin();
    let runner = Runner::new(args.copies.jobs)?;
    let settings = RunSettings {
        leader: args.leader.map(NodeId),
        crash_each: args.crash_each,
        requirements: args.require.iter().copied().map(Into::into).collect(),
        ..args.copies.run_settings()
    };
    let initial = args.copies.on.iter().map(|entry| entry.release);
    let releases = initial.chain(StepArg::releases(&args.path.steps));
    let releases =
        releases.map(|release| Ok(args.copies.override_args().rules_of(release)?.release));
    let releases = releases.collect::<Result<Vec<_>, Diagnosis>>()?;
    let ran = runner.run_all(&cluster.inputs, &settings, releases);
    // Finding the cause of a violation takes further runs.
    let judged = ran.as_ref().and_then(|(runs, unused_rules)| {
        let verdicts = runner.run_here(|| runs.verdicts(&cluster.inputs))?;
        Some((runs, unused_rules.clone(), verdicts))
    });
    runner.finish();
    let Some((runs, unused_rules, verdicts)) = judged else {
        return report_interruption(console, args.output.format());
    };
    builds.check()?;
    builds.print_notes(console)?;
    outcomes::warn_unused_rules(console, &unused_rules, "every run is")?;
    // A failed step skips the later ones, which might need the jars. So unused jars are an error only if the rehearsal succeeded.
    if exit_status(&verdicts[0]) == Exit::Success {
        builds.check_jars_ran()?;
    }
    let mut summary = answer::summary(&cluster, runs, &verdicts);
    // Write errors are returned only after the results have been printed.
    let mut write = || write_outputs(args, console, (&cluster, &builds), runs, &summary);
    // These files need further runs. After an interruption, they are those of the partial result.
    let write_result = if verdicts[0].has(|kind| *kind == ProblemKind::Interrupted) {
        Some(write())
    } else {
        terminal::catch_interrupt(write)
    };
    let Some(write_result) = write_result else {
        return report_interruption(console, args.output.format());
    };
    match args.output.format() {
        ReportFormat::Json => {
            let secrets = Secrets::shown_if(args.show_secrets);
            let verdict = &verdicts[0];
            let document =
                document::document(&cluster, runs, verdict, unused_rules, &builds, secrets);
            json::print(console, &document)?;
        }
        ReportFormat::JUnit => junit::print(console, &cluster, runs, &verdicts)?,
        ReportFormat::Markdown => write!(console.out, "{}", markdown::render(&summary))?,
        ReportFormat::Text => {
            // These sections read every log again, so they are built only on request.
            if args.verbose {
                summary.extend(verbose::sections(&cluster.sources, &runs.first));
            }
            console.print(&summary, Detail::verbose_if(args.verbose))?;
        }
    }
    write_result?;
    Ok(exit_status(&verdicts[0]))
}

/// Validates the options early, so that an error does not appear only after all runs.
fn check_options(args: &RehearseArgs, cluster: &LoadedCluster) -> Result<(), Diagnosis> {
    let nodes: Vec<NodeId> = cluster.sources.iter().map(InputNode::node).collect();
    if let Some(unknown) = args.leader.map(NodeId).filter(|id| !nodes.contains(id)) {
        return Err(no_such_node(&nodes, unknown));
    }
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
        export::save_final_directories(plans, runs, dir, console)
    });
    Ok(write_result.and(report_result).and(keep_result)?)
}

/// Reports an interruption that has left not even a partial result.
pub(super) fn report_interruption(
    console: &mut Console,
    format: ReportFormat,
) -> Result<Exit, CommandError> {
    let summary = Summary::new(Tone::Warning, "interrupted", "there is no result");
    match format {
        ReportFormat::Json => json::print(
            console,
            &serde_json::json!({ "result": null, "known_bugs_hit": [] }),
        )?,
        ReportFormat::Text => console.print(&summary, Detail::verbose_if(false))?,
        ReportFormat::JUnit | ReportFormat::Markdown => {
            console.notify("interrupted: there is no result")?;
        }
    }
    Ok(Exit::Interrupted)
}

pub(super) fn exit_status(verdict: &Verdict) -> Exit {
    match verdict.conclusion() {
        Conclusion::Success => Exit::Success,
        Conclusion::Incomplete => Exit::Interrupted,
        Conclusion::NoVerdict => Exit::BadInput,
        _ => Exit::Failed,
    }
}
