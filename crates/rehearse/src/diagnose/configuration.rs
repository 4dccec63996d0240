//! Findings that follow from the configurations alone.

use config::preflight::{Effect, Fix, has_unknown_principal, rejection};
use records::NodeId;
use world::World;

use super::assumption::Assumption;
use super::cause::Cause;
use super::finding::Finding;
use crate::facts::has_leader;
use crate::inventory::Inventory;
use crate::plan::{Edit, Plan};

/// Returns the configuration findings, and the nodes that exit because of their configuration.
pub(super) fn findings(world: &World) -> (Vec<Finding>, Vec<NodeId>) {
    let problems = world.configuration_problems();
    let has_leader = has_leader(world);
    let findings = problems.iter().map(|problem| {
        let when = if has_leader && problem.cause.ends_when_metadata_is_loaded() {
            "the quorum can elect no leader after a full restart: "
        } else {
            ""
        };
        let description = format!("{when}{problem}; {}", problem.fix);
        let finding = Finding::new(Cause::Configuration, description);
        let finding = finding
            .about(problem.nodes.first().copied())
            .with_tag(problem.name());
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

/// A single controller needs no votes, so its principal does not decide an election.
pub(super) fn principals_assumption(plan: &Plan, inventory: &Inventory) -> Option<Assumption> {
    let mut servers = plan.controller_configs().map(node::NodeConfig::server);
    let is_unknown = servers.any(|server| {
        // A rejection is a finding, and needs no assumption.
        has_unknown_principal(server) && rejection(server, server, None, None).is_none()
    });
    let assumption = if inventory.is_new_cluster() {
        Assumption::PrincipalsOfNewCluster
    } else {
        Assumption::Principals
    };
    (is_unknown && plan.controllers().count() > 1).then_some(assumption)
}
