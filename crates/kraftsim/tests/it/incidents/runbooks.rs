//! Tests path files as runbooks: the shipped gate, the scenario commands that they take, and both formats.

use super::statuses::{NEW, STATIC, check, configurations};
use crate::workdir::{Workdir, assert_contains, list};

const GATE: &str = "rehearse --path s/runbook/upgrade.path --seeds 1 --jobs 1";
const PATH: &str = "rehearse --path a.path --seeds 1 --jobs 1";
const CLUSTER: &str = "new-cluster\nconfig 1.properties\nconfig 11.properties\non 3.9.2\n";
const TOPIC: &str = "admin create-topic orders partitions 2 replication-factor 1";

fn gate() -> Workdir {
    let dir = Workdir::new();
    dir.run_ok("examples write s");
    dir
}

/// A controller and a broker, and a path of format 2 with these steps.
fn path(steps: &str) -> Workdir {
    let dir = configurations(STATIC, "");
    let steps = steps.replace("; ", "\n");
    dir.write("a.path", format!("version 2\n{CLUSTER}{steps}\n"));
    dir
}

#[test]
fn the_command_log_is_not_taken_for_the_option() {
    let error = path("log 1").stderr(PATH);
    assert_contains(&error, "a path does not take this command");
}

#[test]
#[cfg(feature = "full-tests")]
fn the_gate_passes_without_a_mistake() {
    check(&gate(), GATE, "as expected");
}

#[test]
#[cfg(feature = "full-tests")]
fn the_gate_fails_for_each_mistake() {
    let controllers = [1, 2, 3].map(|id| format!("config/controller-{id}.properties"));
    let brokers = [11, 12, 13].map(|id| format!("config/broker-{id}.properties"));
    let runbook = ["upgrade.path".to_owned()];
    let (min_isr, roll) = ("min.insync.replicas=2\n", "roll brokers to 4.4.0\n");
    let finalize = "admin upgrade-feature release-version 4.4\n";
    let with = |line: &str| format!("{min_isr}{line}\n");
    let mistakes: [(&[String], &str, &str); 7] = [
        (&brokers, min_isr, &with("log.segment.bytes=524288")),
        (&controllers[..1], "2@ctl-2", "2@ctl-9"),
        (
            &brokers,
            min_isr,
            &with("broker.heartbeat.interval.ms=10000"),
        ),
        (
            &runbook,
            &format!("{roll}{finalize}"),
            &format!("{finalize}{roll}"),
        ),
        (&runbook, roll, ""),
        (&controllers, min_isr, ""),
        (
            &[&controllers[..], &brokers].concat(),
            min_isr,
            "min.insync.replicas=3\n",
        ),
    ];
    for (files, right, wrong) in mistakes {
        let dir = gate();
        for file in files {
            let file = format!("s/runbook/{file}");
            dir.write(&file, dir.read(&file).replace(right, wrong));
        }
        assert_eq!(dir.status(GATE), 1, "{right} -> {wrong}");
    }
}

#[test]
fn a_requirement_with_nothing_to_check_gives_no_verdict() {
    let dir = path("roll brokers to 4.4.0; require available");
    check(&dir, PATH, "no verdict");
    check(&path("require rollback"), PATH, "no verdict");
    check(&path("require messages"), PATH, "no verdict");
    let dir = path(&format!(
        "{TOPIC}; roll brokers to 4.4.0; require available"
    ));
    check(&dir, PATH, "failed");
}

#[test]
fn a_new_cluster_can_start_on_an_older_metadata_version_with_topics() {
    let setup = format!("format all metadata-version 3.5-IV2  # as in production; {TOPIC}");
    let dir = path(&format!("{setup}; expect metadata-version 3.5-IV2"));
    check(&dir, PATH, "passed");
}

#[test]
fn an_expectation_that_does_not_hold_fails() {
    check(&path("expect stable"), PATH, "passed");
    let (text, _) = check(&path("expect metadata-version 3.5-IV2"), PATH, "failed");
    assert_contains(&text, "expect metadata-version 3.5-IV2");
}

#[test]
fn only_format_1_starts_a_node_after_a_crash() {
    let dir = path("crash 11");
    check(&dir, PATH, "failed");
    dir.write("a.path", format!("version 1\n{CLUSTER}crash 11\n"));
    let old = dir.json(PATH);
    assert_eq!(old["verdict"]["exit_status"], 0);
    assert_eq!(path("crash 11; start 11").json(PATH)["hash"], old["hash"]);
}

#[test]
fn a_new_file_of_a_broker_is_read_in_its_roll() {
    let dir = configurations(STATIC, "");
    let properties = dir.read("11.properties") + "num.io.threads=4\n";
    dir.write("new.properties", properties);
    let steps = "--on 4.3.1 --then-config 11=new.properties --roll-brokers 4.4.0";
    let document = dir.json(&format!("rehearse {NEW} {steps}"));
    assert_eq!(list(&document["phases"]).len(), 2);
}

#[test]
fn faults_settings_and_loops_take_effect() {
    let write = "admin alter-config cluster set log.retention.ms 1000";
    for (steps, expected) in [
        ("isolate 11; run 15s; expect fenced 11; heal", "passed"),
        ("run 15s; expect fenced 11", "failed"),
        ("never fenced 11; run 15s", "passed"),
        ("never fenced 11; pause 11 for 15s; run 15s", "failed"),
        ("set 11 log.segment.bytes 524288; restart 11", "passed"),
        (
            "set 11 log.segment.bytes 524288; roll brokers to 4.4.0",
            "failed",
        ),
        ("refused admin delete-topic none", "passed"),
        (&format!("refused {write}"), "failed"),
        ("never fenced 11; isolate 11; run 4s; heal", "passed"),
        (
            "never fenced 11; isolate 11; repeat 4; run 4s; end; heal",
            "failed",
        ),
    ] {
        let status = path(steps).status(PATH);
        assert_eq!(status, i32::from(expected == "failed"), "{steps}");
    }
}

#[test]
fn a_trial_rollback_returns_to_the_earlier_configuration() {
    let dir = configurations(STATIC, "");
    let listener = "advertised.listeners=CONTROLLER://c1:9093\n";
    dir.write("new.properties", dir.read("1.properties") + listener);
    let steps = "--on 3.8.1 --then-config 1=new.properties --roll 3.9.2 --require rollback";
    assert_contains(
        &dir.stdout_ok(&format!("rehearse {NEW} {steps}")),
        "earlier",
    );
}
