//! Tests broker faults that `diagnose` must find by inspecting files, because the simulation does not replicate topic messages.
//! In the JSON output, `procedures` lists the recovery procedures, and `then` is the result after a procedure.
#![cfg(feature = "full-tests")]

use serde_json::{Value, json};

use super::{Incident, causes, list, message_state, strings_at};
use crate::workdir::has_kind;

const OPTIONS: &str = "--on 4.4.0 --seeds 2";
const DIAGNOSE: &str = "diagnose --on 4.4.0 --seeds 2";

/// Runs a shell script on the files of a healthy cluster: three combined nodes, with two segments per partition of `orders` and `logs`.
pub(super) fn cluster_after(script: &str) -> Incident {
    let script = format!("mv data-1/orders-2.bak data-1/orders-2; {script}");
    Incident::after("seed-003", &script)
}

fn diagnose_after(script: &str) -> Value {
    cluster_after(script).json(DIAGNOSE)
}

#[track_caller]
fn assert_cause(incident: &Incident, cause: &str) -> Value {
    let document = incident.json(DIAGNOSE);
    assert!(causes(&document).contains(&cause), "{document}");
    document
}

#[test]
fn a_folder_with_the_id_of_another_topic_does_not_stop_the_broker() {
    let verdict = &diagnose_after("cd data-1; cp orders-0/partition.metadata logs-0")["verdict"];
    assert_eq!(verdict["answers"]["after_start"]["brokers_down"], json!([]));
    assert_eq!(verdict["exit_status"], 1);
}

/// Whether a rehearsal succeeds, and shows that all messages on the disks of these killed brokers are kept.
fn keeps_messages(incident: &Incident) -> bool {
    let verdict = &incident.verdict(&format!("rehearse {OPTIONS}"));
    verdict["exit_status"] == 0 && super::keeps_given_messages(&verdict["messages"])
}

/// Whether the cluster passes `kraftsim rehearse --require` with this requirement.
fn satisfies(incident: &Incident, requirement: &str) -> bool {
    let line = format!("rehearse {OPTIONS} --require {requirement}");
    incident.run(&line).status.success()
}

#[test]
fn every_checkpoint_that_a_broker_reads_is_checked() {
    assert!(keeps_messages(&cluster_after("true")));
    let names = "replication-offset recovery-point-offset log-start-offset cleaner-offset logs-0/leader-epoch";
    for (name, content) in names.split(' ').zip([
        "x",
        "1",
        "0\\n2\\nlogs 0 0",
        "0\\n1\\nlogs 0",
        "0\\n1\\n0 x",
    ]) {
        let incident = cluster_after(&format!("printf '{content}\\n' > data-1/{name}-checkpoint"));
        assert_eq!(causes(&incident.json(DIAGNOSE)), ["damaged-file"], "{name}");
        assert!(!keeps_messages(&incident), "{name}");
        incident.repair(DIAGNOSE);
        assert_eq!(incident.verdict(DIAGNOSE)["status"], "passed", "{name}");
    }
}

#[test]
fn records_missing_from_all_replicas_are_lost_unless_the_topic_is_compacted() {
    let losses = |script: &str| diagnose_after(script)["verdict"]["messages"]["losses"].clone();
    let loss = |first: i64, last: i64, certain: bool| json!([{ "partition": "orders-0", "held_by": [], "first_offset": first, "last_offset": last, "certain": certain }]);
    let truncate = "truncate -s 0 data-*/orders-0/*00.log";
    for (script, expected) in [
        (truncate, loss(0, 9, true)),
        ("truncate -s -1 data-*/orders-0/*00.log", loss(5, 9, true)),
        (
            "truncate -s -1 data-*/orders-0/*10.log",
            loss(20, 24, false),
        ),
        ("truncate -s +999 data-*/orders-0/*10.log", json!([])),
    ] {
        assert_eq!(losses(script), expected, "{script}");
    }
    let mark_compacted = "for id in 1 2 3; do printf '0\\n1\\norders 0 10\\n' > data-$id/cleaner-offset-checkpoint; truncate -s 0 data-$id/orders-0/*00.timeindex; done";
    assert_eq!(losses(&format!("{truncate}; {mark_compacted}")), json!([]));
}

#[test]
fn a_replica_without_its_first_segment_is_moved_aside_without_loss() {
    let document = diagnose_after("rm data-2/orders-0/*00.log");
    let procedure = &document["procedures"][0];
    assert_eq!(procedure["kind"], "move-aside");
    assert_eq!(procedure["lossless"], true);
}

