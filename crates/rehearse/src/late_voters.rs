//! Lets the voters of 3.9 and 4.0 report new endpoints.
//!
//! They try once in three fetch timeouts, and give up if a fetch is in flight at that moment (`pollFollowerAsVoter` in
//! `4.0:raft/…/KafkaRaftClient.java`). An attempt succeeds only between a response and the next fetch, so an idle voter usually
//! needs minutes, and no limit is certain. An operator has to wait for that. Short pauses widen the gap, and so shorten the wait.

use determinism::Time;
use engine::run::Run;
use records::NodeId;
use releases::raft::UpdateVoter;
use scenario::action::{Nodes, ProcessAction};

use crate::diagnose::{Cause, Finding};
use crate::plan_runner::PlanRunner;

/// Longer than a leader holds a fetch, so that a response is waiting when the pause ends.
const MAX_PAUSE: Time = Time::from_millis(600);
const TIME_BETWEEN_PAUSES: Time = Time::from_millis(50);
/// Five attempts, with the default fetch timeout.
const MIN_WAIT: Time = Time::from_secs(30);
const MAX_WAIT: Time = Time::from_secs(300);

impl PlanRunner<'_> {
    /// Slows down each such voter in turn, until the leader has its endpoints.
    pub(super) fn await_late_voter_updates(&mut self) {
        for id in self.cluster.ids() {
            let quorum = &self.cluster.machine(id).config().server().quorum;
            let timeout_ms = u64::from(quorum.fetch_timeout_ms.unsigned_abs());
            let pause = Time::from_millis(timeout_ms / 3).min(MAX_PAUSE);
            let wait = Time::from_millis(15 * timeout_ms).clamp(MIN_WAIT, MAX_WAIT);
            let deadline = self.run().now() + wait;
            while is_late(self.run(), id) && self.run().now() < deadline {
                self.has_late_voter = true;
                self.cluster
                    .act(ProcessAction::Pause(Nodes::single(id), Some(pause)));
                self.run_until(pause + TIME_BETWEEN_PAUSES, |_| false);
            }
        }
    }
}

/// Whether the node is a follower on such a release, and the leader's voter set has other endpoints for it.
fn is_late(run: &Run, id: NodeId) -> bool {
    let node = run.world().machine(id).and_then(world::Machine::process);
    node.zip(run.active_process())
        .is_some_and(|(node, leader)| {
            let is_outdated = |entry: &raft::VoterNode| {
                entry.is_voter(crate::facts::replica_key(node))
                    && entry.listeners != *node.config().endpoints()
            };
            node.rules().raft.update_voter == UpdateVoter::WhenOutOfDate
                && leader.kraft_version() > 0
                && id != leader.id()
                && node.leader() == Some(leader.id())
                && leader.voters().voter(id).is_some_and(is_outdated)
        })
}

pub(crate) fn warning() -> Finding {
    let description = "before Kafka 4.1, a voter reports its new endpoints only by chance, which can take many minutes; the rehearsal \
        has waited for that: before each further restart, check that `kafka-metadata-quorum describe --status` shows them";
    Finding::new(Cause::OtherAddress, description)
        .with_headline("voters can be slow to report their new endpoints".to_owned())
}
