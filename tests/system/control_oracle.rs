//! Compares control records with the `kafka-protocol` crate, an independent implementation of Kafka's messages. It
//! must decode kraftsim's bytes to the same values, and re-encode them to the same bytes.

use bytes::{Bytes, BytesMut};
use kafka_protocol::messages as theirs;
use kafka_protocol::protocol::{Decodable, Encodable};
use proptest::collection::vec;
use proptest::prelude::*;
use records::control::{
    ControlRecord, KRaftVersionFeature, KRaftVersionRecord, LeaderChangeMessage, LeaderChangeVoter,
    SnapshotFooterRecord, SnapshotHeaderRecord, Voter, VoterEndpoint, VotersRecord,
};
use records::{TaggedFields, Uuid};

/// Decodes our encoding of `record` with kafka-protocol, and asserts that re-encoding the message gives the same bytes.
fn round_trip<T: Decodable + Encodable>(record: impl Into<ControlRecord>, version: i16) -> T {
    let mut value = Vec::new();
    record
        .into()
        .encode_value(&mut value)
        .expect("the record is encodable");
    let mut remaining = Bytes::from(value.clone());
    let message = T::decode(&mut remaining, version).expect("kafka-protocol decodes our bytes");
    assert!(remaining.is_empty(), "{} bytes left", remaining.len());
    let mut reencoded = BytesMut::new();
    message
        .encode(&mut reencoded, version)
        .expect("kafka-protocol encodes the message");
    assert_eq!(reencoded, value);
    message
}

fn uuid() -> impl Strategy<Value = Uuid> {
    any::<[u8; 16]>().prop_map(Uuid::from_bytes)
}

fn tags() -> impl Strategy<Value = TaggedFields> {
    proptest::collection::btree_map(0..500_u32, vec(any::<u8>(), 0..9), 0..3).prop_map(|fields| {
        let mut tags = TaggedFields::new();
        for (tag, data) in fields {
            tags.push(tag, Bytes::from(data));
        }
        tags
    })
}

prop_compose! {
    fn leader_change_voter(version: i16)(voter_id in any::<i32>(), directory in uuid(), tags in tags()) -> LeaderChangeVoter {
        let voter_directory_id = if version == 0 { Uuid::ZERO } else { directory };
        LeaderChangeVoter { voter_id, voter_directory_id, unknown_tagged_fields: tags }
    }
}

prop_compose! {
    fn leader_change(version: i16)(
        leader_id in any::<i32>(),
        voters in vec(leader_change_voter(version), 0..4),
        granting_voters in vec(leader_change_voter(version), 0..4),
        unknown_tagged_fields in tags(),
    ) -> LeaderChangeMessage {
        LeaderChangeMessage { version, leader_id, voters, granting_voters, unknown_tagged_fields }
    }
}

prop_compose! {
    fn endpoint()(name in "[A-Z]{1,9}", host in ".{0,12}", port in any::<u16>(), tags in tags()) -> VoterEndpoint {
        VoterEndpoint { name, host, port, unknown_tagged_fields: tags }
    }
}

prop_compose! {
    fn feature()(min in any::<i16>(), max in any::<i16>(), tags in tags()) -> KRaftVersionFeature {
        KRaftVersionFeature { min_supported_version: min, max_supported_version: max, unknown_tagged_fields: tags }
    }
}

prop_compose! {
    fn voter()(
        voter_id in any::<i32>(),
        voter_directory_id in uuid(),
        endpoints in vec(endpoint(), 0..4),
        kraft_version_feature in feature(),
        unknown_tagged_fields in tags(),
    ) -> Voter {
        Voter { voter_id, voter_directory_id, endpoints, kraft_version_feature, unknown_tagged_fields }
    }
}

proptest! {
    #[test]
    fn leader_changes_agree(ours in (0..=1_i16).prop_flat_map(leader_change)) {
        let decoded: theirs::LeaderChangeMessage = round_trip(ours.clone(), ours.version);
        prop_assert_eq!((decoded.version, decoded.leader_id.0), (ours.version, ours.leader_id));
        for (theirs, ours) in [(&decoded.voters, &ours.voters), (&decoded.granting_voters, &ours.granting_voters)] {
            prop_assert_eq!(theirs.len(), ours.len());
            for (voter, expected) in theirs.iter().zip(ours) {
                prop_assert_eq!(voter.voter_id, expected.voter_id);
                prop_assert_eq!(voter.voter_directory_id.as_bytes(), expected.voter_directory_id.as_bytes());
            }
        }
    }

    #[test]
    fn voter_sets_agree(voters in vec(voter(), 0..4), unknown_tagged_fields in tags()) {
        let ours = VotersRecord { version: 0, voters, unknown_tagged_fields };
        let decoded: theirs::VotersRecord = round_trip(ours.clone(), 0);
        prop_assert_eq!(decoded.voters.len(), ours.voters.len());
        for (voter, expected) in decoded.voters.iter().zip(&ours.voters) {
            prop_assert_eq!(voter.voter_id.0, expected.voter_id);
            prop_assert_eq!(voter.voter_directory_id.as_bytes(), expected.voter_directory_id.as_bytes());
            let range = (voter.k_raft_version_feature.min_supported_version, voter.k_raft_version_feature.max_supported_version);
            let feature = &expected.kraft_version_feature;
            prop_assert_eq!(range, (feature.min_supported_version, feature.max_supported_version));
            let endpoints: Vec<(&str, &str, u16)> =
                voter.endpoints.iter().map(|endpoint| (&*endpoint.name, &*endpoint.host, endpoint.port)).collect();
            let expected: Vec<(&str, &str, u16)> =
                expected.endpoints.iter().map(|endpoint| (&*endpoint.name, &*endpoint.host, endpoint.port)).collect();
            prop_assert_eq!(endpoints, expected);
        }
    }

    #[test]
    fn snapshot_and_kraft_version_records_agree(
        last_contained_log_timestamp in any::<i64>(),
        kraft_version in any::<i16>(),
        unknown_tags in tags(),
    ) {
        let header = SnapshotHeaderRecord { version: 0, last_contained_log_timestamp, unknown_tagged_fields: unknown_tags.clone() };
        let decoded: theirs::SnapshotHeaderRecord = round_trip(header, 0);
        prop_assert_eq!(decoded.last_contained_log_timestamp, last_contained_log_timestamp);
        let footer = SnapshotFooterRecord { version: 0, unknown_tagged_fields: unknown_tags.clone() };
        let decoded: theirs::SnapshotFooterRecord = round_trip(footer, 0);
        prop_assert_eq!(decoded.unknown_tagged_fields.len(), unknown_tags.as_slice().len());
        let version = KRaftVersionRecord { version: 0, kraft_version, unknown_tagged_fields: unknown_tags };
        let decoded: theirs::KRaftVersionRecord = round_trip(version, 0);
        prop_assert_eq!(decoded.k_raft_version, kraft_version);
    }
}