#[test]
fn the_only_copy_of_a_partition_is_renamed_back() {
    let incident = cluster_after(
        "mv data-1/logs-0 data-1/logs-0.bak; mkdir data-1/lost+found; cp -r data-1/orders-0 data-1/orders-0.old",
    );
    assert_eq!(list(&incident.json(DIAGNOSE)["procedures"]).len(), 1);
    incident.repair(DIAGNOSE);
    assert!(keeps_messages(&incident) && satisfies(&incident, "healthy"));
}

#[test]
fn a_broker_renames_a_stray_folder_that_has_subfolders() {
    let incident = cluster_after("mkdir -p data-1/old-1/a; cp -r data-1/__* data-1/old-1/a");
    assert!(satisfies(&incident, "healthy"));
}

#[test]
fn a_longer_copy_of_a_partition_is_never_reported_as_kept() {
    // Every replica is restored to an empty log, and only the copy has the records.
    let restore = "mkdir -p a/b/c; cp -r data-1/orders-0 a/b/c/full; for dir in data-*; do [ -d $dir/orders-0 ] || continue
        rm $dir/orders-0/0*; : >$dir/orders-0/00000000000000000000.log; sed -i 's/^orders 0 .*/orders 0 0/' $dir/*-checkpoint
        printf '0\\n1\\n0 0\\n' >$dir/orders-0/leader-epoch-checkpoint; done";
    let is_kept = |way: &str| {
        let incident = cluster_after(&format!(
            "{restore}; from=$PWD/a/b/c/full log=orders-0; cd data-1; {way}"
        ));
        let archives = incident.collect(&[1, 2, 3]);
        let collected = incident.0.json(&format!("diagnose {archives} {OPTIONS}"));
        [incident.json(DIAGNOSE), collected].map(|document| {
            let verdict = &document["verdict"];
            super::keeps_given_messages(&verdict["messages"])
                && !has_kind(&verdict["not_checked"], "unloaded-copy")
        })
    };
    assert_eq!(is_kept(":"), [true; 2]);
    for way in crate::ground_truth::copies::ways_to_copy(false) {
        assert_eq!(is_kept(&way), [false; 2], "{way}");
    }
}

#[test]
fn a_partition_only_on_a_restored_disk_is_unchecked() {
    let document = Incident::new("seed-018").json(&format!("diagnose {OPTIONS} --assume stopped"));
    let messages = &document["procedures"][0]["then"]["messages"];
    assert_eq!(messages["state"], "unchecked");
    // The other brokers were killed, so their disks may be as old, unless they have more records.
    let unknown = list(&messages["unknown"]).iter();
    let restored = unknown.filter(|replica| replica["reason"] != "no-clean-shutdown");
    let names: std::collections::BTreeSet<_> = restored
        .map(|replica| replica["partition"].as_str())
        .collect();
    assert_eq!(names.len(), 5);
}

#[test]
fn brokers_that_cannot_replicate_are_unhealthy() {
    let rename_listener = "sed -i s/PLAINTEXT:/B:/ 1.properties; printf 'inter.broker.listener.name=B\\nlistener.security.protocol.map=B:PLAINTEXT,CONTROLLER:PLAINTEXT\\n' >> 1.properties";
    let switch_to_ssl =
        "echo listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT >> 1.properties";
    for script in [
        rename_listener,
        switch_to_ssl,
        "sed -i s/29621/29622/ 1.properties",
    ] {
        let incident = cluster_after(script);
        assert_cause(&incident, "configuration");
        let accepts = |options| satisfies(&incident, &format!("{options} --accept configuration"));
        assert!(
            !satisfies(&incident, "active") && !accepts("available") && accepts("active"),
            "{script}"
        );
    }
    let document =
        diagnose_after("echo advertised.listeners=PLAINTEXT://127.0.0.1:9 >> 1.properties");
    assert_eq!(
        strings_at(&document["verdict"]["assumptions"], "kind"),
        ["broker-addresses"]
    );
}

#[test]
fn a_file_or_a_setting_that_stops_a_node_gets_the_smallest_repair() {
    for script in [
        "touch data-1/logs-0/dump.log data-2/orders-0/._0.index",
        "for id in 1 2 3; do touch data-$id/__cluster_metadata-0/dump.log; done",
    ] {
        let incident = cluster_after(script);
        let document = assert_cause(&incident, "damaged-file");
        assert_eq!(document["procedures"][0]["kind"], "move-aside", "{script}");
        incident.repair(DIAGNOSE);
        assert!(keeps_messages(&incident), "{script}");
    }
    for script in [
        "echo authorizer.class.name=StandardAuthorizer >> 1.properties",
        "sed -i s/29621/29602/ 1.properties",
    ] {
        assert_cause(&cluster_after(script), "configuration");
    }
}

#[test]
fn messages_are_not_reported_as_kept_after_a_retention_change_or_segment_loss() {
    let incident =
        cluster_after("sed s/log.retention.ms=-1/log.retention.ms=1/ 1.properties > short.conf");
    let document = incident.json(&format!(
        "rehearse {OPTIONS} --then 4.4.0 --then-config 1=short.conf"
    ));
    assert_eq!(message_state(&document), "unchecked");
    let document = diagnose_after("rm data-1/logs-0/*10.log data-1/replication-offset-checkpoint");
    assert_eq!(message_state(&document), "possibly-lost");
}

#[test]
fn a_localhost_address_is_reported_in_a_multi_host_cluster() {
    let separate_hosts = "for id in 1 2 3; do printf 'listeners=PLAINTEXT://:9092,CONTROLLER://:9093\\nadvertised.listeners=PLAINTEXT://10.0.0.%s:9092,CONTROLLER://10.0.0.%s:9093\\n' $id $id >> $id.properties
        echo controller.quorum.voters=1@10.0.0.1:9093,2@10.0.0.2:9093,3@10.0.0.3:9093 >> $id.properties; done";
    let document = diagnose_after(separate_hosts);
    assert_eq!(document["verdict"]["status"], "passed");
    let script =
        format!("{separate_hosts}; sed -i s,//10.0.0.2:9092,//localhost:9092, 2.properties");
    assert_cause(&cluster_after(&script), "configuration");
}

#[test]
fn a_procedure_does_not_overwrite_an_existing_config_backup() {
    let incident = cluster_after(
        "cp 1.properties 1.properties.bak; cp 1.properties good; mkdir extra; echo log.dirs=data-1,extra >> 1.properties; cp 1.properties broken",
    );
    incident.repair(DIAGNOSE);
    incident.shell("cmp good 1.properties.bak; if cmp -s broken 1.properties; then exit 1; fi");
}

#[test]
fn an_unusable_address_principal_or_setting_is_reported() {
    let enable_sasl = "sed -i s/PLAINTEXT:/B:/ ?.properties; for id in 1 2 3; do
        printf '%s\\n' inter.broker.listener.name=B listener.security.protocol.map=B:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT \
            sasl.mechanism.inter.broker.protocol=PLAIN sasl.enabled.mechanisms=PLAIN \
            'listener.name.b.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"b\" password=\"p\" user_b=\"p\";' >> $id.properties; done";
    let as_super_user = format!("{enable_sasl}; sed -i 's/^super.users.*/&;User:b/' ?.properties");
    let document = diagnose_after(&as_super_user);
    assert_eq!(document["verdict"]["status"], "passed");
    for (script, cause) in [
        (enable_sasl, "configuration"),
        (
            "echo log.index.size.max.bytes=8 >> 1.properties",
            "configuration",
        ),
        (
            "echo advertised.listeners=PLAINTEXT://127.0.0.1:29601 >> 1.properties",
            "configuration",
        ),
        (
            "sed -i /voters/s/29602/29622/ ?.properties",
            "other-address",
        ),
    ] {
        let incident = cluster_after(script);
        assert_cause(&incident, cause);
        assert!(!satisfies(&incident, "available"), "{script}");
    }
}

