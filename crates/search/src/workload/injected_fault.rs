//! Generates the scenario actions that begin and end one random fault.

use config::ProcessRole;
use determinism::{Rng, Time};
use disk::Operation;
use engine::run::Run;
use records::NodeId;
use releases::raft::VoterRecords;
use scenario::Action;
use scenario::action::{
    ClockChange, DiskPoint, LinkEnds, MachineAction, MessageFault, MessageKind, MessageRange,
    NetworkAction, Nodes, PausedThread, PowerLoss, ProcessAction,
};
use world::{DiskState, Machine};

use crate::workload::fault::Fault;
use crate::workload::faults::{FaultContract, Faults};
use crate::workload::{Draw, isolate, link, selector};

/// A random crash happens within this number of disk operations. The first start of a node performs about forty.
const MAX_DISK_OPS: u64 = 60;
/// Backward jumps are short, because they postpone every pending Raft timeout by the size of the jump.
const MAX_BACKWARD_JUMP_MS: u64 = 5_000;
const MAX_FORWARD_JUMP_MS: u64 = 60_000;

/// Where a fault hits, for a caller that chooses this and the moment itself.
#[derive(Clone, Copy, Debug)]
pub struct Placement {
    pub node: NodeId,
    /// The other end of a link that is hit; `None` if the node is alone.
    pub peer: Option<NodeId>,
    /// The operation at which a disk fault fires, counted from 1.
    pub disk_operation: u32,
    pub length: Time,
}

/// The parameters of any fault: its target node `id`, the `others`, a random `other` among them, and some random numbers.
struct FaultParams {
    id: NodeId,
    others: Vec<NodeId>,
    other: Option<NodeId>,
    length: Time,
    /// A random number below 6. It selects a clock jump or a drift, or is the number of messages that pass before a message fault.
    variant: u64,
    /// A random number below [`MAX_DISK_OPS`], from which counts and durations are derived.
    magnitude: u64,
    disk_operation: u32,
    coin_flip: bool,
    is_up: bool,
    /// Whether a host name may resolve to the wrong node. Before 3.9, a misrouted vote request could make one vote count twice.
    may_misroute: bool,
    risk: UnsyncedRisk,
}

/// What can happen to the data that a node has not synced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum UnsyncedRisk {
    /// The node can lose power, but its process alone never crashes between an append and its sync.
    PowerLoss,
    /// The process can crash between an append and its sync, but power never fails.
    Crash,
    Both,
}

/// `(start actions, end actions)` of a fault.
pub type FaultActions = (Vec<Action>, Vec<Action>);

impl Faults {
    /// Generates a random fault for node `id`, and its length; `None` if the chosen kind is not possible now.
    pub(crate) fn random_fault(
        &mut self,
        run: &Run,
        ids: &[NodeId],
        id: NodeId,
    ) -> Option<(FaultActions, Time)> {
        let kind = self.rng.pick(&self.kinds).copied()?;
        let risk = match self.contract {
            FaultContract::Outside => UnsyncedRisk::Both,
            FaultContract::Within if self.lossy_nodes.contains(&id) => UnsyncedRisk::PowerLoss,
            FaultContract::Within => UnsyncedRisk::Crash,
        };
        let params = FaultParams::random(run, ids, id, risk, &mut self.rng);
        Some((params.actions(kind, run, &mut self.rng)?, params.length))
    }
}

