//! Finds the brokers whose `min.insync.replicas` changes although no step asks for that, or is not the one in their files.
//!
//! When eligible leader replicas (ELR) are enabled, at bootstrap too, the active controller writes the value of its own file for the whole
//! cluster unless the cluster has one, and removes those of single brokers (`ConfigurationControlManager` and `ActivationRecordsGenerator`
//! of 4.4). It writes no other `ConfigRecord` of a broker unasked.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use config::{MIN_ISR, ProcessRole, ServerConfig};
use engine::describe::nodes;
use engine::run::Run;
use itertools::join;
use node::NodeView;
use quorum_controller::request::ResourceKind;
use records::NodeId;
use records::feature::Capability;
use serde::Serialize;
use world::Machine;

use crate::facts::{broker_ids, has_capability, machines_with};
use crate::lists::{agreeing, grouped};
use crate::plan::{Edit, Plan};
use crate::serial;

/// The kind of the problem, and of the unchecked part, in JSON.
pub(crate) const KIND: &str = "min-isr-overridden";

/// Who wrote the cluster-wide value of the given metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Author {
    /// The active controller wrote it unasked, for ELR.
    Controller,
    User,
    /// Only a snapshot has it, or missing records may have set it again.
    Unknown,
}

/// Why a cluster-wide value is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Cause {
    /// The phase enables ELR.
    ElrEnabled,
    /// The given log shows that the controller wrote the value when ELR was enabled.
    WrittenEarlier,
    /// No given log shows who wrote the value. It is lower than that of a file, and the controller may have written it.
    UnknownOrigin,
    /// The phase changes a file, which has no effect.
    FileChanged,
}

/// A config of brokers that a cluster-wide value overrides, although nobody has asked for that.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[non_exhaustive]
pub struct ConfigOverride {
    pub key: &'static str,
    /// The value in the files of `nodes`; `None` if they leave it at Kafka's default.
    pub in_file: Option<i32>,
    /// The value without those records: that of the files, or a dynamic one that the controller removes.
    pub replaced: i32,
    /// Whether `replaced` is a dynamic config.
    pub is_dynamic: bool,
    pub in_force: i32,
    /// The controllers that write `in_force` if they are active. Empty if it does not matter which controller is active.
    #[serde(serialize_with = "serial::ids")]
    pub if_active: Vec<NodeId>,
    #[serde(serialize_with = "serial::ids")]
    pub nodes: Vec<NodeId>,
    cause: Cause,
    /// The value for the whole cluster that lowers that of no given broker.
    #[serde(skip)]
    advised: i32,
}

impl ConfigOverride {
    /// Whether fewer replicas than the user has asked for can acknowledge a write.
    pub(crate) fn weakens_durability(&self) -> bool {
        self.in_force < self.replaced
    }

    /// Describes the change, as in `lowers min.insync.replicas from 2 to 1`.
    fn change(&self, is_certain: bool) -> String {
        let (key, replaced, in_force) = (self.key, self.replaced, self.in_force);
        if self.cause != Cause::ElrEnabled {
            return format!("leaves {key} at {in_force}, although a file has {replaced}");
        }
        let verb = if in_force < replaced {
            "lower"
        } else {
            "raise"
        };
        let (can, ending) = if is_certain { ("", "s") } else { ("can ", "") };
        let dynamic = if self.is_dynamic {
            "the dynamic value "
        } else {
            ""
        };
        format!("{can}{verb}{ending} {key} from {dynamic}{replaced} to {in_force}")
    }
}

impl fmt::Display for ConfigOverride {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (key, change) = (self.key, self.change(true));
        let effect = match self.cause {
            Cause::ElrEnabled => format!("with eligible leader replicas, the controller {change}"),
            Cause::WrittenEarlier => format!(
                "the cluster-wide {key}, which the controller wrote for eligible leader replicas, overrides the file"
            ),
            Cause::UnknownOrigin => format!(
                "a lower cluster-wide {key} overrides the file, and no given log shows who set it"
            ),
            Cause::FileChanged => format!("the cluster-wide {key} overrides the changed file"),
        };
        write!(f, "{}: {effect}", nodes(&self.nodes))?;
        if !self.if_active.is_empty() {
            let any = agreeing(self.if_active.len(), "", "one of ");
            write!(f, " if {any}{} is active", nodes(&self.if_active))?;
        }
        let in_file = self.in_file.map(|value| value.to_string());
        let in_file = in_file.as_deref().unwrap_or("none");
        write!(f, " (in the file: {in_file}; in force: {})", self.in_force)
    }
}

