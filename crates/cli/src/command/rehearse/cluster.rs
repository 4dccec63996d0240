//! Reads the nodes that the arguments name.

use node_input::rehearsal::{ClusterFiles, LoadedCluster};
use rehearse::planning::StepArg;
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
        writeln!(console.err, "warning: {warning}")?;
    }
    Ok(cluster?)
}
