//! Details in which a modelled broker must do what Kafka's source does.
#![cfg(feature = "cli")]

use crate::workdir::{Workdir, assert_contains};

fn run_with_broker(commands: &str) -> Workdir {
    let start = "version 4\ncontrollers 1\nbrokers 11\nformat all\nstart all\nrun until stable\n";
    Workdir::after(&format!("{start}{commands}"))
}

#[test]
fn a_registration_without_a_rack_has_null() {
    let log = run_with_broker("").json("inspect kept/a/node-1/data");
    assert_contains(&log.to_string(), r#""rack":null"#);
}

#[test]
fn damaged_leader_epochs_fail_a_directory_without_offset_checkpoints() {
    run_with_broker(
        "admin create-topic orders partitions 1 replication-factor 1\nrun until stable\nstop 11\n\
         copy 11:meta.properties as junk\nput junk at 11:orders-0/leader-epoch-checkpoint\n\
         try start 11\nrun 20s\nexpect exited 11 \"leader-epoch-checkpoint\"\n",
    );
}
