//! Tests incidents in which a naive check would pass wrongly, or a naive recovery procedure would do harm.
//! In the JSON output, `procedures` lists the recovery procedures, and `then` is the result after a procedure.
#![cfg(feature = "full-tests")]

use itertools::Itertools as _;
use serde_json::{Value, json};

use super::{Incident, assert_no_procedure, causes, commands, list, strings_at};
use crate::workdir::{assert_contains, column};

/// The options for killed brokers, whose restart hits a known bug of 3.9.
const KILLED_ON_3_9: &str = "--on 3.9.2 --accept KAFKA-18106";

/// Diagnoses an incident, and asserts that the output reports `cause`, is short and agrees with `rehearse`.
#[track_caller]
fn assert_diagnosis(incident: &Incident, options: &str, cause: &str) -> Value {
    let line = format!("diagnose {options}");
    let (document, text) = (incident.json(&line), incident.text(&line));
    assert!(causes(&document).contains(&cause), "{text}");
    assert!(text.lines().count() <= 50, "{text}");
    assert_eq!(document["verdict"]["exit_status"], 1, "{text}");
    let rehearsal = incident.json(&format!("rehearse {options}"));
    for key in ["status", "lossless", "missing", "messages", "problems"] {
        assert_eq!(document["verdict"][key], rehearsal["verdict"][key], "{key}");
    }
    for id in strings_at(&rehearsal["all_violations"], "id") {
        assert!(!text.contains(id), "{text}");
    }
    document
}

fn lost_partitions(result: &Value) -> Vec<&str> {
    let mut names = strings_at(&result["messages"]["losses"], "partition");
    names.dedup();
    names
}

/// The ids of the nodes that a procedure starts, in order, with an `E` for each partition leader election.
fn start_order(procedure: &Value) -> String {
    let commands = list(&procedure["commands"]).iter();
    let mut labels = commands.filter_map(|command| match command["action"].as_str() {
        Some("start") => Some(command["node"].to_string()),
        Some("admin") => Some("E".to_owned()),
        _ => None,
    });
    labels.join(" ")
}

/// Executes the first procedure except for its elections, which need a running cluster. Returns the diagnosis after its edits.
fn repair_and_diagnose(incident: &Incident, options: &str) -> Value {
    let script = incident.text(&format!("diagnose {options} --procedure 1"));
    incident.shell(
        &script
            .replace("kafka-leader-election.sh", "true")
            .replace("# only then type DONE=", "DONE=")
            .replace(", and paste the next block", ""),
    );
    incident.json(&format!("diagnose {options}"))
}

#[test]
fn the_last_replica_without_its_folders_starts_after_an_election() {
    let incident = Incident::new("partition-folders-gone");
    let document = assert_diagnosis(&incident, "--on 3.9.2", "replica-behind");
    assert_eq!(lost_partitions(&document["verdict"]).len(), 6);
    let first = json!({ "partition": "orders-0", "held_by": [2, 3], "first_offset": 0, "last_offset": 19, "certain": true });
    assert_eq!(document["verdict"]["messages"]["losses"][0], first);
    let procedure = &document["procedures"][0];
    assert_eq!(start_order(procedure), "2 3 E 1");
    assert_eq!(procedure["lossless"], true);
    let gate = "rehearse --on 3.9.2 --require no-loss";
    assert_eq!(incident.exit_code(gate), Some(1));
}

#[test]
fn a_restored_last_replica_loses_only_messages_without_another_copy() {
    let incident = Incident::new("restored-last-replica");
    let procedure = &assert_diagnosis(&incident, "--on 3.9.2", "replica-behind")["procedures"][0];
    assert_eq!(start_order(procedure), "2 3 E 1 E");
    assert_eq!(lost_partitions(&procedure["then"]), ["logs-0"]);
    for backup in list(&commands(procedure, "backup")) {
        incident.shell(backup["shell"].as_str().unwrap());
    }
    incident.shell("for id in 1 2 3; do diff -r data-$id backup-*-node-$id/dir-1; done");
}

#[test]
fn wiped_combined_nodes_run_as_controllers_only_until_the_intact_broker_leads() {
    let incident = Incident::new("two-disks-lost-combined");
    let document = assert_diagnosis(&incident, "--on 3.9.2", "not-formatted");
    let procedure = &document["procedures"][0];
    assert_eq!(start_order(procedure), "1 2 3 E 1 2 E");
    assert_eq!(lost_partitions(&procedure["then"]), ["logs-0", "logs-1"]);
    assert_eq!(procedure["lost_brokers"], json!([1, 2]));
    let before_start = list(&procedure["commands"])
        .iter()
        .take_while(|command| command["action"] != "start");
    let edits = before_start.filter(|command| {
        command["shell"]
            .as_str()
            .is_some_and(|shell| shell.contains("'process.roles=controller'"))
    });
    let nodes: Vec<_> = edits.map(|command| command["node"].clone()).collect();
    assert_eq!(nodes, [1, 2]);
}

