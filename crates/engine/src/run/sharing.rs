//! Lets every node recognize the input files of the others, which it may fetch or receive as a copy.

use disk::{Disk, SharedFiles};
use world::{Machine, World};

/// Gives each disk the shared files of all disks, and returns them.
pub(super) fn pool(world: &mut World) -> SharedFiles {
    let mut all = SharedFiles::default();
    for machine in world.machines() {
        all.extend(&machine.disk().shared_files());
    }
    for id in world.machines().map(Machine::id).collect::<Vec<_>>() {
        if let Some(disk) = world.disk_mut(id) {
            disk.add_shared_files(&all);
        }
    }
    all
}
