//! Warnings about a user-defined rule set.

use std::collections::BTreeSet;

use campaign::{Campaign, Summary};
use engine::describe::counted;
use search::explore::{NOT_AS_FORMATTED, Reached};
use terminal::{CommandError, Console};

use super::arguments::ExploreArgs;
use crate::command::outcomes;

/// At most this many seeds run again without each changed rule.
const MAX_COMPARED: u64 = 200;

/// Warns of lost bootstrap records, and returns the changed rules that made no difference.
pub(super) fn report(
    args: &ExploreArgs,
    summary: &Summary,
    console: &mut Console,
) -> Result<Vec<String>, CommandError> {
    for (point, count) in summary
        .coverage
        .iter()
        .filter(|(point, _)| point.kind == NOT_AS_FORMATTED)
    {
        let again = args.repeat_command(count.first_seed);
        let seeds = counted(count.times, "seed");
        writeln!(
            console.err,
            "warning: in {seeds}, the committed bootstrap records are not all that was formatted ({})\n  again: {again} --trace",
            point.what
        )?;
    }
    let releases: Vec<_> = args.kafka.iter().flat_map(|set| set.0.clone()).collect();
    let changes = outcomes::changed_rules(releases.iter().copied(), &args.quirks.quirks()?);
    let compared = summary.ran().min(MAX_COMPARED);
    let ids = outcomes::not_consulted(changes, |id| {
        let mut base = args.clone();
        base.quirks.mended.push(id);
        base.quirks.planted.retain(|own| *own != id);
        base.campaign(&releases, &args.selection())
            .ok()
            .is_none_or(|base| differs(summary, &base))
    });
    outcomes::warn_not_consulted(
        console,
        &ids,
        &format!("each of the first {} is", counted(compared, "seed")),
    )?;
    Ok(ids)
}

/// Whether the first seeds of `summary` run differently in `base`. A release keeps its name without a rule, so equal runs have equal
/// hashes. A hash covers neither the files nor the source of the bootstrap records, but the coverage points do.
fn differs(summary: &Summary, base: &Campaign) -> bool {
    let mut repeated = Summary::default();
    for (seed, hash) in summary.hashes().take(MAX_COMPARED as usize) {
        let result = base.seed(seed, &[]);
        if result.hash != hash {
            return true;
        }
        repeated
            .merge(Summary::of(&result))
            .expect("a summary has each seed once");
    }
    // Only the original runs may have tested which rules they take.
    let rules = base.rules().into_iter();
    let ignored: BTreeSet<_> = rules.map(|rule| Reached::from(rule).kind).collect();
    let is_complete = repeated.ran() == summary.ran();
    let [original, again] = [summary, &repeated].map(|runs| {
        let points = runs.coverage.iter().filter(|(point, count)| {
            Some(count.first_seed) <= repeated.last_seed() && !ignored.contains(&*point.kind)
        });
        points.map(|(point, count)| (point, count.first_seed, is_complete.then_some(count.times)))
    });
    original.ne(again)
}
