//! Parses `--accept`, which lists the failure causes that do not fail a campaign.

use campaign::AcceptedBugs;
use invariants::known_failures::findings;
use releases::{KNOWN_BUGS, KnownBug};

const ALL: &str = "all";
const NONE: &str = "none";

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

/// Parses a value of `--accept` to its canonical spelling: a signature, a known bug, a finding (a Kafka failure for which the model
/// has no fix), `all` or `none`.
pub(super) fn parse_cause(text: &str) -> Result<&'static str, String> {
    let finding_names = || findings().map(|(name, _)| name);
    let mut other_names = finding_names()
        .chain(invariants::bugs_of_real_nodes())
        .chain([upgrade::Hazard::MIN_ISR_OVERRIDDEN.name, ALL, NONE]);
    let text = text.trim();
    if is_signature(text) {
        return Ok(text.to_owned().leak());
    }
    let exact_match = other_names.find(|name| name.eq_ignore_ascii_case(text));
    exact_match
        .or(KnownBug::named(text).ok().map(|bug| bug.id))
        .ok_or_else(|| {
            let names = finding_names().chain(KNOWN_BUGS.iter().map(|bug| bug.id));
            let nearest = releases::nearest(text, names);
            format!(
                "expected `all`, `none`, or a known bug or signature \
                 that explore has printed, such as {nearest}"
            )
        })
}

/// The causes that the values of `--accept` select; `None` if the option is not given. A list is exact unless it
/// `may_be_old`, so that it could not name what kraftsim 0.1.3 overlooked.
pub(super) fn policy(
    names: &[&str],
    may_be_old: bool,
) -> Result<Option<AcceptedBugs>, terminal::Diagnosis> {
    let set = names.iter().map(|name| (*name).to_owned()).collect();
    Ok(Some(match names {
        [] => return Ok(None),
        [ALL] => AcceptedBugs::All,
        [NONE] => AcceptedBugs::Only([].into()),
        _ if names.contains(&ALL) || names.contains(&NONE) => {
            let message = "--accept has `all` or `none` beside another value";
            return Err(
                terminal::Diagnosis::new(message).advice("give only that word, or only the causes")
            );
        }
        _ if may_be_old => AcceptedBugs::Only(set),
        _ => AcceptedBugs::Exactly(set),
    }))
}
