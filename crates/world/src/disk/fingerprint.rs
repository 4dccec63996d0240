use determinism::Fingerprint;

use super::file::FileId;
use super::names::Name;
use super::sim_disk::SimDisk;

impl SimDisk {
    /// Adds all state that affects later operations or a power loss. Files are identified by content, not by id.
    pub(crate) fn fingerprint(&self, into: &mut Fingerprint) {
        let SimDisk {
            names,
            durable_names,
            files,
            unsynced_names,
            faults,
            errors,
            truncated,
            crash_at_operation,
            state,
            ignores_sync,
            pending_flip,
            disk_state,
            lag,
            // Indexes and caches of the above, and statistics.
            unlinked: _,
            changed_paths: _,
            shared: _,
            next_file: _,
            changes: _,
            fired_faults: _,
            hindered: _,
            wasted_flips: _,
            operations,
            kept: _,
        } = self;
        let mut order: Vec<FileId> = Vec::new();
        let changes = unsynced_names
            .iter()
            .flatten()
            .map(|(path, name)| (path, *name));
        let all = names
            .iter()
            .chain(durable_names)
            .map(|(path, name)| (path, Some(*name)));
        into.add(&(
            names.len(),
            durable_names.len(),
            unsynced_names.iter().map(Vec::len).collect::<Vec<_>>(),
        ));
        for (path, name) in all.chain(changes) {
            into.add_bytes(path.as_bytes());
            match name {
                Some(Name::File(id)) => {
                    let place = order.iter().position(|known| *known == id);
                    into.add(&place);
                    order.extend(place.is_none().then_some(id));
                }
                other => into.add(&other),
            }
        }
        for (id, file) in order.iter().filter_map(|id| Some((id, files.get(id)?))) {
            into.add_bytes(&file.written.read_at(0, u64::MAX));
            into.add(&(file.mode, file.is_truncated() && truncated.contains(id)));
            file.fingerprint_durable(into);
        }
        let crash_in = crash_at_operation.map(|number| number.wrapping_sub(*operations));
        into.add(&(
            faults,
            errors,
            crash_in,
            state,
            ignores_sync,
            pending_flip,
            disk_state,
            lag,
        ));
    }
}
