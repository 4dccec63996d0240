//! Tests that `diagnose` neither recommends a recovery procedure nor reports messages as kept if the input files do not prove the
//! log end offsets. In JSON, `procedures` lists the procedures, each with its description (`do`) and result (`then`).
#![cfg(feature = "full-tests")]

use serde_json::{Value, json};

use super::brokers::cluster_after;
use super::{Incident, assert_no_procedure, keeps_given_messages, list, strings_at};
use crate::workdir::has_kind;

const DIAGNOSE: &str = "diagnose --on 4.3.1 --now 2026-12-29 --seeds 2";

/// Deletes topic segments and clean-shutdown markers. Archives made by following the manuals of earlier kraftsim releases lack both.
pub(super) fn strip_segments(incident: &Incident, directories: &str) {
    incident.shell(&format!(
        r"find {directories} -type f ! -path '*/__cluster_metadata-0/*' \( -name '0000*' -o -name .kafka_cleanshutdown \) -delete"
    ));
}

/// Asserts that a diagnosis has findings and backup commands, but no procedure. Returns the nodes whose segments it asks for.
fn requested_nodes(document: &Value) -> Vec<&str> {
    assert_no_procedure(document);
    assert!(!list(&document["findings"]).is_empty() && !list(&document["backup"]).is_empty());
    let replicas = document["unread_replicas"].as_object().unwrap();
    replicas.keys().map(String::as_str).collect()
}

/// On real Kafka 4.3.1, procedures derived from the checkpoint files alone destroyed 120 and 5 acknowledged messages in these two
/// incidents. Procedures derived from the complete directories destroyed none.
#[test]
fn elections_need_the_segments_of_every_replica() {
    for (name, node) in [
        ("disk-lost-while-node-down", "2"),
        ("jbod-disk-replaced", "12"),
    ] {
        let incident = Incident::new(name);
        let document = incident.json(DIAGNOSE);
        assert_eq!(document["procedures"][0]["lossless"], true, "{name}");
        assert_eq!(document["unread_replicas"], json!({}), "{name}");
        strip_segments(&incident, &format!("n{node}"));
        assert_eq!(requested_nodes(&incident.json(DIAGNOSE)), [node]);
        strip_segments(&incident, ".");
        for line in [DIAGNOSE, &format!("{DIAGNOSE} --live-copies")] {
            assert!(requested_nodes(&incident.json(line)).len() > 1, "{name}");
        }
        assert!(incident.text(DIAGNOSE).contains("kraftsim collect"));
    }
}

#[test]
fn empty_partitions_get_no_election() {
    let incident = Incident::new("empty-partitions");
    strip_segments(&incident, ".");
    assert_no_procedure(&incident.json(DIAGNOSE));
}

#[test]
fn the_live_copies_option_does_not_change_procedures_for_a_replica_outside_the_isr() {
    let incident = Incident::new("disk-lost-while-node-down");
    let [stopped, live] =
        ["", " --live-copies"].map(|option| incident.json(&format!("{DIAGNOSE}{option}")));
    assert_eq!(
        strings_at(&live["procedures"], "do"),
        strings_at(&stopped["procedures"], "do")
    );
}

#[test]
fn without_segments_no_procedure_starts_a_member_of_an_isr() {
    for script in [
        "mkdir extra; echo log.dirs=data-1,extra >> 1.properties",
        "rm data-1/meta.properties",
        "rm data-1/orders-0/partition.metadata",
        "mv data-1/logs-0 data-1/logs-0.bak",
        "echo x > data-1/replication-offset-checkpoint",
        "mkdir data-1/lost+found",
        "touch data-1/__cluster_metadata-0/dump.log",
    ] {
        let incident = cluster_after(script);
        let has_procedure =
            || incident.json("diagnose --on 4.4.0 --seeds 1")["procedures"] != json!([]);
        assert!(has_procedure(), "{script}");
        strip_segments(&incident, ".");
        assert!(!has_procedure(), "{script}");
    }
}

#[test]
fn a_lagging_live_copy_or_a_metadata_only_copy_gets_no_procedure() {
    let lagging_replica =
        "rm data-2/orders-0/*10.* data-2/replication-offset-checkpoint data-1/meta.properties";
    let only_metadata =
        "find data-2/* -prune ! -name '__cluster*' ! -name meta.properties -exec rm -r {} +";
    for (script, option) in [(lagging_replica, " --live-copies"), (only_metadata, "")] {
        let document =
            cluster_after(script).json(&format!("diagnose --on 4.4.0 --seeds 1{option}"));
        assert_eq!(requested_nodes(&document), ["2"], "{script}");
    }
}

