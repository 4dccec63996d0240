//! Decodes and re-encodes every record in the logs and checkpoints recorded from real Kafka. The bytes must be identical.

use std::path::Path;

use bytes::Bytes;
use kraftsim_tests::kafka_files::read_archive;
use kraftsim_tests::repository::{files, golden};
use raft_log::batch::read_batches;
use records::control::ControlRecord;
use records::metadata::VersionedRecord;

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

#[test]
fn every_record_round_trips() {
    let archives = files(&golden(), &["input.tar.gz"]);
    let (case_count, mut record_count) = (archives.len(), 0);
    for archive in archives {
        for (path, bytes) in read_archive(&archive) {
            if is_log_or_checkpoint(Path::new(&path)) {
                record_count += round_trip_file(&format!("{}: {path}", archive.display()), &bytes);
            }
        }
    }
    assert!(
        case_count > 500 && record_count > 13_000,
        "{case_count} cases, {record_count} records"
    );
}
