//! Changes, truncates and lengthens the files of real Kafka at every byte. A reader must never panic, must use memory
//! in proportion to the file, and must report a position inside the file.

use std::collections::BTreeMap;

use bytes::Bytes;
use kraftsim_tests::kafka_files::{KafkaFile, distinct};
use kraftsim_tests::readers::{self, BATCH_READERS, FILE, Reader, TEXT_READERS};
use raft_log::Corrupt;
use rayon::prelude::*;

/// The number of damaged positions in a file.
#[derive(Clone, Copy)]
enum Coverage {
    /// All bytes of the smallest files of each kind, and some bytes of all others. This is for normal test runs.
    Sample,
    /// All bytes of all files. This is for release builds on request.
    Everything,
}

/// Files up to this size are damaged at every byte in every run. Such a file has space for a header, a few records
/// and a footer.
const SMALL_BYTES: usize = 300;
/// Number of damaged positions in any larger file.
const SAMPLED_POSITIONS: usize = 16;
/// Maximum number of bytes in memory for each byte of a file. A record of a dozen bytes becomes a typed value of
/// hundreds of bytes.
const MAX_MEMORY_PER_BYTE: u64 = 128;
/// Memory that a reader needs for a file of any size: names, messages, and an empty log.
const OVERHEAD: u64 = 32 * 1024;

/// One file of each form. Files with the same name and size differ only in ids and times.
fn distinct_by_size(want: fn(&str) -> bool) -> Vec<KafkaFile> {
    let mut distinct_by_size: BTreeMap<(String, usize), KafkaFile> = BTreeMap::new();
    for file in distinct()
        .into_iter()
        .filter(|file| want(&file.name) && !file.tampered)
    {
        let kind = file.name.rsplit('.').next().unwrap_or_default().to_owned();
        distinct_by_size
            .entry((kind, file.content.len()))
            .or_insert(file);
    }
    distinct_by_size.into_values().collect()
}

fn batch_files() -> Vec<KafkaFile> {
    let mut files = distinct_by_size(|name| {
        matches!(name.rsplit('.').next(), Some("log" | "checkpoint")) && name != "quorum-state"
    });
    // Large files show nothing new except their size.
    files.retain(|file| file.content.len() <= 16 * 1024);
    files
}

fn positions(file: &KafkaFile, coverage: Coverage) -> impl Iterator<Item = usize> {
    let size = file.content.len();
    let step = match coverage {
        Coverage::Sample if size > SMALL_BYTES => size.div_ceil(SAMPLED_POSITIONS),
        Coverage::Sample | Coverage::Everything => 1,
    };
    (0..size).step_by(step)
}

/// Runs one reader, checks the rules for all readers, and returns the errors.
fn read((name, reader): &Reader, bytes: &Bytes, what: &str) -> Vec<Corrupt> {
    let mut errors = Vec::new();
    let used = allocation_counter::measure(|| errors = reader(bytes));
    let size = bytes.len() as u64;
    let limit = MAX_MEMORY_PER_BYTE * size + OVERHEAD;
    assert!(
        used.bytes_max <= limit,
        "{what}: {name} took {} bytes for {size}",
        used.bytes_max
    );
    for error in &errors {
        assert_eq!(error.file, FILE, "{what}: {name}: {error}");
        assert!(error.position <= size, "{what}: {name}: {error}");
        assert!(
            !error.expected.is_empty() && !error.found.is_empty(),
            "{what}: {name}: {error}"
        );
    }
    errors
}

/// A thread allocates its caches at the first valid input. That memory does not count against the file.
fn warm_up(file: &KafkaFile) {
    for (_, reader) in BATCH_READERS.iter().chain(TEXT_READERS) {
        reader(&file.content);
        reader(&Bytes::new());
    }
}

fn read_all(readers: &[Reader], bytes: &Bytes, what: &str) {
    for reader in readers {
        read(reader, bytes, what);
    }
}

