use std::cmp::Ordering;

use determinism::Time;

/// An event of the scheduler. Events are small; the slab contains the messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// A message reaches a machine.
    Arrive { machine: u16, message: u32 },
    /// A message reaches the administrator.
    Answer { message: u32 },
    /// A process with a fatal fault exits. Ignored unless `generation` still equals `Machine::starts`.
    Halt { machine: u16, generation: u32 },
    /// A clean shutdown times out. Ignored unless `generation` still equals `Machine::starts`.
    StopLimit { machine: u16, generation: u32 },
    /// A paused process resumes. Ignored unless `generation` still equals `Machine::pause_generation`.
    Resume { machine: u16, generation: u32 },
}

impl Event {
    /// The machine that the event concerns, if there is one.
    pub(super) fn machine(self) -> Option<u16> {
        match self {
            Event::Arrive { machine, .. }
            | Event::Halt { machine, .. }
            | Event::StopLimit { machine, .. }
            | Event::Resume { machine, .. } => Some(machine),
            Event::Answer { .. } => None,
        }
    }
}

/// An event in the queue. Events are sorted by time, then by a number drawn from the seed, and then by age.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Scheduled {
    pub(super) at: Time,
    pub(super) tie: u32,
    pub(super) number: u64,
    pub(super) event: Event,
}

impl Ord for Scheduled {
    /// The order is reversed, because the heap returns its greatest element first.
    fn cmp(&self, other: &Self) -> Ordering {
        (other.at, other.tie, other.number).cmp(&(self.at, self.tie, self.number))
    }
}

impl PartialOrd for Scheduled {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
