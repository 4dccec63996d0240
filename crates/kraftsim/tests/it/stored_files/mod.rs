//! Tests that the files which each release of kraftsim wrote open whole: see `tests/inputs/stored-files/README.md`.
#![cfg(all(unix, feature = "cli", feature = "mutants"))]

mod clusters;
mod recordings;
mod scenarios;
mod searches;

use std::fs;

use crate::workdir::{Workdir, repo_root};

const RELEASES: [&str; 7] = [
    "0.1.0", "0.1.1", "0.1.2", "0.1.3", "0.1.4", "0.1.5", "0.2.0",
];
/// The archives from this index on are laid over their predecessors.
const FIRST_LAYER: usize = 4;

/// The releases from this one on. The default tier has only that one and the last.
fn releases_since(first: &'static str) -> impl Iterator<Item = &'static str> {
    let all = RELEASES
        .into_iter()
        .skip_while(move |release| *release != first);
    all.filter(move |release| {
        cfg!(feature = "full-tests") || [first, RELEASES[RELEASES.len() - 1]].contains(release)
    })
}

fn unpack(archive: &str, files: &Workdir) {
    let path = repo_root().join(format!("tests/inputs/stored-files/{archive}.tar.xz"));
    let packed = fs::read(path).unwrap();
    let reader = lzma_rust2::XzReader::new(packed.as_slice(), false);
    tar::Archive::new(reader).unpack(files.path()).unwrap();
}

/// A temporary copy of the files of a release.
pub(crate) fn files_of(release: &str) -> Workdir {
    let files = Workdir::new();
    let last = RELEASES.iter().position(|name| *name == release).unwrap();
    for archive in &RELEASES[last.min(FIRST_LAYER - 1)..=last] {
        unpack(archive, &files);
    }
    files
}

#[test]
fn a_file_of_a_newer_version_is_refused_and_unchanged() {
    let files = files_of("0.1.0");
    let explore = "explore --profile tiny --seed 9";
    for (file, line) in [
        ("small.scenario", "run --bless small.scenario"),
        ("small.scenario", "migrate small.scenario"),
        (
            "simulations/upgrades/restart.path",
            "rehearse --path simulations/upgrades/restart.path",
        ),
        (
            "profiles/tiny.toml",
            "explore --seeds 1 --profile profiles/tiny.toml",
        ),
        (
            "coverage.tsv",
            &format!("{explore} --coverage coverage.tsv"),
        ),
        (
            "resumed/seeds-that-ran.txt",
            &format!("{explore} --resume --failures resumed"),
        ),
        (
            "recording.json",
            "replay simulations/museum/KAFKA-20839.scenario --recorded recording.json",
        ),
    ] {
        let old = files.read(file);
        let newer = match file.rsplit('.').next() {
            Some("json") => old.replacen('{', "{\"version\": 99,", 1),
            Some("toml") => format!("version = 99\n{old}"),
            _ => format!("version 99\n{old}"),
        };
        files.write(file, &newer);
        files.expect(line, 2, &["version 99", "newer kraftsim"]);
        assert_eq!(files.read(file), newer);
        files.write(file, old);
    }
}
