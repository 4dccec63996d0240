//! The versions that a release supports for raft's RPCs and for related RPCs.

use std::ops::RangeInclusive;

use records::feature::Line;

use crate::raft::RaftApiVersions;
use crate::rule::in_force;

/// An API, with its version range for each variant of [`RaftApiVersions`]. Versions that a release marks as unstable
/// are not included.
struct Row {
    api_key: i16,
    /// Before KIP-853; `None` if the API does not exist.
    static_voters: Option<(i16, i16)>,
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

const fn row(api_key: i16, static_voters: Option<(i16, i16)>, ranges: [(i16, i16); 5]) -> Row {
    Row {
        api_key,
        static_voters,
        ranges,
    }
}

impl RaftApiVersions {
    /// The versions of an API with this number; `None` if these releases lack the API, or if it is not in the table.
    pub fn versions(self, api_key: i16) -> Option<RangeInclusive<i16>> {
        let row = ROWS.iter().find(|row| row.api_key == api_key)?;
        let (min, max) = match self {
            RaftApiVersions::StaticVoters => row.static_voters?,
            later => row.ranges[later as usize],
        };
        Some(min..=max)
    }

    /// The versions of an API that at least one release supports.
    pub fn versions_of_any(api_key: i16) -> Option<RangeInclusive<i16>> {
        let row = ROWS.iter().find(|row| row.api_key == api_key)?;
        let min = row.ranges.iter().map(|range| range.0).min()?;
        let max = row.ranges.iter().map(|range| range.1).max()?;
        Some(min..=max)
    }
}

/// The versions of a controller RPC that a release line serves; `None` if it lacks the RPC. The source is the same as for raft's RPCs.
#[expect(clippy::match_same_arms, reason = "a row for each RPC")]
pub(crate) fn controller_api_versions(line: Line, api_key: i16) -> Option<RangeInclusive<i16>> {
    let range = match api_key {
        // CreateTopics
        19 => in_force(line, Some((0, 7)), &[(Line::V4_0, Some((2, 7)))]),
        // DeleteTopics
        20 => in_force(line, Some((0, 6)), &[(Line::V4_0, Some((1, 6)))]),
        // ElectLeaders
        43 => Some((0, 2)),
        // IncrementalAlterConfigs
        44 => Some((0, 1)),
        // AlterPartitionReassignments
        45 => in_force(line, Some((0, 0)), &[(Line::V4_1, Some((0, 1)))]),
        // AlterPartition
        56 => in_force(line, Some((0, 3)), &[(Line::V4_0, Some((2, 3)))]),
        // UpdateFeatures
        57 => in_force(line, Some((0, 1)), &[(Line::V4_0, Some((0, 2)))]),
        // Envelope
        58 => Some((0, 0)),
        // DescribeCluster
        60 => in_force(line, Some((0, 1)), &[(Line::V4_0, Some((0, 2)))]),
        // BrokerRegistration
        62 => in_force(line, Some((0, 3)), &[(Line::V3_9, Some((0, 4)))]),
        // BrokerHeartbeat
        63 => in_force(line, Some((0, 1)), &[(Line::V4_3, Some((0, 2)))]),
        // UnregisterBroker
        64 => Some((0, 0)),
        // AllocateProducerIds
        67 => Some((0, 0)),
        // AssignReplicasToDirs
        73 => Some((0, 0)),
        // UnregisterController
        94 => in_force(line, None, &[(Line::V4_4, Some((0, 0)))]),
        _ => None,
    };
    range.map(|(min, max)| min..=max)
}
