//! `--accept`, and what every command says about the known bugs that it has hit.

use clap::Args;
use engine::judge::{AcceptedBugs, KnownBugsHit, canonical_name};
use invariants::known_failures::findings;
use invariants::{Invariants, LoggedFault};
use releases::{KNOWN_BUGS, harm};
use serde_json::{Value, json};
use terminal::Diagnosis;

const ALL: &str = "all";
const NONE: &str = "none";

/// The option that decides whether a known bug gives exit status 1.
#[derive(Clone, Debug, Default, Args)]
#[non_exhaustive]
pub struct AcceptArgs {
    /// Exit with 0 although these known bugs occur; or `all`, or `none`. Names add to the `accept` lines of a scenario. A bug that
    /// --with injects is never accepted
    #[arg(long, value_name = "NAME,…|all|none", value_delimiter = ',', value_parser = parse_name)]
    pub(crate) accept: Vec<&'static str>,
}

impl AcceptArgs {
    /// The accepted bugs; `None` if the option is not given.
    pub(crate) fn resolve(&self) -> Result<Option<AcceptedBugs>, Diagnosis> {
        resolve(&self.accept)
    }

    /// The option for a printed command, after a space; empty if it is not given.
    pub(crate) fn flag(&self) -> String {
        match self.accept.join(",") {
            names if names.is_empty() => names,
            names => format!(" --accept {names}"),
        }
    }
}

/// Parses one value of `--accept` to its spelling in results.
pub(crate) fn parse_name(text: &str) -> Result<&'static str, String> {
    let text = text.trim();
    let other = [ALL, NONE, upgrade::Hazard::MIN_ISR_OVERRIDDEN.name]
        .into_iter()
        .find(|name| name.eq_ignore_ascii_case(text));
    other.or_else(|| canonical_name(text)).ok_or_else(|| {
        if Invariants::catalogue()
            .iter()
            .any(|(id, ..)| id.eq_ignore_ascii_case(text))
        {
            return "this is an invariant; name the known bug that the run prints as its cause"
                .to_owned();
        }
        let names = findings()
            .map(|(name, _)| name)
            .chain(KNOWN_BUGS.iter().map(|bug| bug.id));
        format!(
            "expected `all`, `none`, or a known bug that a run has printed, such as {}",
            releases::nearest(text, names)
        )
    })
}

/// Whether `name` has the form of a [signature](invariants::signature), which identifies a kind of violation: `INVARIANT/DETAIL`.
pub(crate) fn is_signature(name: &str) -> bool {
    let is_invariant = |id| {
        id == LoggedFault::ID
            || Invariants::catalogue()
                .iter()
                .any(|(known, ..)| *known == id)
    };
    name.split_once('/')
        .is_some_and(|(id, detail)| is_invariant(id) && !detail.is_empty())
        && name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "/-._".contains(c))
}

/// Parses a value of `explore --accept`, which may also be the signature of a failure on jars.
pub(crate) fn parse_name_or_signature(text: &str) -> Result<&'static str, String> {
    if is_signature(text.trim()) {
        return Ok(text.trim().to_owned().leak());
    }
    parse_name(text)
}

/// The bugs that the parsed values of `--accept` select; `None` if there is no value.
pub(crate) fn resolve(names: &[&str]) -> Result<Option<AcceptedBugs>, Diagnosis> {
    if names.iter().any(|name| [ALL, NONE].contains(name))
        && names.iter().any(|name| *name != names[0])
    {
        let error = Diagnosis::new("--accept has `all` or `none` beside another value");
        return Err(error.advice("give only that word, or only the known bugs"));
    }
    Ok((!names.is_empty()).then(|| AcceptedBugs::named(names)))
}

/// The value of the JSON key `known_bugs_hit`.
pub(crate) fn known_bugs_document(bugs: &KnownBugsHit) -> Value {
    bugs.iter()
        .map(|(name, acceptance)| {
            json!({
                "name": name,
                "severity": harm(name).map(|harm| harm.severity.name()),
                "harm": harm(name).map(|harm| harm.sentence),
                "acceptance": acceptance.name(),
            })
        })
        .collect()
}
