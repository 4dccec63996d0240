//! Decides when a state of a process is compared although no event reports it: when it has changed, before it is lost, and at the end
//! of a run. The other checks do not depend on these comparisons.

use bytes::Bytes;
use determinism::{Digest, Time};
use invariants::observation::ObservedImage;
use invariants::{Invariants, Observed, Recheck, Skip};
use node::{Lifecycle, Listener, Node, NodeView};
use raft_log::batch::read_batches;
use releases::Rules;
use world::{DownReason, Machine};

use super::activation::{data_values, snapshot_file};
use super::expected_bootstrap;
use super::machine_state::MachineState;
use super::process_views::{
    advertised_features, is_stable_at_snapshot_end, log_files, observed_image,
};

/// What the disk of a machine has suffered, as far as it excuses a difference.
#[derive(Clone, Copy, Debug)]
pub(super) struct DiskFaults {
    /// A disk operation of the current process has failed, or has returned a wrong result.
    pub(super) has_io_error: bool,
    /// The log or a snapshot may differ from what Kafka writes.
    pub(super) is_edited: bool,
}

/// Compares the states of one process at one moment.
pub(super) struct Rechecks<'a> {
    pub(super) invariants: &'a mut Invariants,
    pub(super) now: Time,
    pub(super) machine: &'a Machine,
    pub(super) node: NodeView<'a>,
    pub(super) is_strict: bool,
}

