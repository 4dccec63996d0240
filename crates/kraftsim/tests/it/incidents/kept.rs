//! What it takes for the messages of a simulated cluster, to which real segments are added, to count as kept.
#![cfg(feature = "full-tests")]

use std::fs;

use raft_log::batch::BatchBuilder;
use serde_json::{Value, json};

use super::strings_at;
use crate::workdir::Workdir;

/// The time at which a scenario begins.
const START_MS: i64 = 1_735_689_600_000;
const HOUR_MS: i64 = 3_600_000;

/// One controller, and two brokers with the partition `orders-0`.
struct Cluster(Workdir);

impl Cluster {
    fn after(last_lines: &str) -> Self {
        let dir = Workdir::new();
        let start = "version 5\nenvironment ideal\ncontrollers 1\nbrokers 11 12\nformat all\nstart all\nrun until unfenced brokers within 30s";
        dir.write(
            "c.scenario",
            format!("{start}\ncreate-topic orders on 11 12\nrun 3s\n{last_lines}\n"),
        );
        dir.run_ok("run c.scenario --keep k");
        Cluster(dir)
    }

    /// Gives both replicas one segment of three batches for each timestamp. The index points to the last batch.
    fn with_segments(self, timestamps: &[i64]) -> Self {
        for dir in ["k/c/node-11/data", "k/c/node-12/data"] {
            for (base, timestamp) in (0..).step_by(3).zip(timestamps) {
                let batches = (base..base + 3).map(|offset| {
                    let mut batch = BatchBuilder::data(offset, 0, *timestamp);
                    batch.append_value(&[7; 32]);
                    batch.finish().bytes().to_vec()
                });
                let segment = self.0.join(&format!("{dir}/orders-0/{base:020}.log"));
                fs::write(&segment, batches.flatten().collect::<Vec<_>>()).unwrap();
                fs::write(segment.with_extension("index"), [0, 0, 0, 2, 0, 0, 0, 200]).unwrap();
            }
            self.0.write(
                &format!("{dir}/orders-0/leader-epoch-checkpoint"),
                "0\n1\n0 0\n",
            );
            let high_watermark = format!("0\n1\norders 0 {}\n", 3 * timestamps.len());
            self.0.write(
                &format!("{dir}/replication-offset-checkpoint"),
                &high_watermark,
            );
        }
        self
    }

    fn verdict(&self, options: &str) -> Value {
        let nodes = [1, 11, 12]
            .map(|id| format!("-c k/c/node-{id}/server.properties"))
            .join(" ");
        self.0
            .json(format!("rehearse --on 4.4.0 --seeds 1 {nodes} {options}").trim_end())["verdict"]
            .clone()
    }

    /// The state of the messages, and the first reason why they are unknown.
    fn messages(&self, options: &str) -> Value {
        let messages = &self.verdict(options)["messages"];
        if super::keeps_given_messages(messages) {
            return kept();
        }
        json!([messages["state"], messages["unknown"][0]["reason"]])
    }
}

fn kept() -> Value {
    json!(["kept", null])
}

#[test]
fn retention_must_spare_the_newest_records_and_have_been_in_force() {
    let deleted = json!(["unchecked", "retention-changes"]);
    let cluster = Cluster::after("stop all").with_segments(&[START_MS - 48 * HOUR_MS, START_MS]);
    cluster.0.shell("cp k/c/node-12/server.properties original");
    for (settings, options, expected) in [
        ("", "", &kept()),
        ("", "--now 2025-01-07", &kept()),
        ("", "--now 2025-01-09", &deleted),
        ("log.retention.ms=168", "", &deleted),
        (
            "log.retention.ms=-1 log.retention.hours=1",
            "--now 2025-01-07",
            &kept(),
        ),
        ("log.cleanup.policy=compact", "", &deleted),
        ("log.retention.hours=24", "", &deleted),
        ("log.retention.hours=72", "", &kept()),
        ("log.retention.bytes=100", "", &deleted),
        ("log.retention.bytes=1000", "", &kept()),
    ] {
        cluster.0.shell(&format!(
            "(cat original; printf '%s\\n' {settings}) >k/c/node-12/server.properties"
        ));
        assert_eq!(cluster.messages(options), *expected, "{settings} {options}");
    }
    assert!(strings_at(&cluster.verdict("")["not_checked"], "kind").contains(&"retention"));
}

