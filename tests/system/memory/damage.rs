//! Changes, truncates and lengthens the files of real Kafka at every byte. A reader (file parser) must never panic, must use memory
//! in proportion to the file, and must report a position inside the file.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use bytes::Bytes;
use kraftsim_tests::kafka_files::{KafkaFile, distinct_files};
use kraftsim_tests::readers::{self, BATCH_READERS, FILE, Reader, TEXT_READERS};
use raft_log::Corrupt;
use rayon::prelude::*;

#[derive(Clone, Copy)]
enum Positions {
    /// All bytes of files up to `SMALL_FILE_BYTES`, and some bytes of all others. This is for normal test runs.
    Sample,
    /// All bytes of all text files, and of the smallest file with each kind of record. This takes minutes, so its test is ignored by default.
    All,
}

/// Files up to this size are always damaged at every byte. The size fits a header, a few records and a footer.
const SMALL_FILE_BYTES: usize = 300;
/// With `Positions::Sample`, the maximum number of damaged positions in a larger file.
const SAMPLED_POSITIONS: usize = 16;
/// Maximum memory per input byte. Decoding can expand a record of a dozen bytes to hundreds of bytes.
const MAX_MEMORY_PER_BYTE: u64 = 128;
/// Memory that a reader needs for a file of any size: names, messages, and an empty log.
const OVERHEAD_BYTES: u64 = 32 * 1024;

/// One file for each extension and size. Files that share both differ mostly in ids and timestamps.
fn distinct_by_size(name_filter: fn(&str) -> bool) -> Vec<KafkaFile> {
    let mut distinct_by_size: BTreeMap<(String, usize), KafkaFile> = BTreeMap::new();
    for file in distinct_files()
        .into_iter()
        .filter(|file| name_filter(&file.name) && !file.tampered)
    {
        let extension = file.name.rsplit('.').next().unwrap_or_default().to_owned();
        distinct_by_size
            .entry((extension, file.content.len()))
            .or_insert(file);
    }
    distinct_by_size.into_values().collect()
}

fn batch_files(selection: Positions) -> Vec<KafkaFile> {
    let mut files = distinct_by_size(|name| {
        matches!(name.rsplit('.').next(), Some("log" | "checkpoint")) && name != "quorum-state"
    });
    // Skip large files, which add run time but no coverage.
    files.retain(|file| file.content.len() <= 16 * 1024);
    if matches!(selection, Positions::All) {
        // The time grows with the square of a file's size, and most files repeat the same few records.
        let mut seen = BTreeSet::new();
        files.sort_by_key(|file| file.content.len());
        files.retain(|file| {
            let known_count = seen.len();
            seen.extend(record_kinds(file));
            seen.len() > known_count
        });
        assert!(seen.len() > 25, "{seen:?}");
    }
    files
}

/// The type and version of each record.
fn record_kinds(file: &KafkaFile) -> Vec<String> {
    let mut kinds = Vec::new();
    for batch in raft_log::batch::read_batches(FILE, &file.content, 0).flatten() {
        if batch.is_control() {
            let records = batch.control_records().unwrap_or_default().into_iter();
            kinds.extend(records.map(|record| format!("control {:?}", discriminant(&record))));
        } else {
            let records = batch.data_records().unwrap_or_default().into_iter();
            kinds.extend(
                records.map(|data| format!("{:?} {}", discriminant(&data.record), data.version)),
            );
        }
    }
    kinds
}

fn positions(file: &KafkaFile, selection: Positions) -> impl Iterator<Item = usize> {
    let size = file.content.len();
    let step = match selection {
        Positions::Sample if size > SMALL_FILE_BYTES => size.div_ceil(SAMPLED_POSITIONS),
        Positions::Sample | Positions::All => 1,
    };
    (0..size).step_by(step)
}

/// Runs one reader, checks its memory use and the fields of its errors, and returns the errors.
fn read_and_check((name, reader): &Reader, bytes: &Bytes, context: &str) -> Vec<Corrupt> {
    let mut errors = Vec::new();
    let allocations = allocation_counter::measure(|| errors = reader(bytes));
    let size = bytes.len() as u64;
    let limit = MAX_MEMORY_PER_BYTE * size + OVERHEAD_BYTES;
    assert!(
        allocations.bytes_max <= limit,
        "{context}: {name} took {} bytes for {size}",
        allocations.bytes_max
    );
    for error in &errors {
        assert_eq!(error.file, FILE, "{context}: {name}: {error}");
        assert!(error.position <= size, "{context}: {name}: {error}");
        assert!(
            !error.expected.is_empty() && !error.found.is_empty(),
            "{context}: {name}: {error}"
        );
    }
    errors
}

/// Runs every reader once, so that lazily allocated thread-local caches are not counted in later measurements.
fn warm_up(file: &KafkaFile) {
    for (_, reader) in BATCH_READERS.iter().chain(TEXT_READERS) {
        reader(&file.content);
        reader(&Bytes::new());
    }
}

