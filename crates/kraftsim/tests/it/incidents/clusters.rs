//! Tests `diagnose` and `rehearse` on the archives of real clusters in `tests/inputs/clusters`, whose README says what Kafka did.
#![cfg(feature = "full-tests")]

use std::fs;

use serde_json::{Value, json};

use super::{assert_no_procedure, causes, commands, message_state};
use crate::workdir::{Workdir, assert_contains, column, kept_nodes, list, rows_with, strings_at};

const ALL: &str = "host-1.tar.gz host-2.tar.gz host-3.tar.gz --on 3.9.2 --jobs 1";
const GATE: &str = "--require healthy --require quorum --require available --require no-loss";

const STATIC_QUORUM: &str =
    "version 5\ncontrollers 1 2 3\nquorum static\nformat all\nstart all\nrun until stable\n";

fn cluster(name: &str) -> Workdir {
    Workdir::copy_of(&format!("tests/inputs/clusters/{name}"))
}

/// Writes the configuration in the archive of a node to `new.properties`, followed by `more`.
fn write_properties(dir: &Workdir, id: i32, more: &str) {
    dir.shell(&format!("tar -xzf host-{id}.tar.gz manifest.json"));
    let manifest = dir.read_json("manifest.json");
    let properties = list(&manifest["configuration"]["properties"]).iter();
    let lines = properties.filter_map(|property| {
        let (key, value) = (property["key"].as_str()?, property["value"].as_str()?);
        Some(format!("{key}={value}\n"))
    });
    dir.write("new.properties", lines.collect::<String>() + more);
}

/// Replaces the archive of a node by that of an empty disk, with `more` in its configuration.
fn replace_disk(dir: &Workdir, id: i32, more: &str) {
    write_properties(dir, id, more);
    dir.shell(&format!("mkdir data; rm host-{id}.tar.gz"));
    dir.run_ok(&format!("collect -c new.properties -o host-{id}.tar.gz"));
}

fn diagnose(name: &str) -> Value {
    cluster(name).json(&format!("diagnose {ALL} --seeds 4"))
}

fn kinds(document: &Value) -> Vec<&str> {
    strings_at(&document["verdict"]["problems"], "kind")
}

/// The nodes that the first procedure stops or starts; null stands for all.
fn nodes_with(action: &str, diagnosis: &Value) -> Value {
    column(&commands(&diagnosis["procedures"][0], action), "/node")
}

#[test]
fn a_running_cluster_keeps_its_leader_and_hits_no_bug_of_a_crash() {
    let diagnosis = diagnose("running");
    assert_eq!(diagnosis["result"], "passed");
    assert_eq!(diagnosis["now"]["led_by"].as_object().unwrap().len(), 1);
    let restart = format!("rehearse {ALL} --seeds 4 --start-order 1,2,3");
    assert_eq!(cluster("running").json(&restart)["result"], "known-bug");
}

#[test]
fn the_written_scenario_of_a_running_cluster_repeats_its_run() {
    let dir = cluster("running");
    let rehearsal = dir.json(&format!(
        "rehearse {ALL} --seeds 1 --roll 4.4.0 --write out"
    ));
    let scenario = dir.read("out/ending-1.scenario");
    assert!(!scenario.contains("expect violation"), "{scenario}");
    let run = dir.json("run out/ending-1.scenario").to_string();
    assert_contains(&run, rehearsal["hash"].as_str().unwrap());
}

#[test]
fn the_first_leader_of_a_running_cluster_can_be_chosen() {
    let dir = cluster("running");
    let leader = |id| {
        dir.json(&format!("rehearse {ALL} --seeds 1 --leader {id}"))["phases"][0]["leader"].take()
    };
    assert_eq!([leader(1), leader(2)], [1, 2]);
}

