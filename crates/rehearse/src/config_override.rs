//! Finds the brokers whose `min.insync.replicas` changes although no step asks for that, or is not the one in their files.
//!
//! When eligible leader replicas (ELR) are enabled, at bootstrap too, the active controller writes the value of its own file for the whole
//! cluster unless the cluster has one, and removes those of single brokers (`ConfigurationControlManager` and `ActivationRecordsGenerator`
//! of 4.4). It writes no other `ConfigRecord` of a broker unasked, and no step of a plan changes a dynamic config.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use config::{MIN_ISR, ProcessRole, ServerConfig};
use engine::describe::nodes;
use engine::run::Run;
use node::NodeView;
use quorum_controller::request::ResourceKind;
use records::NodeId;
use records::feature::ELIGIBLE_LEADER_REPLICAS_VERSION;
use serde::Serialize;
use world::Machine;

use crate::plan::Plan;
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
    /// Describes the change, as in `lowers min.insync.replicas from 2 to 1`.
    pub(crate) fn change(&self, is_certain: bool) -> String {
        let verb = if self.in_force < self.replaced {
            "lower"
        } else {
            "raise"
        };
        let (can, ending) = if is_certain { ("", "s") } else { ("can ", "") };
        let (key, replaced, in_force) = (self.key, self.replaced, self.in_force);
        if self.cause != Cause::ElrEnabled {
            return format!("leaves {key} at {in_force}, although a file has {replaced}");
        }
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
        let (brokers, change) = (nodes(&self.nodes), self.change(true));
        let key = self.key;
        match self.cause {
            Cause::ElrEnabled => write!(
                f,
                "{brokers}: with eligible leader replicas, the controller {change}"
            ),
            Cause::WrittenEarlier => write!(
                f,
                "{brokers}: the cluster-wide {key}, which the controller wrote for eligible leader replicas, overrides the file"
            ),
            Cause::FileChanged => write!(
                f,
                "{brokers}: the cluster-wide {key} overrides the changed file"
            ),
        }?;
        if !self.if_active.is_empty() {
            let any = if self.if_active.len() == 1 {
                ""
            } else {
                "one of "
            };
            write!(f, " if {any}{} is active", nodes(&self.if_active))?;
        }
        let in_file = self
            .in_file
            .map_or("none".to_owned(), |value| value.to_string());
        write!(f, " (in the file: {in_file}; in force: {})", self.in_force)
    }
}

