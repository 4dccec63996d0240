//! The shards of a release merge and continue, unless their runs differ from today's.

use std::fs;

use determinism::Digest;
use serde_json::{Value, json};

use crate::compat::answers::Answer;
use crate::compat::assert_compatible;
use crate::compat::files::Files;
use crate::compat::release::RELEASES;

/// The release has finished the first of its three shards, and was interrupted in the second.
const CAMPAIGN: &str =
    "explore --profile profiles/tiny.toml --kafka 4.4.0 --new-only --seeds 1..25 --jobs 1";
const MERGE: &str =
    "merge shards/tiny-1.json shards/tiny-2.json shards/tiny-3.json --no-failures --json";

fn run_shard(files: &Files, index: u8) -> Option<i32> {
    let line = format!("{CAMPAIGN} --shard {index}/3 --out shards/tiny-{index}.json");
    files.output(&line).0
}

fn shard(files: &Files, index: u8) -> Value {
    serde_json::from_str(&files.read(&format!("shards/tiny-{index}.json"))).unwrap()
}

/// Makes the file that another program would have written, with a valid checksum.
fn rewrite(files: &Files, index: u8, change: impl Fn(&mut Value)) {
    let mut shard = shard(files, index);
    shard.as_object_mut().unwrap().remove("checksum");
    change(&mut shard);
    let (text, mut digest) = (shard.to_string(), Digest::new());
    digest.write_bytes(text.as_bytes());
    let text = format!("{{\"checksum\":{},{}", digest.value(), &text[1..]);
    fs::write(files.path(&format!("shards/tiny-{index}.json")), text).unwrap();
}

#[test]
fn shards_merge_continue_and_mix_with_new_ones() {
    for (release, files) in assert_compatible("shards") {
        let frozen = Files::of(release);
        let ran = |index| {
            let hashes = shard(&frozen, index)["summary"]["hashes"].take();
            let mut ranges = hashes.as_object().unwrap().values();
            ranges.next().unwrap().as_array().unwrap().len()
        };
        assert!((1..ran(1)).contains(&ran(2)));
        assert_eq!(shard(&files, 3)["kraftsim"], env!("CARGO_PKG_VERSION"));
    }
}

#[test]
fn a_continued_shard_keeps_the_results_of_the_release() {
    let files = Files::of(&RELEASES[1]);
    assert_eq!(shard(&files, 2)["kraftsim"], "0.1.0");
    let events = |document: &Value| document["events"].as_u64().unwrap();
    // This event would vanish if the seeds ran again.
    rewrite(&files, 2, |shard| {
        shard["summary"]["events"] = json!(events(&shard["summary"]) + 1);
    });
    assert_eq!([2, 3].map(|index| run_shard(&files, index)), [Some(0); 2]);
    let frozen = Answer::all(&files)
        .into_iter()
        .rfind(|answer| answer.line == MERGE);
    let old = serde_json::from_str(&frozen.unwrap().out).unwrap();
    let new = serde_json::from_slice(&files.run(MERGE).stdout).unwrap();
    assert_eq!(events(&new), events(&old) + 1);
}

#[test]
fn a_shard_with_other_runs_is_refused() {
    let unknown_version = |shard: &mut Value| shard["kraftsim"] = json!("0.0.9");
    let other_run = |shard: &mut Value| shard["summary"]["hashes"]["1"][0] = json!(1);
    let unchanged: fn(&mut Value) = |_| {};
    let cases = [(unchanged, 0), (unknown_version, 2), (other_run, 2)];
    let files = Files::of(&RELEASES[1]);
    assert_eq!([2, 3].map(|index| run_shard(&files, index)), [Some(0); 2]);
    let first = "shards/tiny-1.json";
    let frozen = files.read(first);
    for (change, status) in cases {
        fs::write(files.path(first), &frozen).unwrap();
        rewrite(&files, 1, change);
        let changed = files.read(first);
        let (merged, text) = files.output(MERGE);
        assert_eq!(merged, Some(status), "{text}");
        assert_eq!(text.contains(first), status == 2, "{text}");
        assert_eq!(run_shard(&files, 1), Some(status));
        assert!(status == 0 || files.read(first) == changed);
    }
}
