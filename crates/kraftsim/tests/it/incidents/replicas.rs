//! Tests that the messages of a replica are reported as kept or lost only if the files prove it. Otherwise the replica is listed as
//! unknown, with a reason.
#![cfg(feature = "full-tests")]

use std::collections::BTreeSet;

use rehearse::{MessageState, Messages};
use serde_json::{Value, json};

use super::brokers::cluster_after;
use super::evidence::strip_segments;
use super::{Incident, assert_no_procedure, causes, strings_at};
use crate::workdir::{assert_contains, rows_with};

const OPTIONS_4_3: &str = "--on 4.3.1 --now 2026-12-29 --seeds 4";
const OPTIONS_4_4: &str = "--on 4.4.0 --now 2026-12-30 --seeds 2";
const STRAY_FOLDER: &str = "orders-0.0123456789abcdef0123456789abcdef-stray";

/// A cleanly stopped node with tiered storage. Its topics `orders`, `state` (compacted) and `archive` (tiered) have 40 messages each,
/// in segments of 10. The script runs in its log directory.
fn single_node(script: &str) -> Incident {
    Incident::after("tiered-storage", &format!("cd node-1; {script}"))
}

fn message_verdict(incident: &Incident, options: &str) -> Value {
    incident.verdict(&format!("rehearse {OPTIONS_4_4}{options}"))["messages"].take()
}

fn unknown_reasons(messages: &Value) -> BTreeSet<&str> {
    BTreeSet::from_iter(strings_at(&messages["unknown"], "reason"))
}

fn lost_orders(last_offset: i64, surviving_replicas: &[i32]) -> Value {
    json!([{ "partition": "orders-0", "held_by": surviving_replicas, "first_offset": 0, "last_offset": last_offset, "certain": true }])
}

#[test]
fn messages_are_unchecked_until_replicas_are_compared() {
    assert_eq!(Messages::default().state(), MessageState::Unchecked);
    assert_eq!(message_verdict(&single_node("true"), "")["state"], "kept");
}

#[test]
fn an_unknown_replica_is_reported_with_a_reason() {
    let replace_folder = format!(
        "mv orders-0 {STRAY_FOLDER}; mkdir orders-0; touch orders-0/00000000000000000000.log; cp {STRAY_FOLDER}/partition.metadata orders-0; sed -i 's/orders 0 40/orders 0 0/' *-checkpoint"
    );
    for (script, partition, reason) in [
        (
            "rm orders-0/leader-epoch-checkpoint",
            "orders-0",
            "no-leader-epochs",
        ),
        ("rm state-0/*10.*", "state-0", "gap"),
        (
            r"printf '0\n1\norders 0 99\n' > log-start-offset-checkpoint",
            "orders-0",
            "wrong-log-start",
        ),
        (&replace_folder, "orders-0", "stray-folder"),
        (
            "touch state-0/00000000000000000000.log.swap",
            "state-0",
            "swap-file",
        ),
        (
            r"printf '\1\1' | dd of=$(ls orders-0/*30.log) bs=1 seek=16 conv=notrunc",
            "orders-0",
            "old-format",
        ),
    ] {
        let incident = single_node(script);
        let report = message_verdict(&incident, "");
        assert_eq!(report["state"], "unchecked", "{script}");
        assert_eq!(
            report["unknown"],
            json!([{ "partition": partition, "node": 1, "reason": reason }])
        );
        let text = incident.text(&format!("rehearse {OPTIONS_4_4}"));
        assert_contains(&text, partition);
    }
}

#[test]
fn a_copy_of_a_segment_is_unknown_under_any_name_that_kafka_does_not_load() {
    for name in [
        "$o.log.bak",
        "$o.bak.log",
        "$o.bak",
        "${o}_log.orig",
        "$o",
        "$o.log.tmp",
        "$o.log.part",
        "$o-copy.log",
        "old-$o.log",
    ] {
        let incident = single_node(&format!(
            "o=00000000000000000030; cd orders-0; cp $o.log {name}"
        ));
        let document = incident.json(&format!("diagnose {OPTIONS_4_4}"));
        // A broker cannot start with some of these names, so a procedure moves the file away.
        let trial = document["procedures"]
            .get(0)
            .map_or(&document["verdict"], |way| &way["then"]);
        let reasons = unknown_reasons(&trial["messages"]);
        assert_eq!(reasons, ["stray-folder"].into(), "{name}");
    }
}

#[test]
fn a_wrong_log_start_is_a_warning() {
    let incident = single_node(r"printf '0\n1\norders 0 15\n' > log-start-offset-checkpoint");
    let document = incident.json(&format!("diagnose {OPTIONS_4_4}"));
    assert_eq!(document["verdict"]["status"], "warning");
}

