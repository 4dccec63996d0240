//! Counts what faults have done, so that a caller can tell whether its fault has fired.

use engine::observer::JournalEvent;
use engine::run::Run;
use records::NodeId;
use scenario::Action;
use scenario::action::{MachineAction, NetworkAction, NodeSelector, Nodes, ProcessAction};
use world::{Direction, Machine};

use crate::workload::fault::Fault;

/// The effects of scheduled faults for which the world has no counter.
#[derive(Clone, Debug, Default)]
pub struct FaultEffects {
    hits: u64,
    /// The links that are slow or narrow, each with the messages that had passed before.
    slowed_links: Vec<(Direction, u64)>,
}

impl FaultEffects {
    /// Notes an action just before it is performed.
    pub(crate) fn note(&mut self, run: &Run, action: &Action) {
        let is_up = |selector: NodeSelector| run.select(selector).iter().any(|id| run.is_up(*id));
        let is_any_up = |nodes: &Nodes| nodes.0.iter().any(|selector| is_up(selector.value));
        let passed = |link| run.world().network().traffic(link).passed;
        let is_hit = match action {
            Action::Process(
                ProcessAction::Crash(nodes)
                | ProcessAction::Stop(nodes, _)
                | ProcessAction::Pause(nodes, _)
                | ProcessAction::PauseThread(nodes, ..),
            )
            | Action::Machine(MachineAction::Clock(nodes, _)) => is_any_up(nodes),
            Action::Network(NetworkAction::Break(one, other)) => {
                is_up(one.value) && is_up(other.value)
            }
            Action::Network(NetworkAction::Delay(ends, _) | NetworkAction::Limit(ends, _)) => {
                if let (NodeSelector::Number(from), NodeSelector::Number(to)) =
                    (ends.from.value, ends.to.value)
                {
                    let link = Direction { from, to };
                    self.slowed_links.push((link, passed(link)));
                }
                false
            }
            Action::Network(NetworkAction::HealLink(..)) => {
                let mut links = self.slowed_links.drain(..);
                links.any(|(link, before)| passed(link) > before)
            }
            _ => false,
        };
        self.hits += u64::from(is_hit);
    }

    /// A number that grows whenever a fault of this kind has an effect. `node` is its target, if it has one.
    pub fn count(&self, run: &Run, kind: Fault, node: Option<NodeId>) -> u64 {
        let (world, network) = (run.world(), run.world().network());
        let ids = || world.machines().map(Machine::id);
        let links = ids().flat_map(|from| ids().map(move |to| Direction { from, to }));
        let traffic = links.map(|link| network.traffic(link));
        let disks = world.machines().map(Machine::disk);
        match kind {
            Fault::Crash | Fault::PowerLoss => run.observer().crashes_at_disk(),
            Fault::DiskError | Fault::ReadError => disks.map(world::SimDisk::errors).sum(),
            Fault::FullDisk | Fault::SlowDisk => {
                disks.map(world::SimDisk::degraded_operations).sum()
            }
            Fault::Cut | Fault::Partition | Fault::LeaderIsolation => {
                traffic.map(|traffic| traffic.cut).sum()
            }
            Fault::PacketLoss => traffic.map(|traffic| traffic.at_risk).sum(),
            Fault::DnsError => traffic.map(|traffic| traffic.misdirected).sum(),
            Fault::Drop | Fault::TargetedMessages | Fault::OvertakenRequests => {
                network.rules_used().iter().copied().map(u64::from).sum()
            }
            Fault::LongPause => {
                let entries = run.observer().journal().iter();
                let fetches = entries.filter(|entry| {
                    entry.node == node && matches!(entry.what, JournalEvent::SnapshotLoaded(_))
                });
                fetches.count() as u64
            }
            Fault::Kill
            | Fault::Stop
            | Fault::EarlyStop
            | Fault::Pause
            | Fault::ThreadPause
            | Fault::ClockSkew
            | Fault::SlowLink
            | Fault::LowBandwidth
            | Fault::BrokenConnections => self.hits,
        }
    }
}
