//! Rehearsals whose controllers run from real Kafka jars.

use config::ProcessRole;
use rehearse::Plan;
use rehearse::planning::StepArg;
use releases::Release;
use terminal::Diagnosis;

use super::args::RehearseArgs;
use crate::builds::Builds;

/// Collects the real Kafka builds (`jars:DIR`) in `args`, and rewrites `args` so that all uses of a build have the same release name.
pub(super) fn builds(args: &mut RehearseArgs) -> Builds {
    let initial = args.copies.on.iter_mut().map(|entry| &mut entry.release);
    Builds::unify(initial.chain(args.path.steps.iter_mut().flat_map(releases_mut)))
}

/// The releases in `step` that can be `jars:DIR`. Other steps with a release come only from `--path` files, which cannot specify jars.
fn releases_mut(step: &mut StepArg) -> Vec<&mut Release> {
    match step {
        StepArg::Then(list) | StepArg::Roll(list) => {
            list.0.iter_mut().map(|entry| &mut entry.release).collect()
        }
        StepArg::RollBrokers(release) | StepArg::Start(_, Some(release)) => vec![release],
        _ => Vec::new(),
    }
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
