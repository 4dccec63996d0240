//! Saves memory by deduplicating the files that are identical on several nodes.

use world::SimDisk;

use super::node_files::files;
use super::subject::InputNode;

pub(super) fn share_files(subjects: &mut [InputNode]) {
    SimDisk::share_files(subjects.iter_mut().map(|subject| &mut subject.loaded.disk));
    for subject in subjects {
        // Point the node's initial file list at the shared buffers too, so that the duplicates are freed.
        let (mut disk, server) = (subject.loaded.disk.clone(), subject.loaded.config.server());
        let initial_files = &mut subject.found;
        for file in files(&mut disk, server, &subject.config_path) {
            if let Ok(index) = initial_files.binary_search_by_key(&&file.name, |other| &other.name)
                && initial_files[index] == file
            {
                initial_files[index] = file;
            }
        }
    }
}
