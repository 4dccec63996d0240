//! Decides which nodes a `roll` restarts, and in which order.

use config::ProcessRole;
use invariants::one_line::joined;
use records::NodeId;
use scenario::action::{NodeSelector, Nodes};
use scenario::{Problem, Span, Spanned, VersionDefault};

use super::executor::Executor;
use crate::operator::Pacing;
use crate::run::Run;

impl Executor<'_, '_> {
    /// The running nodes in the order of their restarts. Reports the others.
    pub(super) fn nodes_to_roll(&mut self, nodes: &Nodes, span: &Span) -> Vec<NodeId> {
        if !self.run.spec().has_default(VersionDefault::RollAsWritten) {
            return self.nodes_in_fixed_order(nodes, span);
        }
        let running = self.run.select_running(nodes, span);
        let named: Vec<_> = nodes.0.iter().map(|it| it.value).collect();
        let is_repeated = |(at, it): &(usize, &NodeSelector)| named[..*at].contains(it);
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
        written_order(&self.run, nodes)
    }

    fn nodes_in_fixed_order(&mut self, nodes: &Nodes, span: &Span) -> Vec<NodeId> {
        // Expand groups to ids, so that each node that is down gets reported. Otherwise it would silently keep its old release.
        let selected = self.run.select_all(nodes);
        let targets = if selected.is_empty() {
            nodes.clone()
        } else {
            Nodes::from_ids(selected)
        };
        let ids = self.run.select_running(&targets, span);
        self.agent.print_output(&mut self.run);
        let ids = default_order(&self.run, ids);
        if ids != written_order(&self.run, nodes) {
            let message = format!(
                "this roll restarts {}, in that order; version 4 keeps the written one",
                joined(&ids)
            );
            self.note(span, message);
        }
        // A role comes before the ids, because it keeps its meaning if another seed has another leader.
        let roles = [
            NodeSelector::Controllers,
            NodeSelector::Brokers,
            NodeSelector::All,
        ];
        let roles = roles.map(|role| Nodes(vec![Spanned::unspanned(role)]));
        let spellings = self
            .agent
            .roll_spellings
            .entry(span.start)
            .or_insert_with(|| {
                let as_ids = Nodes::from_ids(ids.clone());
                [nodes.clone()]
                    .into_iter()
                    .chain(roles)
                    .chain([as_ids])
                    .collect()
            });
        spellings.retain(|spelling| written_order(&self.run, spelling) == ids);
        ids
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
