//! The two schedulers: seeded, and manual.

use std::collections::BinaryHeap;

use determinism::{Rng, Time};
use node::RaftEvent;

use crate::alarms::Due;
use crate::event::{Event, Scheduled};
use crate::pending_message::PendingMessage;

/// Holds the events that have not happened yet, other than the work of threads.
#[derive(Clone, Debug)]
pub(crate) enum Scheduler {
    Seeded(Seeded),
    Manual(Manual),
}

/// Messages travel through the simulated network, timers fire, and the seed breaks ties.
#[derive(Clone, Debug)]
pub(crate) struct Seeded {
    queue: BinaryHeap<Scheduled>,
    ties: Rng,
    scheduled: u64,
}

/// As in the Java test driver: messages wait for the caller, and there is neither a network nor a timer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Manual {
    /// The pending messages, each with its sequence number.
    pub(crate) pending: Vec<(u64, PendingMessage)>,
}

/// The place of an event among those of the same time.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Order {
    First,
    Random,
    Last,
}

/// What runs next in a seeded world.
pub(crate) enum Next {
    Thread(Due),
    Event(Scheduled),
}

impl Seeded {
    pub(crate) fn new(ties: Rng) -> Self {
        Seeded {
            queue: BinaryHeap::new(),
            ties,
            scheduled: 0,
        }
    }

    fn tie(&mut self) -> u32 {
        (self.ties.next_u64() >> 32) as u32
    }

    pub(crate) fn events(&self) -> impl Iterator<Item = &Scheduled> {
        self.queue.iter()
    }

    /// The earlier of this thread's work and the first event.
    pub(crate) fn choose(&self, alarm: Option<Due>) -> Option<Next> {
        match (alarm, self.queue.peek()) {
            (Some(alarm), Some(event)) if (alarm.at, alarm.tie) < (event.at, event.tie) => {
                Some(Next::Thread(alarm))
            }
            (_, Some(event)) => Some(Next::Event(*event)),
            (alarm, None) => alarm.map(Next::Thread),
        }
    }

    /// Removes the event with this number.
    pub(crate) fn take(&mut self, number: u64) -> Option<Scheduled> {
        if self.queue.peek()?.number == number {
            return self.queue.pop();
        }
        let found = *self.queue.iter().find(|event| event.number == number)?;
        self.queue.retain(|event| event.number != number);
        Some(found)
    }
}

impl Scheduler {
    /// A number that orders events of the same time.
    pub(crate) fn tie(&mut self) -> u32 {
        match self {
            Scheduler::Seeded(seeded) => seeded.tie(),
            Scheduler::Manual(_) => 0,
        }
    }

    /// Only [`Order::Random`] draws a number.
    pub(crate) fn schedule(&mut self, at: Time, order: Order, event: Event) {
        let Scheduler::Seeded(seeded) = self else {
            return;
        };
        let tie = match order {
            Order::First => 0,
            Order::Random => seeded.tie(),
            Order::Last => u32::MAX,
        };
        seeded.queue.push(Scheduled {
            at,
            tie,
            number: seeded.scheduled,
            event,
        });
        seeded.scheduled += 1;
    }

    /// The granularity of the raft thread's events. The Java test driver steps whole poll iterations.
    pub(crate) fn raft_event(&self) -> RaftEvent {
        match self {
            Scheduler::Seeded(_) => RaftEvent::BetweenWaits,
            Scheduler::Manual(_) => RaftEvent::Iteration,
        }
    }
}
