//! Configures and formats the cluster on which an upgrade path starts.

use engine::describe::version_name;
use engine::run::BugOverrides;
use engine::run::setting::address;
use itertools::Itertools;
use records::NodeId;
use records::feature::MetadataVersion;
use releases::{Definitions, Release};
use scenario::action::{
    Declaration, DiskAction, EnvironmentKind, Format, FormatVoters, QuorumKind, ReformatPolicy,
};
use scenario::{Action, Command, Spanned};

use crate::expected::ExpectedState;
use crate::format::FormatOptions;
use crate::path::{Brokers, History, Setup, UpgradePath};
use crate::precaution::Precaution;
use crate::step::{FeatureLevel, Step};
use crate::stored_config::Scope;
use search::workload::{
    Cluster, Fault, Supervision, environment_declarations, parse_action, set_config,
    time_after_format,
};

/// The size of the chunks in which a release from 4.3 on fetches a snapshot. Older ones ask for 8 MiB or more.
const CHUNK_SIZE: (&str, &str) = ("controller.quorum.fetch.snapshot.max.bytes", "300");

fn set(key: &str, value: &str) -> Declaration {
    set_config(None, key, value)
}

/// Declares the bootstrap servers. They must include controllers that are added later, because in Kafka 4.1 and older an observer
/// discovers the leader only through them.
pub(crate) fn bootstrap_servers(controllers: &[NodeId]) -> Declaration {
    let servers = controllers.iter().copied().map(address).join(",");
    set("controller.quorum.bootstrap.servers", &servers)
}

fn format(
    nodes: Vec<NodeId>,
    (tool, version): (Release, i16),
    options: FormatOptions,
    voters: Option<FormatVoters>,
) -> Format {
    let mut format = Format::new(nodes, Some(tool), voters);
    if !options.has_default_version {
        format.metadata_version = Some(version_name(MetadataVersion(version)));
    }
    if let Some(FeatureLevel { feature, level }) = options.feature {
        format.features.push((feature.to_owned(), level));
    }
    let users = (1..=options.scram_users).map(|number| format!("operator-{number}"));
    format.scram.extend(users);
    format
}

/// The `format` action for a controller that joins the running cluster.
pub(crate) fn later_format(state: &ExpectedState, id: NodeId) -> Format {
    let (is_dynamic, options) = (state.has_bootstrap_servers, state.setup.later_format);
    let voters = is_dynamic.then_some(FormatVoters::NoInitialControllers);
    format(vec![id], state.later_format(), options, voters)
}

/// Gives a retired controller a new disk, with which it can run as an observer.
pub(crate) fn observer_format(state: &ExpectedState, id: NodeId) -> DiskAction {
    let voters = Some(FormatVoters::NoInitialControllers);
    DiskAction::Format(Format {
        formatted: Some(ReformatPolicy::Again),
        ..Format::new([id], Some(state.release), voters)
    })
}

/// The actions that format the initial nodes, and those that then put a leftover back.
fn first_formats(setup: &Setup) -> (Vec<Action>, Vec<Action>) {
    let voters = if setup.format.is_standalone {
        FormatVoters::Standalone
    } else {
        FormatVoters::InitialControllers
    };
    let voters = (setup.quorum == QuorumKind::Dynamic).then_some(voters);
    let tool = (setup.tool(), setup.metadata_version);
    let controllers = format(setup.voter_ids(), tool, setup.format, voters);
    let has_brokers = matches!(setup.brokers, Brokers::Separate(_));
    let brokers = has_brokers.then(|| format(setup.broker_ids(), tool, setup.format, None));
    let joining = Some(FormatVoters::NoInitialControllers);
    let observers =
        (setup.observers > 0).then(|| format(setup.observer_ids(), tool, setup.format, joining));
    let actions = |controllers: Format| {
        [controllers]
            .into_iter()
            .chain(observers)
            .chain(brokers)
            .map(|format| DiskAction::Format(format).into())
            .collect()
    };
    let Some(older) = setup.format.leftover else {
        return (actions(controllers), Vec::new());
    };
    // The leftover has the defaults of its tool, so a controller that reads the wrong file ends with other levels or users.
    let earlier = Format::new(setup.voter_ids(), Some(older), voters);
    let again = Format {
        formatted: Some(ReformatPolicy::Again),
        ..controllers
    };
    let mut edits = vec![
        parse_action("copy 1:bootstrap.checkpoint as leftover"),
        DiskAction::Format(again).into(),
    ];
    for id in setup.voter_ids() {
        // After a restore, the invariants expect the records of the files as they are, and not those of the last format.
        let lines = [
            format!("put leftover at {id}:bootstrap.checkpoint"),
            format!("back-up {id} as disk-{id}"),
            format!("restore disk-{id} to {id}"),
        ];
        edits.extend(lines.iter().map(|line| parse_action(line)));
    }
    (actions(earlier), edits)
}

