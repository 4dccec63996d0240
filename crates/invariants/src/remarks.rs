//! [`Remarks`]: the results of a run's checks other than its violations.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;

use crate::known_failures::Circumstance;
use crate::violation::Violation;

/// Additional results of the checks. The run's hash does not cover them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Remarks {
    /// Exits that violate EXIT-1, and that scenarios of version 1 do not report; at most one for each reason.
    pub exits: Vec<Violation>,
    /// The preconditions of known failures that held.
    pub circumstances: BTreeSet<Circumstance>,
    pub skipped: BTreeSet<Skip>,
    /// For each violated invariant, the time of its latest new symptom.
    pub last_symptom: BTreeMap<&'static str, Time>,
}

/// A check that did not apply to a run, or to a part of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Skip {
    Replay,
    ExactEffect,
    DiskFault,
    FencedLeader,
    StrandedNode,
    VoterChange,
    Promptness,
    StableLeader,
    Liveness,
    Audit,
    RealNode,
    RealFault,
}

impl Skip {
    /// Every kind, in the order of the declaration.
    pub const ALL: &[Skip] = &[
        Skip::Replay,
        Skip::ExactEffect,
        Skip::DiskFault,
        Skip::FencedLeader,
        Skip::StrandedNode,
        Skip::VoterChange,
        Skip::Promptness,
        Skip::StableLeader,
        Skip::Liveness,
        Skip::Audit,
        Skip::RealNode,
        Skip::RealFault,
    ];

    /// Why the check does not apply.
    pub fn reason(self) -> &'static str {
        match self {
            Skip::Replay => {
                "BOOT-2, SNAP-3, TXN-1 and LIN-2 need the whole log, and configs that every release keeps."
            }
            Skip::ExactEffect => {
                "LIN-3 needs a request that the model knows, and an idle controller."
            }
            Skip::DiskFault => {
                "EXIT-1, EXIT-2, DUR-3 and SNAP-6 do not hold for a process whose disk has failed or was changed."
            }
            Skip::FencedLeader => "BRK-3 accepts the fenced leaders of releases up to 4.0.",
            Skip::StrandedNode => {
                "LIVE-3 does not wait for a node that knows no voter, or lacks a feature level."
            }
            Skip::VoterChange => {
                "LIVE-1 does not wait for a change of the voters if a node may never find the leader, or for a new address up to 4.0."
            }
            Skip::Promptness => {
                "LIVE-4 needs the high watermark in fetches, or three voters for a handover."
            }
            Skip::StableLeader => "LDR-3 needs pre-vote on every node.",
            Skip::Liveness => "No liveness property holds outside the fault model.",
            Skip::Audit => {
                "An upgrade path is audited only if it is supported and finishes as requested."
            }
            Skip::RealNode => {
                "A real node does not show what CB-2 and CB-3 need. On it, CB-1 checks only the moment of a leader change, \
                 and SNAP-3 not the controller's own state. Small files other than quorum-state count as synced."
            }
            Skip::RealFault => {
                "Read errors, flipped bits, injected controller errors and records, small appends and combined nodes need the model."
            }
        }
    }

    /// The name in summaries and in JSON, which begins with the first of its invariants.
    pub fn name(self) -> &'static str {
        match self {
            Skip::Replay => "SNAP-3/incomplete-log",
            Skip::ExactEffect => "LIN-3/some-requests",
            Skip::DiskFault => "EXIT-1/disk-fault",
            Skip::FencedLeader => "BRK-3/fenced-leader",
            Skip::StrandedNode => "LIVE-3/stranded-node",
            Skip::VoterChange => "LIVE-1/voter-change",
            Skip::Promptness => "LIVE-4/not-promised",
            Skip::StableLeader => "LDR-3/no-pre-vote",
            Skip::Liveness => "LIVE-1/outside-fault-model",
            Skip::Audit => "SNAP-3/no-audit",
            Skip::RealNode => "CB-2/real-node",
            Skip::RealFault => "EXIT-1/real-node-faults",
        }
    }
}
