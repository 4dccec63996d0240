//! Checks which fields a `Visitor` receives, with which names, and which of them are secret.

use bytes::Bytes;
use records::metadata::{
    BrokerRegistrationChangeRecord, ClientQuotaRecord, ConfigRecord, EntityData, MetadataRecord,
    NoOpRecord, PartitionChangeRecord, RecordKind, RegisterBrokerRecord, TopicRecord,
    UserScramCredentialRecord, VersionedRecord,
};
use records::{EncodeError, Exposure, Float64, TagProblem, TaggedFields, Uuid};

use crate::common::{JsonWriter, to_json};

fn secret_fields(record: impl Into<MetadataRecord>) -> Vec<&'static str> {
    let mut json = JsonWriter::default();
    record.into().accept(0, &mut json);
    json.secret_fields
}

#[test]
fn tagged_fields_are_visited_only_if_set() {
    let mut broker = RegisterBrokerRecord {
        broker_id: 11,
        rack: None,
        ..Default::default()
    };
    let zero = Uuid::ZERO;
    assert_eq!(
        to_json(1, broker.clone()),
        format!(
            r#"{{"brokerId":11,"incarnationId":"{zero}","brokerEpoch":0,"endPoints":[],"features":[],"rack":null,"fenced":true,"inControlledShutdown":false}}"#
        )
    );
    broker.cordoned_log_dirs = Some(Vec::new());
    assert!(
        to_json(4, broker.clone())
            .ends_with(r#""inControlledShutdown":false,"cordonedLogDirs":[]}"#)
    );
    assert!(!to_json(3, broker).contains("cordonedLogDirs"));
    let change = BrokerRegistrationChangeRecord {
        broker_id: 13,
        fenced: -1,
        ..Default::default()
    };
    assert_eq!(
        to_json(0, change),
        r#"{"brokerId":13,"brokerEpoch":0,"fenced":-1}"#
    );
    let change = PartitionChangeRecord {
        leader: 3,
        isr: Some(vec![3, 1]),
        ..Default::default()
    };
    assert!(to_json(0, change).ends_with(r#""isr":[3,1],"leader":3}"#));
}

#[test]
fn quota_json_matches_kafka() {
    let entity = |entity_type: &str, entity_name: Option<&str>| EntityData {
        entity_type: entity_type.into(),
        entity_name: entity_name.map(Into::into),
        ..Default::default()
    };
    let quota = ClientQuotaRecord {
        entity: vec![entity("client-id", Some("c1")), entity("user", None)],
        key: "producer_byte_rate".into(),
        value: Float64::from(512.0),
        ..Default::default()
    };
    assert_eq!(
        to_json(0, quota),
        r#"{"entity":[{"entityType":"client-id","entityName":"c1"},{"entityType":"user","entityName":null}],"key":"producer_byte_rate","value":512.0,"remove":false}"#
    );
}

#[test]
fn credentials_are_secret() {
    let scram = UserScramCredentialRecord {
        name: "alice".into(),
        salt: Bytes::from_static(b"salt"),
        ..Default::default()
    };
    assert_eq!(secret_fields(scram), ["salt", "storedKey", "serverKey"]);
    assert_eq!(secret_fields(ConfigRecord::default()), ["value"]);
}

#[test]
fn only_config_and_scram_records_hold_secrets() {
    let records_with_secrets: Vec<&str> = RecordKind::ALL
        .iter()
        .filter(|kind| {
            kind.schema()
                .fields
                .iter()
                .any(|field| field.exposure != Exposure::Public)
        })
        .map(|kind| kind.name())
        .collect();
    assert_eq!(
        records_with_secrets,
        ["ConfigRecord", "UserScramCredentialRecord"]
    );
}

#[test]
fn unknown_tags_must_ascend_and_not_collide_with_schema_tags() {
    let encode_with_tags = |tags: &[u32]| {
        let mut unknown_tagged_fields = TaggedFields::new();
        for tag in tags {
            unknown_tagged_fields.push(*tag, Bytes::from_static(b"?"));
        }
        let record = RegisterBrokerRecord {
            unknown_tagged_fields,
            ..Default::default()
        };
        let mut out = Vec::new();
        VersionedRecord::new(0, record)
            .encode(&mut out)
            .map(|()| out)
    };
    let tag_error = |tag, problem| {
        Err(EncodeError::UnknownTag {
            record: "RegisterBrokerRecord",
            tag,
            problem,
        })
    };
    assert!(
        encode_with_tags(&[2, 3, 900])
            .is_ok_and(|bytes| bytes.ends_with(b"\x03\x02\x01?\x03\x01?\x84\x07\x01?"))
    );
    assert_eq!(encode_with_tags(&[3, 2]), tag_error(2, TagProblem::Order));
    assert_eq!(encode_with_tags(&[2, 2]), tag_error(2, TagProblem::Order));
    // Only a later version defines tag 1. It is still rejected, because decoding it in version 0 would fail.
    assert_eq!(encode_with_tags(&[1]), tag_error(1, TagProblem::Known));
}

#[test]
fn encoding_errors_report_their_cause() {
    let mut out = Vec::new();
    let topic = TopicRecord {
        name: "x".repeat(32_768),
        ..Default::default()
    };
    assert_eq!(
        VersionedRecord::new(0, topic).encode(&mut out),
        Err(EncodeError::StringTooLong {
            field: "name",
            len: 32_768
        })
    );
    let negative = VersionedRecord::new(-1, NoOpRecord::default());
    assert_eq!(
        negative.encode(&mut out),
        Err(EncodeError::NegativeVersion {
            record: "NoOpRecord",
            version: -1
        })
    );
    let log_dirs = vec![Uuid::METADATA_TOPIC_ID];
    let broker = RegisterBrokerRecord {
        log_dirs,
        ..Default::default()
    };
    let error = VersionedRecord::new(2, broker)
        .encode(&mut out)
        .expect_err("no log dirs in version 2");
    assert_eq!(
        error.to_string(),
        "RegisterBrokerRecord: field logDirs exists since version 3; version 2 cannot carry a non-default value"
    );
    assert!(out.is_empty());
}
