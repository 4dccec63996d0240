//! Formats the result of each invariant check as text and as JSON.

use engine::judge::{CheckResult, Checks, omission_notes, stop_warnings};
use invariants::{Period, Subject};
use output::Block;
use serde_json::{Value, json};

use crate::printing::{strings, without_empty};

/// The parts that a check has left out. One without a subject and times is a part of the run that is not described further.
fn skipped_parts(checks: &Checks, id: &str) -> Vec<Value> {
    let mut all = Vec::new();
    for skip in checks
        .skipped()
        .filter(|skip| skip.invariants().contains(&id))
    {
        let part = |found: Option<(&Subject, Period)>| {
            json!({
                "name": skip.name(),
                "kind": skip.kind().name(),
                "subject": found.map(|(subject, _)| subject.to_string()),
                "from_us": found.map(|(_, period)| period.from.as_micros()),
                "until_us": found.and_then(|(_, period)| Some(period.until?.as_micros())),
                "count": checks.skip_count(skip, found.map(|(subject, _)| subject)),
            })
        };
        let mut parts = checks.skipped_parts(skip);
        all.push(part(parts.next()));
        all.extend(parts.map(Some).map(part));
    }
    all
}

/// The value of the key `checks` in JSON output: the result of each invariant, by its id.
pub(crate) fn document(checks: &Checks) -> Value {
    let entries = checks.results().into_iter().map(|(id, result)| {
        // `reasons` says why the invariant was skipped, entirely or in part.
        let mut check = match result {
            CheckResult::Passed { skipped } => {
                let reasons = strings(skipped.iter().map(|skip| skip.reason()));
                json!({ "result": "passed", "reasons": reasons })
            }
            CheckResult::Violated { status, causes } => {
                json!({ "result": status.name(), "causes": causes })
            }
            CheckResult::NotChecked(reason) => {
                json!({ "result": "not-checked", "reasons": [reason.to_string()] })
            }
            _ => json!({ "result": "not-checked" }),
        };
        check["skipped"] = skipped_parts(checks, id).into();
        (id, without_empty(check, &["reasons", "skipped"]))
    });
    entries.collect()
}

/// A warning for each safety check that has stopped, and the other omissions as details.
pub(crate) fn skip_blocks(checks: &Checks) -> impl Iterator<Item = Block> {
    let omissions = omission_notes(checks, "--json")
        .into_iter()
        .map(Block::text);
    let omissions = Block::details("what was not checked", omissions);
    stop_warnings(checks).map(Block::warning).chain([omissions])
}
