//! Runs `kraftsim inspect` on all files recorded from real Kafka, both intact and damaged.
#![cfg(feature = "full-tests")]

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use bytes::Bytes;
use files::limits::MAX_DIFFERENCES;
use kraftsim::Exit;
use kraftsim_tests::cli::unpack_golden;
use kraftsim_tests::kafka_files::{KafkaFile, distinct_files};
use kraftsim_tests::repository::{files, golden, root};
use raft_log::batch::{BatchBuilder, read_batches};
use rayon::prelude::*;
use serde_json::{Value, json};

use crate::support::{Workdir, assert_contains, elements, run_captured, write_file};

fn inspect(arguments: &[&str]) -> (Exit, String, String) {
    run_captured(&[&["inspect"], arguments].concat())
}

/// Returns the JSON report for `path`, and asserts that the exit status shows whether any file is damaged.
fn json_report(path: &Path) -> Value {
    let (exit, out, err) = inspect(&[&path.display().to_string(), "--json"]);
    let report: Value = serde_json::from_str(&out).expect("--json prints a document");
    let damaged = elements(&report["files"]).any(|file| file["damage"] != json!([]));
    let expected = if damaged { Exit::Failed } else { Exit::Success };
    assert_eq!((exit, err.as_str()), (expected, ""), "{}", path.display());
    report
}

fn is_damaged_on_purpose(case: &str) -> bool {
    let damage_tags = [
        "-corrupt-",
        "-cut-",
        "-garbage-",
        "-zeros-",
        "-snapshot-swap-",
        "-truncated-",
        "-trailing-",
        "-torn-",
        "-no-header-",
        "-no-footer-",
        "-data-only-",
        "-header-only-",
        "x-name-copy-",
        "-bad-",
        "-version-9-",
        "-odd-name-",
        "-empty-",
        "-missing-",
        "-extra-gap-",
        "-log-gone-",
    ];
    damage_tags.iter().any(|damage| case.contains(damage))
}

#[test]
fn every_archive_of_real_kafka_is_recognised_and_fully_read() {
    let mut archives = files(&golden(), &["input.tar.gz"]);
    archives.extend(files(
        &root().join("tests/kafka-recordings/histories"),
        &["controllers.tar.xz"],
    ));
    assert!(archives.len() > 500, "{} archives", archives.len());
    let damaged_count: usize = archives
        .par_iter()
        .map(|path| {
            let case = path.parent().and_then(Path::file_name).unwrap_or_default();
            let case = case.to_string_lossy().into_owned();
            let report = json_report(path);
            assert_eq!(report["whole"], true, "{case}"); // `whole` means that all input was read.
            assert_eq!(report["not_read"], json!([]), "{case}");
            let file_reports = report["files"].as_array().expect("files are listed");
            assert!(!file_reports.is_empty(), "{case}");
            let is_damaged = |file: &&Value| file["damage"] != json!([]);
            let damaged: Vec<&Value> = file_reports.iter().filter(is_damaged).collect();
            assert!(
                damaged.is_empty() || is_damaged_on_purpose(&case),
                "{case}: {damaged:#?}"
            );
            let unknown = file_reports
                .iter()
                .filter(|file| file["kind"] == "not a file of a controller");
            assert_eq!(unknown.count(), 0, "{case}");
            damaged.len()
        })
        .sum();
    assert!(damaged_count > 50, "{damaged_count} damaged files");
}

#[test]
fn a_misnamed_checkpoint_is_reported() {
    let removal_note_count = |case: &str| {
        let report = json_report(&golden().join(case).join("input.tar.gz"));
        let notes = elements(&report["files"])
            .flat_map(|file| file["notes"].as_array().into_iter().flatten());
        let notes = notes.filter_map(Value::as_str);
        notes
            .filter(|note| note.contains("remove this file"))
            .count()
    };
    assert!(removal_note_count("x-name-copy-beyond-4.4.0") > 0);
    assert_eq!(removal_note_count("a-standalone-f4.4.0-s4.3.1"), 0);
}

