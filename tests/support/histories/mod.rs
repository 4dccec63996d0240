//! Compares kraftsim with cluster histories: long recordings of real clusters (`tests/kafka-recordings/histories`), which a simulated cluster replays.
//!
//! Each recorded action is translated into scenario commands, which are executed in a running
//! [`engine::playback::Sim`]. The simulation's transcript is the scenario in `simulations/lived`. Some results depend on
//! timing in real clusters, so the replay forces them: which node leads, and when a controller registers. The
//! records that brokers and admin tools caused are injected from the recording. The simulated cluster generates
//! all other records, and these are compared.
//!
//! Reading order: `recording` (a history, and the log effects of its actions), `header` (the cluster declaration), `player`
//! (drives the simulated cluster), `actions`, `failures`, `tools` and `features` (the actions as commands),
//! `log`, `align`, `checkpoints`, `snapshot_model`, `directories` and `processes` (the comparisons), `id_placeholders`,
//! `judge` (the verdict), `table` (the Markdown summary). `brokers` is a second replay, with simulated brokers.

mod actions;
mod align;
mod brokers;
mod checkpoints;
mod directories;
mod failures;
mod features;
pub(crate) mod header;
pub(crate) mod id_placeholders;
mod judge;
pub(crate) mod log;
mod player;
mod processes;
mod recording;
mod snapshot_model;
mod table;
pub(crate) mod tools;

pub use brokers::{BrokerVerdict, compare_brokers};
pub use judge::{ActionVerdict, HistoryVerdict, compare_against, compare_history};
pub use log::batches_on;
pub use recording::Recording;
pub use table::page;

pub use crate::recorded::KnownDifferences;
