//! The events that can happen next, for callers that choose their order.

use determinism::Time;
use node::Thread;
use records::NodeId;

use crate::event::{Event, Scheduled};
use crate::scheduler::Scheduler;
use crate::{ADMINISTRATOR, World};

/// An event that can happen next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct EnabledEvent {
    /// The argument for [`World::apply`].
    pub choice: Choice,
    /// When it is due.
    pub at: Time,
    /// The node on which it happens, or [`ADMINISTRATOR`].
    pub node: NodeId,
}

/// Identifies an event in a world and in its clones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Choice {
    /// The message with this number, or the failure of its connection, reaches its receiver.
    Deliver(u64),
    /// The timer with this number halts, kills or resumes a process.
    Timer(u64),
    /// A thread handles one event.
    Run(NodeId, Thread),
}

impl Choice {
    fn of(scheduled: &Scheduled) -> Self {
        match scheduled.event {
            Event::Arrive { .. } | Event::Answer { .. } => Choice::Deliver(scheduled.number),
            Event::Halt(..) | Event::StopLimit(..) | Event::Resume(..) => {
                Choice::Timer(scheduled.number)
            }
        }
    }
}

/// The choice is not among [`World::enabled`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not enabled")]
#[non_exhaustive]
pub struct NotEnabled(pub Choice);

impl World {
    /// All events that can happen next, the earliest first. In a seeded world, [`Self::step`] applies the first one.
    pub fn enabled(&self) -> Vec<EnabledEvent> {
        let id = |machine: u16| self.machines[usize::from(machine)].id;
        let mut all: Vec<(u32, EnabledEvent)> = match &self.scheduler {
            Scheduler::Seeded(seeded) => {
                let mut events: Vec<_> = seeded.events().collect();
                events.sort_by_key(|scheduled| scheduled.number);
                let events = events.into_iter().map(|scheduled| {
                    let (choice, at) = (Choice::of(scheduled), scheduled.at);
                    let node = scheduled.event.machine().map_or(ADMINISTRATOR, id);
                    (scheduled.tie, EnabledEvent { choice, at, node })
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
        all.extend(self.alarms.due().map(|due| {
            let node = id(due.machine());
            let (choice, at) = (Choice::Run(node, due.thread()), due.at);
            (due.tie, EnabledEvent { choice, at, node })
        }));
        all.sort_by_key(|(tie, event)| (event.at, *tie));
        all.into_iter().map(|(_, event)| event).collect()
    }

    /// Lets one of the [enabled](Self::enabled) events happen, and returns the new time. The clock advances to the event, and
    /// never goes back: the events that it has overtaken happen late.
    pub fn apply(&mut self, choice: Choice) -> Result<Time, NotEnabled> {
        let not_enabled = NotEnabled(choice);
        match (choice, &mut self.scheduler) {
            (Choice::Run(node, thread), _) => {
                let machine = self.by_id.get(&node).copied();
                let due = self
                    .alarms
                    .due()
                    .find(|due| Some(due.machine()) == machine && due.thread() == thread);
                self.run_due(due.ok_or(not_enabled)?);
            }
            (Choice::Deliver(number) | Choice::Timer(number), Scheduler::Seeded(seeded)) => {
                if !seeded.events().any(|event| Choice::of(event) == choice) {
                    return Err(not_enabled);
                }
                let event = seeded.take(number).ok_or(not_enabled)?;
                self.run_scheduled(event);
            }
            (Choice::Deliver(number), Scheduler::Manual(manual)) => {
                let at = manual
                    .pending
                    .iter()
                    .position(|(pending, _)| *pending == number);
                let (_, message) = manual.pending.remove(at.ok_or(not_enabled)?);
                self.begin(
                    self.now,
                    message.to.and_then(|to| self.by_id.get(&to).copied()),
                );
                self.deliver(message);
            }
            (Choice::Timer(_), Scheduler::Manual(_)) => return Err(not_enabled),
        }
        Ok(self.now)
    }
}
