//! Finds contradictions in the input files. A simulated run can miss their effect, because it depends on timing or on the network.

use std::collections::{BTreeMap, BTreeSet};

use config::ProcessRole;
use engine::describe::nodes;
use node::NodeConfig;
use records::{NodeId, Uuid};

use super::assumption::Assumption;
use super::cause::Cause;
use super::facts::NodeFacts;
use super::finding::Finding;
use super::partition_folders::{
    damaged_files, later_retention, renamed_folders, replicas_behind, restored_disks,
    short_retention, start_findings,
};
use super::quorum::Quorum;
use super::shared_procedures::write_meta_properties;
use super::voter_sets::split_quorum;
use super::{addresses, connections, epoch_checkpoint};
use crate::facts::machines_with;
use crate::inventory::Inventory;
use crate::lists::{distinct, non_empty};
use crate::messages::{BrokerStart, Effect, Placement};
use crate::plan::{Plan, Step};
use crate::plan_runner::PlanRunner;
use crate::stored::directory_id_in;

/// The contradictions and assumptions in the files and configurations of a plan, after its edits and before any node starts.
#[derive(Clone, Debug, Default)]
pub(crate) struct CrossCheck {
    pub(crate) faults: Vec<Finding>,
    /// Findings that are harmful only if a run shows their effect.
    pub(crate) warnings: Vec<Finding>,
    /// The warnings that a step causes, each with the index of its phase, in ascending order.
    pub(crate) step_warnings: Vec<(usize, Vec<Finding>)>,
    pub(crate) assumptions: Vec<Assumption>,
    pub(crate) start: BrokerStart,
}

fn low_limits_assumption(plan: &Plan) -> Option<Assumption> {
    let keys = plan.all_servers().flat_map(config::preflight::low_limits);
    non_empty(BTreeSet::from_iter(keys)).map(|keys| Assumption::LowLimits { keys })
}

/// In a roll, the leader of a dynamic quorum learns each new address in time. So only full restarts are checked, and the last files of
/// a static quorum.
fn later_address_assumptions(plan: &Plan, quorum: &Quorum<'_>) -> Vec<Assumption> {
    let (mut assumptions, mut last) = (Vec::new(), BTreeMap::new());
    for step in &plan.steps {
        if let Step::Restart(changes, _) = step {
            assumptions.extend(addresses::before_start(quorum, |id| changes.configs.get(&id)).1);
        }
        last.extend(step.new_configs().map(|config| (config.node_id(), config)));
    }
    if !last.is_empty() && quorum.facts.values().all(|facts| facts.kraft_version == 0) {
        assumptions.extend(addresses::before_start(quorum, |id| last.get(&id).copied()).1);
    }
    assumptions
}

impl CrossCheck {
    /// Runs the checks. `containers` are the nodes that run in Docker Compose, whose DNS is known to resolve their host names.
    pub(crate) fn of(plan: &Plan, inventory: &Inventory, containers: &[NodeId]) -> Self {
        let mut runner = PlanRunner::new(plan);
        runner.apply_disk_edits();
        let quorum = Quorum::of(runner.run().world());
        let (mut faults, assumption) = addresses::before_start(&quorum, |_| None);
        let later = later_address_assumptions(plan, &quorum);
        let mut assumptions = distinct(assumption.into_iter().chain(later));
        let mut advertisers = addresses::controllers_advertising_hostname(&quorum);
        advertisers.retain(|id| !containers.contains(id));
        if let Some(release) = advertisers.first().map(|id| quorum.releases()[id]) {
            assumptions.push(Assumption::MachineNames {
                nodes: advertisers,
                release,
            });
        }
        assumptions.extend(addresses::new_machine_names(plan, containers));
        assumptions.extend(low_limits_assumption(plan));
        assumptions.extend(super::configuration::principals_assumption(plan, inventory));
        assumptions.extend(plan.aliases.first().map(|_| Assumption::Aliases {
            addresses: plan.aliases.iter().map(ToString::to_string).collect(),
        }));
        faults.extend(duplicate_directories(&quorum, inventory));
        let (split, mut warnings) = split_quorum(&quorum, plan);
        faults.extend(split);
        faults.extend(super::logs::permanent_fork(&quorum, inventory));
        faults.extend(quorum.world.machines().filter_map(|machine| {
            epoch_checkpoint::check(machine, quorum.facts.get(&machine.id())?)
        }));
        faults.extend(missing_roles(&quorum, inventory));
        faults.extend(quorum.world.machines().filter_map(undersized_index));
        let placement = Placement::of(plan);
        faults.extend(replicas_behind(&placement, inventory));
        faults.extend(damaged_files(&placement, inventory));
        warnings.extend(renamed_folders(inventory));
        let start = BrokerStart::of(&inventory.partitions, &placement, None);
        for (effect, node, replicas) in start.iter() {
            let is_fault = matches!(effect, Effect::Damaged(_) | Effect::DamagedHeader);
            let findings = if is_fault { &mut faults } else { &mut warnings };
            findings.extend(start_findings(effect, node, replicas, inventory));
        }
        warnings.extend(short_retention(&placement, inventory, &start));
        warnings.extend(connections::loopback_voters(plan, &quorum));
        warnings.extend(restored_disks(inventory));
        CrossCheck {
            step_warnings: later_retention(plan, inventory, &warnings),
            faults,
            warnings,
            assumptions,
            start,
        }
    }

