//! Describes the comparison between a patched Kafka build and its baseline.

use campaign::{Change, ComparedFailure, Summary};
use engine::describe::counted;
use itertools::{Itertools, join};
use output::{Block, Tone};

use super::arguments::ExploreArgs;
use super::meaning::meaning;
use crate::accept::is_signature;
use crate::problems::sentence;

pub(super) fn describe_likely_causes(causes: &[String]) -> Option<String> {
    (!causes.is_empty()).then(|| format!("probably {}", causes.join(" or ")))
}

/// The compared failure with this signature.
fn find<'a>(summary: &'a Summary, signature: &str) -> Option<&'a ComparedFailure> {
    summary
        .compared
        .iter()
        .find(|failure| failure.signature == signature)
}

pub(super) fn change_of(summary: &Summary, signature: &str) -> Option<Change> {
    Some(find(summary, signature)?.result)
}

/// The verdict of a comparison of `runs`, such as `8 seeds`, in which no seed has failed.
pub(super) fn headline(summary: &Summary, runs: &str) -> String {
    let count = summary
        .compared
        .iter()
        .filter(|failure| failure.result == Change::Undecided && failure.seeds > 0)
        .count() as u64;
    let failures = counted(count, "failure");
    if !summary.builds_never_active().is_empty() {
        format!("a build had no active controller in any of {runs}")
    } else if summary.is_patch_untested() {
        format!("no verdict, because none of {runs} has loaded a changed class")
    } else if summary.has_no_verdict() {
        format!("no verdict after {runs}, which leave {failures} undecided")
    } else if count > 0 {
        format!(
            "the patch adds no confirmed failure in {runs}; {failures} undecided, which the baseline has too"
        )
    } else if summary.excused.iter().any(|(name, _)| is_signature(name)) {
        format!("in {runs}, the patch adds no failure beyond those that --accept names")
    } else if summary.changed_classes.is_empty() {
        format!(
            "the patch adds no failure in {runs}, but its classes are the same as the baseline's"
        )
    } else {
        format!("the patch adds no failure in {runs}")
    }
}

pub(super) fn unloaded_classes(summary: &Summary) -> Vec<&str> {
    summary
        .changed_classes
        .iter()
        .filter_map(|(class, is_loaded)| (!is_loaded).then_some(class.as_str()))
        .collect()
}

/// The evidence that the failure with this signature was introduced; `None` if it was not.
pub(super) fn evidence(args: &ExploreArgs, summary: &Summary, signature: &str) -> Option<Block> {
    let failure = find(summary, signature)?;
    (failure.result == Change::Introduced).then(|| entry(args, summary, failure))
}

fn is_listed_under_cause(summary: &Summary, failure: &ComparedFailure) -> bool {
    let has_own_entry = |name: &String| {
        change_of(summary, name).is_some_and(|change| change != Change::Consequence)
    };
    failure.result == Change::Consequence
        && failure.follows.as_ref().is_some_and(has_own_entry)
        && !failure.follows_introduced(&summary.compared)
}

/// The compared failures, without those whose evidence is among `shown`. Those that may be the patch's come first.
pub(super) fn blocks(args: &ExploreArgs, summary: &Summary, shown: &[Block]) -> Vec<Block> {
    let entries = summary
        .compared
        .iter()
        .filter(|failure| !is_listed_under_cause(summary, failure))
        .sorted_by_key(|failure| (!failure.is_possible_regression(), failure.result))
        .map(|failure| entry(args, summary, failure));
    let unmatched = args
        .accept
        .iter()
        .filter(|name| {
            let mut excused = summary.excused.iter();
            is_signature(name)
                && !excused.any(|(excused, _)| invariants::signature_covers(name, excused))
        })
        .map(|name| Block::text(format!("accepted, but in no seed: {name}")));
    entries
        .filter(|block| !shown.contains(block))
        .chain(unmatched)
        .collect()
}

