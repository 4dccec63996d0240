//! Decodes sample records from the logs of real servers, and compares them with the JSON that Kafka's own tool printed.
//!
//! `fixtures/recorded.tsv` has these columns: the source of the sample, the key in hex (`-` for a metadata record), the value in
//! hex, the type, the version, and the JSON. The JSON is the tool's output, with ids, ports and timestamps filled in from the bytes.

use records::control::ControlRecord;
use records::metadata::VersionedRecord;

use crate::common::{JsonWriter, hex};

#[test]
fn recorded_records_read_as_kafka_printed_them() {
    let (mut metadata_count, mut control_count) = (0, 0);
    for line in include_str!("../fixtures/recorded.tsv").lines().skip(1) {
        let cells: Vec<&str> = line.split('\t').collect();
        let [_, key, value, type_name, version, expected_json] = cells[..] else {
            panic!("ragged row {line}");
        };
        let (value, version) = (hex(value), version.parse().expect(line));
        let (mut json, mut encoded) = (JsonWriter::default(), Vec::new());
        if key == "-" {
            let record = VersionedRecord::decode(&value).expect(line);
            assert_eq!(
                (record.record.type_name(), record.version),
                (type_name, version)
            );
            record.accept(&mut json);
            record.encode(&mut encoded).expect(line);
            metadata_count += 1;
        } else {
            let record = ControlRecord::decode(&hex(key), &value).expect(line);
            assert_eq!(
                (record.type_name(), record.version()),
                (type_name, Some(version))
            );
            record.accept(&mut json);
            let mut encoded_key = Vec::new();
            record.encode_key(&mut encoded_key);
            assert_eq!(encoded_key, hex(key), "{line}");
            record.encode_value(&mut encoded).expect(line);
            control_count += 1;
        }
        assert_eq!(json.text, expected_json, "{type_name}");
        assert_eq!(encoded, value, "{line}");
    }
    assert_eq!((metadata_count, control_count), (71, 3));
}
