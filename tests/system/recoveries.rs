//! Compares the recovery procedures of `diagnose` with their results on real Kafka (`tests/kafka-recordings/recoveries`, recorded by
//! `oracle/kafka-oracle recover`).

use std::fs;
use std::path::Path;

use flate2::read::GzDecoder;
use kraftsim_tests::cli::run_cli;
use kraftsim_tests::repository::{files, root};
use kraftsim_tests::tier;
use regex_lite::{Captures, Regex};
use serde_json::Value;

use crate::support::{elements, list, read_json, split_args};

/// The cases whose procedure hits this bug of 3.9.2, so that `diagnose` offers it only if the bug is accepted.
const HIT_KAFKA_18106: [&str; 4] = [
    "corrupt-checkpoints",
    "corrupt-segment",
    "lost-disk-static",
    "static-majority-lost",
];

/// Unpacks the files of a broken cluster, makes the paths in its configs absolute, and returns a `--config` option for each node.
fn unpack_cluster(archive: &Path, folder: &Path) -> Vec<String> {
    tar::Archive::new(GzDecoder::new(fs::File::open(archive).unwrap()))
        .unpack(folder)
        .unwrap();
    let data_dir_pattern = Regex::new(r"\b(data|metadata|extra)-\d").unwrap();
    let configs = (1..=3).map(|node| folder.join(format!("{node}.properties")));
    let options = configs.filter(|config| config.exists()).map(|config| {
        let text = fs::read_to_string(&config).unwrap();
        let absolute_text = data_dir_pattern.replace_all(&text, |name: &Captures| {
            folder.join(&name[0]).display().to_string()
        });
        fs::write(&config, &*absolute_text).unwrap();
        format!("--config={}", config.display())
    });
    options.collect()
}

/// Lists the start, wait and admin steps of a procedure. Their order decides whether a broker without data can become a leader.
fn step_sequence(procedure: &Value) -> Vec<String> {
    let steps = elements(&procedure["commands"])
        .filter(|command| matches!(command["action"].as_str(), Some("start" | "wait" | "admin")));
    steps
        .map(|command| format!("{} {}", command["action"], command["node"]))
        .collect()
}

#[test]
fn recorded_procedures_are_still_proposed_and_predict_data_loss() {
    let mut lossless_flags = Vec::new();
    let paths = files(
        &root().join("tests/kafka-recordings/recoveries"),
        &["result.json"],
    );
    for path in tier::sample(1, paths) {
        let name = path.display();
        let recorded = read_json(&path);
        let folder = tempfile::tempdir().unwrap();
        let configs = unpack_cluster(&path.with_file_name("input.tar.gz"), folder.path());
        let [release, now] = ["release", "now"].map(|key| recorded[key].as_str().unwrap());
        let mut args = split_args(
            "diagnose --json --verbose --seeds=12",
            &["--on", release, "--now", now],
        );
        args.extend(configs.iter().map(String::as_str));
        let case = path.parent().unwrap();
        if HIT_KAFKA_18106.iter().any(|hit| case.ends_with(hit)) {
            args.push("--accept=KAFKA-18106");
        }
        let output = run_cli(&args);
        assert_eq!(output.code, 1, "{name}: {output:?}");
        let report = output.json();
        let mut procedures = elements(&report["procedures"]);
        let procedure =
            procedures.find(|procedure| procedure["kind"] == recorded["procedure"]["kind"]);
        let procedure =
            procedure.unwrap_or_else(|| panic!("{name}: not proposed in {}", output.out));
        assert_eq!(
            step_sequence(procedure),
            step_sequence(&recorded["procedure"]),
            "{name}: record it again"
        );

        let (before, after) = (&recorded["before"], &recorded["after"]);
        let nodes = recorded["nodes"].as_object().unwrap();
        assert!(nodes.values().all(|state| state == "caught-up"), "{name}");
        assert_eq!(list(&after["brokers"]).len(), nodes.len(), "{name}");
        let is_intact = ["topics", "messages", "acls", "scram_users"]
            .iter()
            .all(|key| before[key] == after[key]);
        assert_eq!(procedure["lossless"], is_intact, "{name}");
        if before["topics"] != after["topics"] {
            assert!(
                procedure["then"]["missing"].to_string().contains("orders"),
                "{name}"
            );
        }
        lossless_flags.push(is_intact);
    }
    assert!(tier::IS_DEFAULT || lossless_flags.contains(&true) && lossless_flags.contains(&false));
}
