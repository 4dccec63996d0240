//! Tests `rehearse` with brokers, on the files of real clusters in `tests/kafka-recordings/broker-upgrades`.

use std::collections::BTreeSet;
use std::fs;

use kraftsim_tests::cli::run_cli;
use kraftsim_tests::repository::root;
use kraftsim_tests::tier;
use rayon::prelude::*;
use releases::Release;
use serde_json::{Value, json};

use super::env::{TestEnv, VOTERS_KEY, assert_output, files, get_property, list};
use crate::support::{assert_contains, write_file};

fn recorded_phases(name: &str) -> Vec<Value> {
    let path = root().join(format!(
        "tests/kafka-recordings/broker-upgrades/{name}/result.json"
    ));
    let result: Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    list(&result["phases"]).to_vec()
}

/// Describes the first difference between a simulated and a real phase. `granted` means that the admin request of the phase succeeded.
fn phase_difference(real: &Value, simulated: &Value) -> Option<String> {
    let nodes = real["nodes"].as_object().unwrap();
    let exited = nodes.iter().filter(|(_, state)| *state == "exited");
    let exited: Vec<i32> = exited.map(|(id, _)| id.parse().unwrap()).collect();
    let (brokers, response) = (&simulated["brokers"], &simulated["answers"][0]["answer"]);
    let feature_table = Release::V4_4_0.rules().features;
    let level = simulated["quorum"]["metadata_version"]
        .as_i64()
        .unwrap_or(0) as i16;
    let version = feature_table.metadata_version(records::feature::MetadataVersion(level));
    let fenced_count = nodes.values().filter(|state| *state == "waiting").count();
    let derived_from_real = json!({ "exited": exited, "fenced": fenced_count });
    let actual = [
        ("exited", simulated["exited"].clone()),
        (
            "fenced",
            json!(brokers["not_serving"].as_object().unwrap().len()),
        ),
        ("granted", json!(response == "NONE")),
        (
            "metadata_version",
            json!(version.map(|version| version.name)),
        ),
        ("under_replicated", brokers["under_replicated"].clone()),
        ("offline", brokers["during"]["offline"]["count"].clone()),
        (
            "under_min_isr",
            brokers["during"]["under_min_isr"]["count"].clone(),
        ),
    ];
    actual.into_iter().find_map(|(key, actual)| {
        let recorded_value = derived_from_real.get(key).or(real.get(key))?;
        (*recorded_value != actual).then(|| {
            format!(
                "{}: {key} is {recorded_value} in Kafka, but {actual} in kraftsim",
                real["step"]
            )
        })
    })
}

/// Rehearses the recorded steps. Returns nothing if any simulated outcome matches `real`, and otherwise the first difference of each.
fn prediction_errors(name: &str, real: &[Value]) -> Vec<String> {
    let steps = real
        .iter()
        .map(|phase| format!(" --{}", phase["step"].as_str().unwrap()));
    let rehearsal =
        TestEnv::with_brokers(name).json(&format!("rehearse{}", steps.collect::<String>()));
    assert!(!list(&rehearsal["outcomes"]).is_empty());
    let per_outcome = list(&rehearsal["outcomes"]).iter().map(|outcome| {
        let phases = list(&outcome["phases"]);
        assert_eq!(phases.len(), real.len(), "{name}");
        real.iter().zip(phases).find_map(|(real, simulated)| {
            Some(format!("{name}: {}", phase_difference(real, simulated)?))
        })
    });
    per_outcome.collect::<Option<_>>().unwrap_or_default()
}

