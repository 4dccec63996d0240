//! Loads snapshots and batches with pure functions, whose results a [`crate::ReplayCache`] can share between loaders.

use listener::SnapshotReader;
use raft_log::SharedFiles;
use raft_log::batch::Batch;
use records::build::Schemas;
use releases::SafeguardRules;

use super::batch_loader::BatchLoader;
use super::fault::{FaultPolicy, LoadingFault};
use super::publication::Publication;
use crate::{DecodedCheckpoint, Delta, Dialect, MetadataImage, SnapshotRecords, metadata_records};

const NO_HEADER_ERROR: &str = "it holds no batch, and so no header";

/// The result of reading a checkpoint (a snapshot file).
#[derive(Clone)]
pub(super) struct LoadedSnapshot {
    pub(super) image: MetadataImage,
    pub(super) delta: Delta,
    /// The non-fatal faults: records that could not be applied and were skipped.
    pub(super) logged_faults: Vec<LoadingFault>,
    /// The last contained log timestamp from the checkpoint's header, or the fault that aborted the read.
    pub(super) log_time_ms: Result<i64, LoadingFault>,
}

impl LoadedSnapshot {
    /// Like [`Self::read`] with an empty image, but uses the cached decoded file. `None` means that the caller must fall back to `read`.
    pub(super) fn bulk_load(
        reader: &SnapshotReader,
        files: &SharedFiles,
        dialect: &Dialect,
    ) -> Option<Self> {
        let decoded = DecodedCheckpoint::decode_cached(files, &reader.bytes)?;
        let (image, delta) = decoded.image(dialect)?;
        Some(LoadedSnapshot {
            image,
            delta,
            logged_faults: Vec::new(),
            log_time_ms: Ok(decoded.log_time_ms),
        })
    }

    /// Applies the records of a checkpoint to `image`.
    pub(super) fn read(
        reader: &SnapshotReader,
        mut image: MetadataImage,
        dialect: &Dialect,
        safeguards: &SafeguardRules,
        policy: FaultPolicy,
    ) -> Self {
        let last_contained_offset = reader.last_contained_log_offset();
        let unreadable = |reason| LoadingFault::UnreadableSnapshot {
            last_contained_offset,
            reason,
        };
        let (mut delta, mut logged_faults) = (Delta::default(), Vec::new());
        let mut apply_all = || {
            let mut index = 0;
            let mut batches = SnapshotRecords::new(reader, safeguards);
            batches.schemas = Schemas::for_features(dialect.features);
            for batch in batches.by_ref() {
                let (_, records) = batch.map_err(|error| unreadable(error.to_string()))?;
                for record in records {
                    if let Err(reason) = image.apply(&record, dialect, &mut delta) {
                        let fault = LoadingFault::SnapshotRecord {
                            index,
                            last_contained_offset,
                            reason,
                        };
                        policy.handle(fault, &mut logged_faults)?;
                    }
                    index += 1;
                }
            }
            batches
                .last_contained_log_time_ms()
                .ok_or_else(|| unreadable(NO_HEADER_ERROR.to_owned()))
        };
        let log_time_ms = apply_all();
        LoadedSnapshot {
            image,
            delta,
            logged_faults,
            log_time_ms,
        }
    }
}

/// The result of loading batches. `count` is the number of batches before the first one with a fault.
#[derive(Clone)]
pub(super) struct LoadedBatches {
    pub(super) count: usize,
    pub(super) loader: BatchLoader,
    /// The images published when a transaction began, each with [`BatchLoader::has_seen_record`] at that point.
    pub(super) publications: Vec<(bool, Publication)>,
}

impl LoadedBatches {
    pub(super) fn load(initial_loader: &BatchLoader, batches: &[Batch], dialect: &Dialect) -> Self {
        let (mut loader, mut publications) = (initial_loader.clone(), Vec::new());
        let mut publish = |loader: &BatchLoader, publication| {
            publications.push((loader.has_seen_record(), publication));
            Ok(())
        };
        let first_failure = batches.iter().position(|batch| {
            !metadata_records(batch).is_ok_and(|records| {
                loader
                    .load_batch(batch, &records, dialect, &mut Err, &mut publish)
                    .is_ok()
            })
        });
        match first_failure {
            // The faulty batch is partly applied, so start over and stop before it.
            Some(count) => Self::load(initial_loader, &batches[..count], dialect),
            None => LoadedBatches {
                count: batches.len(),
                loader,
                publications,
            },
        }
    }
}