#[test]
fn messages_are_unchecked_without_any_high_watermark() {
    let document = diagnose_after("rm data-1/logs-0/*10.* data-1/replication-offset-checkpoint");
    assert_eq!(message_state(&document), "unchecked");
}

#[test]
fn no_procedure_adopts_the_cluster_id_of_a_single_mismatched_node() {
    let other_id = "AAAAbbbbCCCCddddEEEEfQ";
    let document = diagnose_after(&format!(
        "sed -i s/^cluster.id=.*/cluster.id={other_id}/ data-1/meta.properties; truncate -s -200 data-[23]/__cluster_metadata-0/*.log"
    ));
    assert!(!list(&document["procedures"]).is_empty());
    let procedures = document["procedures"].to_string();
    assert!(!procedures.contains(&format!("cluster.id={other_id}")));
}

#[test]
fn unassigned_partition_folders_are_reported() {
    let document = diagnose_after("cp -a data-1/logs-0 data-1/logs-7");
    assert_eq!(causes(&document), ["partitions-elsewhere"]);
}

/// After a clean shutdown, Kafka derives the log end from the index, so a wrong entry can make a follower truncate its log.
#[test]
fn messages_are_unchecked_if_an_index_entry_has_a_wrong_position() {
    let state =
        |script| super::keeps_given_messages(&diagnose_after(script)["verdict"]["messages"]);
    let corrupt_index = r"printf '\0\0\0\5\0\0\0\120' >$(ls data-1/logs-0/*.index | tail -1)";
    assert_eq!([state("true"), state(corrupt_index)], [true, false]);
}

