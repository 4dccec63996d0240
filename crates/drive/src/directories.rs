//! The content of a node's directory before its first start and after a crash.

use config::ServerConfig;
use determinism::Rng;
use disk::Disk as _;
use node::NodeConfig;
use raft_log::batch::Batch;
use raft_log::log::is_segment_file;
use records::{NodeId, Uuid};
use storage_tool::{FormatRequest, Prescribed, QuorumFlag, SeededDraws, plan};
use world::SimDisk;

use super::{CommandRefusal, QuorumKind, Setup};

/// The log directory of every node. Each node has its own disk.
const DIRECTORY: &str = "/kafka";
/// The directory of the metadata partition.
const PARTITION: &str = "/kafka/__cluster_metadata-0";
/// The time of formatting, in ms since 1970. The driver formats with the clock of its real machine, which is ahead of the clocks of the
/// schedules. The zero checkpoint therefore never expires.
const FORMATTED_AT_MS: i64 = 4_102_444_800_000;

/// The directory id that the driver gives to a node.
pub(super) fn directory_id(node: NodeId) -> Uuid {
    nth_directory_id(node, 0)
}

/// The directory id of a node after `replaced` replacements of its directory.
fn nth_directory_id(node: NodeId, replaced: u64) -> Uuid {
    let mut bytes = [0; 16];
    bytes[..8].copy_from_slice(&(0x4b72_6166_7453_6d00_u64 + replaced).to_be_bytes());
    bytes[8..].copy_from_slice(&(i64::from(node.0)).to_be_bytes());
    Uuid::from_bytes(bytes)
}

/// The port of a node's only listener.
pub(super) fn port(node: NodeId) -> i32 {
    9000 + node.0
}

/// The `server.properties` of a node.
pub(super) fn configuration(setup: &Setup, node: NodeId) -> Result<NodeConfig, CommandRefusal> {
    let entry = |key: &str, value: String| (key.to_owned(), value);
    let voters = |prefix: fn(NodeId) -> String| {
        let named = setup
            .nodes
            .iter()
            .map(|id| format!("{}localhost:{}", prefix(*id), port(*id)));
        named.collect::<Vec<_>>().join(",")
    };
    let quorum = match setup.quorum {
        QuorumKind::Static => entry("controller.quorum.voters", voters(|id| format!("{id}@"))),
        QuorumKind::Dynamic => entry(
            "controller.quorum.bootstrap.servers",
            voters(|_| String::new()),
        ),
    };
    let mut entries = vec![
        entry("process.roles", "controller".to_owned()),
        entry("node.id", node.to_string()),
        entry("controller.listener.names", "CONTROLLER".to_owned()),
        entry(
            "listeners",
            format!("CONTROLLER://localhost:{}", port(node)),
        ),
        entry("log.dirs", DIRECTORY.to_owned()),
        quorum,
    ];
    let node_overrides = setup.node_properties.get(&node).into_iter().flatten();
    let given = setup.properties.iter().chain(node_overrides);
    entries.extend(given.map(|(key, value)| (key.clone(), value.clone())));
    let exception =
        "java.lang.reflect.InvocationTargetException; java.lang.IllegalArgumentException";
    let mut server = ServerConfig::parse(&setup.rules, entries)
        .map_err(|error| CommandRefusal::with_exception(exception, error))?;
    if server.node_id != node {
        let given = server.node_id;
        return Err(CommandRefusal::refused(format!(
            "node {node} cannot have node.id={given}"
        )));
    }
    // The driver passes a sorted map of the voters to the client.
    server.quorum_voters.sort_by_key(|(id, _)| *id);
    Ok(NodeConfig::new(server))
}

/// A disk after formatting with the tool of the release. `replaced` is the number of earlier directories with other ids.
pub(super) fn formatted(
    setup: &Setup,
    config: &NodeConfig,
    replaced: u64,
) -> Result<SimDisk, CommandRefusal> {
    let node = config.node_id();
    let quorum = match setup.quorum {
        QuorumKind::Static => QuorumFlag::None,
        QuorumKind::Dynamic if setup.nodes.contains(&node) => {
            let voter = |id: &NodeId| format!("{id}@localhost:{}:{}", port(*id), directory_id(*id));
            QuorumFlag::InitialControllers(
                setup.nodes.iter().map(voter).collect::<Vec<_>>().join(","),
            )
        }
        QuorumKind::Dynamic => QuorumFlag::NoInitialControllers,
    };
    let request = FormatRequest {
        quorum,
        release_version: setup.release_version.clone(),
        features: setup.features.clone(),
        scram: setup.scram.clone(),
        ..FormatRequest::new(setup.cluster_id.clone())
    };
    let seeded = SeededDraws::new(Rng::from_seed(setup.seed as u64), FORMATTED_AT_MS);
    let mut draws = Prescribed::over(seeded);
    draws.directory(DIRECTORY, nth_directory_id(node, replaced));
    let mut disk = SimDisk::new();
    let plan = plan(
        &setup.rules,
        config.server(),
        &request,
        &mut disk,
        &mut draws,
    )
    .map_err(CommandRefusal::refused)?;
    plan.write(&mut disk, &mut draws)
        .map_err(CommandRefusal::refused)?;
    Ok(disk)
}

/// The batches of all segments.
pub(super) fn batches(disk: &mut SimDisk) -> Result<Vec<Batch>, CommandRefusal> {
    let mut batches = Vec::new();
    for name in segments(disk) {
        let path = format!("{PARTITION}/{name}");
        let bytes = disk.read(&path).map_err(CommandRefusal::refused)?;
        for batch in raft_log::batch::read_batches(&name, &bytes, 0) {
            batches.push(batch.map_err(CommandRefusal::refused)?);
        }
    }
    Ok(batches)
}

/// A directory that was never formatted has no segments.
fn segments(disk: &mut SimDisk) -> Vec<String> {
    let entries = disk.list(PARTITION).unwrap_or_default();
    let names = entries.into_iter().map(|entry| entry.name);
    names.filter(|name| is_segment_file(name)).collect()
}

/// Removes the batches from `offset` on from every segment, as if they had not been flushed.
pub(super) fn truncate_log_from(disk: &mut SimDisk, offset: i64) -> Result<(), CommandRefusal> {
    for name in segments(disk) {
        let path = format!("{PARTITION}/{name}");
        let bytes = disk.read(&path).map_err(CommandRefusal::refused)?;
        let kept: usize = raft_log::batch::read_batches(&name, &bytes, 0)
            .map_while(Result::ok)
            .filter(|batch| batch.last_offset() < offset)
            .map(|batch| batch.size())
            .sum();
        disk.truncate(&path, kept as u64)
            .map_err(CommandRefusal::refused)?;
    }
    Ok(())
}
