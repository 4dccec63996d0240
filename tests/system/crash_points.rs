//! Crashes the process or the machine at every disk operation in the life of a metadata log. The log must open again
//! and contain all flushed batches, but no batch that was never appended.

use raft_log::batch::{Batch, BatchBuilder};
use raft_log::checkpoint::{KRaftRecords, SnapshotWriter};
use raft_log::log::{LogConfig, MetadataLog, MissingSnapshot, SafetySteps};
use raft_log::quorum_state::QuorumStateFile;
use records::metadata::{NoOpRecord, VersionedRecord};
use records::{NodeId, OffsetAndEpoch};
use world::{DiskFault, FaultEffect, NamePattern, SimDisk};

const DIR: &str = "data/__cluster_metadata-0";
const QUORUM_STATE: &str = "data/__cluster_metadata-0/quorum-state";
const CONFIG: LogConfig = LogConfig {
    segment_bytes: 250,
    segment_ms: i64::MAX,
    retention_bytes: 0,
    retention_ms: -1,
    file_delete_delay_ms: 1_000,
    missing_snapshot: MissingSnapshot::Forgotten, // If a snapshot file is missing, the log drops its id and continues.
    steps: SafetySteps::ALL,                      // No step that protects durability is disabled.
};

/// A crash at the first change of the disk after so many others.
fn crash_after(operations: u64) -> DiskFault {
    DiskFault {
        operation: None,
        name: NamePattern::any(),
        after: operations,
        effect: FaultEffect::Crash,
    }
}

/// What the workload had done when it crashed.
#[derive(Default)]
struct Progress {
    /// The batches whose append has started, in order, without those that were truncated.
    appended: Vec<Batch>,
    /// The end offset of the last completed flush.
    flushed_offset: i64,
    frozen_snapshots: Vec<OffsetAndEpoch>,
    last_written_epoch: i32,
    last_attempted_epoch: i32,
}

type StepResult = Result<(), Box<dyn std::error::Error>>;

fn append(
    log: &mut MetadataLog,
    disk: &mut SimDisk,
    progress: &mut Progress,
    epoch: i32,
) -> StepResult {
    let mut builder = BatchBuilder::data(log.end_offset(), epoch, 0);
    builder.append_data(&VersionedRecord::new(0, NoOpRecord::default()))?;
    let batch = builder.finish();
    progress.appended.push(batch.clone());
    log.append_as_leader(disk, &[batch], epoch, 0)?;
    Ok(())
}

fn flush(log: &mut MetadataLog, disk: &mut SimDisk, progress: &mut Progress) -> StepResult {
    log.flush(disk)?;
    progress.flushed_offset = log.end_offset();
    log.update_high_watermark(progress.flushed_offset);
    Ok(())
}

fn save_epoch(disk: &mut SimDisk, progress: &mut Progress, epoch: i32) -> StepResult {
    progress.last_attempted_epoch = epoch;
    QuorumStateFile::v0(epoch, Some(NodeId(1)), None, vec![NodeId(1)]).write(disk, QUORUM_STATE)?;
    progress.last_written_epoch = epoch;
    Ok(())
}

fn snapshot(
    log: &mut MetadataLog,
    disk: &mut SimDisk,
    progress: &mut Progress,
    epoch: i32,
) -> StepResult {
    let id = OffsetAndEpoch::new(log.high_watermark(), epoch);
    let raw_writer = log
        .create_new_snapshot(disk, id, 9)?
        .ok_or("the snapshot already exists")?;
    let mut writer = SnapshotWriter::new(raw_writer, 0, KRaftRecords::Absent, 0)?;
    writer.append(disk, &[VersionedRecord::new(0, NoOpRecord::default())], 0)?;
    writer.freeze(disk, 0)?;
    log.on_snapshot_frozen(id);
    progress.frozen_snapshots.push(id);
    Ok(())
}

/// The workload: two epochs, a truncation, rolled segments, snapshots, deletion of old segments, and a clean shutdown.
fn run_workload(disk: &mut SimDisk, progress: &mut Progress, config: LogConfig) -> StepResult {
    let mut log = MetadataLog::open(disk, DIR, config, 0)?;
    save_epoch(disk, progress, 1)?;
    log.initialize_leader_epoch(disk, 1)?;
    for _ in 0..4 {
        append(&mut log, disk, progress, 1)?;
    }
    flush(&mut log, disk, progress)?;
    append(&mut log, disk, progress, 1)?;
    // The leader of epoch 3 does not have the last record.
    save_epoch(disk, progress, 3)?;
    log.truncate_to(disk, 4, 0)?;
    progress.appended.truncate(4);
    for _ in 0..5 {
        append(&mut log, disk, progress, 3)?;
    }
    flush(&mut log, disk, progress)?;
    snapshot(&mut log, disk, progress, 3)?;
    for _ in 0..4 {
        append(&mut log, disk, progress, 3)?;
    }
    flush(&mut log, disk, progress)?;
    snapshot(&mut log, disk, progress, 3)?;
    log.maybe_clean(disk, 0)?;
    log.run_deletions(disk, 1_000)?;
    append(&mut log, disk, progress, 3)?;
    flush(&mut log, disk, progress)?;
    log.close(disk)?;
    Ok(())
}

