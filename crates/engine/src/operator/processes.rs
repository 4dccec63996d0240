//! Stops, starts, rolls and reformats nodes.

use config::ProcessRole;
use determinism::Time;
use records::NodeId;
use releases::Release;
use scenario::Spanned;
use scenario::action::{DiskAction, Format, NodeSelector, Nodes, ProcessAction, ReformatPolicy};
use scenario::condition::{Condition, Count, Fact};

use super::{Host, IsrWait, Moment, Operator, Purpose, Recovery};
use crate::run::Run;

impl<H: Host> Operator<'_, H> {
    /// Shuts nodes down cleanly, and waits until they have exited. Returns those that were running.
    ///
    /// Except in the ideal environment, the brokers stop first, because a controlled shutdown needs the quorum.
    pub fn stop(
        &mut self,
        nodes: &Nodes,
        kill_after: Option<Time>,
    ) -> Result<Vec<NodeId>, H::Error> {
        let run = self.host.run();
        let (running, down): (Vec<_>, Vec<_>) = run
            .select_all(nodes)
            .into_iter()
            .partition(|id| run.is_up(*id));
        let is_controller = |id: &&NodeId| run.has_role(**id, ProcessRole::Controller);
        let (mut rest, brokers): (Vec<NodeId>, Vec<NodeId>) =
            running.iter().partition(is_controller);
        if run.world().environment().is_ideal() || brokers.is_empty() || rest.is_empty() {
            return self.stop_at_once(nodes, kill_after);
        }
        self.stop_at_once(&Nodes::from_ids(brokers), kill_after)?;
        rest.retain(|id| self.host.run().is_up(*id));
        // A scenario reports that it cannot stop these.
        let named = || nodes.0.iter().map(|selector| selector.value);
        let run = self.host.run();
        let is_named = |id: &NodeId| {
            named().any(|selector| !selector.is_group() && run.selector_matches(selector, *id))
        };
        rest.extend(down.into_iter().filter(is_named));
        self.stop_at_once(&Nodes::from_ids(rest), kill_after)?;
        Ok(running)
    }

    fn stop_at_once(
        &mut self,
        nodes: &Nodes,
        kill_after: Option<Time>,
    ) -> Result<Vec<NodeId>, H::Error> {
        let ids = self.host.run().select_all(nodes);
        self.host.reach(Moment::BeforeStop(&ids))?;
        let mut running = ids;
        running.retain(|id| self.host.run().is_up(*id));
        let stopping = Nodes::from_ids(running.clone());
        if self.pacing.stops_stopped_nodes {
            let stop = ProcessAction::Stop(nodes.clone(), kill_after);
            self.host.perform(stop.into())?;
        } else if !running.is_empty() {
            let stop = ProcessAction::Stop(stopping.clone(), kill_after);
            self.host.perform(stop.into())?;
        }
        if running.iter().any(|id| self.host.run().is_up(*id)) {
            let down = Fact::Down(stopping).into();
            let limit = kill_after.unwrap_or(self.pacing.shutdown_timeout);
            let timeout = self.host.run().after_starts(limit);
            self.host.wait(&down, timeout, Purpose::Shutdown)?;
        }
        Ok(running)
    }

    /// Stops the brokers before the controllers, in any environment.
    pub fn stop_brokers_first(&mut self, ids: &[NodeId]) -> Result<(), H::Error> {
        let is_controller = |id: &&NodeId| self.host.run().has_role(**id, ProcessRole::Controller);
        let (controllers, brokers): (Vec<_>, Vec<_>) = ids.iter().partition(is_controller);
        self.stop(&Nodes::from_ids(brokers), None)?;
        self.stop(&Nodes::from_ids(controllers), None).map(drop)
    }

    /// Starts nodes on `release`, or else on their last one.
    pub fn start(&mut self, nodes: Nodes, release: Option<Release>) -> Result<(), H::Error> {
        self.host
            .perform(ProcessAction::Start(nodes, release).into())
    }

    /// Stops a node, erases its disk and formats it. The node stays down.
    pub fn reformat(&mut self, id: NodeId, format: Format) -> Result<(), H::Error> {
        self.stop(&Nodes::single(id), None)?;
        self.host.reach(Moment::BeforeReformat(id))?;
        let format = Format {
            formatted: Some(ReformatPolicy::Again),
            ..format
        };
        self.host.perform(DiskAction::Format(format).into())
    }

    /// Restarts the nodes in the given order, and waits until each has recovered and `until` holds. Returns the node at which the roll
    /// stopped, or `None` if it is complete.
    pub fn roll(
        &mut self,
        ids: Vec<NodeId>,
        release: Option<Release>,
        until: Option<&Condition>,
    ) -> Result<Option<NodeId>, H::Error> {
        for id in ids {
            if !self.await_other_brokers(id)? {
                return Ok(Some(id));
            }
            match self.host.roll_node(id)? {
                Some(true) => continue,
                Some(false) => return Ok(Some(id)),
                None => {}
            }
            self.host.reach(Moment::BeforeRestart(id))?;
            self.stop(&Nodes::single(id), None)?;
            self.host.reach(Moment::WhileDown(id))?;
            self.start(Nodes::single(id), release)?;
            if !self.await_recovery(&[id], until)? {
                return Ok(Some(id));
            }
        }
        Ok(None)
    }

    fn await_other_brokers(&mut self, next: NodeId) -> Result<bool, H::Error> {
        let in_sync = || pending_isr_condition(self.host.run(), next);
        match (self.pacing.isr_wait, in_sync()) {
            (IsrWait::Skipped, _) | (_, None) => Ok(true),
            (IsrWait::BestEffort, Some(in_sync)) => {
                self.wait(in_sync, Purpose::Optional).and(Ok(true))
            }
            (IsrWait::Required, Some(in_sync)) => self.wait(in_sync, Purpose::Brokers),
        }
    }

    /// Waits until nodes that were started have recovered and `until` holds. Returns whether they have.
    pub fn await_recovery(
        &mut self,
        ids: &[NodeId],
        until: Option<&Condition>,
    ) -> Result<bool, H::Error> {
        let nodes = Nodes::from_ids(ids.to_vec());
        let facts_of = |id: &NodeId| broker_recovery_facts(self.host.run(), *id);
        let mut brokers: Vec<Fact> = ids.iter().flat_map(facts_of).collect();
        if self.pacing.isr_wait == IsrWait::Skipped {
            brokers.retain(|fact| !matches!(fact, Fact::InIsr(_)));
        }
        let (facts, purpose) = match self.pacing.recovery {
            Recovery::CaughtUp => (vec![Fact::CaughtUp(nodes), Fact::Ready], Purpose::CatchUp),
            Recovery::InStages | Recovery::InStagesWithoutAddress => {
                if !(self.wait(Fact::Writable, Purpose::Quorum)? && self.await_catch_up(ids)?) {
                    return Ok(false);
                }
                (Vec::new(), Purpose::Brokers)
            }
            Recovery::Settled => {
                self.wait(Fact::Stable, Purpose::Settling)?;
                return Ok(ids.iter().all(|id| is_serving(self.host.run(), *id)));
            }
        };
        let mut condition = Condition::all(facts.into_iter().chain(brokers));
        let extra = until.into_iter().flat_map(|until| until.clauses.clone());
        condition.clauses.extend(extra);
        Ok(condition.clauses.is_empty() || self.wait(condition, purpose)?)
    }

    /// Waits until the nodes have every record that is committed now. Returns whether they have.
    pub fn await_catch_up(&mut self, ids: &[NodeId]) -> Result<bool, H::Error> {
        let offset = Count::AtLeast(self.host.run().high_watermark());
        let on = |id: &NodeId| Some(Spanned::unspanned(NodeSelector::Number(*id)));
        let committed = ids.iter().map(|id| Fact::Committed(offset, on(id)));
        let is_idle = match self.pacing.recovery {
            Recovery::InStagesWithoutAddress => Fact::Quiescent,
            _ => Fact::CaughtUp(Nodes::from_ids(ids.to_vec())),
        };
        self.wait(Condition::all(committed.chain([is_idle])), Purpose::CatchUp)
    }
}