fn batches_flipped(coverage: Coverage) {
    batch_files().par_iter().for_each(|file| {
        warm_up(file);
        for at in positions(file, coverage) {
            let mut bytes = file.content.to_vec();
            bytes[at] ^= [0x01, 0x80, 0xff, 0x40][at % 4];
            let what = format!("{} flipped at byte {at}", file.origin);
            let flipped = Bytes::from(bytes);
            read_all(BATCH_READERS, &flipped, &what);
            // The checksum does not cover the offset and epoch of a batch. All other changes must be found.
            let errors = read(&readers::named("batches"), &flipped, &what);
            assert_eq!(
                errors.is_empty(),
                outside_checksum(file, at),
                "{what}: {errors:?}"
            );
            read_all(
                BATCH_READERS,
                &readers::with_valid_checksums(&flipped),
                &what,
            );
        }
    });
}

fn outside_checksum(file: &KafkaFile, at: usize) -> bool {
    let mut start = 0;
    for batch in raft_log::batch::read_batches(FILE, &file.content, 0).flatten() {
        if at < start + batch.size() {
            let within = at - start;
            return within < 8 || (12..16).contains(&within);
        }
        start += batch.size();
    }
    false
}

fn batches_cut(coverage: Coverage) {
    batch_files().par_iter().for_each(|file| {
        warm_up(file);
        let mut ends = vec![0];
        for batch in raft_log::batch::read_batches(FILE, &file.content, 0).flatten() {
            ends.push(ends[ends.len() - 1] + batch.size());
        }
        for at in positions(file, coverage) {
            let what = format!("{} cut at byte {at}", file.origin);
            let cut = file.content.slice(..at);
            let errors = read(&readers::named("batches"), &cut, &what);
            assert_eq!(errors.is_empty(), ends.contains(&at), "{what}: {errors:?}");
            read_all(BATCH_READERS, &cut, &what);
        }
    });
}

fn batches_inflated(coverage: Coverage) {
    batch_files().par_iter().for_each(|file| {
        warm_up(file);
        for at in positions(file, coverage) {
            let (before, after) = file.content.split_at(at);
            let what = format!("{} inflated at byte {at}", file.origin);
            // Adds bytes, or lengths that exceed the remaining bytes.
            for inserted in [&[0_u8][..], &[0xff; 5]] {
                let bytes = Bytes::from([before, inserted, after].concat());
                read_all(BATCH_READERS, &bytes, &what);
                read_all(BATCH_READERS, &readers::with_valid_checksums(&bytes), &what);
            }
            let mut bytes = file.content.to_vec();
            for (byte, huge) in bytes[at..].iter_mut().zip([0x7f, 0xff, 0xff, 0xff]) {
                *byte = huge;
            }
            let huge_length = Bytes::from(bytes);
            read_all(BATCH_READERS, &huge_length, &what);
            read_all(
                BATCH_READERS,
                &readers::with_valid_checksums(&huge_length),
                &what,
            );
        }
    });
}

fn text_files_damaged(coverage: Coverage) {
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
        for at in positions(file, coverage) {
            let what = format!("{} damaged at byte {at}", file.origin);
            let (before, after) = file.content.split_at(at);
            let mut flipped = file.content.to_vec();
            flipped[at] ^= [0x01, 0x80, 0xff, 0x40][at % 4];
            for bytes in [
                Bytes::from(flipped),
                file.content.slice(..at),
                Bytes::from([before, b"9999999999", after].concat()),
                Bytes::from([before, b"[[[[[[[[{\"\\u", after].concat()),
            ] {
                read_all(TEXT_READERS, &bytes, &what);
            }
        }
    });
}

#[test]
fn flipped_batches_are_noticed() {
    batches_flipped(Coverage::Sample);
}

#[test]
fn cut_batches_are_noticed() {
    batches_cut(Coverage::Sample);
}

#[test]
fn inflated_batches_do_no_harm() {
    batches_inflated(Coverage::Sample);
}

#[test]
fn damaged_text_files_do_no_harm() {
    text_files_damaged(Coverage::Sample);
}

#[test]
#[ignore = "minutes; `cargo test --release -p kraftsim-tests --test memory -- damage --ignored`"]
fn every_byte_of_every_file() {
    batches_flipped(Coverage::Everything);
    batches_cut(Coverage::Everything);
    batches_inflated(Coverage::Everything);
    text_files_damaged(Coverage::Everything);
}
