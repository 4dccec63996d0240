//! What it takes for the messages of a simulated cluster, to which real segments are added, to count as kept.
#![cfg(feature = "full-tests")]

use raft_log::batch::BatchBuilder;
use serde_json::{Value, json};

use crate::workdir::{Workdir, has_kind, has_row, kept_nodes, list, rows_with, strings_at};

/// The time at which a scenario begins.
const START_MS: i64 = 1_735_689_600_000;
const HOUR_MS: i64 = 3_600_000;
const KEPT: &str = "kept";

/// One controller, and two brokers with the partition `orders-0`.
fn cluster_after(last_lines: &str) -> Workdir {
    let start = "version 5\nenvironment ideal\ncontrollers 1\nbrokers 11 12\nformat all\nstart all\nrun until unfenced brokers within 30s";
    Workdir::after(&format!(
        "{start}\ncreate-topic orders on 11 12\nrun 3s\n{last_lines}\n"
    ))
}

/// Gives both replicas one segment of three batches for each timestamp. The index points to the last batch.
fn with_segments(cluster: Workdir, timestamps: &[i64]) -> Workdir {
    for dir in ["kept/a/node-11/data", "kept/a/node-12/data"] {
        let write = |name: &str, bytes: &[u8]| cluster.write(&format!("{dir}/{name}"), bytes);
        for (base, timestamp) in (0..).step_by(3).zip(timestamps) {
            let batches = (base..base + 3).flat_map(|offset| {
                let mut batch = BatchBuilder::data(offset, 0, *timestamp);
                batch.append_value(&[7; 32]);
                batch.finish().bytes().to_vec()
            });
            let segment = format!("orders-0/{base:020}");
            write(&format!("{segment}.log"), &batches.collect::<Vec<_>>());
            write(&format!("{segment}.index"), &[0, 0, 0, 2, 0, 0, 0, 200]);
        }
        write("orders-0/leader-epoch-checkpoint", b"0\n1\n0 0\n");
        let high_watermark = format!("0\n1\norders 0 {}\n", 3 * timestamps.len());
        write("replication-offset-checkpoint", high_watermark.as_bytes());
    }
    cluster
}

/// Appends a setting to the configuration of a node.
fn configure(cluster: &Workdir, id: i32, setting: &str) {
    let file = format!("kept/a/node-{id}/server.properties");
    cluster.write(&file, format!("{}{setting}\n", cluster.read(&file)));
}

fn rehearse(cluster: &Workdir, options: &str) -> Value {
    let nodes = kept_nodes(&[1, 11, 12]);
    cluster.verdict(&format!("rehearse --on 4.4.0 --seeds 1 {nodes} {options}"))
}

/// The first reason why the messages are unchecked, or `KEPT`.
fn messages(cluster: &Workdir, options: &str) -> String {
    let messages = &rehearse(cluster, options)["messages"];
    if super::keeps_given_messages(messages) {
        return KEPT.to_owned();
    }
    assert_eq!(messages["state"], "unchecked");
    strings_at(&messages["unknown"], "reason")[0].to_owned()
}

#[test]
fn retention_must_spare_the_newest_records_and_have_been_in_force() {
    let deleted = "retention-changes";
    let timestamps = [START_MS - 48 * HOUR_MS, START_MS];
    let cluster = with_segments(cluster_after("stop all"), &timestamps);
    cluster.shell("cp kept/a/node-12/server.properties original");
    for (settings, options, expected) in [
        ("", "", KEPT),
        ("", "--now 2025-01-07", KEPT),
        ("", "--now 2025-01-09", deleted),
        ("log.retention.ms=168", "", deleted),
        (
            "log.retention.ms=-1 log.retention.hours=1",
            "--now 2025-01-07",
            KEPT,
        ),
        ("log.cleanup.policy=compact", "", deleted),
        ("log.retention.hours=24", "", deleted),
        ("log.retention.hours=72", "", KEPT),
        ("log.retention.bytes=100", "", deleted),
        ("log.retention.bytes=1000", "", KEPT),
    ] {
        cluster.shell(&format!(
            "(cat original; printf '%s\\n' {settings}) >kept/a/node-12/server.properties"
        ));
        let actual = messages(&cluster, options);
        assert_eq!(actual, expected, "{settings} {options}");
    }
    assert!(has_kind(
        &rehearse(&cluster, "")["not_checked"],
        "retention"
    ));
}

#[test]
fn a_topic_config_overrides_the_retention_of_the_broker() {
    let lines = "set-topic-config orders retention.ms -1\nset-topic-config orders cleanup.policy delete\nrun 1s\nstop all";
    let cluster = with_segments(cluster_after(lines), &[START_MS]);
    configure(&cluster, 11, "log.retention.ms=168");
    configure(&cluster, 11, "log.cleanup.policy=delete,compact");
    assert_eq!(messages(&cluster, ""), KEPT);
}