impl Placement {
    /// The actions that begin and end a fault here; `None` if it is impossible. The caller keeps it within the fault model.
    pub fn actions(self, kind: Fault, run: &Run, rng: &mut Rng) -> Option<FaultActions> {
        if kind == Fault::ThreadPause {
            let (node, thread) = (Nodes::single(self.node), random_thread(run, self.node, rng));
            let pause = ProcessAction::PauseThread(node, thread, self.length);
            return Some(one_shot(pause));
        }
        let ids: Vec<NodeId> = run.world().machines().map(Machine::id).collect();
        let random = FaultParams::random(run, &ids, self.node, UnsyncedRisk::Both, rng);
        let params = FaultParams {
            other: self.peer,
            length: self.length,
            disk_operation: self.disk_operation,
            coin_flip: random.coin_flip || kind == Fault::PowerLoss,
            // A clock jumps, and few messages pass first, because a single fault has little time to show an effect.
            variant: random.variant / 2,
            // The fault lies in the future, in which the node may run, and the releases may be others.
            is_up: true,
            may_misroute: false,
            ..random
        };
        params.actions(kind, run, rng)
    }
}

fn random_thread(run: &Run, id: NodeId, rng: &mut Rng) -> PausedThread {
    if rng.chance(1, 2) && run.has_role(id, ProcessRole::Controller) {
        PausedThread::Controller
    } else {
        PausedThread::Loader
    }
}

/// Stalls one thread of a node; `None` if the node is down. The longer pauses outlast several elections.
pub fn random_thread_pause(run: &Run, id: NodeId, rng: &mut Rng) -> Option<ProcessAction> {
    let thread = random_thread(run, id, rng);
    let longest_ms = if rng.chance(1, 2) { 3_000 } else { 20_000 };
    let length = rng.millis(100..longest_ms);
    run.is_up(id)
        .then(|| ProcessAction::PauseThread(Nodes::single(id), thread, length))
}

impl FaultParams {
    fn random(run: &Run, ids: &[NodeId], id: NodeId, risk: UnsyncedRisk, rng: &mut Rng) -> Self {
        let others: Vec<NodeId> = ids.iter().copied().filter(|other| *other != id).collect();
        let other = rng.pick(&others).copied();
        let length = rng.millis(100..6_000);
        let (variant, magnitude) = (rng.below(6), rng.below(MAX_DISK_OPS));
        let has_voter_records =
            |machine: &Machine| machine.rules().raft.voter_records != VoterRecords::Unsupported;
        FaultParams {
            id,
            others,
            other,
            length,
            variant,
            magnitude,
            disk_operation: 1 + magnitude as u32,
            coin_flip: rng.chance(1, 2),
            is_up: run.is_up(id),
            may_misroute: run.world().machines().all(has_voter_records),
            risk,
        }
    }

    fn actions(&self, kind: Fault, run: &Run, rng: &mut Rng) -> Option<FaultActions> {
        match kind {
            Fault::Kill
            | Fault::Crash
            | Fault::PowerLoss
            | Fault::DiskError
            | Fault::ReadError
            | Fault::Stop
            | Fault::EarlyStop
            | Fault::Pause
            | Fault::LongPause => self.process_fault(kind, rng).map(one_shot),
            Fault::ThreadPause => random_thread_pause(run, self.id, rng).map(one_shot),
            Fault::ClockSkew => self.clock_fault(run.world().machine(self.id)?, run.now(), rng),
            Fault::FullDisk | Fault::SlowDisk => self.disk_fault(kind),
            Fault::Cut
            | Fault::Partition
            | Fault::SlowLink
            | Fault::PacketLoss
            | Fault::BrokenConnections
            | Fault::LowBandwidth
            | Fault::DnsError => self.network_fault(kind, rng),
            Fault::Drop | Fault::TargetedMessages | Fault::OvertakenRequests => {
                self.message_fault(kind, rng).map(one_shot)
            }
            // It has no fixed target: see `Faults::isolating_leaders`.
            Fault::LeaderIsolation => None,
        }
    }

