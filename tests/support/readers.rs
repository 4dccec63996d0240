//! Wraps each file parser in a common signature: a function from bytes to the corruption errors that the parser reports.

use bytes::Bytes;
use config::meta_properties::MetaProperties;
use config::properties::Properties;
use disk::{Disk, MemDisk};
use raft_log::batch::{
    BATCH_OVERHEAD, Batch, Checksum, RecordRules, read_batches, read_batches_with,
};
use raft_log::checkpoint::Checkpoint;
use raft_log::legacy::LegacyFile;
use raft_log::log::{LogConfig, MetadataLog, OpenError};
use raft_log::partition_metadata::PartitionMetadata;
use raft_log::quorum_state::QuorumStateFile;
use raft_log::{Corrupt, leader_epochs};
use records::OffsetAndEpoch;

/// A reader: the name of a parser, and a function that runs it and returns its errors.
pub type Reader = (&'static str, fn(&Bytes) -> Vec<Corrupt>);

/// The file name that the readers use in their errors.
pub const FILE: &str = "f";

pub const BATCH_READERS: &[Reader] = &[
    ("batches", |bytes| {
        batch_errors(read_batches(FILE, bytes, 0), RecordRules::Raft)
    }),
    ("batches whatever their checksum", |bytes| {
        let batches = read_batches_with(FILE, bytes, 0, Checksum::Ignore);
        batch_errors(batches, RecordRules::Plain)
    }),
    ("checkpoint", checkpoint_errors),
    ("legacy file", bootstrap_checkpoint_errors),
    ("segment of a log", segment_errors),
];

pub const TEXT_READERS: &[Reader] = &[
    ("quorum-state", |bytes| {
        errors(QuorumStateFile::parse(FILE, bytes))
    }),
    ("leader-epoch-checkpoint", |bytes| {
        errors(leader_epochs::parse(FILE, bytes))
    }),
    ("partition.metadata", |bytes| {
        errors(PartitionMetadata::parse(FILE, bytes))
    }),
    ("meta.properties", |bytes| {
        errors(MetaProperties::parse(FILE, bytes))
    }),
    ("properties", |bytes| errors(Properties::parse(FILE, bytes))),
];

fn errors<T>(parsed: Result<T, Corrupt>) -> Vec<Corrupt> {
    parsed.err().into_iter().collect()
}

pub fn by_name(name: &str) -> Reader {
    let mut all = BATCH_READERS.iter().chain(TEXT_READERS);
    *all.find(|reader| reader.0 == name)
        .expect("a reader has that name")
}

fn record_errors(batch: &Batch, position: u64, rules: RecordRules) -> Vec<Corrupt> {
    let mut errors = Vec::new();
    errors.extend(batch.records_with(rules).filter_map(Result::err));
    let decode_error = if batch.is_control() {
        batch.control_records().err()
    } else {
        batch.data_records().err()
    };
    errors.extend(decode_error);
    errors
        .into_iter()
        .map(|error| error.in_file(FILE, position))
        .collect()
}

fn batch_errors(
    batches: impl Iterator<Item = Result<Batch, Corrupt>>,
    rules: RecordRules,
) -> Vec<Corrupt> {
    let mut errors = Vec::new();
    let mut position = 0;
    for batch in batches {
        match batch {
            Ok(batch) => {
                errors.extend(record_errors(&batch, position, rules));
                position += batch.size() as u64;
            }
            Err(error) => errors.push(error),
        }
    }
    errors
}

fn checkpoint_errors(bytes: &Bytes) -> Vec<Corrupt> {
    let checkpoint = Checkpoint::new(FILE, OffsetAndEpoch::default(), bytes.clone());
    let mut errors: Vec<Corrupt> = checkpoint.header().err().into_iter().collect();
    errors.extend(checkpoint.control_records().err());
    let mut batches = checkpoint.batches();
    errors.extend(batches.by_ref().filter_map(Result::err));
    errors.extend(batches.torn().cloned());
    errors
}

fn bootstrap_checkpoint_errors(bytes: &Bytes) -> Vec<Corrupt> {
    match LegacyFile::parse(FILE, bytes) {
        Ok(file) => file.torn.into_iter().collect(),
        Err(error) => vec![error],
    }
}

/// Opens a log whose only segment has these bytes. The repaired log must open again without any further repair.
fn segment_errors(bytes: &Bytes) -> Vec<Corrupt> {
    const SEGMENT: &str = "d/00000000000000000000.log";
    let mut disk = MemDisk::new();
    let create_result = disk.create_dir_all("d").and_then(|()| disk.create(SEGMENT));
    create_result
        .and_then(|()| disk.append(SEGMENT, bytes))
        .expect("memory can be written");
    let with_file_name = |error: Corrupt| Corrupt {
        file: FILE.to_owned(),
        ..error
    };
    match MetadataLog::open(&mut disk, "d", LogConfig::default(), 0) {
        Err(OpenError::Corrupt(error)) => vec![with_file_name(error)],
        Err(error) => panic!("a damaged segment gave {error}"),
        Ok(log) => {
            let reopened_log = MetadataLog::open(&mut disk, "d", LogConfig::default(), 0)
                .expect("a recovered log can be reopened");
            assert_eq!(
                reopened_log.recovery(),
                [],
                "recovery leaves nothing to recover"
            );
            assert_eq!(
                reopened_log.end(),
                log.end(),
                "the log is the same when opened again"
            );
            let recovered_size = log.size();
            assert!(
                recovered_size <= bytes.len() as u64,
                "recovery adds nothing"
            );
            Vec::new()
        }
    }
}

/// Recomputes the checksum of each batch, up to the first batch with an invalid length.
pub fn with_valid_checksums(bytes: &[u8]) -> Bytes {
    let mut repaired = bytes.to_vec();
    let mut position = 0;
    while let Some(batch) = repaired
        .get(position..)
        .filter(|rest| rest.len() >= BATCH_OVERHEAD)
    {
        // Bytes 8..12 hold the length of the rest of the batch. Bytes 17..21 hold the checksum of everything after them.
        let length = i32::from_be_bytes([8, 9, 10, 11].map(|byte| batch[byte]));
        let size = usize::try_from(length)
            .ok()
            .and_then(|length| length.checked_add(12));
        let Some(size) = size.filter(|size| (BATCH_OVERHEAD..=batch.len()).contains(size)) else {
            break;
        };
        let checksum = crc32c::crc32c(&batch[21..size]);
        repaired[position + 17..position + 21].copy_from_slice(&checksum.to_be_bytes());
        position += size;
    }
    Bytes::from(repaired)
}
