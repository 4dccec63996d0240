//! Tests `kraftsim live`, which runs a modelled controller on real sockets and files. The tests use loopback and need no JVM.
#![cfg(feature = "cli")]

mod cluster;
mod properties;

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use cluster::{FIRST_SEGMENT, LiveCluster, exchange, try_write, wait_for};
use live::limits::{MAX_CONNECTIONS, MAX_REQUEST_BYTES};

use crate::summaries::{snapshot_masked, without_numbers};
use crate::workdir::assert_contains;

fn contains(log: &[u8], value: &str) -> bool {
    log.windows(value.len())
        .any(|window| window == value.as_bytes())
}

#[test]
#[cfg(feature = "full-tests")]
fn three_nodes_keep_their_writes_through_a_kill_and_a_shutdown() {
    let mut cluster = LiveCluster::new(3);
    for node in 1..=3 {
        cluster.start(node, &format!("--record {node}.jsonl"));
    }
    assert_contains(&cluster.output(1), "laboratory tool");
    assert_contains(&cluster.output(1), "address=127.0.0.1:");
    let values = ["7000001", "7000002", "7000003"];
    let killed_node = cluster.commit_config(values[0]);
    assert_eq!(cluster.kill(killed_node, "KILL"), None);
    cluster.commit_config(values[1]);
    cluster.start(killed_node, "--record again.jsonl");
    wait_for("the restarted node", || {
        contains(&cluster.read_segment(killed_node), values[1]).then_some(())
    });
    let stopped_node = cluster.commit_config(values[1]);
    assert_eq!(cluster.kill(stopped_node, "TERM"), Some(0));
    let output = cluster.output(stopped_node);
    let shutdown_log = output.split("shuts down").nth(1).unwrap();
    assert!(shutdown_log.contains("role=Resigned"));
    let leader = cluster.commit_config(values[2]);
    let committed_log = cluster.read_segment(leader);
    assert!(values.iter().all(|value| contains(&committed_log, value)));
    cluster.start(stopped_node, "");
    wait_for("equal logs", || {
        (1..=3)
            .all(|node| cluster.read_segment(node).starts_with(&committed_log))
            .then_some(())
    });
    for recording in ["1", "2", "3", "again"] {
        let line = format!("live --replay {recording}.jsonl");
        cluster.expect(&line, 0, "passed: the same outputs");
    }
}

#[test]
fn a_replay_detects_changed_inputs_and_rules() {
    let mut cluster = LiveCluster::running("--record a.jsonl");
    cluster.kill(1, "INT");
    for file in ["a.jsonl", &format!("data-1/{FIRST_SEGMENT}")] {
        let metadata = fs::metadata(cluster.path(file)).unwrap();
        assert_eq!(metadata.permissions().mode() & 0o777, 0o600, "{file}");
    }
    let line = "live --replay a.jsonl --report a.html";
    cluster.expect(line, 0, "node 1 exits: stopped");
    let report = cluster.folder.read("a.html");
    assert!(report.contains("passed:</strong> the same outputs"));
    let line = "live --replay a.jsonl --kafka 4.3.1";
    cluster.expect(line, 1, "other outputs at line");
    let text = cluster.folder.read("a.jsonl");
    let without_requests: String = text
        .split_inclusive('\n')
        .filter(|line| !line.contains("\"request\""))
        .collect();
    let other_time = text.replacen("\"wall_clock_ms\":1", "\"wall_clock_ms\":2", 1);
    let unknown_input = text.replacen("\"raft\"", "\"rafter\"", 1);
    let newer = text.replacen("\"kraftsim-live\":1", "\"kraftsim-live\":2", 1);
    for (recording, code, message) in [
        (without_requests.as_str(), 1, "other outputs"),
        (&other_time, 1, "other outputs"),
        (&text[..text.len() - 5], 0, "has not exited"),
        (&unknown_input, 2, "an unknown input"),
        (&newer, 2, "a newer kraftsim"),
        (text.split_inclusive('\n').next().unwrap(), 2, "no step"),
        ("", 2, "line 1"),
    ] {
        cluster.folder.write("b.jsonl", recording);
        cluster.expect("live --replay b.jsonl", code, message);
    }
}

#[test]
fn summaries() {
    let mut cluster = LiveCluster::running("--record a.jsonl");
    assert_eq!(cluster.kill(1, "TERM"), Some(0));
    let output = cluster.output(1);
    assert!(
        output.ends_with("stopped: node 1 has shut down on request\n"),
        "{output}"
    );
    cluster.configure(1, "log.dirs=elsewhere");
    for (name, line, status) in [
        ("live-green", "live --replay a.jsonl", 0),
        ("live-red", "live --replay a.jsonl --kafka 4.3.1", 1),
        ("live-refused", "live -c 1.properties --kafka 4.4.0", 2),
    ] {
        snapshot_masked(&cluster.folder, name, line, status, without_numbers);
    }
}

#[test]
fn an_invalid_frame_closes_only_its_connection() {
    let cluster = LiveCluster::running("");
    let mut healthy_connection = cluster.connect(1);
    let too_large = (MAX_REQUEST_BYTES as u32 + 1).to_be_bytes();
    let metadata_request = b"\0\0\0\x0a\0\x03\0\x01\0\0\0\x01\xff\xff";
    let truncated_vote = b"\0\0\0\x0c\0\x34\0\0\0\0\0\x01\xff\xff\0\x7f";
    for frame in [
        &too_large[..],
        &[0xff; 4],
        &[0; 4],
        b"GET / HTTP/1.1\r\n",
        metadata_request,
        truncated_vote,
    ] {
        assert_eq!(exchange(&mut cluster.connect(1), frame), None, "{frame:?}");
        assert!(try_write(&mut healthy_connection, "7000002"));
    }
    let idle_connections: Vec<_> = (0..MAX_CONNECTIONS).map(|_| cluster.connect(1)).collect();
    assert!(!try_write(&mut cluster.connect(1), "7000003"));
    assert!(try_write(&mut healthy_connection, "7000004"));
    drop(idle_connections);
    cluster.commit_config("7000005");
}

#[test]
fn a_directory_in_use_or_with_a_log_from_another_program_is_refused() {
    let mut cluster = LiveCluster::running("--record a.jsonl");
    let assert_refused = |cluster: &LiveCluster, message: &str| {
        cluster.expect("live -c 1.properties --kafka 4.4.0", 2, message);
    };
    assert_refused(&cluster, "data-1/.lock: another process holds it");
    cluster.kill(1, "KILL");
    let marker_file = cluster.path("data-1/__cluster_metadata-0/kraftsim-live");
    let stale_marker = fs::read(&marker_file).unwrap();
    cluster.start(1, "");
    cluster.commit_config("7000002");
    cluster.kill(1, "KILL");
    let log = cluster.read_segment(1);
    fs::write(&marker_file, stale_marker).unwrap();
    assert_refused(&cluster, "--allow-foreign-log");
    fs::remove_file(&marker_file).unwrap();
    assert_refused(&cluster, "--allow-foreign-log");
    assert_eq!(cluster.read_segment(1), log);
    cluster.start(1, "--allow-foreign-log");
    cluster.commit_config("7000003");
}

#[test]
fn unsafe_setups_are_refused_before_anything_is_written() {
    let cluster = LiveCluster::new(1);
    for (lines, message) in [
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
        cluster.configure(1, lines);
        let line = "live -c 1.properties --kafka 4.4.0 --record a.jsonl";
        cluster.expect(line, 2, message);
        assert!(!cluster.path("a.jsonl").exists() && !cluster.path("data-1/.lock").exists());
    }
}
