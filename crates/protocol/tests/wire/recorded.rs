//! Tests the codec against bytes that Kafka's generated classes wrote, in every API version of five releases. To record them again:
//!
//! ```text
//! cd crates/protocol/tests/fixtures/wire
//! ../../../../../oracle/kafka-oracle wire samples.jsonl 3.9.2 4.0.2 4.1.2 4.3.1 4.4.0 > recorded.jsonl
//! ```

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use protocol::wire::frame::{Frame, RequestHeader, ResponseHeader};
use protocol::wire::{self, Api, EncodeError, Kind, Message, Side};
use records::TaggedFields;
use releases::Release;
use serde_json::Value;

use crate::json;

/// One line of `recorded.jsonl`: a named message in one API version.
pub(crate) struct Sample {
    pub kind: Kind,
    pub version: i16,
    pub name: String,
    pub releases: Vec<String>,
    /// The header, the message and Kafka's JSON; or Kafka's error if the version cannot represent the message.
    pub encoded: Result<(Bytes, Bytes, Value), String>,
}

impl Sample {
    pub(crate) fn label(&self) -> String {
        format!("{} {} \"{}\"", self.kind, self.version, self.name)
    }
}

pub(crate) fn all() -> Vec<Sample> {
    let lines = include_str!("../fixtures/wire/recorded.jsonl").lines();
    lines.map(parse_sample).collect()
}

pub(crate) fn encoded_samples() -> impl Iterator<Item = (Sample, Bytes)> {
    all().into_iter().filter_map(|sample| {
        let bytes = sample.encoded.as_ref().ok()?.1.clone();
        Some((sample, bytes))
    })
}

fn parse_sample(line: &str) -> Sample {
    let line: Value = serde_json::from_str(line).unwrap();
    let text = |field: &str| line[field].as_str().unwrap_or_else(|| panic!("{field}"));
    let api = Api::all().find(|api| api.name() == text("api")).unwrap();
    let kind = match text("side") {
        "request" => api.request(),
        _ => api.response(),
    };
    let encoded = match line["refused"].as_str() {
        Some(reason) => Err(reason.to_owned()),
        None => Ok((
            unhex(text("header")),
            unhex(text("bytes")),
            line["json"].clone(),
        )),
    };
    let releases = line["releases"].as_array().unwrap().iter();
    Sample {
        kind,
        version: line["version"].as_i64().unwrap() as i16,
        name: text("name").to_owned(),
        releases: releases.map(|r| r.as_str().unwrap().to_owned()).collect(),
        encoded,
    }
}

fn unhex(text: &str) -> Bytes {
    let digits = text.as_bytes().chunks(2);
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
    digits.map(byte).collect()
}

#[test]
fn recorded_bytes_round_trip() {
    let mut count = 0;
    for (sample, bytes) in encoded_samples() {
        let label = sample.label();
        let (message, unknown) =
            wire::decode_with_unknown_tags(sample.kind, sample.version, &bytes)
                .unwrap_or_else(|error| panic!("{label}: {error}"));
        assert_eq!(message.kind(), sample.kind, "{label}");
        assert_eq!(
            unknown.is_empty(),
            !sample.name.contains("unknown tagged fields")
                || sample.kind.api.name() == "Fetch" && sample.version < 12,
            "{label}"
        );
        let reencoded = wire::encode_with_unknown_tags(&message, sample.version, &unknown)
            .unwrap_or_else(|error| panic!("{label}: {error}"));
        assert_eq!(&reencoded[..], &bytes[..], "{label}");
        count += 1;
    }
    assert!(count > 300, "only {count} messages were compared");
}

#[test]
fn field_names_and_values_match_kafka_json() {
    for sample in all() {
        if let Ok((_, bytes, kafka_json)) = &sample.encoded {
            let actual = json::from_wire(sample.kind, sample.version, bytes);
            assert_eq!(
                &normalize_vote_fields(kafka_json),
                &actual,
                "{}",
                sample.label()
            );
        }
    }
}

/// Renames the `candidate…` fields of a Kafka 3.9 vote request to their later names, `replica…`. The bytes are the same.
fn normalize_vote_fields(json: &Value) -> Value {
    let text = json.to_string();
    let text = text.replace("candidateEpoch", "replicaEpoch");
    let is_end_quorum_epoch = text.contains("preferredCandidates");
    let text = if is_end_quorum_epoch {
        text
    } else {
        text.replace("candidateDirectoryId", "replicaDirectoryId")
            .replace("candidateId", "replicaId")
    };
    serde_json::from_str(&text).unwrap()
}

