//! The serializable form of [`Checks`], with owned strings instead of `&'static str`.

use std::collections::BTreeSet;

use engine::judge::{CheckResult, Checks, FailureKey, Status};
use invariants::{CheckSummary, Invariants, Skip};
use serde::{Deserialize, Serialize};

/// Which invariants were checked and violated in one or more seeds. Older shard files lack this data, and get the empty default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredChecks {
    is_strict: bool,
    checked: BTreeSet<String>,
    /// The violations that do not fail the campaign, each as its invariant id and its known causes. `failed` has those that do.
    accepted: BTreeSet<(String, Vec<String>)>,
    failed: BTreeSet<(String, Vec<String>)>,
}

impl StoredChecks {
    pub(crate) fn of(checks: &Checks) -> Self {
        let mut stored = StoredChecks {
            is_strict: checks.is_strict(),
            ..StoredChecks::default()
        };
        for id in checks.checked() {
            stored.checked.insert(id.to_owned());
            if let CheckResult::Violated { status, causes } = checks.result(id) {
                let violations = if status == Status::Failed {
                    &mut stored.failed
                } else {
                    &mut stored.accepted
                };
                for causes in causes {
                    violations
                        .insert((id.to_owned(), causes.into_iter().map(Into::into).collect()));
                }
            }
        }
        stored
    }

    /// Marks the invariants `ids` as failed, and the violations of all other invariants as accepted.
    pub(crate) fn accept_all_except<'a>(&mut self, ids: impl IntoIterator<Item = &'a String>) {
        self.accepted.append(&mut self.failed);
        self.failed
            .extend(ids.into_iter().map(|id| (id.clone(), Vec::new())));
    }

    pub(crate) fn fail(&mut self, key: &FailureKey) {
        self.failed
            .extend(key.invariant.clone().map(|id| (id, key.names())));
    }

    pub(crate) fn merge(&mut self, other: StoredChecks) {
        self.is_strict |= other.is_strict;
        self.checked.extend(other.checked);
        self.accepted.extend(other.accepted);
        self.failed.extend(other.failed);
    }

    /// Rebuilds the [`Checks`]. `failed` (invariant ids with known causes) and `is_skipped` come from the summary, which all shards store.
    pub(crate) fn to_checks<'a>(
        &'a self,
        failed: impl Iterator<Item = (&'a String, &'a Vec<String>)>,
        is_skipped: impl Fn(Skip) -> bool,
    ) -> Checks {
        let invariants = Invariants::catalogue().into_iter().map(|(id, ..)| id);
        let names: BTreeSet<&'static str> = invariants.chain(invariants::bug_names()).collect();
        let intern = |name: &String| names.get(name.as_str()).copied();
        let mut check_details = CheckSummary::default();
        check_details.is_strict = self.is_strict;
        check_details
            .checked
            .extend(self.checked.iter().filter_map(intern));
        check_details
            .skipped
            .extend(Skip::ALL.iter().filter(|skip| is_skipped(**skip)));
        let mut checks = Checks::of(&check_details);
        let stored = [
            (&self.failed, Status::Failed),
            (&self.accepted, Status::Accepted),
        ]
        .into_iter()
        .flat_map(|(set, status)| set.iter().map(move |(id, causes)| (id, causes, status)));
        let failed = failed.map(|(id, causes)| (id, causes, Status::Failed));
        for (id, causes, status) in failed.chain(stored) {
            if let Some(id) = intern(id) {
                let causes = causes.iter().filter_map(intern).collect();
                checks.add_violated(id, status, [causes].into());
            }
        }
        checks
    }
}

#[test]
fn a_bug_of_real_nodes_stays_the_cause_of_its_violation() {
    let mut checks = Checks::default();
    let causes = invariants::bugs_of_real_nodes().collect();
    checks.add_violated("LIN-3", Status::Accepted, [causes].into());
    let stored = StoredChecks::of(&checks);
    let restored = stored.to_checks(std::iter::empty(), |_| false);
    assert_eq!(StoredChecks::of(&restored), stored);
}
