//! Executes the commands that an [`Operator`] carries out: `stop`, `roll` and `admin`, and the parts of `restart` and `upgrade`.

use determinism::Time;
use itertools::Itertools as _;
use records::NodeId;
use releases::Release;
use scenario::action::{Action, ClientAction, NodeSelector, Nodes};
use scenario::limits::MAX_TIME;
use scenario::verbs::time::{Roll, Timing};
use scenario::{Condition, Problem, Span};

use super::saver::SavePoint;
use super::sim::Sim;
use crate::operator::{Host, IsrWait, Operator, Pacing, Purpose, RollOrder};
use crate::run::{Outcome, Run};

/// One line of a scenario, as the host of an operator.
struct Line<'e> {
    sim: &'e mut Sim,
    span: &'e Span,
    /// The condition that a roll has waited for in vain, and the state at that time.
    timeout: Option<(Condition, String)>,
}

impl Sim {
    fn line<'e>(&'e mut self, span: &'e Span) -> Line<'e> {
        Line {
            sim: self,
            span,
            timeout: None,
        }
    }

    /// Ends a change that was made outside the event loop, so that the debugger can replay the run from there.
    pub(super) fn end_step(&mut self) -> Result<(), Problem> {
        self.agent.end_step(&mut self.run)?;
        self.agent
            .save_state(&mut self.run, SavePoint::PartOfAction);
        Ok(())
    }

    /// Stops processes cleanly and waits until they have exited. Returns the nodes that were running.
    pub(super) fn stop(
        &mut self,
        nodes: &Nodes,
        kill_after: Option<Time>,
        span: &Span,
    ) -> Result<Vec<NodeId>, Problem> {
        Operator::new(&mut self.line(span), Pacing::SCENARIO).stop(nodes, kill_after)
    }

    pub(super) fn start(
        &mut self,
        nodes: &Nodes,
        release: Option<Release>,
        span: &Span,
    ) -> Result<(), Problem> {
        Operator::new(&mut self.line(span), Pacing::SCENARIO).start(nodes.clone(), release)
    }

    /// Restarts the nodes one at a time. Stops at the first node that does not recover.
    pub(super) fn roll(&mut self, roll: &Roll, span: &Span) -> Result<(), Problem> {
        let ids = self.nodes_to_roll(roll, span);
        let mut pacing = Pacing::SCENARIO;
        if roll.until.is_some() {
            pacing.isr_wait = IsrWait::Skipped;
        }
        let mut line = self.line(span);
        let stopped_at =
            Operator::new(&mut line, pacing).roll(ids, roll.release, roll.until.as_ref())?;
        if let Some((id, (condition, message))) = stopped_at.zip(line.timeout) {
            let message = format!("the roll stops at node {id}: {message}");
            self.finish_wait(Err(message), &condition, &None, span);
        }
        Ok(())
    }

    /// Sends a request through the admin client. All its attempts together have one effect.
    pub(super) fn admin(&mut self, request: &ClientAction, span: &Span) -> Result<(), Problem> {
        let outcome = Operator::new(&mut self.line(span), Pacing::SCENARIO).request(request)?;
        self.agent.print_journal(&self.run);
        match outcome {
            Outcome::AlreadyDone => {
                let line = "an earlier attempt made this change, so the request has succeeded";
                self.agent.print(&self.run, line);
            }
            Outcome::GaveUp => {
                self.agent.timeout_count += 1;
                self.agent.print(&self.run, "the admin client gives up");
            }
            Outcome::Response(_) | Outcome::NotSent => {}
        }
        self.run.conclude_request(request, outcome, span);
        self.agent.collect_effects(&mut self.run);
        self.agent.check_never(&self.run);
        self.end_step()?;
        if self.fails_at_once {
            let unmet = &mut self.agent.requirements.unmet;
            let failed = unmet.extract_if(.., |unmet| unmet.problem.span == *span);
            self.agent
                .failures
                .extend(failed.map(|unmet| unmet.failure()));
        }
        Ok(())
    }
}