/// Describes the change to the lowest value, because that endangers messages; `None` if there is no change.
pub(crate) fn worst_change(overrides: &[ConfigOverride]) -> Option<String> {
    let all = overrides.iter();
    let worst = all.min_by_key(|config| (config.in_force, config.in_force - config.replaced))?;
    Some(worst.change(worst.if_active.is_empty()))
}

/// How to get one value that lowers that of no given broker. A cluster that `is_new` takes no request before its bootstrap.
pub(crate) fn remedy(overrides: &[ConfigOverride], is_new: bool) -> Option<String> {
    let kept = overrides.iter().max_by_key(|config| config.advised)?;
    let (key, value) = (kept.key, kept.advised.to_string());
    let setting = format!("{key}={value}");
    let command = releases::KafkaCommand::SetClusterConfig.with(&[("KEY", key), ("VALUE", &value)]);
    let causes = || overrides.iter().map(|config| config.cause);
    let is_in_force = causes().all(|cause| cause != Cause::ElrEnabled);
    Some(if is_in_force && kept.advised == kept.in_force {
        format!("set {setting}, which is in force, in the files of all brokers")
    } else if causes().all(|cause| cause == Cause::UnknownOrigin) {
        let in_force = kept.in_force;
        format!(
            "if {in_force} is intended, set it in the files of all brokers; otherwise run {command}"
        )
    } else if is_in_force {
        format!("run {command}")
    } else if overrides.iter().any(|config| config.is_dynamic) {
        format!("before eligible leader replicas are enabled, run {command}")
    } else if is_new {
        format!(
            "before the first start, set {setting} in the files of all nodes, the controllers too; after it, run {command}"
        )
    } else {
        format!(
            "before eligible leader replicas are enabled, restart all nodes with {setting} in their files, the controllers too, or run {command}"
        )
    })
}

/// Describes what is unknown if the controller writes one of `values` for brokers whose files are not given; `None` if there is none.
pub(crate) fn describe_unchecked(values: &BTreeSet<i32>) -> Option<String> {
    values.first()?;
    Some(format!(
        "the {MIN_ISR} of brokers that are not given, which becomes {} with eligible leader replicas; to keep another, set it in the controllers' files first",
        join(values, " or ")
    ))
}

/// What a cluster-wide value overrides in one phase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Overrides {
    pub(crate) of_given_brokers: Vec<ConfigOverride>,
    /// The values that brokers without a given file can get.
    pub(crate) of_other_brokers: BTreeSet<i32>,
    /// The brokers without a given file that lose a higher dynamic value.
    pub(crate) weakened: BTreeSet<NodeId>,
}

/// Dynamic values by broker; the key `None` is the cluster.
type DynamicValues = BTreeMap<Option<NodeId>, i32>;

/// Compares each phase of a run with the dynamic values of the input, and reports each change once.
#[derive(Clone, Debug, Default)]
pub(crate) struct OverrideMonitor {
    /// Who wrote the cluster-wide value with which the cluster starts; `None` if it has none.
    author: Option<Author>,
    /// `None` before the first phase with a leader.
    requested: Option<DynamicValues>,
    has_seen_elr: bool,
    /// The value in each broker's file after the previous phase.
    files: BTreeMap<NodeId, Option<i32>>,
}

fn dynamic_value(leader: NodeView<'_>, broker: Option<NodeId>) -> Option<i32> {
    let name = broker.map_or_default(|id| id.to_string());
    let configs = leader.image().configs();
    let value = configs.get(ResourceKind::Broker as i8, &name, MIN_ISR)?;
    value.trim().parse().ok()
}

fn brokers(run: &Run) -> impl Iterator<Item = &Machine> {
    machines_with(run.world(), ProcessRole::Broker)
}

/// The value in a node's file; `None` if it has Kafka's default.
fn value_in_file(server: &ServerConfig) -> Option<i32> {
    let is_set = server.lines.contains_key(MIN_ISR);
    is_set.then_some(server.min_insync_replicas)
}

