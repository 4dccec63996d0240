//! The control records that a leader writes.

use raft_log::batch::{Batch, BatchBuilder};
use records::NodeId;
use records::control::{
    ControlRecord, KRaftVersionFeature, KRaftVersionRecord, LeaderChangeMessage, LeaderChangeVoter,
    Voter, VoterEndpoint, VotersRecord,
};

use crate::VoterSet;

pub(crate) fn build(offset: i64, epoch: i32, now_ms: i64, records: &[ControlRecord]) -> Batch {
    let mut builder = BatchBuilder::control(offset, epoch, now_ms);
    for record in records {
        builder.append_control(record).expect("a valid record");
    }
    builder.finish()
}

/// The first record of an epoch. It always has version 0, without directory ids.
pub(crate) fn leader_change(
    leader: NodeId,
    voters: impl Iterator<Item = NodeId>,
    granting_voters: impl Iterator<Item = NodeId>,
) -> ControlRecord {
    let voter = |id: NodeId| LeaderChangeVoter {
        voter_id: id.0,
        ..Default::default()
    };
    ControlRecord::LeaderChange(LeaderChangeMessage {
        version: 0,
        leader_id: leader.0,
        voters: voters.map(voter).collect(),
        granting_voters: granting_voters.map(voter).collect(),
        ..Default::default()
    })
}

pub(crate) fn kraft_version(level: i16) -> ControlRecord {
    ControlRecord::KRaftVersion(KRaftVersionRecord {
        version: 0,
        kraft_version: level,
        ..Default::default()
    })
}

pub(crate) fn voters(set: &VoterSet) -> ControlRecord {
    ControlRecord::KRaftVoters(voters_record(set))
}

/// The voters record for `set`, with the voters in the iteration order of Kafka's `HashMap`.
pub(crate) fn voters_record(set: &VoterSet) -> VotersRecord {
    let voters = set.in_map_order().map(|node| Voter {
        voter_id: node.voter_key.id.0,
        voter_directory_id: node.voter_key.directory_id_or_zero(),
        endpoints: node
            .listeners
            .iter()
            .map(|(name, address)| VoterEndpoint {
                name: name.as_str().to_owned(),
                host: address.host.to_string(),
                port: address.port,
                ..Default::default()
            })
            .collect(),
        kraft_version_feature: KRaftVersionFeature {
            min_supported_version: node.supported_kraft_version.min,
            max_supported_version: node.supported_kraft_version.max,
            ..Default::default()
        },
        ..Default::default()
    });
    VotersRecord {
        version: 0,
        voters: voters.collect(),
        ..Default::default()
    }
}
