//! Describes the coverage of a campaign: which coverage points (role changes, callback orders, responses and so on) its seeds reached.

use std::collections::{BTreeMap, BTreeSet};

use campaign::coverage::MIN_SEEDS;
use campaign::{CoveragePoint, Ledger, Summary};
use output::{Block, Tone};
use serde_json::{Value, json};

const MIN_SEEDS_TO_REPORT_UNREACHED: u64 = 100;

/// Describes whether more seeds are likely to increase the coverage.
pub(super) fn saturation(summary: &Summary) -> String {
    let last_new_at = summary.seeds_until_last_new();
    if summary.is_saturated() {
        "saturated: the second half of these seeds reached nothing new".to_owned()
    } else if 2 * last_new_at > summary.seed_count() {
        format!("not saturated: number {last_new_at} of these seeds still reached something new")
    } else {
        format!("not saturated: this takes at least {MIN_SEEDS} seeds")
    }
}

fn unreached<'a>(summary: &Summary, goals: &'a BTreeSet<CoveragePoint>) -> Vec<&'a CoveragePoint> {
    goals
        .iter()
        .filter(|point| summary.coverage.times(point) == 0)
        .collect()
}

pub(super) fn document(summary: &Summary, goals: &BTreeSet<CoveragePoint>) -> Value {
    let mut counts_by_kind: BTreeMap<&str, BTreeMap<&str, u64>> = BTreeMap::new();
    for (point, count) in summary.coverage.iter() {
        counts_by_kind
            .entry(&point.kind)
            .or_default()
            .insert(&point.what, count.times);
    }
    let unreached = unreached(summary, goals)
        .into_iter()
        .map(|point| format!("{}: {}", point.kind, point.what));
    json!({ "reached": counts_by_kind, "not_reached": unreached.collect::<Value>() })
}

/// The coverage points that the campaign missed. They need `--verbose` unless there is a coverage file.
pub(super) fn blocks(summary: &Summary, ledger: &Ledger) -> Vec<Block> {
    let describe = |point: &CoveragePoint| Block::text(format!("{}: {}", point.kind, point.what));
    let Some(file) = ledger.coverage() else {
        let mut points = unreached(summary, &ledger.coverage_targets);
        points.retain(|_| summary.seed_count() >= MIN_SEEDS_TO_REPORT_UNREACHED);
        return vec![Block::details(
            "what was not reached",
            points.into_iter().map(describe),
        )];
    };
    let missed = file
        .iter()
        .filter(|(point, _)| summary.coverage.times(point) == 0);
    let (earlier, never): (Vec<_>, Vec<_>) = missed.partition(|(_, seeds)| *seeds > 0);
    let lists = [
        ("reached by earlier runs only", earlier),
        ("never reached", never),
    ]
    .map(|(label, points)| {
        let section = output::Summary::new(Tone::Strong, label, points.len().to_string());
        section
            .with_all(points.into_iter().map(|(point, _)| describe(point)))
            .into()
    });
    lists.into()
}
