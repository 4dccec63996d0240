//! Explains each new violation, while the state that the check has compared is still at hand.

use determinism::Time;
use node::{Callback, Listener};
use records::NodeId;
use records::build::Schemas;
use releases::{KnownBug, Release};

use super::Invariants;
use crate::explanation::Explanation;
use crate::inspection::Inspection;
use crate::known_failures::Precondition;
use crate::mechanisms::{Checked, Compared};
use crate::observation::{Observation, Observed};
use crate::skip::Skip;
use crate::violation::Violation;

impl Invariants {
    /// Records the release of a process that starts.
    #[doc(hidden)]
    pub fn record_release(&mut self, node: NodeId, release: Release) {
        self.mechanisms.on_start(node, release);
    }

    /// Records a callback from raft to a listener.
    #[doc(hidden)]
    pub fn record_callback(&mut self, node: NodeId, listener: Listener, callback: Callback) {
        self.mechanisms
            .on_callback(&self.logs, node, listener, callback);
    }

    /// The violations of `node` at this moment that have not been looked at. Only strict runs and runs with real nodes use
    /// explanations.
    fn unexplained(&self, now: Time, node: NodeId) -> impl Iterator<Item = &Violation> {
        let summary = &self.reports.summary;
        summary.violations().iter().filter(move |violation| {
            (violation.at, violation.node) == (now, Some(node))
                && (self.strict.is_some() || self.has_skipped(Skip::RealNode))
                && summary
                    .explanations
                    .iter()
                    .all(|(old, _)| old != *violation)
        })
    }

    /// Explains the violations that `observation` has caused.
    #[inline]
    pub(super) fn explain_observation(&mut self, now: Time, observation: &Observation<'_>) {
        if self.unexplained(now, observation.node).next().is_none() {
            return;
        }
        let checked = match observation.what {
            Observed::Image(view) | Observed::BrokerImage(view) => {
                Checked::Metadata(Compared::Image(view.offset, view.image))
            }
            Observed::Stable(view) => Checked::Metadata(Compared::Stable(view.offset, view.image)),
            Observed::CheckpointContent { id, records, .. } => {
                Checked::Metadata(Compared::Snapshot(id.offset, records))
            }
            Observed::Responded { number, .. } => Checked::Response(number),
            _ => Checked::Other,
        };
        self.explain(now, observation.node, checked);
    }

    /// Like [`Self::explain_observation`], for an inspection.
    #[inline]
    pub(super) fn explain_inspection(&mut self, now: Time, node: NodeId, event: &Inspection<'_>) {
        if self.unexplained(now, node).next().is_none() {
            return;
        }
        match *event {
            Inspection::AuditedImage(view) => {
                let compared = Compared::Image(view.offset, view.image);
                self.explain(now, node, Checked::Metadata(compared));
            }
            Inspection::AuditedSnapshot { end, values, .. } => {
                self.explain_snapshot(now, node, end, values);
            }
            Inspection::Periodic { node: process, .. } => {
                let cached_epoch_at = |offset| process.cached_epoch_at(offset);
                self.explain(now, node, Checked::Epochs(&cached_epoch_at));
            }
            _ => self.explain(now, node, Checked::Other),
        }
    }

    /// Like [`Self::explain_observation`], for the audit of a snapshot with these encoded records.
    pub(super) fn explain_snapshot(
        &mut self,
        now: Time,
        node: NodeId,
        end: i64,
        values: &[impl AsRef<[u8]>],
    ) {
        if self.unexplained(now, node).next().is_none() {
            return;
        }
        let records = values
            .iter()
            .map(|value| Schemas::Declared.decode(value.as_ref()));
        match records.collect::<Result<Vec<_>, _>>() {
            Ok(records) => self.explain(
                now,
                node,
                Checked::Metadata(Compared::Snapshot(end, &records)),
            ),
            Err(_) => self.explain(now, node, Checked::Other),
        }
    }

    fn explain(&mut self, now: Time, node: NodeId, checked: Checked<'_>) {
        let explained = self.unexplained(now, node).map(|violation| {
            let breach = &violation.breach;
            let explanation = self.mechanisms.explain(&self.logs, node, breach, checked);
            (violation.clone(), explanation)
        });
        let explained: Vec<_> = explained.collect();
        let forgets_epochs = |(_, explanation): &(Violation, Option<Explanation>)| matches!(explanation, Some(Explanation::Complete(ids)) if ids[..] == [KnownBug::MISSING_EPOCHS.id]);
        if self.findings.unclean_exits == 0 && explained.iter().any(forgets_epochs) {
            self.begin_precondition(now, Precondition::ForgottenAfterCleanStops);
            self.end_precondition(now, Precondition::ForgottenAfterCleanStops);
        }
        self.reports.summary.explanations.extend(explained);
    }
}
