//! Compares controller activations with recordings of real Kafka. Given the same bootstrap records, the controller must write
//! the same records and report the same record count and metadata.version.
#![allow(clippy::disallowed_methods, reason = "the tests use real files")]

use std::collections::BTreeMap;
use std::path::Path;

use image::feature_record;
use quorum_controller::{
    Atomicity, BootstrapMetadata, BootstrapSource, Controller, ControllerConfig, LogContent,
};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::Release;
use serde_json::Value;

use crate::support::{TestEnv, config};

/// Record types that the activation writes in addition to the bootstrap records.
const ADDED_BY_ACTIVATION: [&str; 4] = [
    "BEGIN_TRANSACTION_RECORD",
    "END_TRANSACTION_RECORD",
    "ZK_MIGRATION_STATE_RECORD",
    "CONFIG_RECORD",
];

/// The path and content of each `result.json` in `tests/kafka-recordings/restarts`.
fn recordings() -> Vec<(String, Value)> {
    let folder =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/kafka-recordings/restarts");
    let mut paths: Vec<_> = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path().join("result.json"))
        .filter(|path| path.exists())
        .collect();
    paths.sort();
    let read = |path: &Path| -> Value {
        serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
    };
    paths
        .iter()
        .map(|path| (path.display().to_string(), read(path)))
        .collect()
}

/// The type and JSON of each record in the first node's first data batch.
fn first_data_batch(recording: &Value) -> Option<Vec<(String, Value)>> {
    let batches = recording["log"]
        .as_object()?
        .values()
        .next()?
        .as_array()?
        .first()?["batches"]
        .as_array()?;
    let batch = batches
        .iter()
        .find(|batch| batch["control"] == Value::Bool(false))?;
    let records = batch["records"].as_array()?;
    let type_and_data = |record: &Value| {
        (
            record["type"].as_str().unwrap().to_owned(),
            record["data"].clone(),
        )
    };
    Some(records.iter().map(type_and_data).collect())
}

fn parse_source(text: &str) -> BootstrapSource {
    match text.strip_prefix("the binary bootstrap metadata file: ") {
        Some(path) => BootstrapSource::LegacyFile(path.to_owned()),
        None if text == "bootstrap" => BootstrapSource::ZeroCheckpoint,
        None if text == "the default bootstrap" => BootstrapSource::Default,
        None => panic!("unknown source {text}"),
    }
}

/// Rebuilds a `FeatureLevelRecord` from its JSON; `None` for other record types.
fn parse_feature_record(kind: &str, data: &Value) -> Option<VersionedRecord> {
    let level = i16::try_from(data["featureLevel"].as_i64()?).ok()?;
    (kind == "FEATURE_LEVEL_RECORD").then_some(feature_record(data["name"].as_str()?, level))
}

fn text_between<'a>(text: &'a str, before: &str, after: &str) -> Option<&'a str> {
    let start = text.find(before)? + before.len();
    let end = text[start..].find(after)? + start;
    Some(&text[start..end])
}

#[test]
fn activations_match_recordings_of_real_kafka() {
    let mut counts_by_release: BTreeMap<String, usize> = BTreeMap::new();
    for (name, recording) in recordings() {
        let phases = recording["phases"]
            .as_array()
            .map_or(&[][..], Vec::as_slice);
        let [phase] = phases else { continue };
        for node in phase["nodes"].as_object().unwrap().values() {
            let Some(line) = node["activation"][0].as_str() else {
                continue;
            };
            let log_message = line.split_once("] ").unwrap().1;
            if !log_message.contains("appears to be empty") {
                continue;
            }
            let count: usize = text_between(log_message, "Appending ", " bootstrap")
                .unwrap()
                .parse()
                .unwrap();
            let Some(committed) = first_data_batch(&recording) else {
                continue;
            };
            let bootstrap_records: Option<Vec<VersionedRecord>> = committed
                .iter()
                .filter(|(kind, _)| !ADDED_BY_ACTIVATION.contains(&kind.as_str()))
                .map(|(kind, data)| parse_feature_record(kind, data))
                .collect();
            let Some(bootstrap_records) = bootstrap_records.filter(|all| all.len() == count) else {
                continue;
            };
            let release: Release = node["version"].as_str().unwrap().parse().unwrap();
            let source =
                parse_source(text_between(log_message, "from bootstrap source '", "'").unwrap());
            let rules = release.rules();
            let bootstrap =
                BootstrapMetadata::from_records(bootstrap_records.clone(), source).unwrap();
            // The recording contains the server's `min.insync.replicas` only in the `ConfigRecord`.
            let min_insync_replicas = committed
                .iter()
                .find(|(kind, _)| kind == "CONFIG_RECORD")
                .map_or(1, |(_, data)| {
                    data["value"].as_str().unwrap().parse().unwrap()
                });
            let config = ControllerConfig {
                min_insync_replicas,
                ..config()
            };
            let mut env = TestEnv {
                controller: Controller::new(config, rules, bootstrap),
                ..TestEnv::new(release, bootstrap_records)
            };
            env.become_leader(1).unwrap();
            let activation = &env.controller.activations()[0];
            let is_transactional = log_message.contains("in metadata transaction");
            assert_eq!(activation.log, LogContent::Empty, "{name}");
            assert_eq!(activation.bootstrap_records, count, "{name}");
            assert_eq!(
                activation.atomicity == Atomicity::MayBeSplit,
                is_transactional,
                "{name}"
            );
            let version = text_between(log_message, "at metadata.version ", " from").unwrap();
            assert_eq!(activation.metadata_version, version, "{name}");
            assert_eq!(
                log_message.contains("ZK migration state"),
                activation.message.contains("ZooKeeper migration state"),
                "{name}"
            );
            let written_records: Vec<_> = env.raft.records();
            let types: Vec<_> = written_records
                .iter()
                .map(|(_, record)| record.record.type_name())
                .collect();
            let expected: Vec<_> = committed.iter().map(|(kind, _)| kind.as_str()).collect();
            assert_eq!(types, expected, "{name}");
            for ((_, record), (_, data)) in written_records.iter().zip(&committed) {
                if let MetadataRecord::Config(config) = &record.record {
                    assert_eq!(Some(config.name.as_str()), data["name"].as_str(), "{name}");
                    assert_eq!(config.value.as_deref(), data["value"].as_str(), "{name}");
                }
            }
            *counts_by_release.entry(release.to_string()).or_default() += 1;
        }
    }
    assert!(
        counts_by_release.len() >= 6 && counts_by_release.values().sum::<usize>() >= 150,
        "{counts_by_release:?}"
    );
}
