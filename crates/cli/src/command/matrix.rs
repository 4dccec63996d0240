//! `kraftsim matrix`: shows which bootstrap records a controller writes, by the release that formatted its disk and the one that it runs.

mod answer;
mod cell;
mod disks;
mod document;
mod grid;
mod report;
mod scenarios;
mod table;

use std::path::PathBuf;

use campaign::jobs::Jobs;
use clap::Args;
use engine::judge::Batch;
use itertools::Itertools as _;

use releases::{Release, RuleChange};
use terminal::{CommandError, Console, Diagnosis, Exit, with_progress};

use self::grid::Matrix;
use super::outcomes;
use super::run::html::HtmlOptions;
use crate::accept::AcceptArgs;
use crate::builds::{self, Builds};
use crate::jobs_args::JobsArgs;
use crate::release_args::{release_or_jars_parser, with_rules};
use crate::verdict::{CommandOutcome, VerdictArgs, exit_status, headline};

const AFTER_HELP: &str = "\
Each cell is judged as `kraftsim run` judges its scenario. An exit that Kafka makes by design is as expected.

Exit status: 0 every cell passed, is as expected, or hit only accepted known bugs; 1 some did not; 2 --rule changed no cell, or bad usage.";

/// Arguments of `kraftsim matrix`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(arg = crate::output_args::verbose_flag())]
pub struct MatrixArgs {
    /// Compare only these releases, rule-set files and jars:DIR, and show the metadata.version of each cell
    #[arg(long, value_name = "RELEASE,…", value_delimiter = ',', value_parser = release_or_jars_parser())]
    pub kafka: Vec<Release>,
    /// Compare each release of --kafka, or else the newest one, with itself under this rule
    #[arg(long = "rule", value_name = "RULE=BEHAVIOUR")]
    pub rules: Vec<RuleChange>,
    #[command(flatten)]
    pub(crate) accept: AcceptArgs,
    /// Print comma separated values instead of text
    #[arg(long, conflicts_with_all = ["json", "junit", "markdown"])]
    pub csv: bool,
    /// Write the matrix as an HTML report, too: each cell opens its run
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    #[command(flatten)]
    jobs: JobsArgs,
    /// The output format.
    #[command(flatten)]
    pub output: VerdictArgs,
}

/// Runs the command.
pub fn run(args: &MatrixArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let jobs = args.jobs.start()?;
    let mut args = args.clone();
    let builds = Builds::unify(&mut args.kafka);
    if !builds.is_empty() && !args.rules.is_empty() {
        return Err(builds::overrides_on_jars_error().into());
    }
    let accepted = args.accept.resolve()?;
    let selected = args.selected_releases()?;
    crate::report_file::check(args.report.as_deref())?;
    let releases = if selected.is_empty() {
        &Release::ALL[..]
    } else {
        &selected
    };
    let matrix = with_progress("judging the cells", || {
        Matrix::compute(releases, builds.releases(), accepted.as_ref(), &jobs)
    });
    builds.check()?;
    let matrix = matrix?;
    let mut batch = matrix.batch();
    let requested: Vec<_> = releases
        .iter()
        .flat_map(|release| release.changes())
        .copied()
        .collect();
    // The outcomes do not show every effect of a rule, so a failed cell counts as one.
    let unused = match batch.results().failed {
        0 => unused_rules(&matrix, requested.clone(), &jobs),
        _ => Vec::new(),
    };
    if jobs.interrupted() {
        return give_interrupted(&args, console);
    }
    batch.doubts.extend(outcomes::doubts(&unused, &requested));
    let mut summary = answer::answer(&matrix, &batch);
    summary.extend(builds.limitations());
    if let Some(path) = &args.report {
        let mut html = HtmlOptions::answering(&summary);
        html.command_line = Some(&console.typed);
        jobs.install(|| report::save(path, &matrix, (&selected, builds.releases()), html))?;
    }
    outcomes::warn_unused_rules(console, &unused, "every cell is")?;
    builds.print_notes(console)?;
    if args.csv {
        document::csv(&matrix, console.out)?;
        console.print_aside(&summary, args.output.detail())?;
        return Ok(exit_status(&batch));
    }
    summary.extend(table::sections(&matrix));
    let verdict = CommandOutcome::new("matrix", &batch, &summary).accepting(&args.accept.accept);
    args.output.give(console, &verdict, || {
        document::document(&matrix, builds.caveats().as_ref())
    })
}

/// A part of the cells would read as a smaller matrix, so none is shown.
fn give_interrupted(args: &MatrixArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let mut batch = Batch::default();
    batch.is_incomplete = true;
    let summary = headline(&batch, "interrupted before all cells were judged");
    if args.csv {
        console.print_aside(&summary, args.output.detail())?;
        return Ok(exit_status(&batch));
    }
    let verdict = CommandOutcome::new("matrix", &batch, &summary);
    args.output.give(console, &verdict, serde_json::Map::new)
}

impl MatrixArgs {
    /// Each release of `--kafka`, both without and with the changes of `--rule`. Empty if neither option is set.
    fn selected_releases(&self) -> Result<Vec<Release>, Diagnosis> {
        // `published()` returns the release on which the KIP-1170 draft is based, which is the newest one.
        let newest = [Release::Kip1170.published()];
        let requested = if self.kafka.is_empty() && !self.rules.is_empty() {
            &newest[..]
        } else {
            &self.kafka
        };
        let mut selected = Vec::new();
        for release in requested {
            selected.extend([*release, with_rules(*release, &self.rules)?]);
        }
        Ok(selected.into_iter().unique().collect())
    }
}

/// The ids of the `--rule` changes that can be reverted without changing the outcomes of their release.
fn unused_rules(matrix: &Matrix, changes: Vec<RuleChange>, jobs: &Jobs) -> Vec<String> {
    outcomes::unused_rules(changes, &[], |id| {
        let mut affected = matrix
            .releases
            .iter()
            .filter(|release| release.changes().iter().any(|change| change.id() == id));
        affected.any(|release| {
            let mut others = release.changes().to_vec();
            others.retain(|change| change.id() != id);
            let base = release.base().with_rules(&others).ok();
            let reverted = base.and_then(|base| Matrix::compute(&[base], &[], None, jobs).ok());
            reverted.is_none_or(|other| {
                other.outcomes_of(other.releases[0]) != matrix.outcomes_of(*release)
            })
        })
    })
}
