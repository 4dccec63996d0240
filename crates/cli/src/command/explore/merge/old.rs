//! Reports shards whose seeds have other runs in this kraftsim. It uses only what they store, and runs nothing.

mod answer;
mod document;
mod stored;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use campaign::shard::ShardFile;
use campaign::{Ledger, LedgerFiles};
use terminal::{CommandError, Console, Exit};

use self::stored::split_into_campaigns;
use crate::command::run::html::HtmlOptions;
use crate::verdict::{CommandOutcome, VerdictArgs};

/// What to print, and which files to write.
pub(super) struct Outputs<'a> {
    pub(super) output: &'a VerdictArgs,
    pub(super) accept: &'a [&'static str],
    pub(super) failures: Option<&'a Path>,
    pub(super) coverage: Option<&'a Path>,
    pub(super) report: Option<&'a Path>,
}

pub(super) fn report(
    outputs: &Outputs<'_>,
    files: Vec<(PathBuf, ShardFile)>,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let mut campaigns = split_into_campaigns(files, outputs.accept);
    let mut ledger_files = LedgerFiles::default();
    ledger_files.coverage = outputs.coverage.map(Path::to_owned);
    let mut ledger = Ledger::open(ledger_files, BTreeSet::new())?;
    // Write errors are returned only after the results have been printed.
    let written = outputs.failures.map_or(Ok(()), |folder| {
        campaigns
            .iter_mut()
            .try_for_each(|stored| stored.write_scenarios(folder))
    });
    let (first, others) = campaigns.split_first().expect("a file is required");
    let mut batch = first.batch();
    for other in others {
        batch.add_many((), other.batch().as_one_run(), 0);
    }
    let answer = answer::of(first, &batch)
        .with_all(others.iter().map(|other| answer::of(other, &other.batch())));
    let verdict = CommandOutcome::new("merge", &batch, &answer).accepting(outputs.accept);
    let exit = outputs
        .output
        .give(console, &verdict, || document::of(first, others))?;
    written?;
    for stored in &campaigns {
        ledger.record_merged(&stored.merged.file.summary);
    }
    ledger.finish(true)?;
    if let Some(path) = outputs.report {
        HtmlOptions::answering(&answer).save(path, &[])?;
    }
    Ok(exit)
}