/// Asserts that the log reopens as a gapless prefix of the appended batches, and includes every flushed batch.
fn assert_recovers(disk: &mut SimDisk, progress: &Progress, context: &str) {
    let log = MetadataLog::open(disk, DIR, CONFIG, 0)
        .unwrap_or_else(|error| panic!("{context}: the log does not open: {error}"));
    let last_batch_before_end = progress
        .appended
        .iter()
        .rfind(|batch| batch.last_offset() < log.end_offset());
    // A power loss can undo the truncation. The batch at offset 4 then reappears, and Raft would truncate it again.
    let truncation_was_lost = log
        .batches()
        .last()
        .is_some_and(|batch| batch.leader_epoch() == 1)
        && log.end_offset() == 5;
    let has_only_appended_batches = log.batches().all(|batch| {
        progress.appended.contains(batch) || (truncation_was_lost && batch.base_offset() == 4)
    });
    assert!(
        has_only_appended_batches,
        "{context}: the log has a batch that was never appended"
    );
    assert!(
        log.end_offset() >= progress.flushed_offset,
        "{context}: a flushed batch is lost"
    );
    assert!(
        last_batch_before_end.is_some() || log.end_offset() == 0 || log.batches().next().is_none(),
        "{context}"
    );
    let mut next = log
        .batches()
        .next()
        .map_or(log.end_offset(), Batch::base_offset);
    for batch in log.batches() {
        assert_eq!(batch.base_offset(), next, "{context}: a gap in the log");
        next = batch.next_offset();
    }
    assert_eq!(next, log.end_offset(), "{context}");
    if let Some(latest) = progress.frozen_snapshots.last() {
        assert!(
            log.snapshot_ids().any(|id| id == *latest),
            "{context}: a frozen checkpoint is lost"
        );
    }
    let state = QuorumStateFile::read(disk, QUORUM_STATE)
        .unwrap_or_else(|error| panic!("{context}: cannot read quorum-state: {error}"));
    let epoch = state.map_or(0, |state| state.leader_epoch);
    assert!(
        epoch >= progress.last_written_epoch && epoch <= progress.last_attempted_epoch,
        "{context}: epoch {epoch}"
    );
}

#[test]
fn the_log_recovers_from_a_crash_at_any_disk_operation() {
    let mut intact_disk = SimDisk::new();
    let mut progress = Progress::default();
    run_workload(&mut intact_disk, &mut progress, CONFIG).expect("nothing fails without a crash");
    let operations = intact_disk.operations();
    assert_recovers(&mut intact_disk, &progress, "at the end");
    assert!(operations > 80, "{operations} operations");
    for crash_point in 0..operations {
        for crash_scope in ["the process", "the machine"] {
            let context = format!("{crash_scope} ended at operation {crash_point}");
            let mut disk = SimDisk::new();
            disk.arm(crash_after(crash_point));
            let mut progress = Progress::default();
            assert!(
                run_workload(&mut disk, &mut progress, CONFIG).is_err(),
                "{context}"
            );
            disk.recover();
            if crash_scope == "the machine" {
                disk.power_loss();
            }
            assert_recovers(&mut disk, &progress, &context);
        }
    }
}

#[test]
fn a_crash_at_any_point_of_recovery_is_recoverable() {
    let damaged_disk = || {
        let mut disk = SimDisk::new();
        let mut progress = Progress::default();
        let config = LogConfig {
            retention_bytes: -1,
            ..CONFIG
        };
        run_workload(&mut disk, &mut progress, config).expect("nothing fails without a crash");
        // The damage: a flipped bit in the second-to-last segment, an unfinished checkpoint, and an empty leader epoch file.
        let names = disk.files_in(DIR).map(|file| file.name);
        let segments: Vec<_> = names.filter(|name| name.ends_with("log")).collect();
        let path = format!("{DIR}/{}", segments[segments.len() - 2]);
        let mut bytes = disk.peek(&path).expect("the segment is there").to_vec();
        bytes[70] ^= 1;
        disk.put(&path, bytes.into());
        disk.put(
            &format!("{DIR}/00000000000000000009-0000000003-5.checkpoint.part"),
            "x".into(),
        );
        disk.put(&format!("{DIR}/leader-epoch-checkpoint"), "".into());
        disk.sync_all();
        disk
    };
    let mut intact_disk = damaged_disk();
    let first_operation = intact_disk.operations();
    let recovered = MetadataLog::open(&mut intact_disk, DIR, CONFIG, 0).expect("it recovers");
    assert!(!recovered.recovery().is_empty());
    for crash_point in first_operation..intact_disk.operations() {
        let mut disk = damaged_disk();
        disk.arm(crash_after(crash_point - first_operation));
        assert!(MetadataLog::open(&mut disk, DIR, CONFIG, 0).is_err());
        disk.recover();
        disk.power_loss();
        let reopened_log = MetadataLog::open(&mut disk, DIR, CONFIG, 0).expect("it recovers again");
        let context = format!("crashed at operation {crash_point}");
        assert_eq!(reopened_log.end(), recovered.end(), "{context}");
        assert_eq!(reopened_log.epochs(), recovered.epochs(), "{context}");
    }
}
