//! Searches depth-first from one state. A path is a run with some deviations (injected faults) between its instants (timestamps).

use std::collections::{BTreeMap, BTreeSet};

use determinism::{Fingerprint, Time};
use engine::PendingChecks;
use engine::judge::{AddedFaults, Checks, Judgement};
use engine::observer::BootstrapOutcome;
use engine::run::Run;
use invariants::Violation;
use records::NodeId;
use scenario::action::{ClientAction, Nodes};
use scenario::condition::{Count, Fact};
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, Problem, Spanned};

use super::bounds::Budget;
use super::deviation::{Deviation, look_ahead, next_instant};
use super::goal::Goal;
use crate::explore::LIVENESS_BOUND;
use crate::timeouts::{ALL_TIMEOUTS, detection_time};
use workload::Cluster;

/// The first broker id that [`write_probe_record`] tries to register.
const FIRST_PROBE_BROKER: i32 = 1_000;

/// Whether the search prunes equivalent paths, by sleep sets and state fingerprints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reductions {
    On,
    /// Follows every path. Tests compare the result with that of a pruned search.
    Off,
}

/// A path that violates an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counterexample {
    pub violation: Violation,
    /// The commands that follow those of the input scenario.
    pub commands: Vec<Command>,
    /// The commands that inject the deviations, each with its time.
    pub deviations: Vec<Command>,
    pub hash: u64,
}

/// How a path ended. [`SearchResult::outcomes`] groups paths by this value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct PathEnd {
    pub outcome: BootstrapOutcome,
    /// The [expectations](super::ExhaustiveSearch::expectations) that are not true at the end, by index.
    pub unmet: Vec<usize>,
    /// The source range of each failed scenario line: an unmet expectation, a `never`, or a refused request.
    pub failed_lines: BTreeSet<(usize, usize)>,
    /// The first invariant that the path violates.
    pub violated: Option<&'static str>,
}

/// The result of a part of a search.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SearchResult {
    /// Number of visited states. A state lies between two instants of simulated time.
    pub states: u64,
    /// Number of paths that ran to their end.
    pub paths: u64,
    /// Number of paths that a reduction pruned.
    pub pruned: u64,
    /// The counterexample with the earliest violation.
    pub counterexample: Option<Counterexample>,
    /// Whether a limit ended the search.
    pub is_incomplete: bool,
    /// The fingerprints of the states in which paths ended, if they were requested.
    pub ends: BTreeSet<u128>,
    /// For each outcome: the number of its paths, and the commands of the first.
    pub outcomes: BTreeMap<PathEnd, (u64, Vec<Command>)>,
    /// The result of each invariant on all paths. Violations are not attributed to known bugs.
    pub checks: Checks,
    /// The first warning of each scenario line on any path, by its source offset.
    pub warnings: BTreeMap<usize, Problem>,
    /// The sum of the hashes of all paths.
    pub hash: u64,
}

impl SearchResult {
    /// Merges the result of a later part of the search.
    pub fn merge(&mut self, other: SearchResult) {
        self.states += other.states;
        self.paths += other.paths;
        self.pruned += other.pruned;
        self.is_incomplete |= other.is_incomplete;
        self.checks.merge(other.checks);
        for (position, warning) in other.warnings {
            self.warnings.entry(position).or_insert(warning);
        }
        self.ends.extend(other.ends);
        self.hash = self.hash.wrapping_add(other.hash);
        for (end, (count, commands)) in other.outcomes {
            self.outcomes.entry(end).or_insert((0, commands)).0 += count;
        }
        let candidates = self
            .counterexample
            .take()
            .into_iter()
            .chain(other.counterexample);
        self.counterexample = candidates.min_by_key(|example| example.violation.at);
    }
}

/// A point of a path, between two instants.
#[derive(Clone, Debug)]
pub(super) struct State {
    pub(super) cluster: Cluster,
    pub(super) pending_checks: PendingChecks,
    pub(super) budget: Budget,
    /// The nodes that wrote or sent in the last instant.
    pub(super) last_active_nodes: Vec<NodeId>,
    pub(super) deviations: Vec<Command>,
    pub(super) last_deviation: Time,
    /// The time up to which the recorded script covers the run. Initially, the end of the input scenario.
    pub(super) recorded_until: Time,
}

