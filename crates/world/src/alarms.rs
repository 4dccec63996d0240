use determinism::Time;
use node::Thread;

const THREADS_PER_MACHINE: usize = Thread::ALL.len();

/// The next wake-up time of every simulated thread. These times change after almost every event, so scanning this short list
/// is faster than updating the event queue.
#[derive(Clone, Debug, Default)]
pub(super) struct Alarms {
    /// One alarm per thread, grouped by machine index.
    slots: Vec<Alarm>,
}

#[derive(Clone, Copy, Debug)]
struct Alarm {
    /// `Time::MAX` if the thread has no work.
    at: Time,
    /// A random tie-breaker for simultaneous events. The lowest rank runs first.
    rank: u32,
    /// The thread is busy with an event until this time.
    busy_until: Time,
}

const UNSET: Alarm = Alarm {
    at: Time::MAX,
    rank: 0,
    busy_until: Time::ZERO,
};

#[derive(Clone, Copy, Debug)]
pub(super) struct Wakeup {
    pub(super) at: Time,
    pub(super) rank: u32,
    slot: usize,
}

impl Wakeup {
    pub(super) fn machine(self) -> u16 {
        u16::try_from(self.slot / THREADS_PER_MACHINE)
            .expect("a world has fewer than 2^16 machines")
    }

    pub(super) fn thread(self) -> Thread {
        Thread::ALL[self.slot % THREADS_PER_MACHINE]
    }
}

impl Alarms {
    pub(super) fn add_machine(&mut self) {
        self.slots.extend([UNSET; THREADS_PER_MACHINE]);
    }

    /// Cancels the alarms of a machine's threads when its process exits or starts.
    pub(super) fn clear(&mut self, machine: u16) {
        let first = usize::from(machine) * THREADS_PER_MACHINE;
        self.slots[first..first + THREADS_PER_MACHINE].fill(UNSET);
    }

    pub(super) fn next(&self) -> Option<Wakeup> {
        let mut next = Wakeup {
            at: Time::MAX,
            rank: 0,
            slot: 0,
        };
        for (slot, alarm) in self.slots.iter().enumerate() {
            if alarm.at < next.at || alarm.at == next.at && alarm.rank < next.rank {
                let Alarm { at, rank, .. } = *alarm;
                next = Wakeup { at, rank, slot };
            }
        }
        (next.at < Time::MAX).then_some(next)
    }

    /// Clears the alarm that has fired.
    pub(super) fn take(&mut self, wakeup: Wakeup) {
        self.slots[wakeup.slot].at = Time::MAX;
    }

    /// Sets a thread's alarm to `at`, or to the end of its busy period if later. Calls `new_rank` only if the alarm changes.
    pub(super) fn set(
        &mut self,
        machine: u16,
        thread: Thread,
        at: Time,
        new_rank: impl FnOnce() -> u32,
    ) {
        let alarm = self.alarm_mut(machine, thread);
        let at = at.max(alarm.busy_until);
        if alarm.at != at {
            (alarm.at, alarm.rank) = (at, new_rank());
        }
    }

    pub(super) fn set_busy(&mut self, machine: u16, thread: Thread, until: Time) {
        self.alarm_mut(machine, thread).busy_until = until;
    }

    /// Keeps a thread from running before `until`. Its alarm moves when it is next set.
    pub(super) fn hold(&mut self, machine: u16, thread: Thread, until: Time) {
        let alarm = self.alarm_mut(machine, thread);
        alarm.busy_until = alarm.busy_until.max(until);
    }

    pub(super) fn is_busy(&self, machine: u16, thread: Thread, now: Time) -> bool {
        self.slots[slot(machine, thread)].busy_until > now
    }

    /// Extends the thread's busy period. An alarm that is already set does not move.
    pub(super) fn delay(&mut self, machine: u16, thread: Thread, duration: Time) {
        self.alarm_mut(machine, thread).busy_until += duration;
    }

    fn alarm_mut(&mut self, machine: u16, thread: Thread) -> &mut Alarm {
        &mut self.slots[slot(machine, thread)]
    }
}

fn slot(machine: u16, thread: Thread) -> usize {
    usize::from(machine) * THREADS_PER_MACHINE + thread as usize
}
