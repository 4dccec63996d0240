//! Builds the declarations at the top of a scenario file from the nodes of a plan.

use config::ProcessRole;
use engine::run::ClusterSpec;
use records::NodeId;
use releases::{is_known_key, may_be_secret};
use scenario::Spanned;
use scenario::action::{Declaration, EnvironmentKind, QuorumKind};

use super::plan::Plan;
use crate::configs::Lines;
use crate::lists::distinct;

pub(super) fn declarations(plan: &Plan) -> Vec<Declaration> {
    let ids = |role| -> Vec<_> {
        let servers = plan.all_servers().filter(|server| server.has_role(role));
        let ids = distinct(servers.map(|server| server.node_id));
        ids.into_iter().map(Spanned::unspanned).collect()
    };
    let release = plan.nodes.first().map(|node| node.server().release);
    let mut declarations = vec![
        Declaration::Seed(plan.seed),
        Declaration::Controllers(ids(ProcessRole::Controller)),
    ];
    let brokers = ids(ProcessRole::Broker);
    declarations.extend((!brokers.is_empty()).then_some(Declaration::Brokers(brokers)));
    declarations.extend(release.map(Declaration::Release));
    declarations.push(Declaration::Quorum(QuorumKind::Static));
    declarations.push(Declaration::Environment(EnvironmentKind::LAN));
    declarations.push(Declaration::Clock(plan.clock_ms));
    declarations.extend(plan.bug_overrides.declarations());
    let mut spec = ClusterSpec::default();
    for declaration in &declarations {
        spec.apply(declaration, &(0..0));
    }
    for node in &plan.nodes {
        let id = node.id();
        let defaults = spec.properties_of(id);
        declarations.extend(config_changes(id, &defaults, &node.server().lines));
    }
    declarations
}

/// The declarations that change a node's `server.properties` from `before` to `after`. Secrets and unknown properties are omitted, so a
/// written scenario does not reproduce a failure that a wrong password causes.
pub(super) fn config_changes(id: NodeId, before: &Lines, after: &Lines) -> Vec<Declaration> {
    let node = Some(id.into());
    let spanned = |key: &str| Spanned::unspanned(key.to_owned());
    let unset = before.keys().filter(|key| !after.contains_key(*key));
    let unset = unset.map(|key| Declaration::Unset {
        node: node.clone(),
        key: spanned(key),
    });
    let is_included = |key: &str| is_known_key(key) && !may_be_secret(key);
    let set = after
        .iter()
        .filter(|(key, value)| is_included(key) && before.get(*key) != Some(value));
    let set = set.map(|(key, value)| Declaration::Set {
        node: node.clone(),
        key: spanned(key),
        value: value.clone(),
    });
    unset.chain(set).collect()
}