/// The dynamic values that were set before the run. The cluster's value is not among them if the run's bootstrap has written it.
fn requested_values(run: &Run, leader: NodeView<'_>, author: Option<Author>) -> DynamicValues {
    let is_given = author.is_some() || !leader.image().features().is_elr_enabled();
    let registered = broker_ids(leader.image());
    let owners = brokers(run).map(Machine::id).chain(registered).map(Some);
    let owners = owners.chain(is_given.then_some(None));
    owners
        .filter_map(|owner| Some((owner, dynamic_value(leader, owner)?)))
        .collect()
}

impl OverrideMonitor {
    /// `author` tells who wrote the value for the whole cluster in the given metadata; `None` if that has none.
    pub(crate) fn new(plan: &Plan, author: Option<Author>) -> Self {
        let nodes = plan.nodes.iter();
        OverrideMonitor {
            author: author.filter(|_| !plan.edits.iter().any(Edit::is_part_of_reformat)),
            files: nodes
                .map(|node| (node.id(), value_in_file(node.server())))
                .collect(),
            ..Self::default()
        }
    }

    /// Whether the cluster's value is the same whichever controller is active when ELR is enabled.
    pub(crate) fn has_certain_value(&self, run: &Run, leader: NodeView<'_>) -> bool {
        let is_set = self
            .requested
            .as_ref()
            .is_some_and(|configs| configs.contains_key(&None));
        self.author.is_some() || is_set || values_of_voters(run, leader).len() == 1
    }

    /// What the cluster-wide value overrides, unless an earlier phase has reported that.
    pub(crate) fn end_phase(&mut self, run: &Run, leader: NodeView<'_>) -> Overrides {
        let author_at_start = self.author.filter(|_| self.requested.is_none());
        let changed_files = self.update_files(run);
        // Until ELR is enabled, only a step can have changed a dynamic value.
        if !self.has_seen_elr && !leader.image().features().is_elr_enabled() {
            self.requested = None;
        }
        let requested = self
            .requested
            .get_or_insert_with(|| requested_values(run, leader, self.author));
        let mut overrides = Overrides::default();
        let Some(in_force) = dynamic_value(leader, None) else {
            return overrides;
        };
        let enables_elr = leader.image().features().is_elr_enabled() && !self.has_seen_elr;
        if enables_elr {
            self.has_seen_elr = true;
            overrides.add_effects_of_elr(run, leader, requested, in_force);
        }
        // The effects of ELR already cover the files if the controller has just written the value.
        if !enables_elr || requested.contains_key(&None) {
            let may_have_had_elr = has_capability(leader, Capability::ElrRecords);
            let cause = |id, in_file| match author_at_start {
                _ if changed_files.contains(&id) => Some(Cause::FileChanged),
                Some(Author::Controller) => Some(Cause::WrittenEarlier),
                Some(Author::Unknown) if in_file > in_force && may_have_had_elr => {
                    Some(Cause::UnknownOrigin)
                }
                _ => None,
            };
            overrides.add_ignored_files(run, leader, in_force, cause);
        }
        overrides.of_given_brokers.sort();
        overrides
    }

    /// Stores the values in the brokers' files, and returns the brokers whose value has changed.
    fn update_files(&mut self, run: &Run) -> BTreeSet<NodeId> {
        let changed = brokers(run).filter(|machine| {
            let value = value_in_file(machine.config().server());
            let earlier = self.files.insert(machine.id(), value);
            earlier.is_some_and(|earlier| earlier != value)
        });
        changed.map(Machine::id).collect()
    }
}

