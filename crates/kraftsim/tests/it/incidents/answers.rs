//! The three answers, the causes and the procedures for the real clusters in `tests/kafka-recordings/samples/collected`.

use serde_json::{Value, json};

use super::{causes, list, repo_root, strings, strings_at};
use crate::workdir::Workdir;

struct Copies {
    dir: Workdir,
    arguments: String,
}

impl Copies {
    /// `inputs` is a shell pattern for the archives.
    fn new(name: &str, release: &str, inputs: &str) -> Self {
        let (dir, source) = (
            Workdir::new(),
            repo_root()
                .join("tests/kafka-recordings/samples/collected")
                .join(name),
        );
        dir.shell(&format!(
            "cp '{}'/* . && echo {inputs} >inputs",
            source.display()
        ));
        let inputs = std::fs::read_to_string(dir.join("inputs")).unwrap();
        Copies {
            arguments: format!("--on {release} --seeds 2 {}", inputs.trim()),
            dir,
        }
    }

    fn json(&self, command: &str) -> Value {
        self.dir.json(&format!("{command} {}", self.arguments))
    }

    fn text(&self, command: &str) -> String {
        String::from_utf8(
            self.dir
                .run(&format!("{command} {}", self.arguments))
                .stdout,
        )
        .unwrap()
    }
}

fn diagnose(name: &str, release: &str) -> Value {
    Copies::new(name, release, "*.gz").json("diagnose")
}

fn is_unknown(document: &Value, partition: &str, reason: &str) -> bool {
    let mut unknown = list(&document["verdict"]["messages"]["unknown"]).iter();
    unknown.any(|replica| replica["partition"] == partition && replica["reason"] == reason)
}

#[test]
#[cfg(feature = "full-tests")]
fn a_fenced_broker_that_is_not_given_stays_down() {
    let copies = Copies::new("dead-node", "3.9.2", "*.gz");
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
    assert!(strings_at(problems, "kind").contains(&"unmet-requirement"));
}

