use determinism::Time;
use raft::WallClock;
use records::NodeId;

use super::World;
use super::machine::ProcessState;

/// Changes to a machine's wall clock. The monotonic clock of every machine is the simulated time.
impl World {
    /// Moves the wall clock by this many milliseconds, backwards if the number is negative.
    ///
    /// A thread that is already waiting is not affected, because it waits on the monotonic clock.
    pub fn move_clock(&mut self, id: NodeId, by_ms: i64) {
        self.change_clock(id, |clock, _| clock.shifted_by(by_ms));
    }

    /// Sets the drift of the wall clock in microseconds per second. A negative drift makes it run slow.
    pub fn set_clock_drift(&mut self, id: NodeId, drift: i32) {
        self.change_clock(id, |clock, now| clock.with_drift(drift, now));
    }

    fn change_clock(&mut self, id: NodeId, change: impl FnOnce(WallClock, Time) -> WallClock) {
        let now = self.now;
        let Some(machine) = self.machine_mut(id) else {
            return;
        };
        let before = machine.wall_clock;
        machine.wall_clock = change(before, now);
        let jump_back_ms = before.millis(now) - machine.wall_clock.millis(now);
        if jump_back_ms > 0 {
            let catch_up_start = machine.clock_behind_until.max(now);
            machine.clock_behind_until =
                catch_up_start + Time::from_millis(jump_back_ms.unsigned_abs());
        }
        if let ProcessState::Up(node) | ProcessState::Paused(node) = &mut machine.process {
            node.set_clock(now.max(machine.listens_at), machine.wall_clock);
        }
        self.hash_event("clock", id);
    }
}
