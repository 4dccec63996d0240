//! Says in a few words what a verdict does not cover.

use super::{CheckResult, Checks, NotChecked};

const CATEGORY_BY_ID_PREFIX: [(&str, &str); 19] = [
    ("BOOT-", "bootstrap records"),
    ("BRK-", "brokers"),
    ("CB-", "listener callbacks"),
    ("DIR-", "log directories"),
    ("DUR-", "durability"),
    ("ELR-", "eligible leaders"),
    ("EXIT-", "exits"),
    ("FEAT-", "feature levels"),
    ("LDR-", "elections"),
    ("LIN-", "admin requests"),
    ("LIVE-", "liveness"),
    ("LOG-", "replication"),
    ("META-", "metadata records"),
    ("PART-", "partitions"),
    ("Q-", "voter changes"),
    ("RPC-", "raft requests"),
    ("SNAP-", "snapshots"),
    ("TOOL-", "formatting"),
    ("TXN-", "transactions"),
];

/// Lines that name the categories whose invariants were skipped, entirely or in part, and refer the user to `details_flag`.
pub fn skip_notes(checks: &Checks, details_flag: &str) -> Vec<String> {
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
