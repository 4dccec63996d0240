//! The three answers, the causes and the procedures for the real clusters in `tests/kafka-recordings/samples/collected`.
#![cfg(feature = "full-tests")]

use serde_json::{Value, json};

use super::copies::Copies;
use super::{Incident, assert_no_procedure, causes, list, message_state, unknown_replicas};
use crate::workdir::{assert_contains, has_kind, has_row, rows_with};

fn diagnose(name: &str, release: &str) -> Value {
    Copies::new(name, release).json("diagnose")
}

const DIAGNOSE: &str = "diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 1";

/// The cluster for `DIAGNOSE`, whose nodes have the two disks `a` and `b`, after a shell script.
fn cluster_after(script: &str) -> Incident {
    Incident::after("seed-150013", script)
}

fn is_unknown(document: &Value, partition: &str, reason: &str) -> bool {
    let fields = [("partition", partition), ("reason", reason)];
    has_row(unknown_replicas(document), &fields)
}

#[test]
fn a_fenced_broker_that_is_not_given_stays_down() {
    let copies = Copies::new("dead-node", "3.9.2");
    let verdict = &copies.json("diagnose")["verdict"];
    let [now, after_start, compared] =
        ["now", "after_start", "compared"].map(|key| &verdict["answers"][key]);
    assert_eq!(
        json!([
            verdict["exit_status"],
            now["as_of"],
            now["fenced_brokers"],
            now["missing_voters"],
            after_start["brokers_down"],
            compared["agreeing_logs"]
        ]),
        json!([1, "2027-01-01T01:23:37Z", [1], [1], [1], [2, 3]])
    );
    assert_eq!(list(&now["leaderless_partitions"]).len(), 70);
    assert_eq!(
        after_start["offline_partitions"],
        now["leaderless_partitions"]
    );
    let problems = &copies.json("rehearse --require available")["verdict"]["problems"];
    assert!(has_kind(problems, "unmet-requirement"));
}

#[test]
fn now_describes_the_log_in_use_if_a_longer_one_nearby_is_older() {
    let [cluster, other] = ["empty-partitions", "seed-1101"].map(Incident::new);
    let now = || {
        cluster.verdict("diagnose --on 4.3.1 --seeds 1 --now 2026-12-30")["answers"]["now"].take()
    };
    let alone = now();
    let source = other.0.join("data-1");
    cluster.shell(&format!("cp -a '{}' n1/staging", source.display()));
    for key in ["as_of", "fenced_brokers", "leaderless_partitions"] {
        assert_eq!(now()[key], alone[key]);
    }
}

#[test]
fn no_procedure_sets_what_the_configuration_already_has() {
    let cluster =
        cluster_after("cp -a data-2/b data-2/b.old; truncate -s -312 data-2/b/logs-1/*10.log");
    let document = cluster.json("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 2");
    assert_eq!(message_state(&document), "unchecked");
    assert_no_procedure(&document);
}

#[test]
fn two_folders_of_one_broker_are_not_replicas_that_agree() {
    let cluster = cluster_after("cp -a data-2/b/logs-1 data-2/a");
    let compared = &cluster.verdict(DIAGNOSE)["answers"]["compared"]["uncompared_partitions"];
    assert!(compared.as_array().unwrap().contains(&json!("logs-1")));
}

#[test]
fn two_folders_of_one_broker_can_differ() {
    let cluster =
        cluster_after("cp -a data-2/b/logs-1 data-2/a; truncate -s 0 data-2/a/logs-1/*.log");
    let compared = &cluster.verdict(DIAGNOSE)["answers"]["compared"]["differing_partitions"];
    assert_eq!(compared, &json!(["logs-1"]));
}

#[test]
fn records_that_a_copy_of_the_folder_may_have_are_not_called_gone() {
    let cluster = cluster_after(
        "cp -a data-2/b/logs-1 data-2/b/logs-1.bak; truncate -s 0 data-2/b/logs-1/*.log",
    );
    let has_cause = |cause: &str| causes(&cluster.json(DIAGNOSE)).contains(&cause);
    assert!(has_cause("damaged-file") && !has_cause("replicas-gone"));
    cluster.shell("rm -r data-2/b/logs-1.bak");
    assert!(has_cause("replicas-gone"));
}

