//! Lists the built-in checkers, and dispatches events to them.

use records::NodeId;

use super::conformance::{
    bootstrap_as_formatted, brokers, format_matches, formatted_as_requested, image_ladder,
    versions_allowed,
};
use super::fact::Fact;
use super::inspection::Inspection;
use super::invariant::{Check, CheckKind};
use super::logs::Logs;
use super::promise::{
    acknowledged_is_durable, bootstrap_records, callback_contract, causes, check_quorum,
    checkpoint_voters, checkpoints, committed_is_kept, directories, elections, eligible_leaders,
    exits, feature_levels, format_commands, formatted_files, inactive_brokers, log_matching,
    log_start, majority_holds, memory_is_stored, metadata_version_first, monotonic_epoch,
    one_voter_change, partitions, process, raft_requests, reassignments, refusals, registration,
    reported_features, responses, responses_match_log, sessions, single_leader, snapshots,
    valid_records,
};
use super::{Breach, Checker, Context, Coverage, Observed};

/// Receives each violation.
pub(crate) type Report<'a> = dyn FnMut(Check, Breach) + 'a;

/// What the checkers receive.
#[derive(Clone, Copy)]
pub(crate) enum Input<'a> {
    Observed(&'a Observed<'a>),
    Inspection(&'a Inspection<'a>),
    Fact(&'a Fact<'a>),
}

/// A checker with its coverage, which records whether the run has exercised the check.
#[derive(Clone, Debug, Default)]
pub(crate) struct TrackedChecker<C> {
    pub(crate) checker: C,
    pub(crate) coverage: Coverage,
}

impl<'a> Input<'a> {
    /// Calls `receive` with the fact in this input, if there is one.
    #[inline]
    fn with_fact(self, receive: impl FnOnce(Option<&Fact<'a>>)) {
        match self {
            Input::Observed(event) => receive(Fact::from_observed(event).as_ref()),
            Input::Inspection(event) => receive(Fact::from_inspection(event).as_ref()),
            Input::Fact(fact) => receive(Some(fact)),
        }
    }
}

impl<C: Checker> TrackedChecker<C> {
    pub(crate) fn check(
        &mut self,
        logs: &Logs,
        node: NodeId,
        input: Input<'_>,
        report: &mut Report<'_>,
    ) {
        input.with_fact(|fact| self.check_with(logs, node, input, fact, report));
    }

    /// Like [`Self::check`], with the `fact` that the caller has extracted once for all checkers.
    #[inline]
    fn check_with(
        &mut self,
        logs: &Logs,
        node: NodeId,
        input: Input<'_>,
        fact: Option<&Fact<'_>>,
        report: &mut Report<'_>,
    ) {
        let cx = &mut Context::new(logs, node, &mut self.coverage);
        let result = match input {
            Input::Observed(event) => self.checker.check(cx, event),
            Input::Inspection(event) => self.checker.inspect(cx, event),
            Input::Fact(_) => Ok(()),
        };
        if let Err(breach) =
            result.and_then(|()| fact.map_or(Ok(()), |fact| self.checker.check_fact(cx, fact)))
        {
            report(C::CHECK, breach);
        }
    }
}

/// Declares a struct with one field per checker. The checkers receive each input in the order of the fields.
macro_rules! checkers {
    ($group:ident; $($name:ident: $kind:ty,)*) => {
        #[derive(Clone, Debug, Default)]
        pub(crate) struct $group {
            $(pub(crate) $name: TrackedChecker<$kind>,)*
        }

        impl $group {
            pub(crate) const CHECKS: &[(Check, CheckKind)] = &[$((<$kind>::CHECK, <$kind>::KIND),)*];

            /// The id and the coverage of each checker.
            pub(crate) fn coverages(&self) -> Vec<(&'static str, &Coverage)> {
                vec![$((<$kind>::CHECK.id, &self.$name.coverage),)*]
            }

            /// Passes an input to every checker. Static dispatch lets the compiler omit the checkers that ignore it.
            pub(crate) fn check(&mut self, logs: &Logs, node: NodeId, input: Input<'_>, report: &mut Report<'_>) {
                input.with_fact(|fact| { $(self.$name.check_with(logs, node, input, fact, report);)* });
            }
        }
    };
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

checkers! {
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

checkers! {
    PedanticPromises;
    sessions_end: sessions::SessionsEnd,
    reassignments_end: reassignments::ReassignmentsEnd,
    changes_are_needed: valid_records::ChangesAreNeeded,
}
