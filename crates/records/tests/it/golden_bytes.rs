//! Checks the codec against fixed bytes: records that real Kafka servers and tools wrote, and hand-written edge cases.

use records::control::{
    ControlKind, ControlRecord, KRaftVersionFeature, KRaftVersionRecord, LeaderChangeMessage,
    LeaderChangeVoter, SnapshotFooterRecord, SnapshotHeaderRecord, Voter, VoterEndpoint,
    VotersRecord,
};
use records::metadata::{
    BeginTransactionRecord, EndTransactionRecord, FeatureLevelRecord, MetadataRecord, NoOpRecord,
    VersionedRecord,
};
use records::{DecodeError, Uuid};

use crate::common::{JsonWriter, hex};

fn assert_metadata_record(bytes: &[u8], record: impl Into<MetadataRecord>) {
    let record = VersionedRecord::new(0, record);
    assert_eq!(VersionedRecord::decode(bytes), Ok(record.clone()));
    let mut written = Vec::new();
    record.encode(&mut written).expect("writable");
    assert_eq!(written, bytes);
    assert_eq!(record.encoded_len(), Ok(bytes.len()));
}

fn assert_control_record(key_hex: &str, value_hex: &str, record: impl Into<ControlRecord>) {
    let (key, value) = (hex(key_hex), hex(value_hex));
    let record = record.into();
    assert_eq!(ControlRecord::decode(&key, &value).as_ref(), Ok(&record));
    let (mut written_key, mut written_value) = (Vec::new(), Vec::new());
    record.encode_key(&mut written_key);
    record.encode_value(&mut written_value).expect("writable");
    assert_eq!((written_key, written_value), (key, value));
}

fn voters_record() -> VotersRecord {
    let voter = Voter {
        voter_id: 1,
        voter_directory_id: Uuid::from_bytes(
            hex("8b5bc1fbe357459e93bd141d1c9ec7fa")
                .try_into()
                .expect("16 bytes"),
        ),
        endpoints: vec![VoterEndpoint {
            name: "CONTROLLER".into(),
            host: "127.0.0.1".into(),
            port: 19193,
            ..Default::default()
        }],
        kraft_version_feature: KRaftVersionFeature {
            min_supported_version: 0,
            max_supported_version: 1,
            ..Default::default()
        },
        ..Default::default()
    };
    VotersRecord {
        voters: vec![voter],
        ..Default::default()
    }
}

#[test]
fn bootstrap_records_match_kafkas_bytes() {
    let bytes = hex("01 0c 00 11 6d657461646174612e76657273696f6e 0015 00");
    assert_eq!(bytes.len(), 23);
    let name = "metadata.version".into();
    assert_metadata_record(
        &bytes,
        FeatureLevelRecord {
            name,
            feature_level: 21,
            ..Default::default()
        },
    );
    assert_metadata_record(&hex("01 14 00 00"), NoOpRecord::default());
    let begin = [&hex("01 17 00 01 00 12 12")[..], b"Bootstrap records"].concat();
    let name = Some("Bootstrap records".into());
    assert_metadata_record(
        &begin,
        BeginTransactionRecord {
            name,
            ..Default::default()
        },
    );
    assert_metadata_record(&hex("01 18 00 00"), EndTransactionRecord::default());
}

#[test]
fn snapshot_control_records_match_kafkas_bytes() {
    assert_control_record(
        "00000003",
        "0000 0000000000000000 00",
        SnapshotHeaderRecord::default(),
    );
    let last_contained_log_timestamp = 0x01a2_2911_7cbd;
    assert_control_record(
        "00000003",
        "0000 000001a229117cbd 00",
        SnapshotHeaderRecord {
            last_contained_log_timestamp,
            ..Default::default()
        },
    );
    assert_control_record("00000004", "0000 00", SnapshotFooterRecord::default());
    assert_control_record(
        "00000005",
        "0000 0001 00",
        KRaftVersionRecord {
            kraft_version: 1,
            ..Default::default()
        },
    );
    assert_control_record(
        "00000006",
        "0000 02 00000001 8b5bc1fbe357459e93bd141d1c9ec7fa 02 0b 434f4e54524f4c4c4552 \
             0a 3132372e302e302e31 4af9 00 0000 0001 00 00 00",
        voters_record(),
    );
}

#[test]
fn leader_changes_round_trip_in_both_versions() {
    let voter = |voter_directory_id| LeaderChangeVoter {
        voter_id: 1,
        voter_directory_id,
        ..Default::default()
    };
    assert_control_record(
        "00000002",
        "0000 00000001 02 00000001 00 02 00000001 00 00",
        LeaderChangeMessage {
            leader_id: 1,
            voters: vec![voter(Uuid::ZERO)],
            granting_voters: vec![voter(Uuid::ZERO)],
            ..Default::default()
        },
    );
    let directory = "00000000000000000000000000000001";
    assert_control_record(
        "00000002",
        &format!("0001 00000001 02 00000001 {directory} 00 01 00"),
        LeaderChangeMessage {
            version: 1,
            leader_id: 1,
            voters: vec![voter(Uuid::METADATA_TOPIC_ID)],
            ..Default::default()
        },
    );
}

