//! Saves memory by deduplicating the files that are identical on several nodes.

use world::SimDisk;

use super::node_files::files;
use super::subject::InputNode;

pub(super) fn share_files(inputs: &mut [InputNode]) {
    SimDisk::share_files(inputs.iter_mut().map(|input| &mut input.loaded.disk));
    for input in inputs {
        // Point the node's initial file list at the shared buffers too, so that the duplicates are freed.
        let (mut disk, server) = (input.loaded.disk.clone(), input.loaded.config.server());
        let initial_files = &mut input.found;
        for file in files(&mut disk, server, &input.config_path) {
            if let Ok(index) = initial_files.binary_search_by_key(&&file.name, |other| &other.name)
                && initial_files[index] == file
            {
                initial_files[index] = file;
            }
        }
    }
}
