//! The value of the key `verdict` in `--json`.

use std::collections::BTreeSet;

use engine::judge::RunResult;
use serde::Serialize;

use super::answers::AnswersReport;
use super::claim::{self, Claim, MetadataState};
use super::{ConfigOverride, ProblemKind, Status, Verdict};
use crate::inventory::{LogStatus, ObligationScope, Uncertainty};
use crate::{Entity, MessageLoss, MessageState, Messages};

/// The serializable form of a [`Verdict`].
#[derive(Clone, Debug, Serialize)]
pub struct VerdictReport {
    result: Option<&'static str>,
    status: Status,
    exit_status: u8,
    headline: String,
    answers: AnswersReport,
    runs: usize,
    lossless: bool,
    missing: Vec<EntityReport>,
    metadata: MetadataReport,
    messages: MessagesReport,
    assumptions: Vec<AssumptionReport>,
    problems: Vec<ProblemReport>,
    not_checked: Vec<UncheckedReport>,
    notes: Vec<String>,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct EntityReport {
    kind: &'static str,
    name: String,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct MessagesReport {
    state: MessageState,
    unchecked_partitions: usize,
    unknown: BTreeSet<crate::UnknownReplica>,
    losses: BTreeSet<MessageLoss>,
}

#[derive(Clone, Debug, Serialize)]
struct AssumptionReport {
    kind: &'static str,
    text: String,
    #[serde(rename = "decides_leader")]
    is_needed_for_quorum: bool,
    decides_answer: bool,
}

#[derive(Clone, Debug, Serialize)]
struct ProblemReport {
    kind: &'static str,
    /// The name for `--accept`.
    name: Option<String>,
    accepted: bool,
    status: Status,
    step: Option<usize>,
    runs: Option<usize>,
    text: String,
    details: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    remedy: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    overrides: Vec<ConfigOverride>,
}

#[derive(Clone, Debug, Serialize)]
struct UncheckedReport {
    kind: &'static str,
    text: String,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct MetadataReport {
    state: MetadataState,
    /// The parts of the metadata that must survive, each with its state.
    obligations: Vec<ObligationReport>,
}

#[derive(Clone, Debug, Serialize)]
struct ObligationReport {
    kind: &'static str,
    node: Option<i32>,
    path: Option<String>,
    state: MetadataState,
    reason: Option<Uncertainty>,
    differences: Vec<EntityReport>,
}

impl MetadataReport {
    pub(crate) fn of(claim: &Claim) -> Self {
        let obligations = claim.obligations.iter().map(|obligation| {
            let (kind, path) = match &obligation.scope {
                ObligationScope::Log { folder, .. }
                | ObligationScope::UnloadedCopy { path: folder, .. } => {
                    ("log", Some(folder.clone()))
                }
                ObligationScope::Absent(_) => ("log", None),
                ObligationScope::Image => ("image", None),
                ObligationScope::Cluster => ("cluster", None),
            };
            ObligationReport {
                kind,
                node: obligation.node().map(|id| id.0),
                path,
                state: claim::metadata_state(&obligation.status),
                reason: obligation.uncertainty(),
                differences: match &obligation.status {
                    LogStatus::Kept(_) => Vec::new(),
                    LogStatus::Unknown(_, entities) | LogStatus::Lost(_, entities) => {
                        entities.iter().map(EntityReport::of).collect()
                    }
                },
            }
        });
        MetadataReport {
            state: claim.metadata,
            obligations: obligations.collect(),
        }
    }
}

impl EntityReport {
    pub(crate) fn of(entity: &Entity) -> Self {
        EntityReport {
            kind: entity.kind(),
            name: entity.name(),
        }
    }
}

impl MessagesReport {
    pub(crate) fn of(messages: &Messages) -> Self {
        MessagesReport {
            state: messages.state(),
            unchecked_partitions: messages.unchecked,
            unknown: messages.unknown.clone(),
            losses: messages.losses.clone(),
        }
    }
}

impl Verdict<'_> {
    /// What `rehearse --json` prints as `verdict`.
    pub fn report(&self) -> VerdictReport {
        self.report_with(self.headline(), self.headline())
    }

    /// `prediction` is the text of the answer about a start.
    pub(crate) fn report_with(&self, headline: String, prediction: String) -> VerdictReport {
        let run_results = self.results();
        let problems = self.problems.iter().filter(|problem| {
            problem.kind.status() > Status::Passed
                || matches!(problem.kind, ProblemKind::DynamicQuorum { .. })
        });
        let problems = problems.map(|problem| ProblemReport {
            kind: problem.kind.name(),
            name: problem.kind.accept_name(),
            accepted: problem.is_accepted,
            status: problem.kind.status(),
            step: problem.step.map(|index| index + 1),
            runs: problem.runs,
            text: problem.headline(run_results),
            details: problem.kind.details(),
            remedy: problem.kind.remedy(),
            overrides: match &problem.kind {
                ProblemKind::OverriddenConfigs { overrides, .. } => overrides.clone(),
                _ => Vec::new(),
            },
        });
        let missing = self
            .problems
            .iter()
            .filter_map(|problem| match &problem.kind {
                ProblemKind::Loss { missing, .. } => Some(missing),
                _ => None,
            });
        let assumptions = self.assumptions().map(|assumption| AssumptionReport {
            kind: assumption.name(),
            text: assumption.to_string(),
            is_needed_for_quorum: assumption.is_needed_for_quorum(),
            decides_answer: assumption.decides_answer(),
        });
        let not_checked = self.not_checked.iter().map(|part| UncheckedReport {
            kind: part.name(),
            text: part.to_string(),
        });
        VerdictReport {
            result: self.result().map(RunResult::name),
            status: self.status(),
            exit_status: self.exit_status(),
            headline,
            answers: self.answers_with(prediction),
            runs: run_results.count(),
            lossless: self.is_lossless(),
            missing: missing.flatten().map(EntityReport::of).collect(),
            metadata: MetadataReport::of(&self.claim()),
            messages: MessagesReport::of(&self.messages),
            assumptions: assumptions.collect(),
            problems: problems.collect(),
            not_checked: not_checked.collect(),
            notes: [self.notes.as_slice(), &self.minor_notes].concat(),
        }
    }
}
