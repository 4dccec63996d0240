//! Collects and cross-checks the plans and the copied node directories from which a verdict is computed.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::sync::Arc;

use engine::describe::nodes;
use itertools::join;
use raft_log::SegmentOffsets;
use records::NodeId;

use super::Accepted;
use crate::diagnose::{
    Assumption, Cause, CrossCheck, Finding, NextRestart, NodeFacts, unknown_hosts_finding,
};
use crate::messages::CopySummaries;
use crate::stored::has_files;
use crate::{Inventory, Plan, StartEvent, StartOrder, catch_up};

/// Facts about a node besides its configuration and its disk.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct NodeInput {
    /// Whether its directories hold symbolic links, which a backup must follow.
    pub has_links: bool,
    /// The offsets in each partition folder's segments, by path. Without them, its messages are reported as unchecked.
    pub segments: BTreeMap<String, SegmentOffsets>,
    /// The partition folders whose segments exist but could not be read, by path.
    pub unread_folders: BTreeMap<String, crate::UnreadFolder>,
    /// The paths of the files and folders that may hold records, but are not on its disk because Kafka does not load them.
    pub unloaded_copies: BTreeSet<String>,
    /// Whether the copy omits none of the node's files, as with `kraftsim collect`. A copy with segments counts as complete.
    pub is_complete: bool,
    /// Whether the node is known to have been stopped when it was copied.
    pub was_stopped: bool,
    /// Whether its archive records that it was running. The user's word is no such evidence.
    pub was_seen_running: bool,
    /// Whether neither an archive nor the user says if it was running. There is no verdict if that decides the answer.
    pub is_state_assumed: bool,
    /// When it starts, in ms since 1970. If no node has this, retention is judged at the time of the last metadata record.
    pub start_ms: Option<i64>,
    /// The notes about its `.lock` files, which every running or killed node has.
    pub lock_notes: Vec<String>,
    /// Notes on how its files were interpreted.
    pub notes: Vec<String>,
    /// The inputs that were not used, each with its name in `--json` and a description.
    pub not_checked: Vec<(&'static str, String)>,
    /// The parts of its deployment that are assumed to work: they are not simulated, and could make the node fail.
    pub assumed: Vec<String>,
    /// Whether it can vote in elections only if the `assumed` parts really work.
    pub is_vote_assumed: bool,
    /// Controller host names that match no service of its Compose project, each with the service that was probably intended.
    pub unknown_hosts: Vec<(String, String)>,
    /// Set if its container or start script exits before Kafka starts.
    pub exit: Option<EarlyExit>,
    /// Whether it is a service of a Compose project.
    pub is_container: bool,
    /// The log directories that are not on a volume, and so are lost when the container is replaced.
    pub without_volume: Vec<String>,
    /// Whether its disk was formatted in memory, so that the real node does not have these files.
    pub is_formatted_in_memory: bool,
    /// The environment variable from which the container image takes the cluster id.
    pub cluster_id_variable: Option<&'static str>,
    /// Directories on its disk that its configuration does not list.
    pub other_directories: Vec<String>,
}

/// Why a node does not get as far as starting Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct EarlyExit {
    pub cause: Cause,
    /// The reason, and what to do.
    pub text: String,
    pub is_container: bool,
    /// Whether the storage tool has refused to format.
    pub is_of_format: bool,
}

impl EarlyExit {
    /// Creates the exit of a start script. Set `is_container` for the exit of a container.
    pub fn new(cause: Cause, text: String) -> Self {
        EarlyExit {
            cause,
            text,
            is_container: false,
            is_of_format: false,
        }
    }
}

/// The arguments from which [`Inputs`] were made.
#[derive(Clone, Debug)]
pub(super) struct Original {
    pub(super) plans: Vec<Plan>,
    pub(super) nodes: BTreeMap<NodeId, NodeInput>,
}

