//! Explains each new violation of a run with real nodes, while the state that the check has compared is still at hand.

use determinism::Time;
use node::{Callback, Listener};
use records::NodeId;
use records::build::Schemas;
use releases::Release;

use super::Invariants;
use crate::inspection::Inspection;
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

    /// The violations of this moment that have not been looked at. A run without real nodes needs no explanations.
    fn unexplained(&self, now: Time) -> impl Iterator<Item = &Violation> {
        let explanations = &self.reports.summary.explanations;
        self.all_violations().filter(move |violation| {
            violation.at == now
                && self.has_skipped(Skip::RealNode)
                && explanations.iter().all(|(other, _)| other != *violation)
        })
    }

    /// Explains the violations that `observation` has caused.
    #[inline]
    pub(super) fn explain_observation(&mut self, now: Time, observation: &Observation<'_>) {
        if self.unexplained(now).next().is_none() {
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
        self.explain(now, checked);
    }

    /// Like [`Self::explain_observation`], for an inspection.
    #[inline]
    pub(super) fn explain_inspection(&mut self, now: Time, event: &Inspection<'_>) {
        if self.unexplained(now).next().is_none() {
            return;
        }
        match *event {
            Inspection::AuditedImage(view) => {
                let compared = Compared::Image(view.offset, view.image);
                self.explain(now, Checked::Metadata(compared));
            }
            Inspection::AuditedSnapshot { end, values, .. } => {
                let records = values.iter().map(|value| Schemas::Declared.decode(value));
                if let Ok(records) = records.collect::<Result<Vec<_>, _>>() {
                    self.explain(now, Checked::Metadata(Compared::Snapshot(end, &records)));
                }
            }
            Inspection::Periodic { node, .. } => {
                let cached_epoch_at = |offset| node.cached_epoch_at(offset);
                self.explain(now, Checked::Epochs(&cached_epoch_at));
            }
            _ => self.explain(now, Checked::Other),
        }
    }

    fn explain(&mut self, now: Time, checked: Checked<'_>) {
        let explained = self.unexplained(now).map(|violation| {
            let explain = |node| {
                self.mechanisms
                    .explain(&self.logs, node, &violation.breach, checked)
            };
            (violation.clone(), violation.node.and_then(explain))
        });
        let explained: Vec<_> = explained.collect();
        self.reports.summary.explanations.extend(explained);
    }
}