#[test]
fn after_a_crash_every_batch_from_the_recovery_point_on_is_verified() {
    for (recovery_point, expected) in [(3, KEPT), (2, "wrong-checksum")] {
        let cluster = with_segments(cluster_after("kill all"), &[START_MS; 2]);
        let checkpoint = format!("0\n1\norders 0 {recovery_point}\n");
        let file = "kept/a/node-11/data/recovery-point-offset-checkpoint";
        cluster.write(file, &checkpoint);
        let segment = "kept/a/node-11/data/orders-0/00000000000000000000.log";
        let mut bytes = cluster.read_bytes(segment);
        bytes[190] ^= 1;
        cluster.write(segment, bytes);
        assert_eq!(messages(&cluster, ""), expected);
        let uncertain = &rehearse(&cluster, "")["answers"]["after_start"]["uncertain_brokers"];
        assert_eq!(*uncertain == json!([11]), expected != KEPT);
        cluster.collect_kept(&[11]);
        let archive = "--data 11=11.tar.gz --now 2025-01-02";
        assert_eq!(messages(&cluster, archive), expected);
    }
}

#[test]
fn disks_that_end_before_the_last_heartbeats_are_unknown() {
    let restored = "restored-disks";
    for (ending, expected) in [
        ("kill 11 12\nrun 60s\nstop 1", KEPT),
        (
            "kill 1\nrun 60s\nkill 11 12\nstart 1\nrun 30s\nstop 1",
            KEPT,
        ),
        ("run 30s\nkill all", restored),
        ("run 30s\nkill 11 12\nrun 60s\nstop 1", restored),
        ("run 30s\nkill all\nstart 1\nrun 30s\nstop 1", restored),
    ] {
        // The backup is the same run, killed before its ending.
        let (cluster, backup) = (cluster_after(ending), cluster_after("kill all"));
        for data in ["kept/a/node-11/data", "kept/a/node-12/data"] {
            let source = backup.arg(data);
            cluster.shell(&format!("rm -r {data}; cp -r '{source}' {data}"));
        }
        let cluster = with_segments(cluster, &[START_MS]);
        assert_eq!(messages(&cluster, ""), expected, "{ending}");
    }
}

#[test]
fn a_shutdown_marker_dates_only_the_files_that_the_shutdown_has_left() {
    let cluster = with_segments(cluster_after("stop 11 12\nrun 5s\nstop 1"), &[START_MS]);
    let restored = "restored-disks";
    for (entry, expected) in [
        ("1\norders 0 3", KEPT),
        ("1\norders 0 0", restored),
        ("0", restored),
    ] {
        for id in [11, 12] {
            let file = format!("kept/a/node-{id}/data/recovery-point-offset-checkpoint");
            cluster.write(&file, format!("0\n{entry}\n"));
        }
        assert_eq!(messages(&cluster, ""), expected, "{entry}");
    }
}

#[test]
fn a_new_directory_needs_no_shutdown_marker() {
    let cluster = with_segments(cluster_after("stop 11 12\nrun 5s\nstop 1"), &[START_MS]);
    for id in [11, 12] {
        let node = cluster.arg(&format!("kept/a/node-{id}"));
        configure(&cluster, id, &format!("log.dirs={node}/data,{node}/new"));
        cluster.run_ok(&format!(
            "format --kafka 4.4.0 -c kept/a/node-{id}/server.properties -t c2NlbmFyaW8tY2x1c3Rlcg --ignore-formatted"
        ));
    }
    assert_eq!(messages(&cluster, ""), KEPT);
    // A broker that has used a directory leaves its marker there too.
    for id in [11, 12] {
        let file = format!("kept/a/node-{id}/new/replication-offset-checkpoint");
        cluster.write(&file, "0\n0\n");
    }
    assert_eq!(messages(&cluster, ""), "restored-disks");
}

#[test]
fn a_later_configuration_that_deletes_messages_is_a_warning() {
    let cluster = with_segments(cluster_after("stop all"), &[START_MS]);
    for (value, count) in [(-1, 0), (168, 1)] {
        cluster.shell(&format!(
            "(cat kept/a/node-12/server.properties; echo log.retention.ms={value}) >new"
        ));
        let verdict = rehearse(&cluster, "--then-config 12=new --roll-brokers 4.4.0");
        let found = rows_with(&verdict["problems"], "kind", "irregularity");
        assert_eq!(list(&found).len(), count, "{verdict}");
    }
}

