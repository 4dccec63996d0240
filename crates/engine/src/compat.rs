//! Backward compatibility: the API names of earlier releases, and the wording that their transcripts and run hashes contain.
//! Each alias reads `old name => current name`.

pub(crate) mod rolling_restart;
pub(crate) mod verdicts;

use crate::observer::{ActivationDecision, BootstrapOutcome, Importance, Observer};
use crate::playback::{ExternalRun, Session};
use crate::run::{Agent, BugOverrides, ClusterSpec, Files, IdPlaceholders, Phrase, Run};
use determinism::{Time, deprecated_aliases};
use records::NodeId;
use scenario::action::{Declaration, NodeSelector};
use scenario::{Condition, Problem, Span};
use std::fmt;
use world::{AdminRequest, AdminResponse, Machine, TraceOptions, World};

pub use crate::describe::needs_escape as is_hidden;
pub use crate::observer::log_reader::LogChecksum as LogContent;
use crate::observer::{CurrentWording, JournalEntry, JournalEvent};
pub use crate::playback::{
    FinalNodeState as Left, IneffectiveCommand as Ineffective, InputFiles as Given,
    StateDelta as Changed, convert_scenario as converted, inspect as look, run_to_end as finished,
    run_to_end_with_warnings as finished_with_warnings,
};
pub use crate::run::setting::ClusterSpec as Setting;
pub use crate::run::{ActionOutput as Said, BugOverrides as Quirks};
pub use determinism::escape_unprintable as visible;

#[doc(hidden)]
impl Run {
    deprecated_aliases! {
        remarks => check_summary(&self) -> invariants::CheckSummary;
        setting => spec(&self) -> &ClusterSpec;
        found => explain(&self, condition: &Condition) -> String;
        stay => run_while(&mut self, condition: &Condition, length: Time, invariant: Option<&str>, agent: &mut (impl Agent + ?Sized)) -> Result<Result<(), String>, Problem>;
        ask => send_request(&mut self, node: NodeId, admin_request: AdminRequest, command: String);
        judged_requests => checked_request_count(&self) -> u64;
        over => with_world(world: World, spec: ClusterSpec) -> Self;
        ask_quietly => send_unrecorded(&mut self, node: NodeId, admin_request: AdminRequest);
        take_quiet_answers => take_unrecorded_responses(&mut self) -> Vec<AdminResponse>;
        give => add_input_files(&mut self, path: &str, files: Files);
        look => observe(&mut self, id: NodeId);
        roles => placeholders(&self) -> &IdPlaceholders;
        answers => responses(&self) -> &[(String, AdminResponse)];
        is_granted => last_request_succeeded(&self) -> bool;
        means => selector_matches(&self, selector: NodeSelector, id: NodeId) -> bool;
        keep_sights => record_trace(&mut self, detail: TraceOptions);
    }

    pub fn sights(&self) -> u64 {
        self.trace_event_count()
    }

    pub fn take_said(&mut self) -> Vec<Said> {
        self.take_output()
    }

    pub fn take_in(&mut self, declaration: &Declaration) {
        self.record_declaration(declaration);
    }

    pub fn in_vain(&self) -> Vec<Problem> {
        self.unfired_faults()
    }
}

#[doc(hidden)]
impl IdPlaceholders {
    deprecated_aliases! {
        directory => add_directory_id(&mut self, node: NodeId, id: records::Uuid);
        cluster => add_cluster_id(&mut self, id: &str);
    }
}

#[doc(hidden)]
impl Session<'_, '_> {
    deprecated_aliases! {
        say => execute(&mut self, commands: &str) -> Result<Vec<String>, Problem>;
    }
}