    /// Checks the connections of brokers, at the start and after each step. The `isolated` nodes each have their own loopback interface.
    pub(crate) fn add_connections(&mut self, plan: &Plan, input_count: usize, isolated: &[NodeId]) {
        // Nodes after the first `input_count` were added by a procedure. Skip them: the operator has yet to write their configurations.
        let given = plan.nodes.iter().take(input_count);
        let edited = given.map(|node| plan.start_config(node));
        let mut configs: BTreeMap<NodeId, NodeConfig> =
            edited.map(|config| (config.node_id(), config)).collect();
        let later = plan.steps.iter().filter_map(Step::node_changes);
        let later = later.map(|changes| changes.configs.clone());
        for changed in std::iter::once(BTreeMap::new()).chain(later) {
            configs.extend(changed);
            let all: Vec<_> = configs.values().map(NodeConfig::server).collect();
            self.faults.extend(connections::findings(&all, isolated));
            let nodes: Vec<_> = configs.values().collect();
            self.warnings
                .extend(connections::unreachable_bootstrap_servers(&nodes));
            let new = connections::port_forwarding_assumption(&all)
                .filter(|new| !self.assumptions.contains(new));
            self.assumptions.extend(new);
        }
    }
}

/// Reports brokers that share a directory id. The controller registers only one of them.
fn duplicate_directories(quorum: &Quorum<'_>, inventory: &Inventory) -> Vec<Finding> {
    let mut holders: BTreeMap<Uuid, Vec<(NodeId, &String)>> = BTreeMap::new();
    for machine in machines_with(quorum.world, ProcessRole::Broker) {
        for dir in &machine.config().server().log_dirs {
            if let Some(id) = directory_id_in(machine.disk(), dir) {
                holders.entry(id).or_default().push((machine.id(), dir));
            }
        }
    }
    let findings = holders.into_iter().filter_map(|(id, mut holders)| {
        holders.dedup_by_key(|(node, _)| *node);
        let ids: Vec<NodeId> = holders.iter().map(|(node, _)| *node).collect();
        let registered = |node| inventory.registered_directories.get(node);
        let has_registered = |node| registered(node).is_some_and(|dirs| dirs.contains(&id));
        let owner = ids.iter().find(|node| has_registered(*node));
        let owner = *owner.unwrap_or(&ids[0]);
        holders.retain(|(node, _)| *node != owner);
        let rewrites = holders.iter().map(|(node, dir)| {
            let (facts, directory) = (&quorum.facts[node], quorum.voter_directory(*node));
            let directory = directory.filter(|_| facts.metadata_dir == **dir);
            write_meta_properties(*node, dir, facts.cluster_id.as_deref(), directory)
        });
        let procedure = rewrites.reduce(|all, next| all.and(&next))?;
        let description = format!(
            "{} have the same directory.id, {id}, as after cloning a disk: \
                the controller registers only one of these brokers",
            nodes(&ids)
        );
        let finding = Finding::new(Cause::DuplicateDirectoryId, description);
        Some(finding.about(owner).with_procedures([procedure]))
    });
    findings.collect()
}

/// Reports an index size limit below one time index entry. Kafka accepts the limit, and fails on the first write.
fn undersized_index(machine: &world::Machine) -> Option<Finding> {
    const ENTRY_BYTES: u32 = 12;
    let lines = &machine.config().server().lines;
    let size: u32 = lines.get("log.index.size.max.bytes")?.trim().parse().ok()?;
    let fact = format!(
        "exits when it recovers a partition: raise log.index.size.max.bytes to at least {ENTRY_BYTES}"
    );
    (size < ENTRY_BYTES && machine.has_role(ProcessRole::Broker))
        .then(|| Finding::for_node(Cause::Configuration, machine.id(), &fact))
}

/// Advice for a voter without the controller role. Even if it was added by mistake, its vote may be needed to remove it.
fn role_advice(quorum: &Quorum<'_>, id: NodeId) -> String {
    let port = || {
        let voters = quorum.newest_log()?.dynamic_voters()?;
        let voter = voters.iter().find(|voter| voter.voter_id == id.0)?;
        Some(voter.endpoints.first()?.port)
    };
    match port() {
        Some(port) => format!(
            "give it that role and a controller listener on port {port}; if it should be only a broker, then remove the voter \
            (`{}`), and restore its configuration",
            releases::KafkaCommand::RemoveController
        ),
        None => "add that role and its listener again".to_owned(),
    }
}

fn missing_roles(quorum: &Quorum<'_>, inventory: &Inventory) -> Vec<Finding> {
    let voters = quorum.newest_log().map_or_default(NodeFacts::voter_ids);
    let brokers = inventory.brokers();
    let findings = quorum.world.machines().filter_map(|machine| {
        let id = machine.id();
        if voters.contains(&id) && !machine.has_role(ProcessRole::Controller) {
            let fact = format!(
                "is a voter, but process.roles does not contain controller: {}",
                role_advice(quorum, id)
            );
            return Some(Finding::for_node(Cause::OtherVoters, id, &fact));
        }
        let was_broker = brokers.contains(&id) && !inventory.partition_dirs(id).is_empty();
        let fact = "has partition folders, but process.roles does not contain broker: \
                add that role and its listeners again";
        (was_broker && !machine.has_role(ProcessRole::Broker))
            .then(|| Finding::for_node(Cause::PartitionsElsewhere, id, fact))
    });
    findings.collect()
}

impl Plan {
    /// The nodes that have partition folders, and whose new configuration in this phase lacks the broker role.
    pub fn loses_replicas_with_role(&self, phase: usize, inventory: &Inventory) -> Vec<NodeId> {
        let configs = self.step_of(phase).into_iter().flat_map(Step::new_configs);
        let others = configs.filter(|config| !config.server().has_role(ProcessRole::Broker));
        let ids = others.map(NodeConfig::node_id);
        ids.filter(|id| !inventory.partition_dirs(*id).is_empty())
            .collect()
    }
}
