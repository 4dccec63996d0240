//! Findings that follow from the configurations alone.

use config::preflight::{Effect, Fix};
use records::NodeId;
use world::World;

use super::cause::Cause;
use super::finding::Finding;
use crate::plan::Edit;

/// Returns the configuration findings, and the nodes that exit because of their configuration.
pub(super) fn findings(world: &World) -> (Vec<Finding>, Vec<NodeId>) {
    let problems = world.configuration_problems();
    let findings = problems.iter().map(|problem| {
        let finding = Finding::new(Cause::Configuration, format!("{problem}; {}", problem.fix));
        let finding = finding.with_node_and_tag(problem.nodes.first().copied(), problem.name());
        let Fix::Change(changes) = &problem.fix else {
            return finding;
        };
        let edits = changes
            .iter()
            .map(|change| Edit::set(change.node, &change.key, change.value.clone()));
        finding.with_edits(problem.fix.to_string(), edits)
    });
    let exits = problems
        .iter()
        .filter(|problem| problem.effect() == Effect::Exits);
    (
        findings.collect(),
        exits.flat_map(|problem| problem.nodes.clone()).collect(),
    )
}
