//! What the result of a seed says about its upgrade path.

use invariants::Violation;
use node::ExitReason;
use serde::{Deserialize, Serialize};
use upgrade::Stage;

/// The outcome of an upgrade path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PathResult {
    /// The category of the outcome.
    pub end: PathOutcome,
    /// The known bugs and findings that caused the failure, if `end` is [`PathOutcome::KnownCause`].
    pub causes: Vec<String>,
    /// Whether the path fails the campaign because its known causes are not accepted.
    #[serde(default)]
    pub is_rejected: bool,
    /// The key that groups [`PathOutcome::Unknown`] paths with the same failure.
    #[serde(default)]
    pub new_failure: Option<PathFailure>,
    /// The names of the path's [unsupported operation](upgrade::UnsupportedOperation) and of the [state](upgrade::ClusterState) after it.
    /// `None` unless the path has completed such a step.
    #[serde(rename = "ending")]
    pub classification: Option<(Option<String>, String)>,
    /// Only stored results have these.
    pub transitions: Vec<Transition>,
    /// A description of the whole outcome.
    pub outcome: String,
    #[serde(default)]
    pub(crate) events: Vec<PathEvent>,
}

/// An event on an upgrade path that the campaign summary counts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum PathEvent {
    FaultFired,
    FaultUnfired,
    /// The upgrade path hit this known Kafka problem, which exists in the release and was not injected.
    Hazard(String),
    /// A rollback, as the names of its stage and its outcome: see [`Self::rollback`].
    Rollback(String, Option<String>),
    /// `kafka-features upgrade --release-version` turned a static quorum into a dynamic one.
    MadeDynamic,
    /// A directory was formatted that the initial release cannot use, while the levels still allowed a rollback.
    NewerFormat,
    /// The upgrade came before or during the first activation.
    EarlyUpgrade,
    /// The path has hit this hazard, and was run again with all precautions.
    Retried(String),
    /// That run has hit this hazard, although a precaution should avoid it.
    Remains(String),
    /// Only stored results have this: that run has failed for no known cause, and they say no more about it.
    RetryFails,
}

impl PathEvent {
    /// Creates the event for a rollback from `stage`. `outcome` is `None` if Kafka does not support that rollback.
    pub fn rollback(stage: Stage, outcome: Option<upgrade::Outcome>) -> Self {
        PathEvent::Rollback(
            stage.name().to_owned(),
            outcome.map(|outcome| outcome.name().to_owned()),
        )
    }
}

pub(crate) const VIOLATED: &str = "violated";

/// Identifies how an upgrade path failed: by the kind of its outcome and by its first violation, if any.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PathFailure {
    pub invariant: Option<String>,
    pub symptom: Option<String>,
    pub exit: Option<String>,
    #[serde(rename = "ending")]
    pub(crate) outcome_kind: String,
    /// With real Kafka jars: the signature of the first violation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<String>,
    #[serde(rename = "probably", default, skip_serializing_if = "Vec::is_empty")]
    pub likely_causes: Vec<String>,
}

impl PathFailure {
    pub(crate) fn of_violation(violation: &Violation) -> Self {
        PathFailure {
            invariant: Some(violation.id.to_owned()),
            symptom: Some(violation.breach.symptom().name().to_owned()),
            exit: violation.breach.exit_reason().map(ExitReason::stored_name),
            outcome_kind: VIOLATED.to_owned(),
            signature: None,
            likely_causes: Vec::new(),
        }
    }
}

/// The classification of a path's outcome, from best to worst. Shard files store the serialized variant names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum PathOutcome {
    /// Every step finished as requested.
    #[serde(rename = "as-asked")]
    Completed,
    /// One of the documented outcomes of the path's unsupported step.
    #[serde(rename = "stated")]
    Documented,
    KnownCause,
    Unknown,
}

/// One phase of an upgrade path: a step between two releases, and the fault during it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Transition {
    pub from: String,
    pub to: String,
    pub step: String,
    #[serde(rename = "trouble")]
    pub fault: Option<String>,
}
