//! Finds the brokers whose `min.insync.replicas` changes although no step asks for that.
//!
//! When eligible leader replicas (ELR) are enabled, at bootstrap too, the active controller writes the value of its own file for the whole
//! cluster unless the cluster has one, and removes those of single brokers (`ConfigurationControlManager` and `ActivationRecordsGenerator`
//! of 4.4). It writes no other `ConfigRecord` of a broker unasked, and no step of a plan changes a dynamic config.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use config::ProcessRole;
use engine::describe::nodes;
use engine::run::Run;
use node::NodeView;
use quorum_controller::request::ResourceKind;
use records::NodeId;
use records::feature::ELIGIBLE_LEADER_REPLICAS_VERSION;
use serde::Serialize;
use world::Machine;

use crate::serial;

pub(crate) const MIN_ISR: &str = "min.insync.replicas";
/// The kind of the problem, and of the unchecked part, in JSON.
pub(crate) const KIND: &str = "min-isr-overridden";

/// A config of brokers whose value changes because of records that the controller writes unasked.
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
        format!("{can}{verb}{ending} {key} from {replaced} to {in_force}")
    }
}

impl fmt::Display for ConfigOverride {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (brokers, change) = (nodes(&self.nodes), self.change(true));
        write!(
            f,
            "{brokers}: with eligible leader replicas, the controller {change}"
        )?;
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

/// How to keep the highest of the replaced values. A cluster that `is_new` takes no request before its bootstrap.
pub(crate) fn remedy(overrides: &[ConfigOverride], is_new: bool) -> Option<String> {
    let kept = overrides.iter().max_by_key(|one| one.replaced)?;
    let setting = format!("{}={}", kept.key, kept.replaced);
    let command = set_for_cluster(&setting);
    Some(if overrides.iter().any(|one| one.is_dynamic) {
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

/// What the controller's own records change in one phase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Overrides {
    pub(crate) of_given_brokers: Vec<ConfigOverride>,
    /// The values that brokers without a given file can get.
    pub(crate) of_other_brokers: BTreeSet<i32>,
}

/// Compares each phase of a run with the dynamic values of the input, and reports each change once.
#[derive(Clone, Debug, Default)]
pub(crate) struct OverrideMonitor {
    /// The dynamic values that users have set, by broker; the key `None` is the cluster. `None` before the first phase with a leader.
    requested: Option<BTreeMap<Option<NodeId>, i32>>,
    /// The values that the cluster can have with ELR, each with the controllers that would have written it.
    possible: BTreeMap<i32, Vec<NodeId>>,
    reported: BTreeSet<ConfigOverride>,
}

fn dynamic_value(leader: NodeView<'_>, broker: Option<NodeId>) -> Option<i32> {
    let name = broker.map(|id| id.to_string()).unwrap_or_default();
    let configs = leader.image().configs();
    let value = configs.get(ResourceKind::Broker as i8, &name, MIN_ISR)?;
    value.trim().parse().ok()
}

fn is_broker(machine: &&Machine) -> bool {
    machine.config().server().has_role(ProcessRole::Broker)
}

impl OverrideMonitor {
    /// `input_has_default` tells whether the given metadata has a value for the whole cluster.
    pub(crate) fn end_phase(
        &mut self,
        run: &Run,
        leader: NodeView<'_>,
        input_has_default: impl FnOnce() -> bool,
    ) -> Overrides {
        let has_elr = leader
            .image()
            .features()
            .level(ELIGIBLE_LEADER_REPLICAS_VERSION)
            > 0;
        let brokers = || run.world().machines().filter(is_broker);
        let requested = self.requested.get_or_insert_with(|| {
            let cluster = (!has_elr || input_has_default()).then_some(None);
            let owners = brokers().map(|machine| Some(machine.id())).chain(cluster);
            owners
                .filter_map(|owner| Some((owner, dynamic_value(leader, owner)?)))
                .collect()
        });
        let mut overrides = Overrides::default();
        let Some(written) = dynamic_value(leader, None).filter(|_| has_elr) else {
            return overrides;
        };
        if self.possible.is_empty() {
            if !requested.contains_key(&None) {
                self.possible = values_of_voters(run, leader);
                let mut registered = leader.image().cluster().brokers();
                if brokers().next().is_none()
                    || registered
                        .any(|broker| run.world().machine(NodeId(broker.broker_id)).is_none())
                {
                    overrides.of_other_brokers.extend(self.possible.keys());
                }
            }
            self.possible.entry(written).or_default();
        }
        for machine in brokers() {
            let (id, server) = (machine.id(), machine.config().server());
            let dynamic = requested.get(&Some(id)).or(requested.get(&None)).copied();
            let replaced = dynamic.unwrap_or(server.min_insync_replicas);
            for (value, writers) in self
                .possible
                .iter()
                .filter(|(value, _)| **value != replaced)
            {
                let is_certain = self.possible.len() == 1;
                let found = ConfigOverride {
                    key: MIN_ISR,
                    in_file: server
                        .lines
                        .contains_key(MIN_ISR)
                        .then_some(server.min_insync_replicas),
                    replaced,
                    is_dynamic: dynamic.is_some(),
                    in_force: *value,
                    if_active: if is_certain {
                        Vec::new()
                    } else {
                        writers.clone()
                    },
                    nodes: vec![id],
                };
                if self.reported.insert(found.clone()) {
                    overrides.add(found);
                }
            }
        }
        overrides.of_given_brokers.sort();
        overrides
    }
}

impl Overrides {
    /// Adds the change of one broker, merging it with an equal change of others.
    fn add(&mut self, found: ConfigOverride) {
        let values =
            |one: &ConfigOverride| (one.in_file, one.replaced, one.is_dynamic, one.in_force);
        let mut known = self.of_given_brokers.iter_mut();
        match known.find(|other| values(other) == values(&found)) {
            Some(other) => other.nodes.extend(found.nodes),
            None => self.of_given_brokers.push(found),
        }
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
