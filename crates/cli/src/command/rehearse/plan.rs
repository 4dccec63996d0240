//! Converts the arguments of `rehearse` to plans: the initial nodes, and the upgrade steps to simulate on them.

mod groups;

use std::collections::BTreeMap;

use config::ProcessRole;
use node::{AdvertisedRouting, NodeConfig};
use node_input::given::{Image, InputNode, no_such_node};
use records::NodeId;
use rehearse::{NodeChanges, Plan, PlannedNode, RollOrder, StartEvent, StartOrder, Step};
use releases::{Release, Rules};
use scenario::action::{RELEASE_VERSION, UpgradeType};
use scenario::{Spanned, feature_level, known_feature};
use terminal::Diagnosis;

use super::args::CopiesArgs;
use super::assignment::assign;
use super::step_arg::{RollOrderArg, StepArg};

const MAX_PERMUTED_NODES: usize = 5;

/// Builds a single plan, or one plan per node order for `--roll RELEASE every-order`.
pub(super) fn plans(
    args: &CopiesArgs,
    step_args: &[StepArg],
    sources: &mut [InputNode],
    rules: &[Rules],
) -> Result<Vec<Plan>, Diagnosis> {
    let nodes = distinct_ids(sources)?;
    let controllers: Vec<NodeId> = sources
        .iter()
        .filter(|source| source.server().has_role(ProcessRole::Controller))
        .map(InputNode::node)
        .collect();
    if controllers.is_empty() {
        return Err(Diagnosis::new("no node is a controller")
            .at(sources[0].config_path.as_str())
            .expected("process.roles with controller")
            .advice("add the configurations of the controllers with -c"));
    }
    let mut plan = Plan::new(planned_nodes(args, sources, &nodes)?);
    plan.seed = args.seed;
    plan.clock_ms = args.nodes.clock_ms();
    *plan.bug_overrides_mut() = args.override_args().overrides()?;
    let mut builder = StepBuilder {
        initial_plan: &plan,
        releases_before_roll: None,
        nodes: &nodes,
        controllers: &controllers,
        sources,
        docker_image: args.nodes.image,
        rules,
        node_releases: plan
            .nodes
            .iter()
            .map(|node| (node.config.node_id(), node.release))
            .collect(),
        pending_configs: BTreeMap::new(),
        steps: Vec::new(),
        initial_start_order: StartOrder::default(),
        permuted_roll_index: None,
    };
    builder.push_all(step_args)?;
    builder.flush_pending_configs();
    let permuted_roll_index = builder.permuted_roll_index;
    (plan.order, plan.steps) = (builder.initial_start_order, builder.steps);
    let Some(at) = permuted_roll_index else {
        return Ok(vec![plan]);
    };
    if controllers.len() > MAX_PERMUTED_NODES {
        let message = format!(
            "every order of {} nodes, and at most {MAX_PERMUTED_NODES} are permuted",
            controllers.len()
        );
        return Err(
            Diagnosis::new(message).advice("name some orders, one run each: --roll RELEASE 2,3,1")
        );
    }
    let plan_with_order = |order: Vec<NodeId>| {
        let mut plan = plan.clone();
        if let Some(Step::Roll(_, roll_order)) = plan.steps.get_mut(at) {
            *roll_order = RollOrder::Given(order);
        }
        plan
    };
    Ok(permutations(&controllers)
        .into_iter()
        .map(plan_with_order)
        .collect())
}

fn distinct_ids(sources: &[InputNode]) -> Result<Vec<NodeId>, Diagnosis> {
    let nodes: Vec<NodeId> = sources.iter().map(InputNode::node).collect();
    for (at, node) in nodes.iter().enumerate() {
        if let Some(first) = nodes[..at].iter().position(|other| other == node) {
            return Err(
                Diagnosis::new(format!("two configurations are of node {node}"))
                    .at(format!(
                        "{} and {}",
                        sources[first].config_path, sources[at].config_path
                    ))
                    .expected("one server.properties for each node, with the node.id of its meta.properties"),
            );
        }
    }
    Ok(nodes)
}

