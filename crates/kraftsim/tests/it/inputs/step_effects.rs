//! Tests that a `rehearse` step fails if it has no effect, and that errors in an upgrade path file include the line number.
#![cfg(feature = "full-tests")]

use crate::inputs::case::{Case, Report};

const REHEARSE: &str =
    "kraftsim rehearse --seeds 1 --new-cluster -c 1.properties -c 2.properties -c 3.properties";

fn static_quorum() -> Case {
    Case::with_controllers("voters=1@c1:9093,2@c2:9093,3@c3:9093")
}

#[track_caller]
fn assert_effect(case: &Case, steps: &str, has_effect: bool) {
    let command = format!("{REHEARSE} {steps} --require healthy --json 2>/dev/null");
    // The rule of these tests changes no run, which leaves no verdict unless something fails.
    let status = if has_effect && steps.contains("--rule") {
        2
    } else {
        i32::from(!has_effect)
    };
    let problems = Report(case.json(&command, status)).entries("problems", "no-effect");
    assert_eq!(problems.is_empty(), has_effect, "{steps}");
}

#[test]
fn a_roll_passes_only_if_its_node_finally_runs_the_target_release() {
    let case = static_quorum();
    for id in 1..=3 {
        let (stop, start) = (format!("--stop {id}"), format!("--start {id}"));
        for roll in [
            format!("--roll 4.4.0 {id}"),
            format!("--roll {id}=4.4.0"),
            format!("--then {id}=4.4.0"),
        ] {
            for (steps, has_effect) in [
                (roll.clone(), true),
                (format!("{stop} {roll}"), false),
                (format!("{stop} {roll} {start}"), true),
                (format!("{stop} {roll} {start}=4.3.1"), false),
            ] {
                assert_effect(&case, &format!("--on 4.3.1 {steps}"), has_effect);
            }
        }
    }
    assert_effect(&case, "--on 4.3.1 --stop 3 --roll 4.4.0", true);
    assert_effect(&case, "--on 4.3.1 --stop 3 --roll 4.4.0 --roll 4.4.0", true);
    let stopped_later = "--on 4.3.1 --roll 4.4.0 1 --stop 3 --roll 3=4.4.0";
    assert_effect(&case, stopped_later, false);
    assert_effect(&case, "--on 4.3.1 --roll 3=4.4.0 1", false);
}

#[test]
fn a_configuration_that_no_process_reads_has_no_effect() {
    let case = static_quorum();
    case.sh("(cat 1.properties; echo num.io.threads=4) > new.properties");
    for id in 1..=2 {
        let steps = format!("--on 4.4.0 --then-config 1=new.properties --roll 4.4.0 {id}");
        assert_effect(&case, &steps, id == 1);
    }
}

#[test]
fn an_accepted_feature_update_fails_if_the_level_is_unchanged() {
    let case = static_quorum();
    for (release, has_effect) in [("4.0.2", false), ("4.1.2", true), ("4.4.0", true)] {
        let roll = format!("--on 3.9.2 --roll {release}");
        let upgrade = format!("{roll} --upgrade-feature kraft.version=1");
        assert_effect(&case, &upgrade, has_effect);
        assert_effect(&case, &format!("{roll} --release-version 4.0"), true);
    }
}

#[test]
fn path_file_errors_show_line_numbers_and_version_names() {
    let case = static_quorum();
    let command = format!("{REHEARSE} --require healthy --path plan");
    case.write("plan", "on 4.3.1\nroll brokers to 4.4.0\n");
    case.expect(&command, 2, &["plan:2", "remove the step"]);
    case.write("plan", "on 4.3.1\nupgrade --release-version 4.4\n");
    case.expect(&command, 1, &["`upgrade-feature release-version 4.4-IV"]);
    case.write(
        "plan",
        "on 4.3.1\nroll 4.4.0\nupgrade --release-version 4.4 # last\n",
    );
    case.sh(&command);
    let output = case.expect(&format!("{command} --kill 9"), 2, &[]);
    assert!(!output.contains("plan:"));
}

#[test]
fn a_changed_rule_does_not_hide_the_effect_of_a_step() {
    let case = static_quorum();
    let on = "--on 4.3.1 --rule raft.update_voter=AlsoToEveryLeader";
    for steps in [
        "--roll 4.4.0",
        "--then 4.4.0",
        "--stop 2 --start 2=4.4.0 --kill 1",
    ] {
        assert_effect(&case, &format!("{on} {steps}"), true);
    }
    assert_effect(&case, &format!("{on} --stop 2 --roll 2=4.4.0"), false);
}

#[test]
fn a_controller_that_a_step_adds_is_no_initial_voter_of_a_new_cluster() {
    let case = Case::with_controllers("bootstrap.servers=c1:9093,c2:9093");
    case.write("add.path", "format 3\nstart 3\nadmin add-voter 3\n");
    for steps in [
        "--start 3 --add-voter 3",
        "--start 2 --add-voter 2 --start 3 --add-voter 3",
        "--add-voter 3",
        "--path add.path",
        "--remove-voter 3 --reformat 3 --add-voter 3",
    ] {
        assert_effect(&case, &format!("--on 4.4.0 {steps}"), true);
    }
    // The replaced voter was not removed, so Kafka refuses to add it.
    let duplicate = format!("{REHEARSE} --on 4.4.0 --reformat 3 --add-voter 3 --require healthy");
    case.expect(&duplicate, 1, &["DUPLICATE_VOTER"]);
}

#[test]
fn a_release_version_is_a_name_and_no_level() {
    let case = static_quorum();
    case.write("a.path", "upgrade-feature release-version 33\n");
    for (steps, status) in [
        ("--release-version 4", 2),
        ("--release-version 33", 2),
        ("--downgrade-feature release-version=30", 2),
        ("--path a.path", 2),
        (
            "--release-version 4.4 --upgrade-feature metadata.version=33",
            0,
        ),
    ] {
        case.expect(&format!("{REHEARSE} --on 4.4.0 {steps}"), status, &[]);
    }
}
