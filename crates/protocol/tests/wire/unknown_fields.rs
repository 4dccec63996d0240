//! Tagged fields of newer schemas: they are returned separately, and are written again in the same structs.

use bytes::Bytes;
use protocol::message::{ApiKey, Request};
use protocol::wire::{self, Api, EncodeError, Message, UnknownTaggedFields};

use crate::recorded;

fn follower_fetch(version: i16) -> Bytes {
    let label = format!("FetchRequest {version} \"follower\"");
    let fetch = recorded::encoded().find(|sample| sample.label == label);
    fetch.unwrap().bytes.clone()
}

fn recorded_vote_request() -> (Message, i16) {
    (recorded::newest_message("VoteRequest", "candidate"), 2)
}

#[test]
fn unknown_fields_keep_their_paths() {
    let mut struct_count = 0;
    for sample in recorded::encoded() {
        let (_, unknown) = sample.decode();
        // The recording gave the n-th struct of a sample the unknown tags 100 + n and 16384 + n.
        let mut tags = Vec::new();
        for (_, fields) in unknown.iter() {
            let fields = fields.as_slice();
            assert_eq!(fields[0].data, Bytes::from_static(&[0, 0xff]));
            assert_eq!(fields[1].tag, fields[0].tag - 100 + 16384);
            tags.push(fields[0].tag);
            struct_count += 1;
        }
        tags.sort_unstable();
        let expected: Vec<u32> = (100..).take(tags.len()).collect();
        assert_eq!(tags, expected, "{}", sample.label);
    }
    assert!(struct_count > 60, "only {struct_count} structs");
}

#[test]
fn an_unknown_field_in_a_nested_struct_round_trips() {
    let (message, version) = recorded_vote_request();
    let mut unknown = UnknownTaggedFields::none();
    unknown.push("topics[0].partitions[0]", 7, Bytes::from_static(b"seven"));
    let bytes = wire::encode_with_unknown_tags(&message, version, &unknown).unwrap();
    assert_eq!(
        wire::decode_with_unknown_tags(message.kind(), version, &bytes),
        Ok((message, unknown))
    );
}

/// Kafka rejects a tag that its schema defines only for later versions, and so do we.
#[test]
fn a_tag_of_a_later_version_is_rejected() {
    let bytes = follower_fetch(18);
    let kind = Api::from(ApiKey::Fetch).request();
    let Message::Request(Request::Fetch(decoded)) = wire::decode(kind, 18, &bytes).unwrap() else {
        panic!("a fetch request");
    };
    assert_eq!(decoded.high_watermark, 40);
    let error = wire::decode(kind, 17, &bytes).unwrap_err();
    let text = error.to_string();
    assert!(
        text.ends_with(
            "FetchRequest.topics[0].partitions[0].highWatermark: expected a tag that this version has, found tag 1"
        ),
        "{text}"
    );
}

#[test]
fn misplaced_tags_are_rejected() {
    let (message, version) = recorded_vote_request();
    let rejection = |message: &Message, version, fields: &[(&str, u32)]| {
        let mut unknown = UnknownTaggedFields::none();
        for (struct_path, tag) in fields {
            unknown.push(struct_path, *tag, Bytes::new());
        }
        match wire::encode_with_unknown_tags(message, version, &unknown) {
            Err(EncodeError::UnknownTag { reason, .. }) => reason,
            other => panic!("{other:?}"),
        }
    };
    let no_such_struct = "no such struct with tagged fields";
    for path in ["topics[1]", "topics[0].topicName"] {
        assert_eq!(rejection(&message, version, &[(path, 5)]), no_such_struct);
    }
    for fields in [[("", 5), ("", 5)], [("", 6), ("", 5)]] {
        assert_eq!(rejection(&message, version, &fields), "tags must ascend");
    }

    let bytes = follower_fetch(17);
    let fetch = wire::decode(Api::from(ApiKey::Fetch).request(), 17, &bytes).unwrap();
    let tag_in_schema = "the schema has a field of this tag";
    let partition = "topics[0].partitions[0]";
    assert_eq!(rejection(&fetch, 17, &[(partition, 1)]), tag_in_schema);
    assert_eq!(
        rejection(&fetch, 11, &[("", 9)]),
        no_such_struct,
        "no tagged fields before 12"
    );
}
