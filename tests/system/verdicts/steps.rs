//! Tests rehearsals of the steps in Kafka's upgrade guide, including stale registrations that block an upgrade.
#![cfg(feature = "full-tests")]

use std::fs;

use kraftsim_tests::cli::CliOutput;
use serde_json::{Value, json};

use super::env::{TestEnv, VOTERS_KEY, assert_output, list, set_property, strings_at};

// Problem kinds in the JSON report: a removed node is still registered, or a step made the quorum dynamic.
const STALE_NODE: &str = "leftover-registration";
const DYNAMIC: &str = "dynamic-quorum";
const PATH_4_4: &str = "on 4.1.2; roll 4.4.0; release-version 4.4"; // An upgrade path, in the syntax of `run`.

/// Three controllers that have run on `release`. The seed differs from the rehearsal's, so that restarts get new incarnation ids.
fn three_controllers(release: &str, format_options: &str) -> TestEnv {
    TestEnv::from_scenario(&format!(
        "seed 1000\ncontrollers 1 2 3\nrelease {release}\nformat all {format_options}\nstart all\nrun 10s\ncrash all\n"
    ))
}

/// Three controllers of 3.9.2, and brokers 11 (with a replica) and 12 (without). `configs` lists only the controllers.
pub(super) fn with_brokers(extra_commands: &str) -> TestEnv {
    let mut env = TestEnv::from_scenario(&format!(
        "seed 1000\ncontrollers 1 2 3\nbrokers 11 12\nrelease 3.9.2\nformat all\nstart all\nrun 15s\ncreate-topic orders on 11\nrun 2s\n{extra_commands}\nrun 3s\ncrash 1 2 3\n"
    ));
    env.configs
        .retain(|config| !config.contains("node-11") && !config.contains("node-12"));
    env
}

/// Adds the configuration of a controller that has no directory yet.
fn add_controller(env: &mut TestEnv, id: u8) -> String {
    let config = env.path("new.properties").display().to_string();
    fs::copy(&env.configs[0], &config).unwrap();
    set_property(&config, "node.id", &id.to_string());
    for key in ["listeners", "advertised.listeners"] {
        set_property(&config, key, "CONTROLLER://new:9093");
    }
    for key in ["log.dirs", "metadata.log.dir"] {
        set_property(&config, key, env.path("new").to_str().unwrap());
    }
    env.configs.push(config.clone());
    config
}

/// Rehearses the upgrade path `path`: a list of steps and options of `rehearse`, separated by semicolons.
fn run(env: &TestEnv, path: &str) -> CliOutput {
    let file = env.path("a.path");
    fs::write(&file, path.replace("; ", "\n") + "\nversion 1").unwrap();
    env.run_with(
        "rehearse --seeds 1",
        &env.configs,
        &["--path", file.to_str().unwrap()],
    )
}

pub(super) fn report(env: &TestEnv, path: &str) -> Value {
    let output = run(env, &format!("{path}; json"));
    serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{path}: {output:?}"))
}

/// The kinds of problems in a report, except for the outages that a single voter or replica causes.
fn problems(report: &Value) -> Vec<&str> {
    let mut kinds = strings_at(&report["verdict"]["problems"], "kind");
    let downtime = [
        "quorum-unavailable",
        "partitions-unavailable",
        "fenced-brokers",
    ];
    kinds.retain(|kind| !downtime.contains(kind));
    kinds
}

#[track_caller]
fn assert_problems(env: &TestEnv, path: &str, expected: &[&str]) -> Value {
    let report = report(env, path);
    assert_eq!(problems(&report), expected, "{path}: {}", report["verdict"]);
    report
}

fn final_quorum(report: &Value) -> &Value {
    &list(&report["outcomes"][0]["phases"]).last().unwrap()["quorum"]
}

#[test]
fn release_version_makes_a_static_quorum_dynamic_from_4_1_on() {
    let env = three_controllers("3.9.2", "");
    for (release, level, expected) in [
        ("3.9.2", 21, &[][..]),
        ("4.0.2", 25, &[]),
        ("4.1.2", 27, &[DYNAMIC]),
        ("4.4.0", 33, &[DYNAMIC]),
    ] {
        let report = assert_problems(
            &env,
            &format!("on {release}; release-version {release}"),
            expected,
        );
        assert_eq!(final_quorum(&report)["metadata_version"], level);
    }
    // Kafka raises kraft.version before it rejects the unsupported level (docs/findings/refused-upgrade.md).
    assert_problems(&env, "on 4.1.2; release-version 4.4", &["refused", DYNAMIC]);
    assert_problems(
        &three_controllers("4.1.2", "initial-controllers"),
        PATH_4_4,
        &[],
    );
    let report = assert_problems(
        &env,
        "on 4.4.0; upgrade-feature kraft.version=1",
        &[DYNAMIC],
    );
    assert_eq!(report["verdict"]["status"], "passed");
}

