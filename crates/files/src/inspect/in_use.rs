//! Detects whether a process holds the `.lock` file of a log directory.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Whether a visible process holds a lock file, according to `/proc/locks`. Trying to acquire the lock instead could make a starting
/// server fail. A process in another container or on another host is not visible.
pub fn is_locked(path: &Path) -> bool {
    std::fs::metadata(path).is_ok_and(|metadata| {
        let locks = std::fs::read_to_string("/proc/locks").unwrap_or_default();
        is_held(&locks, metadata.dev(), metadata.ino())
    })
}

/// Whether the text of `/proc/locks` lists this file, as `major:minor:inode` with hexadecimal device numbers.
fn is_held(locks: &str, device: u64, inode: u64) -> bool {
    let major = (device >> 8) & 0xfff;
    let minor = (device & 0xff) | ((device >> 12) & 0xfff00);
    let file_id = format!("{major:02x}:{minor:02x}:{inode}");
    locks
        .lines()
        .any(|line| line.split_ascii_whitespace().any(|word| word == file_id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_is_found_by_device_and_inode() {
        let locks = "1: POSIX  ADVISORY  WRITE 3548 fe:01:1835034 0 EOF\n\
                     2: FLOCK  ADVISORY  WRITE 700 00:17:88 0 EOF\n";
        assert!(is_held(locks, 0xfe01, 1_835_034));
        assert!(!is_held(locks, 0xfe01, 183_503));
        assert!(!is_held(locks, 0xfe02, 1_835_034));
        assert!(!is_held("", 0, 0));
    }
}
