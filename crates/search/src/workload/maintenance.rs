//! Changes what `format` has created, and runs the storage tool as a container's start script does. No later activation or run of the
//! tool may bring the original back.

use determinism::Rng;
use records::NodeId;
use releases::Release;
use scenario::Action;
use scenario::action::{DiskAction, Format, FormatVoters, ReformatPolicy};

use crate::workload::{Cluster, parse_action, set_config};

/// Some requests that delete or change the users and the config that a bootstrap writes. Each may be refused.
pub fn changes_of_bootstrap_entities(cluster: &Cluster, rng: &mut Rng) -> Vec<Action> {
    let mut requests = Vec::new();
    // With broker processes, a higher minimum could keep their partitions from accepting writes.
    if cluster.run.spec().brokers.is_empty() {
        requests.push("alter-config cluster set min.insync.replicas 2".to_owned());
    }
    let leader = cluster.run.leading_process();
    for user in leader.iter().flat_map(|node| node.image().scram().iter()) {
        let operation = if rng.chance(2, 3) { "delete" } else { "set" };
        let bits = if user.mechanism == 1 { 256 } else { 512 };
        let name = &user.name;
        requests.push(format!("{operation}-credential {name} SCRAM-SHA-{bits}"));
    }
    requests.retain(|_| rng.chance(2, 3));
    requests.iter().map(|line| parse_action(line)).collect()
}

/// Formats a stopped node with `--ignore-formatted`, sometimes with other options than the first time.
pub fn run_start_script(
    cluster: &mut Cluster,
    (id, release): (NodeId, Release),
    adds_disk: bool,
    rng: &mut Rng,
) {
    let server = cluster.machine(id).config().server();
    let is_dynamic = server.quorum_voters.is_empty();
    if adds_disk {
        let (old, metadata) = (&server.log_dirs, server.metadata_log_dir.clone());
        let directories = format!("{},/disk-{}", old.join(","), old.len() + 1);
        cluster.declare(set_config(Some(id), "metadata.log.dir", &metadata));
        cluster.declare(set_config(Some(id), "log.dirs", &directories));
    }
    let options = [
        FormatVoters::Standalone,
        FormatVoters::InitialControllers,
        FormatVoters::NoInitialControllers,
    ];
    let voters = rng.pick(&options).copied().filter(|_| is_dynamic);
    cluster.perform(DiskAction::Format(Format {
        formatted: Some(ReformatPolicy::IgnoreFormatted),
        ..Format::new(vec![id], Some(release), voters)
    }));
}
