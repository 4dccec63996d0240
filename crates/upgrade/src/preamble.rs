//! Configures and formats the cluster on which an upgrade path starts.

use engine::describe::version_name;
use engine::run::BugOverrides;
use engine::run::setting::address;
use records::NodeId;
use records::feature::{METADATA_VERSION, MetadataVersion};
use scenario::action::{Declaration, DiskAction, Format, FormatVoters};
use scenario::{Command, Spanned};

use crate::expected::ExpectedState;
use crate::path::{Brokers, History, UpgradePath};
use crate::step::Step;
use workload::{Cluster, set_config};

fn set(key: &str, value: &str) -> Declaration {
    set_config(None, key, value)
}

/// Declares the bootstrap servers. They must include controllers that are added later, because in Kafka 4.1 and older an observer
/// discovers the leader only through them.
pub(crate) fn bootstrap_servers(controllers: impl Iterator<Item = NodeId>) -> Declaration {
    set(
        "controller.quorum.bootstrap.servers",
        &controllers.map(address).collect::<Vec<_>>().join(","),
    )
}

/// The `format` action for `nodes`. It uses the running release at the finalized metadata.version, which keeps a rollback possible.
pub(crate) fn format(
    state: &ExpectedState,
    nodes: Vec<NodeId>,
    voters: Option<FormatVoters>,
) -> Format {
    let voters = voters.filter(|_| state.has_bootstrap_servers);
    Format {
        metadata_version: Some(version_name(MetadataVersion(state.level(METADATA_VERSION)))),
        ..Format::new(nodes, Some(state.release), voters)
    }
}

/// Creates the path's cluster, with its initial nodes formatted but not started.
pub(crate) fn cluster(
    path: &UpgradePath,
    initial_state: &ExpectedState,
    bugs: &BugOverrides,
) -> Cluster {
    let setup = &path.setup;
    let added_count = path
        .steps()
        .iter()
        .filter(|step| **step == Step::AddController)
        .count();
    let controllers: Vec<NodeId> = (1..).take(setup.voters + added_count).map(NodeId).collect();
    let ((voters, observers), brokers) = (controllers.split_at(setup.voters), setup.broker_ids());
    let spanned = |ids: &[NodeId]| ids.iter().copied().map(Spanned::unspanned).collect();
    let mut declarations = vec![
        Declaration::Seed(path.seed),
        Declaration::Controllers(spanned(voters)),
    ];
    declarations.extend((added_count > 0).then(|| Declaration::Observers(spanned(observers))));
    if !brokers.is_empty() {
        declarations.extend([
            Declaration::Brokers(spanned(&brokers)),
            set(
                "default.replication.factor",
                &brokers.len().min(3).to_string(),
            ),
            set("min.insync.replicas", &brokers.len().min(2).to_string()),
        ]);
    }
    declarations.extend([
        Declaration::Quorum(setup.quorum),
        Declaration::RandomDelays,
        Declaration::ConnectionErrors,
        Declaration::Strict,
    ]);
    declarations.extend(bugs.declarations());
    if initial_state.has_bootstrap_servers && added_count > 0 {
        declarations.push(bootstrap_servers(controllers.iter().copied()));
    }
    if setup.has_wildcard_listener {
        declarations.push(set("listeners", "CONTROLLER://0.0.0.0:9093"));
    }
    // These settings trigger snapshots and segment deletion within a minute. With the defaults, that takes up to a week.
    if setup.history >= History::Snapshots {
        declarations.push(set(
            "metadata.log.max.record.bytes.between.snapshots",
            "3000",
        ));
    }
    // Roll a segment for each no-op batch, so that the first remaining segment begins at the log start offset.
    if setup.history >= History::DeletedLogStart {
        declarations.extend([
            set("metadata.log.segment.ms", "100"),
            set("metadata.max.retention.bytes", "1000"),
        ]);
    }
    let mut formats = vec![format(
        initial_state,
        voters.to_vec(),
        Some(FormatVoters::InitialControllers),
    )];
    if let Brokers::Separate(_) = setup.brokers {
        formats.push(format(initial_state, brokers, None));
    }
    let formats = formats
        .into_iter()
        .map(|format| Command::Action(DiskAction::Format(format).into()));
    let declarations = declarations.into_iter().map(Command::Declaration);
    Cluster::from_preamble(declarations.chain(formats).collect())
}
