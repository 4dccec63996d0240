//! The metadata loader (`4.4:metadata/…/image/loader/MetadataLoader.java`).

use std::collections::VecDeque;

use determinism::Time;
use listener::{CommittedBatches, Event, LeaderAndEpoch, ListenerId, RaftClient, SnapshotReader};
use raft_log::SharedFiles;
use raft_log::batch::Batch;
use records::build::Schemas;
use records::feature::METADATA_VERSION;
use records::metadata::feature_record;
use releases::loader::{MissingMetadataVersion, ZeroCheckpointLoad};
use releases::{LoaderRules, Rules, Safeguard, SafeguardRules, mutant};

use super::batch_loader::BatchLoader;
use super::delta_bugs::DeltaBugs;
use super::fault::{FaultPolicy, LoadingFault};
use super::publication::{Manifest, Publication};
use super::replay::{LoadedBatches, LoadedSnapshot};
use crate::parts::topics::TopicImage;
use crate::read::decode_records_cached;
use crate::{Alignment, Dialect, MetadataImage, Provenance, ReplayCache};

/// While publishers wait for their first image, the interval at which the loader checks whether it has caught up.
const CATCH_UP_CHECK_INTERVAL: Time = Time::from_millis(100);

/// The settings of a metadata loader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LoaderConfig {
    pub listener: ListenerId,
    pub fault_policy: FaultPolicy,
}

/// Whether the publishers have received their first image.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PublisherState {
    NotInstalled,
    /// The publishers wait for the loader to catch up. Holds the time of the next check.
    Waiting(Time),
    /// The publishers receive every image.
    Initialized,
}

/// The metadata loader of one process, a controller or a broker.
///
/// * `handle_event` receives the events of the Raft listener. `install_publishers` registers the consumers of images.
/// * `poll_event` runs the next step of the loader's thread. `next_event_at` returns the time of this step.
/// * `poll_publication` returns the next image to pass to the publishers.
#[derive(Clone, Debug)]
pub struct Loader {
    config: LoaderConfig,
    rules: LoaderRules,
    safeguards: SafeguardRules,
    dialect: Dialect,
    queue: VecDeque<(Time, Event)>,
    #[expect(clippy::struct_field_names, reason = "Kafka's name")]
    batch_loader: BatchLoader,
    image: MetadataImage,
    provenance: Provenance,
    leader_and_epoch: LeaderAndEpoch,
    catching_up: bool,
    publishers: PublisherState,
    publications: VecDeque<Publication>,
    faults: Vec<LoadingFault>,
    closed: bool,
    last_snapshot_id: Option<records::OffsetAndEpoch>,
    cache: ReplayCache,
}

impl Loader {
    /// Creates a loader with the empty image and no publishers.
    pub fn new(config: LoaderConfig, rules: &Rules) -> Self {
        Loader {
            config,
            rules: rules.loader.clone(),
            safeguards: rules.safeguards.clone(),
            dialect: Dialect::from_rules(rules),
            queue: VecDeque::new(),
            batch_loader: BatchLoader::new(rules),
            image: MetadataImage::empty(),
            provenance: Provenance::EMPTY,
            leader_and_epoch: LeaderAndEpoch::UNKNOWN,
            catching_up: rules.safeguards.loader_catches_up.is_present(),
            publishers: PublisherState::NotInstalled,
            publications: VecDeque::new(),
            faults: Vec::new(),
            closed: false,
            last_snapshot_id: None,
            cache: ReplayCache::default(),
        }
    }

    /// Like [`Self::new`], but the loader caches the images that it builds from `files`, for other loaders to reuse.
    pub fn with_shared_files(config: LoaderConfig, rules: &Rules, files: SharedFiles) -> Self {
        Loader {
            cache: ReplayCache::new(files),
            ..Loader::new(config, rules)
        }
    }

    /// Queues an event from Raft, unless the loader is closed.
    pub fn handle_event(&mut self, now: Time, event: Event) {
        if !self.closed {
            self.queue.push_back((now, event));
        }
    }

