//! The layers below the rest of the library, for programs that need more than a verdict.

/// The plans and runs of a rehearsal, and the diagnosis of `diagnose`.
pub mod rehearse {
    pub use ::rehearse::{
        ActivationOutcome, Audit, Availability, BrokerOutcome, CommandStep, CrashPoint, DamageKind,
        Edit, Entity, FileDamage, Inventory, Loss, LossCause, MessageLoss, MessageState, Messages,
        NodeChanges, NodeOutcome, OldBroker, PartitionList, PhaseEnd, PhaseFault, PhaseOutcome,
        PhaseVerdict, Plan, PlannedNode, QuorumFacts, Rehearsal, Rollback, RollbackCheck, RunGroup,
        RunKey, RunResults, SegmentOffsets, Segments, Skew, StartEvent, StartOrder, Step,
        ToolOutput, UnknownReason, UnknownReplica, UnreadFolder, catch_up, crash_points,
        describe_releases, diagnose, entity_list, first_leader, level_name, recovery, rehearse,
        rehearse_against, verdict,
    };
    pub use rehearse::input::{EntryFilter, LoadedNode, ScannedDirectory, load};
}

/// The scenario language.
pub mod scenario {
    pub use ::scenario::limits;
}
