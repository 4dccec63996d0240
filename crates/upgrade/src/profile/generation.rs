//! Generates random upgrade paths from a seed.

use determinism::Rng;
use disk::Operation;
use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION, MetadataVersion};
use releases::Release;
use releases::raft::VoterRecords;
use scenario::action::{DiskPoint, QuorumKind, UpgradeType};

use super::expected_state::ExpectedState;
use super::path::{Checkpoints, Path, PathStep, Start};
use rehearse::{NodeChanges, PhaseFault, RollOrder, StartOrder, Step};

/// Which operations a generated path may contain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// Only operations that Kafka's documentation supports.
    Supported,
    /// Supported operations, and at most one unsupported operation.
    Beyond,
}

impl Scope {
    /// The preferred alias for [`Self::Beyond`].
    pub const WITH_UNSUPPORTED: Self = Self::Beyond;
}

/// The disk operations and files at which a process can crash. A generated crash hits one of the first four occurrences.
pub const CRASH_POINTS: [(Operation, &str); 7] = [
    (Operation::Create, "*.log"),
    (Operation::Append, "*.log"),
    (Operation::Sync, "*.log"),
    (Operation::Sync, "quorum-state"),
    (Operation::Rename, "quorum-state"),
    (Operation::Sync, "leader-epoch-checkpoint"),
    (Operation::Rename, "leader-epoch-checkpoint"),
];

/// The lowest metadata.version for kraft.version 1. Some releases refuse to format a dynamic quorum below it (KAFKA-19719).
const MIN_DYNAMIC_QUORUM_VERSION: &str = "3.9-IV0";
const MAX_STEPS: u64 = 5;
const MAX_ATTEMPTS_PER_STEP: usize = 16;

impl Path {
    /// Generates the path of a seed from the releases in [`Release::DEFAULT_UPGRADE_POOL`].
    pub fn generate(seed: u64, scope: Scope) -> Self {
        Path::generate_with(seed, scope, &Release::DEFAULT_UPGRADE_POOL)
    }

    /// Generates the path of a seed from `releases`, which must not be empty.
    pub fn generate_with(seed: u64, scope: Scope, releases: &[Release]) -> Self {
        let mut generator = Generator {
            rng: Rng::from_seed(seed).fork("upgrade path"),
            scope,
            releases,
            has_unsupported_step: false,
        };
        loop {
            if let Some(path) = generator.try_path() {
                return path;
            }
        }
    }
}

/// Every release except the KIP-1170 draft, which was never released.
pub fn published() -> Vec<Release> {
    crate::Generator::all_releases()
}

struct Generator<'a> {
    rng: Rng,
    scope: Scope,
    releases: &'a [Release],
    has_unsupported_step: bool,
}

