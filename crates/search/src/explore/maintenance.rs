//! What `latest` does to a cluster after an unusual format: it changes what the format has created, and restarts the nodes the way
//! a container's start script does. No later activation or run of the tool may bring the original back.

use determinism::{Rng, Time};
use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use scenario::action::{DiskAction, Format, FormatVoters, QuorumKind, ReformatPolicy};
use workload::{Cluster, parse_action, set_config};

use super::liveness::{self, send_and_wait};

pub(super) fn run(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    for request in changes_of_bootstrap_records(cluster, rng)? {
        send_and_wait(cluster, parse_action(&request))?;
    }
    liveness::await_catch_up(cluster)?;
    // The leader is among them, so that another activation follows.
    let leader = cluster.run.leader()?;
    let mut nodes = cluster.ids();
    nodes.retain(|id| *id == leader || rng.chance(1, 2));
    for id in nodes {
        restart_with_script(cluster, id, rng);
    }
    cluster.run_for(Time::from_millis(200));
    Some(())
}

/// Some requests that delete or change a user, a feature or a config. Each may be refused.
fn changes_of_bootstrap_records(cluster: &Cluster, rng: &mut Rng) -> Option<Vec<String>> {
    let image = cluster.run.leading_process()?.image();
    let mut requests = vec!["alter-config cluster set min.insync.replicas 2".to_owned()];
    for user in image.scram().iter() {
        let operation = if rng.chance(2, 3) { "delete" } else { "set" };
        let bits = if user.mechanism == 1 { 256 } else { 512 };
        requests.push(format!(
            "{operation}-credential {} SCRAM-SHA-{bits}",
            user.name
        ));
    }
    let features = image.features().levels().map(|(name, _)| name);
    let features = features.filter(|name| ![KRAFT_VERSION, METADATA_VERSION].contains(name));
    requests.extend(features.map(|name| format!("downgrade-feature {name} 0")));
    requests.retain(|_| rng.chance(2, 3));
    Some(requests)
}

/// Formats with `--ignore-formatted` before the start, sometimes with other options than the first time, or with an added disk.
fn restart_with_script(cluster: &mut Cluster, id: NodeId, rng: &mut Rng) {
    cluster.crash_without_restart(id);
    cluster.run_for(Time::ZERO);
    let server = cluster.machine(id).config().server().clone();
    if rng.chance(1, 2) {
        let directories = format!("{},/second", server.log_dirs.join(","));
        cluster.declare(set_config(
            Some(id),
            "metadata.log.dir",
            &server.metadata_log_dir,
        ));
        cluster.declare(set_config(Some(id), "log.dirs", &directories));
    }
    let options = [
        FormatVoters::Standalone,
        FormatVoters::InitialControllers,
        FormatVoters::NoInitialControllers,
    ];
    let is_dynamic = cluster.run.spec().quorum == QuorumKind::Dynamic;
    let voters = rng.pick(&options).copied().filter(|_| is_dynamic);
    cluster.act(DiskAction::Format(Format {
        formatted: Some(ReformatPolicy::IgnoreFormatted),
        ..Format::new(vec![id], Some(server.release), voters)
    }));
    cluster.allow_restart(id, Time::from_millis(rng.range(10, 100)));
}
