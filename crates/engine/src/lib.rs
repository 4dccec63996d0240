//! Runs actions and scenarios on a simulated world, and checks the invariants after every event.
//!
//! The crate `world` can only execute events. Here a [`Run`](run::Run) pairs a world with an observer, which examines the machine
//! that each event has changed, writes the journal and notifies the invariants. An [`Agent`](run::Agent) decides what happens to
//! the cluster between events: it follows a scenario, or draws random faults. Afterwards, a [`Judgement`](judge::Judgement) weighs
//! the violations and the failed expectations by a policy.
//!
//! A [`Sim`](playback::Sim) executes the statements of a scenario on a run, and can be cloned between two of them.
//! [`playback::run_until`] plays a whole scenario on one, until a [stop rule](playback::StopRule) ends it.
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

pub use playback::convert::with_expected_violations;
pub use playback::supervisor::{InstantActivity, NodeActivity};
pub use playback::violation_filter::ViolationFilter;
pub use run::Measurements;