impl Generator<'_> {
    /// Generates the steps (`legs`) and faults (`trouble`) of a path; `None` if the scope does not allow its first start.
    fn try_path(&mut self) -> Option<Path> {
        self.has_unsupported_step = false;
        let mut rules = self.releases.iter().map(|release| release.rules());
        let quorum = if rules.any(|rules| rules.raft.voter_records == VoterRecords::Unsupported) {
            QuorumKind::Static
        } else {
            self.pick(&[QuorumKind::Static, QuorumKind::Dynamic])
        };
        let tool = self.random_release();
        let mut path = Path {
            quorum,
            voters: self.pick(&[1, 3, 3, 3, 5]),
            observers: usize::from(quorum == QuorumKind::Dynamic && self.rng.chance(1, 3)),
            tool,
            metadata_version: self
                .rng
                .chance(1, 2)
                .then(|| self.random_initial_version(tool, quorum)),
            checkpoints: self.pick(&[Checkpoints::Hourly, Checkpoints::Hourly, Checkpoints::Often]),
            start: Start {
                release: self.random_release(),
                trouble: None,
            },
            legs: Vec::new(),
        };
        let mut state = ExpectedState::formatted(&path);
        let started = state.start(path.start.release);
        self.try_admit(started.is_ok()).then_some(())?;
        path.start.trouble = self.random_fault(&path);
        for _ in 0..self.rng.below(MAX_STEPS + 1) {
            let step = self.random_path_step(&path, &mut state);
            path.steps_mut().extend(step);
        }
        Some(path)
    }

    /// Returns whether the scope allows a step. Admitting an unsupported step uses up the path's allowance of one.
    fn try_admit(&mut self, is_supported: bool) -> bool {
        if is_supported {
            return true;
        }
        let accepted = self.scope == Scope::WITH_UNSUPPORTED && !self.has_unsupported_step;
        self.has_unsupported_step |= accepted;
        accepted
    }

    fn random_path_step(&mut self, path: &Path, state: &mut ExpectedState) -> Option<PathStep> {
        for _ in 0..MAX_ATTEMPTS_PER_STEP {
            let step = self.random_step(path, state);
            let mut next = state.clone();
            let is_supported = next.apply(&step).is_ok();
            if self.try_admit(is_supported) {
                *state = next;
                // Inject no fault during a reformat or a voter change, because a majority must keep all records.
                let needs_majority = matches!(
                    step,
                    Step::Reformat(_) | Step::AddVoter(_) | Step::RemoveVoter(_)
                );
                let fault = if needs_majority || state.has_wiped_voters() {
                    None
                } else {
                    self.random_fault(path)
                };
                return Some(PathStep {
                    step,
                    trouble: fault,
                });
            }
        }
        None
    }

    fn random_step(&mut self, path: &Path, state: &ExpectedState) -> Step {
        let node = self.pick(&path.nodes());
        match self.rng.below(20) {
            0..8 => Step::Roll(self.node_changes(path), RollOrder::LeaderLast),
            8..10 => Step::Restart(self.node_changes(path), StartOrder::RANDOM),
            10..13 => update_feature_step(
                METADATA_VERSION,
                state.release.rules().features.latest_production.0,
                UpgradeType::Upgrade,
            ),
            13 => {
                let source = match self.scope {
                    Scope::Supported => state.release,
                    Scope::WITH_UNSUPPORTED => self.random_release(),
                };
                let level = self.random_production_version(source);
                let change = if Some(level.0) < state.facts.metadata_version {
                    self.pick(&[UpgradeType::Downgrade, UpgradeType::UnsafeDowngrade])
                } else {
                    UpgradeType::Upgrade
                };
                update_feature_step(METADATA_VERSION, level.0, change)
            }
            14 => update_feature_step(KRAFT_VERSION, 1, UpgradeType::Upgrade),
            15 | 16 => Step::AddVoter(node),
            17 => Step::RemoveVoter(node),
            _ => Step::Reformat(node),
        }
    }

    fn node_changes(&mut self, path: &Path) -> NodeChanges {
        NodeChanges::for_release(&path.nodes(), self.random_release())
    }

    fn random_fault(&mut self, path: &Path) -> Option<PhaseFault> {
        match self.rng.below(12) {
            0..4 => {
                let (operation, file) = self.pick(&CRASH_POINTS);
                let point = DiskPoint {
                    what: Some((operation, file.to_owned())),
                    nth: 1 + self.rng.below(4) as u32,
                };
                let node: NodeId = self.pick(&path.nodes());
                Some(PhaseFault::Crash(node, point))
            }
            4 => Some(PhaseFault::LeadersCutOff),
            _ => None,
        }
    }

    fn random_release(&mut self) -> Release {
        self.pick(self.releases)
    }

    fn random_production_version(&mut self, release: Release) -> MetadataVersion {
        let table = release.rules().features;
        let versions = table.metadata_versions.iter().map(|info| info.version);
        let versions: Vec<_> = versions
            .filter(|version| table.is_production(*version))
            .collect();
        self.pick(&versions)
    }

    /// A random metadata.version with which `tool` can format this kind of quorum.
    fn random_initial_version(&mut self, tool: Release, quorum: QuorumKind) -> MetadataVersion {
        let table = tool.rules().features;
        let dynamic_minimum = table.metadata_version_named(MIN_DYNAMIC_QUORUM_VERSION);
        let minimum = match (quorum, dynamic_minimum) {
            (QuorumKind::Dynamic, Some(first)) => first.version,
            _ => table.minimum_bootstrap,
        };
        self.random_production_version(tool).max(minimum)
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        let choice = self.rng.pick(choices).cloned();
        choice.expect("there is something to draw from")
    }
}

fn update_feature_step(feature: &str, level: i16, change: UpgradeType) -> Step {
    Step::UpdateFeature {
        feature: feature.to_owned(),
        level,
        change,
    }
}
