//! Tests the exit status and JSON report of `explore`, which CI pipelines rely on. A failure is "excused" if all its causes
//! are accepted known bugs, and then does not affect the exit status. `--with` injects a bug.
#![cfg(feature = "full-tests")]

use kraftsim_tests::bug_search::first_seed;
use kraftsim_tests::cli::{CliOutput, run_cli, run_line};
use serde_json::{Value, json};

use crate::stored::causes_of;
use crate::support::outcome_of;

fn explore(line: &str) -> CliOutput {
    let line = format!("explore --no-failures --jobs 1 {line}");
    run_line(&line)
}

#[track_caller]
fn assert_explore_exit(line: &str, code: u8) {
    assert_eq!(explore(line).code, code, "{line}");
}

/// Runs one upgrade path.
fn explore_path(steps: &str, options: &str) -> CliOutput {
    let line = format!("explore --no-failures --jobs 1 --to any --seeds 1 {options}");
    run_cli(&crate::support::split_args(
        line.trim_end(),
        &["--steps", steps],
    ))
}

/// On 4.0.0, KAFKA-19192 makes the controller exit before the finding can.
const PATH_WITH_TWO_CAUSES: &str = "on 3.9.2; level 4; voters 1; history None; no-clients; upgrade metadata.version=3.9-IV0; roll 4.0.0";

fn json_report(line: &str) -> Value {
    explore(&format!("{line} --json")).json()
}

/// For each distinct failure, the array of known bugs that cause it. An empty array means a new bug.
fn causes(json_report: &Value) -> Vec<&Value> {
    let distinct = json_report["distinct"].as_array().unwrap().iter();
    distinct.map(|failure| &failure["known_bugs"]).collect()
}

#[test]
fn known_bugs_are_not_reported_as_new() {
    let causes = |name| {
        causes_of(name)
            .into_iter()
            .map(|(_, bugs)| bugs)
            .collect::<Vec<_>>()
    };
    // FEAT-1 has two symptoms here, and fixing either bug removes only its own.
    assert_eq!(
        causes("causes/two-symptoms-of-FEAT-1"),
        [["KAFKA-19964"], ["KAFKA-18979"]]
    );
}

#[test]
fn topic_creation_may_fail_during_an_unrecorded_controlled_shutdown() {
    let text =
        include_str!("../scenarios/regressions/topic-during-an-unrecorded-shutdown.scenario");
    assert_eq!(violated_invariants(text), [""; 0]);
    let upgrade = "admin upgrade-feature metadata.version 3.9-IV0\nrefused admin create-topic c\n";
    assert_eq!(violated_invariants(&format!("{text}{upgrade}")), [""; 0]);
}

#[test]
fn an_injected_bug_is_never_excused() {
    let steps = crate::support::PATH_WITH_OLD_FIRST_LEVEL;
    explore_path(steps, "--accept all").assert_code(0);
    for options in ["--with KAFKA-19192", "--with KAFKA-19192 --accept all"] {
        explore_path(steps, options).assert_code(1);
    }
    for (options, code) in [
        ("--new-only", 1),
        ("--accept all", 1),
        ("--accept KAFKA-16842", 2),
    ] {
        let line = format!(
            "--profile bootstrap --quorum dynamic --voters 3 --with KAFKA-16842 --seeds 1 {options}"
        );
        assert_explore_exit(&line, code);
    }
}

#[test]
fn every_cause_of_a_failure_must_be_accepted() {
    let options = "--profile admin --kafka 3.9.2";
    let (seed, report) = first_seed(&format!("{options} --accept all"), |report| {
        report["passed"] == true && report["excused"].as_object().unwrap().len() > 1
    });
    let names = report["excused"].as_object().unwrap().keys();
    let names: Vec<&str> = names.map(String::as_str).collect();
    let prefix = format!("{options} --seed {seed} --accept");
    for (accepted, code) in [
        ("all", 0),
        (&*names.join(","), 0),
        (&*names[1..].join(","), 1),
        ("none", 1),
        ("KAFKA-0", 2),
        ("all,none", 2),
    ] {
        assert_explore_exit(&format!("{prefix} {accepted}"), code);
    }
    assert_eq!(
        report["excused"][names[0]],
        json!({ "seeds": 1, "first_seed": seed })
    );
}

#[test]
fn a_known_process_exit_is_counted_if_accepted_and_else_is_a_violation() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("exit.scenario").display().to_string();
    let options = "--profile tiny --kafka 3.9.2";
    let (seed, _) = first_seed(&format!("{options} --accept all"), |report| {
        let excused = report["excused"].as_object().unwrap();
        report["passed"] == true && excused.keys().eq(["sole-voter-killed-while-voting"])
    });
    let prefix = format!("{options} --seed");
    assert_explore_exit(&format!("{prefix} {seed} --write {file}"), 1);
    let text = std::fs::read_to_string(&file).unwrap();
    assert_eq!(violated_invariants(&text), ["EXIT-1"]);
}

