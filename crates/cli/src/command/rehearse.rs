//! `kraftsim rehearse`: simulates a start and upgrade steps on copies of real node directories, and reports the result.

pub(super) mod acceptance;
mod answer;
mod args;
pub(super) mod cluster;
mod document;
mod export;
pub(super) mod issues;
pub(crate) mod path_file;
mod phases;
pub(crate) mod prepared;
pub(super) mod runner;
pub(super) mod settings;
mod steps;
mod varied;
pub(super) mod verbose;

use engine::judge::Batch;
use rehearse::verdict::{Conclusion, ProblemKind};
use terminal::{CommandError, Console, Detail, Exit};

pub use self::args::{CopiesArgs, RehearseArgs};
use self::prepared::{Judged, Prepared};
use super::outcomes;
use crate::printing::print_if_error;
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
    export::check(&prepared)?;
    let exit = prepared.judge(|judged| report(&prepared, &judged, console))?;
    exit.unwrap_or_else(|| report_interruption("rehearse", &prepared.args.output, console))
}

fn report(
    prepared: &Prepared,
    judged: &Judged<'_>,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let (args, cluster, builds) = (&prepared.args, &prepared.cluster, &prepared.builds);
    let (runs, verdicts) = (judged.runs, &judged.verdicts);
    builds.print_notes(console)?;
    outcomes::warn_unused_rules(console, &judged.unused_rules, "every run is")?;
    // A failed step skips the later ones, which might need the jars. So unused jars are an error only if the rehearsal succeeded.
    if verdicts[0].conclusion() == Conclusion::Success {
        builds.check_jars_ran()?;
    }
    let mut summary = answer::summary(cluster, runs, verdicts);
    cluster::add_client_settings(
        &mut summary,
        &rehearse::ClientSettings::of(verdicts[0].plan),
    );
    let mut write = || export::write(prepared, runs, &summary, console);
    // These files need further runs. After an interruption, they are those of the partial result.
    let write_result = if verdicts[0].has(|kind| *kind == ProblemKind::Interrupted) {
        Some(write())
    } else {
        terminal::catch_interrupt(write)
    };
    let Some(write_result) = write_result else {
        return report_interruption("rehearse", &args.output, console);
    };
    print_if_error(write_result, console)?;
    // These sections read every log again, so they are built only on request.
    if args.output.detail() == Detail::Verbose {
        summary.extend(verbose::sections(&cluster.sources, &runs.first));
    }
    let (batch, mut cases) = (answer::batch(verdicts), Vec::new());
    for (number, verdict) in (1..).zip(verdicts) {
        let order = if verdicts.len() > 1 {
            &format!("order {number}: ")
        } else {
            ""
        };
        cases.extend(phases::test_cases(verdict, runs, order));
    }
    let answer = verdict::CommandOutcome {
        cases,
        ..verdict::CommandOutcome::new("rehearse", &batch, &summary)
    };
    args.output
        .give(console, &answer, || document::document(prepared, judged))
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