fn read_all(readers: &[Reader], bytes: &Bytes, context: &str) {
    for reader in readers {
        read_and_check(reader, bytes, context);
    }
}

/// Runs all batch readers on `bytes`, both unchanged and with recomputed checksums.
fn read_damaged_batches(bytes: &Bytes, context: &str) {
    for bytes in [bytes, &readers::with_valid_checksums(bytes)] {
        read_all(BATCH_READERS, bytes, context);
    }
}

fn check_bit_flips(selection: Positions) {
    batch_files(selection).par_iter().for_each(|file| {
        warm_up(file);
        for position in positions(file, selection) {
            let mut bytes = file.content.to_vec();
            bytes[position] ^= [0x01, 0x80, 0xff, 0x40][position % 4];
            let context = format!("{} flipped at byte {position}", file.origin);
            let flipped_bytes = Bytes::from(bytes);
            read_damaged_batches(&flipped_bytes, &context);
            // The checksum does not cover the base offset and leader epoch of a batch. All other changes must be detected.
            let errors = read_and_check(&readers::by_name("batches"), &flipped_bytes, &context);
            assert_eq!(
                errors.is_empty(),
                is_in_base_offset_or_epoch(file, position),
                "{context}: {errors:?}"
            );
        }
    });
}

fn is_in_base_offset_or_epoch(file: &KafkaFile, position: usize) -> bool {
    let mut start = 0;
    for batch in raft_log::batch::read_batches(FILE, &file.content, 0).flatten() {
        if position < start + batch.size() {
            let position_in_batch = position - start;
            return position_in_batch < 8 || (12..16).contains(&position_in_batch);
        }
        start += batch.size();
    }
    false
}

fn check_truncations(selection: Positions) {
    batch_files(selection).par_iter().for_each(|file| {
        warm_up(file);
        let mut batch_boundaries = vec![0];
        for batch in raft_log::batch::read_batches(FILE, &file.content, 0).flatten() {
            batch_boundaries.push(batch_boundaries[batch_boundaries.len() - 1] + batch.size());
        }
        for position in positions(file, selection) {
            let context = format!("{} cut at byte {position}", file.origin);
            let truncated = file.content.slice(..position);
            let errors = read_and_check(&readers::by_name("batches"), &truncated, &context);
            assert_eq!(
                errors.is_empty(),
                batch_boundaries.contains(&position),
                "{context}: {errors:?}"
            );
            read_all(BATCH_READERS, &truncated, &context);
        }
    });
}

fn check_insertions(selection: Positions) {
    batch_files(selection).par_iter().for_each(|file| {
        warm_up(file);
        for position in positions(file, selection) {
            let (before, after) = file.content.split_at(position);
            let context = format!("{} inflated at byte {position}", file.origin);
            // Insert bytes at the position. Separately, overwrite the bytes at the position with a huge length.
            for inserted in [&[0_u8][..], &[0xff; 5]] {
                let bytes = Bytes::from([before, inserted, after].concat());
                read_damaged_batches(&bytes, &context);
            }
            let mut bytes = file.content.to_vec();
            for (byte, huge) in bytes[position..].iter_mut().zip([0x7f, 0xff, 0xff, 0xff]) {
                *byte = huge;
            }
            let huge_length = Bytes::from(bytes);
            read_damaged_batches(&huge_length, &context);
        }
    });
}

fn check_text_file_damage(selection: Positions) {
    let files = distinct_by_size(|name| {
        name.ends_with("properties")
            || [
                "quorum-state",
                "leader-epoch-checkpoint",
                "partition.metadata",
            ]
            .contains(&name)
    });
    assert!(files.len() > 10, "{} files", files.len());
    files.par_iter().for_each(|file| {
        warm_up(file);
        for position in positions(file, selection) {
            let context = format!("{} damaged at byte {position}", file.origin);
            let (before, after) = file.content.split_at(position);
            let mut flipped_bytes = file.content.to_vec();
            flipped_bytes[position] ^= [0x01, 0x80, 0xff, 0x40][position % 4];
            for bytes in [
                Bytes::from(flipped_bytes),
                file.content.slice(..position),
                Bytes::from([before, b"9999999999", after].concat()),
                Bytes::from([before, b"[[[[[[[[{\"\\u", after].concat()),
            ] {
                read_all(TEXT_READERS, &bytes, &context);
            }
        }
    });
}

#[test]
fn bit_flips_in_batches_are_detected() {
    check_bit_flips(Positions::Sample);
}

#[test]
fn truncated_batches_are_detected() {
    check_truncations(Positions::Sample);
}

#[test]
fn inserted_bytes_and_huge_lengths_are_handled() {
    check_insertions(Positions::Sample);
}

#[test]
fn damaged_text_files_are_handled() {
    check_text_file_damage(Positions::Sample);
}

#[test]
#[cfg(feature = "long-tests")]
fn every_byte_of_every_kind_of_record() {
    check_bit_flips(Positions::All);
    check_truncations(Positions::All);
    check_insertions(Positions::All);
    check_text_file_damage(Positions::All);
}
