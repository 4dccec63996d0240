use std::collections::BTreeMap;

use determinism::{Rng, Time};
use engine::run::Run;
use invariants::Skip;
use records::NodeId;
use releases::Release;
use scenario::action::{Action, Declaration};
use scenario::condition::Fact;
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::{ElseInvariant, Timing};
use scenario::{Command, Condition, Spanned};
use world::Machine;

use crate::workload::commands::{crash, parse_action};
use crate::workload::director::{Director, Supervision};
use crate::workload::faults::Faults;

/// The invariant that is violated if the cluster does not recover in time.
pub const CLUSTER_RECOVERS: &str = "LIVE-1";
/// The time limit for a recovery. Five nodes that time out together back off for up to a second in each election, and a process
/// that exited is restarted after one second. Most recoveries take less than ten seconds.
pub const LIVENESS_BOUND: Time = Time::from_secs(60);

/// A simulated cluster with the `Director` that schedules its actions and faults. Every action is recorded, so [`Cluster::into_script`]
/// returns a scenario with the same events and the same hash.
#[derive(Clone, Debug)]
pub struct Cluster {
    pub run: Run,
    pub director: Director,
    /// The time that the first [`Self::start_all`] lets pass.
    pub(crate) time_before_start: Option<Time>,
}

impl Cluster {
    /// Wraps a run in which the commands of `preamble` have already been executed.
    pub fn from_run(
        run: Run,
        preamble: Vec<Command>,
        releases: BTreeMap<NodeId, Release>,
        supervision: Supervision,
    ) -> Self {
        Cluster {
            director: Director::new(&run, releases, supervision, preamble),
            run,
            time_before_start: None,
        }
    }

    /// Checks a copy of each of these invariants from now on.
    pub fn add_invariants(&mut self, invariants: &[&dyn invariants::CustomInvariant]) {
        for invariant in invariants {
            self.run.add_invariant(invariant.clone_box());
        }
    }

    pub fn ids(&self) -> Vec<NodeId> {
        self.machines().map(Machine::id).collect()
    }

    pub fn machines(&self) -> impl Iterator<Item = &Machine> {
        self.run.world().machines()
    }

    /// The stream of random numbers with this name.
    pub fn rng(&self, label: &str) -> Rng {
        self.run.world().fork_rng(label)
    }

    /// The ids of the nodes that match.
    pub fn ids_where(&self, is_match: impl Fn(&Machine) -> bool) -> Vec<NodeId> {
        let machines = self.machines().filter(|machine| is_match(machine));
        machines.map(Machine::id).collect()
    }

    /// The ids of the nodes without a process.
    pub fn stopped_ids(&self) -> Vec<NodeId> {
        self.ids_where(|machine| machine.process().is_none())
    }

    /// The ids of all nodes but one.
    pub fn others(&self, excluded: NodeId) -> Vec<NodeId> {
        self.ids_where(|machine| machine.id() != excluded)
    }

    /// The machine of a node, which must be in the cluster.
    pub fn machine(&self, id: NodeId) -> &Machine {
        let machine = self.run.world().machine(id);
        machine.expect("every node of the cluster has a machine")
    }

    // ── Advancing time ──────────────────────────────────────────────────────────────────────────────────────────────

    /// Advances time to `deadline` or until `until` holds, and returns whether it holds. The wait is not recorded in the script.
    pub fn advance(&mut self, deadline: Time, until: impl FnMut(&Run) -> bool) -> bool {
        let is_met = self.run.advance(deadline, &mut self.director, until);
        // Only an interrupt such as Ctrl-C causes an error, and the outcome of an interrupted run is discarded.
        is_met.unwrap_or(false)
    }

    /// Waits until a condition holds, and returns the waiting time. A timeout returns `None` and violates `invariant`.
    pub fn wait(
        &mut self,
        condition: impl Into<Condition>,
        timeout: Time,
        invariant: Option<&str>,
    ) -> Option<Time> {
        let (condition, start) = (condition.into(), self.run.now());
        let timeout = self.after_starts(timeout);
        let result = self
            .run
            .wait(&condition, timeout, invariant, &mut self.director);
        self.record(Timing::RunUntil(condition, timeout, else_clause(invariant)));
        matches!(result, Ok(Ok(()))).then(|| self.run.now().since(start))
    }

    /// [`Self::wait`] for at most [`LIVENESS_BOUND`].
    pub fn eventually(&mut self, goal: impl Into<Condition>, invariant: &str) -> Option<Time> {
        self.wait(goal, LIVENESS_BOUND, Some(invariant))
    }

    pub fn await_controller(&mut self) -> Option<Time> {
        self.eventually(Fact::Ready, CLUSTER_RECOVERS)
    }

    /// Waits until a condition holds, and returns whether it does. A timeout is not a failure, neither here nor in the recorded script.
    pub fn try_wait(&mut self, condition: impl Into<Condition>, timeout: Time) -> bool {
        let (condition, start) = (condition.into(), self.run.now());
        let timeout = self.after_starts(timeout);
        let result = self.run.wait(&condition, timeout, None, &mut self.director);
        let is_met = matches!(result, Ok(Ok(())));
        let command = if is_met {
            Timing::RunUntil(condition, timeout, None)
        } else {
            Timing::RunFor(self.run.now().since(start))
        };
        self.record(command);
        is_met
    }

    /// A time limit, plus the time that the running and the scheduled starts can take.
    fn after_starts(&self, limit: Time) -> Time {
        let longest = self.run.world().environment().start().1;
        if self.director.has_pending_start() {
            limit + longest
        } else {
            self.run.after_starts(limit)
        }
    }

