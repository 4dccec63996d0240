//! Tests `simulations/museum`, which holds scenarios that reproduce known Kafka bugs. `docs/generated/known-bugs.md` must
//! list exactly those scenarios.

use std::collections::BTreeSet;
use std::fs;

use kraftsim_tests::bug_search::read_searches;
use kraftsim_tests::museum::{RESULTS, check_reproduction, page};
use kraftsim_tests::repository;

fn code_spans(page: &str) -> impl Iterator<Item = &str> {
    page.split('`').skip(1).step_by(2)
}

#[test]
fn the_doc_and_the_folder_have_the_same_scenarios() {
    let root = repository::root();
    let page = fs::read_to_string(root.join("docs/generated/known-bugs.md")).unwrap();
    let documented_names: BTreeSet<&str> = code_spans(&page)
        .filter_map(|name| name.strip_prefix("museum/"))
        .filter(|name| !name.is_empty())
        .collect();
    let paths = repository::files(&root.join("simulations/museum"), &[".scenario"]);
    let file_names: BTreeSet<&str> = paths
        .iter()
        .filter_map(|path| path.file_name()?.to_str())
        .collect();
    assert_eq!(documented_names, file_names);
}

#[test]
fn every_path_that_the_doc_cites_exists() {
    let root = repository::root();
    let page = fs::read_to_string(root.join("docs/generated/known-bugs.md")).unwrap();
    let is_path =
        |name: &&str| name.contains('/') && name.contains('.') && !name.starts_with("museum/");
    for name in code_spans(&page).filter(is_path) {
        let path = match name.strip_suffix(".scenario") {
            Some(_) => root.join("simulations").join(name),
            None => root.join(name),
        };
        assert!(
            path.is_file(),
            "docs/generated/known-bugs.md: there is no {}",
            path.display()
        );
    }
}

#[test]
fn the_bug_table_is_current() {
    let root = repository::root();
    let stored_page = fs::read_to_string(root.join("docs/generated/known-bugs.md")).unwrap();
    assert!(
        stored_page == page(&stored_page, &read_searches(RESULTS).unwrap()),
        "docs/generated/known-bugs.md is not what `museum` prints; .ci/renew regenerates it"
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn every_scenario_reproduces_its_bug_and_passes_without_it() {
    let root = repository::root();
    let errors: Vec<String> = releases::KNOWN_BUGS
        .iter()
        .filter_map(|bug| {
            Some(format!(
                "{}: {}",
                bug.id,
                check_reproduction(bug, &root).err()?
            ))
        })
        .collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

/// Bugs that a search has missed. A test fails if random runs stop finding any other.
#[cfg(feature = "full-tests")]
const BUGS_WITHOUT_SEED: &str =
    "KAFKA-13966 KAFKA-14275 KAFKA-17030 KAFKA-17973 KAFKA-18907 KAFKA-20914 LATE-REGISTRATION
    OLD-LEADER-ADDRESS REFUSED-UPGRADE TIMED-OUT-REMOVAL";

/// A museum scenario can show a bug by its effect alone. Then one in `tests/scenarios/regressions/known-bugs` shows that a check notices it.
#[test]
#[cfg(feature = "full-tests")]
fn every_bug_that_random_runs_find_has_a_scenario_in_which_it_violates_an_invariant() {
    use crate::stored::{replay_text, without_lines};
    use crate::support::{outcome_of, read_repo_file};

    let searches = read_searches(RESULTS).unwrap();
    let mut bugs_without_seed = BTreeSet::new();
    for bug in releases::KNOWN_BUGS {
        let id = bug.id;
        if searches
            .get(id)
            .is_none_or(|search| search.median.is_none())
        {
            let is_searched = searches.contains_key(id);
            bugs_without_seed.extend(is_searched.then_some(id));
            continue;
        }
        let path = format!("tests/scenarios/regressions/known-bugs/{id}.scenario");
        let Ok(text) = fs::read_to_string(repository::root().join(path)) else {
            let text = read_repo_file(bug.scenario.expect(id));
            assert!(text.contains("\nexpect violation "), "{id}");
            continue;
        };
        let expected = replay_text(&text).expected_violations;
        assert!(!expected.is_empty(), "{id}");
        let fixed = without_lines(&text, "expect violation")
            .replace(&format!("with {id}\n"), &format!("without {id}\n"))
            .replace("\nwithout ", "\ntry without ");
        assert_eq!(outcome_of(&fixed).violations, [], "{id}");
    }
    let known: BTreeSet<&str> = BUGS_WITHOUT_SEED.split_whitespace().collect();
    assert_eq!(bugs_without_seed, known);
}

#[test]
#[cfg(feature = "long-tests")]
fn the_recorded_seeds_still_find_their_bugs() {
    use invariants::known_failures::KnownFailure;
    use kraftsim_tests::museum::search_target;
    use search::Failure;

    let (searches, mut errors) = (read_searches(RESULTS).unwrap(), Vec::new());
    for bug in releases::KNOWN_BUGS {
        let Some(hit) = searches
            .get(bug.id)
            .and_then(|search| search.median.as_ref())
        else {
            continue;
        };
        let failures = search_target(bug).triage(hit);
        let is_attributed = |(failure, causes): &(Failure, Vec<&str>)| match bug.id {
            // Under other schedules these seeds time out even without the bug, so attribution fails and only the symptom is checked.
            "KAFKA-12181" | "KAFKA-13104" | "KAFKA-14145" | "KAFKA-16144" | "KAFKA-19354"
            | "KAFKA-20247" => KnownFailure::of(bug).is_some_and(|row| failure.matches_known(row)),
            id => causes.contains(&id),
        };
        if !search_target(bug).fails_as_recorded(hit) || !failures.iter().all(is_attributed) {
            errors.push(format!("{}, {hit:?}: {failures:?}", bug.id));
        }
    }
    let advice = "if the random runs have changed, run `cargo xtask seeds`";
    assert!(errors.is_empty(), "{advice}\n{}", errors.join("\n"));
}
