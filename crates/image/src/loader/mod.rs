//! The metadata loader of a process: it receives committed batches and snapshots from Raft, and publishes images.
//!
//! Reading order: [`Loader`] (queue, catching up, publishing), [`BatchLoader`] (applies batches and transactions),
//! [`Publication`] (the output for metadata publishers), [`LoadingFault`] (loading errors).

mod batch_loader;
mod delta_bugs;
mod fault;
mod metadata_loader;
mod publication;
mod replay;

pub use batch_loader::{BatchLoader, TransactionState};
pub use fault::{FaultPolicy, LoadingFault, RecordFault};
pub use metadata_loader::{Loader, LoaderConfig};
pub use publication::{Manifest, Publication};