impl State {
    /// Advances time up to `deadline`, or until `until` holds, and checks the scenario's `never` assertions meanwhile.
    pub(super) fn advance(&mut self, deadline: Time, until: impl Fn(&Run) -> bool) {
        self.cluster.advance(deadline, |run| {
            self.pending_checks.check_never(run);
            until(run)
        });
    }

    fn require(&mut self, condition: Condition, invariant: &str) {
        if !self.is_violated() {
            self.cluster.expect(condition, invariant);
        }
    }

    fn is_violated(&self) -> bool {
        self.pending_checks.is_violated(&self.cluster.run)
    }
}

pub(super) struct Walk<'a> {
    pub(super) reductions: Reductions,
    pub(super) keeps_ends: bool,
    pub(super) window_end: Time,
    pub(super) goal: Goal,
    pub(super) expectations: &'a [Spanned<Condition>],
    pub(super) should_stop: &'a dyn Fn() -> bool,
    pub(super) visited: BTreeSet<u128>,
    pub(super) result: SearchResult,
}

fn fingerprint(cluster: &Cluster) -> Fingerprint {
    let mut fingerprint = Fingerprint::default();
    cluster.run.fingerprint(&mut fingerprint);
    cluster.director.fingerprint(&mut fingerprint);
    fingerprint
}