#[test]
fn a_start_that_crashes_running_nodes_is_predicted_and_repaired_without_them() {
    let diagnosis = diagnose("own-voter-list");
    assert!(kinds(&diagnosis).contains(&"harmful-start"), "{diagnosis}");
    assert_eq!(diagnosis["now"]["left_out"], json!([2, 3]));
    let rejected = &diagnosis["rejected_procedures"][0];
    assert_eq!(rejected["kind"], "start-later");
    assert_eq!(rejected["reason"], "unhealthy");
    assert_eq!(nodes_with("stop", &diagnosis), json!([1]));
    assert_eq!(nodes_with("start", &diagnosis), json!([1]));
}

#[test]
fn a_node_without_segments_fetches_them_while_the_others_run() {
    let diagnosis = diagnose("deleted-segments");
    let compared = &diagnosis["verdict"]["answers"]["compared"];
    assert_eq!(list(&compared["differing_partitions"]).len(), 64);
    assert_eq!(message_state(&diagnosis), "kept");
    assert_eq!(nodes_with("stop", &diagnosis), json!([2]));
}

#[test]
fn the_gate_fails_only_for_a_predicted_deletion() {
    let steps = "--roll 4.4.0 --roll-brokers 4.4.0 --release-version 4.4";
    let line = format!("rehearse {ALL} --seeds 1 {steps} {GATE}");
    let statuses = ["running", "stopped", "retention-typo"].map(|name| cluster(name).status(&line));
    assert_eq!(statuses, [0, 0, 1]);
}

/// Node 1 was stopped first, and so is outside the ISRs. It leads again during the roll.
#[test]
fn the_gate_fails_at_the_step_that_gives_any_broker_a_deleting_retention() {
    let dir = cluster("stopped");
    let failing_steps = |retention_ms: i64| {
        write_properties(&dir, 1, &format!("log.retention.ms={retention_ms}"));
        let steps = "--then-config 1=new.properties --roll 4.4.0";
        let verdict = dir.verdict(&format!("rehearse {ALL} --seeds 1 {steps} {GATE}"));
        let failures = rows_with(&verdict["problems"], "status", "unhealthy");
        column(&failures, "/step")
    };
    assert_eq!(failing_steps(168), json!([2]));
    assert_eq!(failing_steps(168 * 3_600_000), json!([]));
}

#[test]
fn a_replaced_disk_needs_neither_an_outage_nor_an_election() {
    let dir = cluster("deleted-segments");
    replace_disk(&dir, 2, "");
    let diagnosis = dir.json(&format!("diagnose {ALL} --seeds 2 --now 2027-01-04"));
    assert_eq!(nodes_with("stop", &diagnosis), json!([2]));
    assert_eq!(nodes_with("start", &diagnosis), json!([2]));
    let waits = strings_at(&diagnosis["procedures"][0]["commands"], "until");
    assert!(!waits.contains(&"partition-leaders"));
}

/// Node 1 is outside the ISRs. Its log may be stale, so the age of its records shows nothing.
#[test]
fn a_deleting_retention_is_reported_without_any_replica_of_the_isr() {
    let is_reported = |name| {
        let command = "rehearse host-1.tar.gz --on 3.9.2 --seeds 1 --now 2027-03-01";
        kinds(&cluster(name).json(command)).contains(&"irregularity")
    };
    assert!(is_reported("retention-typo"));
    assert!(!is_reported("stopped"));
}

/// The other nodes were copied before they had fenced node 1.
#[test]
fn the_retention_of_an_empty_broker_in_the_isr_applies_to_what_it_fetches() {
    let is_reported = |retention_ms: i64| {
        let dir = cluster("running");
        replace_disk(&dir, 1, &format!("log.retention.ms={retention_ms}"));
        let diagnosis = dir.json(&format!("diagnose {ALL} --seeds 1 --now 2027-01-04"));
        kinds(&diagnosis).contains(&"irregularity")
    };
    assert_eq!([168, 168 * 3_600_000].map(is_reported), [true, false]);
}

