//! Checks that the usual cargo commands share one build. `tests/features` explains how.

use std::collections::BTreeSet;

use crate::workspace::{cargo, packages};

/// The packages of a selection, each with its version and its enabled features.
fn resolved(selection: &str) -> BTreeSet<String> {
    let tree = cargo(&format!(
        "tree --locked --prefix none --format {{p}}[{{f}}] {selection}"
    ));
    let lines = tree.lines().filter(|line| !line.is_empty());
    lines.map(|line| line.replace(" (*)", "")).collect()
}

/// What a selection compiles with other features than `cargo test --workspace`.
fn rebuilt_packages(selections: &[String]) -> Vec<String> {
    let all = resolved("--workspace");
    let differences = |selection: &String| -> Vec<String> {
        let selected = resolved(selection);
        let rebuilt = selected.difference(&all);
        rebuilt
            .map(|package| format!("{selection}: {package}"))
            .collect()
    };
    selections.iter().flat_map(differences).collect()
}

#[test]
fn running_and_testing_enable_the_same_features() {
    // `determinism` has no dependencies, and `releases` must remain testable without mutants.
    let tested = packages().into_iter();
    let tested = tested.filter(|package| !["determinism", "releases"].contains(&&*package.name));
    let mut selections: Vec<String> = tested
        .map(|package| format!("-p {}", package.full_name))
        .collect();
    selections.extend(["-p kraftsim-tests", "--workspace --edges no-dev"].map(str::to_owned));
    let rebuilt = rebuilt_packages(&selections);
    assert!(
        rebuilt.is_empty(),
        "add the features of `cargo tree --workspace --format {{p}}[{{f}}]` to tests/features/Cargo.toml:\n{}",
        rebuilt.join("\n")
    );
}

#[test]
fn other_features_are_noticed() {
    let rebuilt = rebuilt_packages(&["-p kraftsim-raft --edges no-dev".to_owned()]);
    assert!(
        rebuilt
            .iter()
            .any(|package| package.contains("kraftsim-releases"))
    );
}