#[test]
fn an_unclean_election_without_the_last_in_sync_replica_is_a_possible_loss() {
    let cluster = cluster_after("stop 12\nrun 3s\nstop 11\nrun 3s\nstop 1");
    for (is_allowed, state) in [(false, "unchecked"), (true, "possibly-lost")] {
        let setting = format!("unclean.leader.election.enable={is_allowed}");
        configure(&cluster, 1, &setting);
        let nodes = kept_nodes(&[1, 12]);
        let verdict = cluster.verdict(&format!("rehearse --on 4.4.0 --seeds 1 {nodes}"));
        assert_eq!(verdict["messages"]["state"], state);
    }
}

#[test]
fn a_killed_broker_is_doubted_if_the_disk_of_another_is_too_old() {
    let cluster =
        cluster_after("create-topic alone on 12\nrun 3s\nkill 12\nstop 11\nrun 30s\nstop 1");
    let is_doubted = || {
        let fields = [("partition", "alone-0"), ("reason", "restored-disks")];
        has_row(&rehearse(&cluster, "")["messages"]["unknown"], &fields)
    };
    assert!(!is_doubted());
    cluster.shell("rm kept/a/node-11/data/.kafka_cleanshutdown");
    assert!(is_doubted());
}

#[test]
fn a_procedure_names_what_retention_deletes_after_it() {
    let cluster = with_segments(cluster_after("stop all"), &[START_MS]);
    cluster.shell("rm kept/a/node-11/data/orders-0/partition.metadata");
    let nodes = kept_nodes(&[1, 11, 12]);
    for (value, lost) in [(-1, json!(null)), (168, json!("orders-0"))] {
        configure(&cluster, 12, &format!("log.retention.ms={value}"));
        let document = cluster.json(&format!("diagnose --on 4.4.0 --seeds 1 {nodes}"));
        let procedure = &document["procedures"][0];
        let loss = &procedure["then"]["messages"]["losses"][0];
        assert_eq!(loss["partition"], lost, "{procedure}");
        assert_eq!(procedure["lossless"], lost.is_null());
    }
}

#[test]
fn brokers_that_exit_unregistered_or_depend_on_an_assumed_address_are_listed() {
    let cluster = cluster_after("stop all");
    let listed = || {
        let answer = &rehearse(&cluster, "")["answers"]["after_start"];
        json!([answer["brokers_down"], answer["uncertain_brokers"]])
    };
    assert_eq!(listed(), json!([[], []]));
    // On real Kafka, the broker that loses the race for this port exits.
    cluster
        .shell("sed -i.old '/^listeners=/s/node-1[12]/10.0.0.9/' kept/a/node-*/server.properties");
    assert_eq!(listed(), json!([[], [11, 12]]));
    cluster.shell("for file in kept/a/node-*/server.properties; do mv $file.old $file; done");
    cluster
        .shell("sed -i '/^listeners=/s/node-1/10.0.0.1/; s/=1@node-1/=1@10.0.0.2/' kept/a/node-*/server.properties");
    assert_eq!(listed(), json!([[], [11, 12]]));
    configure(&cluster, 12, "node.id=8");
    assert_eq!(listed(), json!([[8], [11]]));
}

#[test]
fn wiping_every_replica_is_a_loss_in_any_order() {
    let cluster = cluster_after("stop all");
    for (steps, is_lost) in [
        ("--stop 11 --stop 12 --reformat 11 --reformat 12", true),
        ("--stop 11 --stop 12 --reformat 12 --reformat 11", true),
        ("--reformat 11 --reformat 12", false),
    ] {
        assert_eq!(rehearse(&cluster, steps)["lossless"], !is_lost, "{steps}");
    }
}

#[test]
fn a_log_start_beyond_the_end_fails_and_a_recovered_partition_does_not() {
    let cluster = with_segments(cluster_after("stop all"), &[START_MS]);
    let restart = "--stop 11 --stop 12 --start 12 --start 11";
    assert_eq!(messages(&cluster, restart), KEPT);
    let file = "kept/a/node-11/data/log-start-offset-checkpoint";
    cluster.write(file, "0\n1\norders 0 5000\n");
    for requirement in ["healthy", "no-loss"] {
        let verdict = rehearse(&cluster, &format!("--require {requirement}"));
        assert_eq!(verdict["exit_status"], 1);
    }
}

#[test]
fn a_file_that_is_named_like_an_old_marker_stands_for_nothing() {
    let cluster = cluster_after("stop all");
    cluster.write("kept/a/node-1/data/x.not-loaded", "");
    cluster.collect_kept(&[1]);
    for options in ["", "--data 1=1.tar.gz"] {
        assert_eq!(rehearse(&cluster, options)["metadata"]["state"], "kept");
    }
}
