//! `kraftsim test-plan`, and the literal reading of KIP-1170 that is one of its controls.
#![cfg(all(feature = "cli", feature = "mutants"))]

use serde_json::Value;

use crate::workdir::{Workdir, assert_contains, list};

#[test]
fn one_failover_undoes_three_changes_only_under_the_literal_reading() {
    let failed_lines = |release: &str| {
        let text = format!(
            "version 5
            controllers 1 2 3
            release {release}
            format all release-version 4.1 scram admin
            start all
            run until stable
            admin delete-credential admin SCRAM-SHA-256
            admin upgrade-feature metadata.version 4.4-IV2
            admin downgrade-feature group.version 0
            crash leader
            run until stable
            expect no scram-user admin
            expect metadata-version 4.4-IV2
            expect feature group.version=0"
        );
        kraftsim::play(&text).unwrap().failures.len()
    };
    for base in ["4.4.0", "kip-1170"] {
        assert_eq!(failed_lines(base), 0);
        assert_eq!(failed_lines(&format!("{base}+rewrite=EvenIfWritten")), 3);
    }
}

#[test]
fn explain_says_how_the_drafts_are_read() {
    for name in ["kip-1170", "KIP-1170", "activation", "rewrite"] {
        let (_, text) = Workdir::new().output(&format!("explain {name}"));
        assert_contains(&text, "reads that as \"have not been\"");
        assert_contains(&text, "EvenIfWritten");
    }
}

#[test]
fn a_release_without_a_predecessor_is_refused() {
    Workdir::new().expect("test-plan --kafka 3.9.2", 2, &["4.0.0 or later"]);
}

#[test]
#[cfg(feature = "long-tests")]
fn the_drafts_and_the_final_text_pass_the_whole_plan() {
    let designs = ["", "--rule legacy_file_deletion=AfterCommit"];
    for options in &designs[..crate::tier::overnight(1, 2)] {
        let text = Workdir::new().expect(&format!("test-plan {options}"), 0, &[]);
        assert_eq!(text.matches("Not covered").count(), 4, "{text}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_wrong_rule_set_fails_with_commands_that_repeat_the_failure() {
    let dir = Workdir::new();
    dir.write(
        "mine.toml",
        "version = 1\nbase = \"4.4.0\"\n[rules]\nboth_files = \"LegacyFile\"\n",
    );
    let line = "test-plan --kafka mine.toml --only states --write plan";
    let text = dir.expect(line, 1, &[]);
    assert!(text.starts_with("### failed: "), "{text}");
    assert_contains(&text, "6 of 8 tests pass");
    assert_contains(&text, "Not run, because --only leaves it out.");
    let repeat = text
        .lines()
        .find_map(|line| line.strip_prefix("kraftsim run "));
    dir.expect(&format!("run {}", repeat.unwrap()), 1, &["BOOT-4"]);
}

/// The tool of 4.3 writes no zero checkpoint with records, so the mutant that deletes the legacy file has no effect there.
#[test]
#[cfg(feature = "full-tests")]
fn a_control_that_does_not_fail_gives_no_verdict() {
    let text = Workdir::new().expect("test-plan --kafka 4.3.1 --only controls --json", 2, &[]);
    let document: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(document["passed"], false);
    let mut tests = list(&document["tests"]).iter();
    assert!(tests.any(|test| list(&test["violated"]).is_empty()));
}

#[test]
#[cfg(feature = "full-tests")]
fn a_rule_that_changes_no_run_gives_no_verdict() {
    let line = "test-plan --only states --rule default_source=NewestProduction";
    Workdir::new().expect(line, 2, &["changed no run"]);
}
