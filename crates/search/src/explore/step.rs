//! One step of a [step run](super::step_run): a fault or a request, and a wait. It picks its nodes by their roles, and often waits for a condition,
//! so it has the same meaning if the timing differs.

use crate::workload::{
    Cluster, Draw, Faults, MetadataRequests, Quorum, SCRIPTED_BROKERS, add_voter, any_request,
    crash, isolate, random_thread_pause, remove_voter, stop, supports, upgrade_request,
};
use config::ProcessRole;
use determinism::{Rng, Time};
use disk::Operation;
use engine::run::Run;
use node::NodeView;
use quorum_controller::request::Execution;
use records::NodeId;
use records::feature::KRAFT_VERSION;
use releases::Release;
use scenario::Action;
use scenario::action::{
    ClientAction, ClockChange, DiskPoint, MachineAction, NetworkAction, Nodes, PowerLoss,
    ProcessAction,
};
use world::{Direction, LinkState, Machine};

use super::limit_requests::{
    BOUNDARY_REQUESTS, GUARD_REQUESTS, LIFE_CYCLES, SEQUENCES, expand_template,
};
use super::metadata::CLEANING_INTERVAL;

/// What keeps the faults of a run within the fault model.
#[derive(Clone, Debug)]
pub(super) struct FaultBudget {
    /// The node that loses power, and so never crashes between an append and its sync. If there is one, no voter is removed, so that
    /// it remains a minority.
    pub(super) lossy_node: Option<NodeId>,
    pub(super) newest: Release,
}

type Kind = fn(&mut Step<'_>) -> Option<()>;

/// Each kind of step with its weight. It returns `None` if it is impossible in the current state.
const KINDS: [(Kind, usize); 13] = [
    (|step| step.random_fault(), 4),
    (|step| step.partition(), 3),
    (|step| step.heal(), 3),
    (|step| step.stop(), 3),
    (|step| step.start(), 2),
    (|step| step.crash_at_disk(), 2),
    (|step| step.pause_thread(), 1),
    (|step| step.advance_clock(), 1),
    (|step| step.change_voters(), 4),
    (|step| step.any_request(), 2),
    (|step| step.metadata_requests(), 3),
    (|step| step.template_requests(), 1),
    (|step| step.upgrade(), 1),
];

/// Long enough for a healthy quorum to commit a request.
const REQUEST_INTERVAL: Time = Time::from_millis(50);

/// Most elections end within this time after the loss of a leader.
const ELECTION_TIMEOUT: Time = Time::from_secs(4);

const DISK_OPERATIONS: [Operation; 7] = [
    Operation::Create,
    Operation::Append,
    Operation::Sync,
    Operation::Rename,
    Operation::SyncDirectory,
    Operation::Truncate,
    Operation::Remove,
];

/// The kinds of steps in one run. Each omits some, so that the others interact more often.
pub(super) struct Mix(Vec<Kind>);

impl Mix {
    pub(super) fn random(rng: &mut Rng) -> Self {
        // A state of the metadata is often many requests away, and faults would make most of them fail.
        if rng.chance(1, 5) {
            let metadata: Kind = |step| step.metadata_requests();
            let templates: Kind = |step| step.template_requests();
            return Mix(vec![metadata, metadata, metadata, templates]);
        }
        let kinds = KINDS.into_iter().filter(|_| rng.chance(2, 3));
        let weighted = kinds.flat_map(|(kind, weight)| std::iter::repeat_n(kind, weight));
        Mix(weighted.collect())
    }

    pub(super) fn take_step(&self, cluster: &mut Cluster, budget: &FaultBudget, mut rng: Rng) {
        let wait_rng = Rng::from_seed(rng.next_u64());
        let mut step = Step {
            cluster,
            budget,
            rng,
        };
        for _ in 0..4 {
            let kind = step.rng.pick(&self.0);
            if kind.and_then(|kind| kind(&mut step)).is_some() {
                break;
            }
        }
        step.rng = wait_rng;
        step.wait();
    }
}

struct Step<'a> {
    cluster: &'a mut Cluster,
    budget: &'a FaultBudget,
    rng: Rng,
}

