//! Profile `setup`: creates clusters with unusual format options, configurations and older directories.

use determinism::{Rng, Time};
use quorum_controller::request::Execution;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use releases::Release;
use scenario::action::{
    DiskAction, Format, FormatVoters, NetworkAction, Nodes, QuorumKind, ReformatPolicy,
};
use scenario::condition::Fact;

use super::format_mistakes::{OTHER_CLUSTER_ID, run_tool, try_formatted_disks, try_wrong_options};
use super::limit_requests::{GUARD_REQUESTS, expand_template};
use super::liveness::{self, ALL_CATCH_UP};
use super::maintenance;
use super::outcome::SeedOutcome;
use crate::workload::{
    CLUSTER_RECOVERS, Cluster, ClusterShape, Draw, crash, link, supports, upgrade_request,
};

pub(super) fn run_seed(mut shape: ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("setup");
    let oldest = shape.oldest_release();
    let can_start_on_older_release =
        shape.quorum == QuorumKind::Static && oldest >= Release::V3_9_0;
    let (seed, description) = (shape.seed, shape.to_string());
    let is_one_release = shape.has_one_release();
    let (mut cluster, variant) = match rng.below(12) {
        0 | 1 if can_start_on_older_release => (
            with_wildcard_listener(shape, &mut rng),
            "listeners on every address, formatted by 3.8.1",
        ),
        2 if can_start_on_older_release && oldest.base() > Release::V3_9_2 => {
            (upgraded_cluster(shape), "created at 3.3-IV0 by 3.9.2")
        }
        3 => (
            with_slow_links(shape, &mut rng),
            "short timeouts and slow links",
        ),
        4 if is_one_release && oldest.base() >= Release::V3_9_0 => {
            let shape = shape.with_settings(&[("unstable.feature.versions.enable", "true")]);
            let cluster = with_random_format(&shape, oldest, &mut rng);
            (cluster, "unstable versions are enabled")
        }
        5..9 if shape.nodes.len() >= 3 => (
            with_foreign_node(&shape, oldest),
            "one node is first formatted for another cluster",
        ),
        9 if is_one_release && shape.quorum == QuorumKind::Dynamic => {
            shape.nodes.push(shape.nodes[0].clone());
            let cluster = with_random_format(&shape, oldest, &mut rng);
            (cluster, "an observer is formatted like the voters")
        }
        _ => (
            with_random_format(&shape, oldest, &mut rng),
            "drawn options of the storage tool",
        ),
    };
    cluster.start_all();
    let elected_in = cluster.wait(Fact::Leader(None), ELECTION_BOUND, Some(CLUSTER_RECOVERS));
    if elected_in.is_some() && rng.chance(1, 2) {
        race_with_activation(&mut cluster, &mut rng);
    }
    let mut recovered_in = None;
    if cluster.violations().is_empty() {
        recovered_in = cluster.wait(Fact::Ready, ELECTION_BOUND, Some(CLUSTER_RECOVERS));
    }
    let commit_time = recovered_in.and_then(|_| {
        cluster.end_faults();
        if is_one_release && rng.chance(3, 4) {
            maintenance::run(&mut cluster, &mut rng)?;
            cluster.wait(Fact::Ready, ELECTION_BOUND, Some(CLUSTER_RECOVERS))?;
        }
        cluster.await_catch_up()?;
        liveness::check_prompt_commit(&mut cluster)
    });
    let description = format!("{description}; {variant}");
    cluster.finish_run(seed, description, commit_time.and(recovered_in))
}

/// Races requests against the controller's activation, which must be processed first.
fn race_with_activation(cluster: &mut Cluster, rng: &mut Rng) {
    let now = cluster.run.now();
    for _ in 0..40 {
        let request = upgrade_request(KRAFT_VERSION, "0", Execution::ValidateOnly);
        cluster.act_at(now + Time::from_micros(rng.below(12_000)), request);
    }
    for template in GUARD_REQUESTS {
        if rng.chance(1, 8) {
            let at = now + Time::from_micros(rng.below(12_000));
            cluster.act_at(at, expand_template(template, rng));
        }
    }
    cluster.run_for(Time::from_millis(12));
}

/// A value of `--add-scram` that needs no key derivation.
const SALTED_USER: &str = "SCRAM-SHA-256=[name=admin,salt=c2FsdA==,saltedpassword=c2VjcmV0]";

/// The time limit for an election. It is long because most elections on slow links end with split votes.
const ELECTION_BOUND: Time = Time::from_secs(180);

/// Empties and formats all disks with the options that the kind of quorum needs.
fn default_format(shape: &ClusterShape, tool: Release) -> Format {
    Format {
        formatted: Some(ReformatPolicy::Again),
        ..Format::new(shape.ids(), Some(tool), shape.format_voters())
    }
}

/// A running cluster in which the last node had another cluster id. The operator has noticed that, and has formatted it again.
fn with_foreign_node(shape: &ClusterShape, tool: Release) -> Cluster {
    let mut cluster = shape.cluster();
    let id = *cluster.ids().last().expect("a cluster has nodes");
    let correct = Format {
        nodes: Nodes::single(id),
        ..default_format(shape, tool)
    };
    run_tool(
        &mut cluster,
        Format {
            cluster_id: Some(OTHER_CLUSTER_ID.to_owned()),
            ..correct.clone()
        },
    );
    cluster.start_all();
    cluster.run_for(Time::from_secs(6));
    cluster.crash_without_restart(id);
    cluster.act(DiskAction::Format(correct));
    cluster.allow_restart(id, Time::from_millis(100));
    cluster.run_for(Time::from_secs(1));
    cluster
}

