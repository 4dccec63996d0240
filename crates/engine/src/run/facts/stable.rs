//! Evaluates `stable`: the cluster has finished reacting to the faults and requests so far.
//!
//! This is inferred from state, so it also works on real nodes. Fetches, heartbeats and no-op records do not affect it: in a
//! cluster without faults, it lasts until the next request or the next periodic election of partition leaders.

use std::cell::Cell;

use determinism::Time;
use node::{Broker, NodeView, RegistrationState};
use raft::Role;
use records::{NodeId, ReplicaKey};
use releases::raft::{AutoJoin, KRaftVersionUpgrade, PreVote, UpdateVoter};
use world::{Direction, DiskState, Machine};

use super::Reason;
use crate::run::Run;

/// What a round trip can take beyond the delay of its links: random delays, disk writes, and the linger before an append.
const ROUND_TRIP_MARGIN: Time = Time::from_millis(50);
/// Twenty fetches of an idle follower.
const PROOF_OF_A_LASTING_LEADER: Time = Time::from_secs(10);

thread_local! {
    /// The node that was pending when `stable` was last evaluated. It is checked first, so a node of another run only costs time.
    static LAST_PENDING: Cell<Option<NodeId>> = const { Cell::new(None) };
}

/// What a node has yet to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
enum Pending {
    /// It cannot append to its log, for this reason.
    #[error("{0}")]
    Append(&'static str),
    #[error("it is starting")]
    Start,
    #[error("it has not had the time to notice its fault")]
    Notice,
    #[error("its pause has not ended")]
    Resume,
    #[error("it has not given up its earlier leadership")]
    Resignation,
    #[error("it cannot reach the leader, and its elections can depose it")]
    Disruption,
    #[error("it does not follow the leader")]
    Follow,
    #[error("its controller.quorum.fetch.timeout.ms can expire before the next fetch completes")]
    Timeout,
    #[error("it has not loaded the committed records")]
    CatchUp,
    #[error("it has a request to handle")]
    Request,
    #[error("it has a change to commit")]
    Commit,
    #[error("its controller is not registered yet")]
    Registration,
    #[error("it has not joined the voters yet")]
    Join,
    #[error("it has not reported its endpoints and its kraft.version levels to the leader yet")]
    VoterUpdate,
    /// Source: `pollFollowerAsVoter` in `4.0:raft/…/KafkaRaftClient.java`.
    #[error(
        "it has not reported its new endpoints; before 4.1, it does so only if a timer expires between two fetches"
    )]
    VoterUpdateByChance,
    #[error("its broker is not unfenced")]
    Unfencing,
    #[error("its broker has a heartbeat to send to the leader")]
    Heartbeat,
    #[error("its broker has partitions to update")]
    PartitionUpdate,
    #[error("its broker is gone, and not fenced yet")]
    SessionExpiry,
}

/// Fails with `pending` unless the work is done.
fn require(is_done: bool, pending: Pending) -> Result<(), Pending> {
    if is_done { Ok(()) } else { Err(pending) }
}

fn millis(value: i32) -> Time {
    Time::from_millis(value.unsigned_abs().into())
}

/// The longest time for which an idle leader holds a follower's fetch. A no-op record ends the wait.
pub fn fetch_hold_ms(follower: NodeView<'_>, leader: NodeView<'_>) -> i32 {
    let max_wait_ms = follower.rules().max_fetch_wait_ms;
    match leader.config().server().metadata_log.max_idle_interval_ms {
        idle_ms @ 1.. => max_wait_ms.min(idle_ms),
        _ => max_wait_ms,
    }
}

fn is_voter(node: NodeView<'_>) -> bool {
    node.voters()
        .is_voter(ReplicaKey::new(node.id(), node.directory_id()))
}

/// A cluster whose active controller can commit writes.
#[derive(Clone, Copy)]
struct WritableCluster<'a> {
    run: &'a Run,
    leader: NodeView<'a>,
    /// The offset after the leader's last record that is not a no-op.
    end: i64,
}

impl Run {
    pub(super) fn is_stable(&self, reason: &mut Reason) -> bool {
        // A wait asks after every event, and one node decides the answer far more cheaply than the whole cluster.
        if !reason.is_wanted && self.is_last_node_still_pending() {
            return false;
        }
        let is_writable = self.is_writable(reason);
        let Some(leader) = self.active_process().filter(|_| is_writable) else {
            return false;
        };
        let pending = WritableCluster::new(self, leader).first_pending();
        reason.describe(|| match pending {
            Some((id, pending)) => self.describe_pending(id, pending),
            None => "no node has anything left to do".to_owned(),
        });
        reason.subject = pending.map(|(id, _)| id);
        LAST_PENDING.set(reason.subject);
        pending.is_none()
    }

