//! Compares controller activations with recordings of real Kafka. Given the same bootstrap records, the controller must write
//! the same records and report the same record count and metadata.version.
#![allow(clippy::disallowed_methods, reason = "the tests use real files")]

use std::collections::BTreeMap;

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
fn recordings() -> impl Iterator<Item = (String, Value)> {
    let folder = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../tests/kafka-recordings/restarts"
    );
    let entries = std::fs::read_dir(folder).unwrap();
    let paths = entries.map(|entry| entry.unwrap().path().join("result.json"));
    let mut paths: Vec<_> = paths.filter(|path| path.exists()).collect();
    paths.sort();
    paths.into_iter().map(|path| {
        let text = std::fs::read_to_string(&path).unwrap();
        (path.display().to_string(), text.parse().unwrap())
    })
}

/// The records of the first node's first data batch, each with its `type` and `data`.
fn first_data_batch(recording: &Value) -> Option<&Vec<Value>> {
    let log = recording["log"].as_object()?.values().next()?;
    let mut batches = log[0]["batches"].as_array()?.iter();
    batches.find(|batch| batch["control"] == false)?["records"].as_array()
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
fn parse_feature_record(record: &Value) -> Option<VersionedRecord> {
    let data = &record["data"];
    let level = i16::try_from(data["featureLevel"].as_i64()?).ok()?;
    (record["type"] == "FEATURE_LEVEL_RECORD")
        .then_some(feature_record(data["name"].as_str()?, level))
}

fn text_between<'a>(text: &'a str, before: &str, after: &str) -> Option<&'a str> {
    Some(text.split_once(before)?.1.split_once(after)?.0)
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
                .filter(|record| {
                    ADDED_BY_ACTIVATION
                        .iter()
                        .all(|kind| record["type"] != *kind)
                })
                .map(parse_feature_record)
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
                .find(|record| record["type"] == "CONFIG_RECORD")
                .map_or(1, |record| {
                    record["data"]["value"].as_str().unwrap().parse().unwrap()
                });
            let config = ControllerConfig {
                min_insync_replicas,
                ..config()
            };
            let env = TestEnv {
                controller: Controller::new(config, rules, bootstrap),
                ..TestEnv::new(release, bootstrap_records)
            }
            .activated();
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
            let written = env.raft.records();
            assert_eq!(written.len(), committed.len(), "{name}");
            for (entry, recorded) in written.iter().zip(committed) {
                assert_eq!(recorded["type"], entry.record.type_name(), "{name}");
                if let MetadataRecord::Config(config) = &entry.record {
                    let data = &recorded["data"];
                    assert_eq!(data["name"], config.name, "{name}");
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
