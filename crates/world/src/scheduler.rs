//! Decides what happens next in a simulation: either by time and seed, or by explicit calls (manual scheduling).

use std::collections::BinaryHeap;

use determinism::{Rng, Time};
use node::RaftEvent;

use crate::alarms::Wakeup;
use crate::event::{Event, ScheduledEvent};
use crate::pending_message::PendingMessage;

/// Holds the future events, except thread wake-ups, which `Alarms` holds.
#[derive(Clone, Debug)]
pub(crate) enum Scheduler {
    Seeded(SeededScheduler),
    /// Holds messages until the caller delivers them. There are no network delays and no timers.
    Manual(Vec<PendingMessage>),
}

/// Orders message deliveries and timers by time, and breaks ties with a seeded RNG.
#[derive(Clone, Debug)]
pub(crate) struct SeededScheduler {
    queue: BinaryHeap<ScheduledEvent>,
    rng: Rng,
    next_number: u64,
}

/// The order of an event relative to other events with the same time.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Order {
    First,
    Random,
    Last,
}

/// What runs next in a seeded world.
pub(crate) enum NextStep {
    Thread(Wakeup),
    Event(ScheduledEvent),
}

impl SeededScheduler {
    pub(crate) fn new(rng: Rng) -> Self {
        SeededScheduler {
            queue: BinaryHeap::new(),
            rng,
            next_number: 0,
        }
    }

    fn next_rank(&mut self) -> u32 {
        (self.rng.next_u64() >> 32) as u32
    }

    pub(crate) fn events(&self) -> impl Iterator<Item = &ScheduledEvent> {
        self.queue.iter()
    }

    /// Peeks at the earlier of `alarm` (the next thread wake-up) and the first queued event; `None` if there is neither.
    pub(crate) fn peek_next(&self, alarm: Option<Wakeup>) -> Option<NextStep> {
        match (alarm, self.queue.peek()) {
            (Some(alarm), Some(event)) if (alarm.at, alarm.rank) < (event.at, event.rank) => {
                Some(NextStep::Thread(alarm))
            }
            (_, Some(event)) => Some(NextStep::Event(*event)),
            (alarm, None) => alarm.map(NextStep::Thread),
        }
    }

    /// Removes the first queued event.
    pub(crate) fn pop(&mut self) {
        self.queue.pop();
    }
}

impl Scheduler {
    /// Returns a tie-breaker for events with the same time. The lowest rank runs first.
    pub(crate) fn next_rank(&mut self) -> u32 {
        match self {
            Scheduler::Seeded(seeded) => seeded.next_rank(),
            Scheduler::Manual(_) => 0,
        }
    }

    /// Queues an event; does nothing under manual scheduling. Only [`Order::Random`] advances the RNG.
    pub(crate) fn schedule(&mut self, at: Time, order: Order, event: Event) {
        let Scheduler::Seeded(seeded) = self else {
            return;
        };
        let rank = match order {
            Order::First => 0,
            Order::Random => seeded.next_rank(),
            Order::Last => u32::MAX,
        };
        seeded.queue.push(ScheduledEvent {
            at,
            rank,
            number: seeded.next_number,
            event,
        });
        seeded.next_number += 1;
    }

    /// The granularity of the Raft thread's events. Manual scheduling runs whole poll iterations.
    pub(crate) fn raft_event(&self) -> RaftEvent {
        match self {
            Scheduler::Seeded(_) => RaftEvent::BetweenWaits,
            Scheduler::Manual(_) => RaftEvent::Iteration,
        }
    }
}
