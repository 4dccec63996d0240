use disk::tree::{Budget, Candidate, ReadPolicy, TreeContents, read_tree};
use disk::{ReadOnlyDisk, StdDisk};

/// Reads the entries that `policy` selects below a directory of this machine, through a disk that cannot write.
pub fn read_local_tree(
    root: &str,
    budget: &mut Budget,
    policy: &mut dyn FnMut(&Candidate) -> ReadPolicy,
) -> disk::Result<TreeContents> {
    read_tree(&mut ReadOnlyDisk::new(StdDisk::new()), root, budget, policy)
}