#[test]
fn a_corrupt_batch_on_any_replica_is_unhealthy() {
    for (nodes, position) in [("1", 30), ("2", 400), ("3", 700), ("?", 1150)] {
        let incident = Incident::after(
            "empty-partitions",
            &format!(
                r"for log in n{nodes}/data/orders-0/*.log; do printf '\245' | dd of=$log bs=1 seek={position} conv=notrunc; done"
            ),
        );
        incident.shell("rm -f n?/data/.kafka_cleanshutdown");
        for option in ["", " --live-copies"] {
            let document = incident.json(&format!("diagnose --on 4.3.1 --seeds 1{option}"));
            assert_eq!(document["verdict"]["status"], "unhealthy", "{nodes}");
        }
    }
}

#[test]
fn a_corrupt_batch_does_not_block_the_repair_of_another_fault() {
    let incident = Incident::after(
        "empty-partitions",
        r"printf '\245' | dd of=$(ls n1/data/orders-0/*.log) bs=1 seek=30 conv=notrunc",
    );
    let diagnose = || incident.json("diagnose --on 4.3.1 --seeds 1");
    assert_eq!(diagnose()["procedures"][0]["kind"], "elect-leaders");
    incident.shell("mkdir n2/data/lost+found");
    let procedure = &diagnose()["procedures"][0];
    assert_eq!(procedure["kind"], "move-aside");
    assert_eq!(procedure["then"]["messages"]["state"], "unchecked");
}

/// A power loss can preserve the size of a file but lose its last pages, so identical replicas can all be damaged.
#[test]
fn messages_are_not_reported_as_kept_if_all_replicas_have_the_same_damaged_tail() {
    let is_kept = |damage: &str| {
        let incident = cluster_after(&format!(
            "for log in $(find data-*/orders-0 -name '*.log' -size +0); do {damage}; done"
        ));
        keeps_given_messages(&incident.verdict("diagnose --on 4.4.0 --seeds 1")["messages"])
    };
    assert!(is_kept("true"));
    for bytes in [2, 30, 100, 4096] {
        for fill in [r"\0", "?"] {
            let damage = format!(
                r"truncate -s-{bytes} $log; head -c {bytes} /dev/zero | tr '\0' '{fill}' >> $log"
            );
            assert!(!is_kept(&damage), "{damage}");
        }
    }
}

#[test]
fn a_log_with_a_missing_batch_or_from_another_partition_is_never_reported_as_kept() {
    let is_kept = |nodes: &str, damage: &str| {
        let incident = Incident::after(
            "empty-partitions",
            &format!(
                "for folder in n{nodes}/data/orders-0; do (cd $folder; log=$(echo *.log); {damage}); done"
            ),
        );
        keeps_given_messages(&incident.verdict("diagnose --on 4.3.1 --seeds 1")["messages"])
    };
    assert!(is_kept("?", "true"));
    let later_epoch = r"printf '0\n2\n0 0\n7 40\n' > leader-epoch-checkpoint";
    assert!(!is_kept("?", later_epoch));
    for nodes in ["1", "2", "3", "?"] {
        // The log has four batches, and the first three have 311 bytes each.
        for start in (0..4).map(|batch| batch * 311) {
            let damage = format!(
                "(head -c {start} $log; tail -c +{} $log) > new; mv new $log",
                start + 312
            );
            // If only one replica lacks the last batch, it can fetch that batch again.
            assert!(
                start == 933 && nodes != "?" || !is_kept(nodes, &damage),
                "{nodes}: {damage}"
            );
        }
        assert!(
            nodes == "?" || !is_kept(nodes, "cp $log ../orders-1/"),
            "{nodes}"
        );
    }
}

/// Kafka exits before it opens a log if `node.id` differs from `meta.properties`, whichever other nodes are in the input.
#[test]
fn a_wrong_node_id_is_not_reported_as_data_loss() {
    for (node, id, omitted_node) in [(2, 9, 0), (1, 9, 3), (2, 3, 3), (3, 1, 1)] {
        let script =
            format!("echo node.id={id} >> {node}.properties; rm -f {omitted_node}.properties");
        let incident = Incident::after("seed-6004", &script);
        let document = incident.json("diagnose --on 4.4.0 --seeds 1");
        assert_eq!(document["verdict"]["status"], "unhealthy", "{node} {id}");
        assert_eq!(document["verdict"]["messages"]["losses"], json!([]));
        let is_kept = keeps_given_messages(&document["procedures"][0]["then"]["messages"]);
        assert_eq!(is_kept, omitted_node == 0, "{node} {id}");
    }
}

#[test]
fn formatting_is_recommended_only_for_brokers_if_the_input_lacks_a_voter() {
    for (node, has_procedure) in [(11, true), (2, false)] {
        let incident = Incident::after(
            "tiered-storage-without-plugin",
            &format!(
                "rm 3.properties; mkdir extra; echo log.dirs=data-{node},extra >> {node}.properties"
            ),
        );
        let document = incident.json("diagnose --on 4.3.1 --seeds 1");
        assert_eq!(
            has_kind(&document["procedures"], "format-missing"),
            has_procedure,
            "{node}"
        );
    }
}
