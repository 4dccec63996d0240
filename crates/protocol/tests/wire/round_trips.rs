//! Encodes and decodes random messages in every version. The result must be equal to the original, except for fields
//! that the version does not have.

use std::assert_matches;
use std::collections::BTreeSet;

use proptest::prelude::*;
use protocol::message::{ApiVersionsResponse, Errors, Request, Response};
use protocol::wire::{self, EncodeError, Message};
use protocol::{Endpoints, SupportedVersionRange};
use records::{ReplicaKey, Uuid};
use releases::Release;

use crate::reference_codec::{is_supported_by_reference, reference_codec};
use crate::{strategies, versions};

/// Resets the fields that `version` lacks, according to `tests/kafka-recordings/tables/kraft_rpcs.tsv`.
fn downgrade_request(request: &mut Request, version: i16) {
    match request {
        Request::Vote(vote) if version < 1 => {
            vote.voter_id = -1;
            vote.replica_directory_id = Uuid::ZERO;
            vote.voter_directory_id = Uuid::ZERO;
        }
        Request::BeginQuorumEpoch(begin) if version < 1 => {
            begin.voter_id = -1;
            begin.voter_directory_id = Uuid::ZERO;
            begin.leader_endpoints = Endpoints::empty();
        }
        Request::EndQuorumEpoch(end) if version < 1 => {
            for key in &mut end.preferred_candidates {
                *key = ReplicaKey::of_node(key.id);
            }
            end.leader_endpoints = Endpoints::empty();
        }
        Request::Fetch(fetch) => {
            if version < 18 {
                fetch.high_watermark = i64::MAX;
            }
            if version < 17 {
                fetch.replica_directory_id = Uuid::ZERO;
            }
            if version < 12 {
                fetch.cluster_id = None;
                fetch.last_fetched_epoch = -1;
            }
            if version < 9 {
                fetch.current_leader_epoch = -1;
            }
            if version < 3 {
                fetch.max_bytes = i32::MAX;
            }
        }
        Request::FetchSnapshot(fetch) if version < 1 => fetch.replica_directory_id = Uuid::ZERO,
        _ => {}
    }
}

fn downgrade_response(response: &mut Response, version: i16) {
    match response {
        Response::Vote(vote) if version < 1 => vote.node_endpoint = None,
        Response::BeginQuorumEpoch(body) | Response::EndQuorumEpoch(body) if version < 1 => {
            body.node_endpoint = None;
        }
        Response::FetchSnapshot(fetch) if version < 1 => fetch.node_endpoint = None,
        Response::Fetch(fetch) => {
            if version < 16 {
                fetch.node_endpoint = None;
            }
            if version < 7 {
                fetch.error_code = Errors::NONE;
            }
            if let Some(partition) = &mut fetch.partition {
                if version < 12 {
                    partition.diverging_epoch = None;
                    partition.snapshot_id = None;
                    partition.leader_id = -1;
                    partition.leader_epoch = -1;
                }
                if version < 5 {
                    partition.log_start_offset = -1;
                }
            }
        }
        Response::DescribeQuorum(describe) => {
            if version < 2 {
                describe.nodes.clear();
            }
            if let Some(partition) = &mut describe.partition {
                let voters = partition.current_voters.iter_mut();
                for state in voters.chain(&mut partition.observers) {
                    if version < 2 {
                        state.replica = ReplicaKey::of_node(state.replica.id);
                    }
                    if version < 1 {
                        state.last_fetch_timestamp = -1;
                        state.last_caught_up_timestamp = -1;
                    }
                }
            }
        }
        Response::ApiVersions(body) => body.kraft_version = downgraded_range(body, version),
        _ => {}
    }
}

/// The `kraft.version` range that survives encoding. Version 3 omits a range that starts at 0 (KAFKA-17011); older ones omit any.
fn downgraded_range(body: &ApiVersionsResponse, version: i16) -> Option<SupportedVersionRange> {
    body.kraft_version
        .filter(|range| version >= 4 || (version == 3 && range.min != 0))
}

/// The message that a receiver should decode after `message` was sent in `version`.
fn downgraded(message: &Message, version: i16) -> Message {
    let mut message = message.clone();
    match &mut message {
        Message::Request(request) => downgrade_request(request, version),
        Message::Response(response) => downgrade_response(response, version),
        _ => {}
    }
    message
}

/// Whether the message sets a non-ignorable field that `version` lacks.
fn is_unrepresentable(message: &Message, version: i16) -> bool {
    match message {
        Message::Request(Request::Vote(vote)) => version < 2 && vote.pre_vote,
        Message::Request(Request::AddRaftVoter(add)) => version < 1 && !add.ack_when_committed,
        _ => false,
    }
}

/// The kafka-protocol crate must read all bytes of the versions that it knows, and write the same bytes again.
#[test]
fn messages_round_trip() {
    let mut comparison_count = 0;
    for (kind, version) in strategies::kinds_and_versions() {
        let has_reference = is_supported_by_reference(kind.api, version);
        comparison_count += i32::from(has_reference);
        strategies::check(kind, version, 64, |message| {
            let encoded = wire::encode(&message, version);
            if is_unrepresentable(&message, version) {
                prop_assert!(matches!(encoded, Err(EncodeError::Unsupported(_))));
                return Ok(());
            }
            let bytes = encoded?;
            let decoded = wire::decode(kind, version, &bytes)?;
            prop_assert_eq!(&decoded, &downgraded(&message, version));
            // Encoding the decoded message again must give the same bytes.
            prop_assert_eq!(&wire::encode(&decoded, version)?, &bytes);
            if has_reference {
                let reencode = reference_codec(kind).unwrap();
                prop_assert_eq!(reencode(bytes.clone(), version), Ok(bytes));
            }
            Ok(())
        });
    }
    assert_eq!(comparison_count, 72, "36 API versions, in both directions");
}

/// A simulation that skips wire encoding converts each request with [`Request::at_version`] instead. The receiver must get the
/// same request either way.
#[test]
fn at_version_matches_encoding_and_decoding() {
    let releases = Release::ALL.map(Release::rules);
    for kind in strategies::kinds() {
        let mut negotiated = BTreeSet::new();
        for sender in &releases {
            for receiver in &releases {
                negotiated.extend(wire::version_for(kind.api, &sender.raft, &receiver.raft));
            }
        }
        for version in negotiated {
            strategies::check(kind, version, 48, |message| {
                let Message::Request(request) = &message else {
                    return Ok(());
                };
                let via_wire = wire::encode(&message, version)
                    .ok()
                    .map(|bytes| wire::decode(kind, version, &bytes).unwrap());
                let direct = request.clone().at_version(version).ok();
                prop_assert_eq!(via_wire, direct.map(Message::Request));
                Ok(())
            });
        }
    }
}

#[test]
fn unsupported_versions_are_rejected() {
    for kind in strategies::kinds() {
        let range = versions::supported(kind.api);
        for version in [range.start() - 1, range.end() + 1, i16::MIN, i16::MAX] {
            let decoded = wire::decode(kind, version, &bytes::Bytes::new());
            assert_matches!(decoded, Err(wire::DecodeError::NoSuchVersion { .. }));
            strategies::check(kind, version, 1, |message| {
                let encoded = wire::encode(&message, version);
                assert_matches!(encoded, Err(EncodeError::NoSuchVersion { .. }));
                Ok(())
            });
        }
    }
}
