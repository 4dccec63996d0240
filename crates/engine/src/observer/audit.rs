//! Compares the state of a whole cluster: for the command `audit`, and when a run ends.

use std::collections::BTreeSet;

use config::ProcessRole;
use determinism::Time;
use invariants::inspection::Inspection;
use invariants::logs::{Logs, batch_hash};
use invariants::{CheckSummary, Invariants};
use raft_log::batch::Batch;
use releases::Rules;
use world::{FaultEffect, Machine, World};

use super::activation::{data_values, snapshot_file};
use super::expected_bootstrap::latest_snapshot;
use super::observer::Observer;
use super::process_views::observed_image;
use super::rechecks::{Rechecks, digest};

impl Observer {
    /// Compares the snapshots that the last observation has found with the reference model (SNAP-3).
    #[inline]
    pub(crate) fn audit_new_snapshots<'r>(&mut self, now: Time, readers: impl Fn() -> &'r [Rules]) {
        if !self.new_snapshots.is_empty() {
            for (node, end, values) in std::mem::take(&mut self.new_snapshots) {
                let mut recheck = self.invariants.recheck(now, node);
                recheck.audit_snapshot(end, &values, &readers);
            }
            self.record_new_violations();
        }
    }

    /// Compares the whole state of every running process.
    pub(crate) fn check_state<'r>(&mut self, world: &World, readers: impl Fn() -> &'r [Rules]) {
        let mut invariants = std::mem::take(&mut self.invariants);
        self.recheck_machines(&mut invariants, world, readers);
        self.invariants = invariants;
        self.record_new_violations();
    }

    /// The results that the checks would have after [`Self::check_state`].
    pub(crate) fn final_summary<'r>(
        &self,
        world: &World,
        readers: impl Fn() -> &'r [Rules],
    ) -> CheckSummary {
        let mut invariants = self.invariants.clone();
        self.recheck_machines(&mut invariants, world, readers);
        invariants.check_summary()
    }

    /// Compares the memory of every running process, and the snapshots that it found on its disk, and reports to `invariants`.
    fn recheck_machines<'r>(
        &self,
        invariants: &mut Invariants,
        world: &World,
        readers: impl Fn() -> &'r [Rules],
    ) {
        for machine in world.machines() {
            // A process that was started past the observer has no known log yet.
            let state = self.machines.get(&machine.id());
            let state = state.filter(|state| state.up && state.starts == machine.starts());
            let Some((node, state)) = machine.process().zip(state) else {
                continue;
            };
            let mut rechecks = Rechecks {
                invariants,
                now: world.now(),
                machine,
                node,
                is_strict: self.is_strict,
            };
            let faults = self.disk_faults(machine);
            rechecks.check_all(state, faults);
            // An ignored sync or a flipped bit may have changed a file, although no system call has failed.
            let has_silent_fault = [FaultEffect::IgnoreSync, FaultEffect::FlipBit(0)]
                .iter()
                .any(|effect| machine.disk().has_fired(effect));
            let was_changed = self.disks.has_damage(machine.id()) || has_silent_fault;
            rechecks.audit_snapshots(
                |digest| !self.seen_snapshots.contains(&digest),
                (was_changed, faults),
                &readers,
            );
        }
        invariants.recheck_last_commit(world.now(), |logs, end, hash| {
            let mut controllers = world
                .machines()
                .filter(|machine| machine.has_role(ProcessRole::Controller));
            controllers.any(|machine| has_batch(machine, logs, end, hash))
        });
    }

    /// Reports the images and snapshots of all running nodes to the invariants. `readers` are the releases that must read the snapshots.
    pub(crate) fn audit(&mut self, world: &World, readers: &[Rules]) {
        let (now, mut audited_images) = (world.now(), BTreeSet::new());
        for machine in world.machines() {
            let Some(node) = machine.process() else {
                continue;
            };
            if let Some(loader) = node.loader().filter(|loader| loader.is_complete) {
                let observed = observed_image(node, loader.offset, loader.image);
                if audited_images.insert((observed.offset, observed.hash)) {
                    let inspection = Inspection::AuditedImage(observed);
                    self.inspect(now, node.id(), &inspection);
                }
            }
            let snapshots: Vec<_> = match node.model() {
                Some(node) => node.replica().log().snapshot_ids().collect(),
                None => super::expected_bootstrap::snapshots(machine).collect(),
            };
            for id in snapshots.into_iter().filter(|id| id.offset > 0) {
                let file = snapshot_file(machine, id);
                if file.is_empty() || !self.audited_digests.insert(digest(&file)) {
                    continue;
                }
                let values: Vec<Vec<u8>> = data_values(&file).map(Vec::from).collect();
                let inspection = Inspection::AuditedSnapshot {
                    end: id.offset,
                    values: &values,
                    readers,
                };
                self.inspect(now, node.id(), &inspection);
            }
        }
    }
}

/// Whether a machine has the batch with this end offset and this hash, or a snapshot that covers it.
fn has_batch(machine: &Machine, logs: &Logs, end: i64, hash: u64) -> bool {
    let is_same = |batch: &Batch| batch_hash(batch) == hash;
    // The files of a process that does not run can have changed since they were observed.
    let observed = machine.process().and(logs.replica(machine.id()));
    let observed = observed.and_then(|log| log.batch_at(end - 1));
    observed.is_some_and(|stored| is_same(&stored.batch))
        || latest_snapshot(machine).is_some_and(|id| id.offset >= end)
        || {
            let log = super::log_reader::log(machine);
            log.get(log.index_at(end - 1)).is_some_and(is_same)
        }
}