impl Host for Line<'_> {
    type Error = Problem;

    fn run(&self) -> &Run {
        &self.sim.run
    }

    fn run_mut(&mut self) -> &mut Run {
        &mut self.sim.run
    }

    fn perform(&mut self, action: Action) -> Result<(), Problem> {
        let Sim { run, agent, .. } = &mut *self.sim;
        agent.perform(run, &action, self.span)?;
        agent.print_output(run);
        // The step of a request ends in `wait`, because a deferred command could replace the last request before the client knows it.
        if !matches!(action, Action::Client(_)) {
            self.sim.end_step()?;
        }
        Ok(())
    }

    fn wait(
        &mut self,
        condition: &Condition,
        timeout: Time,
        purpose: Purpose,
    ) -> Result<bool, Problem> {
        if purpose != Purpose::Shutdown {
            self.sim.check_time(&Timing::RunFor(timeout), self.span)?;
        }
        match purpose {
            Purpose::Optional => self.sim.advance(timeout, Some(condition)),
            // A limit beyond the end of simulated time is an error only if the shutdown needs it.
            Purpose::Shutdown => {
                let time_left = MAX_TIME.since(self.run().now());
                let is_down = self.sim.advance(timeout.min(time_left), Some(condition))?;
                if !is_down && timeout > time_left {
                    self.sim.check_time(&Timing::RunFor(timeout), self.span)?;
                }
                Ok(is_down)
            }
            // Requests of other lines can be open too.
            Purpose::Response => {
                self.sim.end_step()?;
                let Sim { run, agent, .. } = &mut *self.sim;
                run.advance(run.now() + timeout, agent, |run| {
                    run.requests.awaited_response().is_some()
                })
            }
            Purpose::Quorum | Purpose::CatchUp | Purpose::Brokers | Purpose::Settling => {
                let Sim { run, agent, .. } = &mut *self.sim;
                let failure = run.wait(condition, timeout, None, agent)?.err();
                self.timeout = failure.map(|message| (condition.clone(), message));
                Ok(self.timeout.is_none())
            }
        }
    }

    fn sleep(&mut self, length: Time) -> Result<(), Problem> {
        // The client may just have closed a connection.
        self.sim.end_step()?;
        self.sim.advance(length, None).map(drop)
    }
}

impl Sim {
    /// The running nodes in the order of their restarts. Reports the others.
    fn nodes_to_roll(&mut self, roll: &Roll, span: &Span) -> Vec<NodeId> {
        let nodes = &roll.nodes;
        self.run.effects.begin(span);
        let running = self.run.select_running(nodes);
        let named: Vec<_> = nodes.0.iter().map(|selector| selector.value).collect();
        let is_repeated = |(at, selector): &(usize, &NodeSelector)| named[..*at].contains(selector);
        if let Some((_, repeated)) = named.iter().enumerate().find(is_repeated) {
            let message = format!("the roll names {repeated} twice, and restarts it once");
            self.note(span, message);
        }
        self.agent.print_output(&mut self.run);
        let mut skipped = self.run.select_all(nodes);
        skipped.retain(|id| !running.contains(id));
        if !skipped.is_empty() {
            let verb = if skipped.len() == 1 { "is" } else { "are" };
            let skipped = crate::describe::nodes(&skipped);
            let message = format!("the roll skips {skipped}, which {verb} down");
            self.agent.print(&self.run, &message);
            self.note(span, message);
        }
        if roll.is_leader_last {
            default_order(&self.run, running)
        } else {
            written_order(&self.run, nodes)
        }
    }

    /// A line in a `repeat` gets only its first note.
    fn note(&mut self, span: &Span, message: String) {
        if self.agent.notes.iter().all(|note| note.span != *span) {
            self.agent.notes.push(Problem::new(span.clone(), message));
        }
    }
}

/// The followers, the leader, and then the nodes that are only brokers.
fn default_order(run: &Run, mut ids: Vec<NodeId>) -> Vec<NodeId> {
    RollOrder::LeaderLast.sort(&mut ids, run);
    ids
}

/// The running nodes in the order of the words. Those of one role have the default order.
fn written_order(run: &Run, nodes: &Nodes) -> Vec<NodeId> {
    let selectors = nodes.0.iter();
    let ids = selectors.flat_map(|selector| default_order(run, run.select(selector.value)));
    ids.filter(|id| run.is_up(*id)).unique().collect()
}
