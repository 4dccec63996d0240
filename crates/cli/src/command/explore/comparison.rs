//! Formats the comparison between a patched Kafka build and its baseline.

use campaign::{Change, ComparedFailure, Summary};
use engine::describe::counted;

use super::arguments::ExploreArgs;
use super::changed_lines;
use super::failures::FailureFolder;
use super::signatures::is_signature;

pub(super) fn describe_likely_causes(causes: &[String]) -> Option<String> {
    (!causes.is_empty()).then(|| format!("probably {}", causes.join(" or ")))
}

/// Names the confirmed `causes` of a failure, or else the `likely` ones.
pub(super) fn describe_known_causes(causes: &[String], likely: &[String]) -> Option<String> {
    match causes {
        [] => describe_likely_causes(likely),
        _ => Some(engine::judge::describe_causes(causes)),
    }
}

/// Describes a failure that the comparison has not decided, and so must not call introduced. `None` for any other.
pub(super) fn describe_consequence(summary: &Summary, signature: &str) -> Option<String> {
    let mut compared = summary.compared.iter();
    compared
        .any(|failure| failure.signature == signature && failure.result == Change::Consequence)
        .then(|| "seen only after an introduced failure".to_owned())
}

/// The one-line verdict of a comparison in which no seed has failed.
pub(super) fn headline(summary: &Summary) -> String {
    let undecided = summary
        .compared
        .iter()
        .filter(|failure| failure.result == Change::Undecided && failure.seeds > 0);
    match undecided.count() as u64 {
        _ if summary.is_patch_untested() => {
            "no verdict, because no run has loaded a changed class".to_owned()
        }
        count if summary.has_no_verdict() => {
            format!("no verdict, {} undecided", counted(count, "failure"))
        }
        0 if summary.changed_classes.is_empty() => {
            "no introduced failure, but no class differs from the baseline's".to_owned()
        }
        0 => "no introduced failure".to_owned(),
        count => format!("no introduced failure, {count} undecided and probably known"),
    }
}

pub(super) fn unloaded_classes(summary: &Summary) -> Vec<&str> {
    let classes = summary.changed_classes.iter();
    classes
        .filter_map(|(class, is_loaded)| (!is_loaded).then_some(class.as_str()))
        .collect()
}

/// The evidence that the failure with this signature was introduced; empty if it was not.
pub(super) fn evidence_lines(
    args: &ExploreArgs,
    summary: &Summary,
    signature: &str,
) -> Vec<String> {
    let mut failures = summary.compared.iter();
    let failure = failures
        .find(|failure| failure.signature == signature && failure.result == Change::Introduced);
    failure.map_or_else(Vec::new, |failure| entry_lines(args, summary, failure))
}

fn is_listed_under_cause(summary: &Summary, failure: &ComparedFailure) -> bool {
    let has_own_entry = |name: &String| {
        let mut failures = summary.compared.iter();
        failures.any(|failure| failure.signature == *name && failure.result != Change::Consequence)
    };
    failure.result == Change::Consequence
        && failure.follows.as_ref().is_some_and(has_own_entry)
        && !failure.follows_introduced(&summary.compared)
}

fn entry_lines(args: &ExploreArgs, summary: &Summary, failure: &ComparedFailure) -> Vec<String> {
    let mut lines = failure_lines(args, failure);
    let consequences = summary.compared.iter().filter(|other| {
        is_listed_under_cause(summary, other) && other.follows.as_ref() == Some(&failure.signature)
    });
    let with_seed =
        |other: &ComparedFailure| format!("{} (seed {})", other.signature, other.example_seed);
    let consequences: Vec<String> = consequences.map(with_seed).collect();
    lines.extend(
        (!consequences.is_empty()).then(|| format!("  followed by {}", consequences.join(", "))),
    );
    lines
}

