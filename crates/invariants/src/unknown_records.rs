//! [`UnknownRecords`]: decides whether images replayed from the log stay valid after a record type that only a custom build defines.

use std::collections::BTreeSet;

use records::NodeId;
use records::build::Schemas;

use crate::check_summary::Skip;
use crate::content::{CommittedBatch, custom_builds_for_version};
use crate::image_replays::{ImageReplays, ReplayResult};
use crate::observation::{Observation, Observed};

/// The checks that must be skipped because an event has records of an unknown type or version.
pub(crate) fn checks_to_skip(event: Observed<'_>) -> impl Iterator<Item = Skip> {
    let records = match event {
        Observed::Committed(batch) => batch.metadata(),
        Observed::CheckpointContent { records, .. } => records,
        _ => &[],
    };
    records
        .iter()
        .filter_map(|record| match record.as_opaque() {
            Some(_) => Some(Skip::UnknownRecord),
            None => custom_builds_for_version(record)
                .next()
                .and(Some(Skip::UnknownRecordVersion)),
        })
}

/// Tracks committed records of unknown types. The replays assume that these records leave the known metadata unchanged. If the next
/// image differs from the replay, that assumption may be wrong, so image comparisons are disabled.
#[derive(Clone, Debug, Default)]
pub(crate) struct UnknownRecords {
    /// The offsets of the unknown records that no controller's image has confirmed to have no effect, ascending.
    unconfirmed_offsets: Vec<i64>,
    /// The nodes that have been the active controller. Only their images can confirm that a record changed no known metadata:
    /// simulated brokers ignore unknown records, just as the replays do.
    controllers: BTreeSet<NodeId>,
}

impl UnknownRecords {
    pub(crate) fn on_commit(&mut self, batches: &[CommittedBatch]) {
        if Schemas::Declared.has_new_records() {
            let records = batches.iter().flat_map(CommittedBatch::with_offsets);
            self.unconfirmed_offsets.extend(
                records.filter_map(|(offset, record)| record.as_opaque().and(Some(offset))),
            );
        }
    }

    /// Handles an observation that the replays have already received.
    pub(crate) fn observe(&mut self, observation: &Observation<'_>, replays: &mut ImageReplays) {
        match observation.what {
            Observed::Activated(_) => _ = self.controllers.insert(observation.node),
            Observed::Image(view) | Observed::Stable(view)
                if self
                    .unconfirmed_offsets
                    .first()
                    .is_some_and(|first| *first <= view.offset) =>
            {
                match replays.result_at(&view) {
                    Some(ReplayResult::Hash(hash)) if hash != view.hash => replays.disable(),
                    Some(ReplayResult::Hash(_)) if self.controllers.contains(&observation.node) => {
                        self.unconfirmed_offsets
                            .retain(|offset| *offset > view.offset);
                    }
                    _ => {}
                }
            }
            _ => {}
        }
    }
}
