use determinism::Time;
use disk::Disk;
use releases::raft::RequestTracking;

use super::Replica;
use super::open::CLEANUP_INTERVAL_MS;
use super::poll_outcome::PollOutcome;
use super::shared::Cx;
use crate::role::State;
use crate::{MessageQueue, RaftFault};

impl Replica {
    /// Does one iteration of the raft thread: polls the role, handles at most one message, and updates the listeners.
    ///
    /// This matches `KafkaRaftClient.poll`. If an error or the end of a shutdown stops the iteration earlier, no
    /// message is taken from the queue.
    pub fn poll(
        &mut self,
        now: Time,
        disk: &mut dyn Disk,
        queue: impl MessageQueue,
    ) -> Result<(), RaftFault> {
        let cx = &mut self.begin_step(now, disk)?;
        let Some(outcome) = self.poll_role(cx)? else {
            return Ok(());
        };
        self.begin_wait(cx, now, outcome)?;
        if self.end_wait(cx, queue)? {
            // After handling a message, Kafka's thread polls again immediately.
            self.shared.schedule.due = now;
        }
        Ok(())
    }

    /// Runs the raft thread until it next blocks on its queue: handles at most one message, updates the listeners, and polls the role.
    ///
    /// The call returns early at a role change, so that the caller can observe each role and inject a fault before the role acts.
    /// It also returns after a sync that takes time, because Kafka reads the clock again before it polls the role.
    ///
    /// Call this function whenever a message waits in the queue, and without a message at [`Replica::next_poll`].
    pub fn run(
        &mut self,
        now: Time,
        disk: &mut dyn Disk,
        queue: impl MessageQueue,
    ) -> Result<(), RaftFault> {
        let cx = &mut self.begin_step(now, disk)?;
        let was_waiting = self.shared.schedule.wait.timeout_ms.is_some();
        if was_waiting {
            let role_and_epoch = (self.role(), self.epoch());
            self.end_wait(cx, queue)?;
            if (self.role(), self.epoch()) != role_and_epoch || cx.disk.has_taken_time() {
                self.shared.schedule.schedule_poll_at(now);
                return Ok(());
            }
        }
        let Some(outcome) = self.poll_role(cx)? else {
            return Ok(());
        };
        if was_waiting && matches!(outcome, PollOutcome::Change(_)) {
            self.shared.schedule.schedule_poll_at(now);
            return Ok(());
        }
        self.begin_wait(cx, now, outcome)
    }