#[test]
fn every_output_format_warns_that_the_change_is_irreversible() {
    let env = three_controllers("4.1.2", "");
    let (html_path, warning) = (
        env.path("a.html"),
        "step 3 makes the quorum dynamic, which cannot be undone",
    );
    for output_format in [
        "json",
        "junit",
        "markdown",
        &format!("report {}", html_path.display()),
    ] {
        let output = run(
            &env,
            &format!("{PATH_4_4}; reformat 3; require healthy; {output_format}"),
        );
        assert_output(&output, 1, &[warning, "KAFKA-21426"]);
    }
    assert!(fs::read_to_string(html_path).unwrap().contains(warning));
}

#[test]
fn requested_changes_are_not_reported_as_loss() {
    let env = three_controllers("4.1.2", "initial-controllers");
    let report = assert_problems(&env, "on 4.4.0; downgrade-feature release-version 4.0", &[]);
    assert_eq!(final_quorum(&report)["metadata_version"], 25);
    assert_problems(
        &env,
        "on 4.4.0; downgrade-feature release-version 3.9",
        &["refused"],
    );
}

#[test]
fn a_removed_value_of_a_broker_fails_unless_every_controller_writes_the_same() {
    const REMOVED: &[&str] = &["irregularity", "old-brokers", "removed-configs", DYNAMIC];
    let env = with_brokers("alter-config broker 11 set min.insync.replicas 2");
    assert_problems(&env, PATH_4_4, REMOVED);
    set_property(&env.configs[0], "min.insync.replicas", "2");
    set_property(&env.configs[1], "min.insync.replicas", "2");
    assert_problems(&env, PATH_4_4, REMOVED);
    set_property(&env.configs[2], "min.insync.replicas", "2");
    assert_problems(&env, PATH_4_4, &["old-brokers", DYNAMIC]);
}

/// Kafka 4.1.2 wrote the input directory. Real Kafka 4.4.0 rejected the upgrade until the proposed remedy was applied.
#[test]
fn a_retired_observer_is_reported_and_its_remedy_works() {
    let mut env = TestEnv::from_case("retired-controller");
    let diagnosis = env.json("diagnose --on 4.4.0");
    assert_eq!(problems(&diagnosis), [STALE_NODE]);
    assert_eq!(diagnosis["verdict"]["status"], "warning");
    let remedy = [
        "controller 2",
        "what to do",
        "--no-initial-controllers",
        "unregister-controller --bootstrap-server BROKER --id 2",
    ];
    env.check("diagnose --on 4.4.0", 0, &remedy);
    assert_output(&run(&env, PATH_4_4), 1, &remedy);
    assert_problems(&env, PATH_4_4, &[STALE_NODE, "refused"]);
    assert_problems(
        &env,
        "on 4.4.0; unregister-controller 2",
        &["refused", STALE_NODE],
    );
    add_controller(&mut env, 2);
    assert_problems(
        &env,
        "unformatted 2; on 4.4.0; start 2; release-version 4.4; stop 2; unregister-controller 2",
        &[],
    );
}

#[test]
fn a_retired_voter_differs_from_a_voter_missing_from_the_input() {
    let mut env = three_controllers("4.1.2", "initial-controllers");
    let retirement_path = "on 4.1.2; remove-voter 3; stop 3; roll 4.4.0; release-version 4.4";
    assert_problems(&env, retirement_path, &[STALE_NODE, "refused"]);
    assert_problems(&env, "on 4.1.2; stop 3", &[STALE_NODE]);
    env.configs.pop();
    assert_problems(&env, "on 4.1.2", &[]);
    assert_problems(&env, PATH_4_4, &["voter-not-given", "refused"]);
    assert_problems(
        &env,
        "on 4.1.2; remove-voter 3; remove-voter 3",
        &["refused", STALE_NODE],
    );
}

#[test]
fn a_retired_controller_of_a_static_quorum_can_be_unregistered() {
    let mut env = three_controllers("4.1.2", "");
    env.configs.pop();
    for config in &env.configs {
        set_property(config, VOTERS_KEY, "1@node-1:9093,2@node-2:9093");
    }
    env.check(
        "diagnose --on 4.1.2",
        0,
        &["controller 3", "raise kraft.version"],
    );
    let config = add_controller(&mut env, 3);
    set_property(&config, VOTERS_KEY, "");
    set_property(
        &config,
        "controller.quorum.bootstrap.servers",
        "node-1:9093",
    );
    let path = "unformatted 3; on 4.4.0; upgrade-feature kraft.version 1; start 3; release-version 4.4; stop 3; unregister-controller 3";
    assert_problems(&env, path, &[DYNAMIC]);
}

