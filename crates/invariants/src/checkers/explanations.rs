//! Explains each new violation, while the state that the check has compared is still at hand.

use determinism::Time;
use node::{Callback, Listener};
use records::NodeId;
use releases::{KnownBug, Release};

use super::Invariants;
use crate::explanation::Explanation;
use crate::known_failures::Precondition;
use crate::mechanisms::Checked;
use crate::skip::Skip;
use crate::violation::Violation;

impl Invariants {
    /// Records the release of a process that starts.
    #[doc(hidden)]
    pub fn record_release(&mut self, node: NodeId, release: Release) {
        self.mechanisms.on_start(node, release);
    }

    /// Records that a controller on a build of Kafka was started, or has become active.
    #[doc(hidden)]
    pub fn record_real_controller(&mut self, build: Release, is_active: bool) {
        *self.reports.summary.real_builds.entry(build).or_default() |= is_active;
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
        let repeats = summary.repeats().iter().rev();
        let repeats = repeats.take_while(move |repeat| repeat.at == now);
        summary
            .violations()
            .iter()
            .chain(repeats)
            .filter(move |violation| {
                (violation.at, violation.node) == (now, Some(node))
                    && (self.strict.is_some() || self.has_skipped(Skip::RealNode))
                    && summary
                        .explanations
                        .iter()
                        .all(|(old, _)| old != *violation)
            })
    }

    /// Explains the violations that a check of `node` has just found. `checked` is called only if there is one.
    #[inline]
    pub(super) fn explain<'a>(
        &mut self,
        now: Time,
        node: NodeId,
        checked: impl FnOnce() -> Checked<'a>,
    ) {
        if self.unexplained(now, node).next().is_some() {
            self.explain_new(now, node, &checked());
        }
    }

    fn explain_new(&mut self, now: Time, node: NodeId, checked: &Checked<'_>) {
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
