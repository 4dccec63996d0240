//! Which failures can follow from the state that an earlier failure has left.
//!
//! Once a run has reached a bug, its fix changes the rest of the run, and so removes most later failures, related or not. A later
//! failure is therefore a consequence only if the earlier one has damaged something that it depends on. An exit, a resignation or a
//! delay damages nothing: Kafka must tolerate them.

use node::ExitReason;

use super::bugs::{DIVERGED_METADATA, LOST_RECORDS, MISSING_VERSION, WRONG_EPOCHS};
use crate::breach::Symptom;
#[allow(clippy::enum_glob_use, reason = "the lists name many of them")]
use crate::breach::Symptom::*;

/// The replicas do not agree on the log, the leader or the voters. Every other guarantee rests on these.
const BROKEN_QUORUM: &[&[Symptom]] = &[
    LOST_RECORDS,
    WRONG_EPOCHS,
    MISSING_VERSION,
    &[TwoLeaders, Contract, NoMajority, EarlierEpochCommitted],
    &[NotDurable, SnapshotUncommitted, LogStartUncovered],
    &[VotersNotStored, SnapshotVoters, SnapshotWithoutVoters],
    &[SeveralVoterChanges, FormattedVoters],
];

const WRONG_METADATA: &[&[Symptom]] = &[DIVERGED_METADATA, &[BrokerImageDiffers]];

/// What a node does with wrong metadata, apart from a failed replay.
const WRONG_DECISIONS: &[&[Symptom]] = &[
    &[WrongResponse, WrongResult, OtherResponse, OtherEffect],
    &[UnexpectedError, NodeBehind],
];

/// A partition has the wrong leader, ISR or ELR, from which the controller derives its next change.
const WRONG_PARTITION: &[&[Symptom]] = &[
    &[PartitionState, RunningBrokerChanged, ReplacedBrokerStays],
    &[FencedLeaderElected, LeadsInShutdown, LeadsWhileOffline],
    &[ElectedWhileGoingOffline, InSyncReplicaPassedOver],
    &[UncleanElectionNotAllowed, CandidateNotElected],
    &[ElrMemberDropped, ElrMemberNotAdded, IneligibleReplicaInElr],
    &[RemovedReplicaIsEligible, UncleanReplicaStays],
    &[InactiveReplicaJoins, CancelledOutOfSync],
    &[ReassignmentEndsEarly],
];

impl Symptom {
    /// Whether the state that this symptom shows can cause the `later` symptom, or the `exit` if there is one.
    #[doc(hidden)]
    pub fn can_lead_to(self, later: Symptom, exit: Option<ExitReason>) -> bool {
        if self.is_among(WRONG_METADATA) {
            let groups = [WRONG_METADATA, WRONG_DECISIONS, WRONG_PARTITION];
            exit == Some(ExitReason::Replay) || groups.iter().any(|group| later.is_among(group))
        } else if self.is_among(WRONG_PARTITION) {
            later.is_among(WRONG_PARTITION) || later == NoProgress
        } else {
            self.breaks_quorum()
        }
    }

    /// Whether the replicas disagree on the log, the leader or the voters, from which any failure on any node can follow.
    #[doc(hidden)]
    pub fn breaks_quorum(self) -> bool {
        self.is_among(BROKEN_QUORUM)
    }

    pub(crate) fn is_of_lost_records(self) -> bool {
        LOST_RECORDS.contains(&self)
    }

    pub(super) fn is_among(self, groups: &[&[Symptom]]) -> bool {
        groups.iter().any(|group| group.contains(&self))
    }
}
