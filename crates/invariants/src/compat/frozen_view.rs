//! Derives what earlier releases of kraftsim saw of a run's violations. Run hashes, stored transcripts, frozen generators and released
//! fields depend on that, so a better check must not change it.

use std::collections::BTreeSet;

use node::ExitReason;
use raft::Assertion;

use crate::breach::Symptom;
use crate::inspection::{Damage, Exit};
use crate::known_failures::Precondition::{
    self, DynamicVoters, NoPreVote, OldVote, Restart, SmallSegments, VoterSetInLog,
};
use crate::logs::Logs;
use crate::occasion::{Occasion, ReportContext};
use crate::violation::Violation;

/// Which releases of kraftsim reported a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Age {
    /// All did, and the run hash covers it.
    Hashed,
    /// 0.1.3 did, beside the hash: an exit, or the state of a changed disk.
    BesideHash,
    /// 0.1.4 did, beside the hash.
    Overlooked,
    /// None did, although all looked for violations of its kind.
    Missed,
    /// None did, and its kind is beside the hash.
    MissedBesideHash,
}

impl Age {
    pub(super) fn beside_hash(id: &str, symptom: Symptom) -> Age {
        if is_of_disk_or_exit(id, symptom) {
            Age::BesideHash
        } else {
            Age::Overlooked
        }
    }

    /// Whether an earlier release had the violation in one of its two lists.
    pub fn was_reported(self) -> bool {
        !matches!(self, Age::Missed | Age::MissedBesideHash)
    }
}

/// A violation that a check has found, with what tells it from earlier ones.
#[derive(Clone, Copy)]
pub(crate) struct Candidate<'a> {
    pub(crate) id: &'static str,
    pub(crate) symptom: Symptom,
    pub(crate) node: Option<records::NodeId>,
    pub(crate) exit: Option<&'a Exit>,
    /// The logs, if a checker has compared with them.
    pub(crate) logs: Option<&'a Logs>,
    /// Whether it follows from a node's divergence, which is reported.
    pub(crate) is_consequence: bool,
    /// Whether the run has real nodes, and no violation with this signature.
    pub(crate) has_new_signature: bool,
    /// Whether it is an exit that the same node has made before.
    pub(crate) is_repeated_exit: bool,
}

/// The state from which [`Self::mark`] decides.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FrozenView {
    /// The age of each violation of the run.
    pub(super) ages: Vec<Age>,
    pub(super) hashed: Vec<Violation>,
    /// The invariants and symptoms that earlier releases have seen.
    symptoms: BTreeSet<(&'static str, Symptom)>,
}

impl FrozenView {
    /// The age of `new`, given the `earlier` violations.
    pub(crate) fn mark(
        &mut self,
        new: Candidate<'_>,
        context: &ReportContext,
        earlier: &[Violation],
    ) -> Age {
        let Candidate { id, symptom, .. } = new;
        let is_of_changed_disk = is_of_disk_or_exit(id, symptom)
            && new
                .node
                .is_some_and(|node| context.disk_changed_nodes.contains(&node));
        let is_first = self.hashed.iter().all(|other| other.id != id);
        let beside_hash_if = |was_reported| {
            if was_reported {
                Age::beside_hash(id, symptom)
            } else {
                Age::MissedBesideHash
            }
        };
        match new.exit {
            Some(exit) if is_first && !is_of_changed_disk && is_hashed_exit(exit) => {
                return Age::Hashed;
            }
            Some(_) => return beside_hash_if(!new.is_repeated_exit),
            None => {}
        }
        let is_hashed_kind = is_hashed_kind(symptom)
            && (context.has_brokers || symptom != Symptom::PartitionState)
            && new.logs.is_none_or(|logs| was_compared(logs, id, symptom));
        match context.occasion {
            Occasion::Recheck if is_hashed_kind && !is_of_changed_disk => Age::Missed,
            Occasion::Recheck => Age::MissedBesideHash,
            Occasion::Event if is_hashed_kind => {
                self.symptoms.insert((id, symptom));
                match (is_first, is_of_changed_disk) {
                    (true, false) => Age::Hashed,
                    (true, true) => {
                        beside_hash_if(self.beside_hash(earlier).all(|other| other.id != id))
                    }
                    (false, false) if !new.has_new_signature => Age::Missed,
                    (false, _) => beside_hash_if(new.has_new_signature),
                }
            }
            _ => beside_hash_if(!new.is_consequence && self.symptoms.insert((id, symptom))),
        }
    }

    /// Records the age of the violation at `index`, which is new or replaces one that no release saw. Returns whether it is hashed.
    pub(crate) fn insert(&mut self, index: usize, violation: &Violation, age: Age) -> bool {
        self.ages.drain(index..self.ages.len().min(index + 1));
        self.ages.push(age);
        self.hashed
            .extend((age == Age::Hashed).then(|| violation.clone()));
        age == Age::Hashed
    }