/// Formats with random options for the `kafka-storage` of release `tool`. Uses the defaults if eight attempts give no usable quorum.
fn with_random_format(shape: &ClusterShape, tool: Release, rng: &mut Rng) -> Cluster {
    let mut cluster = shape.cluster();
    let mut default_format = default_format(shape, tool);
    let default_voters = default_format.voters;
    try_wrong_options(&mut cluster, &default_format, rng);
    if rng.chance(1, 2) {
        default_format.scram.push(SALTED_USER.to_owned());
    }
    for _ in 0..8 {
        let mut format = randomize_format(default_format.clone(), tool, rng);
        format.scram.extend(default_format.scram.clone());
        let can_run = |release| release == tool || supports_format(release, &format, tool);
        let is_usable = format.voters == default_voters
            && format
                .features
                .iter()
                .all(|(name, _)| name != KRAFT_VERSION)
            && shape.releases().all(can_run);
        run_tool(&mut cluster, format);
        let has_files = |machine: &world::Machine| {
            let mut files = machine.disk().files_in(machine.metadata_dir());
            files.next().is_some()
        };
        if is_usable && cluster.machines().all(has_files) {
            try_formatted_disks(&mut cluster, &default_format, rng);
            return cluster;
        }
    }
    cluster.act(DiskAction::Format(default_format));
    cluster
}

/// Whether `release` supports the feature levels in `format`. `tool` is the release whose kafka-storage does the formatting.
fn supports_format(release: Release, format: &Format, tool: Release) -> bool {
    let version_name = format.metadata_version.as_ref();
    let version = version_name.and_then(|name| tool.rules().features.metadata_version_named(name));
    version.is_none_or(|info| supports(release, METADATA_VERSION, info.version.0))
        && format
            .features
            .iter()
            .all(|(name, level)| supports(release, name, *level))
}

fn randomize_format(mut format: Format, tool: Release, rng: &mut Rng) -> Format {
    use FormatVoters::{InitialControllers, NoInitialControllers, Standalone};
    let feature_table = tool.rules().features;
    if rng.chance(1, 2) {
        let options = [
            None,
            Some(Standalone),
            Some(InitialControllers),
            Some(NoInitialControllers),
        ];
        format.voters = rng.choose(&options);
    }
    let version = rng.pick(feature_table.metadata_versions);
    if rng.chance(1, 2) {
        format.metadata_version = version.map(|info| info.name.to_owned());
    }
    if rng.chance(1, 8) {
        let level = version.map(|info| (METADATA_VERSION.to_owned(), info.version.0));
        format.features.extend(level);
    }
    for feature in feature_table.features {
        if feature.name != KRAFT_VERSION && rng.chance(1, 6) {
            let (latest, unknown) = (feature.latest_production, feature.latest_testing() + 1);
            let level = rng.choose(&[0, 1.min(latest), latest, unknown]);
            format.features.push((feature.name.to_owned(), level));
        }
    }
    let user_count = if rng.chance(1, 6) { rng.range(1, 3) } else { 0 };
    format.scram = ["alice", "bob"].map(str::to_owned)[..user_count as usize].to_vec();
    format
}

/// Creates a cluster on an older release. Bugs are injected afterwards, because one could make that release reject the configuration.
fn cluster_on_release(mut shape: ClusterShape, release: Release) -> Cluster {
    shape.first_release = Some(release);
    let mut cluster = shape.cluster();
    shape
        .bugs
        .declarations()
        .for_each(|declaration| cluster.declare(declaration));
    cluster
}

fn with_wildcard_listener(shape: ClusterShape, rng: &mut Rng) -> Cluster {
    let (no_host, wildcard) = ("CONTROLLER://:9093", "CONTROLLER://0.0.0.0:9093");
    let listeners = if rng.chance(1, 2) { no_host } else { wildcard };
    let shape = shape.with_settings(&[("listeners", listeners)]);
    cluster_on_release(shape, Release::V3_8_1)
}

/// A cluster that was upgraded from its initial metadata.version, has a snapshot with the new one, and is down for a release upgrade.
fn upgraded_cluster(shape: ClusterShape) -> Cluster {
    let (old_release, releases) = (Release::V3_9_2, shape.all_nodes());
    let shape = shape
        .formatted_by(old_release, Some("3.3-IV0".to_owned()))
        .with_settings(&[("metadata.log.max.record.bytes.between.snapshots", "1")]);
    let mut cluster = cluster_on_release(shape, old_release);
    for (id, _) in &releases {
        cluster.director.set_next_release(*id, old_release);
    }
    cluster.start_all();
    cluster.await_controller();
    let version = "3.9-IV0".to_owned();
    let upgrade = upgrade_request(METADATA_VERSION, &version, Execution::Apply);
    cluster.act(upgrade);
    cluster.eventually(Fact::MetadataVersion(Some(version), None), ALL_CATCH_UP);
    cluster.run_for(Time::from_secs(2));
    for (id, release) in releases {
        cluster.director.set_next_release(id, release);
        cluster.act(crash(id));
    }
    cluster.run_for(Time::ZERO);
    cluster
}

/// A cluster with slow links. A round trip is still shorter than every timeout.
fn with_slow_links(shape: ClusterShape, rng: &mut Rng) -> Cluster {
    let settings = [
        ("controller.quorum.election.timeout.ms", "500"),
        ("controller.quorum.election.backoff.max.ms", "100"),
    ];
    let mut cluster = shape.with_settings(&settings).cluster();
    let delay = rng.millis(120..210);
    for from in cluster.ids() {
        for to in cluster.others(from) {
            cluster.act(NetworkAction::Delay(link(from, to), delay));
        }
    }
    cluster
}