#[test]
fn a_cloned_disk_gets_a_new_directory_id() {
    let incident = Incident::new("cloned-disk");
    let document = assert_diagnosis(&incident, KILLED_ON_3_9, "duplicate-directory-id");
    assert_eq!(lost_partitions(&document["verdict"]), ["logs-2"]);
    assert_eq!(document["verdict"]["missing"], json!([]));
    assert_eq!(start_order(&document["procedures"][0]), "1 2 3 E");
    let repaired = repair_and_diagnose(&incident, KILLED_ON_3_9);
    assert_eq!(causes(&repaired), ["replicas-gone"]);
}

#[test]
fn executed_procedures_leave_a_healthy_cluster_with_all_messages() {
    for (name, options, cause) in [
        (
            "controllers-restored-broker-newer",
            "--on 4.3.1",
            "logs-apart",
        ),
        ("reformat-despite-broker-log", "--on 4.3.1", "not-formatted"),
        (
            "two-formatted-with-new-id",
            "--on 4.3.1",
            "other-cluster-id",
        ),
        ("swapped-disks", KILLED_ON_3_9, "other-node-id"),
        (
            "lost-found-no-procedure",
            "--on 4.2.0 -c server.properties",
            "broker-exits",
        ),
        (
            "partition-without-topic-id",
            "--on 3.9.2 -c server.properties",
            "partition-without-topic-id",
        ),
    ] {
        let incident = Incident::new(name);
        let document = assert_diagnosis(&incident, options, cause);
        // The controllers' restored logs end before the broker's log begins, so the files cannot prove that they share a history.
        let is_proven_lossless = name != "controllers-restored-broker-newer";
        for procedure in list(&document["procedures"]) {
            assert_eq!(procedure["lossless"], is_proven_lossless, "{name}");
            assert_ne!(procedure["kind"], "reformat", "{name}");
        }
        let verdict = &repair_and_diagnose(&incident, options)["verdict"];
        assert_eq!(verdict["status"], "passed", "{name}: {verdict}");
        assert!(super::keeps_given_messages(&verdict["messages"]), "{name}");
    }
}

#[test]
fn a_conflicting_voter_set_is_the_first_finding() {
    let incident = Incident::new("standalone-among-static-voters");
    let document = assert_diagnosis(&incident, "--on 4.0.0", "other-voters");
    assert_eq!(document["findings"][0]["cause"], "other-voters");
}

#[test]
fn no_procedure_uses_a_cluster_id_generated_by_the_docker_image() {
    let incident = Incident::new("invented-cluster-id");
    let options = "-c compose.yml --on 4.0.0 --unformatted 1,2,3";
    let document = assert_diagnosis(&incident, options, "other-cluster-id");
    assert_no_procedure(&document);
    let line = format!("diagnose {options}");
    assert_contains(&incident.text(&line), "set one KAFKA_KRAFT_CLUSTER_ID");
    assert_eq!(incident.exit_code(&(line + " --procedure 1")), Some(2));
}

#[test]
fn a_start_script_with_another_cluster_id_exits() {
    let incident = Incident::new("operator-cluster-id");
    let id = incident.0.read("cluster.id");
    let options = format!("-c server.properties --on 3.9.2 --cluster-id={}", id.trim());
    let document = assert_diagnosis(&incident, &options, "other-cluster-id");
    assert_no_procedure(&document);
}

#[test]
fn an_assumption_is_a_warning_or_leaves_no_verdict_until_it_is_confirmed() {
    for (name, release, kind, status, code) in [
        ("renamed-hosts", "4.3.1", "voter-addresses", "no-verdict", 2),
        (
            "unadvertised-listener",
            "3.9.1",
            "machine-names",
            "warning",
            0,
        ),
    ] {
        let incident = Incident::new(name);
        let line = format!("rehearse --on {release} --require healthy");
        let verdict = &incident.verdict(&format!("diagnose --on {release}"));
        assert_eq!(verdict["status"], status);
        assert_eq!(strings_at(&verdict["assumptions"], "kind"), [kind]);
        let text = crate::common::unwrapped(&incident.text(&format!("diagnose --on {release}")));
        let label = ["passed with warnings", "no verdict"][usize::from(code != 0)];
        assert!(text.starts_with(label), "{text}");
        assert_contains(&text, &format!("--assume {kind}"));
        let assumption = strings_at(&verdict["assumptions"], "text")[0];
        assert_eq!(text.matches(assumption).count(), 1, "{text}");
        assert_eq!(incident.exit_code(&line), Some(code), "{name}");
        let confirmed = incident.verdict(&format!("{line} --assume {kind}"));
        assert_eq!(confirmed["status"], "passed");
    }
}

