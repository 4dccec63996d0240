//! Compatibility with earlier kraftsim releases: old names, old wording, and which violations each of them saw.

pub(crate) mod frozen_view;
mod two_lists;
pub(crate) mod wording;

use crate::controller_model::{Exchange, Sessions, Verdict};
use crate::logs::Logs;
use crate::observation::AdminOutcome;
use crate::replica_log::ReplicaLog;
use crate::{Breach, CheckSummary, Invariants};
use determinism::{Time, deprecated_aliases};
use protocol::controller::ControllerRequest;
use raft::message::Errors;
use records::NodeId;
use std::collections::BTreeSet;

use crate::known_failures::Precondition;
pub use crate::{CheckSummary as Remarks, CustomInvariant as OwnInvariant};

pub mod answers_are_true {
    pub use crate::responses_match_log::ResponsesMatchLog as AnswersAreTrue;
}

/// The checks of SNAP-1 and SNAP-2.
pub mod checkpoints {
    pub use crate::promise::checkpoints::CheckpointOfCommitted;
    pub use crate::promise::log_start::CheckpointAtLogStart;
}

pub mod formatted_as_asked {
    pub use crate::formatted_as_requested::FormattedAsRequested as FormattedAsAsked;
}

pub mod leader_is_heard {
    pub use crate::check_quorum::{CHECK_INTERVAL_MS as LOOK_MS, CheckQuorum as LeaderIsHeard};
}

pub mod told_features {
    pub use crate::reported_features::ReportedFeatures as ToldFeatures;
}

#[doc(hidden)]
impl Invariants {
    deprecated_aliases! {
        exact_checks => effect_check_counts(&self) -> (u64, u64);
        judge => report_no_progress(&mut self, now: Time, id: &str, unmet: String) -> bool;
        judge_as => report_liveness(&mut self, now: Time, id: &str, breach: Breach) -> bool;
        named => resolve_id(id: &str) -> Vec<&'static str>;
        remarks => check_summary(&self) -> CheckSummary;
    }

    #[deprecated = "each exit has its own circumstances: see `process_exits`"]
    pub fn exit_in(&mut self, preconditions: BTreeSet<Precondition>) {
        self.reports
            .summary
            .preconditions_mut()
            .extend(preconditions);
    }
}

#[doc(hidden)]
impl Sessions {
    deprecated_aliases! {
        depend_on => are_affected_by(request: &ControllerRequest) -> bool;
        judge => check(&mut self, exchange: Exchange<'_>, command: &str) -> Verdict;
    }
}

#[doc(hidden)]
impl Logs {
    deprecated_aliases! {
        of => replica(&self, node: NodeId) -> Option<&ReplicaLog>;
        forgotten_epoch_at => pruned_epoch_at(&self, offset: i64) -> Option<i32>;
        forgotten_before => pruned_before(&self) -> i64;
    }
}

#[doc(hidden)]
impl AdminOutcome {
    deprecated_aliases! {
        of => from_code(code: Errors) -> Self;
    }
}
