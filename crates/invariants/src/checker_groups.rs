//! Lists the built-in checkers, and dispatches events to them.

use records::NodeId;

use super::conformance::{
    bootstrap_as_formatted, brokers, format_matches, formatted_as_requested, image_ladder,
    versions_allowed,
};
use super::fact::Fact;
use super::inspection::Inspection;
use super::logs::Logs;
use super::promise::{
    acknowledged_is_durable, callback_contract, check_quorum, checkpoint_voters, checkpoints,
    committed_is_kept, exits, format_commands, formatted_files, log_matching, log_start,
    majority_holds, memory_is_stored, metadata_version_first, monotonic_epoch, one_voter_change,
    process, raft_requests, reported_features, responses_match_log, single_leader, snapshots,
};
use super::promise::{
    bootstrap_records, causes, directories, elections, eligible_leaders, feature_levels,
    inactive_brokers, partitions, reassignments, refusals, registration, responses, sessions,
    valid_records,
};
use super::violation::Definition;
use super::{Breach, CheckKind, Checker, Context, Coverage, Invariant, Observation, Observed};

/// A checker with its coverage, which records whether the run has exercised the check.
#[derive(Clone, Debug, Default)]
pub(crate) struct TrackedChecker<C> {
    pub(crate) checker: C,
    pub(crate) coverage: Coverage,
}

impl<C: Checker> TrackedChecker<C> {
    #[inline]
    pub(crate) fn check(
        &mut self,
        logs: &Logs,
        node: NodeId,
        event: &Observed<'_>,
        fact: Option<&Fact<'_>>,
    ) -> Result<(), Breach> {
        self.checker.on_observed(
            &mut Context::new(logs, node, &mut self.coverage),
            event,
            fact,
        )
    }

    #[inline]
    fn inspect(
        &mut self,
        logs: &Logs,
        node: NodeId,
        event: &Inspection<'_>,
        fact: Option<&Fact<'_>>,
    ) -> Result<(), Breach> {
        let cx = &mut Context::new(logs, node, &mut self.coverage);
        self.checker.inspect(cx, event)?;
        fact.map_or(Ok(()), |fact| self.checker.check_fact(cx, fact))
    }
}

/// Declares a struct with one field per checker. The checkers receive each event in the order of the fields.
macro_rules! group {
    ($group:ident; $($name:ident: $kind:ty,)*) => {
        #[derive(Clone, Debug, Default)]
        pub(crate) struct $group {
            $(pub(crate) $name: TrackedChecker<$kind>,)*
        }

        impl $group {
            /// The id and the kind of each checker.
            pub(crate) const KINDS: &[(&str, CheckKind)] = &[$((<$kind>::ID, <$kind>::KIND),)*];

            /// Returns each checker with its [`Checker::EXERCISED_BY`] and its coverage.
            pub(crate) fn all(&self) -> Vec<(&dyn Invariant, &'static str, &Coverage)> {
                vec![$((&self.$name.checker, <$kind>::EXERCISED_BY, &self.$name.coverage),)*]
            }
        }
    };
}

/// Declares a group that receives every observation and inspection.
macro_rules! checkers {
    ($group:ident; $($name:ident: $kind:ty,)*) => {
        group! { $group; $($name: $kind,)* }

        impl $group {
            /// Passes an observation to every checker. Static dispatch lets the compiler omit the checkers that ignore it.
            pub(crate) fn observe(&mut self, logs: &Logs, observation: &Observation<'_>, report: &mut dyn FnMut(Definition, Breach)) {
                let fact = Fact::from_observed(&observation.what);
                $(if let Err(breach) = self.$name.check(logs, observation.node, &observation.what, fact.as_ref()) {
                    report(definition(&self.$name.checker), breach);
                })*
            }

            pub(crate) fn inspect(&mut self, logs: &Logs, node: NodeId, event: &Inspection<'_>, report: &mut dyn FnMut(Definition, Breach)) {
                let fact = Fact::from_inspection(event);
                $(if let Err(breach) = self.$name.inspect(logs, node, event, fact.as_ref()) {
                    report(definition(&self.$name.checker), breach);
                })*
            }
        }
    };
}