fn planned_nodes(
    args: &CopiesArgs,
    sources: &[InputNode],
    nodes: &[NodeId],
) -> Result<Vec<PlannedNode>, Diagnosis> {
    let releases = assign(nodes, &BTreeMap::new(), &args.on)?;
    if let Some(node) = nodes.iter().find(|node| !releases.contains_key(node)) {
        return Err(
            Diagnosis::new(format!("no release is given for node {node}")).expected(format!(
                "--on RELEASE for all nodes, or --on {node}=RELEASE"
            )),
        );
    }
    let planned = sources.iter().map(|source| PlannedNode {
        config: source.loaded.config.clone(),
        disk: source.loaded.disk.clone(),
        release: releases[&source.node()],
    });
    Ok(planned.collect())
}

struct StepBuilder<'a> {
    initial_plan: &'a Plan,
    nodes: &'a [NodeId],
    controllers: &'a [NodeId],
    sources: &'a mut [InputNode],
    docker_image: Option<Image>,
    rules: &'a [Rules],
    /// The release of each node after the steps so far.
    node_releases: BTreeMap<NodeId, Release>,
    /// The releases before the last step, if that was a `--roll`. Nodes that the roll's order omits stay on these releases.
    releases_before_roll: Option<BTreeMap<NodeId, Release>>,
    /// Configurations that take effect at the next start.
    pending_configs: BTreeMap<NodeId, NodeConfig>,
    steps: Vec<Step>,
    initial_start_order: StartOrder,
    permuted_roll_index: Option<usize>,
}

