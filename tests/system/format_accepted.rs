//! Tests that real Kafka starts on directories that kraftsim formatted, and that kraftsim writes the same bytes
//! as real kafka-storage. `oracle/format-accepted` recorded the results in `tests/kafka-recordings/samples/format-accepted`. This test
//! compares them with the recorded cases in `tests/kafka-recordings/restarts` and with the current kraftsim.

use std::fs;

use kraftsim::Exit;
use kraftsim_tests::agree::files_below;
use kraftsim_tests::checksum::sha256;
use kraftsim_tests::repository;
use serde_json::{Value, json};

use crate::support::{Workdir, json_fixtures, list, read_json, run_captured, text};

const CLUSTER: &str = "a3JhZnRzaW0tb3JhY2xlMQ";

fn fixtures() -> Vec<Value> {
    let fixtures = json_fixtures("format-accepted");
    assert_eq!(fixtures.len(), 10, "five releases, static and standalone");
    fixtures
}

/// Real Kafka must write the same log whether kraftsim or `kafka-storage` formatted the directory (`as_its_own` in the fixture).
#[test]
fn real_kafka_activates_with_the_same_records() {
    let mut compared_count = 0;
    for fixture in fixtures() {
        let (release, quorum) = (text(&fixture["release"]), text(&fixture["quorum"]));
        assert_eq!(fixture["as_its_own"], true, "{quorum} {release}");
        let case_dir = repository::golden().join(format!("a-{quorum}-f{release}-s{release}"));
        if !case_dir.is_dir() {
            continue;
        }
        compared_count += 1;
        let result = read_json(&case_dir.join("result.json"));
        let node = &result["phases"][0]["nodes"]["1"];
        let expected = json!({
            "outcome": result["phases"][0]["outcome"],
            "exited": node["exited"],
            "bootstrap_source": node["bootstrap_source"],
            "activation": node["activation"],
            "log": result["log"]["1"],
        });
        assert_eq!(fixture["accepted"], expected, "{quorum} {release}");
    }
    assert!(
        compared_count >= 8,
        "{compared_count} of the ten have a recorded case"
    );
}

/// With the ids and times of a directory from kafka-storage, kraftsim must write the same bytes.
#[test]
fn format_writes_the_same_bytes_as_kafka_storage() {
    for fixture in fixtures() {
        let (release, quorum) = (text(&fixture["release"]), text(&fixture["quorum"]));
        let recorded = &fixture["same_bytes"];
        assert_eq!(recorded["equal"], true, "{quorum} {release}");
        let folder = Workdir::new();
        let work_dir = folder.path().display().to_string();
        let lines: Vec<&str> = list(&recorded["config"]).iter().map(text).collect();
        let properties = lines.join("\n").replace("@WORK@", &work_dir);
        let config = folder.write("server.properties", properties);
        let mut args = vec!["format", "-c", &config, "-t", CLUSTER, "--kafka", release];
        args.extend(list(&recorded["args"]).iter().map(text));
        let (exit, _, err) = run_captured(&args);
        assert_eq!(exit, Exit::Success, "{err}");

        let mut written_files = serde_json::Map::new();
        for (name, path) in files_below(&folder.path().join("data")) {
            let bytes = fs::read(path).unwrap();
            written_files.insert(
                name,
                json!({ "size": bytes.len(), "sha256": sha256(&bytes) }),
            );
        }
        assert_eq!(
            recorded["files"],
            Value::Object(written_files),
            "{quorum} {release}"
        );
    }
}
