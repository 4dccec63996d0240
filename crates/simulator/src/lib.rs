//! Re-exports the simulation crates. This crate has no code of its own.
//!
//! Reading order: [`world`] (machines, network, disks, and the order of events), [`invariants`], [`scenario`] (the language
//! and its execution), [`run`] and [`observer`] (the engine), [`explore`] and [`search`] (random runs, shrinking),
//! [`rehearse`] and [`upgrade`], [`drive`] (step-by-step comparison with Kafka's classes).
//!
//! ```
//! use disk::Disk as _;
//! use simulator::SimDisk;
//! let mut disk = SimDisk::new();
//! disk.create_dir_all("/data")?;
//! disk.create("/data/quorum-state")?;
//! disk.power_loss();
//! assert_eq!(disk.size("/data/quorum-state")?, None, "the directory entry was never synced");
//! # Ok::<(), disk::DiskError>(())
//! ```

#![allow(deprecated, reason = "released paths are re-exported")]

// The old names of enums are hidden re-exports, not type aliases in `compat`, because an alias would not allow `use Enum::Variant`.
mod compat;

pub use ::search::explore;
pub use ::upgrade::profile as upgrade;
pub use ::world::{
    ADMINISTRATOR, AdminRequest, AdminResponse, Direction, DiskFault, DiskState, DnsResult,
    DownReason, FaultEffect, FileView, LinkState, Machine, MessageFault, MessageRule, NamePattern,
    Network, SendOutcome, SimDisk, TraceEvent, TraceOptions, Wire, World,
};
pub use compat::FileSight;
pub use drive;
pub use engine::describe;
#[doc(hidden)]
pub use world::{
    AdministratorAnswer, DnsResult as Resolved, DownReason as Down, MessageFault as MessageFate,
    Question, SendOutcome as Fate, Sight, TraceOptions as Detail,
};

/// The verdict on a finished run.
pub mod judge {
    #[doc(hidden)]
    pub use self::ExitJustification as ExitExcuse;
    pub use ::invariants::{
        ExitJustification, LoggedFault, Period, ProcessExit, Skip, SkipKind, Subject,
    };
    pub use engine::judge::{
        Acceptance, AcceptedBugs, AddedFaults, CheckResult, Checks, Exits, JudgedViolation,
        Judgement, KnownBugsHit, NotChecked, Policy, RunResult, Status, Transcript,
    };
}

/// Machines, network, disks, and the order of events.
pub mod world {
    #[doc(hidden)]
    pub use self::MessageFault as MessageFate;
    #[doc(hidden)]
    pub use self::{
        DnsResult as Resolved, DownReason as Down, STOP_TIMEOUT as STOP_LIMIT, SendOutcome as Fate,
        TraceOptions as Detail,
    };
    pub use ::world::{
        ADMINISTRATOR, AdminRequest, AdminResponse, Choice, Direction, DiskFault, DiskState,
        DnsResult, DownReason, EPOCH_MS, EnabledEvent, Environment, FaultEffect, FileView,
        LastError, LinkState, Machine, MessageFault, MessageRule, MessageSummary, NamePattern,
        Network, NotEnabled, PendingMessage, SCOPE_TARGET, STOP_TIMEOUT, SendOutcome, SimDisk,
        TraceEvent, TraceOptions, Wire, World,
    };
    #[doc(hidden)]
    pub use ::world::{
        AdminRequest as Question, AdminResponse as AdministratorAnswer, TraceEvent as Sight,
    };

    pub use crate::compat::Letter;
}

/// The safety and liveness properties.
pub mod invariants {
    #[doc(hidden)]
    pub use ::invariants::LIVENESS_PROPERTIES as JUDGED;
    pub use ::invariants::{
        Breach, CheckKind, CommittedBatch, CustomInvariant, ExpectedBootstrap, Invariant,
        Invariants, LIVENESS_PROPERTIES, LivenessProperty, Observation, Observed,
        ObservedActivation, SharedBatches, SourceKind, StrictProperty, Symptom, Violation,
        acknowledged_is_durable, admin_model, bootstrap_as_formatted, callback_contract,
        check_quorum, checkpoint_voters, checkpoints, committed_is_kept, controller_model,
        format_model, formatted_as_requested, image_ladder, is_no_op, log_matching, logs,
        majority_holds, memory_is_stored, metadata_version_first, monotonic_epoch,
        one_voter_change, records, reported_features, responses_match_log, sets_metadata_version,
        single_leader, versions_allowed,
    };
    #[doc(hidden)]
    pub use ::invariants::{
        OwnInvariant, answers_are_true, formatted_as_asked, leader_is_heard, told_features,
    };