#[test]
#[cfg(feature = "full-tests")]
fn now_describes_the_log_in_use_if_a_longer_one_nearby_is_older() {
    let [cluster, other] = ["empty-partitions", "seed-1101"].map(super::Incident::new);
    let now = || {
        cluster.json("diagnose --on 4.3.1 --seeds 1 --now 2026-12-30")["verdict"]["answers"]["now"]
            .take()
    };
    let alone = now();
    let source = other.0.join("data-1");
    cluster.shell(&format!("cp -a '{}' n1/staging", source.display()));
    for key in ["as_of", "fenced_brokers", "leaderless_partitions"] {
        assert_eq!(now()[key], alone[key]);
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn no_procedure_sets_what_the_configuration_already_has() {
    let cluster = super::Incident::new("seed-150013");
    cluster.shell("cp -a data-2/b data-2/b.old; truncate -s -312 data-2/b/logs-1/*10.log");
    let document = cluster.json("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 2");
    assert_eq!(document["verdict"]["messages"]["state"], "unchecked");
    assert_eq!(document["procedures"], json!([]));
}

#[test]
#[cfg(feature = "full-tests")]
fn two_folders_of_one_broker_are_not_replicas_that_agree() {
    let cluster = super::Incident::new("seed-150013");
    cluster.shell("cp -a data-2/b/logs-1 data-2/a");
    let document = cluster.json("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 1");
    let compared = &document["verdict"]["answers"]["compared"]["uncompared_partitions"];
    assert!(compared.as_array().unwrap().contains(&json!("logs-1")));
}

#[test]
#[cfg(feature = "full-tests")]
fn two_folders_of_one_broker_can_differ() {
    let cluster = super::Incident::new("seed-150013");
    cluster.shell("cp -a data-2/b/logs-1 data-2/a; truncate -s 0 data-2/a/logs-1/*.log");
    let document = cluster.json("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 1");
    let compared = &document["verdict"]["answers"]["compared"]["differing_partitions"];
    assert_eq!(compared, &json!(["logs-1"]));
}

#[test]
#[cfg(feature = "full-tests")]
fn records_that_a_copy_of_the_folder_may_have_are_not_called_gone() {
    let cluster = super::Incident::new("seed-150013");
    let has_cause = |cause: &str| {
        let document = cluster.json("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 1");
        let mut findings = document["findings"].as_array().unwrap().iter();
        findings.any(|finding| finding["cause"] == cause)
    };
    cluster.shell("cp -a data-2/b/logs-1 data-2/b/logs-1.bak; truncate -s 0 data-2/b/logs-1/*.log");
    assert!(has_cause("damaged-file") && !has_cause("replicas-gone"));
    cluster.shell("rm -r data-2/b/logs-1.bak");
    assert!(has_cause("replicas-gone"));
}

#[test]
#[cfg(feature = "full-tests")]
fn a_folder_behind_a_link_is_not_searched_and_counts_as_a_copy() {
    let cluster = super::Incident::new("seed-150013");
    let is_unknown = || {
        let document = cluster.json("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 1");
        let mut unknown = document["verdict"]["messages"]["unknown"]
            .as_array()
            .unwrap()
            .iter();
        unknown
            .any(|entry| entry["reason"] == "stray-folder" && entry.to_string().contains("logs-1"))
    };
    cluster.shell("mkdir -p far/away/disk; mv data-2/b/logs-1 far/away/disk; ln -s $PWD/far/away/disk/logs-1 data-2/b");
    cluster.shell("mkdir data-2/b/logs-1/lost+found");
    assert!(!is_unknown());
    cluster.shell("mkdir data-2/b/logs-1/etc");
    assert!(is_unknown());
}

#[test]
#[cfg(feature = "full-tests")]
fn a_copy_of_some_partition_folders_is_named_wherever_it_is() {
    for to in ["b.old", "b-copy", "backup", "old/b"] {
        let cluster = super::Incident::new("seed-150013");
        cluster.shell(&format!(
            "mkdir -p data-2/{to}; cp -a data-2/b/logs-1 data-2/{to}"
        ));
        let document = cluster.json("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 1");
        let unchecked = document["verdict"]["not_checked"].to_string();
        assert!(unchecked.contains(&format!("data-2/{to}")), "{unchecked}");
        assert_ne!(document["verdict"]["messages"]["state"], "kept");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn nodes_that_link_to_one_partition_folder_are_refused() {
    let folder = "__cluster_metadata-0";
    for own_link in [
        "true".to_owned(),
        format!("mv data-1/a/{folder} .; ln -s $PWD/{folder} data-1/a"),
    ] {
        let cluster = super::Incident::new("seed-150013");
        let status =
            || cluster.exit_code("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 1 --json");
        cluster.shell(&own_link);
        assert_ne!(status(), Some(2));
        cluster.shell(&format!(
            "rm -r data-2/a/{folder}; ln -s $PWD/data-1/a/{folder} data-2/a"
        ));
        assert_eq!(status(), Some(2));
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_disk_that_is_not_loaded_is_no_loss_of_metadata() {
    let cluster = super::Incident::new("seed-150013");
    cluster.shell("mv data-2/b data-2/b_old; mkdir data-2/b");
    let verdict =
        &cluster.json("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 1")["verdict"];
    assert_eq!(verdict["metadata"]["state"], "unknown");
    assert!(verdict["metadata"].to_string().contains("misplaced-folder"));
    assert_eq!(
        (&verdict["lossless"], &verdict["exit_status"]),
        (&json!(false), &json!(1))
    );
    let headline = verdict["headline"].as_str().unwrap();
    assert!(headline.contains("LOSS of messages"), "{headline}");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_later_epoch_in_a_partition_folder_may_come_from_another_partition() {
    let cluster = super::Incident::new("seed-150013");
    let names_wrong_restore = || {
        let document = cluster.json("diagnose --on 4.4.0 --now 2027-01-02T12:36:59Z --seeds 1");
        let findings = document["findings"].to_string();
        findings.contains("a copy of another partition")
    };
    assert!(!names_wrong_restore());
    cluster.shell("printf '0\\n1\\n99 0\\n' >data-2/b/logs-1/leader-epoch-checkpoint");
    assert!(names_wrong_restore());
}

#[test]
#[cfg(feature = "full-tests")]
fn a_backup_is_not_a_replica_and_a_missing_replica_does_not_agree() {
    let cluster = super::Incident::new("empty-partitions");
    let verdict = || cluster.json("diagnose --on 4.3.1 --seeds 1")["verdict"].take();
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
#[cfg(feature = "full-tests")]
fn the_last_writes_of_killed_brokers_are_not_checked() {
    for (name, is_listed) in [("killed-and-restored", true), ("deleted-segments", false)] {
        let document = super::Incident::new(name).json("diagnose --on 4.3.1 --seeds 1");
        let kinds = strings_at(&document["verdict"]["not_checked"], "kind");
        assert_eq!(kinds.contains(&"no-clean-shutdown"), is_listed, "{name}");
    }
}

/// The nodes were stopped in turn. Real Kafka elected node 1 for `orders-1`, and lost the offsets from 135 on.
#[test]
#[cfg(feature = "full-tests")]
fn an_unclean_election_can_pick_the_shortest_replica() {
    let incident = super::Incident::new("unclean-election-race");
    let document = incident.json("diagnose --on 3.9.2 --now 2027-01-02T10:32:06Z");
    let mut losses = list(&document["verdict"]["messages"]["losses"]).iter();
    assert!(losses.any(|loss| loss["partition"] == "orders-1" && loss["first_offset"] == 135));
}

#[test]
#[cfg(feature = "full-tests")]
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
        let text = Copies::new(name, release, "*.gz").text("diagnose");
        let first: Vec<&str> = text.lines().take(10).collect();
        assert!(text.starts_with(cause), "{text}");
        for part in [nodes, "what to do"] {
            crate::workdir::assert_contains(&first.join("\n"), part);
        }
    }
    let copies = Copies::new("corrupt-batch", "4.3.1", "*.gz");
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
#[cfg(feature = "full-tests")]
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
        assert_eq!(document["verdict"]["messages"]["state"], "unchecked");
        assert_eq!(document["verdict"]["status"], status, "{name}");
        assert!(
            !is_unknown(&document, "state-0", "retention-changes"),
            "it is compacted"
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn files_of_a_healthy_cluster_are_no_damage() {
    let stale_index = Copies::new(
        "stale-index",
        "4.4.0",
        "--live-copies -c n1/server.properties -c n11/server.properties -c n12/server.properties",
    );
    stale_index.dir.shell("tar xzf nodes.tar.gz");
    let verdict = &stale_index.json("rehearse")["verdict"];
    assert_eq!(verdict["exit_status"], 0);
    assert!(super::keeps_given_messages(&verdict["messages"]));
    let copies = Copies::new("purged-partition", "4.4.0", "*.gz");
    let verdict = &copies.json("rehearse --require messages")["verdict"];
    assert_eq!(
        json!([verdict["exit_status"], verdict["messages"]["state"]]),
        json!([0, "kept"])
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_topic_created_between_two_copies_is_no_loss() {
    for (inputs, partition) in [("a-1.* a-11-earlier.* a-12.*", "tmp0-0"), ("b-*", "big-0")] {
        let document = Copies::new("topic-created", "4.4.0", inputs).json("diagnose");
        assert_eq!(document["verdict"]["status"], "passed");
        assert!(
            is_unknown(&document, partition, "copied-earlier"),
            "{document}"
        );
    }
}

#[test]
fn a_log_that_retention_has_cut_between_two_copies_is_no_loss() {
    let mut copies = Copies::new("gap-between-copies", "4.4.0", "*.gz");
    copies.arguments = copies.arguments.replace("--seeds 2", "--seeds 8");
    let document = copies.json("diagnose");
    assert_eq!(
        json!([document["verdict"]["exit_status"], document["procedures"]]),
        json!([0, []])
    );
}

#[test]
#[cfg(feature = "full-tests")]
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
#[cfg(feature = "full-tests")]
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
#[cfg(feature = "full-tests")]
fn a_pasted_backup_waits_until_running_nodes_are_stopped() {
    for (option, is_backed_up) in [("", true), (" --live-copies", false)] {
        let incident = super::Incident::new("seed-2102");
        let script = incident.text(&format!(
            "diagnose --on 3.9.2 --seeds 1 --procedure 0{option}"
        ));
        incident.0.write("script", script);
        incident.shell("sh script 2>/dev/null || true; find . -name 'backup-*' >found");
        let found = std::fs::read(incident.0.join("found")).unwrap();
        assert_eq!(!found.is_empty(), is_backed_up, "{option}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_pasted_procedure_stops_at_an_error_and_before_a_wait() {
    let copies = Copies::new("zeroed-tails", "3.9.2", "*.gz");
    // The procedure restarts killed brokers of 3.9.2, so it hits a known bug.
    assert_eq!(copies.json("diagnose")["procedures"], json!([]));
    let document = copies.json("diagnose --accept KAFKA-18106");
    assert_eq!(document["procedures"][0]["kind"], "elect-leaders");
    assert_eq!(document["procedures"][0]["then"]["losses"], json!([]));
    assert_eq!(document["unread_replicas"], json!({}));
    // The folder stands for the hosts of all nodes, so their checks are left out.
    let commands = list(&document["procedures"][0]["commands"]).iter();
    let checks = commands.filter_map(|command| command["host_check"].as_str());
    let script = copies.text("diagnose --accept KAFKA-18106 --procedure 1");
    let script = checks.fold(script, |script, check| script.replace(check, "true"));
    copies.dir.write("script", script);
    // Every program only records its call, and the first one of each node fails.
    copies.dir.shell(
        r"mkdir bin; for name in mkdir cp sed rm kafka-leader-election.sh; do
             printf '#!/bin/sh\necho %s >>calls\n[ %s != mkdir ]\n' $name $name >bin/$name; chmod +x bin/$name
           done",
    );
    for (typed, expected) in [
        ("", json!(["mkdir", "mkdir", "mkdir"])),
        (
            "DONE=1",
            json!(["mkdir", "mkdir", "mkdir", "kafka-leader-election.sh"]),
        ),
    ] {
        // The value in the environment is left over from an earlier procedure.
        copies.dir.shell(&format!(
            ": >calls; sed 's/^# only then type DONE=1.*/{typed}/' script | DONE=1 PATH=$PWD/bin /bin/sh 2>/dev/null || true"
        ));
        let calls = std::fs::read_to_string(copies.dir.join("calls")).unwrap();
        assert!(calls.lines().eq(strings(&expected)), "{calls}");
    }
}