/// The input nodes, read and cross-checked once.
#[derive(Clone, Debug)]
pub struct Inputs {
    pub(crate) plans: Vec<Plan>,
    /// The nodes as they were copied, before [`Self::of_running`] extends the shorter logs.
    pub(crate) original_nodes: Vec<crate::PlannedNode>,
    pub(crate) inventory: Inventory,
    pub(crate) nodes: BTreeMap<NodeId, NodeInput>,
    /// Whether the nodes may have been running while they were copied.
    pub(crate) is_live: bool,
    pub(crate) check: CrossCheck,
    pub(crate) next_restart: NextRestart,
    pub(super) confirmed_assumptions: BTreeSet<String>,
    pub(crate) accepted: Accepted,
    /// Kept only if it can matter whether the nodes were running.
    pub(super) original: Option<Box<Original>>,
}

impl Inputs {
    /// Reads copies of stopped nodes. All plans must have the same nodes; `nodes` need not have an entry for each.
    ///
    /// # Panics
    /// If there is no plan.
    pub fn of_stopped(plans: Vec<Plan>, nodes: BTreeMap<NodeId, NodeInput>) -> Self {
        Self::new(plans, nodes, false)
    }

    /// Reads copies of running nodes, taken at different moments: shorter logs first catch up with the longest, and the nodes
    /// continue with their sessions and leaderships.
    ///
    /// # Panics
    /// If there is no plan.
    pub fn of_running(plans: Vec<Plan>, nodes: BTreeMap<NodeId, NodeInput>) -> Self {
        Self::new(plans, nodes, true)
    }

    fn new(mut plans: Vec<Plan>, mut nodes: BTreeMap<NodeId, NodeInput>, is_live: bool) -> Self {
        let original = nodes.values().any(|node| node.is_state_assumed).then(|| {
            let (plans, nodes) = (plans.clone(), nodes.clone());
            Box::new(Original { plans, nodes })
        });
        let mut copies = CopySummaries::default();
        for (id, node) in &mut nodes {
            copies.segments.insert(*id, take(&mut node.segments));
            copies.unread.insert(*id, take(&mut node.unread_folders));
            copies.unloaded.insert(*id, take(&mut node.unloaded_copies));
            copies.start_ms = copies.start_ms.max(node.start_ms);
            copies.stopped.extend(node.was_stopped.then_some(*id));
            let seen_running = node.was_seen_running.then_some(*id);
            copies.seen_running.extend(seen_running);
            copies.complete.extend(node.is_complete.then_some(*id));
        }
        let mut inventory = Inventory::of_copies(&plans[0], &mut copies);
        if inventory.is_new_cluster() {
            let given = plans[0].nodes.iter();
            let mut voters = given.flat_map(|node| NodeFacts::of_planned(node).voter_ids());
            Arc::make_mut(&mut inventory.partitions).is_voter_missing |=
                voters.any(|id| plans[0].node(id).is_none());
        }
        let aliases = crate::aliases::find(&plans[0]);
        for plan in &mut plans {
            inventory.partitions.complete_disks(plan);
            plan.aliases.clone_from(&aliases);
        }
        inventory.stopped = copies.stopped;
        // Findings are about the files as they were copied. Only the runs begin with logs that have caught up.
        let original_plan = plans[0].clone();
        if let (true, [first, others @ ..]) = (is_live, plans.as_mut_slice()) {
            catch_up(first, &inventory);
            inventory.catch_up_replicas();
            inventory.mark_running(first, &running_nodes(first, &inventory, &nodes));
            for plan in others {
                plan.nodes.clone_from(&first.nodes);
            }
        }
        let next_restart = NextRestart::of(&plans, &inventory);
        // Only the first violation of an invariant is reported. Disable the bugs that findings already cover, so that they hide no
        // other violation.
        for plan in &mut plans {
            let runs_on_jars = |node| plan.starts(node).any(|(_, release)| release.runs_on_jars());
            if !plan.nodes.iter().any(runs_on_jars) {
                let bugs = next_restart.reported_bugs.iter();
                let fixed = &mut plan.bug_overrides.without;
                fixed.extend(bugs.map(|id| (*id).to_owned()));
            }
        }
        let mut inputs = Inputs {
            next_restart,
            plans,
            original_nodes: original_plan.nodes.clone(),
            inventory,
            nodes,
            is_live,
            check: CrossCheck::default(),
            confirmed_assumptions: BTreeSet::new(),
            accepted: Accepted::default(),
            original: None,
        };
        inputs.original = original.filter(|_| inputs.may_have_other_state());
        inputs.check = inputs.cross_check(&original_plan);
        inputs.check.warnings.extend(inputs.running_without_log());
        inputs
    }

