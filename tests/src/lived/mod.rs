//! Compares kraftsim with cluster histories: long recordings of real clusters (`tests/lived`), which a simulated cluster repeats.
//!
//! The actions of a case are translated one after the other into commands of a scenario, and given to a running
//! [`simulator::scenario::run::Session`]. The session's transcript is the scenario in `simulations/lived`. Some results depend on
//! timing in real clusters, so the replay forces them: which node leads, and when a controller registers. The
//! records that brokers and tools of administrators caused are taken from the recording. The simulated cluster makes
//! all other records itself, and these are compared.
//!
//! Reading order: `recording` (a case, and the parts of an action), `header` (the cluster declaration), `player`
//! (the simulated cluster and the recording), `actions`, `failures`, `tools` and `features` (the actions as commands),
//! `log`, `align`, `checkpoints`, `replay`, `directories` and `processes` (the comparisons), `names` (placeholders for
//! ids), `judge` (the verdict), `table` (the page). `brokers` is a second replay, with simulated brokers.

mod actions;
mod align;
mod brokers;
mod checkpoints;
mod directories;
mod failures;
mod features;
pub(crate) mod header;
mod judge;
pub(crate) mod log;
pub(crate) mod names;
mod player;
mod processes;
mod recording;
mod replay;
mod table;
pub(crate) mod tools;

pub use brokers::{BrokerVerdict, compare_brokers};
pub use judge::{ActionVerdict, HistoryVerdict, compare_against, compare_history};
pub use log::batches_on;
pub use recording::Recording;
pub use table::{KnownDifferences, page};
