use std::cmp::Ordering;

use determinism::Time;

type MachineIndex = u16;
type Generation = u32;

/// A scheduler event. To keep events small, `message` is only a key into `World::messages`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    Arrive {
        machine: MachineIndex,
        message: u32,
    },
    /// A message reaches the admin client.
    AdminResponse {
        message: u32,
    },
    /// TCP sends the segment with this key in `World::retransmissions` again.
    Retransmit(u32),
    /// The network client with this index looks at its timeouts.
    ClientTimer(u32),
    /// The syncs of an event have ended, so its messages can leave.
    Synced(MachineIndex),
    /// A process that has a fatal fault, or has shut down, exits. Ignored unless the generation still equals `Machine::starts`.
    Halt(MachineIndex, Generation),
    /// A clean shutdown times out. Ignored unless the generation still equals `Machine::starts`.
    StopTimeout(MachineIndex, Generation),
    /// A paused process resumes. Ignored unless the generation still equals `Machine::pause_generation`.
    Resume(MachineIndex, Generation),
}

impl Event {
    pub(super) fn machine(self) -> Option<MachineIndex> {
        match self {
            Event::Arrive { machine, .. }
            | Event::Synced(machine)
            | Event::Halt(machine, _)
            | Event::StopTimeout(machine, _)
            | Event::Resume(machine, _) => Some(machine),
            Event::AdminResponse { .. } | Event::Retransmit(_) | Event::ClientTimer(_) => None,
        }
    }
}

/// An event in the queue. Events are sorted by time, then by `rank` (a random tie-breaker), and then by the sequence `number`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ScheduledEvent {
    pub(super) at: Time,
    pub(super) rank: u32,
    pub(super) number: u64,
    pub(super) event: Event,
}

impl Ord for ScheduledEvent {
    /// The order is reversed, because the heap returns its greatest element first.
    fn cmp(&self, other: &Self) -> Ordering {
        (other.at, other.rank, other.number).cmp(&(self.at, self.rank, self.number))
    }
}

impl PartialOrd for ScheduledEvent {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