#[test]
fn a_folder_behind_a_link_is_not_searched_and_counts_as_a_copy() {
    let cluster = cluster_after(
        "mkdir -p far/away/disk; mv data-2/b/logs-1 far/away/disk; ln -s $PWD/far/away/disk/logs-1 data-2/b",
    );
    let is_unknown = || {
        let stray = rows_with(
            unknown_replicas(&cluster.json(DIAGNOSE)),
            "reason",
            "stray-folder",
        );
        stray.to_string().contains("logs-1")
    };
    cluster.shell("mkdir data-2/b/logs-1/lost+found");
    assert!(!is_unknown());
    cluster.shell("mkdir data-2/b/logs-1/etc");
    assert!(is_unknown());
}

#[test]
fn a_copy_of_some_partition_folders_is_named_wherever_it_is() {
    for to in ["b.old", "b-copy", "backup", "old/b"] {
        let cluster = cluster_after(&format!(
            "mkdir -p data-2/{to}; cp -a data-2/b/logs-1 data-2/{to}"
        ));
        let document = cluster.json(DIAGNOSE);
        let unchecked = document["verdict"]["not_checked"].to_string();
        assert!(unchecked.contains(&format!("data-2/{to}")), "{unchecked}");
        assert_ne!(message_state(&document), "kept");
    }
}

#[test]
fn nodes_that_link_to_one_partition_folder_are_refused() {
    let folder = "__cluster_metadata-0";
    for own_link in [
        "true".to_owned(),
        format!("mv data-1/a/{folder} .; ln -s $PWD/{folder} data-1/a"),
    ] {
        let cluster = cluster_after(&own_link);
        let status =
            || cluster.exit_code("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 1 --json");
        assert_ne!(status(), Some(2));
        cluster.shell(&format!(
            "rm -r data-2/a/{folder}; ln -s $PWD/data-1/a/{folder} data-2/a"
        ));
        assert_eq!(status(), Some(2));
    }
}

#[test]
fn a_disk_that_is_not_loaded_is_no_loss_of_metadata() {
    let cluster = cluster_after("mv data-2/b data-2/b_old; mkdir data-2/b");
    let verdict = &cluster.verdict(DIAGNOSE);
    assert_eq!(verdict["metadata"]["state"], "unknown");
    assert!(verdict["metadata"].to_string().contains("misplaced-folder"));
    assert_eq!(verdict["lossless"], false);
    assert_eq!(verdict["exit_status"], 1);
    assert_contains(&verdict["headline"].to_string(), "LOSS of messages");
}

#[test]
fn a_later_epoch_in_a_partition_folder_may_come_from_another_partition() {
    let cluster = Incident::new("seed-150013");
    let names_wrong_restore = || {
        let findings = cluster.json(DIAGNOSE)["findings"].to_string();
        findings.contains("a copy of another partition")
    };
    assert!(!names_wrong_restore());
    cluster.shell("printf '0\\n1\\n99 0\\n' >data-2/b/logs-1/leader-epoch-checkpoint");
    assert!(names_wrong_restore());
}

#[test]
fn a_backup_is_not_a_replica_and_a_missing_replica_does_not_agree() {
    let cluster = Incident::new("empty-partitions");
    let verdict = || cluster.verdict("diagnose --on 4.3.1 --seeds 1").take();
    let healthy = verdict();
    cluster.shell(
        "cp -a n1/data n1/data.bak && cd n1/data.bak && truncate -s 20001 __cl*/*0.log && truncate -s 0 orders-0/*0.log",
    );
    let with_backup = verdict();
    assert_eq!(with_backup["status"], healthy["status"]);
    assert_eq!(
        with_backup["answers"]["compared"],
        healthy["answers"]["compared"]
    );
    cluster.shell("rm -r n1/data/orders-1");
    assert_eq!(
        verdict()["answers"]["compared"]["uncompared_partitions"],
        json!(["orders-1"])
    );
}

