//! Combines the results for all logs and replicas into one claim: the data is kept, lost or unknown. The headline, the JSON and
//! `--require` all use it.

use super::{Problem, ProblemKind, Requirement};
use crate::diagnose::Cause;
use crate::inventory::{Doubt, LogStatus, Obligation, Subject};
use crate::{MessageState, Messages};

/// What becomes of the metadata, ordered from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum MetadataState {
    /// Every node is given, and the final leader of every run is shown to have the changes of every log.
    Kept,
    /// No loss was found, but the evidence does not rule one out.
    Unknown,
    Lost,
}

/// What can be said about the data after some runs.
#[derive(Clone, Debug)]
pub(crate) struct Claim {
    pub(crate) obligations: Vec<Obligation>,
    pub(crate) metadata: MetadataState,
    /// The most serious reason among the unknown obligations.
    doubt: Option<Doubt>,
    messages: MessageState,
}

impl Claim {
    /// `problems` can only weaken the claim: they name what the runs cannot show.
    pub(crate) fn of<'a>(
        obligations: &[Obligation],
        messages: &Messages,
        problems: impl IntoIterator<Item = &'a Problem>,
    ) -> Self {
        let (mut obligations, mut messages) = (obligations.to_vec(), messages.state());
        for problem in problems {
            let doubt = match &problem.kind {
                // The comparison reads only the leader's image.
                ProblemKind::Violation(violation)
                    if ["SNAP-3", "BRK-1"].contains(&violation.id) =>
                {
                    Doubt::UnsafeRestart
                }
                ProblemKind::AllLogsTorn(_) | ProblemKind::MissingLogEnd(..) => Doubt::AllLogsTorn,
                ProblemKind::MajorityBehind(_) => Doubt::OtherElection,
                ProblemKind::Fault(fault) if fault.cause == Cause::OtherVoters => {
                    Doubt::OtherElection
                }
                ProblemKind::Fault(fault) if fault.cause == Cause::UnsafeRestart => {
                    Doubt::UnsafeRestart
                }
                ProblemKind::Fault(fault) if fault.cause == Cause::ReplicaBehind => {
                    messages = messages.max(MessageState::PossiblyLost);
                    continue;
                }
                ProblemKind::Interrupted
                | ProblemKind::EntryPoint(..)
                | ProblemKind::NoVolume {
                    is_replaced: true, ..
                } => Doubt::NotSimulated,
                _ => continue,
            };
            obligations.push(Obligation::unknown(Subject::Cluster, doubt));
        }
        obligations.dedup();
        let states = obligations
            .iter()
            .map(|obligation| state(&obligation.status));
        Claim {
            metadata: states.max().unwrap_or(MetadataState::Unknown),
            doubt: obligations.iter().filter_map(Obligation::doubt).max(),
            obligations,
            messages,
        }
    }

    /// Whether the runs were compared with the input, and no loss was found. Obligations may be unknown.
    pub(crate) fn finds_no_loss(&self) -> bool {
        self.metadata != MetadataState::Lost
            && self.messages <= MessageState::Unchecked
            && self.doubt <= Some(Doubt::Gap)
    }

    /// Why a given log may not be kept; `None` if the only doubts are absent nodes or empty logs.
    pub(crate) fn doubt_about_given(&self) -> Option<Doubt> {
        self.doubt.filter(|doubt| *doubt > Doubt::NoContent)
    }

    /// Whether every obligation, of logs and of replicas, is kept.
    pub(crate) fn keeps_everything(&self) -> bool {
        (self.metadata, self.messages) == (MetadataState::Kept, MessageState::Kept)
    }

    /// Why a requirement about data is not met. `None` if it is met, or is about something else.
    pub(super) fn unmet(&self, requirement: Requirement) -> Option<String> {
        let is_met = match requirement {
            Requirement::Messages if self.messages != MessageState::Kept => {
                return Some("messages were not checked".to_owned());
            }
            Requirement::NoLoss | Requirement::Messages => self.finds_no_loss(),
            Requirement::Metadata => self.finds_no_loss() && self.metadata == MetadataState::Kept,
            _ => true,
        };
        (!is_met).then(|| {
            self.doubt
                .map_or_else(|| self.text(), |doubt| doubt.to_string())
        })
    }

    /// The claim in a few words. It leaves lost messages to the caller, which names them.
    pub(crate) fn text(&self) -> String {
        if self.keeps_everything() {
            return "nothing is lost".to_owned();
        }
        let metadata = match (self.metadata, self.doubt) {
            (MetadataState::Kept, _) => "the metadata is kept",
            (MetadataState::Lost, _) => "metadata is lost",
            (_, Some(Doubt::VoterNotGiven)) if self.messages == MessageState::Kept => {
                "the given logs are kept; not every voter was checked"
            }
            (_, Some(Doubt::VoterNotGiven | Doubt::BrokerNotGiven)) => "the given metadata is kept",
            (_, Some(doubt @ Doubt::NoContent)) => {
                return format!("it starts as a new cluster, because {doubt}");
            }
            (_, doubt) => {
                let doubt = doubt.unwrap_or(Doubt::NotCompared);
                return format!("a loss cannot be ruled out, because {doubt}");
            }
        };
        match self.messages {
            MessageState::Unchecked => format!("{metadata}; messages were not checked"),
            _ => metadata.to_owned(),
        }
    }
}

pub(super) fn state(status: &LogStatus) -> MetadataState {
    match status {
        LogStatus::Kept(_) => MetadataState::Kept,
        LogStatus::Unknown(..) => MetadataState::Unknown,
        LogStatus::Lost(..) => MetadataState::Lost,
    }
}
