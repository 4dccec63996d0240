//! The versions that a release supports for raft's RPCs and for related RPCs.

use std::ops::RangeInclusive;

use records::feature::ReleaseLine::{self, V3_9, V4_0, V4_1, V4_3, V4_4};

use crate::raft::RaftApiVersions;
use crate::rule::value_at;

/// An API, with its range of stable versions for each variant of [`RaftApiVersions`].
struct Row {
    api_key: i16,
    /// The `(min, max)` versions before dynamic quorums (KIP-853); `None` if the API did not exist then.
    legacy_range: Option<(i16, i16)>,
    /// The `(min, max)` versions for `Reconfiguration`, `PreVote`, `FetchHighWatermark`, `AutoJoin` and `CheckedIdentity`, in this order.
    ranges: [(i16, i16); 5],
}

/// Source: `clients/src/main/resources/common/message` of each branch, `validVersions` without `latestVersionUnstable`.
const ROWS: [Row; 11] = [
    // Fetch
    row(
        1,
        Some((0, 16)),
        [(0, 17), (4, 17), (4, 18), (4, 18), (4, 18)],
    ),
    // ApiVersions
    row(18, Some((0, 3)), [(0, 4), (0, 4), (0, 4), (0, 4), (0, 5)]),
    // Vote
    row(52, Some((0, 0)), [(0, 1), (0, 2), (0, 2), (0, 2), (0, 2)]),
    // BeginQuorumEpoch
    row(53, Some((0, 0)), [(0, 1); 5]),
    // EndQuorumEpoch
    row(54, Some((0, 0)), [(0, 1); 5]),
    // DescribeQuorum
    row(55, Some((0, 1)), [(0, 2); 5]),
    // FetchSnapshot
    row(59, Some((0, 0)), [(0, 1); 5]),
    // ControllerRegistration
    row(70, Some((0, 0)), [(0, 0); 5]),
    // AddRaftVoter
    row(80, None, [(0, 0), (0, 0), (0, 0), (0, 1), (0, 1)]),
    // RemoveRaftVoter
    row(81, None, [(0, 0); 5]),
    // UpdateRaftVoter
    row(82, None, [(0, 0); 5]),
];

const fn row(api_key: i16, legacy_range: Option<(i16, i16)>, ranges: [(i16, i16); 5]) -> Row {
    Row {
        api_key,
        legacy_range,
        ranges,
    }
}

impl RaftApiVersions {
    /// The supported versions of `api_key`; `None` if the API is unsupported or not in the table.
    pub fn versions(self, api_key: i16) -> Option<RangeInclusive<i16>> {
        let row = ROWS.iter().find(|row| row.api_key == api_key)?;
        let (min, max) = match self {
            RaftApiVersions::StaticVoters => row.legacy_range?,
            later => row.ranges[later as usize],
        };
        Some(min..=max)
    }

    /// The versions of `api_key` that at least one release supports; `None` if the API is not in the table.
    pub fn versions_of_any(api_key: i16) -> Option<RangeInclusive<i16>> {
        let row = ROWS.iter().find(|row| row.api_key == api_key)?;
        let min = row.ranges.iter().map(|range| range.0).min()?;
        let max = row.ranges.iter().map(|range| range.1).max()?;
        Some(min..=max)
    }
}

/// The versions of a controller RPC that a release line (minor version) serves; `None` if it lacks the RPC.
/// In the table, `value_at(line, a, &[(V4_0, b)])` is `a` before Kafka 4.0, and `b` from 4.0 on.
#[expect(clippy::match_same_arms, reason = "a row for each RPC")]
pub fn controller_api_versions(line: ReleaseLine, api_key: i16) -> Option<RangeInclusive<i16>> {
    Some(match api_key {
        19 => value_at(line, 0, &[(V4_0, 2)])..=7, // CreateTopics
        20 => value_at(line, 0, &[(V4_0, 1)])..=6, // DeleteTopics
        30 | 31 => value_at(line, 0, &[(V4_0, 1)])..=3, // CreateAcls, DeleteAcls
        33 => 0..=2,                               // AlterConfigs
        37 => 0..=3,                               // CreatePartitions
        43 => 0..=2,                               // ElectLeaders
        44 => 0..=1,                               // IncrementalAlterConfigs
        45 => 0..=value_at(line, 0, &[(V4_1, 1)]), // AlterPartitionReassignments
        49 => 0..=1,                               // AlterClientQuotas
        51 => 0..=0,                               // AlterUserScramCredentials
        56 => value_at(line, 0, &[(V4_0, 2)])..=3, // AlterPartition
        57 => 0..=value_at(line, 1, &[(V4_0, 2)]), // UpdateFeatures
        58 => 0..=0,                               // Envelope
        60 => 0..=value_at(line, 1, &[(V4_0, 2)]), // DescribeCluster
        62 => 0..=value_at(line, 3, &[(V3_9, 4)]), // BrokerRegistration
        63 => 0..=value_at(line, 1, &[(V4_3, 2)]), // BrokerHeartbeat
        64 => 0..=0,                               // UnregisterBroker
        67 => 0..=0,                               // AllocateProducerIds
        73 => 0..=0,                               // AssignReplicasToDirs
        94 if line >= V4_4 => 0..=0,               // UnregisterController
        _ => return None,
    })
}
