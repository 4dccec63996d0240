//! Tests the codec against bytes that Kafka's generated classes wrote, in every API version of five releases. To record them again:
//!
//! ```text
//! cd crates/protocol/tests/fixtures/wire
//! ../../../../../oracle/kafka-oracle wire samples.jsonl 3.9.2 4.0.2 4.1.2 4.3.1 4.4.0 > recorded.jsonl
//! ```

use std::assert_matches;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use bytes::Bytes;
use protocol::wire::frame::{Frame, RequestHeader, ResponseHeader};
use protocol::wire::{self, Api, EncodeError, Kind, Message, Side, UnknownTaggedFields};
use records::TaggedFields;
use releases::Release;
use serde_json::Value;

use crate::json;

/// One line of `recorded.jsonl`: a named message in one API version.
pub(crate) struct Sample {
    pub kind: Kind,
    pub version: i16,
    pub name: String,
    releases: Vec<String>,
    pub label: String,
    /// Kafka's error if the version cannot represent the message. The header and the message are then empty.
    refusal: Option<String>,
    header: Bytes,
    pub bytes: Bytes,
    json: Value,
}

impl Sample {
    /// The header and the message, without a size prefix.
    pub(crate) fn frame(&self) -> Bytes {
        [&self.header[..], &self.bytes[..]].concat().into()
    }

    pub(crate) fn decode(&self) -> (Message, UnknownTaggedFields) {
        wire::decode_with_unknown_tags(self.kind, self.version, &self.bytes).expect(&self.label)
    }
}

static SAMPLES: LazyLock<Vec<Sample>> = LazyLock::new(|| {
    let lines = include_str!("../fixtures/wire/recorded.jsonl").lines();
    lines.map(parse_sample).collect()
});

/// The samples that Kafka could write.
pub(crate) fn encoded() -> impl Iterator<Item = &'static Sample> {
    SAMPLES.iter().filter(|sample| sample.refusal.is_none())
}

/// Decodes the newest recorded version of the sample `name`.
pub(crate) fn newest_message(kind: &str, name: &str) -> Message {
    let samples = encoded().filter(|sample| sample.kind.name() == kind && sample.name == name);
    let newest = samples.max_by_key(|sample| sample.version).expect(name);
    wire::decode(newest.kind, newest.version, &newest.bytes).unwrap()
}

fn parse_sample(line: &str) -> Sample {
    let line: Value = serde_json::from_str(line).unwrap();
    let text = |field: &str| line[field].as_str().unwrap_or_default();
    let api = Api::all().find(|api| api.name() == text("api")).unwrap();
    let kind = match text("side") {
        "request" => api.request(),
        _ => api.response(),
    };
    let (version, name) = (line["version"].as_i64().unwrap() as i16, text("name"));
    Sample {
        kind,
        version,
        name: name.to_owned(),
        releases: serde_json::from_value(line["releases"].clone()).unwrap(),
        label: format!("{kind} {version} \"{name}\""),
        refusal: line["refused"].as_str().map(str::to_owned),
        header: unhex(text("header")),
        bytes: unhex(text("bytes")),
        json: line["json"].clone(),
    }
}

fn unhex(text: &str) -> Bytes {
    let digits = text.as_bytes().chunks(2);
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
    digits.map(byte).collect()
}

#[test]
fn recorded_bytes_round_trip() {
    assert!(encoded().count() > 300);
    for sample in encoded() {
        let label = &sample.label;
        let (message, unknown) = sample.decode();
        assert_eq!(message.kind(), sample.kind, "{label}");
        assert_eq!(
            unknown.is_empty(),
            !sample.name.contains("unknown tagged fields")
                || sample.kind.api.name() == "Fetch" && sample.version < 12,
            "{label}"
        );
        let reencoded = wire::encode_with_unknown_tags(&message, sample.version, &unknown);
        assert_eq!(reencoded.as_ref(), Ok(&sample.bytes), "{label}");
    }
}

#[test]
fn field_names_and_values_match_kafka_json() {
    for sample in encoded() {
        let actual = json::from_wire(sample.kind, sample.version, &sample.bytes);
        assert_eq!(
            normalize_vote_fields(&sample.json),
            actual,
            "{}",
            sample.label
        );
    }
}