    fn is_last_node_still_pending(&self) -> bool {
        let Some(machine) = LAST_PENDING.get().and_then(|id| self.machine(id)) else {
            return false;
        };
        self.active_process().is_some_and(|leader| {
            WritableCluster::new(self, leader)
                .check_machine(machine)
                .is_err()
        })
    }

    /// What a node has yet to register or report, if the controller may have refused a request only because it came before that.
    pub(in crate::run) fn pending_report(&self) -> Option<String> {
        use Pending::{Registration, Unfencing, VoterUpdate};
        let cluster = WritableCluster::new(self, self.active_process()?);
        let (id, pending) = self.unpaused_processes().find_map(|node| {
            cluster.round_trip(node)?;
            let pending = cluster.check_reports(node).err()?;
            matches!(pending, Registration | Unfencing | VoterUpdate)
                .then_some((node.id(), pending))
        })?;
        Some(self.describe_pending(id, pending))
    }

    fn describe_pending(&self, id: NodeId, pending: Pending) -> String {
        let broker = self.brokers().find(|broker| broker.id() == id);
        let refusal = broker.and_then(Broker::refusal);
        match refusal.filter(|_| pending == Pending::Unfencing) {
            Some(refusal) => format!("node {id}: the controller refuses its broker: {refusal}"),
            None => format!("node {id}: {pending}"),
        }
    }

    /// Whether a follower has new endpoints, and a release that reports them only by chance.
    #[doc(hidden)]
    pub fn has_late_voter(&self) -> bool {
        self.processes().any(|node| {
            node.rules().raft.update_voter == UpdateVoter::WhenOutOfDate
                && node.role() == Role::Follower
                && node.kraft_version() > 0
                && node.has_outdated_voter_entry()
        })
    }

    /// A running voter that can reach the leader, and does not follow it.
    pub(crate) fn stray_voter(&self) -> Option<NodeId> {
        let cluster = WritableCluster::new(self, self.active_process()?);
        let stray = self.unpaused_processes().find(|node| {
            is_voter(*node) && cluster.round_trip(*node).is_some() && !cluster.follows(*node)
        });
        stray.map(NodeView::id)
    }
}

impl<'a> WritableCluster<'a> {
    fn new(run: &'a Run, leader: NodeView<'a>) -> Self {
        let end = run.end_of_changes(leader.id());
        WritableCluster { run, leader, end }
    }

    fn first_pending(self) -> Option<(NodeId, Pending)> {
        let on = |id, result: Result<(), Pending>| Some((id, result.err()?));
        let machineless = self.run.registered_brokers().values();
        let mut machineless = machineless
            .filter(|entry| entry.is_up())
            .map(|entry| &entry.broker);
        let mut machines = self.run.machines();
        on(self.leader.id(), self.check_leader())
            .or_else(|| machines.find_map(|machine| on(machine.id(), self.check_machine(machine))))
            .or_else(|| machineless.find_map(|broker| on(broker.id(), self.check_broker(broker))))
            .or_else(|| Some((self.expiring_session()?, Pending::SessionExpiry)))
    }

    fn check_leader(self) -> Result<(), Pending> {
        let leader = self.leader;
        let has_committed = leader.kraft_version() == leader.log_kraft_version()
            && leader.high_watermark() >= Some(self.end);
        require(has_committed, Pending::Commit)?;
        // A leader that has removed itself from the voters resigns.
        require(is_voter(leader), Pending::Resignation)
    }