#[test]
fn a_future_version_is_read_in_the_newest_layout() {
    let footer = SnapshotFooterRecord {
        version: 255,
        ..Default::default()
    };
    assert_control_record("00000004", "00ff 00", footer);
    let record = VersionedRecord::decode(&hex("01 14 7f 00")).expect("NoOp in version 127");
    assert_eq!(record, VersionedRecord::new(127, NoOpRecord::default()));
}

#[test]
fn unknown_control_records_are_kept() {
    for (key, value) in [
        ("00000000", ""),
        ("00000007", "0000"),
        ("00010003", "00"),
        ("0000000300", "00"),
    ] {
        let record = ControlRecord::decode(&hex(key), &hex(value)).expect("any type is kept");
        assert_eq!(record.type_name(), "Unknown");
        assert_eq!((record.kind(), record.version()), (None, None));
        assert_control_record(key, value, record);
    }
}

#[test]
fn keys_that_kafka_refuses_are_refused() {
    let error =
        ControlRecord::decode(&hex("ffff0003"), &hex("0000")).expect_err("negative version");
    assert_eq!(
        error.to_string(),
        "byte 0: version of a control record's key: expected 0 or more, found -1"
    );
    for truncated_key in ["", "00", "000000"] {
        assert!(
            ControlRecord::decode(&hex(truncated_key), &hex("0000")).is_err(),
            "{truncated_key}"
        );
    }
}

#[test]
fn visitors_see_kafkas_names() {
    let mut json = JsonWriter::default();
    ControlRecord::from(voters_record()).accept(&mut json);
    assert_eq!(
        json.text,
        r#"{"voters":[{"voterId":1,"voterDirectoryId":"i1vB--NXRZ6TvRQdHJ7H-g","endpoints":[{"name":"CONTROLLER","host":"127.0.0.1","port":19193}],"kRaftVersionFeature":{"minSupportedVersion":0,"maxSupportedVersion":1}}]}"#
    );
    assert_eq!(ControlKind::KRaftVoters.type_name(), "KRaftVoters");
}

#[test]
fn errors_include_position_and_expected_value() {
    let error = |bytes: &str| VersionedRecord::decode(&hex(bytes)).expect_err("not a record");
    assert_eq!(error("00 14 00 00"), DecodeError::FrameVersion { found: 0 });
    assert!(error("00 14 00 00").to_string().contains("2.8"));
    assert_eq!(error("02 14 00 00"), DecodeError::FrameVersion { found: 2 });
    assert_eq!(
        error("01 06 00 00"),
        DecodeError::UnknownRecordType {
            position: 1,
            found: 6
        }
    );
    assert_eq!(
        error("01 14 00 00 00"),
        DecodeError::TrailingBytes {
            position: 4,
            what: "NoOpRecord".to_owned(),
            found: 1
        }
    );
    let huge_count = error("01 03 00 00000000 00000000000000000000000000000001 ffffffff07");
    assert_eq!(
        huge_count,
        DecodeError::UnexpectedEnd {
            position: 28,
            what: "PartitionRecord.replicas".to_owned(),
            expected: 0x7fff_fffe * 4,
            found: 0
        }
    );
    assert_eq!(huge_count.position(), 28);
    assert_eq!(
        huge_count.expected(),
        "8589934584 more bytes of PartitionRecord.replicas"
    );
    assert_eq!(huge_count.found(), "0 bytes");
    let null_name = error("01 0c 00 00 0015 00");
    assert_eq!(
        null_name.to_string(),
        "byte 3: FeatureLevelRecord.name: expected a value, found null"
    );
    let not_utf8 = error("01 0c 00 03 41ff 0015 00");
    assert_eq!(
        not_utf8.to_string(),
        "byte 5: FeatureLevelRecord.name: expected UTF-8, found byte 0xff"
    );
    let overlong_varint = error("01 0c 00 ffffffffff");
    assert_eq!(overlong_varint.position(), 3);
    let later_tag = error(
        "01 00 00 00000001 00000000000000000000000000000000 0000000000000000 01 01 00 01 01 00 01 01",
    );
    assert!(later_tag.to_string().contains("logDirs"), "{later_tag}");
    let wrong_tagged_field_size = error("01 17 00 01 00 03 02 41 42");
    assert!(
        matches!(
            wrong_tagged_field_size,
            DecodeError::TrailingBytes { position: 8, .. }
        ),
        "{wrong_tagged_field_size}"
    );
}
