//! Formats the result of each invariant check as text and as JSON.

use std::collections::{BTreeMap, BTreeSet};

use engine::judge::{CheckResult, Checks, omission_notes, stop_warnings};
use invariants::{Period, Subject};
use serde::Serialize;
use viewer::summary::Block;

use crate::output::strings;

#[derive(Default, Serialize)]
pub(crate) struct Check {
    result: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    causes: Option<BTreeSet<Vec<&'static str>>>,
    /// Why the invariant was skipped, entirely or in part.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reasons: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    skipped: Vec<SkippedPart>,
}

/// A part that a check has left out. Without a subject and times, it is a part of the run that is not described further.
#[derive(Serialize)]
struct SkippedPart {
    name: &'static str,
    kind: &'static str,
    subject: Option<String>,
    from_us: Option<u64>,
    until_us: Option<u64>,
    count: Option<u64>,
}

fn skipped_parts(checks: &Checks, id: &str) -> Vec<SkippedPart> {
    let mut all = Vec::new();
    for skip in checks
        .skipped()
        .filter(|skip| skip.invariants().contains(&id))
    {
        let part = |found: Option<(&Subject, Period)>| SkippedPart {
            name: skip.name(),
            kind: skip.kind().name(),
            subject: found.map(|(subject, _)| subject.to_string()),
            from_us: found.map(|(_, period)| period.from.as_micros()),
            until_us: found.and_then(|(_, period)| Some(period.until?.as_micros())),
            count: checks.skip_count(skip, found.map(|(subject, _)| subject)),
        };
        let mut parts = checks.skipped_parts(skip);
        all.push(part(parts.next()));
        all.extend(parts.map(Some).map(part));
    }
    all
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
    let check = |(id, result): (&'static str, CheckResult)| {
        let skipped = skipped_parts(checks, id);
        (
            id,
            Check {
                skipped,
                ..result.into()
            },
        )
    };
    results.map(check).collect()
}

/// A warning for each safety check that has stopped, and the other omissions as details.
pub(crate) fn skip_blocks(checks: &Checks) -> impl Iterator<Item = Block> {
    let omissions = omission_notes(checks, "--json")
        .into_iter()
        .map(Block::text);
    let omissions = Block::details("what was not checked", omissions);
    stop_warnings(checks).map(Block::warning).chain([omissions])
}
