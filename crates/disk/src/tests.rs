//! Runs the `Disk` conformance suite on `MemDisk` and `StdDisk`, and compares the two under random operations.

use bytes::Bytes;
use proptest::prelude::*;

use crate::{Disk, DiskError, MemDisk, StdDisk, copy_tree, path, suite};

#[test]
fn mem_disk_passes_the_suite() {
    suite::run(|_| (MemDisk::new(), "/var/kafka".to_owned()));
    suite::run(|_| (MemDisk::new(), "relative".to_owned()));
}

#[test]
fn std_disk_passes_the_suite() {
    let temp = tempfile::tempdir().unwrap();
    let root = temp.path().to_str().unwrap().to_owned();
    suite::run(|case| (StdDisk::new(), path::join(&root, case)));
}

#[test]
fn a_clone_is_independent() {
    let mut disk = MemDisk::new();
    disk.create("f").unwrap();
    let mut clone = disk.clone();
    clone.append("f", &Bytes::from_static(b"x")).unwrap();
    assert_eq!(disk.size("f").unwrap(), Some(0));
    assert_eq!(clone.size("f").unwrap(), Some(1));
}

#[test]
fn an_append_shares_the_bytes() {
    let bytes = Bytes::from(vec![7; 64]);
    let mut disk = MemDisk::new();
    disk.create("f").unwrap();
    disk.append("f", &bytes).unwrap();
    assert_eq!(disk.read("f").unwrap().as_ptr(), bytes.as_ptr());
}

/// A disk operation. Each `usize` is an index into [`PATHS`].
#[derive(Clone, Debug)]
enum Step {
    CreateDir(usize),
    Create(usize),
    Append(usize, Vec<u8>),
    Rename(usize, usize),
    Truncate(usize, u64),
    Remove(usize),
    RemoveDir(usize),
    SetReadOnly(usize),
}

const PATHS: [&str; 7] = ["a", "b", "a/f", "a/g", "b/f", "b/c", "b/c/f"];

fn any_step() -> impl Strategy<Value = Step> {
    let index = 0..PATHS.len();
    prop_oneof![
        3 => index.clone().prop_map(Step::CreateDir),
        4 => index.clone().prop_map(Step::Create),
        4 => (index.clone(), proptest::collection::vec(any::<u8>(), 0..5))
            .prop_map(|(index, bytes)| Step::Append(index, bytes)),
        2 => (index.clone(), index.clone()).prop_map(|(from, to)| Step::Rename(from, to)),
        1 => (index.clone(), 0..6_u64).prop_map(|(index, size)| Step::Truncate(index, size)),
        1 => index.clone().prop_map(Step::Remove),
        1 => index.clone().prop_map(Step::RemoveDir),
        1 => index.prop_map(Step::SetReadOnly),
    ]
}

/// Applies `step`. Only the kind of an error is returned, because the messages differ between disks.
fn apply(disk: &mut dyn Disk, root: &str, step: &Step) -> Result<(), &'static str> {
    let path_of = |index: &usize| path::join(root, PATHS[*index]);
    let result = match step {
        Step::CreateDir(index) => disk.create_dir_all(&path_of(index)),
        Step::Create(index) => disk.create(&path_of(index)),
        Step::Append(index, bytes) => disk.append(&path_of(index), &Bytes::copy_from_slice(bytes)),
        Step::Rename(from, to) => disk.rename(&path_of(from), &path_of(to)),
        Step::Truncate(index, size) => disk.truncate(&path_of(index), *size),
        Step::Remove(index) => disk.remove(&path_of(index)),
        Step::RemoveDir(index) => disk.remove_dir(&path_of(index)),
        Step::SetReadOnly(index) => disk.set_read_only(&path_of(index)),
    };
    result.map_err(|error| match error {
        DiskError::NotFound { .. } => "not found",
        DiskError::Failed { .. } => "failed",
        DiskError::Crash => "crash",
    })
}

fn contents(disk: &mut dyn Disk, root: &str) -> Vec<(String, Bytes)> {
    let mut copy = MemDisk::new();
    copy_tree(disk, root, &mut copy, "").unwrap();
    copy.files()
        .map(|(path, bytes)| (path.to_owned(), bytes))
        .collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]
    #[test]
    fn mem_disk_matches_std_disk(steps in proptest::collection::vec(any_step(), 0..40)) {
        let temp = tempfile::tempdir().unwrap();
        let root = temp.path().to_str().unwrap();
        let (mut mem, mut real) = (MemDisk::new(), StdDisk::new());
        mem.create_dir_all(root).unwrap();
        for step in &steps {
            let (in_memory, on_disk) = (apply(&mut mem, root, step), apply(&mut real, root, step));
            prop_assert_eq!(in_memory.is_ok(), on_disk.is_ok(), "{:?}: {:?} {:?}", step, in_memory, on_disk);
        }
        prop_assert_eq!(contents(&mut mem, root), contents(&mut real, root));
    }
}