    /// Registers the publishers. They receive a full image when the loader has caught up, and every later image.
    pub fn install_publishers(&mut self, now: Time) {
        if self.publishers == PublisherState::NotInstalled {
            self.publishers = PublisherState::Waiting(now);
        }
    }

    /// The newest image, published or not.
    pub fn image(&self) -> &MetadataImage {
        &self.image
    }

    /// The log position of the newest image.
    pub fn provenance(&self) -> &Provenance {
        &self.provenance
    }

    /// The leader and epoch from the last `LeaderChange` event processed.
    pub fn leader_and_epoch(&self) -> LeaderAndEpoch {
        self.leader_and_epoch
    }

    /// Whether the loader is still catching up to the high watermark, and therefore publishes nothing.
    pub fn is_catching_up(&self) -> bool {
        self.catching_up
    }

    /// The non-fatal faults so far: see [`FaultPolicy::Logged`].
    pub fn faults(&self) -> &[LoadingFault] {
        &self.faults
    }

    /// The next time at which `poll_event` has work; `None` if it is idle.
    pub fn next_event_at(&self) -> Option<Time> {
        let queued_at = self.queue.front().map(|(at, _)| *at);
        let retry_at = match self.publishers {
            PublisherState::Waiting(at) if !self.closed => Some(at),
            _ => None,
        };
        queued_at.into_iter().chain(retry_at).min()
    }

    pub fn poll_publication(&mut self) -> Option<Publication> {
        self.publications.pop_front()
    }

    /// Whether the loader has loaded a snapshot other than the bootstrap checkpoint at offset 0.
    pub fn has_loaded_snapshot(&self) -> bool {
        self.last_snapshot_id.is_some_and(|id| id.offset > 0)
    }

    /// Processes one event. An error is fatal for the process.
    pub fn poll_event(
        &mut self,
        now: Time,
        raft: &mut impl RaftClient,
    ) -> Result<(), LoadingFault> {
        let result = match self.publishers {
            // As in Kafka, a timer that is due runs before the queued events (`server-common/…/queue/KafkaEventQueue.java`).
            PublisherState::Waiting(at) if at <= now && !self.closed => {
                self.initialize_publishers(now, raft)
            }
            _ => match self.queue.pop_front() {
                Some((_, event)) => self.process_event(now, event, raft),
                None => Ok(()),
            },
        };
        result.or_else(|fault| self.handle_fault(fault))
    }

    fn handle_fault(&mut self, fault: LoadingFault) -> Result<(), LoadingFault> {
        self.cache.detach();
        if self.config.fault_policy == FaultPolicy::Fatal {
            self.closed = true;
            self.queue.clear();
        }
        self.config.fault_policy.handle(fault, &mut self.faults)
    }

    fn process_event(
        &mut self,
        now: Time,
        event: Event,
        raft: &mut impl RaftClient,
    ) -> Result<(), LoadingFault> {
        match event {
            Event::Commit(commit) => {
                let result = self.load_commit(now, &commit, raft);
                raft.close_reader(self.config.listener, commit.next_offset());
                result
            }
            Event::LoadSnapshot(reader) => self.load_snapshot(now, &reader, raft),
            // Kafka closes the bootstrap checkpoint without reading it (`4.3:metadata/…/image/loader/MetadataLoader.java`).
            Event::LoadBootstrap(_) => Ok(()),
            Event::LeaderChange(leader_and_epoch) => {
                self.leader_and_epoch = leader_and_epoch;
                Ok(())
            }
            Event::BeginShutdown => {
                self.closed = true;
                Ok(())
            }
        }
    }

    /// The settings that determine, together with the records, which image the loader builds.
    fn cache_key(&self) -> (Dialect, LoaderRules, SafeguardRules, FaultPolicy) {
        (
            self.dialect,
            self.rules.clone(),
            self.safeguards.clone(),
            self.config.fault_policy,
        )
    }

