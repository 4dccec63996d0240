//! Tests that `diagnose` starts a damaged member of an ISR only after an intact replica leads. On real Kafka 3.9.2, a procedure that
//! started all brokers together destroyed 170 of 2,210 acknowledged messages, all of which one replica had.
#![cfg(feature = "full-tests")]

use serde_json::{Value, json};

use super::evidence::strip_segments;
use super::{Incident, assert_no_procedure, causes, list};
use crate::workdir::assert_contains;

const DIAGNOSE: &str = "diagnose --on 4.3.1 --now 2026-12-30 --seeds 2";
const ZERO_THE_TAIL: &str = "truncate -s -30 $log; truncate -s +30 $log";

/// Three combined nodes that were killed, and are all in the ISR of `orders-0`. `damage` runs on its only segment, `$log`,
/// on each of `nodes`. Node 1 also has a fault whose repair does not touch any partition.
fn cluster_with(damage: &str, nodes: &[i32]) -> Incident {
    let incident = Incident::after("empty-partitions", "mkdir n1/data/lost+found");
    for node in nodes {
        incident.shell(&format!("log=$(ls n{node}/data/orders-0/*.log); {damage}"));
    }
    incident
}

/// Whether the procedure waits until the broker is fenced and the partitions have leaders, and only then starts it for the last time.
fn starts_after_election(procedure: &Value, node: i32) -> bool {
    let mut commands = list(&procedure["commands"]).iter();
    commands.any(|command| {
        command["until"] == "fenced" && list(&command["nodes"]).contains(&json!(node))
    }) && commands.any(|command| command["until"] == "partition-leaders")
        && commands.any(|command| command["action"] == "start" && command["node"] == node)
}

#[test]
fn a_damaged_broker_starts_after_an_intact_replica_leads() {
    let undamaged = cluster_with("true", &[]).json(DIAGNOSE);
    assert_eq!(undamaged["procedures"][0]["kind"], "move-aside");
    assert!(!starts_after_election(&undamaged["procedures"][0], 2));
    for (damage, nodes) in [
        (ZERO_THE_TAIL, &[2, 3][..]),
        (ZERO_THE_TAIL, &[1]),
        ("truncate -s 30 $log", &[2, 3]),
        ("touch $log.swap", &[3]),
        // The base offset of the last batch, by a little and by more than a segment can hold.
        (r"printf '\1' | dd of=$log bs=1 seek=628 conv=notrunc", &[2]),
        (
            r"printf '\1' | dd of=$log bs=1 seek=624 conv=notrunc",
            &[2, 3],
        ),
        (r"printf '\1' | dd of=$log bs=1 seek=16 conv=notrunc", &[2]),
    ] {
        let document = cluster_with(damage, nodes).json(DIAGNOSE);
        assert_ne!(document["procedures"], json!([]), "{damage} on {nodes:?}");
        for procedure in list(&document["procedures"]) {
            let is_delayed = |node: &i32| starts_after_election(procedure, *node);
            assert!(nodes.iter().all(is_delayed), "{damage}: {procedure}");
        }
    }
}

/// Marks `orders` as compacted in the way that needs no change of the metadata log.
const COMPACT: &str = "for file in ?.properties; do echo log.cleanup.policy=compact >> $file; done";

/// Adds `amount` to the big-endian field that ends at the byte `end` of `orders-0` on each of `nodes`.
fn raise(incident: &Incident, nodes: &[i32], end: usize, amount: u64) {
    for node in nodes {
        let file = format!("n{node}/data/orders-0/{:020}.log", 0);
        let mut bytes = incident.0.read_bytes(&file);
        let field = bytes[..end].last_chunk_mut().unwrap();
        *field = (u64::from_be_bytes(*field) + amount).to_be_bytes();
        incident.0.write(&file, bytes);
    }
}

/// The batches start at 0, 311 and 622. In each, the offset, the length, the leader epoch and the magic end after 8, 12, 16 and 17 bytes.
#[test]
fn a_damaged_header_is_unhealthy_even_as_the_only_fault() {
    for (setup, end, amount) in [
        ("true", 8, 1),
        ("true", 311 + 8, 1_000),
        ("true", 622 + 8, 1),
        ("true", 622 + 8, 1 << 40),
        ("true", 311 + 12, 1 << 20),
        ("true", 622 + 16, 7),
        ("true", 622 + 17, 1),
        (COMPACT, 311 + 8, 1),
        (COMPACT, 622 + 8, 1),
    ] {
        let incident = Incident::after("empty-partitions", setup);
        raise(&incident, &[2], end, amount);
        let document = incident.json(DIAGNOSE);
        let (case, verdict) = (format!("{setup} {end} {amount}"), &document["verdict"]);
        assert_eq!(verdict["exit_status"], 1, "{case}");
        assert!(causes(&document).contains(&"damaged-file"), "{case}");
        let procedure = &document["procedures"][0];
        assert!(starts_after_election(procedure, 2), "{case}");
        assert_eq!(procedure["then"]["messages"]["losses"], json!([]), "{case}");
    }
}

