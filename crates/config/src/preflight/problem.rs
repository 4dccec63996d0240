//! [`Misconfiguration`]: a startup or connection failure that can be predicted from the nodes' `server.properties` alone.

use std::fmt;

use itertools::{iproduct, join};
use records::NodeId;
use releases::Rules;

use super::{Cause, Effect, Fix, LoadedMetadata, addresses, exit_causes, requests};
use crate::{ProcessRole, ServerConfig};

/// One cause with all the nodes that it affects.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Misconfiguration {
    /// The nodes that exit, reject requests or have the wrong addresses, in ascending order.
    pub nodes: Vec<NodeId>,
    pub cause: Cause,
    pub fix: Fix,
}

impl Misconfiguration {
    /// A stable, machine-readable name.
    pub fn name(&self) -> &'static str {
        self.cause.name()
    }

    /// The symptom that an operator sees.
    pub fn effect(&self) -> Effect {
        self.cause.effect()
    }
}

impl fmt::Display for Misconfiguration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let noun = if self.nodes.len() == 1 {
            "node"
        } else {
            "nodes"
        };
        write!(f, "on {noun} {}, {}", join(&self.nodes, ", "), self.cause)
    }
}

/// Returns the problems that occur when all `nodes` start, and the requests that still fail after the controllers have loaded
/// `metadata`. Configurations that their release cannot parse are skipped.
pub fn problems_with(
    nodes: &[(&ServerConfig, &Rules)],
    metadata: Option<&dyn LoadedMetadata>,
) -> Vec<Misconfiguration> {
    let configs = nodes
        .iter()
        .flat_map(|(config, rules)| config.reparse_with(rules));
    let mut controllers: Vec<_> = configs.collect();
    let mut brokers = controllers.clone();
    controllers.retain(|config| config.has_role(ProcessRole::Controller));
    brokers.retain(|config| config.has_role(ProcessRole::Broker));
    let mut nodes_by_cause: Vec<(Cause, Vec<&ServerConfig>)> = Vec::new();
    let mut add =
        |cause: Cause, config| match nodes_by_cause.iter_mut().find(|(known, _)| *known == cause) {
            Some((_, affected)) => affected.push(config),
            None => nodes_by_cause.push((cause, vec![config])),
        };
    for config in &controllers {
        let rejections = controllers.iter().filter_map(|sender| {
            let port = sender.quorum_voter(config.node_id).map(|voter| voter.port);
            // Some rejections stop once the metadata is loaded. They matter only between peers, because a node connects to itself only
            // after an election, to register. If `nodes` has only one of several voters, its peers are assumed to be configured alike.
            let is_peer = sender.node_id != config.node_id
                || controllers.len() == 1 && config.quorum_voters.len() > 1;
            let startup_rejection = requests::security_rejection(sender, config, port, None);
            let startup_rejection =
                startup_rejection.filter(|cause| is_peer || !cause.ends_when_metadata_is_loaded());
            startup_rejection
                .or_else(|| requests::security_rejection(sender, config, port, Some(metadata?)))
        });
        let causes = exit_causes(config)
            .into_iter()
            .chain(addresses::collisions(config, &controllers))
            .chain(addresses::missing_voters(config, &controllers));
        for cause in causes.chain(rejections) {
            add(cause, config);
        }
    }
    for (leader, follower) in iproduct!(&brokers, &brokers) {
        if let Some(cause) = requests::replication_rejection(follower, leader, metadata) {
            add(cause, leader);
        }
    }
    let problems = nodes_by_cause.into_iter().map(|(cause, mut affected)| {
        affected.sort_by_key(|config| config.node_id);
        affected.dedup_by_key(|config| config.node_id);
        Misconfiguration {
            nodes: affected.iter().map(|config| config.node_id).collect(),
            fix: Fix::for_cause(&cause, &affected, &controllers),
            cause,
        }
    });
    problems.collect()
}
