//! Optional checks that a scenario enables with `pedantic`. They report minor defects of released Kafka versions.

use std::collections::BTreeMap;

use determinism::Time;
use image::MetadataImage;
use node::HandledRequest;
use raft::Role;
use raft::message::{ApiKey, Errors};
use records::NodeId;

use super::process::NoBusyLoop;
use super::{Check, Fact, Process};
use crate::history_checks::EFFECTS_MATCH;
use crate::inspection::PERIOD;
use crate::liveness_property::PROMPTNESS;
use crate::{Breach, Checker};

/// In any interval, a raft thread may spend at most this much more time busy-polling than waiting.
const MAX_SPIN: Time = Time::from_millis(500);

/// A voter must report a new address within this many fetch timeouts (KIP-853). Kafka tries at least once in three.
const MAX_TIMEOUTS_WITHOUT_UPDATE: u64 = 10;

/// A failed request must be repeated at most this long after `controller.quorum.retry.backoff.ms` (KIP-595).
const RETRY_SLACK: Time = Time::from_millis(500);

#[derive(Clone, Debug, Default)]
pub(crate) struct PedanticChecks(BTreeMap<NodeId, ProcessState>);

#[derive(Clone, Debug, Default)]
struct ProcessState {
    /// The time of the last event, and whether the raft thread was busy-polling after it.
    last_event: (Time, bool),
    /// The time spent busy-polling minus the time spent waiting. It never drops below zero.
    excess_spin: Time,
    /// The last epoch whose leader sent this process an `EndQuorumEpoch` request.
    resigned_epoch: Option<i32>,
    /// The epoch and the number of `UPDATE_RAFT_VOTER` requests so far, and for how long a follower with an outdated entry has had them.
    unreported_address: ((i32, u32), Time),
    /// The metadata image at the previous check.
    image: MetadataImage,
}

impl PedanticChecks {
    pub(crate) fn on_process_start(&mut self, id: NodeId) {
        self.0.remove(&id);
    }

    /// Runs the checks that apply to `fact`, and passes each result to `report`.
    pub(crate) fn check(
        &mut self,
        id: NodeId,
        fact: &Fact<'_>,
        mut report: impl FnMut(Check, Result<(), Breach>),
    ) {
        let state = self.0.entry(id).or_default();
        match *fact {
            Fact::Event { now, process, .. } => {
                report(NoBusyLoop::CHECK, state.check_spin(now, process));
                if process.role() != Role::Leader && process.has_waiting_fetch() {
                    let epoch = process.epoch();
                    report(PROMPTNESS.check(), Err(Breach::FetchWaits { epoch }));
                }
                if let Some(breach) = state.find_replication_factor_mismatch(process.image()) {
                    report(EFFECTS_MATCH, Err(breach));
                }
            }
            Fact::RaftRequest {
                process, request, ..
            } => {
                if let Some(result) = state.check_pre_vote_after_resignation(process, request) {
                    report(PROMPTNESS.check(), result);
                }
            }
            Fact::RequestsSent {
                process,
                voter_updates,
                longest_snapshot_retry,
            } => {
                let breaches = [
                    state.find_unreported_address(process, voter_updates),
                    find_slow_retry(process, longest_snapshot_retry),
                ];
                for breach in breaches.into_iter().flatten() {
                    report(PROMPTNESS.check(), Err(breach));
                }
            }
            _ => {}
        }
    }
}

fn find_slow_retry(process: Process<'_>, delay: Time) -> Option<Breach> {
    let backoff = Time::from_millis(
        process
            .quorum_config()
            .retry_backoff_ms
            .unsigned_abs()
            .into(),
    );
    (delay > backoff + RETRY_SLACK).then(|| Breach::SlowRetry {
        millis: delay.as_millis(),
    })
}

impl ProcessState {
    /// Counts requests that were sent, not those that took effect, so that lost messages cause no alarm.
    fn find_unreported_address(
        &mut self,
        process: Process<'_>,
        voter_updates: u32,
    ) -> Option<Breach> {
        let (current, (previous, waited)) =
            ((process.epoch(), voter_updates), self.unreported_address);
        let is_waiting =
            current == previous && process.role() == Role::Follower && process.has_outdated_entry();
        let waited = if is_waiting {
            waited + PERIOD
        } else {
            Time::ZERO
        };
        self.unreported_address = (current, waited);
        let fetch_timeout_ms = u64::from(process.quorum_config().fetch_timeout_ms.unsigned_abs());
        (waited.as_millis() > MAX_TIMEOUTS_WITHOUT_UPDATE * fetch_timeout_ms).then(|| {
            Breach::AddressNotReported {
                seconds: waited.as_millis() / 1000,
            }
        })
    }

    fn check_spin(&mut self, now: Time, process: Process<'_>) -> Result<(), Breach> {
        let (previous_time, was_spinning) =
            std::mem::replace(&mut self.last_event, (now, process.is_spinning()));
        let elapsed = now.since(previous_time);
        self.excess_spin = if was_spinning {
            self.excess_spin + elapsed
        } else {
            self.excess_spin.since(elapsed.min(self.excess_spin))
        };
        if self.excess_spin > MAX_SPIN {
            Err(Breach::RaftSpins {
                millis: MAX_SPIN.as_millis(),
            })
        } else {
            Ok(())
        }
    }

    /// Checks that a follower of a resigned leader grants a pre-vote to an up-to-date candidate. Returns `None` for any other request.
    fn check_pre_vote_after_resignation(
        &mut self,
        process: Process<'_>,
        request: &HandledRequest,
    ) -> Option<Result<(), Breach>> {
        let epoch = process.epoch();
        if (request.error, request.epoch, process.role())
            != (Some(Errors::NONE), Some(epoch), Role::Follower)
        {
            return None;
        }
        if request.api == ApiKey::EndQuorumEpoch {
            self.resigned_epoch = Some(epoch);
        }
        // `candidate` is `None` in a pre-vote.
        let is_up_to_date_pre_vote =
            request.candidate.is_none() && request.candidate_log? >= process.log_end()?;
        let result = if request.is_granted {
            Ok(())
        } else {
            Err(Breach::SlowHandover { epoch })
        };
        (is_up_to_date_pre_vote && self.resigned_epoch == Some(epoch)).then_some(result)
    }

    /// Compares the replication factor of a topic's first new partition with that of partition 0, if the latter is unchanged since the
    /// previous image and the former is still in partition epoch 0.
    fn find_replication_factor_mismatch(&mut self, image: &MetadataImage) -> Option<Breach> {
        if self.image.hash() == image.hash() {
            return None;
        }
        let before = std::mem::replace(&mut self.image, image.clone());
        before
            .topics()
            .changed_names(image.topics())
            .find_map(|name| {
                let (old, new) = (
                    before.topics().by_name(name)?,
                    image.topics().by_name(name)?,
                );
                let first = new
                    .partition(0)
                    .filter(|first| old.partition(0) == Some(first))?;
                let added = new
                    .partition(old.partitions().count() as i32)
                    .filter(|added| added.partition_epoch == 0)?;
                let (found, expected) = (added.replicas.len(), first.replicas.len());
                (found != expected).then(|| Breach::ReplicationFactorMismatch {
                    topic: name.to_owned(),
                    found,
                    expected,
                })
            })
    }
}