#[test]
fn real_outcomes_are_predicted() {
    let folders = files(&root().join("tests/kafka-recordings/broker-upgrades"), "");
    let sampled_folders = tier::sample(3, &folders);
    let names = sampled_folders
        .par_iter()
        .map(|folder| folder.file_name().unwrap().to_str().unwrap());
    let errors: Vec<String> = names
        .flat_map(|name| prediction_errors(name, &recorded_phases(name)))
        .collect();
    assert!(errors.is_empty(), "{errors:#?}");
    assert!(folders.len() >= 28);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_modified_recording_is_detected() {
    for (phase, key, value) in [
        (1, "offline", json!(0)),
        (3, "granted", json!(false)),
        (0, "nodes", json!({"11": "exited"})),
    ] {
        let mut real = recorded_phases("path-002");
        real[phase][key] = value;
        assert!(!prediction_errors("path-002", &real).is_empty(), "{key}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_refusal_or_an_error_at_startup_is_reported() {
    for (name, steps, phrase) in [
        (
            "lost-and-found",
            "--on 3.9.2",
            "lost+found is not the folder of a partition",
        ),
        (
            "renamed-log",
            "--on 4.0.2",
            "__cluster_metadata-0.bak is not the folder of a partition",
        ),
        (
            "duplicate-partition",
            "--on 4.0.2",
            "hold the same partition",
        ),
        (
            "jbod-too-early",
            "--on 3.9.2",
            "(JBOD) need metadata.version 3.7-IV2",
        ),
        (
            "small-default-segments",
            "--on 3.9.2 --roll 4.4.0",
            "4.4.0 ignores a dynamic broker config",
        ),
    ] {
        let output = TestEnv::with_brokers(name).run(&format!("rehearse {steps}"));
        crate::support::assert_contains(&output.out, phrase);
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn stray_partitions_match_real_kafka() {
    for name in ["stray-partition", "partition-without-id"] {
        let (env, real) = (TestEnv::with_brokers(name), &recorded_phases(name)[0]);
        let output_dir = env.path("kept");
        env.run_with(
            &format!("rehearse --{}", real["step"].as_str().unwrap()),
            &env.configs,
            &["--keep", output_dir.to_str().unwrap()],
        );
        let actual = env.shell("find kept -name '*-stray' | sed 's,.*/,,; s,[.].*,,' | sort -u");
        assert_eq!(json!(actual.lines().collect::<Vec<_>>()), real["strays"]);
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_registered_broker_is_rolled_even_without_its_config() {
    let env = TestEnv::with_brokers("path-002");
    let line = "rehearse --on 3.9.2 --roll-brokers 4.4.0";
    let phrases = [
        "offline while a broker is down: 1 partition (single-0)",
        "below min.insync.replicas while a broker is down: 3 partitions",
        "2. roll brokers to 4.4.0",
    ];
    env.check(&format!("{line} --require healthy"), 0, &phrases);
    env.check(&format!("{line} --require available"), 1, &phrases);
    // The brokers are fenced in this copy, so without their files they are down until the roll.
    for (requirement, status) in [("healthy", 0), ("available", 1)] {
        let line = format!("{line} --require {requirement}");
        let phrases = ["offline at the end of this step: 4 partitions", phrases[2]];
        assert_output(
            &env.run_with(&line, &env.configs[..1], &[]),
            status,
            &phrases,
        );
    }
    env.check("rehearse --on 3.9.2 --require available", 0, &[]);

    let env = TestEnv::with_brokers("path-003");
    for configs in [&env.configs[..], &env.configs[..1]] {
        let output = env.run_with(&format!("{line} --require healthy"), configs, &[]);
        assert_output(&output, 1, &["segment.bytes=10000"]);
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_fenced_broker_is_not_healthy() {
    let env = TestEnv::with_brokers("path-002");
    env.set_config(2, VOTERS_KEY, "1@nowhere:9093");
    env.check(
        "rehearse --on 3.9.2 --require healthy",
        1,
        &["12", "below min.insync.replicas at the end of this step"],
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_broker_cannot_roll_back_below_a_finalized_level() {
    let line = "rehearse --on 3.9.2 --roll 4.4.0 --upgrade-feature metadata.version=4.4-IV2";
    let env = TestEnv::with_brokers("path-002");
    env.check(line, 1, &["broker 11 supports levels 1 to 21 only"]);
    let line =
        line.replace("--upgrade", "--roll-brokers 4.4.0 --upgrade") + " --roll-brokers 4.0.2";
    let phrases = [
        "stops at node",
        "broker 11: fenced",
        "metadata.version 4.4-IV2",
        "wrong metadata",
    ];
    env.check(&line, 1, &phrases);
}

#[test]
#[cfg(feature = "full-tests")]
fn suspicious_broker_settings_and_directories_are_reported() {
    let line = "rehearse --on 3.9.2 --require healthy";
    let env = TestEnv::with_brokers("path-002");
    let output = env.run(line);
    assert!(
        output.code == 0 && !output.out.contains("not checked"),
        "{output:?}"
    );
    // Also remove the clean shutdown marker. With it, the offset checkpoints would prove that the deleted partition was empty.
    env.shell("rm -r data-11/orders-* data-11/single-0 data-11/.kafka_cleanshutdown || true");
    env.set_config(1, "broker.heartbeat.interval.ms", "9000");
    let voters = get_property(&env.configs[2], VOTERS_KEY).unwrap();
    env.set_config(2, VOTERS_KEY, &voters.replace("127.0.0.1", "localhost"));
    let phrases = [
        "broker 11: fenced repeatedly",
        "no controller lists (node 12)",
        "(single-0): the copy does not show whether the broker stopped cleanly (node 11)",
    ];
    env.check(line, 1, &phrases);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_new_broker_config_is_applied_when_the_broker_is_rolled() {
    let env = TestEnv::with_brokers("path-002");
    let config = format!("--then-config=11={}", env.configs[1]);
    let output = env.run_with(
        "rehearse --on 3.9.2",
        &env.configs,
        &[&config, "--roll-brokers=4.4.0"],
    );
    assert_output(
        &output,
        0,
        &["2. roll brokers to 4.4.0 with a new configuration of node 11"],
    );
    assert!(!output.out.contains("all nodes are down"), "{output:?}");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_rehearsal_continues_from_its_own_directories() {
    let mut env = TestEnv::with_brokers("path-002");
    let line = "rehearse --on 3.9.2 --seeds 1 --require available --accept KAFKA-18106";
    let output_dir = env.path("kept");
    env.run_with(
        line,
        &env.configs,
        &["--keep", output_dir.to_str().unwrap()],
    );
    env.configs = [1, 11, 12]
        .map(|id| {
            format!(
                "{}/ending-1/node-{id}/server.properties",
                output_dir.display()
            )
        })
        .into();
    let output = env.run(&format!("{line} --keep {}", env.path("again").display()));
    assert_output(&output, 0, &[]);
    let log = run_cli(&[
        "inspect",
        env.path("again/ending-1/node-1").to_str().unwrap(),
    ])
    .out;
    let log = kraftsim_tests::cli::unwrapped(&log);
    let records = log.split("REGISTER_BROKER_RECORD {brokerId: 11,").skip(1);
    let incarnations = records.map(|record| {
        let (_, rest) = record.split_once("incarnationId").unwrap();
        rest.split(',').next()
    });
    assert_eq!(incarnations.collect::<BTreeSet<_>>().len(), 3);
}

#[test]
#[cfg(feature = "full-tests")]
fn an_unknown_release_in_a_path_file_is_reported_with_its_line() {
    let env = TestEnv::with_brokers("path-002");
    write_file(
        env.path("p"),
        "config 1.properties\non 3.9.2\nroll-brokers 7.9.0\n",
    );
    let output = run_cli(&["rehearse", "--path", env.path("p").to_str().unwrap()]);
    output.assert_err(2, "p:3");
    assert_contains(&output.err, "Confluent Platform 7.9");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_roll_without_brokers_is_bad_usage() {
    let output =
        TestEnv::with_brokers("small-segments").run("rehearse --on 3.9.2 --roll-brokers 4.0.2");
    output.assert_err(2, "--roll upgrades combined nodes");
}
