//! Describes the causes of a violation.

use invariants::{ExitJustification, Violation};

/// Describes the known bugs or the finding to which a violation is attributed.
pub fn describe_causes<S: std::borrow::Borrow<str>>(causes: &[S]) -> String {
    match causes {
        [] => "no known bug".to_owned(),
        causes => format!("this is {}", causes.join(", ")),
    }
}

/// Like [`describe_causes`], but an exit that Kafka makes by design gets its reason, because it cannot be a new bug.
pub fn describe_causes_of(violation: &Violation, causes: &[&str]) -> String {
    match explain_exit(violation) {
        Some(explanation) if causes.is_empty() => explanation.to_owned(),
        _ => describe_causes(causes),
    }
}

/// Why Kafka exits here by design; `None` if the violation is no such exit.
pub fn explain_exit(violation: &Violation) -> Option<&'static str> {
    let justified = violation
        .breach
        .exit_justification()
        .map(ExitJustification::explanation);
    justified.or_else(|| invariants::documented_exit(violation.breach.exit_reason()?))
}
