//! Decides which nodes a `roll` restarts, and in which order.

use config::ProcessRole;
use records::NodeId;
use scenario::action::{NodeSelector, Nodes};
use scenario::verbs::time::Roll;
use scenario::{Problem, Span};

use super::executor::Executor;
use crate::operator::Pacing;
use crate::run::Run;

impl Executor<'_, '_> {
    /// The running nodes in the order of their restarts. Reports the others.
    pub(super) fn nodes_to_roll(&mut self, roll: &Roll, span: &Span) -> Vec<NodeId> {
        let nodes = &roll.nodes;
        let running = self.run.select_running(nodes, span);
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
    let is_controller = |id| run.has_role(id, ProcessRole::Controller);
    let order = Pacing::SCENARIO.order;
    order.sort(&mut ids, run.leader(), is_controller);
    ids
}

/// The running nodes in the order of the words. Those of one role have the default order.
fn written_order(run: &Run, nodes: &Nodes) -> Vec<NodeId> {
    let mut ids = Vec::new();
    for selector in &nodes.0 {
        for id in default_order(run, run.select(selector.value)) {
            if run.is_up(id) && !ids.contains(&id) {
                ids.push(id);
            }
        }
    }
    ids
}
