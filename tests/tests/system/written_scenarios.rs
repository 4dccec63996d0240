//! Scenarios, pages and recordings that commands write: they work where they are written, and overwrite nothing.

use std::fs;
use std::path::Path;

use kraftsim_tests::cli::{Answer, ask};
use tempfile::TempDir;

use crate::support::assert_contains;

/// A directory that 3.9.2 formatted, and a scenario in another folder that loads it. After a crash, the next process
/// has nothing to write, so the last line does not hold.
const LOADS: &str = "\
controllers 1
quorum dynamic
load 1 from \"../some data/make/node-1/data\" into /data
start 1 on 4.0.2
run until active within 10s
run until quiet within 10s
run 2s
expect source legacy-file
";

fn folders() -> TempDir {
    let work = tempfile::tempdir().unwrap();
    let root = work.path();
    let make = root.join("make.scenario");
    fs::write(
        &make,
        "controllers 1\nquorum dynamic\nformat 1 with 3.9.2 standalone\n",
    )
    .unwrap();
    let kept = run_in(root, &["run", "make.scenario", "--keep", "some data"]);
    assert!(root.join("some data/make/node-1").is_dir(), "{kept:?}");
    for folder in ["one", "other/deep"] {
        fs::create_dir_all(root.join(folder)).unwrap();
    }
    fs::write(root.join("one/loads.scenario"), LOADS).unwrap();
    work
}

/// Runs a command line in which words that name something below `root` are paths from there.
fn run_in(root: &Path, line: &[&str]) -> Answer {
    let word = |word: &&str| {
        if word.contains('/') || word.contains('.') || word.contains(' ') {
            root.join(word).display().to_string()
        } else {
            (*word).to_owned()
        }
    };
    ask(&line.iter().map(word).collect::<Vec<_>>())
}

#[test]
fn a_written_scenario_finds_its_data_from_where_it_is() {
    let work = folders();
    let root = work.path();
    let swept = run_in(
        root,
        &[
            "sweep",
            "one/loads.scenario",
            "--only",
            "crashes",
            "--write",
            "other/deep/swept",
        ],
    );
    assert_eq!(swept.code, 1, "{swept:?}");
    let text = fs::read_to_string(root.join("other/deep/swept/1.scenario")).unwrap();
    assert!(
        text.contains("load 1 from \"../../../one/../some data/make/node-1/data\""),
        "{text}"
    );
    let again = run_in(root, &["run", "other/deep/swept/1.scenario"]);
    assert_eq!(again.code, 1, "{again:?}");
    let first = swept.out.lines().nth(2).unwrap();
    let ending = first.trim_start().split_once("  ").unwrap().1;
    assert!(again.out.contains(ending), "{ending}\n{again:?}");
}

/// The scenario cannot be swept or shrunk, but the target is looked at first.
#[test]
fn an_existing_target_is_refused_before_the_run() {
    let work = tempfile::tempdir().unwrap();
    let root = work.path();
    fs::write(root.join("idle.scenario"), "controllers 1\nrun 1s\n").unwrap();
    fs::write(root.join("kept.txt"), "kept").unwrap();
    for (command, option) in [
        ("sweep", "--write"),
        ("shrink", "--write"),
        ("run", "--report"),
    ] {
        let answer = run_in(root, &[command, "idle.scenario", option, "kept.txt"]);
        assert_eq!((answer.code, answer.out.as_str()), (2, ""), "{answer:?}");
        assert!(
            answer.err.contains("kept.txt") && answer.err.contains("hint:"),
            "{answer:?}"
        );
    }
    let nowhere = run_in(
        root,
        &["run", "idle.scenario", "--report", "no/such/page.html"],
    );
    assert_contains(&nowhere.err, "create the folder first");
    assert_eq!(fs::read_to_string(root.join("kept.txt")).unwrap(), "kept");
}

#[test]
fn a_recording_of_another_scenario_is_refused() {
    let work = tempfile::tempdir().unwrap();
    let root = work.path();
    let text = "controllers 1\nformat 1\nstart 1\nrun 2s\n";
    fs::write(root.join("one.scenario"), text).unwrap();
    fs::write(root.join("same.scenario"), format!("# The same.\n{text}")).unwrap();
    fs::write(root.join("other.scenario"), text.replace("2s", "3s")).unwrap();
    let recorded = run_in(root, &["run", "--trace", "--json", "one.scenario"]);
    fs::write(root.join("run.json"), recorded.out).unwrap();
    let replay = |file| run_in(root, &["replay", file, "--recorded", "run.json"]);
    assert_eq!(replay("same.scenario").code, 0);
    let other = replay("other.scenario");
    assert_eq!(other.code, 2);
    assert_contains(&other.err, "another scenario");
}

#[test]
fn a_replay_compares_what_the_recording_contains_and_names_other_releases() {
    let work = tempfile::tempdir().unwrap();
    let root = work.path();
    let text = "release 4.3.0\ncontrollers 1 2\nformat all\nstart all\nrun 2s\n";
    fs::write(root.join("one.scenario"), text).unwrap();
    let mut counts = Vec::new();
    for trace in [
        "--trace",
        "--trace=messages",
        "--trace=disk",
        "--trace=messages,disk",
    ] {
        let recorded = run_in(root, &["run", trace, "--json", "one.scenario"]);
        fs::write(root.join("run.json"), recorded.out).unwrap();
        let replayed = run_in(root, &["replay", "one.scenario", "--recorded", "run.json"]);
        assert_eq!(replayed.code, 0, "{trace}: {replayed:?}");
        let count = replayed.out.strip_prefix("identical: ").unwrap();
        let count: u64 = count.split(' ').next().unwrap().parse().unwrap();
        counts.push(count);
    }
    let [usual, messages, disk, both] = counts[..] else {
        panic!("{counts:?}");
    };
    assert!(messages > usual && disk > usual && both > messages.max(disk));
    let file = root.join("one.scenario").display().to_string();
    let other = ask(&["replay", &file, "--kafka", "4.3.1"]);
    assert_eq!(other.code, 0, "{other:?}");
    let releases = "only the releases differ: 4.3.0 in the first run, 4.3.1 in the second\n";
    assert!(other.out.ends_with(releases), "{other:?}");
}

#[test]
fn a_scenario_that_cannot_be_shorter_stays_as_it_is() {
    let work = tempfile::tempdir().unwrap();
    let root = work.path();
    let museum = kraftsim_tests::repository::root().join("simulations/museum");
    let text = fs::read_to_string(museum.join("KAFKA-20839.scenario")).unwrap();
    fs::write(root.join("given.scenario"), &text).unwrap();
    let shrunk = run_in(root, &["shrink", "given.scenario", "--effort", "0"]);
    assert_eq!((shrunk.code, &shrunk.out), (0, &text), "{shrunk:?}");
    assert_contains(&shrunk.err, "a larger --effort tries more");
}
