//! Generates upgrade paths (sequences of restarts, feature updates and voter changes) that real servers can run.

use std::collections::BTreeMap;

use determinism::Rng;
use records::NodeId;
use records::feature::Capability;
use rehearse::{NodeChanges, RollOrder, StartOrder, Step};
use releases::Release;
use upgrade::profile::{Checkpoints, Path, PathStep, Scope, Start};

/// The releases that are recorded on real servers, one for each minor version from 3.9 on.
pub const RELEASES: [Release; 6] = [
    Release::V3_9_2,
    Release::V4_0_2,
    Release::V4_1_2,
    Release::V4_2_1,
    Release::V4_3_1,
    Release::V4_4_0,
];
pub(super) const CONTROLLERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const MAX_STEPS: usize = 3;

/// Generates one to three steps for three voters, plus one `kill -9`. Half of the paths may contain an unsupported
/// operation. No other fault (`trouble`) is injected, because real servers cannot be crashed at a chosen disk operation.
pub fn generate_path(seed: u64) -> Path {
    let mut rng = Rng::from_seed(seed).fork("path of real servers");
    let scope = if rng.chance(1, 2) {
        Scope::Supported
    } else {
        Scope::WITH_UNSUPPORTED
    };
    let mut path = loop {
        let path = Path::generate(rng.next_u64(), scope);
        let has_three_voters = path.voters == CONTROLLERS.len() && path.observers == 0;
        if has_three_voters
            && (1..=MAX_STEPS).contains(&path.steps().len())
            && supports_admin_requests(&path)
        {
            break path;
        }
    };
    let mut steps = Vec::new();
    for entry in path.steps() {
        match entry.step.clone() {
            Step::Roll(changes, _) => {
                let mut order = CONTROLLERS;
                rng.shuffle(&mut order);
                let release = target_release(&changes);
                steps.extend(order.map(|id| roll_step(id, release)));
            }
            Step::Restart(changes, _) => steps.push(restart_step(target_release(&changes))),
            step => steps.push(step),
        }
    }
    let kill = Step::Kill(CONTROLLERS[rng.below(3) as usize]);
    steps.insert(rng.below(steps.len() as u64 + 1) as usize, kill);
    *path.steps_mut() = path_steps(steps);
    // Kafka's default snapshot interval.
    path.checkpoints = Checkpoints::Hourly;
    // `tool` is the release of the `kafka-storage` that formats the nodes.
    path.tool = recorded_release(path.tool);
    path.start = Start {
        release: recorded_release(path.start.release),
        trouble: None,
    };
    path
}

/// Without brokers, admin requests go to the controllers, which requires 3.7-IV0 or later.
fn supports_admin_requests(path: &Path) -> bool {
    let table = path.tool.rules().features;
    let accepts_admin_requests =
        |version| table.supports(version, Capability::ControllerRegistration);
    let is_admin_request = |step: &Step| {
        matches!(
            step,
            Step::UpdateFeature { .. } | Step::AddVoter(_) | Step::RemoveVoter(_)
        )
    };
    let steps = path.steps();
    path.metadata_version.is_none_or(accepts_admin_requests)
        || !steps.iter().any(|entry| is_admin_request(&entry.step))
}

pub(super) fn path_steps(steps: Vec<Step>) -> Vec<PathStep> {
    let steps = steps.into_iter();
    steps
        .map(|step| PathStep {
            step,
            trouble: None,
        })
        .collect()
}

pub(super) fn restart_step(release: Release) -> Step {
    let releases = CONTROLLERS.map(|id| (id, release));
    Step::Restart(node_changes(releases.into()), StartOrder::RANDOM)
}

/// A step that restarts one node on `release`.
pub(super) fn roll_step(id: NodeId, release: Release) -> Step {
    let releases = BTreeMap::from([(id, release)]);
    Step::Roll(node_changes(releases), RollOrder::Given(vec![id]))
}

fn node_changes(releases: BTreeMap<NodeId, Release>) -> NodeChanges {
    NodeChanges {
        releases,
        ..NodeChanges::default()
    }
}

/// The release in [`RELEASES`] for the minor version that all nodes run after `changes`.
fn target_release(changes: &NodeChanges) -> Release {
    let first = changes.releases.values().next();
    recorded_release(*first.expect("a generated path names every node's release"))
}

/// The release in [`RELEASES`] that has the same minor version.
fn recorded_release(release: Release) -> Release {
    let line = |release: Release| release.rule_set().line();
    let same_line = RELEASES
        .into_iter()
        .find(|candidate| line(*candidate) == line(release));
    same_line.expect("every release line is in RELEASES")
}