#[test]
fn only_a_tiered_topic_on_a_tiered_broker_may_lack_its_first_segments() {
    let messages = message_verdict(&single_node("rm orders-0/*[012]0.*"), "");
    assert_eq!(messages["losses"], lost_orders(29, &[]));
    let incident = single_node("grep -v remote ../1.properties > ../new.conf");
    assert_eq!(
        message_verdict(&incident, " --then-config 1=new.conf --roll 4.4.0")["unknown"],
        json!([{ "partition": "archive-0", "node": 1, "reason": "remote-storage-disabled" }])
    );
}

#[test]
fn a_stray_folder_with_the_only_copy_is_renamed_back() {
    let incident = single_node(&format!("mv orders-0 {STRAY_FOLDER}"));
    let verdict = message_verdict(&incident, "");
    assert_eq!(verdict["losses"], lost_orders(39, &[1]));
    incident.repair(&format!("diagnose {OPTIONS_4_4}"));
    assert_eq!(message_verdict(&incident, "")["state"], "kept");
}

#[test]
fn a_missing_folder_is_no_loss_if_a_shutdown_recorded_it_as_empty() {
    let incident = single_node("rm -r orders-0; sed -i 's/orders 0 40/orders 0 0/' *-checkpoint");
    assert_eq!(message_verdict(&incident, "")["state"], "kept");
    incident.shell("rm node-1/.kafka_cleanshutdown");
    assert_eq!(message_verdict(&incident, "")["state"], "lost");
}

/// Real Kafka served all messages of the first cluster, and lost 399 of the second. Without segments and clean-shutdown markers,
/// the two cases look the same.
#[test]
fn messages_are_unchecked_if_the_input_omits_shutdown_markers() {
    for (name, options, is_lost) in [
        ("unclean-replica-without-folder", OPTIONS_4_4, false),
        ("eligible-replica-without-disk", OPTIONS_4_3, true),
    ] {
        let options = format!("{options} --assume stopped");
        let (incident, line) = (Incident::new(name), format!("rehearse {options}"));
        let losses = &incident.verdict(&line)["messages"]["losses"];
        assert_eq!(*losses != json!([]), is_lost);
        strip_segments(&incident, ".");
        let verdict = incident.verdict(&line);
        assert_eq!(verdict["messages"]["state"], "unchecked", "{name}");
        assert_eq!(verdict["exit_status"], 1, "{name}");
        let reasons = unknown_reasons(&verdict["messages"]);
        assert!(reasons.contains("shutdown-marker-not-given"), "{name}");
        let diagnosis = incident.json(&format!("diagnose {options}"));
        assert_eq!(causes(&diagnosis), ["replica-behind"], "{name}");
    }
}

#[test]
fn a_partition_without_a_leader_is_unknown() {
    let incident = Incident::new("jbod-disk-replaced");
    let leaderless_partitions = || {
        let verdict = incident.verdict(&format!("rehearse {OPTIONS_4_3}"));
        let replicas = rows_with(&verdict["messages"]["unknown"], "reason", "no-leader");
        let names = strings_at(&replicas, "partition").into_iter();
        names.map(str::to_owned).collect::<BTreeSet<_>>()
    };
    let expected = leaderless_partitions();
    strip_segments(&incident, ".");
    assert_eq!((expected.len(), leaderless_partitions()), (1, expected));
}

#[test]
fn empty_partitions_and_deleted_topics_are_no_loss() {
    for (name, option) in [
        ("empty-partitions", ""),
        ("topic-deleted-while-broker-down", " --live-copies"),
    ] {
        let incident = Incident::new(name);
        let line = format!("diagnose {OPTIONS_4_3}{option}");
        assert!(incident.run(&line).status.success(), "{name}");
        strip_segments(&incident, ".");
        assert!(incident.run(&line).status.success(), "{name}");
    }
}

#[test]
fn deleted_segments_are_a_loss_unless_the_input_omits_all_segments() {
    let incident = Incident::new("deleted-segments");
    let messages =
        |option| incident.verdict(&format!("rehearse {OPTIONS_4_3}{option}"))["messages"].take();
    assert_eq!(messages("")["state"], "lost");
    assert_eq!(messages(" --live-copies"), messages(""));
    strip_segments(&incident, ".");
    assert_eq!(
        unknown_reasons(&messages("")),
        ["segments-not-given"].into()
    );
}

#[test]
fn the_live_copies_option_does_not_hide_a_damaged_replica() {
    for incident in [
        cluster_after("rm data-2/orders-0/*00.log"),
        cluster_after("rm data-2/orders-0/leader-epoch-checkpoint"),
        single_node(
            "truncate -s -1 orders-0/*30.log; sed -i 's/orders 0 40/orders 0 30/' *-checkpoint",
        ),
    ] {
        let stopped = message_verdict(&incident, "");
        assert!(!super::keeps_given_messages(&stopped));
        let live = message_verdict(&incident, " --live-copies");
        assert_eq!(unknown_reasons(&live), unknown_reasons(&stopped));
        assert_eq!(live["state"], stopped["state"]);
        assert_eq!(live["losses"], stopped["losses"]);
    }
}

