//! Slows down a loop of fetches that achieve nothing.
//!
//! Until it knows a leader, a replica fetches as fast as the network allows. On fast links, simulating that would take most of a run.

use determinism::Time;

use crate::Environment;

/// A working follower sends at most two fetches in a row without a write between them.
const MAX_FAST_REQUESTS: u32 = 3;

/// The latest requests of a process, as long as it sends them back to back and writes nothing.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct BusyLoop {
    last_sent_at: Time,
    disk_operations: u64,
    length: u32,
}

impl BusyLoop {
    /// Counts a request, and returns its additional delay.
    pub(super) fn delay(
        &mut self,
        now: Time,
        disk_operations: u64,
        environment: &Environment,
    ) -> Time {
        let period = environment.busy_loop_period;
        // Twice the period is raft's default backoff before a retry, which is no busy loop.
        let continues =
            now < self.last_sent_at + period + period && disk_operations == self.disk_operations;
        *self = BusyLoop {
            last_sent_at: now,
            disk_operations,
            length: if continues {
                self.length.saturating_add(1)
            } else {
                1
            },
        };
        let (min, max) = environment.link();
        if self.length > MAX_FAST_REQUESTS {
            period.since(min + max)
        } else {
            Time::ZERO
        }
    }
}
