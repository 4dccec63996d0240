//! Manual scheduling, in which threads run and messages arrive only when the caller requests it.

use std::sync::Arc;

use determinism::Time;
use node::{Components, Destination, Node, NodeRng, Payload, RaftObserver, Termination, Thread};
use raft::message::Errors;
use records::NodeId;
use releases::Rules;

use super::World;
use super::machine::ProcessState;
use super::pending_message::{Delivery, Envelope, PendingMessage};
use super::scheduler::Scheduler;
use crate::{Direction, SimDisk};

impl World {
    /// Creates an empty world for manual scheduling. [`World::step`] does nothing in such a world.
    pub fn manual(seed: u64) -> Self {
        World {
            scheduler: Scheduler::Manual(Vec::new()),
            ..World::new(seed)
        }
    }

    /// Starts a process that runs only `components`.
    pub fn start_manually(&mut self, id: NodeId, components: Components, rng: NodeRng) {
        self.start_with(id, |_| (components, rng));
    }

    /// Sets the simulated time. The new time can be earlier than the old one.
    pub fn set_clock(&mut self, now: Time) {
        self.now = now;
    }

    /// Runs one event of a thread now. After a fatal fault, the process remains available for inspection until the caller kills it.
    ///
    /// # Errors
    ///
    /// Returns the reason if the event terminated the process.
    pub fn run_thread(
        &mut self,
        id: NodeId,
        thread: Thread,
        observer: &mut impl RaftObserver,
    ) -> Result<(), Termination> {
        let Some(&index) = self.by_id.get(&id) else {
            return Ok(());
        };
        let _span = self.enter_span(index);
        self.run(index, thread, observer)
    }

    /// Calls `f` with a running process and its disk. `None` if the process is down, paused, or runs real Kafka instead of the model.
    /// [`Self::take_pending`] returns the messages that the process sends.
    pub fn with_node<T>(
        &mut self,
        id: NodeId,
        f: impl FnOnce(&mut Node, Time, &mut SimDisk) -> T,
    ) -> Option<T> {
        let index = *self.by_id.get(&id)?;
        let _span = self.enter_span(index);
        let machine = &mut self.machines[index];
        let ProcessState::Up(node) = &mut machine.process else {
            return None;
        };
        let result = f(node.model_mut()?, self.now, &mut machine.disk);
        self.flush_machine(index);
        Some(result)
    }

    /// Takes the pending messages, in order.
    pub fn take_pending(&mut self) -> Vec<PendingMessage> {
        match &mut self.scheduler {
            Scheduler::Manual(pending) => std::mem::take(pending),
            Scheduler::Seeded(_) => Vec::new(),
        }
    }

    /// Whether the requester still waits for a response on this message's connection, that is, the connection is open.
    pub fn is_awaited(&self, pending: &PendingMessage) -> bool {
        self.in_flight.is_open(pending.connection)
    }

    /// Delivers a message. Returns whether a process received it.
    pub fn deliver(&mut self, pending: PendingMessage) -> bool {
        let Some((to, index)) = self.running_receiver(pending.to) else {
            return false;
        };
        if pending.payload.in_reply_to().is_some() && !self.is_awaited(&pending) {
            return false;
        }
        let from = pending.from;
        let envelope = Envelope {
            direction: Direction { from, to },
            connection: pending.connection,
            sender_rules: pending.sender_rules,
            version: pending.version,
            socket: None,
            content: Delivery::Message(pending.payload),
        };
        self.enqueue_message(index, envelope);
        self.flush_machine(index);
        true
    }

    /// Reports `error` for the request that `pending` carries or responds to. Returns whether the requester was notified.
    pub fn fail(&mut self, pending: &PendingMessage, error: Errors) -> bool {
        let (requester, request) =
            match (pending.payload.request_id(), pending.payload.in_reply_to()) {
                (Some(request), _) => (Some(pending.from), request),
                (None, Some(request)) => (pending.to, request),
                (None, None) => return false,
            };
        if !self.in_flight.close(pending.connection) {
            return false;
        }
        let requester = requester.and_then(|id| {
            self.with_node(id, |node, now, _| node.request_failed(now, request, error))
        });
        requester.is_some()
    }

    fn running_receiver(&self, to: Option<NodeId>) -> Option<(NodeId, u16)> {
        let to = to?;
        let index = *self.by_id.get(&to)?;
        self.machines[index].process()?.model()?;
        Some((to, index))
    }

    pub(super) fn queue_for_manual_delivery(
        &mut self,
        from: NodeId,
        sender_rules: Arc<Rules>,
        destination: Destination,
        payload: Payload,
    ) {
        let to = self.find_receiver(&destination);
        let connection = match (&destination, payload.request_id()) {
            (Destination::Answer { connection, .. }, _) => *connection,
            (_, Some(request)) => {
                // If the address does not resolve, the connection is opened from the sender to itself.
                let to = to.unwrap_or(from);
                self.in_flight.open(Direction { from, to }, request)
            }
            (_, None) => return,
        };
        let message = PendingMessage {
            from,
            to,
            destination,
            version: None,
            payload,
            sender_rules,
            connection,
        };
        if let Scheduler::Manual(pending) = &mut self.scheduler {
            pending.push(message);
        }
    }
}