#[test]
fn the_clean_stop_of_a_procedure_hits_no_bug_of_a_crash() {
    let dir = cluster("running");
    let mut line = "diagnose --on 3.9.2 --seeds 2 --jobs 1".to_owned();
    for id in 1..=3 {
        write_properties(&dir, id, "");
        dir.shell(&format!(
            "sed 's/3@127.0.0.1:27293/3@127.0.0.1:27299/' new.properties >{id}.properties"
        ));
        line = format!("{line} -c {id}.properties --data {id}=host-{id}.tar.gz");
    }
    let diagnosis = dir.json(&line);
    assert_eq!(nodes_with("stop", &diagnosis), json!([null]));
    assert_eq!(diagnosis["procedures"][0]["warnings"], Value::Null);
}

#[test]
fn a_roll_of_brokers_does_not_pass_for_the_upgrade_of_combined_nodes() {
    cluster("stopped").expect(&format!("rehearse {ALL} --roll-brokers 4.4.0"), 2, &[]);
}

#[test]
fn lost_ranges_name_only_the_nodes_that_have_them() {
    let diagnosis = diagnose("power-cut");
    let losses = list(&diagnosis["verdict"]["messages"]["losses"]).iter();
    let ranges = losses
        .filter(|loss| loss["partition"] == "clicks-2" && loss["certain"] == true)
        .map(|loss| json!([loss["first_offset"], loss["last_offset"], loss["held_by"]]));
    assert_eq!(
        ranges.collect::<Value>(),
        json!([[201, 214, []], [193, 200, [2]]])
    );
}

#[test]
fn a_survivor_that_has_voted_for_itself_is_started_twice() {
    let (dir, line) = (
        cluster("survivor"),
        "diagnose host-1.tar.gz --on 3.9.2 --seeds 2 --jobs 1",
    );
    let diagnosis = dir.json(line);
    assert_eq!(diagnosis["procedures"][0]["kind"], "shrink-quorum");
    // No start avoids this bug, so it does not withhold the procedure.
    assert_eq!(diagnosis["procedures"][0]["risks"], json!(["KAFKA-18106"]));
    dir.expect(line, 1, &["any start of these files can hit KAFKA-18106"]);
    let starts = commands(&diagnosis["procedures"][0], "start");
    assert_eq!(column(&starts, "/node"), json!([1, 1]));
    assert_eq!(column(&starts, "/after_exit"), json!([null, true]));
}

#[test]
fn a_running_quorum_keeps_its_leader_although_its_authorizer_would_block_a_full_restart() {
    let dir = Workdir::after(&format!("{STATIC_QUORUM}run 3s\n"));
    dir.shell(
        "for file in kept/a/*/server.properties; do printf '%s\\n' allow.everyone.if.no.acl.found=true \
         authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer >>$file; done",
    );
    let nodes = kept_nodes(&[1, 2, 3]);
    let outcome = |options: &str| {
        let line = format!("rehearse {nodes} --on 4.4.0 --seeds 1 --require active {options}");
        let verdict = dir.verdict(&line);
        json!([verdict["exit_status"], verdict["status"]])
    };
    let roll = outcome("--live-copies --roll 4.4.0");
    assert_eq!(roll, json!([1, "unhealthy"]));
    assert_eq!(outcome("--live-copies --then 4.4.0"), json!([1, "failed"]));
    assert_eq!(outcome("--jobs 1"), json!([1, "failed"]));
}

#[test]
fn a_removed_voter_in_the_static_list_is_a_warning_and_no_missing_voter() {
    let dir = Workdir::after(
        "version 5\nenvironment ideal\ncontrollers 1 2 3\nset 1 controller.quorum.election.timeout.ms 200\nquorum static\n\
         format all metadata-version 4.4-IV2\nstart all\nrun until stable\nadmin upgrade-feature kraft.version 1\nrun until stable\n\
         admin remove-voter 3\nstop 3\nadmin unregister-controller 3\nrun until stable\n",
    );
    let nodes = kept_nodes(&[1, 2]);
    let diagnosis = dir.json(&format!("diagnose {nodes} --on 4.4.0 --seeds 2 --jobs 1"));
    let now = &diagnosis["verdict"]["answers"]["now"];
    assert_eq!(now["missing_voters"], json!([]));
    assert_eq!(kinds(&diagnosis), ["irregularity"]);
    assert_eq!(causes(&diagnosis), ["configuration"]);
}