#[test]
fn a_controller_is_replaced_by_a_new_one() {
    let mut env = three_controllers("4.4.0", "initial-controllers");
    add_controller(&mut env, 4);
    let path = "unformatted 4; on 4.4.0; format 4 no-initial-controllers; start 4; add-voter 4; remove-voter 3; stop 3; unregister-controller 3; then 4.4.0";
    let report = assert_problems(&env, path, &[]);
    assert_eq!(final_quorum(&report)["voters"], json!([1, 2, 4]));
}

#[test]
fn a_decommissioned_broker_blocks_an_upgrade_until_unregistered() {
    let env = with_brokers("stop 12");
    let upgrade = "roll to 4.4.0; upgrade-feature metadata.version 4.4";
    assert_eq!(problems(&env.json("diagnose --on 3.9.2")), [STALE_NODE]);
    assert_problems(&env, &format!("on 3.9.2; {upgrade}"), &[STALE_NODE]);
    assert_problems(
        &env,
        &format!("on 3.9.2; stop 12; {upgrade}"),
        &[STALE_NODE, "refused"],
    );
    assert_problems(
        &env,
        &format!("on 3.9.2; unregister-broker 12; {upgrade}"),
        &[],
    );
    assert_problems(&with_brokers("stop 11"), "on 3.9.2", &[]);
}

#[test]
fn offline_partitions_come_before_the_registration_of_their_stopped_broker() {
    let report = report(&with_brokers(""), "on 3.9.2; stop 11");
    let kinds = strings_at(&report["verdict"]["problems"], "kind");
    assert_eq!(kinds[0], "partitions-unavailable", "{kinds:?}");
    assert!(kinds.contains(&STALE_NODE), "{kinds:?}");
}

#[test]
fn the_rollback_of_half_a_roll_does_not_upgrade_the_other_nodes() {
    let report = assert_problems(
        &three_controllers("4.1.2", ""),
        "on 4.1.2; roll 4.4.0 2; roll 2=4.1.2",
        &[],
    );
    assert_eq!(
        report["phases"][1]["release"],
        json!({"1": "4.1.2", "2": "4.4.0", "3": "4.1.2"})
    );
    assert_eq!(report["phases"][2]["release"], "4.1.2");
}

#[test]
fn scenario_syntax_is_equivalent_to_option_syntax() {
    let env = three_controllers("4.1.2", "");
    for (scenario, options) in [
        ("roll to 4.4.0", "roll 4.4.0 # a comment"),
        ("roll controllers on 4.4.0", "roll 4.4.0"),
        ("roll 3 1 to 4.4.0", "roll 4.4.0 3,1"),
        ("roll 3 4.4.0", "roll 4.4.0 3"),
        ("upgrade 2 to 4.4.0", "roll 4.4.0 2"),
        ("restart all on 4.4.0", "then 4.4.0"),
        ("stop all; start all on 4.4.0", "then 4.4.0"),
        ("stop 2; start 2 on 4.4.0", "stop 2; start 2=4.4.0"),
        ("crash 1; start 1", "kill 1"),
        ("format 3 again", "reformat 3"),
        ("wipe 3; format 3; start 3", "reformat 3"),
        ("upgrade-feature release-version 4.1", "release-version 4.1"),
        (
            "downgrade-feature group.version 0 unsafe",
            "downgrade-feature group.version=0; unsafe",
        ),
    ] {
        let paths = [
            format!("start all on 4.1.2; {scenario}"),
            format!("on 4.1.2; {options}"),
        ];
        let [left, right] = paths.map(|path| report(&env, &path)["hash"].take());
        assert_eq!(left, right, "{scenario}");
    }
    for line in ["make-leader 1", "at 5s kill 1", "roll to 4.4.0+jars"] {
        let output = run(&env, &format!("on 4.1.2; {line}"));
        assert!(
            output.code == 2 && output.err.contains("a.path:2"),
            "{line}: {output:?}"
        );
    }
    for lines in [
        "stop 9",
        "remove-voter 9",
        "stop 1; kill 1",
        "format 1",
        "roll to 4.4.0; roll 3",
        "kill 1; roll 4.4.0; start 1",
    ] {
        assert_eq!(run(&env, &format!("on 4.1.2; {lines}")).code, 2, "{lines}");
    }
}
