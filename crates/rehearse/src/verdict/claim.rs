//! Combines the results for all logs and replicas into one claim: the data is kept, lost or unknown. The headline, the JSON and
//! `--require` all use it.

use super::{Problem, ProblemKind, Requirement};
use crate::diagnose::Cause;
use crate::inventory::{LogStatus, Obligation, ObligationScope, Uncertainty};
use crate::{MessageState, Messages};

/// Whether the metadata survives, ordered from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum MetadataState {
    /// Every node is in the input, and the final leader of every run is shown to have the changes of every log.
    Kept,
    /// No loss was found, but the evidence does not rule one out.
    Unknown,
    Lost,
}

/// Whether the metadata and the messages are kept in a set of runs.
#[derive(Clone, Debug)]
pub(crate) struct Claim {
    /// The logs and metadata images whose contents must survive, each with the result of its check.
    pub(super) obligations: Vec<Obligation>,
    pub(crate) metadata: MetadataState,
    /// The most serious reason why one of `obligations` could not be verified.
    uncertainty: Option<Uncertainty>,
    messages: MessageState,
    has_checked_messages: bool,
}

impl Claim {
    /// Combines the results. `problems` can only weaken the claim, by adding risks that the runs cannot show.
    pub(crate) fn of<'a>(
        obligations: &[Obligation],
        messages: &Messages,
        problems: impl IntoIterator<Item = &'a Problem>,
    ) -> Self {
        let has_checked_messages = messages.has_checked_partition;
        let (mut obligations, mut messages) = (obligations.to_vec(), messages.state());
        for problem in problems {
            let uncertainty = match &problem.kind {
                // These invariants report a wrong metadata image on some node, which comparing only the leader's image cannot detect.
                ProblemKind::Violation(violation) | ProblemKind::KnownBug(_, violation)
                    if ["SNAP-3", "BRK-1"].contains(&violation.id) =>
                {
                    Uncertainty::UnsafeRestart
                }
                ProblemKind::AllLogsTorn(_) | ProblemKind::MissingLogEnd(..) => {
                    Uncertainty::AllLogsTorn
                }
                ProblemKind::MajorityBehind(_) => Uncertainty::OtherElection,
                ProblemKind::Fault(fault) => match fault.cause {
                    Cause::OtherVoters => Uncertainty::OtherElection,
                    Cause::UnsafeRestart => Uncertainty::UnsafeRestart,
                    _ if fault.is_about_replicas() => {
                        messages = messages.max(MessageState::PossiblyLost);
                        continue;
                    }
                    _ => continue,
                },
                ProblemKind::Irregularity(finding) if finding.endangers_messages() => {
                    messages = messages.max(MessageState::PossiblyLost);
                    continue;
                }
                ProblemKind::Interrupted
                | ProblemKind::NoVolume {
                    is_replaced: true, ..
                } => Uncertainty::NotSimulated,
                kind if kind.is_start_script_exit() => Uncertainty::NotSimulated,
                _ => continue,
            };
            obligations.push(Obligation::unknown(ObligationScope::Cluster, uncertainty));
        }
        obligations.dedup();
        let worst = obligations.iter().map(|log| &log.status).max();
        Claim {
            metadata: worst.map_or(MetadataState::Unknown, metadata_state),
            uncertainty: obligations.iter().filter_map(Obligation::uncertainty).max(),
            obligations,
            messages,
            has_checked_messages,
        }
    }

    /// Whether the runs were compared with the input, and no loss was found. `Uncertainty` is ordered by severity: `Gap`
    /// (logs that do not overlap) and the milder variants are tolerated.
    pub(crate) fn finds_no_loss(&self) -> bool {
        self.metadata != MetadataState::Lost
            && self.messages <= MessageState::Unchecked
            && self.uncertainty <= Some(Uncertainty::Gap)
    }

    /// Why the records of an input log may be lost; `None` if the only uncertainties are nodes missing from the input, or empty logs.
    pub(crate) fn input_uncertainty(&self) -> Option<Uncertainty> {
        self.uncertainty
            .filter(|uncertainty| *uncertainty > Uncertainty::NoContent)
    }

    fn keeps_everything(&self) -> bool {
        (self.metadata, self.messages) == (MetadataState::Kept, MessageState::Kept)
    }

    /// Why a requirement about data is not met. `None` if it is met, or is about something else.
    pub(super) fn unmet_reason(&self, requirement: Requirement) -> Option<String> {
        let is_met = match requirement {
            Requirement::Messages if self.messages != MessageState::Kept => {
                return Some(self.unchecked_messages().to_owned());
            }
            Requirement::NoLoss | Requirement::Messages => self.finds_no_loss(),
            Requirement::Metadata => self.finds_no_loss() && self.metadata == MetadataState::Kept,
            _ => true,
        };
        let why = self.uncertainty.map(|uncertainty| uncertainty.to_string());
        (!is_met).then(|| why.unwrap_or_else(|| self.text()))
    }

    fn unchecked_messages(&self) -> &'static str {
        if self.has_checked_messages {
            "some messages were not checked"
        } else {
            "messages were not checked"
        }
    }

    /// The claim in a few words. Lost messages are omitted, because the caller lists them.
    pub(crate) fn text(&self) -> String {
        if self.keeps_everything() {
            return "the given metadata and messages are kept".to_owned();
        }
        let metadata = match (self.metadata, self.uncertainty) {
            (MetadataState::Kept, _) => "the metadata is kept",
            (MetadataState::Lost, _) => "metadata is lost",
            (_, Some(Uncertainty::VoterNotGiven | Uncertainty::BrokerNotGiven)) => {
                "the given metadata is kept"
            }
            (_, Some(uncertainty @ Uncertainty::NoContent)) => {
                return format!("it starts as a new cluster, because {uncertainty}");
            }
            (_, uncertainty) => {
                let uncertainty = uncertainty.unwrap_or(Uncertainty::NotCompared);
                return format!("a loss cannot be ruled out, because {uncertainty}");
            }
        };
        match self.messages {
            MessageState::Unchecked => format!("{metadata}; {}", self.unchecked_messages()),
            _ => metadata.to_owned(),
        }
    }
}

pub(super) fn metadata_state(status: &LogStatus) -> MetadataState {
    match status {
        LogStatus::Kept(_) => MetadataState::Kept,
        LogStatus::Unknown(..) => MetadataState::Unknown,
        LogStatus::Lost(..) => MetadataState::Lost,
    }
}
