//! Decodes invalid bytes. Decoding must not panic, memory use must stay in proportion to the input, and an error's
//! position must be within the input.

use std::assert_matches;
use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use protocol::message::ApiKey;
use protocol::wire::frame::{Frame, RequestHeader, ResponseHeader};
use protocol::wire::{self, Api, DecodeError, Kind, Message};

use crate::{recorded, strategies};

/// Maximum number of bytes that may be allocated for each input byte. Structs are larger than their encoding; the
/// smallest element, a listener of 5 bytes, has the highest ratio.
const MAX_ALLOCATION_PER_BYTE: u64 = 40;
/// Bytes that may be allocated regardless of the input size, for example for the text of an error.
const FIXED_OVERHEAD: u64 = 4096;

/// Decodes a message. Panics if the peak allocation exceeds the limit for an input of this size.
fn decode_checking_memory(kind: Kind, version: i16, bytes: &Bytes) -> Result<Message, DecodeError> {
    let mut result = None;
    let heap = allocation_counter::measure(|| result = Some(wire::decode(kind, version, bytes)));
    let limit = FIXED_OVERHEAD + MAX_ALLOCATION_PER_BYTE * bytes.len() as u64;
    assert!(
        heap.bytes_max <= limit,
        "{kind} {version}: {} bytes of memory for {} bytes: {bytes:?}",
        heap.bytes_max,
        bytes.len()
    );
    let result = result.expect("measure runs its argument");
    if let Some(position) = result.as_ref().err().and_then(DecodeError::position) {
        assert!(position <= bytes.len());
    }
    result
}

/// The longest message recorded from Kafka for each kind and version.
fn longest_samples() -> impl Iterator<Item = (Kind, i16, Bytes)> {
    let mut longest = BTreeMap::new();
    for sample in recorded::encoded() {
        let bytes = longest
            .entry((sample.kind, sample.version))
            .or_insert(&sample.bytes);
        if bytes.len() < sample.bytes.len() {
            *bytes = &sample.bytes;
        }
    }
    longest
        .into_iter()
        .map(|((kind, version), bytes)| (kind, version, bytes.clone()))
}

#[test]
fn the_allocation_counter_is_active() {
    let heap = allocation_counter::measure(|| drop(Vec::<u8>::with_capacity(100_000)));
    assert!(heap.bytes_max >= 100_000);
}

#[test]
fn truncated_messages_are_rejected() {
    for (kind, version, bytes) in longest_samples() {
        decode_checking_memory(kind, version, &bytes).unwrap();
        for len in 0..bytes.len() {
            let error = decode_checking_memory(kind, version, &bytes.slice(..len)).unwrap_err();
            // Either the input ends inside a field, or an array length exceeds the remaining bytes. Both are `UnexpectedEnd`.
            assert_matches!(
                error,
                DecodeError::Malformed(records::DecodeError::UnexpectedEnd { .. }),
                "{kind} {version} cut to {len}"
            );
        }
    }
}

#[test]
fn trailing_bytes_are_rejected() {
    for (kind, version, bytes) in longest_samples() {
        let longer = Bytes::from([&bytes[..], &[0]].concat());
        let error = decode_checking_memory(kind, version, &longer).unwrap_err();
        let DecodeError::Malformed(records::DecodeError::TrailingBytes {
            position, found, ..
        }) = error
        else {
            panic!("{kind} {version}: {error}");
        };
        assert_eq!((position, found), (bytes.len(), 1));
    }
}

#[test]
fn mutated_bytes_do_not_panic() {
    for (kind, version, bytes) in longest_samples() {
        for position in 0..bytes.len() {
            for value in [0, 1, 0x7f, 0x80, 0xff, bytes[position].wrapping_add(1)] {
                let mut mutated = bytes.to_vec();
                mutated[position] = value;
                // The changed bytes may still be a valid message.
                let _ = decode_checking_memory(kind, version, &mutated.into());
            }
        }
    }
}

