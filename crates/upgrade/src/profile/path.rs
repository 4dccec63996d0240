use std::collections::BTreeSet;
use std::fmt;

use determinism::Time;
use engine::describe::counted;
use engine::run::{BugOverrides, version_name};
use records::NodeId;
use records::feature::MetadataVersion;
use releases::Release;
use scenario::action::QuorumKind;
use workload::{Cluster, ClusterShape, Supervision};

use super::topology::Topology;
use rehearse::{PhaseFault, Plan, Step};

const PHASE_LIMIT: Time = Time::from_secs(30);

/// A leader accepts kraft.version 1 only after every voter has reported its supported range, which takes a few seconds.
const MAX_REQUEST_ATTEMPTS: u32 = 4;

/// An upgrade path: how a cluster is formatted, the release that it first starts on, and the steps that follow.
#[derive(Clone, PartialEq, Eq)]
pub struct Path {
    pub quorum: QuorumKind,
    /// The number of initial voters. Their ids begin at 1.
    pub voters: usize,
    /// The number of additional controllers that are not voters.
    pub observers: usize,
    /// The release of the `kafka-storage` that formats the nodes.
    pub tool: Release,
    /// The `--release-version` passed to `kafka-storage`; `None` for its default.
    pub metadata_version: Option<MetadataVersion>,
    pub checkpoints: Checkpoints,
    pub start: Start,
    /// The steps after the first start.
    pub legs: Vec<PathStep>,
}

/// How often nodes write a snapshot of their metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checkpoints {
    /// Once an hour, which is Kafka's default. A path ends before the first snapshot.
    Hourly,
    /// Every few seconds.
    Often,
}

/// The first start of all nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Start {
    pub release: Release,
    /// The fault to inject, if any.
    pub trouble: Option<PhaseFault>,
}

/// A step, and the fault to inject during it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PathStep {
    pub step: Step,
    /// The fault to inject, if any.
    pub trouble: Option<PhaseFault>,
}

impl Start {
    pub fn fault(&self) -> Option<&PhaseFault> {
        self.trouble.as_ref()
    }
}

impl PathStep {
    pub fn fault(&self) -> Option<&PhaseFault> {
        self.trouble.as_ref()
    }
}

impl Path {
    /// The steps after the first start.
    pub fn steps(&self) -> &[PathStep] {
        &self.legs
    }

    pub fn steps_mut(&mut self) -> &mut Vec<PathStep> {
        &mut self.legs
    }

    /// The ids of all nodes, in ascending order.
    pub fn nodes(&self) -> Vec<NodeId> {
        let count = self.voters + self.observers;
        (1..=count as i32).map(NodeId).collect()
    }

    /// Every release on the path, including that of `kafka-storage`.
    pub fn releases(&self) -> BTreeSet<Release> {
        let of_steps = self.steps().iter().flat_map(|entry| match &entry.step {
            Step::Restart(changes, _) | Step::Roll(changes, _) => {
                changes.releases.values().copied().collect()
            }
            Step::RollBrokers(release) | Step::Start(_, release) => vec![*release],
            _ => Vec::new(),
        });
        of_steps.chain([self.tool, self.start.release]).collect()
    }

    /// The faults, each with the number of its phase: 0 is the first start, and 1 the first step.
    pub(super) fn faults(&self) -> impl Iterator<Item = (usize, &PhaseFault)> {
        let step_faults = self.steps().iter().map(PathStep::fault);
        let all = std::iter::once(self.start.fault()).chain(step_faults);
        all.enumerate()
            .filter_map(|(phase, fault)| Some((phase, fault?)))
    }

    pub(super) fn plan(&self, seed: u64, bugs: &BugOverrides) -> Plan {
        let mut plan = Plan::new(Vec::new());
        plan.seed = seed;
        plan.bug_overrides_mut().clone_from(bugs);
        plan.phase_limit = PHASE_LIMIT;
        plan.attempts = MAX_REQUEST_ATTEMPTS;
        let steps = self.steps().iter().map(|entry| entry.step.clone());
        plan.steps = steps.collect();
        let faults = self.faults().map(|(phase, fault)| (phase, fault.clone()));
        plan.faults_mut().extend(faults);
        plan
    }

    /// The formatted nodes, none of them started.
    pub(super) fn cluster(&self, topology: Topology, seed: u64, bugs: &BugOverrides) -> Cluster {
        let rules = self.start.release.rules();
        let mut shape = ClusterShape::plain(seed, self.quorum, self.voters as u64, &rules);
        for _ in 0..self.observers {
            shape = shape.with_observer(rules.clone());
        }
        if self.checkpoints == Checkpoints::Often {
            shape = shape.with_small_snapshots();
        }
        let brokers = vec![self.start.release; topology.brokers];
        shape = shape.with_brokers(&brokers, topology.is_combined);
        if topology.is_audited {
            shape = shape.with_strict_checks_and_snapshots();
        }
        let release_version = self.metadata_version.map(version_name);
        let shape = shape.formatted_by(self.tool, release_version);
        shape
            .with_bug_overrides(bugs.clone())
            .cluster(Supervision::RESTART_KILLED)
    }
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (quorum, voters) = (self.quorum.name(), self.voters);
        write!(f, "{quorum} quorum of {voters}")?;
        if self.observers > 0 {
            write!(f, " with {}", counted(self.observers as u64, "observer"))?;
        }
        write!(f, ", formatted by {}", self.tool)?;
        if let Some(version) = self.metadata_version {
            write!(f, " at {}", version_name(version))?;
        }
        if self.checkpoints == Checkpoints::Often {
            f.write_str(", with frequent snapshots")?;
        }
        write!(f, "; start on {}", self.start.release)?;
        let write_fault = |f: &mut fmt::Formatter<'_>, fault: Option<&PhaseFault>| match fault {
            Some(fault) => write!(f, " while {fault}"),
            None => Ok(()),
        };
        write_fault(f, self.start.fault())?;
        for entry in self.steps() {
            write!(f, "; {}", entry.step)?;
            write_fault(f, entry.fault())?;
        }
        Ok(())
    }
}

/// The same as [`fmt::Display`], because a failed property test prints this.
impl fmt::Debug for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
