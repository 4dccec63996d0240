//! [`CheckSummary`]: the supplementary results of a run's checks, such as process exits and skipped checks.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use node::ExitReason;

use crate::known_failures::Precondition;
use crate::process_exit::ProcessExit;
use crate::violation::Violation;

/// The check results that are excluded from the run hash, the digest that identifies a deterministic run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CheckSummary {
    /// The violations, mostly process exits, that run hashes and version 1 scenarios ignore for backward compatibility.
    pub exits: Vec<Violation>,
    /// The preconditions of known Kafka bugs that held at any time. See also [`Self::preconditions_at`].
    pub circumstances: BTreeSet<Precondition>,
    pub skipped: BTreeSet<Skip>,
    /// For each violated invariant, the last time at which it was violated in a new way.
    pub last_symptom: BTreeMap<&'static str, Time>,
    /// The ids of the invariants that made at least one comparison. A custom invariant is included after its first observation.
    pub checked: BTreeSet<&'static str>,
    /// Whether the [strict properties](crate::StrictProperty) were switched on.
    pub is_strict: bool,
    /// Every spontaneous exit and every refused start, in order, even if the run is not strict.
    pub process_exits: Vec<ProcessExit>,
    /// The first fault with each signature that a real node has logged.
    pub logged_faults: Vec<crate::LoggedFault>,
    /// The error of the JVM driver of a real Kafka node, if it failed. All other results of the run are then invalid.
    pub driver_failure: Option<String>,
    /// The ids of the [former rules](releases::Rules::former_rules) of all processes.
    pub(crate) former_rules: BTreeSet<&'static str>,
    /// The periods in which each cluster-wide precondition of a known failure held. An open period ends at `Time::MAX`.
    periods: BTreeMap<Precondition, Vec<(Time, Time)>>,
}

impl CheckSummary {
    pub fn preconditions(&self) -> &BTreeSet<Precondition> {
        &self.circumstances
    }

    pub fn preconditions_mut(&mut self) -> &mut BTreeSet<Precondition> {
        &mut self.circumstances
    }

    /// Returns the preconditions that held at time `at` for the cluster, and for the process that last exited with reason `exit`. If
    /// several processes exited simultaneously, only their common preconditions are included.
    pub fn preconditions_at(&self, at: Time, exit: Option<ExitReason>) -> BTreeSet<Precondition> {
        let exits = self.process_exits.iter().rev().filter(|recorded| {
            recorded.violation.at <= at && recorded.violation.breach.exit_reason() == exit
        });
        let last_exit_at = exits.clone().next().map(|recorded| recorded.violation.at);
        let mut preconditions = exits
            .take_while(|recorded| Some(recorded.violation.at) == last_exit_at)
            .map(|recorded| recorded.preconditions.clone())
            .reduce(|common, next| &common & &next)
            .unwrap_or_default();
        let covers = |(from, to): &(Time, Time)| (*from..=*to).contains(&at);
        let current = self
            .periods
            .iter()
            .filter(|(_, periods)| periods.iter().any(covers));
        preconditions.extend(current.map(|(precondition, _)| *precondition));
        preconditions
    }

    pub(crate) fn begin_period(&mut self, now: Time, precondition: Precondition) {
        self.preconditions_mut().insert(precondition);
        let periods = self.periods.entry(precondition).or_default();
        if periods.last().is_none_or(|(_, to)| *to != Time::MAX) {
            periods.push((now, Time::MAX));
        }
    }

    pub(crate) fn end_period(&mut self, now: Time, precondition: Precondition) {
        if let Some([.., (_, to)]) = self.periods.get_mut(&precondition).map(Vec::as_mut_slice) {
            *to = now.min(*to);
        }
    }
}

/// Declares [`Skip`]. Each row has the variant, its name, the affected invariants and the reason.
macro_rules! skips {
    ($($variant:ident, $name:literal, $invariants:expr, $reason:literal;)*) => {
        /// A check that did not apply to a run, or to a part of it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum Skip {
            $(#[doc = $reason] $variant,)*
        }

        impl Skip {
            pub const ALL: &[Skip] = &[$(Skip::$variant,)*];

            pub fn reason(self) -> &'static str {
                match self {
                    $(Skip::$variant => $reason,)*
                }
            }

            /// The ids of the invariants that are left partly unchecked.
            pub fn invariants(self) -> &'static [&'static str] {
                match self {
                    $(Skip::$variant => &$invariants,)*
                }
            }

            /// The name in summaries and in JSON. It begins with the id of the first affected invariant.
            pub fn name(self) -> &'static str {
                match self {
                    $(Skip::$variant => $name,)*
                }
            }
        }
    };
}

