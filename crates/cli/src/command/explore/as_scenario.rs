//! Converts the run of one seed to a scenario.

use std::path::{Path, PathBuf};

use campaign::Replay;
use engine::describe::visible;
use engine::playback::Options;
use scenario::action::Declaration;

use super::arguments::ExploreArgs;
use crate::command::run::report::{RunReport, RunStatus};
use crate::command::run::{self, html, keep};
use files::scenarios::{ScenarioText, write_new};
use terminal::{CommandError, Console, Diagnosis, Exit};

pub(super) const UNSTATED_FAILURE: &str = "# `explore` failed with a check that this scenario does not contain, so `run` does not repeat the failure.\n";

/// Runs a seed once more, as a scenario, and writes the requested files.
pub(super) fn report(
    args: &ExploreArgs,
    outcome: &Replay,
    exit: Exit,
    typed: &[String],
) -> Result<RunReport, Diagnosis> {
    let report = run_as_scenario(args, outcome)?;
    // The checks of an upgrade lie outside of its scenario, which can pass although the seed failed.
    let is_hidden = exit == Exit::Failed && report.status() != RunStatus::Failed;
    if let Some(path) = &args.write {
        let mut text = report.written();
        if is_hidden {
            text.push_str(UNSTATED_FAILURE);
        }
        write_new(path, &text, "--write")?;
    }
    if let Some(path) = args
        .report
        .as_ref()
        .filter(|_| args.campaign_report().is_none())
    {
        let details = outcome.description.lines().filter(|_| is_hidden);
        let page = html::PageOptions {
            typed: Some(typed),
            ..html::PageOptions::new(exit, details.map(str::to_owned).collect())
        };
        page.save(path, std::slice::from_ref(&report))?;
    }
    if let Some(dir) = &args.keep {
        keep::keep(std::slice::from_ref(&report), dir)?;
    }
    Ok(report)
}

/// Writes the page about several seeds.
pub(super) fn save_page(
    path: &Path,
    runs: &[RunReport],
    page: html::PageOptions<'_>,
    console: &mut Console,
) -> Result<(), CommandError> {
    if runs.is_empty() {
        writeln!(console.err, "no seed ran, so --report writes no page")?;
    } else {
        let page = html::PageOptions {
            typed: Some(&console.typed),
            ..page
        };
        page.save(path, runs)?;
    }
    Ok(())
}

/// Runs the scenario of a seed, and finds the causes of its violations.
pub(super) fn run_as_scenario(
    args: &ExploreArgs,
    outcome: &Replay,
) -> Result<RunReport, Diagnosis> {
    let mut report = run_without_causes(args, outcome)?;
    let load = files::loader::Loader::beside(&report.source.path);
    run::explain(&mut report, load);
    Ok(report)
}

/// Like [`run_as_scenario`], but without the reruns that explain a violation.
pub(super) fn run_without_causes(
    args: &ExploreArgs,
    outcome: &Replay,
) -> Result<RunReport, Diagnosis> {
    let seed = outcome.seed;
    let mut title = match args.upgrade.lists() {
        Some(_) => format!("Seed {seed} of the {}", args.subject()),
        None => format!("Seed {seed} of profile {}", args.profile),
    };
    let releases = args.releases();
    if !releases.is_empty() {
        title = format!("{title} on {releases}");
    }
    let name = format!("{}-{seed}.scenario", args.profile.stem());
    let source = ScenarioText {
        path: PathBuf::from(&name),
        name,
        text: format!(
            "{}\n{}",
            Declaration::Title(visible(&title).into_owned()),
            outcome.scenario
        ),
    };
    let text = source.text.clone();
    let options = match args.report {
        Some(_) => viewer::options(),
        None => Options {
            detail: args.trace.detail(),
            ..Options::default()
        },
    };
    let _log = args.log.begin();
    let report = run::report_without_causes(source, &args.jars(), &options)
        .map_err(|_| defect(outcome, "it cannot be read again").found(text))?;
    // A seed ends at the endless loop of a real node, and its scenario continues.
    let is_endless = |violation: &invariants::Violation| {
        violation.breach.exit_reason() == Some(node::ExitReason::EndlessLoop)
    };
    let ends_early = args.has_jars() && report.outcome.violations.iter().any(is_endless);
    if ends_early || report.outcome.hash == outcome.hash {
        Ok(report)
    } else {
        let hash = format!("hash {:016x}", report.outcome.hash);
        Err(defect(outcome, "its run differs").found(hash))
    }
}

/// The error for a scenario that does not reproduce its seed, which is a bug in kraftsim.
fn defect(outcome: &Replay, why: &str) -> Diagnosis {
    let seed = outcome.seed;
    Diagnosis::new(format!("seed {seed} cannot be shown as a scenario: {why}"))
        .expected(format!("hash {:016x}", outcome.hash))
        .advice("this is a bug in kraftsim: please report it with the command that you ran")
}
