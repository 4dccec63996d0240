//! Observes a world: it records the events on every machine and checks the invariants.
//!
//! Every kind of run has an observer. After each event, it inspects the machine that the event changed, reports the
//! differences to the [invariants], and writes them to the journal. Its work is proportional to the changes. It never changes the world.
//!
//! Reading order: [`Observer`], [`JournalEntry`] and [`JournalEvent`] (the journal), `state_checks` (durability,
//! snapshots, metadata), `rechecks` (changed, lost and final states), `listing` and `log_reader` (follow the files and the log), [`LogBatches`] (a log at one
//! moment), [`ActivationRow`] (an activation).

mod activation;
mod audit;
mod bootstraps;
mod callback_orders;
mod changes;
mod detail;
mod detail_tracker;
mod disk_changes;
mod event_data;
mod exit_mechanisms;
mod exits;
mod expected_bootstrap;
mod feature_levels;
mod format_commands;
mod formatted;
mod journal;
mod listing;
mod log_batches;
pub mod log_reader;
mod machine_observer;
mod machine_state;
#[expect(
    clippy::module_inception,
    reason = "the main type's file bears its name"
)]
mod observer;
mod process_views;
mod quorum_history;
mod rechecks;
mod refusals;
mod state_checks;
mod stored_voters;
mod strict;
#[cfg(test)]
mod tests;
mod wording;

pub(crate) use activation::data_records;
pub use activation::{ActivationRow, checkpoint_content, legacy_records, source};
pub use bootstraps::{BootstrapItem, BootstrapOutcome, Difference};
pub use detail::EventDetail;
pub(crate) use disk_changes::{DiskChange, changed_files};
pub use event_data::{ActivationDecision, CommandKind, EventData, ResponseCode};
pub use journal::{Importance, JournalEntry, JournalEvent};
pub use log_batches::LogBatches;
pub use log_reader::batches;
pub use node::Callback;
pub use observer::Observer;