    pub use crate::compat::Judged;

    /// The observations of a run that the invariants check.
    pub mod observation {
        #[doc(hidden)]
        pub use self::{
            AdminOutcome as Answer, LogStartState as LogBegin, ObservedImage as KnownUpTo,
        };
        #[doc(hidden)]
        pub use ::invariants::observation::AdminChange as Wish;
        pub use ::invariants::observation::{
            AdminChange, AdminOutcome, ElectionState, ExpectedBootstrap, FormattedDisk, Leadership,
            LogStartState, Observation, Observed, ObservedActivation, ObservedImage,
            SnapshotContent, Voters,
        };

        pub use crate::compat::Beliefs;
    }
}

/// Records the events of a run in a journal, and passes them to the invariant checks.
pub mod observer {
    #[doc(hidden)]
    pub use self::Importance as Weight;
    #[doc(hidden)]
    pub use engine::observer::JournalEvent as Happening;
    pub use engine::observer::{
        ActivationDecision, ActivationRow, BootstrapItem, BootstrapOutcome, Callback, CommandKind,
        Difference, EventData, EventDetail, Importance, JournalEntry, JournalEvent, LogBatches,
        Observer, ResponseCode, batches, checkpoint_content, legacy_records, log_reader, source,
    };
    #[doc(hidden)]
    pub use node::{Callback as Heard, Listener as Hearer};
}

/// Random runs, shrinking, sweeps, upgrade paths, and the attribution of failures to known bugs.
pub mod search {
    pub use ::search::{
        DEFAULT_EVENT_BUDGET, Evidence, Failure, FindFirst, InputFiles, METADATA_DELTA_BUGS,
        Rerunnable, ShrunkExpectation, ShrunkScenario, Signature, Sweep, SweepOutcome, SweepPoint,
        SweepRun, attribute, bugs_that_exit_first, cause_of_violation, causes, causes_of_violation,
        exhaust, explore, find_sequentially, is_independent_of_mutants, known_bugs, known_causes,
        named_causes, shrink, shrink_expectation, shrink_violation, triage,
    };
    #[doc(hidden)]
    pub use ::search::{
        EFFORT, FirstOf, Given, Repeatable, ScenarioInputs, Shrunk, Subject, SweepEnding,
        SweepTrial, one_by_one, shrink_until,
    };

    /// Drives a simulated cluster, and records its actions as a scenario.
    #[doc(hidden)]
    pub mod cluster {
        pub use workload::{
            Cluster, ClusterShape, FAULT_ALIASES, FIRST_BROKER, FaultContract, FaultPlan,
            FaultTiming, Faults, SCRIPTED_BROKERS, Strikes, Supervision, UnknownFault,
            stored_fault, timing_declaration,
        };
    }

    /// Generates, runs, checks and shrinks upgrade paths.
    pub mod upgrade {
        pub use ::upgrade::{
            Brokers, Checker, EarlyUpgrade, Error, Fault, FeatureLevel, FormatOptions, Generator,
            Hazard, History, InjectedFault, Mistake, Outcome, RollOrder, Setup, Stage, Step,
            StepReport, Unsupported, UpgradePath, UpgradePathBuilder, Verdict,
        };
    }
}

