//! Polls the replica and the controller of a node.

use node::{Ended, Node, Thread};
use quorum_controller::{Controller, ControllerRng, Ids};
use records::NodeId;

use super::call_recorder::CallRecorder;
use super::drive::model_node;
use super::driver_node::{DriverNode, InboxItem};
use super::{CommandRefusal, CommandResult, Drive, Purpose};

impl Drive {
    /// Runs one iteration of the replica. After that, the controller handles all its events.
    pub(super) fn poll(&mut self, node: NodeId) -> Result<CommandResult, CommandRefusal> {
        let next = self.running(node)?.inbox.pop_front();
        let (id, answered, put_back) = match next {
            None => (None, None, None),
            Some((id, InboxItem::Answered { operation, outcome })) => {
                let item = InboxItem::Answered {
                    operation,
                    outcome: outcome.clone(),
                };
                (Some(id), Some((operation, outcome)), item.into())
            }
            Some((id, waiting)) => {
                match waiting {
                    InboxItem::PendingMessage(message) => drop(self.world.deliver(message)),
                    InboxItem::Failure { message, error } => drop(self.world.fail(&message, error)),
                    InboxItem::Delivered | InboxItem::Answered { .. } => {}
                }
                (Some(id), None, Some(InboxItem::Delivered))
            }
        };
        let (outcome, recorded) = self.run_thread(node, Thread::Raft);
        let process = model_node(&self.world, node);
        let was_handled = process.is_some_and(|process| match answered {
            Some(_) => outcome.is_ok() && process.replica().is_running(),
            None => process.inbox_length() == 0,
        });
        let waiting = process.map(|process| process.replica().waiting());
        let driver_node = self
            .nodes
            .get_mut(&node)
            .ok_or(CommandRefusal::NoSuchNode(node))?;
        match (was_handled, put_back) {
            (true, _) => driver_node.outcomes.extend(answered),
            (false, Some(waiting)) => driver_node
                .inbox
                .push_front((id.unwrap_or_default(), waiting)),
            (false, None) => {}
        }
        driver_node.record_callbacks(recorded);
        if let Err(Ended::Fault { reason, .. } | Ended::Hangs { reason, .. }) = outcome {
            driver_node.fail_raft_thread(&reason);
        }
        self.record_draws(node);
        self.settle(node)?;
        Ok(CommandResult::Polled {
            handled: id.filter(|_| was_handled),
            next_poll_within: waiting.and_then(|wait| wait.timeout_ms).unwrap_or(-1),
        })
    }

    fn run_thread(&mut self, node: NodeId, thread: Thread) -> (Result<(), Ended>, CallRecorder) {
        let mut recorder = CallRecorder::new(&self.setup.rules);
        let outcome = self.world.run_thread(node, thread, &mut recorder);
        self.observe(node);
        (outcome, recorder)
    }

    /// Updates the observer after an event on a machine.
    pub(super) fn observe(&mut self, node: NodeId) {
        if let Some(machine) = self.world.machine(node) {
            self.observer.look(self.world.now(), machine);
        }
    }

    pub(super) fn record_draws(&mut self, node: NodeId) {
        let Some(driver_node) = self.nodes.get_mut(&node) else {
            return;
        };
        self.world.with_node(node, |process, _, _| {
            process.as_listener(|replica| {
                driver_node.record_draws(Purpose::Raft, replica.draws_mut());
            });
        });
    }

    /// First passes on the responses of the replica, and then lets the controller handle all its events.
    pub(super) fn settle(&mut self, node: NodeId) -> Result<(), CommandRefusal> {
        self.collect_messages(node)?;
        self.quiesce(node)?;
        self.collect_messages(node)
    }

    /// Runs the controller until it has no more work at the current time. All nodes take their ids from the same
    /// stream.
    pub(super) fn quiesce(&mut self, node: NodeId) -> Result<(), CommandRefusal> {
        let now = self.now();
        if self.driver_node_mut(node)?.is_controller_paused() {
            return Ok(());
        }
        // The clock can show the maximum time, at which even events that never happen would be due. Only delayed
        // events are compared.
        let is_due = |process: &Node| {
            let controller = process.controller();
            controller
                .and_then(Controller::next_event_at)
                .is_some_and(|at| at <= now)
        };
        while self.process(node).is_some_and(is_due) {
            let drawn = self.ids_drawn;
            self.with_controller_rng(node, |rng, _| rng.ids = Ids::Counted(drawn));
            let (_, recorded) = self.run_thread(node, Thread::Controller);
            let drawn = self.with_controller_rng(node, |rng, driver_node| {
                driver_node.record_draws(Purpose::Placer, &mut rng.placer);
                match rng.ids {
                    Ids::Counted(last) => Some(last),
                    Ids::Drawn(_) => None,
                }
            });
            self.ids_drawn = drawn.flatten().unwrap_or(self.ids_drawn);
            let process = model_node(&self.world, node);
            if let (Some(driver_node), Some(process)) = (self.nodes.get_mut(&node), process) {
                driver_node.record_controller_event(recorded, process);
            }
        }
        Ok(())
    }

    fn with_controller_rng<T>(
        &mut self,
        node: NodeId,
        act: impl FnOnce(&mut ControllerRng, &mut DriverNode) -> T,
    ) -> Option<T> {
        let driver_node = self.nodes.get_mut(&node)?;
        let result = self.world.with_node(node, |process, _, _| {
            let rng = process.controller_rng_mut()?;
            Some(act(rng, driver_node))
        });
        result.flatten()
    }
}
