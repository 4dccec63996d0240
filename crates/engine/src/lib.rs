//! Runs actions and scenarios on a simulated world, and checks the invariants after every event.
//!
//! Reading order: [`run`] (a world with its observer, and the only loop that advances time), [`observer`] (the journal of
//! events), [`playback`] (executes a scenario and compares its output), [`describe`] (records and files as text).

pub mod describe;
pub mod observer;
pub mod playback;
pub mod run;
