//! Keeps the files that several nodes have in common only once.

use world::SimDisk;

use super::node_files::files;
use super::subject::Subject;

pub(super) fn share_files(subjects: &mut [Subject]) {
    SimDisk::share_files(subjects.iter_mut().map(|subject| &mut subject.loaded.disk));
    for subject in subjects {
        // The list of found files would keep the duplicates in memory.
        for file in files(
            &mut subject.loaded.disk.clone(),
            subject.server(),
            &subject.config_path,
        ) {
            if let Ok(at) = subject
                .found
                .binary_search_by(|found| found.name.cmp(&file.name))
                && subject.found[at] == file
            {
                subject.found[at] = file;
            }
        }
    }
}