    /// Advances time by `duration`. If the condition stops holding meanwhile, `invariant` is violated.
    pub fn run_while(&mut self, condition: impl Into<Condition>, duration: Time, invariant: &str) {
        let condition = condition.into();
        // The run records a failure as a violation.
        let invariant = Some(invariant);
        let _ = self
            .run
            .run_while(&condition, duration, invariant, &mut self.director);
        let command = Timing::RunWhile(condition, duration, else_clause(invariant));
        self.record(command);
    }

    /// Checks that a condition holds now. If not, `invariant` is violated.
    pub fn expect(&mut self, condition: impl Into<Condition>, invariant: &str) {
        let condition = condition.into();
        // The run records a failure as a violation.
        let _ = self.run.expect(&condition, Some(invariant));
        self.record(Assertion::Expect(condition, Some(invariant.into())));
    }

    /// Advances time, and records that in the script.
    pub fn run_for(&mut self, duration: Time) {
        self.advance(self.run.now() + duration, |_| false);
        self.record(Timing::RunFor(duration));
    }

    /// Advances time until `until` holds, at most by `timeout`, and returns whether it holds. The script records only the elapsed time.
    pub fn run_until(&mut self, timeout: Time, until: impl FnMut(&Run) -> bool) -> bool {
        let start = self.run.now();
        let is_met = self.advance(start + timeout, until);
        self.record_time_since(start);
        is_met
    }

    /// Records the time since `start` as a `run` command.
    pub(crate) fn record_time_since(&mut self, start: Time) {
        // Process the remaining events of this instant, as the recorded command will.
        self.advance(self.run.now(), |_| false);
        self.record(Timing::RunFor(self.run.now().since(start)));
    }

    /// Appends a command to the script, without executing it.
    pub fn record(&mut self, command: impl Into<Command>) {
        self.director.record(command.into());
    }

    // ── Actions ─────────────────────────────────────────────────────────────────────────────────────────────────────

    /// Schedules an action for the current instant, after all of its events.
    pub fn act(&mut self, action: impl Into<Action>) {
        self.director.act_at(self.run.now(), action);
    }

    /// Like [`Self::act`], for the action of a built-in scenario line.
    pub(crate) fn command(&mut self, line: &str) {
        self.act(parse_action(line));
    }

    /// Like [`Self::act`], for an action that counts as a fault.
    pub(crate) fn inject(&mut self, fault: impl Into<Action>) {
        self.director.count_fault();
        self.act(fault);
    }

    /// Schedules an action.
    pub fn act_at(&mut self, at: Time, action: impl Into<Action>) {
        self.director.act_at(at, action);
    }

    /// Records a declaration (a scenario line that configures the cluster) without applying it. The caller must apply it.
    pub fn record_declaration(&mut self, declaration: Declaration) {
        self.run.record_declaration(&declaration);
        self.record(declaration);
    }

    /// Applies and records a declaration, such as a line of `server.properties`.
    pub fn declare(&mut self, declaration: Declaration) {
        let result = self.run.declare(&declaration, &(0..0));
        result.expect("a director declares only what every release accepts");
        self.record(declaration);
    }

    /// Starts all nodes at once.
    pub(crate) fn start_all(&mut self) {
        self.start_staggered(|| Time::ZERO);
    }

    /// Starts all nodes, each after its own delay.
    pub(crate) fn start_staggered(&mut self, mut start_delay: impl FnMut() -> Time) {
        if let Some(time) = self.time_before_start.take() {
            self.run_for(time);
        }
        for id in self.ids() {
            self.director.start_at(self.run.now() + start_delay(), id);
        }
    }

    /// Begins to inject these faults, and advances time by `duration`. They go on afterwards.
    pub(crate) fn run_with_faults(&mut self, faults: Faults, duration: Time) {
        self.director.begin_faults(self.run.now(), faults);
        self.run_for(duration);
    }

    /// See [`Director::end_faults`].
    pub fn end_faults(&mut self) {
        self.director.end_faults(&self.run);
    }

    /// Crashes a process, and keeps the director from restarting it.
    pub fn crash_without_restart(&mut self, id: NodeId) {
        self.director.disable_restart(id);
        self.act(crash(id));
    }

    /// Lets the director start the node again after a delay.
    pub fn allow_restart(&mut self, id: NodeId, after: Time) {
        self.director.allow_restart(self.run.now() + after, id);
    }

    /// Compares all metadata with the reference model, and records that in the script.
    pub fn audit(&mut self) {
        self.run.audit();
        self.record(Assertion::Audit);
    }

    /// Records that a check could not be made.
    pub fn skip(&mut self, skip: Skip) {
        self.run.observer_mut().skip(skip);
    }

    /// Records that a check could not be made because of these nodes.
    pub fn skip_nodes(&mut self, skip: Skip, nodes: impl IntoIterator<Item = NodeId>) {
        let now = self.run.now();
        for node in nodes {
            self.run.observer_mut().skip_node(now, skip, node);
        }
    }

    /// Records that a check could not be made because of the nodes that match, and returns whether there are any.
    pub fn skip_if_any(&mut self, skip: Skip, is_match: impl Fn(&Machine) -> bool) -> bool {
        let nodes = self.ids_where(is_match);
        self.skip_nodes(skip, nodes.iter().copied());
        !nodes.is_empty()
    }

    /// Every violation so far.
    pub fn violations(&self) -> &[invariants::Violation] {
        self.run.observer().invariants().violations()
    }

    /// Returns the recorded commands.
    pub fn into_script(self) -> Vec<Command> {
        self.director.script
    }
}

fn else_clause(id: Option<&str>) -> ElseInvariant {
    id.map(Spanned::from)
}
