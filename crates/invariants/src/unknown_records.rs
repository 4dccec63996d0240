//! [`UnknownRecords`]: decides whether the replays of the log stay valid after a record of an unknown type.

use std::collections::BTreeSet;

use records::NodeId;
use records::build::Schemas;

use crate::content::{CommittedBatch, newer_builds};
use crate::image_replays::{ImageReplays, ReplayResult};
use crate::observation::{Observation, Observed};
use crate::remarks::Skip;

/// What cannot be checked about the records of an observation.
pub(crate) fn skips(what: Observed<'_>) -> impl Iterator<Item = Skip> {
    let records = match what {
        Observed::Committed(batch) => batch.metadata(),
        Observed::CheckpointContent { records, .. } => records,
        _ => &[],
    };
    records.iter().filter_map(|record| match record.carried() {
        Some(_) => Some(Skip::UnknownRecord),
        None => newer_builds(record)
            .next()
            .and(Some(Skip::UnknownRecordVersion)),
    })
}

/// The replays assume that such a record leaves the known metadata unchanged. The next image of a controller shows whether that is
/// true. If it differs, the record may be the reason, so no later image can be judged.
#[derive(Clone, Debug, Default)]
pub(crate) struct UnknownRecords {
    /// The offsets of the records that no controller's image has covered yet, ascending.
    unconfirmed: Vec<i64>,
    /// The nodes that have been active. The image of a modelled broker is no evidence, because it makes the same assumption.
    controllers: BTreeSet<NodeId>,
}

impl UnknownRecords {
    pub(crate) fn committed(&mut self, batches: &[CommittedBatch]) {
        if Schemas::Declared.has_new_records() {
            let records = batches.iter().flat_map(CommittedBatch::with_offsets);
            self.unconfirmed
                .extend(records.filter_map(|(offset, record)| record.carried().and(Some(offset))));
        }
    }

    /// Handles an observation that the replays have already received.
    pub(crate) fn observe(&mut self, observation: &Observation<'_>, replays: &mut ImageReplays) {
        match observation.what {
            Observed::Activated(_) => _ = self.controllers.insert(observation.node),
            Observed::Image(known) | Observed::Stable(known)
                if self
                    .unconfirmed
                    .first()
                    .is_some_and(|first| *first <= known.offset) =>
            {
                match replays.result_at(&known) {
                    Some(ReplayResult::Hash(hash)) if hash != known.hash => replays.disable(),
                    Some(ReplayResult::Hash(_)) if self.controllers.contains(&observation.node) => {
                        self.unconfirmed.retain(|offset| *offset > known.offset);
                    }
                    _ => {}
                }
            }
            _ => {}
        }
    }
}
