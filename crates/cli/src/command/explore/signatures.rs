//! The values of `--accept` that only `explore` has: the signatures of failures on jars.

/// Whether `name` has the form of a [signature](invariants::signature), which identifies a kind of violation: `INVARIANT/DETAIL`.
pub(super) fn is_signature(name: &str) -> bool {
    let is_invariant = |id| {
        id == invariants::LoggedFault::ID
            || invariants::Invariants::catalogue()
                .iter()
                .any(|(known, ..)| *known == id)
    };
    name.split_once('/')
        .is_some_and(|(id, detail)| is_invariant(id) && !detail.is_empty())
        && name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "/-._".contains(c))
}

/// Parses a value of `--accept`, which may also be a signature.
pub(super) fn parse_cause(text: &str) -> Result<&'static str, String> {
    if is_signature(text.trim()) {
        return Ok(text.trim().to_owned().leak());
    }
    crate::accept::parse_name(text)
}
