//! Builds the steps of a plan from those that the user has typed.

use std::collections::BTreeMap;

use config::ProcessRole;
use node::NodeConfig;
use records::NodeId;
use releases::Release;
use scenario::action::{RELEASE_VERSION, UpgradeType};
use scenario::{Spanned, check_feature, feature_level};

use super::assignment::{Assignment, assign};
use super::error::{PlanError, PlanErrorKind};
use super::step_arg::{RollOrderArg, StepArg};
use crate::{NodeChanges, Plan, RollOrder, StartEvent, StartOrder, Step};

/// The most controllers that are rolled in every order.
pub const MAX_PERMUTED_NODES: usize = 5;

/// The content of the file of each [`StepArg::Config`], by its node and its name.
pub type NextConfigs = BTreeMap<(NodeId, String), NodeConfig>;

/// Adds the steps to a plan that only starts its nodes. Returns one plan, or one for each order of a roll in every order.
pub fn plans(
    mut plan: Plan,
    step_args: &[StepArg],
    next_configs: &NextConfigs,
) -> Result<Vec<Plan>, PlanError> {
    let nodes: Vec<NodeId> = plan.node_ids().collect();
    let controllers: Vec<NodeId> = plan
        .servers()
        .filter(|server| server.has_role(ProcessRole::Controller))
        .map(|server| server.node_id)
        .collect();
    let mut builder = StepBuilder {
        initial_plan: &plan,
        releases_before_roll: None,
        nodes: &nodes,
        controllers: &controllers,
        next_configs,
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
        return Err(PlanErrorKind::TooManyOrders(controllers.len()).into());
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

pub(super) struct StepBuilder<'a> {
    pub(super) initial_plan: &'a Plan,
    pub(super) nodes: &'a [NodeId],
    pub(super) controllers: &'a [NodeId],
    next_configs: &'a NextConfigs,
    /// The release of each node after the steps so far.
    pub(super) node_releases: BTreeMap<NodeId, Release>,
    /// The releases before the last step, if that was a `--roll`. Nodes that the roll's order omits stay on these releases.
    releases_before_roll: Option<BTreeMap<NodeId, Release>>,
    /// Configurations that take effect at the next start.
    pub(super) pending_configs: BTreeMap<NodeId, NodeConfig>,
    pub(super) steps: Vec<Step>,
    initial_start_order: StartOrder,
    permuted_roll_index: Option<usize>,
}

impl StepBuilder<'_> {
    fn push_all(&mut self, step_args: &[StepArg]) -> Result<(), PlanError> {
        let mut location = None;
        for step in step_args {
            match step {
                StepArg::Location(next) => location = Some(next).filter(|next| !next.is_empty()),
                _ => self.push(step).map_err(|kind| PlanError {
                    kind,
                    location: location.cloned(),
                })?,
            }
        }
        Ok(())
    }

    pub(super) fn push(&mut self, step: &StepArg) -> Result<(), PlanErrorKind> {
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

    fn translate(&mut self, step: &StepArg) -> Result<(), PlanErrorKind> {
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
                let config = self.next_configs.get(&(*id, file.clone()));
                let config = config.ok_or(PlanErrorKind::NoSuchNode(*id))?;
                self.pending_configs.insert(*id, config.clone());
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
        releases: &[Assignment],
        default_nodes: &[NodeId],
    ) -> Result<NodeChanges, PlanErrorKind> {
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

    pub(super) fn check_node_exists(&self, id: NodeId) -> Result<NodeId, PlanErrorKind> {
        if self.nodes.contains(&id) {
            Ok(id)
        } else {
            Err(PlanErrorKind::NoSuchNode(id))
        }
    }

    fn set_roll_order(&mut self, order: &RollOrderArg) -> Result<(), PlanErrorKind> {
        let at = self.steps.len().checked_sub(1);
        let (Some(Step::Roll(changes, roll_order)), Some(before)) =
            (self.steps.last_mut(), &self.releases_before_roll)
        else {
            return Err(PlanErrorKind::OrderWithoutRoll);
        };
        let changed_nodes: Vec<NodeId> = changes
            .releases
            .keys()
            .chain(changes.configs.keys())
            .copied()
            .collect();
        match order {
            RollOrderArg::Every if self.permuted_roll_index.is_some() => {
                return Err(PlanErrorKind::TwoRollsInEveryOrder);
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
                        return Err(PlanErrorKind::BrokerWithoutRelease(*id));
                    }
                }
            }
        }
        Ok(())
    }

    fn mark_downgrade_unsafe(&mut self) -> Result<(), PlanErrorKind> {
        match self.steps.last_mut() {
            Some(Step::UpdateFeature { change, .. }) if *change == UpgradeType::Downgrade => {
                *change = UpgradeType::UnsafeDowngrade;
                Ok(())
            }
            _ => Err(PlanErrorKind::UnsafeWithoutDowngrade),
        }
    }

    fn set_start_order(&mut self, entries: &[StartEvent]) -> Result<(), PlanErrorKind> {
        for entry in entries {
            if let StartEvent::Start(id) = entry {
                self.check_node_exists(*id)?;
            }
        }
        let order = match self.steps.last_mut() {
            None => &mut self.initial_start_order,
            Some(Step::Restart(_, order)) => order,
            Some(_) => {
                return Err(PlanErrorKind::StartOrderWithoutStart);
            }
        };
        *order = StartOrder::Given(entries.to_vec());
        Ok(())
    }
}

fn feature_step(feature: &str, level: &str, change: UpgradeType) -> Result<Step, PlanErrorKind> {
    let name_check = match feature {
        // kafka-features takes only names here (`4.4:tools/src/main/java/org/apache/kafka/tools/FeatureCommand.java`).
        RELEASE_VERSION => match level.parse() {
            Ok(number) => return Err(PlanErrorKind::ReleaseVersionIsNumber(number)),
            Err(_) => Ok(()),
        },
        _ => check_feature(feature, &(0..0)),
    };
    let level = name_check
        .and_then(|()| feature_level(feature, &Spanned::unspanned(level.to_owned())))
        .map_err(PlanErrorKind::Feature)?;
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