/// Declares a group of promises that receives the facts about metadata.
macro_rules! promises {
    ($group:ident; $($name:ident: $kind:ty,)*) => {
        group! { $group; $($name: $kind,)* }

        impl $group {
            pub(crate) fn check_fact(&mut self, logs: &Logs, node: NodeId, fact: &Fact<'_>, report: &mut dyn FnMut(Definition, Breach)) {
                $(if let Err(breach) = self.$name.checker.check_fact(&mut Context::new(logs, node, &mut self.$name.coverage), fact) {
                    report(definition(&self.$name.checker), breach);
                })*
            }
        }
    };
}

pub(crate) fn definition(invariant: &dyn Invariant) -> Definition {
    (invariant.id(), invariant.sentence(), invariant.source())
}

checkers! {
    StrictCheckers;
    no_exit: exits::NoExit,
    no_unexpected_error: exits::NoUnexpectedError,
    snapshots_are_used: snapshots::SnapshotsAreUsed,
    memory_matches_log: process::MemoryMatchesLog,
    snapshots_continue: snapshots::SnapshotsContinue,
    no_busy_loop: process::NoBusyLoop,
    leader_lasts: process::LeaderLasts,
    format_matches: format_matches::FormatMatches,
    format_changes_no_more: formatted_files::FormatChangesNoMore,
    format_is_complete: format_commands::FormatIsComplete,
    bootstrap_matches_format: format_commands::BootstrapMatchesFormat,
    requests_are_validated: raft_requests::RequestsAreValidated,
}

checkers! {
    Checkers;
    metadata_version_first: metadata_version_first::MetadataVersionFirst,
    stable_memory: image_ladder::StableStateIsCommitted,
    bootstrap_as_formatted: bootstrap_as_formatted::BootstrapAsFormatted,
    listener_position: callback_contract::CallbackContract<1>,
    active_listener: callback_contract::CallbackContract<2>,
    activation: callback_contract::CallbackContract<3>,
    acknowledged_is_durable: acknowledged_is_durable::AcknowledgedIsDurable,
    memory_is_stored: memory_is_stored::MemoryIsStored,
    versions_allowed: versions_allowed::VersionsAllowed,
    reported_features: reported_features::ReportedFeatures,
    formatted_as_requested: formatted_as_requested::FormattedAsRequested,
    single_leader: single_leader::SingleLeader,
    monotonic_epoch: monotonic_epoch::MonotonicEpoch,
    check_quorum: check_quorum::CheckQuorum,
    responses_match_log: responses_match_log::ResponsesMatchLog,
    committed_is_kept: committed_is_kept::CommittedIsKept,
    log_matching: log_matching::LogMatching,
    majority_holds: majority_holds::MajorityHolds,
    one_voter_change: one_voter_change::OneVoterChange,
    checkpoint_of_committed: checkpoints::CheckpointOfCommitted,
    checkpoint_at_log_start: log_start::CheckpointAtLogStart,
    checkpoint_voters: checkpoint_voters::CheckpointVoters,
    images_agree: image_ladder::ImagesMatchLog,
    broker_image: brokers::BrokerImage,
    broker_features: brokers::BrokerFeatures,
    partitions: partitions::Partitions,
    transactions_hidden: image_ladder::TransactionsAreHidden,
}

promises! {
    MetadataPromises;
    formatted_records: bootstrap_records::FormattedRecordsAreWritten,
    records_apply: valid_records::RecordsApply,
    records_are_valid: valid_records::RecordsAreValid,
    levels_are_supported: feature_levels::LevelsAreSupported,
    levels_fit_together: feature_levels::LevelsFitTogether,
    broker_epochs: registration::EpochsIdentifyProcesses,
    sessions_are_kept: sessions::SessionsAreKept,
    inactive_brokers: inactive_brokers::InactiveBrokersStayOut,
    directories: directories::DirectoriesAreTracked,
    cordons: directories::CordonsAreRespected,
    elr_is_kept: eligible_leaders::ElrIsKept,
    min_isr: eligible_leaders::MinIsrIsFixed,
    elections_are_safe: elections::ElectionsAreSafe,
    partitions_have_leaders: elections::PartitionsHaveLeaders,
    reassignments_are_safe: reassignments::ReassignmentsAreSafe,
    responses_are_true: responses::ResponsesAreTrue,
    refusals_are_true: refusals::RefusalsAreTrue,
    changes_have_causes: causes::ChangesHaveCauses,
}

promises! {
    PedanticPromises;
    sessions_end: sessions::SessionsEnd,
    reassignments_end: reassignments::ReassignmentsEnd,
    changes_are_needed: valid_records::ChangesAreNeeded,
}
