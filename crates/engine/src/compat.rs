//! Backward compatibility: the API names of earlier releases, and the wording that their transcripts and run hashes contain.

use crate::observer::ActivationDecision;
use crate::observer::BootstrapOutcome;
use crate::observer::Importance;
use crate::observer::Observer;
use crate::playback::ExternalRun;
use crate::run::Agent;
use crate::run::BugOverrides;
use crate::run::ClusterSpec;
use crate::run::Files;
use crate::run::IdPlaceholders;
use determinism::Time;
use records::NodeId;
use scenario::Condition;
use scenario::Span;
use scenario::action::NodeSelector;
use std::fmt;
use world::AdminRequest;
use world::AdminResponse;
use world::Machine;
use world::World;

use scenario::Problem;
use scenario::action::Declaration;
use world::TraceOptions;

use crate::observer::{CurrentWording, JournalEntry, JournalEvent};
pub use crate::playback::FinalNodeState as Left;
use crate::playback::Session;
pub use crate::run::{ActionOutput as Said, BugOverrides as Quirks};
use crate::run::{Phrase, Run};

#[doc(hidden)]
impl Run {
    #[deprecated = "use `spec`"]
    pub fn setting(&self) -> &ClusterSpec {
        self.spec()
    }

    #[deprecated = "use `explain`"]
    pub fn found(&self, condition: &Condition) -> String {
        self.explain(condition)
    }

    #[deprecated = "use `run_while`"]
    pub fn stay(
        &mut self,
        condition: &Condition,
        length: Time,
        invariant: Option<&str>,
        agent: &mut (impl Agent + ?Sized),
    ) -> Result<Result<(), String>, Problem> {
        self.run_while(condition, length, invariant, agent)
    }

    #[deprecated = "use `send_request`"]
    pub fn ask(&mut self, node: NodeId, admin_request: AdminRequest, command: String) {
        self.send_request(node, admin_request, command);
    }

    #[deprecated = "use `checked_request_count`"]
    pub fn judged_requests(&self) -> u64 {
        self.checked_request_count()
    }

    #[deprecated = "use `with_world`"]
    pub fn over(world: World, spec: ClusterSpec) -> Self {
        Self::with_world(world, spec)
    }

    #[deprecated = "use `send_unrecorded`"]
    pub fn ask_quietly(&mut self, node: NodeId, admin_request: AdminRequest) {
        self.send_unrecorded(node, admin_request);
    }

    #[deprecated = "use `take_unrecorded_responses`"]
    pub fn take_quiet_answers(&mut self) -> Vec<AdminResponse> {
        self.take_unrecorded_responses()
    }

    #[deprecated = "use `add_input_files`"]
    pub fn give(&mut self, path: &str, files: Files) {
        self.add_input_files(path, files);
    }

    #[deprecated = "use `observe`"]
    pub fn look(&mut self, id: NodeId) {
        self.observe(id);
    }

    #[deprecated = "use `placeholders`"]
    pub fn roles(&self) -> &IdPlaceholders {
        self.placeholders()
    }

    #[deprecated = "use `responses`"]
    pub fn answers(&self) -> &[(String, AdminResponse)] {
        self.responses()
    }

    #[deprecated = "use `last_request_succeeded`"]
    pub fn is_granted(&self) -> bool {
        self.last_request_succeeded()
    }

    #[deprecated = "use `selector_matches`"]
    pub fn means(&self, selector: NodeSelector, id: NodeId) -> bool {
        self.selector_matches(selector, id)
    }

    #[deprecated = "use `record_trace`"]
    pub fn keep_sights(&mut self, detail: TraceOptions) {
        self.record_trace(detail);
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
impl Session<'_, '_> {
    #[deprecated = "use `execute`"]
    pub fn say(&mut self, commands: &str) -> Result<Vec<String>, Problem> {
        self.execute(commands)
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
    #[deprecated = "use `describe_differences`"]
    pub fn compared(&self) -> Vec<String> {
        self.describe_differences()
    }
}

#[doc(hidden)]
impl Observer {
    #[deprecated = "use `is_uniformly_formatted`"]
    pub fn is_formatted_alike(&self) -> bool {
        self.is_uniformly_formatted()
    }

    #[deprecated = "use `observe`"]
    pub fn look(&mut self, now: Time, machine: &Machine) {
        self.observe(now, machine);
    }
}

#[doc(hidden)]
impl JournalEntry {
    #[deprecated = "use `transcript_line`"]
    pub fn worded(&self, is_version_2: bool) -> Option<String> {
        self.transcript_line(is_version_2)
    }
}

#[doc(hidden)]
impl ExternalRun {
    #[deprecated = "use `observe`"]
    pub fn look(&mut self) {
        self.observe();
    }
}

#[doc(hidden)]
impl Session<'_, '_> {
    #[deprecated = "use `add_comment`"]
    pub fn remark(&mut self, text: &str) {
        self.add_comment(text);
    }

    #[deprecated = "use `responses`"]
    pub fn answers(&self) -> &[(String, AdminResponse)] {
        self.responses()
    }
}

#[doc(hidden)]
impl ClusterSpec {
    #[deprecated = "use `override_bugs`"]
    pub fn force_quirks(&mut self, quirks: &BugOverrides) {
        self.override_bugs(quirks);
    }

    #[deprecated = "use `apply`"]
    pub fn take(&mut self, declaration: &Declaration, span: &Span) {
        self.apply(declaration, span);
    }
}

#[doc(hidden)]
impl crate::judge::Judgement {
    #[deprecated = "use `output_mismatches`"]
    pub fn other_output(&self) -> impl Iterator<Item = &Problem> {
        self.output_mismatches()
    }
}

#[doc(hidden)]
impl crate::run::RollingRestart {
    #[deprecated = "use `broker_recovery_facts`"]
    pub fn broker_is_back(run: &Run, id: NodeId) -> Vec<scenario::condition::Fact> {
        Self::broker_recovery_facts(run, id)
    }
}

#[doc(hidden)]
impl ActivationDecision {
    #[deprecated = "use `describe_writes`"]
    pub fn writes(&self) -> String {
        self.describe_writes()
    }
}

#[doc(hidden)]
impl JournalEvent {
    #[deprecated = "use `importance`"]
    pub fn weight(&self) -> Importance {
        self.importance()
    }
}