    /// The simulated node fetches the log again, but the real process keeps its deleted files open until it is restarted.
    fn running_without_log(&self) -> Vec<Finding> {
        let running = self.plans[0].running_nodes();
        let lacking = self.inventory.logs_in_use().filter(|log| {
            let node = self
                .original_nodes
                .iter()
                .find(|node| node.id() == log.node);
            let given = self.nodes.get(&log.node);
            running.contains(&log.node)
                && given.is_some_and(|given| given.is_complete)
                && node.is_some_and(|node| !has_files(&node.disk, &log.folder()))
        });
        let fact = "is running, but its __cluster_metadata-0 is gone: restart it while the other voters have a leader, so that it fetches the log again";
        let headline = "a running node has lost its metadata log";
        let finding = |id| {
            Finding::for_node(Cause::EmptyLog, id, fact)
                .with_tag(Finding::DELETED_LOG)
                .with_headline(headline)
        };
        lacking.map(|log| finding(log.node)).collect()
    }

    /// Records that the operator confirmed the assumptions with this name, one of [`Assumption::NAMES`].
    pub fn confirm(&mut self, name: &str) {
        self.confirmed_assumptions.insert(name.to_owned());
        for findings in [&mut self.check.faults, &mut self.check.warnings] {
            findings.retain(|finding| !finding.is_dismissed_by(name));
        }
    }

    /// Sets the problems and known bugs that do not fail the verdict. The bugs do not rule out a recovery procedure either.
    pub fn accept(&mut self, accepted: Accepted) {
        self.accepted = accepted;
    }

    fn has_unconfirmed_alias(&self) -> bool {
        let mut assumptions = self.check.assumptions.iter();
        assumptions.any(|assumption| {
            matches!(assumption, Assumption::Aliases { .. }) && !self.is_confirmed(assumption)
        })
    }

    /// Whether further runs can tell if an assumption decides the answer.
    pub(crate) fn has_testable_assumption(&self) -> bool {
        self.original.is_some() || self.has_unconfirmed_alias()
    }

    /// The inputs if no alias reaches a controller. `None` if there is no alias, or the user has confirmed it.
    pub(crate) fn without_aliases(&self) -> Option<Inputs> {
        let mut other = self.has_unconfirmed_alias().then(|| self.clone())?;
        other.plans.iter_mut().for_each(|plan| plan.aliases.clear());
        Some(other)
    }

    /// Whether a finding predicts this known bug from the files. The runs then do without it.
    pub fn predicts(&self, bug: &str) -> bool {
        self.next_restart.reported_bugs.contains(bug)
    }

    /// Lets a running cluster elect its leader again, so that [`crate::RunSettings::leader`] can choose it.
    pub fn repeat_election(&mut self) {
        for node in self.plans.iter_mut().flat_map(|plan| &mut plan.nodes) {
            if let Some(mut state) = node.running_state() {
                state.is_leader = false;
                node.set_running_state(state);
            }
        }
    }

    pub(super) fn is_dismissed(&self, finding: &Finding) -> bool {
        self.confirmed_assumptions
            .iter()
            .any(|name| finding.is_dismissed_by(name))
    }

    /// The plans to run. In them, logs that were copied from running nodes have already caught up with the longest log.
    pub fn plans(&self) -> &[Plan] {
        &self.plans
    }

    pub fn inventory(&self) -> &Inventory {
        &self.inventory
    }

    pub(crate) fn is_confirmed(&self, assumption: &Assumption) -> bool {
        self.confirmed_assumptions.contains(assumption.name())
    }

