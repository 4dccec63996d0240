use std::collections::BTreeSet;

use bytes::Bytes;
use determinism::Time;
use disk::{Disk, DiskError, Operation};

use crate::{DiskFault, DiskState, FaultEffect, NamePattern, SimDisk};

#[test]
fn implements_the_disk_contract() {
    disk::suite::run(|_case| (SimDisk::new(), "/root".to_owned()));
    disk::suite::run(|_case| (SimDisk::new(), "root".to_owned()));
}

fn fault(operation: Operation, name: &str, after: u64, effect: FaultEffect) -> DiskFault {
    DiskFault {
        operation: Some(operation),
        name: NamePattern::new(name),
        after,
        effect,
    }
}

fn disk() -> SimDisk {
    let mut disk = SimDisk::new();
    disk.create_dir_all("/d").unwrap();
    disk
}

fn disk_with(path: &str, content: &'static str) -> SimDisk {
    let mut disk = disk();
    disk.put(path, content.into());
    disk
}

#[test]
fn a_power_loss_discards_unsynced_data() {
    let mut d = disk();
    d.create("/d/a").unwrap();
    d.append("/d/a", &Bytes::from_static(b"one")).unwrap();
    d.sync("/d/a").unwrap();
    d.append("/d/a", &Bytes::from_static(b"two")).unwrap();
    let mut unsynced_name = d.clone();
    unsynced_name.power_loss();
    assert_eq!(unsynced_name.size("/d/a").unwrap(), None);
    d.sync_dir("/d").unwrap();
    d.rename("/d/a", "/d/b").unwrap();
    assert_eq!(d.read("/d/b").unwrap(), "onetwo");
    d.power_loss();
    assert_eq!(d.read("/d/a").unwrap(), "one");
    assert_eq!(d.size("/d/b").unwrap(), None);
}

/// Across seeds, every prefix of the unsynced bytes occurs with every prefix of the directory changes.
#[test]
fn a_torn_power_loss_can_keep_any_prefix() {
    let mut d = disk_with("/d/a", "one");
    d.append("/d/a", &Bytes::from_static(b"two")).unwrap();
    d.rename("/d/a", "/d/b").unwrap();
    d.create("/d/c").unwrap();
    let mut outcomes = BTreeSet::new();
    for seed in 0..200 {
        let mut torn = d.clone();
        torn.lose_unsynced(Some(seed));
        let mut replay = d.clone();
        replay.lose_unsynced(Some(seed));
        let files = torn.files_below("/d");
        assert_eq!(files, replay.files_below("/d"));
        let (name, content) = files[0].clone();
        assert!(b"onetwo".starts_with(&content) && content.len() >= 3);
        assert!(name == "b" || files.len() == 1, "c needs the rename");
        outcomes.insert((name, content.len(), files.len()));
        torn.power_loss();
        assert_eq!(torn.files_below("/d"), files, "surviving data is durable");
    }
    assert_eq!(outcomes.len(), 4 * 3);
}

#[test]
fn a_power_loss_before_a_sync_loses_the_append() {
    let mut d = disk_with("/d/a", "one");
    d.arm(fault(Operation::Sync, "*", 0, FaultEffect::PowerLoss(None)));
    d.append("/d/a", &Bytes::from_static(b"two")).unwrap();
    assert_eq!(d.sync("/d/a"), Err(DiskError::Crash));
    d.recover();
    assert_eq!(d.read("/d/a").unwrap(), "one");
}

#[test]
fn a_power_loss_undoes_an_unsynced_truncation() {
    let mut d = disk_with("/d/a", "synced");
    d.truncate("/d/a", 2).unwrap();
    d.append("/d/a", &Bytes::from_static(b"xx")).unwrap();
    assert_eq!(d.read("/d/a").unwrap(), "syxx");
    d.power_loss();
    assert_eq!(d.read("/d/a").unwrap(), "synced");
    d.truncate("/d/a", 2).unwrap();
    d.sync("/d/a").unwrap();
    d.power_loss();
    assert_eq!(d.read("/d/a").unwrap(), "sy");
}

#[test]
fn operations_fail_after_a_crash_until_recovery() {
    let mut d = disk();
    d.create("/d/quorum-state.tmp").unwrap();
    d.create("/d/other").unwrap();
    d.arm(fault(
        Operation::Sync,
        "quorum-state",
        2,
        FaultEffect::Crash,
    ));
    d.sync("/d/quorum-state.tmp").unwrap();
    d.sync("/d/other").unwrap();
    d.sync("/d/quorum-state.tmp").unwrap();
    assert_eq!(d.sync("/d/quorum-state.tmp"), Err(DiskError::Crash));
    assert_eq!(d.read("/d/other"), Err(DiskError::Crash));
    d.recover();
    assert_eq!(d.read("/d/other").unwrap(), "");
}

