//! Shares the decoded input files among all disks, because a node can fetch or be sent a copy of another node's files.

use disk::{Disk, SharedFiles};
use world::{Machine, World};

/// Merges the shared files of all disks into one pool, adds it to each disk, and returns it.
pub(super) fn pool(world: &mut World) -> SharedFiles {
    let mut pool = SharedFiles::default();
    for machine in world.machines() {
        pool.extend(&machine.disk().shared_files());
    }
    for id in world.machines().map(Machine::id).collect::<Vec<_>>() {
        if let Some(disk) = world.disk_mut(id) {
            disk.add_shared_files(&pool);
        }
    }
    pool
}