    fn check_machine(self, machine: &Machine) -> Result<(), Pending> {
        let (world, id) = (&self.run.world, machine.id());
        let Some(node) = machine.process() else {
            return Ok(());
        };
        require(!machine.is_starting(self.run.now()), Pending::Start)?;
        require(self.has_noticed_fault(machine, node), Pending::Notice)?;
        if machine.is_paused() {
            return require(!world.will_resume(id), Pending::Resume);
        }
        let has_paused_thread = machine.threads_paused_until() > self.run.now();
        require(!has_paused_thread, Pending::Resume)?;
        let leads = node.is_active() || node.role() == Role::Leader;
        require(id == self.leader.id() || !leads, Pending::Resignation)?;
        let Some(round_trip) = self.round_trip(node) else {
            return require(!self.can_depose_leader(node), Pending::Disruption);
        };
        if let Some(obstacle) = self.run.append_obstacle(machine) {
            return Err(Pending::Append(obstacle));
        }
        // An observer does not fetch while it asks to join.
        let is_fetching =
            id == self.leader.id() || world.is_fetching(node, self.leader) || node.waits_to_join();
        require(self.follows(node) && is_fetching, Pending::Follow)?;
        require(self.outlasts_next_fetch(node, round_trip), Pending::Timeout)?;
        require(self.has_loaded(node), Pending::CatchUp)?;
        let has_request = world.has_pending_request(id, self.leader.epoch());
        require(!has_request, Pending::Request)?;
        self.check_reports(node)
    }

    /// Whether a node that is under a fault has been so for its fetch timeout. Without that wait, the fault might affect nothing.
    fn has_noticed_fault(self, machine: &Machine, node: NodeView<'_>) -> bool {
        let (network, id, leader) = (self.run.world.network(), node.id(), self.leader.id());
        let is_impaired = |from, to| network.is_impaired(Direction { from, to });
        let can_follow = self.round_trip(node).is_some();
        let has_fault = machine.is_paused()
            || machine.disk().disk_state() != DiskState::Healthy
            || is_impaired(id, leader)
            || is_impaired(leader, id);
        if can_follow && !has_fault {
            return true;
        }
        let timeout = millis(node.config().server().quorum.fetch_timeout_ms);
        // A link that is too slow for fetches still delivers the messages that are on their way, such as a heartbeat.
        let in_flight = (self.run.world.fetch_round_trip(id, leader)).filter(|_| !can_follow);
        let notice = timeout + in_flight.unwrap_or(Time::ZERO) + ROUND_TRIP_MARGIN;
        self.run.now() >= self.run.last_fault_at + notice
    }

    /// The round-trip time of a node's fetches; `None` if an injected network fault keeps the node from following the leader. A wrong
    /// configuration is no such excuse.
    fn round_trip(self, node: NodeView<'_>) -> Option<Time> {
        if node.id() == self.leader.id() {
            return Some(Time::ZERO);
        }
        let quorum = &node.config().server().quorum;
        let timeout = millis(quorum.request_timeout_ms.min(quorum.fetch_timeout_ms));
        let round_trip = self.run.world.fetch_round_trip(node.id(), self.leader.id());
        round_trip.filter(|round_trip| *round_trip < timeout)
    }

    fn follows(self, node: NodeView<'_>) -> bool {
        node.leader_and_epoch() == self.leader.leader_and_epoch()
            && matches!(node.role(), Role::Leader | Role::Follower)
    }

