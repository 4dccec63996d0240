//! Searches depth-first from one state. A path is a run with some deviations (injected faults) between its instants (timestamps).

use std::collections::BTreeSet;

use determinism::{Fingerprint, Time};
use engine::judge::{AddedFaults, Judgement};
use engine::playback::Sim;
use engine::run::Run;
use records::NodeId;
use scenario::action::Nodes;
use scenario::condition::{Count, Fact};
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, Spanned};

use super::bounds::Budget;
use super::deviation::{Deviation, look_ahead, next_instant};
use super::goal::{Goal, probe};
use super::inputs::{Causes, Inputs};
use super::result::{PathEnd, SearchResult};
use crate::timeouts::{ALL_TIMEOUTS, detection_time};
use crate::workload::{Director, LIVENESS_BOUND};

/// Whether the search prunes equivalent paths, by sleep sets and state fingerprints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reductions {
    On,
    /// Follows every path. Tests compare the result with that of a pruned search.
    Off,
}

/// A point of a path, between two instants.
#[derive(Clone, Debug)]
pub(super) struct State {
    pub(super) sim: Sim,
    /// Performs and records the deviations, and restarts the killed processes.
    pub(super) director: Director,
    pub(super) budget: Budget,
    /// The nodes that wrote or sent in the last instant.
    pub(super) last_active_nodes: Vec<NodeId>,
    pub(super) deviations: Vec<Command>,
    pub(super) last_deviation: Time,
    /// The path goes on at least until this time.
    pub(super) window_end: Time,
    /// The time up to which the recorded script covers the run. Initially, the end of the input scenario.
    pub(super) recorded_until: Time,
    /// Whether a violation may turn out to be an accepted known bug. Only a violation of liveness then ends the path.
    pub(super) accepts_bugs: bool,
    /// The number of unexpected violations when they were last judged.
    pub(super) judged_count: usize,
    /// Whether a violation has ended the path.
    pub(super) is_violated: bool,
}

impl State {
    /// Advances time up to `deadline`, or until `until` holds, and checks the scenario's `never` assertions meanwhile.
    pub(super) fn advance(&mut self, deadline: Time, until: impl Fn(&Run) -> bool) {
        self.sim.advance_with(&mut self.director, deadline, until);
        self.judge_new_violations();
    }

    /// Runs the next instant. `active_nodes` are the nodes that write or send in it.
    pub(super) fn step(&mut self, active_nodes: Vec<NodeId>) {
        self.advance(next_instant(self).unwrap_or(self.now()), |_| false);
        self.last_active_nodes = active_nodes;
    }

    pub(super) fn now(&self) -> Time {
        self.sim.run.now()
    }

    /// Whether the path ends here. It ends at a violation, the deadline, a stop, or once the cluster has settled.
    pub(super) fn is_end(&self, goal: &Goal) -> bool {
        let now = self.now();
        let is_overdue = next_instant(self).is_none_or(|next| next > self.deadline());
        self.is_violated
            || is_overdue
            || self.sim.run.is_stopped()
            || (now >= self.window_end && now > self.last_deviation && self.has_settled(goal))
    }

    pub(super) fn has_settled(&self, goal: &Goal) -> bool {
        goal.is_reached(&self.sim.run)
    }

    fn deadline(&self) -> Time {
        self.last_deviation.max(self.window_end) + LIVENESS_BOUND + self.sim.run.long_start()
    }

    /// Waits until the cluster has settled again, and returns the deadline for that.
    fn settle(&mut self, goal: &Goal) -> Time {
        let deadline = self.now() + LIVENESS_BOUND + self.sim.run.long_start();
        self.advance(deadline, |run| goal.is_reached(run));
        // A scenario cannot stop within an instant.
        self.advance(self.now(), |_| false);
        deadline
    }

    /// Records the time that has passed in the script.
    pub(super) fn record_time_until(&mut self, end: Time) {
        let start = std::mem::replace(&mut self.recorded_until, end);
        self.director
            .record(Timing::RunFor(end.since(start)).into());
    }

    /// Asserts that the cluster has settled by `deadline`, and records the elapsed time in the script.
    fn require_settled(&mut self, goal: &Goal, deadline: Time) {
        if !self.is_violated && !self.has_settled(goal) {
            self.advance(deadline, |_| false);
        }
        self.record_time_until(self.now());
        self.require(Fact::Ready.into(), "LIVE-1");
        self.require(goal.settled(&self.sim.run).clone(), "LIVE-3");
    }

