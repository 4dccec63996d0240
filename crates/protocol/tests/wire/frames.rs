//! Tests frame headers and size prefixes.

use std::assert_matches;

use bytes::{Bytes, BytesMut};
use protocol::message::{ApiKey, ApiVersionsResponse, Errors, Request, Response};
use protocol::wire::frame::{Frame, FrameLimit, RequestHeader, ResponseHeader};
use protocol::wire::{Api, DecodeError, EncodeError, Message, UnknownTaggedFields};
use records::TaggedFields;

fn request() -> Frame<RequestHeader> {
    Frame {
        header: RequestHeader {
            api: ApiKey::DescribeQuorum.into(),
            version: 2,
            correlation_id: 12,
            client_id: None,
            unknown_tagged_fields: TaggedFields::new(),
        },
        message: Message::Request(Request::DescribeQuorum),
        unknown_tagged_fields: UnknownTaggedFields::none(),
    }
}

#[test]
fn frames_are_reassembled_from_single_bytes() {
    let frame = request().encode().unwrap();
    let two_frames = [&frame[..], &frame[..]].concat();
    let limit = FrameLimit::default();
    let mut received = BytesMut::new();
    let mut frame_count = 0;
    for byte in two_frames {
        received.extend_from_slice(&[byte]);
        while let Some(payload) = limit.next_frame(&mut received).unwrap() {
            assert_eq!(payload, frame.slice(4..));
            assert_eq!(Frame::<RequestHeader>::decode(&payload).unwrap(), request());
            frame_count += 1;
        }
    }
    assert_eq!((frame_count, received.len()), (2, 0));
}

#[test]
fn an_oversized_frame_is_rejected_by_its_size_prefix() {
    let limit = FrameLimit(1000);
    assert_eq!(limit.check([0, 0, 3, 0xe8]), Ok(1000));
    let error = limit.check([0, 0, 3, 0xe9]).unwrap_err();
    assert_eq!(
        error.to_string(),
        "byte 0: expected a frame of at most 1000 bytes, found 1001"
    );
    let heap = allocation_counter::measure(|| {
        let mut received = BytesMut::from(&[0x7f, 0xff, 0xff, 0xff][..]);
        let result = FrameLimit::default().next_frame(&mut received);
        assert_matches!(result, Err(DecodeError::FrameSize { .. }));
    });
    assert!(heap.bytes_max < 200, "{} bytes", heap.bytes_max);
    assert!(matches!(
        limit.check([0xff; 4]),
        Err(DecodeError::FrameSize { found: -1, .. })
    ));
}

#[test]
fn unknown_tagged_fields_of_header_and_body_are_kept() {
    let mut frame = request();
    frame.header.client_id = Some("raft-client-1".to_owned());
    frame
        .header
        .unknown_tagged_fields
        .push(3, Bytes::from_static(b"three"));
    frame
        .unknown_tagged_fields
        .push("topics[0]", 4, Bytes::from_static(b"four"));
    let bytes = frame.encode().unwrap();
    assert_eq!(
        Frame::<RequestHeader>::decode(&bytes.slice(4..)).unwrap(),
        frame
    );
}

/// A client reads this header before it knows which API versions the server supports.
#[test]
fn the_header_of_api_versions_has_no_tagged_fields() {
    let api = Api::from(ApiKey::ApiVersions);
    let frame = Frame {
        header: ResponseHeader {
            correlation_id: 1,
            unknown_tagged_fields: TaggedFields::new(),
        },
        message: Message::Response(Response::ApiVersions(ApiVersionsResponse::failed(
            Errors::UNSUPPORTED_VERSION,
        ))),
        unknown_tagged_fields: UnknownTaggedFields::none(),
    };
    let bytes = frame.encode(4).unwrap();
    // Size, correlation id, error, no APIs, throttle time, no tagged fields.
    assert_eq!(
        bytes[..],
        [0, 0, 0, 12, 0, 0, 0, 1, 0, 35, 1, 0, 0, 0, 0, 0]
    );
    let decoded = Frame::<ResponseHeader>::decode(api, 4, &bytes.slice(4..));
    assert_eq!(decoded.unwrap(), frame);
}

#[test]
fn a_header_for_another_api_is_rejected() {
    let mut frame = request();
    frame.header.api = ApiKey::Vote.into();
    let error = frame.encode().unwrap_err();
    assert_eq!(
        error.to_string(),
        "the header announces VoteRequest, the message is DescribeQuorumRequest"
    );
    assert_matches!(error, EncodeError::OtherMessage { .. });
}

#[test]
fn header_errors_include_the_position() {
    let assert_error = |bytes, expected: &str| {
        let error = Frame::<RequestHeader>::decode(&Bytes::from_static(bytes));
        assert_eq!(error.unwrap_err().to_string(), expected);
    };
    assert_error(
        &[0, 3, 0, 12],
        "byte 0: expected the number of an API, found 3",
    );
    assert_error(&[0, 52, 0, 9], "Vote has no version 9");
    assert_error(
        &[0, 52, 0, 1, 0, 0],
        "byte 4: header.correlationId: expected 4 more bytes, found 2",
    );
    assert_error(
        &[0, 52, 0, 1, 0, 0, 0, 1, 0, 9, b'x'],
        "byte 10: header.clientId: expected 9 more bytes, found 1",
    );
    assert_error(
        &[0, 52, 0, 1, 0, 0, 0, 1, 0xff, 0xfe],
        "byte 8: header.clientId: expected a length of −1 or more, found -2",
    );
    // Positions in the message count from the start of the frame.
    assert_error(
        &[0, 52, 0, 1, 0, 0, 0, 1, 0xff, 0xff, 0, 0, 0, 0],
        "byte 12: VoteRequest.voterId: expected 4 more bytes, found 2",
    );
}
