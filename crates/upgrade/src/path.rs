//! [`UpgradePath`]: a cluster, its history, and the steps of its upgrade.

use std::fmt;

use determinism::Rng;
use determinism::Time;
use engine::describe::{counted, version_name};
use records::NodeId;
use records::feature::MetadataVersion;
use releases::Release;
use scenario::action::{Declaration, EnvironmentKind, QuorumKind};

use crate::format::{EarlyUpgrade, FormatOptions};
use crate::precaution::Precaution;
use crate::step::{Step, UnsupportedStep};
use crate::stored_config::StoredConfig;
use search::workload::{FIRST_BROKER, Fault};

/// A cluster and the steps of its upgrade. It includes its seed, so the same path always has the same run.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct UpgradePath {
    /// Decides delays, elections, client requests and the moments of faults.
    pub seed: u64,
    pub(crate) setup: Setup,
    /// The first element is always the first start.
    pub(crate) steps: Vec<PlannedStep>,
    pub(crate) configs: Vec<StoredConfig>,
    pub(crate) precautions: Vec<Precaution>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PlannedStep {
    pub(crate) step: Step,
    pub(crate) fault: Option<Fault>,
    /// Seeds this step's random choices. Unlike the step's index, it stays the same when shrinking removes another step.
    pub(crate) salt: usize,
}

impl PlannedStep {
    /// The step with its fault; `None` for a plain first start.
    fn describe(&self) -> Option<String> {
        match self.fault {
            Some(fault) => Some(format!("{}; fault {}", self.step, fault.name())),
            None => (self.step != Step::Start).then(|| self.step.to_string()),
        }
    }
}

/// The cluster before its upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[expect(
    clippy::struct_excessive_bools,
    reason = "they are independent options"
)]
pub struct Setup {
    /// The release before the upgrade. It formats the nodes and they first start on it, unless `format` or `early_upgrade` says otherwise.
    pub release: Release,
    /// The level of metadata.version at which they are formatted.
    pub metadata_version: i16,
    /// Whether the voters are in the configuration or in the log.
    pub quorum: QuorumKind,
    /// The number of voters. Their ids begin at 1.
    pub voters: usize,
    /// The number of further controllers of a dynamic quorum. Their ids follow those of the voters.
    pub observers: usize,
    pub brokers: Brokers,
    /// What happens between the first start and step 1.
    pub history: History,
    /// Whether clients send random requests, before and during the steps.
    pub has_clients: bool,
    /// Whether the only node listens on 0.0.0.0 and advertises nothing, as is usual in a container.
    pub has_wildcard_listener: bool,
    /// How the initial nodes are formatted.
    pub format: FormatOptions,
    /// How an added controller and a replaced disk are formatted.
    pub later_format: FormatOptions,
    /// An upgrade to this release that is part of the first start.
    pub early_upgrade: Option<(Release, EarlyUpgrade)>,
    /// Whether clients write each kind of record whose version changes on the path, before the first step and after each change.
    pub touches_records: bool,
    /// Whether clients change what `format` has created, nodes run the storage tool before a start, disks are added, and the leader
    /// and a node that is down are drawn for each step.
    pub has_maintenance: bool,
    /// The network and the disks.
    pub environment: EnvironmentKind,
    /// The shortest and the longest time of a start; `None` for those of the environment.
    pub start_time: Option<(Time, Time)>,
    /// The latency between three zones, over which the nodes are spread; `None` without zones.
    pub zone_latency: Option<Time>,
}

/// The brokers of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Brokers {
    /// Only controllers run. Clients register brokers that have no process, so that there can be topics.
    None,
    /// This number of nodes that are only brokers. Their ids begin at 11.
    Separate(usize),
    /// The initial voters are brokers too.
    Combined,
}

/// What happened to a cluster before its upgrade. Each variant includes what the earlier ones add.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray)]
#[non_exhaustive]
pub enum History {
    /// The cluster is new.
    None,
    /// Topics, configs, ACLs, quotas and users were created, and some were deleted.
    Metadata,
    /// Every node has a snapshot, and writes more during the steps.
    Snapshots,
    /// Retention has deleted the start of every log.
    DeletedLogStart,
}

impl Setup {
    pub(crate) fn new(release: Release) -> Self {
        Setup {
            release,
            metadata_version: release.rules().features.latest_production.0,
            quorum: QuorumKind::Static,
            voters: 3,
            observers: 0,
            brokers: Brokers::None,
            history: History::Metadata,
            has_clients: true,
            has_wildcard_listener: false,
            format: FormatOptions::default(),
            later_format: FormatOptions::default(),
            early_upgrade: None,
            touches_records: false,
            has_maintenance: false,
            environment: EnvironmentKind::LAN,
            start_time: None,
            zone_latency: None,
        }
    }

    /// The release that formats the initial nodes.
    pub(crate) fn tool(&self) -> Release {
        self.format.release.unwrap_or(self.release)
    }

    /// The declarations of the starts and the latency, where the path has its own.
    pub(crate) fn time_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some((min, max)) = self.start_time {
            lines.push(Declaration::StartTime(min, max).to_string());
        }
        if let Some(time) = self.zone_latency {
            lines.push(Declaration::Latency(None, time).to_string());
        }
        lines
    }

    pub(crate) fn environment_line(&self) -> String {
        Declaration::Environment(self.environment).to_string()
    }

    pub(crate) fn voter_ids(&self) -> Vec<NodeId> {
        (1..).take(self.voters).map(NodeId).collect()
    }

    pub(crate) fn observer_ids(&self) -> Vec<NodeId> {
        let ids = (1..).skip(self.voters).take(self.observers);
        ids.map(NodeId).collect()
    }

    pub(crate) fn broker_ids(&self) -> Vec<NodeId> {
        match self.brokers {
            Brokers::None => Vec::new(),
            Brokers::Separate(count) => (FIRST_BROKER..).take(count).map(NodeId).collect(),
            Brokers::Combined => self.voter_ids(),
        }
    }
}

