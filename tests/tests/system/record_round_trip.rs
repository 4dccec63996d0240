//! Decodes and re-encodes every record in the logs and checkpoints recorded from real Kafka. The bytes must be identical.

use std::io::Read as _;
use std::path::Path;

use bytes::Bytes;
use flate2::read::GzDecoder;
use raft_log::batch::read_batches;
use records::control::ControlRecord;
use records::metadata::VersionedRecord;
use tar::Archive;

/// Round-trips the records before the first damaged batch, if any (some recordings are damaged on purpose). Returns their count.
fn round_trip_file(name: &str, bytes: &Bytes) -> u64 {
    let mut count = 0;
    for batch in read_batches(name, bytes, 0).map_while(Result::ok) {
        for record in batch.records() {
            let record = record.unwrap_or_else(|error| panic!("{name}: {error}"));
            let value = record.value.as_deref().unwrap_or_default();
            let (mut encoded_key, mut encoded_value) = (Vec::new(), Vec::new());
            if batch.is_control() {
                let key = record.key.as_deref().unwrap_or_default();
                let control = ControlRecord::decode(key, value)
                    .unwrap_or_else(|error| panic!("{name}, offset {}: {error}", record.offset));
                assert!(
                    control.kind().is_some(),
                    "{name}: a control record of unknown type"
                );
                control.encode_key(&mut encoded_key);
                control
                    .encode_value(&mut encoded_value)
                    .expect("decoded records can be encoded");
                assert_eq!(encoded_key, key, "{name}, offset {}", record.offset);
            } else {
                let data = VersionedRecord::decode(value)
                    .unwrap_or_else(|error| panic!("{name}, offset {}: {error}", record.offset));
                data.encode(&mut encoded_value)
                    .expect("decoded records can be encoded");
            }
            assert_eq!(encoded_value, value, "{name}, offset {}", record.offset);
            count += 1;
        }
    }
    count
}

fn is_log_or_checkpoint(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    path.extension().is_some_and(|extension| extension == "log") || name.contains(".checkpoint")
}

fn round_trip_archive(archive: &Path) -> u64 {
    let file = std::fs::File::open(archive).expect("the archive exists");
    let mut count = 0;
    for entry in Archive::new(GzDecoder::new(file)).entries().expect("a tar") {
        let mut entry = entry.expect("a complete archive");
        let path = entry.path().expect("a readable name").into_owned();
        if entry.header().entry_type().is_file() && is_log_or_checkpoint(&path) {
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes).expect("a complete archive");
            let name = format!("{}: {}", archive.display(), path.display());
            count += round_trip_file(&name, &Bytes::from(bytes));
        }
    }
    count
}

#[test]
fn every_record_round_trips() {
    let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join("golden");
    let mut case_count = 0;
    let mut record_count = 0;
    for case in std::fs::read_dir(golden).expect("tests/golden").flatten() {
        let archive = case.path().join("input.tar.gz");
        if archive.is_file() {
            case_count += 1;
            record_count += round_trip_archive(&archive);
        }
    }
    assert!(
        case_count > 500 && record_count > 13_000,
        "{case_count} cases, {record_count} records"
    );
}