#[test]
fn damaged_archives_give_a_report_or_a_clear_error() {
    let archives = files(&golden(), &["input.tar.gz"]);
    let folder = Workdir::new();
    archives
        .par_iter()
        .take(100)
        .enumerate()
        .for_each(|(number, path)| {
            let bytes = std::fs::read(path).expect("an archive of the repository can be read");
            let index = 1 + number * (bytes.len() - 2) / 100;
            let mut flipped = bytes.clone();
            flipped[index] ^= 0xff;
            for (damage_kind, damaged) in [("cut", &bytes[..index]), ("flipped", &flipped[..])] {
                let copy = folder.write(&format!("{number}-{damage_kind}.tar.gz"), damaged);
                let (exit, out, err) = inspect(&[&copy, "--brief"]);
                match exit {
                    // The flip may hit a gzip header byte that no checksum covers.
                    Exit::Success => {
                        assert!(
                            damage_kind == "flipped" && err.is_empty(),
                            "{damage_kind} at {index}: {out}"
                        );
                    }
                    Exit::BadInput if out.is_empty() => assert!(
                        err.starts_with("error: ") && err.contains(".tar.gz"),
                        "{damage_kind} at {index}: {err}"
                    ),
                    Exit::BadInput => assert!(
                        out.starts_with("NOT READ COMPLETELY") && err.is_empty(),
                        "{damage_kind} at {index}: {out}{err}"
                    ),
                    Exit::Failed | Exit::Interrupted | Exit::NoVerdict => {
                        panic!("{damage_kind} at {index}: {out}{err}")
                    }
                }
            }
        });
}

#[test]
fn secrets_are_shown_only_with_show_secrets() {
    let archive = golden().join("d-scram1-4.3.1/input.tar.gz");
    let path = archive.display().to_string();
    for format_args in [&[][..], &["--json"]] {
        let (_, redacted_output, _) = inspect(&[&[path.as_str()][..], format_args].concat());
        let (_, unredacted_output, _) =
            inspect(&[&[path.as_str(), "--show-secrets"][..], format_args].concat());
        let key = unredacted_output
            .split("storedKey")
            .nth(1)
            .and_then(|rest| rest.split('"').nth(2));
        let key = key.expect("a credential has a stored key");
        assert!(key.len() > 20 && !redacted_output.contains(key), "{key}");
    }
}

#[test]
fn an_emptied_file_is_damaged_even_if_both_sides_of_a_diff_have_it() {
    let folder = tempfile::tempdir().unwrap();
    for name in [
        "00000000000000000057-0000000001.checkpoint",
        "bootstrap.checkpoint",
        "meta.properties",
    ] {
        let path = folder.path().join(name);
        fs::write(&path, "").unwrap();
        assert_ne!(
            json_report(&path)["files"][0]["damage"],
            json!([]),
            "{name}"
        );
        let path = path.to_str().unwrap();
        let (exit, out, _) = inspect(&[path, "--diff", path]);
        assert_eq!(exit, Exit::Failed, "{name}");
        assert_contains(&out, "damaged: 1 of 1 file, on both sides");
    }
}

#[test]
fn an_archive_does_not_differ_from_the_folder_that_it_was_made_of() {
    let work = tempfile::tempdir().unwrap();
    let [data, archive] = ["data", "data.tar"].map(|name| work.path().join(name));
    let original = golden().join("a-static-f4.3.1-s4.3.1/input.tar.gz");
    let unpacked = flate2::read::GzDecoder::new(fs::File::open(original).unwrap());
    tar::Archive::new(unpacked).unpack(&data).unwrap();
    let mut builder = tar::Builder::new(fs::File::create(&archive).unwrap());
    builder.append_dir_all("var/data", &data).unwrap();
    builder.finish().unwrap();
    let diff = || inspect(&[archive.to_str().unwrap(), "--diff", data.to_str().unwrap()]).0;
    assert_eq!(diff(), Exit::Success);
    fs::remove_file(&files(&data, &["bootstrap.checkpoint"])[0]).unwrap();
    assert_eq!(diff(), Exit::Failed);
}