    /// Loads the leading batches that come from shared files through the cache, and returns the remaining batches.
    fn load_cached_prefix<'a>(
        &mut self,
        now: Time,
        commit: &'a [Batch],
        raft: &impl RaftClient,
    ) -> Result<&'a [Batch], LoadingFault> {
        let mut rest = commit;
        // Only loaders with fatal faults use the cache. Other loaders can stop mid-batch and continue, which is not cacheable.
        while self.config.fault_policy == FaultPolicy::Fatal
            && let Some((count, bytes)) = self.cache.shared_prefix(rest)
        {
            // The flush between commits also changes the state, so the key includes whether the batches start a commit.
            let key = (self.cache_key(), rest.len() == commit.len());
            let load = || LoadedBatches::load(&self.batch_loader, &rest[..count], &self.dialect);
            let loaded = self.cache.get_or_replay(&bytes, key, load);
            self.batch_loader = loaded.loader;
            for (has_seen_record, publication) in loaded.publications {
                self.maybe_publish(now, has_seen_record, publication, raft)?;
            }
            rest = &rest[loaded.count..];
            if loaded.count < count {
                break;
            }
        }
        if !rest.is_empty() || commit.is_empty() {
            self.cache.detach();
        }
        Ok(rest)
    }

    fn load_commit(
        &mut self,
        now: Time,
        commit: &CommittedBatches,
        raft: &impl RaftClient,
    ) -> Result<(), LoadingFault> {
        let uncached_batches = self.load_cached_prefix(now, &commit.batches, raft)?;
        let policy = self.config.fault_policy;
        let mut logged_faults = Vec::new();
        let mut on_fault = |fault| policy.handle(fault, &mut logged_faults);
        let mut batch_loader = self.batch_loader.clone();
        let dialect = self.dialect;
        let mut load_all = || {
            for batch in uncached_batches {
                let records = decode_records_cached(batch, Schemas::for_features(dialect.features));
                let records = records.map_err(|error| LoadingFault::UnreadableBatch {
                    image_offset: self.provenance.last_contained_offset,
                    reason: error.to_string(),
                })?;
                let mut publish = |loader: &BatchLoader, publication| {
                    self.maybe_publish(now, loader.has_seen_record(), publication, raft)
                };
                batch_loader.load_batch(batch, &records, &dialect, &mut on_fault, &mut publish)?;
            }
            batch_loader.maybe_flush(&mut |loader, publication| {
                self.maybe_publish(now, loader.has_seen_record(), publication, raft)
            })
        };
        let result = load_all();
        self.batch_loader = batch_loader;
        self.faults.extend(logged_faults);
        result
    }

    fn load_snapshot(
        &mut self,
        now: Time,
        reader: &SnapshotReader,
        raft: &impl RaftClient,
    ) -> Result<(), LoadingFault> {
        let is_zero_checkpoint = reader.snapshot_id.offset == 0 && reader.snapshot_id.epoch == 0;
        if is_zero_checkpoint && self.rules.zero_checkpoint == ZeroCheckpointLoad::Ignored {
            return Ok(());
        }
        let last_contained_offset = reader.last_contained_log_offset();
        let LoadedSnapshot {
            mut image,
            mut delta,
            logged_faults,
            log_time_ms,
        } = self.read_snapshot(reader);
        self.faults.extend(logged_faults);
        let log_time_ms = log_time_ms?;
        DeltaBugs::new(&self.safeguards).finish_snapshot(&self.image, &mut image);
        if mutant!(self.dialect.mutants, LoadedSnapshotKeepsVersion)
            && let Some(version) = self.image.features().metadata_version()
        {
            let record = feature_record(METADATA_VERSION, version.0);
            // This cannot fail, because the loader has applied this level before.
            let _ = image.apply(&record, &self.dialect, &mut delta);
        }
        // Mark all entries of the old image as changed, because the snapshot deletes those that it lacks.
        delta.brokers.extend(self.image.cluster().brokers.keys());
        delta
            .controllers
            .extend(self.image.cluster().controllers.keys());
        delta
            .topics
            .extend(self.image.topics().iter().map(TopicImage::id));
        let provenance = Provenance {
            last_contained_offset,
            last_contained_epoch: reader.snapshot_id.epoch,
            last_contained_log_time_ms: log_time_ms,
            alignment: Alignment::BatchAligned,
        };
        self.batch_loader.reset_to(image.clone(), &provenance);
        self.last_snapshot_id = Some(reader.snapshot_id);
        let has_seen_record = self.batch_loader.has_seen_record();
        let publication = Publication {
            image,
            provenance,
            delta,
            manifest: Manifest::Snapshot,
        };
        self.maybe_publish(now, has_seen_record, publication, raft)
    }

    fn read_snapshot(&mut self, reader: &SnapshotReader) -> LoadedSnapshot {
        let key = (self.cache_key(), reader.snapshot_id, reader.file.clone());
        let files = self
            .cache
            .can_bulk_load(&reader.bytes)
            .then(|| self.cache.files().clone());
        self.cache.get_or_replay(&reader.bytes, key, || {
            let decoded =
                files.and_then(|files| LoadedSnapshot::bulk_load(reader, &files, &self.dialect));
            decoded.unwrap_or_else(|| {
                let image = match self.safeguards.snapshot_replaces_image {
                    Safeguard::Present => self.image.snapshot_base(),
                    Safeguard::Missing => self.image.clone(),
                };
                LoadedSnapshot::read(
                    reader,
                    image,
                    &self.dialect,
                    &self.safeguards,
                    self.config.fault_policy,
                )
            })
        })
    }

    fn maybe_publish(
        &mut self,
        now: Time,
        has_seen_record: bool,
        publication: Publication,
        raft: &impl RaftClient,
    ) -> Result<(), LoadingFault> {
        self.image = publication.image.clone();
        self.provenance = publication.provenance;
        let offset = self.provenance.last_contained_offset;
        if self.still_catching_up(has_seen_record, offset, raft) {
            return Ok(());
        }
        if self.publishers == PublisherState::Initialized {
            let epoch = self.provenance.last_contained_epoch;
            tracing::debug!(epoch, offset, "publishes an image");
            self.publications.push_back(publication);
        }
        self.require_metadata_version()?;
        if let PublisherState::Waiting(_) = self.publishers {
            self.publishers = PublisherState::Waiting(now);
        }
        Ok(())
    }

    /// Fails if the image has no metadata.version, except in Kafka 3.9, which assumes 3.0-IV1.
    fn require_metadata_version(&self) -> Result<(), LoadingFault> {
        match (
            self.rules.missing_metadata_version,
            self.image.features().metadata_version(),
        ) {
            (MissingMetadataVersion::Fault, None) => Err(LoadingFault::NoMetadataVersion {
                image_offset: self.provenance.last_contained_offset,
            }),
            _ => Ok(()),
        }
    }

    fn still_catching_up(
        &mut self,
        has_seen_record: bool,
        offset: i64,
        raft: &impl RaftClient,
    ) -> bool {
        if self.catching_up {
            let caught_up = raft
                .high_watermark()
                .is_some_and(|high_watermark| high_watermark - 1 <= offset);
            // With the safeguard `image_has_a_record`, the loader also waits for its first metadata record.
            let has_content = has_seen_record || !self.safeguards.image_has_a_record.is_present();
            self.catching_up = !(caught_up && has_content);
        }
        self.catching_up
    }

    fn initialize_publishers(
        &mut self,
        now: Time,
        raft: &impl RaftClient,
    ) -> Result<(), LoadingFault> {
        let offset = self.provenance.last_contained_offset;
        if self.still_catching_up(self.batch_loader.has_seen_record(), offset, raft) {
            self.publishers = PublisherState::Waiting(now + CATCH_UP_CHECK_INTERVAL);
            return Ok(());
        }
        // If the image has no metadata.version, the publishers stay uninstalled.
        self.publishers = PublisherState::NotInstalled;
        self.require_metadata_version()?;
        self.publishers = PublisherState::Initialized;
        self.publications.push_back(Publication {
            image: self.image.clone(),
            provenance: self.provenance,
            delta: self.image.delta_from_empty(),
            manifest: Manifest::Snapshot,
        });
        Ok(())
    }
}