impl<'a> Rechecks<'a> {
    fn recheck(&mut self) -> Recheck<'_> {
        self.invariants.recheck(self.now, self.machine.id())
    }

    pub(super) fn skip(&mut self, skip: Skip) {
        self.recheck().skip(skip);
    }

    /// Compares the voters and the epochs with the files (DUR-3).
    pub(super) fn check_replica(&mut self, state: &MachineState, faults: DiskFaults) {
        let (node, stored) = (self.node, state.voters.sorted_ids(self.machine));
        self.recheck()
            .excused_by(disk_excuse(state, faults))
            .replica(node, &stored);
    }

    /// Compares the images that have changed since their last comparison, and the advertised features.
    pub(super) fn check_changed_metadata(&mut self, state: &mut MachineState) {
        if let Some(view) = self.loader_image()
            && state.compared.image.update((view.offset, view.hash))
        {
            self.recheck().image(Observed::Image, view);
        }
        if let Some(view) = self.stable_image(state)
            && state.compared.stable.update((view.offset, view.hash))
        {
            self.recheck().image(Observed::Stable, view);
        }
        if self.is_strict {
            self.check_changed_features(state);
        }
    }

    fn check_changed_features(&mut self, state: &mut MachineState) {
        let (node, compared) = (self.node, &mut state.compared);
        let (images, is_active) = ([node.image(), node.newest_image()], node.is_active());
        let hashes = (images[0].hash(), images[1].hash(), is_active);
        if !compared.images.differs(&hashes) {
            return;
        }
        let epoch = node.model().and_then(Node::features_epoch);
        let features = (
            images.map(|image| image.features().clone()),
            is_active,
            epoch,
        );
        if !compared.features.differs(&features) || self.check_features() {
            compared.images.update(hashes);
            compared.features.update(features);
        }
    }

    /// Makes the comparisons that cost too much for each change, because the process has ended.
    pub(super) fn check_ended(&mut self, state: &MachineState, faults: DiskFaults) {
        self.audit_image();
        // Any other end can interrupt the writing of a snapshot.
        if self.machine.down_reason() == Some(&DownReason::Killed) {
            self.check_snapshot_backlog(state, faults);
        }
    }

    /// Compares all that a running process has in its memory.
    pub(super) fn check_all(&mut self, state: &MachineState, faults: DiskFaults) {
        if let Some(view) = self.loader_image() {
            self.recheck().image(Observed::Image, view);
            if let Some((image, offset)) = self.node.broker().and_then(node::Broker::metadata) {
                let view = observed_image(self.node, offset, image);
                self.recheck().image(Observed::BrokerImage, view);
            }
        }
        self.audit_image();
        // A process with a fatal fault may have stopped in the middle of a change.
        if self.machine.is_halting() {
            return;
        }
        if let Some(view) = self.stable_image(state) {
            self.recheck().image(Observed::Stable, view);
        }
        if self.is_strict {
            self.check_replica(state, faults);
            self.check_features();
            self.check_snapshot_backlog(state, faults);
        }
    }

    /// Audits the snapshots on the disk for which `is_new` holds, given the [`digest`] of the file. If the disk `was_changed` from
    /// outside, a difference is no fault of Kafka, unless the process is about to load it.
    pub(super) fn audit_snapshots<'r>(
        &mut self,
        is_new: impl Fn(u64) -> bool,
        (was_changed, faults): (bool, DiskFaults),
        readers: impl Fn() -> &'r [Rules],
    ) {
        let (machine, node) = (self.machine, self.node);
        for id in expected_bootstrap::snapshots(machine).filter(|id| id.offset > 0) {
            let file = snapshot_file(machine, id);
            if file.is_empty() || !is_new(digest(&file)) {
                continue;
            }
            let will_load = faults.is_edited
                && node.latest_snapshot() == Some(id)
                && node
                    .loader()
                    .is_some_and(|loader| loader.offset < id.offset - 1)
                && read_batches("", &file, 0).all(|batch| batch.is_ok());
            // Damage is forgotten once the log has moved on, but the node keeps the old snapshot for a while.
            let is_leftover = node
                .latest_snapshot()
                .is_some_and(|latest| id.offset < latest.offset);
            let values: Vec<Bytes> = data_values(&file).collect();
            self.recheck()
                .excused_by(
                    (was_changed && !will_load || is_leftover).then_some(Skip::ForeignSnapshot),
                )
                .audit_snapshot(id.offset, &values, &readers);
        }
    }

    fn audit_image(&mut self) {
        match self.loader_image() {
            Some(view) => self.recheck().audit_image(&view),
            None if self.node.loader().is_some() => self.skip(Skip::IncompleteImage),
            None => {}
        }
    }

    fn check_snapshot_backlog(&mut self, state: &MachineState, faults: DiskFaults) {
        if self.is_strict
            && self.node.lifecycle() == Lifecycle::Running
            && !self.machine.is_halting()
        {
            let (node, files) = (self.node, log_files(self.machine, self.node));
            self.recheck()
                .excused_by(disk_excuse(state, faults))
                .snapshot_backlog(node, files);
        }
    }

    /// Returns whether there is nothing left to compare, which is not so until the loader is at rest.
    fn check_features(&mut self) -> bool {
        let Some(features) = advertised_features(self.node) else {
            return self.node.model().is_none();
        };
        if !features.match_image {
            self.recheck().features(features.offset, &features.levels);
        }
        true
    }

    fn loader_image(&self) -> Option<ObservedImage<'a>> {
        let loader = self.node.loader().filter(|loader| loader.is_complete)?;
        Some(observed_image(self.node, loader.offset, loader.image))
    }

    /// The controller's stable state, with the offset of the last record that it must have.
    ///
    /// Kafka takes the end offset of a loaded snapshot as stable, and saves a state for it that lacks the record at this offset. That
    /// does no harm until the controller has replayed the record and reverts to the saved state.
    fn stable_image(&self, state: &MachineState) -> Option<ObservedImage<'a>> {
        if let Some((offset, image)) = self.node.reported_stable_state() {
            return Some(observed_image(self.node, offset, image));
        }
        if let Some((end, image)) = self.node.reported_state_at_snapshot_end() {
            let has_reverted = state.compared.reverts.has_reverted_to(end);
            let is_current = has_reverted && !self.has_delivered_data_after(state, end);
            return Some(observed_image(
                self.node,
                end - i64::from(!is_current),
                image,
            ));
        }
        let controller = self.node.model().and_then(Node::controller)?;
        let offsets = controller.offsets();
        let stable = offsets.last_stable_offset();
        let saved = offsets.timeline().state_at(stable)?.image();
        // A standby outside a transaction has nothing but stable records in its memory.
        let is_all_stable = !controller.is_active()
            && offsets.transaction_start_offset().is_none()
            && offsets.last_committed_offset() == stable;
        if is_all_stable && controller.image().hash() != saved.hash() {
            return Some(observed_image(self.node, stable, controller.image()));
        }
        let lacks_record = is_stable_at_snapshot_end(state, self.node, stable)
            && !state.compared.reverts.has_reverted_to(stable);
        Some(observed_image(
            self.node,
            stable - i64::from(lacks_record),
            saved,
        ))
    }

    /// Whether raft has given the controller a metadata record after `offset`. A real node reports a large state only now and then.
    fn has_delivered_data_after(&self, state: &MachineState, offset: i64) -> bool {
        let (position, _) = state.checked.listeners[Listener::Controller as usize];
        let log = self.invariants.logs().replica(self.machine.id());
        (offset + 1..position).any(|offset| {
            let stored = log.and_then(|log| log.batch_at(offset));
            stored.is_none_or(|stored| !stored.batch.is_control())
        })
    }
}

/// Identifies the content of a snapshot file.
pub(super) fn digest(file: &[u8]) -> u64 {
    let mut digest = Digest::new();
    digest.write_bytes(file);
    digest.value()
}

/// Edited files excuse a process only until its memory has matched them once.
pub(super) fn disk_excuse(state: &MachineState, faults: DiskFaults) -> Option<Skip> {
    let is_unmatched = faults.is_edited && !state.checked.has_matched_edited_files;
    (faults.has_io_error || is_unmatched).then_some(Skip::DamagedDisk)
}
