//! Decodes sample records from the logs of real servers, and compares them with the JSON that Kafka's own tool printed.
//!
//! `fixtures/recorded.tsv` has these columns: the source of the sample, the key in hex (`-` for a metadata record), the value in
//! hex, the type, the version, and the JSON. The JSON is the tool's output, with ids, ports and timestamps filled in from the bytes.

use records::control::ControlRecord;
use records::metadata::VersionedRecord;

use crate::common::{JsonWriter, hex};

const FIXTURE: &str = include_str!("../fixtures/recorded.tsv");

struct FixtureRow<'a> {
    key: Option<Vec<u8>>,
    value: Vec<u8>,
    type_name: &'a str,
    version: i16,
    json: &'a str,
}

fn fixture_rows() -> Vec<FixtureRow<'static>> {
    let parse = |line: &'static str| {
        let cells: Vec<&str> = line.split('\t').collect();
        let [_, key, value, type_name, version, json] = cells[..] else {
            panic!("ragged row {line}");
        };
        let key = (key != "-").then(|| hex(key));
        let version = version.parse().expect("a version is a number");
        FixtureRow {
            key,
            value: hex(value),
            type_name,
            version,
            json,
        }
    };
    FIXTURE.lines().skip(1).map(parse).collect()
}

#[test]
fn recorded_metadata_records_read_as_kafka_printed_them() {
    let mut count = 0;
    for row in fixture_rows().iter().filter(|row| row.key.is_none()) {
        let record = VersionedRecord::decode(&row.value).expect(row.json);
        assert_eq!(
            (record.record.type_name(), record.version),
            (row.type_name, row.version)
        );
        let mut json = JsonWriter::default();
        record.accept(&mut json);
        assert_eq!(json.text, row.json, "{}", row.type_name);
        let mut encoded = Vec::new();
        record.encode(&mut encoded).expect(row.json);
        assert_eq!(encoded, row.value, "{}", row.json);
        count += 1;
    }
    assert_eq!(count, 71);
}

#[test]
fn recorded_control_records_read_as_kafka_printed_them() {
    let mut count = 0;
    for row in fixture_rows() {
        let Some(key) = row.key else { continue };
        let record = ControlRecord::decode(&key, &row.value).expect(row.json);
        assert_eq!(
            (record.type_name(), record.version()),
            (row.type_name, Some(row.version))
        );
        let mut json = JsonWriter::default();
        record.accept(&mut json);
        assert_eq!(json.text, row.json, "{}", row.type_name);
        let (mut encoded_key, mut encoded_value) = (Vec::new(), Vec::new());
        record.encode_key(&mut encoded_key);
        record.encode_value(&mut encoded_value).expect(row.json);
        assert_eq!(
            (encoded_key, encoded_value),
            (key, row.value),
            "{}",
            row.json
        );
        count += 1;
    }
    assert_eq!(count, 3);
}
