//! Formats the result of each invariant check as text and as JSON.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

pub(crate) use engine::judge::skip_notes;
use engine::judge::{CheckResult, Checks};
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

/// Prints the [`skip_notes`] for a command that has no `--verbose` option, and therefore refers to `--json`.
pub(crate) fn print_skip_notes(console: &mut Console, checks: &Checks) -> io::Result<()> {
    skip_notes(checks, "--json")
        .iter()
        .try_for_each(|note| print_line(console, Tone::Faint, note))
}

/// Prints the known bugs that a search has accepted.
pub(crate) fn print_accepted(console: &mut Console, checks: &Checks) -> io::Result<()> {
    for (id, result) in checks.results() {
        if let CheckResult::Violated {
            status: engine::judge::Status::Accepted,
            causes,
        } = result
        {
            let causes = engine::judge::describe_causes(&Vec::from_iter(causes).concat());
            print_line(
                console,
                Tone::Warning,
                &format!("accepted: some runs violate {id}; {causes}"),
            )?;
        }
    }
    Ok(())
}