#[test]
fn a_damaged_copy_outside_the_log_directories_is_no_fault() {
    let incident = Incident::new("empty-partitions");
    raise(&incident, &[2], 622 + 8, 1);
    incident.shell("mkdir n2/old; cp -r n2/data/orders-0 n2/data/meta.properties n2/old");
    assert!(causes(&incident.json(DIAGNOSE)).contains(&"damaged-file"));
    incident.shell("cp n1/data/orders-0/*.log n2/data/orders-0");
    assert_eq!(causes(&incident.json(DIAGNOSE)), ["partitions-elsewhere"]);
}

#[test]
fn a_header_that_is_damaged_on_every_replica_is_named_in_collected_archives() {
    for (end, amount) in [(622 + 8, 1), (622 + 12, 1)] {
        let incident = Incident::new("empty-partitions");
        raise(&incident, &[1, 2, 3], end, amount);
        let archives = incident.collect(&[1, 2, 3]);
        let document = incident.0.json(&format!("{DIAGNOSE} {archives}"));
        assert_no_procedure(&document);
        let place = "at byte 622 of n1/data/orders-0/00000000000000000000.log";
        assert_contains(&document["findings"].to_string(), place);
        let gate = "rehearse --on 4.3.1 --now 2026-12-30 --seeds 1 --require healthy";
        assert_eq!(incident.exit_code(gate), Some(1));
    }
}

#[test]
fn a_gap_that_compaction_can_have_left_is_no_damage() {
    let cleaned = r"printf '0\n1\norders 0 41\n' > n2/data/cleaner-offset-checkpoint";
    let committed = "sed -i 's/orders 0 40/orders 0 41/' n?/data/replication-offset-checkpoint";
    for setup in [cleaned, committed] {
        let incident = Incident::after("empty-partitions", setup);
        raise(&incident, &[1, 2, 3], 622 + 8, 1);
        assert_eq!(causes(&incident.json(DIAGNOSE)), [""; 0], "{setup}");
    }
}

#[test]
fn inspect_checks_the_batches_of_a_topic_but_not_its_messages() {
    let incident = Incident::new("empty-partitions");
    let statuses = || {
        ["", "/00000000000000000000.log"].map(|file| {
            incident
                .0
                .status(&format!("inspect n2/data/orders-0{file}"))
        })
    };
    assert_eq!(statuses(), [0, 0]);
    raise(&incident, &[2], 311 + 8, 1);
    assert_eq!(statuses(), [1, 1]);
}

#[test]
fn without_an_intact_replica_there_is_no_procedure() {
    let incident = cluster_with(ZERO_THE_TAIL, &[1, 2, 3]);
    let document = incident.json(DIAGNOSE);
    assert_no_procedure(&document);
    let partitions = json!(["orders-0"]);
    assert_eq!(
        document["damaged_replicas"],
        json!({ "1": partitions, "2": partitions, "3": partitions })
    );
    // Another collection would show the same files.
    assert!(!incident.text(DIAGNOSE).contains("kraftsim collect"));
}

#[test]
fn no_order_helps_if_each_broker_has_a_damaged_replica() {
    let incident = cluster_with(ZERO_THE_TAIL, &[2, 3]);
    incident.shell(&format!(
        "log=$(ls n1/data/orders-1/*.log); {ZERO_THE_TAIL}"
    ));
    let document = incident.json(DIAGNOSE);
    assert_no_procedure(&document);
    assert_ne!(document["damaged_replicas"], json!({}));
}

/// The ends of these logs are known, so the procedure can say exactly what is lost.
#[test]
fn equally_truncated_replicas_cannot_harm_each_other() {
    let document = cluster_with("truncate -s 311 $log", &[1, 2, 3]).json(DIAGNOSE);
    assert_eq!(
        document["procedures"][0]["then"]["messages"]["state"],
        "lost"
    );
}

#[test]
fn a_copy_without_segments_cannot_hide_the_damage() {
    let incident = cluster_with(ZERO_THE_TAIL, &[2]);
    strip_segments(&incident, "n2");
    let document = incident.json(DIAGNOSE);
    assert_no_procedure(&document);
    assert!(list(&document["unread_replicas"]["2"]).contains(&json!("orders-0")));
}

/// A power loss can add zeros to a file. They do not show whether they stand for records.
#[test]
fn zeros_after_the_longest_metadata_log_are_unknown() {
    let incident = Incident::after(
        "empty-partitions",
        "truncate -s +512 n?/data/__cluster_metadata-0/*.log",
    );
    let verdict = &incident.verdict(DIAGNOSE);
    assert_eq!(verdict["metadata"]["state"], "unknown");
    assert_eq!(verdict["lossless"], false);
    assert_eq!(verdict["status"], "failed");
}