impl UpgradePath {
    #[expect(clippy::large_types_passed_by_value, reason = "the value is stored")]
    pub(crate) fn new(seed: u64, setup: Setup) -> Self {
        let mut path = UpgradePath {
            seed,
            setup,
            steps: Vec::new(),
            configs: Vec::new(),
            precautions: Vec::new(),
        };
        path.push(Step::Start);
        path
    }

    pub(crate) fn push(&mut self, step: Step) {
        if let (Step::Unsupported(UnsupportedStep::FirstStart), [first]) =
            (step, &mut self.steps[..])
        {
            first.step = step;
            return;
        }
        self.steps.push(PlannedStep {
            step,
            fault: None,
            salt: self.steps.len(),
        });
    }

    pub(crate) fn rng(&self, planned: PlannedStep) -> Rng {
        Rng::from_seed(self.seed).fork(&format!("step {}", planned.salt))
    }

    pub fn setup(&self) -> &Setup {
        &self.setup
    }

    /// The steps after the first start.
    pub fn steps(&self) -> Vec<Step> {
        self.steps[1..].iter().map(|planned| planned.step).collect()
    }

    /// Each step with its fault, as text.
    #[doc(hidden)]
    pub fn describe_steps(&self) -> impl Iterator<Item = String> {
        self.steps.iter().filter_map(PlannedStep::describe)
    }

    pub(crate) fn has_fault(&self, fault: Fault) -> bool {
        self.steps
            .iter()
            .any(|planned| planned.fault == Some(fault))
    }

    /// The release of the last step that names one, or else that of the first start.
    pub(crate) fn last_release(&self) -> Release {
        let release = self.steps().into_iter().rev().find_map(Step::release);
        let early = self.setup.early_upgrade.map(|(release, _)| release);
        release.or(early).unwrap_or(self.setup.release)
    }

    pub(crate) fn has_jars(&self) -> bool {
        self.releases().into_iter().any(Release::runs_on_jars)
    }

    /// Every place at which the path names a release.
    pub(crate) fn releases_mut(&mut self) -> impl Iterator<Item = &mut Release> {
        let (steps, setup) = (self.steps.iter_mut(), &mut self.setup);
        let of_steps = steps.filter_map(|planned| planned.step.release_mut());
        of_steps
            .chain([&mut setup.release])
            .chain(setup.format.releases_mut())
            .chain(setup.later_format.releases_mut())
            .chain(setup.early_upgrade.iter_mut().map(|(release, _)| release))
    }

    /// Describes the cluster and its stored configs in one line.
    pub(crate) fn describe_cluster(&self) -> String {
        let stored = |config| format!("; {config} is stored");
        let configs: String = self.configs.iter().map(stored).collect();
        format!("{}{configs}", self.setup)
    }

    /// The releases that the path uses, oldest first.
    pub fn releases(&self) -> Vec<Release> {
        let mut path = self.clone();
        let mut releases: Vec<Release> = path.releases_mut().map(|release| *release).collect();
        releases.sort_by_key(|release| (release.base(), *release));
        releases.dedup();
        releases
    }
}

impl fmt::Display for Setup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} quorum of {}", self.quorum.name(), self.voters)?;
        if self.observers > 0 {
            write!(f, " with {}", counted(self.observers as u64, "observer"))?;
        }
        match self.brokers {
            Brokers::None => {}
            Brokers::Separate(count) => write!(f, " and {}", counted(count as u64, "broker"))?,
            Brokers::Combined => f.write_str(" (combined)")?,
        }
        let version = version_name(MetadataVersion(self.metadata_version));
        write!(f, " on {}, formatted at {version}", self.release)?;
        self.format.fmt(f)?;
        if let Some((release, moment)) = self.early_upgrade {
            write!(f, ", upgraded to {release} {moment}")?;
        }
        let properties = [
            (self.history >= History::Metadata, "metadata"),
            (self.history >= History::Snapshots, "snapshots"),
            (
                self.history >= History::DeletedLogStart,
                "a deleted log start",
            ),
            (self.has_clients, "clients"),
            (self.touches_records, "writes of changed records"),
            (self.has_maintenance, "start scripts and other maintenance"),
            (self.has_wildcard_listener, "a listener on 0.0.0.0"),
        ];
        let mut separator = ", with ";
        for (_, name) in properties.iter().filter(|(has, _)| *has) {
            write!(f, "{}{name}", std::mem::replace(&mut separator, ", "))?;
        }
        if self.later_format != FormatOptions::default() {
            write!(f, "; later nodes are formatted{}", self.later_format)?;
        }
        if self.environment != EnvironmentKind::LAN {
            write!(f, "; {}", self.environment_line())?;
        }
        self.time_lines()
            .iter()
            .try_for_each(|line| write!(f, "; {line}"))
    }
}

impl fmt::Display for UpgradePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe_cluster())?;
        for (number, planned) in self.steps.iter().enumerate() {
            if let Some(text) = planned.describe() {
                write!(f, "\n  {number}. {text}")?;
            }
        }
        Ok(())
    }
}

/// Prints the seed and the steps, for the output of a failed property test.
impl fmt::Debug for UpgradePath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "seed {}: {self}", self.seed)
    }
}