skips! {
    Replay, "SNAP-3/incomplete-log", ["SNAP-3", "BOOT-2", "LIN-2", "TXN-1"],
        "BOOT-2, SNAP-3, TXN-1 and LIN-2 need the whole log, and configs that every release keeps.";
    ExactEffect, "LIN-3/some-requests", ["LIN-3"],
        "LIN-3 needs a request that the model knows, and an idle controller.";
    DiskFault, "EXIT-1/disk-fault", ["EXIT-1", "DUR-3", "EXIT-2", "SNAP-6"],
        "EXIT-1, EXIT-2, DUR-3 and SNAP-6 do not hold for a process whose disk has failed or was changed.";
    FencedLeader, "BRK-3/fenced-leader", ["BRK-3"],
        "BRK-3 accepts the fenced leaders of releases up to 4.0.";
    StrandedNode, "LIVE-3/stranded-node", ["LIVE-3"],
        "LIVE-3 does not wait for a node that knows no voter, or lacks a feature level.";
    VoterChange, "LIVE-1/voter-change", ["LIVE-1"],
        "LIVE-1 skips a voter change if a node may be unable to find the leader. On Kafka 4.0 and older, it also skips address updates.";
    Promptness, "LIVE-4/not-promised", ["LIVE-4"],
        "LIVE-4 checks commits only if fetch requests carry the high watermark, and handovers only with at least three voters.";
    StableLeader, "LDR-3/no-pre-vote", ["LDR-3"],
        "LDR-3 needs pre-vote on every node.";
    Liveness, "LIVE-1/outside-fault-model", ["LIVE-1", "LDR-3", "LIVE-2", "LIVE-3", "LIVE-4"],
        "No liveness property holds outside the fault model.";
    Audit, "SNAP-3/no-audit", ["SNAP-3"],
        "An upgrade path is audited only if it is supported and finishes as requested.";
    RealNode, "CB-2/real-node", ["CB-2", "CB-1", "CB-3"],
        "A real node does not show what CB-2 and CB-3 need. On it, CB-1 checks only the moment of a leader change. \
         Small files other than quorum-state count as synced.";
    RealFault, "EXIT-1/real-node-faults", ["EXIT-1"],
        "Read errors, flipped bits, injected controller errors and records, small appends and combined nodes need the model.";
    Outage, "EXIT-1/outage", ["EXIT-1"],
        "EXIT-1 accepts that a broker gives up its registration during an outage.";
    NewCluster, "LOG-1/new-cluster", ["LOG-1", "BOOT-3", "LDR-1", "LDR-2", "LIN-1", "LOG-2"],
        "The files of every node were changed, which begins a new cluster. What the old one committed can be lost unnoticed.";
    UnknownRecord, "SNAP-3/unknown-record", ["SNAP-3", "BOOT-2", "BOOT-3", "FEAT-2", "LIN-3"],
        "A record of a type that only the jars know is carried as bytes. Its effect, its presence in snapshots and the \
         feature level that it needs are not checked. If it changes known metadata, the log counts as incomplete.";
    UnknownRecordVersion, "SNAP-3/unknown-fields", ["SNAP-3", "BOOT-2", "LIN-3"],
        "The new fields of a record version that only the jars know are not checked.";
    Spin, "LIVE-5/not-pedantic", ["LIVE-5"],
        "A raft thread polls without waiting, as observers without a leader do (KAFKA-21657). Only `pedantic` fails for that.";
    DivergedNode, "META-1/diverged-node", ["META-1", "BOOT-4", "BRK-3", "BRK-4", "BRK-5", "BRK-6", "BRK-7", "DIR-1", "DIR-2", "ELR-1", "ELR-2",
        "FEAT-3", "FEAT-4", "LIN-4", "LIN-5", "META-2", "META-3", "PART-1", "PART-2", "PART-3", "PART-4"],
        "A node's metadata differ from the committed log, which is reported. Until it restarts, the wrong decisions that follow are not.";
    DeltaBugs, "SNAP-3/without-delta-bugs", ["SNAP-3"],
        "This profile runs without the bugs of Kafka that a deletion and a restart trigger. The profile `limits` has them.";
}

#[cfg(test)]
mod tests {
    use super::{CheckSummary, Precondition::RemovedLeader, Time};

    #[test]
    fn a_precondition_does_not_hold_between_its_periods() {
        let mut summary = CheckSummary::default();
        for now in [1, 3].map(Time::from_secs) {
            summary.begin_period(now, RemovedLeader);
            summary.end_period(now, RemovedLeader);
        }
        let count_at = |at| summary.preconditions_at(Time::from_secs(at), None).len();
        assert_eq!([1, 2, 3, 4].map(count_at), [1, 0, 1, 0]);
    }
}
