//! Compares the high watermark of a leader with a simple count, while replicas fetch and voters change.

use std::collections::BTreeMap;

use proptest::prelude::*;
use raft_log::log::LogPosition;
use records::{NodeId, ReplicaKey, Uuid};
use releases::Release;
use releases::raft::BatchDrain;

use super::kraft_version_upgrade::KRaftVersionUpgrade;
use super::{EpochState, Leader, LeaderStart};
use crate::accumulator::Accumulator;
use crate::{Endpoints, SharedBatches, SupportedVersionRange, VoterNode, VoterSet};

const EPOCH_START: i64 = 5;
const LOCAL: i32 = 0;

fn key(id: i32) -> ReplicaKey {
    ReplicaKey::new(NodeId(id), Uuid::from_bytes([id as u8 + 1; 16]))
}

fn node(id: i32) -> VoterNode {
    VoterNode {
        voter_key: key(id),
        listeners: Endpoints::empty(),
        supported_kraft_version: SupportedVersionRange { min: 0, max: 1 },
    }
}

fn voter_set(ids: &[i32]) -> VoterSet {
    VoterSet::from_record(ids.iter().map(|id| node(*id)))
}

/// A position in a single segment, where each offset takes one byte.
fn position_at(offset: i64) -> LogPosition {
    LogPosition {
        segment: 0,
        byte: offset as u64,
    }
}

/// A simple model: the last fetch offset of every replica, the end of the leader's log, the voters, and the high watermark.
struct Model {
    end_offsets: BTreeMap<i32, i64>,
    voters: Vec<i32>,
    high_watermark: Option<i64>,
}

impl Model {
    fn update_high_watermark(&mut self) {
        let has_replicated =
            |id: &&i32, offset: i64| self.end_offsets.get(*id).is_some_and(|end| *end >= offset);
        let on_majority = |offset: i64| {
            2 * self
                .voters
                .iter()
                .filter(|id| has_replicated(id, offset))
                .count()
                > self.voters.len()
        };
        // The high watermark must pass the first record of the leader's epoch, and never decreases.
        let from = self.high_watermark.unwrap_or(EPOCH_START) + 1;
        let highest_offset = (from..200).take_while(|offset| on_majority(*offset)).last();
        self.high_watermark = highest_offset.or(self.high_watermark);
    }
}

#[derive(Clone, Debug)]
enum Step {
    Append { count: i64 },
    Fetch { id: i32, offset: i64 },
    SetVoters { id_mask: u8 },
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        3 => (1..4_i64).prop_map(|count| Step::Append { count }),
        6 => (1..6_i32, 0..60_i64).prop_map(|(id, offset)| Step::Fetch { id, offset }),
        1 => (1..64_u8).prop_map(|id_mask| Step::SetVoters { id_mask }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]
    #[test]
    fn the_high_watermark_matches_a_naive_count(
        steps in proptest::collection::vec(step(), 1..60),
    ) {
        let start = LeaderStart {
            local: node(LOCAL),
            epoch: 3,
            epoch_start_offset: EPOCH_START,
            voter_set: voter_set(&[0, 1, 2]),
            voter_set_offset: Some(2),
            kraft_version: 1,
            granting_voters: vec![NodeId(0), NodeId(1)],
            fetch_timeout_ms: 2000,
            rules: Release::V4_4_0.rules().into(),
        };
        let accumulator = Accumulator::new(3, EPOCH_START, 25, SharedBatches::UntilDrain, BatchDrain::WhenComplete);
        let mut leader = Leader::new(start, accumulator, KRaftVersionUpgrade::Unavailable, 0);
        let mut model = Model { end_offsets: BTreeMap::new(), voters: vec![0, 1, 2], high_watermark: None };
        let mut end = EPOCH_START;
        for step in steps {
            match step {
                Step::Append { count } => end += count,
                Step::Fetch { id, offset } => {
                    let offset = offset.min(end);
                    leader.update_replica_state(key(id), 0, offset, position_at(offset)).expect("not the leader");
                    model.end_offsets.insert(id, offset);
                    if model.voters.contains(&id) {
                        model.update_high_watermark();
                    }
                    prop_assert_eq!(leader.high_watermark(), model.high_watermark);
                    continue;
                }
                // A voters record applies as soon as it is in the leader's own log.
                Step::SetVoters { id_mask } => {
                    end += 1;
                    model.voters = (0..6).filter(|id| id_mask & (1 << id) != 0).collect();
                }
            }
            leader.update_local_state(end, position_at(end), &voter_set(&model.voters)).expect("the log grows");
            model.end_offsets.insert(LOCAL, end);
            model.update_high_watermark();
            prop_assert_eq!(leader.high_watermark(), model.high_watermark);
        }
    }
}
