//! Decodes and re-encodes every file recorded from real Kafka. The bytes must be identical.

use bytes::Bytes;
use config::meta_properties::MetaProperties;
use config::properties::Properties;
use kraftsim_tests::kafka_files::{KafkaFile, distinct_files};
use kraftsim_tests::repository;
use raft_log::batch::{Batch, BatchBuilder, read_batches};
use raft_log::checkpoint::{Checkpoint, CheckpointWriter, KRaftRecords, parse_name};
use raft_log::legacy::{self, LegacyFile};
use raft_log::partition_metadata::PartitionMetadata;
use raft_log::quorum_state::QuorumStateFile;
use raft_log::{Corrupt, leader_epochs};
use rayon::prelude::*;
use records::NodeId;
use records::control::ControlRecord;
use serde_json::Value;

/// An empty producer state snapshot: version 1, a CRC-32C, and no entries.
const EMPTY_PRODUCER_SNAPSHOT: &[u8] = b"\x00\x01\x48\x67\x4b\xc7\x00\x00\x00\x00";

#[test]
fn every_file_round_trips() {
    let files = distinct_files();
    // Skip the kind "discarded": indexes and temporary producer snapshots, which kraftsim does not decode.
    let checked_files = files.par_iter().filter(|file| kind(file) != "discarded");
    let problems: Vec<String> = checked_files.filter_map(round_trip_error).collect();
    assert!(
        problems.is_empty(),
        "{} problems: {problems:#?}",
        problems.len()
    );
    let count_of = |name: &str| files.iter().filter(|file| kind(file) == name).count();
    // There must be files of each kind, so that the test cannot pass vacuously.
    for (kind, minimum) in [
        ("bootstrap.checkpoint", 100),
        ("checkpoint", 200),
        ("leader-epoch-checkpoint", 10),
        ("meta.properties", 100),
        ("partition.metadata", 1),
        ("producers", 1),
        ("quorum-state", 10),
        ("segment", 200),
        ("server.properties", 10),
    ] {
        let actual = count_of(kind);
        assert!(
            actual >= minimum,
            "{actual} files of kind {kind}, expected at least {minimum}"
        );
    }
    assert_eq!(count_of("unknown"), 0);
}

fn kind(file: &KafkaFile) -> &'static str {
    match file.name.trim_end_matches(".deleted") {
        legacy::FILE_NAME => "bootstrap.checkpoint",
        "leader-epoch-checkpoint" => "leader-epoch-checkpoint",
        "meta.properties" => "meta.properties",
        "partition.metadata" => "partition.metadata",
        "quorum-state" => "quorum-state",
        "server.properties" => "server.properties",
        name => match strip_temp_suffix(name).rsplit('.').next() {
            Some("index" | "timeindex") => "discarded",
            Some("snapshot") if strip_temp_suffix(name) != name => "discarded",
            Some("log") => "segment",
            Some("snapshot") => "producers",
            Some("checkpoint") => "checkpoint",
            _ => "unknown",
        },
    }
}

fn strip_temp_suffix(name: &str) -> &str {
    let suffixes = [".part", ".swap", ".cleaned"];
    let stem = suffixes.iter().find_map(|suffix| name.strip_suffix(suffix));
    stem.unwrap_or(name)
}

/// Decodes and re-encodes a file. Returns `None` on success, or else a description of the mismatch. For a deliberately damaged
/// file, a decoding error at a position inside the file also counts as success.
fn round_trip_error(file: &KafkaFile) -> Option<String> {
    let mismatch = |message: String| Some(format!("{}: {message}", file.origin));
    match reencode_file(file) {
        Ok(bytes) if bytes == file.content => None,
        Ok(bytes) => {
            let position = bytes
                .iter()
                .zip(&file.content)
                .take_while(|(a, b)| a == b)
                .count();
            mismatch(format!("differs from byte {position} on"))
        }
        Err(error) if file.tampered && error.position <= file.content.len() as u64 => None,
        Err(error) => mismatch(error.to_string()),
    }
}

fn reencode_file(file: &KafkaFile) -> Result<Bytes, Corrupt> {
    let (name, content) = (file.name.as_str(), &file.content);
    match kind(file) {
        // A damaged checkpoint may lack its header or footer, so it is re-encoded batch by batch.
        "bootstrap.checkpoint" | "checkpoint" if file.tampered => reencode_batches(name, content),
        "bootstrap.checkpoint" => reencode_legacy(name, content),
        "leader-epoch-checkpoint" if content.is_empty() => Ok(Bytes::new()),
        "leader-epoch-checkpoint" => Ok(leader_epochs::to_bytes(&leader_epochs::parse(
            name, content,
        )?)),
        "meta.properties" => reencode_meta_properties(name, content),
        "partition.metadata" => Ok(PartitionMetadata::parse(name, content)?.to_bytes()),
        "producers" => Ok(Bytes::from_static(EMPTY_PRODUCER_SNAPSHOT)),
        "quorum-state" => Ok(QuorumStateFile::parse(name, content)?.to_bytes()),
        "server.properties" => Ok(Properties::parse(name, content)?.to_bytes()),
        "checkpoint" => reencode_checkpoint(name, content),
        _ => reencode_batches(name, content),
    }
}

/// Re-encodes `meta.properties`. A file without Kafka's date comment was edited for a test, and keeps its key order.
fn reencode_meta_properties(name: &str, content: &Bytes) -> Result<Bytes, Corrupt> {
    let properties = Properties::parse(name, content)?;
    let meta = MetaProperties::from_properties(name, &properties)?;
    let comments: Vec<String> = properties.comments().collect();
    match &comments[..] {
        [empty, date] if empty == "#" => Ok(meta.to_bytes(&date[1..])),
        _ => Ok(properties.to_bytes()),
    }
}

