use determinism::Time;
use node::Thread;

const THREADS: usize = Thread::ALL.len();

/// The times at which the threads of all processes have work.
///
/// Threads change these times after almost every event. A search of this short list takes less time than a new event in the queue for
/// each change.
#[derive(Clone, Debug, Default)]
pub(super) struct Alarms {
    /// For each machine, the alarm of each thread.
    all: Vec<Alarm>,
}

#[derive(Clone, Copy, Debug)]
struct Alarm {
    /// `Time::MAX` if the thread has no work.
    at: Time,
    /// A random number that decides which of two events at the same time is first.
    tie: u32,
    /// The thread is busy with an event until this time.
    busy_until: Time,
}

const NEVER: Alarm = Alarm {
    at: Time::MAX,
    tie: 0,
    busy_until: Time::ZERO,
};

/// The next thread that has work.
#[derive(Clone, Copy, Debug)]
pub(super) struct Due {
    pub(super) at: Time,
    pub(super) tie: u32,
    slot: usize,
}

impl Due {
    pub(super) fn machine(self) -> u16 {
        u16::try_from(self.slot / THREADS).expect("a world has fewer than 2^16 machines")
    }

    pub(super) fn thread(self) -> Thread {
        Thread::ALL[self.slot % THREADS]
    }
}

impl Alarms {
    pub(super) fn add_machine(&mut self) {
        self.all.extend([NEVER; THREADS]);
    }

    /// Removes the alarms of an ended process, because they do not apply to the next one.
    pub(super) fn clear(&mut self, machine: u16) {
        let first = usize::from(machine) * THREADS;
        self.all[first..first + THREADS].fill(NEVER);
    }

    pub(super) fn next(&self) -> Option<Due> {
        let mut next = Due {
            at: Time::MAX,
            tie: 0,
            slot: 0,
        };
        for (slot, alarm) in self.all.iter().enumerate() {
            if alarm.at < next.at || alarm.at == next.at && alarm.tie < next.tie {
                let Alarm { at, tie, .. } = *alarm;
                next = Due { at, tie, slot };
            }
        }
        (next.at < Time::MAX).then_some(next)
    }

    /// Every thread that has work.
    pub(super) fn due(&self) -> impl Iterator<Item = Due> {
        let alarms = self
            .all
            .iter()
            .enumerate()
            .filter(|(_, alarm)| alarm.at < Time::MAX);
        alarms.map(|(slot, &Alarm { at, tie, .. })| Due { at, tie, slot })
    }

    pub(super) fn take(&mut self, due: Due) {
        self.all[due.slot].at = Time::MAX;
    }

    /// Sets a thread's alarm to `at`, or to the end of its busy period if that is later. Calls `tie` only if the alarm changes.
    pub(super) fn set(
        &mut self,
        machine: u16,
        thread: Thread,
        at: Time,
        tie: impl FnOnce() -> u32,
    ) {
        let alarm = self.alarm_mut(machine, thread);
        let at = at.max(alarm.busy_until);
        if alarm.at != at {
            (alarm.at, alarm.tie) = (at, tie());
        }
    }

    pub(super) fn set_busy(&mut self, machine: u16, thread: Thread, until: Time) {
        self.alarm_mut(machine, thread).busy_until = until;
    }

    pub(super) fn is_busy(&self, machine: u16, thread: Thread, now: Time) -> bool {
        self.all[slot(machine, thread)].busy_until > now
    }

    /// Extends the thread's busy period.
    pub(super) fn delay(&mut self, machine: u16, thread: Thread, by: Time) {
        self.alarm_mut(machine, thread).busy_until += by;
    }

    fn alarm_mut(&mut self, machine: u16, thread: Thread) -> &mut Alarm {
        &mut self.all[slot(machine, thread)]
    }
}

fn slot(machine: u16, thread: Thread) -> usize {
    usize::from(machine) * THREADS + thread as usize
}
