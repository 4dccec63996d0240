use std::cmp::Ordering;

use determinism::Time;

type MachineIndex = u16;
type Generation = u32;

/// A scheduler event. `message` is a key into `World::messages`, which keeps events small.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// A message reaches a machine.
    Arrive { machine: MachineIndex, message: u32 },
    /// A message reaches the admin client.
    Answer { message: u32 },
    /// A process with a fatal fault exits. Ignored unless the generation still equals `Machine::starts`.
    Halt(MachineIndex, Generation),
    /// A clean shutdown times out. Ignored unless the generation still equals `Machine::starts`.
    StopLimit(MachineIndex, Generation),
    /// A paused process resumes. Ignored unless the generation still equals `Machine::pause_generation`.
    Resume(MachineIndex, Generation),
}

impl Event {
    /// The machine that the event concerns, if there is one.
    pub(super) fn machine(self) -> Option<MachineIndex> {
        match self {
            Event::Arrive { machine, .. }
            | Event::Halt(machine, _)
            | Event::StopLimit(machine, _)
            | Event::Resume(machine, _) => Some(machine),
            Event::Answer { .. } => None,
        }
    }
}

/// An event in the queue. Events are sorted by time, then by a random tie-breaker, and then by sequence number.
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
