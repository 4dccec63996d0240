//! [`Replica`]: one replica, and its reaction to messages and time. There is one file for each kind of message.
//!
//! A replica consists of its role and of `Shared`, the state that every role needs. Each entry point matches on the role once.
//! Role-specific code is in methods of the role type, such as `Leader`, which take `Shared` as an argument. A role cannot
//! replace itself: it returns a `RoleChange`, which [`Replica`] applies.

mod append;
mod describe;
mod fetch;
mod fetch_snapshot;
mod inbound;
mod listeners;
mod mutants;
mod open;
mod poll;
mod poll_follower;
mod poll_leader;
mod poll_outcome;
mod poll_roles;
mod quorum_epoch;
mod request_context;
mod response;
mod role_changes;
mod send;
mod shared;
mod snapshot;
mod update_voter;
mod upgrade;
mod vote;
mod voter_changes;
mod waiting_fetch;

use std::sync::Arc;

use determinism::{Draws, Time};
use disk::Disk;
use listener::LeaderAndEpoch;
use raft_log::log::MetadataLog;
use records::{NodeId, ReplicaKey};
pub use shared::WaitState;
pub(crate) use shared::{Cx, Shared};
pub use snapshot::CreateSnapshotError;

use crate::message::{ApiVersionsResponse, Outbound};
use crate::role::State;
use crate::shutdown::Shutdown;
use crate::timer::Timer;
use crate::{RaftConfig, RaftFault, Role, VoterSet, WallClock};

/// One replica of the metadata partition. It does not access the clock or the network.
///
/// The caller provides time, the disk and the transport, and calls four groups of methods:
///
/// * **Drive the replica.** Call [`Replica::open`] once. Then call [`Replica::poll`] whenever a message arrives, and
///   at the latest at [`Replica::next_poll`]. One call does one iteration of Kafka's raft thread. It first does the
///   due work of the role (timeouts and requests), then handles at most one message, and then updates the listeners.
///   An error terminates the process, and the caller must drop the value.
/// * **Take its output.** After every call that may change something, call [`Replica::poll_message`] until it returns
///   `None`, and [`Replica::poll_listener`] until it returns `None` for every listener. Messages can be sent
///   immediately, because the state that they depend on is already synced.
/// * **Submit operations.** Listeners call [`listener::RaftClient`] during their own work. Other operations are
///   [`Replica::create_snapshot`] and [`Replica::shutdown`]. These methods never send a message themselves, but they
///   make the next poll due.
/// * **Inspect it.** Getters change nothing.
///
/// The type is `Clone`. A clone, together with a clone of the disk, behaves exactly like the original.
///
/// Source: `4.4:raft/…/KafkaRaftClient.java`, and the same file on Kafka's other release branches.
#[derive(Clone, Debug)]
pub struct Replica {
    pub(crate) role: State,
    pub(crate) shared: Shared,
}

impl Replica {
    /// Whether this replica is a voter of the newest voter set, committed or not.
    pub fn is_voter(&self) -> bool {
        self.shared.is_voter()
    }

    /// The next message to send; `None` if there is none.
    pub fn poll_message(&mut self) -> Option<Outbound> {
        self.shared.outbox.pop_front()
    }

    /// The response to `API_VERSIONS`. A real server answers this request without the raft thread.
    pub fn api_versions_response(&self) -> ApiVersionsResponse {
        self.shared.api_versions_response()
    }

    pub fn config(&self) -> &RaftConfig {
        &self.shared.config
    }

    pub fn id(&self) -> NodeId {
        self.shared.config.node_id
    }

    pub fn role(&self) -> Role {
        self.role.role()
    }

    pub fn epoch(&self) -> i32 {
        self.role.epoch()
    }

    /// The leader of the epoch, if it is known.
    pub fn leader(&self) -> Option<NodeId> {
        self.role.leader()
    }

    pub fn leader_and_epoch(&self) -> LeaderAndEpoch {
        self.role.leader_and_epoch()
    }

    /// The replica that received this replica's vote in the epoch, if the current role tracks it.
    pub fn voted_key(&self) -> Option<ReplicaKey> {
        self.role.voted_key()
    }

    /// The high watermark; `None` if it is unknown in the current role.
    pub fn high_watermark(&self) -> Option<i64> {
        self.role.high_watermark()
    }

    /// The last snapshot that this replica has fetched from a leader.
    pub fn fetched_snapshot(&self) -> Option<records::OffsetAndEpoch> {
        self.shared.fetched_snapshot
    }

    pub fn log_end_offset(&self) -> i64 {
        self.shared.log.end_offset()
    }

    pub fn log(&self) -> &MetadataLog {
        &self.shared.log
    }