fn is_serving(run: &Run, id: NodeId) -> bool {
    match run.brokers().find(|broker| broker.id() == id) {
        Some(broker) => run.why_fenced(broker).is_none(),
        None => run.active().is_some() && run.is_up(id),
    }
}

/// What must hold for a restarted broker; empty if `id` is not a broker. Other brokers are ignored, because one that stays down would
/// block the roll.
fn broker_recovery_facts(run: &Run, id: NodeId) -> Vec<Fact> {
    if run.has_role(id, ProcessRole::Broker) {
        vec![
            Fact::Unfenced(Nodes::single(id)),
            Fact::InIsr(Nodes::single(id)),
        ]
    } else {
        Vec::new()
    }
}

/// The condition to await before stopping `next`: the other running brokers are in their ISRs. `None` if the condition already holds,
/// or if no broker runs on `next`.
fn pending_isr_condition(run: &Run, next: NodeId) -> Option<Condition> {
    let brokers = run.spec().brokers.iter().copied();
    let running: Vec<NodeId> = brokers.filter(|id| run.is_up(*id)).collect();
    let others = Nodes::from_ids(running.iter().copied().filter(|id| *id != next));
    let in_sync = Condition::from(Fact::InIsr(others));
    (running.contains(&next) && running.len() > 1 && !run.holds(&in_sync)).then_some(in_sync)
}
