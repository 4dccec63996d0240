//! Configures, formats, reads and truncates the log directory of a node, as the Java harness for real Kafka does.

use config::ServerConfig;
use determinism::Rng;
use disk::Disk as _;
use itertools::Itertools as _;
use node::NodeConfig;
use raft_log::batch::Batch;
use raft_log::log::is_segment_file;
use records::{NodeId, Uuid};
use scenario::action::QuorumKind;
use storage_tool::{FormatRequest, PresetValues, QuorumFlag, SeededValues, plan};
use world::SimDisk;

use super::exception::Exception;
use super::setup::Setup;

/// The log directory of every node. Each node has its own disk.
const LOG_DIR: &str = "/kafka";
const METADATA_PARTITION_DIR: &str = "/kafka/__cluster_metadata-0";
/// The time of formatting (the year 2100), in ms since 1970. The Java harness formats with the real clock, which is ahead of the simulated
/// clock, so retention never deletes the bootstrap checkpoint at offset 0. A time in the future has the same effect.
const FORMATTED_AT_MS: i64 = 4_102_444_800_000;

pub(super) fn directory_id(node: NodeId) -> Uuid {
    nth_directory_id(node, 0)
}

fn nth_directory_id(node: NodeId, replacements: u64) -> Uuid {
    uuid(0x4b72_6166_7453_6d00 + replacements, node.0.into())
}

/// Like Java's `new Uuid(high, low)`.
pub(super) fn uuid(high: u64, low: i64) -> Uuid {
    Uuid::from_bytes((u128::from(high) << 64 | u128::from(low.cast_unsigned())).to_be_bytes())
}

pub(super) fn port(node: NodeId) -> i32 {
    9000 + node.0
}

pub(super) fn node_config(setup: &Setup, node: NodeId) -> Result<NodeConfig, Exception> {
    let (quorum_key, voter_prefix): (_, fn(NodeId) -> String) = match setup.quorum {
        QuorumKind::Static => ("controller.quorum.voters", |id| format!("{id}@")),
        QuorumKind::Dynamic => ("controller.quorum.bootstrap.servers", |_| String::new()),
    };
    let address = |id: &NodeId| format!("{}localhost:{}", voter_prefix(*id), port(*id));
    let voters: Vec<String> = setup.nodes.iter().map(address).collect();
    let listener = format!("CONTROLLER://localhost:{}", port(node));
    let entries = [
        ("process.roles", "controller".to_owned()),
        ("node.id", node.to_string()),
        ("controller.listener.names", "CONTROLLER".to_owned()),
        ("listeners", listener),
        ("log.dirs", LOG_DIR.to_owned()),
        (quorum_key, voters.join(",")),
    ];
    let mut entries = Vec::from(entries.map(|(key, value)| (key.to_owned(), value)));
    let node_overrides = setup.node_properties.get(&node).into_iter().flatten();
    let overrides = setup.properties.iter().chain(node_overrides);
    entries.extend(overrides.map(|(key, value)| (key.clone(), value.clone())));
    let exception =
        "java.lang.reflect.InvocationTargetException; java.lang.IllegalArgumentException";
    let mut server = ServerConfig::parse(&setup.rules, entries)
        .map_err(|error| Exception::new(exception, error))?;
    if server.node_id != node {
        let configured_id = server.node_id;
        return Err(Exception::illegal_argument(format!(
            "node {node} cannot have node.id={configured_id}"
        )));
    }
    // The Java harness passes a sorted map of the voters to the Raft client.
    server.quorum_voters.sort_by_key(|(id, _)| *id);
    Ok(NodeConfig::on_localhost(server))
}

/// Formats a new disk with the release's storage tool. `replacements` is the number of times the node's directory was replaced.
pub(super) fn format_disk(
    setup: &Setup,
    config: &NodeConfig,
    replacements: u64,
) -> Result<SimDisk, Exception> {
    let node = config.node_id();
    let quorum = match setup.quorum {
        QuorumKind::Static => QuorumFlag::None,
        QuorumKind::Dynamic if setup.nodes.contains(&node) => {
            let voter = |id: &NodeId| format!("{id}@localhost:{}:{}", port(*id), directory_id(*id));
            QuorumFlag::InitialControllers(setup.nodes.iter().map(voter).join(","))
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
    let seeded_values = SeededValues::new(Rng::from_seed(setup.seed as u64), FORMATTED_AT_MS);
    let mut random = PresetValues::with_fallback(seeded_values);
    random.set_directory_id(LOG_DIR, nth_directory_id(node, replacements));
    let mut disk = SimDisk::new();
    let plan = plan(
        &setup.rules,
        config.server(),
        &request,
        &mut disk,
        &mut random,
    )
    .map_err(Exception::illegal_argument)?;
    plan.write(&mut disk, &mut random)
        .map_err(Exception::illegal_argument)?;
    Ok(disk)
}

pub(super) fn read_log_batches(disk: &mut SimDisk) -> Result<Vec<Batch>, Exception> {
    let mut batches = Vec::new();
    for name in segment_names(disk) {
        let path = format!("{METADATA_PARTITION_DIR}/{name}");
        let bytes = disk.read(&path).map_err(Exception::illegal_argument)?;
        for batch in raft_log::batch::read_batches(&name, &bytes, 0) {
            batches.push(batch.map_err(Exception::illegal_argument)?);
        }
    }
    Ok(batches)
}

fn segment_names(disk: &mut SimDisk) -> Vec<String> {
    let entries = disk.list(METADATA_PARTITION_DIR).unwrap_or_default();
    let names = entries.into_iter().map(|entry| entry.name);
    names.filter(|name| is_segment_file(name)).collect()
}

/// Truncates the log before the batch that contains `offset`, as if the rest had not been flushed.
pub(super) fn truncate_log_from(disk: &mut SimDisk, offset: i64) -> Result<(), Exception> {
    for name in segment_names(disk) {
        let path = format!("{METADATA_PARTITION_DIR}/{name}");
        let bytes = disk.read(&path).map_err(Exception::illegal_argument)?;
        let kept_bytes: usize = raft_log::batch::read_batches(&name, &bytes, 0)
            .map_while(Result::ok)
            .filter(|batch| batch.last_offset() < offset)
            .map(|batch| batch.size())
            .sum();
        disk.truncate(&path, kept_bytes as u64)
            .map_err(Exception::illegal_argument)?;
    }
    Ok(())
}