#[test]
fn a_new_container_loses_data_outside_volumes() {
    let incident = Incident::new("log-dir-on-no-volume");
    let line = "rehearse -c compose.yml --data 1=data --on 3.9.2";
    assert_eq!(incident.verdict(line)["status"], "warning");
    let verdict = &incident.verdict(&format!("{line} --then 4.0.0"));
    assert_eq!(verdict["lossless"], false, "{verdict}");
    assert_eq!(verdict["exit_status"], 1, "{verdict}");
}

#[test]
fn tiered_storage_needs_its_plug_in() {
    let incident = Incident::new("tiered-storage-without-plugin");
    for (file, status) in [("11", 0), ("11-new", 1)] {
        let line = format!(
            "rehearse --on 4.3.1 --then-config 11={file}.properties --roll-brokers 4.3.1 --require healthy"
        );
        assert_eq!(incident.exit_code(&line), Some(status));
    }
}

#[test]
fn a_procedure_stops_only_the_node_that_it_repairs() {
    let incident = Incident::after(
        "tiered-storage-without-plugin",
        "echo garbage > data-2/__cluster_metadata-0/quorum-state",
    );
    let document = assert_diagnosis(&incident, "--on 4.3.1", "damaged-file");
    let stops = commands(&document["procedures"][0], "stop");
    assert_eq!(column(&stops, "/node"), json!([2]));
}

/// Reduces each log directory to what the `tar` command in earlier kraftsim manuals archived. Topic segments are dropped.
fn reduce_to_legacy_archive(incident: &Incident) {
    let command = r"find -L data-* -maxdepth 2 -type f \( -path '*/__cluster_metadata-0*/*' -o -name meta.properties -o -name bootstrap.checkpoint -o -name partition.metadata -o -name leader-epoch-checkpoint -o -name '*-offset-checkpoint' -o -name .lock \) -print -o -type d -name lost+found -prune -o -type d -print | tar --no-recursion -czhf host-1.tar.gz -T -";
    incident.shell(&format!("{command}; rm -r data-*; tar -xzf host-1.tar.gz"));
}

#[test]
fn a_legacy_archive_can_prove_a_loss_but_not_its_absence() {
    let broken = Incident::new("partition-folders-gone");
    reduce_to_legacy_archive(&broken);
    let document = assert_diagnosis(&broken, "--on 3.9.2", "replica-behind");
    assert_eq!(lost_partitions(&document["verdict"]).len(), 6);
    assert_no_procedure(&document);

    let healthy = Incident::new("tiered-storage-without-plugin");
    let line = "rehearse --on 4.3.1 --require no-loss --require healthy";
    let strict_line = format!("{line} --require messages");
    assert_eq!(healthy.verdict(&strict_line)["status"], "passed");
    reduce_to_legacy_archive(&healthy);
    let verdict = &healthy.verdict(line);
    assert_eq!(verdict["status"], "passed", "{verdict}");
    assert_eq!(verdict["lossless"], true, "{verdict}");
    assert_eq!(verdict["messages"]["state"], "unchecked", "{verdict}");
    assert_contains(
        &healthy.text(line),
        "the metadata is kept; messages were not checked",
    );
    assert_eq!(healthy.exit_code(&strict_line), Some(1));
}

/// The logs begin at different offsets, and end in different epochs. Real 3.9.2 becomes healthy on them.
#[test]
fn the_live_copies_option_does_not_change_the_findings() {
    let incident = Incident::new("logs-with-different-starts");
    let line = "diagnose --on 3.9.2 --now 2026-12-29 --seeds 1";
    let [stopped, running] =
        ["", "--live-copies"].map(|flag| incident.json(&format!("{line} {flag}")));
    for key in ["nodes", "findings", "majority_holds_up_to"] {
        assert_eq!(stopped[key], running[key], "{key}");
    }
    assert_eq!(running["verdict"]["exit_status"], 0);
    assert_eq!(running["verdict"]["metadata"]["state"], "kept");
}
