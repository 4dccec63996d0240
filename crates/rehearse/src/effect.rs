//! Checks that each step of a plan changed the cluster as requested, because Kafka can report success without doing so.

use std::fmt;

use node::NodeView;
use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use releases::Release;

use crate::facts::{
    QuorumFacts, is_registered_controller, level_name, names_kraft_version, requested_levels,
};
use crate::plan::{NodeChanges, Step};
use crate::plan_runner::PlanRunner;

/// How the cluster differs from what a step requested.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MissingEffect {
    Release(NodeId, Release),
    Configuration(NodeId),
    /// A feature, and the level that it has instead of the requested one.
    Level(String, i16),
    Topic(String),
    NotVoter(NodeId),
    StillVoter(NodeId),
    StillRunning(NodeId),
    Paused(NodeId),
    StillRegistered(NodeId),
}

impl fmt::Display for MissingEffect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Release(id, release) => write!(f, "node {id} does not run {release}"),
            Self::Configuration(id) => write!(f, "node {id} does not use its new configuration"),
            Self::Level(feature, level) => {
                write!(f, "{feature} stays at {}", level_name(feature, *level))
            }
            Self::Topic(name) => write!(f, "topic {name} does not exist"),
            Self::NotVoter(id) => write!(f, "node {id} is not a voter"),
            Self::StillVoter(id) => write!(f, "node {id} is still a voter"),
            Self::StillRunning(id) => write!(f, "node {id} still runs"),
            Self::Paused(id) => write!(f, "node {id} is paused, and does not stop"),
            Self::StillRegistered(id) => write!(f, "node {id} is still registered"),
        }
    }
}

impl MissingEffect {
    /// The node that must work for the effect, if there is one.
    pub(crate) fn node(&self) -> Option<NodeId> {
        match self {
            Self::Release(id, _) | Self::Configuration(id) | Self::NotVoter(id) => Some(*id),
            _ => None,
        }
    }

    /// What to change in the plan, or `None` if the cause is unknown.
    pub(crate) fn remedy(&self) -> Option<String> {
        Some(match self {
            Self::Release(id, _) | Self::Configuration(id) => format!(
                "a roll skips the nodes that are stopped or not in its order: start node {id}, or name it"
            ),
            Self::Level(feature, 0) if feature == KRAFT_VERSION => {
                "before 4.1, Kafka accepts kraft.version=1 and keeps the quorum static: roll to 4.1 or later first".to_owned()
            }
            Self::Paused(id) => format!("before this step, resume node {id}, or wait for the end of its pause with `run`"),
            Self::StillVoter(id) | Self::StillRegistered(id) => {
                format!("stop node {id} first, so that it cannot join again")
            }
            _ => return None,
        })
    }
}

