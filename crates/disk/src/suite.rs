//! The tests that every implementation of [`Disk`] must pass.
//!
//! Another crate can run the same tests on its own disk with the feature `suite` of this crate:
//!
//! ```
//! disk::suite::run(|_case| (disk::MemDisk::new(), "root".to_owned()));
//! ```

use bytes::Bytes;

use crate::{Disk, DiskError, EntryKind, Operation, Result, path};

/// One test: its name, and a function that receives the disk and the path of an empty directory on it.
pub type Case = (&'static str, fn(&mut dyn Disk, &str));

/// The tests, in the order in which [`run`] calls them.
pub const CASES: &[Case] = &[
    ("appended bytes are read back", appended_bytes_are_read_back),
    ("a missing file is not found", missing_file_is_not_found),
    ("create truncates", create_truncates),
    (
        "directories nest and list in order",
        directories_nest_and_list_in_order,
    ),
    ("rename replaces", rename_replaces),
    ("truncate only shortens", truncate_only_shortens),
    ("remove a file and a directory", remove_file_and_directory),
    (
        "read-only files reject writes",
        read_only_files_reject_writes,
    ),
    ("a directory is not a file", directory_is_not_a_file),
    ("slashes do not matter", slashes_do_not_matter),
];

/// Runs all tests. `make_disk` receives a test's name, and returns a disk and a directory to create on it.
///
/// # Panics
/// Panics if the disk fails a test.
pub fn run<D: Disk>(mut make_disk: impl FnMut(&str) -> (D, String)) {
    for (name, case) in CASES {
        let (mut disk, root) = make_disk(name);
        disk.create_dir_all(&root)
            .expect("the suite's directory can be made");
        case(&mut disk, &root);
    }
}

const HELLO: Bytes = Bytes::from_static(b"hello");
const WORLD: Bytes = Bytes::from_static(b", world");

#[track_caller]
fn ok<T>(result: Result<T>) -> T {
    result.expect("the operation succeeds")
}

#[track_caller]
fn assert_not_found<T: std::fmt::Debug>(result: Result<T>, expected: Operation) {
    match result {
        Err(DiskError::NotFound { operation, .. }) => assert_eq!(operation, expected),
        other => panic!("expected {expected:?} to find nothing, got {other:?}"),
    }
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(result: Result<T>, expected: Operation) {
    match result {
        Err(DiskError::Failed { operation, .. }) => assert_eq!(operation, expected),
        other => panic!("expected {expected:?} to be refused, got {other:?}"),
    }
}

fn names(disk: &mut dyn Disk, dir: &str) -> Vec<String> {
    ok(disk.list(dir))
        .into_iter()
        .map(|entry| entry.name)
        .collect()
}

fn write(disk: &mut dyn Disk, path: &str, bytes: &Bytes) {
    ok(disk.create(path));
    ok(disk.append(path, bytes));
}

fn appended_bytes_are_read_back(disk: &mut dyn Disk, root: &str) {
    let file = path::join(root, "f");
    ok(disk.create(&file));
    assert_eq!(ok(disk.read(&file)), "");
    ok(disk.append(&file, &HELLO));
    ok(disk.append(&file, &Bytes::new()));
    ok(disk.append(&file, &WORLD));
    ok(disk.sync(&file));
    ok(disk.sync_dir(root));
    assert_eq!(ok(disk.size(&file)), Some(12));
    assert_eq!(ok(disk.read(&file)), "hello, world");
    assert_eq!(ok(disk.read_at(&file, 3, 6)), "lo, wo");
    assert_eq!(ok(disk.read_at(&file, 10, 99)), "ld");
    assert_eq!(ok(disk.read_at(&file, 12, 1)), "");
    assert_eq!(ok(disk.read_at(&file, 99, u64::MAX)), "");
    ok(disk.append(&file, &HELLO));
    assert_eq!(ok(disk.read(&file)), "hello, worldhello");
}

fn missing_file_is_not_found(disk: &mut dyn Disk, root: &str) {
    let file = path::join(root, "missing");
    assert_not_found(disk.append(&file, &HELLO), Operation::Append);
    assert_not_found(disk.sync(&file), Operation::Sync);
    assert_not_found(disk.truncate(&file, 0), Operation::Truncate);
    assert_not_found(disk.remove(&file), Operation::Remove);
    assert_not_found(disk.read(&file), Operation::Read);
    assert_not_found(disk.read_at(&file, 0, 1), Operation::Read);
    assert_not_found(disk.set_read_only(&file), Operation::SetReadOnly);
    assert_not_found(
        disk.rename(&file, &path::join(root, "other")),
        Operation::Rename,
    );
    assert_not_found(disk.list(&file), Operation::List);
    assert_not_found(disk.sync_dir(&file), Operation::SyncDirectory);
    assert_not_found(disk.remove_dir(&file), Operation::Remove);
    assert_not_found(disk.create(&path::join(&file, "f")), Operation::Create);
    assert_eq!(ok(disk.size(&file)), None);
    assert!(names(disk, root).is_empty());
}

fn create_truncates(disk: &mut dyn Disk, root: &str) {
    let file = path::join(root, "f");
    write(disk, &file, &HELLO);
    ok(disk.create(&file));
    assert_eq!(ok(disk.read(&file)), "");
    ok(disk.append(&file, &WORLD));
    assert_eq!(ok(disk.read(&file)), ", world");
}

fn directories_nest_and_list_in_order(disk: &mut dyn Disk, root: &str) {
    let deep = path::join(root, "b/c");
    ok(disk.create_dir_all(&deep));
    ok(disk.create_dir_all(&deep));
    write(disk, &path::join(root, "b-"), &HELLO);
    write(disk, &path::join(root, "a"), &WORLD);
    write(disk, &path::join(&deep, "inner"), &HELLO);
    let entries = ok(disk.list(root));
    let listed: Vec<_> = entries
        .iter()
        .map(|entry| (entry.name.as_str(), entry.kind))
        .collect();
    assert_eq!(
        listed,
        [
            ("a", EntryKind::File { size: 7 }),
            ("b", EntryKind::Directory),
            ("b-", EntryKind::File { size: 5 }),
        ]
    );
    assert_eq!(names(disk, &deep), ["inner"]);
    ok(disk.sync_dir(&deep));
}

fn rename_replaces(disk: &mut dyn Disk, root: &str) {
    let (from, to) = (path::join(root, "f.tmp"), path::join(root, "f"));
    write(disk, &from, &HELLO);
    write(disk, &to, &WORLD);
    ok(disk.rename(&from, &to));
    assert_eq!(names(disk, root), ["f"]);
    assert_eq!(ok(disk.read(&to)), "hello");
    ok(disk.rename(&to, &to));
    assert_eq!(ok(disk.read(&to)), "hello");
    let missing_target = path::join(root, "missing/f");
    assert_not_found(disk.rename(&to, &missing_target), Operation::Rename);
    assert_eq!(ok(disk.read(&to)), "hello");
}

fn truncate_only_shortens(disk: &mut dyn Disk, root: &str) {
    let file = path::join(root, "f");
    write(disk, &file, &HELLO);
    ok(disk.append(&file, &WORLD));
    ok(disk.truncate(&file, 12));
    ok(disk.truncate(&file, 7));
    assert_eq!(ok(disk.read(&file)), "hello, ");
    assert_refused(disk.truncate(&file, 8), Operation::Truncate);
    ok(disk.truncate(&file, 5));
    ok(disk.append(&file, &HELLO));
    assert_eq!(ok(disk.read(&file)), "hellohello");
    ok(disk.truncate(&file, 0));
    assert_eq!(ok(disk.size(&file)), Some(0));
}

fn remove_file_and_directory(disk: &mut dyn Disk, root: &str) {
    let dir = path::join(root, "d");
    ok(disk.create_dir_all(&path::join(&dir, "e")));
    write(disk, &path::join(&dir, "f"), &HELLO);
    write(disk, &path::join(&dir, "e/g"), &HELLO);
    write(disk, &path::join(root, "d2"), &HELLO);
    ok(disk.remove(&path::join(&dir, "f")));
    assert_eq!(names(disk, &dir), ["e"]);
    ok(disk.remove_dir(&dir));
    assert_eq!(names(disk, root), ["d2"]);
    assert_not_found(disk.read(&path::join(&dir, "e/g")), Operation::Read);
}

fn read_only_files_reject_writes(disk: &mut dyn Disk, root: &str) {
    let (file, moved) = (path::join(root, "f"), path::join(root, "g"));
    write(disk, &file, &HELLO);
    ok(disk.set_read_only(&file));
    assert_refused(disk.append(&file, &WORLD), Operation::Append);
    assert_refused(disk.truncate(&file, 1), Operation::Truncate);
    assert_refused(disk.create(&file), Operation::Create);
    assert_eq!(ok(disk.read(&file)), "hello");
    ok(disk.rename(&file, &moved));
    assert_refused(disk.append(&moved, &WORLD), Operation::Append);
    ok(disk.remove(&moved));
    assert!(names(disk, root).is_empty());
}

fn directory_is_not_a_file(disk: &mut dyn Disk, root: &str) {
    let (dir, file) = (path::join(root, "d"), path::join(root, "f"));
    ok(disk.create_dir_all(&dir));
    write(disk, &file, &HELLO);
    assert_refused(disk.create(&dir), Operation::Create);
    assert_refused(disk.append(&dir, &HELLO), Operation::Append);
    assert_refused(disk.read(&dir), Operation::Read);
    assert_refused(disk.remove(&dir), Operation::Remove);
    assert_refused(disk.rename(&dir, &file), Operation::Rename);
    assert_refused(disk.rename(&file, &dir), Operation::Rename);
    assert_refused(disk.list(&file), Operation::List);
    assert_refused(disk.sync_dir(&file), Operation::SyncDirectory);
    assert_refused(disk.create_dir_all(&file), Operation::CreateDirectory);
    assert_refused(
        disk.create_dir_all(&path::join(&file, "d")),
        Operation::CreateDirectory,
    );
    assert_eq!(ok(disk.size(&dir)), None);
    assert_eq!(names(disk, root), ["d", "f"]);
}

fn slashes_do_not_matter(disk: &mut dyn Disk, root: &str) {
    let dir = format!("{root}/d/");
    ok(disk.create_dir_all(&dir));
    write(disk, &format!("{dir}/f"), &HELLO);
    assert_eq!(ok(disk.read(&format!("{root}//d/f"))), "hello");
    assert_eq!(names(disk, &dir), ["f"]);
    assert_eq!(ok(disk.size(&format!("{root}/d/f"))), Some(5));
}