/// What to do about an undecided failure. Without a time limit, the same search would end in the same way.
fn advice(args: &ExploreArgs, seed: u64) -> [Block; 2] {
    let (text, baseline) = match args.length {
        Some(_) => ("Search without a time limit:", args.baseline),
        None => (
            "Run more seeds, or get its scenario and Kafka's logs:",
            None,
        ),
    };
    let args = ExploreArgs {
        baseline,
        ..args.clone()
    };
    [
        Block::step("to decide", text),
        Block::command("", args.repeat_command(seed)),
    ]
}

fn entry(args: &ExploreArgs, summary: &Summary, failure: &ComparedFailure) -> Block {
    let (signature, reruns, violation) = (&failure.signature, &failure.search, &failure.violation);
    let (tone, label) = match failure.result {
        Change::Introduced if failure.baseline_seeds > 0 => {
            (Tone::Bad, "introduced, more frequent")
        }
        Change::Introduced => (Tone::Bad, "introduced"),
        Change::Undecided if failure.seeds == 0 => {
            (Tone::Faint, "undecided, seen only on the baseline")
        }
        Change::Shared => (Tone::Faint, "shared"),
        Change::Fixed => (Tone::Good, "fixed"),
        Change::Consequence => (Tone::Warning, "seen only later"),
        _ => (Tone::Warning, "undecided"),
    };
    let cause = match &violation.known_bugs[..] {
        [] => describe_likely_causes(&violation.likely_causes),
        causes => Some(engine::judge::describe_causes(causes)),
    };
    let mut facts = vec![format!(
        "{} in {} with the patch and {} on the baseline, such as seed {}",
        meaning(&violation.id),
        counted(failure.seeds, "seed"),
        failure.baseline_seeds,
        failure.example_seed
    )];
    if reruns.runs > 0 && (args.is_verbose() || failure.result != Change::Shared) {
        let mut failed = [reruns.failed, reruns.failed_on_other_build];
        // Order the counts as `[patched, baseline]`. If only the baseline has the failure, `reruns.failed` is the baseline's count.
        failed.rotate_left(usize::from(failure.seeds == 0));
        let runs = counted(reruns.runs, "rerun");
        facts.push(format!(
            "in {runs} with other delays, {} and {}",
            failed[0], failed[1]
        ));
    }
    facts.extend(cause);
    if let (Change::Consequence, Some(first)) = (failure.result, &failure.follows) {
        facts.push(format!("after {first}, which need not be its cause"));
    }
    facts.extend(
        failure
            .hidden_by
            .iter()
            .map(|other| format!("hidden by {other}, which this build has in its place")),
    );
    let later = summary.compared.iter().filter(|other| {
        is_listed_under_cause(summary, other) && other.follows.as_ref() == Some(signature)
    });
    let later = join(
        later.map(|other| format!("{} (seed {})", other.signature, other.example_seed)),
        ", ",
    );
    facts.extend((!later.is_empty()).then(|| format!("followed by {later}")));
    let mut section =
        output::Summary::new(tone, label, signature).with(Block::text(sentence(&facts.join("; "))));
    if failure.needs_baseline_seeds {
        let text = "It seems more frequent, but too few seeds ran on the baseline. Repeat these seeds without --for.";
        section.push(Block::step("to decide", text));
    } else if failure.is_possible_regression() {
        section.push(Block::text(violation.to_string()));
        section.extend(advice(args, failure.example_seed));
        let bugs = violation.known_bugs.join(",");
        section.extend(
            (!bugs.is_empty()).then(|| Block::command("to accept", format!("--accept {bugs}"))),
        );
    } else if !summary.builds_never_active().is_empty() {
        section.push(Block::text(violation.to_string()));
    }
    // Whether an undecided failure is the patch's is unknown, so nobody can intend it.
    if failure.result == Change::Introduced {
        section.push(Block::command(
            "if intended",
            format!("--accept {signature}"),
        ));
    }
    section.into()
}