impl PlanRunner<'_> {
    /// The first change that step `phase` (from 1) requested and did not make. `None` if it made all, or if no controller is active.
    pub(super) fn missing_effect(&self, phase: usize) -> Option<MissingEffect> {
        let (step, later) = self.plan.steps[phase.checked_sub(1)?..].split_first()?;
        let active = self.run().active_process()?;
        let (image, voters) = (active.image(), active.voters());
        match step {
            Step::Roll(changes, Some(order)) => {
                self.missing_node_changes(changes, Some(order), phase)
            }
            Step::Roll(changes, None) | Step::Restart(changes, _) => {
                self.missing_node_changes(changes, None, phase)
            }
            Step::RollBrokers(release) => self.missing_broker_release(*release, later),
            Step::Command(command) => {
                let (changes, release) = (&command.changes, step.broker_release());
                let ids = changes.releases.keys().copied().collect::<Vec<_>>();
                release
                    .and_then(|release| self.missing_broker_release(release, later))
                    .or_else(|| self.missing_node_changes(changes, Some(&ids), phase))
                    .or_else(|| missing_level(step, &QuorumFacts::of(self.run())?))
            }
            Step::Start(id, release) => self.missing_release(*id, *release),
            Step::Kill(id) | Step::Reformat(id) => {
                self.missing_release(*id, self.cluster.machine(*id).rules().release)
            }
            Step::Stop(id) => self
                .running_process(*id)
                .map(|_| MissingEffect::StillRunning(*id)),
            Step::UpdateFeature { .. } => missing_level(step, &QuorumFacts::of(self.run())?),
            Step::CreateTopic(name, _) => {
                let exists = image.topics().iter().any(|topic| topic.name() == name);
                (!exists).then(|| MissingEffect::Topic(name.clone()))
            }
            Step::AddVoter(id) => voters
                .voter(*id)
                .is_none()
                .then_some(MissingEffect::NotVoter(*id)),
            Step::RemoveVoter(id) => voters.voter(*id).map(|_| MissingEffect::StillVoter(*id)),
            Step::UnregisterController(id) => {
                is_registered_controller(active, *id).then_some(MissingEffect::StillRegistered(*id))
            }
            Step::UnregisterBroker(id) => image
                .cluster()
                .broker(*id)
                .map(|_| MissingEffect::StillRegistered(*id)),
        }
    }

    fn missing_broker_release(&self, release: Release, later: &[Step]) -> Option<MissingEffect> {
        let mut ids = self.broker_only_nodes();
        if ids.is_empty() {
            ids.extend(self.stopped.iter().filter(|id| {
                !self.is_controller(**id) && !starts_node(later, **id, Some(release))
            }));
        } else {
            // Skip brokers that are simulated from their registrations: if one fails to start on the release, the roll stops.
            ids.retain(|id| self.machine(*id).is_some());
        }
        ids.into_iter()
            .find_map(|id| self.missing_release(id, release))
    }

    fn running_process(&self, id: NodeId) -> Option<NodeView<'_>> {
        self.machine(id)?.process()
    }

    fn runs_release(&self, id: NodeId, release: Release) -> bool {
        // A rule that is changed in every release is part of the name of the release that runs.
        let overridden = self.plan.bug_overrides.rules(release);
        let overridden = overridden.map_or(release, |rules| rules.release);
        self.running_process(id)
            .is_some_and(|node| [release, overridden].contains(&node.rules().release))
    }

    fn missing_release(&self, id: NodeId, release: Release) -> Option<MissingEffect> {
        (!self.runs_release(id, release)).then_some(MissingEffect::Release(id, release))
    }

    /// The release that the steps before a phase have assigned to a node, even if it is stopped.
    fn release_before(&self, phase: usize, node: NodeId) -> Option<Release> {
        let assigned = self.plan.steps[..phase - 1]
            .iter()
            .rev()
            .find_map(|step| match step {
                Step::Roll(_, Some(order)) if !order.contains(&node) => None,
                Step::Start(id, release) if *id == node => Some(*release),
                _ => step.node_changes()?.releases.get(&node).copied(),
            });
        assigned.or(self.plan.node(node).map(|planned| planned.release))
    }

    /// The first release or configuration that was not applied. A rolling restart may skip nodes that are stopped or not in
    /// `order`, if another node gets the release.
    fn missing_node_changes(
        &self,
        changes: &NodeChanges,
        order: Option<&[NodeId]>,
        phase: usize,
    ) -> Option<MissingEffect> {
        let later = &self.plan.steps[phase..];
        let is_listed = |id: NodeId| order.is_none_or(|order| order.contains(&id));
        let will_run = |id, release| {
            self.runs_release(id, release)
                || self.stopped.contains(&id) && starts_node(later, id, Some(release))
        };
        let is_changed = |id, release| self.release_before(phase, id) != Some(release);
        let mut ids = self.cluster.ids();
        ids.sort_by_key(|id| !is_listed(*id));
        let is_left_out = |id: &NodeId| !is_listed(*id) && self.is_controller(*id);
        let rolls_all_controllers = !ids.iter().any(is_left_out);
        for &id in &ids {
            let Some(&release) = changes.releases.get(&id) else {
                continue;
            };
            let mut others = ids
                .iter()
                .filter(|other| is_listed(**other) && will_run(**other, release));
            let may_be_skipped = if is_listed(id) {
                rolls_all_controllers
                    && self.stopped.contains(&id)
                    && (!is_changed(id, release) || others.any(|other| is_changed(*other, release)))
            } else {
                !is_changed(id, release) || others.next().is_some()
            };
            if !may_be_skipped && !will_run(id, release) {
                return Some(MissingEffect::Release(id, release));
            }
        }
        changes.configs.iter().find_map(|(id, config)| {
            let machine = self.machine(*id)?;
            let is_used = machine.config().server().lines == config.server().lines
                && (machine.process().is_some() || starts_node(later, *id, None));
            (!is_used).then_some(MissingEffect::Configuration(*id))
        })
    }
}

/// Whether one of the steps starts a stopped node, on `release` unless that is `None`.
fn starts_node(steps: &[Step], node: NodeId, release: Option<Release>) -> bool {
    steps.iter().any(|step| match step {
        Step::Start(id, started) => {
            *id == node && release.is_none_or(|release| release == *started)
        }
        Step::Reformat(id) => *id == node,
        Step::Command(step) => {
            let own = step.changes.releases.get(&node);
            let has_release = own
                .zip(release)
                .is_none_or(|(own, release)| *own == release);
            step.started().contains(&node) && has_release
        }
        _ => false,
    })
}

fn missing_level(step: &Step, facts: &QuorumFacts) -> Option<MissingEffect> {
    requested_levels(step)
        .into_iter()
        .filter(|_| step.needs_success())
        .find_map(|(feature, requested)| {
            let level = match feature {
                METADATA_VERSION => facts.metadata_version?,
                // `--release-version` raises kraft.version only as a side effect, so that level is not required.
                KRAFT_VERSION if !names_kraft_version(step) => return None,
                _ => facts.level(feature),
            };
            (level != requested).then(|| MissingEffect::Level(feature.to_owned(), level))
        })
}
