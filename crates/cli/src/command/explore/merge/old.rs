//! Reports shards whose seeds have other runs in this kraftsim. It uses only what they store, and runs nothing.

mod answer;
mod document;
mod stored;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use campaign::shard::ShardFile;
use campaign::{Ledger, LedgerFiles};
use terminal::{CommandError, Console, Detail, Exit};

use self::stored::split_into_campaigns;
use crate::command::run::html::HtmlOptions;
use crate::output_args::OutputFormat;

/// What to print, and which files to write.
pub(super) struct Outputs<'a> {
    pub(super) format: OutputFormat,
    pub(super) detail: Detail,
    pub(super) failures: Option<&'a Path>,
    pub(super) coverage: Option<&'a Path>,
    pub(super) report: Option<&'a Path>,
}

pub(super) fn report(
    outputs: &Outputs<'_>,
    files: Vec<(PathBuf, ShardFile)>,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let mut campaigns = split_into_campaigns(files);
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
    let has_failed = campaigns.iter().any(|stored| stored.exit() == Exit::Failed);
    let exit = if has_failed {
        Exit::Failed
    } else {
        first.exit()
    };
    let answer = answer::of(first).with_all(others.iter().map(answer::of));
    match outputs.format {
        OutputFormat::Json => files::json::print(console, &document::of(first, others))?,
        OutputFormat::Text => console.print(&answer, outputs.detail)?,
    }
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
