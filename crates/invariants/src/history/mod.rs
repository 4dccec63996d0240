//! LIN-1, LIN-2 and LIN-3: one history of requests and responses, checked against one [model](crate::controller_model) at three levels
//! of strictness.
//!
//! | level | file | knows | checks |
//! |---|---|---|---|
//! | LIN-1 | `changes` | features, voters, topics and configs | a confirmed change is committed, and a refused one is not |
//! | LIN-2 | `responses` | all committed metadata | the response is possible at some moment of the request |
//! | LIN-3 | `effects` | also the sessions of brokers | a request to an idle controller has the exact response and effect |

mod changes;
mod effects;
mod responses;

use image::MetadataImage;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use records::metadata::MetadataRecord;

use crate::content::CommittedBatch;
use crate::controller_model::Replay;
use crate::inspection::Inspection;
use crate::logs::Logs;
use crate::observation::AdminChange;
use crate::{Breach, Compared, Observation, Observed, StrictProperty};
use changes::Changes;
use effects::Effects;
use responses::Responses;

#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    model: Replay,
    /// If the log does not begin at offset 0: the newest image and its offset, for the topics that only a snapshot has.
    loaded: Option<(i64, MetadataImage)>,
    changes: Changes,
    stricter: Option<Box<Stricter>>,
}

/// The additional checks of strict runs.
#[derive(Clone, Debug, Default)]
struct Stricter {
    responses: Responses,
    effects: Effects,
    found: Option<(StrictProperty, Breach)>,
}

impl History {
    pub(crate) fn strict() -> Self {
        History {
            stricter: Some(Box::default()),
            ..History::default()
        }
    }

    /// Takes the violation of LIN-2 or LIN-3 that the last observation caused, if any.
    #[inline]
    pub(crate) fn take_stricter(&mut self) -> Option<(StrictProperty, Breach)> {
        self.stricter.as_mut()?.found.take()
    }

    /// Those of LIN-2 and LIN-3 that have compared a response with the model.
    pub(crate) fn checked_stricter(&self) -> impl Iterator<Item = StrictProperty> {
        let properties = self.stricter.iter().flat_map(|stricter| {
            [
                stricter
                    .responses
                    .compared
                    .is_marked()
                    .then_some(StrictProperty::ResponsesMatch),
                (stricter.effects.checked > 0).then_some(StrictProperty::EffectsMatch),
            ]
        });
        properties.flatten()
    }

    /// How many requests to the controller LIN-3 has checked, and how many there were.
    pub(crate) fn exact_checks(&self) -> (u64, u64) {
        let stricter = self.stricter.as_ref();
        stricter.map_or((0, 0), |checks| {
            (checks.effects.checked, checks.effects.sent)
        })
    }

    #[inline]
    pub(crate) fn inspect(&mut self, seen: &Inspection<'_>) {
        if let Some(stricter) = &mut self.stricter {
            stricter.responses.inspect(seen);
        }
        if let Some(stricter) = &mut self.stricter
            && let Err(breach) = stricter.effects.inspect(seen)
        {
            stricter.found = Some((StrictProperty::EffectsMatch, breach));
        }
    }

    /// Returns the result of LIN-1.
    #[inline]
    pub(crate) fn observe(
        &mut self,
        logs: &Logs,
        seen: &Observation<'_>,
        compared: &mut Compared,
    ) -> Result<(), Breach> {
        if let Some(stricter) = &mut self.stricter {
            let result = stricter.responses.observe(logs, &self.model, seen);
            stricter.keep(logs, result);
        }
        let loaded = self.loaded.as_ref().map(|(_, image)| image);
        match seen.what {
            Observed::Asked { number, wish } => {
                self.changes
                    .requested(number, wish, (&self.model.state, loaded));
            }
            Observed::Answered { number, answer } => {
                return self.changes.responded(
                    number,
                    answer,
                    (&self.model.state, loaded),
                    compared,
                );
            }
            Observed::Committed(batch) => return self.committed(logs, batch),
            Observed::Image(known)
                if !logs.begins_at_zero()
                    && self
                        .loaded
                        .as_ref()
                        .is_none_or(|(at, _)| *at < known.offset) =>
            {
                self.loaded = Some((known.offset, known.image.clone()));
            }
            _ => {}
        }
        Ok(())
    }

    fn committed(&mut self, logs: &Logs, batch: &CommittedBatch) -> Result<(), Breach> {
        let mut result = Ok(());
        if batch.is_control() {
            for record in batch.shared_control_records().unwrap_or_default().iter() {
                for change in self.model.state.apply_control(record) {
                    result = result.and(self.changes.committed(change));
                }
            }
            if let Some(stricter) = &mut self.stricter {
                stricter.responses.reached(&self.model.state);
            }
        }
        for record in batch.metadata().iter().map(|entry| &entry.record) {
            if matches!(record, MetadataRecord::NoOp(_)) {
                continue;
            }
            let change = self.model.apply(record, self.stricter.is_some());
            let change = change.or_else(|| self.deletion_of_loaded(record));
            if let Some(stricter) = &mut self.stricter {
                let responses = &mut stricter.responses;
                let checked = responses.applied(&self.model, record, change.as_ref());
                stricter.keep(logs, checked);
            }
            // Features that an activation sets have no request, and a response is inconclusive for kraft.version and metadata.version.
            let is_own = |change: &AdminChange| {
                matches!(change, AdminChange::SetFeature(name, _)
                    if self.model.is_in_transaction() || [KRAFT_VERSION, METADATA_VERSION].contains(&&**name))
            };
            if let Some(change) = change.filter(|change| !is_own(change)) {
                result = result.and(self.changes.committed(change));
            }
        }
        if let Some(stricter) = &mut self.stricter {
            let checked = stricter.responses.end_batch(&self.model.state);
            stricter.keep(logs, checked);
        }
        result
    }

    fn deletion_of_loaded(&self, record: &MetadataRecord) -> Option<AdminChange> {
        let (MetadataRecord::RemoveTopic(record), Some((_, image))) = (record, &self.loaded) else {
            return None;
        };
        let topic = image.topics().with_id(record.topic_id)?;
        Some(AdminChange::DeleteTopic(topic.name().to_owned()))
    }
}

impl Stricter {
    /// Stores a violation of LIN-2, but only if every committed record is known.
    #[inline]
    fn keep(&mut self, logs: &Logs, result: Result<(), Breach>) {
        if let Err(breach) = result
            && logs.is_complete()
        {
            self.found = Some((StrictProperty::ResponsesMatch, breach));
        }
    }
}
