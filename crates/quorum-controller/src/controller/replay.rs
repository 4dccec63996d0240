//! Replays records into the controller's state (`replay` in `4.4:…/controller/QuorumController.java`).

use determinism::Time;
use records::NodeId;
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::mutant; // `mutant!` is true if a test has injected that bug.

use super::Controller;
use crate::replay_checks;
use crate::replay_error::ReplayError;

impl Controller {
    /// Replays the record at `offset`. For a record of a snapshot, `offset` is the last offset that the snapshot covers.
    pub(super) fn replay(
        &mut self,
        now: Time,
        record: &VersionedRecord,
        offset: i64,
    ) -> Result<(), ReplayError> {
        self.has_ever_replayed = true;
        match &record.record {
            MetadataRecord::BeginTransaction(_) => {
                return Ok(self.offsets.begin_transaction(offset)?);
            }
            MetadataRecord::EndTransaction(_) => {
                return Ok(self.offsets.end_transaction(offset)?);
            }
            MetadataRecord::AbortTransaction(_) if mutant!(self.rules, ControllerKeepsAborted) => {
                return Ok(self.offsets.end_transaction(offset)?);
            }
            MetadataRecord::AbortTransaction(_) => {
                return Ok(self.offsets.abort_transaction(offset)?);
            }
            record => replay_checks::check(self.view(), record)?,
        }
        if matches!(record.record, MetadataRecord::NoOp(_)) {
            return Ok(());
        }
        let dialect = self.dialect;
        let was_registered = match &record.record {
            MetadataRecord::RegisterBroker(record) => self.is_registered(record.broker_id),
            _ => false,
        };
        let safeguards = &self.rules.safeguards;
        match &record.record {
            MetadataRecord::ClearElr(record)
                if safeguards.cleared_elr_leaves_index.is_present() =>
            {
                self.offsets.state_mut().unindex_elrs(&record.topic_name);
            }
            MetadataRecord::RemoveTopic(record)
                if safeguards.deleted_partition_leaves_index.is_present() =>
            {
                self.offsets
                    .state_mut()
                    .unindex_empty_isr_partitions(record);
            }
            _ => {}
        }
        self.offsets.state_mut().apply(record, offset, &dialect)?;
        self.update_heartbeats(now, &record.record, was_registered);
        Ok(())
    }

    fn is_registered(&self, broker: i32) -> bool {
        self.image().cluster().broker(NodeId(broker)).is_some()
    }

    /// Updates the heartbeat state from broker registration records. Does nothing on a standby.
    fn update_heartbeats(&mut self, now: Time, record: &MetadataRecord, was_registered: bool) {
        let Some(mut heartbeats) = self.heartbeats.take() else {
            return;
        };
        let is_fenced = |id: i32| {
            let broker = self.image().cluster().broker(NodeId(id));
            broker.is_none_or(|broker| broker.fenced)
        };
        let mut sync_fencing = |id: i32| heartbeats.register(now, NodeId(id), is_fenced(id));
        match record {
            MetadataRecord::RegisterBroker(record) => {
                let id = NodeId(record.broker_id);
                if was_registered {
                    heartbeats.remove(id);
                }
                heartbeats.register(now, id, record.fenced);
            }
            MetadataRecord::UnregisterBroker(record) => heartbeats.remove(NodeId(record.broker_id)),
            MetadataRecord::BrokerRegistrationChange(record) => sync_fencing(record.broker_id),
            MetadataRecord::FenceBroker(record) => sync_fencing(record.id),
            MetadataRecord::UnfenceBroker(record) => sync_fencing(record.id),
            _ => {}
        }
        self.heartbeats = Some(heartbeats);
    }
}
