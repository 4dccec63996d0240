//! Compares the encoding with the kafka-protocol crate, which was generated from Kafka's message definitions. That
//! crate must read all bytes, and must write the same bytes again. Decoding them must give the original message,
//! except for fields that the version lacks.

use bytes::Bytes;
use kafka_protocol::messages as reference;
use kafka_protocol::protocol::{Decodable, Encodable};
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use protocol::message::ApiKey;
use protocol::wire::{self, Api, EncodeError, Kind, Side};

use crate::round_trips::{downgraded, is_unrepresentable};
use crate::{strategies, versions};

/// Decodes bytes and encodes them again, both with kafka-protocol.
fn reencode<T: Decodable + Encodable>(mut bytes: Bytes, version: i16) -> Result<Bytes, String> {
    let decoded = T::decode(&mut bytes, version).map_err(|error| error.to_string())?;
    if !bytes.is_empty() {
        return Err(format!("{} bytes are left", bytes.len()));
    }
    let mut out = Vec::new();
    let encoded = decoded.encode(&mut out, version);
    encoded.map_err(|error| error.to_string())?;
    Ok(out.into())
}

pub(crate) type Reencode = fn(Bytes, i16) -> Result<Bytes, String>;

pub(crate) fn reencoder<Req: Decodable + Encodable, Resp: Decodable + Encodable>(
    side: Side,
) -> Reencode {
    match side {
        Side::Request => reencode::<Req>,
        Side::Response => reencode::<Resp>,
    }
}

fn reference_codec(kind: Kind) -> Reencode {
    let Api::Raft(api) = kind.api else {
        return reencoder::<
            reference::ControllerRegistrationRequest,
            reference::ControllerRegistrationResponse,
        >(kind.side);
    };
    let for_side = match api {
        ApiKey::Fetch => reencoder::<reference::FetchRequest, reference::FetchResponse>,
        ApiKey::ApiVersions => {
            reencoder::<reference::ApiVersionsRequest, reference::ApiVersionsResponse>
        }
        ApiKey::Vote => reencoder::<reference::VoteRequest, reference::VoteResponse>,
        ApiKey::BeginQuorumEpoch => {
            reencoder::<reference::BeginQuorumEpochRequest, reference::BeginQuorumEpochResponse>
        }
        ApiKey::EndQuorumEpoch => {
            reencoder::<reference::EndQuorumEpochRequest, reference::EndQuorumEpochResponse>
        }
        ApiKey::DescribeQuorum => {
            reencoder::<reference::DescribeQuorumRequest, reference::DescribeQuorumResponse>
        }
        ApiKey::FetchSnapshot => {
            reencoder::<reference::FetchSnapshotRequest, reference::FetchSnapshotResponse>
        }
        ApiKey::AddRaftVoter => {
            reencoder::<reference::AddRaftVoterRequest, reference::AddRaftVoterResponse>
        }
        ApiKey::RemoveRaftVoter => {
            reencoder::<reference::RemoveRaftVoterRequest, reference::RemoveRaftVoterResponse>
        }
        ApiKey::UpdateRaftVoter => {
            reencoder::<reference::UpdateRaftVoterRequest, reference::UpdateRaftVoterResponse>
        }
    };
    for_side(kind.side)
}

/// kafka-protocol has no versions before Fetch 4, and ends at `AddRaftVoter` 0 and `ApiVersions` 4. The module `recorded`
/// compares the missing versions with Kafka's own bytes.
fn is_supported_by_reference(api: Api, version: i16) -> bool {
    match api {
        Api::Raft(ApiKey::Fetch) => version >= 4,
        Api::Raft(ApiKey::AddRaftVoter) => version == 0,
        Api::Raft(ApiKey::ApiVersions) => version <= 4,
        _ => true,
    }
}

#[test]
fn kafka_protocol_reencodes_to_the_same_bytes() {
    let mut comparison_count = 0;
    for kind in strategies::kinds() {
        for version in versions::supported(kind.api)
            .filter(|version| is_supported_by_reference(kind.api, *version))
        {
            let mut runner = TestRunner::new(ProptestConfig::with_cases(64));
            let result = runner.run(&strategies::message(kind), |message| {
                let bytes = match wire::encode(&message, version) {
                    Err(EncodeError::Unsupported(_)) if is_unrepresentable(&message, version) => {
                        return Ok(());
                    }
                    bytes => bytes.map_err(|error| TestCaseError::fail(error.to_string()))?,
                };
                let reencoded = reference_codec(kind)(bytes.clone(), version);
                prop_assert_eq!(reencoded.as_ref(), Ok(&bytes));
                let decoded = wire::decode(kind, version, &bytes);
                prop_assert_eq!(decoded, Ok(downgraded(&message, version)));
                Ok(())
            });
            result.unwrap_or_else(|error| panic!("{kind} {version}: {error}"));
            comparison_count += 1;
        }
    }
    assert_eq!(comparison_count, 72, "36 API versions, in both directions");
}
