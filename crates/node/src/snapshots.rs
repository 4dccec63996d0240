use config::MetadataLogSettings;
use determinism::Time;
use disk::{Disk, DiskError};
use image::{Dialect, Publication, SnapshotDecision, SnapshotGenerator, SnapshotTriggers};
use raft::{CreateSnapshotError, Replica};
use raft_log::checkpoint::SnapshotWriterError;
use records::feature::{METADATA_VERSION, MetadataVersion};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::{Mutants, Rules, Safeguard, mutant}; // `mutant!` is true if a test has injected that bug.

/// Number of records that are passed to the writer at a time (`4.4:metadata/…/image/publisher/SnapshotEmitter.java`).
const RECORDS_PER_APPEND: usize = 1024;

/// The thread of a process that writes snapshots of its metadata.
#[derive(Clone, Debug)]
pub(crate) struct Snapshots {
    generator: SnapshotGenerator,
    dialect: Dialect, // How this Kafka release converts between an image and its records.
    /// Whether the release has the KAFKA-14618 fix: a snapshot id holds the exclusive end offset.
    end_offset_is_exclusive: Safeguard,
    /// Whether the count of bytes since the last snapshot is kept when the controller gives up leadership (KAFKA-14300).
    keeps_byte_count_on_resign: Safeguard,
    mutants: Mutants, // The injected bugs.
    /// Set only by an injected bug, which writes every snapshot at the first published metadata.version.
    cached_version: Option<MetadataVersion>,
    /// The time at which a snapshot was scheduled, and the published image to write.
    pending: Option<(Time, Box<Publication>)>,
    pub(crate) written_count: u64,
    /// The errors of failed snapshot attempts. The process continues after such an error.
    pub(crate) faults: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
enum SnapshotFault {
    #[error(transparent)]
    Create(#[from] CreateSnapshotError),
    #[error(transparent)]
    Write(#[from] SnapshotWriterError),
    #[error(transparent)]
    Image(#[from] image::UnknownMetadataVersion),
}

impl Snapshots {
    pub(crate) fn new(now: Time, settings: &MetadataLogSettings, rules: &Rules) -> Self {
        let interval = u64::try_from(settings.max_snapshot_interval_ms)
            .ok()
            .filter(|ms| *ms > 0);
        let triggers = SnapshotTriggers {
            max_bytes_between_snapshots: settings.max_record_bytes_between_snapshots.unsigned_abs(),
            max_interval: interval.map(Time::from_millis),
        };
        Snapshots {
            generator: SnapshotGenerator::new(now, triggers, &rules.loader),
            dialect: Dialect::from_rules(rules),
            end_offset_is_exclusive: rules.safeguards.snapshot_id_is_exclusive,
            keeps_byte_count_on_resign: rules.safeguards.snapshot_bytes_survive_renounce,
            mutants: rules.mutants,
            cached_version: None,
            pending: None,
            written_count: 0,
            faults: Vec::new(),
        }
    }

    pub(crate) fn image_published(&mut self, now: Time, publication: &Publication) {
        if mutant!(self.mutants, SnapshotAtFirstVersion) && self.cached_version.is_none() {
            self.cached_version = publication.image.features().metadata_version();
        }
        if let SnapshotDecision::Schedule(_) = self.generator.on_publication(now, publication) {
            self.pending = Some((now, Box::new(publication.clone())));
        }
    }

    /// Called when the controller of this process stops being active.
    pub(crate) fn controller_renounced(&mut self) {
        if self.keeps_byte_count_on_resign == Safeguard::Missing {
            self.generator.reset_byte_count();
        }
    }

    pub(crate) fn next_at(&self) -> Option<Time> {
        self.pending.as_ref().map(|(scheduled_at, _)| *scheduled_at)
    }

    /// Writes the pending snapshot. Only a simulated crash is returned as an error. As in Kafka, all other errors
    /// are recorded, and the process continues.
    pub(crate) fn run(
        &mut self,
        now: Time,
        replica: &mut Replica,
        disk: &mut dyn Disk,
    ) -> Result<(), DiskError> {
        let Some((_, publication)) = self.pending.take() else {
            return Ok(());
        };
        self.generator.writing_started(now);
        let outcome = self.write(now, &publication, replica, disk);
        self.generator.writing_ended();
        match outcome {
            Ok(()) => Ok(()),
            Err(
                SnapshotFault::Create(CreateSnapshotError::Disk(DiskError::Crash))
                | SnapshotFault::Write(SnapshotWriterError::Disk(DiskError::Crash)),
            ) => Err(DiskError::Crash),
            Err(fault) => {
                self.faults.push(fault.to_string());
                Ok(())
            }
        }
    }

    fn write(
        &mut self,
        now: Time,
        publication: &Publication,
        replica: &mut Replica,
        disk: &mut dyn Disk,
    ) -> Result<(), SnapshotFault> {
        let provenance = &publication.provenance;
        let mut id = provenance.snapshot_id();
        if self.end_offset_is_exclusive == Safeguard::Missing {
            id.offset -= 1;
        }
        let log_time_ms = provenance.last_contained_log_time_ms;
        let Some(mut writer) = replica.create_snapshot(now, disk, id, log_time_ms)? else {
            return Ok(());
        };
        let version = publication.image.features().metadata_version();
        let version = self.cached_version.or(version);
        let version = version.unwrap_or(self.dialect.features.minimum_supported);
        let mut records = publication.image.snapshot_records(version, &self.dialect)?;
        if mutant!(self.mutants, LastFeatureNotInCheckpoint)
            && let Some(last) = records.iter().rposition(is_non_metadata_version_feature)
        {
            records.remove(last);
        }
        if mutant!(self.mutants, CheckpointForgetsShutdown) {
            for record in &mut records {
                if let MetadataRecord::RegisterBroker(broker) = &mut record.record {
                    broker.in_controlled_shutdown = false;
                }
            }
        }
        let now_ms = replica.config().clock.millis(now);
        for chunk in records.chunks(RECORDS_PER_APPEND) {
            writer.append(disk, chunk, now_ms)?;
        }
        replica.freeze_snapshot(now, disk, writer)?;
        self.written_count += 1;
        Ok(())
    }
}

fn is_non_metadata_version_feature(record: &VersionedRecord) -> bool {
    matches!(&record.record, MetadataRecord::FeatureLevel(feature) if feature.name != METADATA_VERSION)
}
