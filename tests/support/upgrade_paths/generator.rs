//! Generates upgrade paths (sequences of restarts, feature updates and voter changes) that real servers can run.

use std::collections::BTreeMap;

use determinism::Rng;
use records::NodeId;
use records::feature::Capability;
use rehearse::{NodeChanges, StartOrder, Step};
use releases::Release;

use super::path::Path;
use super::random::random_path;

pub(super) const CONTROLLERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const MAX_STEPS: usize = 3;

/// Generates one to three steps for three voters, plus one `kill -9`. Half of the paths may contain an unsupported operation. No other
/// fault is injected, because real servers cannot be crashed at a chosen disk operation.
pub fn generate_path(seed: u64) -> Path {
    let mut rng = Rng::from_seed(seed).fork("path of real servers");
    let unsupported_count = rng.below(2) as usize;
    let drawn = loop {
        let path = random_path(&mut rng, unsupported_count);
        let has_three_voters = path.controllers() == CONTROLLERS && path.observers == 0;
        if has_three_voters
            && (path.brokers, path.is_combined) == (0, false)
            && (1..=MAX_STEPS).contains(&path.steps.len())
            && supports_admin_requests(&path)
        {
            break path;
        }
    };
    let mut steps = Vec::new();
    for step in drawn.steps {
        match step {
            Step::Roll(changes, _) => {
                let mut order = CONTROLLERS;
                rng.shuffle(&mut order);
                steps.extend(order.map(|id| roll_step(id, changes.releases[&id])));
            }
            step => steps.push(step),
        }
    }
    let kill = Step::Kill(CONTROLLERS[rng.below(3) as usize]);
    steps.insert(rng.below(steps.len() as u64 + 1) as usize, kill);
    Path {
        metadata_version: drawn.metadata_version,
        steps,
        ..Path::new(drawn.quorum, drawn.tool, drawn.start)
    }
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
    path.metadata_version.is_none_or(accepts_admin_requests)
        || !path.steps.iter().any(is_admin_request)
}

pub(super) fn restart_step(release: Release) -> Step {
    let releases = CONTROLLERS.map(|id| (id, release));
    Step::Restart(node_changes(releases.into()), StartOrder::default())
}

/// A step that restarts one node on `release`.
pub(super) fn roll_step(id: NodeId, release: Release) -> Step {
    let releases = BTreeMap::from([(id, release)]);
    Step::Roll(node_changes(releases), Some(vec![id]))
}

fn node_changes(releases: BTreeMap<NodeId, Release>) -> NodeChanges {
    NodeChanges {
        releases,
        ..NodeChanges::default()
    }
}
