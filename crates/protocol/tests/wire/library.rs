//! Compares the encoding with the kafka-protocol crate, which was generated from Kafka's message definitions. That
//! crate must read all bytes, and must write the same bytes again. Decoding them must give the original message.

use bytes::Bytes;
use kafka_protocol::messages as theirs;
use kafka_protocol::protocol::{Decodable, Encodable};
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use protocol::message::ApiKey;
use protocol::wire::{self, Api, EncodeError, Kind, Side};

use crate::{strategies, versions};

/// Decodes bytes with the crate and encodes the result with it.
fn reencode<T: Decodable + Encodable>(mut bytes: Bytes, version: i16) -> Result<Bytes, String> {
    let read = T::decode(&mut bytes, version).map_err(|error| error.to_string())?;
    if !bytes.is_empty() {
        return Err(format!("{} bytes are left", bytes.len()));
    }
    let mut out = Vec::new();
    let written = read.encode(&mut out, version);
    written.map_err(|error| error.to_string())?;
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
            theirs::ControllerRegistrationRequest,
            theirs::ControllerRegistrationResponse,
        >(kind.side);
    };
    let for_side = match api {
        ApiKey::Fetch => reencoder::<theirs::FetchRequest, theirs::FetchResponse>,
        ApiKey::ApiVersions => reencoder::<theirs::ApiVersionsRequest, theirs::ApiVersionsResponse>,
        ApiKey::Vote => reencoder::<theirs::VoteRequest, theirs::VoteResponse>,
        ApiKey::BeginQuorumEpoch => {
            reencoder::<theirs::BeginQuorumEpochRequest, theirs::BeginQuorumEpochResponse>
        }
        ApiKey::EndQuorumEpoch => {
            reencoder::<theirs::EndQuorumEpochRequest, theirs::EndQuorumEpochResponse>
        }
        ApiKey::DescribeQuorum => {
            reencoder::<theirs::DescribeQuorumRequest, theirs::DescribeQuorumResponse>
        }
        ApiKey::FetchSnapshot => {
            reencoder::<theirs::FetchSnapshotRequest, theirs::FetchSnapshotResponse>
        }
        ApiKey::AddRaftVoter => {
            reencoder::<theirs::AddRaftVoterRequest, theirs::AddRaftVoterResponse>
        }
        ApiKey::RemoveRaftVoter => {
            reencoder::<theirs::RemoveRaftVoterRequest, theirs::RemoveRaftVoterResponse>
        }
        ApiKey::UpdateRaftVoter => {
            reencoder::<theirs::UpdateRaftVoterRequest, theirs::UpdateRaftVoterResponse>
        }
    };
    for_side(kind.side)
}

/// The crate has no versions before Fetch 4, and ends at `AddRaftVoter` 0 and `ApiVersions` 4. The module `recorded`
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
fn the_library_reads_and_writes_the_same_bytes() {
    let mut compared = 0;
    for kind in strategies::kinds() {
        for version in versions::supported(kind.api)
            .filter(|version| is_supported_by_reference(kind.api, *version))
        {
            let mut runner = TestRunner::new(ProptestConfig::with_cases(64));
            let result = runner.run(&strategies::message(kind), |message| {
                let bytes = match wire::encode(&message, version) {
                    Err(EncodeError::Unsupported(_)) => return Ok(()),
                    bytes => bytes.map_err(|error| TestCaseError::fail(error.to_string()))?,
                };
                let reencode = reference_codec(kind)(bytes.clone(), version);
                prop_assert_eq!(reencode.as_ref(), Ok(&bytes));
                let read = wire::decode(kind, version, &bytes);
                prop_assert_eq!(wire::decode(kind, version, &reencode.unwrap()), read);
                Ok(())
            });
            result.unwrap_or_else(|error| panic!("{kind} {version}: {error}"));
            compared += 1;
        }
    }
    assert!(compared > 60, "only {compared} kinds and versions");
}
