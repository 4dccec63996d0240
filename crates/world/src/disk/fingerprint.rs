use determinism::Fingerprint;

use super::file::DurableContent::{Prefix, Truncated};
use super::file::FileId;
use super::names::DirEntry;
use super::sim_disk::SimDisk;

impl SimDisk {
    /// Hashes all state that affects later operations or a power loss. Files are identified by content, not by id.
    pub(crate) fn fingerprint(&self, hasher: &mut Fingerprint) {
        let SimDisk {
            names,
            durable_names,
            files,
            unsynced_entries,
            faults,
            errors,
            truncated,
            crash_state,
            ignores_sync,
            pending_flip,
            disk_state,
            freed_bytes,
            disk_latency,
            write_back,
            unfinished,
            // Each event resets these.
            sync_count: _,
            syncs_take_time: _,
            // The world hashes this where it has an effect.
            has_lost_power: _,
            // Indexes and caches of the above, and statistics.
            unlinked: _,
            changed_paths: _,
            shared: _,
            next_file: _,
            changes: _,
            fired_faults: _,
            degraded_operations: _,
            ineffective_flips: _,
            operations: _,
            operation_log: _,
        } = self;
        let mut file_ids: Vec<FileId> = Vec::new();
        let unsynced = unsynced_entries
            .iter()
            .flatten()
            .map(|(path, entry)| (path, *entry));
        let entries = names
            .iter()
            .chain(durable_names)
            .map(|(path, entry)| (path, Some(*entry)));
        hasher.add_hash(&(
            names.len(),
            durable_names.len(),
            unsynced_entries.iter().map(Vec::len).collect::<Vec<_>>(),
        ));
        for (path, entry) in entries.chain(unsynced) {
            let id = match entry {
                Some(DirEntry::File(id)) => Some(id),
                _ => None,
            };
            let index = id.and_then(|id| file_ids.iter().position(|known| *known == id));
            hasher.add_hash(&(path, entry == Some(DirEntry::Directory), index));
            file_ids.extend(id.filter(|_| index.is_none()));
        }
        for (id, file) in file_ids.iter().filter_map(|id| Some((id, files.get(id)?))) {
            let (Prefix(min_size) | Truncated { min_size, .. }) = file.durable;
            let old_content = file.is_truncated().then(|| file.durable());
            hasher.add_hash(&(file.written.read_at(0, u64::MAX), min_size, old_content));
            hasher.add_hash(&(file.mode, file.is_truncated() && truncated.contains(id)));
        }
        hasher.add_hash(&(
            faults,
            errors,
            crash_state,
            ignores_sync,
            pending_flip,
            disk_state,
            freed_bytes,
            disk_latency,
            write_back,
            unfinished.summary(),
        ));
    }
}
