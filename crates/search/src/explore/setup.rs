//! Profile `setup`: the creation of a cluster. Its faults are operator mistakes.

use determinism::{Rng, Time};
use engine::run::BugOverrides;
use quorum_controller::request::Execution;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use releases::Release;
use scenario::Spanned;
use scenario::action::{
    Change, ClientAction, DiskAction, Format, FormatVoters, Formatted, LinkEnds, NetworkAction,
    NodeSelector, Nodes, ProcessAction, QuorumKind,
};
use scenario::condition::Fact;

use super::liveness::{self, ALL_CATCH_UP, CLUSTER_RECOVERS, LIVENESS_BOUND};
use super::outcome::SeedOutcome;
use crate::cluster::{Cluster, ClusterShape, Supervision, supports};

pub(super) fn seed(seed: u64, shape: ClusterShape, quirks: &BugOverrides) -> SeedOutcome {
    let mut rng = Rng::from_seed(seed).fork("setup");
    let oldest = shape
        .releases()
        .map(|(_, release)| release)
        .min()
        .unwrap_or(Release::V4_4_0);
    let may_predate_release = shape.quorum() == QuorumKind::Static && oldest >= Release::V3_9_0;
    let drawn = shape.to_string();
    let (mut cluster, what) = match rng.below(12) {
        0 | 1 if may_predate_release => (
            on_every_address(shape, quirks, &mut rng),
            "listeners on every address, formatted by 3.8.1",
        ),
        2 if may_predate_release && oldest.base() > Release::V3_9_2 => {
            (upgraded(shape, quirks), "created at 3.3-IV0 by 3.9.2")
        }
        3 => (
            with_slow_links(shape, &mut rng),
            "short timeouts and slow links",
        ),
        _ => (
            formatted(&shape, oldest, &mut rng),
            "drawn options of the storage tool",
        ),
    };
    cluster.start_all(|| Time::ZERO);
    if cluster
        .wait(Fact::Leader(None), ELECTIONS, Some(CLUSTER_RECOVERS))
        .is_some()
        && rng.chance(1, 2)
    {
        // The activation happens within this time, and must precede all of these requests.
        let (now, level) = (cluster.run.now(), Spanned::made("0".to_owned()));
        for _ in 0..40 {
            let request = feature_update(KRAFT_VERSION, level.clone(), Execution::ValidateOnly);
            cluster
                .director
                .act_at(now + Time::from_micros(rng.below(12_000)), request);
        }
        cluster.run_for(Time::from_millis(12));
    }
    let recovered_in = cluster
        .violations()
        .is_empty()
        .then(|| cluster.wait(Fact::Working, ELECTIONS, Some(CLUSTER_RECOVERS)))
        .flatten();
    let is_prompt = recovered_in.and_then(|_| {
        cluster.director.end_faults(&cluster.run);
        liveness::all_catch_up(&mut cluster)?;
        liveness::commit_is_prompt(&mut cluster)
    });
    liveness::outcome(
        cluster,
        seed,
        format!("{drawn}; {what}"),
        recovered_in.filter(|_| is_prompt.is_some()),
    )
}

/// On slow links, most elections end with split votes.
const ELECTIONS: Time = Time::from_secs(180);

fn feature_update(feature: &str, level: Spanned<String>, execution: Execution) -> ClientAction {
    ClientAction::UpdateFeature {
        feature: Spanned::made(feature.to_owned()),
        level,
        change: Change::Upgrade,
        execution,
    }
}

/// Tries options until the tool accepts some that give a usable quorum.
fn formatted(shape: &ClusterShape, tool: Release, rng: &mut Rng) -> Cluster {
    let mut cluster = shape.cluster(Supervision::OfAll);
    let usual = (shape.quorum() == QuorumKind::Dynamic).then_some(FormatVoters::InitialControllers);
    let plain = Format {
        formatted: Some(Formatted::Again),
        ..Format::plain(cluster.ids(), Some(tool), usual)
    };
    for _ in 0..8 {
        let format = drawn_format(plain.clone(), tool, rng);
        let is_usable = format.voters == usual
            && format
                .features
                .iter()
                .all(|(name, _)| name != KRAFT_VERSION)
            && shape
                .releases()
                .all(|(_, release)| release == tool || can_start(release, &format, tool));
        cluster.act(DiskAction::Format(format));
        cluster.run_for(Time::ZERO);
        let has_files = |machine: &world::Machine| {
            machine
                .disk()
                .files_in(machine.metadata_dir())
                .next()
                .is_some()
        };
        if is_usable && cluster.run.world().machines().all(has_files) {
            return cluster;
        }
    }
    cluster.act(DiskAction::Format(plain));
    cluster
}

