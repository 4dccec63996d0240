//! Tests `kraftsim migrate` to later scenario format versions, and what depends on the version in the program and the library.

use kraftsim::{Cluster, Release};

use crate::workdir::Workdir;

const START_WITH_TOPIC: &str = "format all\nstart all\nrun until unfenced brokers within 30s\n\
                     create-topic t partitions 6 replication-factor 2\nrun 2s\nnever partitions offline at-least 1\n";

/// Migrates a scenario, and returns the exit status and the resulting text. Asserts that the scenario passes after a successful
/// migration, and is unchanged after a failed one.
fn migrate(text: &str, options: &str) -> (i32, String) {
    let dir = Workdir::new();
    dir.write("a.scenario", text);
    let status = dir.run(&format!("migrate {options} a.scenario")).status;
    let new_text = dir.read("a.scenario");
    if status.success() {
        dir.run_ok("run a.scenario");
    } else {
        assert_eq!(new_text, text);
    }
    (status.code().unwrap(), new_text)
}

#[test]
fn migration_preserves_the_meaning_of_each_line() {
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
fn migration_does_not_hide_a_failure() {
    for failing_command in ["heal", "expect down 1", "kill 1\n| something else"] {
        let text = format!("version 2\ncontrollers 1\nformat 1\nstart 1\n{failing_command}\n");
        assert_eq!(migrate(&text, "--to 3 --expect-violations").0, 1);
    }
    let exit_scenario =
        "version 2\ncontrollers 1\nformat 1\nstart 1\nrun 2s\nupgrade 1 to 4.0.2\nrun 5s\n";
    assert_eq!(migrate(exit_scenario, "--to 3").0, 1);
    assert_eq!(migrate(exit_scenario, "--to 3 --expect-violations").0, 0);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_migrated_roll_waits_for_the_isrs() {
    let text =
        format!("version 2\ncontrollers 1\nbrokers 11 12 13\n{START_WITH_TOPIC}roll brokers\n");
    assert_eq!(migrate(&text, "--to 2").0, 1);
    assert_eq!(migrate(&text, "--to 3").0, 0);
}

#[test]
#[cfg(feature = "full-tests")]
fn cluster_roll_keeps_partitions_online() {
    for nodes in [
        "controllers 1\nbrokers 11 12 13",
        "controllers 1 2 3\nbrokers 1 2 3",
    ] {
        for seed in 1..=5 {
            let mut cluster =
                Cluster::described(&format!("seed {seed}\nrandom delays\n{nodes}")).unwrap();
            cluster.execute(START_WITH_TOPIC).unwrap();
            cluster
                .execute(&format!("restart {}", cluster.nodes()[2]))
                .unwrap();
            assert_eq!(cluster.roll(Release::V4_4_0), Ok(true), "{nodes} {seed}");
        }
    }
}

#[test]
fn migration_to_version_4_declares_what_the_file_relied_on() {
    let lines = "controllers 1\nformat all with 4.4.0 metadata-version 4.0-IV3 scram alice\nstart all on 4.3.1\nrun until stable\n";
    let header = "version 4\naccept formatted-by-4.4-for-an-older-server\nenvironment ideal\n";
    assert_eq!(
        migrate(&format!("version 2\n{lines}"), "--to 4"),
        (0, format!("{header}{lines}"))
    );
    // In version 3 that bug fails the file, and a migration must not hide it.
    assert_eq!(migrate(&format!("version 3\n{lines}"), "--to 4").0, 1);
}

#[test]
fn a_file_whose_run_would_change_is_not_migrated() {
    let text = "version 3\ncontrollers 1 2\nbrokers 1 2\nformat all\nstart all\nrun until stable\nresolve leader to nothing\nrun 3s\n";
    assert_eq!(migrate(text, "--to 3").0, 0);
    assert_eq!(migrate(text, "--to 4").0, 1);
}

#[test]
fn the_note_of_a_seed_says_how_to_keep_its_run() {
    let dir = Workdir::new();
    let start = "version 4\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\n";
    let fault = "crash leader\nrun until stable\n";
    dir.write("a.scenario", format!("{start}{fault}"));
    let output =
        String::from_utf8(dir.run_ok("run a.scenario --seed 7 --transcript").stdout).unwrap();
    let note = output.split_once("a.scenario:6: note:").unwrap().1;
    let note = note.split_whitespace().collect::<Vec<_>>().join(" ");
    let lines: Vec<&str> = note.split('`').collect();
    dir.write(
        "b.scenario",
        format!("{}\n{start}{}\n{fault}", lines[1], lines[3]),
    );
    let hash = |arguments| {
        dir.json(arguments)["scenarios"][0]["hash"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    assert_eq!(hash("run a.scenario --seed 7"), hash("run b.scenario"));
    assert_eq!(hash("run a.scenario --seed 1"), hash("run a.scenario"));
}

#[test]
fn a_cluster_keeps_a_declared_version_3() {
    let mut cluster = Cluster::described("version 3\ncontrollers 1 2").unwrap();
    assert!(cluster.execute("never running 1 2").is_err());
    assert!(cluster.execute("never running any of 1 2").is_ok());
}

#[test]
fn a_note_says_that_the_kafka_option_prevents_an_upgrade() {
    let folder = Workdir::new();
    let setup = "version 3\nrelease 4.3.1\ncontrollers 1\nformat all\nstart all";
    for upgrade in ["roll to", "restart 1 on", "kill 1\nat 1s start 1 on"] {
        folder.write("a.scenario", format!("{setup}\n{upgrade} 4.4.0\n"));
        for (option, has_note) in [
            ("--kafka 4.3.1", true),
            ("--kafka 4.4.0", true),
            ("", false),
        ] {
            let output = folder.run(&format!("run a.scenario {option}"));
            let text = String::from_utf8_lossy(&output.stdout);
            assert_eq!(text.contains("no node is upgraded"), has_note, "{text}");
        }
    }
}
