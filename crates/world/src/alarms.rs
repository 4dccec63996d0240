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
    place: usize,
}

impl Due {
    pub(super) fn machine(self) -> u16 {
        u16::try_from(self.place / THREADS).expect("a world has fewer than 2^16 machines")
    }

    pub(super) fn thread(self) -> Thread {
        Thread::ALL[self.place % THREADS]
    }
}

impl Alarms {
    pub(super) fn add_machine(&mut self) {
        self.all.extend([NEVER; THREADS]);
    }

    /// Removes the alarms of an ended process, because they do not apply to the next one.
    pub(super) fn forget(&mut self, machine: u16) {
        let first = usize::from(machine) * THREADS;
        self.all[first..first + THREADS].fill(NEVER);
    }

    pub(super) fn next(&self) -> Option<Due> {
        let mut next = Due {
            at: Time::MAX,
            tie: 0,
            place: 0,
        };
        for (place, alarm) in self.all.iter().enumerate() {
            if alarm.at < next.at || alarm.at == next.at && alarm.tie < next.tie {
                let Alarm { at, tie, .. } = *alarm;
                next = Due { at, tie, place };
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
        alarms.map(|(place, &Alarm { at, tie, .. })| Due { at, tie, place })
    }

    pub(super) fn take(&mut self, due: Due) {
        self.all[due.place].at = Time::MAX;
    }

    /// A thread has work at `at`, but not while it is busy. `tie` is drawn if this changes the alarm.
    pub(super) fn set(
        &mut self,
        machine: u16,
        thread: Thread,
        at: Time,
        tie: impl FnOnce() -> u32,
    ) {
        let alarm = self.of(machine, thread);
        let at = at.max(alarm.busy_until);
        if alarm.at != at {
            (alarm.at, alarm.tie) = (at, tie());
        }
    }

    pub(super) fn busy(&mut self, machine: u16, thread: Thread, until: Time) {
        self.of(machine, thread).busy_until = until;
    }

    pub(super) fn is_busy(&self, machine: u16, thread: Thread, now: Time) -> bool {
        self.all[place(machine, thread)].busy_until > now
    }

    /// The thread is busy for longer.
    pub(super) fn delay(&mut self, machine: u16, thread: Thread, by: Time) {
        self.of(machine, thread).busy_until += by;
    }

    fn of(&mut self, machine: u16, thread: Thread) -> &mut Alarm {
        &mut self.all[place(machine, thread)]
    }
}

fn place(machine: u16, thread: Thread) -> usize {
    usize::from(machine) * THREADS + thread as usize
}
