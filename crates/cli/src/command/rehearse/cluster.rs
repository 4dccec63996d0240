//! Reads the nodes that the arguments name.

use std::collections::BTreeMap;

use engine::describe::nodes;
use itertools::Itertools as _;
use itertools::join;
use output::{Block, Summary};
use records::NodeId;
use rehearse::ClientSettings;
use rehearse::input::rehearsal::{ClusterFiles, LoadedCluster};
use rehearse::planning::PathLine;
use serde_json::{Value, json};
use terminal::{CommandError, Console, Diagnosis};

use super::args::CopiesArgs;
use crate::printing::node_numbers;

const NOT_RUNNING: (&str, &str) = ("not running", "not_running");

/// Reads the nodes, and builds the plans that start them and then apply `steps`. `warnings` may explain an error, too.
pub(crate) fn read(
    copies: &CopiesArgs,
    steps: &[PathLine],
    warnings: &mut Vec<String>,
) -> Result<LoadedCluster, Diagnosis> {
    let files = ClusterFiles {
        nodes: copies.nodes.clone(),
        archives: copies.archives.clone(),
        releases: copies.on.clone(),
        steps: steps.to_vec(),
        bugs: copies.overrides.overrides()?,
        seed: copies.first_seed(),
        live_copies: copies.live_copies,
        assumptions: copies.assume.clone(),
        accepted: copies.accept.clone(),
    };
    for release in files.all_releases() {
        copies.overrides.reject_overrides_on_jars(release)?;
    }
    LoadedCluster::read(&files, warnings)
}

/// Calls `read`, and prints its warnings even if it fails.
pub(crate) fn with_warnings<T>(
    console: &mut Console,
    read: impl FnOnce(&mut Vec<String>) -> Result<T, Diagnosis>,
) -> Result<T, CommandError> {
    let mut warnings = Vec::new();
    let result = read(&mut warnings);
    for warning in warnings {
        console.notify(&format!("warning: {warning}"))?;
    }
    Ok(result?)
}

/// The nodes whose archives record that Kafka was not running.
pub(crate) fn stopped_nodes(cluster: &LoadedCluster) -> Vec<NodeId> {
    let stopped = states(cluster).remove(&NOT_RUNNING);
    stopped.unwrap_or_default()
}

/// The nodes by their state when their files were copied, which has a text and a key in JSON. Only an archive records it.
fn states(cluster: &LoadedCluster) -> BTreeMap<(&'static str, &'static str), Vec<NodeId>> {
    let mut states: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
    let contradicting = cluster.inputs.stopped_despite_live_copies();
    for source in cluster.sources.iter().sorted_by_key(|source| source.node()) {
        let state = match source.collection {
            Some(collection) if collection.was_running => ("running", "running"),
            Some(_) => NOT_RUNNING,
            None if cluster.is_stop_confirmed && source.has_lock_file => {
                ("killed, as you have confirmed", "assumed_killed")
            }
            None if cluster.is_stop_confirmed => {
                ("stopped, as you have confirmed", "assumed_stopped")
            }
            None if contradicting.contains(&source.node()) => {
                ("not running, as the files show", "assumed_stopped")
            }
            None if cluster.copied_while_running => ("assumed to be running", "assumed_running"),
            None if source.has_lock_file => (
                "running or killed, assumed killed (see --live-copies)",
                "assumed_killed",
            ),
            None => (
                "unknown, assumed stopped (see --live-copies)",
                "assumed_stopped",
            ),
        };
        states.entry(state).or_default().push(source.node());
    }
    states
}

/// Which nodes were running when their files were copied.
pub(crate) fn running_nodes(cluster: &LoadedCluster) -> Block {
    let states = states(cluster).into_iter();
    let states = states.map(|((text, _), ids)| format!("{}: {text}", nodes(&ids)));
    Block::step("when copied", join(states, "; "))
}

/// A JSON object with the key `when_copied`, which says the same as [`running_nodes`].
pub(crate) fn when_copied(cluster: &LoadedCluster) -> Value {
    let states = states(cluster)
        .into_iter()
        .map(|((_, key), ids)| (key, node_numbers(&ids)));
    json!({"when_copied": BTreeMap::from_iter(states)})
}

/// Completes the calls of Kafka's tools in an answer, if the cluster has a secured listener.
pub(crate) fn add_client_settings(summary: &mut Summary, settings: &ClientSettings) {
    settings.add_to(&mut summary.headline);
    for block in &mut summary.blocks {
        match block {
            Block::Text(_, text) | Block::Step(_, text) | Block::Command(_, text) => {
                settings.add_to(text);
            }
            Block::Table(table) => {
                for cell in table.rows.iter_mut().flatten() {
                    settings.add_to(&mut cell.text);
                }
            }
            Block::Nested(inner) | Block::Details(inner) => add_client_settings(inner, settings),
            _ => {}
        }
    }
}
