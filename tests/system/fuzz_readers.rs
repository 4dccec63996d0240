//! Fuzz targets for all file parsers. Each reads the files of `tests/inputs/fuzz-corpus`, damaged copies of them, and random bytes.
#![cfg(feature = "full-tests")]

use std::fs;

use bytes::Bytes;
use kraftsim_tests::readers::{FILE, by_name, with_valid_checksums};
use kraftsim_tests::repository::root;

use crate::support::{files, fuzz};

fn check(reader: &str, input: &[u8]) {
    let bytes = Bytes::copy_from_slice(input);
    let (_, run_parser) = by_name(reader);
    for bytes in [with_valid_checksums(input), bytes] {
        for error in run_parser(&bytes) {
            assert_eq!(error.file, FILE, "{error}");
            assert!(error.position <= bytes.len() as u64, "{error}");
        }
    }
}

fn fuzz_reader(reader: &str) {
    let paths = files(&root().join("tests/inputs/fuzz-corpus"), "");
    assert!(!paths.is_empty());
    for path in paths {
        let original = fs::read(path).unwrap();
        check(reader, &original);
        fuzz(100, 12, |edits| {
            let mut damaged = original.clone();
            for &[high, low, byte] in edits.as_chunks().0 {
                damaged[usize::from(u16::from_be_bytes([high, low])) % original.len()] = byte;
            }
            check(reader, &damaged);
        });
    }
    fuzz(2_000, 1_024, |input| check(reader, input));
}

macro_rules! targets {
    ($($name:ident: $reader:literal;)*) => {
        $(
            #[test]
            fn $name() {
                fuzz_reader($reader);
            }
        )*
    };
}

targets! {
    batches: "batches";
    unchecked_batches: "batches whatever their checksum";
    checkpoint: "checkpoint";
    legacy_file: "legacy file";
    segment_of_a_log: "segment of a log";
    quorum_state: "quorum-state";
    leader_epoch_checkpoint: "leader-epoch-checkpoint";
    partition_metadata: "partition.metadata";
    meta_properties: "meta.properties";
    properties: "properties";
}