/// Both brokers were killed, and restored from a backup that was a few seconds old. Real Kafka had lost acknowledged messages.
#[test]
fn the_last_writes_of_killed_brokers_are_not_checked() {
    for (name, is_listed) in [("killed-and-restored", true), ("deleted-segments", false)] {
        let verdict = Incident::new(name).verdict("diagnose --on 4.3.1 --seeds 1");
        assert_eq!(
            has_kind(&verdict["not_checked"], "no-clean-shutdown"),
            is_listed,
            "{name}"
        );
    }
}

/// The nodes were stopped in turn. Real Kafka elected node 1 for `orders-1`, and lost the offsets from 135 on.
#[test]
fn an_unclean_election_can_pick_the_shortest_replica() {
    let incident = Incident::new("unclean-election-race");
    let document = incident.json("diagnose --on 3.9.2 --now 2027-01-02T10:32:06Z");
    let mut losses = list(&document["verdict"]["messages"]["losses"]).iter();
    assert!(losses.any(|loss| loss["partition"] == "orders-1" && loss["first_offset"] == 135));
}

#[test]
fn the_cause_comes_first_and_general_limits_need_verbose() {
    for (name, release, cause, nodes) in [
        (
            "dead-node",
            "3.9.2",
            "failed: 70 partitions are offline until broker 1 returns",
            "nodes 2 and 3: running",
        ),
        (
            "swapped-volumes",
            "4.3.1",
            "failed: node 11 has the disk of broker 13",
            "nodes 1, 2, 3, 11, 12 and 13: not running",
        ),
    ] {
        let text = Copies::new(name, release).text("diagnose");
        let first: Vec<&str> = text.lines().take(10).collect();
        assert!(text.starts_with(cause), "{text}");
        for part in [nodes, "what to do"] {
            assert_contains(&first.join("\n"), part);
        }
    }
    let copies = Copies::new("corrupt-batch", "4.3.1");
    for (command, is_shown) in [
        ("diagnose", false),
        ("diagnose --verbose", true),
        ("rehearse", false),
    ] {
        let text = copies.text(command);
        assert_eq!(
            ["firewalls", ".lock exists"]
                .map(|part| crate::common::unwrapped(&text).contains(part)),
            [is_shown; 2],
            "{text}"
        );
    }
}

#[test]
fn messages_that_real_kafka_lost_are_not_called_kept() {
    for (name, release, partition, reason, status) in [
        (
            "corrupt-batch",
            "4.3.1",
            "metrics-0",
            "unverified-batches",
            "passed",
        ),
        (
            "restored-brokers",
            "4.3.1",
            "orders-0",
            "restored-disks",
            "unhealthy",
        ),
        (
            "retention-typo",
            "3.9.2",
            "orders-0",
            "retention-changes",
            "unhealthy",
        ),
    ] {
        let document = diagnose(name, release);
        assert!(is_unknown(&document, partition, reason), "{name}");
        assert_eq!(message_state(&document), "unchecked");
        assert_eq!(document["verdict"]["status"], status, "{name}");
        assert!(
            !is_unknown(&document, "state-0", "retention-changes"),
            "it is compacted"
        );
    }
}

#[test]
fn files_of_a_healthy_cluster_are_no_damage() {
    let stale_index = Copies::of_inputs(
        "stale-index",
        "4.4.0",
        "--live-copies -c n1/server.properties -c n11/server.properties -c n12/server.properties",
    );
    stale_index.dir.shell("tar xzf nodes.tar.gz");
    let verdict = &stale_index.json("rehearse")["verdict"];
    assert_eq!(verdict["exit_status"], 0);
    assert!(super::keeps_given_messages(&verdict["messages"]));
    let copies = Copies::new("purged-partition", "4.4.0");
    let verdict = &copies.json("rehearse --require messages")["verdict"];
    assert_eq!(verdict["exit_status"], 0);
    assert_eq!(verdict["messages"]["state"], "kept");
}

