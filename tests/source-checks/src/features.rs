//! Checks that the usual cargo commands enable the same Cargo features in every dependency, so that they share one build.

use std::collections::BTreeSet;

use crate::workspace::{cargo, packages, read, root};

/// The packages that cargo builds for `selection` (such as `-p NAME`), each with its version and enabled features.
fn resolved_packages(selection: &str) -> BTreeSet<String> {
    let tree = cargo(&format!(
        "tree --locked --prefix none --format {{p}}[{{f}}] {selection}"
    ));
    let lines = tree.lines().filter(|line| !line.is_empty());
    lines.map(|line| line.replace(" (*)", "")).collect()
}

/// The packages that any of `selections` compiles with different features than `cargo test --workspace`.
fn rebuilt_packages(selections: &[String]) -> Vec<String> {
    let workspace_packages = resolved_packages("--workspace");
    let mut rebuilt = Vec::new();
    for selection in selections {
        for package in resolved_packages(selection).difference(&workspace_packages) {
            rebuilt.push(format!("{selection}: {package}"));
        }
    }
    rebuilt
}

#[test]
fn running_and_testing_enable_the_same_features() {
    // `determinism` has only the generator as a dependency, and `releases` must remain testable without the feature for mutants (injected bugs).
    let tested_packages = packages().into_iter();
    let tested_packages =
        tested_packages.filter(|package| !["determinism", "releases"].contains(&&*package.name));
    let mut selections: Vec<String> = tested_packages
        .map(|package| format!("-p {}", package.full_name))
        .collect();
    selections.extend(["-p kraftsim-tests", "--workspace --edges no-dev"].map(str::to_owned));
    let rebuilt = rebuilt_packages(&selections);
    assert!(
        rebuilt.is_empty(),
        "add the features of `cargo tree --workspace --format {{p}}[{{f}}]` to tests/support/features/Cargo.toml:\n{}",
        rebuilt.join("\n")
    );
}

#[test]
fn a_feature_mismatch_is_detected() {
    let rebuilt = rebuilt_packages(&["-p kraftsim-raft --edges no-dev".to_owned()]);
    assert!(
        rebuilt
            .iter()
            .any(|package| package.contains("kraftsim-releases"))
    );
}

#[test]
fn the_larger_tiers_change_no_dependency() {
    let default_tier = resolved_packages("--workspace");
    let long_tier = resolved_packages("--workspace --features long-tests");
    let names = |packages: &BTreeSet<String>, except| -> Vec<String> {
        let lines = packages.difference(except);
        lines
            .map(|line| line.split(' ').next().unwrap().to_owned())
            .collect()
    };
    assert_eq!(
        names(&default_tier, &long_tier),
        ["kraftsim", "kraftsim-tests"]
    );
}

#[test]
fn the_default_tests_use_the_profile_of_cargo_run() {
    let manifest = read(&root().join("Cargo.toml"));
    assert!(
        !manifest
            .lines()
            .any(|line| line.starts_with("[profile.test"))
    );
}