/// Whether another release supports the levels that the tool is given.
fn can_start(release: Release, format: &Format, tool: Release) -> bool {
    let named = format.metadata_version.as_ref();
    let version = named.and_then(|name| tool.rules().features.metadata_version_named(name));
    version.is_none_or(|info| supports(release, METADATA_VERSION, info.version.0))
        && format
            .features
            .iter()
            .all(|(name, level)| supports(release, name, *level))
}

fn drawn_format(mut format: Format, tool: Release, rng: &mut Rng) -> Format {
    let table = tool.rules().features;
    if rng.chance(1, 2) {
        let options = [
            None,
            Some(FormatVoters::Standalone),
            Some(FormatVoters::InitialControllers),
            Some(FormatVoters::NoInitialControllers),
        ];
        format.voters = rng.pick(&options).copied().flatten();
    }
    let version = rng.pick(table.metadata_versions);
    if rng.chance(1, 2) {
        format.metadata_version = version.map(|info| info.name.to_owned());
    }
    if rng.chance(1, 8) {
        format
            .features
            .extend(version.map(|info| (METADATA_VERSION.to_owned(), info.version.0)));
    }
    for feature in table
        .features
        .iter()
        .filter(|feature| feature.name != KRAFT_VERSION)
    {
        if rng.chance(1, 6) {
            let levels = [
                0,
                1.min(feature.latest_production),
                feature.latest_production,
                feature.latest_testing() + 1,
            ];
            format.features.extend(
                rng.pick(&levels)
                    .map(|level| (feature.name.to_owned(), *level)),
            );
        }
    }
    format.scram = ["alice", "bob"]
        .into_iter()
        .take(if rng.chance(1, 6) {
            rng.range(1, 3) as usize
        } else {
            0
        })
        .map(str::to_owned)
        .collect();
    format
}

/// The known bugs are declared after the older release has read the configuration, which an added bug could refuse.
fn created_on(shape: ClusterShape, release: Release, quirks: &BugOverrides) -> Cluster {
    let mut cluster = shape.first_started_on(release).cluster(Supervision::OfAll);
    quirks
        .declarations()
        .for_each(|declaration| cluster.declare(declaration));
    cluster
}

fn on_every_address(shape: ClusterShape, quirks: &BugOverrides, rng: &mut Rng) -> Cluster {
    let listeners = if rng.chance(1, 2) {
        "CONTROLLER://:9093"
    } else {
        "CONTROLLER://0.0.0.0:9093"
    };
    created_on(
        shape.with_settings(&[("listeners", listeners)]),
        Release::V3_8_1,
        quirks,
    )
}

/// A cluster that was upgraded from its initial metadata.version, has a snapshot with the new one, and is down for a release upgrade.
fn upgraded(shape: ClusterShape, quirks: &BugOverrides) -> Cluster {
    let (first, releases) = (Release::V3_9_2, shape.releases().collect::<Vec<_>>());
    let shape = shape
        .formatted_by(first, Some("3.3-IV0".to_owned()))
        .with_settings(&[("metadata.log.max.record.bytes.between.snapshots", "1")]);
    let mut cluster = created_on(shape, first, quirks);
    for (id, _) in &releases {
        cluster.director.next_runs(*id, first);
    }
    cluster.start_all(|| Time::ZERO);
    cluster.wait(Fact::Working, LIVENESS_BOUND, Some(CLUSTER_RECOVERS));
    let version = "3.9-IV0".to_owned();
    cluster.act(feature_update(
        METADATA_VERSION,
        Spanned::made(version.clone()),
        Execution::Apply,
    ));
    cluster.wait(
        Fact::MetadataVersion(Some(version), None),
        LIVENESS_BOUND,
        Some(ALL_CATCH_UP),
    );
    cluster.run_for(Time::from_secs(2));
    for (id, release) in releases {
        cluster.director.next_runs(id, release);
        cluster.act(ProcessAction::Crash(Nodes::one(id)));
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
    let mut cluster = shape.with_settings(&settings).cluster(Supervision::OfAll);
    let (delay, node) = (Time::from_millis(rng.range(120, 210)), |id| {
        Spanned::made(NodeSelector::Number(id))
    });
    for from in cluster.ids() {
        for to in cluster.others(from) {
            cluster.act(NetworkAction::Delay(
                LinkEnds {
                    from: node(from),
                    to: node(to),
                },
                delay,
            ));
        }
    }
    cluster
}
