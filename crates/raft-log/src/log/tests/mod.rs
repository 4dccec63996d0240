mod cleaning;
mod leftovers;
mod model;
mod open;
mod operations;

use bytes::Bytes;
use disk::{Disk, MemDisk};
use records::OffsetAndEpoch;
use records::metadata::{NoOpRecord, VersionedRecord};

use super::{LogConfig, MetadataLog, MissingSnapshot, OpenError, SafetySteps};
use crate::batch::{Batch, BatchBuilder};
use crate::checkpoint::{KRaftRecords, SnapshotWriter};

const DIR: &str = "data/__cluster_metadata-0";

/// Small segments, which are full after three batches of one record (72 bytes each).
const SMALL_SEGMENTS: LogConfig = LogConfig {
    segment_bytes: 3 * 72,
    segment_ms: 1_000,
    retention_bytes: -1,
    retention_ms: -1,
    file_delete_delay_ms: 60_000,
    missing_snapshot: MissingSnapshot::Forgotten,
    steps: SafetySteps::ALL,
};

fn id(offset: i64, epoch: i32) -> OffsetAndEpoch {
    OffsetAndEpoch { offset, epoch }
}

fn batch_at(offset: i64, epoch: i32, record_count: usize, now_ms: i64) -> Batch {
    let mut builder = BatchBuilder::data(offset, epoch, now_ms);
    for _ in 0..record_count {
        builder
            .append_data(&VersionedRecord::new(0, NoOpRecord::default()))
            .unwrap();
    }
    builder.finish()
}

struct Fixture {
    disk: MemDisk,
    log: MetadataLog,
}

impl Fixture {
    fn new(config: LogConfig) -> Fixture {
        let mut disk = MemDisk::new();
        let log = MetadataLog::open(&mut disk, DIR, config, 0).unwrap();
        Fixture { disk, log }
    }

    fn append(&mut self, epoch: i32, record_count: usize) -> Batch {
        self.append_at(epoch, record_count, 0)
    }

    /// Appends `count` batches of one record each.
    fn append_batches(&mut self, epoch: i32, count: usize) {
        for _ in 0..count {
            self.append(epoch, 1);
        }
    }

    fn append_at(&mut self, epoch: i32, record_count: usize, now_ms: i64) -> Batch {
        let batch = batch_at(self.log.end_offset(), epoch, record_count, now_ms);
        let batches = std::slice::from_ref(&batch);
        self.log
            .append_as_leader(&mut self.disk, batches, epoch, now_ms)
            .unwrap();
        batch
    }

    /// The log start offset and the log end offset.
    fn offsets(&self) -> (i64, i64) {
        (self.log.start_offset(), self.log.end_offset())
    }

    fn run_deletions(&mut self, now_ms: i64) {
        self.log.run_deletions(&mut self.disk, now_ms).unwrap();
    }

    fn has_file(&mut self, name: &str) -> bool {
        self.file_names().iter().any(|file| file == name)
    }

    fn reopen(&mut self) {
        self.log = self.try_open().unwrap();
    }

    fn try_open(&mut self) -> Result<MetadataLog, OpenError> {
        MetadataLog::open(&mut self.disk, DIR, *self.log.config(), 0)
    }

    fn file_names(&mut self) -> Vec<String> {
        self.disk
            .list(DIR)
            .unwrap()
            .into_iter()
            .map(|entry| entry.name)
            .collect()
    }

    fn files_ending(&mut self, suffix: &str) -> Vec<String> {
        self.file_names()
            .into_iter()
            .filter(|name| name.ends_with(suffix))
            .collect()
    }

    fn file(&mut self, name: &str) -> Bytes {
        self.disk.read(&format!("{DIR}/{name}")).unwrap()
    }

    fn remove_file(&mut self, name: &str) {
        self.disk.remove(&format!("{DIR}/{name}")).unwrap();
    }

    fn write_file(&mut self, name: &str, content: &[u8]) {
        let path = format!("{DIR}/{name}");
        self.disk.create(&path).unwrap();
        self.disk
            .append(&path, &Bytes::copy_from_slice(content))
            .unwrap();
    }

    /// Creates a checkpoint without records. Its last contained record was appended at `timestamp_ms`.
    fn write_snapshot(&mut self, id: OffsetAndEpoch, timestamp_ms: i64) {
        let raw = self
            .log
            .create_new_snapshot(&mut self.disk, id, 1)
            .unwrap()
            .unwrap();
        let writer = SnapshotWriter::new(raw, timestamp_ms, KRaftRecords::Absent, 0).unwrap();
        writer.freeze(&mut self.disk, 0).unwrap();
        self.log.on_snapshot_frozen(id);
    }
}