/// The wording of scenario version 1.
impl fmt::Display for JournalEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(node) = self.node else {
            return CurrentWording(self).fmt(f);
        };
        match &self.what {
            JournalEvent::Refused(reason) => write!(f, "node {node} does not start: {reason}"),
            JournalEvent::Ended(reason) => write!(f, "node {node} ends: {reason}"),
            JournalEvent::Renounced(epoch) => write!(
                f,
                "node {node} is no longer active, which it was in epoch {epoch}"
            ),
            JournalEvent::Truncated { from, to } => {
                write!(f, "node {node} cuts its log from offset {from} to {to}")
            }
            JournalEvent::Appended(batch) => {
                let (from, to) = (batch.base_offset(), batch.last_offset());
                write!(f, "node {node}'s log gains offsets {from} to {to}")
            }
            JournalEvent::Answered { command, outcome } => {
                write!(f, "node {node} answers `{command}`: {outcome}")
            }
            _ => CurrentWording(self).fmt(f),
        }
    }
}

impl Phrase<'_> {
    /// The wording of earlier releases, which must not change.
    pub(crate) fn frozen_text(self) -> String {
        match self {
            Self::Running => "it runs".to_owned(),
            Self::StoppedExternally(down) => format!("it did not end by itself: {down}"),
            Self::OpenRequests(0) => "everything is answered".to_owned(),
            Self::OpenRequests(count) => format!("answers that have not come: {count}"),
            Self::NoneInRole(role) => format!("nobody is {role}"),
            Self::NoLeader => "nobody leads".to_owned(),
            Self::NoLeaderForRequest => "nobody leads: there is nobody to ask".to_owned(),
            Self::NoneActive => "all processes live, and no controller is active".to_owned(),
            Self::LeaderUnknown(id) => format!("node {id} follows nobody"),
            Self::NotConverged(id) => format!("node {id} does not stand where the first one does"),
            Self::SameLogEnd(committed) => {
                format!("all stand at the same offset; the high watermark is {committed}")
            }
            Self::Voter(id) => format!("node {id} is voter"),
            Self::NonVoter(id) => format!("node {id} is no voter"),
            Self::Quiescent => "it is quiet".to_owned(),
            Self::StoppedHolding => "did not go on holding".to_owned(),
            Self::AlreadyCut => "nothing passes there already".to_owned(),
            Self::OnBothSides(id) => format!("node {id} stands on both sides of a split"),
            Self::TrueFor(_) => "it is true for each node".to_owned(),
        }
    }
}

#[doc(hidden)]
impl BootstrapOutcome {
    deprecated_aliases! {
        compared => describe_differences(&self) -> Vec<String>;
    }
}

#[doc(hidden)]
impl Observer {
    deprecated_aliases! {
        is_formatted_alike => is_uniformly_formatted(&self) -> bool;
        look => observe(&mut self, now: Time, machine: &Machine);
    }
}

#[doc(hidden)]
impl JournalEntry {
    deprecated_aliases! {
        worded => transcript_line(&self, is_version_2: bool) -> Option<String>;
    }
}

#[doc(hidden)]
impl ExternalRun {
    deprecated_aliases! {
        look => observe(&mut self);
    }
}

#[doc(hidden)]
impl Session<'_, '_> {
    deprecated_aliases! {
        remark => add_comment(&mut self, text: &str);
        answers => responses(&self) -> &[(String, AdminResponse)];
    }
}

#[doc(hidden)]
impl ClusterSpec {
    deprecated_aliases! {
        force_quirks => override_bugs(&mut self, quirks: &BugOverrides);
        take => apply(&mut self, declaration: &Declaration, span: &Span);
    }
}

#[doc(hidden)]
impl crate::judge::Judgement {
    deprecated_aliases! {
        other_output => output_mismatches(&self) -> impl Iterator<Item = &Problem>;
    }
}

#[doc(hidden)]
impl crate::run::RollingRestart {
    deprecated_aliases! {
        broker_is_back => broker_recovery_facts(run: &Run, id: NodeId) -> Vec<scenario::condition::Fact>;
    }
}

#[doc(hidden)]
impl ActivationDecision {
    deprecated_aliases! {
        writes => describe_writes(&self) -> String;
    }
}

#[doc(hidden)]
impl JournalEvent {
    deprecated_aliases! {
        weight => importance(&self) -> Importance;
    }
}
