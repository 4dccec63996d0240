//! What release 0.1.0 reads, writes and exports keeps working. Nothing here can be blessed: see `tests/compat/README.md`.
#![cfg(all(unix, feature = "cli", feature = "proptest"))]

mod flags;
mod json;
mod release;
mod versions;

#[allow(
    warnings,
    clippy::all,
    clippy::pedantic,
    reason = "frozen code, which only has to compile"
)]
mod api {
    include!("../../../../../tests/compat/0.1.0/api.rs.frozen");
}

use std::collections::BTreeMap;
use std::fs;

use clap::CommandFactory as _;
use kraftsim::cli::Cli;

use release::{Release, frozen, is_intact};

const FAILURE: &str = "BOOT-1-it-is-active-in-epoch-all-that-it-wrote-is-committed";

/// Runs the commands of a group, and returns the files that they leave.
fn assert_compatible(group: &str) -> Release {
    let release = Release::unpack();
    let breaks = release.breaks(group);
    assert!(breaks.is_empty(), "{}", breaks.join("\n"));
    release
}

#[test]
fn the_frozen_files_are_unchanged() {
    for name in ["api.rs.frozen", "files.tar.xz", "../scenarios-0.tar.xz"] {
        let content = frozen(name);
        assert!(
            is_intact(name, &content),
            "restore {name}: it must never change"
        );
        assert!(!is_intact(name, &content[1..]));
    }
}

#[test]
fn scenarios_keep_their_output_and_hashes() {
    assert_compatible("scenarios");
}

#[test]
fn wrong_results_are_corrected() {
    let files = Release::unpack();
    let text = String::from_utf8(files.run(release::CORRECTED_SEED).stdout).unwrap();
    assert!(
        text.contains("DUR-3") && text.contains("MISSING-EPOCHS"),
        "{text}"
    );
    for (file, correction) in release::CORRECTED {
        let output = files.run(&format!("run {file}"));
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(
            output.status.code() == Some(1) && text.contains(correction),
            "{text}"
        );
    }
}

#[test]
fn path_files_keep_their_meaning() {
    assert_compatible("paths");
}

#[test]
fn profile_files_give_the_same_runs() {
    assert_compatible("profiles");
}

#[test]
fn a_resume_file_skips_its_seeds() {
    assert_compatible("resume");
}

#[test]
fn a_recording_replays_without_a_difference() {
    assert_compatible("recording");
}

#[test]
fn commands_keep_their_json_keys() {
    assert_compatible("json");
}

#[test]
fn a_coverage_file_is_added_to() {
    let counts = |release: Release| -> BTreeMap<String, u64> {
        let text = release.read("coverage.tsv");
        let rows = text.lines().filter_map(|line| line.split_once('\t'));
        rows.map(|(count, what)| (what.to_owned(), count.parse().unwrap()))
            .collect()
    };
    let (before, after) = (
        counts(Release::unpack()),
        counts(assert_compatible("coverage")),
    );
    assert!(before.iter().all(|(what, count)| after[what] >= *count));
    // Every seed heals the network once: three did before, and two now.
    assert_eq!((before["action\theal"], after["action\theal"]), (3, 5));
}

#[test]
fn a_failure_folder_reproduces_and_keeps_its_layout() {
    let release = assert_compatible("failures");
    for file in fs::read_dir(release.path("failures").join(FAILURE)).unwrap() {
        let new = release
            .path("new-failures")
            .join(FAILURE)
            .join(file.unwrap().file_name());
        assert!(new.is_file(), "{}", new.display());
    }
    let [old, new] = ["failures", "new-failures"]
        .map(|folder| json::flatten(&release.read(&format!("{folder}/{FAILURE}/failure.json"))));
    assert_eq!(json::missing(&old, &new), [""; 0]);
}

#[test]
fn commands_keep_their_flags() {
    let frozen = Release::unpack().read("flags.txt");
    assert_eq!(flags::missing(&frozen, Cli::command()), [""; 0]);

    let changed = |change: fn(clap::Arg) -> clap::Arg| {
        flags::missing(
            &frozen,
            Cli::command().mut_subcommand("bench", |bench| bench.mut_arg("times", change)),
        )
    };
    assert_eq!(
        changed(|arg| arg.default_value("2")),
        ["bench --times defaults to 1"]
    );
    assert!(changed(|arg| arg.long("repeat")).contains(&"bench --times with a value"));
    assert_eq!(changed(|arg| arg.long("repeat").alias("times")), [""; 0]);
}

/// Compiles the frozen uses of one type against changed copies of it.
#[test]
fn the_api_may_grow_and_move_but_not_change() {
    const MOVED: &str = "mod kraftsim { pub mod json { pub use crate::Renamed as Secrets; } }
        #[derive(Clone, Copy, Debug, PartialEq, Eq)] pub enum Renamed { Shown, Redacted, Added }
        impl Renamed { pub fn shown_if(_: bool) -> Self { loop {} } }";
    let api = String::from_utf8(frozen("api.rs.frozen")).unwrap();
    let uses = api
        .split("const _")
        .find(|block| block.contains("v: kraftsim::json::Secrets)"))
        .unwrap();
    let compiles = |library: &str| {
        let folder = tempfile::tempdir().unwrap();
        let source = folder.path().join("uses.rs");
        fs::write(
            &source,
            format!("{library} use std::mem::forget as is; const _{uses}"),
        )
        .unwrap();
        let mut rustc = std::process::Command::new("rustc");
        rustc.args([
            "--edition=2024",
            "--crate-type=lib",
            "--emit=metadata",
            "--out-dir",
        ]);
        rustc
            .arg(folder.path())
            .arg(source)
            .output()
            .unwrap()
            .status
            .success()
    };
    assert!(compiles(MOVED));
    for (from, to) in [
        ("Shown,", ""),
        ("Copy,", ""),
        ("bool", "u8"),
        ("-> Self", ""),
        (" as Secrets", ""),
    ] {
        assert!(!compiles(&MOVED.replace(from, to)), "{from}");
    }
}

/// A program that misreads a file answers like a correct program that reads another file.
#[test]
fn a_misread_file_is_noticed() {
    let shrunk = format!("failures/{FAILURE}/shrunk.scenario");
    for (command, file, from, to) in [
        (
            "run written",
            "written/ending-1.scenario",
            "seed 1",
            "seed 2",
        ),
        (
            "restart.path",
            "simulations/upgrades/restart.path",
            "on 3.9.2",
            "on 4.0.2",
        ),
        (
            "--profile profiles/calm.toml",
            "profiles/calm.toml",
            "longest-pause",
            "max-delay",
        ),
        (
            "--failures resumed",
            "resumed/seeds-that-ran.txt",
            "1..3",
            "1..2",
        ),
        ("--coverage", "coverage.tsv", "\t", ","),
        ("run failures", &shrunk, "with KAFKA", "without KAFKA"),
        ("--recorded", "recording.json", "epoch 1", "epoch 9"),
    ] {
        let release = Release::unpack();
        let text = release.read(file);
        assert!(text.contains(from), "{file}");
        fs::write(release.path(file), text.replace(from, to)).unwrap();
        let breaks = release.breaks_of(|answer| answer.line.contains(command));
        assert!(!breaks.is_empty(), "{file}");
    }
}
