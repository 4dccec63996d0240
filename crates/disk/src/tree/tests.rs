#![allow(clippy::disallowed_methods, reason = "the tests use real files")]
use super::*;
use crate::{Entry, MemDisk, ReadOnlyDisk, StdDisk};

fn write_file(disk: &mut dyn Disk, path: &str, content: &'static [u8]) {
    disk.create_dir_all(path::parent(path)).unwrap();
    disk.create(path).unwrap();
    disk.append(path, &Bytes::from_static(content)).unwrap();
}

/// Returns the paths of the files that were read, and a message for each skipped entry.
fn read_all(disk: &mut dyn Disk, root: &str) -> (Vec<String>, Vec<String>) {
    let contents = read_tree(disk, root, &mut Budget::default(), &mut |_| {
        ReadPolicy::Whole
    })
    .unwrap();
    let (files, skipped) = contents.into_parts();
    let names = files.into_iter().map(|file| file.path).collect();
    (names, skipped.iter().map(ToString::to_string).collect())
}

#[test]
fn selected_entries_are_read() {
    let mut disk = MemDisk::new();
    for path in ["r/a", "r/d/b", "r/d/c", "r/x/y"] {
        write_file(&mut disk, path, b"12");
    }
    let mut policy = |candidate: &Candidate| match candidate.path {
        "x" => ReadPolicy::Ignore,
        "d/c" => ReadPolicy::NameOnly,
        "a" => ReadPolicy::File,
        _ => ReadPolicy::Whole,
    };
    let contents = read_tree(&mut disk, "r", &mut Budget::default(), &mut policy).unwrap();
    let files = contents.into_complete_files().unwrap();
    let actual: Vec<(&str, bool)> = files
        .iter()
        .map(|file| (file.path.as_str(), file.content.is_some()))
        .collect();
    assert_eq!(actual, [("a", true), ("d/b", true), ("d/c", false)]);
    let mut policy = |_: &Candidate| ReadPolicy::File;
    let contents = read_tree(&mut disk, "r", &mut Budget::default(), &mut policy).unwrap();
    assert_eq!(contents.into_complete_files().unwrap_err().len(), 2);
}

#[test]
fn exceeded_limits_are_reported() {
    let mut disk = MemDisk::new();
    write_file(&mut disk, "r/a", b"1234");
    write_file(&mut disk, "r/b", b"1234");
    let mut read_within = |entries, bytes| {
        let mut budget = Budget { entries, bytes };
        let contents = read_tree(&mut disk, "r", &mut budget, &mut |_| ReadPolicy::Whole);
        contents.unwrap().into_parts()
    };
    let (files, skipped) = read_within(10, 5);
    assert_eq!(files.len(), 0);
    assert!(skipped[0].to_string().starts_with("b: with its 4 bytes"));
    let (files, skipped) = read_within(1, 50);
    assert_eq!((files.len(), skipped.len()), (1, 1));
    let deep = format!("r/{}f", "d/".repeat(MAX_DEPTH + 1));
    write_file(&mut disk, &deep, b"1");
    let (_, skipped) = read_all(&mut disk, "r");
    assert!(skipped[0].contains("directories deep"), "{skipped:?}");
    assert_eq!(
        Budget::default().charge_file(MAX_FILE_BYTES + 1),
        Err(LimitExceeded::File {
            size: MAX_FILE_BYTES + 1
        })
    );
}

/// A disk on which one file changes while it is being read, or cannot be read.
struct ChangingDisk {
    inner: MemDisk,
    trigger_path: &'static str,
    mutation: fn(&mut MemDisk) -> Result<()>,
}

impl ChangingDisk {
    fn new(
        trigger_path: &'static str,
        mutation: fn(&mut MemDisk) -> Result<()>,
    ) -> ReadOnlyDisk<Self> {
        let mut inner = MemDisk::new();
        write_file(&mut inner, "r/f", b"12345");
        write_file(&mut inner, "r/g", b"1");
        ReadOnlyDisk::new(ChangingDisk {
            inner,
            trigger_path,
            mutation,
        })
    }
}

