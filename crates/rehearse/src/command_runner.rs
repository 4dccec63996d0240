//! Executes the scenario commands of a [`CommandStep`].

use determinism::Time;
use engine::operator::RollOrder;
use records::NodeId;
use scenario::action::{
    ClientAction, DiskAction, Format, NetworkAction, Nodes, ProcessAction, ReformatPolicy,
};
use scenario::condition::Fact;
use scenario::variants::has_size_zero;
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::{Roll, Timing};
use scenario::{Action, Command, ExpectedOutcome, Problem};

use crate::command_step::halted_by;
use crate::expectations::FailedLine;
use crate::facts::{has_pause, quorum_needs};
use crate::plan::{CommandStep, NodeChanges};
use crate::plan_runner::PlanRunner;
use crate::stored::has_files;

/// The responses after which a change can still be committed, and which are therefore no refusal.
const UNDECIDED: [&str; 5] = [
    "NETWORK_EXCEPTION",
    "NOT_CONTROLLER",
    "NOT_LEADER_OR_FOLLOWER",
    "REQUEST_TIMED_OUT",
    "UNKNOWN_SERVER_ERROR",
];

/// The error says why a line has failed.
type Executed<T = ()> = Result<T, String>;

impl PlanRunner<'_> {
    pub(super) fn execute_commands(&mut self, step: &CommandStep) {
        // In `crash leader` and `start leader`, the role means the same node twice.
        let halted = step.commands.first().and_then(halted_by);
        let halted = halted.map(|nodes| (nodes, self.run().select_all(nodes)));
        for command in &step.commands {
            let mut pinned = command.clone();
            if let Command::Action(Action::Process(ProcessAction::Start(nodes, _))) = &mut pinned
                && let Some((_, ids)) = halted.as_ref().filter(|(own, _)| **own == *nodes)
            {
                *nodes = Nodes::from_ids(ids.clone());
            }
            if let Err(why) = self.execute_command(&pinned, step) {
                self.expectations.failed.push(FailedLine::new(command, why));
                return;
            }
        }
    }

    /// Whether a fault keeps nodes from following the leader, so that they need not be healthy.
    pub(super) fn is_under_fault(&self) -> bool {
        self.is_network_cut || has_pause(self.run())
    }

    fn execute_command(&mut self, command: &Command, step: &CommandStep) -> Executed {
        if let Command::Action(action) = command
            && let Some(what) = self.run().needs_model(action)
        {
            return Err(format!("jars cannot run it: {what}"));
        }
        self.check_roles(command)?;
        let changes = &step.changes;
        match command {
            Command::Action(action @ Action::Let(_, node)) => {
                let exists = !self.run().select(node.value).is_empty();
                ensure(exists, || format!("no node is `{node}`"))?;
                self.perform_now(action.clone())?;
            }
            Command::Action(Action::Client(request)) | Command::Timing(Timing::Admin(request)) => {
                self.send_expecting(request, step.outcome)?;
            }
            Command::Action(Action::Process(action)) => self.execute_process(action, changes)?,
            Command::Action(Action::Disk(action)) => self.change_disks(action, changes)?,
            Command::Action(action) => self.inject(action)?,
            Command::Timing(timing) => self.execute_timing(timing, changes)?,
            Command::Assertion(Assertion::Expect(condition, _)) => {
                let run = self.run();
                ensure(run.holds(condition), || run.explain(condition))?;
            }
            Command::Assertion(Assertion::Never(condition)) => {
                let follows_fault = self.run().has_fault_on_follower();
                self.expectations.forbid(command, condition, follows_fault);
            }
            Command::Declaration(start_time) => self.cluster.declare(start_time.clone()),
            Command::Assertion(Assertion::Audit) => self.cluster.audit(),
            _ => unreachable!("a path does not take `{command}`"),
        }
        if command.is_wait() {
            self.check_roles(command)?;
        }
        Ok(())
    }

    /// Refuses a `follower` that has become another node, while a fault on the first one lasts.
    fn check_roles(&mut self, command: &Command) -> Executed {
        let moved = self.cluster.run.resolve_roles(command, &(0..0));
        let note = moved.map(engine::run::MovedRole::into_note).transpose();
        note.map(drop).map_err(|problem| problem.to_string())
    }

    fn execute_timing(&mut self, timing: &Timing, changes: &NodeChanges) -> Executed {
        match timing {
            Timing::RunFor(time) => _ = self.run_until(*time, |_| false),
            Timing::RunUntil(condition, within, _) => {
                let holds = self.run_until(*within, |run| run.holds(condition));
                ensure(holds, || self.run().explain(condition))?;
            }
            Timing::RunWhile(condition, time, _) => {
                let has_ended = self.run_until(*time, |run| !run.holds(condition));
                ensure(!has_ended, || self.run().explain(condition))?;
            }
            Timing::MarkLeader => {
                ensure(self.cluster.run.mark_leader(), || {
                    "there is no leader".into()
                })?;
            }
            Timing::Roll(roll) => self.roll_selected(roll, changes)?,
            Timing::Restart(nodes, _) => {
                let ids = self.running(nodes)?;
                for id in &ids {
                    self.stop(&[*id]);
                }
                self.start(&ids);
            }
            _ => unreachable!("a path does not take `{timing}`"),
        }
        Ok(())
    }

    fn roll_selected(&mut self, roll: &Roll, changes: &NodeChanges) -> Executed {
        let mut ids = self.run().select_all(&roll.nodes);
        ensure(!ids.is_empty(), || format!("no node is `{}`", roll.nodes))?;
        if roll.is_leader_last {
            RollOrder::LeaderLast.sort(&mut ids, self.run());
        }
        self.roll(changes, Some(ids));
        Ok(())
    }

    fn running(&self, nodes: &Nodes) -> Executed<Vec<NodeId>> {
        let mut ids = self.run().select_all(nodes);
        ids.retain(|id| self.run().is_up(*id));
        ensure(!ids.is_empty(), || format!("no running node is `{nodes}`"))?;
        Ok(ids)
    }

    fn execute_process(&mut self, action: &ProcessAction, changes: &NodeChanges) -> Executed {
        match action {
            ProcessAction::Start(nodes, _) => {
                let mut ids = self.run().select_all(nodes);
                ids.retain(|id| !self.run().is_up(*id));
                ensure(!ids.is_empty(), || "none of these nodes is down".to_owned())?;
                for id in &ids {
                    self.apply_changes(*id, changes);
                    self.stopped.remove(id);
                }
                self.start(&ids);
            }
            ProcessAction::Stop(nodes, _) => {
                for id in self.running(nodes)? {
                    self.keep_stopped(id);
                }
            }
            ProcessAction::Crash(nodes) | ProcessAction::LoseUnsynced(nodes, _) => {
                let ids = self.running(nodes)?;
                self.crash(action.clone(), &ids);
            }
            _ => {
                self.running(action.clone().nodes_mut())?;
                self.inject(&action.clone().into())?;
                if let ProcessAction::Pause(_, Some(time))
                | ProcessAction::PauseThread(_, _, time) = action
                {
                    self.pauses_end = self.pauses_end.max(self.run().now() + *time);
                    self.run_until(Time::ZERO, |_| false);
                }
            }
        }
        Ok(())
    }

    /// Kills the nodes at once, and waits until the others have an active controller.
    fn crash(&mut self, mut action: ProcessAction, ids: &[NodeId]) {
        if quorum_needs(self.run(), ids) {
            let last = ids.iter().rfind(|id| self.is_controller(**id)).copied();
            self.no_quorum_without.extend(last);
        }
        for id in ids {
            self.cluster.director.disable_restart(*id);
            if matches!(action, ProcessAction::LoseUnsynced(..)) {
                self.replication.record_power_loss(*id);
            }
        }
        *action.nodes_mut() = Nodes::from_ids(ids.to_vec());
        self.act_now(action);
        self.run_until(self.plan.wait_limit(), |run| run.active().is_some());
        self.stopped.extend(ids);
    }

    /// Stops each node, and wipes or formats its disk.
    fn change_disks(&mut self, action: &DiskAction, changes: &NodeChanges) -> Executed {
        let (nodes, format) = match action {
            DiskAction::Format(format) => (&format.nodes, Some(format)),
            DiskAction::Wipe(nodes) => (nodes, None),
            _ => unreachable!("a path does not take `{action}`"),
        };
        for id in self.run().select_all(nodes) {
            self.keep_stopped(id);
            self.apply_changes(id, changes);
            if format.is_none_or(|format| format.formatted == Some(ReformatPolicy::Again)) {
                self.replication.record_wipe(id);
            }
            let Some(format) = format else {
                self.perform_now(DiskAction::Wipe(Nodes::single(id)).into())?;
                continue;
            };
            let format = Format {
                nodes: Nodes::single(id),
                release: format.release.or(self.cluster.director.release_of(id)),
                voters: format.voters.or(self.voters_option(id)),
                ..format.clone()
            };
            let (output, _) = self.perform_now(DiskAction::Format(format).into())?;
            let disk = self.cluster.machine(id).disk();
            ensure(has_files(disk, ""), || output.join("; "))?;
        }
        Ok(())
    }

    fn inject(&mut self, action: &Action) -> Executed {
        match action {
            Action::Network(NetworkAction::Heal) => self.is_network_cut = false,
            Action::Network(
                NetworkAction::Cut(..)
                | NetworkAction::CutOneWay(_)
                | NetworkAction::Isolate(_)
                | NetworkAction::Split(_)
                | NetworkAction::Resolve { .. },
            ) => self.is_network_cut = true,
            _ => {}
        }
        let (_, idle) = self.perform_now(action.clone())?;
        // A path has no `try` for a fault, so the control of a table needs none.
        let is_control = action.ends_fault() || has_size_zero(&Command::Action(action.clone()));
        idle.filter(|_| !is_control)
            .map_or(Ok(()), |why| Err(why.message))
    }

    /// Performs and records an action that can be impossible. Returns its output, and why it has changed nothing, if that shows at once.
    fn perform_now(&mut self, action: Action) -> Executed<(Vec<String>, Option<Problem>)> {
        self.cluster.run_for(Time::ZERO);
        let result = self.cluster.run.perform_with_effect(&action);
        let idle = result.map_err(|problem| problem.message)?;
        let timed = Timing::At(self.run().now(), Box::new(Command::Action(action)));
        self.cluster.director.record(timed.into());
        Ok((self.cluster.run.take_output(), idle))
    }

    fn send_expecting(&mut self, request: &ClientAction, outcome: ExpectedOutcome) -> Executed {
        let earlier = self.run().responses().len();
        self.replication.record_request(request);
        self.send(request);
        let run = self.run();
        let has_code = |code: &str| run.holds(&Fact::Response(code.to_owned()).into());
        match outcome {
            ExpectedOutcome::Any => Ok(()),
            _ if run.responses().len() == earlier => Err("the request got no response".to_owned()),
            ExpectedOutcome::Refusal => {
                let is_refused = !has_code("NONE") && !UNDECIDED.into_iter().any(has_code);
                ensure(is_refused, || "Kafka has not refused it".to_owned())
            }
            // The verdict reports an error with its response.
            _ => Ok(()),
        }
    }
}

fn ensure(holds: bool, why: impl FnOnce() -> String) -> Executed {
    if holds { Ok(()) } else { Err(why()) }
}
