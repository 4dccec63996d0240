//! The part of LIN-2 that follows the committed log, and checks that each change was requested.

use records::NodeId;
use records::control::ControlRecord;
use records::feature::ELIGIBLE_LEADER_REPLICAS_VERSION;
use records::metadata::MetadataRecord;

use super::elr_configs::broker_configs;
use super::{Origin, Responses, voter_set};
use crate::Breach;
use crate::content::{CommittedBatch, level_in, voter_keys};
use crate::follower::Follower;
use crate::logs::Logs;
use crate::metadata::Metadata;
use crate::observation::{AdminChange, ObservedImage};

impl Responses {
    /// If the metadata are unknown, continues with the leader's image as soon as that has every committed record.
    #[inline]
    pub(super) fn on_image(&mut self, node: NodeId, view: ObservedImage<'_>) {
        if self.origin == Origin::Unknown
            && self.leader.is_some_and(|(leader, _)| leader == node)
            && view.offset + 1 >= self.end_offset
        {
            // There can be many partitions, ACLs, quotas and credentials, and no response that LIN-2 checks depends on the existing ones.
            self.follower = Follower::forked(Metadata::of_resources(view.image));
            self.state.metadata = self.follower.current.clone();
            self.end_offset = view.offset + 1;
            self.origin = Origin::Image;
        }
    }

    pub(super) fn on_commit(&mut self, logs: &Logs, batch: &CommittedBatch) -> Result<(), Breach> {
        self.begin_batch(batch);
        // Of a long imported log, only batches are left out that no response depends on.
        let is_left_out = |offset| logs.committed_range_at(offset).is_some();
        if batch.base_offset() > self.end_offset
            && !(is_left_out(self.end_offset) && is_left_out(batch.base_offset() - 1))
        {
            self.forget_state();
            self.are_voters_unknown = true;
        }
        if batch.is_control() {
            for record in batch.shared_control_records().unwrap_or_default().iter() {
                let state = &mut self.state;
                match record {
                    ControlRecord::KRaftVersion(record) => {
                        state.kraft_version = record.kraft_version;
                    }
                    ControlRecord::KRaftVoters(record) => {
                        state.voters = Some(voter_keys(record));
                        // Only a dynamic quorum writes voter sets.
                        if std::mem::take(&mut self.are_voters_unknown) {
                            state.kraft_version = 1;
                        }
                    }
                    _ => {}
                }
            }
            self.add_candidate_state();
        }
        if batch.next_offset() <= self.end_offset {
            return Ok(());
        }
        self.end_offset = batch.next_offset();
        let mut result = Ok(());
        for (offset, entry) in batch.with_offsets() {
            if entry.as_opaque().is_some() {
                self.forget_state();
            } else if !matches!(entry.record, MetadataRecord::NoOp(_)) {
                result = self.apply_record(logs, offset, &entry.record).and(result);
            }
        }
        if let Some(before) = self.configs_before_elr.take() {
            result = self.check_elr_configs(before).and(result);
        }
        if self.origin == Origin::Unknown {
            Ok(())
        } else {
            result
        }
    }

    fn begin_batch(&mut self, batch: &CommittedBatch) {
        let old_epoch = std::mem::replace(&mut self.last_committed_epoch, batch.leader_epoch());
        if old_epoch != self.last_committed_epoch {
            self.final_states.insert(old_epoch, self.state.clone());
            self.final_states
                .retain(|epoch, _| self.last_led_epochs.values().any(|other| other == epoch));
        }
        if batch.is_control() && voter_set(batch).is_some() {
            self.voters_offset = Some(batch.last_offset());
        }
        self.needs_no_request = self.state.metadata.version() == 0
            || Some(self.last_committed_epoch) < self.first_epoch
            || batch.next_offset() <= self.first_log_end;
        let mut records = batch.metadata().iter();
        let enables_elr =
            records.any(|record| level_in(record, ELIGIBLE_LEADER_REPLICAS_VERSION) > Some(0));
        let is_upgrade =
            enables_elr && !self.needs_no_request && !self.follower.is_in_transaction();
        self.configs_before_elr = is_upgrade.then(|| broker_configs(&self.state));
    }

    fn add_candidate_state(&mut self) {
        for pending in self.pending.values_mut() {
            pending.add_candidate_state(&self.state);
        }
    }

    /// Applies a committed record, and checks that it was requested.
    fn apply_record(
        &mut self,
        logs: &Logs,
        offset: i64,
        record: &MetadataRecord,
    ) -> Result<(), Breach> {
        let change = AdminChange::of(record, &self.state.metadata);
        self.follower.advance(logs, offset, record);
        self.state.metadata = self.follower.current.clone();
        self.add_candidate_state();
        if let Some(position) = self
            .injected_records
            .iter()
            .position(|entry| entry == record)
        {
            self.injected_records.remove(position);
            self.configs_before_elr = None;
            return Ok(());
        }
        let change = match (record, change) {
            _ if self.needs_no_request || self.follower.is_in_transaction() => return Ok(()),
            (MetadataRecord::UnregisterController(change), _)
                if !self
                    .registration_counts
                    .contains_key(&NodeId(change.controller_id)) =>
            {
                format!("unregister controller {}", change.controller_id)
            }
            (_, Some(change)) if !change.is_among(&self.requested_changes) => change.to_string(),
            _ => return Ok(()),
        };
        Err(Breach::UnrequestedChange { change })
    }
}
