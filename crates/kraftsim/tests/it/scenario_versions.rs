//! `migrate` to versions 2 and 3, and the defaults of version 3 in the library.

use std::fs;
use std::process::Command;

use kraftsim::{Cluster, Release};

const TOPIC: &str = "format all\nstart all\nrun until unfenced brokers within 30s\n\
                     create-topic t partitions 6 replication-factor 2\nrun 2s\nnever partitions offline at-least 1\n";

/// The exit status, and the text afterwards. A migrated file must pass, and any other must be unchanged.
fn migrate(text: &str, options: &str) -> (i32, String) {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("a.scenario");
    fs::write(&file, text).unwrap();
    let status = |line: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kraftsim"));
        let output = command.args(line.split(' ')).arg(&file).output().unwrap();
        output.status.code().unwrap()
    };
    let result = (
        status(&format!("migrate {options}")),
        fs::read_to_string(&file).unwrap(),
    );
    match result.0 {
        0 => assert_eq!(status("run"), 0, "{}", result.1),
        _ => assert_eq!(result.1, text),
    }
    result
}

#[test]
fn each_line_keeps_its_meaning() {
    let old = "controllers 1 2\nset broker.rack a\nformat all\nstart all\nnever down 1 2\nrun until quiet within 60s # quiet\n";
    let new = "version 3\ncontrollers 1 2\ntry set broker.rack a\nformat all\nstart all\nnever down all of 1 2\n\
               run until quiescent within 60s # quiet\n";
    assert_eq!(
        migrate(&format!("version 2\n{old}"), "--to 3"),
        (0, new.to_owned())
    );
    assert!(migrate(old, "--to 3").1.starts_with("version 3\n"));
    assert!(migrate(old, "--to 2").1.starts_with("version 2\n"));
}

#[test]
fn a_failure_is_not_migrated_away() {
    for failing in ["heal", "expect down 1", "kill 1\n| something else"] {
        let text = format!("version 2\ncontrollers 1\nformat 1\nstart 1\n{failing}\n");
        assert_eq!(migrate(&text, "--to 3 --expect-violations").0, 1);
    }
    let exits = "version 2\ncontrollers 1\nformat 1\nstart 1\nrun 2s\nupgrade 1 to 4.0.2\nrun 5s\n";
    assert_eq!(migrate(exits, "--to 3").0, 1);
    assert_eq!(migrate(exits, "--to 3 --expect-violations").0, 0);
}

#[test]
fn a_migrated_roll_waits_for_the_isrs() {
    let text = format!("version 2\ncontrollers 1\nbrokers 11 12 13\n{TOPIC}roll brokers\n");
    assert_eq!(migrate(&text, "--to 2").0, 1);
    assert_eq!(migrate(&text, "--to 3").0, 0);
}

#[test]
fn the_roll_of_a_cluster_keeps_partitions_online() {
    for nodes in [
        "controllers 1\nbrokers 11 12 13",
        "controllers 1 2 3\nbrokers 1 2 3",
    ] {
        for seed in 1..=5 {
            let mut cluster =
                Cluster::described(&format!("seed {seed}\nrandom delays\n{nodes}")).unwrap();
            cluster.execute(TOPIC).unwrap();
            cluster
                .execute(&format!("restart {}", cluster.nodes()[2]))
                .unwrap();
            assert_eq!(cluster.roll(Release::V4_4_0), Ok(true), "{nodes} {seed}");
        }
    }
}

#[test]
fn a_cluster_keeps_a_declared_version_3() {
    let mut cluster = Cluster::described("version 3\ncontrollers 1 2").unwrap();
    assert!(cluster.execute("never running 1 2").is_err());
    assert!(cluster.execute("never running any of 1 2").is_ok());
}
