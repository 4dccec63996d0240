//! Generates random plans for the plan runner of `rehearse`.

use determinism::Rng;
use disk::Operation;
use records::feature::{KRAFT_VERSION, METADATA_VERSION, MetadataVersion};
use rehearse::{NodeChanges, PhaseFault, StartOrder, Step};
use releases::Release;
use scenario::action::{DiskPoint, QuorumKind, UpgradeType};

use super::expected::Expected;
use super::path::Path;

/// The releases of the paths, one for each minor version from 3.9 on.
pub const RELEASES: [Release; 6] = [
    Release::V3_9_2,
    Release::V4_0_2,
    Release::V4_1_2,
    Release::V4_2_1,
    Release::V4_3_1,
    Release::V4_4_0,
];
const CRASH_POINTS: [(Operation, &str); 5] = [
    (Operation::Append, "*.log"),
    (Operation::Sync, "*.log"),
    (Operation::Sync, "quorum-state"),
    (Operation::Rename, "quorum-state"),
    (Operation::Rename, "leader-epoch-checkpoint"),
];
/// The lowest metadata.version of a dynamic quorum.
const MIN_DYNAMIC_VERSION: &str = "3.9-IV0";
const MAX_STEPS: u64 = 5;
const ATTEMPTS_PER_STEP: usize = 16;

fn pick<T: Clone>(rng: &mut Rng, choices: &[T]) -> T {
    rng.pick(choices).expect("there is a choice").clone()
}

/// Generates a path with up to five steps, of which at most `unsupported_count` are unsupported.
pub fn random_path(rng: &mut Rng, mut unsupported_count: usize) -> Path {
    let (mut path, mut state) = loop {
        let path = random_cluster(rng);
        let state = path.expected();
        if state.is_supported || unsupported_count > 0 && rng.chance(1, 2) {
            unsupported_count -= usize::from(!state.is_supported);
            break (path, state);
        }
    };
    let fault = random_fault(&path, rng);
    path.faults.extend(fault.map(|fault| (0, fault)));
    if path.brokers > 0 || path.is_combined {
        path.steps.push(Step::CreateTopic("orders".to_owned(), 4));
    }
    for _ in 0..rng.below(MAX_STEPS + 1) {
        let mut steps = (0..ATTEMPTS_PER_STEP).map(|_| random_step(&path, &state, rng));
        let is_allowed = |step: &Step| unsupported_count > 0 || state.clone().apply(step);
        let Some(step) = steps.find(is_allowed) else {
            continue;
        };
        unsupported_count -= usize::from(!state.apply(&step));
        // During these steps, a majority must keep all records.
        let needs_majority = matches!(
            step,
            Step::Reformat(_) | Step::AddVoter(_) | Step::RemoveVoter(_)
        );
        if matches!(step, Step::Roll(..)) && path.brokers > 0 {
            let position = path.steps.len() + rng.below(2) as usize;
            path.steps.push(step);
            path.steps
                .insert(position, Step::RollBrokers(state.release));
        } else {
            path.steps.push(step);
        }
        if !needs_majority && state.wiped_voters.is_empty() {
            let (phase, fault) = (path.steps.len(), random_fault(&path, rng));
            path.faults.extend(fault.map(|fault| (phase, fault)));
        }
    }
    path
}

fn random_cluster(rng: &mut Rng) -> Path {
    let (quorum, tool) = (pick(rng, &QuorumKind::ALL), pick(rng, &RELEASES));
    let features = tool.features();
    let minimum = match (quorum, features.metadata_version_named(MIN_DYNAMIC_VERSION)) {
        (QuorumKind::Dynamic, Some(first)) => first.version,
        _ => features.minimum_bootstrap,
    };
    Path {
        voters: pick(rng, &[1, 3, 3, 3, 5]),
        observers: usize::from(quorum == QuorumKind::Dynamic && rng.chance(1, 3)),
        brokers: pick(rng, &[0, 0, 0, 0, 1, 2]),
        is_combined: rng.chance(1, 6),
        metadata_version: (rng.chance(1, 2)).then(|| random_version(tool, rng).max(minimum)),
        has_frequent_snapshots: rng.chance(1, 3),
        ..Path::new(quorum, tool, pick(rng, &RELEASES))
    }
}

fn random_version(release: Release, rng: &mut Rng) -> MetadataVersion {
    let table = release.features();
    let versions = table.metadata_versions.iter().map(|info| info.version);
    let versions: Vec<_> = versions
        .filter(|version| table.is_production(*version))
        .collect();
    pick(rng, &versions)
}

fn random_step(path: &Path, state: &Expected, rng: &mut Rng) -> Step {
    let (controllers, release) = (path.controllers(), pick(rng, &RELEASES));
    let node = pick(rng, &controllers);
    let update = |feature: &str, level, change| Step::UpdateFeature {
        feature: feature.to_owned(),
        level,
        change,
    };
    match rng.below(20) {
        0..8 => {
            let changes = NodeChanges::for_release(&controllers, release);
            Step::Roll(changes, None)
        }
        8..10 => {
            let nodes = [controllers, path.separate_brokers()].concat();
            let changes = NodeChanges::for_release(&nodes, release);
            Step::Restart(changes, StartOrder::default())
        }
        10..13 => {
            let level = state.release.features().latest_production.0;
            update(METADATA_VERSION, level, UpgradeType::Upgrade)
        }
        13 => {
            let level = random_version(release, rng).0;
            let change = if Some(level) < state.facts.metadata_version {
                pick(rng, &[UpgradeType::Downgrade, UpgradeType::UnsafeDowngrade])
            } else {
                UpgradeType::Upgrade
            };
            update(METADATA_VERSION, level, change)
        }
        14 => update(KRAFT_VERSION, 1, UpgradeType::Upgrade),
        15 | 16 => Step::AddVoter(node),
        17 => Step::RemoveVoter(node),
        _ => Step::Reformat(node),
    }
}

fn random_fault(path: &Path, rng: &mut Rng) -> Option<PhaseFault> {
    match rng.below(12) {
        0..4 => {
            let (operation, file) = pick(rng, &CRASH_POINTS);
            let point = DiskPoint {
                what: Some((operation, file.to_owned())),
                nth: 1 + rng.below(4) as u32,
            };
            Some(PhaseFault::Crash(pick(rng, &path.controllers()), point))
        }
        4 => Some(PhaseFault::LeadersCutOff),
        _ => None,
    }
}
