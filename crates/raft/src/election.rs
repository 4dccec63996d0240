use determinism::java::{HashTable, sort_as_immutable_set};
use records::{NodeId, ReplicaKey};
use releases::raft::SetOrder;

use crate::quorum::majority;

/// The votes of one election: which voters granted or rejected the vote, and which have not responded yet.
///
/// Source: `4.4:raft/…/internals/EpochElection.java`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct EpochElection {
    /// In the iteration order of the Java `HashMap` that Kafka uses, which `HashTable::sort` reproduces.
    voters: Vec<(ReplicaKey, VoteState)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VoteState {
    Unrecorded,
    Granted,
    Rejected,
}

impl EpochElection {
    /// Begins an election in which this replica votes for itself. `voters` must be in the iteration order of Kafka's voter key set. `None`
    /// if this replica is not one of the voters.
    pub(crate) fn new(voters: Vec<ReplicaKey>, local_id: NodeId) -> Option<Self> {
        let unrecorded = voters.into_iter().map(|key| (key, VoteState::Unrecorded));
        let mut voters: Vec<(ReplicaKey, VoteState)> = unrecorded.collect();
        HashTable::new().sort(&mut voters, |(key, _)| key.id.0);
        let mut election = EpochElection { voters };
        election.record(local_id, VoteState::Granted)?;
        Some(election)
    }

    /// Records a vote and returns the previous state; `None` if the node is not a voter in this election.
    pub(crate) fn record(&mut self, voter: NodeId, vote: VoteState) -> Option<VoteState> {
        let mut voters = self.voters.iter_mut();
        let (_, recorded) = voters.find(|(key, _)| key.id == voter)?;
        Some(std::mem::replace(recorded, vote))
    }

    pub(crate) fn vote_of(&self, voter: NodeId) -> Option<VoteState> {
        let mut voters = self.voters.iter();
        let (_, vote) = voters.find(|(key, _)| key.id == voter)?;
        Some(*vote)
    }

    fn voters_in_state(&self, state: VoteState) -> impl Iterator<Item = ReplicaKey> {
        let voters = self.voters.iter();
        voters
            .filter(move |(_, vote)| *vote == state)
            .map(|(key, _)| *key)
    }

    fn count(&self, state: VoteState) -> usize {
        self.voters_in_state(state).count()
    }

    pub(crate) fn is_vote_granted(&self) -> bool {
        self.count(VoteState::Granted) >= majority(self.voters.len())
    }

    /// Whether so many voters rejected the vote that a majority can no longer grant it.
    pub(crate) fn is_vote_rejected(&self) -> bool {
        self.count(VoteState::Granted) + self.count(VoteState::Unrecorded)
            < majority(self.voters.len())
    }

    /// Voters that have not responded yet, in the order in which Kafka sends vote requests.
    pub(crate) fn unrecorded_voters(&self) -> Vec<ReplicaKey> {
        let mut keys: Vec<ReplicaKey> = self.voters_in_state(VoteState::Unrecorded).collect();
        HashTable::new().sort(&mut keys, ReplicaKey::hash_code);
        keys
    }

    /// Voters that granted the vote, in the iteration order of Kafka's set.
    pub(crate) fn granting_voters(&self, order: SetOrder) -> Vec<NodeId> {
        let mut ids: Vec<NodeId> = self
            .voters_in_state(VoteState::Granted)
            .map(|key| key.id)
            .collect();
        HashTable::new().sort(&mut ids, |id| id.0);
        match order {
            SetOrder::OfHashTable => {
                HashTable::copy_of_collection(ids.len()).sort(&mut ids, |id| id.0);
            }
            SetOrder::OfImmutableSet => sort_as_immutable_set(&mut ids, |id| id.0),
        }
        ids
    }

    /// All voters of the election, in the order of Kafka's `HashMap`.
    pub(crate) fn voter_ids(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.voters.iter().map(|(key, _)| key.id)
    }
}
