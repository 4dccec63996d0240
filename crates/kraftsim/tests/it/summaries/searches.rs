//! `sweep`, `exhaust` and `shrink`.

use super::{snapshot, snapshot_masked};
use crate::workdir::{Workdir, list};

const ADDS_USER: &str = "version 5\nenvironment ideal\ncontrollers 1\nformat all\nstart all\nrun until stable\nadmin set-credential alice SCRAM-SHA-256\n";
/// 4.3.1 ignores the records that 4.4.0 has formatted.
const LOSES_USER: &str = "version 5\nenvironment ideal\ncontrollers 1\nformat all with 4.4.0 scram alice\nstart all on 4.3.1\nrun until stable\n";

fn scenarios() -> Workdir {
    let dir = Workdir::with_examples();
    for (name, start, end) in [
        ("user", ADDS_USER, "expect scram-user alice\n"),
        ("epoch", ADDS_USER, "expect epoch at-most 1\n"),
        ("typo", ADDS_USER, "expect scram-user alcie\n"),
        ("format", LOSES_USER, ""),
        ("wait", LOSES_USER, "run until scram-user alice within 1s\n"),
    ] {
        dir.write(&format!("{name}.scenario"), format!("{start}{end}"));
    }
    dir
}

#[test]
fn sweep() {
    let dir = scenarios();
    snapshot(&dir, "sweep-green", "sweep user.scenario", 0);
    snapshot(&dir, "sweep-red", "sweep epoch.scenario", 1);
}

#[test]
fn a_sweep_blames_no_fault_for_what_fails_anyway() {
    let line = "sweep typo.scenario";
    snapshot(&scenarios(), "sweep-without-fault", line, 1);
}

#[test]
fn a_failure_beside_an_accepted_bug_names_that_bug() {
    let line = "exhaust wait.scenario --from-line 5 --accept all";
    snapshot(&scenarios(), "exhaust-after-accepted-bug", line, 1);
}

#[test]
fn exhaust() {
    let dir = scenarios();
    snapshot(&dir, "exhaust-green", "exhaust user.scenario --drops 0", 0);
    let line = "exhaust user.scenario --crashes 0 --drops 0 --power-losses 1";
    snapshot(&dir, "exhaust-red", line, 1);
}

#[test]
#[cfg(target_os = "linux")]
fn an_incomplete_search_says_what_it_has_covered() {
    let line = "exhaust user.scenario --max-memory 1 --jobs 1";
    let without_coverage = |text: &str| text.replace(|c: char| c.is_ascii_digit(), "#");
    let dir = scenarios();
    snapshot_masked(&dir, "exhaust-incomplete", line, 130, without_coverage);
}

#[test]
fn shrink() {
    let dir = scenarios();
    snapshot(&dir, "shrink-green", "shrink user.scenario", 1);
    let line = "shrink format.scenario --effort 20000";
    snapshot(&dir, "shrink-red", line, 0);
}

#[test]
fn the_report_of_a_failed_sweep_opens_a_failing_run() {
    let dir = scenarios();
    let result = dir.json("sweep epoch.scenario --report a.html");
    let endings = list(&result["endings"]);
    assert!(endings.iter().any(|ending| ending["passed"] == true));
    let failed = endings.iter().find(|ending| ending["failed"] == true);
    let title = &failed.unwrap()["outcome"];
    let first = format!(r#""runs":[{{"file":"epoch.scenario","title":{title}"#);
    assert!(dir.read("a.html").contains(&first), "{first}");
}

#[test]
fn the_short_command_of_a_path_repeats_its_violation() {
    let dir = scenarios();
    let text = dir.stdout("exhaust user.scenario --crashes 0 --drops 0 --power-losses 1");
    let step = |label| {
        text.lines()
            .find_map(|line| line.trim().strip_prefix(label))
            .unwrap()
    };
    let repeat = step("repeat").trim().strip_prefix("kraftsim ").unwrap();
    dir.expect(repeat, 1, &[step("seen")]);
}
