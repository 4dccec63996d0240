//! The names that `--accept` takes, and those that the user has given.

use std::collections::BTreeSet;

use engine::judge::{Acceptance, AcceptedBugs, canonical_name};
use releases::{KNOWN_BUGS, Rules};

use crate::Plan;
use crate::diagnose::{Cause, Finding};

pub(super) const STATIC_QUORUM_TICKET: &str = "KAFKA-21426";
pub(super) const LEFTOVER_TICKET: &str = "KAFKA-20295";

/// The names of the problems, apart from those of findings and known bugs.
const NAMES: &str = "all-logs-torn assumption blocking-registration broker-error broker-outage brokers-down damage degraded \
    dynamic-quorum entry-point-exits fenced-brokers harmful-start ignored-property leftover-registration loss majority-behind \
    messages-lost messages-possibly-lost min-isr-raised missing-log-end no-broker no-controller no-effect no-metadata-version \
    no-volume nodes-down not-compared offline-now old-brokers partitions-stay-unavailable partitions-unavailable possible-loss \
    quorum-unavailable refused removed-configs replaced-container roll-stopped stranded-partitions torn-tail unknown-logs \
    unknown-replicas unstable voter-not-given";

pub(super) fn warning_name(cause: Cause) -> String {
    format!("{}-warning", cause.name())
}

fn problem_names() -> impl Iterator<Item = String> {
    let fixed = NAMES.split_whitespace().chain(Finding::HARMS);
    let fixed = fixed.chain([STATIC_QUORUM_TICKET, LEFTOVER_TICKET]);
    let fixed = fixed.chain(Cause::all().map(Cause::name));
    fixed
        .map(str::to_owned)
        .chain(Cause::all().map(warning_name))
}

/// Why the values of `--accept` are refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AcceptError {
    #[error("`{name}` is neither a known bug nor a problem of a rehearsal")]
    Unknown { name: String, nearest: String },
    #[error("`none` stands beside another value")]
    NoneBesideName,
}

/// The known bugs and the problems that do not fail a rehearsal. The default accepts nothing.
#[derive(Clone, Debug, Default)]
pub struct Accepted {
    has_all_bugs: bool,
    bugs: BTreeSet<String>,
    problems: BTreeSet<String>,
}

impl Accepted {
    /// Reads names in any letter case. `all` stands for every known bug, and `none` for nothing.
    pub fn named(names: &[impl AsRef<str>]) -> Result<Self, AcceptError> {
        let mut accepted = Accepted::default();
        let names = || names.iter().map(|name| name.as_ref().trim());
        let is_none = |name: &str| name.eq_ignore_ascii_case("none");
        if names().any(is_none) {
            let is_alone = names().all(is_none);
            return is_alone
                .ok_or(AcceptError::NoneBesideName)
                .map(|()| accepted);
        }
        for name in names() {
            if name.eq_ignore_ascii_case("all") {
                accepted.has_all_bugs = true;
            } else if let Some(problem) =
                problem_names().find(|known| known.eq_ignore_ascii_case(name))
            {
                accepted.problems.insert(problem);
            } else if let Some(bug) = canonical_name(name) {
                accepted.bugs.insert(bug.to_owned());
            } else {
                let problems: Vec<String> = problem_names().collect();
                let all = problems.iter().map(String::as_str);
                let all = all.chain(KNOWN_BUGS.iter().map(|bug| bug.id));
                let longer = all.clone().find(|other| other.starts_with(name));
                let nearest = longer.unwrap_or_else(|| releases::nearest(name, all));
                return Err(AcceptError::Unknown {
                    name: name.to_owned(),
                    nearest: nearest.to_owned(),
                });
            }
        }
        Ok(accepted)
    }

    /// Whether `all` was among the names.
    pub fn has_all_bugs(&self) -> bool {
        self.has_all_bugs
    }

    pub(super) fn has_bugs(&self) -> bool {
        self.has_all_bugs || !self.bugs.is_empty()
    }

    /// Whether a known bug fails the runs of `plan`.
    pub(crate) fn acceptance(&self, plan: &Plan, bug: &str) -> Acceptance {
        let mut injected = plan.bug_overrides.with.iter();
        if injected.any(|name| Rules::known_bug(name) == Ok(bug)) {
            Acceptance::Injected
        } else if self.has_all_bugs || AcceptedBugs::named(&self.bugs).names(bug) {
            Acceptance::Explicitly
        } else {
            Acceptance::NotAccepted
        }
    }

    pub(super) fn has_name(&self, problem: &str) -> bool {
        self.problems.contains(problem)
    }

    /// The names that accept none of the problems and known bugs that have `occurred`.
    pub(super) fn unused(&self, occurred: &BTreeSet<String>) -> Vec<&str> {
        let is_hit = |bug: &&String| {
            let only = AcceptedBugs::named([bug]);
            occurred.iter().any(|name| only.names(name))
        };
        let bugs = self.bugs.iter().filter(|bug| !is_hit(bug));
        let problems = self.problems.iter();
        let problems = problems.filter(|name| !occurred.contains(*name));
        bugs.chain(problems).map(String::as_str).collect()
    }
}
