//! Raft replicas in a small cluster. There are golden scripts for single topics, which can be reviewed as a diff, and
//! random scripts.
//!
//! `UPDATE_EXPECT=1 cargo test -p kraftsim-simulator --test it raft` writes the current output into the scripts.
#![allow(clippy::disallowed_methods, reason = "the tests use real files")]

mod cluster;
mod safety;
mod script;

use std::fs;
use std::path::{Path, PathBuf};

fn scripts() -> Vec<PathBuf> {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/it/raft/scripts");
    let mut paths: Vec<PathBuf> = fs::read_dir(folder)
        .expect("the folder of scripts")
        .map(|entry| entry.expect("an entry of the folder").path())
        .collect();
    paths.sort();
    paths
}

fn first_difference(path: &Path, written: &str, now: &str) -> String {
    let mut pairs = written.lines().zip(now.lines());
    let line = pairs.position(|(of, to)| of != to).unwrap_or(0);
    let (of, to) = (written.lines().nth(line), now.lines().nth(line));
    let (path, line) = (path.display(), line + 1);
    format!("{path}:{line}\n  written {of:?}\n  now     {to:?}")
}

#[test]
fn every_script_happens_as_written() {
    let renews = std::env::var_os("UPDATE_EXPECT").is_some();
    let mut differing = Vec::new();
    for path in scripts() {
        let written = fs::read_to_string(&path).expect("a script");
        let now = script::rerun(&written);
        if now != written && renews {
            fs::write(&path, now).expect("a script is written");
        } else if now != written {
            differing.push(first_difference(&path, &written, &now));
        }
    }
    assert!(differing.is_empty(), "{}", differing.join("\n"));
    assert!(scripts().len() >= 17, "scripts are missing");
}
