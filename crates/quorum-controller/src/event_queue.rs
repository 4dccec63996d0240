//! The queue of the controller's single thread (`4.4:server-common/…/queue/KafkaEventQueue.java`).

use std::collections::{BTreeMap, VecDeque};

use determinism::Time;

/// Events in the order in which they run: first the deferred events (added by `schedule`) whose deadline has come, and then
/// the waiting events (added by `append` or `prepend`), which have no deadline.
///
/// Deferred events have a tag of type `T`. If a tag is scheduled again, the earlier of the two deadlines applies, like Kafka's
/// `EarliestDeadlineFunction`. As in Kafka, a deadline that is already taken is moved later by one nanosecond.
#[derive(Clone, Debug)]
pub struct EventQueue<T, E> {
    waiting: VecDeque<(Time, E)>,
    deferred: BTreeMap<Deadline, (T, E)>,
    closed: bool,
}

/// A time, and an offset in nanoseconds that makes equal times unique.
type Deadline = (Time, u32);

impl<T, E> Default for EventQueue<T, E> {
    fn default() -> Self {
        EventQueue {
            waiting: VecDeque::new(),
            deferred: BTreeMap::new(),
            closed: false,
        }
    }
}

/// The queue is shutting down and accepts no events.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejected;

impl<T: Ord + Copy, E> EventQueue<T, E> {
    /// Adds an event at the end.
    pub fn append(&mut self, now: Time, event: E) -> Result<(), Rejected> {
        if self.closed {
            return Err(Rejected);
        }
        self.waiting.push_back((now, event));
        Ok(())
    }

    /// The waiting events in order, excluding deferred events.
    pub fn waiting(&self) -> impl Iterator<Item = &E> {
        self.waiting.iter().map(|(_, event)| event)
    }

    /// Adds an event at the front, so that it runs before all waiting events.
    pub fn prepend(&mut self, now: Time, event: E) -> Result<(), Rejected> {
        if self.closed {
            return Err(Rejected);
        }
        self.waiting.push_front((now, event));
        Ok(())
    }

    /// Schedules the event for `deadline`, or for the tag's existing deadline if that is earlier. It replaces the tag's old event.
    pub fn schedule(&mut self, tag: T, deadline: Time, event: E) {
        if self.closed {
            return;
        }
        let requested_slot = (deadline, 0);
        let mut slot = self
            .deadline_of(tag)
            .unwrap_or(requested_slot)
            .min(requested_slot);
        self.cancel(tag);
        while self.deferred.contains_key(&slot) {
            slot.1 += 1;
        }
        self.deferred.insert(slot, (tag, event));
    }

    /// Cancels a deferred event.
    pub fn cancel(&mut self, tag: T) {
        self.deferred.retain(|_, (other, _)| *other != tag);
    }

    /// Whether there is a deferred event with this tag.
    pub fn is_scheduled(&self, tag: T) -> bool {
        self.deadline_of(tag).is_some()
    }

    fn deadline_of(&self, tag: T) -> Option<Deadline> {
        let mut deferred = self.deferred.iter();
        deferred.find_map(|(deadline, (other, _))| (*other == tag).then_some(*deadline))
    }

    /// The time of the next event: the time at which the first waiting event was added, or the earliest deadline.
    pub fn next_at(&self) -> Option<Time> {
        let waiting = self.waiting.front().map(|(at, _)| *at);
        let deferred = self.deferred.first_key_value();
        // `Time` counts microseconds, so a deadline with extra nanoseconds is rounded up.
        let deferred = deferred.map(|((deadline, extra_nanos), _)| match extra_nanos {
            0 => *deadline,
            _ => *deadline + Time::from_micros(1),
        });
        waiting.into_iter().chain(deferred).min()
    }

    /// Removes and returns the next event, if one is due.
    pub fn pop(&mut self, now: Time) -> Option<E> {
        if let Some(first) = self.deferred.first_entry()
            && *first.key() <= (now, 0)
        {
            return Some(first.remove().1);
        }
        self.waiting.pop_front().map(|(_, event)| event)
    }

    /// Begins the shutdown. The queue accepts no new events and removes the deferred events. Waiting events still run.
    pub fn begin_shutdown(&mut self) {
        self.closed = true;
        self.deferred.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(micros: u64) -> Time {
        Time::from_micros(micros)
    }

    #[test]
    fn due_deferred_events_run_before_prepended_and_appended_events() {
        let mut queue = EventQueue::<u8, &str>::default();
        queue.append(at(1), "appended").unwrap();
        queue.prepend(at(2), "prepended").unwrap();
        queue.schedule(0, at(5), "late");
        queue.schedule(1, at(3), "due");
        assert_eq!(queue.pop(at(3)), Some("due"));
        assert_eq!(queue.pop(at(3)), Some("prepended"));
        assert_eq!(queue.next_at(), Some(at(1)));
        assert_eq!(queue.pop(at(3)), Some("appended"));
        assert_eq!((queue.pop(at(3)), queue.next_at()), (None, Some(at(5))));
    }

    #[test]
    fn rescheduling_a_tag_keeps_the_earlier_deadline() {
        let mut queue = EventQueue::<u8, &str>::default();
        queue.schedule(0, at(5), "first");
        queue.schedule(0, at(9), "second");
        assert_eq!(queue.next_at(), Some(at(5)));
        queue.cancel(0);
        assert_eq!(queue.next_at(), None);
    }

    #[test]
    fn equal_deadlines_are_staggered() {
        let mut queue = EventQueue::<u8, &str>::default();
        queue.schedule(0, at(5), "first");
        queue.schedule(1, at(5), "second");
        assert_eq!(queue.pop(at(5)), Some("first"));
        assert_eq!((queue.pop(at(5)), queue.next_at()), (None, Some(at(6))));
        assert_eq!(queue.pop(at(6)), Some("second"));
    }

    #[test]
    fn shutdown_rejects_new_events_and_drops_deferred_ones() {
        let mut queue = EventQueue::<u8, &str>::default();
        queue.append(at(1), "in line").unwrap();
        queue.schedule(0, at(1), "deferred");
        queue.begin_shutdown();
        assert_eq!(queue.append(at(2), "new"), Err(Rejected));
        assert_eq!(queue.pop(at(2)), Some("in line"));
        assert_eq!(queue.pop(at(2)), None);
    }
}
