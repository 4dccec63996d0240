//! Prints the coverage of a campaign: which coverage points (role changes, callback orders, responses and so on) its seeds reached.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use campaign::coverage::MIN_SEEDS;
use campaign::{CoveragePoint, Ledger, Summary};
use engine::describe::escape_unprintable;
use serde::Serialize;
use terminal::Console;
use terminal::console::Tone;

use crate::output::{join, print_line};

const MIN_SEEDS_TO_REPORT_UNREACHED: u64 = 100;
const MAX_POINTS_IN_SUMMARY: usize = 4;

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

#[derive(Serialize)]
pub(super) struct Document<'a> {
    reached: BTreeMap<&'a str, BTreeMap<&'a str, u64>>,
    not_reached: Vec<String>,
}

pub(super) fn document<'a>(summary: &'a Summary, goals: &BTreeSet<CoveragePoint>) -> Document<'a> {
    let mut counts_by_kind: BTreeMap<&str, BTreeMap<&str, u64>> = BTreeMap::new();
    for (point, count) in summary.coverage.iter() {
        counts_by_kind
            .entry(&point.kind)
            .or_default()
            .insert(&point.what, count.times);
    }
    let unreached = unreached(summary, goals).into_iter();
    Document {
        reached: counts_by_kind,
        not_reached: unreached
            .map(|point| format!("{}: {}", point.kind, point.what))
            .collect(),
    }
}

/// Prints the coverage points that the campaign missed: all of them with a coverage file, otherwise a one-line summary.
pub(super) fn print(console: &mut Console, summary: &Summary, ledger: &Ledger) -> io::Result<()> {
    let Some(file) = ledger.coverage() else {
        return print_unreached(console, summary, ledger.coverage_targets());
    };
    let missed = file
        .iter()
        .filter(|(point, _)| summary.coverage.times(point) == 0);
    let (earlier, never): (Vec<_>, Vec<_>) = missed.partition(|(_, seeds)| *seeds > 0);
    for (heading, points) in [
        ("reached by earlier runs only", earlier),
        ("never reached", never),
    ] {
        writeln!(console.out, "{heading}: {}", points.len())?;
        for (point, _) in points {
            writeln!(
                console.out,
                "  {}: {}",
                point.kind,
                escape_unprintable(&point.what)
            )?;
        }
    }
    Ok(())
}

fn print_unreached(
    console: &mut Console,
    summary: &Summary,
    goals: &BTreeSet<CoveragePoint>,
) -> io::Result<()> {
    let unreached = unreached(summary, goals);
    if unreached.is_empty() || summary.seed_count() < MIN_SEEDS_TO_REPORT_UNREACHED {
        return Ok(());
    }
    let labels = unreached.iter().take(MAX_POINTS_IN_SUMMARY);
    let labels = labels.map(|point| format!("{} {}", point.kind, point.what));
    let more = match unreached.len().saturating_sub(MAX_POINTS_IN_SUMMARY) {
        0 => String::new(),
        more => format!("; and {more} more (--coverage FILE lists them)"),
    };
    let line = format!("not reached: {}{more}", join(labels, "; "));
    print_line(console, Tone::Faint, &line)
}