#[test]
fn a_running_node_that_could_not_start_again_is_reported_and_no_start_is_blamed() {
    let diagnosis = super::Incident::new("seed-001").json("diagnose --on 3.9.2 --live-copies");
    assert_eq!(diagnosis["now"]["left_out"], json!([1]));
    assert!(!kinds(&diagnosis).contains(&"harmful-start"), "{diagnosis}");
}

#[test]
fn a_wrong_port_in_one_file_stops_only_that_node() {
    let dir = Workdir::after(STATIC_QUORUM);
    dir.shell(
        "sed -i '/^controller.quorum.voters=/s/:9093/:9999/' kept/a/node-3/server.properties",
    );
    let nodes = kept_nodes(&[1, 2, 3]);
    let diagnosis = dir.json(&format!(
        "diagnose {nodes} --live-copies --on 4.4.0 --seeds 2 --jobs 1"
    ));
    assert_eq!(nodes_with("stop", &diagnosis), json!([3]));
}

/// Diagnoses the archives of three running controllers, after `change` has run in the folder of node 2.
fn diagnose_running_after(change: &str) -> Value {
    let dir = Workdir::after(STATIC_QUORUM);
    dir.shell(&format!("cd kept/a/node-2/data && {change}"));
    for id in 1..=3 {
        let lock = fs::File::create(dir.join(&format!("kept/a/node-{id}/data/.lock"))).unwrap();
        lock.lock().unwrap();
        dir.collect_kept(&[id]);
    }
    dir.json("diagnose 1.tar.gz 2.tar.gz 3.tar.gz --on 4.4.0 --seeds 1 --jobs 1")
}

#[test]
fn a_running_voter_without_its_metadata_log_fails() {
    let diagnosis = diagnose_running_after("true");
    assert_eq!(diagnosis["verdict"]["status"], "passed");
    let diagnosis = diagnose_running_after("rm -r __cluster_metadata-0");
    assert_eq!(diagnosis["verdict"]["status"], "unhealthy");
    assert_eq!(causes(&diagnosis), ["empty-log"]);
}

/// The wording is the subject: the node has not exited yet.
#[test]
fn the_exit_of_a_running_node_is_told_as_one_of_its_next_start() {
    let diagnosis = diagnose_running_after("sed -i /^cluster.id/d meta.properties");
    let expected = "node 2 is running, but at its next start it exits";
    assert_contains(&diagnosis["findings"].to_string(), expected);
}

#[test]
fn a_broker_exits_on_a_truncated_topic_id_even_if_its_folder_has_no_other_file() {
    let dir = Workdir::after(
        "version 5\ncontrollers 1\nbrokers 11\nformat all\nstart all\nrun until stable\nadmin create-topic t\nrun until stable\n",
    );
    let after_start = || {
        let nodes = kept_nodes(&[1, 11]);
        let diagnosis = dir.json(&format!("diagnose {nodes} --on 4.4.0 --seeds 1"));
        let answer = &diagnosis["verdict"]["answers"]["after_start"];
        json!([answer["brokers_down"], answer["offline_partitions"]])
    };
    assert_eq!(after_start(), json!([[], []]));
    dir.shell("truncate -s 11 kept/a/node-11/data/t-0/partition.metadata");
    assert_eq!(after_start(), json!([[11], ["t-0"]]));
}

#[test]
fn a_damaged_partition_gets_no_copy_of_the_metadata_log() {
    let diagnosis = diagnose("zeroed-tail");
    assert_eq!(causes(&diagnosis), ["damaged-file"]);
    assert_no_procedure(&diagnosis);
}
