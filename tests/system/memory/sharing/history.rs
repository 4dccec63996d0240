//! Synthetic logs and checkpoints, long enough that the simulator processes their batches in bulk instead of one by one.

use bytes::Bytes;
use config::ServerConfig;
use image::{Delta, Dialect, MetadataImage, feature_record};
use node::NodeConfig;
use raft_log::batch::{Batch, BatchBuilder};
use raft_log::checkpoint::{CheckpointWriter, KRaftRecords, snapshot_file_name};
use raft_log::log::segment_file_name;
use records::feature::MetadataVersion;
use records::metadata::{
    AbortTransactionRecord, BeginTransactionRecord, BrokerFeature, ConfigRecord, NoOpRecord,
    PartitionChangeRecord, PartitionRecord, RegisterBrokerRecord, TopicRecord, VersionedRecord,
};
use records::{OffsetAndEpoch, Uuid};
use rehearse::PlannedNode;
use releases::Release;
use world::SimDisk;

pub(super) const PARTITION_DIR: &str = "/data/__cluster_metadata-0";
const METADATA_VERSION: i16 = 21;
const TIME_MS: i64 = 2_000_000_000_000;

/// The batches of one log. `epoch` is the leader epoch of the next appended batch.
#[derive(Clone)]
pub(super) struct History {
    pub batches: Vec<Batch>,
    pub epoch: i32,
}

fn topic_id(number: u8) -> Uuid {
    Uuid::from_bytes([number; 16])
}

pub(super) fn isr_change(version: i16, topic: u8, isr: Vec<i32>) -> VersionedRecord {
    let change = PartitionChangeRecord {
        topic_id: topic_id(topic),
        partition_id: 0,
        isr: Some(isr),
        ..Default::default()
    };
    VersionedRecord::new(version, change)
}

impl History {
    /// Creates a log of three epochs. Each epoch has one batch that creates a topic, followed by `filler_count` filler batches.
    pub(super) fn new(filler_count: usize) -> Self {
        let mut history = History {
            batches: Vec::new(),
            epoch: 1,
        };
        history.append(&[feature_record("metadata.version", METADATA_VERSION)]);
        for number in 1..=3 {
            history.epoch = number.into();
            history.create_topic(number).append_filler(filler_count);
        }
        history
    }

    pub(super) fn end_offset(&self) -> i64 {
        self.batches.last().map_or(0, Batch::next_offset)
    }

    pub(super) fn append(&mut self, records: &[VersionedRecord]) -> &mut Self {
        let mut builder = BatchBuilder::data(self.end_offset(), self.epoch, TIME_MS);
        for record in records {
            builder
                .append_data(record)
                .expect("the record can be encoded");
        }
        self.batches.push(builder.finish());
        self
    }

    /// Registers broker 11, which supports metadata.version levels up to `METADATA_VERSION`.
    pub(super) fn register_broker(&mut self) -> &mut Self {
        let feature = BrokerFeature {
            name: "metadata.version".to_owned(),
            min_supported_version: 1,
            max_supported_version: METADATA_VERSION,
            ..Default::default()
        };
        let broker = RegisterBrokerRecord {
            broker_id: 11,
            broker_epoch: self.end_offset(),
            features: vec![feature],
            fenced: false,
            log_dirs: vec![Uuid::from_bytes([11; 16])],
            ..Default::default()
        };
        self.append(&[VersionedRecord::new(3, broker)])
    }

    pub(super) fn create_topic(&mut self, number: u8) -> &mut Self {
        self.create_topic_with_partitions(number, 3)
    }

    pub(super) fn create_topic_with_partitions(
        &mut self,
        number: u8,
        partitions: i32,
    ) -> &mut Self {
        let (name, topic_id) = (format!("topic.{number}"), topic_id(number));
        let config = ConfigRecord {
            resource_type: 2,
            resource_name: name.clone(),
            name: "retention.ms".to_owned(),
            value: Some("1000".to_owned()),
            ..Default::default()
        };
        let mut records = vec![
            VersionedRecord::new(
                0,
                TopicRecord {
                    name,
                    topic_id,
                    ..Default::default()
                },
            ),
            VersionedRecord::new(0, config),
        ];
        records.extend((0..partitions).rev().map(|partition_id| {
            let partition = PartitionRecord {
                partition_id,
                topic_id,
                replicas: vec![11, 12],
                isr: vec![11, 12],
                leader: 11,
                ..Default::default()
            };
            VersionedRecord::new(0, partition)
        }));
        self.append(&records)
    }