/// Simulates upgrades and restarts on copies of a cluster's log directories.
pub mod rehearse {
    #[doc(hidden)]
    pub use self::{
        EntryFilter as WantIn, RunResults as Timings, ScannedDirectory as FoundDirectory,
        join_ids as sequence,
    };
    pub use ::node_input::{EntryFilter, LoadedNode, ScannedDirectory, load};
    #[doc(hidden)]
    pub use ::rehearse::PhaseFault as Trouble;
    pub use ::rehearse::{
        ActivationOutcome, Audit, Availability, BrokerOutcome, CrashPoint, DamageKind, Edit,
        Entity, FileDamage, Inventory, Loss, LossCause, MessageLoss, MessageState, Messages,
        NodeChanges, NodeOutcome, OldBroker, PartitionList, PhaseEnd, PhaseFault, PhaseOutcome,
        PhaseVerdict, Plan, PlannedNode, QuorumFacts, Rehearsal, RollOrder, Rollback,
        RollbackCheck, RunGroup, RunKey, RunResults, SegmentOffsets, Segments, Skew, StartEvent,
        StartOrder, Step, ToolOutput, UnknownReason, UnknownReplica, UnreadFolder, catch_up,
        crash_points, describe_releases, differences, entity_list, first_leader, join_ids,
        level_name, rehearse, rehearse_against,
    };
    #[doc(hidden)]
    pub use ::rehearse::{Beat, Ending, Exchange, LookBack, on};
    pub use ::upgrade::profile as upgrade;

    pub use crate::compat::WayBack;

    /// The verdict that `rehearse` and `diagnose` print.
    pub mod verdict {
        pub use ::rehearse::verdict::{
            Answer, ConfigOverride, EarlyExit, HarmfulStart, Inputs, LeftoverRegistration,
            LostRange, MetadataState, NodeInput, Problem, ProblemKind, Requirement, ResultReport,
            Status, Unavailable, Unchecked, Verdict, VerdictReport,
        };
    }

    /// The recovery procedures that `diagnose` offers, as steps and as commands.
    pub mod recovery {
        pub use ::rehearse::recovery::{
            Action, BackupScope, Condition, Deployment, Diagnosis, Instruction, Procedure,
            ProcedureStep, RejectedProcedure, Rejection, Runner, Sequential, Setting, Syntax, Tool,
        };
    }

    /// The causes of an outage, and the candidate recovery procedures.
    pub mod diagnose {
        #[doc(hidden)]
        pub use self::FileLocation as Place;
        pub use ::rehearse::diagnose::{
            Assumption, Cause, CreatedNode, FileLocation, Finding, NodeFacts, Position,
            ProcedureKind, RecoveryProcedure, Trial, UNKNOWN_CLUSTER_ID, before_start,
            causes_of_loss, deduplicate, differing_logs, findings, majority_end, new_directory_id,
            voter_directory,
        };
        #[doc(hidden)]
        pub use ::rehearse::diagnose::{apart, gathered};

        pub use crate::compat::WayOut;
    }
}

/// The scenario language, and its execution.
pub mod scenario {
    #[doc(hidden)]
    pub use self::{
        ExpectedOutcome as Demand, LineColumn as Place, with_version_line as versioned,
    };
    pub use ::scenario::rule_file::rule_set;
    pub use ::scenario::{
        Action, Command, Condition, ExpectedOutcome, LineColumn, Problem, Scenario, ScenarioLine,
        Span, Spanned, Statement, VERSION, action, check, command, condition, document, duration,
        feature_level, is_secret, known_feature, limits, mask_urls, moment, nearest, nearest_key,
        parse, parse_command, secrets, verbs, with_version_line, without_secrets,
    };
    pub use engine::playback as run;
}

/// Actions, conditions, and the loop that advances time.
pub mod run {
    #[doc(hidden)]
    pub use self::{ClusterSpec as Setting, IdPlaceholders as Roles, LineColumn as Place};
    pub use ::scenario::{
        Action, Condition, LineColumn, Problem, Span, Spanned, action, condition, duration,
        feature_level, moment, nearest, nearest_key,
    };
    pub use engine::run::{
        ActionOutput, Agent, BugOverrides, ClusterSpec, Delays, Files, IdPlaceholders,
        PartitionStates, RegisteredBroker, RollingRestart, Run, StalledNode, Truth, setting,
        until_stopped, version_name,
    };
    #[doc(hidden)]
    pub use engine::run::{Quirks, Said};
}
