//! Reports shards whose seeds have other runs in this kraftsim. It uses only what they store, and runs nothing.

mod answer;
mod document;
mod stored;

use std::collections::BTreeSet;
use std::path::PathBuf;

use campaign::Ledger;
use campaign::shard::ShardFile;
use terminal::{CommandError, Console, Exit};

use self::stored::split_into_campaigns;
use super::args::MergeArgs;
use crate::command::run::html::HtmlOptions;
use crate::printing::print_if_error;
use crate::verdict::CommandOutcome;

pub(super) fn report(
    args: &MergeArgs,
    files: Vec<(PathBuf, ShardFile)>,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let mut campaigns = split_into_campaigns(files, &args.accept);
    let mut ledger = Ledger::open(args.ledger_files(), BTreeSet::new())?;
    let mut written = Ok(());
    if !args.no_failures {
        written = campaigns
            .iter_mut()
            .try_for_each(|stored| stored.write_scenarios(&args.failures));
    }
    let (first, others) = campaigns.split_first().expect("a file is required");
    let mut batch = first.batch();
    for other in others {
        batch.add_many((), other.batch().as_one_run(), 0);
    }
    let answer = answer::of(first, &batch)
        .with_all(others.iter().map(|other| answer::of(other, &other.batch())));
    if print_if_error(written, console)?.is_some() {
        for stored in &campaigns {
            ledger.record_merged(&stored.merged.file.summary);
        }
        print_if_error(ledger.finish(true), console)?;
    }
    if let Some(path) = &args.report {
        print_if_error(HtmlOptions::answering(&answer).save(path, &[]), console)?;
    }
    let verdict = CommandOutcome::new("merge", &batch, &answer).accepting(&args.accept);
    args.output
        .give(console, &verdict, || document::of(first, others))
}
