//! Removes secrets from the files of real nodes. Only content that can be parsed is kept: anything else may hold a secret.
//!
//! Sizes and byte positions are preserved, so a scenario runs on the redacted files as it did on the originals.

use bytes::Bytes;
use engine::describe::record_fields;
use raft_log::batch::{
    BATCH_OVERHEAD, Batch, BatchBuilder, Checksum, read_batches, read_batches_with,
};
use raft_log::partition_metadata::PartitionMetadata;
use raft_log::quorum_state::QuorumStateFile;
use raft_log::{FileKind, leader_epochs};

const MASK: u8 = b'*';
/// The position of the CRC in the header of a batch.
pub(crate) const CRC: std::ops::Range<usize> = 17..21;
const META_PROPERTIES_KEYS: [&str; 5] = [
    "version",
    "cluster.id",
    "node.id",
    "broker.id",
    "directory.id",
];

fn kind_of(path: &str) -> FileKind {
    FileKind::from_name(path.rsplit('/').next().unwrap_or_default())
}

pub(crate) fn has_batches(path: &str) -> bool {
    matches!(
        kind_of(path),
        FileKind::Segment | FileKind::Checkpoint | FileKind::Legacy
    )
}

/// Masks the secret fields of a batch. Returns `None` if the batch is corrupt or has an unknown record, because any byte may be a secret.
pub(crate) fn redact_batch(batch: &Batch) -> Option<Batch> {
    if batch.stored_checksum() != batch.computed_checksum() {
        return None;
    }
    if batch.is_control() {
        return batch.control_records().is_ok().then(|| batch.clone());
    }
    batch.data_records().ok()?;
    let mut bytes = batch.bytes().to_vec();
    for field in record_fields(batch).iter().flatten() {
        if field.is_hidden() {
            let value = &mut bytes[field.bytes.clone()];
            let varint_end = value.iter().position(|byte| byte & 0x80 == 0)?;
            let content = &mut value[varint_end + 1..]; // Keep the length prefix.
            let mut digest = determinism::Digest::new();
            digest.write_bytes(content);
            content.fill(MASK);
            // A controller refuses to replay two equal ACLs. The id of a token is random, so a digest does not reveal it.
            if field.name == "resourceName" {
                let digits = format!("{:016x}", digest.value());
                for (byte, digit) in content.iter_mut().skip(1).zip(digits.bytes()) {
                    *byte = digit;
                }
            }
        }
    }
    // The original CRC would let a reader verify guesses of a password.
    let mut masked = read_batches_with("", &bytes.clone().into(), 0, Checksum::Ignore);
    bytes[CRC].copy_from_slice(&masked.next()?.ok()?.computed_checksum().to_be_bytes());
    Batch::parse("", &bytes.into()).ok()
}

/// Redacts a file. Returns `None` if its secrets cannot be removed without changing how a controller interprets the file.
pub(crate) fn redact_file(path: &str, content: &Bytes) -> Option<Bytes> {
    let keep_if = |is_valid: bool| (is_valid || is_all_zeros(content)).then(|| content.clone());
    match kind_of(path) {
        _ if has_batches(path) => redact_batches(content),
        FileKind::QuorumState => keep_if(QuorumStateFile::parse(path, content).is_ok()),
        FileKind::LeaderEpochs => keep_if(leader_epochs::parse(path, content).is_ok()),
        FileKind::PartitionMetadata => keep_if(PartitionMetadata::parse(path, content).is_ok()),
        FileKind::MetaProperties => redact_meta_properties(content),
        FileKind::Unknown if path.bytes().all(|byte| byte.is_ascii_digit()) => {
            redact_length_prefixed_records(content)
        }
        // Indexes and producer snapshots hold only numbers.
        FileKind::Index | FileKind::Producers if is_named_by_offset(path) => keep_if(true),
        _ => Some(vec![MASK; content.len()].into()),
    }
}

fn is_named_by_offset(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or_default();
    name.bytes().take_while(u8::is_ascii_digit).count() == 20
}

fn is_all_zeros(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0)
}

fn redact_batches(content: &Bytes) -> Option<Bytes> {
    let mut redacted = Vec::with_capacity(content.len());
    for original in read_batches("", content, 0).map_while(Result::ok) {
        redacted.extend_from_slice(redact_batch(&original)?.bytes());
    }
    let rest = &content[redacted.len()..];
    let is_torn_header =
        !redacted.is_empty() && rest.len() <= BATCH_OVERHEAD && rest.starts_with(&[0]);
    redacted.extend_from_slice(rest);
    (is_all_zeros(rest) || is_torn_header).then(|| redacted.into())
}

/// Redacts an input file of the scenario command `write`, which holds length-prefixed records. `None` if a record is unreadable.
fn redact_length_prefixed_records(mut content: &[u8]) -> Option<Bytes> {
    let mut redacted = Vec::new();
    while !content.is_empty() {
        let (length, rest) = content.split_first_chunk()?;
        let (record, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        let mut builder = BatchBuilder::data(0, 0, 0);
        builder.append_value(record);
        redacted.extend_from_slice(length);
        let batch = redact_batch(&builder.finish())?;
        redacted.extend(batch.records().next()?.ok()?.value?);
        content = rest;
    }
    Some(redacted.into())
}

/// Blanks the comments of `meta.properties`, which operators may have edited. `None` if it has a key that Kafka does not write.
fn redact_meta_properties(content: &Bytes) -> Option<Bytes> {
    let mut redacted = content.to_vec();
    for line in redacted.split_mut(|byte| matches!(byte, b'\n' | b'\r')) {
        match line {
            [] => {}
            [b'#' | b'!', comment @ ..] => comment.fill(b' '),
            _ => {
                let (key, _) = str::from_utf8(line).ok()?.split_once('=')?;
                META_PROPERTIES_KEYS.contains(&key.trim()).then_some(())?;
            }
        }
    }
    Some(redacted.into())
}
