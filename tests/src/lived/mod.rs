//! Compares kraftsim with cluster histories: long recordings of real clusters (`tests/lived`), which a simulated cluster repeats.
//!
//! The actions of a cell are translated one after the other into commands of a scenario, and given to a running
//! [`simulator::scenario::run::Session`]. Its text is the scenario in `simulations/lived`. Some results depend on
//! timing in real clusters, so they are controlled here: which node leads, and when a controller registers. The
//! records that brokers and tools of administrators caused are taken from the recording. The simulated cluster makes
//! all other records itself, and these are compared.
//!
//! Reading order: `recording` (a cell, and the parts of an action), `header` (the description of its world), `player`
//! (the simulated cluster and the recording), `actions`, `failures`, `tools` and `features` (the actions as commands),
//! `log`, `align`, `checkpoints`, `fold`, `directories` and `processes` (the comparisons), `names` (the names for
//! ids), `judge` (the verdict), `table` (the page). `brokers` is a second replay, with simulated brokers.

mod actions;
mod align;
mod brokers;
mod checkpoints;
mod directories;
mod failures;
mod features;
mod fold;
pub(crate) mod header;
mod judge;
pub(crate) mod log;
pub(crate) mod names;
mod player;
mod processes;
mod recording;
mod table;
pub(crate) mod tools;

pub use brokers::{BrokerVerdict, judge_brokers};
pub use judge::{ActionVerdict, LivedVerdict, judge, judge_against};
pub use log::batches_on;
pub use recording::Recording;
pub use table::{KnownDifferences, page};