fn reencode_batch(name: &str, position: u64, batch: &Batch) -> Result<Batch, Corrupt> {
    let (offset, epoch, time) = (
        batch.base_offset(),
        batch.leader_epoch(),
        batch.base_timestamp(),
    );
    let in_file = |error: raft_log::batch::RecordError| error.in_file(name, position);
    if batch.is_control() {
        let mut builder = BatchBuilder::control(offset, epoch, time);
        for record in batch.control_records().map_err(in_file)? {
            builder
                .append_control(&record)
                .expect("decoded records can be encoded");
        }
        return Ok(builder.finish());
    }
    let mut builder = BatchBuilder::data(offset, epoch, time);
    for record in batch.data_records().map_err(in_file)? {
        builder
            .append_data(&record)
            .expect("decoded records can be encoded");
    }
    Ok(builder.finish())
}

fn reencode_batches(name: &str, content: &Bytes) -> Result<Bytes, Corrupt> {
    let mut bytes = Vec::new();
    for batch in read_batches(name, content, 0) {
        let reencoded = reencode_batch(name, bytes.len() as u64, &batch?)?;
        bytes.extend_from_slice(reencoded.bytes());
    }
    Ok(Bytes::from(bytes))
}

/// Re-encodes a checkpoint with [`CheckpointWriter`]. A file without a valid name or header is re-encoded batch by batch.
fn reencode_checkpoint(name: &str, content: &Bytes) -> Result<Bytes, Corrupt> {
    let reencoded_batches = reencode_batches(name, content)?;
    let Ok(Some(parsed)) = parse_name(name) else {
        return Ok(reencoded_batches);
    };
    let checkpoint = Checkpoint::new(name, parsed.id, content.clone());
    let batches: Vec<(u64, Batch)> = checkpoint.batches().collect::<Result<_, _>>()?;
    let Some((_, first)) = batches.first() else {
        return Ok(reencoded_batches);
    };
    let mut control = first.control_records().expect("decoded above").into_iter();
    let Some(ControlRecord::SnapshotHeader(header)) = control.next() else {
        return Ok(reencoded_batches);
    };
    let kraft_records = match (control.next(), control.next()) {
        (None, _) => KRaftRecords::Absent,
        (Some(ControlRecord::KRaftVersion(version)), voters) => {
            let voters = voters.map(|record| match record {
                ControlRecord::KRaftVoters(voters) => voters,
                other => panic!("{name}: {other:?} after the version"),
            });
            KRaftRecords::Present { version, voters }
        }
        (Some(other), _) => panic!("{name}: {other:?} after the header"),
    };
    let timestamp = header.last_contained_log_timestamp;
    let mut writer =
        CheckpointWriter::new(parsed.id, timestamp, kraft_records, first.base_timestamp())
            .expect("decoded records can be encoded");
    let mut written = Vec::new();
    for (_, batch) in batches.iter().filter(|(_, batch)| !batch.is_control()) {
        let records = batch.data_records().expect("decoded above");
        written.extend(
            writer
                .append(&records, batch.base_timestamp())
                .expect("decoded records can be encoded"),
        );
    }
    if let [_, .., (_, last)] = &batches[..] {
        written.extend(
            writer
                .finish(last.base_timestamp())
                .expect("decoded records can be encoded"),
        );
    }
    let bytes: Vec<&[u8]> = written.iter().map(|batch| &batch.bytes()[..]).collect();
    Ok(Bytes::from(bytes.concat()))
}

fn reencode_legacy(name: &str, content: &Bytes) -> Result<Bytes, Corrupt> {
    reencode_batches(name, content)?;
    let file = LegacyFile::parse(name, content)?;
    let records: Vec<_> = file.records().cloned().collect();
    let mut times =
        read_batches(name, content, 0).map(|batch| batch.expect("decoded above").base_timestamp());
    Ok(legacy::to_bytes(&records, || times.next().unwrap_or(0))
        .expect("decoded records can be encoded"))
}

/// kraftsim must accept the same unusual `quorum-state` contents as Kafka (recorded by `oracle/quorum-state-texts`).
#[test]
fn unusual_quorum_state_files_are_parsed_as_in_kafka() {
    let fixture = repository::root().join("tests/kafka-recordings/samples/quorum-state.jsonl");
    let mut counts = [0, 0]; // [rejected files, parsed files]
    for line in std::fs::read_to_string(fixture).unwrap().lines() {
        let kafka_result: Value = serde_json::from_str(line).unwrap();
        let text = kafka_result["text"].as_str().unwrap();
        let actual =
            QuorumStateFile::parse("quorum-state", &Bytes::copy_from_slice(text.as_bytes()));
        let actual = actual.ok().map(|state| {
            let id = |node: NodeId| i64::from(node.0);
            let (leader, voted) = (
                state.leader_id.map(id),
                state.voted_key().map(|key| id(key.id)),
            );
            (i64::from(state.leader_epoch), leader, voted)
        });
        let expected = kafka_result["epoch"].as_i64().map(|epoch| {
            (
                epoch,
                kafka_result["leader"].as_i64(),
                kafka_result["voted"].as_i64(),
            )
        });
        assert_eq!(
            actual, expected,
            "{text}: Kafka: {}",
            kafka_result["refused"]
        );
        counts[usize::from(actual.is_some())] += 1;
    }
    assert_eq!(counts, [94, 50], "refused, read");
}
