//! Converts the run of one seed to a scenario.

use campaign::Replay;
use engine::describe::escape_unprintable;
use engine::playback::Options;
use files::scenarios::write_new;
use output::Summary;
use scenario::action::Declaration;
use terminal::{Diagnosis, Exit};

use super::arguments::ExploreArgs;
use crate::command::run::report::{RunReport, unsaved};
use crate::command::run::{self, html, keep};

pub(super) const NOT_REPRODUCED_NOTE: &str = "# `explore` failed with a check that this scenario does not contain, so `run` does not repeat the failure.\n";

/// Runs a seed once more, as a scenario, and writes the files that `--write`, `--report` and `--keep` request.
pub(super) fn run_and_write_outputs(
    args: &ExploreArgs,
    replay: &Replay,
    (exit, answer): (Exit, &Summary),
    command_line: &[String],
) -> Result<RunReport, Diagnosis> {
    let report = run_as_scenario(args, replay)?;
    // Some upgrade checks are not part of the scenario, so the scenario can pass although the seed failed.
    let is_unreproduced = exit == Exit::Failed && !report.has_failed();
    if let Some(path) = &args.write {
        let mut text = report.file_text();
        if is_unreproduced {
            text.push_str(NOT_REPRODUCED_NOTE);
        }
        write_new(path, &text, "--write")?;
    }
    if let Some(path) = args
        .report
        .as_ref()
        .filter(|_| args.campaign_report().is_none())
    {
        let mut html_options = only_run(answer);
        html_options.command_line = Some(command_line);
        html_options.save(path, std::slice::from_ref(&report))?;
    }
    if let Some(dir) = &args.keep {
        keep::save_directories(std::slice::from_ref(&report), dir)?;
    }
    Ok(report)
}

/// The options for a report whose only run is the one that `answer` is about.
pub(super) fn only_run(answer: &Summary) -> html::HtmlOptions<'static> {
    html::HtmlOptions {
        is_of_only_run: true,
        ..html::HtmlOptions::answering(answer)
    }
}

pub(super) fn run_as_scenario(args: &ExploreArgs, replay: &Replay) -> Result<RunReport, Diagnosis> {
    let mut report = run_without_causes(args, replay)?;
    let loader = files::loader::Loader::for_scenario(&report.source.path);
    run::find_causes(&mut report, loader);
    Ok(report)
}

/// Like [`run_as_scenario`], but without the reruns that find the causes of each violation.
pub(super) fn run_without_causes(
    args: &ExploreArgs,
    replay: &Replay,
) -> Result<RunReport, Diagnosis> {
    let seed = replay.seed;
    let mut title = match args.upgrade.sources_and_targets() {
        Some(_) => format!("Seed {seed} of the {}", args.title()),
        None => format!("Seed {seed} of profile {}", args.profile),
    };
    let releases = args.kafka_argument();
    if !releases.is_empty() {
        title = format!("{title} on {releases}");
    }
    let name = format!("{}-{seed}.scenario", args.profile.stem());
    let title = Declaration::Title(escape_unprintable(&title).into_owned());
    let text = format!("{title}\n{}", replay.scenario);
    let options = match args.report {
        Some(_) => viewer::options(),
        None => Options {
            detail: args.trace.detail(),
            ..Options::default()
        },
    };
    let _log_guard = args.log.begin();
    let report =
        run::run_scenario_without_causes(unsaved(&name, text.clone()), &args.jars(), &options)
            .map_err(|_| replay_error(replay, "it cannot be read again").found(text))?;
    // A seed's run stops when a node on real Kafka jars hangs, but its scenario continues, so the hashes may differ.
    let is_hang = |violation: &invariants::Violation| {
        violation.breach.exit_reason() == Some(node::ExitReason::EndlessLoop)
    };
    let ends_early = args.has_jars() && report.outcome.violations.iter().any(is_hang);
    if ends_early || report.outcome.hash == replay.hash {
        Ok(report)
    } else {
        let hash = format!("hash {:016x}", report.outcome.hash);
        Err(replay_error(replay, "its run differs").found(hash))
    }
}

fn replay_error(replay: &Replay, reason: &str) -> Diagnosis {
    let seed = replay.seed;
    Diagnosis::new(format!(
        "seed {seed} cannot be shown as a scenario: {reason}"
    ))
    .expected(format!("hash {:016x}", replay.hash))
    .advice("this is a bug in kraftsim: please report it with the command that you ran")
}
