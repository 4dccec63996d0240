//! `kraftsim live` on loopback, without Java.
#![cfg(feature = "cli")]

mod lab;
mod properties;

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use lab::{LOG, Lab, exchange, is_written, wait_for};
use live::limits::{MAX_CONNECTIONS, MAX_REQUEST_BYTES};

fn contains(log: &[u8], value: &str) -> bool {
    log.windows(value.len())
        .any(|window| window == value.as_bytes())
}

#[test]
fn three_nodes_keep_their_writes_through_a_kill_and_a_shutdown() {
    let mut lab = Lab::of(3);
    for node in 1..=3 {
        lab.start(node, &format!("--record {node}.jsonl"));
    }
    assert!(
        lab.output(1).contains("laboratory tool") && lab.output(1).contains("address=127.0.0.1:")
    );
    let values = ["7000001", "7000002", "7000003"];
    let killed = lab.write(values[0]);
    assert_eq!(lab.end(killed, "KILL"), None);
    lab.write(values[1]);
    lab.start(killed, "--record again.jsonl");
    wait_for("the restarted node", || {
        contains(&lab.log(killed), values[1]).then_some(())
    });
    let stopped = lab.write(values[1]);
    assert_eq!(lab.end(stopped, "TERM"), Some(0));
    assert!(
        lab.output(stopped)
            .split("shuts down")
            .nth(1)
            .unwrap()
            .contains("role=Resigned")
    );
    let leader = lab.write(values[2]);
    let committed = lab.log(leader);
    assert!(values.iter().all(|value| contains(&committed, value)));
    lab.start(stopped, "");
    wait_for("equal logs", || {
        (1..=3)
            .all(|node| lab.log(node).starts_with(&committed))
            .then_some(())
    });
    for recording in ["1", "2", "3", "again"] {
        let (code, output) = lab.run(&format!("live --replay {recording}.jsonl"));
        assert!(
            code == 0 && output.starts_with("the same outputs"),
            "{output}"
        );
    }
}

#[test]
fn a_replay_notices_any_other_input_or_rule() {
    let mut lab = Lab::of(1);
    lab.start(1, "--record a.jsonl");
    lab.write("7000001");
    lab.end(1, "INT");
    assert_eq!(
        fs::metadata(lab.path("a.jsonl"))
            .unwrap()
            .permissions()
            .mode()
            & 0o777,
        0o600
    );
    let (code, output) = lab.run("live --replay a.jsonl --report a.html");
    assert!(
        code == 0 && output.contains("node 1 exits: stopped"),
        "{output}"
    );
    assert!(
        fs::read_to_string(lab.path("a.html"))
            .unwrap()
            .contains("Passed</strong> the same outputs")
    );
    let (code, output) = lab.run("live --replay a.jsonl --kafka 4.3.1");
    assert!(
        code == 1 && output.contains("other outputs at line"),
        "{output}"
    );
    let text = fs::read_to_string(lab.path("a.jsonl")).unwrap();
    let without_requests: String = text
        .split_inclusive('\n')
        .filter(|line| !line.contains("\"request\""))
        .collect();
    for (edited, code, words) in [
        (without_requests, 1, "other outputs"),
        (
            text.replacen("\"wall_clock_ms\":1", "\"wall_clock_ms\":2", 1),
            1,
            "other outputs",
        ),
        (text[..text.len() - 5].to_owned(), 0, "has not exited"),
        (
            text.replacen("\"raft\"", "\"rafter\"", 1),
            2,
            "an unknown input",
        ),
        (
            text.replacen("\"kraftsim-live\":1", "\"kraftsim-live\":2", 1),
            2,
            "a newer kraftsim",
        ),
        (
            text.split_inclusive('\n').next().unwrap().to_owned(),
            2,
            "no step",
        ),
        (String::new(), 2, "line 1"),
    ] {
        fs::write(lab.path("b.jsonl"), edited).unwrap();
        let result = lab.run("live --replay b.jsonl");
        assert!(
            result.0 == code && result.1.contains(words),
            "{words}: {result:?}"
        );
    }
}

#[test]
fn a_bad_frame_closes_only_its_connection() {
    let mut lab = Lab::of(1);
    lab.start(1, "");
    lab.write("7000001");
    let mut bystander = lab.connect(1);
    let too_large = (MAX_REQUEST_BYTES as u32 + 1).to_be_bytes();
    let (metadata, cut_vote) = (
        b"\0\0\0\x0a\0\x03\0\x01\0\0\0\x01\xff\xff",
        b"\0\0\0\x0c\0\x34\0\0\0\0\0\x01\xff\xff\0\x7f",
    );
    for frame in [
        &too_large[..],
        &[0xff; 4],
        &[0; 4],
        b"GET / HTTP/1.1\r\n",
        metadata,
        cut_vote,
    ] {
        assert_eq!(exchange(&mut lab.connect(1), frame), None, "{frame:?}");
        assert!(is_written(&mut bystander, "7000002"));
    }
    let crowd: Vec<_> = (0..MAX_CONNECTIONS).map(|_| lab.connect(1)).collect();
    assert!(!is_written(&mut lab.connect(1), "7000003"));
    assert!(is_written(&mut bystander, "7000004"));
    drop(crowd);
    lab.write("7000005");
}

#[test]
fn a_directory_in_use_or_with_a_foreign_log_is_refused() {
    let mut lab = Lab::of(1);
    let refuses = |lab: &Lab, words: &str| {
        let (code, output) = lab.run("live -c 1.properties --kafka 4.4.0");
        assert!(code == 2 && output.contains(words), "{output}");
    };
    lab.start(1, "--record a.jsonl");
    lab.write("7000001");
    refuses(&lab, "data-1/.lock: another process holds it");
    lab.end(1, "KILL");
    let mark = lab.path("data-1/__cluster_metadata-0/kraftsim-live");
    let older = fs::read(&mark).unwrap();
    lab.start(1, "");
    lab.write("7000002");
    lab.end(1, "KILL");
    let log = lab.log(1);
    fs::write(&mark, older).unwrap();
    refuses(&lab, "--allow-foreign-log");
    fs::remove_file(&mark).unwrap();
    refuses(&lab, "--allow-foreign-log");
    assert_eq!(fs::read(lab.path(&format!("data-1/{LOG}"))).unwrap(), log);
    lab.start(1, "--allow-foreign-log");
    lab.write("7000003");
}

#[test]
fn unsafe_setups_are_refused_before_anything_is_written() {
    let lab = Lab::of(1);
    for (lines, words) in [
        (
            "listeners=CONTROLLER://192.0.2.1:9093",
            "192.0.2.1 is not a loopback address",
        ),
        (
            "controller.quorum.voters=1@localhost:9093,2@kafka.invalid:9093",
            "kafka.invalid is not a loopback address",
        ),
        (
            "listener.security.protocol.map=CONTROLLER:SSL",
            "only PLAINTEXT",
        ),
        (
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "without an authorizer",
        ),
        (
            "process.roles=broker,controller\nlisteners=CONTROLLER://:9093,PLAINTEXT://:9092",
            "only the role controller",
        ),
        (
            "advertised.listeners=CONTROLLER://192.0.2.1:9093",
            "192.0.2.1 is not a loopback address",
        ),
        ("log.dirs=elsewhere", "is not formatted"),
    ] {
        lab.configure(1, lines);
        let (code, output) = lab.run("live -c 1.properties --kafka 4.4.0 --record a.jsonl");
        assert!(code == 2 && output.contains(words), "{output}");
        assert!(!lab.path("a.jsonl").exists() && !lab.path("data-1/.lock").exists());
    }
}