impl StepBuilder<'_> {
    fn push_all(&mut self, step_args: &[StepArg]) -> Result<(), Diagnosis> {
        let mut location = "";
        for step in step_args {
            match step {
                StepArg::Location(next) => location = next,
                // A configuration error already has a location: the configuration file.
                _ if location.is_empty() || matches!(step, StepArg::Config(..)) => {
                    self.push(step)?;
                }
                _ => self.push(step).map_err(|error| error.at(location))?,
            }
        }
        Ok(())
    }

    fn push(&mut self, step: &StepArg) -> Result<(), Diagnosis> {
        match step {
            StepArg::Roll(_) => self.releases_before_roll = Some(self.node_releases.clone()),
            StepArg::RollOrder(_) | StepArg::Config(..) => {}
            _ => self.releases_before_roll = None,
        }
        if let StepArg::RollBrokers(release) = step {
            self.roll_configured_brokers(*release);
        }
        // These steps apply the pending configurations themselves, or leave them for a later start.
        let manages_pending_configs = matches!(
            step,
            StepArg::Then(_)
                | StepArg::Roll(_)
                | StepArg::Config(..)
                | StepArg::StartOrder(_)
                | StepArg::Stop(_)
                | StepArg::Start(..)
                | StepArg::RollGroup(..)
                | StepArg::RestartGroup(..)
        );
        if !manages_pending_configs && !matches!(step, StepArg::RollOrder(_) | StepArg::Unsafe) {
            self.flush_pending_configs();
        }
        self.translate(step)
    }

    fn translate(&mut self, step: &StepArg) -> Result<(), Diagnosis> {
        let next = match step {
            StepArg::Then(releases) => Step::Restart(
                self.take_node_changes(&releases.0, self.nodes)?,
                StartOrder::default(),
            ),
            StepArg::Roll(releases) => Step::Roll(
                self.take_node_changes(&releases.0, self.controllers)?,
                RollOrder::default(),
            ),
            StepArg::RollBrokers(release) => Step::RollBrokers(*release),
            StepArg::RollOrder(order) => return self.set_roll_order(order),
            StepArg::Config(id, file) => {
                let source = self.sources.iter_mut().find(|source| source.node() == *id);
                let source = source.ok_or_else(|| no_such_node(self.nodes, *id))?;
                let config = source.next_configuration(file, self.docker_image, self.rules)?;
                if config.node_id != *id {
                    return Err(Diagnosis::new(format!(
                        "this is not a configuration of node {id}"
                    ))
                    .at(file.as_str())
                    .expected(format!("node.id={id}"))
                    .found(format!("node.id={}", config.node_id)));
                }
                let config = NodeConfig::new(config).with_advertised(AdvertisedRouting::AlsoMapped);
                self.pending_configs.insert(*id, config);
                return Ok(());
            }
            StepArg::Upgrade(feature, level) => feature_step(feature, level, UpgradeType::Upgrade)?,
            StepArg::Downgrade(feature, level) => {
                feature_step(feature, level, UpgradeType::Downgrade)?
            }
            StepArg::Location(_) => return Ok(()),
            StepArg::Unsafe => return self.mark_downgrade_unsafe(),
            StepArg::AddVoter(id) => Step::AddVoter(self.check_node_exists(*id)?),
            StepArg::RemoveVoter(id) => Step::RemoveVoter(*id),
            StepArg::UnregisterController(id) => Step::UnregisterController(*id),
            StepArg::UnregisterBroker(id) => Step::UnregisterBroker(*id),
            StepArg::Stop(group) => return self.stop(group),
            StepArg::Start(group, release) => return self.start(group, *release),
            StepArg::RollGroup(group, release) => return self.roll_group(group, *release),
            StepArg::RestartGroup(group, release) => return self.restart_group(group, *release),
            StepArg::Format(id, release) => return self.format(*id, *release),
            StepArg::Kill(id) => Step::Kill(self.check_running(self.check_node_exists(*id)?)?),
            StepArg::Reformat(id) => Step::Reformat(self.check_node_exists(*id)?),
            StepArg::StartOrder(entries) => return self.set_start_order(entries),
        };
        self.steps.push(next);
        Ok(())
    }

    /// Builds a restart's changes from `releases` and the pending configurations. A release without a node id applies to `default_nodes`.
    /// Brokers to which no entry of `releases` applies get no release, because their current one is known only at run time.
    fn take_node_changes(
        &mut self,
        releases: &[super::assignment::Assignment],
        default_nodes: &[NodeId],
    ) -> Result<NodeChanges, Diagnosis> {
        let is_listed = |id: &NodeId| {
            releases.iter().any(|entry| {
                entry
                    .node
                    .map_or(default_nodes.contains(id), |node| node == *id)
            })
        };
        let mut node_releases = assign(self.nodes, &self.node_releases, releases)?;
        node_releases.retain(|id, _| self.controllers.contains(id) || is_listed(id));
        self.node_releases.extend(&node_releases);
        Ok(NodeChanges {
            releases: node_releases,
            configs: std::mem::take(&mut self.pending_configs),
        })
    }

    /// Adds a roll that applies the brokers' pending configurations together with `release`.
    fn roll_configured_brokers(&mut self, release: Release) {
        let brokers = self
            .nodes
            .iter()
            .filter(|id| !self.controllers.contains(id));
        self.node_releases.extend(brokers.map(|id| (*id, release)));
        let pending_configs = std::mem::take(&mut self.pending_configs).into_iter();
        let configs: BTreeMap<_, _>;
        (self.pending_configs, configs) =
            pending_configs.partition(|(id, _)| self.controllers.contains(id));
        if !configs.is_empty() {
            let order = RollOrder::Given(configs.keys().copied().collect());
            let releases = configs.keys().map(|id| (*id, release)).collect();
            self.steps
                .push(Step::Roll(NodeChanges { releases, configs }, order));
        }
    }

    /// Adds a restart of all nodes that applies the pending configurations, if there are any.
    fn flush_pending_configs(&mut self) {
        if !self.pending_configs.is_empty() {
            let changes = NodeChanges {
                releases: BTreeMap::new(),
                configs: std::mem::take(&mut self.pending_configs),
            };
            self.steps
                .push(Step::Restart(changes, StartOrder::default()));
        }
    }

    fn check_node_exists(&self, id: NodeId) -> Result<NodeId, Diagnosis> {
        if self.nodes.contains(&id) {
            Ok(id)
        } else {
            Err(no_such_node(self.nodes, id))
        }
    }

    fn set_roll_order(&mut self, order: &RollOrderArg) -> Result<(), Diagnosis> {
        let at = self.steps.len().checked_sub(1);
        let (Some(Step::Roll(changes, roll_order)), Some(before)) =
            (self.steps.last_mut(), &self.releases_before_roll)
        else {
            return Err(Diagnosis::new("this order of nodes must follow a release")
                .expected("--roll RELEASE ORDER"));
        };
        let changed_nodes: Vec<NodeId> = changes
            .releases
            .keys()
            .chain(changes.configs.keys())
            .copied()
            .collect();
        match order {
            RollOrderArg::Every if self.permuted_roll_index.is_some() => {
                return Err(Diagnosis::new("two rolls are to be tried in every order")
                    .advice("try them one after the other"));
            }
            RollOrderArg::Every => self.permuted_roll_index = at,
            RollOrderArg::Explicit(ids) => {
                RollOrderArg::check_distinct(ids)?;
                // The nodes that the order leaves out keep their releases.
                self.node_releases
                    .extend(before.iter().filter(|(id, _)| !ids.contains(id)));
                *roll_order = RollOrder::Given(ids.clone());
                for id in ids {
                    if !self.controllers.contains(&self.check_node_exists(*id)?)
                        && !changed_nodes.contains(id)
                    {
                        return Err(Diagnosis::new(format!(
                            "node {id} is only a broker, and this roll gives it no release"
                        ))
                        .advice(format!(
                            "use --roll-brokers, or name it: --roll {id}=RELEASE {id}"
                        )));
                    }
                }
            }
        }
        Ok(())
    }

    fn mark_downgrade_unsafe(&mut self) -> Result<(), Diagnosis> {
        match self.steps.last_mut() {
            Some(Step::UpdateFeature { change, .. }) if *change == UpgradeType::Downgrade => {
                *change = UpgradeType::UnsafeDowngrade;
                Ok(())
            }
            _ => Err(Diagnosis::new("--unsafe must follow a downgrade")
                .expected("--downgrade-feature FEATURE=LEVEL --unsafe")),
        }
    }

    fn set_start_order(&mut self, entries: &[StartEvent]) -> Result<(), Diagnosis> {
        for entry in entries {
            if let StartEvent::Start(id) = entry {
                self.check_node_exists(*id)?;
            }
        }
        let order = match self.steps.last_mut() {
            None => &mut self.initial_start_order,
            Some(Step::Restart(_, order)) => order,
            Some(_) => {
                return Err(
                    Diagnosis::new("--start-order must follow a start of all nodes").expected(
                        "--on RELEASE --start-order …, or --then RELEASE --start-order …",
                    ),
                );
            }
        };
        *order = StartOrder::Given(entries.to_vec());
        Ok(())
    }
}

fn feature_step(feature: &str, level: &str, change: UpgradeType) -> Result<Step, Diagnosis> {
    let name_check = match feature {
        RELEASE_VERSION => Ok(()),
        _ => known_feature(feature, &(0..0)),
    };
    let parsed_level =
        name_check.and_then(|()| feature_level(feature, &Spanned::unspanned(level.to_owned())));
    let level = parsed_level.map_err(|problem| {
        let error = Diagnosis::new(problem.message);
        match problem.suggestion {
            Some(advice) => error.advice(advice),
            None => error,
        }
    })?;
    Ok(Step::UpdateFeature {
        feature: feature.to_owned(),
        level,
        change,
    })
}

fn permutations(nodes: &[NodeId]) -> Vec<Vec<NodeId>> {
    if nodes.is_empty() {
        return vec![Vec::new()];
    }
    let mut all = Vec::new();
    for (at, first) in nodes.iter().enumerate() {
        let mut rest = nodes.to_vec();
        rest.remove(at);
        for mut order in permutations(&rest) {
            order.insert(0, *first);
            all.push(order);
        }
    }
    all
}