    /// Requires that every node commits one more record.
    fn require_progress(&mut self, goal: &Goal) {
        let (request, log_end) = probe(&self.sim.run);
        if let Some(request) = request {
            let now = self.now();
            self.director.act_at(now, request);
            self.sim.advance_with(&mut self.director, now, |_| false);
        }
        let log_has_grown = Fact::LogEnd(Count::AtLeast(log_end + 1), None).into();
        // If the request is refused, a no-op record serves the same purpose.
        self.advance(self.now() + LIVENESS_BOUND, |run| run.holds(&log_has_grown));
        let deadline = self.settle(goal);
        self.require_settled(goal, deadline);
        self.require(log_has_grown, "LIVE-1");
    }

    fn judge_new_violations(&mut self) {
        let count = self.sim.unexpected_violations().count();
        if !self.accepts_bugs && std::mem::replace(&mut self.judged_count, count) != count {
            let judgement = self.sim.judge_with(AddedFaults::MayLoseRequests);
            self.is_violated = judgement.first_failure().is_some();
        }
    }

    fn require(&mut self, condition: Condition, invariant: &str) {
        if !self.is_violated {
            let is_stuck = !self.sim.run.holds(&condition);
            // The run records a failure as a violation.
            let _ = self.sim.run.expect(&condition, Some(invariant));
            let assertion = Assertion::Expect(condition, Some(invariant.into()));
            self.director.record(assertion.into());
            self.is_violated = is_stuck && self.accepts_bugs;
            self.judge_new_violations();
        }
    }

    /// Finds the known causes in the judgement of this path.
    pub(super) fn attribute(
        &self,
        inputs: &Inputs,
        causes: &mut Causes,
        judgement: &mut Judgement,
    ) {
        let scenario = || inputs.scenario_with(self.director.script.clone());
        let events = self.sim.run.world().events();
        causes.attribute(inputs, (judgement, events), scenario);
    }
}

pub(super) struct Walk<'a> {
    pub(super) reductions: Reductions,
    pub(super) keeps_ends: bool,
    pub(super) goal: &'a Goal,
    pub(super) inputs: &'a Inputs,
    pub(super) causes: Causes,
    pub(super) expectations: &'a [Spanned<Condition>],
    pub(super) should_stop: &'a dyn Fn() -> bool,
    pub(super) visited: BTreeSet<u128>,
    pub(super) result: SearchResult,
}

fn fingerprint(state: &State) -> Fingerprint {
    let mut fingerprint = Fingerprint::default();
    state.sim.run.fingerprint(&mut fingerprint);
    state.director.fingerprint(&mut fingerprint);
    fingerprint
}