    /// The newest voter set, committed or not.
    pub fn voters(&self) -> &VoterSet {
        self.shared.voters()
    }

    /// The newest kraft.version of the log, committed or not.
    pub fn log_kraft_version(&self) -> i16 {
        self.shared.partition.last_kraft_version()
    }

    /// Offset of the record with the newest voter set; `None` for static voters.
    pub fn voters_offset(&self) -> Option<i64> {
        self.shared
            .partition
            .last_voter_set_entry()
            .map(|(offset, _)| offset)
    }

    /// The source of random numbers, so that the caller can override or inspect them.
    pub fn draws_mut(&mut self) -> &mut Draws {
        &mut self.shared.draws
    }

    /// Sets the wall clock. As in Kafka, raft's timeouts follow it: a jump forward expires them, and a jump back extends them.
    /// The fetch purgatory and file deletions use the monotonic clock in Kafka, so their deadlines are shifted by the jump.
    pub fn set_clock(&mut self, now: Time, clock: WallClock) {
        let config = Arc::make_mut(&mut self.shared.config);
        let jump_ms = clock.millis(now).saturating_sub(config.clock.millis(now));
        let safeguards = &self.shared.rules.safeguards;
        if jump_ms < 0 && safeguards.raft_time_is_monotonic.is_present() {
            // With this safeguard raft's clock never goes back, so ignore the backward jump and apply only the new drift.
            config.clock = clock.shifted_by(jump_ms.saturating_neg());
            return;
        }
        config.clock = clock;
        self.shared.waiting_fetches.shift_deadlines(jump_ms);
        self.shared.log.shift_deletion_deadlines(jump_ms);
    }

    /// Whether [`Replica::poll`] must still be called. It is false after a shutdown.
    pub fn is_running(&self) -> bool {
        self.shared
            .shutdown
            .is_none_or(|shutdown| !shutdown.is_complete)
    }

    /// Begins a graceful shutdown. A leader resigns, and stops when another leader is known or after `timeout_ms`.
    pub fn shutdown(&mut self, now: Time, timeout_ms: i64) {
        let timer = Timer::new(self.shared.config.clock.millis(now), timeout_ms);
        self.shared.shutdown = Some(Shutdown {
            timer,
            is_complete: false,
        });
        self.shared.wakeup();
    }

    /// Flushes and closes the log. For a clean stop, call this after the shutdown is complete.
    pub fn close(&mut self, disk: &mut dyn Disk) -> Result<(), RaftFault> {
        self.shared.log.flush(disk)?;
        Ok(self.shared.log.close(disk)?)
    }

    /// The time at which [`Replica::poll`] must be called, even without a message.
    pub fn next_poll(&self) -> Time {
        if !self.is_running() {
            return Time::MAX;
        }
        let schedule = &self.shared.schedule;
        let role_deadline = if schedule.wait.woken {
            schedule.last_poll
        } else {
            schedule.due
        };
        let fetch_deadline_ms = self.shared.waiting_fetches.next_deadline_ms();
        let background_ms = [fetch_deadline_ms, self.shared.log.next_deletion_ms()]
            .into_iter()
            .flatten()
            .min();
        let clock = self.shared.config.clock;
        role_deadline.min(background_ms.map_or(Time::MAX, |ms| clock.time_of(ms)))
    }

    /// Whether Kafka's raft thread would busy-loop in this state. The simulator skips those iterations.
    pub fn is_spinning(&self) -> bool {
        let schedule = &self.shared.schedule;
        // A zero timeout with a later due time comes from `PollOutcome::Spin`, or from a `PollOutcome::Wait(0)` rounded up to 1 ms.
        schedule.wait.timeout_ms == Some(0)
            && schedule.due > schedule.last_poll
            && !schedule.has_synced
            && self.is_running()
    }

    /// The time in ms until a follower's fetch timeout or a leader's check-quorum timeout expires; `None` in any other role.
    pub fn time_until_timeout_ms(&self, now: Time) -> Option<i64> {
        let now_ms = self.shared.config.clock.millis(now);
        match &self.role {
            State::Follower(follower) => Some({ follower.fetch_timer }.remaining_ms(now_ms)),
            State::Leader(leader) => Some(leader.peek_check_quorum_ms(now_ms)),
            _ => None,
        }
    }

    /// Whether the fetch purgatory holds a request.
    pub fn has_waiting_fetch(&self) -> bool {
        self.shared.waiting_fetches.next_deadline_ms().is_some()
    }

    /// The poll timeout and the wakeup flag of the raft thread.
    pub fn wait_state(&self) -> WaitState {
        self.shared.schedule.wait
    }
}
