//! Caches replay results, so that standby controllers that read identical files share the resulting state.

use std::sync::Arc;

use bytes::Bytes;
use determinism::Time;
use image::{DecodedCheckpoint, ReplayCache};
use listener::SnapshotReader;
use raft_log::SharedFiles;
use raft_log::batch::Batch;
use releases::Rules;

use super::Controller;
use super::listener_events::CommitError;
use crate::bootstrap::BootstrapMetadata;
use crate::config::ControllerConfig;
use crate::control_state::ControlState;
use crate::fault::FatalFault;

impl Controller {
    /// Like [`Self::new`], but controllers that replay the same log and snapshot `files` share the resulting states.
    pub fn with_shared_files(
        config: ControllerConfig,
        rules: impl Into<Arc<Rules>>,
        bootstrap: BootstrapMetadata,
        files: SharedFiles,
    ) -> Self {
        Controller {
            cache: ReplayCache::new(files),
            ..Controller::new(config, rules, bootstrap)
        }
    }

    pub(super) fn commit_through_cache(
        &mut self,
        now: Time,
        mut batches: &[Batch],
    ) -> Result<(), CommitError> {
        while let Some((batch_count, bytes)) = self.cache.shared_prefix(batches) {
            let (shared, rest) = batches.split_at(batch_count);
            self.replay_cached(&bytes, (), |controller| {
                controller.commit_batches(now, shared)
            })?;
            batches = rest;
        }
        if !batches.is_empty() {
            self.cache.detach();
        }
        self.commit_batches(now, batches)
    }

    pub(super) fn load_through_cache(
        &mut self,
        now: Time,
        reader: &SnapshotReader,
    ) -> Result<(), FatalFault> {
        let files = self
            .cache
            .can_bulk_load(&reader.bytes)
            .then(|| self.cache.files().clone());
        self.replay_cached(
            &reader.bytes,
            (reader.snapshot_id, reader.file.clone()),
            |controller| {
                match files.and_then(|files| controller.clone().bulk_load(now, reader, &files)) {
                    Some(loaded) => *controller = loaded,
                    None => controller.replay_snapshot(now, reader)?,
                }
                Ok(())
            },
        )
    }

    /// Loads a snapshot's topics and ACLs in bulk, not record by record. On `None`, the caller must use [`Self::replay_snapshot`].
    fn bulk_load(
        mut self,
        now: Time,
        reader: &SnapshotReader,
        files: &SharedFiles,
    ) -> Option<Self> {
        let decoded = DecodedCheckpoint::decode_cached(files, &reader.bytes)?;
        let partition_hash = self.rules.replication.partition_hash;
        // Only the tables keyed by partition depend on the release's hash function, so the base state is cached separately.
        let base_state = files.cached(&reader.bytes, (), || {
            ControlState::from_topics_and_acls(&decoded)
        });
        let state = files.cached(&reader.bytes, partition_hash, || {
            base_state.with_partition_tables(&decoded, partition_hash)
        });
        self.offsets.begin_load_snapshot(reader.snapshot_id).ok()?;
        self.offsets.state_mut().clone_from(&state);
        self.has_ever_replayed = !decoded.bulk.is_empty();
        for record in &decoded.other_records {
            self.replay(now, record, reader.last_contained_log_offset())
                .ok()?;
        }
        self.offsets
            .end_load_snapshot(self.rules.controller.checkpoint_state)
            .ok()?;
        Some(self)
    }

    /// Runs `replay`, or takes its effects from the cache. The cache key must contain every setting that a standby reads during
    /// replay, and the cached value must contain every field that the standby changes.
    fn replay_cached<K, V>(
        &mut self,
        bytes: &Bytes,
        extra_key: K,
        replay: impl FnOnce(&mut Self) -> V,
    ) -> V
    where
        K: PartialEq + Send + Sync + 'static,
        V: Clone + Send + Sync + 'static,
    {
        let key = (
            extra_key,
            self.dialect,
            self.rules.controller.clone(),
            self.rules.replication.clone(),
            self.rules.safeguards.clone(),
            self.config.unstable_feature_versions,
        );
        let mut cache = self.cache.clone();
        let outcome;
        (outcome, self.offsets, self.has_ever_replayed) = cache.get_or_replay(bytes, key, || {
            (replay(self), self.offsets.clone(), self.has_ever_replayed)
        });
        self.cache = cache;
        outcome
    }
}

