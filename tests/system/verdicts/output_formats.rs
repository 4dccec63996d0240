//! Tests that the text, JSON, Markdown and `JUnit` outputs of `rehearse` show the same verdict.
#![cfg(feature = "full-tests")]

use super::env::{TestEnv, assert_output, strings_at};
use crate::support::assert_starts_with;

#[test]
fn all_formats_and_the_exit_status_agree() {
    let three_voters = TestEnv::from_history("l4-upgrade-static", "at-3.9.2");
    let damaged = TestEnv::from_case("damaged-log");
    let refused_upgrade = "--upgrade-feature metadata.version=4.4-IV2";
    let irreversible_upgrade = "--roll 4.0.2 --upgrade-feature metadata.version=4.0-IV3";
    for (env, steps, status, code) in [
        (&three_voters, "--require healthy", "passed", 0),
        (&three_voters, irreversible_upgrade, "warning", 0),
        (&three_voters, refused_upgrade, "unhealthy", 1),
        (
            &three_voters,
            &format!("{refused_upgrade} --require healthy"),
            "unhealthy",
            1,
        ),
        (
            &three_voters,
            &format!("{irreversible_upgrade} --require rollback"),
            "failed",
            1,
        ),
        (&damaged, "--then 4.0.2", "failed", 1),
    ] {
        let line = format!("rehearse --on 3.9.2 --seeds 2 {steps}");
        let verdict = &env.json(&line)["verdict"];
        assert_eq!(
            (&verdict["status"], &verdict["exit_status"]),
            (&status.into(), &code.into()),
            "{steps}"
        );
        // Only `--verbose` prints the limits that are the same for every cluster.
        let mut parts = strings_at(&verdict["not_checked"], "text");
        parts.pop();
        assert!(!parts.is_empty());
        let [text, markdown, junit] = ["", " --markdown", " --junit"]
            .map(|format_flag| env.run(&format!("{line}{format_flag}")));
        for output in [&text, &markdown, &junit] {
            assert_output(output, code, &parts);
        }
        let label = match status {
            _ if code == 1 => "failed",
            "warning" => "passed with warnings",
            _ => status,
        };
        assert_starts_with(&text.out, &format!("{label}: "));
        assert_starts_with(&markdown.out, &format!("### {label}: "));
        assert_output(&junit, code, &[text.out.lines().next().unwrap()]);
        let is_failure = !["passed", "warning"].contains(&status);
        assert_eq!(junit.out.contains("<failure"), is_failure, "{steps}");
        assert_eq!(markdown.out.contains("| **"), is_failure, "{steps}");
        let verbose = env.run(&format!("{line} --verbose"));
        assert_output(&verbose, code, &["not probabilities"]);
    }
}

#[test]
fn without_a_leader_no_requirement_is_met() {
    let env = TestEnv::from_case("moved-metadata-dir");
    for requirement in ["active", "rollback", "quorum", "available"] {
        env.check(
            &format!("rehearse --on 3.9.2 --require {requirement}"),
            1,
            &["no controller is active", "is not met"],
        );
    }
}

#[test]
fn a_follower_that_exits_is_reported_in_the_first_line() {
    let env = TestEnv::from_history("l4-upgrade-static", "at-3.9.2");
    std::fs::write(env.log_path(2).join("quorum-state"), "garbage").unwrap();
    assert_starts_with(
        &env.run("rehearse --on 3.9.2").out,
        "failed: node 3 is down",
    );
}

#[test]
fn all_roll_orders_share_one_junit_document() {
    let output = TestEnv::from_case("two-voters")
        .run("rehearse --on 3.9.2 --roll 4.0.2 every-order --junit");
    assert_eq!(
        ["<?xml", "name=\"order 1: ", "name=\"order 2: "]
            .map(|tag| output.out.matches(tag).count()),
        [1, 2, 2]
    );
}

#[test]
fn output_does_not_depend_on_the_number_of_jobs() {
    let env = TestEnv::from_case("procedure-crashes-nodes");
    let run_with_jobs = |jobs: u8| {
        env.run(&format!(
            "rehearse --on 4.0.2 --seeds 8 --json --jobs {jobs}"
        ))
    };
    assert_output(&run_with_jobs(1), 1, &["LOSS"]);
    assert_eq!(run_with_jobs(1), run_with_jobs(3));
}

#[test]
fn an_unmet_requirement_is_reported_once() {
    let env = TestEnv::with_brokers("path-002");
    let output = env.run("rehearse --on 3.9.2 --seeds 1 --roll-brokers 4.4.0 --require available --require available");
    assert_output(
        &output,
        1,
        &["--require available is not met: partitions go offline"],
    );
    assert_eq!(
        output.out.matches("is not met").count(),
        1,
        "{}",
        output.out
    );
}

#[test]
fn quoted_file_content_is_truncated() {
    let env = TestEnv::from_history("l4-upgrade-static", "at-3.9.2");
    std::fs::write(env.log_path(0).join("leader-epoch-checkpoint"), [0; 200]).unwrap();
    env.check(
        "diagnose --on 3.9.2 --seeds 1",
        1,
        &["found `\\u0000\\u0000…`"],
    );
}
