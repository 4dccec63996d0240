//! Rehearsals with brokers, on the files of real clusters (`tests/broker-paths`).

use std::collections::BTreeSet;
use std::fs;

use kraftsim_tests::cli::ask;
use kraftsim_tests::repository::root;
use rayon::prelude::*;
use releases::Release;
use serde_json::{Value, json};

use super::site::{Site, assert_output, files, get, list, set};
use crate::support::assert_contains;

fn recorded(name: &str) -> Vec<Value> {
    let path = root()
        .join("tests/broker-paths")
        .join(name)
        .join("result.json");
    let result: Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    list(&result["phases"]).to_vec()
}

/// The first point in which a simulated phase differs from the real one.
fn difference(real: &Value, simulated: &Value) -> Option<String> {
    let nodes = real["nodes"].as_object().unwrap();
    let exited = nodes.iter().filter(|(_, state)| *state == "exited");
    let exited: Vec<i32> = exited.map(|(id, _)| id.parse().unwrap()).collect();
    let (brokers, answer) = (&simulated["brokers"], &simulated["answers"][0]["answer"]);
    let table = Release::V4_4_0.rules().features;
    let level = simulated["quorum"]["metadata_version"]
        .as_i64()
        .unwrap_or(0) as i16;
    let version = table.metadata_version(records::feature::MetadataVersion(level));
    let fenced = nodes.values().filter(|state| *state == "waiting").count();
    let expected = json!({ "exited": exited, "fenced": fenced });
    let found = [
        ("exited", simulated["exited"].clone()),
        (
            "fenced",
            json!(brokers["not_serving"].as_object().unwrap().len()),
        ),
        ("granted", json!(answer == "NONE")),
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
    found.into_iter().find_map(|(key, found)| {
        let wanted = expected.get(key).or(real.get(key))?;
        (*wanted != found)
            .then(|| format!("{}: {key} is {wanted} there, {found} here", real["step"]))
    })
}

/// The differences of each predicted outcome; nothing if one of them is the real one.
fn differences(name: &str, real: &[Value]) -> Vec<String> {
    let steps = real
        .iter()
        .map(|phase| format!(" --{}", phase["step"].as_str().unwrap()));
    let rehearsal =
        Site::with_brokers(name).json(&format!("rehearse{}", steps.collect::<String>()));
    assert!(!list(&rehearsal["outcomes"]).is_empty());
    let per_outcome = list(&rehearsal["outcomes"]).iter().map(|outcome| {
        let phases = list(&outcome["phases"]);
        assert_eq!(phases.len(), real.len(), "{name}");
        real.iter()
            .zip(phases)
            .find_map(|(real, simulated)| Some(format!("{name}: {}", difference(real, simulated)?)))
    });
    per_outcome.collect::<Option<_>>().unwrap_or_default()
}

#[test]
fn real_clusters_end_as_predicted() {
    let folders = files(&root().join("tests/broker-paths"), "");
    let names = folders
        .par_iter()
        .map(|folder| folder.file_name().unwrap().to_str().unwrap());
    let wrong: Vec<String> = names
        .flat_map(|name| differences(name, &recorded(name)))
        .collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
    assert!(folders.len() >= 28);
}

#[test]
fn another_real_outcome_is_not_predicted() {
    for (phase, key, value) in [
        (1, "offline", json!(0)),
        (3, "granted", json!(false)),
        (0, "nodes", json!({"11": "exited"})),
    ] {
        let mut real = recorded("path-002");
        real[phase][key] = value;
        assert!(!differences("path-002", &real).is_empty(), "{key}");
    }
}

#[test]
fn a_refusal_or_an_error_at_startup_is_named() {
    for (name, steps, phrases) in [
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
        let answer = Site::with_brokers(name).run(&format!("rehearse {steps}"));
        assert!(answer.out.contains(phrases), "{name}: {answer:?}");
    }
}

#[test]
fn the_same_partitions_become_strays() {
    for name in ["stray-partition", "partition-without-id"] {
        let (site, real) = (Site::with_brokers(name), &recorded(name)[0]);
        let kept = site.path("kept");
        site.run_with(
            &format!("rehearse --{}", real["step"].as_str().unwrap()),
            &site.configs,
            &["--keep", kept.to_str().unwrap()],
        );
        let found = site.shell("find kept -name '*-stray' | sed 's,.*/,,; s,[.].*,,' | sort -u");
        assert_eq!(json!(found.lines().collect::<Vec<_>>()), real["strays"]);
    }
}

#[test]
fn a_broker_that_is_only_in_the_metadata_is_rolled_like_a_given_one() {
    let site = Site::with_brokers("path-002");
    let line = "rehearse --on 3.9.2 --roll-brokers 4.4.0";
    let phrases = [
        "2. roll brokers to 4.4.0",
        "offline while a broker is down: 1 partition (single-0)",
        "below min.insync.replicas while a broker is down: 3 partitions",
    ];
    for configs in [&site.configs[..], &site.configs[..1]] {
        assert_output(
            &site.run_with(&format!("{line} --require healthy"), configs, &[]),
            0,
            &phrases,
        );
        assert_output(
            &site.run_with(&format!("{line} --require available"), configs, &[]),
            1,
            &phrases,
        );
    }
    assert_output(&site.run("rehearse --on 3.9.2 --require available"), 0, &[]);

    let site = Site::with_brokers("path-003");
    for configs in [&site.configs[..], &site.configs[..1]] {
        let answer = site.run_with(&format!("{line} --require healthy"), configs, &[]);
        assert_output(&answer, 1, &["segment.bytes=10000"]);
    }
}

#[test]
fn a_fenced_broker_is_not_healthy() {
    let site = Site::with_brokers("path-002");
    set(
        &site.configs[2],
        "controller.quorum.voters",
        "1@nowhere:9093",
    );
    let answer = site.run("rehearse --on 3.9.2 --require healthy");
    assert_output(
        &answer,
        1,
        &["12", "below min.insync.replicas at the end of this step"],
    );
}

#[test]
fn a_broker_cannot_go_back_behind_a_finalized_level() {
    let line = "rehearse --on 3.9.2 --roll 4.4.0 --upgrade-feature metadata.version=4.4-IV2";
    let site = Site::with_brokers("path-002");
    assert_output(
        &site.run(line),
        0,
        &["3a. roll brokers 11, 12 to 4.4.0", "3b. upgrade"],
    );
    let line =
        line.replace("--upgrade", "--roll-brokers 4.4.0 --upgrade") + " --roll-brokers 4.0.2";
    let phrases = [
        "stops halfway",
        "broker 11: fenced",
        "finalized at level 33",
        "wrong metadata",
    ];
    assert_output(&site.run(&line), 0, &phrases);
}

#[test]
fn doubtful_settings_and_directories_of_a_broker_are_named() {
    let line = "rehearse --on 3.9.2 --require healthy";
    let site = Site::with_brokers("path-002");
    let answer = site.run(line);
    assert!(
        answer.code == 0 && answer.out.matches("not checked").count() == 1,
        "{answer:?}"
    );
    // With the shutdown marker, the checkpoints would prove that the partition was empty.
    site.shell("rm -r data-11/orders-* data-11/single-0 data-11/.kafka_cleanshutdown || true");
    set(&site.configs[1], "broker.heartbeat.interval.ms", "9000");
    let voters = get(&site.configs[2], "controller.quorum.voters").unwrap();
    set(
        &site.configs[2],
        "controller.quorum.voters",
        &voters.replace("127.0.0.1", "localhost"),
    );
    let phrases = [
        "no controller lists (node 12)",
        "(single-0): the copy does not show whether the broker stopped cleanly (node 11)",
        "broker 11: fenced repeatedly",
    ];
    assert_output(&site.run(line), 1, &phrases);
}

#[test]
fn a_new_configuration_of_a_broker_comes_with_its_roll() {
    let site = Site::with_brokers("path-002");
    let config = format!("--then-config=11={}", site.configs[1]);
    let answer = site.run_with(
        "rehearse --on 3.9.2",
        &site.configs,
        &[&config, "--roll-brokers=4.4.0"],
    );
    assert_output(&answer, 0, &["2. roll", "3. roll brokers to 4.4.0"]);
    assert!(!answer.out.contains("all nodes are down"), "{answer:?}");
}

#[test]
fn a_rehearsal_continues_from_its_own_directories() {
    let mut site = Site::with_brokers("path-002");
    let line = "rehearse --on 3.9.2 --seeds 1 --require available";
    let kept = site.path("kept");
    site.run_with(line, &site.configs, &["--keep", kept.to_str().unwrap()]);
    site.configs = [1, 11, 12]
        .map(|id| format!("{}/ending-1/node-{id}/server.properties", kept.display()))
        .into();
    let answer = site.run(&format!("{line} --keep {}", site.path("again").display()));
    assert_output(&answer, 0, &[]);
    let log = ask(&[
        "inspect",
        site.path("again/ending-1/node-1").to_str().unwrap(),
    ])
    .out;
    let incarnations = log
        .lines()
        .filter(|line| line.contains("REGISTER_BROKER_RECORD {brokerId: 11,"));
    let incarnations = incarnations.map(|line| {
        line.split("incarnationId")
            .nth(1)
            .unwrap()
            .split(',')
            .next()
    });
    assert_eq!(incarnations.collect::<BTreeSet<_>>().len(), 3);
}

#[test]
fn a_bad_release_in_a_path_file_is_located() {
    let site = Site::with_brokers("path-002");
    fs::write(
        site.path("p"),
        "config 1.properties\non 3.9.2\nroll-brokers 7.9.0\n",
    )
    .unwrap();
    let answer = ask(&["rehearse", "--path", site.path("p").to_str().unwrap()]);
    assert_eq!(answer.code, 2);
    assert!(
        answer.err.contains("p:3") && answer.err.contains("Confluent Platform 7.9"),
        "{answer:?}"
    );
}

#[test]
fn a_roll_without_brokers_is_bad_usage() {
    let answer =
        Site::with_brokers("small-segments").run("rehearse --on 3.9.2 --roll-brokers 4.0.2");
    assert_eq!(answer.code, 2);
    assert_contains(&answer.err, "--roll upgrades combined nodes");
}
