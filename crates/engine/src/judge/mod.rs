//! Decides whether a run has passed, hit a known bug, or failed.
//!
//! The CLI and the library both turn a run into a [`Judgement`]. They differ only in its [`Policy`]. A [`Batch`] counts many of
//! them, and decides the exit status. [`Checks`] has the result of each invariant, for one run or for many.

mod batch;
mod causes;
mod checks;
mod cover;
mod doubt;
mod evidence;
mod judged_violation;
mod judgement;
mod policy;
mod result;
mod skip_notes;
#[cfg(test)]
mod tests;

pub use batch::{Batch, Conclusion, FailureKey, Group, RunKind};
pub use causes::{describe_causes, describe_causes_of, explain_exit};
pub use checks::{CheckResult, Checks, NotChecked};
pub use doubt::Doubt;
pub use evidence::UnacknowledgedRequest;
pub(crate) use evidence::{ExpectedFailures, ExpectedViolation, FailedLine, UnmetRequirement};
pub use judged_violation::JudgedViolation;
pub use judgement::Judgement;
pub use policy::{AcceptedBugs, AddedFaults, Exits, Policy, Status, Transcript, canonical_name};
pub use result::{Acceptance, KnownBugsHit, ResultCounts, RunResult};
pub use skip_notes::{omission_notes, skip_notes, stop_warnings};