#[test]
fn headers_match_the_recorded_bytes() {
    for sample in all() {
        let Ok((header, bytes, _)) = &sample.encoded else {
            continue;
        };
        let (api, version, label) = (sample.kind.api, sample.version, sample.label());
        let (message, unknown_tagged_fields) =
            wire::decode_with_unknown_tags(sample.kind, version, bytes).unwrap();
        let size = (header.len() + bytes.len()) as i32;
        let expected_frame = [&size.to_be_bytes()[..], header, bytes].concat();
        let payload = Bytes::copy_from_slice(&expected_frame[4..]);
        let (encoded, round_trips) = match sample.kind.side {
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
                (frame.encode().unwrap(), decoded == frame)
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
                (frame.encode(version).unwrap(), decoded == frame)
            }
        };
        assert_eq!(&encoded[..], &expected_frame[..], "{label}");
        assert!(round_trips, "{label}: read another frame");
    }
}

/// If Kafka refuses to write a message in a version, the encoder here must refuse it too. One exception: an endpoint
/// in a response of version 0 is omitted, because Kafka's Raft client omits it before encoding (`4.4:raft/…/RaftUtil.java`).
#[test]
fn unrepresentable_values_are_rejected() {
    let newest_by_sample = newest_messages();
    let mut rejection_count = 0;
    for sample in all() {
        let Err(reason) = &sample.encoded else {
            continue;
        };
        let message = &newest_by_sample[&(sample.kind, sample.name.clone())].1;
        let result = wire::encode(message, sample.version);
        if reason.contains("nodeEndpoints") {
            result.unwrap();
        } else {
            assert!(
                matches!(result, Err(EncodeError::Unsupported(_))),
                "{}: {result:?}",
                sample.label()
            );
            rejection_count += 1;
        }
    }
    assert_eq!(rejection_count, 3);
}

/// Maps each sample's kind and name to its newest version and the message decoded in that version.
fn newest_messages() -> BTreeMap<(Kind, String), (i16, Message)> {
    let mut newest_by_sample = BTreeMap::new();
    for (sample, bytes) in encoded_samples() {
        let message = wire::decode(sample.kind, sample.version, &bytes).unwrap();
        let entry = newest_by_sample.entry((sample.kind, sample.name));
        let entry = entry.or_insert_with(|| (sample.version, message.clone()));
        if entry.0 < sample.version {
            *entry = (sample.version, message);
        }
    }
    newest_by_sample
}

/// A message decoded from its newest version and encoded in an older one must give the bytes that Kafka wrote in that older version.
#[test]
fn an_older_version_is_written_as_kafka_writes_it() {
    let newest_by_sample = newest_messages();
    let mut count = 0;
    for (sample, bytes) in encoded_samples() {
        let (_, message) = &newest_by_sample[&(sample.kind, sample.name.clone())];
        // These two samples set a field that older releases do not define and so omit. Our encoder rejects that field instead.
        let is_omitted = ["prospective", "acknowledged when appended"].contains(&&sample.name[..])
            && !sample.releases.contains(&"4.4.0".to_owned());
        if is_omitted || sample.name.contains("unknown") {
            continue;
        }
        let actual = wire::encode(message, sample.version)
            .unwrap_or_else(|error| panic!("{}: {error}", sample.label()));
        // Kafka encoded this sample with minimum level 1, but a server omits a feature whose minimum level is 0 (KAFKA-17492).
        if sample.name == "kraft.version from 0" && sample.version == 3 {
            assert_eq!(actual[..], [0, 0, 1, 0, 0, 0, 0, 0]);
            continue;
        }
        assert_eq!(&actual[..], &bytes[..], "{}", sample.label());
        count += 1;
    }
    assert!(count > 200, "only {count} messages were compared");
}

/// The recording must contain exactly the versions that the releases support.
#[test]
fn releases_support_the_recorded_versions() {
    let mut supported: BTreeMap<(String, Api), BTreeSet<i16>> = BTreeMap::new();
    for sample in all() {
        for release in sample.releases {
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
