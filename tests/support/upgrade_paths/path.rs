//! [`Path`]: a plan of `rehearse` whose nodes start on newly formatted disks.

use std::collections::BTreeMap;
use std::fmt;

use determinism::Time;
use engine::describe::{counted, version_name};
use engine::run::BugOverrides;
use engine::run::setting::address;
use records::NodeId;
use records::feature::MetadataVersion;
use rehearse::{PhaseFault, Plan, Rehearsal, Step, rehearse_in};
use releases::Release;
use scenario::action::{
    Declaration, DiskAction, EnvironmentKind, Format, FormatVoters, QuorumKind,
};
use scenario::{Command, Spanned};
use search::workload::{Cluster, FIRST_BROKER, set_config};

const PHASE_LIMIT: Time = Time::from_secs(30);
/// A leader accepts kraft.version 1 only after every voter has reported its supported range, which takes a few seconds.
const REQUEST_ATTEMPTS: u32 = 4;

/// How a cluster is formatted, the release that it first starts on, and the steps that follow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Path {
    pub quorum: QuorumKind,
    /// The number of initial voters. Their ids begin at 1, and those of the observers follow.
    pub voters: usize,
    pub observers: usize,
    /// The number of nodes that are only brokers.
    pub brokers: usize,
    /// Whether the initial voters are brokers too.
    pub is_combined: bool,
    /// The release of the `kafka-storage` that formats the nodes.
    pub tool: Release,
    /// The `--release-version` of that tool; `None` for its default.
    pub metadata_version: Option<MetadataVersion>,
    pub has_frequent_snapshots: bool,
    /// The release of the first start.
    pub start: Release,
    pub steps: Vec<Step>,
    /// The faults by phase: 0 is the first start, and 1 the first step.
    pub faults: BTreeMap<usize, PhaseFault>,
}

impl Path {
    /// Three voters with Kafka's defaults, and no steps.
    pub(super) fn new(quorum: QuorumKind, tool: Release, start: Release) -> Self {
        Path {
            quorum,
            voters: 3,
            observers: 0,
            brokers: 0,
            is_combined: false,
            tool,
            metadata_version: None,
            has_frequent_snapshots: false,
            start,
            steps: Vec::new(),
            faults: BTreeMap::new(),
        }
    }

    pub(super) fn controllers(&self) -> Vec<NodeId> {
        let ids = (1..).take(self.voters + self.observers);
        ids.map(NodeId).collect()
    }

    pub(super) fn separate_brokers(&self) -> Vec<NodeId> {
        (FIRST_BROKER..).take(self.brokers).map(NodeId).collect()
    }

    /// Lets the plan runner of `rehearse` take the steps.
    pub fn rehearse(&self, seed: u64, bugs: &BugOverrides) -> Rehearsal {
        let mut cluster = Cluster::from_preamble(self.preamble(seed, bugs));
        for id in cluster.ids() {
            cluster.director.set_next_release(id, self.start);
        }
        let mut plan = Plan::new(Vec::new());
        (plan.seed, plan.phase_limit, plan.attempts) = (seed, PHASE_LIMIT, REQUEST_ATTEMPTS);
        plan.bug_overrides.clone_from(bugs);
        plan.steps.clone_from(&self.steps);
        plan.faults.clone_from(&self.faults);
        rehearse_in(cluster, &plan)
    }

    fn preamble(&self, seed: u64, bugs: &BugOverrides) -> Vec<Command> {
        let spanned = |ids: &[NodeId]| ids.iter().copied().map(Spanned::unspanned).collect();
        let (controllers, separate) = (self.controllers(), self.separate_brokers());
        let (voters, observers) = controllers.split_at(self.voters);
        let brokers = [if self.is_combined { voters } else { &[] }, &separate].concat();
        let mut declarations = vec![
            Declaration::Seed(seed),
            Declaration::Controllers(spanned(voters)),
            Declaration::Release(self.start),
            Declaration::Quorum(self.quorum),
            Declaration::Environment(EnvironmentKind::LAN),
        ];
        declarations.extend(bugs.declarations());
        if !observers.is_empty() {
            // Up to 4.1, an observer finds a new leader only through its bootstrap servers.
            let servers: Vec<_> = controllers.iter().copied().map(address).collect();
            let key = "controller.quorum.bootstrap.servers";
            declarations.push(Declaration::Observers(spanned(observers)));
            declarations.push(set_config(None, key, &servers.join(",")));
        }
        declarations.extend((!brokers.is_empty()).then(|| Declaration::Brokers(spanned(&brokers))));
        if self.has_frequent_snapshots {
            let key = "metadata.log.max.record.bytes.between.snapshots";
            declarations.push(set_config(None, key, "600"));
        }
        let initial =
            (self.quorum == QuorumKind::Dynamic).then_some(FormatVoters::InitialControllers);
        let groups = [
            (voters, initial),
            (observers, Some(FormatVoters::NoInitialControllers)),
            (&separate, None),
        ];
        let groups = groups.into_iter().filter(|(ids, _)| !ids.is_empty());
        let formats = groups.map(|(ids, voters)| {
            let format = Format {
                metadata_version: self.metadata_version.map(version_name),
                ..Format::new(ids.to_vec(), Some(self.tool), voters)
            };
            Command::Action(DiskAction::Format(format).into())
        });
        let declarations = declarations.into_iter().map(Command::Declaration);
        declarations.chain(formats).collect()
    }
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} quorum of {}", self.quorum.name(), self.voters)?;
        if self.is_combined {
            f.write_str(" (combined)")?;
        }
        for (count, noun) in [(self.observers, "observer"), (self.brokers, "broker")] {
            if count > 0 {
                write!(f, " and {}", counted(count as u64, noun))?;
            }
        }
        write!(f, ", formatted by {}", self.tool)?;
        if let Some(version) = self.metadata_version {
            write!(f, " at {}", version_name(version))?;
        }
        if self.has_frequent_snapshots {
            f.write_str(", with frequent snapshots")?;
        }
        let steps = self.steps.iter().map(ToString::to_string);
        let phases = std::iter::once(format!("start on {}", self.start)).chain(steps);
        for (phase, text) in phases.enumerate() {
            write!(f, "; {text}")?;
            if let Some(fault) = self.faults.get(&phase) {
                write!(f, " while {fault}")?;
            }
        }
        Ok(())
    }
}
