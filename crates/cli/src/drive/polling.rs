//! Polls the replica and the controller of a node.

use node::{Node, Termination, Thread};
use quorum_controller::{Controller, ControllerRng, IdSource};
use records::NodeId;
use serde_json::{Value, json};

use super::call_recorder::CallRecorder;
use super::driver_node::{DriverNode, InboxItem};
use super::exception::Exception;
use super::state_machine::{Drive, process_of};

impl Drive {
    /// Runs one iteration of the replica with the next item of its inbox, if any. After that, the controller handles all its events.
    pub(super) fn poll(&mut self, node: NodeId) -> Result<Value, Exception> {
        let next_item = self.running_node(node)?.inbox.pop_front();
        let next_item = next_item.map(|(id, item)| {
            match item {
                InboxItem::PendingMessage(message) => drop(self.world.deliver(message)),
                InboxItem::Failure { message, error } => drop(self.world.fail(&message, error)),
                InboxItem::Delivered | InboxItem::PrecomputedResponse(_) => return (id, item),
            }
            (id, InboxItem::Delivered)
        });
        let id = next_item.as_ref().map(|(id, _)| *id);
        let (outcome, recorder) = self.run_thread(node, Thread::Raft);
        let process = process_of(&self.world, node);
        let was_handled = process.is_some_and(|process| match next_item {
            Some((_, InboxItem::PrecomputedResponse(_))) => {
                outcome.is_ok() && process.replica().is_running()
            }
            _ => process.inbox_length() == 0,
        });
        let wait_state = process.map(|process| process.replica().wait_state());
        let driver_node = self.driver_node_mut(node)?;
        match next_item {
            Some(entry) if !was_handled => driver_node.inbox.push_front(entry),
            Some((_, InboxItem::PrecomputedResponse(result))) => {
                driver_node.unreported.ops.push(result);
            }
            _ => {}
        }
        driver_node.record_callbacks(recorder);
        if let Err(Termination::Fault { reason, .. } | Termination::Hangs { reason, .. }) = outcome
        {
            driver_node.fail_raft_thread(&reason);
        }
        self.record_random_values(node);
        self.drain_node(node)?;
        Ok(json!({
            "handled": if was_handled { id } else { None },
            "next_poll_within": wait_state.and_then(|wait| wait.timeout_ms).unwrap_or(-1),
        }))
    }

    fn run_thread(
        &mut self,
        node: NodeId,
        thread: Thread,
    ) -> (Result<(), Termination>, CallRecorder) {
        let mut recorder = CallRecorder::new(&self.setup.rules);
        let outcome = self.world.run_thread(node, thread, &mut recorder);
        self.check_invariants(node);
        (outcome, recorder)
    }

    pub(super) fn check_invariants(&mut self, node: NodeId) {
        if let Some(machine) = self.world.machine(node) {
            self.observer.observe(self.world.now(), machine);
        }
    }

    pub(super) fn record_random_values(&mut self, node: NodeId) {
        let Some(driver_node) = self.nodes.get_mut(&node) else {
            return;
        };
        self.world.with_node(node, |process, _, _| {
            process.as_listener(|replica| {
                driver_node.record_random_values("raft", replica.draws_mut());
            });
        });
    }

    /// Collects the replica's outgoing messages, runs all due controller events, and collects the resulting messages.
    pub(super) fn drain_node(&mut self, node: NodeId) -> Result<(), Exception> {
        self.collect_messages(node)?;
        self.drain_controller_events(node)?;
        self.collect_messages(node)
    }

    /// Runs the controller until no event is due. All controllers generate their UUIDs from one shared counter.
    pub(super) fn drain_controller_events(&mut self, node: NodeId) -> Result<(), Exception> {
        let now = self.now();
        if self.driver_node_mut(node)?.is_controller_paused() {
            return Ok(());
        }
        let is_due = |process: &Node| {
            let controller = process.controller();
            controller
                .and_then(Controller::next_event_at)
                .is_some_and(|at| at <= now)
        };
        while self.process(node).is_some_and(is_due) {
            let id_count = self.generated_id_count;
            self.with_controller_rng(node, |rng, _| rng.ids = IdSource::Counted(id_count));
            let (_, recorder) = self.run_thread(node, Thread::Controller);
            let new_id_count = self.with_controller_rng(node, |rng, driver_node| {
                driver_node.record_random_values("placer", &mut rng.placer);
                match rng.ids {
                    IdSource::Counted(last) => Some(last),
                    IdSource::Drawn(_) => None, // Random UUIDs, which the driver never uses.
                }
            });
            self.generated_id_count = new_id_count.flatten().unwrap_or(self.generated_id_count);
            let process = process_of(&self.world, node);
            if let (Some(driver_node), Some(process)) = (self.nodes.get_mut(&node), process) {
                driver_node.record_controller_event(recorder, process);
            }
        }
        Ok(())
    }

    fn with_controller_rng<T>(
        &mut self,
        node: NodeId,
        action: impl FnOnce(&mut ControllerRng, &mut DriverNode) -> T,
    ) -> Option<T> {
        let driver_node = self.nodes.get_mut(&node)?;
        let result = self.world.with_node(node, |process, _, _| {
            let rng = process.controller_rng_mut()?;
            Some(action(rng, driver_node))
        });
        result.flatten()
    }
}