/// The nodes were killed one after another under load. Only node 1 has the last batches, which were never acknowledged.
#[test]
fn records_in_flight_are_no_loss_unless_the_replica_that_lacks_them_is_damaged() {
    let incident = Incident::new("killed-under-load");
    let line = "diagnose --on 4.4.0 --now 2026-12-30 --seeds 8";
    let document = incident.json(line);
    assert_eq!(document["verdict"]["exit_status"], 0);
    assert_no_procedure(&document);
    assert!(unknown_reasons(&document["verdict"]["messages"]).contains("uncommitted-records"));
    incident.shell("find . -name replication-offset-checkpoint -delete");
    assert_eq!(incident.verdict(line)["messages"]["state"], "possibly-lost");
}

#[test]
fn records_that_only_a_copy_has_are_named_whether_or_not_the_brokers_were_running() {
    for (from, to) in [
        ("a", "a.bak"),
        ("a", "backup/a"),
        ("a/orders-0", "a/orders-0.bak"),
    ] {
        let incident = Incident::after("killed-under-load",&format!(
            "mkdir data-1/backup; cp -a data-1/{from} data-1/{to}
             for folder in data-?/?/orders-0; do last=$(ls $folder/*.log | tail -1); rm ${{last%.log}}.*; done
             sed -i 's/^orders 0 .*/orders 0 10/' data-?/?/re*-checkpoint"
        ));
        for option in ["", " --live-copies"] {
            let messages = message_verdict(&incident, option);
            let names = ["losses", "unknown"].map(|key| strings_at(&messages[key], "partition"));
            assert!(names.concat().contains(&"orders-0"), "{to}{option}");
        }
    }
}

#[test]
fn emptied_segments_are_detected_even_with_damaged_checkpoints() {
    for segments in [
        "rm orders-0/0*",
        "rm orders-0/0*; touch orders-0/00000000000000000000.log",
    ] {
        for checkpoints in [
            "rm re*-checkpoint",
            "truncate -s 0 re*-checkpoint",
            r"printf '0\n0\n' | tee re*-checkpoint",
            "sed -i 's/orders 0 40/orders 0 0/' replication-offset-checkpoint",
        ] {
            let script = format!("{segments}; {checkpoints}");
            let report = message_verdict(&single_node(&script), "");
            assert_ne!(report["state"], "kept", "{script}");
        }
    }
}

/// Tries plans that stop some brokers and reformat some, without and with ELR. Starting a broker destroys nothing by itself, so a
/// plan must report a loss in the same partitions as it does with the starts appended.
#[test]
fn a_plan_that_ends_offline_reports_the_loss_that_follows() {
    let stride = crate::tier::by_tier(10, 10, 1);
    for (name, count) in [("seed-1059", 3), ("seed-1015", 2)] {
        let incident = Incident::new(name);
        let steps = |step: &str, set: u32| -> String {
            let ids = (11..11 + count).filter(|id| set >> (id - 11) & 1 == 1);
            ids.flat_map(|id| [step.into(), id.to_string()]).collect()
        };
        let lossy_partitions = |plan: &str| -> BTreeSet<String> {
            let losses = message_verdict(&incident, plan)["losses"].take();
            let names = strings_at(&losses, "partition");
            names.into_iter().map(str::to_owned).collect()
        };
        for sets in (0..1 << (2 * count)).step_by(stride) {
            let (stopped, wiped) = (sets >> count, sets % (1 << count));
            let plan = steps(" --stop ", stopped) + &steps(" --reformat ", wiped);
            let reported = lossy_partitions(&plan);
            // Each broker has the only replica of some partition.
            assert_eq!(reported.is_empty(), wiped == 0, "{name}{plan}");
            let restarted = plan + &steps(" --start ", stopped & !wiped);
            assert_eq!(reported, lossy_partitions(&restarted), "{name}{restarted}");
        }
    }
}

/// A reformatted broker fetches its replicas again, so later steps can rely on them. Only the topic `logs` is not replicated.
#[test]
fn a_rolling_reformat_loses_only_unreplicated_partitions() {
    let incident = Incident::new("seed-1015");
    for (first, second) in [(11, 12), (12, 11)] {
        for stops in ["--stop 11", "--stop 12", "--stop 12 --stop 11"] {
            let plan = format!("--reformat {first} --reformat {second} {stops}");
            let verdict = &incident.verdict(&format!("rehearse {OPTIONS_4_4} {plan}"));
            let folders = BTreeSet::from_iter(strings_at(&verdict["missing"], "name"));
            let expected = ["logs-0 of node 11", "logs-1 of node 12"];
            assert_eq!(folders, expected.into(), "{plan}");
            let losses = &verdict["messages"]["losses"];
            let partitions = BTreeSet::from_iter(strings_at(losses, "partition"));
            assert_eq!(partitions, ["logs-0", "logs-1"].into(), "{plan}");
        }
    }
}
