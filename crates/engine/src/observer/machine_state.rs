//! The state that the observer keeps for each machine, to detect what the next event changes.

use bytes::Bytes;
use determinism::Time;
use image::FeaturesImage;
use invariants::observation::{ElectionState, LogStartState};
use raft_log::quorum_state::QuorumStateFile;
use records::OffsetAndEpoch;

use super::callback_orders::LastCallbacks;
use super::listing::Listing;
use super::log_batches::LogPart;
use super::log_reader::{LogChange, LogReader};
use super::stored_voters::StoredVoters;

/// The last observed state of one machine.
#[derive(Clone, Debug, Default)]
pub(super) struct MachineState {
    /// The number of processes started on this machine so far.
    pub(super) starts: u32,
    pub(super) up: bool,
    /// If the machine has lost power since its last start, the number of starts until then.
    pub(super) power_loss_after: Option<u32>,
    pub(super) epoch: Option<i32>,
    pub(super) role: Option<raft::Role>,
    pub(super) has_contract_violation: bool,
    /// Whether the process runs Kafka's own classes.
    pub(super) is_real: bool,
    /// The epoch in which the controller has claimed leadership; `None` for a standby.
    pub(super) claim_epoch: Option<i32>,
    /// The numbers of activations and warnings that are already in the journal.
    pub(super) activations: usize,
    pub(super) warnings: usize,
    pub(super) high_watermark: Option<i64>,
    /// The disk has the records below this offset, and a process of this machine knew them to be committed.
    pub(super) committed_end: i64,
    pub(super) quorum_state_bytes: Bytes,
    pub(super) quorum_state: Option<QuorumStateFile>,
    pub(super) listing: Listing,
    /// Number of disk operations when the listing was last updated.
    pub(super) listed_at: Option<u64>,
    pub(super) log: LogReader,
    pub(super) checked: CheckedState,
    pub(super) compared: ComparedState,
    /// The time of the next periodic inspection in strict mode.
    pub(super) next_inspection: Time,
    pub(super) broker_state: Option<node::BrokerState>,
    pub(super) broker_offset: Option<i64>,
    pub(super) broker_warnings: usize,
    pub(super) voters: StoredVoters,
    pub(super) last_callbacks: LastCallbacks,
    /// The thread event whose callbacks were observed last.
    pub(super) callbacks_of: LastValue<u64>,
    /// The sequence of callbacks that each listener has received.
    pub(super) sequences: [listener::Sequence; 3],
    /// The disk's operation count at the last observation, used to detect disk changes.
    pub(super) operations: Option<u64>,
    /// End offset of the last activation's bootstrap records, until they are committed.
    pub(super) bootstrap_end: Option<i64>,
    pub(super) fetched_snapshot: Option<OffsetAndEpoch>,
}

/// The values that the `state_checks` module last observed.
#[derive(Clone, Debug, Default)]
pub(super) struct CheckedState {
    pub(super) has_deleted_legacy_file: bool,
    /// Whether the process has passed a periodic inspection although its files were edited.
    pub(super) has_matched_edited_files: bool,
    pub(super) durable_snapshot: Option<OffsetAndEpoch>,
    /// Whether the log and `quorum-state` were durable.
    pub(super) is_durable: bool,
    /// The number of request versions already reported to the invariants.
    pub(super) request_versions: usize,
    /// The base offset of the first segment on disk.
    pub(super) first_segment: i64,
    pub(super) log_start: Option<LogStartState>,
    /// The log end offset at the start of the process.
    pub(super) initial_end: Option<i64>,
    pub(super) committed_offset: Option<i64>,
    /// The election state in memory, and the one on disk.
    pub(super) election_states: Option<(ElectionState, ElectionState)>,
    pub(super) leading: Option<LeaderState>,
    /// For each listener: its next offset, and the epoch of the last snapshot that it loaded.
    pub(super) listeners: [(i64, i32); 3],
    /// The last checked offset of the loader's image.
    pub(super) image_offset: i64,
    /// The last checked stable offset of the controller.
    pub(super) stable_offset: i64,
    pub(super) loaded_snapshot: Option<OffsetAndEpoch>,
}

/// What the `rechecks` module needs to tell whether a state has changed since its last comparison.
#[derive(Clone, Debug, Default)]
pub(super) struct ComparedState {
    /// The offset of the voter set in memory, and the log start offset.
    pub(super) replica: LastValue<(Option<i64>, i64)>,
    /// The epoch of the last appended batch.
    pub(super) appended_epoch: LastValue<i32>,
    /// The offset and the hash of the loader's image.
    pub(super) image: LastValue<(i64, u64)>,
    /// The offset and the hash of the controller's stable state.
    pub(super) stable: LastValue<(i64, u64)>,
    /// The hashes of the loader's and the controller's images, and whether the controller is active.
    pub(super) images: LastValue<(u64, u64, bool)>,
    /// The same with only the features of these images, and the epoch of the advertised features.
    pub(super) features: LastValue<([FeaturesImage; 2], bool, Option<i64>)>,
    pub(super) reverts: Reverts,
}

impl ComparedState {
    /// Notes a change of the log. Metadata records in the epoch of the previous batch change neither the voters nor the epochs.
    pub(super) fn on_log_change(&mut self, change: &LogChange) {
        let is_relevant = if let LogChange::Appended(LogPart::Single(batch)) = change {
            self.appended_epoch.update(batch.leader_epoch()) || batch.is_control()
        } else {
            self.appended_epoch.forget();
            true
        };
        if is_relevant {
            self.replica.forget();
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct LastValue<T>(Option<T>);

impl<T: PartialEq> LastValue<T> {
    pub(super) fn differs(&self, value: &T) -> bool {
        self.0.as_ref() != Some(value)
    }

    /// Stores `value`, and returns whether it is new.
    pub(super) fn update(&mut self, value: T) -> bool {
        let is_new = self.differs(&value);
        self.0 = Some(value);
        is_new
    }

    pub(super) fn forget(&mut self) {
        self.0 = None;
    }
}

/// Follows to which stable offset a controller has reverted by renouncing.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Reverts {
    /// The stable offset when the controller was last seen active.
    while_active: Option<i64>,
    reverted_to: Option<i64>,
}

impl Reverts {
    pub(super) fn observe(&mut self, is_active: bool, stable: Option<i64>) {
        if is_active {
            self.while_active = stable;
        } else {
            self.reverted_to = self.while_active;
        }
    }

    pub(super) fn has_reverted_to(self, offset: i64) -> bool {
        self.reverted_to == Some(offset)
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct LeaderState {
    pub(super) epoch: i32,
    /// The log offset of the leader's voter set; `None` for static voters.
    pub(super) voters: Option<i64>,
    /// When the node became leader, its voter set changed, or it resumed from a pause, whichever is latest.
    pub(super) since: Time,
    pub(super) next_check: Time,
}