#[test]
fn diff_compares_two_directories() {
    let case = |id: &str| golden().join(id).join("input.tar.gz").display().to_string();
    let (first, other) = (
        case("a-static-f3.9.2-s3.9.2"),
        case("a-static-f4.3.1-s4.3.1"),
    );
    let (exit, out, _) = inspect(&[&first, "--diff", &first]);
    assert_eq!(exit, Exit::Success);
    assert_contains(&out, "no difference");
    let (exit, out, _) = inspect(&[&first, "--diff", &other, "--json"]);
    assert_eq!(exit, Exit::Failed);
    let report: Value = serde_json::from_str(&out).expect("--json prints a document");
    let legacy_file = elements(&report["files"]).find(|file| {
        file["path"]
            .as_str()
            .is_some_and(|path| path.ends_with("bootstrap.checkpoint"))
    });
    let differences = &legacy_file.expect("both have the legacy file")["differences"];
    let level = elements(differences)
        .find(|difference| difference["at"] == "batches[1].records[0].data.featureLevel");
    let level = level.expect("the metadata.version differs");
    assert_eq!(level["left"], 21);
    assert_ne!(level["right"], 21);
}

#[test]
fn a_locked_directory_is_read_with_a_warning() {
    let folder = Workdir::new();
    folder.write(".lock", b"");
    folder.write("meta.properties", b"version=1\ncluster.id=x\nnode.id=7\n");
    folder.write("quorum-state", b"{\"leaderId\":1");
    let modified_at = || fs::metadata(folder.path()).unwrap().modified().unwrap();
    let before = modified_at();
    let (exit, out, err) = inspect(&[&folder.path().display().to_string()]);
    assert_eq!((exit, err.as_str()), (Exit::Failed, ""));
    assert_contains(&out, ".lock exists");
    assert_contains(&out, "node_id = 7");
    assert_contains(
        &out,
        "damage at byte 13: expected the rest of a JSON object",
    );
    assert_eq!(before, modified_at(), "nothing is written");
}

#[test]
fn unsupported_input_is_an_error() {
    for (path, message) in [
        ("/nonexistent/place", "No such file or directory"),
        (
            env!("CARGO_MANIFEST_PATH"),
            "nothing in it is a file of a Kafka controller",
        ),
    ] {
        let (exit, out, err) = inspect(&[path]);
        assert_eq!((exit, out.as_str()), (Exit::BadInput, ""));
        assert!(
            err.starts_with("error: ") && err.contains(path) && err.contains(message),
            "{err}"
        );
    }
}

/// Runs `--diff` on two checkpoints with the same name. Returns the exit status and the file's status in the report.
fn diff_checkpoints(name: &str, left: &[u8], right: &[u8]) -> (Exit, String) {
    let folder = Workdir::new();
    let paths = [("left", left), ("right", right)].map(|(side, content)| {
        fs::create_dir(folder.join(side)).unwrap();
        folder.write(&format!("{side}/{name}"), content)
    });
    let (exit, out, _) = inspect(&[&paths[0], "--diff", &paths[1], "--json"]);
    let report: Value = serde_json::from_str(&out).expect("--json prints a document");
    let status = report["files"][0]["status"].as_str();
    (exit, status.unwrap_or_default().to_owned())
}

/// Groups the snapshots of the recorded clusters `l2-*` by cluster and file name, so that each entry has one snapshot's differing copies.
fn checkpoints_by_cluster_and_name() -> BTreeMap<(String, String), Vec<KafkaFile>> {
    let mut checkpoints: BTreeMap<(String, String), Vec<KafkaFile>> = BTreeMap::new();
    for file in distinct_files() {
        let cluster = file.origin.split('/').next().unwrap_or_default().to_owned();
        let is_snapshot = file.name.ends_with(".checkpoint")
            && file.name.starts_with('0')
            && !file.name.starts_with("00000000000000000000-");
        if cluster.starts_with("l2-") && is_snapshot {
            let key = (cluster, file.name.clone());
            checkpoints.entry(key).or_default().push(file);
        }
    }
    checkpoints
}