/// The comparison, without the failures whose signatures are in `printed`.
pub(super) fn lines(args: &ExploreArgs, summary: &Summary, printed: &[&str]) -> Vec<String> {
    let mut lines = Vec::new();
    for failure in &summary.compared {
        if !is_listed_under_cause(summary, failure) && !printed.contains(&&*failure.signature) {
            lines.extend(entry_lines(args, summary, failure));
        }
    }
    let unmatched_signatures = args.accept.iter().filter(|name| {
        is_signature(name)
            && !summary
                .excused
                .iter()
                .any(|(excused, _)| invariants::signature_covers(name, excused))
    });
    lines.extend(unmatched_signatures.map(|name| format!("accepted, but in no seed: {name}")));
    if args.baseline.is_some() {
        lines.extend(changed_lines::lines(args, summary));
        let unloaded = unloaded_classes(summary);
        if summary.changed_lines.seeds == 0 && !unloaded.is_empty() {
            lines.push("changed, and not loaded:".to_owned());
            lines.extend(changed_lines::listed(
                args,
                unloaded.into_iter().map(str::to_owned).collect(),
            ));
        }
    }
    lines
}

/// The comparison for the HTML report of a search with faults, which has no first line of its own. Empty without a baseline.
pub(super) fn remarks(
    args: &ExploreArgs,
    summary: &Summary,
    folders: &[FailureFolder],
) -> Vec<String> {
    let Some(headline) = changed_lines::headline(args, summary) else {
        return Vec::new();
    };
    let methods = folders.iter().filter_map(|folder| {
        Some(format!(
            "{}: {}",
            folder.id(),
            folder.describe_changed_methods(args)?
        ))
    });
    std::iter::once(headline)
        .chain(methods)
        .chain(lines(args, summary, &[]))
        .collect()
}

/// What to do about an undecided failure. Without a time limit, the same search would end in the same way.
fn advice(args: &ExploreArgs, seed: u64) -> String {
    if args.length.is_some() {
        let command = args.repeat_command(seed);
        return format!("  to search without a time limit: {command}");
    }
    let without_baseline = ExploreArgs {
        baseline: None,
        ..args.clone()
    };
    let command = without_baseline.repeat_command(seed);
    format!("  run more seeds to decide it, or get its scenario and Kafka's logs: {command}")
}

fn failure_lines(args: &ExploreArgs, failure: &ComparedFailure) -> Vec<String> {
    let (signature, reruns) = (&failure.signature, &failure.search);
    let result = match failure.result {
        Change::Introduced if failure.baseline_seeds > 0 => "introduced, more frequent",
        Change::Introduced => "introduced",
        Change::Undecided if failure.seeds == 0 => "undecided, seen only on the baseline",
        Change::Shared => "shared",
        Change::Fixed => "fixed",
        Change::Consequence => "seen only later",
        _ => "undecided",
    };
    let violation = &failure.violation;
    let cause = describe_known_causes(&violation.known_bugs, &violation.likely_causes)
        .map(|text| format!("; {text}"))
        .unwrap_or_default();
    let seeds = counted(failure.seeds, "seed");
    let mut lines = vec![format!(
        "{result}: {signature}, {seeds}, baseline {}, such as {}{cause}",
        failure.baseline_seeds, failure.example_seed
    )];
    if let (Change::Consequence, Some(first)) = (failure.result, &failure.follows) {
        lines.push(format!("  after {first}, which need not be its cause"));
    }
    if let Some(other) = &failure.hidden_by {
        lines.push(format!(
            "  hidden by {other}, which this build has in its place"
        ));
    }
    if reruns.runs > 0 && (args.verbose || failure.result != Change::Shared) {
        let mut failed_counts = [reruns.failed, reruns.failed_on_other_build];
        // Order the counts as `[patched, baseline]`. If only the baseline has the failure, `reruns.failed` is the baseline's count.
        failed_counts.rotate_left(usize::from(failure.seeds == 0));
        lines.push(format!(
            "  in {} of {} with other delays, baseline {}",
            failed_counts[0],
            counted(reruns.runs, "rerun"),
            failed_counts[1]
        ));
    }
    if failure.needs_baseline_seeds {
        lines.push("  it seems more frequent, but too few seeds ran on the baseline; repeat these seeds without --for".to_owned());
    } else if failure.is_possible_regression() {
        lines.push(format!("  {violation}"));
        lines.push(advice(args, failure.example_seed));
    }
    // Whether an undecided failure is the patch's is unknown, so nobody can intend it.
    if failure.result == Change::Introduced {
        lines.push(format!("  if this is intended: --accept {signature}"));
    }
    lines
}
