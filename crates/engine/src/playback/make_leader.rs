//! Executes `make-leader`, which decides an election as a real network could: by lost messages and a pause.
//!
//! No rival's vote request arrives, so only the chosen voter can win. It still needs the votes of a majority, and a log that earns them.

use determinism::Time;
use node::NodeView;
use raft::Role;
use records::NodeId;
use scenario::action::{MessageKind, NodeSelector, Nodes, ProcessAction};
use scenario::{Problem, Span, Spanned, duration};
use world::Direction;

use super::sim::Sim;
use crate::describe;
use crate::run::{Run, links_between};

/// How long a resumed leader gets to notice that it has lost its followers.
const RESIGNATION_TIME: Time = Time::from_secs(1);

impl Sim {
    /// Returns when the node is the active controller. If it cannot win, the command has no effect.
    pub(super) fn make_leader(
        &mut self,
        node: &Spanned<NodeSelector>,
        within: Time,
        span: &Span,
    ) -> Result<(), Problem> {
        self.run.effects.begin(span);
        let Some(id) = self.run.select_one(node) else {
            self.agent.print_output(&mut self.run);
            return Ok(());
        };
        let failure = if let Some(why) = why_ineligible(&self.run, id) {
            format!("node {id} cannot be elected: {why}")
        } else if self.elect(id, self.run.now() + within, span)? {
            return Ok(());
        } else {
            self.agent.timeout_count += 1;
            let (within, why) = (duration::print(within), why_not_elected(&self.run, id));
            format!("node {id} was not elected within {within}: {why}")
        };
        self.agent.warn(&mut self.run, span, failure);
        Ok(())
    }

    fn elect(&mut self, id: NodeId, deadline: Time, span: &Span) -> Result<bool, Problem> {
        if has_taken_over(&self.run, id) {
            return Ok(true);
        }
        let links = controller_links(&self.run, |link| link.from != id);
        let rules = self.run.begin_dropping(MessageKind::VoteRequest, links);
        self.end_step()?;
        let is_decided = |run: &Run| has_taken_over(run, id) || rival_leader(run, id).is_some();
        while self.run.now() < deadline
            && self.run.advance(deadline, &mut self.agent, is_decided)?
            && let Some(leader) = rival_leader(&self.run, id)
        {
            self.depose(leader, id, deadline, span)?;
        }
        self.run.end_dropping(rules);
        self.end_step()?;
        Ok(has_taken_over(&self.run, id))
    }

    /// Pauses the leader as soon as `id` has its whole log. It then appends nothing that `id` lacks, and can vote for it afterwards.
    fn depose(
        &mut self,
        leader: NodeId,
        id: NodeId,
        deadline: Time,
        span: &Span,
    ) -> Result<(), Problem> {
        let mut caught_up_at = None;
        let is_ready = self.run.advance(deadline, &mut self.agent, |run| {
            let ends = [leader, id].map(|node| run.process(node).and_then(NodeView::log_end));
            caught_up_at = (ends[0] == ends[1]).then(|| caught_up_at.unwrap_or(run.now()));
            // A fetch that is still on its way would convince the resumed leader that it has a follower.
            let machine = run.machine(leader);
            let fetched_at = machine.and_then(|machine| machine.last_fetch_of(id));
            rival_leader(run, id) != Some(leader)
                || caught_up_at.is_some() && fetched_at > caught_up_at
        })?;
        if !is_ready || rival_leader(&self.run, id) != Some(leader) {
            return Ok(());
        }
        let links = controller_links(&self.run, |link| link.to == leader);
        let rules = self.run.begin_dropping(MessageKind::FetchRequest, links);
        // A leader resigns after 1.5 fetch timeouts without fetches.
        let process = self.run.process(leader);
        let timeout_ms = process.map(|node| node.config().server().quorum.fetch_timeout_ms);
        let silence = Time::from_millis(2 * u64::from(timeout_ms.unwrap_or(0).unsigned_abs()));
        self.perform(ProcessAction::Pause(Nodes::single(leader), None), span)?;
        let until = deadline.min(self.run.now() + silence);
        self.run
            .advance(until, &mut self.agent, |run| run.active() == Some(id))?;
        if self.run.is_paused(leader) {
            self.perform(ProcessAction::Resume(Nodes::single(leader)), span)?;
        }
        let until = deadline.min(self.run.now() + RESIGNATION_TIME);
        self.run.advance(until, &mut self.agent, |run| {
            run.process(leader)
                .is_none_or(|node| node.role() != Role::Leader)
        })?;
        self.run.end_dropping(rules);
        self.end_step()
    }

    fn perform(&mut self, action: ProcessAction, span: &Span) -> Result<(), Problem> {
        self.agent.perform(&mut self.run, &action.into(), span)?;
        self.end_step()
    }
}

fn controller_links(run: &Run, is_selected: impl Fn(&Direction) -> bool) -> Vec<Direction> {
    let ids = run.select(NodeSelector::Controllers);
    let links = links_between(&ids, &ids).into_iter();
    links.filter(is_selected).collect()
}

/// Whether the node is active, and no voter that it can reach is about to depose it with a higher epoch.
fn has_taken_over(run: &Run, id: NodeId) -> bool {
    let Some(leader) = run.active_process().filter(|node| node.id() == id) else {
        return false;
    };
    leader.role() == Role::Leader
        && run.unpaused_processes().all(|node| {
            node.leader_and_epoch() == leader.leader_and_epoch()
                || leader.voters().voter(node.id()).is_none()
                || !run.world().can_fetch(node, leader)
        })
}

/// The working leader that `id` can follow. One that is paused or cut off loses its followers anyway.
fn rival_leader(run: &Run, id: NodeId) -> Option<NodeId> {
    let chosen = run.process(id)?;
    let mut others = run.unpaused_processes().filter(|node| node.id() != id);
    let leader = others.find(|node| {
        node.role() == Role::Leader
            && node.epoch() >= chosen.epoch()
            && run.world().can_fetch(chosen, *node)
    });
    leader.map(NodeView::id)
}

fn why_ineligible(run: &Run, id: NodeId) -> Option<&'static str> {
    let Some(node) = run.process(id) else {
        return Some("it is down");
    };
    // A voter that was just added may not know that yet.
    let view = run.leading_process().unwrap_or(node);
    if view.voters().voter(id).is_none() {
        return Some("it is no voter");
    }
    (run.is_paused(id) && !run.world().will_resume(id)).then_some("it is paused")
}

fn why_not_elected(run: &Run, id: NodeId) -> String {
    let why = why_ineligible(run, id);
    let (Some(node), None) = (run.process(id), why) else {
        return why.unwrap_or_default().to_owned();
    };
    let total = node.voters().voter_ids().count();
    let is_reachable = |other: &NodeView<'_>| {
        let arrives = |from, to, kind| run.world().request_delay(from, to, kind).is_some();
        node.voters().voter(other.id()).is_some()
            && arrives(id, other.id(), "vote-request")
            && arrives(other.id(), id, "vote-response")
    };
    let voters: Vec<_> = run.unpaused_processes().filter(is_reachable).collect();
    let ahead = voters
        .iter()
        .filter(|other| other.log_end() > node.log_end());
    let ahead: Vec<NodeId> = ahead.map(|other| other.id()).collect();
    let reached = voters.len();
    if reached <= total / 2 {
        format!("it reaches only {reached} of {total} voters, itself included")
    } else if reached - ahead.len() <= total / 2 {
        format!("its log is behind that of {}", describe::nodes(&ahead))
    } else {
        format!("it is {} in epoch {}", node.role().name(), node.epoch())
    }
}