impl Walk<'_> {
    /// Searches the paths from `state` that spend the whole budget. Paths with fewer deviations are searched at a smaller depth.
    pub(super) fn explore_from(&mut self, mut state: State, mut sleep_set: Vec<Deviation>) {
        // Paths that differ in a crash often converge after disk recovery, so the states around a restart are compared.
        let mut may_converge = false;
        while !state.is_end(self.goal) {
            self.result.states += 1;
            if self.result.states.is_multiple_of(64) && (self.should_stop)()
                || self.result.is_incomplete
            {
                self.result.is_incomplete = true;
                return;
            }
            if state.budget.total == 0 {
                state.step(Vec::new());
                continue;
            }
            if may_converge && self.check_and_mark_visited(&state) {
                self.result.pruned += 1;
                return;
            }
            let active_nodes = self.branch(&state, &std::mem::take(&mut sleep_set));
            let starts = total_starts(&state.sim.run);
            let follows_deviation = state.now() == state.last_deviation;
            state.step(active_nodes);
            may_converge = follows_deviation || starts != total_starts(&state.sim.run);
        }
        self.finish(state);
    }

    /// Explores each deviation that is possible in `state`. Returns the nodes that write or send next if no deviation is injected.
    ///
    /// Deviations at different nodes commute, so only one order is explored: those in `sleep_set` were already explored, and are skipped.
    pub(super) fn branch(&mut self, state: &State, sleep_set: &[Deviation]) -> Vec<NodeId> {
        let lookahead = look_ahead(state, &state.last_active_nodes);
        let mut explored = sleep_set.to_vec();
        for deviation in lookahead.deviations {
            if self.reductions == Reductions::On && sleep_set.contains(&deviation) {
                self.result.pruned += 1;
                continue;
            }
            let mut next = state.clone();
            let now = next.now();
            next.director.act_at(now, deviation.action.clone());
            next.advance(now, |_| false);
            (next.budget, next.last_deviation) =
                (next.budget.spend(deviation.kind, deviation.cost), now);
            let command = Command::Action(deviation.action.clone());
            next.deviations.push(command.at(now));
            // An action that is not tied to a point in the next instant takes effect now, and can change that instant on every node.
            let is_deferred = next.sim.run.world().hash() == state.sim.run.world().hash();
            let mut commuting = explored.clone();
            commuting.retain(|other| is_deferred && other.node != deviation.node);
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
        let mut fingerprint = fingerprint(state);
        state.sim.fingerprint_checks(&mut fingerprint);
        fingerprint.add_hash(&(state.budget, &state.last_active_nodes, state.last_deviation));
        !self.visited.insert(fingerprint.value())
    }

    /// Adds a finished path to the results. If it has no violation, only its first `script_length` commands are kept.
    fn record_path(&mut self, state: &State, judgement: &Judgement, script_length: usize) {
        let run = &state.sim.run;
        let bootstrap = run.observer().bootstrap_outcome();
        let answers = run.answers(&self.inputs.options.questions);
        let end = PathEnd::of(judgement, (bootstrap, answers), self.expectations);
        let (result, length) = match end.violated {
            // The lines that have failed were not due yet.
            Some(_) => {
                let results = judgement
                    .violations()
                    .map(|entry| judgement.result_of(entry));
                (results.max().unwrap_or_default(), usize::MAX)
            }
            None => (judgement.result(), script_length),
        };
        if !end.unmet.is_empty() {
            let requests = judgement.unacknowledged_requests().iter();
            let lost: Vec<_> = requests.map(|request| request.span.clone()).collect();
            self.result.failed_unacknowledged.add_path(&lost, &[]);
        }
        let describe = || {
            let mut commands = state.director.script.clone();
            commands.truncate(length);
            (state.deviations.clone(), commands, None)
        };
        let hash = run.hash_with_files(judgement.check_summary());
        self.result
            .add_path((judgement, result), (end, hash), describe);
    }

    pub(super) fn finish(&mut self, mut state: State) {
        if (self.should_stop)() {
            self.result.is_incomplete = true;
            return;
        }
        let mut deadline = state.deadline();
        if state.deviations.is_empty() && !state.is_violated && state.has_settled(self.goal) {
            // A fault that the scenario injected may still be active, and may not have caused a timeout yet.
            state.advance(state.now() + ALL_TIMEOUTS, |_| false);
            deadline = state.settle(self.goal);
        }
        let brokers = self.goal.reachable_brokers(&state.sim.run);
        let unfenced = (!brokers.is_empty())
            .then(|| Condition::from(Fact::Unfenced(Nodes::from_ids(brokers))));
        if let Some(unfenced) = &unfenced
            && !state.is_violated
            && state.has_settled(self.goal)
        {
            // A broker that has stopped its heartbeats stays unfenced until its session expires.
            let expired = state.now() + detection_time(&state.sim.run);
            state.advance(expired, |_| false);
            state.advance(expired + LIVENESS_BOUND, |run| run.holds(unfenced));
            deadline = state.settle(self.goal);
        }
        state.require_settled(self.goal, deadline);
        if let Some(unfenced) = unfenced {
            state.require(unfenced, "LIVE-2");
        }
        state.sim.close(self.expectations);
        state.judge_new_violations();
        let script_length = state.director.script.len();
        // A path that has not used up its budget was checked at a smaller depth.
        if state.budget.total == 0 && !state.is_violated {
            state.require_progress(self.goal);
        }
        if self.keeps_ends {
            self.result.ends.insert(fingerprint(&state).value());
        }
        let mut judgement = state.sim.judge_with(AddedFaults::MayLoseRequests);
        state.attribute(self.inputs, &mut self.causes, &mut judgement);
        if state.budget.total == 0 {
            self.record_path(&state, &judgement, script_length);
        }
        self.result.add_failure(&judgement, || {
            let hash = state.sim.run.hash();
            (hash, (state.deviations, state.director.script, None))
        });
    }
}

fn total_starts(run: &Run) -> u32 {
    run.world().machines().map(world::Machine::starts).sum()
}
