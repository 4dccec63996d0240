//! The interface between a server process and the driver that runs it.

use determinism::Time;
use disk::Disk;
use raft::WallClock;
use raft::message::Errors;

use crate::{
    Destination, Lifecycle, Node, Payload, RaftEvent, RaftObserver, RequestId, Sender, Termination,
    Thread,
};

/// A server process without I/O. Its driver owns the clock, the disk and the network: the simulated world is one driver, and a
/// loop over sockets can be another.
///
/// A driver repeats three things:
///
/// 1. It passes in external events: [`deliver`](Self::deliver), [`request_failed`](Self::request_failed),
///    [`begin_stop`](Self::begin_stop), [`set_clock`](Self::set_clock). These only add work to queues.
/// 2. It calls [`run`](Self::run) for a thread whose [`next_at`](Self::next_at) has come. The driver chooses the order of threads.
/// 3. After every call, it takes messages from [`poll_send`](Self::poll_send) until there are none. Any state on which a
///    message depends is already on disk.
pub trait Process {
    /// Queues an incoming message.
    fn deliver(&mut self, now: Time, sender: Sender<'_>, payload: Payload);
    /// Reports that a request of this process will get no response.
    fn request_failed(&mut self, now: Time, request: RequestId, error: Errors);
    /// Begins a clean shutdown, which is complete at [`Lifecycle::Stopped`].
    fn begin_stop(&mut self, now: Time);
    /// Reports that the wall clock was set or adjusted.
    fn set_clock(&mut self, now: Time, clock: WallClock);
    /// The next time at which `thread` has work; `Time::MAX` if it has none, or if this process has no such thread.
    fn next_at(&self, thread: Thread) -> Time;
    /// Runs one event of a thread. After an error, that thread must not run again, and the process exits.
    fn run(
        &mut self,
        thread: Thread,
        event: RaftEvent,
        now: Time,
        disk: &mut impl Disk,
        observer: &mut impl RaftObserver,
    ) -> Result<(), Termination>;
    /// Takes the next message to send.
    fn poll_send(&mut self) -> Option<(Destination, Payload)>;
    /// Whether the process is running, is shutting down, or can exit.
    fn lifecycle(&self) -> Lifecycle;
}

impl Process for Node {
    fn deliver(&mut self, now: Time, sender: Sender<'_>, payload: Payload) {
        Node::deliver(self, now, sender, payload);
    }

    fn request_failed(&mut self, now: Time, request: RequestId, error: Errors) {
        Node::request_failed(self, now, request, error);
    }

    fn begin_stop(&mut self, now: Time) {
        Node::begin_stop(self, now);
    }

    fn set_clock(&mut self, now: Time, clock: WallClock) {
        Node::set_clock(self, now, clock);
    }

    fn next_at(&self, thread: Thread) -> Time {
        Node::next_at(self, thread)
    }

    fn run(
        &mut self,
        thread: Thread,
        event: RaftEvent,
        now: Time,
        disk: &mut impl Disk,
        observer: &mut impl RaftObserver,
    ) -> Result<(), Termination> {
        Node::run(self, thread, event, now, disk, observer)
    }

    fn poll_send(&mut self) -> Option<(Destination, Payload)> {
        Node::poll_send(self)
    }

    fn lifecycle(&self) -> Lifecycle {
        Node::lifecycle(self)
    }
}