/// The bytes between snapshots. A fault in a full restart can depose a leader that has replayed only the records after its snapshot.
/// The rare states there have very few such records, so these paths take snapshots more often.
fn snapshot_interval(path: &UpgradePath) -> &'static str {
    let mut faulty_steps = path.steps.iter().filter(|planned| planned.fault.is_some());
    if faulty_steps.any(|planned| matches!(planned.step, Step::Restart(_))) {
        "300"
    } else {
        "3000"
    }
}

/// The settings that trigger snapshots and segment deletion within a minute. With the defaults, that takes up to a week.
fn log_settings(path: &UpgradePath) -> Vec<Declaration> {
    let (history, needs_fetch) = (path.setup.history, path.has_fault(Fault::LongPause));
    let mut settings = Vec::new();
    if history >= History::Snapshots || needs_fetch {
        let key = "metadata.log.max.record.bytes.between.snapshots";
        settings.push(set(key, snapshot_interval(path)));
    }
    if path.precautions.contains(&Precaution::SnapshotBeforeRoll) {
        settings.push(set("metadata.log.max.snapshot.interval.ms", "5000"));
    }
    // Roll a segment for each no-op batch, so that the first remaining segment begins at the log start offset.
    if history >= History::DeletedLogStart || needs_fetch {
        settings.extend([
            set("metadata.log.segment.ms", "100"),
            set("metadata.max.retention.bytes", "1000"),
        ]);
    }
    let has_chunk_size = |release| Definitions::of(release).get(CHUNK_SIZE.0).is_some();
    if needs_fetch && path.releases().into_iter().any(has_chunk_size) {
        settings.push(set(CHUNK_SIZE.0, CHUNK_SIZE.1));
    }
    settings
}

/// Creates the path's cluster, with its initial nodes formatted but not started.
pub(crate) fn cluster(
    path: &UpgradePath,
    initial_state: &ExpectedState,
    bugs: &BugOverrides,
) -> Cluster {
    let setup = &path.setup;
    let added = path
        .steps()
        .into_iter()
        .filter(|step| *step == Step::AddController);
    let count = setup.voters + setup.observers + added.count();
    let controllers: Vec<NodeId> = (1..).take(count).map(NodeId).collect();
    let ((voters, observers), brokers) = (controllers.split_at(setup.voters), setup.broker_ids());
    let spanned = |ids: &[NodeId]| ids.iter().copied().map(Spanned::unspanned).collect();
    let mut declarations = vec![
        Declaration::Seed(path.seed),
        Declaration::Controllers(spanned(voters)),
    ];
    declarations
        .extend((!observers.is_empty()).then(|| Declaration::Observers(spanned(observers))));
    for config in &path.configs {
        if config.scope == Scope::Server {
            declarations.push(set(&config.key, &config.value));
        }
    }
    if !brokers.is_empty() {
        let [replicas, min_isr] = [3, 2].map(|limit| brokers.len().min(limit).to_string());
        declarations.extend([
            Declaration::Brokers(spanned(&brokers)),
            set("default.replication.factor", &replicas),
            set("min.insync.replicas", &min_isr),
        ]);
    }
    declarations.push(Declaration::Quorum(setup.quorum));
    let nodes = controllers.iter().chain(&brokers).copied();
    let nodes: Vec<NodeId> = nodes.sorted().dedup().collect();
    declarations.extend(environment_declarations(
        setup.environment,
        setup.start_time,
        setup.zone_latency,
        &nodes,
    ));
    let is_ideal = setup.environment == EnvironmentKind::Ideal;
    declarations.extend(is_ideal.then_some(Declaration::ConnectionErrors));
    declarations.extend(bugs.declarations());
    if initial_state.has_bootstrap_servers && !observers.is_empty() {
        declarations.push(bootstrap_servers(&controllers));
    }
    if setup.has_wildcard_listener {
        declarations.push(set("listeners", "CONTROLLER://0.0.0.0:9093"));
    }
    declarations.extend(log_settings(path));
    let (formats, edits) = first_formats(setup);
    let declarations = declarations.into_iter().map(Command::Declaration);
    let formats = formats.into_iter().map(Command::Action);
    let mut cluster = Cluster::from_preamble(declarations.chain(formats).collect());
    cluster.director.supervision = Supervision::RestartAfterFaults;
    for edit in edits {
        cluster.perform(edit);
    }
    if path.has_fault(Fault::PowerLoss)
        && let Some(time) = time_after_format(setup.tool(), setup.environment, path.seed)
    {
        cluster.run_for(time);
    }
    cluster
}