impl Walk<'_> {
    /// Whether a path ends in this state. It ends at a violation, the deadline, a stop, or once the cluster has settled.
    pub(super) fn is_end(&self, state: &State) -> bool {
        let now = state.cluster.run.now();
        let is_overdue =
            next_instant(&state.cluster).is_none_or(|next| next > self.deadline(state));
        state.is_violated()
            || is_overdue
            || state.cluster.run.is_stopped()
            || (now >= self.window_end && now > state.last_deviation && self.has_settled(state))
    }

    pub(super) fn has_settled(&self, state: &State) -> bool {
        state.cluster.run.holds(&self.goal.settled)
    }

    fn deadline(&self, state: &State) -> Time {
        state.last_deviation.max(self.window_end) + LIVENESS_BOUND
    }

    /// Runs the next instant. `active_nodes` are the nodes that write or send in it.
    pub(super) fn step(state: &mut State, active_nodes: Vec<NodeId>) {
        let next = next_instant(&state.cluster).unwrap_or(state.cluster.run.now());
        state.advance(next, |_| false);
        state.last_active_nodes = active_nodes;
    }

    /// Searches the paths from `state` that spend the whole budget. Paths with fewer deviations are searched at a smaller depth.
    pub(super) fn explore_from(&mut self, mut state: State, mut sleep_set: Vec<Deviation>) {
        // Paths that differ in a crash often converge after disk recovery, so the states around a restart are compared.
        let mut may_converge = false;
        while !self.is_end(&state) {
            self.result.states += 1;
            if self.result.states.is_multiple_of(64) && (self.should_stop)()
                || self.result.is_incomplete
            {
                self.result.is_incomplete = true;
                return;
            }
            if state.budget.total == 0 {
                Self::step(&mut state, Vec::new());
                continue;
            }
            if may_converge && self.check_and_mark_visited(&state) {
                self.result.pruned += 1;
                return;
            }
            let active_nodes = self.branch(&state, &std::mem::take(&mut sleep_set));
            let starts = total_starts(&state.cluster);
            let follows_deviation = state.cluster.run.now() == state.last_deviation;
            Self::step(&mut state, active_nodes);
            may_converge = follows_deviation || starts != total_starts(&state.cluster);
        }
        self.finish(state);
    }

    /// Explores each deviation that is possible in `state`. Returns the nodes that write or send next if no deviation is injected.
    ///
    /// Deviations at different nodes commute, so only one order is explored: those in `sleep_set` were already explored, and are skipped.
    pub(super) fn branch(&mut self, state: &State, sleep_set: &[Deviation]) -> Vec<NodeId> {
        let lookahead = look_ahead(&state.cluster, &state.last_active_nodes, state.budget);
        let mut explored = sleep_set.to_vec();
        for deviation in lookahead.deviations {
            if self.reductions == Reductions::On && sleep_set.contains(&deviation) {
                self.result.pruned += 1;
                continue;
            }
            let mut next = state.clone();
            let now = next.cluster.run.now();
            next.cluster.act(deviation.action.clone());
            next.advance(now, |_| false);
            (next.budget, next.last_deviation) =
                (next.budget.spend(deviation.kind, deviation.cost), now);
            next.deviations
                .push(Timing::At(now, Box::new(Command::Action(deviation.action.clone()))).into());
            // An action that is not tied to a point in the next instant takes effect now, and can change that instant on every node.
            let is_deferred = next.cluster.run.world().hash() == state.cluster.run.world().hash();
            let commuting = explored
                .iter()
                .filter(|other| is_deferred && other.node != deviation.node)
                .cloned()
                .collect();
            self.explore_from(next, commuting);
            explored.extend(is_deferred.then_some(deviation));
        }
        lookahead.active_nodes
    }

    /// Marks `state` as visited, and returns whether it already was.
    fn check_and_mark_visited(&mut self, state: &State) -> bool {
        if self.reductions == Reductions::Off {
            return false;
        }
        let mut fingerprint = fingerprint(&state.cluster);
        state
            .pending_checks
            .fingerprint(&state.cluster.run, &mut fingerprint);
        fingerprint.add_hash(&(state.budget, &state.last_active_nodes, state.last_deviation));
        !self.visited.insert(fingerprint.value())
    }

    /// Waits until the cluster has settled again, and returns the deadline for that.
    fn settle(&self, state: &mut State) -> Time {
        let deadline = state.cluster.run.now() + LIVENESS_BOUND;
        state.advance(deadline, |run| run.holds(&self.goal.settled));
        // A scenario cannot stop within an instant.
        state.advance(state.cluster.run.now(), |_| false);
        deadline
    }

    /// Adds a finished path to the results. If it has no violation, only its first `script_length` commands are kept.
    fn record_path(&mut self, cluster: &Cluster, judgement: &Judgement, script_length: usize) {
        let violated = judgement.first_failure().map(|entry| entry.violation.id);
        // A violation ends the path before its expectations are due.
        let failed: Vec<_> = judgement
            .failed_lines()
            .filter(|_| violated.is_none())
            .collect();
        let is_unmet = |index: &usize| {
            failed
                .iter()
                .any(|line| line.span == self.expectations[*index].span)
        };
        let end = PathEnd {
            outcome: cluster.run.observer().bootstrap_outcome().clone(),
            unmet: (0..self.expectations.len()).filter(is_unmet).collect(),
            failed_lines: failed
                .iter()
                .map(|line| (line.span.start, line.span.end))
                .collect(),
            violated,
        };
        self.result.checks.merge(judgement.checks());
        for warning in judgement.warnings() {
            self.result
                .warnings
                .entry(warning.span.start)
                .or_insert_with(|| warning.clone());
        }
        let new_entry = || {
            let (mut commands, _) = cluster.clone().into_script();
            commands.truncate(violated.map_or(script_length, |_| usize::MAX));
            (0, commands)
        };
        self.result.outcomes.entry(end).or_insert_with(new_entry).0 += 1;
        self.result.hash = self.result.hash.wrapping_add(cluster.run.hash_with_files());
        self.result.paths += 1;
    }

    /// Asserts that the cluster has settled by `deadline`, and records the elapsed time in the script.
    fn require_settled(&self, state: &mut State, deadline: Time) {
        if !state.is_violated() && !self.has_settled(state) {
            state.advance(deadline, |_| false);
        }
        let now = state.cluster.run.now();
        let length = now.since(std::mem::replace(&mut state.recorded_until, now));
        state.cluster.director.record(Timing::RunFor(length).into());
        state.require(Fact::READY.into(), "LIVE-1");
        state.require(self.goal.settled.clone(), "LIVE-3");
    }

    /// Requires that every node commits one more record.
    fn require_progress(&self, state: &mut State) {
        let log_has_grown = write_probe_record(&mut state.cluster);
        // If the request is refused, a no-op record serves the same purpose.
        state.advance(state.cluster.run.now() + LIVENESS_BOUND, |run| {
            run.holds(&log_has_grown)
        });
        let deadline = self.settle(state);
        self.require_settled(state, deadline);
        state.require(log_has_grown, "LIVE-1");
    }

    pub(super) fn finish(&mut self, mut state: State) {
        if (self.should_stop)() {
            self.result.is_incomplete = true;
            return;
        }
        let mut deadline = self.deadline(&state);
        if state.deviations.is_empty() && !state.is_violated() && self.has_settled(&state) {
            // A fault that the scenario injected may still be active, and may not have caused a timeout yet.
            state.advance(state.cluster.run.now() + ALL_TIMEOUTS, |_| false);
            deadline = self.settle(&mut state);
        }
        let brokers = self.goal.reachable_brokers(&state.cluster.run);
        let unfenced = (!brokers.is_empty())
            .then(|| Condition::from(Fact::Unfenced(Nodes::from_ids(brokers))));
        if let Some(unfenced) = &unfenced
            && !state.is_violated()
            && self.has_settled(&state)
        {
            // A broker that has stopped its heartbeats stays unfenced until its session expires.
            let expired = state.cluster.run.now() + detection_time(&state.cluster.run);
            state.advance(expired, |_| false);
            state.advance(expired + LIVENESS_BOUND, |run| run.holds(unfenced));
            deadline = self.settle(&mut state);
        }
        self.require_settled(&mut state, deadline);
        if let Some(unfenced) = unfenced {
            state.require(unfenced, "LIVE-2");
        }
        state
            .pending_checks
            .close(&mut state.cluster.run, self.expectations);
        let script_length = state.cluster.command_count();
        // A path that has not used up its budget was checked at a smaller depth.
        if state.budget.total == 0 && !state.is_violated() {
            self.require_progress(&mut state);
        }
        let cluster = state.cluster;
        if self.keeps_ends {
            self.result.ends.insert(fingerprint(&cluster).value());
        }
        let judgement = state
            .pending_checks
            .judge(&cluster.run, AddedFaults::MayLoseRequests);
        if state.budget.total == 0 {
            self.record_path(&cluster, &judgement, script_length);
        }
        if let Some(failure) = judgement.first_failure() {
            let (hash, commands) = (cluster.run.hash(), cluster.into_script().0);
            let counterexample = Some(Counterexample {
                violation: failure.violation.clone(),
                commands,
                deviations: state.deviations,
                hash,
            });
            self.result.merge(SearchResult {
                counterexample,
                ..SearchResult::default()
            });
        }
    }
}

/// Registers a new broker, which appends a record on every release. A stuck node only falls behind once the log grows.
///
/// Returns the condition that the log has grown.
fn write_probe_record(cluster: &mut Cluster) -> Condition {
    let active = cluster.run.active_process();
    let end = active.map_or(0, node::NodeView::log_end_offset);
    let brokers = active.map(|node| node.image().cluster());
    let is_free = |id: &NodeId| {
        brokers.is_none_or(|all| all.broker(*id).is_none())
            && cluster.run.world().machine(*id).is_none()
    };
    if let Some(id) = (FIRST_PROBE_BROKER..i32::MAX).map(NodeId).find(is_free) {
        cluster.act(ClientAction::BrokerHeartbeat(id));
        cluster.advance(cluster.run.now(), |_| false);
    }
    Fact::LogEnd(Count::AtLeast(end + 1), None).into()
}

fn total_starts(cluster: &Cluster) -> u32 {
    cluster.machines().map(world::Machine::starts).sum()
}
