//! Every form of output shows the same verdict.

use super::site::{Site, assert_output, strings_at};

#[test]
fn all_forms_and_the_exit_status_agree() {
    let three = Site::lived("l4-upgrade-static", "at-3.9.2");
    let damaged = Site::case("damaged-log-is-green");
    let refused = "--upgrade-feature metadata.version=4.4-IV2";
    let barred = "--roll 4.0.2 --upgrade-feature metadata.version=4.0-IV3";
    for (site, steps, status, code) in [
        (&three, "--require healthy", "passed", 0),
        (&three, barred, "warning", 0),
        (&three, refused, "unhealthy", 0),
        (&three, &format!("{refused} --require healthy"), "failed", 1),
        (&three, &format!("{barred} --require way-back"), "failed", 1),
        (&damaged, "--then 4.0.2", "failed", 1),
    ] {
        let line = format!("rehearse --on 3.9.2 --seeds 2 {steps}");
        let verdict = &site.json(&line)["verdict"];
        assert_eq!(
            (&verdict["status"], &verdict["exit_status"]),
            (&status.into(), &code.into()),
            "{steps}"
        );
        let mut parts = strings_at(&verdict["not_checked"], "text");
        assert!(!parts.is_empty());
        parts.insert(0, verdict["headline"].as_str().unwrap());
        let [text, markdown, junit] =
            ["", " --markdown", " --junit"].map(|form| site.run(&format!("{line}{form}")));
        for answer in [&text, &markdown, &junit] {
            assert_output(answer, code, &parts);
        }
        let is_red = !["passed", "warning"].contains(&status);
        assert_eq!(junit.out.contains("<failure"), is_red, "{steps}");
        assert_eq!(markdown.out.contains("**failed**"), is_red, "{steps}");
        assert_eq!(text.out.matches("not probabilities").count(), 1);
    }
}

#[test]
fn without_a_leader_no_requirement_is_met() {
    let site = Site::case("moved-metadata-dir");
    for requirement in ["active", "no-loss", "way-back", "healthy"] {
        let answer = site.run(&format!("rehearse --on 3.9.2 --require {requirement}"));
        assert_output(&answer, 1, &["no controller is active", "is not met"]);
    }
}

#[test]
fn a_follower_that_exits_is_in_the_first_line() {
    let site = Site::lived("l4-upgrade-static", "at-3.9.2");
    std::fs::write(site.log(2).join("quorum-state"), "garbage").unwrap();
    assert!(
        site.run("rehearse --on 3.9.2")
            .out
            .starts_with("node 3 is down")
    );
}

#[test]
fn several_orders_are_one_junit_document() {
    let answer =
        Site::case("two-voters").run("rehearse --on 3.9.2 --roll 4.0.2 every-order --junit");
    assert_eq!(
        ["<?xml", "<testsuite "].map(|tag| answer.out.matches(tag).count()),
        [1, 2]
    );
}

#[test]
fn the_number_of_jobs_changes_nothing() {
    let site = Site::case("way-out-kills-nodes");
    let with = |jobs: u8| {
        site.run(&format!(
            "rehearse --on 4.0.2 --seeds 8 --json --jobs {jobs}"
        ))
    };
    assert_output(&with(1), 1, &["LOSS"]);
    assert_eq!(with(1), with(3));
}

#[test]
fn an_unmet_requirement_is_named_once() {
    let site = Site::with_brokers("path-002");
    let answer = site.run("rehearse --on 3.9.2 --seeds 1 --roll-brokers 4.4.0 --require available --require available");
    assert_output(&answer, 1, &["--require available is not met", "why: "]);
    assert_eq!(
        answer.out.matches("is not met").count(),
        1,
        "{}",
        answer.out
    );
}

#[test]
fn a_cause_quotes_few_zero_bytes() {
    let site = Site::lived("l4-upgrade-static", "at-3.9.2");
    std::fs::write(site.log(0).join("leader-epoch-checkpoint"), [0; 200]).unwrap();
    let answer = site.run("diagnose --on 3.9.2 --seeds 1");
    assert_output(&answer, 1, &["found `\\u0000\\u0000…`"]);
}
