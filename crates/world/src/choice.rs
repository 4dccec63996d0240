//! The events that can happen next, for callers that choose their order.

use determinism::Time;
use node::Thread;
use records::NodeId;

use crate::event::{Event, ScheduledEvent};
use crate::scheduler::Scheduler;
use crate::{ADMINISTRATOR, World};

/// An event that can happen next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct EnabledEvent {
    /// The argument for [`World::apply`].
    pub choice: Choice,
    pub at: Time,
    /// The node on which the event happens, or [`ADMINISTRATOR`].
    pub node: NodeId,
}

/// Identifies an event in a world and in its clones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Choice {
    /// The message with this number, or the failure of its connection, reaches its receiver.
    Deliver(u64),
    /// The timer with this number halts, kills or resumes a process, sends a message that has waited, or ends a request.
    Timer(u64),
    /// A thread handles one event.
    Run(NodeId, Thread),
}

impl Choice {
    fn for_event(scheduled: &ScheduledEvent) -> Self {
        match scheduled.event {
            Event::Arrive { .. } | Event::AdminResponse { .. } => Choice::Deliver(scheduled.number),
            Event::Retransmit(_)
            | Event::ClientTimer(_)
            | Event::Synced(_)
            | Event::Halt(..)
            | Event::StopTimeout(..)
            | Event::Resume(..) => Choice::Timer(scheduled.number),
        }
    }
}

/// The choice is not among [`World::enabled`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not enabled")]
#[non_exhaustive]
pub struct NotEnabled(pub Choice);

impl World {
    /// All events that can happen next, the earliest first. Unless scheduling is manual, [`Self::step`] applies the first one.
    pub fn enabled(&self) -> Vec<EnabledEvent> {
        let node_id = |machine: u16| self.machines[usize::from(machine)].id;
        let mut events: Vec<(u32, EnabledEvent)> = match &self.scheduler {
            Scheduler::Seeded(seeded) => {
                let mut events: Vec<_> = seeded.events().collect();
                events.sort_by_key(|scheduled| scheduled.number);
                let events = events.into_iter().map(|scheduled| {
                    let (choice, at) = (Choice::for_event(scheduled), scheduled.at);
                    let node = scheduled.event.machine().map_or(ADMINISTRATOR, node_id);
                    (scheduled.rank, EnabledEvent { choice, at, node })
                });
                events.collect()
            }
            Scheduler::Manual(manual) => {
                let messages = manual.pending.iter().filter_map(|(number, message)| {
                    let (choice, at, node) = (Choice::Deliver(*number), self.now, message.to?);
                    Some((0, EnabledEvent { choice, at, node }))
                });
                messages.collect()
            }
        };
        events.extend(self.alarms.pending().map(|wakeup| {
            let node = node_id(wakeup.machine());
            let (choice, at) = (Choice::Run(node, wakeup.thread()), wakeup.at);
            (wakeup.rank, EnabledEvent { choice, at, node })
        }));
        events.sort_by_key(|(rank, event)| (event.at, *rank));
        events.into_iter().map(|(_, event)| event).collect()
    }

    /// Runs one of the [enabled](Self::enabled) events, and returns the new time. The clock never moves backward, so events
    /// that were due before the chosen one run late.
    pub fn apply(&mut self, choice: Choice) -> Result<Time, NotEnabled> {
        let not_enabled = NotEnabled(choice);
        match (choice, &mut self.scheduler) {
            (Choice::Run(node, thread), _) => {
                let machine = self.by_id.get(&node).copied();
                let wakeup = self
                    .alarms
                    .pending()
                    .find(|wakeup| Some(wakeup.machine()) == machine && wakeup.thread() == thread);
                self.run_wakeup(wakeup.ok_or(not_enabled)?);
            }
            (Choice::Deliver(number) | Choice::Timer(number), Scheduler::Seeded(seeded)) => {
                if !seeded
                    .events()
                    .any(|event| Choice::for_event(event) == choice)
                {
                    return Err(not_enabled);
                }
                let event = seeded.take(number).ok_or(not_enabled)?;
                self.run_scheduled(event);
            }
            (Choice::Deliver(number), Scheduler::Manual(manual)) => {
                let index = manual
                    .pending
                    .iter()
                    .position(|(pending, _)| *pending == number);
                let (_, message) = manual.pending.remove(index.ok_or(not_enabled)?);
                let receiver = message.to.and_then(|to| self.by_id.get(&to).copied());
                self.begin_event(self.now, receiver);
                self.deliver(message);
            }
            (Choice::Timer(_), Scheduler::Manual(_)) => return Err(not_enabled),
        }
        Ok(self.now)
    }
}