#[test]
fn a_topic_created_between_two_copies_is_no_loss() {
    for (inputs, partition) in [("a-1.* a-11-earlier.* a-12.*", "tmp0-0"), ("b-*", "big-0")] {
        let document = Copies::of_inputs("topic-created", "4.4.0", inputs).json("diagnose");
        assert_eq!(document["verdict"]["status"], "passed");
        assert!(
            is_unknown(&document, partition, "copied-earlier"),
            "{document}"
        );
    }
}

#[test]
fn the_cause_is_the_mistake_and_not_only_its_effect() {
    let swapped = diagnose("swapped-volumes", "4.3.1");
    assert_eq!(causes(&swapped)[0], "other-directory-id");
    assert_eq!(swapped["verdict"]["missing"], json!([]));
    assert_eq!(
        causes(&diagnose("unclean-election", "4.3.1"))[0],
        "configuration"
    );
    let rotated = diagnose("rotated-segments", "3.9.2");
    assert!(!causes(&rotated).contains(&"replicas-gone"));
    assert!(
        rotated["findings"]
            .to_string()
            .contains("audit-0/00000000000000000000.log.1")
    );
    assert!(rotated["procedures"][0]["only_if"].is_string());
}

#[test]
fn a_rewritten_meta_properties_gets_the_registered_directory_id() {
    let procedure = &diagnose("new-directory-ids", "3.9.2")["procedures"][0];
    // Broker 1 has registered this id for its first disk. The second is the one that the new format drew.
    for text in [&procedure["do"], &procedure["commands"]].map(Value::to_string) {
        assert!(
            text.contains("lS_-34LbfLb860zU58sChA") && !text.contains("v_lIyUpuC_ptTwLxWtkz5A"),
            "{text}"
        );
    }
}

#[test]
fn a_pasted_backup_waits_until_running_nodes_are_stopped() {
    for (option, is_backed_up) in [("", true), (" --live-copies", false)] {
        let incident = Incident::new("seed-2102");
        let script = incident.text(&format!(
            "diagnose --on 3.9.2 --seeds 1 --procedure 0{option}"
        ));
        incident.0.write("script", script);
        incident.shell("sh script 2>/dev/null || true; find . -name 'backup-*' >found");
        let found = incident.0.read("found");
        assert_eq!(!found.is_empty(), is_backed_up, "{option}");
    }
}

#[test]
fn a_pasted_procedure_stops_at_an_error_and_before_a_wait() {
    let copies = Copies::new("zeroed-tails", "3.9.2");
    let document = copies.json("diagnose");
    assert_eq!(document["procedures"][0]["kind"], "elect-leaders");
    assert_eq!(document["procedures"][0]["then"]["losses"], json!([]));
    assert_eq!(document["unread_replicas"], json!({}));
    // The folder stands for the hosts of all nodes, so their checks are left out.
    let commands = list(&document["procedures"][0]["commands"]).iter();
    let checks = commands.filter_map(|command| command["host_check"].as_str());
    let script = copies.text("diagnose --procedure 1");
    let script = checks.fold(script, |script, check| script.replace(check, "true"));
    copies.dir.write("script", script);
    // Every program only records its call, and the first one of each node fails.
    copies.dir.shell(
        r"mkdir bin; for name in mkdir cp sed rm kafka-leader-election.sh; do
             printf '#!/bin/sh\necho %s >>calls\n[ %s != mkdir ]\n' $name $name >bin/$name; chmod +x bin/$name
           done",
    );
    for (typed, expected) in [
        ("", "mkdir\nmkdir\nmkdir\n"),
        ("DONE=1", "mkdir\nmkdir\nmkdir\nkafka-leader-election.sh\n"),
    ] {
        // The value in the environment is left over from an earlier procedure.
        copies.dir.shell(&format!(
            ": >calls; sed 's/^# only then type DONE=1.*/{typed}/' script | DONE=1 PATH=$PWD/bin /bin/sh 2>/dev/null || true"
        ));
        assert_eq!(copies.dir.read("calls"), expected);
    }
}