    /// The index of a violation that no release saw and that `is_same` as one that they did see. Released fields have the later one.
    pub(crate) fn superseded(
        &self,
        violations: &[Violation],
        is_same: impl Fn(&Violation) -> bool,
    ) -> Option<usize> {
        let mut all = violations.iter().zip(&self.ages);
        all.position(|(violation, age)| !age.was_reported() && is_same(violation))
    }

    /// The second list of earlier releases.
    pub(super) fn beside_hash<'a>(
        &'a self,
        violations: &'a [Violation],
    ) -> impl Iterator<Item = &'a Violation> {
        let all = violations.iter().zip(&self.ages);
        all.filter(|(_, age)| matches!(age, Age::BesideHash | Age::Overlooked))
            .map(|(violation, _)| violation)
    }

    /// Whether the journal has the last of `violations`, which is `exit`: that of the hash, and for each reason the first that cannot be.
    pub(crate) fn is_journaled(
        &self,
        violations: &[Violation],
        exit: &Exit,
        context: &ReportContext,
    ) -> bool {
        let Some((last, earlier)) = violations.split_last() else {
            return false;
        };
        let is_of_changed_disk = last
            .node
            .is_some_and(|node| context.disk_changed_nodes.contains(&node));
        self.ages.last() == Some(&Age::Hashed)
            || (is_of_changed_disk || !is_hashed_exit(exit))
                && self
                    .beside_hash(earlier)
                    .all(|other| other.breach.exit_reason() != Some(exit.reason))
    }
}

/// Whether kraftsim 0.1.3 had this symptom.
pub(super) fn is_hashed_kind(symptom: Symptom) -> bool {
    symptom <= Symptom::ReplicationFactorMismatch
}

/// Whether kraftsim 0.1.3 reported this violation beside the hash if the node's disk was changed.
pub(super) fn is_of_disk_or_exit(id: &str, symptom: Symptom) -> bool {
    is_hashed_kind(symptom) && ["EXIT-1", "DUR-3", "EXIT-2", "SNAP-6"].contains(&id)
}

/// kraftsim 0.1.3 compared metadata only while the log determined all of it.
fn was_compared(logs: &Logs, id: &str, symptom: Symptom) -> bool {
    match symptom {
        Symptom::FeaturesDiffer | Symptom::FeaturesGuessed => {
            logs.begins_at_zero() && !logs.replays.has_local_records
        }
        Symptom::ImageDiffers
        | Symptom::ReplayDiffers
        | Symptom::SnapshotDiffers
        | Symptom::BrokerImageDiffers
        | Symptom::TransactionVisible => {
            logs.begins_at_zero()
                && !logs.replays.is_inexact
                && !(id == "BOOT-2" && logs.replays.has_tokens_on_real_nodes())
        }
        _ => true,
    }
}

/// An exit for one of these reasons is beside the hash if the preconditions hold.
#[rustfmt::skip]
const EXITS_BESIDE_HASH: [(ExitReason, &[Precondition]); 9] = [
    (ExitReason::Assertion(Assertion::IsFollower), &[Restart]),
    (ExitReason::Assertion(Assertion::IsNotLeader), &[Restart, NoPreVote]),
    (ExitReason::Assertion(Assertion::LeaderIsConsistent), &[Restart]),
    (ExitReason::Assertion(Assertion::ResponderIsVoter), &[VoterSetInLog]),
    (ExitReason::Assertion(Assertion::RequestIsValid), &[OldVote]),
    (ExitReason::Assertion(Assertion::RequestIsValid), &[Restart, NoPreVote]),
    (ExitReason::Assertion(Assertion::LeaderHasEndpoints), &[DynamicVoters]),
    (ExitReason::BatchTooLarge, &[SmallSegments]),
    (ExitReason::BrokerRegistration, &[]),
];

fn is_hashed_exit(exit: &Exit) -> bool {
    let holds = |precondition| exit.preconditions.contains(precondition);
    let is_listed = EXITS_BESIDE_HASH
        .iter()
        .any(|(reason, needs)| *reason == exit.reason && needs.iter().all(holds));
    let has_both_levels = exit.reason == ExitReason::LevelTooOld && exit.has_too_new_level;
    // An ignored fsync is the only damage whose exit is hashed. `Election` and `Content` imply it, unless the disk was changed.
    let is_unsynced = |damage: &Damage| matches!(damage, Damage::Election | Damage::Content);
    !is_listed && !has_both_levels && exit.damage.iter().all(is_unsynced)
}
