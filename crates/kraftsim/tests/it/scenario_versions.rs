//! Tests how the program and the library read scenarios of earlier versions, and `kraftsim migrate`.

use kraftsim::{Cluster, Release};

use crate::common::unwrapped;
use crate::workdir::{Workdir, assert_contains};

const START_WITH_TOPIC: &str = "format all\nstart all\nrun until unfenced brokers within 30s\n\
                     create-topic t partitions 6 replication-factor 2\nrun 2s\nnever partitions offline at-least 1\n";

const RUN: &str = "run a.scenario";

fn hash(dir: &Workdir) -> serde_json::Value {
    dir.run_result("a.scenario")["hash"].take()
}

/// Migrates a scenario. Returns the status of `run` before and after that, and the new text.
fn migrate(text: &str, options: &str) -> ([i32; 2], String) {
    let dir = Workdir::with_scenario(text);
    let before = dir.status(RUN);
    dir.run_ok(&format!("migrate a.scenario {options}"));
    ([before, dir.status(RUN)], dir.read("a.scenario"))
}

#[test]
fn migration_preserves_the_meaning_of_each_line() {
    let old = "version 2\ncontrollers 1 2\nset broker.rack a\nset metadata.max.idle.interval.ms 0\nformat all\nstart all\n\
               never down 1 2\nrun until quiet within 60s # quiet\n";
    let new = "version 6\nenvironment ideal\ncontrollers 1 2\ntry set broker.rack a\nset metadata.max.idle.interval.ms 0\nformat all\n\
               start all\nnever down all of 1 2\nrun until quiescent within 60s # quiet\n";
    assert_eq!(migrate(old, ""), ([0, 0], new.to_owned()));
    assert_eq!(migrate(new, ""), ([0, 0], new.to_owned()));
}

#[test]
fn a_failing_file_is_converted_and_still_fails() {
    for failing_command in ["heal", "expect down 1"] {
        let text = format!("version 2\ncontrollers 1\nformat 1\nstart 1\n{failing_command}\n");
        let (statuses, new) = migrate(&text, "--expect-violations");
        assert_eq!((statuses, new.lines().next()), ([1, 1], Some("version 6")));
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_dead_controller_fails_with_any_version_line_or_none() {
    let lines = "controllers 1\nformat 1\nstart 1\nrun 2s\nupgrade 1 to 4.0.2\nrun 5s\n";
    for version in [
        "",
        "version 1\n",
        "version 2\n",
        "version 3\n",
        "version 4\n",
    ] {
        let text = format!("{version}{lines}");
        assert_eq!(migrate(&text, "").0, [1, 1], "{version}");
        assert_eq!(migrate(&text, "--expect-violations").0, [1, 0], "{version}");
        let output = unwrapped(&Workdir::with_scenario(&text).stdout(RUN));
        let names_migrate = output.contains("migrate --expect-violations");
        assert_eq!(names_migrate, !version.is_empty());
        assert!(!kraftsim::judge(&text).unwrap().passed());
    }
}

const ISOLATED: &str = "controllers 1 2 3\nformat all\nstart all\nrun until stable\nisolate leader\nrun until stable\nheal\nrun until stable\n";

#[test]
fn a_file_without_a_version_is_current_and_bless_adds_the_line() {
    let dir = Workdir::with_scenario(ISOLATED);
    let declared = Workdir::with_scenario(&format!("version 6\n{ISOLATED}"));
    assert_eq!(hash(&dir), hash(&declared));
    dir.run_ok("run a.scenario --deny-warnings --bless");
    let blessed = dir.read("a.scenario");
    let without_line = Workdir::with_scenario(blessed.strip_prefix("version 6\n").unwrap());
    assert_eq!(hash(&without_line), hash(&dir));
}

#[test]
#[cfg(feature = "full-tests")]
fn a_transcript_that_matches_only_as_version_1_keeps_its_run() {
    let declared = Workdir::with_scenario(&format!("version 1\n{ISOLATED}"));
    declared.run_ok("run a.scenario --bless");
    let old = declared
        .read("a.scenario")
        .replace("version 1\n", "")
        .replace("truncates", "cuts");
    let dir = Workdir::with_scenario(&old);
    assert_eq!(hash(&dir), hash(&declared));
    assert_contains(&dir.stdout(RUN), "is that of version 1");
    assert!(kraftsim::judge(&old).unwrap().passed());
    let wrong = old.replace("leads epoch 1", "leads epoch 9");
    assert_eq!(hash(&Workdir::with_scenario(&wrong)), hash(&declared));
    for text in [format!("version 1\n{wrong}"), wrong] {
        assert_eq!(migrate(&text, "").0, [1, 1]);
        assert_eq!(migrate(&text, "--reseed").0, [1, 0]);
    }
    dir.run_ok("migrate a.scenario");
    let migrated = dir.read("a.scenario");
    assert!(migrated.starts_with("version 6\nenvironment ideal\n"));
    assert_eq!(hash(&dir), hash(&declared));
}

#[test]
#[cfg(feature = "full-tests")]
fn cluster_roll_keeps_partitions_online() {
    for nodes in [
        "controllers 1\nbrokers 11 12 13",
        "controllers 1 2 3\nbrokers 1 2 3",
    ] {
        for seed in 1..=5 {
            let mut cluster = Cluster::described(&format!("seed {seed}\n{nodes}")).unwrap();
            cluster.execute(START_WITH_TOPIC).unwrap();
            cluster
                .execute(&format!("restart {}", cluster.nodes()[2]))
                .unwrap();
            assert_eq!(cluster.roll(Release::V4_4_0), Ok(true), "{nodes} {seed}");
        }
    }
}

#[test]
fn the_note_of_a_seed_says_how_to_keep_its_run() {
    let start = "version 4\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\n";
    let fault = "crash leader\nrun until stable\n";
    let dir = Workdir::with_scenario(&format!("{start}{fault}"));
    let output = dir.stdout_ok("run a.scenario --seed 7 --transcript");
    let note = output.split_once("a.scenario:6: note:").unwrap().1;
    let note = unwrapped(note);
    let lines: Vec<&str> = note.split('`').collect();
    let text = format!("{}\n{start}{}\n{fault}", lines[1], lines[3]);
    dir.write("b.scenario", text);
    let hash = |arguments| dir.run_result(arguments)["hash"].take();
    assert!(hash("a.scenario").is_string());
    assert_eq!(hash("a.scenario --seed 7"), hash("b.scenario"));
    assert_eq!(hash("a.scenario --seed 1"), hash("a.scenario"));
}

#[test]
fn a_cluster_is_in_the_current_language_and_keeps_the_environment_of_its_version() {
    let mut cluster = Cluster::described("version 3\ncontrollers 1 2").unwrap();
    let text = cluster.scenario();
    assert!(text.starts_with("version 6\nenvironment ideal\n"));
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
            let text = folder.stdout(&format!("run a.scenario {option}"));
            assert_eq!(text.contains("no node is upgraded"), has_note, "{text}");
        }
    }
}
