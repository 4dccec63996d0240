//! Rehearsals whose controllers run from real Kafka jars.

use config::ProcessRole;
use rehearse::Plan;
use rehearse::planning::PathLine;
use terminal::Diagnosis;

use super::args::RehearseArgs;
use crate::builds::Builds;

/// Collects the real Kafka builds (`jars:DIR`) in `args` and `lines`, and rewrites them so that all uses of a build have the same release name.
pub(super) fn builds(args: &mut RehearseArgs, lines: &mut [PathLine]) -> Builds {
    let initial = args.copies.on.iter_mut().map(|entry| &mut entry.release);
    Builds::unify(initial.chain(lines.iter_mut().flat_map(PathLine::releases_mut)))
}

/// Fails if real jars are used and, at any step, a node is both broker and controller.
pub(super) fn check_roles(builds: &Builds, plan: &Plan) -> Result<(), Diagnosis> {
    let roles = [ProcessRole::Broker, ProcessRole::Controller];
    let mut servers = plan.all_configs().map(node::NodeConfig::server);
    match servers.find(|server| roles.iter().all(|role| server.has_role(*role))) {
        Some(server) if !builds.is_empty() => {
            let message = format!(
                "node {} is a combined node, and jars can run only separate controllers",
                server.node_id
            );
            Err(Diagnosis::new(message)
                .found("process.roles=broker,controller")
                .advice("name a modelled release"))
        }
        _ => Ok(()),
    }
}
