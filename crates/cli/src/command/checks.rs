//! The result of each invariant as text and as JSON, alike in every command.

use std::collections::BTreeSet;
use std::io;

use engine::judge::{CheckResult, Checks};
use serde::Serialize;
use serde_json::{Value, json};
use terminal::Console;
use terminal::console::Tone;

#[derive(Default, Serialize)]
struct Check {
    result: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    causes: Option<BTreeSet<Vec<&'static str>>>,
    /// Why it was not checked, or only in part.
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
                check
                    .reasons
                    .extend(skipped.iter().map(|skip| skip.reason().to_owned()));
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

/// The value of the key `checks`.
pub(crate) fn document(checks: &Checks) -> Value {
    let results = checks.results().into_iter();
    results
        .map(|(id, result)| (id, json!(Check::from(result))))
        .collect()
}

/// Prints the invariants about which the runs say nothing, or not everything.
pub(crate) fn print_gaps(console: &mut Console, checks: &Checks) -> io::Result<()> {
    let gaps = checks.gaps();
    gaps.iter()
        .try_for_each(|gap| writeln!(console.out, "{}", console.paint(Tone::Faint, gap)))
}
