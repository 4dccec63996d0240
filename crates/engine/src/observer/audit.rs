//! Compares the state of a whole cluster: for the command `audit`, and when a run ends.

use std::collections::{BTreeMap, BTreeSet};

use invariants::Invariants;
use invariants::inspection::Inspection;
use invariants::observation::ObservedImage;
use records::NodeId;
use releases::Rules;
use world::{FaultEffect, Machine, World};

use super::activation::{data_values, snapshot_file};
use super::machine_state::MachineState;
use super::rechecks::{Rechecks, digest};
use super::results::Results;

impl Results {
    /// Compares the memory of every running process, and the snapshots that it found on its disk, and reports to `invariants`.
    pub(super) fn check_state<'r>(
        &self,
        invariants: &mut Invariants,
        states: &BTreeMap<NodeId, MachineState>,
        world: &World,
        readers: impl Fn() -> &'r [Rules],
    ) {
        for machine in world.machines() {
            // A process that was started past the observer has no known log yet.
            let state = states.get(&machine.id());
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
            let was_changed = self.disks.has_damage(machine.id()) || has_silent_fault(machine);
            rechecks.audit_snapshots(
                |digest| !self.seen_snapshots.contains(&digest),
                (was_changed, faults),
                &readers,
            );
        }
    }

    /// Reports the images and snapshots of all running nodes to the invariants. `readers` are the releases that must read the snapshots.
    pub(super) fn audit(&mut self, world: &World, readers: &[Rules]) {
        let (now, mut audited_images) = (world.now(), BTreeSet::new());
        for machine in world.machines() {
            let Some(node) = machine.process() else {
                continue;
            };
            if let Some(loader) = node.loader().filter(|loader| loader.is_complete) {
                let image = loader.image;
                let observed = ObservedImage {
                    offset: loader.offset,
                    hash: image.hash(),
                    image,
                    rules: node.rules(),
                };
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

/// Whether an ignored sync or a flipped bit may have changed a file, although no system call has failed.
fn has_silent_fault(machine: &Machine) -> bool {
    let silent = [
        FaultEffect::IgnoreSync.name(),
        FaultEffect::FlipBit(0).name(),
    ];
    let mut fired = machine.disk().fired_faults().iter();
    fired.any(|(kind, _)| silent.contains(kind))
}
