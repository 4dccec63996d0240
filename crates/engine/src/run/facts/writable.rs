//! Evaluates `writable`: the active controller can commit a write. This is inferred from state, without attempting a write.

use determinism::Time;
use node::{Lifecycle, NodeView, Thread};
use raft::Role;
use records::ReplicaKey;
use scenario::condition::Count;
use world::{DiskState, Machine};

use super::{Reason, Truth};
use crate::run::Run;

/// How long a resumed leader needs to run its raft thread, and so to resign if the pause was too long.
const RESUME_GRACE_PERIOD: Time = Time::from_millis(10);

impl Run {
    /// Why a process cannot append to its log; `None` if it can.
    pub(super) fn append_obstacle(&self, machine: &Machine) -> Option<&'static str> {
        let timeout_ms = machine.started_config().server().quorum.fetch_timeout_ms;
        let timeout = Time::from_millis(timeout_ms.unsigned_abs().into());
        let environment = self.world.environment();
        let slowdown = match machine.disk().disk_state() {
            // Without a page cache, a write incurs the delay twice: once for the append and once for the sync.
            DiskState::Slow(delay) if environment.is_ideal() => delay + delay,
            DiskState::Slow(delay) => delay,
            _ => Time::ZERO,
        };
        let write_time = slowdown + environment.sync().0;
        let is_slow = write_time > Time::ZERO && write_time >= timeout;
        if machine.is_paused() {
            Some("it is paused")
        } else if machine.is_starting(self.now()) {
            Some("it is starting")
        } else if machine.is_halting()
            || machine.process().map(NodeView::lifecycle) != Some(Lifecycle::Running)
        {
            Some("it is shutting down")
        } else if matches!(
            machine.disk().disk_state(),
            DiskState::Full | DiskState::ReadOnly
        ) {
            Some("its disk refuses writes")
        } else if is_slow || machine.is_busy(self.now() + timeout) {
            Some("its disk takes longer than the fetch timeout")
        } else {
            None
        }
    }

    pub(in crate::run) fn is_writable_now(&self) -> bool {
        self.is_writable(&mut Reason::default())
    }

    pub(super) fn is_writable(&self, reason: &mut Reason) -> bool {
        let is_ready = self.is_ready(reason);
        let Some(leader) = self.active_process().filter(|_| is_ready) else {
            return false;
        };
        let obstacle = self.commit_obstacle(leader).or_else(|| {
            let resumed_at = self.machine(leader.id())?.resumed_at();
            if resumed_at > Time::ZERO && self.now() < resumed_at + RESUME_GRACE_PERIOD {
                return Some("it has only just resumed, and may resign");
            }
            let fetches = |voter: NodeView<'_>| {
                voter.log_end_offset() >= leader.log_start_offset()
                    && self.world.is_fetching(voter, leader)
            };
            (!self.has_majority(leader, fetches))
                .then_some("no majority of the voters is fetching its log yet")
        });
        reason.describe(|| match obstacle {
            Some(why) => format!("node {} is active, but {why}", leader.id()),
            None => format!("node {} replicates to a majority", leader.id()),
        });
        obstacle.is_none()
    }

    /// For how long `writable` has not held; `None` if it holds, or has never held.
    #[doc(hidden)]
    pub fn time_unwritable(&self) -> Option<Time> {
        Some(self.now().since(self.availability.outage_since?))
    }

    /// Whether a majority of the voters can append, and can fetch from one of them. They need not have elected it yet.
    #[doc(hidden)]
    pub fn has_working_majority(&self) -> bool {
        let controllers = self.processes().filter(|node| node.has_controller());
        let newest = || controllers.max_by_key(|node| (node.epoch(), node.log_end_offset()));
        let Some(informed) = self.leading_process().or_else(newest) else {
            return false;
        };
        let voters = informed.voters();
        let working: Vec<NodeView<'_>> = self
            .machines()
            .filter(|machine| self.append_obstacle(machine).is_none())
            .filter_map(Machine::process)
            .filter(|node| voters.is_voter(ReplicaKey::new(node.id(), node.directory_id())))
            .collect();
        working.iter().any(|leader| {
            let follows = |voter: &&NodeView<'_>| {
                voter.id() == leader.id() || self.world.can_fetch(**voter, *leader)
            };
            working.iter().filter(follows).count() > voters.len() / 2
        })
    }

    pub(super) fn check_outage(&self, bound: Count, reason: &mut Reason) -> Truth {
        const NEVER_WRITABLE: &str = "the quorum has not been writable yet";
        let Some(longest) = self.longest_outage_since_mark() else {
            reason.set(NEVER_WRITABLE);
            return Truth::Unknown(NEVER_WRITABLE);
        };
        reason.describe(|| format!("the longest time without writes is {longest}"));
        bound.matches(longest.as_micros() as i64).into()
    }

    /// Why an active controller cannot commit; `None` if it can. Followers need only be able to fetch, not be fetching now.
    pub(crate) fn commit_obstacle(&self, leader: NodeView<'_>) -> Option<&'static str> {
        if leader.role() != Role::Leader || leader.claim_epoch() != Some(leader.epoch()) {
            return Some("it no longer leads");
        }
        let machine = self.machine(leader.id())?;
        if self.now() < machine.thread_paused_until(Thread::Controller) {
            return Some("its controller thread is paused");
        }
        self.append_obstacle(machine).or_else(|| {
            (!self.has_majority(leader, |_| true))
                .then_some("no majority of the voters can replicate its log")
        })
    }

    /// Whether a majority of the voters can append. A follower must also be able to fetch from the leader, and pass `filter`.
    fn has_majority(&self, leader: NodeView<'_>, filter: impl Fn(NodeView<'_>) -> bool) -> bool {
        let follows = |voter: NodeView<'_>| {
            voter.role() == Role::Follower
                && voter.leader_and_epoch() == leader.leader_and_epoch()
                && self.world.can_fetch(voter, leader)
                && filter(voter)
        };
        let voters = leader.voters();
        let replicas = self
            .machines()
            .filter(|machine| self.append_obstacle(machine).is_none())
            .filter_map(Machine::process)
            .filter(|node| voters.is_voter(ReplicaKey::new(node.id(), node.directory_id())))
            .filter(|voter| voter.id() == leader.id() || follows(*voter));
        replicas.count() > voters.len() / 2
    }
}