/// How to get one value that lowers that of no given broker. A cluster that `is_new` takes no request before its bootstrap.
pub(crate) fn remedy(overrides: &[ConfigOverride], is_new: bool) -> Option<String> {
    let kept = overrides.iter().max_by_key(|one| one.advised)?;
    let setting = format!("{}={}", kept.key, kept.advised);
    let command = set_for_cluster(&setting);
    let is_in_force = overrides.iter().all(|one| one.cause != Cause::ElrEnabled);
    Some(if is_in_force && kept.advised == kept.in_force {
        format!("set {setting}, which is in force, in the files of all brokers")
    } else if is_in_force {
        format!("run {command}")
    } else if overrides.iter().any(|one| one.is_dynamic) {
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

fn set_for_cluster(setting: &str) -> String {
    format!(
        "kafka-configs.sh --bootstrap-server BROKER --alter --entity-type brokers --entity-default --add-config {setting}"
    )
}

/// Describes what is unknown if the controller writes one of `values` for brokers whose files are not given.
pub(crate) fn describe_unchecked(values: &BTreeSet<i32>) -> String {
    let values: Vec<_> = values.iter().map(ToString::to_string).collect();
    format!(
        "the {MIN_ISR} of brokers that are not given, which becomes {} with eligible leader replicas; to keep another, set it in the controllers' files first",
        values.join(" or ")
    )
}

/// Describes a cluster-wide value of unknown origin that is lower than the value in a broker's file.
pub(crate) fn describe_unexplained(in_force: i32, in_file: i32) -> String {
    format!(
        "whether the cluster-wide {MIN_ISR} of {in_force} is intended: it overrides the {in_file} in a broker's file, and no given log shows who set it; to raise it, run {}",
        set_for_cluster(&format!("{MIN_ISR}={in_file}"))
    )
}

/// What a cluster-wide value overrides in one phase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Overrides {
    pub(crate) of_given_brokers: Vec<ConfigOverride>,
    /// The values that brokers without a given file can get.
    pub(crate) of_other_brokers: BTreeSet<i32>,
    /// A cluster-wide value of unknown origin, and the highest value in a broker's file, if that is higher.
    pub(crate) unexplained: Option<(i32, i32)>,
}

/// Compares each phase of a run with the dynamic values of the input, and reports each change once.
#[derive(Clone, Debug, Default)]
pub(crate) struct OverrideMonitor {
    /// The dynamic values that users have set, by broker; the key `None` is the cluster. `None` before the first phase with a leader.
    requested: Option<BTreeMap<Option<NodeId>, i32>>,
    has_seen_elr: bool,
    /// The value in each broker's file after the previous phase.
    files: BTreeMap<NodeId, Option<i32>>,
}

fn dynamic_value(leader: NodeView<'_>, broker: Option<NodeId>) -> Option<i32> {
    let name = broker.map(|id| id.to_string()).unwrap_or_default();
    let configs = leader.image().configs();
    let value = configs.get(ResourceKind::Broker as i8, &name, MIN_ISR)?;
    value.trim().parse().ok()
}

fn brokers(run: &Run) -> impl Iterator<Item = &Machine> {
    let machines = run.world().machines();
    machines.filter(|machine| machine.config().server().has_role(ProcessRole::Broker))
}

/// The value in a node's file; `None` if it has Kafka's default.
fn value_in_file(server: &ServerConfig) -> Option<i32> {
    let is_set = server.lines.contains_key(MIN_ISR);
    is_set.then_some(server.min_insync_replicas)
}

impl OverrideMonitor {
    pub(crate) fn new(plan: &Plan) -> Self {
        let nodes = plan.nodes.iter();
        OverrideMonitor {
            files: nodes
                .map(|node| (node.id(), value_in_file(node.server())))
                .collect(),
            ..Self::default()
        }
    }

    /// `author` tells who wrote the value for the whole cluster in the given metadata; `None` if that has none.
    pub(crate) fn end_phase(
        &mut self,
        run: &Run,
        leader: NodeView<'_>,
        author: Option<Author>,
    ) -> Overrides {
        let has_elr = leader
            .image()
            .features()
            .level(ELIGIBLE_LEADER_REPLICAS_VERSION)
            > 0;
        let author_at_start = author.filter(|_| self.requested.is_none());
        let requested = self.requested.get_or_insert_with(|| {
            let cluster = (!has_elr || author.is_some()).then_some(None);
            let owners = brokers(run)
                .map(|machine| Some(machine.id()))
                .chain(cluster);
            owners
                .filter_map(|owner| Some((owner, dynamic_value(leader, owner)?)))
                .collect()
        });
        let files =
            brokers(run).map(|machine| (machine.id(), value_in_file(machine.config().server())));
        let earlier_files = std::mem::replace(&mut self.files, files.collect());
        let mut overrides = Overrides::default();
        let Some(in_force) = dynamic_value(leader, None) else {
            return overrides;
        };
        if has_elr && !std::mem::replace(&mut self.has_seen_elr, true) {
            overrides.add_effects_of_elr(run, leader, requested, in_force);
            if !requested.contains_key(&None) {
                return overrides;
            }
        }
        let files = self
            .files
            .iter()
            .filter_map(|(id, value)| Some((*id, (*value)?)));
        let files: Vec<_> = files
            .filter(|(id, _)| dynamic_value(leader, Some(*id)).is_none())
            .collect();
        let highest = files
            .iter()
            .map(|(_, value)| *value)
            .fold(in_force, i32::max);
        if author_at_start == Some(Author::Unknown) && highest > in_force {
            overrides.unexplained = Some((in_force, highest));
        }
        for (id, in_file) in files.into_iter().filter(|(_, value)| *value != in_force) {
            let cause = if earlier_files
                .get(&id)
                .is_some_and(|earlier| *earlier != Some(in_file))
            {
                Cause::FileChanged
            } else if author_at_start == Some(Author::Controller) {
                Cause::WrittenEarlier
            } else {
                continue;
            };
            overrides.add(ConfigOverride {
                key: MIN_ISR,
                in_file: Some(in_file),
                replaced: in_file,
                is_dynamic: false,
                in_force,
                if_active: Vec::new(),
                nodes: vec![id],
                cause,
                advised: highest,
            });
        }
        overrides
    }
}

impl Overrides {
    fn add_effects_of_elr(
        &mut self,
        run: &Run,
        leader: NodeView<'_>,
        requested: &BTreeMap<Option<NodeId>, i32>,
        written: i32,
    ) {
        // The values that the cluster can have, each with the controllers that would have written it.
        let mut possible = BTreeMap::new();
        if !requested.contains_key(&None) {
            possible = values_of_voters(run, leader);
            let mut registered = leader.image().cluster().brokers();
            if brokers(run).next().is_none()
                || registered.any(|broker| run.world().machine(NodeId(broker.broker_id)).is_none())
            {
                self.of_other_brokers.extend(possible.keys());
            }
        }
        possible.entry(written).or_default();
        let dynamic = |id| requested.get(&Some(id)).or(requested.get(&None)).copied();
        // A broker that is left at Kafka's default says nothing about the value that the operator wants.
        let chosen = brokers(run).filter_map(|machine| {
            dynamic(machine.id()).or(value_in_file(machine.config().server()))
        });
        let chosen = chosen.chain(requested.get(&None).copied()).max();
        let advised = chosen.unwrap_or_else(|| possible.keys().copied().fold(written, i32::max));
        for machine in brokers(run) {
            let (id, server) = (machine.id(), machine.config().server());
            let replaced = dynamic(id).unwrap_or(server.min_insync_replicas);
            for (value, writers) in possible.iter().filter(|(value, _)| **value != replaced) {
                let is_certain = possible.len() == 1;
                self.add(ConfigOverride {
                    key: MIN_ISR,
                    in_file: value_in_file(server),
                    replaced,
                    is_dynamic: dynamic(id).is_some(),
                    in_force: *value,
                    if_active: if is_certain {
                        Vec::new()
                    } else {
                        writers.clone()
                    },
                    nodes: vec![id],
                    cause: Cause::ElrEnabled,
                    advised,
                });
            }
        }
    }

    /// Adds the change of one broker, merging it with an equal change of others.
    fn add(&mut self, found: ConfigOverride) {
        let values = |one: &ConfigOverride| {
            (
                one.in_file,
                one.replaced,
                one.is_dynamic,
                one.in_force,
                one.cause,
            )
        };
        let mut known = self.of_given_brokers.iter_mut();
        match known.find(|other| values(other) == values(&found)) {
            Some(other) => other.nodes.extend(found.nodes),
            None => self.of_given_brokers.push(found),
        }
        self.of_given_brokers.sort();
    }
}

/// The running voters by the value in their files. Any of them could have been active, even if no seed shows that.
fn values_of_voters(run: &Run, leader: NodeView<'_>) -> BTreeMap<i32, Vec<NodeId>> {
    let mut values = BTreeMap::<_, Vec<_>>::new();
    for machine in run.world().machines() {
        let id = machine.id();
        if id == leader.id() || run.is_up(id) && leader.voters().voter(id).is_some() {
            let value = machine.config().server().min_insync_replicas;
            values.entry(value).or_default().push(id);
        }
    }
    values
}
