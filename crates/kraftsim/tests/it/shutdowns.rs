//! Tests how long `stop` waits, which shutdowns of a broker are clean, and that its heartbeats never wait for its disk.

use crate::workdir::Workdir;

const MARKER: &str = "file 11:.kafka_cleanshutdown";

#[track_caller]
fn assert_passes(text: &str) {
    let (status, output) = Workdir::with_scenario(text).output("run a.scenario");
    assert_eq!(status, 0, "{text}\n{output}");
}

fn stable(nodes: &str) -> String {
    format!("version 5\n{nodes}\nformat all\nstart all\nrun until stable\n")
}

#[test]
fn stop_waits_for_its_own_limit() {
    let stalled = stable("controllers 1") + "pause 1 controller for 40s\n";
    assert_passes(&format!("{stalled}stop 1 within 2min\nexpect down 1\n"));
    assert_passes(&format!("{stalled}stop 1 within 35s\nexpect down 1\n"));
    assert_passes(&format!("{stalled}stop 1 within 10000h\nexpect down 1\n"));
    let paused = stable("controllers 1") + "pause 1\n";
    assert_passes(&format!(
        "{paused}try stop 1 within 2s\nresume 1\nexpect outage at-most 3s\n"
    ));
}

#[test]
#[cfg(feature = "full-tests")]
fn a_controlled_shutdown_without_a_controller_ends_cleanly_after_five_minutes() {
    let alone = stable("environment ideal\ncontrollers 1\nbrokers 11") + "crash 1\n";
    assert_passes(&format!(
        "{alone}stop 11 within 299s\nexpect down 11\nexpect no {MARKER}\n"
    ));
    assert_passes(&format!(
        "{alone}stop 11 within 301s\nexpect down 11\nexpect {MARKER}\n"
    ));
}

#[test]
fn a_broker_shuts_down_cleanly_only_after_it_was_unfenced() {
    for setting in ["true", "false"] {
        let registered = format!(
            "version 5\nrelease 3.9.2\ncontrollers 1\nbrokers 11\nset 11 controlled.shutdown.enable {setting}\nformat all\nstart 1\n\
             run until stable\ndelay 11 to 1 by 300ms\nstart 11\nrun until fenced 11 within 20s\nrun 750ms\n"
        );
        assert_passes(&format!(
            "{registered}expect no unfenced 11\nstop 11\nexpect no {MARKER}\n"
        ));
        assert_passes(&format!(
            "{registered}run 10s\nexpect unfenced 11\nstop 11\nexpect {MARKER}\n"
        ));
    }
}

#[test]
fn new_partitions_on_a_slow_disk_fence_no_broker() {
    for environment in ["lan", "ideal"] {
        let cluster = stable(&format!(
            "environment {environment}\ncontrollers 1\nbrokers 11"
        ));
        assert_passes(&format!(
            "{cluster}never fenced 11\ndisk 11 slow 100ms\nadmin create-topic t partitions 150 replication-factor 1\nrun 20s\n\
             expect file 11:t-149/partition.metadata\n"
        ));
    }
}
