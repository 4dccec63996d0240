//! Warns if a user-defined rule set (a release with changed behaviour) loses bootstrap records, or has no effect.

use std::collections::BTreeSet;

use campaign::{Campaign, Summary};
use engine::describe::counted;
use search::explore::{CoverageEvent, NOT_AS_FORMATTED};
use terminal::{CommandError, Console};

use super::arguments::ExploreArgs;
use crate::command::outcomes;

/// At most this many seeds are rerun with a rule change reverted, to test whether the change has an effect.
const MAX_COMPARED_SEEDS: u64 = 200;

/// Warns of lost bootstrap records, and of rule changes that have no effect. Returns the ids of those changes.
pub(super) fn warn_and_list_unused(
    args: &ExploreArgs,
    summary: &Summary,
    console: &mut Console,
) -> Result<Vec<String>, CommandError> {
    for (point, count) in summary
        .coverage
        .iter()
        .filter(|(point, _)| point.kind == NOT_AS_FORMATTED)
    {
        let rerun = args.repeat_command(count.first_seed);
        let seeds = counted(count.times, "seed");
        writeln!(
            console.err,
            "warning: in {seeds}, the committed bootstrap records are not all that was formatted ({})\n  again: {rerun} --trace",
            point.what
        )?;
    }
    let releases = args.kafka_releases();
    let changes =
        outcomes::changed_rules(releases.iter().copied(), &args.override_args().overrides()?);
    let seed_count = summary.seed_count().min(MAX_COMPARED_SEEDS);
    let ids = outcomes::unused_rules(changes, |id| {
        let mut reverted = args.clone();
        reverted.fix_bug(id);
        reverted
            .campaign(&releases, &args.selection())
            .ok()
            .is_none_or(|reverted_campaign| runs_differ(summary, &reverted_campaign))
    });
    let subject = format!("each of the first {} is", counted(seed_count, "seed"));
    outcomes::warn_unused_rules(console, &ids, &subject)?;
    Ok(ids)
}

/// Whether the first seeds of `summary` run differently in `reverted_campaign`. Run hashes are comparable because reverting a rule does
/// not rename the release. Coverage is compared too, since a hash covers neither disk contents nor the source of the bootstrap records.
fn runs_differ(summary: &Summary, reverted_campaign: &Campaign) -> bool {
    let mut rerun_summary = Summary::default();
    for (seed, hash) in summary.hashes().take(MAX_COMPARED_SEEDS as usize) {
        let result = reverted_campaign.run_seed(seed, &[]);
        if result.hash != hash {
            return true;
        }
        rerun_summary
            .merge(Summary::of(&result))
            .expect("a summary has each seed once");
    }
    // Rule coverage (`--rules`) is collected only by the original runs, so ignore it.
    let rules = reverted_campaign.rules().into_iter();
    let ignored: BTreeSet<_> = rules.map(|rule| CoverageEvent::from(rule).kind).collect();
    let all_rerun = rerun_summary.seed_count() == summary.seed_count();
    let [original, rerun] = [summary, &rerun_summary].map(|runs| {
        let points = runs.coverage.iter().filter(|(point, count)| {
            Some(count.first_seed) <= rerun_summary.last_seed() && !ignored.contains(&*point.kind)
        });
        points.map(|(point, count)| (point, count.first_seed, all_rerun.then_some(count.times)))
    });
    original.ne(rerun)
}
