//! Decides whether a finished run has passed.
//!
//! The CLI and the library both turn a run into a [`Judgement`]. They differ only in its [`Policy`]. [`Checks`] has the result of
//! each invariant, for one run or for many.

mod checks;
mod evidence;
mod judgement;
mod policy;
mod skip_notes;

pub use checks::{CheckResult, Checks, NotChecked};
pub use evidence::UnacknowledgedRequest;
pub(crate) use evidence::{ExpectedFailures, FailedLine, UnmetRequirement};
pub use judgement::{
    JudgedViolation, Judgement, describe_causes, describe_causes_of, describe_stored_causes,
    explain_exit,
};
pub use policy::{AcceptedBugs, AddedFaults, Exits, Policy, Status, Transcript};
pub use skip_notes::{omission_notes, skip_notes, stop_warnings};