/// Renames the `candidate…` fields of a Kafka 3.9 vote request to their later names, `replica…`. The bytes are the same.
fn normalize_vote_fields(json: &Value) -> Value {
    let mut text = json.to_string().replace("candidateEpoch", "replicaEpoch");
    let is_end_quorum_epoch = text.contains("preferredCandidates");
    if !is_end_quorum_epoch {
        text = text
            .replace("candidateDirectoryId", "replicaDirectoryId")
            .replace("candidateId", "replicaId");
    }
    serde_json::from_str(&text).unwrap()
}

#[test]
fn headers_match_the_recorded_bytes() {
    for sample in encoded() {
        let (api, version, label) = (sample.kind.api, sample.version, &sample.label);
        let (message, unknown_tagged_fields) = sample.decode();
        let payload = sample.frame();
        let written = match sample.kind.side {
            Side::Request => {
                let frame = Frame {
                    header: RequestHeader {
                        api,
                        version,
                        correlation_id: 7,
                        client_id: Some("raft-client-1".to_owned()),
                        unknown_tagged_fields: TaggedFields::new(),
                    },
                    message,
                    unknown_tagged_fields,
                };
                let decoded = Frame::<RequestHeader>::decode(&payload).unwrap();
                assert_eq!(decoded, frame, "{label}");
                frame.encode()
            }
            Side::Response => {
                let frame = Frame {
                    header: ResponseHeader {
                        correlation_id: 7,
                        unknown_tagged_fields: TaggedFields::new(),
                    },
                    message,
                    unknown_tagged_fields,
                };
                let decoded = Frame::<ResponseHeader>::decode(api, version, &payload).unwrap();
                assert_eq!(decoded, frame, "{label}");
                frame.encode(version)
            }
        };
        let size = (payload.len() as i32).to_be_bytes();
        assert_eq!(
            written.unwrap(),
            [&size[..], &payload[..]].concat(),
            "{label}"
        );
    }
}

/// If Kafka refuses to write a message in a version, the encoder here must refuse it too. One exception: an endpoint
/// in a response of version 0 is omitted, because Kafka's Raft client omits it before encoding (`4.4:raft/…/RaftUtil.java`).
#[test]
fn unrepresentable_values_are_rejected() {
    let mut rejection_count = 0;
    for sample in SAMPLES.iter() {
        let Some(reason) = &sample.refusal else {
            continue;
        };
        let message = newest_message(sample.kind.name(), &sample.name);
        let result = wire::encode(&message, sample.version);
        if reason.contains("nodeEndpoints") {
            result.unwrap();
        } else {
            assert_matches!(result, Err(EncodeError::Unsupported(_)), "{}", sample.label);
            rejection_count += 1;
        }
    }
    assert_eq!(rejection_count, 3);
}

/// A message decoded from its newest version and encoded in an older one must give the bytes that Kafka wrote in that older version.
#[test]
fn an_older_version_is_written_as_kafka_writes_it() {
    let mut count = 0;
    for sample in encoded() {
        // These two samples set a field that older releases do not define and so omit. Our encoder rejects that field instead.
        let is_omitted = ["prospective", "acknowledged when appended"].contains(&&sample.name[..])
            && !sample.releases.contains(&"4.4.0".to_owned());
        if is_omitted || sample.name.contains("unknown") {
            continue;
        }
        let message = newest_message(sample.kind.name(), &sample.name);
        let actual = wire::encode(&message, sample.version).expect(&sample.label);
        // Kafka encoded this sample with minimum level 1, but a server omits a feature whose minimum level is 0 (KAFKA-17492).
        if sample.name == "kraft.version from 0" && sample.version == 3 {
            assert_eq!(actual[..], [0, 0, 1, 0, 0, 0, 0, 0]);
            continue;
        }
        assert_eq!(actual, sample.bytes, "{}", sample.label);
        count += 1;
    }
    assert!(count > 200, "only {count} messages were compared");
}

/// The recording must contain exactly the versions that the releases support.
#[test]
fn releases_support_the_recorded_versions() {
    let mut supported: BTreeMap<_, BTreeSet<i16>> = BTreeMap::new();
    for sample in SAMPLES.iter() {
        for release in &sample.releases {
            let versions = supported.entry((release, sample.kind.api)).or_default();
            versions.insert(sample.version);
        }
    }
    assert_eq!(supported.len(), 5 * 11); // 5 releases with 11 APIs each
    for ((release, api), versions) in supported {
        let rules = release.parse::<Release>().unwrap().rules();
        let range = rules.raft.api_versions.versions(api.code()).unwrap();
        assert_eq!(versions, range.collect(), "{release} {api}");
    }
}