#[test]
fn a_topic_config_overrides_the_retention_of_the_broker() {
    let cluster = Cluster::after("set-topic-config orders retention.ms -1\nset-topic-config orders cleanup.policy delete\nrun 1s\nstop all")
        .with_segments(&[START_MS]);
    cluster
        .0
        .shell("printf '%s\\n' log.retention.ms=168 log.cleanup.policy=delete,compact >>k/c/node-11/server.properties");
    assert_eq!(cluster.messages(""), kept());
}

#[test]
fn after_a_crash_every_batch_from_the_recovery_point_on_is_verified() {
    for (recovery_point, expected) in [(3, kept()), (2, json!(["unchecked", "wrong-checksum"]))] {
        let cluster = Cluster::after("kill all").with_segments(&[START_MS; 2]);
        let checkpoint = format!("0\n1\norders 0 {recovery_point}\n");
        cluster.0.write(
            "k/c/node-11/data/recovery-point-offset-checkpoint",
            &checkpoint,
        );
        let segment = cluster
            .0
            .join("k/c/node-11/data/orders-0/00000000000000000000.log");
        let mut bytes = fs::read(&segment).unwrap();
        bytes[190] ^= 1;
        fs::write(segment, bytes).unwrap();
        assert_eq!(cluster.messages(""), expected);
        let uncertain = &cluster.verdict("")["answers"]["after_start"]["uncertain_brokers"];
        assert_eq!(*uncertain == json!([11]), expected != kept());
        cluster
            .0
            .run_ok("collect -c k/c/node-11/server.properties -o 11.tar.gz");
        assert_eq!(
            cluster.messages("--data 11=11.tar.gz --now 2025-01-02"),
            expected
        );
    }
}

#[test]
fn disks_that_end_before_the_last_heartbeats_are_unknown() {
    let restored = json!(["unchecked", "restored-disks"]);
    for (ending, expected) in [
        ("kill 11 12\nrun 60s\nstop 1", kept()),
        (
            "kill 1\nrun 60s\nkill 11 12\nstart 1\nrun 30s\nstop 1",
            kept(),
        ),
        ("run 30s\nkill all", restored.clone()),
        ("run 30s\nkill 11 12\nrun 60s\nstop 1", restored.clone()),
        ("run 30s\nkill all\nstart 1\nrun 30s\nstop 1", restored),
    ] {
        // The backup is the same run, killed before its ending.
        let (cluster, backup) = (Cluster::after(ending), Cluster::after("kill all"));
        for data in ["k/c/node-11/data", "k/c/node-12/data"] {
            cluster.0.shell(&format!(
                "rm -r {data}; cp -r '{}' {data}",
                backup.0.join(data).display()
            ));
        }
        assert_eq!(
            cluster.with_segments(&[START_MS]).messages(""),
            expected,
            "{ending}"
        );
    }
}

#[test]
fn a_shutdown_marker_dates_only_the_files_that_the_shutdown_has_left() {
    let cluster = Cluster::after("stop 11 12\nrun 5s\nstop 1").with_segments(&[START_MS]);
    let restored = json!(["unchecked", "restored-disks"]);
    for (entry, expected) in [
        ("1\norders 0 3", &kept()),
        ("1\norders 0 0", &restored),
        ("0", &restored),
    ] {
        for id in [11, 12] {
            let file = format!("k/c/node-{id}/data/recovery-point-offset-checkpoint");
            cluster.0.write(&file, format!("0\n{entry}\n"));
        }
        assert_eq!(cluster.messages(""), *expected, "{entry}");
    }
}

#[test]
fn a_later_configuration_that_deletes_messages_is_a_warning() {
    let cluster = Cluster::after("stop all").with_segments(&[START_MS]);
    for (value, count) in [(-1, 0), (168, 1)] {
        cluster.0.shell(&format!(
            "(cat k/c/node-12/server.properties; echo log.retention.ms={value}) >new"
        ));
        let verdict = cluster.verdict("--then-config 12=new --roll-brokers 4.4.0");
        let kinds = strings_at(&verdict["problems"], "kind");
        let found = kinds.iter().filter(|kind| **kind == "irregularity");
        assert_eq!(found.count(), count, "{verdict}");
    }
}

#[test]
fn an_unclean_election_without_the_last_in_sync_replica_is_a_possible_loss() {
    let cluster = Cluster::after("stop 12\nrun 3s\nstop 11\nrun 3s\nstop 1");
    for (is_allowed, state) in [(false, "unchecked"), (true, "possibly-lost")] {
        cluster.0.shell(&format!(
            "echo unclean.leader.election.enable={is_allowed} >>k/c/node-1/server.properties"
        ));
        let nodes = "-c k/c/node-1/server.properties -c k/c/node-12/server.properties";
        let document = cluster
            .0
            .json(&format!("rehearse --on 4.4.0 --seeds 1 {nodes}"));
        assert_eq!(document["verdict"]["messages"]["state"], state);
    }
}

