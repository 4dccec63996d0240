//! Shares the decoded input files among all disks, because a node can fetch or be sent a copy of another node's files.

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
