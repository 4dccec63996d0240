use determinism::Fingerprint;

use super::file::FileId;
use super::names::DirEntry;
use super::sim_disk::SimDisk;

impl SimDisk {
    /// Adds all state that affects later operations or a power loss. Files are identified by content, not by id.
    pub(crate) fn fingerprint(&self, hasher: &mut Fingerprint) {
        let SimDisk {
            names,
            durable_names,
            files,
            unsynced_entries,
            faults,
            errors,
            truncated,
            crash_at_operation,
            crash_state,
            ignores_sync,
            pending_flip,
            disk_state,
            disk_latency,
            // Indexes and caches of the above, and statistics.
            unlinked: _,
            changed_paths: _,
            shared: _,
            next_file: _,
            changes: _,
            fired_faults: _,
            degraded_operations: _,
            ineffective_flips: _,
            operations,
            operation_log: _,
        } = self;
        let mut file_ids: Vec<FileId> = Vec::new();
        let changes = unsynced_entries
            .iter()
            .flatten()
            .map(|(path, entry)| (path, *entry));
        let entries = names
            .iter()
            .chain(durable_names)
            .map(|(path, entry)| (path, Some(*entry)));
        hasher.add(&(
            names.len(),
            durable_names.len(),
            unsynced_entries.iter().map(Vec::len).collect::<Vec<_>>(),
        ));
        for (path, entry) in entries.chain(changes) {
            hasher.add_bytes(path.as_bytes());
            match entry {
                Some(DirEntry::File(id)) => {
                    let index = file_ids.iter().position(|known| *known == id);
                    hasher.add(&index);
                    file_ids.extend(index.is_none().then_some(id));
                }
                other => hasher.add(&other),
            }
        }
        for (id, file) in file_ids.iter().filter_map(|id| Some((id, files.get(id)?))) {
            hasher.add_bytes(&file.written.read_at(0, u64::MAX));
            hasher.add(&(file.mode, file.is_truncated() && truncated.contains(id)));
            file.fingerprint_durable(hasher);
        }
        let operations_until_crash =
            crash_at_operation.map(|number| number.wrapping_sub(*operations));
        hasher.add(&(
            faults,
            errors,
            operations_until_crash,
            crash_state,
            ignores_sync,
            pending_flip,
            disk_state,
            disk_latency,
        ));
    }
}
