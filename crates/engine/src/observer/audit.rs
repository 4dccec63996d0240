//! Checks each distinct metadata image and snapshot of a cluster once.

use std::collections::BTreeSet;

use determinism::Digest;
use invariants::inspection::Inspection;
use invariants::observation::ObservedImage;
use releases::Rules;
use world::World;

use super::activation::{data_values, snapshot_file};
use super::results::Results;

impl Results {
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
                let (file, mut digest) = (snapshot_file(machine, id), Digest::new());
                digest.write_bytes(&file);
                if file.is_empty() || !self.audited_digests.insert(digest.value()) {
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
