//! Copying a directory from one disk to another.

use crate::{Disk, EntryKind, Operation, Result, path};

/// Recursively copies the directory `from` to `to` on another disk. Returns the number of copied files.
pub fn copy_tree(
    source: &mut dyn Disk,
    from: &str,
    target: &mut dyn Disk,
    to: &str,
) -> Result<usize> {
    target.create_dir_all(to)?;
    let mut count = 0;
    for entry in source.list(from)? {
        let source_path = path::join(from, &entry.name);
        let target_path = path::join(to, &entry.name);
        match entry.kind {
            EntryKind::Directory => count += copy_tree(source, &source_path, target, &target_path)?,
            EntryKind::File { .. } => {
                let content = source.read(&source_path)?;
                target.create(&target_path)?;
                target.append(&target_path, &content)?;
                count += 1;
            }
            EntryKind::Special(special) => {
                return crate::refuse(Operation::Read, &source_path, &special.to_string());
            }
        }
    }
    Ok(count)
}