/// Replaces each byte of a message in turn with a huge length, encoded as a varint, an `int32` or an `int16`.
#[test]
fn huge_lengths_do_not_allocate() {
    let lengths: [&[u8]; 5] = [
        &[0xff, 0xff, 0xff, 0xff, 0x0f],
        &[0xff, 0xff, 0xff, 0xff, 0xff, 0xff],
        &[0x80, 0x80, 0x80, 0x80, 0x04],
        &[0x7f, 0xff, 0xff, 0xff],
        &[0x7f, 0xff],
    ];
    for (kind, version, bytes) in longest_samples() {
        for position in 0..bytes.len() {
            for length in lengths {
                let crafted = [&bytes[..position], length, &bytes[position + 1..]].concat();
                let _ = decode_checking_memory(kind, version, &crafted.into());
            }
        }
    }
}

#[test]
fn random_bytes_do_not_panic() {
    for (kind, version) in strategies::kinds_and_versions() {
        let mut runner = TestRunner::new(ProptestConfig::with_cases(64));
        // Small values often make plausible lengths.
        let byte = prop_oneof![3 => 0..6_u8, 1 => any::<u8>()];
        let result = runner.run(&vec(byte, 0..200), |bytes| {
            let _ = decode_checking_memory(kind, version, &bytes.into());
            Ok(())
        });
        result.unwrap_or_else(|error| panic!("{kind} {version}: {error}"));
    }
}

/// The highest memory use per input byte: as many of the smallest elements as possible.
#[test]
fn many_small_elements_stay_within_the_memory_limit() {
    // `EndQuorumEpoch` version 1: no cluster id, no topics, 20000 empty listeners of five bytes.
    let mut bytes = vec![0, 1];
    bytes.extend([0xa1, 0x9c, 0x01]);
    bytes.extend([1, 1, 0, 0, 0].repeat(20_000));
    bytes.push(0);
    let api = Api::from(ApiKey::EndQuorumEpoch);
    let error = decode_checking_memory(api.request(), 1, &bytes.into()).unwrap_err();
    assert_eq!(
        error.to_string(),
        "EndQuorumEpochRequest.topics: expected one element, found 0"
    );
}

#[test]
fn random_frames_do_not_panic() {
    proptest!(ProptestConfig::with_cases(2_000), |(
        code in prop_oneof![Just(1_i16), Just(52), Just(55), Just(59), Just(80), any::<i16>()],
        version in -1..20_i16,
        rest in vec(any::<u8>(), 0..100),
    )| {
        let head = [code.to_be_bytes(), version.to_be_bytes()].concat();
        let bytes = Bytes::from([head, rest].concat());
        let _ = Frame::<RequestHeader>::decode(&bytes);
        if let Some(api) = protocol::wire::Api::from_code(code) {
            let _ = Frame::<ResponseHeader>::decode(api, version, &bytes);
        }
    });
}

#[test]
fn errors_include_the_position() {
    let api = Api::from(ApiKey::Vote);
    let assert_error = |bytes, expected: &str| {
        let error = decode_checking_memory(api.request(), 0, &Bytes::from_static(bytes));
        assert_eq!(error.unwrap_err().to_string(), expected);
    };
    assert_error(
        &[0, 2, 9, b'a', b'b', b'c'],
        "byte 3: VoteRequest.topics[0].topicName: expected 8 more bytes, found 3",
    );
    assert_error(
        &[0, 0xff, 0xff, 0xff, 0xff, 0x0f],
        "byte 6: VoteRequest.topics: expected 12884901882 more bytes, found 0",
    );
    assert_error(
        &[0, 0, 0],
        "byte 1: VoteRequest.topics: expected a value, found null",
    );
    assert_error(
        &[2, 0xff, 1, 0],
        "byte 1: VoteRequest.clusterId: expected UTF-8, found byte 0xff",
    );
    assert_error(
        &[0, 0x80, 0x80, 0x80, 0x80, 0x80, 1],
        "byte 1: VoteRequest.topics: expected a varint of at most 5 bytes, found a longer one",
    );
    assert_error(
        &[0, 1, 1, 9, 3, 0],
        "byte 5: VoteRequest.tagged fields: expected 3 more bytes, found 1",
    );
}