impl Overrides {
    fn add_effects_of_elr(
        &mut self,
        run: &Run,
        leader: NodeView<'_>,
        requested: &DynamicValues,
        written: i32,
    ) {
        // The values that the cluster can have, each with the controllers that would have written it.
        let mut possible = BTreeMap::new();
        if !requested.contains_key(&None) {
            possible = values_of_voters(run, leader);
            let is_absent = |id| run.world().machine(id).is_none();
            if brokers(run).next().is_none() || broker_ids(leader.image()).any(is_absent) {
                self.of_other_brokers.extend(possible.keys());
            }
        }
        possible.entry(written).or_default();
        let weakened = requested.iter().filter_map(|(owner, value)| {
            let id = owner.filter(|id| run.world().machine(*id).is_none())?;
            possible.keys().any(|new| new < value).then_some(id)
        });
        self.weakened.extend(weakened);
        let dynamic = |id| requested.get(&Some(id)).or(requested.get(&None)).copied();
        // A broker that is left at Kafka's default says nothing about the value that the operator wants.
        let chosen = brokers(run).filter_map(|machine| {
            dynamic(machine.id()).or(value_in_file(machine.config().server()))
        });
        let chosen = chosen.chain(requested.get(&None).copied()).max();
        let advised = chosen.unwrap_or_else(|| possible.keys().copied().fold(written, i32::max));
        // With only one possible value, it does not matter which controller is active.
        if possible.len() == 1 {
            possible.values_mut().for_each(Vec::clear);
        }
        for machine in brokers(run) {
            let (id, server) = (machine.id(), machine.config().server());
            let replaced = dynamic(id).unwrap_or(server.min_insync_replicas);
            for (value, writers) in possible.iter().filter(|(value, _)| **value != replaced) {
                self.add(ConfigOverride {
                    key: MIN_ISR,
                    in_file: value_in_file(server),
                    replaced,
                    is_dynamic: dynamic(id).is_some(),
                    in_force: *value,
                    if_active: writers.clone(),
                    nodes: vec![id],
                    cause: Cause::ElrEnabled,
                    advised,
                });
            }
        }
    }

    /// Adds the brokers whose files have another value than `in_force`, if there is a `cause` to report that.
    fn add_ignored_files(
        &mut self,
        run: &Run,
        leader: NodeView<'_>,
        in_force: i32,
        cause: impl Fn(NodeId, i32) -> Option<Cause>,
    ) {
        let files: Vec<_> = brokers(run)
            .filter(|machine| dynamic_value(leader, Some(machine.id())).is_none())
            .filter_map(|machine| Some((machine.id(), value_in_file(machine.config().server())?)))
            .collect();
        let values = files.iter().map(|(_, value)| *value);
        let advised = values.fold(in_force, i32::max);
        for (id, in_file) in files {
            if in_file != in_force
                && let Some(cause) = cause(id, in_file)
            {
                self.add(ConfigOverride {
                    key: MIN_ISR,
                    in_file: Some(in_file),
                    replaced: in_file,
                    is_dynamic: false,
                    in_force,
                    if_active: Vec::new(),
                    nodes: vec![id],
                    cause,
                    advised,
                });
            }
        }
    }

    /// What enabling ELR changes in any of these phases.
    pub(crate) fn effects_of_elr<'a>(phases: impl Iterator<Item = &'a Overrides>) -> Self {
        let (mut changes, mut of_other_brokers) = (BTreeSet::new(), BTreeSet::new());
        for phase in phases {
            let all = phase.of_given_brokers.iter();
            changes.extend(
                all.filter(|config| config.cause == Cause::ElrEnabled)
                    .cloned(),
            );
            of_other_brokers.extend(&phase.of_other_brokers);
        }
        Overrides {
            of_given_brokers: changes.into_iter().collect(),
            of_other_brokers,
            ..Overrides::default()
        }
    }

    /// Adds the change of one broker, merging it with an equal change of others.
    fn add(&mut self, found: ConfigOverride) {
        let values = |config: &ConfigOverride| {
            (
                config.in_file,
                config.replaced,
                config.is_dynamic,
                config.in_force,
                config.cause,
            )
        };
        let mut known = self.of_given_brokers.iter_mut();
        match known.find(|other| values(other) == values(&found)) {
            Some(other) => other.nodes.extend(found.nodes),
            None => self.of_given_brokers.push(found),
        }
    }
}

/// The running voters by the value in their files. Any of them could have been active, even if no seed shows that.
fn values_of_voters(run: &Run, leader: NodeView<'_>) -> BTreeMap<i32, Vec<NodeId>> {
    let can_lead = |id| id == leader.id() || run.is_up(id) && leader.voters().voter(id).is_some();
    let machines = run.world().machines();
    let voters = machines.filter(|machine| can_lead(machine.id()));
    grouped(voters.map(|machine| (machine.config().server().min_insync_replicas, machine.id())))
}
