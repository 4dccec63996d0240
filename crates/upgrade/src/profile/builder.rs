//! A builder for handwritten upgrade paths.

use disk::Operation;
use records::NodeId;
use records::feature::METADATA_VERSION;
use releases::Release;
use scenario::action::{DiskPoint, QuorumKind, UpgradeType};
use scenario::limits::MAX_NODES;
use workload::FIRST_BROKER;

use super::path::{Checkpoints, Path, PathStep, Start};
use rehearse::{NodeChanges, PhaseFault, RollOrder, StartOrder, Step};

/// Why a path cannot be run.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PathError {
    #[error("a path needs at least one voter, and has at most {MAX_NODES} nodes")]
    NodeCount,
    /// A `step` of 0 means the first start of the nodes.
    #[error("step {step} names node {node}, which the path does not have")]
    UnknownNode { step: usize, node: NodeId },
    #[error("{release} has no metadata.version `{name}`")]
    UnknownMetadataVersion { release: Release, name: String },
}

/// Builds a [`Path`] step by step. A fault belongs to the preceding step, or to the first start.
#[derive(Clone, Debug)]
#[must_use]
pub struct PathBuilder {
    path: Path,
    /// The release that the nodes run after the steps so far.
    release: Release,
    error: Option<PathError>,
}

impl Path {
    /// Begins a path: a static quorum of three, formatted by and started on `release`, with no fault (`trouble`) or steps (`legs`).
    pub fn builder(release: Release) -> PathBuilder {
        let path = Path {
            quorum: QuorumKind::Static,
            voters: 3,
            observers: 0,
            tool: release,
            metadata_version: None,
            checkpoints: Checkpoints::Hourly,
            start: Start {
                release,
                trouble: None,
            },
            legs: Vec::new(),
        };
        PathBuilder {
            path,
            release,
            error: None,
        }
    }

    /// Checks that the path has voters, and that its steps and faults refer only to its own nodes.
    pub fn check(&self) -> Result<(), PathError> {
        if self.voters == 0 || self.voters.saturating_add(self.observers) > MAX_NODES {
            return Err(PathError::NodeCount);
        }
        let steps = self
            .steps()
            .iter()
            .map(|entry| (Some(&entry.step), entry.fault()));
        let phases = std::iter::once((None, self.start.fault())).chain(steps);
        for (step, (action, fault)) in phases.enumerate() {
            let mut ids = match action {
                Some(
                    Step::AddVoter(id)
                    | Step::RemoveVoter(id)
                    | Step::Kill(id)
                    | Step::Reformat(id),
                ) => vec![*id],
                // A `BrokerPath` can also stop and start its brokers, which this path does not list.
                Some(Step::Stop(id) | Step::Start(id, _)) if id.0 < FIRST_BROKER => vec![*id],
                Some(Step::Roll(_, RollOrder::Given(ids))) => ids.clone(),
                _ => Vec::new(),
            };
            if let Some(PhaseFault::Crash(id, _)) = fault {
                ids.push(*id);
            }
            if let Some(node) = ids.into_iter().find(|id| !self.nodes().contains(id)) {
                return Err(PathError::UnknownNode { step, node });
            }
        }
        Ok(())
    }
}

impl PathBuilder {
    /// Nodes 1 to `voters` are voters; `observers` more controllers are not.
    pub fn nodes(mut self, voters: usize, observers: usize) -> Self {
        (self.path.voters, self.path.observers) = (voters, observers);
        self
    }

    /// Whether the voters are static or dynamic.
    pub fn quorum(mut self, quorum: QuorumKind) -> Self {
        self.path.quorum = quorum;
        self
    }

    /// Sets how often controllers write snapshots (`.checkpoint` files).
    pub fn checkpoints(mut self, checkpoints: Checkpoints) -> Self {
        self.path.checkpoints = checkpoints;
        self
    }

    /// Sets the release of the `kafka-storage` tool that formats the nodes, and its `--release-version`.
    pub fn formatted_by(mut self, tool: Release, metadata_version: Option<&str>) -> Self {
        self.path.tool = tool;
        self.path.metadata_version = metadata_version
            .map(|name| records::feature::MetadataVersion(self.metadata_version_level(tool, name)));
        self
    }

    /// Restarts one node after the other on a release, the leader last.
    pub fn roll(mut self, release: Release) -> Self {
        let changes = self.node_changes(release);
        self.step(Step::Roll(changes, RollOrder::LeaderLast))
    }

    /// Stops all nodes, and starts them on a release.
    pub fn restart(mut self, release: Release) -> Self {
        let changes = self.node_changes(release);
        self.step(Step::Restart(changes, StartOrder::default()))
    }

    /// Raises metadata.version to a level such as `4.4-IV2`.
    pub fn upgrade_metadata_version(mut self, name: &str) -> Self {
        let level = self.metadata_version_level(self.release, name);
        self.upgrade_feature(METADATA_VERSION, level)
    }

    /// Adds a step that raises a feature to a level.
    pub fn upgrade_feature(self, feature: &str, level: i16) -> Self {
        let (feature, change) = (feature.to_owned(), UpgradeType::Upgrade);
        self.step(Step::UpdateFeature {
            feature,
            level,
            change,
        })
    }

    /// Adds any step, such as [`Step::AddVoter`] or [`Step::Kill`].
    pub fn step(mut self, step: Step) -> Self {
        self.path.steps_mut().push(PathStep {
            step,
            trouble: None,
        });
        self
    }

    /// Crashes a node the first time that it performs this operation on this file: see [`CRASH_POINTS`](super::CRASH_POINTS).
    pub fn with_crash(self, node: NodeId, (operation, file): (Operation, &str)) -> Self {
        let what = Some((operation, file.to_owned()));
        self.with_fault(PhaseFault::Crash(node, DiskPoint { what, nth: 1 }))
    }

    /// Isolates newly elected leaders from the network for a few seconds.
    pub fn with_leaders_cut_off(self) -> Self {
        self.with_fault(PhaseFault::LeadersCutOff)
    }

    pub fn build(mut self) -> Result<Path, PathError> {
        self.error.map_or(Ok(()), Err)?;
        self.path.check()?;
        // `ALL_NODES` is expanded only now, because `nodes` may be called after `roll`.
        let nodes = self.path.nodes();
        for entry in self.path.steps_mut() {
            if let Step::Roll(changes, _) | Step::Restart(changes, _) = &mut entry.step
                && let Some(release) = changes.releases.remove(&ALL_NODES)
            {
                changes.releases = nodes.iter().map(|id| (*id, release)).collect();
            }
        }
        Ok(self.path)
    }

    fn with_fault(mut self, fault: PhaseFault) -> Self {
        match self.path.steps_mut().last_mut() {
            Some(entry) => entry.trouble = Some(fault),
            None => self.path.start.trouble = Some(fault),
        }
        self
    }

    fn node_changes(&mut self, release: Release) -> NodeChanges {
        self.release = release;
        NodeChanges::for_release(&[ALL_NODES], release)
    }

    /// The level that has this name. An unknown name returns 0, and makes [`Self::build`] fail.
    fn metadata_version_level(&mut self, release: Release, name: &str) -> i16 {
        let version = release.rules().features.metadata_version_named(name);
        if version.is_none() {
            let name = name.to_owned();
            self.error
                .get_or_insert(PathError::UnknownMetadataVersion { release, name });
        }
        version.map_or(0, |info| info.version.0)
    }
}

/// A placeholder for all nodes until their number is known.
const ALL_NODES: NodeId = NodeId(-1);