    fn process_fault(&self, kind: Fault, rng: &mut Rng) -> Option<ProcessAction> {
        let node = Nodes::single(self.id);
        let point = |what| DiskPoint {
            what,
            nth: self.disk_operation,
        };
        let action = match kind {
            Fault::Kill if self.is_up => ProcessAction::Crash(node),
            Fault::Crash if self.risk != UnsyncedRisk::PowerLoss => {
                ProcessAction::CrashAt(node, point(None))
            }
            // This may also happen between an append and its sync: whatever survives a power loss is durable.
            Fault::PowerLoss if self.risk != UnsyncedRisk::Crash => {
                let at = self.coin_flip.then_some(point(None));
                let torn = rng.chance(3, 4).then(|| rng.below(1_000_000));
                ProcessAction::LoseUnsynced(node, PowerLoss { at, torn })
            }
            Fault::DiskError if self.risk != UnsyncedRisk::PowerLoss => {
                ProcessAction::FailAt(node, point(None))
            }
            Fault::ReadError => {
                let read = (Operation::Read, "*".to_owned());
                ProcessAction::FailAt(node, point(Some(read)))
            }
            Fault::Stop if self.is_up => ProcessAction::Stop(node, None),
            Fault::EarlyStop if self.is_up => {
                let limit = Time::from_millis(1 << (self.magnitude % 12));
                ProcessAction::Stop(node, Some(limit))
            }
            Fault::Pause if self.is_up => ProcessAction::Pause(node, Some(self.length)),
            Fault::LongPause if self.is_up => {
                let length = Time::from_secs(60 + 3 * self.magnitude);
                ProcessAction::Pause(node, Some(length))
            }
            _ => return None,
        };
        Some(action)
    }

    /// Makes the disk slow, full or read-only. With [`UnsyncedRisk::PowerLoss`] only slow: a failed append leaves unsynced batches.
    fn disk_fault(&self, kind: Fault) -> Option<FaultActions> {
        let disk = |state| MachineAction::Disk(Nodes::single(self.id), state);
        let state = match kind {
            Fault::SlowDisk => DiskState::Slow(Time::from_millis(1 + self.magnitude)),
            _ if self.risk == UnsyncedRisk::PowerLoss => return None,
            _ if self.coin_flip => DiskState::Full,
            _ => DiskState::ReadOnly,
        };
        Some(lasting(disk(state), disk(DiskState::Healthy)))
    }

    /// Makes the clock jump or drift. Returns `None` instead of setting back a clock that is still behind, which would delay recovery.
    fn clock_fault(&self, machine: &Machine, now: Time, rng: &mut Rng) -> Option<FaultActions> {
        let clock = |change| MachineAction::Clock(Nodes::single(self.id), change);
        let jump = |max_ms| Time::from_millis(1 + self.magnitude * max_ms / MAX_DISK_OPS);
        let drift = rng.millis(1..51);
        let drifting = |change| lasting(clock(change), clock(ClockChange::Steady));
        Some(match (self.variant, self.coin_flip) {
            (0..3, true) if machine.clock_behind_until() > now => return None,
            (0..3, true) => one_shot(clock(ClockChange::Back(jump(MAX_BACKWARD_JUMP_MS)))),
            (0..3, false) => one_shot(clock(ClockChange::Forward(jump(MAX_FORWARD_JUMP_MS)))),
            (_, true) => drifting(ClockChange::Gains(drift)),
            (_, false) => drifting(ClockChange::Loses(drift)),
        })
    }

