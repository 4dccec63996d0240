//! Says in a few words what a run could have checked and did not. A check without input, such as BRK-1 without a broker, is not listed.

use determinism::escape_unprintable;
use invariants::{Skip, SkipKind};
use itertools::Itertools as _;

use super::{CheckResult, Checks, NotChecked};

/// The number of subjects that a line names.
const MAX_SUBJECTS: usize = 3;

/// The [`stop_warnings`], followed by the [`omission_notes`].
pub fn skip_notes(checks: &Checks, details_flag: &str) -> Vec<String> {
    let warnings = stop_warnings(checks).map(|warning| format!("warning: {warning}"));
    warnings
        .chain(omission_notes(checks, details_flag))
        .collect()
}

/// A warning for each reason why a safety check stopped on the way.
pub fn stop_warnings(checks: &Checks) -> impl Iterator<Item = String> {
    let stopped = checks
        .skipped()
        .filter(|skip| skip.kind() == SkipKind::Stopped);
    stopped.map(|skip| {
        let parts = checks.skipped_parts(skip);
        let first = parts.map(|(_, period)| period.from).min();
        let time = first.map_or(String::new(), |at| format!(" after {at}"));
        let (name, reason) = (describe(checks, skip), skip.reason());
        format!("a safety check stopped{time}: {name}. {reason}")
    })
}

/// Lines that name the omitted checks, and refer the user to `details_flag`.
pub fn omission_notes(checks: &Checks, details_flag: &str) -> Vec<String> {
    let omitted = checks
        .skipped()
        .filter(|skip| skip.kind() == SkipKind::Omitted);
    let omitted = omitted.map(|skip| describe(checks, skip)).join("; ");
    let mut lines = Vec::new();
    if !omitted.is_empty() {
        lines.push(format!("not checked: {omitted} (see {details_flag})"));
    }
    let needs_strict = CheckResult::NotChecked(NotChecked::NotStrict);
    if checks.results().values().contains(&needs_strict) {
        lines.push("some invariants are checked only in scenarios and searches".to_owned());
    }
    lines
}

/// The name of a skip, which `kraftsim explain` accepts, and its first subjects.
fn describe(checks: &Checks, skip: Skip) -> String {
    let mut subjects = checks
        .skipped_parts(skip)
        .map(|(subject, _)| escape_unprintable(&subject.to_string()).into_owned());
    let first: Vec<String> = subjects.by_ref().take(MAX_SUBJECTS).collect();
    match (first.join(", "), subjects.count()) {
        (first, _) if first.is_empty() => skip.name().to_owned(),
        (first, 0) => format!("{} for {first}", skip.name()),
        (first, rest) => format!("{} for {first} and {rest} more", skip.name()),
    }
}

#[cfg(test)]
mod tests {
    use determinism::Time;
    use invariants::{Invariants, Subject};
    use records::NodeId;

    use super::*;

    #[test]
    fn only_omitted_and_stopped_checks_are_printed() {
        let mut invariants = Invariants::strict();
        let mut notes_after = |skip, node| {
            invariants.skip_once(Time::from_secs(2), skip, Subject::Node(NodeId(node)));
            skip_notes(&Checks::of(&invariants.check_summary()), "--json")
        };
        assert_eq!(notes_after(Skip::StableLeader, 1), [""; 0]);
        assert_eq!(
            notes_after(Skip::RealNode, 3),
            ["not checked: CB-2/real-node for node 3 (see --json)"]
        );
        let notes = notes_after(Skip::UnknownEffect, 2);
        assert!(
            notes[0].starts_with("warning: a safety check stopped after 2"),
            "{notes:?}"
        );
        assert!(
            notes[0].contains("SNAP-3/unknown-effect for node 2."),
            "{notes:?}"
        );
    }
}
