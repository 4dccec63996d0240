//! The step that updates feature levels.

use determinism::Time;
use engine::observer::{EventData, JournalEvent};
use scenario::Action;

use crate::facts::level_name;
use crate::plan::{Step, update_request};
use crate::plan_runner::PlanRunner;

/// Bounds the cost of a configuration with a huge fetch timeout.
const MAX_WAIT: Time = Time::from_secs(300);

impl PlanRunner<'_> {
    /// Sends the feature update. Unless the plan allows retries, it is delayed if it would be rejected only for coming too early.
    ///
    /// A cluster can settle before every voter has reported its supported levels to a new leader. A real operator is slower, so such a
    /// refusal would be a false alarm. The update is tried on clones of the cluster, and is delayed only if that changes the response.
    /// Nodes that run real Kafka cannot be cloned, so with them the update is always delayed.
    pub(super) fn update_features(&mut self, step: &Step) {
        if self.plan.attempts == 1 && self.run().has_real_node() {
            self.await_voters();
        } else if self.plan.attempts == 1
            && let Some(early_refusal) = self.clone().try_update_for_refusal(step)
        {
            let mut delayed = self.clone();
            delayed.await_voters();
            if delayed.try_update_for_refusal(step) != Some(early_refusal) {
                self.await_voters();
            }
        }
        self.request(step);
    }

    /// Gives the voters three fetch timeouts to report their supported levels. A voter can need one to find the leader, and another
    /// before it reports.
    fn await_voters(&mut self) {
        let machines = self.run().world().machines();
        let timeouts = machines.map(|machine| machine.config().server().quorum.fetch_timeout_ms);
        let longest_ms = u64::from(timeouts.max().unwrap_or(0).unsigned_abs());
        self.run_until(Time::from_millis(3 * longest_ms).min(MAX_WAIT), |_| false);
        self.settle();
    }

    /// Why the controller rejects the levels. `None` if it accepts them, or if the request fails in another way.
    fn try_update_for_refusal(mut self, step: &Step) -> Option<String> {
        let start = self.run().observer().journal().len();
        self.request(step);
        let mut entries = self.run().observer().journal()[start..].iter();
        entries.find_map(|entry| match (&entry.what, &entry.data) {
            (JournalEvent::Answered { outcome, .. }, EventData::Response(_, code))
                if code.name == "INVALID_UPDATE_VERSION" =>
            {
                Some(outcome.clone())
            }
            _ => None,
        })
    }
}

/// Replaces the numeric level with its name in the request text of each (request, response) pair. Only the report is affected.
pub(super) fn insert_level_name(step: Option<&Step>, responses: &mut [(String, String)]) {
    let Some(Step::UpdateFeature {
        feature,
        level,
        change,
    }) = step
    else {
        return;
    };
    let [sent, shown] = [level.to_string(), level_name(feature, *level)]
        .map(|level| Action::Client(update_request(feature, level, *change)).to_string());
    for (request, _) in responses.iter_mut().filter(|(request, _)| *request == sent) {
        request.clone_from(&shown);
    }
}
