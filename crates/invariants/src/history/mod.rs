//! Checks the history of admin requests and responses against the [reference model](crate::controller_model), at three levels.
//!
//! | level | file | tracked state | checks |
//! |---|---|---|---|
//! | LIN-1 | `changes` | features, voters, topics and configs | a confirmed change is committed, and a refused one is not |
//! | LIN-2 | `responses` | all committed metadata | the response is possible at some moment of the request |
//! | LIN-3 | `effects` | also the sessions of brokers | a request to an idle controller has the exact response and effect |

mod changes;
mod effects;
mod responses;

use changes::Changes;
use effects::Effects;
use image::MetadataImage;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use records::metadata::MetadataRecord;
use responses::Responses;

use crate::content::CommittedBatch;
use crate::controller_model::Replay;
use crate::inspection::Inspection;
use crate::logs::Logs;
use crate::observation::AdminChange;
use crate::{Breach, Context, Observed, StrictProperty};

#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    model: Replay,
    /// The newest image and its offset, for looking up topics that exist only in a snapshot. `None` if the log begins at offset 0.
    latest_image: Option<(i64, MetadataImage)>,
    changes: Changes,
    strict: Option<Box<StrictChecks>>,
}

#[derive(Clone, Debug, Default)]
struct StrictChecks {
    responses: Responses,
    effects: Effects,
    violation: Option<(StrictProperty, Breach)>,
}

impl History {
    pub(crate) fn strict() -> Self {
        History {
            strict: Some(Box::default()),
            ..History::default()
        }
    }

    /// Takes the violation of LIN-2 or LIN-3 that the last observation caused, if any.
    #[inline]
    pub(crate) fn take_strict_violation(&mut self) -> Option<(StrictProperty, Breach)> {
        self.strict.as_mut()?.violation.take()
    }

    /// Yields LIN-2 and LIN-3, each only if it has compared a response with the model.
    pub(crate) fn checked_strict_properties(&self) -> impl Iterator<Item = StrictProperty> {
        let responses = self.strict.iter().map(|strict| &strict.responses);
        responses
            .filter(|responses| responses.coverage.is_marked())
            .map(|_| StrictProperty::ResponsesMatch)
            .chain((self.effect_check_counts().0 > 0).then_some(StrictProperty::EffectsMatch))
    }

    /// The number of controller requests that LIN-3 has compared with the model, and the number that were sent.
    pub(crate) fn effect_check_counts(&self) -> (u64, u64) {
        let strict = self.strict.as_ref();
        strict.map_or((0, 0), |checks| {
            (checks.effects.compared_count, checks.effects.sent_count)
        })
    }

    #[inline]
    pub(crate) fn inspect(&mut self, event: &Inspection<'_>) {
        if let Some(strict) = &mut self.strict {
            strict.responses.inspect(event);
            if let Err(breach) = strict.effects.inspect(event) {
                strict.violation = Some((StrictProperty::EffectsMatch, breach));
            }
        }
    }

    /// Handles an event, and returns the result of LIN-1. A violation of LIN-2 is stored for [`Self::take_strict_violation`].
    #[inline]
    pub(crate) fn observe(
        &mut self,
        cx: &mut Context<'_>,
        event: &Observed<'_>,
    ) -> Result<(), Breach> {
        if let Some(strict) = &mut self.strict {
            let result = strict.responses.observe(cx, &self.model, event);
            strict.record_violation(cx.logs, result);
        }
        let latest_image = self.latest_image.as_ref().map(|(_, image)| image);
        let metadata = (&self.model.state, latest_image);
        match *event {
            Observed::Asked {
                number,
                wish: change,
            } => {
                self.changes.on_request(number, change, metadata);
            }
            Observed::Answered {
                number,
                answer: outcome,
            } => {
                return self
                    .changes
                    .on_response(number, outcome, metadata, cx.coverage);
            }
            Observed::Committed(batch) => return self.on_commit(cx.logs, batch),
            Observed::Image(view)
                if !cx.logs.begins_at_zero()
                    && self
                        .latest_image
                        .as_ref()
                        .is_none_or(|(offset, _)| *offset < view.offset) =>
            {
                self.latest_image = Some((view.offset, view.image.clone()));
            }
            _ => {}
        }
        Ok(())
    }

    fn on_commit(&mut self, logs: &Logs, batch: &CommittedBatch) -> Result<(), Breach> {
        let mut result = Ok(());
        if batch.is_control() {
            for record in batch.shared_control_records().unwrap_or_default().iter() {
                for change in self.model.state.apply_control(record) {
                    result = result.and(self.changes.on_commit(change));
                }
            }
            if let Some(strict) = &mut self.strict {
                strict.responses.add_candidate_state(&self.model.state);
            }
        }
        for record in batch.metadata().iter().map(|entry| &entry.record) {
            if matches!(record, MetadataRecord::NoOp(_)) {
                continue;
            }
            let change = self.model.apply(record, self.strict.is_some());
            let change = change.or_else(|| self.snapshot_topic_deletion(record));
            if let Some(strict) = &mut self.strict {
                let responses = &mut strict.responses;
                let strict_result = responses.check_record(&self.model, record, change.as_ref());
                strict.record_violation(logs, strict_result);
            }
            // LIN-1 ignores kraft.version, metadata.version, and the levels in the bootstrap transaction, which no client requested.
            let is_exempt = |change: &AdminChange| {
                matches!(change, AdminChange::SetFeature(name, _)
                    if self.model.is_in_transaction() || [KRAFT_VERSION, METADATA_VERSION].contains(&&**name))
            };
            if let Some(change) = change.filter(|change| !is_exempt(change)) {
                result = result.and(self.changes.on_commit(change));
            }
        }
        if let Some(strict) = &mut self.strict {
            let strict_result = strict.responses.end_batch(&self.model.state);
            strict.record_violation(logs, strict_result);
        }
        result
    }

    /// The deletion that `record` represents, for a topic that is known only from a snapshot.
    fn snapshot_topic_deletion(&self, record: &MetadataRecord) -> Option<AdminChange> {
        let (MetadataRecord::RemoveTopic(record), Some((_, image))) = (record, &self.latest_image)
        else {
            return None;
        };
        let topic = image.topics().by_id(record.topic_id)?;
        Some(AdminChange::DeleteTopic(topic.name().to_owned()))
    }
}

impl StrictChecks {
    /// Stores a violation of LIN-2, but only if every committed record is known.
    #[inline]
    fn record_violation(&mut self, logs: &Logs, result: Result<(), Breach>) {
        if let Err(breach) = result
            && logs.is_complete()
        {
            self.violation = Some((StrictProperty::ResponsesMatch, breach));
        }
    }
}
