//! The run of one seed, as the scenario that it is.

use std::path::{Path, PathBuf};

use campaign::Replay;
use engine::describe::visible;
use engine::playback::Options;
use scenario::action::Declaration;

use super::arguments::ExploreArgs;
use crate::command::run::report::RunReport;
use crate::command::run::{self, keep, viewed};
use files::scenarios::{ScenarioText, write_new};
use terminal::{CommandError, Console, Diagnosis, Exit};

/// Runs a seed once more, as a scenario, and writes and keeps what was asked for.
pub(super) fn report(
    args: &ExploreArgs,
    outcome: &Replay,
    typed: &[String],
) -> Result<RunReport, Diagnosis> {
    let report = run_as_scenario(args, outcome)?;
    if let Some(path) = &args.write {
        write_new(path, &report.blessed(), "--write")?;
    }
    if let Some(path) = &args.report {
        viewed::save(path, std::slice::from_ref(&report), &[], Some(typed))?;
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
    exit: Exit,
    console: &mut Console,
) -> Result<(), CommandError> {
    if runs.is_empty() {
        writeln!(console.err, "no seed ran, so --report writes no page")?;
    } else {
        let verdict = viewed::verdict(exit, Vec::new());
        let page = viewed::PageOptions {
            verdict: verdict.as_ref(),
            typed: Some(&console.typed),
            ..viewed::PageOptions::PLAIN
        };
        page.save(path, runs)?;
    }
    Ok(())
}

/// Runs a seed as the scenario that it is.
pub(super) fn run_as_scenario(
    args: &ExploreArgs,
    outcome: &Replay,
) -> Result<RunReport, Diagnosis> {
    let seed = outcome.seed;
    let mut title = format!("Seed {seed} of profile {}", args.profile);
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
    let report = run::report(source, &options)
        .map_err(|_| defect(outcome, "it cannot be read again").found(text))?;
    if report.outcome.hash == outcome.hash {
        Ok(report)
    } else {
        let hash = format!("hash {:016x}", report.outcome.hash);
        Err(defect(outcome, "it goes another way").found(hash))
    }
}

/// What a seed did and what its scenario does are the same, or this program is at fault.
fn defect(outcome: &Replay, why: &str) -> Diagnosis {
    let seed = outcome.seed;
    Diagnosis::new(format!("seed {seed} cannot be shown as a scenario: {why}"))
        .expected(format!("hash {:016x}", outcome.hash))
        .advice("this is a defect of kraftsim: please report it with the command that you ran")
}