#[test]
fn crashes_at_the_chosen_operation_number() {
    let mut d = disk();
    d.arm(DiskFault {
        operation: None,
        name: NamePattern::any(),
        after: 1,
        effect: FaultEffect::Crash,
    });
    d.create("/d/a").unwrap();
    assert_eq!(d.create("/d/b"), Err(DiskError::Crash));
    d.recover();
    assert_eq!(d.list("/d").unwrap().len(), 1);
}

#[test]
fn a_truncation_is_durable_after_the_sync_of_another_file() {
    let mut d = disk_with("/d/a", "synced");
    d.put("/d/b", Bytes::new());
    d.truncate("/d/a", 2).unwrap();
    d.append("/d/a", &Bytes::from_static(b"xx")).unwrap();
    d.sync("/d/b").unwrap();
    d.power_loss();
    assert_eq!(d.read("/d/a").unwrap(), "sy");
}

#[test]
fn a_full_disk_writes_partially_and_rejects_new_files() {
    let mut disk = disk_with("/d/log", "old.");
    disk.set_disk_state(DiskState::Full);
    let bytes = Bytes::from_static(b"12345678");
    assert!(disk.append("/d/log", &bytes).is_err());
    assert!(disk.create("/d/new").is_err());
    assert_eq!(disk.peek("/d/log").unwrap(), "old.1234");
    disk.remove("/d/log").unwrap();
    disk.set_disk_state(DiskState::Healthy);
    disk.create("/d/new").unwrap();
    disk.set_disk_state(DiskState::ReadOnly);
    assert!(disk.remove("/d/new").is_err() && disk.read("/d/new").is_ok());
}

#[test]
fn a_slow_disk_takes_time_for_every_operation() {
    let mut disk = disk_with("/d/log", "old.");
    disk.read("/d/log").unwrap();
    assert_eq!(disk.take_latency(), Time::ZERO);
    disk.set_disk_state(DiskState::Slow(Time::from_millis(5)));
    disk.read("/d/log").unwrap();
    disk.sync("/d/log").unwrap();
    assert_eq!(disk.take_latency(), Time::from_millis(10));
    assert_eq!(disk.take_latency(), Time::ZERO);
}

#[test]
fn a_bit_flip_corrupts_only_one_read() {
    let mut disk = disk_with("/d/log", "aaaa");
    let effect = FaultEffect::FlipBit(32 + 8);
    disk.arm(fault(Operation::Read, "log", 1, effect));
    let reads = [(); 3].map(|()| disk.read("/d/log").unwrap());
    assert_eq!(reads, ["aaaa", "a`aa", "aaaa"]);
}

#[test]
fn a_fault_at_a_rename_matches_the_source_or_the_target() {
    for (name, fires) in [("a.part", true), ("a", true), ("b", false)] {
        let mut d = disk();
        d.create("/d/a.part").unwrap();
        d.arm(fault(Operation::Rename, name, 0, FaultEffect::Crash));
        assert_eq!(d.rename("/d/a.part", "/d/a").is_err(), fires, "{name}");
        assert_eq!(d.fired_faults() == [("crash", Operation::Rename)], fires);
    }
}

#[test]
fn only_appended_to_is_none_after_any_other_change() {
    let only_appended = |change: fn(&mut SimDisk)| {
        let (mut d, bytes) = (disk(), Bytes::from_static(b"one"));
        d.put("/d/a", bytes.clone());
        d.put("/d/b", bytes.clone());
        d.truncate("/d/b", 1).unwrap();
        d.append("/d/a", &bytes).unwrap();
        let since = d.operations();
        change(&mut d);
        d.append("/d/a", &bytes).unwrap();
        assert!(d.only_appended_to("/d/b", since).is_none());
        d.only_appended_to("/d/a", since).is_some()
    };
    assert!(only_appended(|_| ()));
    assert!(!only_appended(|d| d.truncate("/d/a", 0).unwrap()));
    assert!(!only_appended(|d| d.append("/d/b", &Bytes::new()).unwrap()));
    assert!(!only_appended(|d| d.put("/d/c", Bytes::new())));
    assert!(!only_appended(SimDisk::power_loss));
    // This sync also makes the truncation of the other file durable.
    assert!(!only_appended(|d| d.sync("/d/a").unwrap()));
}

#[test]
fn durably_removing_a_directory_removes_its_files() {
    let mut d = disk_with("/d/a/b", "one");
    d.remove_dir("/d/a").unwrap();
    d.sync_dir("/d").unwrap();
    d.power_loss();
    assert_eq!(d.peek("/d/a/b"), None);
}

#[test]
fn a_torn_power_loss_leaves_no_file_without_its_directory() {
    for seed in 0..20 {
        let mut d = disk();
        d.put("/d/a/b", Bytes::new());
        d.remove_dir("/d/a").unwrap();
        d.create_dir_all("/d/a").unwrap();
        d.create("/d/a/c").unwrap();
        d.lose_unsynced(Some(seed));
        assert!(d.peek("/d/a/c").is_none() || d.list("/d/a").is_ok());
    }
}
