//! Reads the nodes that the arguments name.

use std::collections::{BTreeMap, BTreeSet};

use engine::describe::nodes;
use node_input::given::InputNode;
use node_input::rehearsal::{ClusterFiles, LoadedCluster};
use records::NodeId;
use rehearse::planning::StepArg;
use summary::Block;
use terminal::{CommandError, Console};

use super::args::CopiesArgs;

/// Reads the nodes, builds the plans that start them and then apply `steps`, and prints the warnings.
pub(in crate::command) fn read(
    copies: &CopiesArgs,
    steps: &[StepArg],
    console: &mut Console,
) -> Result<LoadedCluster, CommandError> {
    let files = ClusterFiles {
        nodes: copies.nodes.clone(),
        archives: copies.archives.clone(),
        releases: copies.on.clone(),
        steps: steps.to_vec(),
        bugs: copies.override_args().overrides()?,
        seed: copies.seed,
        live_copies: copies.live_copies,
        assumptions: copies.assume.clone(),
    };
    for release in files.all_releases() {
        copies.override_args().reject_overrides_on_jars(release)?;
    }
    let mut warnings = Vec::new();
    let cluster = LoadedCluster::read(&files, &mut warnings);
    for warning in warnings {
        console.notify(&format!("warning: {warning}"))?;
    }
    Ok(cluster?)
}

/// The nodes whose archives record that Kafka was not running.
pub(in crate::command) fn stopped_nodes(cluster: &LoadedCluster) -> Vec<NodeId> {
    let sources = cluster.sources.iter();
    let stopped = sources.filter(|source| source.collection.is_some_and(|it| !it.was_running));
    let ids: BTreeSet<NodeId> = stopped.map(InputNode::node).collect();
    Vec::from_iter(ids)
}

/// Which nodes were running when their files were copied. Only an archive records that.
pub(in crate::command) fn running_nodes(cluster: &LoadedCluster) -> Block {
    let mut states: BTreeMap<&str, BTreeSet<NodeId>> = BTreeMap::new();
    for source in &cluster.sources {
        let state = match source.collection {
            Some(collection) if collection.was_running => "running",
            Some(_) => "not running",
            None if cluster.copied_while_running => "assumed to be running",
            None if source.has_lock_file => "running or killed, assumed killed (see --live-copies)",
            None => "unknown, assumed stopped (see --live-copies)",
        };
        states.entry(state).or_default().insert(source.node());
    }
    let states = states
        .into_iter()
        .map(|(state, ids)| format!("{}: {state}", nodes(&Vec::from_iter(ids))));
    Block::step("when copied", crate::output::join(states, "; "))
}