    /// Whether a node that is cut off from the leader can raise the epoch of a voter that is not. Pre-vote (KIP-996) prevents that, if
    /// all voters have it.
    fn can_depose_leader(self, node: NodeView<'_>) -> bool {
        let nodes = || self.run.unpaused_processes();
        let mut voters = nodes().filter(|other| is_voter(*other));
        let reaches = |peer: NodeView<'_>| {
            let delay = (self.run.world).request_delay(node.id(), peer.id(), "vote-request");
            delay.is_some() && self.round_trip(peer).is_some()
        };
        let raises_epoch = node.epoch() > self.leader.epoch()
            || voters.any(|voter| voter.rules().raft.pre_vote == PreVote::Absent);
        is_voter(node)
            && raises_epoch
            && nodes().any(|peer| node.voters().voter(peer.id()).is_some() && reaches(peer))
    }

    /// Whether a voter's fetch timeout, or the leader's check-quorum timeout, outlasts a fetch that the leader holds as long as it can.
    fn outlasts_next_fetch(self, node: NodeView<'_>, round_trip: Time) -> bool {
        let needed = millis(fetch_hold_ms(node, self.leader)) + round_trip + ROUND_TRIP_MARGIN;
        let timeout_ms = node.config().server().quorum.fetch_timeout_ms;
        // With pre-vote, a timeout that keeps expiring need not depose the leader. Only time tells whether it does.
        if millis(timeout_ms) <= needed
            && self.run.time_since_election() >= PROOF_OF_A_LASTING_LEADER
        {
            return true;
        }
        // The timers of a real node cannot be inspected.
        let remaining_ms = node.model().map_or(Some(timeout_ms.into()), |node| {
            node.replica().time_until_timeout_ms(self.run.now())
        });
        let needed_ms = needed.as_micros() / 1_000;
        !is_voter(node) || node.voters().len() == 1 || remaining_ms > Some(needed_ms as i64)
    }

    fn has_loaded(self, node: NodeView<'_>) -> bool {
        let has_loaded = node.loader().is_none_or(|loader| {
            !loader.is_catching_up
                && loader.leader == self.leader.leader_and_epoch()
                && loader.offset + 1 >= self.end
        });
        has_loaded
            && node.high_watermark() >= Some(self.end)
            && (node.newest_image().hash() == node.image().hash()
                || self.run.has_diverged_image(node))
    }

    fn check_reports(self, node: NodeView<'_>) -> Result<(), Pending> {
        let is_registered = node.registration_state() == RegistrationState::Settled
            || self.run.stays_unregistered(node);
        require(is_registered, Pending::Registration)?;
        require(!self.will_join(node), Pending::Join)?;
        let update = match node.rules().raft.update_voter {
            UpdateVoter::WhenOutOfDate => Pending::VoterUpdateByChance,
            UpdateVoter::AlsoToEveryLeader => Pending::VoterUpdate,
        };
        require(self.has_updated_leader(node), update)?;
        node.broker()
            .map_or(Ok(()), |broker| self.check_broker(broker))
    }

    /// Whether auto-join will change the voters. An older leader cannot add the node, but it can remove the node's previous directory.
    fn will_join(self, node: NodeView<'_>) -> bool {
        let is_possible = self.leader.rules().raft.auto_join == AutoJoin::Configurable
            || self.leader.voters().voter(node.id()).is_some();
        node.has_controller()
            && node.waits_to_join()
            && self.leader.kraft_version() > 0
            && is_possible
    }

    fn has_updated_leader(self, node: NodeView<'_>) -> bool {
        let leader = self.leader;
        if node.id() == leader.id() || !is_voter(node) {
            return true;
        }
        if leader.kraft_version() > 0 {
            return !node.has_outdated_voter_entry();
        }
        node.rules().raft.update_voter == UpdateVoter::WhenOutOfDate
            || leader.rules().raft.kraft_version_upgrade != KRaftVersionUpgrade::Online
            || self.run.world.has_updated_leader(node.id(), leader.epoch())
    }

    fn check_broker(self, broker: &Broker) -> Result<(), Pending> {
        require(self.run.why_fenced(broker).is_none(), Pending::Unfencing)?;
        let world = &self.run.world;
        let round_trip = world.fetch_round_trip(broker.id(), self.leader.id());
        let period = broker.heartbeat_interval() + round_trip.unwrap_or(Time::ZERO);
        let is_recent = |(controller, at): (NodeId, Time)| {
            // A response waits for the pending commit. A late heartbeat can be a lost one only if it was due before a fault.
            let delay = if at + broker.heartbeat_interval() > self.run.last_fault_at {
                period
            } else {
                Time::ZERO
            };
            let limit = at + period + delay + ROUND_TRIP_MARGIN;
            controller == self.leader.id() && self.run.now() <= limit
        };
        let has_session = broker.last_heartbeat().is_some_and(is_recent);
        require(has_session, Pending::Heartbeat)?;
        require(broker.is_settled(), Pending::PartitionUpdate)
    }

    /// An unfenced broker whose heartbeats do not reach the leader.
    fn expiring_session(self) -> Option<NodeId> {
        let (run, leader) = (self.run, self.leader);
        // The model lets sessions expire only in a cluster with broker nodes.
        if run.spec.brokers.is_empty() {
            return None;
        }
        let sends_heartbeats = |id| {
            let Some(machine) = run.machine(id) else {
                return run.brokers().any(|broker| broker.id() == id);
            };
            let knows_leader =
                |node: NodeView<'_>| node.broker().is_some() && node.leader() == Some(leader.id());
            let delay = (run.world).request_delay(id, leader.id(), "controller-request");
            machine.process().is_some_and(knows_leader) && !machine.is_paused() && delay.is_some()
        };
        let brokers = leader.image().cluster().brokers();
        let mut unfenced = brokers
            .filter(|broker| !broker.fenced)
            .map(|broker| NodeId(broker.broker_id));
        unfenced.find(|id| !sends_heartbeats(*id))
    }
}
