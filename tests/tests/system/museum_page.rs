//! `docs/museum.md` must name all scenarios of the museum, and no others. Each scenario must show its bug.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::collections::BTreeSet;
use std::fs;

use kraftsim_tests::bug_search::read_searches;
use kraftsim_tests::museum::{RESULTS, in_a_release, page, shows};
use kraftsim_tests::repository;

/// The texts between backquotes.
fn quoted(page: &str) -> impl Iterator<Item = &str> {
    page.split('`').skip(1).step_by(2)
}

#[test]
fn the_page_and_the_folder_name_the_same_scenarios() {
    let root = repository::root();
    let page = fs::read_to_string(root.join("docs/museum.md")).unwrap();
    let named: BTreeSet<&str> = quoted(&page)
        .filter_map(|name| name.strip_prefix("museum/"))
        .filter(|name| !name.is_empty())
        .collect();
    let paths = repository::files(&root.join("simulations/museum"), &[".scenario"]);
    let there: BTreeSet<&str> = paths
        .iter()
        .filter_map(|path| path.file_name()?.to_str())
        .collect();
    assert_eq!(named, there);
}

#[test]
fn what_the_page_names_is_there() {
    let root = repository::root();
    let page = fs::read_to_string(root.join("docs/museum.md")).unwrap();
    let is_path =
        |name: &&str| name.contains('/') && name.contains('.') && !name.starts_with("museum/");
    for name in quoted(&page).filter(is_path) {
        let path = match name.strip_suffix(".scenario") {
            Some(_) => root.join("simulations").join(name),
            None => root.join(name),
        };
        assert!(
            path.is_file(),
            "docs/museum.md: there is no {}",
            path.display()
        );
    }
}

#[test]
fn the_page_lists_the_known_bugs() {
    let root = repository::root();
    let old = fs::read_to_string(root.join("docs/museum.md")).unwrap();
    assert!(
        old == page(&old, &read_searches(RESULTS).unwrap()),
        "docs/museum.md is not what `museum` prints; .ci/renew writes it anew"
    );
}

#[test]
fn every_scenario_shows_its_bug_and_holds_without_it() {
    let root = repository::root();
    let wrong: Vec<String> = releases::QUIRKS
        .iter()
        .filter_map(|bug| Some(format!("{}: {}", bug.id, shows(bug, &root).err()?)))
        .collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_recorded_seeds_still_find_their_bugs() {
    let searches = read_searches(RESULTS).unwrap();
    for bug in releases::QUIRKS
        .iter()
        .filter(|bug| !bug.is_outside_the_contract())
    {
        if let Some(hit) = &searches[bug.id].median {
            assert_eq!(
                in_a_release(bug).violated_by(hit),
                hit.invariants,
                "{}",
                bug.id
            );
        }
    }
}