impl Step<'_> {
    /// A time whose order of magnitude is uniform between 100 µs and `2^doublings` times that.
    fn random_time(&mut self, doublings: u64) -> Time {
        let scale = 100 << self.rng.below(doublings);
        Time::from_micros(self.rng.range(scale, 2 * scale))
    }

    /// Whether a majority of the voters could elect another leader, and has a reason to.
    fn expects_election(&self) -> bool {
        let run = &self.cluster.run;
        let awake = self
            .cluster
            .ids_where(|machine| machine.process().is_some() && !machine.is_paused());
        let has_majority = |node: NodeView<'_>| {
            let (from, network) = (node.id(), run.world().network());
            let reaches = |&to: &NodeId| {
                awake.contains(&to) && network.state(Direction { from, to }) != LinkState::Cut
            };
            let reachable = node.voters().voter_ids().filter(reaches);
            awake.contains(&from) && 2 * reachable.count() > node.voters().len()
        };
        let mut nodes = self.cluster.machines().filter_map(Machine::process);
        !run.active_process().is_some_and(has_majority) && nodes.any(has_majority)
    }

    fn wait(&mut self) {
        let active = |run: &Run| run.active_process().map(NodeView::epoch);
        let leading = |run: &Run| run.leading_process().map(NodeView::epoch);
        let run = &self.cluster.run;
        let (journal_length, was_active, was_leading) =
            (run.observer().journal().len(), active(run), leading(run));
        let (choice, expects_election) = (self.rng.below(8), self.expects_election());
        let cluster = &mut *self.cluster;
        let doublings = match choice {
            0..3 if expects_election => {
                cluster.run_until(ELECTION_TIMEOUT, |run| active(run) > was_active);
                10
            }
            3 if expects_election => {
                cluster.run_until(ELECTION_TIMEOUT, |run| leading(run) > was_leading);
                8
            }
            4 => {
                let has_entry = |run: &Run| run.observer().journal().len() > journal_length;
                cluster.run_until(Time::from_millis(500), has_entry);
                8
            }
            5 => return cluster.run_for(self.rng.millis(100..3_000)),
            _ => 12,
        };
        // Without any wait, the next step races with what the event has set off.
        let (time, is_raced) = (self.random_time(doublings), self.rng.chance(1, 4));
        self.cluster
            .run_for(if is_raced { Time::ZERO } else { time });
    }

    /// The leader, the node of the last event, or any node.
    fn target(&mut self) -> Option<NodeId> {
        let run = &self.cluster.run;
        let any = self.rng.pick(&self.cluster.ids()).copied();
        let chosen = match self.rng.below(5) {
            0 | 1 => run.leader(),
            2 => run.observer().journal().last().and_then(|entry| entry.node),
            _ => None,
        };
        chosen
            .filter(|id| run.world().machine(*id).is_some())
            .or(any)
    }

    fn random_fault(&mut self) -> Option<()> {
        let id = self.target()?;
        let rng = Rng::from_seed(self.rng.next_u64());
        let faults = Faults::of_all_kinds(rng, self.budget.lossy_node);
        let now = self.cluster.run.now();
        self.cluster.director.inject_at(now, id, faults);
        Some(())
    }

    /// Cuts off one node or several, until a later step heals the network.
    fn partition(&mut self) -> Option<()> {
        let id = self.target()?;
        let mut others = self.cluster.others(id);
        self.rng.shuffle(&mut others);
        let companion = others.pop()?;
        if self.rng.chance(1, 2) {
            self.cluster.act(NetworkAction::Heal);
        }
        let fault = if !others.is_empty() && self.rng.chance(1, 3) {
            let pair = Nodes::from_ids([id, companion]);
            NetworkAction::Split(vec![pair, Nodes::from_ids(others)])
        } else {
            isolate(id)
        };
        self.cluster.inject(fault);
        Some(())
    }

    fn heal(&mut self) -> Option<()> {
        let is_healthy = self.cluster.run.world().network().is_healthy();
        (!is_healthy).then(|| self.cluster.act(NetworkAction::Heal))
    }

    /// Ends a process. It may stay down until a later step starts it.
    fn stop(&mut self) -> Option<()> {
        let id = self.target().filter(|id| self.cluster.run.is_up(*id))?;
        if self.rng.chance(1, 4) {
            self.cluster.director.disable_restart(id);
        }
        let torn = Some(self.rng.below(1_000_000));
        let can_lose_power = self.budget.lossy_node == Some(id);
        let fault = match self.rng.below(8) {
            0..4 if can_lose_power => {
                ProcessAction::LoseUnsynced(Nodes::single(id), PowerLoss { at: None, torn })
            }
            0 | 4 => stop(id),
            5 => ProcessAction::Crash(Nodes::all()),
            _ => crash(id),
        };
        self.cluster.inject(fault);
        // The next process is interrupted too, while it starts.
        if self.rng.chance(1, 4) {
            self.arm_crash(id, 32);
        }
        Some(())
    }

    fn start(&mut self) -> Option<()> {
        let down = self.cluster.stopped_ids();
        let id = *self.rng.pick(&down)?;
        self.cluster.allow_restart(id, Time::ZERO);
        Some(())
    }

    fn crash_at_disk(&mut self) -> Option<()> {
        let id = self.target()?;
        self.arm_crash(id, 8)
    }

    /// Makes the node crash at one of its next `horizon` disk operations.
    fn arm_crash(&mut self, id: NodeId, horizon: u64) -> Option<()> {
        if self.budget.lossy_node == Some(id) {
            return None;
        }
        let operation = self.rng.choose(&DISK_OPERATIONS);
        let (what, count) = if self.rng.chance(1, 2) {
            (Some((operation, "*".to_owned())), horizon / 4)
        } else {
            (None, horizon)
        };
        let nth = self.rng.range(1, count) as u32;
        let crash = ProcessAction::CrashAt(Nodes::single(id), DiskPoint { what, nth });
        self.cluster.inject(crash);
        Some(())
    }

    /// Lets a controller or a loader miss what the next steps do.
    fn pause_thread(&mut self) -> Option<()> {
        let id = self.target()?;
        let pause = random_thread_pause(&self.cluster.run, id, &mut self.rng)?;
        self.cluster.inject(pause);
        Some(())
    }

    /// Makes the slow timers of a node expire, which costs less than waiting for them. The work that they cause is often interrupted.
    fn advance_clock(&mut self) -> Option<()> {
        let id = self.target().filter(|id| self.cluster.run.is_up(*id))?;
        if self.rng.chance(1, 2) {
            self.arm_crash(id, 16);
        }
        let jump = MachineAction::Clock(Nodes::single(id), ClockChange::Forward(CLEANING_INTERVAL));
        self.cluster.inject(jump);
        Some(())
    }

    /// Whether the quorum survives the removal of any voter but the leader of two.
    fn may_remove_voters(&self) -> bool {
        let has_its_disk = |key: records::ReplicaKey| {
            let machine = self.cluster.run.world().machine(key.id);
            let process = machine.and_then(Machine::last_process);
            process.is_some_and(|node| key.directory_id.is_none_or(|id| id == node.directory_id()))
        };
        let leader = self.cluster.run.leading_process();
        self.budget.lossy_node.is_none()
            && leader.is_some_and(|leader| leader.voters().voter_keys().all(has_its_disk))
    }

    fn change_voters(&mut self) -> Option<()> {
        let run = &self.cluster.run;
        let mut quorum = Quorum::of(run)?;
        let mut requests = Vec::new();
        if quorum.is_dynamic {
            quorum
                .non_voters
                .retain(|id| run.has_role(*id, ProcessRole::Controller));
            requests.extend(quorum.non_voters.into_iter().map(add_voter));
            if quorum.voters.len() > 1 && self.may_remove_voters() {
                // The leader of two must stay: see docs/findings/leader-of-two-removes-itself.md.
                let removable = if quorum.voters.len() > 2 {
                    quorum.voters
                } else {
                    quorum.followers
                };
                requests.extend(removable.into_iter().map(remove_voter));
            }
        } else if self.rng.chance(1, 4)
            && self
                .cluster
                .machines()
                .all(|machine| supports(machine.rules().release, KRAFT_VERSION, 1))
        {
            requests.push(upgrade_request(KRAFT_VERSION, "1", Execution::Apply));
        }
        let request = self.rng.pick(&requests)?.clone();
        self.cluster.act(request);
        Some(())
    }

    fn any_request(&mut self) -> Option<()> {
        let request = any_request(&mut self.rng, &self.cluster.run)?;
        let is_removal = matches!(request, ClientAction::RemoveVoter { .. });
        (!is_removal).then(|| self.cluster.act(request))
    }

    /// Sends some requests, each soon after the one before.
    fn send(
        &mut self,
        mut generate: impl FnMut(&mut Rng, NodeView<'_>) -> Option<Action>,
    ) -> Option<()> {
        for number in 0..self.rng.range(1, 8) {
            if number > 0 {
                self.cluster.run_for(REQUEST_INTERVAL);
            }
            let request = generate(&mut self.rng, self.cluster.run.leading_process()?)?;
            self.cluster.act(request);
        }
        Some(())
    }

    fn metadata_requests(&mut self) -> Option<()> {
        let has_broker_processes = !self.cluster.run.spec().brokers.is_empty();
        self.send(|rng, leader| {
            let image = leader.image();
            let missing = SCRIPTED_BROKERS
                .into_iter()
                .find(|id| image.cluster().broker(*id).is_none());
            let kind = match missing {
                _ if has_broker_processes => {
                    rng.choose(&MetadataRequests::KINDS_WITH_BROKER_PROCESSES)
                }
                Some(id) if rng.chance(3, 4) => {
                    return Some(ClientAction::BrokerHeartbeat(id).into());
                }
                _ if image.topics().is_empty() && rng.chance(1, 2) => MetadataRequests::TOPIC,
                _ => rng.below(MetadataRequests::KINDS),
            };
            let request = MetadataRequests { rng, image }.generate_in_any_form(kind);
            Some(request.into())
        })
    }

    fn template_requests(&mut self) -> Option<()> {
        // The templates name scripted brokers, and features that an older node may lack.
        let is_newest = |machine: &Machine| machine.rules().release == self.budget.newest;
        if !self.cluster.run.spec().brokers.is_empty() || !self.cluster.machines().all(is_newest) {
            return None;
        }
        if self.rng.chance(1, 4) {
            for template in self.rng.choose(SEQUENCES) {
                self.cluster.act(expand_template(template, &mut self.rng));
                self.cluster.run_for(REQUEST_INTERVAL);
            }
            return Some(());
        }
        let life_cycle = self.rng.choose(LIFE_CYCLES);
        let groups = [life_cycle, life_cycle, BOUNDARY_REQUESTS, GUARD_REQUESTS];
        let templates = self.rng.choose(&groups);
        self.send(|rng, _| Some(expand_template(rng.choose(templates), rng)))
    }

    fn upgrade(&mut self) -> Option<()> {
        let (id, newest) = (self.target()?, self.budget.newest);
        let release = self.cluster.director.release_of(id)?;
        (release.base() < newest.base()).then(|| {
            self.cluster.director.set_next_release(id, newest);
            if self.cluster.run.is_up(id) {
                self.cluster.act(stop(id));
            }
        })
    }
}