#[test]
fn diff_ignores_record_order_in_checkpoints() {
    let checkpoints = checkpoints_by_cluster_and_name();
    let mut pairs = 0;
    for ((cluster, name), files) in &checkpoints {
        for pair in files.windows(2) {
            let actual = diff_checkpoints(name, &pair[0].content, &pair[1].content);
            let expected = (Exit::Success, "same-records".to_owned());
            assert_eq!(actual, expected, "{cluster} {name}");
            pairs += 1;
        }
    }
    assert!(pairs > 50, "{pairs} pairs");
    let snapshots: Vec<_> = checkpoints.values().map(|files| &files[0]).collect();
    let (first, other) = (snapshots[0], snapshots[1]);
    let expected_mismatch = (Exit::Failed, "differs".to_owned());
    assert_eq!(
        diff_checkpoints(&first.name, &first.content, &other.content),
        expected_mismatch,
        "another state under the same name"
    );
    let ((_, name), copies) = checkpoints
        .iter()
        .find(|(_, files)| files.len() > 1)
        .expect("pairs");
    let truncated = &copies[0].content[..copies[0].content.len() - 1];
    assert_eq!(
        diff_checkpoints(name, truncated, &copies[1].content),
        expected_mismatch,
        "a footer that is cut short"
    );
}

/// Sets `lastOffsetDelta` in the last batch of a segment, and recomputes the batch's checksum.
fn with_last_offset_delta(segment: &[u8], delta: i32) -> Vec<u8> {
    let bytes = Bytes::copy_from_slice(segment);
    let batches: Vec<_> = read_batches("", &bytes, 0).map_while(Result::ok).collect();
    let last_size = batches.last().expect("a segment has batches").size();
    let mut changed = segment.to_vec();
    let index = changed.len() - last_size;
    changed[index + 23..index + 27].copy_from_slice(&delta.to_be_bytes());
    let checksum = crc32c::crc32c(&changed[index + 21..]);
    changed[index + 17..index + 21].copy_from_slice(&checksum.to_be_bytes());
    changed
}

#[test]
fn an_invalid_last_offset_delta_is_reported_as_damage() {
    let tmp = unpack_golden("a-static-f4.3.1-s4.4.0");
    let path = tmp
        .path()
        .join("final/node-1/data/__cluster_metadata-0/00000000000000000000.log");
    let intact = fs::read(&path).expect("the log exists");
    let path = path.to_str().expect("a temporary folder is UTF-8");
    let (exit, intact_output, _) = inspect(&[path, "--brief"]);
    assert_eq!(exit, Exit::Success, "{intact_output}");
    let offsets = |text: &str| {
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        let (_, rest) = text.rsplit_once(", offsets ").expect("offsets are printed");
        rest.split(',').next().map(str::to_owned)
    };
    for delta in [-9, i32::MIN, i32::MAX, 1] {
        write_file(path, with_last_offset_delta(&intact, delta));
        let (exit, out, _) = inspect(&[path, "--brief"]);
        assert_eq!(exit, Exit::Failed, "{delta}: {out}");
        assert!(out.contains("damage at byte"), "{delta}: {out}");
        assert_eq!(offsets(&out), offsets(&intact_output), "{delta}");
    }
}

#[test]
fn diff_lists_up_to_max_differences_and_counts_the_rest() {
    let batch = |offset: i64, epoch: i32| {
        let mut batch = BatchBuilder::data(offset, epoch, 0);
        batch.append_value(b"");
        batch.finish()
    };
    let log = |epoch: i32| -> Vec<u8> {
        let batches = (0..MAX_DIFFERENCES as i64 + 50).map(|offset| batch(offset, epoch));
        batches.flat_map(|batch| batch.bytes().to_vec()).collect()
    };
    let folder = Workdir::new();
    let paths = [1, 2].map(|epoch| folder.write(&format!("{epoch}.log"), log(epoch)));
    let (exit, out, _) = inspect(&[&paths[0], "--diff", &paths[1], "--json"]);
    assert_eq!(exit, Exit::Failed);
    let report: Value = serde_json::from_str(&out).expect("--json prints a document");
    let file = &report["files"][0];
    let listed_count = file["differences"].as_array().map(Vec::len);
    assert_eq!(listed_count, Some(MAX_DIFFERENCES));
    assert!(
        file["more_differences"].as_u64() >= Some(49),
        "{}",
        file["more_differences"]
    );
}