impl Disk for ChangingDisk {
    fn list(&mut self, dir: &str) -> Result<Vec<Entry>> {
        self.inner.list(dir)
    }
    fn read(&mut self, path: &str) -> Result<Bytes> {
        let content = self.inner.read(path);
        if path == self.trigger_path {
            (self.mutation)(&mut self.inner)?;
        }
        content
    }
    fn size(&mut self, path: &str) -> Result<Option<u64>> {
        self.inner.size(path)
    }
    fn read_at(&mut self, _: &str, _: u64, _: u64) -> Result<Bytes> {
        unreachable!("trees are read file by file")
    }
    fn create_dir_all(&mut self, _: &str) -> Result<()> {
        unreachable!("nothing is written")
    }
    fn create(&mut self, _: &str) -> Result<()> {
        unreachable!("nothing is written")
    }
    fn append(&mut self, _: &str, _: &Bytes) -> Result<()> {
        unreachable!("nothing is written")
    }
    fn sync(&mut self, _: &str) -> Result<()> {
        unreachable!("nothing is written")
    }
    fn rename(&mut self, _: &str, _: &str) -> Result<()> {
        unreachable!("nothing is written")
    }
    fn sync_dir(&mut self, _: &str) -> Result<()> {
        unreachable!("nothing is written")
    }
    fn truncate(&mut self, _: &str, _: u64) -> Result<()> {
        unreachable!("nothing is written")
    }
    fn remove(&mut self, _: &str) -> Result<()> {
        unreachable!("nothing is written")
    }
    fn remove_dir(&mut self, _: &str) -> Result<()> {
        unreachable!("nothing is written")
    }
    fn set_read_only(&mut self, _: &str) -> Result<()> {
        unreachable!("nothing is written")
    }
}

#[test]
fn concurrent_changes_other_than_appends_are_reported() {
    let mut growing_disk =
        ChangingDisk::new("r/f", |disk| disk.append("r/f", &Bytes::from_static(b"6")));
    let contents = read_tree(&mut growing_disk, "r", &mut Budget::default(), &mut |_| {
        ReadPolicy::Whole
    });
    let files = contents.unwrap().into_complete_files().unwrap();
    assert_eq!(files[0].grew_by, 1);
    let mut shrinking_disk = ChangingDisk::new("r/f", |disk| disk.truncate("r/f", 1));
    let (files, skipped) = read_all(&mut shrinking_disk, "r");
    assert_eq!(files, ["g"]);
    assert!(skipped[0].starts_with("f: it changed while"));
    let mut deleting_disk = ChangingDisk::new("r/f", |disk| disk.remove("r/g"));
    let (files, skipped) = read_all(&mut deleting_disk, "r");
    assert_eq!(files, ["f"]);
    assert_eq!(skipped, ["g: it went away while it was read"]);
    let mut failing_disk = ChangingDisk::new("r/f", |_| {
        crate::refuse(crate::Operation::Read, "r/f", "input/output error")
    });
    let (files, skipped) = read_all(&mut failing_disk, "r");
    assert_eq!(files, ["g"]);
    assert_eq!(skipped, ["f: it cannot be read: input/output error"]);
}

#[cfg(unix)]
#[test]
fn special_files_are_reported_and_links_are_followed() {
    use std::os::unix::ffi::OsStrExt as _;
    use std::os::unix::fs::symlink;
    let temp = tempfile::tempdir().unwrap();
    let root = temp.path();
    std::fs::write(root.join("plain"), b"x").unwrap();
    symlink("plain", root.join("link")).unwrap();
    symlink("nowhere", root.join("broken")).unwrap();
    symlink("itself", root.join("itself")).unwrap();
    symlink("/dev/zero", root.join("zero")).unwrap();
    std::fs::write(root.join(std::ffi::OsStr::from_bytes(b"a\xff")), b"x").unwrap();
    symlink(".", root.join("loop")).unwrap();
    let mut disk = StdDisk::new();
    let mut policy = |candidate: &Candidate| match (candidate.kind, candidate.via) {
        (EntryKind::Directory, Via::Link) => ReadPolicy::File,
        _ => ReadPolicy::Whole,
    };
    let root = root.to_str().unwrap();
    let contents = read_tree(&mut disk, root, &mut Budget::default(), &mut policy).unwrap();
    let (files, skipped) = contents.into_parts();
    let files: Vec<String> = files.into_iter().map(|file| file.path).collect();
    assert_eq!(files, ["link", "plain"]);
    let skipped: Vec<String> = skipped.iter().map(ToString::to_string).collect();
    assert_eq!(skipped.len(), 5, "{skipped:?}");
    for (actual, reason) in skipped.iter().zip([
        "a\u{fffd}: a name that is not UTF-8",
        "broken: a symbolic link to nothing",
        "itself: a symbolic link that cannot be followed",
        "loop: a directory, not a regular file",
        "zero: a character device, not a regular file",
    ]) {
        assert!(actual.starts_with(reason), "{actual}");
    }
    // Traversal of a symlink cycle stops when it exceeds a limit.
    let (_, skipped) = read_all(&mut StdDisk::new(), root);
    assert!(
        skipped
            .iter()
            .any(|reason| reason.contains("directories deep")),
        "{skipped:?}"
    );
}
