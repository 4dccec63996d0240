//! [`AnyNode`]: a process that kraftsim simulates ("modelled"), or one that runs real Kafka classes ("external").

use determinism::Time;
use disk::Disk;
use raft::WallClock;
use raft::message::Errors;

use crate::external::ExternalNode;
use crate::{
    Destination, Lifecycle, Node, NodeView, Payload, RaftEvent, RaftObserver, RequestId, Sender,
    Termination, Thread,
};

/// A server process without I/O, modelled or running real Kafka classes. Its driver owns the clock, the disk and the network: the
/// simulated world is one driver, and a loop over sockets can be another.
///
/// A driver repeats three things:
///
/// 1. It passes in external events: [`deliver`](Self::deliver), [`request_failed`](Self::request_failed),
///    [`begin_stop`](Self::begin_stop), [`set_clock`](Self::set_clock). These only add work to queues.
/// 2. It calls [`run`](Self::run) for a thread whose [`next_at`](Self::next_at) has come. The driver chooses the order of threads.
/// 3. After every call, it takes messages from [`poll_send`](Self::poll_send) until there are none. Any state on which a
///    message depends is already on disk.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum AnyNode {
    Model(Box<Node>),
    External(Box<ExternalNode>),
}

macro_rules! delegate {
    ($any:expr, $node:ident => $call:expr) => {
        match $any {
            AnyNode::Model($node) => $call,
            AnyNode::External($node) => $call,
        }
    };
}

impl AnyNode {
    #[inline]
    pub fn view(&self) -> NodeView<'_> {
        match self {
            AnyNode::Model(node) => NodeView::Model(node),
            AnyNode::External(node) => NodeView::External(node),
        }
    }

    /// The modelled process; `None` if it is external.
    pub fn model_mut(&mut self) -> Option<&mut Node> {
        match self {
            AnyNode::Model(node) => Some(node),
            AnyNode::External(_) => None,
        }
    }

    /// Queues an incoming message.
    #[inline]
    pub fn deliver(&mut self, now: Time, sender: Sender<'_>, payload: Payload) {
        delegate!(self, node => node.deliver(now, sender, payload));
    }

    /// Reports that a request of this process will get no response.
    pub fn request_failed(&mut self, now: Time, request: RequestId, error: Errors) {
        delegate!(self, node => node.request_failed(now, request, error));
    }

    /// Begins a clean shutdown, which is complete at [`Lifecycle::Stopped`].
    pub fn begin_stop(&mut self, now: Time) {
        delegate!(self, node => node.begin_stop(now));
    }

    /// Reports that the wall clock was set or adjusted.
    pub fn set_clock(&mut self, now: Time, clock: WallClock) {
        delegate!(self, node => node.set_clock(now, clock));
    }

    /// The next time at which `thread` has work; `Time::MAX` if it has none, or if this process has no such thread.
    #[inline]
    pub fn next_at(&self, thread: Thread) -> Time {
        delegate!(self, node => node.next_at(thread))
    }

    /// Runs one event of a thread. After an error, that thread must not run again, and the process exits.
    pub fn run(
        &mut self,
        thread: Thread,
        event: RaftEvent,
        now: Time,
        disk: &mut impl Disk,
        observer: &mut impl RaftObserver,
    ) -> Result<(), Termination> {
        delegate!(self, node => node.run(thread, event, now, disk, observer))
    }

    /// Takes the next message to send.
    #[inline]
    pub fn poll_send(&mut self) -> Option<(Destination, Payload)> {
        delegate!(self, node => node.poll_send())
    }

    /// Whether the process is running, is shutting down, or can exit.
    #[inline]
    pub fn lifecycle(&self) -> Lifecycle {
        delegate!(self, node => node.lifecycle())
    }
}
