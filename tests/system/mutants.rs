//! The invariants must detect every mutant (a deliberately injected bug), and `docs/generated/mutants.md` must list all of them.

use kraftsim_tests::bug_search::read_searches;
use kraftsim_tests::mutants::{RESULTS, page};
use kraftsim_tests::tier;
use rayon::prelude::*;
use releases::Mutant;

use crate::stored::{replay_text, text_of, without_lines};
use crate::support::read_repo_file;

#[test]
fn mutants_md_is_current() {
    let stored = read_repo_file("docs/generated/mutants.md");
    assert!(
        stored == page(&read_searches(RESULTS).unwrap()),
        "docs/generated/mutants.md is not what `mutants` prints; .ci/renew regenerates it"
    );
}

#[test]
fn the_scenario_of_each_mutant_has_its_violations_only_with_the_mutant() {
    tier::sample(16, Mutant::ALL).par_iter().for_each(|mutant| {
        let text = text_of(&format!("mutants/{}", mutant.name()));
        assert!(!replay_text(&text).expected_violations.is_empty(), "{text}");
        if !tier::IS_DEFAULT {
            let control = without_lines(&text, &format!("with {}", mutant.name()));
            _ = replay_text(&without_lines(&control, "expect violation"));
        }
    });
}

#[cfg(feature = "full-tests")]
#[test]
fn no_known_bug_is_blamed_in_the_scenario_of_a_mutant() {
    Mutant::ALL.par_iter().for_each(|mutant| {
        let causes = crate::stored::causes_of(&format!("mutants/{}", mutant.name()));
        let is_new = !causes.is_empty() && causes.iter().all(|(_, bugs)| bugs.is_empty());
        assert!(is_new, "{mutant:?}: {causes:?}");
    });
}

/// So no invariant is redundant.
#[test]
#[cfg(feature = "full-tests")]
fn every_invariant_is_the_only_one_violated_in_the_scenario_of_some_mutant() {
    use std::collections::BTreeSet;

    use kraftsim_tests::bug_search::is_tested_by_mutants;
    use kraftsim_tests::repository::{files, root};

    let mut unseen: BTreeSet<&str> = (invariants::Invariants::catalogue().into_iter())
        .map(|(id, ..)| id)
        .filter(|id| is_tested_by_mutants(id))
        .collect();
    for folder in ["mutants", "invariants"] {
        for path in files(
            &root().join("tests/scenarios/regressions").join(folder),
            &[".scenario"],
        ) {
            let text = std::fs::read_to_string(path).unwrap();
            let judgement = replay_text(&text).judgement;
            let ids = judgement.violations().map(|entry| entry.violation.id);
            let ids: BTreeSet<&str> = ids.filter(|id| is_tested_by_mutants(id)).collect();
            if ids.len() == 1 && text.contains("with MUTANT-") {
                unseen = &unseen - &ids;
            }
        }
    }
    assert_eq!(unseen, BTreeSet::new());
}

/// Repeats the seeds that `docs/generated/mutants.md` reports.
#[cfg(feature = "long-tests")]
mod random_runs {
    use kraftsim_tests::bug_search::read_searches;
    use kraftsim_tests::mutants::{RESULTS, mutant_target, searched_mutants};
    use releases::Mutant;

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
        let mut unfound = Vec::new();
        for mutant in &searched_mutants() {
            let name = mutant.name();
            let Some(hit) = &searches[name].median else {
                unfound.push(name);
                continue;
            };
            assert_eq!(
                mutant_target(*mutant).violated_by(hit),
                hit.invariants,
                "if the random runs have changed, run `cargo xtask seeds`: {name}"
            );
        }
        // Only their stored scenarios detect these.
        unfound.sort_unstable();
        assert_eq!(
            unfound,
            [
                "MUTANT-COMMIT-AFTER-TRUNCATION",
                "MUTANT-CRASH-COUNTS-AS-CLEAN",
                "MUTANT-LOG-DROPPED-BEFORE-DOWNLOAD-IS-SAFE"
            ]
        );
    }
}