    pub(super) fn abort_transaction(&mut self) -> &mut Self {
        self.append(&[VersionedRecord::new(0, BeginTransactionRecord::default())]);
        self.create_topic(99)
            .append(&[VersionedRecord::new(0, AbortTransactionRecord::default())])
    }

    /// Appends filler batches. Every hundredth batch is an ISR change, and the others are no-ops.
    pub(super) fn append_filler(&mut self, count: usize) -> &mut Self {
        for number in 1..=count {
            self.append(&[match number % 200 {
                0 => isr_change(0, 1, vec![11, 12]),
                100 => isr_change(0, 1, vec![11]),
                _ => VersionedRecord::new(0, NoOpRecord::default()),
            }]);
        }
        self
    }

    /// The path and the content of a checkpoint of the first `batch_count` batches.
    fn checkpoint(&self, batch_count: usize) -> (String, Bytes) {
        let image_rules = Dialect::from_rules(&Release::V3_9_2.rules());
        let mut image = MetadataImage::empty();
        for batch in &self.batches[..batch_count] {
            for record in batch.data_records().expect("the batch was built here") {
                // A history may have invalid records on purpose.
                let _ = image.apply(&record, &image_rules, &mut Delta::default());
            }
        }
        let last = &self.batches[batch_count - 1];
        let id = OffsetAndEpoch::new(last.next_offset(), last.leader_epoch());
        let records = image
            .snapshot_records(MetadataVersion(METADATA_VERSION), &image_rules)
            .expect("a known version");
        let mut writer =
            CheckpointWriter::new(id, TIME_MS, KRaftRecords::Absent, TIME_MS).expect("a header");
        let mut batches = writer.append(&records, TIME_MS).expect("few records");
        batches.extend(writer.finish(TIME_MS).expect("a footer"));
        (
            format!("{PARTITION_DIR}/{}", snapshot_file_name(id)),
            concat(&batches),
        )
    }

    /// Creates voter `id` of three, with this log. `starts` has the index of each segment's first batch. `checkpoint` is the
    /// number of batches that the node's checkpoint covers, or `None` for no checkpoint.
    pub(super) fn node(&self, id: i32, starts: &[usize], checkpoint: Option<usize>) -> PlannedNode {
        let mut disk = SimDisk::new();
        let meta = format!("version=1\ncluster.id=a3JhZnRzaW0tb3JhY2xlMQ\nnode.id={id}\n");
        disk.put("/data/meta.properties", meta.into());
        let ends = starts.iter().skip(1).copied().chain([self.batches.len()]);
        for (start, end) in starts.iter().zip(ends) {
            let name = segment_file_name(self.batches[*start].base_offset());
            disk.put(
                &format!("{PARTITION_DIR}/{name}"),
                concat(&self.batches[*start..end]),
            );
        }
        if let Some((path, content)) = checkpoint.map(|batch_count| self.checkpoint(batch_count)) {
            disk.put(&path, content);
        }
        let release = Release::V3_9_2;
        let properties = [
            ("process.roles", "controller"),
            ("node.id", &id.to_string()),
            ("log.dirs", "/data"),
            ("controller.listener.names", "CONTROLLER"),
            ("listeners", &format!("CONTROLLER://node-{id}:9093")),
            (
                "controller.quorum.voters",
                "1@node-1:9093,2@node-2:9093,3@node-3:9093",
            ),
        ];
        let server =
            ServerConfig::parse(&release.rules(), properties).expect("a valid configuration");
        PlannedNode {
            config: NodeConfig::new(server),
            disk,
            release,
        }
    }
}

fn concat(batches: &[Batch]) -> Bytes {
    let parts: Vec<&[u8]> = batches.iter().map(|batch| &batch.bytes()[..]).collect();
    parts.concat().into()
}
