//! Tests that `explore` shard files from past releases can be merged and resumed, unless the current binary runs their seeds differently.

use std::fs;

use determinism::Digest;
use serde_json::{Value, json};

use crate::compat::commands::RecordedCommand;
use crate::compat::files::Fixture;
use crate::compat::groups::assert_compatible;
use crate::compat::release::RELEASES;

/// The sharded command in the fixtures. Of its three shards, the first is complete and the second was interrupted.
const EXPLORE: &str =
    "explore --profile profiles/tiny.toml --kafka 4.4.0 --new-only --seeds 1..25 --jobs 1";
const MERGE: &str =
    "merge shards/tiny-1.json shards/tiny-2.json shards/tiny-3.json --no-failures --json";

fn run_shard(files: &Fixture, index: u8) -> Option<i32> {
    let line = format!("{EXPLORE} --shard {index}/3 --out shards/tiny-{index}.json");
    files.run_once(&line).status.code()
}

fn read_shard(files: &Fixture, index: u8) -> Value {
    serde_json::from_str(&files.read(&format!("shards/tiny-{index}.json"))).unwrap()
}

/// Edits a shard file and updates its checksum, as if a different version of kraftsim had written it.
fn edit_shard(files: &Fixture, index: u8, change: impl Fn(&mut Value)) {
    let mut shard = read_shard(files, index);
    shard.as_object_mut().unwrap().remove("checksum");
    change(&mut shard);
    let (text, mut digest) = (shard.to_string(), Digest::new());
    digest.write_bytes(text.as_bytes());
    let text = format!("{{\"checksum\":{},{}", digest.value(), &text[1..]);
    fs::write(files.0.join(&format!("shards/tiny-{index}.json")), text).unwrap();
}

#[test]
fn old_shards_can_be_resumed_and_merged_with_new_ones() {
    for (release, files) in assert_compatible("shards") {
        let original = Fixture::extract(release);
        let seed_count = |index| {
            let hashes = read_shard(&original, index)["summary"]["hashes"].take();
            let mut ranges = hashes.as_object().unwrap().values();
            ranges.next().unwrap().as_array().unwrap().len()
        };
        assert!((1..seed_count(1)).contains(&seed_count(2)));
        assert_eq!(read_shard(&files, 3)["kraftsim"], env!("CARGO_PKG_VERSION"));
    }
}

#[test]
fn a_resumed_shard_keeps_its_stored_results() {
    let files = Fixture::extract(&RELEASES[1]);
    assert_eq!(read_shard(&files, 2)["kraftsim"], "0.1.0");
    let events = |document: &Value| document["events"].as_u64().unwrap();
    // Add one to the stored event count. The increment survives only if the finished seeds are not rerun.
    edit_shard(&files, 2, |shard| {
        shard["summary"]["events"] = json!(events(&shard["summary"]) + 1);
    });
    assert_eq!([2, 3].map(|index| run_shard(&files, index)), [Some(0); 2]);
    let original = RecordedCommand::load(&files)
        .into_iter()
        .rfind(|record| record.line == MERGE);
    let old = serde_json::from_str(&original.unwrap().out).unwrap();
    let new = serde_json::from_slice(&files.run(MERGE).stdout).unwrap();
    assert_eq!(events(&new), events(&old) + 1);
}

#[test]
fn a_shard_with_an_unknown_version_or_different_hashes_is_refused() {
    let unknown_version = |shard: &mut Value| shard["kraftsim"] = json!("0.0.9");
    let different_hash = |shard: &mut Value| shard["summary"]["hashes"]["1"][0] = json!(1);
    let unchanged: fn(&mut Value) = |_| {};
    let cases = [(unchanged, 0), (unknown_version, 2), (different_hash, 2)];
    let files = Fixture::extract(&RELEASES[1]);
    assert_eq!([2, 3].map(|index| run_shard(&files, index)), [Some(0); 2]);
    let first_shard = "shards/tiny-1.json";
    let original = files.read(first_shard);
    for (change, status) in cases {
        fs::write(files.0.join(first_shard), &original).unwrap();
        edit_shard(&files, 1, change);
        let edited_text = files.read(first_shard);
        let (merge_status, text) = files.output(MERGE);
        assert_eq!(merge_status, Some(status), "{text}");
        assert_eq!(text.contains(first_shard), status == 2, "{text}");
        assert_eq!(run_shard(&files, 1), Some(status));
        assert!(status == 0 || files.read(first_shard) == edited_text);
    }
}
