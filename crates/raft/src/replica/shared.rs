use std::collections::VecDeque;
use std::sync::Arc;

use determinism::Time;
use disk::Disk;
use listener::Dispatcher;
use raft_log::log::MetadataLog;
use records::{OffsetAndEpoch, ReplicaKey};
use releases::Rules;

use super::request_context::RequestContext;
use super::waiting_fetch::WaitingFetch;
use crate::accumulator::CompletedBatch;
use crate::buffer_pool::BufferPool;
use crate::message::{ApiVersionsResponse, Errors, NodeEndpoint, Outbound, Response};
use crate::partition_state::PartitionState;
use crate::purgatory::Purgatory;
use crate::request_manager::RequestManager;
use crate::role::EpochState;
use crate::shutdown::Shutdown;
use crate::timer::Timer;
use crate::{Draws, RaftConfig, RaftFault, VoterNode, VoterSet};

/// The state that a replica has in every role.
#[derive(Clone, Debug)]
pub(crate) struct Shared {
    pub(crate) config: Arc<RaftConfig>,
    /// The behaviour of the simulated Kafka release, including its `safeguards`: the bug fixes that it has.
    pub(crate) rules: Arc<Rules>,
    /// The source of random numbers.
    pub(crate) draws: Draws,
    pub(crate) log: MetadataLog,
    pub(crate) partition: PartitionState,
    pub(super) requests: RequestManager,
    pub(super) waiting_fetches: Purgatory<WaitingFetch>,
    /// Appended batches that are not committed yet. After the commit, they are delivered to listeners from memory.
    pub(super) uncommitted: Purgatory<CompletedBatch>,
    pub(super) buffers: BufferPool,
    pub(super) listeners: Vec<Dispatcher>,
    /// Number of listeners that receive events. Newly registered listeners are activated at the end of the next poll.
    pub(super) active_listener_count: usize,
    pub(super) shutdown: Option<Shutdown>,
    pub(super) cleanup_timer: Timer,
    pub(super) outbox: VecDeque<Outbound>,
    pub(super) next_correlation_id: i32,
    pub(super) part_file_count: u64,
    /// The last snapshot that was fetched from a leader and replaced the log.
    pub(super) fetched_snapshot: Option<OffsetAndEpoch>,
    pub(super) schedule: PollSchedule,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct PollSchedule {
    pub(super) wait: WaitState,
    pub(super) last_poll: Time,
    /// When the next poll is due, unless an event wakes the replica earlier.
    pub(super) due: Time,
    /// Whether the last poll has waited for the disk, and no busy loop follows it.
    pub(super) has_synced: bool,
}

impl PollSchedule {
    /// Schedules the next poll of the role at `now`, without waiting for a message.
    pub(super) fn schedule_poll_at(&mut self, now: Time) {
        self.wait.timeout_ms = None;
        (self.last_poll, self.due) = (now, now);
    }
}

/// The wait state of Kafka's raft thread between two polls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WaitState {
    /// An event has happened that the next poll should handle immediately.
    pub woken: bool,
    /// How long the last poll would have waited for a message, in ms. `i64::MAX` means forever, and `None` that the
    /// thread has not begun to wait.
    pub timeout_ms: Option<i64>,
}

/// The context passed to request handlers and polls: the wall-clock time and the disk.
pub(crate) struct Cx<'a> {
    pub(crate) now_ms: i64,
    pub(crate) disk: &'a mut dyn Disk,
}

impl Shared {
    pub(crate) fn local_key(&self) -> ReplicaKey {
        ReplicaKey::new(self.config.node_id, self.config.directory_id)
    }

    pub(crate) fn local_voter_node(&self) -> VoterNode {
        VoterNode {
            voter_key: self.local_key(),
            listeners: self.config.local_listeners.clone(),
            supported_kraft_version: self.config.supported_kraft_version,
        }
    }

    /// The newest voter set, committed or not.
    pub(crate) fn voters(&self) -> &VoterSet {
        self.partition.last_voter_set()
    }

    pub(crate) fn is_voter(&self) -> bool {
        self.voters().is_voter(self.local_key())
    }

    pub(super) fn is_only_voter(&self) -> bool {
        self.voters().is_only_voter(self.local_key())
    }

    pub(crate) fn end_of_log(&self) -> Result<OffsetAndEpoch, RaftFault> {
        Ok(self.log.end()?)
    }

    /// A random timeout between the configured election timeout (inclusive) and twice that (exclusive).
    pub(crate) fn random_election_timeout_ms(&mut self) -> i64 {
        let timeout_ms = self.config.election_timeout_ms;
        if timeout_ms == 0 {
            return 0;
        }
        i64::from(timeout_ms) + i64::from(self.draws.next_int(timeout_ms))
    }

    pub(super) fn wakeup(&mut self) {
        self.schedule.wait.woken = true;
    }

    /// The time until the shutdown times out, in ms; `None` if there is no shutdown.
    pub(super) fn shutdown_remaining_ms(&mut self, now_ms: i64) -> Option<i64> {
        self.shutdown
            .as_mut()
            .map(|shutdown| shutdown.timer.remaining_ms(now_ms))
    }

    /// The number in the name of the next `.part` file (a snapshot that is being written). Kafka uses a random number.
    pub(super) fn next_part_number(&mut self) -> u64 {
        self.part_file_count += 1;
        self.part_file_count
    }

    pub(super) fn send_response(&mut self, token: u64, response: Response) {
        self.outbox.push_back(Outbound::Reply { token, response });
    }

    pub(super) fn api_versions_response(&self) -> ApiVersionsResponse {
        let kraft_version = Some(self.config.supported_kraft_version);
        ApiVersionsResponse {
            error_code: Errors::NONE,
            kraft_version,
        }
    }
}

pub(super) fn leader_id_or_sentinel(state: &dyn EpochState) -> i32 {
    state.leader().map_or(-1, |leader| leader.0)
}

/// The leader's endpoint for a response; `None` if it is unknown, or if the request's API version is below `since_version`.
pub(super) fn leader_endpoint(
    state: &dyn EpochState,
    context: &RequestContext,
    since_version: i16,
) -> Option<NodeEndpoint> {
    let leader = state
        .leader()
        .filter(|_| context.api_version >= since_version)?;
    let endpoints = state.leader_endpoints();
    let address = endpoints.address(&context.listener_name)?.clone();
    Some(NodeEndpoint {
        node_id: leader.0,
        address,
    })
}
