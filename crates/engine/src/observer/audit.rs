//! Passes all metadata of a cluster to the invariants, each distinct image and snapshot once.

use std::collections::BTreeSet;

use determinism::{Digest, Time};
use invariants::inspection::Inspection;
use invariants::observation::KnownUpTo;
use releases::Rules;
use world::Machine;

use super::activation::{data_values, snapshot_file};
use super::notes::Notes;

pub(super) struct Audit<'a> {
    notes: &'a mut Notes,
    now: Time,
    readers: &'a [Rules],
    images: BTreeSet<(i64, u64)>,
}

impl<'a> Audit<'a> {
    pub(super) fn new(notes: &'a mut Notes, now: Time, readers: &'a [Rules]) -> Self {
        Audit {
            notes,
            now,
            readers,
            images: BTreeSet::new(),
        }
    }

    pub(super) fn check_machine(&mut self, machine: &Machine) {
        let Some(node) = machine.process() else {
            return;
        };
        if let Some(loader) = node.loader().filter(|loader| loader.is_complete) {
            let image = loader.image;
            let known = KnownUpTo {
                offset: loader.offset,
                hash: image.hash(),
                image,
                rules: node.rules(),
            };
            if self.images.insert((known.offset, known.hash)) {
                let inspection = Inspection::AuditedImage(known);
                self.notes.inspect(self.now, node.id(), &inspection);
            }
        }
        let snapshots: Vec<_> = match node.model() {
            Some(node) => node.replica().log().snapshot_ids().collect(),
            None => super::expected_bootstrap::snapshots(machine).collect(),
        };
        for id in snapshots.into_iter().filter(|id| id.offset > 0) {
            let (file, mut digest) = (snapshot_file(machine, id), Digest::new());
            digest.write_bytes(&file);
            if file.is_empty() || !self.notes.audited.insert(digest.value()) {
                continue;
            }
            let values: Vec<Vec<u8>> = data_values(&file).map(Vec::from).collect();
            let inspection = Inspection::AuditedSnapshot {
                end: id.offset,
                values: &values,
                readers: self.readers,
            };
            self.notes.inspect(self.now, node.id(), &inspection);
        }
    }
}
