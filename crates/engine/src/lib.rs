//! Runs actions and scenarios on a simulated world, and checks the invariants after every event.
//!
//! Reading order: [`run`] (a world with its observer, and the only loop that advances time), [`observer`] (the journal of
//! events), [`operator`] (rolls, requests and other operations), [`playback`] (executes a scenario and compares its output),
//! [`judge`] (the verdict on a run), [`describe`] (records and files as text).

pub mod describe;
pub mod judge;
pub mod observer;
pub mod operator;
pub mod playback;
pub mod run;

pub use playback::continued::{Continuation, PendingChecks, run_continued};
pub use playback::convert::with_expected_violations;
pub use playback::paused::PausedRun;
pub use playback::supervisor::{InstantActivity, NodeActivity};
pub use playback::violation_filter::ViolationFilter;
pub use run::Measurements;
