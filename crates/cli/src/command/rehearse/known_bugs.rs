//! What `rehearse` and `diagnose` say about the known bugs that their runs have hit.

use engine::judge::Acceptance;
use rehearse::verdict::Verdict;

use crate::accept::known_bug_lines;

const HOW_TO_REJECT: &str = "  --require decides what is accepted: with rehearse --require no-known-bug, every known bug fails";

/// One line for each bug with its harm, and the option that decides if one was accepted.
pub(super) fn lines(verdict: &Verdict) -> Vec<String> {
    let bugs = verdict.known_bugs();
    let mut lines = known_bug_lines(&bugs);
    // The lines after the bugs are about --accept, which these commands do not have.
    lines.truncate(bugs.iter().count());
    if bugs
        .iter()
        .any(|(_, acceptance)| acceptance == Acceptance::ByDefault)
    {
        lines.push(HOW_TO_REJECT.to_owned());
    }
    lines
}