/// Real Kafka brokers exit on the `-future` folder and on the dangling link.
#[test]
fn an_unmodelled_directory_entry_is_reported_as_an_assumption() {
    let future_dir = "orders-0.0123456789abcdef0123456789abcdef-future";
    for (script, expected) in [
        (&*format!("cp -r data-1/orders-0 data-1/{future_dir}"), 1),
        ("rm -r data-1/orders-0; ln -s nowhere data-1/orders-0", 1),
        ("touch data-1/payments-7", 1),
        ("touch data-1/notes", 0),
    ] {
        let verdict = &diagnose_after(script)["verdict"];
        assert_eq!(list(&verdict["assumptions"]).len(), expected, "{script}");
    }
}

#[test]
fn dangling_links_and_swap_files_are_reported_and_backups_follow_links() {
    let segment = "data-1/logs-0/00000000000000000000";
    let incident = cluster_after(&format!("ln -sf nowhere {segment}.index"));
    assert_eq!(causes(&incident.json(DIAGNOSE)), ["damaged-file"]);
    let document = diagnose_after(&format!("touch {segment}.log.swap"));
    assert_eq!(message_state(&document), "unchecked");
    let incident =
        cluster_after("mv data-2/orders-0 far; ln -s ../far data-2/orders-0; rm far/*00.log");
    let procedure = incident.text(&format!("diagnose {OPTIONS} --procedure 1"));
    procedure
        .lines()
        .filter(|line| line.starts_with("(mkdir"))
        .for_each(|line| incident.shell(line));
    incident.shell("find . -path '*backup*' -name __cluster_metadata-0 | grep -q . && ! find . -path '*backup*' -type l | grep .");
}

#[test]
fn trailing_zeros_are_harmless_only_if_log_recovery_removes_them() {
    let pad_first = "truncate -s +999 data-1/logs-0/*00.log";
    let pad_last = "truncate -s +999 data-1/logs-0/*10.log";
    let clean_shutdown = format!(
        "{pad_last}; echo '{{\"version\":0,\"brokerEpoch\":9}}' > data-1/.kafka_cleanshutdown"
    );
    let passes =
        [pad_first, pad_last, &clean_shutdown].map(|script| keeps_messages(&cluster_after(script)));
    assert_eq!(passes, [false, true, false]);
}

#[test]
fn a_rolling_restart_without_the_brokers_lists_them_as_not_checked() {
    let incident = Incident::new("tiered-storage-without-plugin");
    for (steps, is_listed) in [("", true), (" --roll-brokers 4.3.1", false)] {
        let verdict = incident.verdict(&format!(
            "rehearse --on 4.3.1 --seeds 1 --roll 4.3.1{steps}"
        ));
        assert_eq!(
            has_kind(&verdict["not_checked"], "broker-roll"),
            is_listed,
            "{steps}"
        );
    }
}

#[test]
fn no_partition_stays_offline_after_the_procedure_for_a_replaced_disk() {
    let incident = Incident::after("seed-6004", "rm -r data-2/b/*");
    let document = incident.json("diagnose --on 4.4.0 --seeds 1");
    assert_eq!(document["procedures"][0]["then"]["offline_partitions"], 0);
}

#[test]
fn a_directory_next_to_a_configured_one_gets_a_procedure_only_if_it_is_needed() {
    let mentions = |script: &str, nodes: &str, dir: &str| {
        let document = cluster_after(script).json(&format!("diagnose {OPTIONS} {nodes}"));
        document["procedures"].to_string().contains(dir)
    };
    let two = "-c 1.properties -c 2.properties";
    let all = &format!("{two} -c 3.properties");
    let (lacks_folder, is_cloned) = (
        "cp -r data-1 data-1.old; rm -r data-1/logs-0",
        "mv data-3 data-3.old; cp -r data-2 data-3",
    );
    let is_not_given = "rm -r data-3; cp -r data-2 data-3; rm -r data-2/logs-*";
    assert!(!mentions("cp -r data-1 data-1.orig", all, "data-1.orig"));
    assert!(mentions(lacks_folder, all, "data-1.old"));
    assert!(mentions(is_cloned, all, "data-3.old"));
    assert!(!mentions(is_not_given, two, "data-3"));
}
