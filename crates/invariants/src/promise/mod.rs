//! The promises: what Kafka's documentation or a KIP guarantees, on every release.
//!
//! A promise receives only [`Fact`]s, so it cannot expect a release's bugs.

pub mod acknowledged_is_durable;
pub mod callback_contract;
pub mod check_quorum;
pub mod checkpoint_voters;
pub mod committed_is_kept;
pub(crate) mod exits;
pub mod log_matching;
pub(crate) mod log_start;
pub mod majority_holds;
pub mod memory_is_stored;
pub mod metadata_version_first;
pub mod monotonic_epoch;
pub mod one_voter_change;
pub(crate) mod pedantic;
pub(crate) mod process;
pub(crate) mod raft_requests;
pub mod reported_features;
pub mod responses_match_log;
pub mod single_leader;
pub(crate) mod snapshots;

use crate::fact::{Fact, Process};
use crate::invariant::Promise;
