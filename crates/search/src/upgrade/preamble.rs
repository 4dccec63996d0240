//! The configurations and the first disks of a path's cluster.

use engine::describe::version_name;
use engine::run::BugOverrides;
use engine::run::setting::address;
use records::NodeId;
use records::feature::{METADATA_VERSION, MetadataVersion};
use scenario::action::{Declaration, DiskAction, Format, FormatVoters};
use scenario::{Command, Spanned};

use super::expected::Expected;
use super::path::{Brokers, History, UpgradePath};
use super::step::Step;
use crate::cluster::Cluster;

fn set(key: &str, value: &str) -> Declaration {
    Declaration::Set {
        node: None,
        key: Spanned::made(key.to_owned()),
        value: value.to_owned(),
    }
}

/// The list must include controllers that are added later, because up to 4.1 an observer asks only these servers for
/// the leader.
pub(super) fn bootstrap_servers(controllers: impl Iterator<Item = NodeId>) -> Declaration {
    set(
        "controller.quorum.bootstrap.servers",
        &controllers.map(address).collect::<Vec<_>>().join(","),
    )
}

/// Formats with the running release at the finalized metadata.version, which keeps a rollback possible.
pub(super) fn format(state: &Expected, nodes: Vec<NodeId>, voters: Option<FormatVoters>) -> Format {
    Format {
        metadata_version: Some(version_name(MetadataVersion(state.level(METADATA_VERSION)))),
        ..Format::plain(
            nodes,
            Some(state.release),
            voters.filter(|_| state.has_bootstrap_servers),
        )
    }
}

/// The formatted nodes, none of which runs.
pub(super) fn cluster(path: &UpgradePath, first: &Expected, bugs: &BugOverrides) -> Cluster {
    let setup = &path.setup;
    let added = path
        .steps()
        .iter()
        .filter(|step| **step == Step::AddController)
        .count();
    let controllers: Vec<NodeId> = (1..).take(setup.voters + added).map(NodeId).collect();
    let ((voters, observers), brokers) = (controllers.split_at(setup.voters), setup.broker_ids());
    let spanned = |ids: &[NodeId]| ids.iter().copied().map(Spanned::made).collect();
    let mut declarations = vec![
        Declaration::Seed(path.seed),
        Declaration::Controllers(spanned(voters)),
    ];
    declarations.extend((added > 0).then(|| Declaration::Observers(spanned(observers))));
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
    if first.has_bootstrap_servers && added > 0 {
        declarations.push(bootstrap_servers(controllers.iter().copied()));
    }
    if setup.has_wildcard_listener {
        declarations.push(set("listeners", "CONTROLLER://0.0.0.0:9093"));
    }
    // These settings produce within a minute what normally takes a week.
    if setup.history >= History::Snapshots {
        declarations.push(set(
            "metadata.log.max.record.bytes.between.snapshots",
            "3000",
        ));
    }
    // Each idle batch gets a segment, so that the files begin where the log does.
    if setup.history >= History::DeletedLogStart {
        declarations.extend([
            set("metadata.log.segment.ms", "100"),
            set("metadata.max.retention.bytes", "1000"),
        ]);
    }
    let mut formats = vec![format(
        first,
        voters.to_vec(),
        Some(FormatVoters::InitialControllers),
    )];
    if let Brokers::Separate(_) = setup.brokers {
        formats.push(format(first, brokers, None));
    }
    let formats = formats
        .into_iter()
        .map(|format| Command::Action(DiskAction::Format(format).into()));
    Cluster::prepared_by(
        declarations
            .into_iter()
            .map(Command::Declaration)
            .chain(formats)
            .collect(),
    )
}