    /// `Cut` partitions a link, `HealLink` restores it, and `Break` closes its connections.
    fn network_fault(&self, kind: Fault, rng: &mut Rng) -> Option<FaultActions> {
        let (id, other) = (self.id, self.other?);
        let (target, peer) = (|| selector(id), || selector(other));
        let both_directions = |action: &dyn Fn(LinkEnds) -> NetworkAction| {
            let directions = [link(id, other), link(other, id)];
            let restore = NetworkAction::HealLink(target(), peer());
            let start_actions = directions.map(|direction| Action::from(action(direction)));
            (start_actions.to_vec(), vec![restore.into()])
        };
        let actions = match kind {
            Fault::BrokenConnections => one_shot(NetworkAction::Break(target(), peer())),
            Fault::Cut if self.coin_flip => (
                vec![NetworkAction::CutOneWay(link(id, other)).into()],
                vec![NetworkAction::HealOneWay(link(id, other)).into()],
            ),
            Fault::Cut => (
                vec![NetworkAction::Cut(target(), peer()).into()],
                vec![NetworkAction::HealLink(target(), peer()).into()],
            ),
            Fault::Partition => {
                let restore = |other: &NodeId| NetworkAction::HealLink(target(), selector(*other));
                let restores = self.others.iter().map(restore).map(Action::from);
                (vec![isolate(id).into()], restores.collect())
            }
            Fault::DnsError => {
                let resolve = |to| NetworkAction::Resolve {
                    name: peer(),
                    to,
                    on: Some(Nodes::single(id)),
                    spares_itself: false,
                };
                let wrong_node = rng.pick(&self.others).copied().map(selector);
                let wrong_node = wrong_node.filter(|wrong_node| {
                    self.coin_flip && self.may_misroute && *wrong_node != peer()
                });
                lasting(resolve(wrong_node), resolve(Some(peer())))
            }
            Fault::PacketLoss => {
                let loss = |parts_per_million| {
                    let on_link = move |other: &NodeId| NetworkAction::Loss {
                        parts_per_million,
                        link: Some(link(id, *other)),
                        is_one_way: false,
                    };
                    self.others.iter().map(on_link).map(Action::from).collect()
                };
                (loss(20_000 << (self.magnitude % 6)), loss(0))
            }
            Fault::SlowLink => {
                let delay = Time::from_millis(50 * (1 + self.magnitude));
                both_directions(&|direction| NetworkAction::Delay(direction, delay))
            }
            Fault::LowBandwidth => {
                let bytes_per_second = 500 << (self.magnitude % 8);
                both_directions(&|direction| NetworkAction::Limit(direction, bytes_per_second))
            }
            _ => return None,
        };
        Some(actions)
    }

    /// Drops or delays the next few messages on a link. A stranded message arrives late, after its connection has closed.
    fn message_fault(&self, fault: Fault, rng: &mut Rng) -> Option<NetworkAction> {
        let (id, other) = (self.id, self.other?);
        let (kind, count) = match fault {
            Fault::Drop => (MessageKind::Any, 1 + self.magnitude as u32 % 8),
            _ => (rng.choose(&TARGETED_KINDS), 1 + self.magnitude as u32 % 3),
        };
        let fate = match fault {
            Fault::OvertakenRequests => MessageFault::Stranded(self.length),
            Fault::TargetedMessages if !rng.chance(1, 2) => MessageFault::Delayed(self.length),
            _ => MessageFault::Dropped,
        };
        let direction = if self.coin_flip {
            link(other, id)
        } else {
            link(id, other)
        };
        Some(NetworkAction::Single {
            fate,
            kind,
            link: Some(direction),
            which: MessageRange::Next {
                count,
                after: self.variant as u32,
            },
        })
    }
}

const TARGETED_KINDS: [MessageKind; 12] = [
    MessageKind::VoteRequest,
    MessageKind::VoteResponse,
    MessageKind::BeginQuorumEpochRequest,
    MessageKind::BeginQuorumEpochResponse,
    MessageKind::EndQuorumEpochRequest,
    MessageKind::FetchRequest,
    MessageKind::FetchResponse,
    MessageKind::DataFetchResponse,
    MessageKind::FetchSnapshotRequest,
    MessageKind::FetchSnapshotResponse,
    MessageKind::ControllerRegistrationRequest,
    MessageKind::ControllerRegistrationResponse,
];

fn lasting<A: Into<Action>>(start: A, end: A) -> FaultActions {
    (vec![start.into()], vec![end.into()])
}

fn one_shot(action: impl Into<Action>) -> FaultActions {
    (vec![action.into()], Vec::new())
}
