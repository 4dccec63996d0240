//! The stored results of a campaign as JSON. A key that `explore` has too means the same here.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::stored::Stored;
use crate::command::explore::meaning::NO_INVARIANT;
use crate::command::explore::{coverage, document};
use crate::printing::joined;
use crate::verdict::BatchDocument;

/// `others` are the campaigns of the files that do not belong to this one.
pub(super) fn of(stored: &Stored, others: &[Stored]) -> Value {
    // The verdict on all files is among the keys of every command, so only a foreign campaign needs its own.
    let foreign = others
        .iter()
        .map(|other| campaign(other, json!(BatchDocument::of(&other.batch())), &[]));
    campaign(stored, Value::Null, &foreign.collect::<Vec<_>>())
}

fn campaign(stored: &Stored, verdict: Value, foreign: &[Value]) -> Value {
    let (file, summary) = (&stored.merged.file, &stored.merged.file.summary);
    let judged = summary
        .seed_count()
        .saturating_sub(summary.pending.len() as u64);
    let origin = json!({
        "stored_by": stored.merged.writers,
        "revision": file.revision.map(u64::from).or(stored.option("revision").as_u64()),
        "profile": stored.option("profile"),
        "options": file.options,
        "seeds": file.seeds,
        "ran": summary.seed_count(),
        "incomplete": stored.gaps(),
    });
    let failures = json!({
        "passed_count": judged.saturating_sub(summary.failed),
        "failed": summary.failed,
        "new": summary.new,
        "violations": document::seeds_by_invariant(summary),
        "distinct": distinct(stored),
        "failures": summary.failures,
        "pending": summary.pending,
        "logged_faults": summary.logged_faults.values().collect::<Vec<_>>(),
        "excused": document::seed_counts(summary.excused.iter()),
    });
    let totals = json!({
        "rules_not_consulted": summary.without_effect,
        "path_results": {
            "ends": summary.ends,
            "causes": summary.causes,
            "new": summary.new_paths,
            "outcomes": summary.classifications,
            "events": summary.path_events,
            "transitions": summary.transitions,
        },
        "coverage": coverage::document(summary, &BTreeSet::new()),
        "events": summary.events,
        "messages": summary.messages,
        "faults": summary.faults,
        "simulated_us": summary.simulated_us,
        "hash": format!("{:016x}", summary.hash()),
        "foreign": foreign,
    });
    joined([origin, verdict, failures, document::checks(summary), totals])
}

fn distinct(stored: &Stored) -> Value {
    let of_seeds = stored.merged.file.summary.distinct.iter().map(|failure| {
        json!({
            "id": failure.violation.id,
            "symptom": failure.violation.symptom,
            "seeds": failure.count,
            "first_seeds": failure.seeds,
            "known_bugs": failure.violation.known_bugs,
            "violation": failure.violation,
            "command": stored.repeat_command(failure.earliest),
        })
    });
    let of_paths = stored.failed_paths().into_iter().map(|group| {
        json!({
            "id": group.invariant().unwrap_or(NO_INVARIANT),
            "symptom": group.failure.and_then(|failure| failure.symptom.as_deref()),
            "seeds": group.seeds,
            "first_seeds": [group.first_seed],
            "known_bugs": group.causes,
            "violation": null,
            "command": stored.repeat_command(group.first_seed),
        })
    });
    of_seeds.chain(of_paths).collect()
}