    /// Whether the node may have been running while it was copied.
    pub(crate) fn is_live_copy(&self, id: NodeId) -> bool {
        self.is_live && !self.inventory.stopped.contains(&id)
    }

    pub(crate) fn has_node(&self, id: NodeId) -> bool {
        self.plans[0].node(id).is_some()
    }

    pub(crate) fn has_broker(&self) -> bool {
        self.plans[0].brokers().next().is_some()
    }

    pub(crate) fn nodes_with(&self, predicate: impl Fn(&NodeInput) -> bool) -> Vec<NodeId> {
        let matching = self.nodes.iter().filter(|(_, node)| predicate(node));
        matching.map(|(id, _)| *id).collect()
    }

    pub(crate) fn formatted_in_memory(&self) -> Vec<NodeId> {
        self.nodes_with(|node| node.is_formatted_in_memory)
    }

    pub(crate) fn cross_check(&self, plan: &Plan) -> CrossCheck {
        let containers = self.nodes_with(|node| node.is_container);
        let mut check = CrossCheck::of(plan, &self.inventory, &containers);
        // A Compose setting that is not simulated may put a container on its host's network.
        let isolated = self.nodes_with(|node| node.is_container && node.assumed.is_empty());
        check.add_connections(plan, self.plans[0].nodes.len(), &isolated);
        let unknown_hosts = self.nodes.values().flat_map(|node| &node.unknown_hosts);
        let finding = unknown_hosts_finding(unknown_hosts);
        check
            .faults
            .extend(finding.filter(|finding| !self.is_dismissed(finding)));
        let parts: BTreeSet<_> = self.nodes.values().flat_map(|node| &node.assumed).collect();
        if !parts.is_empty() {
            let uncertain = self.nodes_with(|node| node.is_vote_assumed);
            let (unverified, verified): (Vec<_>, Vec<_>) = plan
                .controllers()
                .partition(|node| uncertain.contains(&node.id()));
            check.assumptions.push(Assumption::Deployment {
                what: join(parts, "; "),
                decides_leader: !unverified.is_empty() && verified.len() <= unverified.len(),
            });
        }
        // For mismatched cluster ids, advise setting the variable: each new container is formatted again, so edited files would not last.
        let formatted = self.formatted_in_memory();
        let variable = formatted
            .iter()
            .find_map(|id| self.nodes[id].cluster_id_variable);
        if let Some(variable) = variable
            && self.inventory.cluster_ids().len() > 1
        {
            let description = format!(
                "the image formats {}, and not all nodes get the same cluster id: set one {variable} for all services",
                nodes(&formatted)
            );
            let finding = Finding::new(Cause::OtherClusterId, description);
            check.faults.insert(0, finding);
        }
        check
    }

    /// The voters that lack records of another node. If they are a majority, they can elect a leader without those records.
    pub(crate) fn lagging_voters(&self, voters: &[NodeId]) -> Vec<NodeId> {
        let mut behind = self.inventory.behind();
        behind.retain(|id| {
            voters.contains(id) && !(self.is_live && self.inventory.catching_up().contains(id))
        });
        behind
    }
}

/// The nodes that continue to run. There are none if the plan edits files first, or asks for the start of one of them.
fn running_nodes(
    plan: &Plan,
    inventory: &Inventory,
    nodes: &BTreeMap<NodeId, NodeInput>,
) -> Vec<NodeId> {
    let later = plan.joins_later();
    let was_running = |id: &NodeId| {
        let input = nodes.get(id);
        !inventory.stopped.contains(id)
            && inventory.partitions.was_running(*id)
            && !later.contains(id)
            && input.is_none_or(|node| !node.is_formatted_in_memory)
    };
    let mut ids: Vec<NodeId> = plan.node_ids().filter(was_running).collect();
    let is_restarted = |id: &NodeId| matches!(&plan.order, StartOrder::Given(events) if events.contains(&StartEvent::Start(*id)));
    if !plan.edits.is_empty() || inventory.is_new_cluster() || ids.iter().any(is_restarted) {
        ids.clear();
    }
    ids
}