#[test]
fn a_skipped_liveness_check_of_a_voter_change_is_counted() {
    let options =
        "--profile membership --kafka 3.9.2 --quorum dynamic --new-only --with STALE-VOTER-ADDRESS";
    for skip in ["LIVE-1/address-update", "LIVE-1/voter-change"] {
        let (_, report) = first_seed(options, |report| report["skipped"][skip]["seeds"] == 1);
        // The seed can meet a finding that the injected bug keeps from being named.
        assert!(!report["failures"].to_string().contains("LIVE-1"), "{skip}");
    }
}

#[test]
fn the_default_output_fits_on_a_screen() {
    for line in [
        "--kafka 3.9.2 --seeds 1..5",
        "--from 4.3.1 --voters 1 --seeds 1..4",
    ] {
        assert!(explore(line).out.lines().count() <= 40, "{line}");
    }
    let verbose_output = explore("--from 4.3.1 --voters 1 --seeds 1..4 --verbose");
    assert!(verbose_output.out.lines().count() > 40);
}

fn violated_invariants(text: &str) -> Vec<&'static str> {
    let violations = outcome_of(text).violations;
    violations.iter().map(|violation| violation.id).collect()
}

#[test]
fn a_snapshot_that_no_node_has_loaded_is_checked() {
    let scenario = include_str!("../../simulations/findings/elr-not-in-snapshot.scenario");
    let (before_the_restart, _) = scenario.split_once("\nrestart 1").unwrap();
    assert_eq!(violated_invariants(before_the_restart), ["SNAP-3"]);
    assert_eq!(
        violated_invariants(&format!("{before_the_restart}\naudit\n")),
        ["SNAP-3"]
    );
    let fixed =
        before_the_restart.replace("\nformat all", "\nwithout ELR-NOT-IN-SNAPSHOT\nformat all");
    assert_eq!(violated_invariants(&format!("{fixed}\naudit\n")), [""; 0]);
}

#[test]
fn upgrade_paths_check_the_configs_that_enabling_elr_writes() {
    let line = "--from 3.9.2 --seeds 1..9 --accept all";
    assert_explore_exit(line, 0);
    let output = explore(&format!("{line} --with MUTANT-UPGRADE-WITHOUT-MIN-ISR"));
    output.assert_code(1);
    // Paths that fail in the same way share one entry in the report.
    assert_eq!(
        output.out.matches("kraftsim explain ELR-2").count(),
        1,
        "{}",
        output.out
    );
}

#[test]
fn a_rule_override_that_causes_a_violation_is_not_reported_as_unused() {
    let report = json_report(
        "--profile chaos3 --seeds 1..3 --rule unknown_features=CalledOldest --new-only",
    );
    assert_eq!(report["passed"], false);
    assert_eq!(report["rules_not_consulted"], serde_json::json!([]));
}

#[test]
fn the_verdict_reports_that_the_time_limit_skipped_seeds() {
    for profile in ["--profile latest", "--from 4.3.1"] {
        let output = explore(&format!("{profile} --for 1ms --seeds 1..100001"));
        crate::support::assert_contains(&output.out, "out of time after");
    }
}

#[test]
fn every_skipped_check_is_explained() {
    for skip in invariants::Skip::ALL {
        assert_eq!(run_cli(&["explain", skip.name()]).code, 0);
    }
}

#[test]
fn both_causes_of_a_failed_upgrade_must_be_accepted() {
    let code = |names| explore_path(PATH_WITH_TWO_CAUSES, &format!("--accept {names}")).code;
    let lists = [
        "first-level-too-old",
        "KAFKA-19192",
        "first-level-too-old,KAFKA-19192",
    ];
    assert_eq!(lists.map(code), [1, 1, 0]);
}

#[test]
fn a_format_during_an_outage_does_not_excuse_an_injected_bug() {
    let steps = "on 4.4.0; history None; no-clients; unsupported ReformatMajority";
    explore_path(steps, "--accept all").assert_code(0);
    explore_path(
        steps,
        "--accept all --with MUTANT-COMMITTED-WITHOUT-MAJORITY",
    )
    .assert_code(1);
}

#[test]
fn a_format_during_an_outage_explains_later_symptoms_too() {
    let text = include_str!("../../simulations/findings/formatted-during-an-outage.scenario");
    let commands = text
        .lines()
        .filter(|line| !line.starts_with('|') && !line.starts_with("expect"));
    let commands = commands.collect::<Vec<_>>().join("\n");
    let judgement = kraftsim::judge(&commands).unwrap();
    assert!(judgement.violations().count() > 2, "{judgement}");
    assert_eq!(
        judgement.causes(),
        ["formatted-during-an-outage"].into(),
        "{judgement}"
    );
    let one_disk =
        kraftsim::judge(&commands.replace("format 1 2 again", "format 2 again")).unwrap();
    assert!(one_disk.passed(), "{one_disk}");
}

#[test]
fn failed_upgrade_paths_are_listed_as_distinct_failures() {
    let failing_report = explore_path(PATH_WITH_TWO_CAUSES, "--json").json();
    assert_eq!(
        causes(&failing_report),
        [&json!(["first-level-too-old", "KAFKA-19192"])]
    );
    assert_eq!(failing_report["distinct"][0]["first_seeds"], json!([1]));
    let excused = explore_path(PATH_WITH_TWO_CAUSES, "--json --accept all").json();
    assert_eq!(excused["distinct"], json!([]));
}