    fn begin_step<'a>(&mut self, now: Time, disk: &'a mut dyn Disk) -> Result<Cx<'a>, RaftFault> {
        self.run_background(now, disk)?;
        let now_ms = self.shared.config.clock.millis(now);
        Ok(Cx { now_ms, disk })
    }

    /// Handles the timeouts and requests of the role; `None` if the shutdown is complete.
    fn poll_role(&mut self, cx: &mut Cx<'_>) -> Result<Option<PollOutcome>, RaftFault> {
        if self.maybe_complete_shutdown(cx.now_ms) {
            return Ok(None);
        }
        self.poll_current_state(cx).map(Some)
    }

    /// Applies the role change in `outcome`, if any, and computes how long the thread then waits for a message.
    fn begin_wait(
        &mut self,
        cx: &mut Cx<'_>,
        now: Time,
        outcome: PollOutcome,
    ) -> Result<(), RaftFault> {
        let safeguards = &self.shared.rules.safeguards;
        let keeps_spinning = matches!(outcome, PollOutcome::Spin(_));
        // `timeout_ms` is the poll timeout of Kafka's thread. `due` is the time of the next simulated poll, which skips a busy loop.
        let (timeout_ms, due) = match outcome {
            PollOutcome::Wait(timeout_ms) => (timeout_ms, deadline(now, timeout_ms)),
            PollOutcome::Spin(idle_ms)
                if safeguards.observer_ignores_expired_timer.is_present() =>
            {
                (idle_ms, deadline(now, idle_ms))
            }
            PollOutcome::Spin(idle_ms) => (0, deadline(now, idle_ms)),
            PollOutcome::Change(change) => {
                self.change_role(cx, change)?;
                (0, now)
            }
        };
        let until_next_cleanup_ms = self.maybe_clean(cx)?;
        // Kafka 3.7 blocks indefinitely after sending a request, until the network client's request timeout wakes the thread
        // (`3.7:raft/…/KafkaNetworkChannel.java`).
        let wakeup_ms = match self.shared.rules.raft.request_tracking {
            RequestTracking::PerVoter => {
                until_next_cleanup_ms.min(self.shared.config.request_timeout_ms.into())
            }
            RequestTracking::Shared => until_next_cleanup_ms,
        };
        let schedule = &mut self.shared.schedule;
        schedule.last_poll = now;
        schedule.has_synced = !keeps_spinning && cx.disk.has_taken_time();
        schedule.due = due.min(deadline(now, wakeup_ms));
        schedule.wait.timeout_ms = Some(timeout_ms.min(until_next_cleanup_ms));
        Ok(())
    }

    /// Handles at most one message and updates the listeners. Returns whether there was a message.
    fn end_wait(
        &mut self,
        cx: &mut Cx<'_>,
        mut queue: impl MessageQueue,
    ) -> Result<bool, RaftFault> {
        let wait_state = &mut self.shared.schedule.wait;
        wait_state.woken = false;
        let inbound = queue.poll(wait_state.timeout_ms.unwrap_or(0));
        let has_message = inbound.is_some();
        if let Some(inbound) = inbound {
            self.handle_inbound(cx, inbound)?;
        }
        self.poll_listeners(cx)?;
        Ok(has_message)
    }

    /// Does the work of Kafka's other threads: completes fetches whose timeout has expired, and removes `.deleted` files.
    ///
    /// [`Replica::poll`] calls this first, and [`Replica::next_poll`] includes these deadlines.
    pub fn run_background(&mut self, now: Time, disk: &mut dyn Disk) -> Result<(), RaftFault> {
        let now_ms = self.shared.config.clock.millis(now);
        self.shared.expire_fetches(now_ms);
        Ok(self.shared.log.run_deletions(disk, now_ms)?)
    }

    /// Marks a requested shutdown as complete if the replica can stop now, and returns whether it can.
    fn maybe_complete_shutdown(&mut self, now_ms: i64) -> bool {
        let shared = &self.shared;
        let can_stop_at_once = shared.shutdown.is_some()
            && (!shared.is_voter() || shared.is_only_voter() || self.has_remote_leader());
        let Some(shutdown) = &mut self.shared.shutdown else {
            return false;
        };
        let is_complete = shutdown.timer.is_expired(now_ms) || can_stop_at_once;
        shutdown.is_complete |= is_complete;
        is_complete
    }

    fn has_remote_leader(&self) -> bool {
        self.role
            .leader()
            .is_some_and(|leader| leader != self.shared.config.node_id)
    }

    /// Polls the current role. A role change is returned, but not applied.
    fn poll_current_state(&mut self, cx: &mut Cx<'_>) -> Result<PollOutcome, RaftFault> {
        let shared = &mut self.shared;
        match &mut self.role {
            State::Leader(leader) => leader.poll(shared, cx),
            State::Candidate(candidate) => candidate.poll(shared, cx),
            State::Prospective(prospective) => prospective.poll(shared, cx),
            State::Follower(follower) => follower.poll(shared, cx),
            State::Unattached(unattached) => unattached.poll(shared, cx),
            State::Resigned(resigned) => resigned.poll(shared, cx),
        }
    }

    /// Deletes old snapshots and segments if a cleanup is due. Returns the time until the next cleanup, in ms.
    fn maybe_clean(&mut self, cx: &mut Cx<'_>) -> Result<i64, RaftFault> {
        if self.shared.cleanup_timer.is_expired(cx.now_ms) {
            self.shared.log.maybe_clean(cx.disk, cx.now_ms)?;
            self.shared.cleanup_timer.reset(CLEANUP_INTERVAL_MS);
        }
        Ok(self.shared.cleanup_timer.remaining_ms(cx.now_ms))
    }
}

/// The time `ms` after `now`, at the millisecond resolution of Kafka's clock; `Time::MAX` if `ms` is `i64::MAX`.
/// A wait of 0 is rounded up to 1 ms, because polling again within the same millisecond has no effect.
fn deadline(now: Time, ms: i64) -> Time {
    match u64::try_from(ms) {
        Ok(ms) if ms < i64::MAX.unsigned_abs() => {
            Time::from_millis(now.as_millis()) + Time::from_millis(ms.max(1))
        }
        _ => Time::MAX,
    }
}
