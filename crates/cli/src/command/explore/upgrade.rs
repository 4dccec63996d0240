//! The totals of profile `upgrade`: the outcomes of the paths, their causes, and the steps taken.

mod grid;

use std::io;

use campaign::{Ended, PathEnd, Summary};
use rehearse::upgrade::{Beyond, Ending, Table};
use serde_json::{Value, json};
use terminal::Console;
use terminal::console::Tone;

use super::arguments::ExploreArgs;
use super::coverage::saturation;

const OUTCOME_LABELS: [(PathEnd, &str); 4] = [
    (PathEnd::AsAsked, "as requested"),
    (PathEnd::Stated, "with another expected outcome"),
    (PathEnd::KnownCause, "for a known cause"),
    (PathEnd::Unknown, "for no known cause"),
];

fn table(summary: &Summary) -> Table {
    let rows = std::iter::once(None).chain(Beyond::ALL.map(Some));
    let cells = rows.flat_map(|beyond| {
        Ending::ALL.map(|ending| {
            let key = (
                beyond.map(|step| step.words().to_owned()),
                ending.name().to_owned(),
            );
            (beyond, ending, summary.endings.times(&key))
        })
    });
    cells.filter(|(_, _, count)| *count > 0).collect()
}

/// Prints the transitions that the paths covered, and the known causes that they hit.
pub(super) fn tables(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
) -> io::Result<()> {
    if summary.ran() > 1 {
        grid::print(console, &summary.transitions)?;
    }
    if args.beyond {
        writeln!(console.out, "{}", table(summary))?;
    }
    for (cause, count) in summary.causes.each().filter(|_| !args.new_only) {
        writeln!(
            console.out,
            "{cause:34}{:>7}, first with seed {}",
            count.times, count.first_seed
        )?;
    }
    Ok(())
}

pub(super) fn verdict(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
    ended: Ended,
) -> io::Result<()> {
    let ends = OUTCOME_LABELS.into_iter().filter_map(|(end, words)| {
        let count = summary.ends.times(&end);
        let text = format!("{count} {words}");
        match end {
            _ if count == 0 => None,
            PathEnd::Unknown => Some(console.paint(Tone::Bad, &text)),
            _ => Some(text),
        }
    });
    let ends = ends.collect::<Vec<_>>().join(", ");
    let ends = if ends.is_empty() { ends } else { ends + "; " };
    let (paths, hash) = (
        super::page::extent(args, summary, ended, "path"),
        summary.hash(),
    );
    let verdict = match summary.failed {
        _ if summary.ran() == 0 => "nothing was checked".to_owned(),
        0 => console.paint(Tone::Good, "passed"),
        failed => console.paint(Tone::Bad, &format!("{failed} failed")),
    };
    writeln!(
        console.out,
        "{}: {paths}: {ends}{verdict}; hash {hash:016x}",
        args.profile
    )?;
    if args.counting.until_saturated {
        writeln!(console.out, "{}", saturation(summary))?;
    }
    Ok(())
}

/// The distinct failures, the new ones first, with the keys of the other profiles. No folder is written for a path.
fn distinct(summary: &Summary) -> Vec<Value> {
    let entry = |failure: Value, (seeds, first_seed): (u64, u64), causes: &[String]| {
        json!({
            "id": failure["invariant"].as_str().unwrap_or("upgrade path"),
            "place": "",
            "seeds": seeds,
            "symptom": failure["symptom"],
            "first_seeds": [first_seed],
            "folder": null,
            "existed": false,
            "commands": null,
            "known_bugs": causes,
        })
    };
    let new = summary
        .new_paths
        .each()
        .map(|(failure, count)| entry(json!(failure), (count.times, count.first_seed), &[]));
    // The shards of earlier versions do not say which paths have the same failure.
    let single = summary.failures.iter().filter(|result| {
        result.is_new()
            && result
                .path
                .as_ref()
                .is_some_and(|path| path.new_failure.is_none())
    });
    let single = single.map(|result| entry(Value::Null, (1, result.seed), &[]));
    let known = summary
        .failed_for
        .each()
        .map(|(causes, count)| entry(Value::Null, (count.times, count.first_seed), causes));
    new.chain(single).chain(known).collect()
}

pub(super) fn document(args: &ExploreArgs, summary: &Summary, ended: Ended) -> Value {
    let table = table(summary);
    let outcomes = table.cells().map(|(beyond, ending, count)| {
        json!({ "beyond": beyond.map(Beyond::words), "ending": ending.name(), "outcome": ending.label(), "paths": count })
    });
    let outcomes: Vec<Value> = outcomes.collect();
    let reached = summary.transitions.each().map(|(transition, count)| {
        let mut value = json!(transition);
        value["paths"] = count.times.into();
        value
    });
    let causes = summary.causes.each().map(|(cause, count)| {
        json!({ "cause": cause, "paths": count.times, "first_seed": count.first_seed })
    });
    let failures = summary.failures.iter().map(|result| {
        let command = args.again(&args.releases(), &args.selection(), result.seed);
        let outcome = result.path.as_ref().map(|path| &path.outcome);
        let causes = result.path.as_ref().map(|path| &path.causes);
        json!({ "seed": result.seed, "outcome": outcome, "causes": causes, "command": command })
    });
    json!({
        "profile": args.profile.name(),
        "beyond": args.beyond,
        "with": args.quirks.planted,
        "without": args.quirks.mended,
        "seeds": { "from": args.seeds.from, "to": args.seeds.to },
        "ran": summary.ran(),
        "interrupted": ended == Ended::Interrupted,
        "ended": ended,
        "as_asked": summary.ends.times(&PathEnd::AsAsked),
        "as_requested": summary.ends.times(&PathEnd::AsAsked),
        "stated": summary.ends.times(&PathEnd::Stated),
        "known_cause": summary.ends.times(&PathEnd::KnownCause),
        "failed": summary.failed,
        "new": summary.new,
        "causes": causes.collect::<Vec<Value>>(),
        "endings": outcomes,
        "outcomes": outcomes,
        "reached": reached.collect::<Vec<Value>>(),
        "hash": format!("{:016x}", summary.hash()),
        "failures": failures.collect::<Vec<Value>>(),
        "distinct": distinct(summary),
    })
}
