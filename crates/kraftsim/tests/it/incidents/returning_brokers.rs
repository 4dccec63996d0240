//! Tests what is said about brokers that are down when the cluster is copied: whom an offline partition waits for, and what a wipe loses.
#![cfg(feature = "full-tests")]

use serde_json::{Value, json};

use crate::workdir::{Workdir, column, kept_nodes, list, rows_with};

/// Broker 12 is killed first, so 11 is the last in-sync replica of `orders-0`.
const KILLS: &str = "admin create-topic orders on 11 12\nrun until stable\ncrash 12\nrun until stable\ncrash 11\nrun until stable";
const ENABLE_ELR: &str = "admin upgrade-feature release-version 4.4\nrun until stable";

fn cluster(commands: &str) -> Workdir {
    let start = "version 5\ncontrollers 1\nbrokers 11 12\nformat all metadata-version 3.9-IV0\nstart all\nrun until stable";
    Workdir::after(&format!("{start}\n{commands}\n"))
}

pub(super) fn report(dir: &Workdir, command: &str, ids: &[i32]) -> Value {
    let nodes = kept_nodes(ids);
    dir.json(&format!("{command} {nodes} --on 4.4.0 --seeds 1"))
}

fn verdict(dir: &Workdir, command: &str, ids: &[i32]) -> Value {
    report(dir, command, ids)["verdict"].take()
}

/// The wording is the subject: it names the brokers to start.
#[test]
fn an_offline_partition_waits_only_for_a_broker_that_can_lead_it() {
    let fenced = |commands: &str| {
        let verdict = verdict(&cluster(commands), "diagnose", &[1]);
        let fenced = rows_with(&verdict["problems"], "kind", "fenced-brokers");
        column(&fenced, "/text")
    };
    let awaited = "1 partition is offline until broker 11 returns";
    let other = "broker 12 stays down";
    assert_eq!(fenced(KILLS), json!([awaited, other]));
    assert_eq!(
        fenced(&format!("{KILLS}\nadmin unregister-broker 11\nrun 2s")),
        json!([other])
    );
}

#[test]
fn a_given_broker_that_was_unregistered_registers_again_without_a_loss() {
    let dir = cluster("stop 11\nrun until stable\nadmin unregister-broker 11\nrun 2s");
    assert_eq!(verdict(&dir, "diagnose", &[1, 11, 12])["status"], "passed");
}

#[test]
fn a_wipe_loses_its_messages_even_if_the_partition_stays_offline() {
    let dir = cluster(&format!("{KILLS}\n{ENABLE_ELR}"));
    // The checkpoint of broker 11 shows 20 messages, and the log of broker 12 is empty.
    dir.write(
        "kept/a/node-11/data/replication-offset-checkpoint",
        "0\n1\norders 0 20\n",
    );
    dir.write("kept/a/node-12/data/orders-0/00000000000000000000.log", "");
    let status =
        |steps| verdict(&dir, &format!("rehearse {steps}"), &[1, 11, 12])["lossless"].take();
    assert_eq!(
        ["--reformat 12", "--reformat 11"].map(status),
        [true, false]
    );
}

#[test]
fn an_empty_leader_fails_no_loss_although_the_copies_show_no_message() {
    let dir = cluster("admin create-topic orders on 11 12\nrun until stable");
    let status = |steps| {
        let command = format!(
            "rehearse --live-copies --stop 12 --stop 11 {steps} --start 12 --require no-loss"
        );
        verdict(&dir, &command, &[1, 11, 12])["exit_status"].take()
    };
    assert_eq!([status("--start 11"), status("--reformat 11")], [0, 1]);
}

#[test]
fn no_partition_is_stranded_if_the_controller_elects_uncleanly() {
    let unclean = "admin set-topic-config orders unclean.leader.election.enable true";
    let status = |setting: &str| {
        let dir = cluster(&format!("{KILLS}\n{setting}\n{ENABLE_ELR}"));
        verdict(&dir, "rehearse --require no-known-bug", &[1])["exit_status"].take()
    };
    assert_eq!([status("run 1s"), status(unclean)], [1, 0]);
}

#[test]
fn the_unregistration_of_the_last_replica_is_not_blamed_on_elr() {
    let dir = cluster(&format!("{KILLS}\n{ENABLE_ELR}"));
    let bugs = |step| {
        let rehearsal = report(&dir, &format!("rehearse {step}"), &[1, 11]);
        list(&rehearsal["known_bugs_hit"]).len()
    };
    assert_eq!(bugs("--start 11"), 1);
    assert_eq!(bugs("--unregister-broker 11 --start 11"), 0);
}

#[test]
fn an_empty_folder_of_a_controller_is_no_partition() {
    let dir = cluster("run 1s");
    dir.shell("mkdir kept/a/node-1/data/backup-20261231");
    assert_eq!(verdict(&dir, "diagnose", &[1, 11, 12])["status"], "passed");
}
