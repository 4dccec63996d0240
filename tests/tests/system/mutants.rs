//! Random runs must find the mutants (deliberately injected bugs), and `docs/generated/mutants.md` must list all of them.

use kraftsim_tests::bug_search::{is_tested_by_mutants, read_searches};
use kraftsim_tests::mutants::{RESULTS, caught_only_by, mutant_target, page, searched_mutants};
use releases::Mutant;
use simulator::invariants::Invariants;

use crate::support::read_repo_file;

#[test]
fn mutants_md_is_current() {
    let stored = read_repo_file("docs/generated/mutants.md");
    assert!(
        stored == page(&read_searches(RESULTS).unwrap()),
        "docs/generated/mutants.md is not what `mutants` prints; .ci/renew regenerates it"
    );
}

/// Searches a single seed range, so `median` is the first hit (a seed that violates an invariant) of that range.
#[test]
fn selected_mutants_are_detected_within_a_few_seeds() {
    for (mutant, invariant) in [
        (Mutant::VoteNotStored, "DUR-2"),
        (Mutant::EpochNotStored, "DUR-2"),
        (Mutant::CommittedWithoutMajority, "LOG-3"),
    ] {
        let hit = mutant_target(mutant).search(None, 1, 20).median.unwrap();
        assert_eq!(hit.invariants[0], invariant, "{}", mutant.name());
    }
}

#[test]
fn every_mutant_fails_as_recorded() {
    let searches = read_searches(RESULTS).unwrap();
    for mutant in &searched_mutants() {
        let name = mutant.name();
        let hit = searches[name].median.as_ref().expect(name);
        assert_eq!(
            mutant_target(*mutant).violated_by(hit),
            hit.invariants,
            "if the random runs have changed, run `mutants --search 10000 --only {name}`"
        );
    }
}

#[test]
fn every_invariant_is_the_only_one_violated_in_some_run() {
    let searches = read_searches(RESULTS).unwrap();
    for (id, ..) in Invariants::catalogue()
        .into_iter()
        .filter(|(id, ..)| is_tested_by_mutants(id))
    {
        let (mutant, hit) = caught_only_by(id, &searches).expect(id);
        assert_eq!(
            mutant_target(mutant).violated_by(hit),
            [id],
            "{}",
            mutant.name()
        );
    }
}
