//! Tests `simulations/museum`, which holds scenarios that reproduce known Kafka bugs. `docs/generated/known-bugs.md` must
//! list exactly those scenarios.

use std::collections::BTreeSet;
use std::fs;

use kraftsim_tests::bug_search::{Hit, read_searches};
use kraftsim_tests::museum::{RESULTS, check_reproduction, page, search_target};
use kraftsim_tests::repository;
use search::{Failure, Signature};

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

/// Bugs within the fault model that have no recorded failing seed. A test fails if random runs stop finding any bug not listed here.
const BUGS_WITHOUT_SEED: &str =
    "PARTITION-COUNT-OVERFLOW KAFKA-13966 KAFKA-14275 KAFKA-17030 KAFKA-17973 KAFKA-18907 KAFKA-20914 KAFKA-21234 LATE-REGISTRATION
    OLD-LEADER-ADDRESS REFUSED-UPGRADE TIMED-OUT-REMOVAL UNSYNCED-BOOTSTRAP";

/// Whether `hit`, a recorded failing seed, stalls the quorum. Attributing a stall is slow, because each rerun lasts until the time limit.
fn is_stall(hit: &Hit) -> bool {
    hit.invariants.iter().any(|id| id == "LIVE-1")
}

/// Every seed must fail as recorded. Attributing a failure to its bug takes many reruns, so only `.ci/long` does it for all seeds.
#[test]
#[cfg(feature = "full-tests")]
fn the_recorded_seeds_still_find_their_bugs() {
    let searches = read_searches(RESULTS).unwrap();
    let (mut bugs_without_seed, mut errors) = (BTreeSet::new(), Vec::new());
    for (index, bug) in releases::KNOWN_BUGS.iter().enumerate() {
        let Some(hit) = searches
            .get(bug.id)
            .and_then(|search| search.median.as_ref())
        else {
            let is_searched =
                !bug.is_outside_fault_model() && !bug.has(releases::BugProperty::ComesWithRule);
            bugs_without_seed.extend(is_searched.then_some(bug.id));
            continue;
        };
        if !(cfg!(feature = "long-tests") || index % 8 == 0 && !is_stall(hit)) {
            if search_target(bug).violated_by(hit) != hit.invariants {
                errors.push(format!(
                    "{}, {hit:?}: other invariants are violated",
                    bug.id
                ));
            }
            continue;
        }
        let failures = search_target(bug).triage(hit);
        let has_same_invariants = failures
            .iter()
            .map(|(failure, _)| failure.id)
            .eq(&hit.invariants);
        let is_attributed = |(failure, causes): &(Failure, Vec<&str>)| match bug.id {
            // Under other schedules these seeds time out even without the bug, so attribution fails and only the symptom is checked.
            "KAFKA-12181" | "KAFKA-14145" | "KAFKA-19354" | "KAFKA-20247" => {
                Signature::of(bug).matches(failure)
            }
            id => causes.contains(&id),
        };
        if !has_same_invariants || !failures.iter().all(is_attributed) {
            errors.push(format!("{}, {hit:?}: {failures:?}", bug.id));
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
    assert_eq!(
        bugs_without_seed,
        BUGS_WITHOUT_SEED.split_whitespace().collect()
    );
}
