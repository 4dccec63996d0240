//! Tests that the Kafka bugs that the simulator reproduces are detected, attributed, and reported once.
#![cfg(feature = "full-tests")]

use std::collections::BTreeSet;
use std::fs;

use kraftsim_tests::cli::{run_cli, run_line};
use kraftsim_tests::repository::{files, root};
use kraftsim_tests::tier::{by_tier, overnight};
use regex_lite::Regex;
use serde_json::{Value, json};

fn run_json(line: &str) -> Value {
    run_line(&format!("{line} --json")).out.parse().unwrap()
}

#[test]
fn explain_accepts_every_cited_jira_id() {
    let (ticket, mut cited_tickets) = (Regex::new(r"KAFKA-[0-9]{4,5}").unwrap(), BTreeSet::new());
    let folders = ["crates", "docs", "oracle", "reproducers", "simulations"];
    let paths = folders.map(|folder| {
        files(
            &root().join(folder),
            &[".rs", ".md", ".scenario", ".java", ".py", ".tsv"],
        )
    });
    for path in paths
        .concat()
        .into_iter()
        .chain(["README.md", "CHANGELOG.md"].map(|name| root().join(name)))
    {
        let text = fs::read_to_string(path).unwrap();
        let lines = text.lines().filter(|line| line.contains("KAFKA-"));
        cited_tickets.extend(
            lines
                .flat_map(|line| ticket.find_iter(line))
                .map(|ticket_match| ticket_match.as_str().to_owned()),
        );
    }
    assert!(cited_tickets.len() > 100);
    // Keep only the ids that `explain` rejects, except two that are deliberate typos in tests of error messages.
    cited_tickets.retain(|id| {
        !["KAFKA-2083", "KAFKA-20838"].contains(&id.as_str()) && run_cli(&["explain", id]).code != 0
    });
    assert_eq!(cited_tickets, BTreeSet::new());
}

#[test]
fn violations_from_one_known_bug_share_one_failure_folder() {
    let folder = tempfile::tempdir().unwrap();
    let report = run_json(&format!(
        "explore --profile bootstrap --quorum dynamic --voters 3 --with KAFKA-16842 --new-only --seeds 1 --effort 0 --failures {}",
        folder.path().display()
    ));
    let distinct = report["distinct"].as_array().unwrap();
    assert!(distinct.iter().any(|failure| failure["id"] == "LIVE-1"));
    for failure in distinct {
        assert_eq!(failure["known_bugs"], json!(["KAFKA-16842"]), "{failure}");
    }
    let [summary] = &files(folder.path(), &["failure.json"])[..] else {
        panic!("{report}")
    };
    let summary: Value = fs::read_to_string(summary).unwrap().parse().unwrap();
    assert_eq!(summary["violation"]["id"], "EXIT-1");
}

#[test]
fn the_limits_profile_fails_only_for_known_bugs() {
    let line = format!(
        "explore --profile limits --seeds 1..{} --no-failures",
        by_tier(31, 31, overnight(101, 501))
    );
    for (options, has_accepted_failures) in [("--accept all", true), ("--new-only", false)] {
        let report = run_json(&format!("{line} {options}"));
        assert_eq!(report["passed"], true, "{}", report["distinct"]);
        let mut causes = report["excused"].as_object().unwrap().keys();
        let has_bug = causes.any(|id| releases::KnownBug::named(id).is_ok());
        assert_eq!(has_bug, has_accepted_failures);
    }
}

#[test]
fn the_busy_loop_check_is_skipped_unless_the_scenario_declares_pedantic() {
    // `pedantic` enables checks for defects that lose no data, such as LIVE-5 for a busy loop (`Spin`).
    let text = fs::read_to_string(root().join("simulations/museum/KAFKA-21657.scenario")).unwrap();
    let lines = text.lines().filter(|line| {
        ["|", "pedantic", "expect"]
            .iter()
            .all(|start| !line.starts_with(start))
    });
    let file = tempfile::NamedTempFile::with_suffix(".scenario").unwrap();
    fs::write(&file, lines.collect::<Vec<_>>().join("\n")).unwrap();
    let check = |options: &str| {
        run_json(&format!("run {}{options}", file.path().display()))["scenarios"][0]["checks"]["LIVE-5"].take()
    };
    assert_eq!(
        check("")["reasons"],
        json!([invariants::Skip::Spin.reason()])
    );
    assert_eq!(
        check(" --without KAFKA-21657"),
        json!({ "result": "passed" })
    );
}