#[test]
fn a_killed_broker_is_doubted_if_the_disk_of_another_is_too_old() {
    let cluster =
        Cluster::after("create-topic alone on 12\nrun 3s\nkill 12\nstop 11\nrun 30s\nstop 1");
    let is_doubted = || {
        let verdict = cluster.verdict("");
        let mut unknown = super::list(&verdict["messages"]["unknown"]).iter();
        unknown.any(|replica| {
            replica["partition"] == "alone-0" && replica["reason"] == "restored-disks"
        })
    };
    assert!(!is_doubted());
    cluster.0.shell("rm k/c/node-11/data/.kafka_cleanshutdown");
    assert!(is_doubted());
}

#[test]
fn a_procedure_names_what_retention_deletes_after_it() {
    let cluster = Cluster::after("stop all").with_segments(&[START_MS]);
    cluster
        .0
        .shell("rm k/c/node-11/data/orders-0/partition.metadata");
    let nodes = "-c k/c/node-1/server.properties -c k/c/node-11/server.properties -c k/c/node-12/server.properties";
    for (value, lost) in [(-1, json!(null)), (168, json!("orders-0"))] {
        cluster.0.shell(&format!(
            "echo log.retention.ms={value} >>k/c/node-12/server.properties"
        ));
        let document = cluster
            .0
            .json(&format!("diagnose --on 4.4.0 --seeds 1 {nodes}"));
        let procedure = &document["procedures"][0];
        assert_eq!(
            procedure["then"]["messages"]["losses"][0]["partition"], lost,
            "{procedure}"
        );
        assert_eq!(procedure["lossless"], lost.is_null());
    }
}

#[test]
fn brokers_that_exit_unregistered_or_depend_on_an_assumed_address_are_listed() {
    let cluster = Cluster::after("stop all");
    let listed = || {
        let answer = &cluster.verdict("")["answers"]["after_start"];
        json!([answer["brokers_down"], answer["uncertain_brokers"]])
    };
    assert_eq!(listed(), json!([[], []]));
    // On real Kafka, the broker that loses the race for this port exits.
    cluster
        .0
        .shell("sed -i.old '/^listeners=/s/node-1[12]/10.0.0.9/' k/c/node-*/server.properties");
    assert_eq!(listed(), json!([[], [11, 12]]));
    cluster
        .0
        .shell("for file in k/c/node-*/server.properties; do mv $file.old $file; done");
    cluster
        .0
        .shell("sed -i '/^listeners=/s/node-1/10.0.0.1/; s/=1@node-1/=1@10.0.0.2/' k/c/node-*/server.properties");
    assert_eq!(listed(), json!([[], [11, 12]]));
    cluster
        .0
        .shell("echo node.id=8 >>k/c/node-12/server.properties");
    assert_eq!(listed(), json!([[8], [11]]));
}

#[test]
fn wiping_every_replica_is_a_loss_in_any_order() {
    let cluster = Cluster::after("stop all");
    for (steps, is_lost) in [
        ("--stop 11 --stop 12 --reformat 11 --reformat 12", true),
        ("--stop 11 --stop 12 --reformat 12 --reformat 11", true),
        ("--reformat 11 --reformat 12", false),
    ] {
        assert_eq!(cluster.verdict(steps)["lossless"], !is_lost, "{steps}");
    }
}

#[test]
fn a_log_start_beyond_the_end_fails_and_a_recovered_partition_does_not() {
    let cluster = Cluster::after("stop all").with_segments(&[START_MS]);
    assert_eq!(
        cluster.messages("--stop 11 --stop 12 --start 12 --start 11"),
        kept()
    );
    cluster.0.write(
        "k/c/node-11/data/log-start-offset-checkpoint",
        "0\n1\norders 0 5000\n",
    );
    for requirement in ["healthy", "no-loss"] {
        assert_eq!(
            cluster.verdict(&format!("--require {requirement}"))["exit_status"],
            1
        );
    }
}

#[test]
fn a_file_that_is_named_like_an_old_marker_stands_for_nothing() {
    let cluster = Cluster::after("stop all");
    cluster.0.write("k/c/node-1/data/x.not-loaded", "");
    cluster
        .0
        .run_ok("collect -c k/c/node-1/server.properties -o 1.tar.gz");
    for options in ["", "--data 1=1.tar.gz"] {
        assert_eq!(cluster.verdict(options)["metadata"]["state"], "kept");
    }
}