#[cfg(test)]
mod tests {
    use determinism::Rng;
    use listener::ListenerId;
    use raft_log::checkpoint::{CheckpointWriter, KRaftRecords};
    use records::metadata::{
        AccessControlEntryRecord, PartitionRecord, TopicRecord, VersionedRecord,
    };
    use records::{NodeId, OffsetAndEpoch, Uuid};
    use releases::Release;

    use super::*;

    fn directory(broker: i32) -> Uuid {
        Uuid::from_bytes([broker as u8; 16])
    }

    fn sample_snapshot() -> SnapshotReader {
        let mut rng = Rng::from_seed(1);
        let mut records = vec![image::feature_record("metadata.version", 21)];
        for number in 0..40 {
            let (name, topic_id) = (format!("topic.{number}"), Uuid::from_bytes(rng.bytes16()));
            let record = AccessControlEntryRecord {
                id: topic_id,
                resource_name: name.clone(),
                ..Default::default()
            };
            records.push(VersionedRecord::new(0, record));
            let record = TopicRecord {
                name,
                topic_id,
                ..Default::default()
            };
            records.push(VersionedRecord::new(0, record));
            for partition_id in [3, 0, 2, 1] {
                let replicas: Vec<i32> = (0..3).map(|_| 1 + rng.below(5) as i32).collect();
                let record = PartitionRecord {
                    partition_id,
                    topic_id,
                    leader: [replicas[0], replicas[1], -1][rng.below(3) as usize],
                    isr: replicas[..2].to_vec(),
                    eligible_leader_replicas: Some(replicas[2..].to_vec()),
                    directories: replicas.iter().copied().map(directory).collect(),
                    replicas,
                    ..Default::default()
                };
                records.push(VersionedRecord::new(2, record));
            }
        }
        let snapshot_id = OffsetAndEpoch::new(500, 1);
        let mut writer = CheckpointWriter::new(snapshot_id, 0, KRaftRecords::Absent, 0).unwrap();
        let mut batches = writer.append(&records, 0).unwrap();
        batches.extend(writer.finish(0).unwrap());
        let bytes = batches
            .iter()
            .flat_map(|batch| batch.bytes().to_vec())
            .collect();
        SnapshotReader {
            snapshot_id,
            file: "checkpoint".into(),
            bytes,
        }
    }

    #[test]
    fn bulk_load_matches_replay_including_table_order() {
        let (reader, mut files) = (sample_snapshot(), SharedFiles::default());
        files.insert(&reader.bytes);
        for release in [Release::V3_9_2, Release::V4_4_0] {
            let rules = release.rules();
            let bootstrap = BootstrapMetadata::at_start(&rules, None, None).unwrap();
            let config = ControllerConfig::new(NodeId(1), ListenerId(1), vec![NodeId(1)]);
            let mut replayed = Controller::new(config, rules, bootstrap);
            let bulk_loaded = replayed
                .clone()
                .bulk_load(Time::ZERO, &reader, &files)
                .unwrap();
            replayed.replay_snapshot(Time::ZERO, &reader).unwrap();
            let [actual, expected] = [&bulk_loaded, &replayed].map(|controller| {
                let state = controller.offsets.state();
                let broker_indexes = |id| {
                    (
                        state.isr_index.partitions(id),
                        state.isr_index.has_leaderships(id),
                        state.elr_index.partitions(id),
                        state.partitions_in_directory(directory(id)),
                    )
                };
                (
                    &state.image,
                    &state.acl_contents,
                    &state.colliding_names,
                    state.imbalanced_partitions.in_order(),
                    [-1, 1, 2, 3, 4, 5].map(broker_indexes),
                )
            });
            assert_eq!(actual, expected);
        }
    }
}
