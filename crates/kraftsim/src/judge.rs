//! The verdict on a finished run.

pub use engine::judge::{
    Acceptance, AcceptedBugs, AddedFaults, CheckResult, Checks, Exits, JudgedViolation, Judgement,
    KnownBugsHit, NotChecked, Policy, RunResult, Status, Transcript,
};
pub use invariants::{
    ExitJustification, LoggedFault, Period, ProcessExit, Skip, SkipKind, Subject,
};
