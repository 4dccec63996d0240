//! Formats the result of each invariant check as text and as JSON.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use engine::judge::{CheckResult, Checks, NotChecked};
use serde::Serialize;
use terminal::Console;
use terminal::console::Tone;

use crate::output::{print_line, strings};

#[derive(Default, Serialize)]
pub(crate) struct Check {
    result: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    causes: Option<BTreeSet<Vec<&'static str>>>,
    /// Why the invariant was skipped, entirely or in part.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reasons: Vec<String>,
}

impl From<CheckResult> for Check {
    fn from(result: CheckResult) -> Self {
        let mut check = Check {
            result: "not-checked",
            ..Check::default()
        };
        match result {
            CheckResult::Passed { skipped } => {
                check.result = "passed";
                check.reasons = strings(skipped.iter().map(|skip| skip.reason()));
            }
            CheckResult::Violated { status, causes } => {
                (check.result, check.causes) = (status.name(), Some(causes));
            }
            CheckResult::NotChecked(reason) => check.reasons.push(reason.to_string()),
            _ => {}
        }
        check
    }
}

/// The value of the key `checks` in JSON output: the result of each invariant, by its id.
pub(crate) type Document = BTreeMap<&'static str, Check>;

pub(crate) fn document(checks: &Checks) -> Document {
    let results = checks.results().into_iter();
    results.map(|(id, result)| (id, result.into())).collect()
}

const CATEGORY_BY_ID_PREFIX: [(&str, &str); 15] = [
    ("BOOT-", "bootstrap records"),
    ("BRK-", "brokers"),
    ("CB-", "listener callbacks"),
    ("DUR-", "durability"),
    ("EXIT-", "exits"),
    ("FEAT-", "feature levels"),
    ("LDR-", "elections"),
    ("LIN-", "admin requests"),
    ("LIVE-", "liveness"),
    ("LOG-", "replication"),
    ("Q-", "voter changes"),
    ("RPC-", "raft requests"),
    ("SNAP-", "snapshots"),
    ("TOOL-", "formatting"),
    ("TXN-", "transactions"),
];

/// Lines that name the categories whose invariants were skipped, entirely or in part, and refer the user to `details_flag`.
pub(crate) fn skip_notes(checks: &Checks, details_flag: &str) -> Vec<String> {
    let results = checks.results();
    let is_unchecked = |result: &CheckResult| matches!(result, CheckResult::NotChecked(_));
    let is_incomplete = |result: &CheckResult| match result {
        CheckResult::Passed { skipped } => !skipped.is_empty(),
        other => is_unchecked(other),
    };
    let (mut unchecked, mut partial) = (Vec::new(), Vec::new());
    for (prefix, category) in CATEGORY_BY_ID_PREFIX {
        let mut members = results.iter().filter(|(id, _)| id.starts_with(prefix));
        if members.clone().all(|(_, result)| is_unchecked(result)) {
            unchecked.push(category);
        } else if members.any(|(_, result)| is_incomplete(result)) {
            partial.push(category);
        }
    }
    let mut lines: Vec<String> = [("not checked", unchecked), ("partly checked", partial)]
        .iter()
        .filter(|(_, categories)| !categories.is_empty())
        .map(|(heading, categories)| format!("{heading}: {}", categories.join(", ")))
        .collect();
    if let Some(last) = lines.last_mut() {
        *last = format!("{last} (see {details_flag})");
    }
    let needs_strict = CheckResult::NotChecked(NotChecked::NotStrict);
    if results.values().any(|result| *result == needs_strict) {
        lines.push("some checks need `strict` or `version 3`".to_owned());
    }
    lines
}

/// Prints the [`skip_notes`] for a command that has no `--verbose` option, and therefore refers to `--json`.
pub(crate) fn print_skip_notes(console: &mut Console, checks: &Checks) -> io::Result<()> {
    skip_notes(checks, "--json")
        .iter()
        .try_for_each(|note| print_line(console, Tone::Faint, note))
}

#[cfg(test)]
mod tests {
    use invariants::{CheckSummary, Invariants, Skip};

    use super::*;

    #[test]
    fn unchecked_invariants_are_reported_by_category() {
        let describe_gaps =
            |summary: &CheckSummary| skip_notes(&Checks::of(summary), "--json").join("; ");
        let mut summary = CheckSummary::default();
        summary.checked = Invariants::catalogue().iter().map(|(id, ..)| *id).collect();
        assert_eq!(describe_gaps(&summary), "");
        for id in &summary.checked {
            let mut incomplete = summary.clone();
            incomplete.checked.remove(id);
            assert!(describe_gaps(&incomplete).contains("checked: "), "{id}");
        }
        summary.checked.remove("Q-1");
        summary.skipped.insert(Skip::ExactEffect);
        assert_eq!(
            describe_gaps(&summary),
            "not checked: voter changes; partly checked: admin requests (see --json)"
        );
    }
}
